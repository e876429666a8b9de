//! Tests `hunt` and `shrink` through the CLI.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

/// Runs `hunt --json` on a short scenario with writes and random faults.
fn hunt(name: &str, more: &[&str]) -> (i32, Vec<Value>) {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let lines = "cluster etcd nodes=3 seed=1\n0s load put key=k/{0..9} value=16B rate=100/s\n\
                 1s chaos for=1s\n3s end\n";
    std::fs::write(&path, lines).expect("the file can be written");
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    let output = command.args(["hunt", "--json"]).arg(path).args(more).output();
    let output = output.expect("the command runs");
    let text = String::from_utf8(output.stdout).expect("it prints text");
    let lines = text.lines().map(|line| serde_json::from_str(line).expect("a JSON document"));
    (output.status.code().expect("it ended by itself"), lines.collect())
}

#[test]
fn every_seed_can_be_told_of_and_two_hunts_say_the_same() {
    let seeds = ["--seeds", "5..8", "--every-seed"];
    let (code, mut one) = hunt("every-seed.scn", &seeds);
    let (_, mut other) = hunt("every-seed-again.scn", &seeds);
    let (summary, _) = (one.pop().expect("a summary"), other.pop());
    assert_eq!((code, &summary["summary"]["seeds"]), (0, &json!(3)), "{summary}");
    assert_eq!(one, other, "a run is a function of its seed");
    let seeds: Vec<&Value> = one.iter().map(|line| &line["seed"]).collect();
    assert_eq!(seeds, [5, 6, 7], "by seed");
    for line in &one {
        let acknowledged = line["acknowledged"].as_u64().expect("a number");
        assert!(acknowledged > 0, "{line}");
        assert!(line["undecided"].is_array() && line["unfired"].is_array(), "{line}");
    }
}

/// Runs `hunt --merge` on files with these texts.
fn merge(name: &str, texts: &[impl AsRef<[u8]>]) -> (i32, String, String) {
    let path =
        |place: usize| Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{place}.json"));
    for (place, text) in texts.iter().enumerate() {
        std::fs::write(path(place), text).expect("the file can be written");
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    let files = (0..texts.len()).map(path);
    let output = command.args(["hunt", "--json", "--merge"]).args(files).output();
    let output = output.expect("the command runs");
    let text = |bytes| String::from_utf8(bytes).expect("it prints text");
    (output.status.code().expect("it ended by itself"), text(output.stdout), text(output.stderr))
}

#[test]
fn merged_shards_say_what_one_hunt_of_all_their_seeds_says() {
    let bug = ["--bug", "acknowledge-before-fsync", "--every-seed", "--seeds"];
    let lines = |name, seeds| {
        let (_, lines) = hunt(name, &[&bug[..], &[seeds]].concat());
        let lines: Vec<String> = lines.iter().map(ToString::to_string).collect();
        lines.join("\n")
    };
    let (one, other) = (lines("shard-1.scn", "5..7"), lines("shard-2.scn", "7..8"));
    let whole = lines("shard-all.scn", "5..8");
    let (code, merged, _) = merge("merged", &[other.clone(), one.clone()]);
    let read = |text: &str| {
        let lines = text.lines().map(|line| serde_json::from_str(line).expect("a JSON document"));
        let mut lines: Vec<Value> = lines.collect();
        let summary = lines.last_mut().and_then(|last| last["summary"].as_object_mut());
        let summary = summary.expect("a summary at the end");
        // These fields depend on wall-clock time.
        summary.retain(|name, _| !name.starts_with("seconds") && !name.starts_with("seeds_per"));
        lines
    };
    assert_eq!((code, read(&merged)), (1, read(&whole)), "seeds failed");
    let (code, _, why) = merge("twice", &[one.clone(), one.clone()]);
    assert!(code == 2 && why.contains("5..7 and 5..7 overlap"), "{why}");
    let lost = one.lines().next().expect("a first line").to_owned();
    let (code, _, why) = merge("lost", &[other, lost]);
    assert!(code == 2 && why.contains("lost-1.json: the summary line is missing"), "{why}");
}

#[test]
fn merge_reads_a_shard_however_it_was_saved() {
    let (_, lines) = hunt("saved.scn", &["--every-seed", "--seeds", "1..2"]);
    let text = format!("{}\n{}\n", lines[0], lines[1]);
    let expected = merge("saved", &[&text]);
    assert_eq!((expected.0, expected.1.lines().count()), (0, 2), "{expected:?}");
    let utf16 = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [
        format!("{text}\n").into_bytes(),
        format!("\n{}", text.replace('\n', " \n\t\n")).into_bytes(),
        format!("\u{feff}{}\r\n", text.replace('\n', "\r\n")).into_bytes(),
        text.replace('\n', "\r").into_bytes(),
        utf16,
    ] {
        assert_eq!(merge("saved", &[&saved]), expected, "{}", saved.escape_ascii());
    }
    for (saved, error) in [
        (format!("{}\n\n", lines[0]), "the summary line is missing"),
        (format!("\n{text}done\n"), "line 4: expected the output of `hunt --json`"),
        ("\0".repeat(5_000), "saved-0.json: expected the output of `hunt --json`"),
    ] {
        let (code, _, why) = merge("saved", &[saved]);
        assert!(code == 2 && why.contains(error), "{why}");
    }
}

#[test]
fn ranges_tell_how_many_seeds_a_bug_takes_to_be_found() {
    let bug = ["--bug", "acknowledge-before-fsync", "--check", "R7"];
    let (code, lines) =
        hunt("ranges.scn", &[&bug[..], &["--seeds", "1..9", "--ranges", "2"]].concat());
    let ranges = &lines.last().expect("a last line")["ranges"];
    assert_eq!((code, &ranges["ranges"], &ranges["found"]), (1, &json!(2), &json!(2)), "{lines:?}");
    let summaries = lines.iter().filter(|line| line.get("summary").is_some());
    let seeds: u64 = summaries.filter_map(|line| line["summary"]["seeds"].as_u64()).sum();
    assert_eq!(ranges["seeds"], seeds, "all that were run");
    assert!(ranges["median"].as_u64() <= ranges["percentile_95"].as_u64(), "{ranges}");
}

#[test]
fn check_counts_only_the_named_invariant() {
    let run = |invariant: &str| {
        let options =
            ["--bug", "acknowledge-before-fsync", "--seeds", "1..2", "--check", invariant];
        hunt("check.scn", &options).0
    };
    assert_eq!(run("R7"), 1);
    assert_eq!(run("R1"), 0, "the bug does not violate R1");
}

/// Runs `shrink` on a scenario that has unnecessary lines.
fn shrink(name: &str, more: &[&str]) -> (i32, String, String) {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let lines = "cluster etcd nodes=3 seed=1\n0s load put key=k/{0..9} value=16B rate=100/s\n\
                 1s crash n3\n2s restart n3\n3s end\n";
    std::fs::write(&path, lines).expect("the file can be written");
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    let output = command.arg("shrink").arg(path).args(more).output().expect("the command runs");
    let text = |bytes| String::from_utf8(bytes).expect("it prints text");
    (output.status.code().expect("it ended by itself"), text(output.stdout), text(output.stderr))
}

#[test]
fn a_find_is_made_smaller_and_printed_with_its_link() {
    let bug = ["--seed", "7", "--bug", "acknowledge-before-fsync"];
    let (code, text, _) = shrink("shrink.scn", &[&bug[..], &["--json"]].concat());
    let report: Value = serde_json::from_str(&text).expect("a JSON document");
    assert_eq!((code, &report["promise"]), (0, &json!("R8")), "the first of them: {report}");
    assert_eq!(report["stopped_early"], false, "{report}");
    let scenario = report["scenario"].as_str().expect("a text");
    assert_eq!(report["lines"], scenario.lines().count());
    assert!(!scenario.contains("load") && !scenario.contains("crash"), "{scenario}");

    // Without --json the output is a scenario as well, and --out leaves only the link.
    let (_, printed, _) = shrink("shrink-text.scn", &bug);
    let link = report["link"].as_str().expect("a text");
    assert_eq!(printed, format!("{scenario}# {link}\n"));
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("shrunk.scn");
    let path = out.to_str().expect("a path of letters");
    let (_, printed, _) = shrink("shrink-out.scn", &[&bug[..], &["--out", path]].concat());
    assert_eq!(printed.trim(), link);
    assert_eq!(std::fs::read_to_string(&out).expect("it was written"), scenario);

    let (_, _, error) = shrink("shrink-early.scn", &[&bug[..], &["--runs", "4"]].concat());
    assert!(error.contains("stopped after 4 runs"), "{error}");
}

#[test]
fn a_run_that_breaks_nothing_cannot_be_made_smaller() {
    let (code, _, error) = shrink("shrink-nothing.scn", &["--seed", "7"]);
    assert!(code == 2 && error.contains("with seed 7 does not violate any invariant"), "{error}");
}

#[test]
fn the_invariant_option_selects_what_must_stay_violated() {
    let bug = ["--seed", "7", "--bug", "acknowledge-before-fsync", "--runs", "2", "--json"];
    let select = |id| shrink("shrink-invariant.scn", &[&bug[..], &["--invariant", id]].concat());
    let (code, text, _) = select("R8");
    assert!(code == 0 && text.contains(r#""promise":"R8""#), "{text}");
    let (code, _, error) = select("L1");
    assert!(code == 2 && error.contains("does not violate L1"), "{error}");
    let (code, _, error) = select("R77");
    assert!(code == 2 && error.contains("R77: unknown invariant; expected"), "{error}");
}
