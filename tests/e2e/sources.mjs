// Tests the learning aids: sample directories, the Logs panel, stages with source links, the Ready loop, the
// MemoryStorage playground, side-by-side runs and captioned links. Runs are paused unless a case tests playback.

import { readFile } from "node:fs/promises";
import { Visitor, check, same, until } from "./harness.mjs";
import { accessible, fromTopBar, onEveryScreen, picture } from "./looks.mjs";
import { visit } from "./session.mjs";

const button = (within, name) => within.getByRole("button", { name, exact: true }).locator("visible=true").first();
const reads = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

async function looked(visitor, screen, state) {
  await picture(visitor, screen, state);
  await accessible(visitor, state);
}

/** Opens a scenario of the gallery in the workbench, at a time. */
async function story(visitor, name, time) {
  const text = await readFile(`www/scenarios/${name}.scn`, "utf8");
  await visitor.call("load", text);
  if (/ note '/.test(text)) {
    await visitor.page.locator("[data-layout=story]").waitFor();
    await fromTopBar(visitor, "Open in workbench");
  }
  await visitor.drawer("events");
  await visitor.page.getByRole("searchbox").fill(time);
  await visitor.page.getByRole("searchbox").press("Enter");
}

async function toTheSource(visitor, screen) {
  const { page } = visitor;
  await reads(page, "[data-layout=welcome]", "Quorarium simulates etcd and ZooKeeper in your browser");
  await visitor.hurry();
  await visitor.output("put first write");
  await visitor.type("put greeting hello");
  await visitor.stage("Written");
  await visitor.unfold();
  const line = await page.locator(".play-stages").getByRole("link", { name: "WAL.Save" }).getAttribute("href");
  same(line, "https://github.com/etcd-io/etcd/blob/v3.6.14/server/storage/wal/wal.go#L955", "where the entry is saved");
  await visitor.choose("page", "Show source links");
  await looked(visitor, screen, "walk");
  await visitor.drawer("events");
  await reads(page, ".log li", /is elected leader.*raft.becomeLeader/);
  await visitor.show("Ready loop");
  await reads(page, ".turn .waits", "WAL.Save waiting for fsync");
  await reads(page, ".members", "StateReplicate");
  await looked(visitor, screen, "loop");
  const turn = await page.locator(".turn:last-child h3").innerText();
  await button(page, "Next Ready").click();
  await reads(page, `.turn:has(h3:text-is("${turn}"))`, "Advance done");
  await visitor.show("Raft log");
  await page.locator(".picture-acts summary").click();
  await button(page, "Open the MemoryStorage playground").click();
  await button(page, "Compact").click();
  await button(page, "Entries").click();
  await reads(page, ".sandbox-card .returned", "ErrCompacted");
  await page.getByRole("form", { name: "Append" }).getByLabel("index").fill("9");
  await button(page, "Append").click();
  await reads(page, ".sandbox-card .returned", "panic: missing log entry [last: 5, append at: 9]");
  same(await page.locator(".array .index").allInnerTexts(), ["2", "3", "4", "5"], "the array");
  await page.getByRole("form", { name: "Append" }).getByLabel("index").fill("2");
  await button(page, "Append").click();
  await reads(page, ".outcome", /first = 3, last = 4.*entries\[1:\].*offset = 3 - 2 = 1.*len\(ents\) > offset/);
  same(await page.locator(".array .added .index").allInnerTexts(), ["3", "4"], "the new entries");
  same(await page.locator(".outcome s").allInnerTexts(), ["3 t1", "4 t2", "5 t2"], "the removed entries");
  await looked(visitor, screen, "sandbox");
}

/** Returns the terms of each server's entries in a figure. Runs in the page. */
function terms() {
  const ofRow = (row) => [...row.querySelectorAll(".logged > b")].map((term) => term.textContent).join("");
  return [...document.querySelectorAll(".logs-row")].map(ofRow);
}

/** Returns the number of each server's entries. Runs in the page. */
function lengths() {
  const length = ({ dataset }) => dataset.last - dataset.first + 1;
  const ofRow = (row) => [...row.querySelectorAll(".logged")].reduce((sum, tile) => sum + length(tile), 0);
  return [...document.querySelectorAll(".logs-row")].map(ofRow);
}

/** Figure 7's story hides the forecast. This story does not. */
async function forecasts(visitor) {
  const text = await readFile("www/scenarios/figure-7.scn", "utf8");
  const logs = text.split("\n").filter((line) => /^(cluster|log) /.test(line));
  const lines = ["1ms crash n7", "20ms look logs n3 note 'Who can win?'", "30ms end"];
  await visitor.call("load", [...logs, ...lines].join("\n"));
  await visitor.page.locator("[data-layout=story]").getByRole("button", { name: "Next" }).click();
  await reads(visitor.page, "[data-server=n3] .forecast", "can win");
  await reads(visitor.page, "[data-server=n6] .forecast", "cannot win");
  same(await visitor.page.locator("[data-server=n7] .forecast").count(), 0, "forecasts for a server that is down");
}

async function figures(visitor, screen) {
  const { page } = visitor;
  await story(visitor, "figure-7", "20ms");
  await reads(page, ".run-title", "Figure 7");
  const paper = ["111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333", "1114455666"];
  await visitor.press("Cluster");
  const entries = paper.map((log) => log.length).join();
  await until("the logs in the workbench", async () => (await page.evaluate(lengths)).join() === entries);
  await looked(visitor, screen, "figure-7");
  await page.evaluate(() => (location.hash = "#figure-7/1"));
  await until("the logs of Figure 7", async () => (await page.evaluate(terms)).join() === paper.join());
  await page.evaluate(() => (location.hash = "#figure-7/6"));
  await reads(page, "main:has([data-arrived=true]) .say", "n1 wins term 9");
  // n3 has 2 of them, n4 3, n5 2, n6 8 and n7 1.
  await until("the 16 entries that n1 will overwrite", async () => (await page.locator(".logs-row .conflict").count()) === 16);
  await page.evaluate(() => (location.hash = "#shorter-log/4"));
  await reads(page, ".beside article:nth-child(1)", /With the bug.*Violated: /);
  await reads(page, ".beside article:nth-child(2)", /Without the bug.*No invariant is violated/);
  await page.locator(".beside .differs").first().waitFor();
  await looked(visitor, screen, "shorter-log");
}

/** Three clicks from the first screen. */
async function repaired(visitor, engine) {
  const { page } = visitor;
  await fromTopBar(visitor, "Open a data directory");
  await button(page.getByRole("group", { name: engine }), "One flipped bit").click();
  await button(page, "Repair").click();
  await reads(page, ".hero", `Proved: jello is hello again, and ${engine} starts.`);
}

async function samples(visitor, screen) {
  const { page } = visitor;
  await repaired(visitor, "etcd");
  await picture(visitor, screen, "sample");
  await button(page, "Back to the cluster").click();
  await repaired(visitor, "ZooKeeper");
  await reads(page, ".reading-head h2", "repaired");
  await button(page, "Boot the repaired copy").click();
  await visitor.tab("inside");
  await page.getByRole("heading", { name: "Data tree" }).waitFor();
  same(await visitor.output("get -w /greeting").then((said) => said.trim()), "hello", "the repaired node");
  await visitor.unfold();
  await reads(page, ".stage .guest", "watches /greeting");
  await visitor.show("Transaction log");
  await reads(page, ".log-files", "log.1f");
  await visitor.pickRecord("header");
  await visitor.press("All bytes");
  await reads(page, ".fields", /magic.*ZKLG.*version2.*dbid0/);
  await looked(visitor, screen, "zookeeper-header");
}

export const sources = [
  ...onEveryScreen("ways in: a put leads to the line that saves it, to the loop and to MemoryStorage, on the screen", toTheSource),
  { claim: "ways in: the logs of Figure 7 say who could win an election", test: (place) => visit(place, forecasts) },
  ...onEveryScreen("ways in: Figure 7 is the paper's, and Figure 8 stands beside its fix, on the screen", figures),
  ...onEveryScreen("ways in: a sample disk is repaired in three clicks, and ZooKeeper boots from one, on the screen", samples),
  {
    claim: "ways in: a link carries its sender's words as text, and plays from the beginning",
    test: (place) =>
      visit(place, async (visitor, context) => {
        const { page } = visitor;
        await story(visitor, "first-visit", "60s");
        await until("a minute", async () => (await visitor.state()).virtual_ns > 59_000_000_000n);
        await button(page, "Share").click();
        const link = () => page.getByLabel("Link", { exact: true }).inputValue();
        const changed = async (change) => {
          const before = await link();
          await change();
          await until("another link", async () => (await link()) !== before);
        };
        await changed(() => page.getByLabel("Title").fill("<i>选举</i>"));
        await changed(() => page.getByLabel("What to look at").fill("n2 & n3"));
        await changed(() => page.getByLabel("Play from the beginning").check());
        const other = await Visitor.arrive(context, await link());
        await reads(other.page, "h1", "<i>选举</i>");
        await reads(other.page, ".say", "n2 & n3");
        const { playing, virtual_ns: now } = await other.state();
        check(playing && now < 30_000_000_000n, `it plays from the beginning: ${playing}, ${now}`);
        await picture(other, "desktop-light", "sender");
      }),
  },
];
