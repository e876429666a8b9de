// node crates/dev/bench/browser/page.mjs DIST_DIR [--json] [--filter WORD]: benchmarks the built web app in headless Chromium.
//
// Work is measured as main thread CPU time from Chromium's trace, so a busy machine or a missing GPU does not distort
// it. Opening times are wall-clock times.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { Visitor, check, chooseDirectory, launchBrowser, moment, serve, until } from "../../../../tests/e2e/harness.mjs";

const [directory, ...options] = process.argv.slice(2);
if (!directory) {
  console.error("usage: node crates/dev/bench/browser/page.mjs DIST_DIR [--json] [--filter WORD]");
  process.exit(2);
}
const word = options.includes("--filter") ? options[options.indexOf("--filter") + 1] : "";

const SEGMENT =
  process.env.QUORARIUM_SEGMENT ?? "../shared/corpus/etcd/A2_multiseg64m.tar.gz";
const LAST_MS = 10_000;

/** The value below which a share of the numbers lies. */
const quantile = (numbers, share) =>
  [...numbers].sort((a, b) => a - b)[Math.min(numbers.length - 1, Math.floor(numbers.length * share))];

async function visit(address, work) {
  const browser = await launchBrowser();
  try {
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
    return await work(await Visitor.arrive(context, address), browser);
  } finally {
    await browser.close();
  }
}

/** Measures opening a directory, through the API and through the button until its contents are visible. */
async function opening(address) {
  if (!existsSync(SEGMENT)) return [{ case: "open/64MB-segment", skipped: `${SEGMENT} is missing` }];
  const bytes = await readFile(SEGMENT);
  return visit(address, async (visitor) => {
    const { page } = visitor;
    await visitor.call("pause");
    const api = await page.evaluate(async (base64) => {
      const bytes = Uint8Array.from(atob(base64), (one) => one.charCodeAt(0));
      const began = performance.now();
      await window.quorarium.importFile(new File([bytes], "segment.tar.gz"));
      return performance.now() - began;
    }, bytes.toString("base64"));
    await page.getByRole("button", { name: "Back to the cluster" }).click();
    await chooseDirectory(page);
    await page.evaluate(() => {
      const input = document.querySelector(".choice input");
      input.addEventListener("change", () => (window.began = performance.now()), { capture: true });
      new MutationObserver((_, observer) => {
        if (!document.querySelector(".reading .topic, .reading dl")) return;
        observer.disconnect();
        window.took = performance.now() - window.began;
      }).observe(document, { subtree: true, childList: true });
    });
    await page.locator(".choice input").first().setInputFiles(resolve(SEGMENT));
    await page.waitForFunction(() => window.took);
    const screen = await page.evaluate(() => window.took);
    return [
      { case: "open/64MB-segment/importFile", ms: api, target_ms: 1_000 },
      { case: "open/64MB-segment/screen", ms: screen, target_ms: 1_000 },
    ];
  });
}

/** Frames of a cluster under load: the main thread's work from one animation frame to the next. */
async function frames(address, name, cluster, rate, speed, panel, keys = 0) {
  return visit(address, async (visitor, browser) => {
    const lines = [
      `cluster ${cluster} seed=1 latency=2ms..20ms`,
      `0s load put key=user/{0..99} value=16B rate=${rate}/s for=600s`,
      ...(keys ? [`2s load put key=old/{1..${keys}} value=16B rate=5000/s count=${keys} keys=in-order`] : []),
    ];
    await visitor.call("load", lines.join("\n"));
    await visitor.call("play", 1);
    await visitor.leader();
    if (keys) await until(`${keys} keys`, async () => Number((await visitor.state()).virtual_ns) > (4 + keys / 5_000) * 1e9, 600_000);
    await visitor.show(panel);
    await visitor.call("play", speed);
    await moment(1_000);
    await browser.startTracing(visitor.page, {
      categories: ["devtools.timeline", "disabled-by-default-devtools.timeline", "toplevel"],
    });
    await moment(LAST_MS);
    const { traceEvents } = JSON.parse(await browser.stopTracing());
    check(visitor.noise.length === 0, `the page complains: ${visitor.noise.join("; ")}`);
    return [{ case: `frame/${name}`, ...workPerFrame(traceEvents), target_ms: 8 }];
  });
}

function workPerFrame(events) {
  const fired = events.filter(({ name }) => name === "FireAnimationFrame");
  const main = mostCommon(fired.map(({ pid, tid }) => `${pid}/${tid}`));
  const ours = events.filter(({ pid, tid, ph }) => `${pid}/${tid}` === main && ph === "X");
  const isTask = ({ name }) => name === "RunTask";
  // One frame can have several callbacks.
  const starts = ours.filter((task) => isTask(task) && fired.some(({ ts }) => task.ts <= ts && ts < task.ts + task.dur)).map(({ ts }) => ts);
  starts.sort((a, b) => a - b);
  const total = perFrame(starts, ours.filter(isTask));
  const workers = events.filter(({ name, args }) => name === "thread_name" && /DedicatedWorker/.test(args.name)).map(({ tid }) => tid);
  const [worker] = perFrame([starts[0], starts.at(-1)], events.filter((event) => isTask(event) && workers.includes(event.tid)));
  const seconds = (starts.at(-1) - starts[0]) / 1e6;
  const script = perFrame(starts, ours.filter(({ name }) => /^(FireAnimationFrame|FunctionCall)$/.test(name)));
  check(total.length > 30, `only ${total.length} frames were drawn`);
  return {
    frames: total.length,
    p50_ms: quantile(total, 0.5),
    p95_ms: quantile(total, 0.95),
    p99_ms: quantile(total, 0.99),
    script_p50_ms: quantile(script, 0.5),
    script_p99_ms: quantile(script, 0.99),
    page_ms_per_s: total.reduce((sum, one) => sum + one) / seconds,
    worker_ms_per_s: worker / seconds,
  };
}

function mostCommon(names) {
  const counts = new Map();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/** Sums the processor time of the events between two starts; events inside others count once. */
function perFrame(starts, events) {
  const sums = starts.slice(1).map(() => 0);
  let [frame, ends] = [0, 0];
  for (const { ts, dur = 0, tdur = 0 } of [...events].sort((a, b) => a.ts - b.ts)) {
    if (ts < starts[0] || ts < ends) continue;
    while (frame < sums.length && ts >= starts[frame + 1]) frame += 1;
    if (frame === sums.length) break;
    sums[frame] += tdur / 1_000;
    ends = ts + dur;
  }
  return sums;
}

const CASES = [
  { name: "open", measure: opening },
  ...[25, 101].map((nodes) => ({
    name: `frame/${nodes}`,
    measure: (address) => frames(address, `${nodes}-servers`, `etcd nodes=${nodes}`, 100, "1/10", "Cluster"),
  })),
  ...[
    ["etcd", "etcd nodes=5", "Cluster", "Write-ahead log", "Database", "Key index", "Raft log"],
    ["zookeeper", "zookeeper nodes=5 tickTime=500ms", "Ensemble", "Transaction log"],
  ].flatMap(([engine, cluster, ...own]) =>
    ["Storage", "Messages", ...own].map((panel) => ({
      name: `frame/five/${engine}/${panel}`,
      measure: (address) => frames(address, `five/${engine}/${panel}`, cluster, 200, 1, panel),
    }))),
  ...["etcd", "zookeeper"].flatMap((engine) =>
    [1_000, 100_000].map((keys) => ({
      name: `frame/keys/${engine}/${keys}`,
      measure: (address) => frames(address, `keys/${engine}/${keys}`, `${engine} nodes=1`, 200, 1, "Storage", keys),
    }))),
];

const server = await serve(resolve(directory));
const rows = [];
for (const { name, measure } of CASES.filter(({ name }) => name.includes(word))) {
  console.error(`measuring ${name}`);
  rows.push(...(await measure(server.address)));
}
server.close();
if (options.includes("--json")) {
  console.log(JSON.stringify({ area: "page", cases: rows }));
} else {
  for (const { case: name, ...numbers } of rows) {
    const words = Object.entries(numbers).map(([what, value]) =>
      `${what} ${typeof value === "number" ? Math.round(value * 10) / 10 : value}`);
    console.log(`${name}: ${words.join(", ")}`);
  }
}
