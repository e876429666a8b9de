//! Runs the data-driven tests of etcd-io/raft against this project's Raft crate.
//!
//! A test directory has up to three subdirectories: `interaction` (commands on a cluster), `quorum` (commit indexes and
//! vote results) and `confchange` (configuration changes). A checkout of etcd-io/raft works too. Output is not
//! normalized. A command passes only if its output matches the file byte for byte.

mod case;
mod confchange;
mod interaction;
mod quorum;

use std::fmt;
use std::path::Path;

use case::Command;

/// The results for one test directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The number of commands whose output matched.
    pub passed: usize,
    /// The number of commands whose output differed, plus the number of unreadable files.
    pub failed: usize,
    /// The first failure of each file.
    pub mismatches: Vec<Mismatch>,
    /// The subdirectories that were missing.
    pub skipped: Vec<String>,
}

/// A command whose output differed from the expected output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// File, line and command.
    pub place: String,
    /// The output in the test file.
    pub expected: String,
    /// The output that the command produced.
    pub actual: String,
}

/// Runs all tests under `folder`. Returns `None` if the directory does not exist.
pub fn run_dir(folder: &Path) -> Option<Report> {
    if !folder.is_dir() {
        return None;
    }
    let is_checkout = folder.join("testdata").is_dir();
    let [interaction, quorum, confchange] = if is_checkout {
        ["testdata", "quorum/testdata", "confchange/testdata"]
    } else {
        ["interaction", "quorum", "confchange"]
    };
    let mut report = Report::default();
    report.run_kind(&folder.join(interaction), interaction::Cluster::new);
    report.run_kind(&folder.join(quorum), || quorum::Quorum);
    report.run_kind(&folder.join(confchange), confchange::Changes::new);
    Some(report)
}

/// Runs the interaction tests that are directly in `folder`.
pub fn run_interactions(folder: &Path) -> Report {
    let mut report = Report::default();
    report.run_kind(folder, interaction::Cluster::new);
    report
}

/// The state that commands operate on. Each test file starts with a new instance.
trait Subject {
    fn run(&mut self, command: &Command) -> String;
}

impl Report {
    /// Whether at least one command ran and none failed.
    pub fn is_success(&self) -> bool {
        self.passed > 0 && self.failed == 0
    }

    fn run_kind<S: Subject>(&mut self, folder: &Path, start: impl Fn() -> S) {
        let Ok(files) = std::fs::read_dir(folder) else {
            return self.skipped.push(folder.display().to_string());
        };
        let mut paths: Vec<_> = files.flatten().map(|file| file.path()).collect();
        paths.retain(|path| path.extension().is_some_and(|extension| extension == "txt"));
        paths.sort();
        for path in paths {
            match std::fs::read_to_string(&path) {
                Ok(text) => self.run_file(&path.display().to_string(), &text, start()),
                Err(error) => {
                    self.failed += 1;
                    let (place, actual) = (path.display().to_string(), error.to_string());
                    self.mismatches.push(Mismatch { place, expected: String::new(), actual });
                }
            }
        }
    }

    fn run_file(&mut self, name: &str, text: &str, mut subject: impl Subject) {
        let mut is_first = true;
        for command in case::parse(text) {
            let mut actual = subject.run(&command);
            if !actual.is_empty() && !actual.ends_with('\n') {
                actual.push('\n');
            }
            if actual == command.expected {
                self.passed += 1;
                continue;
            }
            self.failed += 1;
            if std::mem::take(&mut is_first) {
                let place = format!("{name}:{}: {}", command.line, command.name);
                self.mismatches.push(Mismatch { place, expected: command.expected, actual });
            }
        }
    }
}

/// Prints the diffs, the skipped directories and a summary line.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.mismatches.iter().try_for_each(|mismatch| writeln!(f, "{mismatch}"))?;
        self.skipped.iter().try_for_each(|folder| writeln!(f, "SKIPPED: {folder} is missing"))?;
        write!(f, "{} passed, {} failed", self.passed, self.failed)
    }
}

/// Prints the expected and actual lines, omitting their common prefix and suffix.
impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.place)?;
        let expected: Vec<_> = self.expected.lines().collect();
        let actual: Vec<_> = self.actual.lines().collect();
        let shorter = expected.len().min(actual.len());
        let same = |(left, right): &(&&str, &&str)| left == right;
        let head = expected.iter().zip(&actual).take_while(same).count();
        let pairs_from_end = expected.iter().rev().zip(actual.iter().rev());
        let tail = pairs_from_end.take(shorter - head).take_while(same).count();
        for line in &expected[..head] {
            writeln!(f, "    {line}")?;
        }
        for line in &expected[head..expected.len() - tail] {
            writeln!(f, "  - {line}")?;
        }
        for line in &actual[head..actual.len() - tail] {
            writeln!(f, "  + {line}")?;
        }
        for line in &expected[expected.len() - tail..] {
            writeln!(f, "    {line}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_output_fails_and_shows_where() {
        let mut report = Report::default();
        let text =
            "vote cfg=(1) votes=(y)\n----\nVoteWon\n\nvote cfg=(1) votes=(n)\n----\nVoteWon\n";
        report.run_file("file", text, quorum::Quorum);
        let expected = "file:5: vote\n  - VoteWon\n  + VoteLost\n\n1 passed, 1 failed";
        assert_eq!(report.to_string(), expected, "a diff, then the numbers");
    }

    #[test]
    fn a_folder_without_cases_is_no_success_and_says_what_is_missing() {
        let report = run_dir(Path::new(env!("CARGO_MANIFEST_DIR"))).expect("it is there");
        assert!(!report.is_success(), "nothing ran");
        let text = report.to_string();
        for kind in ["interaction", "quorum", "confchange"] {
            let line = format!("/{kind} is missing\n");
            assert!(text.contains(&line), "{kind} in {text}");
        }
    }

    #[test]
    fn a_missing_folder_is_none() {
        assert_eq!(run_dir(Path::new("/nowhere/at/all")), None, "not a pass");
    }
}
