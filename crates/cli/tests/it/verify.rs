//! Tests the text that `verify` prints, and its limit on members.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::directories::{corpus, quorarium, refusal, scratch};

/// Returns the output for an input that has findings.
fn verify(path: &Path, options: &[&str]) -> String {
    let output = quorarium(&[&["verify", path.to_str().unwrap()], options].concat());
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[reference::test]
fn a_missing_file_gets_a_next_step() {
    let Some(corpus) = corpus() else { return };
    for (case, next) in [
        ("zookeeper/d30-corrupt/c14-missing-middle-log", "`repair` copies what is recoverable"),
        ("etcd/E19_db_removed.tar.gz", "start etcd, which does not need this file"),
    ] {
        let text = verify(&corpus.join(case), &[]);
        assert!(text.contains(&format!("\nnext: {next}")), "{text}");
    }
}

#[reference::test]
fn an_oversized_record_length_is_not_called_torn() {
    let Some(corpus) = corpus() else { return };
    let text = verify(&corpus.join("zookeeper/d30-corrupt/c09-huge-length-middle"), &[]);
    let is_named = text.contains("length: #27\n    invalid record length 2147483647; 23 intact");
    assert!(is_named && !text.contains("torn"), "{text}");
}

#[reference::test]
fn a_long_report_lists_each_kind_and_counts_the_rest() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/E32_db_key_order.tar.gz");
    let (text, json) = (verify(&path, &[]), verify(&path, &["--json"]));
    assert!(text.lines().count() < 50 && text.contains("key order: page"), "{text}");
    let omitted = text.lines().find_map(|line| line.strip_prefix("not listed: ")).unwrap();
    let json: Value = serde_json::from_str(&json).unwrap();
    for (label, field) in [("DAMAGED", "damage"), ("LOST", "lost")] {
        let listed = text.lines().filter(|line| line.starts_with(label)).count();
        let counts = omitted.split(", ").filter(|count| count.contains(label));
        let counts = counts.map(|count| count.split(' ').next().unwrap().parse::<usize>().unwrap());
        assert_eq!(listed + counts.sum::<usize>(), json[field].as_array().unwrap().len(), "{text}");
    }
}

#[test]
fn at_most_16_members_are_compared() {
    let folder = scratch("many-members");
    let add = |number: u32| {
        let wal = folder.join(format!("m{number}/member/wal"));
        fs::create_dir_all(&wal).unwrap();
        fs::write(wal.join("0000000000000000-0000000000000000.wal"), "").unwrap();
    };
    (1..=16).for_each(add);
    let report: Value = serde_json::from_str(&verify(&folder, &["--json"])).unwrap();
    assert_eq!(report["members"].as_array().unwrap().len(), 16);
    add(17);
    let error = refusal(&quorarium(&["verify", folder.to_str().unwrap()]));
    assert!(error.contains("17 data directories found, choose one: m1/"), "{error}");
}

#[test]
fn age_is_named_whatever_the_file_is_called() {
    for head in ["age-encryption.org/v1\n-> X25519 ", "\r\n-----BEGIN AGE ENCRYPTED FILE-----\r\n"]
    {
        for name in ["snapshot.db.age", "snapshot.db", "etcd.tar.gz.age", "monday"] {
            let folder = scratch("age");
            fs::write(folder.join(name), head).unwrap();
            fs::write(folder.join("notes.txt"), "notes").unwrap();
            for path in [folder.join(name), folder] {
                let error = refusal(&quorarium(&["verify", path.to_str().unwrap()]));
                assert!(error.contains(&format!("{name} is encrypted with age")), "{error}");
            }
        }
    }
}

#[reference::test]
fn proof_is_required_only_on_request_and_can_come_from_another_member() {
    let Some(reports) = reference::data("reports6") else { return };
    let folder = scratch("proof");
    let repair = |input: &Path, out: &str, flags: &[&str]| {
        let out = folder.join(out);
        let output = quorarium(
            &[
                &["repair", "--json", input.to_str().unwrap(), "--out", out.to_str().unwrap()],
                flags,
            ]
            .concat(),
        );
        assert!(out.join("member/snap/db").exists(), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        (output.status.code().unwrap(), report)
    };
    let member = |name| reports.join("old-copy-of-a-member.tar.gz/old-copy-of-a-member").join(name);
    let (lossy, other) = (reports.join("old-leaf.tar.gz"), member("m1"));
    let flags = ["--require-proof", "--with", other.to_str().unwrap()];
    let (code, report) = repair(&lossy, "plain", &[]);
    assert_eq!((code, &report["proof"]["status"]), (1, &"lost".into()));
    let (code, report) = repair(&lossy, "foreign", &flags);
    assert!(code == 1 && report["warnings"].to_string().contains("m1 proves nothing"), "{report}");
    assert_eq!(repair(&member("m0"), "copy", &[]).1["proof"]["by"], "complete_wal");
    fs::remove_file(folder.join("copy/member/snap/db")).unwrap();
    // Entry 9 deletes a key that the WAL never wrote, which a lost database may have had.
    let (_, report) = repair(&folder.join("copy"), "rebuilt", &[]);
    assert!(report["proof"]["reason"].to_string().contains("entry 9 refers to"), "{report}");
    // The rebuilt WAL has no entries, so it proves nothing on its own.
    assert_eq!(repair(&folder.join("rebuilt"), "alone", &flags[..1]).0, 1);
    let (code, report) = repair(&folder.join("rebuilt"), "confirmed", &flags);
    assert_eq!((code, &report["proof"]["by"]), (0, &"member".into()), "{report}");
    assert!(report["proof"]["through"].is_u64());
}

#[reference::test]
fn zookeeper_tree_after_a_lossy_repair_needs_another_copy_to_match() {
    let Some(cases) = reference::data("corpus/zookeeper/d30-corrupt") else { return };
    let (folder, whole) = (scratch("zookeeper-proof"), cases.join("c02-bitflip-old-log"));
    for (case, with_whole) in
        [("c14-missing-middle-log", "Not proved"), ("c08-zero-length-middle", "Matches ")]
    {
        let out = folder.join(case);
        quorarium(&["repair", cases.join(case).to_str().unwrap(), "--out", out.to_str().unwrap()]);
        for (flags, verdict) in [
            (&[][..], "Not proved: it comes from a repair"),
            (&["--with", whole.to_str().unwrap()], with_whole),
        ] {
            let report = String::from_utf8(
                quorarium(&[&["verify", out.to_str().unwrap()], flags].concat()).stdout,
            )
            .unwrap();
            assert!(report.lines().last().unwrap().starts_with(verdict), "{case}: {report}");
        }
    }
}

/// The path of a directory or a file in an archive of real servers' files.
fn reported(archive: &str, name: &str) -> Option<String> {
    let path = reference::data("reports8")?.join(format!("{archive}.tar.gz/{archive}/{name}"));
    Some(path.display().to_string())
}

/// The exit code and the JSON of a command.
fn outcome(arguments: &[&str]) -> (i32, Value) {
    let output = quorarium(&[arguments, &["--json"]].concat());
    (output.status.code().unwrap(), serde_json::from_slice(&output.stdout).unwrap())
}

#[reference::test]
fn proof_is_not_given_by_a_member_with_the_same_damage() {
    let [Some(own), Some(other)] = ["m0", "m1"].map(|name| reported("shared-snapshot", name))
    else {
        return;
    };
    let out = scratch("shared-snapshot").join("out");
    let (code, report) = outcome(&[
        "repair",
        &own,
        "--with",
        &other,
        "--require-proof",
        "--out",
        out.to_str().unwrap(),
    ]);
    let proof = &report["proof"];
    assert_eq!((code, &proof["status"]), (1, &"unproved".into()), "{report}");
    assert_eq!(proof["matches"], json!([other]));
    assert_eq!(outcome(&["verify", &own, "--with", &other]).0, 0);
}

#[reference::test]
fn members_with_another_auth_revision_do_not_agree() {
    let Some(archive) = reference::data("reports8/auth-revision.tar.gz") else { return };
    let (code, report) = outcome(&["verify", archive.to_str().unwrap()]);
    assert_eq!((code, &report["agree"]), (1, &json!(false)), "{report}");
    assert!(report["best"].as_str().unwrap().ends_with("m1"), "{report}");
}

#[reference::test]
fn a_digest_mismatch_is_damage() {
    let Some(directory) = reported("zookeeper-partial", "dir") else { return };
    let (code, report) = outcome(&["verify", &directory]);
    assert_eq!((code, &report["damage"][0]["kind"]), (1, &json!("digest")), "{report}");
}

#[reference::test]
fn a_revision_bump_is_no_key() {
    let Some(directory) = reported("bumped", "dir") else { return };
    let counted = quorarium(&["get", &directory, "--count-only"]);
    assert_eq!(String::from_utf8(counted.stdout).unwrap().trim(), "12");
    assert_eq!(outcome(&["inspect", &directory]).1["space"]["live_keys"], 12);
}

#[reference::test]
fn causes_are_named_beside_their_symptoms() {
    let Some(reports) = reference::data("reports6") else { return };
    let folder = scratch("causes");
    let printed = |arguments: &[&str]| String::from_utf8(quorarium(arguments).stdout).unwrap();
    for (command, input, cause) in [
        ("verify", "misdirected-refused.tar.gz", "next: a trial of `repair` has failed"),
        ("verify", "broken-snapshots.tar.gz", "is renamed to .snap.broken"),
        ("verify", "old-copy-of-a-member.tar.gz", "m2 is behind"),
        ("verify", "twelve-keys.scn", "alarm NOSPACE"),
        ("inspect", "wal-after-defrag.scn", "no snapshot covers them"),
        ("verify", "preallocation.scn", "Proved: "),
    ] {
        let [mut path, out] = [&reports, &folder].map(|it| it.join(input).display().to_string());
        if input.contains(".scn") {
            printed(&["run", &path, "--export-node", "n1", "--out", &out]);
            path = out;
        }
        let text = printed(&[command, &path]);
        assert_eq!(text.matches(cause).count(), 1, "{text}");
    }
}
