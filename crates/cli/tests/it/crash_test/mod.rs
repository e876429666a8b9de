//! Tests `quorarium crash-test`.

#[path = "../../../../sim/world/tests/it/crash_test/cases.rs"]
#[expect(dead_code, reason = "only the simulator's tests look at the rows")]
mod cases;
mod real;
mod traced;

use std::fs;
use std::process::Output;

use serde_json::Value;

use crate::real::{quorarium, scratch};

const WRITE: &str = "cluster etcd nodes=1\n2s put pet cat\n3s put pet dog\nexpect value pet dog\n";

fn on_file(command: &str, name: &str, text: &str, options: &[&str]) -> Output {
    let file = scratch(&format!("crash-test-{name}")).join("test.scn");
    fs::write(&file, text).unwrap();
    quorarium(&[&[command, file.to_str().unwrap()], options].concat())
}

#[test]
fn crash_test_prints_the_grid_with_the_reply_between_its_rows() {
    let output = on_file("crash-test", "grid", WRITE, &[]);
    let text = String::from_utf8(output.stdout).unwrap();
    let lines: Vec<String> =
        text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(lines[0], "Crash test of `put pet dog`. The power fails on all servers.");
    assert_eq!(
        lines[4],
        "2 fsync the WAL ok cat (not on disk) ok cat or dog (all 8 subsets) ok dog (from the WAL)"
    );
    assert_eq!(lines[5], "-- the client gets OK --");
    assert!(text.contains("Wherever the power fails, no acknowledged write is lost."), "{text}");
}

#[test]
fn crash_test_json_has_a_scenario_that_run_accepts_exactly_if_it_is_ok() {
    let text = "cluster zookeeper\n1s create /a 1\n2s skip-sync log\n2s set /a 2\n3s set /a 3\n";
    let output = on_file("crash-test", "json", text, &["--json", "--line", "4", "--only", "n1"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(
        (output.status.code(), &report["action"], &report["is_ok"]),
        (Some(1), &"set /a 2".into(), &false.into())
    );
    let runs = report["runs"].as_array().unwrap();
    let failed = runs.iter().filter(|run| run["is_ok"] == false);
    let failed: Vec<String> =
        failed.map(|run| format!("{} {} {}", run["step"], run["operation"], run["mode"])).collect();
    assert_eq!(failed, [r#"3 "do anything else" "lost""#, r#"3 "do anything else" "torn""#]);
    for run in runs {
        let replayed = on_file("run", "replayed", run["scenario"].as_str().unwrap(), &[]);
        assert_eq!(replayed.status.code(), Some(i32::from(run["is_ok"] == false)), "{run}");
    }
}

#[test]
fn crash_test_refuses_what_it_cannot_test_in_one_line() {
    for (text, options, error) in [
        (
            "cluster etcd\n1s expect leader\n",
            &[][..],
            "test.scn: the scenario has no action to test",
        ),
        (WRITE, &["--line", "4"], "test.scn: line 4 has no action to test"),
        (WRITE, &["--only", "n2"], "This cluster has no server n2"),
        (WRITE, &["--only", "all"], "expected a server such as n1"),
        ("cluster zookeeper\n1s skip-sync wal\n", &[], "unknown fsync `wal`"),
    ] {
        let output = on_file("crash-test", "refused", text, options);
        let printed = String::from_utf8(output.stderr).unwrap();
        assert!(
            output.status.code() == Some(2)
                && printed.contains(error)
                && printed.lines().count() == 1,
            "{printed}"
        );
    }
}
