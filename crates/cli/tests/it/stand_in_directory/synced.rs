//! Runs the stand-in under `strace`, to test that a power failure of the host cannot lose an acknowledged write.

use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;

use super::stop;
use crate::stand_in::{Etcd, FLAGS, folder, try_post};

const SYSTEM_CALLS: &str = "trace=/^(p?write.*|send.*|f(data)?sync)$";

/// Starts a stand-in with fsyncs in a new folder, unless strace is missing.
fn traced(name: &str, strace_options: &[&str], flags: &str) -> Option<(PathBuf, Etcd)> {
    if !reference::program("strace", Command::new("strace").arg("-V"), "version") {
        return None;
    }
    let folder = folder(name).canonicalize().unwrap();
    // With `-D`, the stand-in is the child process, and gets the signals.
    let mut command = Command::new("strace");
    command.args(["-D", "-f", "-y", "--seccomp-bpf", "-e", SYSTEM_CALLS, "-o", "trace"]);
    command.args(strace_options).arg("./etcd").current_dir(&folder);
    command.args(FLAGS.split_whitespace().filter(|flag| !flag.contains("no-fsync")));
    let etcd = Etcd::spawn(command.args(flags.split_whitespace()));
    Some((folder, etcd))
}

/// Returns a letter for each call after the startup: `w` writes to the WAL, `s` syncs it, and `r` is a response.
fn calls(folder: &Path) -> String {
    let trace = fs::read_to_string(folder.join("trace")).unwrap();
    let letter = |line: &str| match (line.contains(".wal>"), line.contains("sync(")) {
        (true, true) => Some('s'),
        (true, false) => Some('w'),
        (false, _) => line.contains("HTTP/1.1 200").then_some('r'),
    };
    let letters: String = trace.lines().filter_map(letter).collect();
    // The first response is to a read, and marks the end of the startup.
    letters[letters.find('r').unwrap() + 1..=letters.rfind('r').unwrap()].to_owned()
}

#[test]
#[ignore = "long tier: needs strace"]
fn the_wal_is_synced_before_a_response_unless_fsync_is_off() {
    for (flags, expected) in [("", "wsr"), ("--unsafe-no-fsync", "wr")] {
        let Some((folder, mut etcd)) = traced("synced-order", &[], flags) else { return };
        etcd.keys();
        for key in ["a", "b", "c"] {
            etcd.put(key);
        }
        etcd.keys();
        stop(&mut etcd);
        assert_eq!(calls(&folder), expected.repeat(3) + "r", "{flags}");
    }
}

#[test]
#[ignore = "long tier: needs strace"]
fn each_new_folder_is_synced_in_its_parent() {
    let Some((folder, mut etcd)) = traced("synced-folders", &[], "--data-dir=new/data") else {
        return;
    };
    stop(&mut etcd);
    let trace = fs::read_to_string(folder.join("trace")).unwrap();
    for parent in ["", "/new", "/new/data", "/new/data/member", "/new/data/member/wal"] {
        let path = format!("<{}{parent}>", folder.display());
        assert!(
            trace.lines().any(|line| line.contains("fsync(") && line.contains(&path)),
            "{path}"
        );
    }
}

#[test]
#[ignore = "long tier: needs strace"]
fn concurrent_writes_share_an_fsync() {
    let slow_disk = ["-e", "inject=fdatasync:delay_exit=50ms"];
    let Some((folder, mut etcd)) = traced("synced-shared", &slow_disk, "") else { return };
    etcd.keys();
    std::thread::scope(|scope| {
        for client in 0..20 {
            let etcd = &etcd;
            scope.spawn(move || (0..5).for_each(|_| drop(etcd.put(&format!("key-{client}")))));
        }
    });
    stop(&mut etcd);
    let calls = calls(&folder);
    assert_eq!(calls.matches('r').count(), 100, "{calls}");
    assert!((5..=33).contains(&calls.matches('s').count()), "{calls}");
}

#[test]
#[ignore = "long tier: needs strace"]
fn a_read_does_not_show_a_write_before_its_fsync() {
    let slow_disk = ["-e", "inject=fdatasync:delay_enter=700ms"];
    let Some((_, etcd)) = traced("synced-read", &slow_disk, "") else { return };
    let begun = Instant::now();
    std::thread::scope(|scope| {
        scope.spawn(|| etcd.put("a"));
        while etcd.keys().is_empty() {}
        assert!(begun.elapsed() >= Duration::from_millis(700), "{:?}", begun.elapsed());
    });
}

#[test]
#[ignore = "long tier: needs strace"]
fn a_failed_fsync_ends_the_process_without_a_response() {
    let segment = folder("synced-failure").canonicalize().unwrap().join(super::SEGMENT);
    let broken_disk = ["-P", segment.to_str().unwrap(), "-e", "inject=fdatasync:error=EIO"];
    let Some((_, mut etcd)) = traced("synced-failure", &broken_disk, "") else { return };
    let connection = TcpStream::connect(etcd.address()).unwrap();
    assert_eq!(try_post(connection, "kv/put", &json!({ "key": "YQ==" })), None);
    assert_eq!(etcd.wait().code(), Some(1));
    assert!(etcd.logged("--data-dir", "msg").contains("Input/output error"), "{:?}", etcd.log);
}
