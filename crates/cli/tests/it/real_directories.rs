//! Reads, verifies and repairs the directories in `tests/real-directories`. Real servers wrote
//! them, and their responses are the expected contents. No reference data or server is needed.

use std::fs::{self, File};
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};

use serde_json::{Deserializer, Value, json};

use crate::directories::{json, quorarium, scratch};

const SAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/real-directories");

#[test]
fn etcd_3_4_is_read_and_a_flipped_database_bit_is_repaired() {
    let (folder, contents) = unpack("etcd-3.4");
    check_etcd(&folder, &contents);
    assert!(flip_marker(&format!("{folder}/n1/member/snap/db")));
    check_etcd(&repair(&folder, &[]), &contents);
}

#[test]
fn a_killed_etcd_is_read_and_a_flipped_wal_bit_is_repaired() {
    let (folder, contents) = unpack("etcd-3.5-killed");
    check_etcd(&folder, &contents);
    assert!(flip_marker(&format!("{folder}/n1/member/wal/0000000000000000-0000000000000000.wal")));
    check_etcd(&repair(&folder, &[]), &contents);
}

#[test]
fn members_and_their_backup_are_read_and_a_truncated_database_is_rebuilt() {
    let (folder, contents) = unpack("etcd-3.5-cluster");
    for member in ["n1", "n2", "n3"] {
        check_etcd(&format!("{folder}/{member}"), &contents);
    }
    let backup = format!("{folder}/backup.db");
    check_etcd(&backup, &contents["backup"]);

    // Only the two meta pages remain.
    let database = File::options().write(true).open(format!("{folder}/n1/member/snap/db"));
    database.unwrap().set_len(2 * 4096).unwrap();
    check_etcd(&repair(&folder, &["--with", &backup]), &contents);
}

#[test]
fn zookeeper_is_read_and_flipped_log_and_snapshot_bits_are_repaired() {
    let (folder, contents) = unpack("zookeeper-3.8");
    check_zookeeper(&folder, &contents);
    // Every copy of the value is damaged, so only a checksum can restore it.
    for file in fs::read_dir(format!("{folder}/n1/version-2")).unwrap() {
        flip_marker(file.unwrap().path().to_str().unwrap());
    }
    check_zookeeper(&repair(&folder, &[]), &contents);
}

#[test]
fn a_repair_that_loses_data_writes_its_result_and_exits_with_1() {
    for (name, log_folder, state) in
        [("etcd-3.5-killed", "member/wal", "db"), ("zookeeper-3.8", "version-2", "snapshot.")]
    {
        let folder = scratch(&format!("lossy-{name}"));
        let input = unpack_in(&folder, name).join("n1");
        // Without the database or the snapshots, only the log has the damaged write.
        for subfolder in ["member/snap", log_folder] {
            for file in fs::read_dir(input.join(subfolder)).into_iter().flatten() {
                let file = file.unwrap();
                let file_name = file.file_name().into_string().unwrap();
                if file_name.starts_with(state) && file_name != "snapshot.0" {
                    fs::remove_file(file.path()).unwrap();
                } else {
                    change_marker(file.path().to_str().unwrap(), 0xff);
                }
            }
        }
        for (options, verdict) in [(&[][..], "Lost: "), (&["--json"], r#""status":"lost""#)] {
            let out = folder.join(format!("out-{}", options.len()));
            let out = out.to_str().unwrap();
            let repair = ["repair", input.to_str().unwrap(), "--out", out];
            let output = quorarium(&[&repair, options].concat());
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(report.contains(verdict), "{output:?}");
            assert_eq!(output.status.code(), Some(1), "{report}");
            assert_eq!(
                json(&quorarium(&["inspect", out, "--json"]))["kind"],
                name.split('-').next().unwrap()
            );
        }
    }
}

/// Returns the folder of a new copy of a sample, and the sample's contents.
fn unpack(name: &str) -> (String, Value) {
    let folder = unpack_in(&scratch(&format!("real-directories-{name}")), name);
    let contents = fs::read(format!("{SAMPLES}/{name}.json")).unwrap();
    (folder.display().to_string(), serde_json::from_slice(&contents).unwrap())
}

fn unpack_in(folder: &Path, name: &str) -> PathBuf {
    let archive = File::open(format!("{SAMPLES}/{name}.tar.gz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(archive)).unpack(folder).unwrap();
    folder.join(name)
}

/// Flips a bit in each copy of the value of `/marker`, and returns whether the file has a copy.
fn flip_marker(path: &str) -> bool {
    change_marker(path, 1)
}

/// Like [`flip_marker`], for any bits of the value's first byte.
fn change_marker(path: &str, bits: u8) -> bool {
    let mut file = File::options().read(true).write(true).open(path).unwrap();
    // The rest of a longer file is preallocated zeros.
    let mut original = Vec::new();
    (&file).take(128 * 1024).read_to_end(&mut original).unwrap();
    let mut damaged = original.clone();
    for (offset, byte) in damaged.iter_mut().enumerate() {
        if original[offset..].starts_with(b"damage here") {
            *byte ^= bits;
        }
    }
    file.rewind().unwrap();
    file.write_all(&damaged).unwrap();
    damaged != original
}

/// Checks that `verify` reports a problem in `n1`, and returns the path of a repaired copy.
fn repair(folder: &str, options: &[&str]) -> String {
    let damaged = format!("{folder}/n1");
    assert_eq!(quorarium(&["verify", &damaged]).status.code(), Some(1));
    let repaired = format!("{folder}/repaired");
    json(&quorarium(&[&["repair", &damaged, "--out", &repaired, "--json"], options].concat()));
    repaired
}

fn check_undamaged(path: &str) {
    let report = json(&quorarium(&["verify", path, "--json"]));
    assert_eq!(report["verdict"], "boots", "{path}");
    assert_eq!(report["damage"], json!([]), "{path}");
    assert_eq!(report["lost"], json!([]), "{path}");
}

fn check_etcd(path: &str, contents: &Value) {
    check_undamaged(path);
    let read = |command| json(&quorarium(&[command, path, "--json"]));
    assert_eq!(read("get")["kvs"], contents["kvs"], "{path}");
    assert_eq!(read("hashkv"), contents["hashkv"], "{path}");
    assert_eq!(read("inspect")["leases"], contents["leases"], "{path}");
}

fn check_zookeeper(path: &str, contents: &Value) {
    check_undamaged(path);
    let tree = quorarium(&["tree", path, "--json"]);
    assert!(tree.status.success(), "{tree:?}");
    let lines = Deserializer::from_slice(&tree.stdout).into_iter();
    let znodes: Value = lines.map(|znode| in_zkcli_format(&znode.unwrap())).collect();
    assert_eq!(znodes, contents["znodes"], "{path}");
}

fn in_zkcli_format(znode: &Value) -> Value {
    json!({
        "path": znode["path"],
        "data": znode["data"],
        "cZxid": znode["czxid"],
        "mZxid": znode["mzxid"],
        "pZxid": znode["pzxid"],
        "ctime": znode["ctime"].as_u64().unwrap() / 1000,
        "mtime": znode["mtime"].as_u64().unwrap() / 1000,
        "cversion": znode["cversion"],
        "dataVersion": znode["version"],
        "aclVersion": znode["aversion"],
        "ephemeralOwner": znode["ephemeral_owner"].as_str().unwrap_or("0x0"),
        "dataLength": znode["data_length"],
        "numChildren": znode["num_children"],
    })
}
