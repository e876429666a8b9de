// Tests that navigation, reloads and looks at the past lose none of the user's work.

import { patchWorkers, whileOpening } from "./delays.mjs";
import { PATIENCE_MS, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { openOtherBranch } from "./keeping.mjs";
import { accessible } from "./looks.mjs";
import { visit } from "./session.mjs";

const BOTH = "a\n1\nb\n2";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const notice = (page, hasText) => page.locator(".notice", { hasText });
const open = (page, hash) => page.evaluate((hash) => (location.hash = hash), hash);
const isSaved = (page) => page.locator("[data-state=saved]").waitFor({ state: "attached" });
const at = (hash, test) => ({ address }) => visit({ address: address + hash }, test);

/** Writes two keys to the saved cluster. Returns the event between the writes, and a link to the run. */
async function writeBoth(visitor) {
  await visitor.hurry();
  await visitor.output("put a 1");
  const { event } = await visitor.state();
  await until("time to pass", async () => (await visitor.state()).event > event);
  await visitor.output("put b 2");
  return { event, link: await visitor.call("link") };
}

async function openLink(visitor) {
  const { link } = await writeBoth(visitor);
  await open(visitor.page, link);
  await visitor.whatIf();
  await visitor.cluster("Shared run");
  await visitor.page.locator(".undo:enabled").waitFor();
}

async function hasBothAfterReload(visitor) {
  await visitor.call("flushed");
  await visitor.reload();
  same(await visitor.output("get a c"), BOTH, "the saved keys");
  same(await visitor.page.locator(".timeline .branch").count(), 0, "branches");
}

/** Acts between the request for the saved cluster and its first frame. */
const onTheWayBack = (leave, act) => async (visitor) => {
  const { page } = visitor;
  await openLink(visitor);
  await whileOpening(page, async () => {
    await leave(visitor);
    await act(page);
  });
  await isSaved(page);
  await visitor.hurry();
  same(await visitor.output("get a c"), BOTH, "the keys after the way back");
  await hasBothAfterReload(visitor);
};

const byMenu = (visitor) => visitor.choose("cluster", "Back to my cluster");

async function byHistory({ page }) {
  await page.goBack();
  await page.getByText("Starting the cluster…").waitFor();
}

async function byList(visitor) {
  await visitor.choose("cluster", "Manage saved clusters…");
  await button(visitor.page, "Open").click();
  await visitor.page.keyboard.press("Escape");
}

async function enter(page, line) {
  await page.locator("#prompt").focus();
  await page.keyboard.type(`${line}\n`);
}

async function earlyLine(page) {
  await enter(page, "del b");
  same(await page.locator("#prompt").inputValue(), "del b", "the line at the prompt");
}

/** Clicks *Undo* in an unsaved run right after each message of the worker, before the page can draw it. Runs in the page. */
function undoBeforeRender() {
  const { set } = Object.getOwnPropertyDescriptor(Worker.prototype, "onmessage");
  const undo = () => window.isUndoing && document.querySelector(".screen:has([data-state=memory]) .undo")?.click();
  Object.defineProperty(Worker.prototype, "onmessage", {
    set(hear) {
      set.call(this, hear && ((event) => (hear(event), undo())));
    },
  });
}

async function lateRender(context, address) {
  await context.addInitScript(undoBeforeRender);
  const visitor = await Visitor.arrive(context, `${address}#workbench`);
  await onTheWayBack(byMenu, (page) => page.evaluate(() => (window.isUndoing = true)))(visitor);
}

async function bootedBranch(visitor) {
  const { page } = visitor;
  await button(page, "Boot as a cluster").first().click();
  await page.locator(".node.leader").waitFor();
  await visitor.choose("cluster", "Save a copy");
  await button(page, "Close").click();
  same(await visitor.type("put mine 7"), "OK", "a write");
  await page.locator(".undo").click();
  await visitor.says("the previous one is kept");
  await visitor.call("flushed");
  await visitor.reload();
  same(await visitor.output("get mine"), "", "the undone write");
  await openOtherBranch(visitor);
  same(await visitor.output("get mine"), "mine\n7", "the write in its branch");
}

async function watchRecovery({ page }) {
  await page.locator(".node.leader").waitFor();
  await button(page, "Write").click();
  await button(page, "Test every crash point").click();
  await button(page, "Watch this recovery").click();
  await button(page, "Back to the crash test").waitFor();
  // A recovery pauses at its end.
  await page.locator(".play-stages button.done", { hasText: "Replay WAL" }).waitFor();
  await button(page, "Play").waitFor({ timeout: PATIENCE_MS });
}

async function openFile(visitor) {
  await writeBoth(visitor);
  await visitor.page.evaluate(async () => window.quorarium.load(await window.quorarium.save()));
  await visitor.cluster("Unsaved cluster");
}

/** Whether the page would make the browser ask before it closes. */
export const asks = (page) => page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));

async function change(visitor) {
  await visitor.hurry();
  await visitor.type("member list");
  same(await asks(visitor.page), false, "a question after a read");
  same(await visitor.type("put mine 7"), "OK", "a write");
}

const hasChange = async (visitor, when) => same(await visitor.output("get mine"), "mine\n7", `the change ${when}`);

const savesCopy = (openRun) => async (visitor) => {
  await openRun(visitor);
  await change(visitor);
  await isSaved(visitor.page);
  same(await notice(visitor.page, "not saved").count(), 0, "warnings");
  await until("no question", async () => !(await asks(visitor.page)));
  await visitor.reload();
  await hasChange(visitor, "after a reload");
};

async function ownClusterStays(visitor) {
  await openLink(visitor);
  await change(visitor);
  await byMenu(visitor);
  await visitor.cluster("My cluster");
  await visitor.hurry();
  same(await visitor.output("get a z"), BOTH, "the keys of the user's own cluster");
}

async function bootSample({ page }) {
  await open(page, "#sample/etcd-healthy");
  await button(page, "Boot as a cluster").first().click();
  await page.locator(".node.leader").waitFor();
}

const offersToSave = (openRun) => async (visitor) => {
  const { page } = visitor;
  await openRun(visitor);
  await change(visitor);
  const offer = notice(page, "A reload discards them");
  await offer.waitFor();
  const question = page.waitForEvent("dialog");
  await page.evaluate(() => void setTimeout(() => location.reload()));
  await (await question).dismiss();
  await hasChange(visitor, "after a refused reload");
  await button(offer, "Save a copy").click();
  await isSaved(page);
  same(await offer.count(), 0, "notices, once it is saved");
  // An effect removes the listener, and Yew can run it later than the render.
  await until("no question", async () => !(await asks(page)));
  await visitor.reload();
  await hasChange(visitor, "after a reload");
};

const courseAndBack = (isStored) => async (visitor) => {
  const { page } = visitor;
  await openLink(visitor);
  await change(visitor);
  for (const [hash, content] of [["#course", ".chapter"], ["#one-server/1", "[data-arrived=true]"]]) {
    await open(page, hash);
    await page.locator(content).first().waitFor();
    const hasAsked = await asks(page);
    await page.goBack();
    await visitor.cluster(isStored ? "Cluster 2" : "Shared run");
    await hasChange(visitor, `after ${hash}`);
    same(hasAsked, !isStored, `a question before the page closes at ${hash}`);
  }
};

async function leftRun(visitor) {
  const { page } = visitor;
  await writeBoth(visitor);
  await bootSample(visitor);
  await change(visitor);
  await byMenu(visitor);
  await notice(page, "put mine 7").waitFor();
  await accessible(visitor, "the notice about a run that was left");
  await button(page, "Open that run").click();
  await hasChange(visitor, "after a look at the saved cluster");
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.cluster("ZooKeeper");
  await visitor.choose("cluster", /put mine 7/);
  await hasChange(visitor, "after a new cluster");
  await byMenu(visitor);
  await button(page, "Discard…").dblclick();
  check(await asks(page), "a double click has discarded the run");
  await button(page, "Discard permanently").click();
  await until("no question", async () => !(await asks(page)));
}

const backFromRecovery = (isStored) => async (visitor) => {
  const { page } = visitor;
  await openLink(visitor);
  await change(visitor);
  await page.locator(".undo").click();
  await visitor.says("the previous one is kept");
  for (const name of ["Write", "Test every crash point", "Watch this recovery", "Back to the crash test", "Close"]) await button(page, name).click();
  await (isStored ? isSaved(page) : notice(page, "A reload discards them").waitFor());
  await page.locator(".timeline .branch").waitFor();
  same(await notice(page, "You left").count(), 0, "other runs with changes");
};

const withoutStorage = (claim, test) => ({
  claim: `user's work: without storage, ${claim}`,
  test: ({ address }) =>
    inWindow(async (context) => {
      await patchWorkers(context, () => 'Object.defineProperty(self, "indexedDB", { value: undefined });');
      const visitor = await Visitor.arrive(context, `${address}#workbench`);
      await notice(visitor.page, "no storage").waitFor();
      await test(visitor);
    }),
});

async function newCluster(visitor) {
  await change(visitor);
  await openLink(visitor);
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await button(visitor.page, "Open that run").click();
  await hasChange(visitor, "after a link and a new cluster");
}

async function readInPast(visitor) {
  const { page } = visitor;
  const { event } = await writeBoth(visitor);
  const { event: end } = await visitor.state();
  await visitor.call("seek", event);
  await page.getByLabel("Key", { exact: true }).fill("a");
  await button(page, "Read").click();
  await visitor.says("The client gets the value 1.");
  for (const line of ["get a c", "etcdctl get a c"]) same(await visitor.type(line), "a\n1", line);
  await visitor.call("flushed");
  // `visitor.reload` would play on.
  await page.reload();
  await visitor.ready();
  same(await visitor.type("get a c"), "a\n1", "the keys at the saved moment");
  await visitor.call("seek", end);
  await hasBothAfterReload(visitor);
}

async function writeInPast(visitor) {
  await visitor.call("seek", (await writeBoth(visitor)).event);
  await button(visitor.page, "Write").click();
  await button(notice(visitor.page, "this is a new branch"), "Back to “main”").press("Enter");
  await visitor.page.locator(".notices:focus").waitFor({ state: "attached" });
  same(await visitor.output("get a c"), BOTH, "the keys in the first branch");
}

async function longUndo(visitor) {
  const { page } = visitor;
  await visitor.hurry();
  await visitor.call("seek", 1_000_000);
  const { link } = await writeBoth(visitor);
  await visitor.call("flushed");
  await visitor.reload();
  await page.locator(".undo").click();
  await until("progress", () => page.getByRole("progressbar").evaluate((bar) => bar.value > 0));
  await button(page, "Cancel").click();
  await page.getByRole("progressbar").waitFor({ state: "detached" });
  await open(page, link);
  await page.locator("[data-layout=story]").waitFor();
  await button(page, "Cancel").click();
  await notice(page, "the replay was cancelled").waitFor();
  await isSaved(page);
  await notice(page, "cancelled").getByRole("button").click();
  await until("the address of the saved cluster", () => !page.url().includes(link));
  await hasBothAfterReload(visitor);
}

async function neverStarts(context, address) {
  await context.route("**/worker_loader-*", (route) => route.fulfill({ contentType: "text/javascript", body: "" }));
  const { page } = await Visitor.arrive(context, `${address}#workbench`);
  await page.getByRole("alert").filter({ hasText: "longer than usual" }).waitFor();
  await context.unrouteAll();
  await button(page, "Reload").click();
  await page.locator(".node.leader").waitFor();
}

async function keepsFocus(visitor) {
  const { page } = visitor;
  const leadsTo = async (control, focused) => {
    await control.press("Enter");
    await page.locator(focused).and(page.locator(":focus")).waitFor({ state: "attached" });
  };
  await page.locator(".node.leader").waitFor();
  await button(page, "Write").click();
  await leadsTo(button(page, "Test every crash point"), ".crash-test h2");
  await leadsTo(button(page, "Close"), ".play-stages .test");
  await button(page, "More server actions").press("Enter");
  await leadsTo(button(page, "Crash all servers"), "button:text('Restart all servers')");
  await leadsTo(button(page, "Restart all servers"), ".acts:has(.cut)");
  await page.locator(".play-stages[data-over=true]").waitFor();
  await leadsTo(button(page, "Crash"), ".acts .strong");
  await leadsTo(page.locator(".acts .strong"), ".acts");
}

async function refusedValue(visitor) {
  const { page } = visitor;
  const [field, long] = [page.getByLabel("Value", { exact: true }), "x".repeat(70_000)];
  await field.fill(long);
  await button(page, "Write").click();
  await visitor.says("Shorten it");
  check((await field.inputValue()) === long, "the refused value is gone");
  await visitor.press("Events");
  await page.locator("#drawer").waitFor();
  check((await field.inputValue()) === long, "the drawer has emptied the field");
  await field.fill("short");
  await button(page, "Write").click();
  await visitor.says("pet=short");
  same(await field.inputValue(), "cat", "the next value");
}

async function longRun(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster etcd nodes=1\n1s crash n1\n86500s restart n1\n");
  await visitor.call("seek", 2_000);
  await page.locator(".clock", { hasText: /^24 h 0\d min/ }).waitFor();
  for (const width of [1100, 980, 390]) {
    await page.setViewportSize({ width, height: 800 });
    await visitor.unfold();
    await until(`separate labels in ${width} pixels`, async () => {
      const boxes = await page.locator(".track .tick").evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON()));
      return boxes.length > 1 && boxes.slice(1).every((box, before) => box.left > boxes[before].right);
    });
  }
}

const inWorkbench = (claim, test, more) => ({ claim: `user's work: ${claim}`, test: at("#workbench", test), ...more });

export const usersWork = [
  inWorkbench("Undo after Back to my cluster does not reach it", onTheWayBack(byMenu, (page) => page.locator(".undo").click()), { journey: true }),
  { claim: "user's work: a click between its first frame and the render does not reach it", test: ({ address }) => inWindow((context) => lateRender(context, address)) },
  inWorkbench("a click on the empty timeline does not rewind it", onTheWayBack(byHistory, (page) => page.locator(".track").click())),
  inWorkbench("a line does not reach a cluster that opens from the list", onTheWayBack(byList, (page) => enter(page, "del b"))),
  inWorkbench("a line stays at the prompt until the cluster is shown", onTheWayBack(byHistory, earlyLine)),
  { claim: "user's work: a branch of a cluster from files survives a reload", test: at("#sample/etcd-healthy", bootedBranch) },
  inWorkbench("a changed link is saved at once", savesCopy(openLink)),
  inWorkbench("a changed recovery is saved at once", savesCopy(watchRecovery)),
  inWorkbench("a changed file is saved at once", savesCopy(openFile)),
  inWorkbench("a copy leads back to the user's own cluster", ownClusterStays),
  inWorkbench("a changed data directory asks before a reload, and can be saved", offersToSave(bootSample)),
  inWorkbench("Back returns to a link's run with its changes", courseAndBack(true)),
  withoutStorage("Back returns to a link's run with its changes", courseAndBack(false)),
  inWorkbench("a changed data directory waits until it is discarded", leftRun),
  inWorkbench("a recovery leads back to the changed run, with its branches", backFromRecovery(true)),
  withoutStorage("a recovery leads back to the changed run, with its branches", backFromRecovery(false)),
  withoutStorage("a new cluster does not end the changed one", newCluster),
  inWorkbench("a read in the past starts no branch", readInPast),
  inWorkbench("a write in the past offers the way back", writeInPast),
  inWorkbench("a long Undo or link shows progress and can be cancelled", longUndo),
  inWorkbench("a refused value stays in its field", refusedValue),
  { claim: "slow start: the page says so and offers a reload", test: ({ address }) => inWindow((context) => neverStarts(context, address)) },
  { claim: "keyboard focus: it is never lost, and never lands on a fault", test: at("#workbench", keepsFocus) },
  { claim: "long run: the clock has hours, and the timeline's labels fit", test: at("#workbench", longRun) },
];
