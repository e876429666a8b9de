//! Tests directories in which a transaction deletes keys and puts them again, before and after the compaction that
//! loses those keys (etcd issue 22376). A server with the injected bug produces the losses.

use etcd::bugs::{Bug, Bugs};
use etcd::request::{
    Compact, Compare, CompareResult, CompareTarget, DeleteRange, LeaseGrant, Operation, Put, Range,
    Request, Txn,
};
use etcd_datadir::{DamageKind, DataDir, DataFile, Export, ExportAs, LostKind};

use crate::fixtures::{listed, restored, with_later_log};
use crate::machine::{Machine, directory};
use crate::releases::verify;

fn put(key: &str, value: &str, lease: i64) -> Operation {
    Operation::Put(Put {
        key: key.to_owned().into(),
        value: value.to_owned().into(),
        lease,
        ..Put::default()
    })
}

fn from_cfg() -> DeleteRange {
    DeleteRange { key: "cfg/".into(), range_end: "\0".into(), prev_kv: false }
}

fn txn(success: Vec<Operation>) -> Txn {
    Txn { success, ..Txn::default() }
}

fn replace(value: &str) -> Txn {
    txn(vec![Operation::DeleteRange(from_cfg()), put("cfg/a", value, 0), put("cfg/b", value, 0)])
}

/// The same under a comparison that fails.
fn failing(value: &str) -> Txn {
    let (result, target) = (CompareResult::Equal, CompareTarget::Version(99));
    let compares = vec![Compare { key: "app".into(), range_end: "".into(), result, target }];
    Txn { compares, ..replace(value) }
}

/// Returns the revision.
fn commit(machine: &mut Machine, txn: Txn) -> i64 {
    machine.call(Request::Txn(txn)).unwrap().revision().unwrap()
}

fn compact(machine: &mut Machine, revision: i64) {
    machine.call(Request::Compact(Compact { revision, physical: false })).unwrap();
    machine.files();
}

/// A store whose log is its whole history, and a restored one, with the keys `app` and `cfg/a` to `cfg/c`.
fn stores() -> [Vec<DataFile>; 2] {
    let mut machine = Machine::boot(&[]);
    for key in ["app", "cfg/a", "cfg/b", "cfg/c"] {
        machine.put(key, "old");
    }
    let whole = machine.files();
    [restored(&directory(whole.clone())), whole]
}

fn with_bug(files: &[DataFile]) -> Machine {
    leading(files, Bugs::NONE.with(Bug::ReplacedKeysLost))
}

fn leading(files: &[DataFile], bugs: Bugs) -> Machine {
    let mut machine = Machine::boot_with(files, bugs);
    (0..30).for_each(|_| machine.tick());
    machine
}

fn keys(directory: &DataDir) -> Vec<String> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    listed(directory, 0).iter().map(|kv| format!("{}={}", text(&kv.key), text(&kv.value))).collect()
}

/// The keys after a repair, whose result must be clean.
fn repaired_keys(source: &DataDir) -> Vec<String> {
    let repaired = directory(source.repair(None, 0, Vec::new()).unwrap().files);
    assert!(repaired.verify(None).is_clean(), "{:#?}", repaired.verify(None));
    keys(&repaired)
}

const REPLACED: [&str; 3] = ["app=old", "cfg/a=new", "cfg/b=new"];

#[test]
fn the_loss_is_announced_before_the_compaction_and_new_files_keep_the_keys() {
    let mut machine = leading(&stores()[1], Bugs::NONE);
    let revision = commit(&mut machine, replace("new"));
    let before = machine.files();
    let snapshot =
        directory(directory(before.clone()).export(ExportAs::Snapshot, Vec::new()).unwrap().files);
    for source in [directory(before.clone()), snapshot] {
        let found = source.verify(None);
        assert!(
            found.is_clean() && found.warnings[0].starts_with("revision 6 deletes and puts 2 keys"),
            "{found:#?}"
        );
    }
    machine.put("app", "old");
    compact(&mut machine, revision);
    assert_eq!(directory(machine.files()).verify(None).warnings, [""; 0], "the danger is over");

    let due = with_later_log(before, machine.files());
    for (release, is_lost) in
        [("3.4.33", false), ("3.4.34", true), ("3.5.15", false), ("3.5.16", true)]
    {
        let lost: Vec<LostKind> = verify(&due, release).lost.iter().map(|lost| lost.what).collect();
        assert_eq!(lost, Vec::from_iter(is_lost.then_some(LostKind::Keys)), "{release}");
    }
    assert!(!due.verify(None).is_clean(), "the files do not show the patch");
    for revision in [0, revision] {
        let exported =
            due.export(Export { revision, ..ExportAs::Directory.into() }, Vec::new()).unwrap();
        assert_eq!(
            keys(&directory(with_bug(&exported.files).files())),
            REPLACED,
            "revision {revision}"
        );
    }
    let repaired = due.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(keys(&directory(with_bug(&repaired.files).files())), REPLACED);
}

#[test]
fn lost_keys_are_damage_and_come_back_from_the_log() {
    let delete = || Operation::DeleteRange(from_cfg());
    let nested = Operation::Txn(txn(vec![put("cfg/b", "new", 0)]));
    let from_c = DeleteRange { key: "cfg/c".into(), ..from_cfg() };
    let shapes = [
        replace("new"),
        txn(vec![put("cfg/z", "gone", 0), delete(), put("cfg/a", "new", 0), nested]),
        txn([
            replace("new").success,
            vec![put("cfg/c", "gone", 0), Operation::DeleteRange(from_c)],
        ]
        .concat()),
    ];
    for (files, shape) in
        stores().iter().flat_map(|files| shapes.iter().map(move |shape| (files, shape)))
    {
        let mut machine = with_bug(files);
        commit(&mut machine, replace("earlier"));
        machine.put("cfg/c", "old");
        let revision = commit(&mut machine, shape.clone());
        machine.put("app", "old");
        compact(&mut machine, revision);
        let lost = directory(machine.files());
        assert_eq!(keys(&lost), ["app=old"]);
        let kinds: Vec<DamageKind> =
            lost.verify(None).damage.iter().map(|damage| damage.kind).collect();
        assert_eq!(kinds, [DamageKind::MissingRevision; 2], "{shape:?}");
        assert_eq!(repaired_keys(&lost), REPLACED, "{shape:?}");
    }
}

#[test]
fn lost_keys_come_back_after_a_later_compaction_too() {
    for files in stores() {
        let mut machine = with_bug(&files);
        let revision = commit(&mut machine, replace("new"));
        compact(&mut machine, revision);
        let mut machine = with_bug(&machine.files());
        machine.put("app", "old");
        compact(&mut machine, revision + 1);
        machine.put("app", "old");
        let lost = directory(machine.files());
        assert_eq!(lost.verify(None).damage.len(), 2, "{:#?}", lost.verify(None));
        assert_eq!(repaired_keys(&lost), REPLACED);
    }
}

#[test]
fn keys_that_were_deleted_or_created_anew_after_the_loss_stay_so() {
    let mut machine = with_bug(&stores()[0]);
    for id in [1, 2] {
        machine.call(Request::LeaseGrant(LeaseGrant { ttl: 1000, id })).unwrap();
    }
    machine.put("cfg/d", "old");
    let more = vec![put("cfg/c", "new", 1), put("cfg/d", "new", 2)];
    let revision = commit(&mut machine, txn([replace("new").success, more].concat()));
    compact(&mut machine, revision);
    let mut machine = with_bug(&machine.files());
    machine.put("cfg/a", "anew");
    machine.call(Request::delete("cfg/b")).unwrap();
    machine.call(Request::LeaseRevoke { id: 1 }).unwrap();
    assert_eq!(repaired_keys(&directory(machine.files())), ["app=old", "cfg/a=anew", "cfg/d=new"]);
}

#[test]
fn a_compaction_at_a_plain_deletion_is_no_loss() {
    for has_failed_txn in [false, true] {
        let mut machine = with_bug(&stores()[0]);
        commit(&mut machine, replace("new"));
        let revision = machine.call(Request::DeleteRange(from_cfg())).unwrap().revision().unwrap();
        if has_failed_txn {
            commit(&mut machine, failing("never"));
        }
        compact(&mut machine, revision);
        let found = directory(machine.files()).verify(None);
        assert!(found.is_clean(), "{found:#?}");
    }
}

fn future_read() -> Operation {
    Operation::Range(Range::all_at(999))
}

#[test]
fn a_refused_transaction_brings_no_key_back() {
    for files in stores() {
        for refused in [future_read(), put("cfg/c", "new", 9)] {
            let mut machine = with_bug(&files);
            let revision =
                machine.call(Request::DeleteRange(from_cfg())).unwrap().revision().unwrap();
            let request = txn([replace("new").success, vec![refused]].concat());
            machine.call(Request::Txn(request)).unwrap_err();
            machine.call(Request::LeaseGrant(LeaseGrant { ttl: 1000, id: 9 })).unwrap();
            // Without a later revision a server of 3.4 applies the transaction at its next start.
            machine.put("app", "old");
            compact(&mut machine, revision);
            let healthy = directory(machine.files());
            let found = healthy.verify(None);
            assert!(found.is_clean() && found.warnings.is_empty(), "{found:#?}");
            assert_eq!(repaired_keys(&healthy), ["app=old"]);
        }
    }
}

#[test]
fn a_refused_transaction_that_is_retried_makes_one_revision() {
    for (refusals, later) in [(1, 0), (2, 0), (1, 3), (3, 3)] {
        let mut machine = Machine::boot(&[]);
        for _ in 0..refusals {
            machine.call(Request::Txn(txn(vec![put("d", "x", 0), future_read()]))).unwrap_err();
        }
        machine.put("d", "x");
        for number in 0..later {
            machine.put("e", &number.to_string());
        }
        let found = directory(machine.files()).verify(None);
        assert!(found.is_clean() && found.not_checked.is_empty(), "{found:#?}");
    }
}

#[test]
fn a_transaction_whose_comparison_failed_hides_no_loss() {
    let delete = Txn { success: vec![Operation::DeleteRange(from_cfg())], ..failing("") };
    for failed in [delete, failing("never")] {
        let mut machine = with_bug(&stores()[0]);
        let revision = commit(&mut machine, replace("new"));
        commit(&mut machine, failed);
        compact(&mut machine, revision);
        assert_eq!(repaired_keys(&directory(machine.files())), REPLACED);
    }
}

#[test]
fn keys_that_may_be_lost_or_deleted_are_named_and_not_restored() {
    let mut delete = Txn { success: vec![Operation::DeleteRange(from_cfg())], ..failing("") };
    delete.compares[0].key = "cfg/a".into();
    for is_compacted_first in [false, true] {
        let mut machine = with_bug(&stores()[0]);
        let revision = commit(&mut machine, replace("new"));
        if is_compacted_first {
            compact(&mut machine, revision);
            machine = with_bug(&machine.files());
        }
        commit(&mut machine, delete.clone());
        if is_compacted_first {
            machine.put("app", "old");
        } else {
            compact(&mut machine, revision);
        }
        let source = directory(machine.files());
        let repaired = source.repair(None, 0, Vec::new()).unwrap();
        for warnings in [source.verify(None).warnings, repaired.warnings] {
            assert!(warnings.iter().any(|it| it.contains("cfg/a, cfg/b")), "{warnings:?}");
        }
        assert_eq!(keys(&directory(repaired.files)), ["app=old"]);
    }
}

#[test]
fn a_compaction_at_the_end_of_a_lease_is_no_loss() {
    let mut machine = with_bug(&stores()[0]);
    machine.call(Request::LeaseGrant(LeaseGrant { ttl: 1000, id: 1 })).unwrap();
    commit(&mut machine, replace("new"));
    commit(&mut machine, txn(vec![put("cfg/a", "leased", 1), put("cfg/b", "leased", 1)]));
    let revision = machine.call(Request::LeaseRevoke { id: 1 }).unwrap().revision().unwrap();
    compact(&mut machine, revision);
    let found = directory(machine.files()).verify(None);
    assert!(found.is_clean(), "{found:#?}");
}
