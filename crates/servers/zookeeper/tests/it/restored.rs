//! Tests that recovery restores the same state as a real server.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use zookeeper::Zxid;
use zookeeper::database::{Files, Restored};
use zookeeper::tree::{Node, Tree};
use zookeeper_datadir::DataDir;

use crate::corpus::{self, Case};

fn hex(number: i64) -> Value {
    format!("{number:#x}").into()
}

/// Formats a node as the truth files do.
fn node(tree: &Tree, path: &str, node: &Node) -> Value {
    let stat = &node.stat;
    let mut value = json!({
        "path": if path.is_empty() { "/" } else { path },
        "czxid": hex(stat.czxid.0),
        "mzxid": hex(stat.mzxid.0),
        "pzxid": hex(stat.pzxid.0),
        "ctime": stat.ctime,
        "mtime": stat.mtime,
        "version": stat.version,
        "cversion": stat.cversion,
        "aversion": stat.aversion,
        "ephemeralOwner": hex(stat.ephemeral_owner),
        "numChildren": node.children,
        "acl": tree.acl(node),
    });
    value["data"] = match &node.data {
        Some(data) => base64(data).into(),
        None => Value::Null,
    };
    value
}

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let group = |group: &[u8]| {
        let bits = (0..3).fold(0, |bits, at| bits << 8 | u32::from(*group.get(at).unwrap_or(&0)));
        let digit = |at: usize| char::from(DIGITS[(bits >> (18 - 6 * at) & 63) as usize]);
        (0..4).map(|at| if at <= group.len() { digit(at) } else { '=' }).collect::<String>()
    };
    bytes.chunks(3).map(group).collect()
}

fn compare(case: &Case, restored: &Restored) {
    let Case { name, truth, .. } = case;
    let database = &restored.database;
    assert_eq!(truth["restoredZxid"], hex(database.last_processed.0), "{name}");
    assert_eq!(truth["txnsReplayed"], restored.replayed, "{name}");
    assert_eq!(truth["snapshotUsed"], hex(restored.snapshot.unwrap_or(Zxid::ZERO).0), "{name}");
    let sessions: BTreeMap<String, i32> =
        database.sessions.iter().map(|(id, ms)| (format!("{id:#x}"), *ms)).collect();
    assert_eq!(truth["sessions"], json!(sessions), "{name}");
    let theirs = truth["nodes"].as_array().unwrap();
    let theirs: BTreeMap<&str, &Value> =
        theirs.iter().map(|node| (node["path"].as_str().unwrap(), node)).collect();
    let ours = database.tree.nodes().map(|(path, one)| node(&database.tree, path, one));
    let ours: Vec<Value> = ours.collect();
    assert_eq!(theirs.len(), ours.len(), "{name}: nodes");
    for ours in &ours {
        assert_eq!(theirs[ours["path"].as_str().unwrap()], ours, "{name}");
    }
    // The server of d04 ran without digests.
    if truth["treeDigest"] != 0 {
        assert_eq!(truth["treeDigest"], database.tree.digest(), "{name}: digest");
    }
    assert_eq!(restored.mismatches, [], "{name}: digests of the log");
}

#[reference::test]
fn every_directory_gives_the_tree_of_the_real_server() {
    let Some(folder) = corpus::folder() else { return };
    let cases = corpus::cases(&folder);
    assert_eq!(cases.len(), 24);
    for case in &cases {
        let restored = Files::of(&case.files).restore();
        compare(case, &restored.unwrap_or_else(|error| panic!("{}: {error:?}", case.name)));
    }
}

#[reference::test]
fn a_damaged_directory_is_restored_or_refused_as_the_real_server_does() {
    let Some(folder) = corpus::folder() else { return };
    let report = std::fs::read(folder.join("d30-corrupt/report.json")).unwrap();
    let report: Vec<Value> = serde_json::from_slice(&report).unwrap();
    let cases = corpus::cases(&folder.join("d30-corrupt"));
    assert_eq!((cases.len(), report.len()), (24, 24));
    for (case, theirs) in cases.iter().zip(&report) {
        let name = &case.name;
        assert_eq!(theirs["case"], **name);
        let theirs = &theirs["zk"];
        match Files::of(&case.files).restore() {
            Ok(restored) => {
                assert_eq!(theirs["result"], "ok", "{name}: {theirs}");
                compare(case, &restored);
            }
            Err(error) => {
                let theirs = theirs["error"].as_str().unwrap_or_else(|| panic!("{name}: {error}"));
                // A server names the folder as it is there.
                let message = error.message("corpus-build/tcopy/");
                assert_eq!(message, theirs, "{name}");
            }
        }
    }
}

#[reference::test]
fn a_repeated_transaction_is_removed_and_the_tree_is_that_of_the_real_server() {
    let Some(folder) = corpus::folder() else { return };
    let cases = corpus::cases(&folder.join("d30-corrupt"));
    let mut case = cases.into_iter().find(|case| case.name == "c28-duplicate-last-txn").unwrap();
    let damaged = DataDir::from_files(case.files.clone()).unwrap();
    assert!(damaged.verify(None).advice.unwrap().remedy.starts_with("`repair`"));
    let repaired = damaged.repair(None).unwrap();
    assert_eq!(repaired.done, ["removed an exact copy of transaction 0x117 from version-2/log.e6"]);
    // The real server replayed the copy too.
    case.truth["txnsReplayed"] = json!(case.truth["txnsReplayed"].as_u64().unwrap() - 1);
    compare(&case, &Files::of(&repaired.files).restore().unwrap());
}

#[reference::test]
fn the_tree_at_any_transaction_has_the_digest_that_was_logged_with_it() {
    let Some(folder) = corpus::folder() else { return };
    let case = corpus::cases(&folder).into_iter().find(|case| case.name == "d01-basic-3.8");
    let directory = DataDir::from_files(case.unwrap().files).unwrap();
    let mut compared = 0;
    for logged in directory.records().filter_map(|record| record.what.ok()) {
        let zxid = logged.header.zxid;
        let tree = directory.state_at(zxid).unwrap().database.tree;
        // Failed requests have no digest.
        if let Some(digest) = logged.digest {
            assert_eq!(tree.digest(), digest, "{zxid}");
            compared += 1;
        }
    }
    assert!(compared > 200, "{compared}");
    let later = directory.state_at(Zxid(0x118)).unwrap_err().to_string();
    assert_eq!(later, "transaction 0x118 is not in this directory; the last one is 0x117");
}
