// Tests with real keystrokes that a field that opens gets what the user types, and that typed work stays.

import { same, until } from "./harness.mjs";
import { picture } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ETCD } from "./starts.mjs";
import { asks } from "./users-work.mjs";

/** As shortcuts, these keys crash, isolate and restart servers. */
const TEXT = "crash, isolate, restart";

const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const commands = async (visitor) => (await visitor.call("steps")).filter(({ outcome }) => outcome !== null).length;

async function afterWrite(visitor) {
  await visitor.says("n2 is the leader");
  await press(visitor, "Write");
}

/** Delays the page's commands, as a busy worker does. */
function slowWorker() {
  const post = Worker.prototype.postMessage;
  Worker.prototype.postMessage = function (...message) {
    setTimeout(() => post.apply(this, message), 400);
  };
}

async function fieldsGetTheKeys(visitor, isSlow) {
  const { page } = visitor;
  await afterWrite(visitor);
  if (isSlow) await page.evaluate(slowWorker);
  for (const [button, label, value] of [
    ["Add a note", "Text of the note", TEXT],
    ["Edit the note", "Text of the note", TEXT + TEXT],
    ["Edit", "Command of the step", `on n2 put pet cat${TEXT}`],
    ["Add a step", "Command of the step", TEXT],
  ]) {
    await visitor.press(button);
    await page.keyboard.type(TEXT);
    const field = page.getByLabel(label).and(page.locator(":focus"));
    await until(`the text after ${button}`, async () => (await field.inputValue()) === value);
    await page.keyboard.press("Escape");
    await page.locator(".step-form").waitFor({ state: "detached" });
  }
  await shows(page, ".step-note", TEXT + TEXT);
  same(await commands(visitor), 1, "the number of steps");
}

async function otherFields(visitor) {
  const { page } = visitor;
  await afterWrite(visitor);
  for (const [open, field] of [
    [() => visitor.press("Change a setting"), ".step-form select"],
    [() => visitor.drawer("console"), "#prompt"],
    [() => visitor.choose("cluster", "Edit as a scenario…"), "textarea"],
    [() => visitor.press("Steady load…"), ".load-form input"],
  ]) {
    await open();
    await page.locator(`${field}:focus`).waitFor();
    await page.keyboard.press("Escape");
  }
}

async function questionWithoutText(visitor) {
  const { page } = visitor;
  await afterWrite(visitor);
  await visitor.press("Add a note");
  for (const [button, answer] of [["Make it a question", "cat"], ["Add an answer", "crow"]]) {
    await visitor.press(button);
    await page.locator(".answer input:focus").waitFor();
    await page.keyboard.type(answer);
  }
  await visitor.press("Move here");
  await page.keyboard.type("c");
  await visitor.press("Done");
  await shows(page, ".step-note", "until it has a text");
  await picture(visitor, "laptop", "question-without-text");
  await visitor.press("Edit the note");
  const answers = page.getByLabel("Answer", { exact: true });
  await answers.first().waitFor();
  same(await answers.evaluateAll((all) => all.map(({ value }) => value)), ["cat", "", "crow"], "the answers");
  await visitor.press("Delete");
  await page.locator(".step-note, .step-form").waitFor({ state: "detached" });
  same(await commands(visitor), 1, "the number of steps");
}

async function commandAsksBeforeReload(visitor) {
  const { page } = visitor;
  await afterWrite(visitor);
  for (const button of ["Edit", "Add a step"]) {
    await until("no question", async () => !(await asks(page)));
    await visitor.press(button);
    await page.keyboard.type("x");
    await until(`a question after ${button}`, () => asks(page));
    await page.keyboard.press("Escape");
    await page.locator(".step-form").waitFor({ state: "detached" });
    same(await asks(page), true, "a question for the command of a closed form");
    await visitor.press(button);
    await shows(page, ".step-warning", "You typed this earlier");
    await visitor.press("Cancel");
  }
  await until("no question after Cancel", async () => !(await asks(page)));
}

async function restartAsks(visitor) {
  const { page } = visitor;
  await page.locator("#prompt").fill("echo one");
  await page.keyboard.press("Enter");
  await shows(page, ".typed", "echo one");
  await visitor.press("Restart");
  await page.locator(".going-back button:focus", { hasText: "Cancel" }).waitFor();
  await picture(visitor, "laptop", "restart-asks");
  await page.keyboard.press("Enter");
  await page.locator(".going-back").waitFor({ state: "detached" });
  same(await page.locator(".typed").count(), 1, "commands after Cancel");
  await visitor.press("Restart");
  await visitor.press("Discard command 1 and all after it");
  await page.locator(".typed").waitFor({ state: "detached" });
}

const at = (fragment, test) => ({ address }) => visit({ address: address + fragment }, test);

export const typing = [
  { claim: "typing: the forms of a step get the keys", test: at(PAUSED_ETCD, (it) => fieldsGetTheKeys(it, false)) },
  {
    claim: "typing: a form that opens late gets what was typed meanwhile",
    journey: true,
    test: at(PAUSED_ETCD, (it) => fieldsGetTheKeys(it, true)),
  },
  { claim: "typing: settings, the console, the editor and a load get the focus", test: at(PAUSED_ETCD, otherFields) },
  { claim: "typing: a question without a text keeps its answers", test: at(PAUSED_ETCD, questionWithoutText) },
  { claim: "typing: the browser asks before it drops a step's command", test: at(PAUSED_ETCD, commandAsksBeforeReload) },
  { claim: "typing: an exercise asks before it restarts", test: at("#exercise/member-down", restartAsks) },
];
