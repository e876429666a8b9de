//! The documented API of `quorarium-core` has its own recovery. It must read a crashed disk as a server does.

use quorarium_core::{Error, Recovered, Store, Wal};
use raft::Storage as _;

use super::lab::Lab;
use crate::request::{Compact, Request};
use crate::server::{Input, Phase, ServerEvent};

const MEMBER: &str = "/var/lib/etcd/member";

fn copy(files: &disk::Disk) -> quorarium_core::Disk {
    let mut copy = quorarium_core::Disk::new();
    for (path, entry) in files.files() {
        let data = files.read_range(entry.file, 0..files.data_end(entry.file)).unwrap();
        copy.create_dir(bolt::directory_of(&path)).unwrap();
        copy.write(&path, 0, &data).unwrap();
        copy.set_len(&path, entry.len).unwrap();
    }
    copy
}

/// Writes, compacts, loses an uncommitted tail and then needs a snapshot. Returns the leader at the start.
fn work(lab: &mut Lab, victim_offset: usize, operations: u32) -> usize {
    let leader = lab.elect();
    let victim = (leader + victim_offset) % 3;
    lab.machines[victim].disk.arm_crash(operations);
    for number in 0..28 {
        match number {
            8 => _ = lab.cut_off.insert(victim),
            20 => lab.cut_off.clear(),
            _ => {}
        }
        for node in lab.leaders() {
            let put = Request::put(format!("k{}", number % 5), "x".repeat(600));
            let compact = Request::Compact(Compact { revision: 4, physical: false });
            lab.ask(node, if number == 6 { compact } else { put });
        }
        lab.ticks(if number == 9 { 25 } else { 1 });
    }
    victim
}

/// Returns whether the library has repaired the log, and whether the server has installed a received database.
fn compare(lab: &mut Lab, node: usize, is_torn: bool) -> [bool; 2] {
    let disk = &mut copy(&lab.machines[node].disk);
    // A server writes its buffered hard state before the next entries. The library ends each call with a hard state, so
    // it takes such a write for two calls, and cuts a torn one only on request.
    if is_torn
        && matches!(Wal::open(&mut copy(&lab.machines[node].disk), MEMBER), Err(Error::Damaged(_)))
    {
        Wal::repair(disk, MEMBER).unwrap();
    }
    let (_, Recovered { snapshot, entries, hard_state, repairs, .. }) =
        Wal::open(disk, MEMBER).unwrap();
    let snapshot = snapshot.unwrap_or_default();
    let mut store = Store::open(disk, &format!("{MEMBER}/snap/db")).unwrap();
    // Only a server receives its database as a file beside the snapshot.
    let is_received = store.applied_index() < snapshot.metadata.index;
    if is_received {
        store =
            Store::open(disk, &format!("{MEMBER}/snap/{:016x}.snap.db", snapshot.metadata.index))
                .unwrap();
    }

    lab.events.clear();
    lab.boot(node);
    // With more fsyncs, the server would go on to its next snapshot.
    while lab.view(node).phase() == Phase::Booting {
        let ticket = lab.machines[node].syncs.pop_front().expect("a startup waits for an fsync");
        lab.machines[node].disk.complete(ticket);
        lab.input(node, Input::Synced(ticket));
    }
    let view = lab.view(node);
    let storage = view.storage().unwrap();
    assert_eq!(storage.sentinel(), snapshot.id(), "the snapshot");
    assert_eq!(view.entries(snapshot.metadata.index + 1..u64::MAX), entries, "the entries");
    assert_eq!(storage.initial_state().unwrap().0, hard_state, "the hard state");
    let (consistent_index, revision) = (store.applied_index(), store.revision());
    let restored = (node, ServerEvent::StoreRestored { consistent_index, revision });
    assert!(lab.events.contains(&restored), "{restored:?} in {:?}", lab.events);
    [!repairs.is_empty(), is_received]
}

#[test]
fn library_and_server_recover_the_same_state_after_each_power_cut() {
    let (mut crashes, mut seen) = (0, [false; 2]);
    for victim_offset in [0, 1] {
        for operations in (1..u32::MAX).step_by(reference::by_tier(3, 1)) {
            let mut lab = Lab::with(3, |config| {
                (config.snapshot_count, config.catch_up_entries, config.segment_bytes) =
                    (5, 2, 4096);
            });
            let victim = work(&mut lab, victim_offset, operations);
            if lab.machines[victim].died_of.is_none() {
                break;
            }
            let stopped = lab.machines[victim].disk.clone();
            for pattern in [&[false][..], &[true], &[true, false], &[false, true, true]] {
                let mut survives = pattern.iter().cycle();
                lab.machines[victim].disk = stopped.clone();
                lab.power_cut_to(victim, &mut |_| survives.next() == Some(&true));
                println!("server {victim}, {operations} operations, {pattern:?}");
                let found = compare(&mut lab, victim, pattern.len() > 1);
                (crashes, seen) = (crashes + 1, [seen[0] | found[0], seen[1] | found[1]]);
            }
        }
    }
    assert!(crashes > 300 && seen == [true; 2], "{crashes} crashes; torn and received: {seen:?}");
}
