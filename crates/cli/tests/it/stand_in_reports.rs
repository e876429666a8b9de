//! Follows a test job from the stand-in's variables to `quorarium reports`.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::directories::quorarium;
use crate::stand_in::{Etcd, FLAGS, command, folder, outcome, try_post};
use crate::stand_in_flags::PREFACE;

fn start(folder: &Path, scene: &str) -> Etcd {
    let variables = "QUORARIUM_RECORD=runs/ QUORARIUM_NODES=1 QUORARIUM_CONTROL=0";
    let mut command = command(folder, &format!("{FLAGS} {variables}"));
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

fn wait_for_fault(etcd: &Etcd, folder: &Path) {
    wait_for(folder, "fault from");
    // The report is written before the port falls silent. A command is answered only after both.
    etcd.inject("clients");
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
    wait_for_fault(&etcd, &folder);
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

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;

fn connect(etcd: &Etcd, first: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(etcd.address()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    stream.write_all(first).unwrap();
    stream
}

/// Returns the two HTTP/2 frames of a put: its headers and its message.
fn grpc_put(key: [u8; 2]) -> [Vec<u8>; 2] {
    let frame = |kind, flags, payload: &[u8]| {
        [&[0, 0, u8::try_from(payload.len()).unwrap(), kind, flags, 0, 0, 0, 1], payload].concat()
    };
    let headers =
        b"\x83\x86\x01\x09localhost\x04\x14/etcdserverpb.KV/Put\x0f\x10\x10application/grpc";
    [frame(HEADERS, 4, headers), frame(DATA, 1, &[0, 0, 0, 0, 4, 10, 2, key[0], key[1]])]
}

fn read_until_frame(stream: &mut TcpStream, kind: u8) {
    let mut head = [u8::MAX; 9];
    while head[3] != kind {
        stream.read_exact(&mut head).unwrap();
        stream.read_exact(&mut vec![0; head[2].into()]).unwrap();
    }
}

const GATEWAY_PUT: &str =
    "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 14\r\n\r\n";

#[test]
#[ignore = "long tier: waits 2 s"]
fn reports_name_a_request_whose_handshake_or_message_a_stall_has_held() {
    let folder = folder("reports-interrupted");
    let mut etcd = start(&folder, "stall key=a for=2s");
    let [headers, message] = grpc_put(*b"a2");
    let mut gateway = connect(&etcd, GATEWAY_PUT.as_bytes());
    let mut grpc = connect(&etcd, &[PREFACE, &headers].concat());
    let mut new = connect(&etcd, b"");
    etcd.put("a");
    wait_for_fault(&etcd, &folder);
    gateway.write_all(br#"{"key":"YTE="}"#).unwrap();
    grpc.write_all(&message).unwrap();
    new.write_all(PREFACE).unwrap();
    read_until_frame(&mut new, SETTINGS);
    // Without this, the server can find the request in the same read as the preface.
    std::thread::sleep(Duration::from_millis(20));
    new.write_all(&grpc_put(*b"a3").concat()).unwrap();
    read_until_frame(&mut new, DATA);
    wait_for(&folder, "Z to 2");
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);
    let text = reports(&folder).1;
    for key in ["a1", "a2", "a3"] {
        assert!(text.contains(&format!("Z put {key}: succeeded after up to ")), "{text}");
    }
}

/// The report and the recording count such a response as delivered.
#[test]
#[ignore = "long tier: waits 3 s"]
fn stall_does_not_hold_a_response_that_was_sent_just_before_it() {
    let folder = folder("reports-sent");
    fs::write(folder.join("slow.scn"), "cluster etcd nodes=1 latency=200ms\n").unwrap();
    let mut command =
        command(&folder, &format!("{FLAGS} QUORARIUM_SCENARIO=slow.scn QUORARIUM_RECORD=run.scn"));
    let etcd = Etcd::spawn(command.env("QUORARIUM_SCENE", "stall key=a after=2s for=60s"));
    etcd.put("a");
    let mut gateway = connect(&etcd, format!(r#"{GATEWAY_PUT}{{"key":"YTE="}}"#).as_bytes());
    let mut grpc = connect(&etcd, &[PREFACE, &grpc_put(*b"a2").concat()].concat());
    let deadline = Instant::now() + Duration::from_secs(20);
    while fs::read_to_string(folder.join("run.scn")).unwrap().matches(" put a").count() < 3 {
        assert!(Instant::now() < deadline, "the puts did not arrive");
        std::thread::sleep(Duration::from_millis(5));
    }
    // The responses and the stall are then due in the same turn.
    etcd.suspend(Duration::from_millis(2_100));
    read_until_frame(&mut grpc, DATA);
    let mut status = [0; 12];
    gateway.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 200");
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
    wait_for_fault(&etcd, &folder);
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
    assert_eq!(etcd.post("maintenance/status", &json!({}))["version"], "3.5.37");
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
