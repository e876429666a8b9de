//! `cargo xtask bench --check-instructions`: compares the instruction counts of the main benchmarks with
//! `crates/dev/bench/instructions.txt`.
//!
//! Timings are noisy on a busy machine, but a build's instruction count is the same on every run. gungraun does the
//! counting (`crates/dev/bench/benches/instructions.rs`).
//!
//! The counts are for the pinned compiler on `x86_64` Linux. The tolerance absorbs small differences between C
//! libraries.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::process::{ExitCode, Stdio};

use crate::tools::Tool;
use crate::{Failure, bench, process, tools};

const NUMBERS: &str = "crates/dev/bench/instructions.txt";
/// The growth, in percent, above which the check fails.
const TOLERANCE: f64 = 5.0;
/// The features of the benchmark crate for each build that is counted.
pub(crate) const BUILDS: [&str; 2] = ["instructions,raft", "instructions,sim"];

/// Counts instructions, then checks or records the counts.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let record = match arguments {
        [only] if only == "--check-instructions" => false,
        [only] if only == "--record-instructions" => true,
        _ => {
            return Err(
                "usage: cargo xtask bench --check-instructions|--record-instructions".into()
            );
        }
    };
    if process::output_of("valgrind", &["--version"]).is_none() || !cfg!(target_arch = "x86_64") {
        return skipped("valgrind on x86_64");
    }
    let mut counts = BTreeMap::new();
    for features in BUILDS {
        counts.extend(count(features)?);
    }
    if record {
        std::fs::write(NUMBERS, lines(&counts))?;
        println!("wrote {NUMBERS}; commit it with your change");
        return Ok(ExitCode::SUCCESS);
    }
    let complaints = compare(&counts, &read(&std::fs::read_to_string(NUMBERS)?)?);
    if complaints.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    Err(format!(
        "{}\nTo accept these counts, run: cargo xtask bench --record-instructions",
        complaints.join("\n")
    )
    .into())
}

/// Skips the check, or fails if `QUORARIUM_REQUIRE_SHARED=1`.
fn skipped(missing: &str) -> Result<ExitCode, Failure> {
    if std::env::var("QUORARIUM_REQUIRE_SHARED").is_ok_and(|value| value == "1") {
        return Err(format!("missing and required: {missing}").into());
    }
    eprintln!("SKIPPED: counting instructions needs {missing}");
    Ok(ExitCode::SUCCESS)
}

/// Returns the instruction count of each case of a build, by name.
fn count(features: &str) -> Result<BTreeMap<String, f64>, Failure> {
    tools::ensure(&[Tool::Gungraun])?;
    let output = process::command("cargo")
        .args(["bench", "--quiet", "--bench", "instructions"])
        .args(bench::only(features))
        .args(["--", "--output-format=json"])
        .stderr(Stdio::inherit())
        .output()?;
    if !output.status.success() {
        return Err(format!("counting instructions failed ({})", output.status).into());
    }
    String::from_utf8(output.stdout)?.lines().map(summary).collect()
}

/// Parses one line of gungraun's JSON output into a case name and a count.
fn summary(line: &str) -> Result<(String, f64), Failure> {
    let summary: serde_json::Value = serde_json::from_str(line)?;
    let counted = &summary["profiles"][0]["data"]["total"]["metrics"]["Ir"]["values"];
    // After an earlier run, gungraun reports the new and the old count under `both`.
    let now = counted["new"].as_f64().or_else(|| counted["both"][0].as_f64());
    match (summary["id"].as_str(), now) {
        (Some(case), Some(now)) => Ok((case.to_owned(), now)),
        _ => {
            Err(format!("gungraun's summary has no case name or instruction count: {line}").into())
        }
    }
}

/// Returns a message for each case that regressed, is new or was removed.
fn compare(counts: &BTreeMap<String, f64>, committed: &BTreeMap<String, f64>) -> Vec<String> {
    let gone = committed.keys().filter(|case| !counts.contains_key(*case));
    let gone = gone.map(|case| format!("{case}: listed in {NUMBERS}, but no longer exists"));
    counts.iter().filter_map(|(case, now)| judge(case, *now, committed)).chain(gone).collect()
}

fn judge(case: &str, now: f64, committed: &BTreeMap<String, f64>) -> Option<String> {
    let Some(before) = committed.get(case) else {
        return Some(format!("{case}: {now} instructions, but not listed in {NUMBERS}"));
    };
    let percent = (now / before - 1.0) * 100.0;
    println!("{case}: {now} instructions, {before} committed ({percent:+.1} %)");
    if percent < -TOLERANCE {
        println!("  improved: run --record-instructions to keep the gain");
    }
    (percent > TOLERANCE).then(|| format!("{case}: {percent:+.1} % instructions"))
}

fn lines(counts: &BTreeMap<String, f64>) -> String {
    let mut text =
        "# Instructions of each case's blocks, see crates/dev/bench/benches/instructions.rs.\n"
            .to_owned();
    for (case, count) in counts {
        let _ = writeln!(text, "{case} {count}");
    }
    text
}

fn read(text: &str) -> Result<BTreeMap<String, f64>, Failure> {
    let number = |line: &str| {
        let (case, count) = line.split_once(' ')?;
        Some((case.to_owned(), count.parse().ok()?))
    };
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let wrong = |line| format!("{NUMBERS}: invalid line `{line}`: expected `CASE COUNT`");
    lines.map(|line| number(line).ok_or_else(|| wrong(line).into())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_reads_back() {
        let counts = BTreeMap::from([("a".to_owned(), 120.0), ("b".to_owned(), 7.0)]);
        assert_eq!(read(&lines(&counts)).unwrap(), counts);
        assert!(read("a much").is_err(), "a number is a number");
    }

    #[test]
    fn a_summary_is_read_with_and_without_the_run_before() {
        let line = |values| {
            let metrics = format!(r#"{{"Ir": {{"values": {values}}}}}"#);
            format!(
                r#"{{"id": "a", "profiles": [{{"data": {{"total": {{"metrics": {metrics}}}}}}}]}}"#
            )
        };
        assert_eq!(summary(&line(r#"{"new": 5}"#)).unwrap(), ("a".to_owned(), 5.0));
        assert_eq!(summary(&line(r#"{"both": [6, 5]}"#)).unwrap(), ("a".to_owned(), 6.0));
        assert!(summary(&line(r#"{"old": 5}"#)).is_err(), "nothing was counted now");
    }

    #[test]
    fn growth_beyond_the_tolerance_is_an_error() {
        let of = |cases: &[(&str, f64)]| -> BTreeMap<String, f64> {
            cases.iter().map(|(case, count)| ((*case).to_owned(), *count)).collect()
        };
        let complaints = |now| compare(&of(now), &of(&[("a", 100.0)])).len();
        assert_eq!(complaints(&[("a", 104.0)]), 0, "within it");
        assert_eq!(complaints(&[("a", 90.0)]), 0, "fewer are welcome");
        assert_eq!(complaints(&[("a", 106.0)]), 1, "beyond it");
        assert_eq!(complaints(&[("a", 100.0), ("b", 90.0)]), 1, "a case without a number");
        assert_eq!(complaints(&[]), 1, "a number without a case");
    }
}
