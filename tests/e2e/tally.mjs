// A reporter for Playwright Test. It prints the seed, and the lines that `xtask/src/tally.rs` counts.

const skipOf = (test) => test.annotations.find(({ type }) => type === "skip");

/** Counts the cases that a run of the short tier leaves to the long tier. */
async function countIgnored() {
  if (!process.argv.includes("--grep=@journey")) return 0;
  const { CASES } = await import("./cases.mjs");
  return CASES.filter(({ journey }) => !journey).length;
}

export default class Tally {
  tests = [];

  onBegin(_, suite) {
    this.tests = suite.allTests();
    console.log(`SEED=${process.env.SEED} repeats this run`);
  }

  async onEnd() {
    const withOutcome = (...outcomes) => this.tests.filter((test) => outcomes.includes(test.outcome()));
    // A test that never started also has the outcome "skipped", but no reason.
    const skipped = withOutcome("skipped").filter(skipOf);
    for (const test of skipped) {
      // xtask counts each name once.
      const repeat = test.repeatEachIndex > 0 ? ` (repeat ${test.repeatEachIndex})` : "";
      console.log(`SKIPPED: ${test.title}${repeat} needs ${skipOf(test).description}`);
    }
    const passed = withOutcome("expected").length;
    const failed = withOutcome("unexpected", "flaky").length;
    const ignored = await countIgnored();
    console.log(`result: ${passed} passed; ${failed} failed; ${skipped.length} skipped; ${ignored} ignored`);
  }
}
