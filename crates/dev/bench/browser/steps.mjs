// node crates/dev/bench/browser/steps.mjs DIST_DIR [OTHER_DIST_DIR]: measures links and steps in a release build.
//
// Each line compares two cases, whose rounds alternate. With another build, it also compares how fast a link opens,
// and that build makes the plain replay.

import { SCREEN, Visitor, launchBrowser, moment, serve } from "../../../../tests/e2e/harness.mjs";
import { fromTopBar } from "../../../../tests/e2e/looks.mjs";

const ROUNDS = 5;
const CLUSTER = "cluster etcd nodes=3 seed=42 tick=50ms latency=6ms..18ms sync=2ms..8ms";
const COMMANDS = ["put pet cat", "put pet dog", "crash n3", "get pet", "restart n3"];

function scenario(steps, commands = COMMANDS) {
  const line = (_, at) => `${1_000 + 200 * at}ms ${commands[at % commands.length]}`;
  return [CLUSTER, ...Array.from({ length: steps }, line)].join("\n");
}

/** Counts the worker's frames. Runs in the page. */
function countFrames() {
  window.frameCount = 0;
  window.Worker = class extends Worker {
    constructor(...options) {
      super(...options);
      this.addEventListener("message", ({ data }) => (window.frameCount += data instanceof ArrayBuffer));
    }
  };
}

/** Returns the milliseconds from an address, a load or a click until an element has a text. Runs in the page. */
function timeUntil({ hash, load, click, selector, text }) {
  const began = performance.now();
  if (hash) location.hash = hash;
  else if (load) window.quorarium.load(load);
  else [...document.querySelectorAll("button")].find((button) => button.textContent === click).click();
  return new Promise((done) => {
    const check = () => document.querySelector(selector)?.textContent.match(text) && done(performance.now() - began);
    new MutationObserver(check).observe(document, { subtree: true, childList: true, characterData: true });
  });
}

async function inPage(site, work) {
  const context = await browser.newContext(SCREEN);
  await context.addInitScript(countFrames);
  const visitor = await Visitor.arrive(context, `${site.address}#workbench`);
  await visitor.page.locator(".node.leader").waitFor();
  return work(visitor).finally(() => context.close());
}

const linkTo = (steps, later = 0) =>
  inPage(site, async (visitor) => {
    await visitor.call("load", scenario(steps + later));
    const { event } = (await visitor.call("steps")).findLast(({ text }) => text.startsWith("Restart"));
    await visitor.call("seek", event);
    return { event, link: await visitor.call("link") };
  });

// Every link ends with a restart, and its stages appear once the replay has ended.
const open = ({ page }, load) => page.evaluate(timeUntil, { load, selector: ".play-stages > ol", text: "Replay WAL" });
const read = ({ page }, hash) => page.evaluate(timeUntil, { hash, selector: ".of-run .at-step", text: "Restart" });

/** Returns the milliseconds of the first *Save picture*, which also loads the library. */
async function savePicture(visitor, hash) {
  await read(visitor, hash);
  await fromTopBar(visitor, "Share");
  const began = performance.now();
  await Promise.all([visitor.page.waitForEvent("download"), visitor.press("Save picture")]);
  return performance.now() - began;
}

async function edit(visitor, link) {
  await open(visitor, link);
  await visitor.press("From the start");
  await visitor.says("pet=cat");
  return visitor.page.evaluate(timeUntil, { click: "Leave out", selector: ".edit-summary", text: "changed" });
}

/** Returns the milliseconds from the start of a reload until a link's run, or its saved copy, is at its moment again. */
async function reload(visitor, hash, isSaved) {
  await read(visitor, hash);
  if (isSaved) {
    await visitor.whatIf();
    await visitor.choose("cluster", "Save a copy");
    await visitor.page.waitForURL((url) => !url.hash);
    await visitor.call("flushed");
  }
  await visitor.page.reload({ waitUntil: "commit" });
  const shownAt = ([selector, text]) => document.querySelector(selector)?.textContent.match(text) && performance.now();
  const sign = isSaved ? [".play-stages > ol", "Replay WAL"] : [".of-run .at-step", "Restart"];
  return (await visitor.page.waitForFunction(shownAt, sign)).jsonValue();
}

/** Returns the milliseconds in which a scenario that is open runs to an event. */
async function replay(visitor, steps, event) {
  await visitor.call("load", scenario(steps));
  return visitor.page.evaluate(async (event) => {
    const began = performance.now();
    await window.quorarium.seek(event);
    await new Promise(requestAnimationFrame);
    return performance.now() - began;
  }, event);
}

/** Returns the CPU time of the page and its worker for one frame. */
async function frame(visitor, steps) {
  const usage = async () => {
    const { processInfo } = await devTools.send("SystemInfo.getProcessInfo");
    const seconds = processInfo.reduce((sum, { type, cpuTime }) => sum + (type === "renderer" ? cpuTime : 0), 0);
    return { seconds, frames: await visitor.page.evaluate(() => window.frameCount) };
  };
  await visitor.call("load", scenario(steps, COMMANDS.slice(0, 2)));
  await visitor.call("steps");
  await visitor.call("play", 1);
  await moment(1_500);
  const before = await usage();
  await moment(3_000);
  const after = await usage();
  return (1_000 * (after.seconds - before.seconds)) / (after.frames - before.frames);
}

async function compare(name, ...cases) {
  const times = cases.map(() => []);
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [at, [site, work]] of cases.entries()) times[at].push(await inPage(site, work));
  }
  const [one, other] = times.map((all) => all.sort((a, b) => a - b)[ROUNDS >> 1]);
  console.log(`${name}: ${one.toFixed(1)} ms / ${other.toFixed(1)} ms = ${(one / other).toFixed(2)}`);
}

if (!process.argv[2]) {
  console.error("usage: node crates/dev/bench/browser/steps.mjs DIST_DIR [OTHER_DIST_DIR]");
  process.exit(2);
}
const [site, other] = await Promise.all(process.argv.slice(2).map((folder) => serve(folder)));
const browser = await launchBrowser();
const devTools = await browser.newBrowserCDPSession();
const saving = [];
for (const steps of [20, 1_000]) {
  const { link, event } = await linkTo(steps);
  saving.unshift([site, (visitor) => savePicture(visitor, link)]);
  const opening = (visitor) => open(visitor, link);
  if (other) await compare(`${steps} steps, a link / the other build`, [site, opening], [other, opening]);
  const reading = (visitor) => read(visitor, link);
  await compare(`${steps} steps, the reader / the workbench`, [site, reading], [site, opening]);
  const plain = [other ?? site, (visitor) => replay(visitor, steps, event)];
  await compare(`${steps} steps, an edit / a plain replay`, [site, (visitor) => edit(visitor, link)], plain);
  const { link: unfinished } = await linkTo(steps, 2);
  const reloads = [true, false].map((isSaved) => [site, (visitor) => reload(visitor, unfinished, isSaved)]);
  await compare(`${steps} steps, a reload of a saved run / of its link`, ...reloads);
}
await compare("a saved picture, 1,000 steps / 20", ...saving);
await compare("a frame, 10,000 steps / 20", ...[10_000, 20].map((steps) => [site, (visitor) => frame(visitor, steps)]));
await browser.close();
[site, other].forEach((one) => one?.close());
