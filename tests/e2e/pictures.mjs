// Tests the storage panels: their interactions, their layout on any screen, and stepping back and forth.

import { readFileSync } from "node:fs";
import { check, same, until } from "./harness.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** A torn record, and later a flipped bit. */
const POWER_CUT = readFileSync("crates/sim/world/tests/released/power-cut.scn", "utf8");

/** One server whose compactions take several batches, with two keys of some generations. */
const COMPACTION = `cluster etcd nodes=1 seed=1 compaction-batch=3
2s put user/1 a
2s put user/2 a
2.1s put user/1 b
2.2s del user/1
2.3s put user/1 c
2.4s put user/2 b
2.5s put user/1 d
2.6s put user/2 c
2.7s put user/1 e
2.8s put user/2 d
2.9s put user/2 e
`;

/** A follower that is cut off until its leader's log begins after its own end. */
const BEHIND = `cluster etcd nodes=3 seed=5 snapshot-count=20 catch-up=5
2s isolate n3
2s load put key=user/{0..19} value=64B rate=50/s count=100
8s heal
`;

/** Opens a scenario in the workbench and goes to a time. */
async function at(visitor, scenario, seconds) {
  await visitor.call("load", scenario);
  await visitor.call("play", 10);
  await until(`${seconds} s`, async () => Number((await visitor.state()).virtual_ns) >= seconds * 1e9);
  await visitor.call("pause");
}

/** Goes to the next moment with these words, as with the field on the page. */
async function find(visitor, words) {
  await visitor.drawer("events");
  const search = visitor.page.getByRole("searchbox");
  await search.fill(words);
  const before = Number((await visitor.state()).event);
  await search.press("Enter");
  await until(words, async () => Number((await visitor.state()).event) !== before);
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await at(visitor, BEHIND, 10);
  await visitor.unfold();
  await page.locator("#server-n3").click();
  await visitor.show("Raft log");
  await page.locator(".went, .fates").first().waitFor();
  const parts = {
    "Raft log": ".ents",
    "Write-ahead log": ".magnified",
    Database: ".page-tree",
    "Key index": ".lifelines",
  };
  for (const [tab, part] of Object.entries(parts)) {
    await visitor.show(tab);
    await page.locator(part).waitFor();
    await picture(visitor, screen, `pictures-${tab}`);
    await accessible(visitor, `picture of ${tab}`);
    await page.getByText("Explain", { exact: true }).click();
    await picture(visitor, screen, `pictures-${tab}-explained`);
    await accessible(visitor, `${tab} explained`);
  }
  await at(visitor, COMPACTION, 4);
  await visitor.show("Key index");
  await page.getByRole("slider", { name: "Drag to preview" }).press("End");
  await page.locator(".lifelines .tile", { hasText: "kept" }).first().waitFor();
  await picture(visitor, screen, "pictures-cut");
  await accessible(visitor, "a compaction is considered");
}

export const pictures = [
  {
    claim: "pictures: a snapshot is taken by hand, and the log is compacted up to it",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        for (const value of ["one", "two", "three"]) await visitor.output(`put greeting ${value}`);
        await visitor.show("Raft log");
        await visitor.output(`snapshot take ${await page.locator(".server").getAttribute("aria-label")}`);
        await page.locator(".struct", { hasText: /snapshot\s*index/ }).waitFor();
        await page.locator(".after .entry").last().click();
        const compact = page.getByRole("button", { name: /^Compact to [1-9]/ });
        await until("a snapshot", () => compact.isEnabled());
        const index = (await compact.innerText()).split(" ").at(-1);
        await compact.click();
        await page.locator(".array-name", { hasText: `Compact(${index})` }).waitFor();
        check((await page.locator(".after .sentinel").innerText()).includes(index), "the sentinel has moved there");
        same(await compact.count(), 0, "nothing is left to compact");
      }),
  },
  {
    claim: "pictures: a compaction is pulled over the revisions, crashes between two batches, and is taken up again",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await at(visitor, COMPACTION, 4);
        await visitor.show("Key index");
        const line = page.getByRole("slider", { name: "Drag to preview" });
        await line.press("End");
        await page.locator(".caption-row", { hasText: "compact at 12" }).waitFor();
        await line.press("ArrowLeft");
        const compact = page.getByRole("button", { name: "Compact up to here" });
        await page.locator(".caption-row", { hasText: "compact at 11" }).waitFor();
        same(await page.locator(".lifelines .compacted").count(), 8, "the revisions that would go");
        const revision = Number((await page.locator(".revision-buttons > b").innerText()).split(" ")[1]);
        same(revision, 11, "the revision before the last");
        await compact.click();
        await visitor.call("play", 1);
        await page.locator(".jobs", { hasText: "8 revisions deleted in" }).waitFor();
        await visitor.call("pause");
        await visitor.stage("First batch");
        await visitor.press("Crash");
        // The way back to the batch may pass the time before the server's first start.
        await until("the crash", async () => (await visitor.call("marks")).some(({ text }) => text === "crash n1"));
        await until("a server without power", async () => (await visitor.state()).nodes.every(({ up }) => !up));
        await visitor.output("restart n1");
        await visitor.call("play", 1);
        await visitor.leader();
        await page.locator(".jobs", { hasText: "Job: compact at 11" }).waitFor();
        same(await visitor.output("get user/2 --rev 11"), "user/2\nd", "what a reader at the floor needs");
        const { error } = await visitor.run("get user/2 --rev 10");
        check(error.includes("compacted"), `the floor is there again: ${error}`);

        await visitor.call("pause");
        await find(visitor, "restarts");
        await page.locator(".stored-rows", { hasText: "a restart runs the job again" }).waitFor();
        await find(visitor, "revision 12");
        await page.locator(".jobs", { hasText: "No compaction" }).waitFor();
        check((await page.locator(".lifelines .tombstone").count()) > 0, "the first generation is back");
      }),
  },
  {
    claim: "pictures: a follower that fell behind is seen to lose its log to a snapshot, forward and backward",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await at(visitor, BEHIND, 10);
        await page.locator("#server-n3").click();
        await visitor.show("Raft log");
        const went = page.locator(".went, .array-name", { hasText: "ApplySnapshot" });
        await went.waitFor();
        const sentinel = () => page.locator(".after .sentinel .index").innerText();
        const after = await sentinel();
        const marks = await visitor.call("marks");
        const installed = marks.findLast(({ text }) => text.includes("restores the leader"));
        await visitor.call("seek", Number(marks.find(({ text }) => text === "heal").event));
        await went.waitFor({ state: "detached" });
        same(await sentinel(), "0", "the log before");
        await visitor.call("seek", Number(installed.event));
        await went.waitFor();
        same(await sentinel(), after, "the log after it");
      }),
  },
  {
    claim: "pictures: a record, a page of the database and the whole disk are opened from the data directory",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await at(visitor, COMPACTION, 4);
        await visitor.show("Database");
        await page.locator(".page-file > svg").click({ position: { x: 4, y: 4 } });
        await page.locator(".named-fields", { hasText: /magic.*ed da 0c ed/ }).waitFor();
        await visitor.show("Write-ahead log");
        await page.locator(".file-bar > svg").first().click({ position: { x: 2, y: 6 } });
        await page.locator(".piece-title h3", { hasText: /^crc|^metadata/ }).waitFor();

        await visitor.press("Flip a bit here");
        await page.locator(".log-files .partial").waitFor();
        await visitor.choose("server", "Open data directory");
        await page.getByText("disk of n1").first().waitFor();
        await page.locator(".reading").getByRole("tab", { name: /^Overview/ }).click();
        await page.locator(".hero h1:not(.quiet)").waitFor();
        await page.getByRole("button", { name: "Back to the cluster" }).click();

        await visitor.show("Write-ahead log");
        // Nothing can tear behind the damage, so the bit is flipped back.
        await page.locator(".file-bar > svg").first().click({ position: { x: 2, y: 6 } });
        await visitor.press("Flip a bit here");
        await page.locator(".log-files .partial").waitFor({ state: "detached" });
        await visitor.choose("damage", "Next fsync lies");
        await visitor.choose("damage", "Tear a write");
        await until("a server without power", async () => (await visitor.state()).nodes.every(({ up }) => !up));
        const done = (await visitor.call("marks")).map(({ text }) => text);
        check(done.includes("disk lie n1") && done.some((line) => line.startsWith("crash n1 keep")), `what is recorded: ${done.join("; ")}`);
      }),
  },
  {
    claim: "pictures: a released story's `look recovery` opens Storage",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.call("load", POWER_CUT);
        const steps = POWER_CUT.split("\n").filter((line) => /^[^#]* (note|ask) '/.test(line));
        await page.locator(".way button").nth(steps.findIndex((line) => line.includes("look recovery"))).click();
        await page.locator(".say h2", { hasText: "cuts off the torn record" }).waitFor();
        await page.locator("[data-arrived=true] .inside .logfile").waitFor();
      }),
  },
  {
    claim: "pictures: a Ready that commits entries which it also saves names the order of etcd 3.4.21",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await at(visitor, "cluster etcd nodes=3 seed=1\n2s crash n3\n3s on n1 put a 1\n3.1s on n1 put a 2\n3.2s on n1 put a 3\n4s restart n3\n", 5);
        await page.locator("#server-n3").click();
        await visitor.show("Ready loop");
        await page.locator(".turn", { hasText: /apply 9–11.*MemoryStorage.Append 9–11.*shouldWaitWALSync/ }).waitFor();
        same(await page.locator(".turn:last-child", { hasText: "shouldWaitWALSync" }).count(), 0, "notes on a heartbeat");
      }),
  },
  ...onEveryScreen("pictures of storage fit the screen and break no accessibility rule", looks),
];
