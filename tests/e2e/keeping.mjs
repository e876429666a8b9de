// Tests a session that is saved to a file and reopened, deleted while open, or stored by a newer release.

import { readFile } from "node:fs/promises";
import { Visitor, bystander, chooseDirectory, inWindow, moment, same, until } from "./harness.mjs";
import { accessible, fits, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** Chooses a file as people do. */
async function open(page, file) {
  await chooseDirectory(page);
  await page.locator(".choice input").first().setInputFiles(file);
}

/** The session as the button of the Share card gives it. */
async function saved(page) {
  await page.getByRole("button", { name: "Share", exact: true }).click();
  const coming = page.waitForEvent("download");
  await page.locator(".share-card").getByRole("button", { name: "Save to a file" }).click();
  const download = await coming;
  return { name: download.suggestedFilename(), buffer: await readFile(await download.path()) };
}

/** The row of a session in the card that lists them, which is opened for it. */
export async function session(visitor, name) {
  const { page } = visitor;
  if ((await page.locator(".sessions-card").count()) === 0) {
    await visitor.choose("cluster", "Manage saved clusters…");
  }
  const row = page.getByRole("listitem", { name, exact: true });
  await row.waitFor();
  return row;
}

/** Opens another session, as people do. */
export async function openSession(visitor, name) {
  await (await session(visitor, name)).getByRole("button", { name: "Open" }).click();
  await visitor.page.locator(".sessions-card").waitFor({ state: "detached" });
  await visitor.hurry();
}

/** Opens the other of two branches. */
export async function openOtherBranch(visitor) {
  await visitor.choose("cluster", "Branches and comparison…");
  await visitor.page.locator(".branches-card [data-on=false]").getByRole("button", { name: "Open" }).click();
  await visitor.hurry();
}

/** Begins a session with another engine. */
async function beginZooKeeper(visitor) {
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.cluster("ZooKeeper");
  await visitor.hurry();
}

/** Chooses an item of the cluster menu with the keyboard. */
export async function chooseByKeys(page, name) {
  await page.locator("[popovertarget=cluster-menu]").press("Enter");
  await page.locator("#cluster-menu").getByRole("button", { name, exact: true }).press("Enter");
}

/** Waits until the top bar says that the open cluster is saved. */
async function isSaved(visitor, name = "My cluster") {
  await visitor.cluster(name);
  await visitor.page.locator(".storage", { hasText: "saved" }).waitFor();
}

const rows = (page) => page.locator(".sessions-card li").count();

/** Acts as a busy browser: Yew finds its time used up and puts off its render, and due timers wait. Runs in the page. */
function holdTimers() {
  const [{ now }, { setTimeout }] = [Date, window];
  let busyMs = 0;
  window.dueTimers = [];
  Date.now = () => now() + (busyMs += 20);
  window.setTimeout = (work, ms) => (ms ? setTimeout(work, ms) : -window.dueTimers.push(work));
  window.runFirstTimer = () => {
    [Date.now, window.setTimeout] = [now, setTimeout];
    window.dueTimers.shift()();
  };
}

export const keeping = [
  {
    claim: "replies: a late reply to a new cluster does not close the list that was opened after it",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await isSaved(visitor);
        await page.evaluate(holdTimers);
        await chooseByKeys(page, "etcd, 3 servers");
        // A script's request waits for no render, and the worker answers in order.
        await visitor.state();
        await page.evaluate(() => window.runFirstTimer());
        await session(visitor, "Cluster 2");
        await page.evaluate(() => window.dueTimers.forEach((work) => work()));
        await moment(500);
        same(await rows(page), 2, "rows of the list");
      }),
  },
  {
    claim: "another engine begins a session beside the one that is there, and each can be opened",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        same(await visitor.type("put greeting hello"), "OK", "in a session of etcd");
        await beginZooKeeper(visitor);
        same(await visitor.page.locator(".exchange").count(), 0, "lines of another session in the console");
        await visitor.output("create /greeting there");
        await visitor.call("flushed");
        await visitor.reload();
        same(await visitor.output("get /greeting"), "there", "the session that was used last");
        await isSaved(visitor, "Cluster 2");
        const name = (await session(visitor, "Cluster 2")).getByLabel("Cluster name");
        await name.fill("<b>Zoo");
        await name.press("Enter");
        await isSaved(visitor, "<b>Zoo");
        await openSession(visitor, "My cluster");
        same(await visitor.output("get greeting"), "greeting\nhello", "the first session");
        await visitor.drawer("console");
        same(await visitor.page.locator(".exchange .said").allInnerTexts(), ["OK"], "its console");
        await isSaved(visitor);
        await openSession(visitor, "<b>Zoo");
        await isSaved(visitor, "<b>Zoo");
        same(await visitor.output("get /greeting"), "there", "the second session");
      }),
  },
  {
    claim: "a session can be named, saved and deleted, and deleting asks first",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await visitor.choose("cluster", "etcd, 3 servers");
        await until("a fresh session", async () => (await visitor.run("get greeting")).output === "");
        const name = (await session(visitor, "My cluster")).getByLabel("Cluster name");
        await name.click();
        await page.keyboard.type("My first", { delay: 40 });
        await page.keyboard.press("Enter");
        const coming = page.waitForEvent("download");
        await (await session(visitor, "My first")).getByRole("button", { name: "Save" }).click();
        const file = await readFile(await (await coming).path());
        same((await coming).suggestedFilename(), "my-first.quorarium", "the name of the file");
        await (await session(visitor, "My first")).getByRole("button", { name: "Delete" }).click();
        await page.getByText("Delete “My first”").waitFor();
        await page.getByRole("button", { name: "Keep it", exact: true }).click();
        same(await rows(page), 2, "nothing is deleted without an answer");
        await (await session(visitor, "My first")).getByRole("button", { name: "Delete" }).click();
        await page.getByRole("button", { name: "Delete permanently" }).click();
        await until("one session", async () => (await rows(page)) === 1);
        await page.keyboard.press("Escape");
        await open(page, { name: "it.quorarium", mimeType: "application/octet-stream", buffer: file });
        await visitor.cluster("Unsaved cluster");
        await visitor.hurry();
        same(await visitor.output("get greeting"), "greeting\nhello", "what the file holds");
      }),
  },
  {
    claim: "the console goes back with the run, branches with it, and is there after a reload",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const lines = () => page.locator(".exchange .asked span:nth-child(2)").allInnerTexts();
        const shows = (expected, when) =>
          until(`${expected.length} lines ${when}`, async () => {
            const found = await lines();
            return found.length === expected.length && found.every((line, at) => line === expected[at]);
          });
        await visitor.hurry();
        await visitor.type("put a 1");
        await visitor.call("pause");
        const { event } = await visitor.state();
        await visitor.call("play", 1);
        for (const line of ["crash leader", "help put", "restart all"]) await visitor.type(line);
        const all = ["put a 1", "crash leader", "help put", "restart all"];
        await shows(all, "of the run");
        await visitor.call("seek", Number(event));
        await shows(["put a 1"], "at an earlier moment");
        await page.getByRole("button", { name: "Back to now" }).click();
        await shows(all, "back at the newest moment");
        await visitor.call("seek", Number(event));
        await page.locator("#prompt").fill("put branch 1");
        await page.locator("#prompt").press("Enter");
        await shows(["put a 1", "put branch 1"], "of the branch");
        await visitor.call("play", 1);
        await until("its answer", async () => (await page.locator(".exchange .said").count()) === 2);
        await visitor.call("flushed");
        await visitor.reload();
        await visitor.drawer("console");
        await shows(["put a 1", "put branch 1"], "after a reload");
        same(await page.locator(".exchange .said").allInnerTexts(), ["OK", "OK"], "with their answers");
        await visitor.call("load", "lost-leader");
        await page.getByRole("button", { name: "Open in workbench" }).click();
        await visitor.drawer("console");
        await shows([], "of a story");
        await visitor.choose("cluster", "Back to my cluster");
        await shows(["put a 1", "put branch 1"], "of the session, again");
      }),
  },
  ...onEveryScreen(
    "the list of sessions fits the screen, breaks no accessibility rule, and works by keyboard",
    async (visitor, screen) => {
      const { page } = visitor;
      await visitor.hurry();
      await chooseByKeys(page, "etcd, 3 servers");
      await chooseByKeys(page, "Manage saved clusters…");
      await page.getByRole("listitem", { name: "Cluster 2", exact: true }).waitFor();
      const first = await session(visitor, "My cluster");
      await fits(page, `the list of sessions on ${screen}`);
      await accessible(visitor, "the list of sessions");
      await first.getByRole("button", { name: "Delete" }).focus();
      await page.keyboard.press("Enter");
      await page.getByText("Delete “My cluster”").waitFor();
      await picture(visitor, screen, "sessions");
      await accessible(visitor, "before a session is deleted");
      await page.keyboard.press("Enter");
      await first.waitFor();
      await page.keyboard.press("Escape");
      await page.locator(".sessions-card").waitFor({ state: "detached" });
    },
  ),
  {
    claim: "when the session on the stage is deleted the one before it opens",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await beginZooKeeper(visitor);
        await (await session(visitor, "Cluster 2")).getByRole("button", { name: "Delete" }).click();
        await page.getByRole("button", { name: "Delete permanently" }).click();
        await until("etcd", async () => (await visitor.state().catch(() => null))?.nodes.length === 3);
        await visitor.hurry();
        same(await visitor.output("get greeting"), "greeting\nhello", "the first session");
        await until("one session", async () => (await rows(page)) === 1);
      }),
  },
  {
    claim: "a session that was saved as a file opens in another browser, and can be stored there",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        await visitor.output("put greeting hello");
        const { name, buffer } = await saved(visitor.page);
        const file = { name, mimeType: "application/octet-stream", buffer };
        await inWindow(async (context) => {
          const guest = await Visitor.arrive(context, place.address);
          const { page } = guest;
          await guest.hurry();
          await guest.output("put mine here");
          await open(page, { ...file, buffer: buffer.subarray(0, buffer.length / 2) });
          await page.getByText("the file is incomplete").waitFor();
          same(await guest.output("get mine"), "mine\nhere", "a broken file changes nothing");
          await open(page, file);
          await guest.cluster("Unsaved cluster");
          await guest.hurry();
          same(await guest.output("get greeting"), "greeting\nhello", "what the file holds");
          await guest.choose("cluster", "Save a copy");
          await isSaved(guest, "Cluster 2");
          await page.getByRole("button", { name: "Close", exact: true }).click();
          await guest.output("put greeting again");
          await guest.call("flushed");
          await guest.reload();
          same(await guest.output("get greeting"), "greeting\nagain", "it is stored now");
          await openSession(guest, "My cluster");
          same(await guest.output("get mine"), "mine\nhere", "beside the guest's own");
          same(guest.noise, [], "errors in the browser's console");
        });
      }),
  },
  {
    claim: "when the stored session is deleted the tab keeps all of it, and can store it again",
    test: (place) =>
      visit(place, async (visitor, context) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put greeting hello");
        const other = await bystander(context, place.address);
        await other.evaluate(
          () =>
            new Promise((done, failed) => {
              const deleting = indexedDB.deleteDatabase("quorarium");
              [deleting.onsuccess, deleting.onerror] = [done, failed];
            }).then(() => {}),
        );
        const notice = page.locator(".notice", { hasText: "was deleted" });
        await notice.waitFor();
        same(await visitor.output("get greeting"), "greeting\nhello", "nothing is lost here");
        await notice.getByRole("button", { name: "Save it again" }).click();
        await isSaved(visitor);
        await visitor.call("flushed");
        await visitor.reload();
        same(await visitor.output("get greeting"), "greeting\nhello", "nor after a reload");
      }),
  },
  {
    claim: "a session that a newer page stored is left as it is",
    test: (place) =>
      inWindow(async (context) => {
        const other = await bystander(context, place.address);
        const versions = () =>
          other.evaluate(async () => {
            const all = await indexedDB.databases();
            return all.filter(({ name }) => name === "quorarium").map(({ version }) => version);
          });
        await other.evaluate(
          () =>
            new Promise((done) => {
              const opening = indexedDB.open("quorarium", 9);
              opening.onupgradeneeded = () => opening.result.createObjectStore("of tomorrow");
              opening.onsuccess = () => done(opening.result.close());
            }),
        );
        const visitor = await Visitor.arrive(context, place.address);
        const notice = visitor.page.locator(".notice", { hasText: "newer version of Quorarium" });
        await notice.waitFor();
        await notice.getByRole("button", { name: "in memory" }).click();
        await visitor.hurry();
        same(await visitor.output("put greeting hello"), "OK", "it runs in memory");
        same(await versions(), [9], "the database is as it was");
      }),
  },
];
