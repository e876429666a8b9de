// Locates the reference data and optional programs that tests need from outside the repository. A test that lacks one
// is skipped, or fails with QUORARIUM_REQUIRE_SHARED=1. `crates/dev/reference` does the same for the Rust tests.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";

const SHARED = resolve(process.env.QUORARIUM_SHARED ?? "../shared");

/** Ends a test without a result. The message names what is missing. */
export class Skipped extends Error {}

/** Skips the running test unless `isThere`. */
export function needs(isThere, what) {
  if (isThere) return;
  throw process.env.QUORARIUM_REQUIRE_SHARED === "1" ? new Error(`missing and required: ${what}`) : new Skipped(what);
}

/** Returns the path of a file of the reference data, or skips the running test. */
export function referenceData(name) {
  needs(existsSync(SHARED), "reference data (QUORARIUM_SHARED)");
  const path = join(SHARED, name);
  needs(existsSync(path), path);
  return path;
}
