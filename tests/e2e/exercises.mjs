// Tests the exercises, their terminal, and shell lines in the workbench.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { CLI, check, same, until } from "./harness.mjs";
import { accessible, onEveryScreen, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";

const NAMES = "member-down will-not-start writes-refused slow-writes no-leader nothing-answers missing-keys two-answers".split(" ");
const FORCED = ["ls", "etcd $N3 --force-new-cluster", "rm -r n2.etcd"];

const button = (page, name) => page.getByRole("button", { name, exact: true });
const hasLines = (page, count) => page.locator(`.way li:nth-child(${count + 1}) [aria-current]`).waitFor();
const shows = (page, hasText) => page.locator(".scrollback pre", { hasText }).first().waitFor();
const at = (place, hash, test) => visit({ address: place.address + hash }, test, { viewport: { width: 1280, height: 720 } });

async function enter(page, line) {
  await page.locator("#prompt").fill(line);
  await page.keyboard.press("Enter");
}

const paste = (page, text) =>
  page.locator("#prompt").evaluate((field, text) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", text);
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, text);

/** Asks for hints until the solution appears, and pastes it. */
async function pasteSolution(page, linesBefore = 0) {
  const solution = page.locator(".hint pre");
  await until("the solution", async () => (await solution.count()) > 0 || void (await button(page, "Hint").click()));
  const text = await solution.textContent();
  await (text.includes("\n") ? paste : enter)(page, text);
  await hasLines(page, linesBefore + text.split("\n").length);
}

async function everyExercise({ page }) {
  for (const name of NAMES) {
    await until(name, () => page.evaluate((name) => location.hash === `#exercise/${name}`, name));
    await page.locator(".curtain").waitFor();
    await pasteSolution(page);
    await button(page, "Check my repair").click();
    await page.locator(".say", { hasText: "Repaired." }).waitFor();
    await page.locator(".go .strong").click();
  }
  await page.locator(".chapter").first().waitFor();
  same(await page.locator(".chapter:last-child .done").count(), NAMES.length, "ticks");
}

async function wrongRepair({ page }) {
  await paste(page, FORCED.map((line) => `$ ${line}`).join("\r\n"));
  await hasLines(page, 3);
  await button(page, "Check my repair").click();
  await page.locator(".blame", { hasText: "You forced n3, at revision 4" }).waitFor();
  same([await page.locator(".lost-write").count(), await page.locator(".way .harm").count()], [3, 2], "lost writes and commands");
  await button(page, "Copy link").click();
  const link = await until("the link", () => page.locator(".link-box :is(input, textarea)").inputValue());
  await page.keyboard.press("Escape");
  const judged = await promisify(execFile)(CLI, ["run", "www/scenarios/exercise/nothing-answers.scn", "--attempt", link]).catch((failed) => failed);
  check(judged.code === 1 && judged.stdout.includes("You forced n3"), `the CLI's verdict: ${judged.stdout}`);
  await button(page, "Try again from command 2").click();
  await button(page, "Discard command 2 and all after it").click();
  await hasLines(page, 1);
  await page.goto(link);
  await hasLines(page, 3);
  await shows(page, "rm -r n2.etcd");
}

async function typing({ page }) {
  const prompt = page.locator("#prompt");
  const completed = async (typed, whole) => {
    await prompt.fill(typed);
    await page.keyboard.press("Tab");
    same(await prompt.inputValue(), whole, `the completion of ${typed}`);
  };
  await completed("etcdctl --endpoints=$ALL move", "etcdctl --endpoints=$ALL move-leader ");
  await completed("etcdutl snapshot restore --bump", "etcdutl snapshot restore --bump-revision ");
  await completed("ps | tail n2.l", "ps | tail n2.log ");
  await prompt.fill("");
  await paste(page, "etcdctl put a \\\n'<b>1</b>'\n");
  await page.keyboard.press("Enter");
  await enter(page, "etcdctl watch a --rev=1");
  await shows(page, /PUT\s+a\s+<b>1<\/b>/);
  await button(page, "Ctrl-C").waitFor();
  await page.keyboard.press("Control+c");
  await shows(page, "^C");
  await page.keyboard.press("ArrowUp");
  same(await prompt.inputValue(), "etcdctl watch a --rev=1", "the history");
}

async function ownBackup({ page }) {
  await button(page, "Rehearse a restore").click();
  await enter(page, "ls");
  await page.locator(".say h2", { hasText: "data is not served" }).waitFor();
  await pasteSolution(page, 1);
  await page.locator(".say h2 .agreed", { hasText: "data is served" }).waitFor();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator(".say p", { hasText: "Its keys and values on n1" }).waitFor();
  await enter(page, "etcdctl get '' --prefix --count-only -w fields");
  await shows(page, /"Count" : [1-9]/);
}

async function workbench({ page }) {
  await enter(page, "sleep 3; etcdctl --endpoints=$ALL endpoint status -w table");
  const table = page.locator(".transcript pre", { hasText: "IS LEADER" });
  same(await table.evaluate((pre) => getComputedStyle(pre).whiteSpace), "pre", "wrapping of a table");
}

async function looks({ page }, screen) {
  const look = async (name, ready) => {
    await page.locator(ready).first().waitFor();
    await screenshot(page, screen, `exercise-${name}`);
    same(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, `pixels beside the screen (${name})`);
    await accessible({ page, state: async () => ({ playing: false }) }, name);
  };
  await page.evaluate(() => (location.hash = "#exercise/nothing-answers"));
  await look("start", ".curtain");
  await paste(page, [...FORCED, "etcdctl --endpoints=n3:2379 endpoint status -w table", "etcdctl get k1"].join("\n"));
  await hasLines(page, 5);
  await button(page, "Hint").click();
  await look("middle", ".hint");
  await button(page, "Check my repair").click();
  await look("debrief", ".blame");
}

async function pastedScript({ page }) {
  await page.locator(".node.leader").waitFor();
  const script = ["etcdctl put a 1", "etcdctl txn <<EOF", 'value("a") = "1"', "", "put a yes", "", "put a no", "", "EOF", "if false; then", "etcdctl del a", "fi", "del a"];
  await paste(page, script.join("\n"));
  await page.getByRole("alert").getByText("Its last command did not run").waitFor();
  await page.locator(".transcript .said", { hasText: "SUCCESS" }).waitFor();
  await enter(page, "etcdctl put b 2");
  await page.locator(".play-stages .sentence", { hasText: "b=2" }).waitFor();
  await enter(page, "etcdctl get a");
  await page.locator(".transcript .said", { hasText: /^a\s+yes$/ }).waitFor();
}

export const exercises = [
  { claim: "exercises: the workbench runs a paste as a script, and etcdctl has stages", test: (place) => at(place, "#workbench", pastedScript) },
  { claim: "exercises: each solution can be pasted, passes, and leads to the next", test: (place) => at(place, "#exercise/member-down", everyExercise) },
  { claim: "exercises: a wrong repair has a debrief, a way back, and a link that the CLI judges", journey: true, test: (place) => at(place, "#exercise/nothing-answers", wrongRepair) },
  { claim: "exercises: the terminal has completion, continued lines, Ctrl-C and history", test: (place) => at(place, "#terminal", typing) },
  ...["etcd-healthy", "kubernetes-snapshot/export"].map((name) => ({ claim: `exercises: a restore of ${name} can be rehearsed`, test: (place) => at(place, `#sample/${name}`, ownBackup) })),
  { claim: "exercises: the workbench's prompt takes shell lines", test: (place) => at(place, "#workbench", workbench) },
  ...onEveryScreen("exercises: the terminal and the debrief fit", looks),
];
