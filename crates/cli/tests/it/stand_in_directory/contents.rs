//! Tests that a directory keeps its damaged data, its release and its member.

use std::fs;
use std::path::{Path, PathBuf};

use rustix::process::Signal;
use serde_json::{Value, json};

use super::{
    DATABASE, SEGMENT, assert_refused, contents, edit, keys, position, run, stop, with_data,
};
use crate::real::ours;
use crate::stand_in::{Etcd, FLAGS, assert_verified, folder};

/// Short timeouts shorten the virtual time in which servers join.
const THREE: &str = "QUORARIUM_NODES=3 --heartbeat-interval 10 --election-timeout 100";

fn inspect(folder: &Path) -> Value {
    ours(&["inspect", folder.join("data").to_str().unwrap(), "--json"])
}

/// Returns a directory without a database, whose WAL has the key `a`, a long record, and the key `later`.
fn with_long_record(name: &str) -> PathBuf {
    let folder = folder(name);
    run(&folder, "", &["a", &"x".repeat(2000), "later"]);
    fs::remove_file(folder.join(DATABASE)).unwrap();
    folder
}

/// Zeroes a sector of the long record.
fn tear(segment: &mut [u8]) {
    let start = position(segment, "xxxx").next_multiple_of(512);
    segment[start..start + 512].fill(0);
}

/// Replaces text in the first pages, which hold all the data of a small database.
fn replace_in_database(folder: &Path, old: &str, new: &str) {
    edit(&folder.join(DATABASE), |bytes| {
        for at in 0..bytes.len().min(1 << 16) {
            if bytes[at..].starts_with(old.as_bytes()) {
                bytes[at..at + new.len()].copy_from_slice(new.as_bytes());
            }
        }
    });
}

#[test]
fn a_torn_segment_is_copied_once_and_an_earlier_copy_stays() {
    let folder = with_long_record("torn");
    let torn = edit(&folder.join(SEGMENT), |bytes| tear(bytes));
    let mut etcd = Etcd::start(&folder, FLAGS);
    assert_eq!(etcd.keys(), ["a"]);
    assert_eq!(etcd.logged("repaired WAL", "broken-path"), format!("{SEGMENT}.broken"));
    etcd.stop(Signal::KILL);
    // As if the process had been killed right after the copy.
    fs::write(folder.join(SEGMENT), &torn).unwrap();
    fs::remove_file(folder.join(DATABASE)).unwrap();
    let etcd = run(&folder, "", &[&"x".repeat(2000)]);
    assert_eq!(etcd.logged("repaired WAL", "broken-path"), format!("{SEGMENT}.broken"));
    assert_verified(&folder);

    fs::remove_file(folder.join(DATABASE)).unwrap();
    let second = edit(&folder.join(SEGMENT), |bytes| tear(bytes));
    run(&folder, "", &[]);
    assert!(fs::read(folder.join(format!("{SEGMENT}.broken"))).unwrap() == torn);
    assert!(fs::read(folder.join(format!("{SEGMENT}.broken.1"))).unwrap() == second);
    let etcd = run(&folder, "", &[]);
    assert!(etcd.log.iter().all(|line| line["msg"] != "repaired WAL"), "{:?}", etcd.log);
}

#[test]
fn the_records_after_a_zeroed_length_are_copied() {
    let folder = with_long_record("zeroed-length");
    let damaged = edit(&folder.join(SEGMENT), |bytes| {
        // Follow the frames to the one with the long record. The top byte of a length field has the padding.
        let (long, mut frame, mut next) = (position(bytes, "xxxx"), 0, 0);
        while next < long {
            frame = next;
            let len = u16::from_le_bytes([bytes[frame], bytes[frame + 1]]);
            next += 8 + usize::from(len).next_multiple_of(8);
        }
        bytes[frame..frame + 8].fill(0);
    });
    run(&folder, "", &[]).logged("repaired WAL", "error");
    assert!(fs::read(folder.join(format!("{SEGMENT}.broken"))).unwrap() == damaged);
    assert_eq!(keys(&folder), ["a"]);
}

#[test]
fn a_torn_tail_is_copied_with_several_servers() {
    let folder = with_data("torn-three", "");
    let torn = edit(&folder.join(SEGMENT), |bytes| {
        let end = bytes[..1 << 16].iter().rposition(|byte| *byte != 0).unwrap();
        bytes[(end + 1).next_multiple_of(8)] = 64;
    });
    run(&folder, THREE, &["b"]);
    assert!(fs::read(folder.join(format!("{SEGMENT}.broken"))).unwrap() == torn);
    assert_eq!(keys(&folder), ["a", "b"]);
}

#[test]
fn an_unreadable_snapshot_is_copied() {
    let folder = with_data("broken-snapshot", "");
    let name = "data/member/snap/0000000000000002-0000000000000003.snap";
    fs::write(folder.join(name), "damaged").unwrap();
    let etcd = run(&folder, "", &[]);
    assert_eq!(etcd.logged("failed to read a snap file", "path"), name);
    assert_eq!(fs::read(folder.join(format!("{name}.broken"))).unwrap(), b"damaged");
    assert!(!folder.join(name).exists());
}

#[test]
fn several_servers_refuse_damage_that_their_export_would_hide() {
    let folder = folder("damaged-value");
    run(&folder, "", &["original"]);
    replace_in_database(&folder, "original", "Original");
    assert_refused(&folder, THREE, "member/snap/db is damaged");
}

#[test]
fn a_directory_keeps_its_release_until_a_variable_names_another() {
    for (old, kept, words) in [("3.5.30", "3.5.37", ""), ("3.4.23", "3.4.45", THREE)] {
        let folder =
            with_data(&format!("release-{old}"), &format!("{words} QUORARIUM_ETCD_VERSION={old}"));
        let versions = inspect(&folder)["versions"].take();
        let mut etcd = Etcd::start(&folder, &format!("{FLAGS} {words}"));
        assert_eq!(etcd.post("maintenance/status", &json!({}))["version"], kept);
        stop(&mut etcd);
        assert!(!json!(etcd.log).to_string().contains("its release"), "{:?}", etcd.log);
        assert_eq!(inspect(&folder)["versions"], versions);

        let etcd = run(&folder, "QUORARIUM_ETCD_VERSION=3.6.18", &[]);
        let line = format!("upgrading the data directory from etcd {} to 3.6.18", &old[..3]);
        assert_eq!(etcd.logged(&line, "level"), "warn");
        assert_refused(&folder, &format!("QUORARIUM_ETCD_VERSION={old}"), "invalid downgrade");
    }
}

#[test]
fn a_directory_of_a_newer_release_is_refused() {
    let folder = with_data("release-3.8", "");
    replace_in_database(&folder, "3.6.0", "3.8.0");
    assert_refused(&folder, "", "is from etcd 3.8");
    assert_refused(&folder, "QUORARIUM_ETCD_VERSION=3.6.18", "is from etcd 3.8");
}

#[test]
fn a_directory_keeps_its_member_after_a_leader_change() {
    let folder = with_data("member", "");
    let before = inspect(&folder);
    let mut etcd = Etcd::start(&folder, &format!("{FLAGS} {THREE} QUORARIUM_CONTROL=0"));
    etcd.inject("move-leader n2");
    etcd.put("b");
    stop(&mut etcd);
    assert_eq!(etcd.logged("with several servers", "level"), "warn");
    let after = inspect(&folder);
    assert_eq!(
        [&after["member_id"], &after["cluster_id"]],
        [&before["member_id"], &before["cluster_id"]]
    );
    assert_eq!(keys(&folder), ["a", "b"]);
}

#[test]
fn snapshots_are_purged_only_beyond_the_limit_of_the_flag() {
    let folder = folder("purge");
    let snapshots = || {
        let files = contents(&folder).into_iter();
        files.filter(|(path, _)| path.extension().is_some_and(|it| it == "snap")).count()
    };
    run(&folder, "--snapshot-count 1", &["k"; 20]);
    let count = snapshots();
    assert!(count > 6, "{count}");
    for (words, expected) in [("--max-snapshots 0", count), ("--max-snapshots 6", 6), ("", 5)] {
        run(&folder, words, &[]);
        assert_eq!(snapshots(), expected, "{words}");
    }
}

#[test]
fn a_failed_start_changes_nothing() {
    let folder = with_long_record("failed-start");
    edit(&folder.join(SEGMENT), |bytes| tear(bytes));
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("--listen-client-urls http://{}", taken.local_addr().unwrap());
    assert_refused(&folder, &url, "cannot listen on");

    // This is the directory of a server with `--wal-dir`.
    run(&folder, "", &[]);
    fs::rename(folder.join("data/member/wal"), folder.join("wal")).unwrap();
    assert_refused(&folder, "", "member has no WAL");
    std::os::unix::fs::symlink("unmounted", folder.join("data/member/wal")).unwrap();
    assert_refused(&folder, "", "member/wal: the target of this symbolic link is missing");

    fs::remove_dir_all(folder.join("data/member")).unwrap();
    assert_refused(&folder, &url, "cannot listen on");
}

#[reference::test]
fn v2_keys_are_kept_if_a_snapshot_has_them_and_refused_if_only_the_wal_has() {
    let Some(reports) = reference::data("reports2") else { return };
    let unpacked = |name| {
        let folder = folder(name);
        let archive =
            fs::File::open(reports.join("keys-of-api2-advice-in-a-circle.tar.gz")).unwrap();
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(archive));
        archive.unpack(folder.join("data")).unwrap();
        folder
    };
    let kept = unpacked("v2-snapshot");
    run(&kept, "--snapshot-count 2", &["a", "b", "c", "d"]);
    let inspection = ours(&["inspect", kept.join("data").to_str().unwrap(), "--json"]);
    assert_eq!(inspection["v2_keys"][0], "/app/color");

    let logged = unpacked("v2-wal");
    for index in ["6", "c"] {
        let name = format!("data/member/snap/0000000000000002-000000000000000{index}.snap");
        fs::remove_file(logged.join(name)).unwrap();
    }
    assert_refused(&logged, "", "the WAL has writes to v2 keys");
}
