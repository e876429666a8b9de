//! Tests how the commands match the entries of a purged or damaged WAL with revisions.

use etcd::mvcc::Bucket;
use etcd::request::{Compact, Compare, CompareResult, CompareTarget, Operation, Put, Request, Txn};
use etcd_datadir::{DamageKind, DataDir, DataFile, ExportAs};

use crate::fixtures::{WAL, after_a_restore, cut, with_db_changed};
use crate::lab::Lab;
use crate::machine::{Machine, changed, directory};

fn rows(files: &[DataFile]) -> Vec<(bytes::Bytes, bytes::Bytes)> {
    directory(files.to_vec()).state().unwrap().store().backend().bucket(Bucket::Key)
}

fn put(key: &str, value: &str) -> Put {
    Put { key: key.to_owned().into(), value: value.to_owned().into(), ..Put::default() }
}

fn guarded(key: &str, revision: i64, value: &str) -> Request {
    let compare = Compare::one(key.to_owned(), CompareResult::Equal, CompareTarget::Mod(revision));
    let success = vec![Operation::Put(put(key, value))];
    Request::Txn(Txn { compares: vec![compare], success, failure: Vec::new() })
}

/// Deploys 20 keys as blue, green and blue again, and compacts the first two rounds.
fn redeployed(mut machine: Machine, request: fn(Put) -> Request) -> Vec<DataFile> {
    for (round, color) in ["blue", "green", "blue"].into_iter().enumerate() {
        let mut revision = 0;
        for number in 1..=20 {
            let put = put(&format!("cfg/{number}"), &format!("{color}-{number}"));
            revision = machine.call(request(put)).unwrap().revision().unwrap();
        }
        if round == 1 {
            machine.call(Request::Compact(Compact { revision, physical: true })).unwrap();
        }
    }
    machine.put("orders/1", "paid");
    machine.files()
}

#[test]
fn repeated_puts_never_replace_intact_revisions_wherever_the_wal_is_damaged() {
    let in_txn = |put: Put| {
        let compare = Compare::one(put.key.clone(), CompareResult::Less, CompareTarget::Version(9));
        let success = vec![Operation::Put(put)];
        Request::Txn(Txn { compares: vec![compare], success, failure: Vec::new() })
    };
    for files in [
        redeployed(Machine::boot(&[]), Request::Put),
        redeployed(after_a_restore(), Request::Put),
        redeployed(after_a_restore(), in_txn),
    ] {
        let used = files.iter().find(|file| file.path == WAL).unwrap().kept().unwrap().len();
        let zeroed = (1..used / 512).map(|sector| {
            let zero = |bytes: &mut Vec<u8>| bytes[sector * 512..][..512].fill(0);
            let shortened = |file: &DataFile| changed(&file.until(used as u64 + 512), zero);
            files
                .iter()
                .map(|file| if file.path == WAL { shortened(file) } else { file.clone() })
                .collect()
        });
        let truncated = [10, 25, 30, 45].map(|entries| cut(files.clone(), entries));
        for (case, damaged) in zeroed.chain(truncated).enumerate() {
            let repaired = directory(damaged).repair(None, 0, Vec::new()).unwrap();
            assert!(rows(&repaired.files) == rows(&files), "case {case}: {:?}", repaired.done);
        }
    }
}

/// 1,200 guarded writes to three keys, of which the WAL has only the last few hundred.
fn guarded_writes(compacted: Option<i64>) -> Vec<DataFile> {
    let mut lab =
        Lab::with(1, |config| (config.segment_bytes, config.snapshot_count) = (16 << 10, 50));
    lab.elect();
    let mut revisions = [0; 3];
    for number in 0..1200 {
        // The third key stays as it is for the last 100 writes.
        let key = number % if number < 1100 { 3 } else { 2 };
        let request = guarded(&format!("k{key}"), revisions[key], &format!("value-{number}"));
        revisions[key] = lab.call(0, request).unwrap().revision().unwrap();
    }
    if let Some(revision) = compacted {
        lab.call(0, Request::Compact(Compact { revision, physical: true })).unwrap();
    }
    lab.ticks(310);
    DataDir::from_disk(&lab.machines[0].disk, "/var/lib/etcd").unwrap().files().to_vec()
}

fn assert_restored(files: &[DataFile], value: &[u8], change: fn(&mut [u8])) {
    let damaged = directory(with_db_changed(files.to_vec(), value, change));
    assert!(damaged.inspect().wal.unwrap().first_index > Some(1), "the WAL is purged");
    let found = damaged.verify(None);
    let kinds: Vec<DamageKind> = found.damage.iter().map(|damage| damage.kind).collect();
    assert_eq!(kinds, [DamageKind::Value], "{}: {found:?}", value.escape_ascii());
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.discarded.is_empty(), "{:?}", repaired.discarded);
    assert!(rows(&repaired.files) == rows(files), "{}", value.escape_ascii());
}

#[test]
fn purged_wal_of_transactions_restores_a_value_also_if_it_becomes_another_entrys_value() {
    let files = guarded_writes(None);
    assert!(directory(files.clone()).verify(None).is_clean());
    assert_restored(&files, b"value-1150", |value| value[9] ^= 2);
    assert_restored(&files, b"value-1199", |value| value[..4].fill(b'x'));
}

#[test]
fn purged_wal_of_transactions_restores_a_value_below_the_compact_revision() {
    let files = guarded_writes(Some(1201));
    assert!(directory(files.clone()).verify(None).is_clean());
    assert_restored(&files, b"value-1198", |value| value[5] ^= 8);
    assert_restored(&files, b"value-1199", |value| value[0] ^= 1);
    // It turns into the value of an earlier entry, whose comparison cannot have succeeded at this revision.
    assert_restored(&files, b"value-1198", |value| value[9] ^= 8);
}

#[test]
fn purged_wal_only_names_a_key_if_the_evidence_is_ambiguous() {
    let files = guarded_writes(Some(1201));
    // No earlier row confirms this entry.
    let damaged = directory(with_db_changed(files, b"value-1097", |value| value[0] ^= 8));
    let found = damaged.verify(None);
    assert!(found.is_clean(), "{found:?}");
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert!(rows(&repaired.files) == rows(damaged.files()), "nothing changes");
    let exported = damaged.export(ExportAs::Snapshot, Vec::new()).unwrap();
    for warnings in [found.warnings, repaired.warnings, exported.warnings] {
        assert!(warnings.concat().contains("1099: k2"), "{warnings:?}");
    }
}

#[reference::test]
fn purged_wal_of_a_kubernetes_member_restores_a_config_map() {
    let Some(folder) = reference::data("reports3") else { return };
    let archive = std::fs::read(folder.join("deleted-object-only-in-the-log.tar.gz")).unwrap();
    let source = directory(archive::read("report", &archive).unwrap());
    let stored = source.history().unwrap();
    let mut versions = stored.of_key(b"/registry/configmaps/blog/press-settings").unwrap();
    let value = versions.by_ref().last().unwrap().unwrap().value.unwrap();
    assert_restored(source.files(), &value, |value| {
        let at = memchr::memmem::find(value, b"servus").unwrap();
        value[at + 4] = b't';
    });
}

#[test]
fn purged_wal_is_named_as_a_limit_after_a_copy_too() {
    let repaired = directory(guarded_writes(None)).repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.done, [""; 0], "the files were copied");
    assert!(
        repaired.warnings[0].starts_with("not checked: values up to revision"),
        "{:?}",
        repaired.warnings
    );
}
