// The disk in one picture: a journey for each task, by mouse. At every stage, the drawn files, pages and records are
// compared with what `quorarium inspect` reads from the downloaded files.

import { execFileSync } from "node:child_process";
import { CLI, Visitor, check, same, until } from "./harness.mjs";
import { accessible, fromTopBar, illegible, onEveryScreen, picture } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, desktop: { width: 1440, height: 900 }, zoomed: { width: 720, height: 450 }, phone: { width: 390, height: 844 } };
/** These stages show a copy of a starting server, or the disk before a part of their event. */
const NOT_CURRENT = /^(Appended|Prepared|Committed|Scheduled|Pages synced|Clean up|Load snapshot|Torn record|Replay .*|Rebuild index|Apply)$/;
/** The overview draws the log files, the snapshots and the databases. The opened log has the other files. */
const IN_OVERVIEW = /(\.wal|\.snap(\.broken|\.db)?|\/db(\.tmp.*)?|\/log\.\w+|\/snapshot\..+)$/;

const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const pages = async (page) => (await page.evaluate(drawn)).file;

/** Returns what the picture says about the disk. Runs in the page. */
function drawn() {
  const files = [...document.querySelectorAll(".server .disk-file:not(.is-removed)")];
  const [file, record] = ["[data-pages]", "[data-tab=wal] .piece-title"].map((part) => document.querySelector(part)?.dataset);
  return {
    server: document.querySelector("section.server").ariaLabel,
    files: files.map(({ title, dataset }) => ({ path: title, size: Number(dataset.bytes), records: dataset.records && Number(dataset.records) })),
    isWhole: Boolean(document.querySelector(".inside")) &&
      !document.querySelector(".inside .more, .inside :is(.snapshots, .saved) .amount"),
    file: file && !document.querySelector(".copies, [data-pages] .is-unsynced") && { pages: Number(file.pages), free: Number(file.free) },
    record: record && { path: document.querySelector(".window").closest(".disk-file").title, offset: Number(record.offset), length: Number(record.length) },
    isDamaged: Boolean(document.querySelector(".log-files .partial, .logfile :is(.partial, .torn)")),
  };
}

async function compare(visitor, stage, mayRepeat = true) {
  const { page } = visitor;
  const button = (await page.locator(".opened-box.on-disk").count()) > 0 ? "Download" : "Download its files";
  const [download] = await Promise.all([page.waitForEvent("download"), visitor.press(button)]);
  const [archive, seen] = [await download.path(), await page.evaluate(drawn)];
  // The picture moves to the server of a stage one frame after the stage.
  const name = `${seen.server}.tar.gz`;
  if (mayRepeat && download.suggestedFilename() !== name) return compare(visitor, stage, false);
  same(download.suggestedFilename(), name, `the archive at ${stage}`);
  const inspect = (...words) => execFileSync(CLI, ["inspect", "--json", archive, ...words], { encoding: "utf8", maxBuffer: 1 << 28 });
  const { files, backend, logs } = JSON.parse(inspect());
  const wanted = files.filter(({ path }) => IN_OVERVIEW.test(path));
  if (seen.isWhole) same(seen.files.length, wanted.length, `the number of files at ${stage}`);
  if (seen.file) same(seen.file, { pages: backend.size / backend.page_size, free: backend.free_pages }, `the pages at ${stage}`);
  for (const { path, size, records } of seen.files) {
    same(size, files.find((file) => file.path === path)?.size, `the size of ${path} at ${stage}`);
    if (!records || seen.isDamaged) continue;
    const pieces = logs ? null : inspect("--fields", path).trim().split("\n").map((line) => JSON.parse(line));
    // ZooKeeper's file header is drawn as a record.
    same(records, pieces?.length ?? logs.find((log) => log.file === path).transactions + 1, `the records of ${path} at ${stage}`);
    if (pieces && seen.record?.path === path) same(seen.record.length, pieces.find(({ offset }) => offset === seen.record.offset)?.length, `the opened record at ${stage}`);
  }
}

async function legible({ page }, state) {
  let faults;
  await until(state, async () => (faults = await page.evaluate(illegible, ".play-stages, .server-head, .inside, .opened-box")).length === 0, 5_000).catch(() => same(faults, [], state));
}

/** Presses a button, and checks each of its stages and what `checks` has for its name. Ends paused at the last stage. */
async function play(visitor, button, checks = {}) {
  await press(visitor, button);
  const names = await visitor.page.locator(".play-stages > ol > li > button").allTextContents();
  same(Object.keys(checks).filter((name) => !names.includes(name)), [], `stages that ${names} lacks`);
  for (const name of names) {
    await visitor.stage(name);
    await checks[name]?.();
    await legible(visitor, name);
    if (!NOT_CURRENT.test(name)) await compare(visitor, name);
  }
}

async function segments(visitor) {
  const { page } = visitor;
  await play(visitor, "Write 100", {
    "New segment": () => shows(page, ".logfile .file-name", /^1-/),
    Result: () => visitor.says("100 of 100"),
  });
  await play(visitor, "Write 100", { "Old file kept": () => visitor.says("keeps 0-0.wal") });
  await play(visitor, "Snapshot", {
    "Snapshot written": () => shows(page, ".snapshots .file-name", /\.snap/),
    "Segment deleted": () => shows(page, ".logfile .is-removed", "0-0.wal"),
  });
}

async function oneWrite(visitor) {
  const { page } = visitor;
  await press(visitor, "Write");
  await visitor.stage("In the database");
  await compare(visitor, "the end");
  await page.locator(".memory-log .tile", { hasText: "pet=cat" }).hover();
  for (const part of [".index .tile", ".logfile .tile", ".database .tile"]) await shows(page, `${part}.lit`);
  await page.locator(".logfile .tile", { hasText: "pet=cat" }).click();
  await shows(page, ".named-fields tr", /request.*key pet, value cat/);
  await shows(page, ".named-fields th", /^Entry$/);
  await compare(visitor, "the record");
  await legible(visitor, "a record");
  await visitor.press("Show it in the database");
  await shows(page, ".named-fields tr", /value.*63 61 74/);
  await legible(visitor, "a row");
}

async function cutCommit(visitor) {
  const { page } = visitor;
  await visitor.show("Database");
  await play(visitor, "Write 100");
  await play(visitor, "Write", {
    "Pages copied": () => shows(page, ".copies .is-unsynced.leaf", "pet=cat"),
    "Pages synced": () => Promise.all([shows(page, ".copies .is-changed.leaf", "pet=cat"), shows(page, ".copies .is-removed", "meta")]),
    "Meta written": () => shows(page, ".copies .is-unsynced", "meta"),
    "Meta synced": () => shows(page, ".lane:only-child .leaf", "pet=cat"),
  });
  await visitor.stage("Pages copied");
  await play(visitor, "Crash", { "Commit lost": () => shows(page, ".copies .is-lost", "pet=cat") });
}

async function freePages(visitor) {
  const { page } = visitor;
  await visitor.show("Database");
  await play(visitor, "Write 100");
  await play(visitor, "Compact keys");
  const compacted = await pages(page);
  check(compacted.free * 2 > compacted.pages, `most pages are free: ${JSON.stringify(compacted)}`);
  await visitor.unfold();
  await play(visitor, "Write", { "Pages copied": () => shows(page, ".play-stages .call", "0 at the end of the file") });
  same((await pages(page)).pages, compacted.pages, "the pages after a write");
  await play(visitor, "Defragment", { Copied: () => shows(page, ".page-file", "db.tmp") });
  check((await pages(page)).pages < compacted.pages, "the copy has fewer pages");
}

async function tear(visitor) {
  const { page } = visitor;
  await visitor.show("Write-ahead log");
  await play(visitor, "Tear a write", { "Power cut": () => shows(page, ".sectors .missing", "only zeros") });
  await visitor.unfold();
  await play(visitor, "Restart n2", {
    "Torn record": () => Promise.all([shows(page, ".magnified [aria-pressed=true]", "torn"), shows(page, ".play-stages .call", /^Repair/)]),
    "Replay WAL": () => Promise.all([shows(page, ".magnified .ghost", "cut off"), shows(page, ".other-files", ".wal.broken")]),
  });
}

async function quota(visitor) {
  const { page } = visitor;
  await visitor.choose("cluster", "etcd, 3 servers, small quota");
  await shows(page, ".page-file .quota", "quota");
  await shows(page, ".node.leader");
  await play(visitor, "Fill the quota", { Result: () => Promise.all([visitor.says("database space exceeded"), shows(page, ".alarm", "NOSPACE")]) });
  for (const step of ["1. Compact", "2. Defragment all"]) await play(visitor, step);
  await play(visitor, "3. Disarm", { Disarmed: () => visitor.says("has no alarm now") });
  await play(visitor, "Write", { Applied: () => page.locator(".alarm").waitFor({ state: "detached" }) });
}

async function zookeeper(visitor) {
  const { page } = visitor;
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.show("Transaction log");
  await visitor.press("Roll the log");
  await play(visitor, "Write /filler and continue", { "Log rolled": () => {} });
  await shows(page, ".log-files > :nth-child(2)", "log.");
  await shows(page, ".named-fields", /checksum.*Adler-32.*length.*0x42/);
  await play(visitor, "Crash");
  await play(visitor, "Restart n1", { "Load snapshot": () => page.locator(".log-files .replay").waitFor({ state: "attached" }), "Replay log": () => page.locator(".log-files .replayed").last().waitFor() });
}

async function keyboardAndLinks(visitor, context) {
  const { page } = visitor;
  await page.locator(".play-client input").last().fill("<img>");
  await play(visitor, "Write");
  await play(visitor, "Write");
  await page.locator(".database .tile", { hasText: "<img>" }).press("Enter");
  await page.getByRole("button", { name: "Read at this revision" }).press("Enter");
  await visitor.stage("Reply");
  await visitor.says("The client gets the value <img>");
  same(await page.locator("main img").count(), 0, "elements from a value");
  await fromTopBar(visitor, "Share");
  const other = await Visitor.arrive(context, await page.getByLabel("Link", { exact: true }).inputValue());
  await shows(other.page, ".page-rows [aria-pressed=true]", "rev 2");
  await other.whatIf();
  for (const depth of [1, 0]) {
    await other.page.keyboard.press("Escape");
    await until(`${depth} steps in the path`, async () => (await other.page.locator(".crumb").count()) === depth);
  }
}

async function revisionByClick(visitor) {
  await play(visitor, "Write");
  await play(visitor, "Write");
  await visitor.show("Key index");
  await visitor.page.locator(".lifelines button.tile").first().click();
  await press(visitor, "Read at this revision");
  await visitor.stage("Reply");
  await visitor.says("The client gets the value cat");
}

/** A write keeps its color in the opened boxes in memory, and leads from there to its bytes. */
async function fromMemory(visitor) {
  const { page } = visitor;
  // At some times, a write is applied just as its batch is due, and never waits there.
  await visitor.goTo(1_000);
  await visitor.show("Key index");
  await press(visitor, "Write");
  await visitor.stage("Applied");
  await Promise.all([shows(page, ".batch .amber", "pet=cat"), shows(page, ".lifelines .tile.amber", "cat")]);
  await legible(visitor, "the key index");
  await visitor.stage("In the database");
  for (const [place, field] of [["WAL", /request.*key pet, value cat/], ["database", /value.*63 61 74/]]) {
    await visitor.show("Raft log");
    await page.locator(".after .amber").click();
    await visitor.press(`Show it in the ${place}`);
    await shows(page, ".named-fields tr", field);
  }
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.show("Data tree");
  await press(visitor, "Write");
  await visitor.stage("Applied");
  await shows(page, ".tree .value .hue");
  await visitor.show("Storage");
  await visitor.stage("Written");
  await page.locator(".inside .memory-log .tile.hue").click();
  await shows(page, ".named-fields tr", "/pet");
}

async function snapshotContents(visitor) {
  const { page } = visitor;
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await shows(page, ".inside .saved");
  for (const button of ["Write", "Snapshot", "Write"]) await play(visitor, button);
  await page.locator(".inside .saved .tile").last().click();
  await shows(page, ".snapshot-files .tile", "/pet=cat");
}

async function scrolledToDisk(visitor) {
  // The sentence and the prompt stay on the screen, and can cover the picture.
  const isOnTop = (selector) => visitor.page.locator(selector).first().evaluate((one) => {
    const { x, y, height } = one.getBoundingClientRect();
    return one.contains(document.elementFromPoint(x + 5, y + height / 2));
  });
  await press(visitor, "Write");
  await visitor.stage("Written");
  for (const part of [".cache .tile", ".logfile .file-name"]) await until(`${part} on the screen`, () => isOnTop(part));
  await visitor.page.locator(".disk h3 > button").last().click();
  await shows(visitor.page, ".crumb");
  await until("the path on the screen", () => isOnTop(".server-head .subview"));
}

async function scrolledToFirstFile(visitor) {
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await shows(visitor.page, ".inside .saved");
  await scrolledToDisk(visitor);
}

async function violationByHand(visitor) {
  await visitor.show("Write-ahead log");
  for (const button of ["Switch off the WAL's fsync", "Write"]) await press(visitor, button);
  await visitor.stage("Applied");
  for (const button of ["Crash all servers", "Restart all servers"]) await press(visitor, button);
  await visitor.stage("Ready");
  await shows(visitor.page, "[data-drawer=invariants][aria-expanded=false] .broken");
}

async function fsyncSwitch(visitor) {
  await visitor.show("Write-ahead log");
  await press(visitor, "Switch off the WAL's fsync");
  await shows(visitor.page, ".node.leader", "no fsync");
  await play(visitor, "Write", { "Not durable": () => shows(visitor.page, ".log-files .slice.unsynced") });
  await press(visitor, "Switch on the WAL's fsync");
  await visitor.page.locator(".node.leader .no-fsync").waitFor({ state: "detached" });
}

async function crashCell(visitor) {
  const { page } = visitor;
  // The first write shares its disk operations with the cluster's setup.
  await play(visitor, "Write");
  await press(visitor, "Write");
  await visitor.press("Test every crash point");
  await page.locator(".crash-test[data-done=true]").waitFor({ timeout: 120_000 });
  check(await page.locator(".crash-test .rows").evaluate((rows) => rows.scrollHeight <= rows.clientHeight), "the grid fits on one screen");
  await page.locator(".crash-test tr", { hasText: "fsync those pages" }).first().locator("td button").first().click();
  await visitor.show("Database");
  await shows(page, ".copies .tree-page.is-lost");
}

async function looks(visitor, screen) {
  await visitor.hurry();
  await visitor.output("load put key=k/{1..9} value=256B rate=500/s count=300");
  await until("the load", async () => (await visitor.state()).nodes[0].commit > 300n);
  await visitor.output("put pet dog");
  for (const box of ["Storage", "Raft log", "Key index", "Write-ahead log", "Database"]) {
    await visitor.show(box);
    await accessible(visitor, box);
    await picture(visitor, screen, `disk-${box}`);
  }
}

function inWorkbench(test, options) {
  const begin = async (visitor, context) => {
    await shows(visitor.page, ".node.leader[aria-selected=true]");
    await visitor.tab("inside");
    await test(visitor, context);
  };
  return ({ address }) => visit({ address: `${address}#workbench` }, begin, options);
}

const TASKS = {
  "a segment fills, a snapshot file appears, and an old segment goes": segments,
  "a write leads to its bytes in the WAL and to its row": oneWrite,
  "a power cut inside a commit leaves the old tree": cutCommit,
  "a compaction frees pages, a write reuses them, and a defragmentation packs the file": freePages,
  "startup cuts a torn record": tear,
  "three buttons lead out of a full quota": quota,
  "ZooKeeper rolls its log, and recovers from a snapshot and the log": zookeeper,
};

export const disk = [
  ...Object.entries(SCREENS).flatMap(([screen, viewport]) =>
    Object.entries(TASKS).map(([claim, test]) => ({ claim: `disk on a ${screen} screen: ${claim}`, journey: test === oneWrite && screen === "laptop", test: inWorkbench(test, { viewport }) })),
  ),
  { claim: "disk: the keyboard and a link reach an old revision, whose value stays text", test: inWorkbench(keyboardAndLinks) },
  { claim: "disk: the opened boxes in memory color a write, and lead to its bytes", test: inWorkbench(fromMemory) },
  { claim: "disk: a click on a revision in the key index selects it", test: inWorkbench(revisionByClick) },
  { claim: "disk: a znode in a snapshot opens that snapshot, and not the tree in memory", test: inWorkbench(snapshotContents) },
  { claim: "disk: a phone scrolls to the unsynced record, and to the path of an opened box", test: inWorkbench(scrolledToDisk, { viewport: SCREENS.phone }) },
  { claim: "disk: a phone scrolls to the first log file of ZooKeeper", test: inWorkbench(scrolledToFirstFile, { viewport: SCREENS.phone }) },
  { claim: "disk: a violation by hand marks the invariants and leaves their drawer closed", test: inWorkbench(violationByHand) },
  { claim: "disk: an fsync is switched off and on", test: inWorkbench(fsyncSwitch) },
  { claim: "disk: the crash test fits on one screen, and a cell shows its tree", test: inWorkbench(crashCell, { viewport: SCREENS.desktop }) },
  ...onEveryScreen("disk: every depth fits the screen and breaks no accessibility rule", looks),
];
