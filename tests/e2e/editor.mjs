// Tests that the scenario editor keeps what the user has typed, and that *Run* plays it.

import { readFile } from "node:fs/promises";
import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, onEveryScreen, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";
import { asks } from "./users-work.mjs";

const ETCD = "cluster etcd nodes=5 seed=3\n\n10ms   crash n5\n";
const ZOOKEEPER = "cluster zookeeper nodes=5 seed=3\n10ms crash n5\n";
const WRONG = ETCD.replace("crash", "crsh");

const area = (page) => page.locator(".editor-card textarea");
const warning = (page, hasText) => page.locator(".editor-card [role=alert]", { hasText });
const edit = (visitor) => visitor.choose("cluster", "Edit as a scenario…");
const at = (hash, test) => ({ address }) => visit({ address: address + hash }, test);
const isAt = (page, hash) => until(`the address ${hash}`, () => new URL(page.url()).hash === hash);
const hasText = async ({ page }, text, when) => same(await area(page).inputValue(), text, `the text ${when}`);
const getsText = ({ page }, part) => until(part, async () => (await area(page).inputValue()).includes(part));

/** Waits until n1 has started and n5 has crashed. A call of the API would change how the page plays. */
const hasPlayed = (page) => page.locator(".screen:not([inert]):has(#server-n1:not(.down)) #server-n5.down").waitFor();

async function type(visitor, text) {
  await edit(visitor);
  await area(visitor.page).fill(text);
}

async function run(visitor, text) {
  await type(visitor, text);
  await visitor.press("Run");
  await hasPlayed(visitor.page);
  await isAt(visitor.page, "#draft");
}

async function recordingStaysInTab(visitor) {
  const { page } = visitor;
  const recording = `${ETCD}1s client 1 on n1 put pw SECRET\n`;
  await type(visitor, ETCD);
  await area(page).fill(recording);
  await warning(page, "can hold secrets").waitFor();
  same(await page.evaluate(() => localStorage.getItem("quorarium-scenario")), ETCD, "the draft for the next visit");
  await until("a question before the tab closes", () => asks(page));
  page.once("dialog", (dialog) => dialog.accept());
  await page.reload();
  await getsText(visitor, "SECRET");
}

async function replace(visitor, button) {
  await visitor.press(button);
  await visitor.press("Replace your text?");
}

async function fromZooKeeper(visitor) {
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.cluster("ZooKeeper");
  await edit(visitor);
}

async function fromLink(visitor) {
  await visitor.page.evaluate(async () => (location.hash = await window.quorarium.link()));
  await visitor.whatIf();
  await edit(visitor);
}

async function fromStory(visitor) {
  await visitor.page.locator("[data-arrived=true]").waitFor();
  await visitor.press("Open in workbench");
  await edit(visitor);
}

async function fromLibrary(visitor) {
  await visitor.press("Write a story");
  await getsText(visitor, "# My lesson");
}

const WAYS_IN = [
  { name: "the workbench", hash: "#workbench", open: edit, journey: true },
  { name: "ZooKeeper", hash: "#workbench", open: fromZooKeeper, text: ZOOKEEPER },
  { name: "a link", hash: "#workbench", open: fromLink },
  { name: "a story", hash: "#stale-read/1", open: fromStory },
  { name: "a lesson", hash: "#one-server/1", open: fromStory },
  { name: "the library", hash: "#stories", open: fromLibrary },
];

async function survivesReloads(visitor, { open, text = ETCD }) {
  const { page } = visitor;
  await open(visitor);
  await area(page).fill(text);
  await visitor.press("Run");
  await hasPlayed(page);
  await isAt(page, "#draft");
  await page.reload();
  await hasPlayed(page);
  await edit(visitor);
  await hasText(visitor, text, "after a run and a reload");
  same(await asks(page), false, "a question about a saved draft");
}

async function notRun(visitor, { open }) {
  await open(visitor);
  await area(visitor.page).fill(WRONG);
  await visitor.page.reload();
  await visitor.page.locator(".node, .stories, .worlds .inside").first().waitFor();
  await hasText(visitor, WRONG, "after a reload");
}

async function withError(visitor) {
  const { page } = visitor;
  await run(visitor, ETCD);
  await type(visitor, WRONG);
  await visitor.press("Run");
  await warning(page, "did you mean `crash`?").waitFor();
  await visitor.press("Close");
  await page.reload();
  await page.locator(".notice", { hasText: "did you mean" }).waitFor();
  await hasText(visitor, WRONG, "that cannot run");
  await area(page).fill(ETCD);
  await visitor.press("Run");
  await hasPlayed(page);
}

async function otherRun(visitor) {
  const { page } = visitor;
  await type(visitor, ETCD);
  await visitor.press("Run");
  await visitor.cluster("Unsaved cluster");
  await fromZooKeeper(visitor);
  await hasText(visitor, ETCD, "beside another run");
  await visitor.press("Edit the open run");
  await page.keyboard.press("Escape");
  await until("the editor to close", () => page.evaluate(() => !sessionStorage.getItem("quorarium-editing")));
  await page.reload();
  await edit(visitor);
  await hasText(visitor, ETCD, "after a replacement that was not confirmed");
  await replace(visitor, "Edit the open run");
  await getsText(visitor, "cluster zookeeper");
  await page.reload();
  await edit(visitor);
  await getsText(visitor, "cluster zookeeper");
}

async function leavesAddress(visitor) {
  const { page } = visitor;
  const reloadsAs = async (servers) => {
    await isAt(page, "");
    await page.reload();
    await page.locator("[data-state=saved]").waitFor({ state: "attached" });
    await until(`${servers} servers`, async () => (await page.locator(".node").count()) === servers);
  };
  await run(visitor, ETCD);
  await page.goBack();
  await reloadsAs(3);
  await run(visitor, ETCD);
  await edit(visitor);
  await replace(visitor, "Edit the open run");
  await reloadsAs(3);
  await run(visitor, ETCD);
  await visitor.choose("cluster", "Save a copy");
  await visitor.press("Close");
  await visitor.call("flushed");
  await reloadsAs(5);
}

async function toHere(visitor) {
  const text = `${ETCD}1s crash n4\n9s crash n3\n`;
  await type(visitor, text);
  await area(visitor.page).evaluate((area, place) => area.setSelectionRange(place, place), text.indexOf("n4"));
  await visitor.press("Run to here");
  await hasPlayed(visitor.page);
  await isAt(visitor.page, "#draft");
  const { playing, nodes } = await visitor.state();
  same([playing, nodes[2].up], [false, true], "whether the run plays, and n3 is up");
}

async function lessonInWorkbench(visitor) {
  await fromLibrary(visitor);
  await visitor.press("Run");
  // The editor first loads the text to check it, and only then opens it as a lesson.
  await isAt(visitor.page, "#draft/1");
  await fromStory(visitor);
  await isAt(visitor.page, "#draft");
  await visitor.page.reload();
  await visitor.page.locator("h1", { hasText: "My lesson" }).waitFor();
  await getsText(visitor, "# My lesson");
}

async function exercise(visitor) {
  const { page } = visitor;
  await type(visitor, await readFile("www/scenarios/exercise/member-down.scn", "utf8"));
  await visitor.press("Run");
  await isAt(page, "#draft");
  await page.reload();
  await page.getByRole("button", { name: "Check my repair" }).waitFor();
  await page.locator("#prompt").fill("ls");
  await page.keyboard.press("Enter");
  await until("a question about the attempt", () => asks(page));
}

async function twoTabs(first, context) {
  await first.page.locator(".node").first().waitFor();
  const second = await Visitor.arrive(context, new URL("#stories", first.page.url()).href);
  await type(first, ETCD);
  await until("the draft to arrive", () => second.page.evaluate(() => localStorage.getItem("quorarium-scenario")));
  await second.press("Write a story");
  await hasText(second, ETCD, "in a tab that was already open");
  await area(second.page).fill(ZOOKEEPER);
  await warning(first.page, "a different draft").waitFor();
  await until("a question about the replaced draft", () => asks(first.page));
  for (const [visitor, text] of [[first, ETCD], [second, ZOOKEEPER]]) {
    await visitor.page.reload();
    await hasText(visitor, text, "of each tab after a reload");
  }
  await second.page.close();
  await replace(first, "Open the saved draft");
  await getsText(first, ZOOKEEPER);
  await until("no question", async () => !(await asks(first.page)));
}

/** Uses up the quota of a storage. Runs in the page. */
function fill(storage) {
  for (let size = 1 << 23; size > 0; size >>= 1) {
    try {
      window[storage].setItem("filler", (window[storage].getItem("filler") ?? "") + "x".repeat(size));
    } catch {
      // A smaller piece may fit.
    }
  }
}

async function fullStorage(visitor) {
  const { page } = visitor;
  await edit(visitor);
  await page.evaluate(fill, "localStorage");
  await area(page).fill(ETCD);
  await warning(page, "not saved").waitFor();
  await until("a question", () => asks(page));
  await page.reload();
  await hasText(visitor, ETCD, "from the tab's storage");
  await page.evaluate(() => localStorage.removeItem("filler"));
  await page.evaluate(fill, "sessionStorage");
  await area(page).fill(ETCD + ETCD);
  await warning(page, "not saved").waitFor({ state: "detached" });
  await page.reload();
  await hasText(visitor, ETCD + ETCD, "that does not fit the tab's storage");
}

/** Acts as a browser that blocks site data. Runs in the page. */
function blockStorage() {
  const get = () => {
    throw new DOMException("Access is denied", "SecurityError");
  };
  for (const name of ["localStorage", "sessionStorage"]) Object.defineProperty(window, name, { get });
}

async function blockedStorage(context, address) {
  await context.addInitScript(blockStorage);
  const visitor = await Visitor.arrive(context, `${address}#workbench`);
  await run(visitor, ETCD);
  const question = visitor.page.waitForEvent("dialog");
  await visitor.page.evaluate(() => void setTimeout(() => location.reload()));
  await (await question).dismiss();
  await edit(visitor);
  await hasText(visitor, ETCD, "after a refused reload");
  await warning(visitor.page, "not saved").waitFor();
  same(visitor.noise, [], "errors in the browser's console");
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await visitor.state();
  await page.evaluate(fill, "localStorage");
  await type(visitor, ETCD);
  await warning(page, "not saved").waitFor();
  await screenshot(page, screen, "draft");
  check(await page.locator(".editor-card").evaluate((it) => it.scrollHeight <= it.clientHeight), "the editor scrolls");
  await accessible(visitor, "a draft that is not saved");
}

export const editor = [
  ...WAYS_IN.map((way) => ({
    claim: `editor: Run plays the text, and so does a reload: from ${way.name}`,
    journey: way.journey,
    test: at(way.hash, (visitor) => survivesReloads(visitor, way)),
  })),
  ...WAYS_IN.map((way) => ({
    claim: `editor: a reload returns to text that has not run: from ${way.name}`,
    test: at(way.hash, (visitor) => notRun(visitor, way)),
  })),
  { claim: "editor: a draft with an error opens for correction", test: at("#workbench", withError) },
  { claim: "editor: another run replaces the draft only after a question", test: at("#workbench", otherRun) },
  { claim: "editor: going back, discarding and saving a copy leave #draft", test: at("#workbench", leavesAddress) },
  { claim: "editor: Run to here pauses at the caret's line", test: at("#workbench", toHere) },
  { claim: "editor: a lesson keeps its address in the workbench", test: at("#stories", lessonInWorkbench) },
  { claim: "editor: an exercise opens again after a reload", test: at("#workbench", exercise) },
  { claim: "editor: two tabs keep their own texts", test: at("#workbench", twoTabs) },
  { claim: "editor: a recording stays in its tab", test: at("#workbench", recordingStaysInTab) },
  { claim: "editor: a full storage gets a warning, and loses no text", test: at("#workbench", fullStorage) },
  {
    claim: "editor: with blocked storage, the browser asks before a reload",
    test: ({ address }) => inWindow((context) => blockedStorage(context, address)),
  },
  ...onEveryScreen("editor: the draft and its warning fit", looks),
];
