// Configures Playwright Test. Run it from the repository's root: see docs/internals/testing.md.

import { defineConfig } from "@playwright/test";

/** The projects of each part of `cargo xtask test`. Each part needs a different build. */
const PARTS = {
  page: [
    // These cases share a browser, which draws only the tab in front.
    { name: "other-browsers", testMatch: "page.spec.mjs", grep: /@browsers/, workers: 1 },
    { name: "chromium", testMatch: "page.spec.mjs", grepInvert: /@browsers/ },
  ],
  install: [{ name: "install", testMatch: "install.mjs", workers: 1 }],
  library: [{ name: "library", testMatch: "library.mjs", workers: 1 }],
};

const part = process.env.QUORARIUM_PART ?? "page";
if (!Object.hasOwn(PARTS, part)) throw new Error(`invalid QUORARIUM_PART "${part}": expected page, install or library`);

// The workers inherit the variable, so all tests of a run have one seed.
process.env.SEED ??= String(Date.now() % 1_000_000_007);

export default defineConfig({
  testDir: "e2e",
  projects: PARTS[part],
  // A run empties this folder, and must not delete another part's traces.
  outputDir: `../target/test-results/${part}`,
  fullyParallel: true,
  workers: Number(process.env.JOBS ?? 3),
  failOnFlakyTests: true,
  // Each wait has a limit. A whole test has none, because campaigns choose its length.
  timeout: 0,
  reporter: [["list"], ["./e2e/tally.mjs"]],
  // It would list files, and one file registers all cases. xtask lists the slowest tests.
  reportSlowTests: null,
  // The tests are plain JavaScript, and need no Babel.
  build: { external: ["**/*.mjs"] },
  use: {
    // These are the library's defaults, which Playwright Test would turn off.
    actionTimeout: 30_000,
    navigationTimeout: 30_000,
    // DOM snapshots and the filmstrip slow down every action of every test. `--trace=on` adds them.
    trace: { mode: "retain-on-failure", snapshots: false, screenshots: false },
  },
});
