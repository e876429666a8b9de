// A readers-writer lock between the workers, which gives a case that depends on timing the machine to itself.
//
// Playwright Test can order projects, but `--grep`, `--shard` and `--last-failed` do not filter a project that another
// project depends on.

import { appendFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { moment } from "./harness.mjs";

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Returns the modes of the open requests that came before this worker's. Each line of the log is `PID MODE`. */
function modesAhead(log) {
  const queue = new Map();
  for (const line of readFileSync(log, "utf8").trim().split("\n")) {
    const [pid, mode] = line.split(" ");
    queue.delete(Number(pid));
    if (mode !== "released") queue.set(Number(pid), mode);
  }
  const pids = [...queue.keys()];
  // A worker that crashed has not released its lock.
  return pids.slice(0, pids.indexOf(process.pid)).filter(isAlive).map((pid) => queue.get(pid));
}

/** Runs `work` with the lock. `folder` must be emptied before each test run. */
export async function withMachineLock(folder, isExclusive, work) {
  const log = join(folder, ".machine-lock");
  mkdirSync(folder, { recursive: true });
  appendFileSync(log, `${process.pid} ${isExclusive ? "exclusive" : "shared"}\n`);
  try {
    while (modesAhead(log).some((mode) => isExclusive || mode === "exclusive")) await moment(500);
    await work();
  } finally {
    appendFileSync(log, `${process.pid} released\n`);
  }
}
