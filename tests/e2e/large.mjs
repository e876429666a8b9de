// Tests clusters that approach or exceed the worker's memory, and edits whose replay is long.

import { stat } from "node:fs/promises";
import { SCREEN, Visitor, bystander, check, inDatabase, launchBrowser, same, until } from "./harness.mjs";
import { session } from "./keeping.mjs";
import { picture } from "./looks.mjs";
import { onDisk, peak, saveCopy } from "./on-disk.mjs";
import { runLoad } from "./over-time.mjs";
import { visit } from "./session.mjs";

const MB = 1e6;
const PATIENCE_MS = 600_000;
const HEAVY_LOAD = "load put key=/k/{0..99999} value=900KB rate=1000/s";
/** With few keys, nearly all of its files are the WAL, which a restart reads into memory. */
const ONLY_WAL = "cluster etcd nodes=1 seed=1 auto-compaction=1s";

const button = (place, name) => place.getByRole("button", { name, exact: true });
const notice = ({ page }, hasText) => page.locator(".notice", { hasText });

async function download({ page }, control) {
  const coming = page.waitForEvent("download", { timeout: PATIENCE_MS });
  await control.click();
  return (await coming).path();
}

/** Waits for a response, since a large cluster takes long to open. */
const answers = (visitor, line) =>
  until(`a response to ${line}`, async () => (await visitor.run(line)).ok, PATIENCE_MS);

async function needsOneCopy(visitor) {
  const CLUSTER_BYTES = 300 * MB;
  await visitor.call("load", "cluster etcd nodes=3 seed=1 snapshot-count=10 catch-up=5");
  await until("a leader", async () => (await visitor.call("step", 50), (await visitor.state()).leader));
  await visitor.run("load put key=/k/{0..999} value=100KB rate=200/s count=480");
  await visitor.call("play", 10);
  await until("the load's end", async () => (await visitor.state()).nodes[0].applied > 480, PATIENCE_MS);
  await visitor.output("put last word");
  await visitor.call("pause");
  const before = await peak(visitor);
  await visitor.choose("cluster", "Save a copy");
  await visitor.page.locator(".storage", { hasText: "saved" }).waitFor({ timeout: PATIENCE_MS });
  const file = await download(visitor, button(visitor.page.locator(".sessions-card [data-on=true]"), "Save to a file"));
  await visitor.call("save");
  const saving = (await peak(visitor)) - before;
  check(saving < 0.2 * CLUSTER_BYTES, `saving took ${saving / MB} MB more`);

  await visitor.page.reload();
  await visitor.ready();
  await visitor.call("pause");
  const opening = await peak(visitor);
  check(opening > CLUSTER_BYTES * 0.9 && opening < 1.8 * CLUSTER_BYTES, `opening took ${opening / MB} MB`);
  await answers(visitor, "get last");

  await visitor.page.goto(`${visitor.page.url().split("#")[0]}?again#directory`);
  await visitor.page.locator(".choice input").first().setInputFiles(file);
  await visitor.page.getByText("Unsaved cluster").waitFor({ timeout: PATIENCE_MS });
  check((await peak(visitor)) < 1.8 * CLUSTER_BYTES, `the file took ${(await peak(visitor)) / MB} MB`);
  await answers(visitor, "get last");
  same(await visitor.output("get last"), "last\nword", "what the file holds");
}

/** A server that never takes a snapshot has the most to replay. */
const pausesAndReopens = (cluster, load) => async (visitor) => {
  await visitor.call("load", cluster);
  await visitor.hurry();
  await visitor.output(cluster.includes("etcd") ? "put /first word" : "create /first word");
  await saveCopy(visitor);
  await visitor.run(load);
  await notice(visitor, "The run is paused").waitFor({ timeout: PATIENCE_MS });
  same((await visitor.state()).playing, false, "whether it plays");
  await picture(visitor, "laptop", "at-the-limit");
  await visitor.run("load stop");
  await visitor.call("flushed");
  await visitor.page.reload();
  await visitor.ready();
  await answers(visitor, "get /first");
  check((await visitor.output("get /first")).endsWith("word"), "the first write is there");
};

async function presetLevelsOff(visitor) {
  await visitor.hurry();
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.cluster("ZooKeeper");
  await visitor.hurry();
  await visitor.output("create /first word");
  await visitor.run("load put key=/k/{0..9999} value=1KB rate=200/s");
  await visitor.call("play", 10);
  // By now, the server has written 3 GB of snapshots.
  await until("all keys", async () => (await visitor.state()).virtual_ns > 55e9, PATIENCE_MS);
  await visitor.call("flushed");
  await visitor.page.reload();
  await visitor.ready();
  await answers(visitor, "get /first");
}

/** Adds as many pages as 2.5 GB of files have. They are nearly empty, so they fit into a test. */
async function addPages(database, ask) {
  const pages = database.transaction("pages", "readwrite").objectStore("pages");
  let last;
  for (let page = 0; page < 610_000; page++) last = pages.put(new Uint8Array(12), [0, 9_999, page]);
  await ask(last);
}

async function tooLarge(visitor, context) {
  const { page } = visitor;
  const address = page.url().split("#")[0];
  await visitor.hurry();
  await visitor.call("flushed");
  await page.goto("about:blank");
  await inDatabase(await bystander(context, address), addPages);
  await page.goto(address);
  await notice(visitor, "too large").waitFor({ timeout: PATIENCE_MS });
  await picture(visitor, "laptop", "too-large");
  await button(notice(visitor, "too large"), "Saved clusters").click();
  await page.locator(".sessions-card").waitFor();
  const file = await download(visitor, button(await session(visitor, "My cluster"), "Save to a file"));
  check((await stat(file)).size > 610_000, "the file has every page");
  await button(page, "New cluster…").click();
  await page.locator(".fresh-card .strong").click();
  await page.locator(".fresh-card").waitFor({ state: "detached" });
  await visitor.hurry();
  await button(await session(visitor, "My cluster"), "Open").click();
  await page.getByText("the most that this page can open").waitFor();
  await page.locator(".sessions-card").waitFor({ state: "detached" });
  same(await visitor.output("put still here"), "OK", "the open cluster");
  await button(await session(visitor, "My cluster"), "Delete").click();
  await button(page, "Delete permanently").click();
  await page.getByRole("listitem", { name: "My cluster" }).waitFor({ state: "detached", timeout: PATIENCE_MS });
}

/** The browser allows 260 MB, as on a small phone, so memory ends before any limit of ours. */
async function outOfMemory({ address }) {
  const browser = await launchBrowser(["--js-flags=--wasm-max-mem-pages=4000"]);
  try {
    const visitor = await Visitor.arrive(await browser.newContext(SCREEN), address);
    const { page } = visitor;
    await visitor.hurry();
    await visitor.run(HEAVY_LOAD);
    const dialog = page.getByRole("dialog", { name: "Out of memory" });
    await dialog.waitFor({ timeout: 120_000 });
    check(!(await dialog.innerText()).includes("bug"), "it is not called a bug");
    await button(dialog, "Saved clusters").click();
    await page.locator(".sessions-card").waitFor();
    await button(await session(visitor, "My cluster"), "Delete").click();
    await button(page, "Delete permanently").click();
    await page.getByRole("listitem", { name: "My cluster" }).waitFor({ state: "detached" });
  } finally {
    await browser.close();
  }
}

async function heavyLink(visitor) {
  await visitor.call("load", "cluster etcd nodes=3 seed=1\n1s load put value=1MB rate=1000/s");
  const refusal = await visitor.call("seek", 10_000_000).catch(String);
  check(refusal?.includes("The run is paused"), `the seek's result: ${refusal}`);
  await notice(visitor, "The run is paused").waitFor();
  await visitor.call("seek", 100);
  await notice(visitor, "The run is paused").waitFor({ state: "detached" });
}

async function editSurvives(visitor) {
  const { page } = visitor;
  const replay = notice(visitor, "Replaying the run");
  await visitor.hurry();
  await visitor.run("load put rate=200/s count=4000");
  await visitor.call("play", 10);
  await until("the load's end", async () => (await visitor.state()).nodes[0].applied > 4000, PATIENCE_MS);
  await visitor.call("flushed");
  await visitor.reload();
  await visitor.type("put k old");
  await visitor.press("Edit");
  await page.locator(".step-fields input").first().fill("put k new");
  await page.keyboard.press("Enter");
  await replay.waitFor();
  await page.reload();
  await visitor.ready();
  await until("the edit", async () => (await visitor.call("marks")).some(({ text }) => text === "put k new"));
  await visitor.call("seek", (await visitor.call("steps")).at(-1).event);
  await visitor.hurry();
  same(await visitor.output("get k"), "k\nnew", "the edited write");
}

async function anHour(visitor) {
  const { page } = visitor;
  const SECONDS = 3_600;
  const seconds = async () => Number((await visitor.state()).virtual_ns) / 1e9;
  const position = async (event) => {
    await visitor.call("seek", event);
    return visitor.call("fingerprint");
  };
  await visitor.call("load", "cluster etcd nodes=3 seed=1 auto-compaction=1m");
  await visitor.hurry();
  await saveCopy(visitor);
  await visitor.output("put first word");
  await runLoad(visitor, SECONDS, 200);
  // A call of the API interrupts the load, so only the page is watched.
  await page.locator("[data-growing=true]").waitFor();
  await page.locator("[data-growing=false]").waitFor({ timeout: PATIENCE_MS });
  check((await seconds()) >= SECONDS, "the load has played to its end");
  await visitor.call("flushed");
  await picture(visitor, "laptop", "an-hour");
  const load = (await visitor.call("steps")).findLast(({ outcome }) => outcome);
  same(load.outcome, `${200 * SECONDS} OK`, "the load's outcome");
  const early = Math.round(Number((await visitor.state()).event) / 10);
  const fingerprint = await position(early);
  const bytes = await peak(visitor);

  await page.reload();
  await visitor.ready();
  await answers(visitor, "get first");
  same(await visitor.output("get first"), "first\nword", "the write before the load");
  check((await seconds()) > SECONDS, "the clock goes on after the load");
  same(await position(early), fingerprint, "the past after a reload");
  check(bytes < 2_000 * MB, `the worker took ${bytes / MB} MB`);
}

const onItsOwn = (claim, test) => ({
  claim: `large: ${claim}`,
  alone: true,
  test: ({ address }) => onDisk(address, test),
});

export const large = [
  { claim: "large: an edit survives a reload during its replay", test: (place) => visit(place, editSurvives) },
  { claim: "large: lack of memory has its own message, and blocks no other cluster", test: outOfMemory },
  onItsOwn("saving needs no copy of a cluster, and opening needs one", needsOneCopy),
  onItsOwn("etcd pauses at the limit, and reopens", pausesAndReopens(ONLY_WAL, HEAVY_LOAD.replace("99999", "9"))),
  onItsOwn("ZooKeeper pauses at the limit, and reopens", pausesAndReopens("cluster zookeeper seed=1", HEAVY_LOAD)),
  onItsOwn("the ZooKeeper preset reopens after a long load", presetLevelsOff),
  onItsOwn("a cluster that cannot open is saved to a file and deleted", tooLarge),
  onItsOwn("an hour at 200 writes a second plays, saves, reloads and rewinds", anHour),
  onItsOwn("a seek into a heavy load ends at the limit", heavyLink),
];
