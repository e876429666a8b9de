// node tests/e2e/endurance.mjs DIST_DIR [MINUTES [SCENARIO SPEED]]: a soak test of the web app.
//
// It runs 200 writes a second at ×10, or the given scenario and speed, while cycling through a server's tabs. Every
// minute it prints the renderer's memory and long tasks. At the end it prints how long a reload takes.

import { resolve } from "node:path";
import { readFileSync } from "node:fs";
import { Profile, Visitor, moment, serve } from "./harness.mjs";

const [directory, minutes = "10", scenario, speed = "10"] = process.argv.slice(2);
if (!directory) {
  console.error("usage: node tests/e2e/endurance.mjs DIST_DIR [MINUTES [SCENARIO SPEED]]");
  process.exit(2);
}

/** Resident megabytes of the page's renderer, the largest. */
async function memory(profile) {
  const renderers = (await profile.processes()).filter(({ words }) => words.includes("--type=renderer"));
  const pages = renderers.map(({ id }) => Number(readFileSync(`/proc/${id}/statm`, "utf8").split(" ")[1]));
  return Math.round((Math.max(...pages) * 4096) / 1e6);
}

/** Counts long tasks from now on. */
function watch() {
  const seen = { longest: 0, long: 0 };
  window.seen = seen;
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      seen.longest = Math.max(seen.longest, duration);
      seen.long += 1;
    }
  }).observe({ type: "longtask" });
}

const server = await serve(resolve(directory));
const profile = await Profile.create();
const visitor = await Visitor.arrive(await profile.open(), server.address);
const { page } = visitor;
await visitor.hurry();
await page.evaluate(watch);
if (scenario) await visitor.call("load", readFileSync(scenario, "utf8"));
else await visitor.output("load put key=user/{0..999} value=100B rate=200/s");
// A narrated scenario opens as a story with its first frame, and a story has no tabs.
await moment(1_000);
await page.keyboard.press("/");
await visitor.call("play", speed);
const panels = ["Cluster", "Raft log", "Write-ahead log", "Database", "Key index"];
for (let minute = 0; minute < Number(minutes); minute += 1) {
  const panel = panels[minute % panels.length];
  await visitor.show(panel);
  await page.evaluate(() => Object.assign(window.seen, { longest: 0, long: 0 }));
  await moment(60_000);
  const { longest, long } = await page.evaluate(() => window.seen);
  const { virtual_ns } = await visitor.state();
  const virtual = Number(virtual_ns / 1_000_000_000n);
  console.log(
    `${minute + 1} min (${virtual} s), ${panel}: ${await memory(profile)} MB, ` +
      `${long} long tasks, the longest ${Math.round(longest)} ms`,
  );
}
// A scenario is looked at in memory: nothing of it outlives the tab.
if (!scenario) {
  await visitor.call("flushed");
  const began = Date.now();
  await page.reload();
  await page.waitForFunction(() => window.quorarium && window.quorarium.state().then(() => true, () => false));
  console.log(`a reload is ready in ${Date.now() - began} ms`);
}
await profile.close();
server.close();
