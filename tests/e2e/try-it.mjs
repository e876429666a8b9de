// Does the task at the end of each lesson about storage with the mouse, and checks the result that the lesson predicts.

import { check, same } from "./harness.mjs";
import { accessible } from "./looks.mjs";
import { visit } from "./session.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true }).first();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ timeout: 60_000 });
const select = (page, name) => page.locator(`#server-${name}`).click();

async function write(page, value) {
  await page.getByLabel(/^(Value|Data)$/).fill(value);
  await button(page, "Write").click();
}

/** Clicks a button for a server, and waits until the server is down or running. */
async function power(page, name, action) {
  await select(page, name);
  await button(page, action === "Crash" ? action : `${action} ${name}`).click();
  await page.locator(`#server-${name}${action === "Crash" ? ".down" : ":not(.down, .booting)"}`).waitFor();
}

async function restartAll(page) {
  for (const name of ["n1", "n2", "n3"]) await power(page, name, "Restart");
}

async function answers(visitor, line, text) {
  const output = await visitor.type(line);
  check(output.includes(text), `${line}: ${output}`);
}

const TASKS = {
  async "a-write"(page) {
    await select(page, "n2");
    await write(page, "owl");
    await shows(page, ".inside .logfile .tile", "pet=owl");
    await shows(page, ".inside .database .tile", "pet=owl");
  },
  async "power-cut"(page, visitor) {
    await write(page, "owl");
    await shows(page, ".client-card:has(.good)", "owl");
    await visitor.press("Crash all servers");
    await restartAll(page);
    for (const name of ["n1", "n2", "n3"]) await shows(page, `#server-${name}`, "owl");
  },
  async "early-answer-fixed"(page) {
    const red = page.locator(".on-disk .logged", { hasText: "red" });
    await red.waitFor();
    await power(page, "n1", "Restart");
    await red.waitFor({ state: "detached" });
  },
  async "why-fsync"(page) {
    await page.getByRole("checkbox", { name: "fsync those pages" }).first().click();
    await shows(page, ".crash-test[data-done=true] td.failed", "");
  },
  async "lost-or-kept"(page, visitor) {
    await power(page, "n2", "Restart");
    await write(page, "flat");
    await visitor.stage("Synced");
    await visitor.press("Crash all servers");
    await page.locator(".node:not(.down)").first().waitFor({ state: "detached" });
    const synced = page.locator(".on-disk .logged:not(.unsynced)", { hasText: "flat" });
    same(await synced.count(), 1, "the disks that have the write");
  },
  async "snapshot-and-tail"(page) {
    await power(page, "n1", "Crash");
    await power(page, "n1", "Restart");
    await shows(page, ".inside .sentinel", "1001");
  },
  async "far-behind"(page, visitor) {
    await power(page, "n2", "Crash");
    await write(page, "green");
    await shows(page, "#server-n3", "green");
    await power(page, "n2", "Restart");
    await shows(page, "#server-n2", "green");
    await visitor.show("Storage");
    // An installed snapshot would have taken the place of this entry.
    await shows(page, ".inside .logfile .tile", "pet=green");
  },
  async "inside-the-wal"(page) {
    await page.locator(".magnified button.tile").first().click();
    await button(page, "Flip a bit here").click();
    await shows(page, ".magnified .tile", "corrupt");
    await page.locator("#server-n1:not(.down)").waitFor();
  },
  async "database-commit"(page) {
    for (const [value, meta] of [["owl", 1], ["bee", 0]]) {
      await write(page, value);
      await shows(page, `.tree-page[data-page="${meta}"]`, "current");
    }
  },
  async "raft-log"(page) {
    await write(page, "owl");
    await shows(page, "#server-n1", "owl");
    await select(page, "n1");
    await shows(page, ".after li", /^\[1\].*owl/);
  },
  async compaction(_, visitor) {
    await answers(visitor, "get pet --rev 6", "cat");
    await answers(visitor, "get pet --rev 5", "has been compacted");
  },
  retry: (_, visitor) => answers(visitor, "etcdctl --endpoints=n3:2379 get color -w json", '"mod_revision":5'),
  "etcd-and-zookeeper": (_, visitor) => answers(visitor, "get pet --rev 3", "cat"),
  async "zookeeper-session"(_, visitor) {
    await answers(visitor, "create -e /mine 1", "Created");
    await visitor.output("close");
    check((await visitor.run("as C get /mine")).error.includes("does not exist"), "the znode is deleted");
  },
  async "zookeeper-log"(page) {
    await write(page, "owl");
    for (const name of ["log.1a", "log.18"]) await shows(page, ".disk-file .file-name", name);
  },
  async "ensemble-stale-read"(_, visitor) {
    await visitor.output("as reader set /color blue");
    await answers(visitor, "as reader get /color", "blue");
  },
  async "file-size"(page) {
    await write(page, "owl");
    await shows(page, ".client-card:has(.bad)", "owl");
    await button(page, "3. Disarm").click();
    await page.locator(".alarm").waitFor({ state: "detached" });
    await write(page, "bee");
    await shows(page, ".client-card:has(.good)", "bee");
  },
};

async function tried(visitor, task) {
  const { page } = visitor;
  await page.locator("[data-arrived=true]").waitFor();
  await page.locator(".way li:last-child button").click();
  await button(page, "Try it yourself").click();
  const notice = page.locator(".notice", { hasText: "Try it yourself" });
  await notice.getByText("What should happen?").click();
  await task(page, visitor);
  await accessible({ page, state: async () => ({ playing: false }) }, "a task");
  await notice.getByRole("button", { name: /^(Next lesson|Course)$/ }).click();
  await notice.waitFor({ state: "detached" });
}

export const tryIt = Object.entries(TASKS).map(([name, task]) => ({
  claim: `try it yourself: the task of ${name} has its result`,
  test: (place) => visit({ address: `${place.address}#${name}/1` }, (visitor) => tried(visitor, task), { viewport: { width: 1280, height: 720 } }),
}));
