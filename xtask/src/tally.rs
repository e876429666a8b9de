//! Counts test results in the output of the test runners.
//!
//! ```text
//! test result: ok. 3 passed; 0 failed; 1 ignored; …      libtest and wasm-bindgen-test-runner
//! result: 3 passed; 0 failed; 1 skipped; 2 ignored       tests/e2e/tally.mjs, a reporter for Playwright Test
//! SKIPPED: TEST needs WHAT                               a test that lacks reference data or a real server
//! ```
//!
//! libtest cannot skip a running test and counts it as passed, so tests that print `SKIPPED:` are subtracted. Ignored
//! tests belong to the long tier, unless their reason starts with `needs`.

use std::collections::BTreeSet;
use std::fmt;

/// The maximum number of missing prerequisites that the summary lists.
const NAMED_MAX: usize = 4;

/// The counts so far.
#[derive(Default, Debug, PartialEq, Eq)]
pub(crate) struct Tally {
    /// Tests that did not fail, including the skipped ones.
    ended: usize,
    pub(crate) failed: usize,
    ignored: usize,
    /// The ignored tests that lack reference data.
    without_data: usize,
    skipped: BTreeSet<String>,
    missing: BTreeSet<String>,
}

impl Tally {
    /// Counts a line of output, and returns whether to print it. Skips appear only in the summary.
    pub(crate) fn see(&mut self, line: &str) -> bool {
        let line = line.trim();
        if let Some((test, what)) =
            line.strip_prefix("SKIPPED: ").and_then(|skip| skip.rsplit_once(" needs "))
        {
            self.skipped.insert(test.to_owned());
            self.missing.insert(what.to_owned());
            return false;
        }
        if let Some((_, what)) = line.split_once(" ... ignored, needs ") {
            self.without_data += 1;
            self.missing.insert(what.to_owned());
            return false;
        }
        if let Some(result) = line.strip_prefix("test result:") {
            self.add(result.split_once('.').map_or(result, |(_verdict, counts)| counts));
        } else if let Some(counts) = line.strip_prefix("result:") {
            self.add(counts);
        }
        true
    }

    /// Counts a whole step as one passed test.
    pub(crate) fn step_passed(&mut self) {
        self.ended += 1;
    }

    /// Counts a step that crashed or failed to build as one failure.
    pub(crate) fn step_died(&mut self) {
        self.failed += 1;
    }

    fn add(&mut self, counts: &str) {
        for (number, word) in counts.split(';').filter_map(|count| count.trim().split_once(' ')) {
            let counter = match word {
                "passed" | "skipped" => &mut self.ended,
                "failed" => &mut self.failed,
                "ignored" => &mut self.ignored,
                _ => continue,
            };
            *counter += number.parse::<usize>().unwrap_or(0);
        }
    }

    fn missing(&self) -> String {
        let named: Vec<&str> = self.missing.iter().take(NAMED_MAX).map(String::as_str).collect();
        match self.missing.len() - named.len() {
            0 => named.join(", "),
            more => format!("{} and {more} more", named.join(", ")),
        }
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (ended, failed) = (self.ended + self.without_data, self.failed);
        let ignored = self.ignored.saturating_sub(self.without_data);
        if ignored > 0 {
            writeln!(f, "{ignored} more tests run only in `cargo xtask test --long`.")?;
        }
        let skipped = self.skipped.len() + self.without_data;
        if skipped == 0 {
            return write!(f, "{ended} passed, {failed} failed");
        }
        writeln!(
            f,
            "Tests were skipped for lack of {}: see docs/internals/testing.md.",
            self.missing()
        )?;
        write!(f, "{} passed, {failed} failed, {skipped} skipped", ended.saturating_sub(skipped))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the lines that are printed, followed by the summary.
    fn printed(text: &str) -> Vec<String> {
        let mut tally = Tally::default();
        let kept: Vec<&str> = text.lines().filter(|line| tally.see(line)).collect();
        let summary = tally.to_string();
        kept.into_iter().chain(summary.lines()).map(str::to_owned).collect()
    }

    #[test]
    fn the_results_of_all_runners_are_added_up() {
        let lines = printed(
            "running 3 tests\n\
             test result: ok. 3 passed; 0 failed; 2 ignored; 0 measured; 7 filtered out\n\
             test result: FAILED. 1 passed; 2 failed; 0 ignored\n\
             result: 14 passed; 1 failed; 0 skipped; 5 ignored\n",
        );
        let long = "7 more tests run only in `cargo xtask test --long`.";
        assert_eq!(lines[4..], [long, "18 passed, 3 failed"]);
    }

    #[test]
    fn prose_about_passing_is_not_counted() {
        assert_eq!(printed("the 3 passed; all failed\n5 passed\n")[2..], ["0 passed, 0 failed"]);
    }

    #[test]
    fn a_skipped_test_is_counted_once_and_not_as_passed() {
        let lines = printed(
            "SKIPPED: it-1 a needs reference data\n\
             SKIPPED: it-1 a needs etcd\n\
             SKIPPED: it-2 a needs reference data\n\
             test result: ok. 5 passed; 0 failed\n\
             SKIPPED: a page that needs nothing opens needs reference data\n\
             result: 2 passed; 0 failed; 1 skipped; 0 ignored\n",
        );
        let why =
            "Tests were skipped for lack of etcd, reference data: see docs/internals/testing.md.";
        assert_eq!(lines[2..], [why, "5 passed, 0 failed, 3 skipped"]);
    }

    #[test]
    fn a_test_that_is_ignored_for_lack_of_data_counts_as_skipped() {
        let lines = printed(
            "test a ... ignored, needs reference data\n\
             test result: ok. 5 passed; 0 failed; 3 ignored\n",
        );
        assert!(
            lines[1].starts_with("2 more tests") && lines[2].contains("lack of reference data")
        );
        assert_eq!(lines[3], "5 passed, 0 failed, 1 skipped");
    }

    #[test]
    fn many_missing_files_take_one_short_line() {
        let skips = ["a", "b", "c", "d", "e", "f"].map(|file| format!("SKIPPED: t needs {file}\n"));
        let why =
            "Tests were skipped for lack of a, b, c, d and 2 more: see docs/internals/testing.md.";
        assert_eq!(printed(&skips.concat())[0], why);
    }
}
