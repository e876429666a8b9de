//! A `Wal` gets out of a full disk without a larger capacity.

use quorarium_core::raft::Snapshot;
use quorarium_core::{Disk, Error, Unsynced, Wal, crash_test};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

/// Appends until the disk is full, and opens the log again.
fn fill(disk: &mut Disk, segment_bytes: u64, entry: &[u8]) -> Result<Wal, Error> {
    let (mut wal, _) = Wal::open_with_segment_bytes(disk, "/log", segment_bytes)?;
    assert_eq!((0..10_000).find_map(|_| wal.append(disk, entry).err()), Some(Error::NoSpace));
    Ok(Wal::open_with_segment_bytes(disk, "/log", segment_bytes)?.0)
}

#[test]
fn a_checkpoint_frees_a_disk_that_appends_have_filled() -> Result<(), Error> {
    for segment_bytes in [1024, 16 << 10, 1 << 20] {
        for (capacity, len) in (40_000..).step_by(1777).zip((100..12_000).step_by(350)) {
            let (disk, mut last) = (&mut Disk::with_capacity(capacity), 0);
            for round in 1..=3 {
                let mut wal = fill(disk, segment_bytes, &vec![7; len])?;
                assert!(wal.last_index() > last);
                wal.checkpoint(disk, [round; 5000])?;
                assert!(disk.used_bytes() <= capacity);
                last = wal.append(disk, vec![8; len])?;
                disk.crash(Unsynced::Lost);
                let (wal, found) = Wal::open(disk, "/log")?;
                assert_eq!(found.snapshot.unwrap().data, vec![round; 5000]);
                assert_eq!((wal.last_index(), found.entries.len()), (last, 1));
            }
        }
    }
    Ok(())
}

#[test]
fn a_snapshot_frees_a_full_disk_through_any_crash_and_keeps_later_entries() -> Result<(), Error> {
    for (segment_bytes, later) in [(8192, 0), (8192, 7), (1 << 20, 0), (1 << 20, 2)] {
        let mut disk = Disk::with_capacity(40_000);
        let last = fill(&mut disk, segment_bytes, &[7; 900])?.last_index();
        let entries = Wal::open(&mut disk, "/log")?.1.entries;
        let mut snapshot = Snapshot { data: "state".into(), ..Snapshot::default() };
        (snapshot.metadata.term, snapshot.metadata.index) = (1, last - later);
        let work = |disk: &mut Disk, is_saved: &mut bool| {
            Wal::open(disk, "/log")?.0.save_snapshot(disk, &snapshot)?;
            *is_saved = true;
            Ok(())
        };
        crash_test(&disk, work, |disk, is_saved| {
            let (mut wal, found) = Wal::open(disk, "/log")?;
            assert!(entries.ends_with(&found.entries) && (found.snapshot.is_some() || !is_saved));
            if found.snapshot.is_none() {
                wal.save_snapshot(disk, &snapshot)?;
            }
            assert_eq!(wal.append(disk, [8; 9000])?, last + 1);
            disk.crash(Unsynced::Lost);
            assert_eq!(Wal::open(disk, "/log")?.1.entries.len() as u64, later + 1);
            Ok(())
        })
        .unwrap();
    }
    Ok(())
}

#[test]
fn a_checkpoint_that_cannot_fit_changes_nothing() -> Result<(), Error> {
    let disk = &mut Disk::with_capacity(40_000);
    let mut wal = fill(disk, 1 << 20, &[7; 900])?;
    let before = (format!("{disk:?}"), Wal::open(&mut disk.clone(), "/log")?.1);
    assert_eq!(wal.checkpoint(disk, vec![7; 40_000]), Err(Error::NoSpace));
    assert_eq!((format!("{disk:?}"), Wal::open(disk, "/log")?.1), before);
    assert_eq!(Wal::open(disk, "/other").err(), Some(Error::NoSpace));
    Ok(())
}
