// Tests how the app is reached and left: tabs that share no cluster, places that were left, changed links, failed
// downloads, and a page that nobody looks at.

import { pathToFileURL } from "node:url";
import { resolve } from "node:path";
import { Visitor, bystander, check, inWindow, moment, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";

const link = (page, name) => page.getByRole("link", { name }).first();
const shows = (page, layout) => page.locator(`[data-layout=${layout}] :is(.node, .chapter, .tale)`).first().waitFor();
const hash = (page) => page.evaluate(() => location.hash);
const open = (page, hash) => page.evaluate((hash) => (location.hash = hash), hash);
const locks = (page) => page.evaluate(async () => (await navigator.locks.query()).held.length);
const at = (hash, test) => (place) => visit({ address: place.address + hash }, (visitor, context) => test(visitor, context, place.address));

async function manyTabs({ page }, context, address) {
  await shows(page, "welcome");
  for (const [hash, layout] of [["", "welcome"], ["#course", "gallery"], ["#stories", "gallery"], ["", "welcome"]]) {
    await shows((await Visitor.arrive(context, address + hash)).page, layout);
  }
  await page.reload();
  await shows(page, "welcome");
  same(await locks(page), 0, "locks");
  const names = await page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));
  check(!names.includes("quorarium"), `a cluster was saved: ${names}`);
}

async function handOver(first, context, address) {
  await shows(first.page, "workbench");
  same(await first.type("put greeting hello"), "OK", "a write");
  const second = await Visitor.arrive(context, address);
  await second.page.locator(".notice", { hasText: "open in another tab" }).waitFor();
  await link(first.page, "Course").click();
  await until("the lock to be free", async () => (await locks(first.page)) === 0);
  await second.page.evaluate(() => dispatchEvent(new Event("focus")));
  await second.page.locator(".node.leader").waitFor();
  same(await second.type("get greeting"), "greeting\nhello", "the write, in the second tab");
}

async function unsavedRun(visitor) {
  const { page } = visitor;
  await page.locator(".node.leader").waitFor();
  const looksAtCourse = async (state) => {
    await link(page, "Course").click();
    await link(page, "Workbench").click();
    await page.locator(`.storage[data-state=${state}]`).waitFor({ state: "attached" });
  };
  await looksAtCourse("memory");
  same(await visitor.type("put mine kept"), "OK", "a write");
  await looksAtCourse("saved");
  same(await visitor.type("get mine"), "mine\nkept", "the write, after a look at the course");
}

async function lateSample({ page }) {
  let release;
  const left = new Promise((resolve) => (release = resolve));
  // Until the worker has reported a first visit, the address without a fragment is the workbench's.
  await page.locator("[data-layout=welcome]").waitFor();
  await page.route("**/samples-*", (route) => left.then(() => route.continue()));
  await page.evaluate(() => (location.hash = "#sample/etcd-flipped"));
  await page.locator("[data-layout=directory]").waitFor();
  await page.goBack();
  await link(page, "Start the course").click();
  await page.locator("[data-arrived=true]").waitFor();
  release();
  await (await page.waitForResponse("**/samples-*")).finished();
  await moment(1_000);
  same([await hash(page), await page.locator(".screen").getAttribute("data-layout")], ["#one-server/1", "story"], "the place");
}

async function earlyClick(context, address) {
  let start;
  const started = new Promise((resolve) => (start = resolve));
  await context.route("**/worker_loader-*", (route) => started.then(() => route.continue()));
  const { page } = await Visitor.arrive(context, address);
  await link(page, /^Course$/).focus();
  start();
  await shows(page, "welcome");
  await page.keyboard.press("Enter");
  await shows(page, "gallery");
}

async function changedLinks(visitor, context, address) {
  await visitor.hurry();
  const shared = await visitor.call("link");
  for (const changed of [`${shared}).`, `${shared}。`, shared.replace("=", "%3D"), shared.replace(/(.{40})/, "$1 ")]) {
    const guest = await Visitor.arrive(context, address + changed);
    await guest.reads();
    await guest.page.close();
  }
  const { page } = visitor;
  await open(page, shared);
  await visitor.reads();
  await page.goBack();
  await visitor.cluster("My cluster");
  await open(page, "#Figure-8/2.");
  await until("the lesson", async () => (await hash(page)) === "#figure-8/2");
  const broken = shared.slice(0, -9);
  for (const arrive of [() => open(page, broken), () => page.reload()]) {
    await arrive();
    await page.locator(".notice", { hasText: "link cannot be opened" }).waitFor();
    await shows(page, "workbench");
    same(await hash(page), broken, "the refused link");
  }
}

const REPLIES = {
  cut: [(route) => route.abort(), "could not be downloaded"],
  deleted: [(route) => route.fulfill({ status: 404 }), "the site was updated"],
  replaced: [(route) => route.fulfill({ contentType: "text/html", body: "<!doctype html>" }), "the site was updated"],
};

async function failedDownloads({ address }) {
  for (const file of ["start-*", "page-*.js", "page-*.wasm", "worker_loader-*", "scenarios-*"]) {
    for (const [fault, [reply, sentence]] of Object.entries(REPLIES)) {
      await inWindow(async (context) => {
        await context.route(`**/${file}`, reply);
        const page = await context.newPage();
        await page.goto(`${address}#figure-8`);
        await page.getByRole("alert").filter({ hasText: sentence }).waitFor();
        same([await hash(page), await page.getByText(/Starting|Loading/).filter({ visible: true }).count()], ["#figure-8", 0], `${file} ${fault}`);
        if (fault !== "cut") return;
        await context.unroute(`**/${file}`);
        await page.getByRole("button", { name: /^(start|page)/.test(file) ? "Reload" : "Try again" }).click();
        await shows(page, "story");
      });
    }
  }
}

async function cannotStart(context, { address, directory }) {
  const says = (frame, hasText) => frame.getByRole("alert").filter({ hasText }).waitFor();
  const page = await bystander(context, address);
  await page.evaluate((src) => document.body.append(Object.assign(document.createElement("iframe"), { sandbox: "allow-scripts", src, height: 600 })), address);
  await says(page.frameLocator("iframe"), "allow-same-origin");
  await page.goto(pathToFileURL(resolve(directory, "index.html")).href);
  await says(page, "web server");
  await page.addInitScript(() => (CSS.supports = (_, value) => !value?.includes("light-dark")));
  await page.goto(address);
  await says(page, "Safari 17.5");
  same(await page.locator("[data-layout]").count(), 0, "layouts in an old browser");
}

async function offline({ page }, context) {
  const files = () => page.evaluate(() => performance.getEntriesByType("resource").filter(({ name }) => /(scenarios|sources)-/.test(name)).length);
  await until("the files of the course", async () => (await files()) === 2);
  const requested = [];
  // The browser asks for the icon at each address.
  await context.route((url) => !url.pathname.includes("icon-"), (route) => requested.push(route.request().url()) && route.abort());
  await link(page, /^Course$/).click();
  await shows(page, "gallery");
  for (const address of await page.locator(".course a:not([href^='#stories'])").evaluateAll((all) => [...new Set(all.map((one) => one.hash))])) {
    await open(page, "#course");
    await shows(page, "gallery");
    await open(page, address);
    await until(address, () => page.locator("[data-layout=story] :is(.way, #prompt, .node)").count());
    // The last step links to the source.
    await page.evaluate(() => document.querySelector(".way li:last-child button")?.click());
    await page.locator("[data-layout=story] [data-arrived=false]").waitFor({ state: "detached" });
    same(requested, [], `the requests of ${address}`);
  }
}

/** Counts the page's animation frames and changes, and the worker's messages. Runs in the page. */
function countWork() {
  window.work = 0;
  const count = () => (window.work += 1);
  const request = window.requestAnimationFrame;
  window.requestAnimationFrame = (draw) => count() && request(draw);
  new MutationObserver(count).observe(document, { subtree: true, attributes: true, characterData: true });
  window.Worker = class extends Worker {
    constructor(...words) {
      super(...words);
      this.addEventListener("message", count);
    }
  };
  window.hide = (value) => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  };
}

async function rests(context, address) {
  await context.addInitScript(countWork);
  const { page } = await Visitor.arrive(context, `${address}#workbench`);
  const isStill = async () => {
    const before = await page.evaluate(() => window.work);
    await moment(2_500);
    return (await page.evaluate(() => window.work)) === before;
  };
  await page.locator(".node.leader").waitFor();
  await page.evaluate(() => window.hide(true));
  await until("a hidden page to rest", isStill);
  await page.evaluate(() => window.hide(false));
  same(await isStill(), false, "a page that is shown again rests");
  await page.getByRole("button", { name: "Pause" }).click();
  await until("a paused page to rest", isStill);
  for (const hash of ["#figure-8/3", "#course"]) {
    await open(page, hash);
    await until(`${hash} to rest`, isStill);
  }
  await page.evaluate(() => window.quorarium.play(1).then(() => window.hide(true)));
  const now = () => page.evaluate(async () => (await window.quorarium.state()).virtual_ns);
  await moment(1_000);
  const before = await now();
  await until("a script's cluster to run while it is hidden", async () => (await now()) > before);
}

export const arrival = [
  { claim: "arrival: Welcome and the course open in many tabs, and save no cluster", test: at("", manyTabs) },
  { claim: "arrival: a tab that leaves the workbench frees the cluster for another", test: at("#workbench", handOver) },
  { claim: "arrival: an unsaved run waits while the user looks at the course", test: at("#first-light", unsavedRun) },
  { claim: "arrival: a sample that arrives after the user has left changes nothing", test: at("", lateSample) },
  { claim: "arrival: a focused link keeps its address when the cluster appears", test: ({ address }) => inWindow((context) => earlyClick(context, address)) },
  { claim: "arrival: links open as chat programs deliver them, and a refused link stays", test: at("", changedLinks) },
  { claim: "arrival: a failed download gets its sentence, keeps the address and can be tried again", test: failedDownloads },
  { claim: "arrival: a sandbox, a local file and an old browser each get their sentence", test: (place) => inWindow((context) => cannotStart(context, place)) },
  { claim: "arrival: the whole course opens without a network", test: at("", offline) },
  { claim: "arrival: a hidden or paused page does nothing, unless a script drives it", test: ({ address }) => inWindow((context) => rests(context, address)) },
];
