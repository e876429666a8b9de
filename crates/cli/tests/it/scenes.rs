//! Tests the options of `quorarium serve` for scenes: the exit code, the JSON report and scenario files.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::real::{ours, quorarium, scratch};
use crate::running::{Running, write};

/// Opens a watch through the gateway, and returns its connection once the server has created the watch.
fn watch(port: u16) -> TcpStream {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    let body = r#"{"create_request":{"key":"YQ=="}}"#;
    let head =
        format!("POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}", body.len());
    write!(stream, "{head}\r\n\r\n{body}").unwrap();
    let (mut response, mut byte) = (Vec::new(), [0]);
    while !response.ends_with(b"created") {
        stream.read_exact(&mut byte).unwrap();
        response.extend(byte);
    }
    stream
}

#[test]
fn a_handled_scene_passes_the_check_and_its_recording_replays() {
    let folder = scratch("scene-handled");
    let options = "--speed 100 --check-scenes --report report.json --record run.scn";
    let mut serve = Running::serve(&folder, options);
    let _watch = watch(serve.port);
    assert_eq!(serve.run_do(&["scene", "stall", "key=a", "for=1s"]).stdout, b"stall: started\n");
    let live: Value = serde_json::from_slice(&serve.run_do(&["report", "--json"]).stdout).unwrap();
    let findings = ["was active during 1 of 1 stall", "was seen working again after 1 of them"];
    let times = &live["scenes"][0]["fault_times"];
    assert!(times[0]["start"].as_str().unwrap() < times[0]["end"].as_str().unwrap(), "{times}");
    let scene = json!({
        "name": "stall", "key": "a", "verdict": "handled", "faults": 1, "findings": findings, "reason": null,
        "fault_times": [times[0]], "requests": [], "more_requests": 0, "more_held": 0,
    });
    assert_eq!(live, json!({ "verdict": "handled", "scenes": [scene] }));
    let ended = serve.end(Signal::TERM);
    assert_eq!(ended.code, Some(0), "{}", ended.error);
    let file = fs::read(folder.join("report.json")).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&file).unwrap(), live);
    let again = ours(&["run", folder.join("run.scn").to_str().unwrap(), "--json"]);
    assert!(ended.output.contains(again["fingerprint"].as_str().unwrap()), "{}", ended.output);
}

#[test]
fn a_scene_that_was_never_exercised_fails_only_the_check() {
    let folder = scratch("scene-idle");
    write(&folder, "five.scn", "cluster etcd nodes=5");
    for (options, code) in [
        ("five.scn --scene stale-read", 0),
        ("--scene 'stall after=1h' --check-scenes", 1),
        ("--check-scenes", 1),
    ] {
        let ended = Running::serve(&folder, options).end(Signal::TERM);
        assert_eq!(ended.code, Some(code), "{options}");
        assert_eq!(ended.output.contains("verdict: never exercised"), options != "--check-scenes");
    }
}

#[test]
fn a_scene_that_cannot_run_is_a_usage_error() {
    let one = write(&scratch("scene-usage"), "one.scn", "cluster etcd nodes=1");
    for (options, problem) in [
        (&["--scene", "leader-change", "--nodes", "1"][..], "expected 2 or more for the scene"),
        (&["--scene", "leader-change", &one], "needs 2 or more servers"),
        (&["--scene", "stall for=3"], "invalid time `3` for for="),
        (&["--report", &one], "the file is not empty"),
    ] {
        let output = quorarium(&[&["serve", "--port", "0"], options].concat());
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(2) && error.contains(problem), "{error}");
    }
}
