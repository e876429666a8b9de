//! A server that began a new WAL on an existing database.

use etcd::request::{
    Compact, Compare, CompareResult, CompareTarget, DeleteRange, LeaseGrant, Operation, Put,
    Request, Txn,
};
use etcd_datadir::{DataFile, ExportAs};

use crate::fixtures::{DB, first_log, listed, restored, with_db_changed};
use crate::machine::{Machine, directory};
use crate::verdicts::backup_of;

/// The database has lease 7, and `count` keys from `old/0`.
fn seeded(count: usize) -> Machine {
    let mut source = Machine::boot(&[]);
    source.call(Request::LeaseGrant(LeaseGrant { id: 7, ttl: 1000 })).unwrap();
    (0..count).for_each(|number| source.put(&format!("old/{number}"), "earlier"));
    let mut files = restored(&directory(source.files()));
    files.retain(|file| file.path == DB);
    files.push(first_log(false));
    Machine::boot(&files)
}

pub(crate) fn without_database(files: &[DataFile]) -> Vec<DataFile> {
    files.iter().filter(|file| file.path != DB).cloned().collect()
}

#[test]
fn earlier_data_that_a_request_refers_to_prevents_a_proof_by_the_wal() {
    let compare = |target| {
        let compares = vec![Compare::one("old/0", CompareResult::Equal, target)];
        Request::Txn(Txn {
            compares,
            success: Vec::new(),
            failure: vec![Operation::Put(Put { key: "failed".into(), ..Put::default() })],
        })
    };
    let delete = |end: &'static str| DeleteRange {
        key: "old/0".into(),
        range_end: end.into(),
        ..DeleteRange::default()
    };
    for request in [
        Request::Compact(Compact { revision: 6, physical: true }),
        Request::DeleteRange(delete("")),
        Request::DeleteRange(delete("old0")),
        Request::Txn(Txn {
            compares: Vec::new(),
            success: vec![Operation::DeleteRange(delete(""))],
            failure: Vec::new(),
        }),
        Request::LeaseRevoke { id: 7 },
        Request::Put(Put { key: "leased".into(), lease: 7, ..Put::default() }),
        Request::Put(Put { key: "old/0".into(), ignore_value: true, ..Put::default() }),
        compare(CompareTarget::Mod(2)),
        compare(CompareTarget::Create(2)),
        compare(CompareTarget::Version(1)),
        compare(CompareTarget::Value("earlier".into())),
    ] {
        let mut machine = seeded(5);
        machine.put("new", "later");
        machine.call(request.clone()).unwrap();
        let repaired = directory(without_database(&machine.files())).repair(None, 0, Vec::new());
        let line = repaired.unwrap().proof.line().to_string();
        assert!(
            line.starts_with("Not proved") && line.contains("unknown data"),
            "{request:?}: {line}"
        );
    }
}

#[test]
fn earlier_data_in_the_database_or_in_a_backup_is_kept() {
    for (old, new, prefix) in
        [(1, 20, "new"), (30, 3, "new"), (3, 0, "new"), (5, 20, "old"), (1, 5, "old")]
    {
        let mut machine = seeded(old);
        (0..new).for_each(|number| machine.put(&format!("{prefix}/{number}"), "changed"));
        let (files, case) = (machine.files(), format!("{old} keys, then {new} puts of {prefix}"));
        let (served, input) = (listed(&backup_of(&files), 0), directory(files.clone()));
        assert!(input.verify(None).is_clean(), "{case}: {:?}", input.verify(None));
        let backup = [("backup".into(), backup_of(&files))];
        for (input, witnesses) in [(input, &[][..]), (directory(without_database(&files)), &backup)]
        {
            let repaired = input.repair_with(witnesses, None, 0, Vec::new()).unwrap();
            assert!(!repaired.proof.is_confirmed(), "{case}");
            assert_eq!(listed(&directory(repaired.files), 0), served, "{case}");
        }
    }
}

#[test]
fn earlier_data_is_not_proved_by_the_digest_of_an_export() {
    let mut machine = seeded(5);
    machine.put("new", "later");
    machine.call(Request::LeaseRevoke { id: 7 }).unwrap();
    let exported = directory(without_database(&machine.files()))
        .export(ExportAs::Snapshot, Vec::new())
        .unwrap();
    assert!(exported.warnings.concat().contains("unknown data"), "{:?}", exported.warnings);
    assert!(!directory(exported.files).repair(None, 0, Vec::new()).unwrap().proof.is_confirmed());
}

#[test]
fn earlier_data_is_not_inferred_from_damaged_rows() {
    let mut machine = Machine::boot(&[]);
    for key in ["first", "second", "third", "fourth", "fifth"] {
        machine.put(key, &key.to_uppercase());
    }
    let files = machine.files();
    let flip = |files, text: &str| with_db_changed(files, text.as_bytes(), |bytes| bytes[0] ^= 1);
    let damaged =
        directory(["first", "FIRST", "second", "SECOND"].into_iter().fold(files.clone(), flip));
    assert!(!damaged.verify(None).is_clean());
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(files), 0));
}

#[test]
fn earlier_data_of_one_key_is_no_damage_after_a_restart() {
    let mut machine = seeded(1);
    machine.put("new", "later");
    let mut machine = Machine::boot(&machine.files());
    (0..40).for_each(|_| machine.tick());
    machine.put("newer", "latest");
    let found = directory(machine.files()).verify(None);
    assert!(found.is_clean(), "{found:?}");
}
