//! Tests the commands on data directories from real ZooKeeper servers.

use std::path::PathBuf;

use serde_json::Value;

use crate::directories::{corpus, json, quorarium, refusal, scratch};

/// An archive of the reference data.
fn case(name: &str) -> Option<String> {
    let path = corpus()?.join("zookeeper").join(name).join("data.tar.gz");
    Some(path.to_str().unwrap().to_string())
}

fn lines(arguments: &[&str]) -> Vec<String> {
    let output = quorarium(arguments);
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{arguments:?}");
    text.lines().map(str::to_string).collect()
}

#[reference::test]
fn inspect_begins_with_what_can_be_restored_and_which_transactions_are_there() {
    let Some(path) = case("d01-basic-3.8") else { return };
    let text = lines(&["inspect", &path]);
    assert_eq!(
        text[..2],
        [
            "restorable up to transaction 0x117, from snapshot 0xe4 and 51 logged transactions",
            "the log has transactions 0x1 to 0x117, with no gaps",
        ]
    );
    let summary = json(&quorarium(&["inspect", &path, "--json"]));
    assert_eq!(summary["kind"], "zookeeper");
    assert_eq!(summary["restored_zxid"], "0x117");
    assert_eq!(summary["tree_digest"], 330_098_990_332_i64);
    let out = scratch("zookeeper-room").join("out");
    let report = quorarium(&["export", &path, "--out", out.to_str().unwrap()]);
    assert!(report.status.success(), "it writes such a snapshot");
    let written = std::fs::metadata(out.join("version-2/snapshot.117")).unwrap().len();
    assert_eq!(summary["snapshot_bytes"], written);
    let room = format!("startup needs {written} bytes of free space to write a snapshot");
    assert!(text.contains(&room), "{text:?}");
    let gap = case("d30-corrupt/c14-missing-middle-log").unwrap();
    let text = lines(&["inspect", &gap]);
    assert_eq!(
        text[1],
        "the log has GAPS: it contains transactions 0x1 to 0xbb, then 0xe6 to 0x117"
    );
    let broken = case("d30-corrupt/c24-no-snapshots").unwrap();
    let first = &lines(&["inspect", &broken])[0];
    assert!(
        first.starts_with("NOT restorable: No snapshot found, but there are log entries."),
        "{first}"
    );
}

#[reference::test]
fn the_tree_is_that_of_the_server_now_and_at_an_older_transaction() {
    let Some(path) = case("d01-basic-3.8") else { return };
    let truth = PathBuf::from(&path).with_file_name("truth.json");
    let truth: Value = serde_json::from_slice(&std::fs::read(truth).unwrap()).unwrap();
    let nodes = lines(&["tree", &path, "--json"]);
    assert_eq!(nodes.len(), truth["nodes"].as_array().unwrap().len());
    for (ours, theirs) in nodes.iter().zip(truth["nodes"].as_array().unwrap()) {
        let ours: Value = serde_json::from_str(ours).unwrap();
        for field in ["path", "data", "czxid", "mzxid", "pzxid", "mtime", "version", "acl"] {
            assert_eq!(ours[field], theirs[field], "{ours}");
        }
    }
    // In the log, 0x2 creates /app without data, 0x3 sets its data, and 0x5 creates a child.
    assert_eq!(lines(&["tree", &path, "/app", "--at", "0x2"]), ["/app  \"\"  version 0"]);
    let older = lines(&["tree", &path, "/app", "--at", "0x5"]);
    assert!(older[0].ends_with(" 138 bytes  version 1"), "{older:?}");
    assert_eq!(older[1..], ["/app/seq-0000000000  \"s3\"  version 0"]);
    let error = refusal(&quorarium(&["tree", &path, "--at", "0x200"]));
    assert!(error.contains("the last one is 0x117"), "{error}");
}

#[reference::test]
fn a_node_is_printed_as_by_zkcli_and_its_data_can_be_piped() {
    let Some(path) = case("d01-basic-3.8") else { return };
    let seq = "/app/seq-0000000000";
    let get =
        |options: &[&str]| quorarium(&[&["get", &path, seq, "--at", "0x5"], options].concat());
    assert_eq!(get(&[]).stdout, b"s3\n");
    assert_eq!(get(&["--raw"]).stdout, b"s3", "without the end of a line");
    let with_stat = String::from_utf8(get(&["-s"]).stdout).unwrap();
    assert!(with_stat.starts_with("s3\ncZxid = 0x5\nctime = "), "{with_stat}");
    assert!(with_stat.ends_with("\nephemeralOwner = 0x0\ndataLength = 2\nnumChildren = 0\n"));
    let node = json(&get(&["--json"]));
    assert_eq!((&node["path"], &node["czxid"]), (&seq.into(), &"0x5".into()));
    assert_eq!(lines(&["get", &path, "/app", "--at", "0x2"]), [""], "it had no data yet");
    let error = refusal(&quorarium(&["get", &path, "/nowhere"]));
    assert!(error.contains("Node does not exist: /nowhere"), "{error}");
    let etcd = corpus().unwrap().join("etcd/A1_single.tar.gz");
    let error = refusal(&quorarium(&["get", etcd.to_str().unwrap(), "--stat"]));
    assert!(error.contains("apply only to ZooKeeper"), "{error}");
}

#[reference::test]
fn verify_fails_on_damage_and_names_the_record() {
    let Some(path) = case("d30-corrupt/c06-missing-0x42-middle") else { return };
    let output = quorarium(&["verify", &path, "--as", "3.8.0", "--json"]);
    assert_eq!(output.status.code(), Some(1), "the server starts, without 22 transactions");
    let found: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((&found["verdict"], &found["served"]), (&"boots".into(), &"0x100".into()));
    assert_eq!(found["damage"][0]["file"], "version-2/log.e6");
    assert_eq!(found["damage"][0]["offset"], 3802);
    assert_eq!(found["lost"][0]["zxid"], "0x102");
    let error = refusal(&quorarium(&["verify", &path, "--as", "3.4"]));
    assert!(error.contains("unsupported ZooKeeper release"), "{error}");
}

#[reference::test]
fn what_repair_and_export_write_has_the_same_tree() {
    let Some(damaged) = case("d30-corrupt/c23-all-snapshots-bitflipped") else { return };
    let (whole, folder) = (case("d01-basic-3.8").unwrap(), scratch("zookeeper-repair"));
    for (command, source) in [("repair", &damaged), ("export", &whole)] {
        let out = folder.join(command);
        let out = out.to_str().unwrap();
        let report = json(&quorarium(&[command, source, "--out", out, "--json"]));
        assert!(report["files"].as_array().is_some_and(|files| !files.is_empty()), "{report}");
        assert!(quorarium(&["verify", out]).status.success(), "{command}");
        let output = quorarium(&["diff", out, &whole]);
        assert_eq!(
            String::from_utf8_lossy(&output.stdout),
            "the trees are equal at transactions 0x117 and 0x117\n"
        );
    }
}

#[reference::test]
fn a_command_of_the_other_server_says_which_one_there_is() {
    let Some(path) = case("d01-basic-3.8") else { return };
    let etcd = corpus().unwrap().join("etcd/A1_single.tar.gz");
    let etcd = etcd.to_str().unwrap();
    for (arguments, words) in [
        (["hashkv", &path], "use `inspect` to print the tree digest"),
        (["tree", etcd], "use `get` to list etcd keys"),
        (["get", &path], "use `tree` to list the nodes"),
    ] {
        let error = refusal(&quorarium(&arguments));
        assert!(error.contains(words), "{error}");
    }
    let error = refusal(&quorarium(&["export", etcd, "--at", "0x1", "--out", "nowhere"]));
    assert!(error.contains("--at applies only to ZooKeeper"), "{error}");
}
