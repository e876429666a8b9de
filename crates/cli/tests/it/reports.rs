//! Tests on etcd inputs modeled on public reports of data that users could not open, diagnose or recover.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::directories::{json, quorarium, refusal, scratch};
use crate::real::{self, Server};

fn report(name: &str) -> Option<String> {
    let file = reference::data("reports2")?.join(name);
    Some(file.to_str().unwrap().to_owned())
}

fn text(arguments: &[&str]) -> String {
    let output = quorarium(arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn hash(path: &Path) -> Value {
    json(&quorarium(&["hashkv", path.to_str().unwrap(), "--json"]))
}

/// Unpacks an archive into a new folder.
pub(crate) fn unpacked(archive: &str, name: &str) -> PathBuf {
    let folder = scratch(name);
    let file = flate2::read::GzDecoder::new(fs::File::open(archive).unwrap());
    tar::Archive::new(file).unpack(&folder).unwrap();
    folder
}

#[reference::test]
fn several_snapshots_are_a_choice_whatever_their_names_are() {
    for (name, snapshots) in [
        ("two-snapshots-called-zookeeper", ["backup/snapshot-monday.db", "backup/snapshot.db"]),
        (
            "k3s-snapshots-not-found",
            [
                "snapshots/etcd-snapshot-node1-1762251300",
                "snapshots/etcd-snapshot-node1-1762254900",
            ],
        ),
    ] {
        let Some(archive) = report(&format!("{name}.tar.gz")) else { return };
        let folder = unpacked(&archive, name);
        for source in [Path::new(&archive), &folder] {
            let error = refusal(&quorarium(&["verify", source.to_str().unwrap()]));
            let is_named = |snapshot| error.contains(snapshot);
            assert!(
                error.contains("choose one: ") && snapshots.into_iter().all(is_named),
                "{error}"
            );
            for snapshot in snapshots {
                assert!(hash(&source.join(snapshot))["revision"].as_i64() > Some(1), "{snapshot}");
            }
        }
    }
}

#[reference::test]
fn the_only_packed_snapshot_in_a_folder_opens() {
    let Some(archive) = report("kops-backup-folder-not-found.tar.gz") else { return };
    let folder = unpacked(&archive, "kops");
    let backup = folder.join("2025-11-04T10:15:00Z-000123");
    let alone = hash(&backup.join("etcd.backup.gz"));
    assert_eq!(alone["revision"], 6, "{alone}");
    for source in [Path::new(&archive), &folder, &backup] {
        assert_eq!(hash(source), alone, "{}", source.display());
    }
    fs::copy(backup.join("etcd.backup.gz"), backup.join("older.gz")).unwrap();
    let error = refusal(&quorarium(&["verify", folder.to_str().unwrap()]));
    assert!(error.contains("choose one: ") && error.contains("older.gz"), "{error}");
}

#[reference::test]
fn an_archive_beside_a_note_opens_and_two_are_a_choice() {
    let Some(archive) = report("absolute-names-refused.tar.gz") else { return };
    let folder = scratch("archives");
    fs::write(folder.join("README"), "backups of n1").unwrap();
    fs::copy(&archive, folder.join("n1.tar.gz")).unwrap();
    assert_eq!(hash(&folder), hash(Path::new(&archive)));
    assert_eq!(hash(&folder)["revision"], 6, "what `tar -P` packed");
    fs::copy(&archive, folder.join("n2.tar.gz")).unwrap();
    let error = refusal(&quorarium(&["hashkv", folder.to_str().unwrap()]));
    assert!(
        error.contains("several archives and no data directory; choose one: n1.tar.gz, n2.tar.gz"),
        "{error}"
    );
}

#[reference::test]
fn keys_are_listed_and_counted_without_their_values() {
    let Some(file) = report("kubernetes-list-of-keys.db") else { return };
    let listed = text(&["get", &file, "/registry", "--prefix", "--keys-only"]);
    let keys: Vec<&str> = listed.lines().filter(|line| !line.is_empty()).collect();
    assert_eq!(keys.len(), 24);
    assert!(keys.iter().all(|key| key.starts_with("/registry/")), "{listed}");
    assert_eq!(text(&["get", &file, "/registry", "--prefix", "--count-only"]), "24\n");
    let error = refusal(&quorarium(&["get", &file, "--key-only"]));
    assert!(error.contains("'--keys-only'"), "the nearest option is named: {error}");
}

/// Read the directory after the server has stopped, so the term matches too.
#[test]
#[ignore = "long tier: needs a real etcd"]
fn get_prints_exactly_what_etcdctl_prints() {
    const CASES: [&[&str]; 13] = [
        &["--prefix"],
        &["--prefix", "--keys-only"],
        &["--prefix", "--print-value-only"],
        &["--prefix", "--limit=3"],
        &["--prefix", "--hex"],
        &["--prefix", "--rev", "170", "--keys-only", "--hex"],
        &["--prefix", "-w", "json"],
        &["--prefix", "-w=json", "--keys-only"],
        &["--prefix", "-w", "json", "--limit", "2"],
        &["--prefix", "-w", "fields"],
        &["--from-key", "--write-out=fields", "--limit=1"],
        &["--prefix", "--sort-by=VERSION", "--order=DESCEND", "--limit", "5"],
        &["--prefix", "--sort-by", "modify", "-w", "json", "--limit", "5"],
    ];
    let Some(corpus) = reference::data("corpus/etcd").filter(|_| real::has_programs()) else {
        return;
    };
    let data = scratch("etcdctl-get").join("data");
    let (source, path) = (corpus.join("A1_single.tar.gz"), data.to_str().unwrap());
    real::ours(&["export", source.to_str().unwrap(), "--out", path, "--json"]);
    let server = Server::start(&data);
    for number in 0..10 {
        server.ctl(&[
            "put",
            &format!("new/{number}"),
            if number % 2 == 0 { "é\t\u{7f}" } else { "" },
        ]);
    }
    let theirs = CASES.map(|options| {
        let output = server.try_ctl(&[&["get", "", "-w", "simple"], options].concat());
        assert!(
            output.status.success(),
            "{options:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        output.stdout
    });
    server.stop();
    for (options, theirs) in CASES.into_iter().zip(theirs) {
        let ours = quorarium(&[&["get", path, ""], options].concat()).stdout;
        let words = String::from_utf8_lossy;
        assert!(ours == theirs, "{options:?}:\n{}\nbut etcdctl:\n{}", words(&ours), words(&theirs));
    }
}

#[reference::test]
fn the_key_that_takes_the_space_is_named() {
    let Some(file) = report("one-key-takes-the-space.db.gz") else { return };
    let summary = json(&quorarium(&["inspect", &file, "--json"]));
    let space = &summary["space"];
    let first = &space["keys"][0];
    assert_eq!(first["name"], "c3RhdHVzL2hlYXJ0YmVhdA==", "status/heartbeat: {first}");
    assert!(first["revisions"].as_u64() >= Some(200), "{first}");
    assert!(first["bytes"].as_u64() > Some(1_000_000), "{first}");
    assert_eq!(space["keys"].as_array().unwrap().len(), 21, "all keys, in JSON");
    let lines = text(&["inspect", &file]);
    let line = lines.lines().find(|line| line.contains("status/heartbeat")).unwrap();
    assert!(line.contains("older revisions"), "{line}");
    assert_eq!(space["live_keys"], 21);
    assert!(
        lines.contains("live keys         21\n") && lines.contains(" in 1 revision\n"),
        "{lines}"
    );
    let below = json(&quorarium(&["inspect", &file, "--space", "status/", "--json"]));
    assert_eq!(below["keys"][0], *first, "{below}");
    assert!(below["revisions"].as_u64() < space["revisions"].as_u64(), "a part of all");
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_lost_password_of_root_keeps_nobody_out_of_an_export_without_users() {
    let Some(snapshot) = report("forgotten-password.db").filter(|_| real::has_programs()) else {
        return;
    };
    let Some(directory) = reference::data("corpus/etcd/A1_single.tar.gz") else { return };
    let folder = scratch("without-auth");
    let export = |source: &str, out: &Path, more: &[&str]| {
        let out = ["--out", out.to_str().unwrap(), "--json"];
        let written = real::ours(&[&["export", source, "--without-auth"], &out[..], more].concat());
        let left_out = written["given_up"].to_string();
        assert!(
            left_out.contains(" users and ") && left_out.contains("authentication is off"),
            "{written}"
        );
    };
    let is_open = |source: &str, data: &Path| {
        let keys = real::ours(&["get", source, "--json"]);
        let server = Server::start(data);
        assert_eq!(server.ctl(&["get", "", "--prefix"])["count"], keys["count"], "all keys");
        server.ctl(&["put", "back", "in"]);
        assert!(server.ctl(&["user", "list"])["users"].is_null(), "there are no users");
        server.stop();
    };
    let (written, restored) = (folder.join("new.db"), folder.join("restored"));
    export(&snapshot, &written, &["--as", "etcd-snapshot"]);
    let auth = real::ours(&["inspect", written.to_str().unwrap(), "--json"])["auth"].clone();
    assert_eq!((&auth["enabled"], &auth["users"]), (&false.into(), &serde_json::json!([])));
    real::restore(written.to_str().unwrap(), &restored);
    is_open(&snapshot, &restored);

    let (source, data) = (directory.to_str().unwrap(), folder.join("data"));
    export(source, &data, &[]);
    is_open(source, &data);
}

#[reference::test]
fn deleted_keys_are_not_counted_as_live() {
    let Some(file) = reference::data("corpus/etcd/A1_single.tar.gz") else { return };
    let [summary, keys] =
        ["inspect", "get"].map(|verb| json(&quorarium(&[verb, file.to_str().unwrap(), "--json"])));
    assert_eq!(summary["space"]["live_keys"], keys["count"]);
    let with_deleted = summary["space"]["keys"].as_array().unwrap().len() as u64;
    assert!(keys["count"].as_u64() < Some(with_deleted));
}

fn errors(arguments: &[&str]) -> String {
    String::from_utf8(quorarium(arguments).stderr).unwrap()
}

#[reference::test]
fn of_a_restored_database_and_an_older_log_one_is_read_and_the_other_is_named() {
    let Some(file) = report("restored-beside-old-log-called-clean.tar.gz") else { return };
    let out = scratch("older-log").join("out");
    let written = json(&quorarium(&["export", &file, "--out", out.to_str().unwrap(), "--json"]));
    for warning in
        [written["warnings"].to_string(), errors(&["get", &file]), errors(&["hashkv", &file])]
    {
        assert!(
            warning.contains("Only the WAL is used, because it is complete. To read the database"),
            "{warning}"
        );
    }
}

#[reference::test]
fn keys_of_api_2_are_named() {
    let Some(file) = report("keys-of-api2-advice-in-a-circle.tar.gz") else { return };
    assert_eq!(json(&quorarium(&["inspect", &file, "--json"]))["v2_keys"][0], "/app/color");
    assert!(text(&["inspect", &file]).contains("v2 keys\n  /app/color"));
    for key in ["/app/color", "/app"] {
        assert_eq!(text(&["get", &file, key]), "", "as etcdctl");
        assert!(errors(&["get", &file, key]).contains("/app/color is a v2 key"));
    }
    assert_eq!(errors(&["get", &file, "/ap"]), "");
    let file = report("etcd2-directory-called-damaged.tar.gz").unwrap();
    assert!(text(&["inspect", &file]).contains("v2 keys\n"));
    assert!(errors(&["get", &file]).contains("is a v2 key"));
}
