//! Tests directories from user reports: how ZooKeeper 3.8.0 and 3.9.5 handle them, and what can be recovered.

use files::DataFile;
use files::report::{DamageKind, LostKind, Served, Verdict, Verification};
use zookeeper::{Acl, Zxid};
use zookeeper_datadir::{DataDir, Repaired, diff};

use crate::corpus::{edited, report};
use crate::real::{self, RealZooKeeper};

fn served(found: &Verification) -> Option<i64> {
    match found.served {
        Some(Served::Transaction(zxid)) => Some(zxid.0),
        Some(Served::Revision(_)) | None => None,
    }
}

fn verify(directory: &DataDir, release: &str) -> Verification {
    directory.verify(Some(release.parse().unwrap()))
}

/// Repairs, and checks that a server of the release starts with the result and has its last transaction.
fn repair(directory: &DataDir, release: &str) -> (DataDir, Repaired) {
    let repaired = directory.repair(Some(release.parse().unwrap())).unwrap();
    let result = DataDir::from_files(repaired.files.clone()).unwrap();
    let found = verify(&result, release);
    assert_eq!(found.verdict, Verdict::Boots, "{found:#?}");
    assert_eq!(served(&found), Some(repaired.served.0), "{found:#?}");
    (result, repaired)
}

fn remedy(found: &Verification) -> &str {
    &found.advice.as_ref().unwrap().remedy
}

fn nodes(directory: &DataDir) -> usize {
    directory.state().unwrap().database.tree.len()
}

#[reference::test]
fn the_last_readable_snapshots_may_not_be_deleted() {
    let Some(directory) = report("newest-three-snapshots-rotten-delete-the-good-ones") else {
        return;
    };
    let inspection = directory.inspect();
    assert_eq!(inspection.purgeable, Vec::<String>::new());
    let needed = ["version-2/snapshot.23", "version-2/log.1"];
    assert_eq!(inspection.purge_breaks, needed, "as PurgeTxnLog does");
    let warnings = directory.verify(None).warnings;
    assert!(
        warnings[0].starts_with("autopurge would delete version-2/snapshot.23"),
        "{warnings:?}"
    );
}

#[reference::test]
fn nodes_that_a_damaged_snapshot_calls_ephemeral_are_lost_at_the_start() {
    let Some(directory) = report("one-bit-in-the-newest-snapshot-deletes-a-subtree") else {
        return;
    };
    for release in ["3.8.0", "3.9.5"] {
        let found = verify(&directory, release);
        assert_eq!((found.verdict, served(&found)), (Verdict::Boots, Some(0x96)));
        let lost: Vec<_> = found.lost.iter().map(|lost| (lost.what, &*lost.detail)).collect();
        let [(LostKind::Nodes, detail)] = lost[..] else { panic!("{lost:?}") };
        assert!(
            detail.starts_with("/brokers/topics and 20 znodes below it will be deleted"),
            "{detail}"
        );
        assert!(remedy(&found).contains("`repair` restores the flipped bit"));
        let (result, _) = repair(&directory, release);
        assert_eq!(nodes(&result), 62);
        assert_eq!(verify(&result, release).lost, []);
    }
}

#[reference::test]
fn a_snapshot_often_has_one_transaction_more_than_its_name_says() {
    let Some(directory) = report("repair-loses-31-transactions-that-the-server-keeps") else {
        return;
    };
    let found = verify(&directory, "3.8.0");
    assert_eq!((served(&found), &found.lost), (Some(0x96), &Vec::new()));
    let (result, repaired) = repair(&directory, "3.8.0");
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0x96), Vec::new()));
    assert_eq!(nodes(&result), 62);
    let kept = report("newest-snapshot-and-log-kept-one-called-lost").unwrap();
    let found = verify(&kept, "3.8.0");
    assert!(found.is_clean() && found.warnings.is_empty(), "{found:#?}");
    assert_eq!(kept.state_at(Zxid(0x77)).unwrap().database.last_processed, Zxid(0x77));
    let (kept, result) = (kept.state().unwrap(), result.state().unwrap());
    assert_eq!(diff(&kept.database.tree, &result.database.tree).next(), None);
}

#[reference::test]
fn a_snapshot_with_a_node_that_is_too_long_is_not_replaced_by_an_empty_tree() {
    let Some(directory) = report("large-node-in-the-snapshot-empty-tree-not-said") else { return };
    let found = verify(&directory, "3.8.0");
    assert_eq!(served(&found), Some(0), "the real server begins with the empty tree");
    assert_eq!(found.lost[0].title(), "transactions 0x1 to 0x8");
    assert!(remedy(&found).contains("-Djute.maxbuffer=2640000"), "{found:#?}");
    let repaired = directory.repair(None).unwrap();
    assert_eq!(repaired.served, Zxid(8));
    assert!(repaired.warnings[0].contains("-Djute.maxbuffer=2640000"), "{repaired:#?}");
    assert!(repaired.warnings[0].contains("No repair can fix this"), "{repaired:#?}");
    assert!(repaired.done.concat().contains("omitted version-2/snapshot.0"), "{repaired:#?}");
    let result = DataDir::from_files(repaired.files).unwrap();
    assert_eq!(result.verify(None).verdict, Verdict::Refuses, "rather than to begin empty");
    assert!(!remedy(&found).contains("repair") && !remedy(&result.verify(None)).contains("repair"));
    assert_eq!(result.state().unwrap().database.last_processed, Zxid(8));
}

#[reference::test]
fn a_hole_in_the_log_ends_it_for_releases_that_exit_there() {
    let Some(directory) = report("hole-in-the-log-repair-refuses") else { return };
    assert_eq!(verify(&directory, "3.9.5").verdict, Verdict::Refuses);
    let (_, repaired) = repair(&directory, "3.9.5");
    assert_eq!(repaired.served, Zxid(0xa9));
    assert!(repaired.discarded[0].starts_with("6 intact transactions, 0xac to 0xb1"));
    let (_, repaired) = repair(&directory, "3.8.4");
    assert_eq!(
        repaired.served,
        Zxid(0xb1),
        "an older server has them, and repair lists the others"
    );
    assert_eq!(repaired.discarded, ["transactions 0xaa to 0xab: missing from every file"]);
}

/// The same directory without a file.
fn without(directory: &DataDir, path: &str) -> DataDir {
    let files = directory.files().iter().filter(|file| file.path != path);
    DataDir::from_files(files.cloned()).unwrap()
}

/// Returns the directory with the given bits of a file flipped.
fn with_flips(directory: &DataDir, path: &str, flips: &[(usize, u8)]) -> DataDir {
    let files = directory.files().iter().map(|file| {
        if file.path != path {
            return file.clone();
        }
        let mut bytes = file.range(0, file.len()).unwrap().to_vec();
        for (at, mask) in flips {
            bytes[*at] ^= mask;
        }
        DataFile::new(path, bytes, file.len())
    });
    DataDir::from_files(files).unwrap()
}

#[reference::test]
fn what_follows_a_damaged_first_record_is_not_kept_without_it() {
    let Some(directory) = report("first-record-damaged-the-rest-is-kept") else { return };
    let log = "version-2/log.200000031";
    for release in ["3.8.4", "3.9.5"] {
        let (result, repaired) = repair(&directory, release);
        assert_eq!((repaired.served, repaired.discarded), (Zxid(0x2_0000_0043), Vec::new()));
        let tree = result.state().unwrap().database.tree;
        assert!(tree.node("/tasks/item-0000000045").is_some(), "it was one flipped bit");
        // With two more flipped bits, the checksum cannot locate them.
        let damaged = with_flips(&directory, log, &[(60, 0x11), (90, 4)]);
        let (_, repaired) = repair(&damaged, release);
        assert_eq!(repaired.served, Zxid(0x2_0000_0030));
        let lost = "18 intact transactions, 0x200000032 to 0x200000043, after the damage";
        assert!(repaired.discarded.concat().contains(lost), "{:?}", repaired.discarded);
    }
}

#[reference::test]
fn a_transaction_that_is_too_long_for_a_server_can_be_read_and_left_behind() {
    let Some(directory) = report("long-end-of-a-session-nothing-can-be-read") else { return };
    let found = verify(&directory, "3.8.0");
    assert_eq!((found.verdict, &found.damage), (Verdict::Refuses, &Vec::new()));
    assert!(remedy(&found).contains("-Djute.maxbuffer=2479248"), "{found:#?}");
    assert_eq!(nodes(&directory), 6);
    assert!(directory.inspect().is_restorable);
    let exported = DataDir::from_files(directory.export(None).unwrap().files).unwrap();
    assert_eq!(served(&exported.verify(None)), Some(0x132));
    let (result, repaired) = repair(&directory, "3.8.0");
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0x132), Vec::new()));
    assert_eq!(nodes(&result), 6);
    assert!(result.state_at(Zxid(0x100)).is_ok(), "older states are kept");
}

#[reference::test]
fn a_missing_access_list_stops_a_replay_and_closes_a_node() {
    let Some(directory) = report("acl-missing-when-deleted-boots") else { return };
    for release in ["3.8.4", "3.8.6", "3.9.2", "3.9.5"] {
        let found = verify(&directory, release);
        assert_eq!(found.reason, "java.lang.RuntimeException: Failed to fetch acls for 2");
        let (result, repaired) = repair(&directory, release);
        assert_eq!(repaired.served, Zxid(7));
        let (theirs, ours) = (directory.state().unwrap(), result.state().unwrap());
        assert_eq!(diff(&theirs.database.tree, &ours.database.tree).next(), None);
    }
    for release in ["3.8.3", "3.9.1"] {
        assert_eq!(verify(&directory, release).verdict, Verdict::Boots, "{release}");
    }
    let directory = report("node-without-its-acl-cannot-be-read").unwrap();
    let found = verify(&directory, "3.9.5");
    assert_eq!(found.verdict, Verdict::Boots);
    let [damage] = &found.damage[..] else { panic!("{found:#?}") };
    assert!(damage.record == "node /app/secret" && damage.detail.contains("MarshallingError"));
    let (result, _) = repair(&directory, "3.9.5");
    let tree = result.state().unwrap().database.tree;
    let acl = tree.acl(tree.node("/app/secret").unwrap()).map(<[Acl]>::to_vec);
    assert_eq!(acl, Some(vec![Acl::world(0)]), "nobody but the superuser");
    assert!(verify(&result, "3.9.5").is_clean());
}

#[reference::test]
fn a_member_with_an_epoch_file_that_is_no_number_does_not_start() {
    let Some(directory) = report("empty-current-epoch-boots") else { return };
    let found = directory.verify(None);
    assert_eq!(found.reason, "java.io.IOException: Found null in version-2/currentEpoch");
    let (_, repaired) = repair(&directory, "3.8.0");
    assert_eq!(repaired.done, ["set currentEpoch to 2 (it had no valid value)"]);
}

#[reference::test]
fn log_files_among_the_snapshots_stop_a_server_with_a_log_directory() {
    let Some(directory) = report("log-in-the-snapshot-directory-boots") else { return };
    let found = directory.verify(None);
    assert_eq!(found.verdict, Verdict::Refuses);
    let message = "Snapshot directory has log files. Check if dataLogDir and dataDir configuration is correct.";
    assert!(found.reason.ends_with(message), "{}", found.reason);
    assert_eq!(
        remedy(&found),
        "move log.* from data/version-2/ to datalog/version-2/ without overwriting any file, or use `repair` to do \
         this in a copy"
    );
    assert_eq!(directory.state().unwrap().database.last_processed, Zxid(0xb1));
    let (_, repaired) = repair(&directory, "3.8.0");
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0xb1), Vec::new()));
}

#[reference::test]
fn an_empty_newest_log_holds_nothing() {
    let Some(directory) = report("empty-newest-log-nothing-can-be-read") else { return };
    assert_eq!(served(&verify(&directory, "3.9.5")), Some(0xb1));
    assert_eq!(remedy(&verify(&directory, "3.8.4")), "delete version-2/log.b2");
    let inspection = directory.inspect();
    assert_eq!((inspection.reason, inspection.restored_zxid), (None, Some(Zxid(0xb1))));
}

#[reference::test]
fn a_log_directory_alone_is_not_a_lost_tree() {
    let Some(directory) = report("log-directory-alone-tree-called-lost") else { return };
    let found = directory.verify(None);
    let cause = found.advice.as_ref().unwrap().cause.english();
    assert!(cause.contains("This looks like a log directory (dataLogDir)"), "{cause}");
    let errors = [
        directory.state().unwrap_err().to_string(),
        directory.repair(None).unwrap_err().to_string(),
    ];
    for error in errors {
        assert!(error.contains("a folder that also contains the dataDir"), "{error}");
    }
}

#[reference::test]
fn snapshots_of_zeros_are_there_and_were_not_written() {
    let Some(directory) = report("snapshots-of-zeros-called-deleted") else { return };
    let found = directory.verify(None);
    let advice = found.advice.as_ref().unwrap();
    assert_eq!(advice.cause, "all 4 snapshots are unreadable");
    assert!(!advice.remedy.contains("repair"), "it would refuse: {}", advice.remedy);
    assert_eq!(found.damage.len(), 4);
    for damage in &found.damage {
        assert!(damage.kind == DamageKind::ZeroHole && damage.offset <= 200, "{damage:#?}");
        assert!(damage.detail.contains("because power failed"), "{damage:#?}");
    }
}

#[reference::test]
fn a_member_that_the_ensemble_removed_does_not_start() {
    let Some(directory) = report("member-removed-not-said") else { return };
    let found = directory.verify(None);
    assert_eq!(found.verdict, Verdict::Refuses);
    assert_eq!(found.reason, "java.lang.RuntimeException: My id 1 not in the peer list");
    let cause = found.advice.as_ref().unwrap().cause.english();
    assert!(cause.contains("transaction 0x100000003 removed member 1"), "{cause}");
    let warnings = directory.repair(None).expect("its files are intact").warnings.concat();
    assert!(warnings.contains(cause) && warnings.contains(remedy(&found)), "{warnings}");
    assert!(warnings.contains("No repair can fix this") && !remedy(&found).contains("repair"));
    let inspection = directory.inspect();
    assert_eq!(inspection.removed_zxid.map(|zxid| zxid.0), Some(0x1_0000_0003));
    assert!(inspection.overview().to_string().contains(cause));
    assert_eq!(report("members-equal-n1").unwrap().inspect().removed_zxid, None);
}

#[reference::test]
fn an_empty_newest_log_has_a_next_step_in_every_release() {
    let Some(directory) = report("empty-newest-log-nothing-can-be-read") else { return };
    assert_eq!(remedy(&verify(&directory, "3.8.4")), "delete version-2/log.b2");
    assert!(remedy(&verify(&directory, "3.9.5")).starts_with("start the server, which deletes"));
}

#[reference::test]
fn damage_with_which_a_server_starts_has_a_next_step() {
    let Some(directory) = report("newest-three-snapshots-rotten-delete-the-good-ones") else {
        return;
    };
    let found = directory.verify(None);
    assert!(
        found.verdict == Verdict::Boots && remedy(&found).starts_with("`repair`"),
        "{found:#?}"
    );
}

#[reference::test]
fn members_in_step_are_equal() {
    let Some(first) = report("members-equal-n1") else { return };
    let second = report("members-equal-n2").unwrap().state().unwrap().database.tree;
    let tree = first.state().unwrap().database.tree;
    assert_eq!(diff(&tree, &second).collect::<Vec<_>>(), []);
    let behind = report("member-is-behind").unwrap().state().unwrap().database;
    assert_eq!(behind.last_processed, Zxid(0x2_0000_003c));
    let older = first.state_at(behind.last_processed).unwrap().database.tree;
    assert_eq!(diff(&older, &behind.tree).collect::<Vec<_>>(), []);
}

#[reference::test]
fn damage_names_the_file_the_offset_and_the_last_tree_before_it() {
    let Some(directory) = report("damaged-record-tree-names-no-file") else { return };
    let error = directory.state().unwrap_err().to_string();
    assert!(
        error.starts_with("version-2/log.a7 is damaged at offset 928: checksum mismatch"),
        "{error}"
    );
    assert!(error.ends_with("`--at 0xac`"), "{error}");
    assert!(directory.state_at(Zxid(0xac)).is_ok());
    let (_, repaired) = repair(&directory, "3.9.5");
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0xb1), Vec::new()));
}

#[reference::test]
fn zeros_over_a_record_are_named() {
    let Some(directory) = report("zeros-over-the-middle-of-a-record-not-said") else { return };
    let found = directory.verify(None);
    assert_eq!(found.damage[0].byte, Some(4096));
    assert!(found.damage[0].detail.contains("8192 bytes from offset 4096 are zeros"), "{found:#?}");
}

#[reference::test]
fn a_counter_of_sequential_nodes_that_runs_out_is_announced() {
    let Some(directory) = report("sequence-has-run-out-not-said") else { return };
    let warnings = directory.verify(None).warnings;
    assert!(warnings[0].starts_with("/locks: `create -s` succeeds 1 more time,"), "{warnings:?}");
}

#[reference::test]
fn the_last_snapshot_is_restored_if_a_single_bit_was_flipped() {
    let Some(directory) = report("one-bit-in-the-newest-snapshot-deletes-a-subtree") else {
        return;
    };
    let older = ["snapshot.0", "snapshot.27", "snapshot.48", "log.1", "log.29", "log.4a"];
    let alone = older
        .iter()
        .fold(directory, |directory, name| without(&directory, &format!("version-2/{name}")));
    assert!(alone.state().is_err(), "nothing starts");
    let (result, repaired) = repair(&alone, "3.9.5");
    assert_eq!((repaired.served, nodes(&result)), (Zxid(0x96), 62));
    assert!(repaired.done[0].contains("restored flipped bit"), "{:?}", repaired.done);
}

#[reference::test]
fn two_flipped_bits_that_look_like_one_are_not_restored() {
    let Some(directory) = report("repair-loses-31-transactions-that-the-server-keeps") else {
        return;
    };
    // In the path of `setData /controller_epoch`. One bit of the byte between them has the same effect on the checksum.
    let log = "version-2/log.78";
    let damaged = with_flips(&directory, log, &[(71, 2), (73, 2)]);
    let halfway = with_flips(&damaged, log, &[(72, 4)]);
    let zxid = halfway.records().find(|record| record.log.file.path == log).unwrap().what;
    assert_eq!(zxid.map(|logged| logged.header.zxid), Ok(Zxid(0x78)), "its checksum is right");
    let damage = damaged.verify(None).damage;
    let damage = damage.iter().find(|damage| damage.file == log).unwrap();
    assert!(!damage.detail.contains("flipped"), "{damage:#?}");
    let (_, repaired) = repair(&damaged, "3.8.6");
    assert!(!repaired.done.concat().contains("flipped"), "{:?}", repaired.done);
}

#[reference::test]
fn a_snapshot_with_parts_of_lost_transactions_gives_way_to_an_older_one() {
    let Some(folder) = crate::corpus::folder() else { return };
    let fuzzy = crate::corpus::cases(&folder).into_iter().find(|case| case.name == "d12-fuzzy-3.8");
    let whole = DataDir::from_files(fuzzy.unwrap().files).unwrap();
    let newest = whole.database().snapshots.last().unwrap().clone();
    let read = newest.read(i32::MAX).unwrap();
    let (name, end) = (newest.zxid, read.digest.unwrap().zxid);
    assert!(name.next() < end, "it was written while transactions went on: {name} {end}");
    // The log ends within them.
    let last = Zxid(i64::midpoint(name.0, end.0));
    let files = whole.files().iter().filter_map(|file| {
        let log = whole.database().logs.iter().find(|log| log.file.path == file.path);
        let Some(log) = log else { return Some(file.clone()) };
        let mut records = zookeeper::txnlog::Records::new(log);
        let next = records
            .find(|record| record.what.as_ref().is_ok_and(|logged| logged.header.zxid > last));
        match next {
            Some(next) if next.offset == 16 => None,
            Some(next) => Some(file.until(next.offset + 20)),
            None => Some(file.clone()),
        }
    });
    let cut = DataDir::from_files(files).unwrap();
    assert!(!cut.state().unwrap().is_complete());
    let (result, repaired) = repair(&cut, "3.8.0");
    assert_eq!(repaired.served, last, "{:?}", repaired.done);
    let (ours, theirs) = (result.state().unwrap(), whole.state_at(last).unwrap());
    assert_eq!(diff(&ours.database.tree, &theirs.database.tree).next(), None);
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn a_real_server_starts_with_what_repair_writes() {
    if !real::is_there() {
        return;
    }
    for name in [
        "one-bit-in-the-newest-snapshot-deletes-a-subtree",
        "repair-loses-31-transactions-that-the-server-keeps",
        "hole-in-the-log-repair-refuses",
        "long-end-of-a-session-nothing-can-be-read",
        "acl-missing-when-deleted-boots",
        "node-without-its-acl-cannot-be-read",
    ] {
        let Some(directory) = report(name) else { return };
        let (result, repaired) = repair(&directory, "3.9.5");
        let folder = real::folder(&format!("zookeeper-reported-{name}"));
        for file in &repaired.files {
            let bytes = file.range(0, file.len()).unwrap();
            std::fs::write(folder.join("data").join(&file.path), bytes).unwrap();
        }
        let server = RealZooKeeper::start(&folder).unwrap_or_else(|log| panic!("{name}: {log}"));
        drop(server);
        let written = real::files(&folder.join("data/version-2")).snapshots.pop().unwrap();
        assert_eq!(written.zxid, repaired.served, "{name}");
        let (theirs, ours) = (written.read(i32::MAX).unwrap(), result.state().unwrap());
        assert_eq!(diff(&theirs.tree, &ours.database.tree).collect::<Vec<_>>(), [], "{name}");
    }
}

/// A member whose log begins with the second epoch, as after a restart and a purge.
fn from_the_second_epoch() -> Option<DataDir> {
    const FIRST_OF_THE_EPOCH: u64 = 2539;
    let member = report("members-equal-n1")?;
    let log = &member.database().logs[1].file;
    let records = log.range(FIRST_OF_THE_EPOCH, log.len() - FIRST_OF_THE_EPOCH).unwrap();
    let bytes = [&log.range(0, 16).unwrap()[..], &records[..]].concat();
    Some(edited(&member, &["log.1"], &[("version-2/log.200000001", &bytes)]))
}

#[reference::test]
fn a_log_that_begins_with_a_later_epoch_is_not_the_whole_history() {
    let Some(member) = from_the_second_epoch() else { return };
    assert_eq!(member.verify(None).lost, []);
    for left in [&[][..], &[("version-2/snapshot.10000002b", &b"ZKSN"[..])]] {
        let directory = edited(&member, &["snapshot."], left);
        assert!(remedy(&directory.verify(None)).contains("restore a snapshot from a backup"));
        let error = directory.repair(None).unwrap_err().to_string();
        assert!(error.starts_with("cannot restore a data tree"), "{error}");
        assert!(directory.state_after(None).is_err());
        assert!(directory.state_at(Zxid(0x2_0000_0002)).is_err());
    }
    let whole = edited(&report("members-equal-n1").unwrap(), &["snapshot."], &[]);
    assert_eq!(nodes(&repair(&whole, "3.8.0").0), nodes(&member));
}

#[reference::test]
fn transactions_that_are_missing_at_the_end_of_an_epoch_are_lost() {
    let Some(member) = from_the_second_epoch() else { return };
    for deleted in [&["snapshot.2"][..], &["snapshot.1", "snapshot.2"]] {
        let directory = edited(&member, deleted, &[]);
        let found = verify(&directory, "3.9.5");
        let [lost] = &found.lost[..] else { panic!("{found:#?}") };
        assert!(lost.detail.starts_with("digest mismatch at 0x200000001"), "{lost:?}");
        assert_eq!(repair(&directory, "3.9.5").1.discarded.len(), 1);
    }
}

#[reference::test]
fn a_member_does_not_start_unless_its_id_is_a_number() {
    let Some(member) = report("members-equal-n1") else { return };
    for (content, line) in [("", "null"), ("1 \n", "1 "), ("x\n", "x")] {
        let directory = edited(&member, &[], &[("myid", content.as_bytes())]);
        let found = verify(&directory, "3.8.0");
        assert_eq!(found.verdict, Verdict::Refuses);
        assert!(found.reason.ends_with(&format!(": serverid {line} is not a number")), "{found:?}");
        let warnings = directory.repair(None).unwrap().warnings;
        assert!(warnings[0].starts_with("the first line of myid"), "{warnings:?}");
    }
}

#[reference::test]
fn an_epoch_with_spaces_is_written_again() {
    let Some(member) = report("members-equal-n1") else { return };
    let directory = edited(&member, &[], &[("version-2/currentEpoch", b"2 \n")]);
    let (_, repaired) = repair(&directory, "3.8.0");
    assert_eq!(&*repaired.done[0], "rewrote currentEpoch as 2, without whitespace");
}

#[reference::test]
fn every_log_that_was_never_written_is_to_be_deleted() {
    let Some(one) = report("empty-newest-log-nothing-can-be-read") else { return };
    let two = edited(&one, &[], &[("version-2/log.b3", b"")]);
    assert_eq!(remedy(&verify(&two, "3.8.0")), "delete version-2/log.b2, version-2/log.b3");
}

#[reference::test]
fn repair_is_not_advised_for_a_long_transaction_whose_node_still_exists() {
    let Some(whole) = report("long-end-of-a-session-nothing-can-be-read") else { return };
    assert!(remedy(&whole.verify(None)).contains("`repair`"), "its nodes are small");
    let records = whole.records().filter_map(|record| record.what.ok());
    let mut logged: Vec<_> = records.take(2).collect();
    let zookeeper::txn::Txn::Create(create) = &mut logged[1].txn else { panic!("{logged:?}") };
    create.data = Some(vec![b'x'; 2_500_000].into());
    let mut log = zookeeper::txnlog::header();
    log.extend(logged.iter().flat_map(|logged| zookeeper::txnlog::frame(&logged.encode())));
    let directory = edited(&whole, &["log"], &[("version-2/log.1", &log)]);
    let found = directory.verify(None);
    assert!(remedy(&found).ends_with("on the server and its clients"), "{found:#?}");
}

#[reference::test]
fn a_long_node_is_named_although_a_newer_snapshot_is_damaged() {
    let Some(large) = report("large-node-in-the-snapshot-empty-tree-not-said") else { return };
    let cut = large.database().snapshots[1].file.range(0, 5000).unwrap();
    for deleted in [&[][..], &["snapshot.0"]] {
        let directory = edited(&large, deleted, &[("version-2/snapshot.9", &cut[..])]);
        assert!(remedy(&verify(&directory, "3.8.0")).contains("-Djute.maxbuffer=2640000"));
    }
}
