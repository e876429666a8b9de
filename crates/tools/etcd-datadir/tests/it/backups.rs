//! Backups from before and after a restored member's files, and from other clusters.

use etcd::request::{Compact, Request};
use etcd_datadir::{DataDir, DataFile, Repaired, Witness};

use crate::earlier_data::without_database;
use crate::fixtures::{DB, WAL, listed, restored, with_db_changed, without_pages};
use crate::lab::Lab;
use crate::machine::{Machine, directory};
use crate::verdicts::backup_of;

/// The files of one history: twice before a restore, right after it, and twice later.
fn history() -> [Vec<DataFile>; 5] {
    let write = |machine: &mut Machine, value: &str| {
        (0..4).for_each(|key| machine.put(&format!("key/{key}"), &format!("{value}-{key}")));
        machine.files()
    };
    let mut machine = Machine::boot(&[]);
    let [older, source] = ["older", "saved"].map(|value| write(&mut machine, value));
    let mut machine = Machine::boot(&restored(&backup_of(&source)));
    [older, source, machine.files(), write(&mut machine, "early"), write(&mut machine, "late")]
}

fn repair(files: Vec<DataFile>, backups: &[&[DataFile]]) -> Repaired {
    let witnesses: Vec<_> = backups.iter().map(|it| ("saved.db".into(), backup_of(it))).collect();
    directory(files).repair_with(&witnesses, None, 0, Vec::new()).unwrap()
}

#[track_caller]
fn assert_refused(files: Vec<DataFile>, backup: &[DataFile]) {
    let witnesses = [("saved.db".into(), backup_of(backup))];
    let result = directory(files).repair_with(&witnesses, None, 0, Vec::new());
    let error = result.map(|repaired| repaired.proof).unwrap_err().to_string();
    assert!(error.starts_with("saved.db could be newer than the WAL"), "{error}");
}

/// The files of a restored member, and its files after more writes to the same keys and a compaction.
fn before_and_after_a_compaction() -> [Vec<DataFile>; 2] {
    let [_, source, ..] = history();
    let mut machine = Machine::boot(&restored(&backup_of(&source)));
    ["early", "late"].map(|value| {
        (0..4).for_each(|key| machine.put(&format!("key/{key}"), &value.repeat(200)));
        if value == "late" {
            let revision = machine.revision();
            machine.call(Request::Compact(Compact { revision, physical: true })).unwrap();
        }
        machine.files()
    })
}

#[test]
fn backups_that_are_newer_and_compacted_are_refused() {
    let [early, late] = before_and_after_a_compaction();
    assert_refused(without_database(&early), &late);
    assert_refused(without_pages(early.clone(), b"earlyearly"), &late);

    // `verify` must not advise that repair either.
    let input = directory(without_database(&early));
    let mut found = input.verify(None);
    input.prove(&mut found, &[("saved.db".into(), backup_of(&late))]);
    let line = found.proof.unwrap().line().to_string();
    assert!(!line.contains("can rebuild"), "{line}");
    assert!(found.warnings.concat().contains("could be newer than the WAL"), "{line}");
}

#[test]
fn backups_of_a_restore_that_could_be_newer_are_used_as_the_refusal_says() {
    let mut machine = Machine::boot(&[]);
    (0..20).for_each(|key| machine.put(&format!("key/{key}"), "saved"));
    let source = machine.files();
    let fresh = restored(&backup_of(&source));
    let mut machine = Machine::boot(&fresh);
    machine.put("key/0", "later");
    let intact = machine.files();
    let mut files = without_database(&intact);
    assert_refused(files.clone(), &source);

    files.extend(fresh.into_iter().filter(|file| file.path == DB));
    let repaired = repair(files, &[]);
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(intact), 0));
}

#[test]
fn backups_from_any_time_of_the_same_history_do_not_disagree() {
    let all = history();
    for own in 2..all.len() {
        for (time, backup) in all.iter().enumerate() {
            let line = repair(all[own].clone(), &[&all[1], backup]).proof.line().to_string();
            let expected =
                if time > own { "Lost: saved.db has later writes" } else { "Matches saved.db." };
            assert!(line.starts_with(expected), "files {own}, backup {time}: {line}");
        }
    }
}

#[test]
fn backups_that_are_newer_do_not_get_the_wal_again() {
    let [.., early, late] = history();
    assert_refused(without_database(&early), &late);
    let line = repair(without_database(&early), &[&early, &late]).proof.line().to_string();
    assert!(line.starts_with("Lost: saved.db has later writes"), "{line}");
}

#[test]
fn backups_of_another_cluster_show_no_loss() {
    let (mut own, mut other) = (Machine::boot(&[]), Machine::boot(&[]));
    own.put("own", "value");
    (0..20).for_each(|_| other.put("other", "value"));
    other.call(Request::Compact(Compact { revision: other.revision(), physical: true })).unwrap();
    let line = repair(own.files(), &[&other.files()]).proof.line().to_string();
    assert!(line.starts_with("Proved: the complete WAL"), "{line}");
}

#[test]
fn backups_replace_a_database_with_demonstrated_damage() {
    let [.., late] = history();
    let flip = |files, text: &str| with_db_changed(files, text.as_bytes(), |bytes| bytes[0] ^= 1);
    let repaired = repair(flip(flip(late.clone(), "late-1"), "saved-2"), &[&late]);
    let line = repaired.proof.line().to_string();
    assert!(line.starts_with("Not proved") && line.contains("differs in key/2"), "{line}");
    assert_eq!(listed(&directory(repaired.files), 9), listed(&directory(late), 9));
}

#[test]
fn backups_from_before_the_wal_still_keep_two_members_from_overruling_a_database() {
    let mut lab = Lab::with(3, |config| {
        config.segment_bytes = 2 << 10;
        config.snapshot_count = 20;
    });
    let leader = lab.elect();
    let files = |lab: &Lab, member: usize| {
        DataDir::from_disk(&lab.machines[member].disk, "/var/lib/etcd").unwrap().files().to_vec()
    };
    lab.put(leader, "account", "RIGHT").unwrap();
    lab.ticks(5);
    let backup = backup_of(&files(&lab, 0));
    for number in 0..80 {
        lab.put(leader, &format!("key/{number}"), "value").unwrap();
    }
    lab.ticks(5);
    let purged = |member| files(&lab, member).into_iter().filter(|it| it.path != WAL).collect();
    let own = directory(purged(0));
    assert!(
        own.inspect().wal.unwrap().first_index > Some(backup.state().unwrap().applied_index() + 1)
    );
    let with_shared_damage = |member| {
        let files = with_db_changed(purged(member), b"RIGHT", |value| value[0] ^= 1);
        (format!("m{member}"), directory(files))
    };
    let witnesses = [with_shared_damage(1), with_shared_damage(2), ("old.db".into(), backup)];
    let value = |witnesses: &[Witness]| {
        let repaired = own.repair_with(witnesses, None, 0, Vec::new()).unwrap();
        listed(&directory(repaired.files), 0).swap_remove(0).value
    };
    assert_eq!(value(&witnesses[..2]), "SIGHT");
    assert_eq!(value(&witnesses), "RIGHT");
}
