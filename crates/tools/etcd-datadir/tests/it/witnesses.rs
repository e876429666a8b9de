//! The verdicts on files of real etcd with backups and other members, right and wrong.

use etcd_datadir::{DataDir, DataFile, Repaired, Verification, Witness};
use files::report::Proof;
use serde_json::{Value, json};

use crate::corpus;
use crate::fixtures::listed;
use crate::machine::directory;
use crate::verdicts::{assert_matches, checksums};

struct Case {
    found: Verification,
    repaired: Repaired,
    /// Whether the repair has the keys that etcd served.
    is_exact: bool,
}

/// `line` names an archive, the directory in it, and the witnesses.
fn case(line: &str) -> Option<Case> {
    case_in("reports7", line)
}

fn case_in(folder: &str, line: &str) -> Option<Case> {
    let words: Vec<&str> = line.split(' ').collect();
    let files = corpus::files(&reference::data(folder)?, words[0]);
    let part = |name: &str| -> Vec<DataFile> {
        files.iter().filter(|file| file.path.split('/').nth(1) == Some(name)).cloned().collect()
    };
    let open = |name| DataDir::from_files(part(name)).unwrap();
    let witnesses: Vec<Witness> =
        words[2..].iter().map(|name| ((*name).into(), open(name))).collect();
    let input = open(words[1]);
    let mut found = input.verify(None);
    input.prove(&mut found, &witnesses);
    let repaired = input.repair_with(&witnesses, None, 0, Vec::new()).unwrap();
    let expected = part("expected.json")
        .pop()
        .map(|file| serde_json::from_slice::<Value>(file.kept().unwrap()).unwrap());
    let is_exact =
        expected.is_some_and(|it| it["keys"] == checksums(&directory(repaired.files.clone())));
    Some(Case { found, repaired, is_exact })
}

#[track_caller]
fn assert_line(proof: &Proof, start: &str, part: &str) {
    let line = proof.line().to_string();
    assert!(
        line.starts_with(start) && line.contains(part) && line.split(". ").count() <= 2,
        "{line}"
    );
}

#[reference::test]
fn witnesses_that_disagree_prevent_a_proof_and_name_the_key() {
    for (line, key, is_exact, is_clean) in [
        ("flipped-member m1 m0 m2", "/account/7", true, false),
        // The backup has m1's flipped bit, so the files do not show which side is right.
        ("flipped-member m1 m0 m2 from-m1.db", "/account/7", false, false),
        ("flipped-member m1 from-m1.db m2 m0", "/account/7", false, false),
        ("flipped-member m0 m1 m2 from-m1.db", "/account/7", true, true),
        ("flipped-member m0 from-m1.db", "/account/7", true, false),
        ("flipped-member m0 m1 m1 from-m1.db", "/account/7", true, false),
        ("flipped-member m1 m0 m0-earlier", "/account/7", false, false),
        ("seeded no-db backup.db", "/account/0", true, false),
        ("edited-value dir before.db after.db", "/account/3", false, false),
        ("edited-value dir before.db", "/account/3", false, false),
    ] {
        let Some(case) = case(line) else { return };
        assert_line(case.found.proof.as_ref().unwrap(), "Not proved", key);
        assert_line(&case.repaired.proof, "Not proved", key);
        assert_eq!((case.is_exact, case.found.is_clean()), (is_exact, is_clean), "{line}");
        assert!(!case.found.warnings.concat().contains("proves nothing"), "{line}");
        assert_eq!(case.repaired.discarded, [""; 0], "{line}");
    }
}

#[reference::test]
fn witnesses_that_are_backups_match_and_never_prove() {
    // Only the last backup is right.
    for line in [
        "edited-value dir after.db",
        "same-script dir other.db",
        "restored-twice no-db first-attempt.db",
        "healthy dir old.db backup.db",
    ] {
        let (Some(case), Some((_, backup))) = (case(line), line.rsplit_once(' ')) else { return };
        assert_matches(&case.repaired.proof, &[backup]);
    }
    let alone = case("edited-value after.db").unwrap().found.proof.unwrap();
    assert_line(&alone, "Intact since it was saved", "Not proved");
    let found = case("flipped-member m2 m0-earlier").unwrap().found;
    assert_matches(&found.proof.unwrap(), &["m0-earlier"]);
}

#[reference::test]
fn witnesses_are_needed_for_a_wal_that_may_not_be_complete() {
    for (line, reason) in
        [("seeded no-db", "entry 15 refers to unknown data"), ("rejected-put no-db", "restart")]
    {
        let Some(case) = case(line) else { return };
        assert_line(&case.repaired.proof, "Not proved", reason);
        let backup = crate::verdicts::backup_of(&case.repaired.files);
        assert!(!backup.repair(None, 0, Vec::new()).unwrap().proof.is_confirmed(), "{line}");
    }
}

#[reference::test]
fn witnesses_supply_data_that_they_cannot_prove() {
    for line in [
        "restored-twice no-db just-after.db",
        "restored-twice no-db restored-from.db",
        "old-pages dir backup.db",
        "no-member-id dir other",
        "seeded dir",
    ] {
        let Some(case) = case(line) else { return };
        assert_line(&case.repaired.proof, "Not proved", "`--with`");
        assert!(case.is_exact, "{line}");
    }
}

#[reference::test]
fn witnesses_do_not_make_a_healthy_member_look_damaged() {
    for (line, reason) in [
        ("healthy dir", "normal once etcd has purged old segments"),
        ("healthy dir old.db", "normal once etcd has purged old segments"),
        ("seeded dir", "normal after a restore"),
        ("flipped-member m0-earlier m2", "m2 confirms only the revisions that both have"),
    ] {
        let Some(Case { found, repaired, .. }) = case(line) else { return };
        assert_line(&repaired.proof, "Not proved", reason);
        assert!(found.is_clean() && !repaired.proof.line().text.contains("wrong"), "{line}");
        assert_eq!(found.proof, Some(repaired.proof));
    }
    assert!(case("healthy dir old.db").unwrap().found.warnings[0].contains("older than the WAL"));
    assert_eq!(case("healthy dir backup.db").unwrap().found.not_checked, [""; 0]);
}

#[reference::test]
fn witnesses_with_later_writes_show_a_loss() {
    let Some(Case { found, repaired, .. }) = case("rolled-back dir newer.db") else { return };
    assert_line(&repaired.proof, "Lost: newer.db has later writes", "Restore newer.db");
    assert!(!found.is_clean() && found.warnings.is_empty(), "{found:?}");
    assert_eq!(found.proof, Some(repaired.proof));
}

#[reference::test]
fn witnesses_show_and_repair_a_wrong_auth_revision() {
    let Some(Case { found, repaired, .. }) = case_in("reports8", "auth-revision m0 m1 m2") else {
        return;
    };
    assert!(!found.is_clean(), "{found:?}");
    assert_line(&found.proof.unwrap(), "Not proved", "differ in their auth revision");
    assert_eq!(json!(repaired.proof)["matches"], json!(["m1", "m2"]));
    assert_eq!(directory(repaired.files).inspect().auth.unwrap().revision, 8);
}

#[reference::test]
fn witnesses_that_share_a_damaged_database_prove_nothing() {
    let Some(case) = case_in("reports8", "shared-snapshot m0 m1") else { return };
    assert_matches(&case.repaired.proof, &["m1"]);
    assert_eq!(case.found.proof, Some(case.repaired.proof));
}

#[reference::test]
fn witnesses_do_not_outvote_a_database_that_a_backup_agrees_with() {
    let Some(Case { repaired, .. }) = case_in("reports8", "shared-snapshot m2 m0 m1 backup.db")
    else {
        return;
    };
    assert_line(&repaired.proof, "Not proved", "/account/3");
    let keys = listed(&directory(repaired.files), 0);
    let account = keys.iter().find(|kv| kv.key == "/account/3").unwrap();
    assert!(account.value.ends_with(b"100"), "{account:?}");
    assert_eq!(json!(repaired.proof)["matches"], json!(["backup.db"]));
}

#[reference::test]
fn witnesses_match_a_restore_with_a_revision_bump() {
    let Some(Case { found, repaired, .. }) = case_in("reports8", "bumped dir backup.db") else {
        return;
    };
    assert!(found.is_clean() && found.warnings.is_empty(), "{found:?}");
    assert_matches(&found.proof.unwrap(), &["backup.db"]);
    assert_eq!(listed(&directory(repaired.files), 0).len(), 12);
}
