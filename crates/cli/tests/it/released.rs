//! Tests that the CLI still reproduces the output and recordings of earlier releases. The samples are in
//! `tests/releases`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::directories::{quorarium, scratch};

/// `crates/sim/world/tests/determinism.rs` checks this table against a run of each scenario.
const FINGERPRINTS: &str = include_str!("../../../sim/world/tests/fingerprints.txt");

/// Released scenarios whose run was wrong, with the fingerprint that they have now.
const CORRECTED: [(&str, &str); 3] = [
    // The removed leader designated the highest id. A real leader designates the lowest.
    ("ensemble-reconfig.scn", "f50c4b1dce30facc"),
    // A restore rebuilt the database. Real etcdutl copies it, with its free pages.
    ("exercise/missing-keys.scn", "0a150b44047a2bb5"),
    ("exercise/two-answers.scn", "753ec8e5c08b2e87"),
];

/// Released runs that had simpler disk operations than the real servers. A line has the fingerprint until release 0.9,
/// the fingerprint since then, and the run's name. No run with `upstream-io=true` belongs here.
const DISK_OPERATIONS: &str = include_str!("../released/disk-operations.txt");

/// Each release's folder, with the number of its scenarios other than exercises, and its recordings.
const RELEASES: [(&str, usize, &[&str]); 7] = [
    ("20486b24", 55, &["etcd-recording.scn", "zookeeper-recording.scn"]),
    ("e50df9f5", 55, &["etcd-recording.scn", "stand-in-recording.scn"]),
    ("7516808a", 76, &["etcd-recording.scn"]),
    ("e675a622", 81, &["etcd-recording.scn"]),
    ("7279a67f", 86, &["etcd-recording.scn"]),
    ("4e047c65", 86, &["etcd-recording.scn"]),
    ("4d1a8ef5", 89, &["etcd-recording.scn"]),
];

/// The releases that have exercises.
const WITH_EXERCISES: [&str; 5] = ["7516808a", "e675a622", "7279a67f", "4e047c65", "4d1a8ef5"];

/// The releases that have an `attempts.json`.
const WITH_ATTEMPTS: [&str; 1] = ["7516808a"];

/// For each list of keys in `expected.json`, commands that together print all of them. `@` starts a path in the
/// reference data, `%` a path in `tests/releases`, and `OUT` is a new folder.
const COMMANDS: [(&str, &[&str]); 20] = [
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
    ("inspect kubernetes", &["inspect @reports3/monday.db.gz"]),
    ("objects", &["objects @reports3/monday.db.gz"]),
    ("objects deleted", &["objects @reports3/deleted-object-only-in-the-log.tar.gz --deleted"]),
    ("diff etcd", &["diff @reports3/monday.db.gz @reports3/tuesday.db.gz"]),
    (
        "history",
        &[
            "history @reports3/deleted-object-only-in-the-log.tar.gz /registry/configmaps/blog/press-settings",
        ],
    ),
    ("verify members", &["verify @reports3/members-differ.tar.gz"]),
    (
        "run",
        &[
            "run %20486b24/etcd-recording.scn",
            "run %e50df9f5/etcd-recording.scn",
            "run %7516808a/etcd-recording.scn",
            "run %e675a622/etcd-recording.scn --link",
            "run %7279a67f/etcd-recording.scn",
            "run %4e047c65/etcd-recording.scn",
            "run %4d1a8ef5/etcd-recording.scn",
        ],
    ),
    ("bugs", &["bugs"]),
    ("crash-test", &["crash-test %e675a622/crash-test.scn"]),
];

fn samples() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/releases")
}

fn expected(release: &str) -> Value {
    serde_json::from_slice(&fs::read(samples().join(release).join("expected.json")).unwrap())
        .unwrap()
}

fn fingerprint(scenario: &Path) -> Value {
    let output = quorarium(&["run", scenario.to_str().unwrap(), "--json"]);
    // A recording that skips an fsync violates an invariant.
    let skips_sync = fs::read_to_string(scenario).unwrap().contains("skip-sync");
    assert_eq!(output.status.code(), Some(skips_sync.into()), "{output:?}");
    assert!(output.stderr.is_empty(), "{output:?}");
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["fingerprint"].take()
}

fn corrected<'a>(name: &str, released: &'a str) -> &'a str {
    let earlier = CORRECTED.iter().find(|(one, _)| *one == name).map_or(released, |(_, now)| now);
    let line = DISK_OPERATIONS.lines().find(|line| line.starts_with(earlier));
    line.map_or(earlier, |line| line.split(' ').nth(1).unwrap())
}

fn scenarios() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www/scenarios")
}

/// Returns the names and fingerprints of a release's exercises, or else of its other scenarios.
fn released_scenarios(release: &str, are_exercises: bool) -> Vec<(String, String)> {
    let all: BTreeMap<String, String> =
        serde_json::from_value(expected(release)["fingerprints"].take()).unwrap();
    let named = all
        .into_iter()
        .filter_map(|(file, value)| Some((file.strip_prefix("www/scenarios/")?.to_owned(), value)));
    named.filter(|(name, _)| name.starts_with("exercise/") == are_exercises).collect()
}

#[test]
fn the_released_scenarios_keep_their_fingerprints() {
    for (release, count, _) in RELEASES {
        let scenarios = released_scenarios(release, false);
        assert_eq!(scenarios.len(), count, "{release}");
        for (name, released) in &scenarios {
            let story = name.strip_suffix(".scn");
            // The earlier texts of a rewritten story are kept as test inputs. A release has one of them.
            let lines = FINGERPRINTS.lines().filter(|line| {
                line.trim_start_matches("released/").split(['.', ' ']).next() == story
            });
            let found: Vec<&str> = lines.filter_map(|line| line.rsplit(' ').next()).collect();
            assert!(
                found.contains(&corrected(name, released)),
                "{release}: {name} has {found:?}, not {released}"
            );
        }
    }
}

/// Exercises need the terminal, so [`FINGERPRINTS`] does not have them.
#[test]
#[ignore = "long tier: slow"]
fn released_exercises_and_their_attempts_keep_their_fingerprints() {
    for release in WITH_EXERCISES {
        let exercises = released_scenarios(release, true);
        assert_eq!(exercises.len(), 11, "{release}");
        for (name, released) in exercises {
            // The earlier text of a rewritten exercise is kept as a test input. A release has one of the texts.
            let earlier = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(&name);
            let mut texts =
                [earlier, scenarios().join(&name)].into_iter().filter(|file| file.exists());
            let expected = corrected(&name, &released);
            assert!(texts.any(|file| fingerprint(&file) == expected), "{release}: {name}");
        }
    }
    for release in WITH_ATTEMPTS {
        assert_attempts_replay(release, "exercise/");
    }
}

#[test]
fn released_attempts_at_challenges_keep_their_verdicts() {
    for release in WITH_ATTEMPTS {
        assert_attempts_replay(release, "challenge/");
    }
}

fn assert_attempts_replay(release: &str, folder: &str) {
    let attempts = fs::read(samples().join(release).join("attempts.json")).unwrap();
    let mut attempts: Vec<Value> = serde_json::from_slice(&attempts).unwrap();
    attempts.retain(|attempt| attempt["name"].as_str().unwrap().starts_with(folder));
    assert_eq!(attempts.len(), 2, "{release}: {folder}");
    for attempt in attempts {
        let [name, link] = ["name", "link"].map(|key| attempt[key].as_str().unwrap());
        let file = scenarios().join(format!("{name}.scn"));
        let output = quorarium(&["run", file.to_str().unwrap(), "--attempt", link, "--json"]);
        assert_eq!(output.status.code(), Some(i32::from(attempt["solved"] == false)), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["challenge"]["solved"], attempt["solved"], "{release}: {name}");
        let expected = corrected(name, attempt["fingerprint"].as_str().unwrap());
        assert_eq!(report["fingerprint"], expected, "{release}: {name}");
    }
}

#[test]
fn the_released_recordings_and_their_links_replay() {
    for (release, _, recordings) in RELEASES {
        let expected = expected(release);
        for name in recordings {
            let recording = samples().join(release).join(name);
            let now =
                |name: &str| corrected(name, expected["fingerprints"][name].as_str().unwrap());
            assert_eq!(fingerprint(&recording), now(name), "{release}: {name}");
            let opened = quorarium(&["open", expected["links"][name].as_str().unwrap()]);
            assert!(opened.status.success(), "{}", String::from_utf8_lossy(&opened.stderr));
            let scenario = scratch("released-link").join(name);
            fs::write(&scenario, opened.stdout).unwrap();
            let link = format!("link of {name}");
            assert_eq!(fingerprint(&scenario), now(&link), "{release}: {link}");
        }
    }
}

#[test]
fn every_released_json_key_of_the_simulator_is_still_printed() {
    assert_keys_are_printed(None);
}

#[reference::test]
fn every_released_json_key_of_the_data_directory_commands_is_still_printed() {
    let Some(_) = reference::data("reports3") else { return };
    let Some(corpus) = reference::data("corpus") else { return };
    assert_keys_are_printed(corpus.parent());
}

/// Checks the commands that read the reference data in `data`, or else those that read none.
fn assert_keys_are_printed(data: Option<&Path>) {
    let mut changed = Vec::new();
    for (name, released) in released_keys() {
        let (_, commands) = COMMANDS.iter().find(|(one, _)| *one == name).expect(&name);
        if commands[0].contains('@') != data.is_some() {
            continue;
        }
        let mut keys = BTreeSet::new();
        for command in *commands {
            add_keys("", &documents(command, data), &mut keys);
        }
        let gone: Vec<&String> = released.difference(&keys).collect();
        if !gone.is_empty() {
            changed.push(format!("{name} no longer prints {gone:?}"));
        }
    }
    assert!(changed.is_empty(), "{changed:#?}");
}

/// Returns the keys that any release printed, for each row of [`COMMANDS`].
fn released_keys() -> BTreeMap<String, BTreeSet<String>> {
    let mut all = BTreeMap::<String, BTreeSet<String>>::new();
    for (release, ..) in RELEASES {
        let lists =
            serde_json::from_value::<BTreeMap<_, Vec<String>>>(expected(release)["keys"].take());
        for (name, keys) in lists.unwrap() {
            // The changelog has the upgrade step for this key.
            let kept = keys.into_iter().filter(|key| !key.ends_with(".proof.assumes"));
            all.entry(name).or_default().extend(kept);
        }
    }
    assert_eq!(all.len(), COMMANDS.len());
    all
}

/// Runs a line of [`COMMANDS`] with `--json`, and returns the documents that it prints as an array.
fn documents(command: &str, data: Option<&Path>) -> Value {
    let words = command.split(' ').map(|word| match word.strip_prefix('@') {
        Some(path) => data.unwrap().join(path).display().to_string(),
        None if word.starts_with('%') => samples().join(&word[1..]).display().to_string(),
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
