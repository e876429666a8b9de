//! Runs each operation `n` and `10 n` times. A ratio far above 10 means that a cost grows with the data.

use quorarium_core::{Bolt, Change, Disk, Error, Keys, Replica, ReplicaConfig, Store, Wal};

use crate::{ROUNDS, VALUE, key, median, timed};

type Work = fn(&mut Disk, usize) -> Result<(), Error>;

/// A bulk case has a second size, at which even `n` keys exceed the processor's cache.
const CASES: [(&str, &[usize], Work); 12] = [
    ("Create and sync files", &[500], create_files),
    ("Create, rename and remove files", &[500], rename_and_remove_files),
    ("Create files, with one directory sync", &[500], |disk, count| {
        (0..count).try_for_each(|at| disk.write(&format!("/{}", key(at)), 0, VALUE))?;
        disk.sync("/")
    }),
    ("`Wal::append`, and open", &[10_000], |disk, count| {
        let (mut wal, _) = Wal::open(disk, "/log")?;
        (0..count).try_for_each(|_| wal.append(disk, VALUE).map(drop))?;
        Wal::open(disk, "/log").map(drop)
    }),
    ("`Bolt`: random load", &[10_000, 100_000], |disk, count| {
        let changes: Vec<_> =
            (0..count).map(|at| ("bucket", Change::put(key(at), VALUE))).collect();
        Bolt::open(disk, "/db")?.write(disk, &changes)
    }),
    ("`Bolt`: puts", &[10_000], |disk, count| {
        let mut db = Bolt::open(disk, "/db")?;
        (0..count).try_for_each(|at| db.write(disk, &[("bucket", Change::put(key(at), VALUE))]))
    }),
    ("`Store`: puts of new keys", &[10_000], |disk, count| {
        let mut store = Store::open(disk, "/db")?;
        (0..count).try_for_each(|at| store.put(disk, key(at), VALUE).map(drop))
    }),
    ("`Store`: puts of one key", &[10_000], |disk, count| {
        let mut store = Store::open(disk, "/db")?;
        (0..count).try_for_each(|_| store.put(disk, "key", VALUE).map(drop))
    }),
    ("`Store`: put, delete and old read of one key", &[2_000], recreate_key),
    ("`Store`: transaction, changes and snapshot", &[10_000, 100_000], |disk, count| {
        let store = loaded(disk, count)?;
        assert_eq!(store.changes_since(1)?.count(), count);
        Store::restore(disk, "/copy", &store.snapshot()).map(drop)
    }),
    ("`Store`: delete a range, compact and defragment", &[10_000, 100_000], |disk, count| {
        let mut store = loaded(disk, count)?;
        let revision = store.delete_range(disk, Keys::from(.."8"))?;
        store.compact(disk, revision)?;
        store.defragment(disk)
    }),
    ("`Replica` of a `Store`: proposals", &[5_000], propose),
];

pub(crate) fn print() {
    println!("\n| Work | n | Time | Ratio for 10 n |\n|---|---:|---:|---:|");
    let cases = CASES
        .into_iter()
        .flat_map(|(name, counts, work)| counts.iter().map(move |n| (name, *n, work)));
    for (name, count, work) in cases {
        let time = |count| {
            let mut disk = Disk::new();
            timed(|| work(&mut disk, count).unwrap()).1
        };
        let rounds = [(); ROUNDS].map(|()| [time(count), time(10 * count)]);
        let small = median(rounds.iter().map(|[small, _]| small / 1e6));
        let ratio = median(rounds.iter().map(|[small, large]| large / small));
        println!("| {name} | {count} | {small:.1} ms | {ratio:.1} |");
    }
}

fn create_files(disk: &mut Disk, count: usize) -> Result<(), Error> {
    for path in (0..count).map(|at| format!("/{}", key(at))) {
        disk.write(&path, 0, VALUE)?;
        disk.sync(&path)?;
        disk.sync("/")?;
    }
    Ok(())
}

fn rename_and_remove_files(disk: &mut Disk, count: usize) -> Result<(), Error> {
    create_files(disk, count)?;
    for path in (0..count).map(|at| format!("/{}", key(at))) {
        disk.rename(&path, "/old")?;
        disk.sync("/")?;
        disk.remove("/old")?;
        disk.sync("/")?;
    }
    Ok(())
}

fn recreate_key(disk: &mut Disk, count: usize) -> Result<(), Error> {
    let mut store = Store::open(disk, "/db")?;
    for _ in 0..count {
        store.put(disk, "key", VALUE)?;
        store.delete(disk, "key")?;
        assert!(store.get_at("key", 2)?.is_some());
    }
    Ok(())
}

fn loaded(disk: &mut Disk, count: usize) -> Result<Store, Error> {
    let mut store = Store::open(disk, "/db")?;
    let mut txn = store.transaction();
    (0..count).for_each(|at| txn.put(key(at), VALUE));
    txn.commit(disk)?;
    Ok(store)
}

fn propose(disk: &mut Disk, count: usize) -> Result<(), Error> {
    let store = Store::open(disk, "/db")?;
    let config = ReplicaConfig::new(1, &[1]);
    Replica::found(disk, "/log", &config, &store)?;
    let mut replica = Replica::open(disk, "/log", &config, store)?;
    for at in 0..count {
        replica.propose(Store::write_command(&[Change::put(key(at), VALUE)]))?;
        assert_eq!(replica.work(disk)?.events.len(), 1);
    }
    Ok(())
}
