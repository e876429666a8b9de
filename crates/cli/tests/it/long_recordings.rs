//! Tests `run` on recordings that are too long to list, or that exceed the scenario limits.

use std::fmt::Write as _;
use std::fs;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use sim::scenario::{LINES_MAX, TEXT_BYTES_MAX};

use crate::directories::{quorarium, refusal, scratch};
use crate::real::ours;

/// Actions at equal times, a plan that schedules more actions, a note, and both kinds of expectation.
const ACTIONS: &str = "\
1s chaos for=2s
1s load put rate=20/s
1s client 1 on n1 put a 1
client 2 on n2 put a 2
2s note 'Two clients have written.'
3s client 1 on n1 get a --rev 9999
3s put \u{201c}b c\u{201d} 3
9s expect leader
expect no-violation
";

fn write(test: &str, bytes: impl AsRef<[u8]>) -> String {
    let path = scratch(test).join("run.scn");
    fs::write(&path, bytes).unwrap();
    path.display().to_string()
}

/// Returns a scenario that exceeds the line limit by a few commands.
fn padded(actions: &str) -> String {
    let padding = "\n".repeat(LINES_MAX - actions.lines().count() + 1);
    format!("cluster etcd{padding}\n{actions}")
}

fn text(arguments: &[&str]) -> String {
    String::from_utf8(quorarium(arguments).stdout).unwrap()
}

#[test]
fn a_long_file_runs_as_the_same_commands_do_in_a_short_one() {
    let short = write("long-short", format!("cluster etcd\n{ACTIONS}"));
    let saved = format!("\u{feff}{}", padded(ACTIONS).replace('\n', "\r\n"));
    // A killed recorder may leave half a character in a comment.
    let long = write("long-same", [saved.as_bytes(), b"# \xe5\x90"].concat());
    for options in [&[][..], &["--seed", "5", "--until", "2.5s"], &["--bug", "local-read"]] {
        let run = |file: &str| {
            let output = text(&[&["run", file, "--json", "--all"], options].concat());
            let mut report: Value = serde_json::from_str(&output).unwrap();
            // Line numbers differ, and a long file has no links.
            for (list, field) in [("expects", "line"), ("violations", "link")] {
                for row in report[list].as_array_mut().unwrap() {
                    row.as_object_mut().unwrap().remove(field);
                }
            }
            report
        };
        assert_eq!(run(&long), run(&short), "{options:?}");
    }
}

#[test]
fn the_json_of_a_long_file_counts_responses_and_errors() {
    let actions = "1s client 1 on n1 put a 1\n2s client 1 on n1 get a\n3s client 2 on n1 get a --rev 9\n\
                   4s client 3 on n1 get a --rev 9\n5s client 3 on n1 endpoint status\n6s get a\n";
    let mut report = ours(&["run", &write("long-json", padded(actions)), "--json"]);
    let errors = report["summary"]["errors"].take();
    assert_eq!(
        report["summary"],
        json!({"writes": 1, "reads": 3, "others": 1, "watch_events": 0, "errors": null, "more_errors": 0})
    );
    assert_eq!(
        (&errors[0]["client"], &errors[0]["times"], &errors[1]),
        (&json!(2), &json!(2), &Value::Null)
    );
    assert!(errors[0]["error"].as_str().unwrap().contains("future revision"), "{errors}");
    assert_eq!(report["answers"].as_array().unwrap().len(), 1, "only the console's command");
}

#[test]
fn a_zookeeper_summary_counts_requests_and_their_errors() {
    // A new session with a timeout of 10 s and a password of 16 bytes.
    let connect = [&[0; 14][..], &[0x27, 0x10], &[0; 11], &[16], &[0; 17]].concat();
    let mut actions =
        format!("1s client 1 on n1 call connect {}\n", BASE64_STANDARD.encode(connect));
    for xid in 1..=25 {
        // `getData` for the missing nodes `/a` to `/y`.
        let frame =
            BASE64_STANDARD.encode([0, 0, 0, xid, 0, 0, 0, 4, 0, 0, 0, 2, b'/', b'`' + xid, 0]);
        writeln!(actions, "2s client 1 on n1 call getData {frame}").unwrap();
    }
    let file = write("long-zookeeper", padded(&actions).replacen("etcd", "zookeeper", 1));
    let summary = ours(&["run", &file, "--json"])["summary"].take();
    let first = &summary["errors"][0];
    assert_eq!([&summary["reads"], &first["times"]], [25, 25]);
    assert_eq!(first["error"], "KeeperErrorCode = NoNode");
}

#[test]
fn a_summary_lists_twenty_different_errors_and_counts_the_rest() {
    let mut actions = String::new();
    for revision in 2..27 {
        writeln!(actions, "{revision}s put a 1\n{revision}.1s compact {revision}").unwrap();
        // A watch on `a` from revision 1.
        writeln!(actions, "{revision}.2s client {revision} on n1 call Watch/Watch CgUKAWEYAQ==")
            .unwrap();
    }
    let summary =
        ours(&["run", &write("long-errors", padded(&actions)), "--json"])["summary"].take();
    assert_eq!(summary["errors"].as_array().unwrap().len(), 20, "{summary}");
    assert_eq!(summary["errors"][19]["error"], "compacted up to revision 21");
    assert_eq!(summary["more_errors"], 5);
}

#[test]
fn the_text_summarizes_more_than_a_thousand_requests() {
    let mut lines =
        "cluster etcd nodes=1\n1s client 1 on n1 call Watch/Watch CgMKAWE=\n".to_owned();
    for number in 0..1_000 {
        writeln!(lines, "{}ms client 2 on n1 put a {number}", 2_000 + number).unwrap();
    }
    let file = write("long-text", lines + "4s kill n1\n5s client 2 on n1 get a\n");
    let summary = text(&["run", &file]);
    assert!(summary.contains("writes: 1000, reads: 1, other: 0, watch events: 1000"), "{summary}");
    assert!(summary.contains("1 error at 5.00") && summary.contains("kill n1"), "{summary}");
    let (events, sizes) = summary.split_once("\n  sizes ").unwrap();
    assert!(events.lines().count() < 20, "{summary}");
    assert_eq!(sizes.lines().count(), 12, "{summary}");
    assert!(text(&["run", &file, "--all"]).contains("client 2 put a 999"));
    assert_eq!(ours(&["run", &file, "--json"])["answers"].as_array().unwrap().len(), 1_001);
}

#[test]
fn a_damaged_long_file_is_refused_with_the_line() {
    let start = padded("1s put a 1\n2s put a 2\n").into_bytes();
    let line = LINES_MAX + 3;
    for (rest, expected) in [
        (b"3s crsh n1\n".to_vec(), format!("line {line}, column 4")),
        (b"1s put a 3\n".to_vec(), "out-of-order time".to_owned()),
        (b"log n1 1\n".to_vec(), "misplaced `log` line".to_owned()),
        (b"3s put a \xe4\n".to_vec(), format!("line {line} is not valid UTF-8")),
        (b"#\n#\n".to_vec(), "too many lines that are not commands".to_owned()),
        (vec![0; TEXT_BYTES_MAX + 1], format!("line {line} has more than")),
    ] {
        let error =
            refusal(&quorarium(&["run", &write("long-damaged", [&start[..], &rest].concat())]));
        assert!(error.contains(&expected), "{error}");
    }
}
