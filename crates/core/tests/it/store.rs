//! `Store` and `Bolt` under crashes, damage and misuse.

use quorarium_core::{Bolt, Change, Disk, Error, Store, Unsynced, crash_test};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

const PATH: &str = "/data/db";

fn pair(number: u64) -> [Change; 2] {
    ["a", "b"].map(|key| Change::put(key, number.to_string().repeat(700)))
}

#[test]
fn store_keeps_each_write_whole_through_any_crash() {
    let work = |disk: &mut Disk, saved: &mut u64| {
        let mut store = Store::open(disk, PATH)?;
        for index in 1..=4 {
            store.apply(disk, index, &pair(index))?;
            *saved = index;
            if index == 3 {
                store.compact(disk, store.revision())?;
                store.defragment(disk)?;
            }
        }
        Ok(())
    };
    crash_test(&Disk::new(), work, |disk, saved| {
        let mut store = Store::open(disk, PATH)?;
        let index = store.applied_index();
        assert!(index == *saved || index == saved + 1);
        let values: Vec<_> = store.list("").into_iter().map(|it| it.value).collect();
        assert_eq!(values, vec![index.to_string().repeat(700); if index == 0 { 0 } else { 2 }]);
        assert!(index < 4 || store.get_at("a", 3) == Err(Error::Compacted));
        (1..=5).try_for_each(|index| store.apply(disk, index, &pair(index)).map(drop))?;
        assert_eq!((store.revision(), disk.list("/data")?), (6, vec!["db".to_owned()]));
        Ok(())
    })
    .unwrap();
}

#[test]
fn bolt_commits_to_several_buckets_at_once() {
    let work = |disk: &mut Disk, is_saved: &mut bool| {
        let [a, b] = pair(1);
        Bolt::open(disk, PATH)?.write(disk, &[("x", a), ("y", b)])?;
        *is_saved = true;
        Ok(())
    };
    crash_test(&Disk::new(), work, |disk, is_saved| {
        let db = Bolt::open(disk, PATH)?;
        assert_eq!(db.get("x", "a"), db.get("y", "b"));
        assert!(!is_saved || (db.list("y", "b").len(), db.list("y", "a").len()) == (1, 0));
        Ok(())
    })
    .unwrap();
}

#[test]
fn store_shrinks_by_compaction_and_defragmentation() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    let changes: Vec<_> = (0..100).map(|key| Change::put([key], [7; 200])).collect();
    (0..25).try_for_each(|_| store.write(&mut disk, &changes).map(drop))?;
    let (before, keys) = (disk.used_bytes(), store.list(""));
    store.compact(&mut disk, 26)?;
    store.defragment(&mut disk)?;
    assert!(disk.used_bytes() < before / 8);
    assert_eq!((store.oldest_revision(), Store::open(&mut disk, PATH)?.list("")), (26, keys));
    Ok(())
}

/// A compaction at revision 5 takes three commits. The second needs more pages than the first frees.
fn with_long_history() -> Result<(Disk, Store), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    let put = |key: u32| Change::put(key.to_be_bytes(), vec![7; if key < 1000 { 1 } else { 200 }]);
    let delete = |key: u32| Change::delete(key.to_be_bytes());
    store.write(&mut disk, &(0..3000).map(put).collect::<Vec<_>>())?;
    store.write(&mut disk, &(0..1000).map(delete).collect::<Vec<_>>())?;
    store.write(&mut disk, &(1000..3000).step_by(3).map(put).collect::<Vec<_>>())?;
    store.write(&mut disk, &[put(0)])?;
    Ok((disk, store))
}

#[test]
fn interrupted_compaction_keeps_reads_and_is_finished_by_the_opening_or_the_next_write()
-> Result<(), Error> {
    let (mut disk, mut store) = with_long_history()?;
    let original = disk.clone();
    let whole = store.snapshot();
    store.compact(&mut disk, 5)?;
    let compacted = store.snapshot();
    let mut finished_by_writes = 0;
    for operations in (0..).step_by(5) {
        let mut disk = original.clone();
        let mut store = Store::open(&mut disk, PATH)?;
        disk.lose_power_after(operations);
        if store.compact(&mut disk, 5).is_ok() {
            break;
        }
        assert!(store.snapshot() == whole && store.get_at([0; 4], 2)?.is_some());
        disk.crash(Unsynced::Lost);
        let reopened = Store::open(&mut disk.clone(), PATH)?;
        assert!(
            reopened.snapshot()
                == if reopened.oldest_revision() == 5 { &compacted } else { &whole }[..]
        );

        // Only the pages that the file already has can be written.
        disk.set_capacity(0);
        let mut store = Store::open(&mut disk, PATH)?;
        assert_eq!(store.list(""), reopened.list(""));
        finished_by_writes += usize::from(store.snapshot() != reopened.snapshot());
        disk.set_capacity(u64::MAX);
        store.write(&mut disk, &[])?;
        assert!(store.snapshot() == reopened.snapshot());
    }
    assert!(finished_by_writes > 0);
    Ok(())
}

#[test]
fn reads_of_the_present_share_their_bytes() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    store.put(&mut disk, "large", vec![7; 100_000])?;
    for store in [store, Store::open(&mut disk, PATH)?] {
        let reads = [store.get("large"), store.get_at("large", 2)?, store.range(..).next()];
        let addresses = reads.each_ref().map(|it| it.as_ref().unwrap().value.as_ptr());
        assert_eq!(addresses, [addresses[0]; 3]);
    }
    Ok(())
}

#[test]
fn store_refuses_a_stale_handle() -> Result<(), Error> {
    let causes: [fn(&mut Disk); 7] = [
        |disk| disk.crash(Unsynced::Kept),
        |disk| drop(Bolt::open(disk, PATH)),
        |disk| *disk = disk.clone(),
        |disk| disk.set_len(PATH, 0).unwrap(),
        |disk| disk.write(PATH, 0, b"backup").unwrap(),
        |disk| disk.remove(PATH).unwrap(),
        |disk| disk.rename("/data", "/old").unwrap(),
    ];
    for cause in causes {
        let mut disk = Disk::new();
        let mut store = Store::open(&mut disk, PATH)?;
        cause(&mut disk);
        assert_eq!(store.put(&mut disk, "a", "1"), Err(Error::Closed(PATH.into())));
    }
    Ok(())
}

#[test]
fn store_forgets_a_write_that_does_not_fit() -> Result<(), Error> {
    let mut disk = Disk::with_capacity(64 << 10);
    let mut store = Store::open(&mut disk, PATH)?;
    store.put(&mut disk, "a", "old")?;
    assert_eq!(store.put(&mut disk, "a", vec![7; 100_000]), Err(Error::NoSpace));
    assert_eq!(store.get("a").unwrap().value, "old");
    assert_eq!(store.delete(&mut disk, "a"), Err(Error::Closed(PATH.into())));
    assert_eq!(Store::open(&mut disk, PATH)?.put(&mut disk, "a", "new"), Ok(3));
    Ok(())
}

#[test]
fn store_rejects_bad_arguments_and_stays_open() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    for path in ["", "/", "db", "/data//db", "/data/db/", "/data", "/data/db/x"] {
        assert!(matches!(Store::open(&mut disk, path), Err(Error::Invalid(_))), "{path}");
    }
    for (key, value) in [(0, 1), (32_769, 1), (1, (8 << 20) + 1)] {
        let changes = [Change::put("a", ""), Change::put(vec![1; key], vec![1; value])];
        assert!(matches!(store.write(&mut disk, &changes), Err(Error::Invalid(_))));
    }
    assert!(matches!(store.apply(&mut disk, 0, &pair(1)), Err(Error::Invalid(_))));
    assert_eq!(store.compact(&mut disk, 2), Err(Error::FutureRevision));
    assert_eq!(store.put(&mut disk, vec![1; 32_768], vec![1; 8 << 20]), Ok(2));
    Ok(())
}

#[test]
fn store_with_a_flipped_bit_is_damaged_or_usable() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    store.write(&mut disk, &[Change::put("a", "1"), Change::put("b", "1")])?;
    store.compact(&mut disk, 2)?;
    store.delete(&mut disk, "a")?;
    for offset in (0..disk.used_bytes()).filter(|offset| offset % 4096 < 900) {
        let disk = &mut super::flipped(&disk, PATH, offset);
        match Store::open(disk, PATH) {
            Ok(mut store) => {
                let revision = store.put(disk, "b", "2")?;
                store.compact(disk, revision)?;
                assert!(store.list("").iter().any(|it| it.value == "2"), "{offset}");
            }
            Err(error) => assert!(matches!(error, Error::Damaged(_)), "{offset}: {error}"),
        }
    }
    Ok(())
}

#[test]
fn damaged_meta_page_is_an_error_until_it_is_repaired() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut store = Store::open(&mut disk, PATH)?;
    store.put(&mut disk, "a", "1")?;
    let last = store.put(&mut disk, "a", "2")?;
    assert_eq!(Bolt::repair(&mut disk, PATH)?, None);
    let mut revisions = Vec::new();
    for page in [0, 4096] {
        // The magic number, the root page and the checksum.
        for field in [16, 32, 72] {
            let disk = &mut super::flipped(&disk, PATH, page + field);
            let damaged = disk.read(PATH)?;
            assert!(matches!(Store::open(disk, PATH), Err(Error::Damaged(_))), "{page} {field}");
            assert!(matches!(Bolt::open(disk, PATH), Err(Error::Damaged(_))), "{page} {field}");
            assert_eq!(disk.read(PATH)?, damaged);
            assert!(Bolt::repair(disk, PATH)?.is_some());
            revisions.push(Store::open(disk, PATH)?.revision());
        }
    }
    revisions.sort_unstable();
    assert_eq!(revisions, [[last - 1; 3], [last; 3]].concat());
    Ok(())
}

#[test]
fn bolt_forgets_a_write_that_fails_at_any_operation() -> Result<(), Error> {
    for operations in 0.. {
        let mut disk = Disk::new();
        let mut db = Bolt::open(&mut disk, PATH)?;
        db.write(&mut disk, &pair(1).map(|change| ("x", change)))?;
        let before = db.list("x", "");
        disk.lose_power_after(operations);
        if db.write(&mut disk, &pair(2).map(|change| ("x", change))).is_ok() {
            assert!(operations > 3);
            break;
        }
        assert_eq!(db.list("x", ""), before);
    }
    Ok(())
}

#[test]
fn bolt_applies_the_changes_of_one_key_in_their_order() -> Result<(), Error> {
    let mut disk = Disk::new();
    let mut db = Bolt::open(&mut disk, PATH)?;
    let changes = (0..=255)
        .map(|it| if it % 7 == 0 { Change::delete([it % 3]) } else { Change::put([it % 3], [it]) });
    db.write(&mut disk, &changes.map(|change| ("x", change)).collect::<Vec<_>>())?;
    assert_eq!(
        db.list("x", "").into_iter().map(|(_, value)| value[0]).collect::<Vec<_>>(),
        [255, 253, 254]
    );
    Ok(())
}
