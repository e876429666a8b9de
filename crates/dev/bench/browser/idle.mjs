// node crates/dev/bench/browser/idle.mjs DIST_DIR… [--filter WORD]: measures the processor time of a page that nobody touches.
//
// The time is that of all the browser's processes, in seconds per minute. The builds take turns, so they can be compared.

import { SCREEN, launchBrowser, moment, serve } from "../../../../tests/e2e/harness.mjs";

const SETTLE_MS = 8_000;
const MEASURED_MS = 15_000;

/** Headless Chromium hides no tab, so the page is only told that it is hidden. */
function hide() {
  Object.defineProperty(document, "hidden", { value: true });
  document.dispatchEvent(new Event("visibilitychange"));
}

const CASES = [
  { name: "running workbench", hash: "#workbench" },
  { name: "paused workbench", hash: "#workbench", act: (page) => page.getByRole("button", { name: "Pause" }).click() },
  { name: "hidden workbench", hash: "#workbench", act: (page) => page.evaluate(hide) },
  { name: "waiting lesson", hash: "#figure-8/3" },
  { name: "course", hash: "#course" },
];

/** Returns the processor seconds so far, by the type of process. */
async function used(session) {
  const { processInfo } = await session.send("SystemInfo.getProcessInfo");
  const seconds = {};
  for (const { type, cpuTime } of processInfo) seconds[type] = (seconds[type] ?? 0) + cpuTime;
  return seconds;
}

async function measure(address, { hash, act }) {
  const browser = await launchBrowser();
  const page = await browser.newPage(SCREEN);
  await page.goto(address + hash);
  await moment(SETTLE_MS);
  await act?.(page);
  const session = await browser.newBrowserCDPSession();
  await moment(1_000);
  const before = await used(session);
  await moment(MEASURED_MS);
  const after = await used(session);
  await browser.close();
  return Object.entries(after).map(([type, seconds]) => [type, ((seconds - (before[type] ?? 0)) * 60_000) / MEASURED_MS]);
}

const words = process.argv.slice(2);
const [, filter = ""] = words.includes("--filter") ? words.splice(words.indexOf("--filter"), 2) : [];
if (words.length === 0) {
  console.error("usage: node crates/dev/bench/browser/idle.mjs DIST_DIR… [--filter WORD]");
  process.exit(2);
}
for (const one of CASES.filter(({ name }) => name.includes(filter))) {
  for (const directory of words) {
    const server = await serve(directory);
    const parts = await measure(server.address, one);
    server.close();
    const total = parts.reduce((sum, [, seconds]) => sum + seconds, 0);
    const large = parts.filter(([, seconds]) => seconds >= 0.1).map(([type, seconds]) => `${type} ${seconds.toFixed(1)}`);
    console.log(`${one.name}, ${directory}: ${total.toFixed(1)} s a minute (${large.join(", ")})`);
  }
}
