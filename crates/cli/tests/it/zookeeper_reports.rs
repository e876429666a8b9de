//! Tests the commands' output on ZooKeeper directories from user reports.

use crate::directories::{json, quorarium, refusal, scratch};

/// The archive of a report.
fn report(name: &str) -> Option<String> {
    let path = reference::data(&format!("reports-zookeeper/{name}.tar.gz"))?;
    Some(path.to_str().unwrap().to_owned())
}

fn text(arguments: &[&str], code: i32) -> String {
    let output = quorarium(arguments);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[reference::test]
fn members_in_step_are_equal_and_one_that_lags_says_so_first() {
    let Some(first) = report("members-equal-n1") else { return };
    let second = report("members-equal-n2").unwrap();
    let equal = "the trees are equal at transactions 0x200000043 and 0x200000043\n";
    assert_eq!(text(&["diff", &first, &second], 0), equal);
    let behind = report("member-is-behind").unwrap();
    let differences = text(&["diff", &first, &behind], 1);
    let mut lines = differences.lines();
    let sides = format!(
        "{first} ends at transaction 0x200000043, {behind} ends at transaction 0x20000003c"
    );
    assert_eq!(lines.next(), Some(&*sides));
    let rest = format!("the trees are equal at 0x20000003c; only {first} has later transactions");
    assert_eq!(lines.next(), Some(&*rest));
    assert_eq!(lines.next(), Some("~ /  pzxid, cversion"));
    let lines = text(&["diff", &first, &behind, "--json"], 1);
    assert!(lines.starts_with("{\"path\":\"/\","), "JSON has nodes alone: {lines}");
}

#[reference::test]
fn damage_is_named_with_its_file_and_offset_and_restored_if_it_is_one_bit() {
    let Some(path) = report("damaged-record-tree-names-no-file") else { return };
    for arguments in [&["tree", &path][..], &["get", &path, "/solr/overseer"]] {
        let error = refusal(&quorarium(arguments));
        assert!(error.contains("version-2/log.a7 is damaged at offset 928"), "{error}");
        assert!(error.contains("`--at 0xac`"), "{error}");
    }
    let out = scratch("zookeeper-flipped").join("out");
    let out = out.to_str().unwrap();
    assert_eq!(
        text(&["repair", &path, "--out", out], 0),
        "restored flipped bit 0 of byte 978 in version-2/log.a7\n\
         kept 95 znodes, besides ZooKeeper's own\n\
         a server will serve transaction 0xb1\n\
         Proved: the complete log confirms all data through transaction 0xb1\n"
    );
}

#[reference::test]
fn a_log_has_times_and_no_endless_lines() {
    let Some(path) = report("long-end-of-a-session-nothing-can-be-read") else { return };
    let log = text(&["log", &path, "--from", "0x130"], 0);
    let lines: Vec<&str> = log.lines().collect();
    assert_eq!(lines.len(), 3);
    assert!(lines[0].contains("0x130  2026-12-23T03:42:20.182Z  session"), "{}", lines[0]);
    assert!(lines.iter().all(|line| line.len() < 1200), "{}", log.len());
    assert_eq!(text(&["tree", &path], 0).lines().count(), 6);
}

#[reference::test]
fn repair_says_what_a_server_needs() {
    let Some(path) = report("large-node-in-the-snapshot-empty-tree-not-said") else { return };
    let out = scratch("zookeeper-large-node").join("out");
    let repaired = json(&quorarium(&["repair", &path, "--out", out.to_str().unwrap(), "--json"]));
    assert_eq!(repaired["served"], "0x8");
    let warning = repaired["warnings"][0].as_str().unwrap();
    assert!(warning.contains("-Djute.maxbuffer=2640000"), "{warning}");
}

#[reference::test]
fn a_copy_of_a_log_is_named_by_every_command_that_prints_the_tree() {
    let name = "reports4-zookeeper/copy-of-a-log-rolls-the-tree-back.tar.gz";
    let Some(path) = reference::data(name) else { return };
    let path = path.to_str().unwrap();
    let copy = "version-2/log.1.bak is a copy of version-2/log.1";
    assert_eq!(text(&["get", path, "/config"], 0), "value-7\n");
    for arguments in [&["get", path, "/config"][..], &["tree", path], &["diff", path, path]] {
        let warnings = String::from_utf8(quorarium(arguments).stderr).unwrap();
        assert!(warnings.contains(copy), "{arguments:?}: {warnings}");
    }
    let out = scratch("zookeeper-copy").join("out");
    assert!(text(&["export", path, "--out", out.to_str().unwrap()], 0).contains(copy));
    assert!(text(&["inspect", path], 0).contains(copy));
    assert!(text(&["verify", path], 1).contains("next: move version-2/log.1.bak out"));
}

#[reference::test]
fn an_ephemeral_node_of_server_255_is_printed_with_its_session() {
    let name = "reports4-zookeeper/server-255-ephemeral-called-ttl.tar.gz";
    let Some(path) = reference::data(name) else { return };
    let path = path.to_str().unwrap();
    let tree = text(&["tree", path, "/brokers/1"], 0);
    assert!(tree.ends_with("ephemeral, session 0xff000009ef8a0000\n"), "{tree}");
    let stat = text(&["get", path, "/brokers/1", "--stat"], 0);
    assert!(stat.contains("ephemeralOwner = 0xff000009ef8a0000"), "{stat}");
}

#[reference::test]
fn emptied_data_directory_gets_the_snapshot_from_an_archive_or_a_folder() {
    let Some(archive) = reference::data("reports5/zookeeper-data-dir-lost.tar.gz") else { return };
    let folder = scratch("emptied-data-directory");
    let packed = flate2::read::GzDecoder::new(std::fs::File::open(&archive).unwrap());
    tar::Archive::new(packed).unpack(&folder).unwrap();
    for input in [archive, folder] {
        let out = scratch("emptied-data-directory-repaired");
        let report = text(&["repair", input.to_str().unwrap(), "--out", out.to_str().unwrap()], 0);
        assert!(report.contains("kept 174 znodes") && !report.contains("WARNING"), "{report}");
        assert!(out.join("data/version-2/snapshot.0").is_file());
        assert!(out.join("datalog/version-2/log.1").is_file());
    }
}
