//! Follows a test job from the stand-in's variables to `quorarium reports`.

use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::directories::quorarium;
use crate::stand_in::{Etcd, FLAGS, command, folder, outcome, try_post};

fn start(folder: &Path, scene: &str) -> Etcd {
    let mut command = command(folder, &format!("{FLAGS} QUORARIUM_RECORD=runs/ QUORARIUM_NODES=1"));
    Etcd::spawn(command.env("QUORARIUM_SCENE", scene))
}

fn reports(folder: &Path) -> (i32, String) {
    let output = quorarium(&["reports", folder.join("runs").to_str().unwrap()]);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

/// Replays the only recording.
fn replay(folder: &Path, options: &[&str]) -> String {
    let mut paths = fs::read_dir(folder.join("runs")).unwrap().map(|entry| entry.unwrap().path());
    let path = paths.find(|path| path.extension().is_some_and(|it| it == "scn")).unwrap();
    String::from_utf8(quorarium(&[&["run", path.to_str().unwrap()], options].concat()).stdout)
        .unwrap()
}

fn wait_for(folder: &Path, wanted: &str) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while !reports(folder).1.contains(wanted) {
        assert!(Instant::now() < deadline, "{}", reports(folder).1);
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn reports_name_a_lost_response_after_sigkill() {
    let folder = folder("reports-killed");
    let mut etcd = start(&folder, "unknown-outcome key=a");
    let stream = TcpStream::connect(etcd.address()).unwrap();
    assert_eq!(try_post(stream, "kv/put", &json!({ "key": "YQ==", "value": "c2VjcmV0" })), None);
    etcd.stop(Signal::KILL);
    let (code, text) = reports(&folder);
    assert!(text.contains("Z put a: succeeded, but its response was lost\n"), "{text}");
    assert!(code == 1 && text.contains("failed: a fault hit a request, but no client"), "{text}");
    assert!(!text.contains("secret"), "{text}");

    let replayed = replay(&folder, &[]);
    assert!(
        replayed.contains("put a secret\n            OK\n            ✗ the client did not get"),
        "{replayed}"
    );
    let json: Value = serde_json::from_str(&replay(&folder, &["--json"])).unwrap();
    assert_eq!(json["answers"][0]["response_lost"], true);
    let lost = &json["incidents"][0];
    assert_eq!((&lost["kind"], &lost["text"]), (&json!("response_lost"), &json!("put a secret")));
    // The report has the host's time, and the replay computes it.
    let minute = &lost["time"].as_str().unwrap()[..13];
    assert!(text.contains(minute), "{minute}: {text}");
    assert_eq!(json["incidents"][1]["text"], "kill n1");
}

#[test]
fn reports_of_a_replay_do_not_claim_an_effect_for_a_lost_read_or_error() {
    let folder = folder("reports-lost-read");
    let recording = "cluster etcd nodes=1\n1s client 1 on n1 get a\n1.1s client 1 lost 1\n\
        2s client 1 on n1 get a --rev=99\n2.1s client 1 lost 2\n";
    fs::create_dir(folder.join("runs")).unwrap();
    fs::write(folder.join("runs/lost.scn"), recording).unwrap();
    let replayed = replay(&folder, &[]);
    assert!(replayed.contains("get a: succeeded, but its response was lost\n"), "{replayed}");
    assert!(replayed.contains("99 a: failed, and its response was lost ("), "{replayed}");
}

#[test]
fn reports_and_the_replay_name_a_request_that_a_stall_has_held() {
    let folder = folder("reports-held");
    let mut etcd = start(&folder, "stall key=a for=2s");
    let (open_before, idle) =
        (TcpStream::connect(etcd.address()).unwrap(), TcpStream::connect(etcd.address()).unwrap());
    etcd.put("a");
    wait_for(&folder, "fault from");
    let binary = json!({ "key": "YTE=", "value": "azhzAP8=" });
    std::thread::scope(|scope| {
        scope.spawn(|| try_post(open_before, "kv/put", &binary).unwrap());
        etcd.put("a2");
    });
    wait_for(&folder, "Z to 2");
    try_post(idle, "kv/put", &json!({ "key": "YTM=" })).unwrap();
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);
    let (text, replayed) = (reports(&folder).1, replay(&folder, &[]));
    for (reported, listed) in [("put a1", "put a1 (5 bytes)"), ("put a2", "put a2 ''")] {
        assert!(text.contains(&format!("Z {reported}: succeeded after up to ")), "{text}");
        assert!(replayed.contains(&format!(" {listed}: succeeded after up to ")), "{replayed}");
    }
    assert!(
        !text.contains("a3") && replayed.matches("a fault held").count() == 2,
        "{text}{replayed}"
    );
    assert!(!replayed.contains("call KV/Put"), "{replayed}");
}

#[test]
fn replay_tells_whether_a_write_with_an_unknown_outcome_took_effect() {
    let folder = folder("reports-unknown");
    fs::create_dir(folder.join("runs")).unwrap();
    let lines = "1s client 1 on n1 timeout=4ms put a 1\n2s pause all\n3s client 1 on n1 timeout=1s put b 1\n";
    fs::write(folder.join("runs/a.scn"), format!("cluster etcd nodes=3\n{lines}")).unwrap();
    let text = replay(&folder, &[]);
    assert!(text.contains("put a 1: failed for the client, but took effect ("), "{text}");
    assert!(text.contains("put b 1: has an unknown outcome after up to 1s ("), "{text}");
}

#[test]
#[ignore = "long tier: waits 2 s"]
fn reports_count_a_client_that_gives_up_during_a_stall() {
    let folder = folder("reports-stall");
    let mut etcd = start(&folder, "stall key=a for=2s");
    etcd.put("a");
    wait_for(&folder, "fault from");
    drop(TcpStream::connect(etcd.address()).unwrap());
    wait_for(&folder, "Z connect: failed (the client gave up");
    wait_for(&folder, "Z to 2");
    etcd.put("after");
    etcd.stop(Signal::TERM);
    let (code, text) = reports(&folder);
    assert!(code == 0 && text.contains("never exercised: 0\npassed: "), "{text}");
}

#[test]
fn reports_fail_after_a_startup_error_or_without_a_scene() {
    let folder = folder("reports-startup");
    let flags = format!("{FLAGS} QUORARIUM_RECORD=runs/");
    let typo = format!("{flags} QUORARIUM_SCENES=stall QUORARIUM_ETCD_VERSION=v3.5");
    let mut etcd = Etcd::start(&folder, &typo);
    etcd.logged("unrecognized environment variable QUORARIUM_SCENES", "msg");
    assert_eq!(etcd.post("maintenance/status", &json!({}))["version"], "3.5.33");
    etcd.stop(Signal::TERM);
    let (code, text) = reports(&folder);
    assert!(code == 1 && text.contains("failed: there is no report"), "{text}");
    assert_eq!(outcome(&folder, &format!("{flags} QUORARIUM_SCENE=stal")).0, 1);
    assert_eq!(outcome(&folder, &format!("{flags} --no-such-flag")).0, 2);
    let (code, text) = reports(&folder);
    assert!(code == 1 && text.contains("unknown scene `stal`"), "{text}");
    assert!(text.contains("no-such-flag"), "{text}");
}

#[test]
fn reports_read_the_released_format_and_refuse_other_json() {
    let folder = folder("reports-formats");
    fs::create_dir(folder.join("runs")).unwrap();
    let write = |name: &str, verdict: &str| {
        let scene = json!({
            "name": "stall", "key": null, "verdict": verdict, "faults": 1, "findings": ["a\u{1b}[2J"], "reason": null,
        });
        let report = json!({ "verdict": verdict, "scenes": [scene] });
        fs::write(folder.join("runs").join(name), report.to_string()).unwrap();
        reports(&folder)
    };
    let (code, text) = write("1.json", "never_exercised");
    assert!(code == 1 && text.contains("failed: no fault was exercised"), "{text}");
    let (code, text) = write("2.json", "handled");
    assert!(code == 0 && !text.contains('\u{1b}'), "{text}");
    assert!(write("3.json", "not_handled").1.ends_with("failed: a fault was not handled\n"));
    let (code, text) = write("4.json", "other");
    assert!(code == 2 && text.contains("4.json: not the report of a scene"), "{text}");
}

#[test]
fn reports_never_replace_a_file_that_existed() {
    let folder = folder("reports-existing");
    fs::write(folder.join("run.scn.json"), "mine").unwrap();
    let variables = "QUORARIUM_RECORD=run.scn QUORARIUM_NODES=1 QUORARIUM_SCENE=stall";
    let mut etcd = Etcd::start(&folder, &format!("{FLAGS} {variables}"));
    etcd.stop(Signal::TERM);
    etcd.logged("cannot write run.scn.json", "msg");
    assert_eq!(fs::read_to_string(folder.join("run.scn.json")).unwrap(), "mine");
    let names = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
    assert_eq!(names.filter(|path| path.extension().is_some_and(|it| it == "new")).count(), 0);
}
