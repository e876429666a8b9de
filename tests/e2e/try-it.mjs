// Does the task at the end of each lesson about storage with the mouse, and checks the result that the lesson predicts.

import { same } from "./harness.mjs";
import { accessible } from "./looks.mjs";
import { visit } from "./session.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true }).first();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ timeout: 60_000 });
const select = (page, name) => page.locator(`#server-${name}`).click();

async function write(page, value) {
  await page.getByLabel("Value", { exact: true }).fill(value);
  await button(page, "Write").click();
}

/** Clicks a button for a server, and waits until the server is down or running. */
async function power(page, name, action) {
  await select(page, name);
  await button(page, action).click();
  await page.locator(`#server-${name}${action === "Crash" ? ".down" : ":not(.down, .booting)"}`).waitFor();
}

async function restartAll(page) {
  for (const name of ["n1", "n2", "n3"]) await power(page, name, "Restart");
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
    const red = page.locator(".logs-row .logged", { hasText: "red" });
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
    same(await page.locator(".logs-row .logged:not(.unstable)", { hasText: "flat" }).count(), 1, "the disks that have the write");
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
  async compaction(page) {
    const size = async () => Number(await page.locator(".database [data-pages]").getAttribute("data-pages"));
    await button(page, "Write 100").click();
    await shows(page, ".index .gauge", "102 revisions");
    await button(page, "Compact keys").click();
    await shows(page, ".play-stages .sentence", "has deleted the old rows");
    const before = await size();
    await button(page, "Defragment").click();
    await page.locator(".database .page-file rect.is-removed").waitFor();
    same((await size()) < before, true, "the database shrinks");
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
