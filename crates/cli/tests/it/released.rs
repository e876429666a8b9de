//! Tests that the CLI still reproduces the output and recordings of an earlier release. The samples are reference data.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::directories::{json, quorarium, scratch};

/// `crates/sim/tests/determinism.rs` checks this table against a run of each scenario.
const FINGERPRINTS: &str = include_str!("../../../sim/tests/fingerprints.txt");

/// Released scenarios whose run was wrong, with the fingerprint that they have now.
const CORRECTED: [(&str, &str); 1] = [
    // The removed leader designated the highest id. A real leader designates the lowest.
    ("ensemble-reconfig.scn", "f50c4b1dce30facc"),
];

const RECORDINGS: [&str; 2] = ["etcd-recording.scn", "zookeeper-recording.scn"];

/// For each list of keys in `expected.json`, commands that together print all of them. `@` starts a path in the
/// reference data, and `OUT` is a new folder.
const COMMANDS: [(&str, &[&str]); 13] = [
    (
        "inspect etcd",
        &["inspect @corpus/etcd/A1_single.tar.gz", "inspect @corpus/etcd/B1_lowsnap.tar.gz"],
    ),
    ("verify etcd", &["verify @corpus/etcd/E01_wal_bitflip_mid.tar.gz"]),
    ("get etcd", &["get @corpus/etcd/A1_single.tar.gz --prefix "]),
    ("hashkv", &["hashkv @corpus/etcd/A1_single.tar.gz"]),
    ("log etcd", &["log @corpus/etcd/A1_single.tar.gz"]),
    ("repair etcd", &["repair @corpus/etcd/E01_wal_bitflip_mid.tar.gz --out OUT"]),
    (
        "inspect zk",
        &[
            "inspect @corpus/zookeeper/d01-basic-3.8/data.tar.gz",
            "inspect @corpus/zookeeper/d20-ens-3.8-failover/data-1.tar.gz",
        ],
    ),
    ("verify zk", &["verify @corpus/zookeeper/d01-basic-3.8/data.tar.gz"]),
    ("tree", &["tree @corpus/zookeeper/d01-basic-3.8/data.tar.gz"]),
    ("log zk", &["log @corpus/zookeeper/d01-basic-3.8/data.tar.gz"]),
    (
        "diff zk",
        &[
            "diff @corpus/zookeeper/d01-basic-3.8/data.tar.gz @corpus/zookeeper/d05-basic-3.9/data.tar.gz",
        ],
    ),
    ("run", &["run @releases/20486b24/etcd-recording.scn"]),
    ("bugs", &["bugs"]),
];

/// Returns the release's folder and its `expected.json`.
fn release() -> Option<(PathBuf, Value)> {
    let folder = reference::data("releases/20486b24")?;
    let expected = fs::read(folder.join("expected.json")).unwrap();
    Some((folder, serde_json::from_slice(&expected).unwrap()))
}

fn fingerprint(scenario: &Path) -> Value {
    json(&quorarium(&["run", scenario.to_str().unwrap(), "--json"]))["fingerprint"].take()
}

#[test]
fn the_released_scenarios_keep_their_fingerprints() {
    let Some((_, expected)) = release() else { return };
    let mut compared = 0;
    for (file, released) in expected["fingerprints"].as_object().unwrap() {
        let Some(name) = file.strip_prefix("www/scenarios/") else { continue };
        let start = name.replace(".scn", " ");
        let line = FINGERPRINTS.lines().find(|line| line.starts_with(&start));
        let corrected = CORRECTED.iter().find(|(one, _)| *one == name).map(|(_, now)| *now);
        let wanted = corrected.or(released.as_str());
        assert_eq!(line.and_then(|line| line.rsplit(' ').next()), wanted, "{file}");
        compared += 1;
    }
    assert_eq!(compared, 55);
}

#[test]
fn the_released_recordings_and_their_links_replay() {
    let Some((folder, expected)) = release() else { return };
    for name in RECORDINGS {
        assert_eq!(fingerprint(&folder.join(name)), expected["fingerprints"][name], "{name}");
        let opened = quorarium(&["open", expected["links"][name].as_str().unwrap()]);
        assert!(opened.status.success(), "{}", String::from_utf8_lossy(&opened.stderr));
        let scenario = scratch("released-link").join(name);
        fs::write(&scenario, opened.stdout).unwrap();
        let link = format!("link of {name}");
        assert_eq!(fingerprint(&scenario), expected["fingerprints"][&link], "{link}");
    }
}

#[test]
fn every_released_json_key_is_still_printed() {
    let Some((folder, expected)) = release() else { return };
    let Some(_) = reference::data("corpus") else { return };
    let mut changed = Vec::new();
    for (name, released) in expected["keys"].as_object().unwrap() {
        let (_, commands) = COMMANDS.iter().find(|(one, _)| one == name).expect(name);
        let mut keys = BTreeSet::new();
        for command in *commands {
            add_keys("", &documents(command, &folder.join("../..")), &mut keys);
        }
        let released = released.as_array().unwrap().iter().map(|key| key.as_str().unwrap());
        let gone: Vec<&str> = released.filter(|key| !keys.contains(*key)).collect();
        if !gone.is_empty() {
            changed.push(format!("{name} no longer prints {gone:?}"));
        }
    }
    assert!(changed.is_empty(), "{changed:#?}");
}

/// Runs a line of [`COMMANDS`] with `--json`, and returns the documents that it prints as an array.
fn documents(command: &str, data: &Path) -> Value {
    let words = command.split(' ').map(|word| match word.strip_prefix('@') {
        Some(path) => data.join(path).display().to_string(),
        None if word == "OUT" => scratch("released-keys").display().to_string(),
        None => word.to_owned(),
    });
    let words: Vec<String> = words.collect();
    let output = quorarium(&words.iter().map(String::as_str).chain(["--json"]).collect::<Vec<_>>());
    // 1 reports damage or a difference.
    assert!(matches!(output.status.code(), Some(0 | 1)), "{command}: {output:?}");
    let documents = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
    documents.map(Result::unwrap).collect()
}

/// Adds the path of every key in the form of `expected.json`, such as `[].files[].path`.
fn add_keys(path: &str, value: &Value, keys: &mut BTreeSet<String>) {
    for item in value.as_array().into_iter().flatten() {
        add_keys(&format!("{path}[]"), item, keys);
    }
    for (key, inner) in value.as_object().into_iter().flatten() {
        let path = format!("{path}.{key}");
        add_keys(&path, inner, keys);
        keys.insert(path);
    }
}
