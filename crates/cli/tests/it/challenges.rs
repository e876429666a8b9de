//! Tests how `run` judges challenges.

use std::fs;
use std::path::{Path, PathBuf};

use sim::Scenario;
use sim::link::Link;

use crate::directories::{json, quorarium, scratch};

fn scenarios() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www/scenarios")
}

#[test]
fn challenge_solutions_are_played_and_pass() {
    let files = fs::read_dir(scenarios().join("challenge")).unwrap();
    let files: Vec<PathBuf> = files.map(|entry| entry.unwrap().path()).collect();
    assert_eq!(files.len(), 12);
    for file in files {
        let output = quorarium(&["run", file.to_str().unwrap(), "--json"]);
        assert_eq!(output.status.code(), Some(0), "{file:?}");
        assert_eq!(json(&output)["challenge"]["solved"], true, "{file:?}");
    }
}

#[test]
fn challenge_attempts_are_judged_by_the_teachers_rules() {
    let file = scenarios().join("my-challenge.scn");
    let text = fs::read_to_string(&file).unwrap();
    let run =
        |link: &str| quorarium(&["run", file.to_str().unwrap(), "--attempt", link]).status.code();
    let judged = |text: &str, moves: &str| {
        let scenario = Scenario::parse(&format!("{text}{moves}\n")).unwrap();
        run(&Link::new(scenario, 0, None, String::new()).encode().unwrap())
    };
    assert_eq!(judged(&text, "moves 'restart n1' 'campaign n1' 'on n1 put color blue'"), Some(0));
    assert_eq!(judged(&text, "moves 'restart n1' 'on n1 put color blue'"), Some(1));
    assert_eq!(judged(&text, ""), Some(1), "a link without moves does not get the solution");
    let easy_goal = text.replace("answer 'put color blue' OK", "up n1");
    assert_eq!(judged(&easy_goal, "moves 'restart n1'"), Some(2));
    let easy_start = text.replace(" 'crash n1' 'crash n2'", "");
    assert_eq!(judged(&easy_start, "moves 'on n1 put color blue'"), Some(2));
    assert_eq!(run("#s1=nonsense"), Some(2));
}

#[test]
fn challenge_of_the_course_is_judged_by_its_name() {
    let text = fs::read_to_string(scenarios().join("challenge/take-the-lead.scn")).unwrap();
    for (name, moves, code) in [
        ("take-the-lead", "'restart n3' 'crash n1' 'campaign n3'", 0),
        ("challenge/take-the-lead", "'restart n3'", 1),
        ("timed-out", "'restart n3'", 2),
        ("take-the-led", "'restart n3'", 2),
    ] {
        let scenario = Scenario::parse(&format!("{text}moves {moves}\n")).unwrap();
        let link = Link::new(scenario, 0, None, String::new()).encode().unwrap();
        assert_eq!(
            quorarium(&["run", name, "--attempt", &link]).status.code(),
            Some(code),
            "{name}"
        );
    }
}

#[test]
fn lesson_with_a_step_that_is_never_reached_fails_and_names_the_line() {
    let file = scratch("unreached").join("lesson.scn");
    fs::write(&file, "cluster etcd nodes=3\n1s when leader note a\n2s when down n2 note b\n")
        .unwrap();
    let run = |more: &[&str]| quorarium(&[&["run", file.to_str().unwrap()], more].concat());
    let output = run(&[]);
    assert_eq!(output.status.code(), Some(1));
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(printed.contains("Note 2 is never reached. Line 3 waits for `down n2`"), "{printed}");
    let report: serde_json::Value = serde_json::from_slice(&run(&["--json"]).stdout).unwrap();
    assert_eq!(report["unreached"], serde_json::json!({ "step": 2, "line": 3, "when": "down n2" }));
    assert_eq!(run(&["--until", "1s"]).status.code(), Some(0));
}

#[test]
fn link_from_a_chat_is_opened_and_run() {
    let text = "cluster etcd nodes=1 seed=1\n2s put a b\n3s expect value a b\n4s end\n";
    let link = Link::new(Scenario::parse(text).unwrap(), 0, None, String::new()).encode().unwrap();
    let delivered = format!("(https://lab.example/{}).", link.replace('=', "%3D"));
    let opened = quorarium(&["open", &delivered]);
    assert!(String::from_utf8_lossy(&opened.stdout).contains("put a b"));
    assert_eq!(quorarium(&["run", &delivered]).status.code(), Some(0));
    let cut = quorarium(&["run", &link[..link.len() - 6]]);
    assert!(String::from_utf8_lossy(&cut.stderr).contains("copy it again"));
}
