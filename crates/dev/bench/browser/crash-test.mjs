// node crates/dev/bench/browser/crash-test.mjs DIST_DIR: measures how long a release build of the web app takes to fill the grid of a
// crash test, from the click to the last cell. It also prints the page's longest task during that time.

import { Visitor, closeBrowser, inWindow, moment, serve } from "../../../../tests/e2e/harness.mjs";

const ROUNDS = 3;
const KEYS = "load put key=key/{0..99999} rate=1000/s count=1000";

/** Each case has the lines that prepare the first visit's cluster, and the action. */
const CASES = [
  ["a write", ["put pet cat"], "put pet dog"],
  ["a write, 1,000 keys", [KEYS], "put pet dog"],
  ["a snapshot, 1,000 keys", [KEYS], "snapshot take n1"],
  ["a key compaction, 1,000 keys", [KEYS], "compact 1000"],
  ["a defragmentation, 1,000 keys", [KEYS], "on n1 defrag"],
  ["a received snapshot, 1,000 keys", ["crash n1", KEYS], "restart n1"],
  ["a recovery of all servers, 1,000 keys", [KEYS, "crash all"], "restart all"],
];

/** Runs in the page. */
function fill() {
  let longest = 0;
  new PerformanceObserver((list) => list.getEntries().forEach((task) => (longest = Math.max(longest, task.duration)))).observe({ type: "longtask" });
  const began = performance.now();
  document.querySelector(".play-stages .test").click();
  return new Promise((done) => {
    const check = () => document.querySelector(".crash-test[data-done=true]") && done([performance.now() - began, longest]);
    new MutationObserver(check).observe(document, { subtree: true, childList: true, attributes: true });
  });
}

async function measure(context, address, [, before, action]) {
  const visitor = await Visitor.arrive(context, `${address}#workbench`);
  await visitor.hurry();
  for (const line of before) {
    await visitor.run(line);
    await moment(2_500);
  }
  await visitor.type(action);
  await visitor.page.locator(".play-stages .test").waitFor();
  const [took, longest] = await visitor.page.evaluate(fill);
  return { took, longest, runs: /(\d+) runs/.exec(await visitor.page.locator(".crash-test footer").innerText())[1] };
}

const directory = process.argv[2];
if (!directory) {
  console.error("usage: node crates/dev/bench/browser/crash-test.mjs DIST_DIR");
  process.exit(2);
}
const site = await serve(directory);
for (const one of CASES) {
  const results = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    await inWindow(async (context) => results.push(await measure(context, site.address, one)), {}, { drawsLess: false });
  }
  const { took, longest, runs } = results.sort((a, b) => a.took - b.took)[ROUNDS >> 1];
  console.log(`${one[0]}: ${took.toFixed(0)} ms for ${runs} runs; longest task ${longest > 0 ? longest.toFixed(0) : "under 50"} ms`);
}
await closeBrowser();
site.close();
