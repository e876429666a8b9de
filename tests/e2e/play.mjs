// Playing by hand: each journey uses only the mouse. At every stage, it compares what is drawn with the servers' state,
// and checks that no text is cut or covered.

import { Visitor, check, same, until } from "./harness.mjs";
import { accessible, fromTopBar, illegible } from "./looks.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ENSEMBLE, PAUSED_ETCD } from "./starts.mjs";

const SCREENS = { desktop: { width: 1440, height: 900 }, laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };
/** At these stages Storage shows a copy of the server, which is ahead of the starting server. */
const STARTUP = ["Load snapshot", "Replay WAL", "Replay log", "Rebuild index"];

const texts = (page, selector) => page.locator(selector).allTextContents();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const width = async (page, selector) => (await page.locator(`.inside ${selector}`).boundingBox()).width;

/** Clicks a button, which may be in a menu, and waits until its action has begun. */
export async function press(visitor, name) {
  const bar = visitor.page.locator(".play-stages");
  const before = await bar.getAttribute("data-action");
  await visitor.press(name);
  await until(`${name} to begin`, async () => (await bar.getAttribute("data-action")) !== before);
}

/** Lists where the pictures disagree with the servers' state. Runs in the page. */
async function untrue(isStarting) {
  const { nodes } = await window.quorarium.state();
  const found = [];
  const expect = (isSo, what) => isSo || found.push(what);
  for (const { name, up, role, commit, applied } of nodes) {
    const drawn = document.querySelector(`#server-${name}`);
    if (drawn.matches(".booting")) continue;
    expect(drawn.matches(".down") !== up && drawn.matches(".leader") === (role === "leader"), `${name} is ${role}`);
    if (drawn.ariaSelected !== "true" || isStarting) continue;
    expect(document.querySelector(".inside")?.matches(".off") === !up, `the memory of ${name}`);
    for (const { textContent: mark } of document.querySelectorAll(".inside .progress")) {
      const [, word, index] = /^(committed|applied)\D*(\d+)$/.exec(mark) ?? [];
      // ZooKeeper's marks name a zxid, and a stage can hold back the apply.
      const isRight = word === "committed" ? BigInt(index) === commit : !word || BigInt(index) <= applied;
      expect(isRight || mark.includes("0x"), `${name} has committed ${commit}: ${mark}`);
    }
  }
  const panel = document.querySelector(".server-body");
  const excess = panel.scrollHeight - panel.clientHeight;
  expect(innerWidth < 960 || excess <= 1, `Storage needs scrolling by ${excess} px`);
  return found;
}

/** Checks every stage of the last action, and what `checks` has for its name. Ends paused at the last stage. */
async function walk({ page }, checks = {}) {
  const stages = page.locator(".play-stages > ol > li > button");
  const names = await stages.allTextContents();
  same(Object.keys(checks).filter((name) => !names.includes(name)), [], `stages that ${names} lacks`);
  for (const [at, name] of names.entries()) {
    await stages.nth(at).click();
    await page.locator(".timeline .play.strong").waitFor();
    await stages.nth(at).and(page.locator("[aria-current]")).waitFor();
    await checks[name]?.();
    let faults;
    // Storage follows the stage's server a frame later.
    await until(name, async () => {
      faults = [...(await page.evaluate(untrue, STARTUP.includes(name))), ...(await page.evaluate(illegible, ".play-stages, .play-cluster, .inside"))];
      return faults.length === 0;
    }, 5_000).catch(() => same(faults, [], `at ${name}`));
  }
}

const over = ({ page }) => page.locator(".play-stages[data-over=true]").waitFor();

/** Pauses at the end of the last action, so that the next action has a fixed time. */
const lastStage = async (visitor) =>
  visitor.stage(await visitor.page.locator(".play-stages > ol > li > button").last().textContent());

async function cutAt(visitor, stage) {
  const leader = await visitor.leader();
  await press(visitor, "Write");
  await visitor.stage(stage);
  await press(visitor, "Crash");
  return leader;
}

async function lose(visitor, { replay }) {
  const { page } = visitor;
  const server = await cutAt(visitor, "Written");
  await walk(visitor, { "Power cut": () => Promise.all([visitor.says("it was not synced"), shows(page, ".after-cut[data-fate=lost]", "pet=cat")]) });
  await press(visitor, `Restart ${server}`);
  await walk(visitor, {
    [replay]: async () => {
      await visitor.says(/is not (among them|in it)/);
      same(await page.locator(".inside .tile", { hasText: "pet=cat" }).count(), 0, "tiles of the lost write");
    },
  });
}

async function loseEverywhere(visitor) {
  const { page } = visitor;
  await press(visitor, "Write");
  await visitor.stage("Written");
  await press(visitor, "Crash all servers");
  await walk(visitor, { "Power cut": () => visitor.says(/^All servers lose power.*it was not synced/) });
  await press(visitor, "Restart all servers");
  await walk(visitor, { Ready: () => visitor.says("pet=cat is lost") });
  same(await page.locator(".node .value", { hasText: "cat" }).count(), 0, "servers with the lost write");
}

async function keep(visitor, { replay }) {
  const { page } = visitor;
  const server = await cutAt(visitor, "Synced");
  await walk(visitor, { "Power cut": () => shows(page, ".inside.off .logfile .tile", "pet=cat") });
  await press(visitor, `Restart ${server}`);
  await walk(visitor, { [replay]: () => shows(page, ".inside .memory .tile", "pet=cat"), Ready: () => shows(page, `#server-${server} .value`, "cat") });
}

async function crashWhilePlaying(visitor) {
  await press(visitor, "Write");
  // The click comes from the page, because a stage lasts less than a second.
  await visitor.page.waitForFunction(() => document.querySelector(".sentence").textContent.includes("can lose it") && (document.querySelector(".cut").click(), true));
  await visitor.stage("Power cut");
  await visitor.says("it was not synced");
}

async function isolatedLeader(visitor) {
  const leader = await visitor.leader();
  await press(visitor, "Write");
  await lastStage(visitor);
  await visitor.press(`Talk to ${leader}`);
  await press(visitor, "Isolate");
  await visitor.stage("Isolated");
  await press(visitor, "Write");
  await walk(visitor, { Waiting: () => visitor.says(`${leader} cannot commit`) });
}

async function withoutFsync(visitor) {
  await visitor.type("skip-sync wal");
  await shows(visitor.page, ".node.leader", "no fsync");
  await press(visitor, "Write");
  for (const [stage, sentence] of [["Not durable", "A power cut can lose it"], ["Committed", "no majority is sure to keep it"], ["In the database", "saves its batch"]]) {
    await visitor.stage(stage);
    await visitor.says(sentence);
  }
  await press(visitor, "Crash all servers");
  await visitor.says("but its database has it");
}

async function shrink(visitor) {
  const { page } = visitor;
  await press(visitor, "Write 100");
  await over(visitor);
  await press(visitor, "Compact the log");
  await walk(visitor);
  await shows(page, ".memory-log .amount", /^\d entr(y|ies), down from 1\d\d$/);
  const usedWidth = () => page.locator(".page-file g > :not(.is-free)").evaluateAll((cells) => cells.reduce((sum, cell) => sum + cell.getBBox().width, 0));
  const [file, used] = [await width(page, ".database .page-file g"), await usedWidth()];
  await press(visitor, "Compact keys");
  await walk(visitor);
  check((await width(page, ".database .page-file g")) >= file && (await usedWidth()) < used / 2, "the file has free space, and is no shorter");
  await visitor.show("Database");
  await press(visitor, "Defragment");
  await visitor.show("Storage");
  await walk(visitor);
  check((await width(page, ".database .page-file g")) < file / 2, "the file is shorter");
}

async function purge(visitor) {
  for (const name of ["Write", "Snapshot"]) {
    await press(visitor, name);
    await walk(visitor);
  }
  await visitor.press("Purge");
  await visitor.says("That writes the extra key /filler.");
  await press(visitor, "Write /filler and continue");
  await walk(visitor);
  await shows(visitor.page, ".inside .logfile .is-removed", "deleted");
}

async function nextSnapshot(visitor) {
  await press(visitor, "Snapshot at the next entry");
  await walk(visitor, { Scheduled: () => shows(visitor.page, ".next-snapshot > button", /^9$/) });
  await press(visitor, "Write");
  await walk(visitor, { "Recorded in the WAL": () => shows(visitor.page, ".inside .snap", "9") });
}

async function farBehind(visitor) {
  const { page } = visitor;
  await page.locator("#server-n3").click();
  await press(visitor, "Crash");
  await press(visitor, "Write 100");
  await page.locator(".node.leader").click();
  await shows(page, ".server .who", await visitor.leader());
  await press(visitor, "Compact the log");
  await press(visitor, "Restart n3");
  await walk(visitor, { "Snapshot sent": () => visitor.says("sends a snapshot"), "Snapshot installed": () => shows(page, ".inside .sentinel", "108") });
}

async function members(visitor) {
  const { page } = visitor;
  await press(visitor, "Add a server");
  await walk(visitor, { Ready: () => page.locator("#server-n4.follower").waitFor() });
  await press(visitor, "Start election");
  const { term } = (await visitor.state()).nodes[0];
  await walk(visitor, { Elected: () => {} });
  check((await visitor.state()).nodes.some((node) => node.role === "leader" && node.term > term), "a new term has begun");
  await page.locator("#server-n1").click();
  await press(visitor, "Remove n1 from the cluster");
  await walk(visitor);
  await shows(page, "#server-n1.removed", "removed");
}

const flip = (remedy) => async (visitor, { log }) => {
  const { page } = visitor;
  const server = await visitor.leader();
  await press(visitor, "Write");
  await lastStage(visitor);
  await visitor.show(log);
  await press(visitor, "Flip a bit");
  await visitor.show("Storage");
  await walk(visitor, { Exit: () => shows(page, ".inside .logfile .tile.corrupt:not(.torn)", "corrupt") });
  await press(visitor, `${remedy} ${server}`);
  await walk(visitor, { Ready: () => shows(page, `#server-${server} .value`, "cat") });
};

async function findAgain(visitor, _, context) {
  const { page } = visitor;
  // A box outside the stage is paler, so this compares the hue.
  // A new entry can take a tile's element at any time, so the tile is found and read in one step.
  const saved = () =>
    page.evaluate(() => {
      const tiles = [...document.querySelectorAll(".inside .logfile .tile")];
      const newest = tiles.findLast((one) => one.textContent.includes("pet="));
      return [newest.textContent, getComputedStyle(newest).getPropertyValue("--hue")];
    });
  await press(visitor, "Write");
  await press(visitor, "Write");
  await walk(visitor);
  await page.getByRole("button", { name: "Play", exact: true }).click();
  await over(visitor);
  const before = await saved();
  await page.reload();
  await visitor.unfold();
  await shows(page, ".node.leader .value", "dog");
  await shows(page, ".inside .logfile .tile", "pet=dog");
  same(await saved(), before, "the newest write after a reload");
  await page.getByRole("button", { name: "Undo" }).click();
  await shows(page, ".timeline .branch", "branch 1");
  await visitor.says(/^Undone: .*pet dog/);
  await shows(page, ".node.leader .value", "cat");
  await until("another value to write", async () => (await page.locator(".play-client input").last().inputValue()) !== "cat");
  await press(visitor, "Delete this key");
  await visitor.stage("Written");
  await fromTopBar(visitor, "Share");
  const other = await Visitor.arrive(context, await page.getByLabel("Link", { exact: true }).inputValue());
  await other.whatIf();
  await other.says("has written del");
  await other.page.locator(".inside .cache .tile").waitFor();
  for (const part of [".sentence", ".node .value", ".inside .cache .tile"]) same(await texts(other.page, part), await texts(page, part), `${part} in a link`);
}

/** Makes each render seem slow to Yew, which then runs its effects from a timer, and makes that timer late. */
export function postponeEffects() {
  const [now, later] = [Date.now, window.setTimeout];
  let ahead = 0;
  Date.now = () => now() + (ahead += 20);
  window.setTimeout = (run, delay) => later(run, delay || 50);
}

async function keyboard(visitor) {
  const { page } = visitor;
  await page.getByLabel("Key", { exact: true }).fill("<i>`k`");
  await page.keyboard.press("Tab");
  await page.keyboard.type("'-<img>\n");
  await page.getByRole("button", { name: "Synced", exact: true }).press("Enter");
  await page.keyboard.press("Shift+Tab");
  await page.keyboard.press("Enter");
  await visitor.says("has written <i>`k`='-<img> to its WAL");
  same(await page.locator("main img, .sentence i").count(), 0, "elements from a key or value");
  await accessible(visitor, "a stage");
  await page.evaluate(postponeEffects);
  await page.getByRole("button", { name: "Crash", exact: true }).press("Enter");
  await visitor.says("it was not synced");
  same(await page.evaluate(() => document.activeElement.textContent), "Restart n2", "the focus");
  await page.keyboard.press("u");
  await visitor.says("has written <i>`k`='-<img> to its WAL");
  await page.locator("#server-n2.leader").waitFor();
}

const ETCD = { name: "etcd", replay: "Replay WAL", log: "Write-ahead log", link: PAUSED_ETCD };
const STANDALONE = { name: "ZooKeeper, 1 server", replay: "Replay log", log: "Transaction log" };
const ENSEMBLE = { name: "ZooKeeper, 3 servers", replay: "Replay log", link: PAUSED_ENSEMBLE };

/** These tasks stop no leader, so they begin in the user's own cluster. The others begin at a fixed link. */
const WITHOUT_ELECTION = [withoutFsync, shrink, purge, nextSnapshot, farBehind, findAgain];

async function settle(visitor, cluster) {
  if (cluster !== ETCD) {
    await visitor.choose("cluster", cluster.name);
    await visitor.page.getByLabel("Path", { exact: true }).waitFor();
  }
  await visitor.hurry();
  await until("the servers to settle", async () => (await visitor.state()).virtual_ns > 700_000_000n);
}

function journey(claim, test, cluster, screen, options = {}) {
  const link = WITHOUT_ELECTION.includes(test) ? undefined : cluster.link;
  const play = async (visitor, context) => {
    await visitor.page.locator(".node").first().waitFor();
    if (link) await visitor.leader();
    else await settle(visitor, cluster);
    // Reading the state has made this a script, whose speed would be fixed.
    await visitor.choose("speed", "Auto: stage by stage");
    await visitor.tab("inside");
    await visitor.unfold();
    await test(visitor, cluster, context);
  };
  return {
    claim: `play: ${claim} (${cluster.name}, ${screen})`,
    journey: test === lose && cluster === ETCD && screen === "laptop",
    test: ({ address }) =>
      visit({ address: address + (link ?? "#workbench") }, play, { viewport: SCREENS[screen], ...options }),
  };
}

const TASKS = [
  ["a write is lost before its fsync", lose, [ETCD, STANDALONE]],
  ["a write is lost on all servers", loseEverywhere, [ETCD, ENSEMBLE]],
  ["a write is kept after its fsync", keep, [ETCD, ENSEMBLE]],
  ["a crash during playback happens at the stage on screen", crashWhilePlaying, [ETCD]],
  ["an isolated leader cannot commit its client's write", isolatedLeader, [ETCD, ENSEMBLE]],
  ["a write without fsync is not called durable", withoutFsync, [ETCD]],
  ["the log, the key history and the file shrink", shrink, [ETCD]],
  ["a snapshot lets old files be purged", purge, [STANDALONE, ENSEMBLE]],
  ["a write triggers the next snapshot", nextSnapshot, [ETCD]],
  ["a follower needs a snapshot", farBehind, [ETCD]],
  ["a server is added, elected and removed", members, [ETCD, ENSEMBLE]],
  ["a server with a flipped bit is repaired", flip("Repair"), [ETCD, STANDALONE]],
  ["a server with a flipped bit is replaced", flip("Replace"), [ETCD]],
  ["a reload, Undo and a link show the same data", findAgain, [ETCD, STANDALONE]],
];

export const play = [
  ...TASKS.flatMap(([claim, test, clusters]) => clusters.flatMap((cluster) => Object.keys(SCREENS).map((screen) => journey(claim, test, cluster, screen)))),
  journey("the keyboard works with reduced motion, and keys and values stay text", keyboard, ETCD, "desktop", { reducedMotion: "reduce" }),
];
