//! Tests the backend file of a running server.

use disk::DiskError;

use super::lab::Lab;
use crate::mvcc::Backend as _;
use crate::request::{Compact, Range, Reply, Request, RequestError};
use crate::server::Input;

const DB: &str = "/var/lib/etcd/member/snap/db";

#[test]
fn a_batch_is_closed_when_its_interval_is_over() {
    let interval_ns = 1_000_000_000;
    let mut lab = Lab::with(1, |config| config.batch_interval_ns = interval_ns);
    lab.elect();
    let pending = |lab: &Lab| lab.view(0).store().unwrap().backend().pending();
    let mut closed_ns = Vec::new();
    for number in 0..3 {
        lab.put(0, "a", &number.to_string()).unwrap();
        assert!(pending(&lab) > 0, "acknowledged, and not yet in the file");
        while pending(&lab) > 0 {
            lab.tick();
        }
        closed_ns.push(lab.now_ns);
    }
    assert_eq!(closed_ns[1] - closed_ns[0], interval_ns, "{closed_ns:?}");
    assert_eq!(closed_ns[2] - closed_ns[1], interval_ns, "{closed_ns:?}");
}

#[test]
fn a_restart_begins_with_what_the_file_has() {
    let mut lab = Lab::new(1);
    lab.elect();
    lab.fill(0);
    let hashes = lab.hashes();
    lab.power_cut(0, false);
    lab.boot(0);
    lab.settle();
    let revision = lab.view(0).store().unwrap().revision();
    assert!(revision > 100, "restored to {revision} before anything is applied");
    lab.elect();
    assert_eq!(lab.hashes(), hashes, "and the log has the rest");
}

#[test]
fn defragmentation_gives_free_pages_back_and_survives_a_cut_at_any_disk_operation() {
    let mut lab = Lab::new(1);
    lab.elect();
    lab.fill(0);
    let hashes = lab.hashes();
    let mut operations = 0;
    for operation in 1..200 {
        lab.machines[0].disk.arm_crash(operation);
        let asked = lab.ask(0, Request::Defragment);
        lab.settle();
        if lab.machines[0].died_of.is_none() {
            assert!(matches!(lab.answer(asked), Some(Ok(Reply::Defragment))), "it is done");
            operations = operation;
            break;
        }
        lab.power_cut(0, operation % 2 == 0);
        lab.boot(0);
        lab.elect();
        lab.ticks(3);
        assert_eq!(lab.hashes(), hashes, "cut at operation {operation}");
    }
    assert!(operations > 10, "there were {operations} operations to cut at");
    let Ok(Reply::Status(status)) = lab.call(0, Request::Status) else { panic!("a status") };
    let free = status.db_size_bytes - status.db_size_in_use_bytes;
    assert!(free <= 4 * 4096, "{free} bytes are free: only those that the first pages took");
    lab.power_cut(0, false);
    lab.boot(0);
    lab.elect();
    assert_eq!(lab.hashes(), hashes, "the new file has everything");
}

#[test]
fn a_batch_that_cannot_be_synced_kills_the_server() {
    let mut lab = Lab::new(1);
    lab.elect();
    lab.put(0, "a", "1").unwrap();
    lab.ticks(2);
    lab.put(0, "a", "2").unwrap();
    lab.machines[0].is_slow = true;
    lab.tick();
    let ticket = lab.machines[0].syncs.pop_front().expect("the batch is being closed");
    let error = DiskError::Io { detail: "fdatasync".to_owned() };
    lab.input(0, Input::SyncFailed(ticket, error));
    let reason = lab.machines[0].died_of.clone().expect("it died").reason;
    assert_eq!(reason, "failed to commit tx: fdatasync: input/output error");
}

#[test]
fn nothing_is_applied_while_a_batch_is_being_closed() {
    let mut lab = Lab::with(1, |config| config.batch_limit = 1);
    lab.elect();
    lab.machines[0].is_slow = true;
    let first = lab.ask(0, Request::put("a", "1"));
    let second = lab.ask(0, Request::put("b", "2"));
    let closing_at = |lab: &Lab| {
        let store = lab.view(0).store().unwrap();
        store.backend().busy().map(|_| store.revision())
    };
    let mut seen = Vec::new();
    while let Some(ticket) = lab.machines[0].syncs.pop_front() {
        lab.machines[0].disk.complete(ticket);
        lab.input(0, Input::Synced(ticket));
        seen.extend(closing_at(&lab).map(|revision| (revision, lab.answer(second).is_some())));
    }
    // A commit syncs its pages and then its meta page. The second put waits for both.
    assert!(seen.starts_with(&[(2, false), (2, false)]), "{seen:?}");
    lab.machines[0].is_slow = false;
    lab.settle();
    assert!(lab.answer(first).is_some() && lab.answer(second).is_some(), "both in the end");
    let disk = &lab.machines[0].disk;
    assert!(disk.len(disk.open(DB).unwrap()) > 16 << 20, "the file has grown as a real one");
}

/// Asks for a defragmentation whose first sync fails.
fn fail_to_defragment(version: &str) -> (Lab, RequestError) {
    let mut lab = Lab::with(1, |config| config.version = version.parse().unwrap());
    lab.elect();
    lab.fill(0);
    lab.machines[0].is_slow = true;
    let asked = lab.ask(0, Request::Defragment);
    let ticket = lab.machines[0].syncs.pop_front().expect("the copy is being written");
    lab.input(0, Input::SyncFailed(ticket, DiskError::NoSpace));
    lab.machines[0].is_slow = false;
    lab.settle();
    let answer = lab.answer(asked).expect("an answer").clone();
    (lab, answer.unwrap_err())
}

#[test]
fn a_defragmentation_that_fails_is_an_answer_and_leaves_the_file_as_it_was() {
    let (mut lab, error) = fail_to_defragment("3.4.35");
    let words = error.to_string();
    assert!(words.ends_with("no space left on device") && words.contains("db.tmp."), "{words}");
    let snap = lab.machines[0].disk.list("/var/lib/etcd/member/snap").unwrap();
    assert!(!snap.iter().any(|entry| entry.name.contains("tmp")), "the copy is gone");
    lab.put(0, "then", "1").unwrap();
    assert!(matches!(lab.call(0, Request::Defragment), Ok(Reply::Defragment)), "and again");
    let hashes = lab.hashes();
    lab.power_cut(0, false);
    lab.boot(0);
    lab.elect();
    assert_eq!(lab.hashes(), hashes, "all of it is durable");
}

#[test]
fn releases_before_3_4_35_die_after_a_defragmentation_that_failed() {
    let (mut lab, _) = fail_to_defragment("3.4.34");
    assert!(lab.machines[0].died_of.is_none(), "not at once");
    lab.ask(0, Request::put("then", "1"));
    let reason = lab.machines[0].died_of.clone().expect("it died").reason;
    assert!(reason.ends_with("nil pointer dereference"), "{reason}");
}

#[test]
fn reads_and_compactions_are_answered_when_the_batch_is_closed() {
    let mut lab = Lab::new(1);
    lab.elect();
    lab.put(0, "a", "1").unwrap();
    lab.machines[0].is_slow = true;
    lab.tick();
    assert!(!lab.machines[0].syncs.is_empty(), "the batch is being closed");
    let read = lab.ask(0, Request::get("a"));
    let own = Range { key: "a".into(), serializable: true, ..Range::default() };
    let own = lab.ask(0, Request::Range(own));
    assert!(lab.answer(read).is_none() && lab.answer(own).is_none(), "they wait");
    lab.sync(0);
    assert!(lab.answer(read).is_some() && lab.answer(own).is_some(), "it is closed");
    let asked = lab.ask(0, Request::Compact(Compact { revision: 2, physical: false }));
    let written = lab.machines[0].syncs.pop_front().expect("its entry is being written");
    lab.machines[0].disk.complete(written);
    lab.input(0, Input::Synced(written));
    assert_eq!(lab.view(0).store().unwrap().compact_revision(), 2, "it is applied");
    assert!(lab.answer(asked).is_none(), "and might be forgotten");
    lab.sync(0);
    assert!(matches!(lab.answer(asked), Some(Ok(Reply::Compact(_)))), "it is durable");
}
