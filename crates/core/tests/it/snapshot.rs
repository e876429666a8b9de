//! `Store::snapshot` and `Store::restore`. `crates/servers/etcd/tests` has the comparison with real etcd.

use quorarium_core::{Bolt, Change, Disk, Error, Store, crash_test_recovery};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

fn with_history(disk: &mut Disk, value: &str) -> Result<Store, Error> {
    let mut store = Store::open(disk, "/db")?;
    for index in 1..=4 {
        store.apply(
            disk,
            index,
            &[Change::put("a", value), Change::put(index.to_string(), value)],
        )?;
    }
    store.compact(disk, 4)?;
    Ok(store)
}

#[test]
fn small_store_has_a_small_file_and_snapshot() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db")?;
    store.put(disk, "counter", [0; 8])?;
    Bolt::open(disk, "/bolt")?.write(disk, &[("bucket", Change::put("a", "1"))])?;
    assert_eq!([disk.len("/db")?, disk.len("/bolt")?], [5 * 4096; 2]);
    assert_eq!(store.snapshot().len(), 3 * 4096 + 32);
    Ok(())
}

#[test]
fn restored_store_has_the_history_and_closes_the_old_handle() -> Result<(), Error> {
    let original = with_history(&mut Disk::new(), "new")?;
    let disk = &mut Disk::new();
    let mut old = with_history(disk, "old")?;
    let mut copy = Store::restore(disk, "/db", &original.snapshot())?;
    assert_eq!((copy.revision(), copy.oldest_revision(), copy.applied_index()), (5, 4, 4));
    assert_eq!(copy.list_at("", 4), original.list_at("", 4));
    assert_eq!(old.put(disk, "b", ""), Err(Error::Closed("/db".into())));
    assert_eq!(copy.put(disk, "b", ""), Ok(6));
    Ok(())
}

#[test]
fn bad_snapshot_changes_nothing() -> Result<(), Error> {
    use sha2::Digest as _;
    let disk = &mut Disk::new();
    let mut store = with_history(disk, "old")?;
    let good = store.snapshot();
    let hashed = |file: &[u8]| [file, &sha2::Sha256::digest(file)].concat();
    let mut flipped = good.clone();
    flipped[9000] ^= 1;
    let (file, cut) = (&good[..good.len() - 32], &good[..2 * 4096]);
    for bad in [Vec::new(), hashed(b""), hashed(b"text"), hashed(cut), file.to_vec(), flipped] {
        assert!(matches!(Store::restore(disk, "/db", &bad), Err(Error::Damaged(_))));
    }
    assert_eq!(store.put(disk, "b", ""), Ok(6));
    disk.set_capacity(disk.used_bytes());
    assert_eq!(Store::restore(disk, "/db", &good).err(), Some(Error::NoSpace));
    assert_eq!(Store::open(disk, "/db")?.revision(), 6);
    Ok(())
}

#[test]
fn crash_in_a_restore_or_in_its_recovery_leaves_one_whole_store() -> Result<(), Error> {
    let snapshot = with_history(&mut Disk::new(), "new")?.snapshot();
    let mut disk = Disk::new();
    with_history(&mut disk, "old")?;
    let work = |disk: &mut Disk, is_restored: &mut bool| {
        Store::restore(disk, "/db", &snapshot)?;
        *is_restored = true;
        Ok(())
    };
    let recover = |disk: &mut Disk| Ok(Store::open(disk, "/db").map(drop)?);
    let checks = crash_test_recovery(&disk, work, recover, |disk, is_restored| {
        let values: Vec<_> = Store::open(disk, "/db")?.range(..).map(|it| it.value).collect();
        assert!(values == ["new"; 5] || !is_restored && values == ["old"; 5]);
        Ok(())
    });
    assert!(checks.unwrap() > 100);
    Ok(())
}

#[test]
fn restored_store_rejects_the_entries_of_a_new_log() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let mut original = Store::open(disk, "/db")?;
    original.apply(disk, 100, &[Change::put("old", "1")])?;
    let mut copy = Store::restore(disk, "/copy", &original.snapshot())?;
    let new = [Change::put("new", "1")];
    assert!(matches!(copy.apply(disk, 1, &new), Err(Error::Invalid(_))));
    let mut copy = Store::open(disk, "/copy")?;
    assert!(matches!(copy.apply(disk, 1, &new), Err(Error::Invalid(_))));
    assert!(matches!(copy.apply(disk, 1, &[Change::delete("old")]), Err(Error::Invalid(_))));
    assert_eq!(copy.snapshot(), original.snapshot());

    let mut copy = Store::restore_for_new_log(disk, "/copy", &original.snapshot())?;
    assert_eq!(copy.apply(disk, 1, &new), Ok(3));
    assert_eq!(Store::open(disk, "/copy")?.applied_index(), 1);
    Ok(())
}

#[test]
fn restored_store_skips_a_replay_of_its_own_log() -> Result<(), Error> {
    let log =
        [Change::put("a", "1"), Change::delete("a"), Change::put("a", "1"), Change::put("b", "2")];
    let replay = |store: &mut Store, disk: &mut Disk, count| {
        let mut entries = (1..).zip(log.chunks(1)).take(count);
        entries.try_for_each(|(index, changes)| store.apply(disk, index, changes).map(drop))
    };
    let disk = &mut Disk::new();
    let mut original = Store::open(disk, "/db")?;
    replay(&mut original, disk, 3)?;
    let mut copy = Store::restore(disk, "/copy", &original.snapshot())?;
    replay(&mut copy, disk, 4)?;
    // After a new entry, a replay needs no history.
    copy.compact(disk, 5)?;
    let mut copy = Store::open(disk, "/copy")?;
    replay(&mut copy, disk, 4)?;
    assert_eq!(copy.revision(), 5);
    Ok(())
}
