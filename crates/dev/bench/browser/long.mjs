// node crates/dev/bench/browser/long.mjs CLI DIST_DIR [OTHER_CLI OTHER_DIST_DIR] [--filter WORD] [--rounds N]:
// measures long loads in release builds. With another build, the rounds alternate and each line has the ratio.
//
//   CLI       seconds and peak memory of `quorarium run`
//   page      seconds until a saved cluster has played the load and stored it, and the worker's peak memory
//   rewind    seconds of the slowest of five seeks back
//   what-if   seconds from a changed setting until *Over time* has the first tenth of the new curve

import { spawnSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { serve } from "../../../../tests/e2e/harness.mjs";
import { onDisk, peak, saveCopy } from "../../../../tests/e2e/on-disk.mjs";

/** Each has a cluster, a load's keys, value and rate, and its seconds. */
const LOADS = {
  "etcd/3/100B/100-keys": ["etcd nodes=3 auto-compaction=1m", "key=k{1..100} value=100B rate=200/s", 600],
  "etcd/5/2KiB/20000-keys": ["etcd nodes=5", "key=k{1..20000} value=2KiB rate=100/s", 200],
  "etcd/3/idle": ["etcd nodes=3", "key=k value=1B rate=1/s count=1", 4 * 3_600],
  "zookeeper/3/100B/10000-keys": ["zookeeper nodes=3", "key=/k{1..10000} value=100B rate=200/s", 300],
  "zookeeper/5/2KiB/50-keys": ["zookeeper nodes=5", "key=/k{1..50} value=2KiB rate=100/s", 300],
};
const REWOUND_TO = [0.9, 0.7, 0.5, 0.3, 0.1];
const MB = 1e6;

function scenario([cluster, load, seconds]) {
  const length = load.includes("count=") ? "" : ` for=${seconds}s`;
  return `cluster ${cluster} seed=7\n1s load put ${load}${length}\n${seconds + 2}s end\n`;
}

async function seconds(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1_000;
}

function inCli(cli, file) {
  const options = { encoding: "utf8", maxBuffer: Infinity };
  const { stdout, stderr } = spawnSync("/usr/bin/time", ["--format=%e %M", cli, "run", file, "--json"], options);
  const [time, kibibytes] = stderr.trim().split("\n").at(-1).split(" ").map(Number);
  return [JSON.parse(stdout).events, { "CLI s": time, "CLI MB": (kibibytes * 1_024) / MB }];
}

/** Returns the seconds until the new curve has begun and spans a tenth of the dashed one. Runs in the page. */
function timeFirstTenth() {
  const lane = document.querySelector("[data-lane=WAL]");
  const select = [...document.querySelectorAll(".size-lane select")].at(-1);
  const began = performance.now();
  select.selectedIndex = (select.selectedIndex + 1) % select.length;
  select.dispatchEvent(new Event("change", { bubbles: true }));
  const width = (name) => lane.querySelector(`path.${name}`)?.getBBox().width;
  return new Promise((done) => {
    const check = () => width("curve") >= width("was") / 10 && done((performance.now() - began) / 1_000);
    new MutationObserver(check).observe(lane, { subtree: true, childList: true, attributes: true });
  });
}

async function inPage(visitor, text, events) {
  await visitor.call("load", text);
  await saveCopy(visitor);
  const results = {};
  results["page s"] = await seconds(() => visitor.call("seek", events).then(() => visitor.call("flushed")));
  results["page MB"] = (await peak(visitor)) / MB;
  const rewinds = [];
  for (const part of REWOUND_TO) rewinds.push(await seconds(() => visitor.call("seek", Math.round(part * events))));
  results["rewind s"] = Math.max(...rewinds);
  const overTime = visitor.page.getByRole("tab", { name: "Over time", exact: true });
  if (text.includes(" for=") && (await overTime.count()) > 0) {
    await overTime.click();
    await visitor.page.locator("[data-growing=false] .size-lane select").first().waitFor({ state: "attached" });
    results["what-if s"] = await visitor.page.evaluate(timeFirstTenth);
  }
  return results;
}

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

function print(name, [own, other]) {
  console.log(name);
  for (const key of Object.keys(own[0])) {
    const text = (rounds) => median(rounds.map((round) => round[key])).toFixed(key.endsWith("MB") ? 0 : 2);
    const ratio = () => median(own.map((round, at) => round[key] / other[at][key])).toFixed(2);
    console.log(`  ${key}: ${text(own)}${other?.[0][key] ? ` / ${text(other)} = ${ratio()}` : ""}`);
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { filter: { type: "string", default: "" }, rounds: { type: "string", default: "3" } },
});
if (![2, 4].includes(positionals.length)) {
  console.error("usage: long.mjs CLI DIST_DIR [OTHER_CLI OTHER_DIST_DIR] [--filter WORD] [--rounds N]");
  process.exit(2);
}
const builds = [];
for (let at = 0; at < positionals.length; at += 2) builds.push([positionals[at], await serve(positionals[at + 1])]);
const folder = await mkdtemp(join(tmpdir(), "quorarium-bench-"));
const file = join(folder, "load.scn");
for (const [name, load] of Object.entries(LOADS).filter(([name]) => name.includes(values.filter))) {
  const text = scenario(load);
  await writeFile(file, text);
  const results = builds.map(() => []);
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const [at, [cli, { address }]] of builds.entries()) {
      const [events, native] = inCli(cli, file);
      const measure = async (visitor) => results[at].push({ ...native, ...(await inPage(visitor, text, events)) });
      await onDisk(address, measure);
    }
  }
  print(name, results);
}
await rm(folder, { recursive: true });
builds.forEach(([, site]) => site.close());
