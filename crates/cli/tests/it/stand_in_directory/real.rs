//! Tests that real etcd and the stand-in respect each other's locks and keep each other's directories.

use std::fs;
use std::path::Path;

use reference::Etcd as Real;
use rustix::process::Signal;
use serde_json::Value;
use sim::rng::{Consumer, Stream};

use super::killed::{everything, write_randomly};
use super::{DATABASE, SEGMENT, contents, edit, keys, position, run, stop, with_size_limit};
use crate::real::{Server, has_programs};
use crate::stand_in::{Etcd, FLAGS, assert_verified, folder, outcome};

/// Runs a test with each real release, in a new folder.
fn with_each_release(name: &str, test: impl Fn(&Real, &Path)) {
    if !has_programs() {
        return;
    }
    for real in [Real::v3_4(), Real::v3_5()].into_iter().flatten() {
        let folder = folder(&format!("{name}-{}", real.version));
        test(&real, &folder);
    }
}

fn launch(real: &Real, folder: &Path) -> Server {
    Server::launch(real.program, &folder.join("data"), "n1", &["--snapshot-count=10"])
}

fn start(real: &Real, folder: &Path) -> Server {
    let mut server = launch(real, folder);
    server.wait();
    server
}

fn assert_count(server: &Server, count: usize) {
    assert_eq!(server.ctl(&["get", "", "--prefix"])["count"], count);
}

/// Lets real etcd create the directory, with the key `a`.
fn create(real: &Real, folder: &Path) {
    let server = start(real, folder);
    server.ctl(&["put", "a", "1"]);
    let (code, error) = outcome(folder, FLAGS);
    assert!(code == 1 && error.contains("another server is using the directory"), "{error}");
    server.stop();
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_etcd_that_waits_for_the_lock_continues_with_the_written_files() {
    with_each_release("real-waits", |real, folder| {
        create(real, folder);
        let mut count = 1;
        for nodes in [1, 3] {
            let mut etcd = Etcd::start(folder, &format!("{FLAGS} QUORARIUM_NODES={nodes}"));
            let mut waiting = launch(real, folder);
            waiting.wait_until_open(&folder.join(DATABASE));
            etcd.put(&format!("stand-in-{nodes}"));
            stop(&mut etcd);
            waiting.wait();
            // These puts make the server take a snapshot, after which it needs its database.
            for number in 0..15 {
                waiting.ctl(&["put", &format!("real-{nodes}-{number}"), "1"]);
            }
            waiting.stop();
            count += 16;
            let server = start(real, folder);
            assert_count(&server, count);
            server.stop();
            assert_verified(folder);
        }
    });
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn real_etcd_that_waits_in_a_new_directory_continues_after_sigkill() {
    with_each_release("real-killed", |real, folder| {
        for nodes in [1, 3] {
            let _ = fs::remove_dir_all(folder.join("data"));
            let flags =
                format!("{FLAGS} QUORARIUM_ETCD_VERSION={} QUORARIUM_NODES={nodes}", real.version);
            let mut etcd = Etcd::start(folder, &flags);
            let mut waiting = launch(real, folder);
            waiting.wait_until_open(&folder.join(DATABASE));
            write_randomly(&etcd, &mut Stream::new(nodes, Consumer::Release), 100);
            // The entries do not fit into the segment's 8 MB.
            for _ in 0..9 {
                etcd.put(&"x".repeat(1_000_000));
            }
            let (revision, pairs) = everything(&etcd);
            etcd.stop(Signal::KILL);
            waiting.wait();
            let read = waiting.ctl(&["get", "", "--prefix"]);
            assert_eq!(read["header"]["revision"].to_string(), revision.as_str().unwrap());
            let values = |pairs: &Value| -> Vec<_> {
                pairs
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|pair| (pair["key"].clone(), pair["value"].clone()))
                    .collect()
            };
            assert_eq!(values(&read["kvs"]), values(&pairs));
            waiting.ctl(&["put", "later", "1"]);
            waiting.stop();
            assert_verified(folder);
        }
    });
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_etcd_makes_the_same_copy_of_a_torn_segment() {
    with_each_release("real-torn", |real, folder| {
        create(real, folder);
        run(folder, "", &[&"x".repeat(2000), "later"]);
        let (segment, broken) = (folder.join(SEGMENT), folder.join(format!("{SEGMENT}.broken")));
        let torn = edit(&segment, |bytes| {
            let start = position(bytes, "xxxx").next_multiple_of(512);
            bytes[start..start + 512].fill(0);
        });
        fs::remove_file(folder.join(DATABASE)).unwrap();
        run(folder, "", &["b"]);
        assert!(fs::read(&broken).unwrap() == torn);
        assert_count(&start(real, folder), 2);

        fs::remove_dir_all(folder.join("data/member/snap")).unwrap();
        fs::remove_file(&broken).unwrap();
        fs::write(&segment, &torn).unwrap();
        assert_count(&start(real, folder), 1);
        assert!(fs::read(&broken).unwrap() == torn);
    });
}

/// A file size limit between the end of the WAL's data and its new length stops the write after its commit, when it
/// extends the segment.
#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_etcd_refuses_a_half_written_directory_and_the_stand_in_completes_it() {
    with_each_release("real-interrupted", |real, folder| {
        create(real, folder);
        edit(&folder.join(SEGMENT), |bytes| bytes.truncate(1 << 16));
        let output = with_size_limit(folder, 1024).env("QUORARIUM_NODES", "3").output().unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(1) && log.contains("to complete the write"), "{log}");
        let before = contents(folder);
        let log = launch(real, folder).failure();
        assert!(log.contains("invalid database"), "{log}");
        assert_eq!(contents(folder), before);
        assert_eq!(keys(folder), ["a"]);
        assert_count(&start(real, folder), 1);
    });
}
