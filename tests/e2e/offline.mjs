// Tests the service worker of the release build: a start without a network, and new deployments.

import { copyFile, mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Visitor, appFiles, bystander, check, inWindow, same, serve, until } from "./harness.mjs";
import { needs } from "./reference.mjs";

const ALLOWED = { serviceWorkers: "allow" };
const HASH = /(?<=-)[0-9a-f]{12,16}(?=[._])/g;

/** Skips the running test on the quick build. */
export async function needsServiceWorker(directory) {
  const names = await readdir(directory);
  needs(names.some((name) => name.startsWith("service-worker")), "the release build");
}

/** Replaces the files in `folder` with the built site. Each hash ends in `mark`, so that two marks share no name. */
async function deploy(directory, folder, mark) {
  for (const name of await readdir(folder)) await rm(join(folder, name));
  const marked = (text) => text.replace(HASH, (hash) => hash + mark);
  for (const name of await appFiles(directory)) {
    const source = join(directory, name);
    const target = join(folder, marked(name));
    if (/\.(js|html)$/.test(name)) await writeFile(target, marked(await readFile(source, "utf8")));
    else await copyFile(source, target);
  }
}

/** Returns a test that begins after one visit to a site of its own, whose build has the mark "aaa". */
function afterVisit(test) {
  return async ({ directory }) => {
    await needsServiceWorker(directory);
    const folder = await mkdtemp(join(tmpdir(), "quorarium-site-"));
    await deploy(directory, folder, "aaa");
    const server = await serve(folder);
    const site = { ...server, folder, deploy: (mark) => deploy(directory, folder, mark) };
    try {
      await inWindow(async (context) => {
        const visitor = await Visitor.arrive(context, `${site.address}#workbench`);
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await until("the service worker", () => visitor.page.evaluate(() => !!navigator.serviceWorker.controller));
        await test(visitor, site, context);
      }, ALLOWED);
    } finally {
      server.close();
      await rm(folder, { recursive: true });
    }
  };
}

/** Returns the marks of the builds that a tab has loaded files from. */
async function buildsOf({ page }) {
  const names = await page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  return [...new Set(names.flatMap((name) => name.match(/(aaa|bbb)(?=(_bg)?\.\w+$)/)?.[0] ?? []))];
}

const cacheCount = (page) => page.evaluate(async () => (await caches.keys()).length);

/** Opens the sample that needs both workers that load on demand. */
async function opensSample({ page }) {
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot"));
  await page.locator(".treemap button").first().waitFor();
}

async function reads(visitor, when) {
  await visitor.hurry();
  same(await visitor.output("get greeting"), "greeting\nhello", `the saved cluster, ${when}`);
}

async function startsOffline(first, site, context) {
  site.disconnect();
  await opensSample(first);
  await first.page.close();
  const visitor = await Visitor.arrive(context, `${site.address}?from=mail#workbench`);
  const { page } = visitor;
  await reads(visitor, "without a network");
  await visitor.press("Share");
  await Promise.all([page.waitForEvent("download"), visitor.press("Save picture")]);
  await page.keyboard.press("Escape");
  await visitor.press("中文");
  await page.waitForURL(/zh-CN\.html/);
  await page.reload();
  await page.getByRole("button", { name: "分享" }).waitFor();
  await page.evaluate(() => (location.hash = "#figure-8/7"));
  await page.locator(".say", { hasText: "条目 9" }).waitFor();
  await opensSample(visitor);
  same([...first.noise, ...visitor.noise], [], "errors in the console");
}

async function keepsBuildsApart(old, site, context) {
  await site.deploy("bbb");
  const recent = await Visitor.arrive(context, `${site.address}#figure-8`);
  const isWaiting = async () => !!(await navigator.serviceWorker.getRegistration()).waiting;
  await until("the new build to be cached", () => recent.page.evaluate(isWaiting));
  await opensSample(old);
  site.disconnect();
  await opensSample(recent);
  await recent.page.reload();
  await opensSample(recent);
  same([await buildsOf(old), await buildsOf(recent)], [["aaa"], ["bbb"]], "the builds of the two tabs");
  same([...old.noise, ...recent.noise], [], "errors in the console");
  const [worker] = context.serviceWorkers().filter((one) => one.url().endsWith("bbb.js"));
  for (const { page } of [old, recent]) await page.close();
  await until("the old build to be deleted", async () => (await cacheCount(worker)) === 1);
  const last = await Visitor.arrive(context, `${site.address}#workbench`);
  await reads(last, "after the deployment");
  same(await buildsOf(last), ["bbb"], "the build after the deployment");
}

async function ignoresHalfDeployment(visitor, site) {
  const { page } = visitor;
  await site.deploy("bbb");
  const decoder = (await readdir(site.folder)).find((name) => /^decoder_bg.*wasm$/.test(name));
  await rm(join(site.folder, decoder));
  await page.addInitScript(() => {
    const register = navigator.serviceWorker.register.bind(navigator.serviceWorker);
    navigator.serviceWorker.register = async (name) => (window.installing = (await register(name)).installing);
  });
  await visitor.reload();
  await until("the installation to fail", () => page.evaluate(() => window.installing?.state === "redundant"));
  same([await buildsOf(visitor), await cacheCount(page)], [["bbb"], 1], "the build and the caches with a network");
  site.disconnect();
  await visitor.reload();
  await reads(visitor, "in the last whole build");
  await opensSample(visitor);
  same(await buildsOf(visitor), ["aaa"], "the build without a network");
}

async function leavesAddress({ page }, site) {
  await page.evaluate(() => caches.open("another site"));
  await writeFile(join(site.folder, "index.html"), "<!doctype html><h1>Another site</h1>");
  await page.reload();
  await page.getByRole("heading", { name: "Another site" }).waitFor();
  await until("the cache to be deleted", async () => (await cacheCount(page)) === 1);
  const left = await page.evaluate(async () => [await caches.keys(), await navigator.serviceWorker.getRegistrations()]);
  same(left, [["another site"], []], "the caches and service workers");
}

const isCopied = (page) => page.evaluate(async () => !!(await caches.match("index.html")));

/** A neighbor on the origin may delete all caches but its own. */
async function restoresCopy(visitor, site) {
  const { page } = visitor;
  await page.evaluate(async () => Promise.all((await caches.keys()).map((name) => caches.delete(name))));
  await visitor.reload();
  await until("the copy to be restored", () => isCopied(page));
  await visitor.reload();
  same(await cacheCount(page), 1, "the caches");
  site.disconnect();
  await visitor.reload();
  await reads(visitor, "from the restored copy");
  await opensSample(visitor);
}

async function revalidatesDocument(first, site, context) {
  site.host.headers = { "cache-control": "max-age=600" };
  const address = `${site.address}#figure-8`;
  await Visitor.arrive(context, address);
  await site.deploy("bbb");
  // A reload always revalidates, so this opens a new tab.
  same(await buildsOf(await Visitor.arrive(context, address)), ["bbb"], "the build just after a deployment");
}

async function outlastsRateLimit(visitor, site) {
  for (const status of [408, 429, 503]) {
    site.host.status = status;
    same((await visitor.page.reload()).status(), 200, `the document in place of a ${status}`);
    await visitor.page.locator(".play-cluster").waitFor();
  }
}

async function leavesRemovedSite({ page }, site) {
  await rm(join(site.folder, "index.html"));
  await page.reload();
  await until("the cache to be deleted", async () => (await cacheCount(page)) === 0);
  same(await page.evaluate(() => navigator.serviceWorker.getRegistrations()), [], "the service workers");
}

/** Counts registrations instead of making them. Runs in each frame. */
function countRegistrations() {
  window.registrations = 0;
  navigator.serviceWorker.register = async () => (window.registrations += 1);
}

async function registersOnlyInRelease({ address, isLong }) {
  await inWindow(async (context) => {
    await context.addInitScript(countRegistrations);
    const count = async (frame) => {
      await frame.locator("[data-arrived=true]").waitFor();
      return frame.evaluate(() => window.registrations);
    };
    const page = await bystander(context, address);
    const frames = ["?embed=1#figure-8", "#figure-8"];
    const found = [];
    for (const path of frames) {
      await page.setContent(`<iframe src="${address}${path}" width="900" height="700"></iframe>`);
      found.push(await count(page.frames()[1]));
    }
    for (const path of frames) {
      await page.goto(address + path);
      found.push(await count(page));
    }
    // Only the long tier tests the release build.
    same(found, [0, 0, 0, isLong ? 1 : 0], "registrations in two frames, an embed's own tab and the web app");
  }, ALLOWED);
}

/** Before the service worker has the site, a reload would show the browser's error page. */
async function staysWithoutCache({ directory }) {
  const server = await serve(directory);
  await inWindow(async (context) => {
    await context.route("**/scenarios-*", (route) => route.abort());
    const { page } = await Visitor.arrive(context, `${server.address}#workbench`);
    await page.locator(".play-cluster").waitFor();
    server.disconnect();
    await page.getByRole("link", { name: "Course" }).click();
    const advice = await page.getByRole("alert").innerText();
    check(advice.includes("try again") && !/reload/i.test(advice), advice);
    const failed = page.waitForEvent("requestfailed", (request) => request.url() === server.address);
    await page.getByRole("button", { name: "Try again" }).click();
    same((await failed).isNavigationRequest(), false, "the page has tried to reload");
    await page.getByRole("link", { name: "Workbench" }).click();
    await page.locator(".play-cluster").waitFor();
  }).finally(server.close);
}

export const offline = [
  { claim: "after one visit, the site works without a network in both languages", test: afterVisit(startsOffline) },
  { claim: "a new deployment mixes no builds, and keeps the saved cluster", test: afterVisit(keepsBuildsApart) },
  { claim: "a deployment that lacks a file does not replace the cached one", test: afterVisit(ignoresHalfDeployment) },
  { claim: "the service worker leaves an address that serves another site", test: afterVisit(leavesAddress) },
  { claim: "a copy that another site has deleted is restored at the next visit", test: afterVisit(restoresCopy) },
  { claim: "a start gets a new deployment although the host allows caching", test: afterVisit(revalidatesDocument) },
  { claim: "the copy serves while the host limits the rate of requests", test: afterVisit(outlastsRateLimit) },
  { claim: "the service worker leaves a site that was removed", test: afterVisit(leavesRemovedSite) },
  { claim: "the quick build and embeds register no service worker", journey: true, test: registersOnlyInRelease },
  { claim: "a failed download advises no reload, and trying again keeps the web app", test: staysWithoutCache },
];
