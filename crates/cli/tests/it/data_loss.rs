//! Regression tests for inputs on which a command lost keys, mixed two stores, or omitted a warning.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use serde_json::Value;

use crate::directories::{json, quorarium, refusal, report_of_files, scratch};

fn report(name: &str) -> Option<String> {
    Some(reference::data("reports3")?.join(name).to_str().unwrap().to_owned())
}

fn stdout(arguments: &[&str]) -> String {
    String::from_utf8(quorarium(arguments).stdout).unwrap()
}

/// Returns the findings, and checks the exit code.
fn verify(file: &str, code: i32) -> String {
    let output = quorarium(&["verify", file]);
    let found = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(code), "{found}");
    let is_proved = found.lines().last().unwrap().starts_with("Proved: ");
    assert_eq!(found.contains("nothing would be lost"), code == 0 && is_proved, "{found}");
    assert_eq!(found.contains("no damage was found"), code == 0 && !is_proved, "{found}");
    found
}

/// Writes a snapshot file or a directory; returns its path and the report.
fn written(name: &str, arguments: &[&str]) -> (String, Value) {
    let out = scratch(name).join("out").to_str().unwrap().to_owned();
    let report = report_of_files(&quorarium(&[arguments, &["--out", &out, "--json"]].concat()));
    (out, report)
}

#[reference::test]
fn replaced_keys_are_exported_and_their_loss_is_announced() {
    let Some(file) = report("replaced-keys-lost-by-export.tar.gz") else { return };
    assert!(verify(&file, 1).contains("revision 6 deletes and puts 3 keys"));
    for (revision, count) in [("0", "5\n"), ("6", "4\n")] {
        let (out, _) =
            written("replaced", &["export", &file, "--as", "etcd-snapshot", "--rev", revision]);
        assert_eq!(stdout(&["get", &out, "--count-only"]), count);
        assert_eq!(stdout(&["get", &out]), stdout(&["get", &file, "--rev", revision]));
    }
}

#[reference::test]
fn replaced_keys_that_a_real_server_has_lost_are_restored() {
    let Some(file) = report("replaced-keys-lost-called-clean.tar.gz") else { return };
    assert!(verify(&file, 1).contains("WAL entry 6 puts /cfg/c"));
    let (out, _) = written("replaced-lost", &["repair", &file]);
    assert_eq!(
        stdout(&["get", &out, "/cfg/", "--prefix", "--print-value-only"]),
        "new-a\nnew-b\nnew-c\n"
    );
}

#[reference::test]
fn a_restored_database_in_a_live_directory_is_named_and_not_merged() {
    let Some(file) = report("restored-database-in-live-directory.tar.gz") else { return };
    assert!(verify(&file, 1).contains("WAL mismatch"));
    for command in ["repair", "export"] {
        let (out, report) = written("two-histories", &[command, &file]);
        let hash = json(&quorarium(&["hashkv", &out, "--json"]));
        assert_eq!(
            (&hash["revision"], &hash["hash"]),
            (&11.into(), &570_180_601.into()),
            "as 3.5.30 had it"
        );
        assert!(report.to_string().contains("add member/snap/db to the path"), "{report}");
    }
    let database = stdout(&["get", &format!("{file}/member/snap/db"), "--keys-only"]);
    assert_eq!(database.trim(), "/registry/pods/default/db");
}

#[reference::test]
fn deltas_and_other_files_that_are_not_read_are_named() {
    let Some(file) = report("gardener-deltas-ignored.tar.gz") else { return };
    let errors = String::from_utf8(quorarium(&["get", &file]).stderr).unwrap();
    let repair = written("deltas", &["repair", &file]).1["given_up"].to_string();
    for text in [verify(&file, 1), errors, repair] {
        assert!(text.contains("up to revision 23") && text.contains("Incr-00000020-"), "{text}");
    }
    assert!(verify(&file, 1).contains("\nnext: `quorarium export` applies the deltas"));
    let full = "backup/v2/Full-00000000-00000011-1790000000.gz";
    let unpacked = crate::reports::unpacked(&file, "deltas-unpacked");
    for source in [Path::new(&file), &unpacked] {
        assert!(verify(source.join(full).to_str().unwrap(), 1).contains("up to revision 23"));
    }
    // Deltas of an earlier full snapshot have nothing new.
    let (out, _) = written("older-deltas", &["repair", &file]);
    let folder = Path::new(&out).parent().unwrap();
    for name in ["Incr-00000003-00000011-1", "notes.txt"] {
        fs::write(folder.join(name), "x").unwrap();
    }
    let found = verify(folder.to_str().unwrap(), 0);
    assert!(
        found.contains("files that were not read: Incr-00000003-00000011-1, notes.txt"),
        "{found}"
    );
}

#[reference::test]
fn an_export_of_a_renamed_full_snapshot_applies_its_deltas_or_names_them() {
    let Some(file) = report("gardener-deltas-ignored.tar.gz") else { return };
    let folder = crate::reports::unpacked(&file, "deltas-renamed").join("backup/v2");
    let renamed = folder.join("snapshot.db.gz");
    fs::rename(folder.join("Full-00000000-00000011-1790000000.gz"), &renamed).unwrap();
    let export = |path: &Path, name| {
        let out = scratch(name).join("out");
        quorarium(&["export", path.to_str().unwrap(), "--out", out.to_str().unwrap(), "--json"])
    };
    assert_eq!(json(&export(&folder, "renamed-folder"))["revision"], 23);
    let alone = export(&renamed, "renamed-file");
    let errors = String::from_utf8_lossy(&alone.stderr);
    assert!(errors.contains("are not applied") && errors.contains("3 in all"), "{errors}");
    let document: serde_json::Value = serde_json::from_slice(&alone.stdout).unwrap();
    assert_eq!(document["revision"], 11);
}

#[reference::test]
fn a_learner_is_called_one_and_exported_as_a_voter() {
    let Some(file) = report("only-a-learner-is-left.tar.gz") else { return };
    let found = verify(&file, 0);
    assert!(
        found.contains("as a learner")
            && found
                .contains("(removed all voters). If all voters are lost, use `quorarium export`"),
        "{found}"
    );
    let (out, _) = written("learner", &["export", &file]);
    assert_eq!(
        json(&quorarium(&["hashkv", &out, "--json"]))["hash"],
        3_929_007_951_u32,
        "as 3.5.30 has it"
    );
    assert!(!verify(&out, 0).contains("learner"));
}

#[test]
fn a_backup_without_content_is_called_a_failed_one() {
    let gzip = |bytes: &[u8]| {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    };
    let (empty, zeros) = ("is empty (0 bytes)", "has only zeros (8192 bytes)");
    for (name, bytes, words) in [
        ("snapshot.db", Vec::new(), empty),
        ("snapshot.db", vec![0; 8192], zeros),
        ("snapshot.db.gz", gzip(&[]), empty),
        ("etcd.backup.gz", gzip(&[0; 8192]), zeros),
    ] {
        let root = scratch("failed-backup");
        let (folder, archive) = (root.join("backups"), root.join("backups.tar"));
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join(name), bytes).unwrap();
        fs::write(folder.join("README"), "nightly").unwrap();
        let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
        builder.append_dir_all("backups", &folder).unwrap();
        builder.finish().unwrap();
        for source in [folder.join(name), folder, archive] {
            let error = refusal(&quorarium(&["verify", source.to_str().unwrap()]));
            assert!(
                error.contains(words) && error.contains("if this is a backup, it failed"),
                "{error}"
            );
        }
    }
}

#[reference::test]
fn a_snapshot_in_the_log_directory_of_zookeeper_is_reported_and_left_out() {
    let Some(folder) = reference::data("reports3-zookeeper") else { return };
    let file = folder.join("snapshot-in-the-log-directory-not-said.tar.gz");
    let found = verify(file.to_str().unwrap(), 1);
    assert!(found.contains("Log directory has snapshot files. Check if dataLogDir"), "{found}");
    let (out, _) = written("snapshot-in-log", &["repair", file.to_str().unwrap()]);
    assert!(verify(&out, 0).contains("transaction 0xb1"));
}

#[test]
fn an_error_message_that_was_saved_as_a_snapshot_is_shown() {
    let folder = scratch("error-as-backup");
    fs::write(folder.join("snapshot.db"), "Error: context deadline exceeded\n").unwrap();
    for source in [folder.join("snapshot.db"), folder] {
        let error = refusal(&quorarium(&["verify", source.to_str().unwrap()]));
        assert!(
            error.contains("33 bytes and begins with `Error: context deadline exceeded\\n`"),
            "{error}"
        );
    }
}

#[reference::test]
fn new_files_with_an_alarm_come_with_a_warning() {
    let Some(folder) = reference::data("reports2") else { return };
    let file = folder.join("snapshot-with-an-alarm.db");
    for command in ["export", "repair"] {
        let (_, report) = written("alarm", &[command, file.to_str().unwrap()]);
        assert!(report["warnings"][0].as_str().unwrap().starts_with("alarm NOSPACE"), "{report}");
    }
}

#[test]
fn secrets_stay_hidden_if_a_manifest_was_saved_as_a_snapshot() {
    let file = scratch("manifest-as-backup").join("snapshot.db");
    for manifest in [
        "apiVersion: v1\ndata:\n  password: aHVudGVyMg==\nkind: Secret\n",
        r#"{"apiVersion":"v1","data":{"pw":"aHVudGVyMg=="},"kind":"Secret"}"#,
    ] {
        fs::write(&file, manifest).unwrap();
        let error = refusal(&quorarium(&["verify", file.to_str().unwrap()]));
        assert!(error.contains("not an etcd database") && !error.contains("aHV"), "{error}");
    }
}

#[reference::test]
fn get_of_a_compacted_revision_names_a_revision_that_works() {
    let Some(folder) = reference::data("reports5") else { return };
    let file = folder.join("routes-deleted.tar.gz");
    let get = ["get", file.to_str().unwrap(), "/apisix/routes/3", "--rev"];
    for options in [&["636"][..], &["636", "--prefix"], &["636", "--raw"]] {
        let message = refusal(&quorarium(&[&get, options].concat()));
        assert!(message.contains("compacted") && message.contains("--rev 620"), "{message}");
    }
    assert!(stdout(&[&get[..], &["620"]].concat()).contains("/r3"));
}

#[reference::test]
fn repair_without_any_key_writes_nothing() {
    let Some(folder) = reference::data("reports5") else { return };
    let (file, parent) = (folder.join("database-deleted.tar.gz"), scratch("no-keys"));
    let out = parent.join("out");
    let message =
        refusal(&quorarium(&["repair", file.to_str().unwrap(), "--out", out.to_str().unwrap()]));
    assert!(message.contains("pass the newest backup"), "{message}");
    assert_eq!(fs::read_dir(parent).unwrap().count(), 0);
}
