//! Records the duration of each step and of the slowest tests.

use std::fmt;
use std::time::{Duration, Instant};

/// The number of slow tests to list.
const SLOWEST: usize = 10;

/// The durations recorded so far.
#[derive(Default, Debug)]
pub(crate) struct Times {
    steps: Vec<(String, Duration)>,
    tests: Vec<(f64, String)>,
}

impl Times {
    /// Runs a step, and records its duration.
    pub(crate) fn step<T>(&mut self, name: &str, work: impl FnOnce(&mut Times) -> T) -> T {
        println!("\n== {name}");
        let began = Instant::now();
        let result = work(self);
        self.steps.push((name.to_owned(), began.elapsed()));
        result
    }

    /// Records a browser test's duration from a line of output. Stable libtest reports none.
    pub(crate) fn see(&mut self, line: &str) {
        self.tests.extend(crate::playwright::duration(line.trim()));
    }
}

impl fmt::Display for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seconds  step")?;
        for (name, time) in &self.steps {
            writeln!(f, "{:7}  {name}", time.as_secs())?;
        }
        let total: Duration = self.steps.iter().map(|(_, time)| time).sum();
        writeln!(f, "{:7}  total", total.as_secs())?;
        let mut tests: Vec<_> = self.tests.iter().collect();
        tests.sort_by(|one, other| other.0.total_cmp(&one.0));
        if !tests.is_empty() {
            writeln!(f, "\nseconds  slowest tests")?;
        }
        for (seconds, name) in tests.into_iter().take(SLOWEST) {
            writeln!(f, "{seconds:7.1}  {name}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slowest_tests_come_first() {
        let mut times = Times::default();
        for line in [
            "✓  2 [chromium] › page.spec.mjs:24:3 › quick (4ms)",
            "✓  3 [chromium] › page.spec.mjs:24:3 › slow (12.2s)",
            "  ✓  1 [chromium] › page.spec.mjs:24:3 › a tab is killed (3 times) @tabs (7.5s)",
            "test without_time ... ok",
            "ok 3 of them (quickly)",
        ] {
            times.see(line);
        }
        let shown = times.to_string();
        let (_, tests) = shown.split_once("slowest tests\n").unwrap();
        let expected = "   12.2  slow\n    7.5  a tab is killed (3 times)\n    0.0  quick\n";
        assert_eq!(tests, expected);
    }
}
