// The crash test of the user's last action: its grid, its switches, and the ways from a cell to a recovery and back.

import { execFileSync } from "node:child_process";
import { CLI, Visitor, check, chooseDirectory, same } from "./harness.mjs";
import { accessible, fromTopBar, illegible } from "./looks.mjs";
import { visit } from "./session.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };

const click = (page, name) => page.getByRole("button", { name, exact: true }).click();
const cells = (page) => page.locator(".crash-test tbody td").allTextContents();
const filled = (page, has = "td") => page.locator(`.crash-test[data-done=true]:has(${has})`).waitFor({ timeout: 120_000 });

/** Writes a second value on a new cluster, and tests that write. */
async function testWrite(visitor, cluster) {
  const { page } = visitor;
  await page.locator(".node").first().waitFor();
  if (cluster) {
    await visitor.choose("cluster", cluster);
    await page.getByLabel("Path", { exact: true }).waitFor();
  }
  for (const value of ["cat", "dog"]) {
    await click(page, "Write");
    await page.locator(".play-stages .sentence b", { hasText: value }).waitFor();
  }
  await click(page, "Test every crash point");
  await filled(page);
}

async function switchOff(visitor, name) {
  await visitor.page.getByRole("checkbox", { name }).first().click();
  await filled(visitor.page, "td.failed");
}

async function wholeJourney(visitor) {
  const { page } = visitor;
  await testWrite(visitor, "ZooKeeper, 1 server");
  await visitor.says("no acknowledged write is lost");
  await page.locator(".after-cut[data-fate=lost]", { hasText: "pet=dog" }).waitFor();
  await switchOff(visitor, "fsync the log");
  await visitor.says("the client has OK, and /pet=dog is gone");
  same(await page.evaluate(illegible, ".play-stages, .crash-test"), [], "cut or covered text");
  const grid = await cells(page);

  await click(page, "Watch this recovery");
  await page.locator(".play-stages li", { hasText: "Replay log" }).waitFor();
  await visitor.unfold();
  await page.locator("#server-n1 .value", { hasText: "cat" }).waitFor();
  await click(page, "Back to the crash test");
  await filled(page, "td.failed");
  same(await cells(page), grid, "the grid after the recovery");

  await click(page, "Close");
  await visitor.unfold();
  await page.locator("#server-n1 .value", { hasText: "dog" }).waitFor();
  const text = await visitor.call("link").then((link) => execFileSync(CLI, ["open", link], { encoding: "utf8" }));
  check(!/crash|skip-sync/.test(text), `the user's cluster has only the user's actions: ${text}`);
}

async function closeReturnsToServer(visitor) {
  const { page } = visitor;
  await testWrite(visitor);
  const writer = await visitor.leader();
  const other = ["n1", "n2"].find((name) => name !== writer);
  await page.locator(".crash-test .disks button", { hasText: other }).click();
  await page.getByRole("heading", { name: `Inside ${other}` }).waitFor();
  await click(page, "Watch this recovery");
  await click(page, "Back to the crash test");
  await filled(page);
  await page.locator(".crash-test .disks button", { hasText: other }).click();
  await click(page, "Close");
  await page.getByRole("heading", { name: `Inside ${writer}` }).waitFor();
}

async function closeKeepsTypedText(visitor) {
  const { page } = visitor;
  const fields = page.locator(".play-client input");
  await click(page, "Write");
  await page.locator(".play-stages[data-over=true]").waitFor();
  await fields.first().fill("color");
  await fields.last().fill("red");
  await click(page, "Test every crash point");
  await filled(page);
  await click(page, "Close");
  await fields.first().waitFor();
  same(await fields.evaluateAll((all) => all.map((field) => field.value)), ["color", "red"], "the client's fields");
}

async function opensInViewOnPhone(visitor) {
  const { page } = visitor;
  await click(page, "Write");
  await page.locator(".play-stages[data-over=true]").waitFor();
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await click(page, "Test every crash point");
  await filled(page);
  const [bar, heading] = await Promise.all([".play-stages", ".crash-test h2"].map((part) => page.locator(part).boundingBox()));
  check(heading.y >= bar.y + bar.height, `the grid begins at ${heading.y}, behind the sentence or above it`);
}

async function threeServers(visitor, context) {
  const { page } = visitor;
  await testWrite(visitor);
  await switchOff(visitor, "fsync the WAL");
  same(await page.evaluate(illegible, ".play-stages, .crash-test header, .crash-test footer"), [], "cut or covered text");
  await visitor.says("the client has OK, and pet=dog is gone");
  await page.locator(".crash-test .disks button", { hasText: "n3" }).click();
  await page.getByRole("heading", { name: "Inside n3" }).waitFor();

  // The run has violated an invariant before its power cut. It must still play to its end.
  await click(page, "Watch this recovery");
  await page.locator(".play-stages button.done", { hasText: "Replay WAL" }).waitFor();
  await page.locator(".node.leader").waitFor({ state: "attached" });
  await page.getByRole("button", { name: "Play", exact: true }).waitFor();
  await visitor.unfold();
  await page.locator(".node.leader .value", { hasText: "cat" }).waitFor();
  await click(page, "Back to the crash test");
  await filled(page, "td.failed");

  // This calls the page's API, after which no run pauses automatically.
  await accessible(visitor, "a crash test");
  await visitor.choose("victims", "n2");
  await page.getByRole("columnheader", { name: "The power fails before n2 can" }).waitFor();
  await filled(page);
  await page.locator(".crash-test tbody td button").nth(4).click();
  await page.locator(".crash-test tbody td button").nth(4).and(page.locator("[aria-pressed=true]")).waitFor();

  await fromTopBar(visitor, "Share");
  const other = await Visitor.arrive(context, await page.getByLabel("Link", { exact: true }).inputValue());
  await filled(other.page);
  same(await cells(other.page), await cells(page), "the grid in a link");
  await other.page.locator(".crash-test tbody td button").nth(4).and(other.page.locator("[aria-pressed=true]")).waitFor();
  await click(other.page, "Watch this recovery");
  await click(other.page, "Back to the crash test");
  await filled(other.page);
  same(await cells(other.page), await cells(page), "the grid of an unsaved run after a recovery");
}

const RECORDINGS = {
  etcd: "cluster etcd nodes=1\n1s client 1 on n1 put password hunter2\n",
  ZooKeeper: "cluster zookeeper nodes=1\n1s client 1 on n1 create /password hunter2\n",
};

async function recordingStaysOutOfAddress(visitor, recording, isSaved) {
  const { page } = visitor;
  const addresses = new Set();
  const buffer = Buffer.from(recording);
  await chooseDirectory(page);
  await page.locator(".choice input").first().setInputFiles({ name: "run.scn", mimeType: "text/plain", buffer });
  await page.getByText("External clients").click();
  await page.locator(".node.leader").waitFor();
  if (isSaved) {
    await visitor.choose("cluster", "Save a copy");
    await visitor.press("Close");
  }
  page.on("framenavigated", (frame) => addresses.add(new URL(frame.url()).hash));
  await testWrite(visitor);
  const grid = await cells(page);
  const recovery = page.locator(".play-stages li", { hasText: /Replay / });
  await click(page, "Watch this recovery");
  await recovery.waitFor();
  await click(page, "Back to the crash test");
  await filled(page);
  same(await cells(page), grid, "the grid after the recovery");
  await page.goForward();
  await recovery.waitFor();
  await page.reload();
  await recovery.waitFor();
  // A saved cluster has no fragment.
  same([...addresses], ["#workbench/recording", ...(isSaved ? [""] : [])], "the addresses");
  const copy = await Visitor.arrive(page.context(), page.url());
  await copy.page.locator("[data-layout=workbench] .node").first().waitFor();
  // A saved cluster recovers from its reload, so only the crash of the test tells the two runs apart.
  const hasCrash = async (tab) => (await tab.call("steps")).some(({ text }) => text.startsWith("Crash"));
  same([await hasCrash(visitor), await hasCrash(copy)], [true, false], "the crash, here and at a copy of the address");
}

async function lesson(visitor) {
  const { page } = visitor;
  await filled(page);
  await switchOff(visitor, "fsync the WAL");
  await page.locator(".crash-test .found", { hasText: "pet=fox is gone" }).waitFor();
  await click(page, "Watch this recovery");
  await page.locator(".notice", { hasText: "Without the WAL's fsync, the client has OK" }).waitFor();
  same(await page.getByText("invariants are violated").count(), 0, "drawers over the disk");
  await click(page, "Back to the crash test");
  await filled(page, "td.failed");
  await page.getByRole("button", { name: "Back" }).click();
  await page.locator(".crash-test").waitFor({ state: "detached" });
}

const onScreens = (claim, hash, test) =>
  Object.entries(SCREENS).map(([screen, viewport]) => ({
    claim: `crash test: ${claim} (${screen})`,
    journey: test === wholeJourney && screen === "laptop",
    test: ({ address }) => visit({ address: address + hash }, test, { viewport }),
  }));

export const crashTest = [
  ...onScreens("a skipped fsync loses a write, and its recovery plays", "#workbench", wholeJourney),
  ...onScreens("a link opens the same cell of three servers", "#workbench", threeServers),
  {
    claim: "crash test: Close returns to the server that was shown before",
    test: ({ address }) => visit({ address: `${address}#workbench` }, closeReturnsToServer),
  },
  {
    claim: "crash test: Close keeps the key and the value that the user has typed",
    test: ({ address }) => visit({ address: `${address}#workbench` }, closeKeepsTypedText),
  },
  ...Object.entries(RECORDINGS).flatMap(([engine, recording]) =>
    [false, true].map((isSaved) => ({
      claim: `crash test: the address bar gets no link of ${isSaved ? "a saved" : "an unsaved"} ${engine} recording`,
      test: ({ address }) =>
        visit({ address: `${address}#workbench` }, (it) => recordingStaysOutOfAddress(it, recording, isSaved)),
    })),
  ),
  {
    claim: "crash test: on a phone, the grid opens in view",
    test: ({ address }) => visit({ address: `${address}#workbench` }, opensInViewOnPhone, { viewport: SCREENS.phone }),
  },
  ...onScreens("the lesson ends in the grid", "#why-fsync/8", lesson),
];
