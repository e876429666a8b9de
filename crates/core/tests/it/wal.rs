//! `Wal` under crashes, damage and misuse.

use quorarium_core::raft::{ConfState, Entry, EntryType, HardState, Snapshot};
use quorarium_core::wal::{ReadMode, Segment, SegmentName, SnapshotMark, WalError, replay};
use quorarium_core::{Disk, Error, Recovered, Store, Unsynced, Wal, crash_test};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::FIRST_SEGMENT;

fn open(disk: &mut Disk) -> Result<(Wal, Recovered), Error> {
    Wal::open_with_segment_bytes(disk, "/a/log", 1024)
}

fn entries(term: u64, indexes: impl IntoIterator<Item = u64>) -> Vec<Entry> {
    let entry = |index| Entry { term, index, data: vec![7; 400].into(), ..Entry::default() };
    indexes.into_iter().map(entry).collect()
}

fn snapshot(term: u64, index: u64) -> Snapshot {
    let mut snapshot = Snapshot::default();
    (snapshot.metadata.term, snapshot.metadata.index) = (term, index);
    snapshot
}

/// Recovers a text, and appends to it until it has this many pieces.
fn extend(disk: &mut Disk, pieces: u8, saved: &mut Vec<u8>) -> Result<(), Error> {
    let (mut wal, found) = open(disk)?;
    let parts =
        found.snapshot.iter().map(|it| &it.data).chain(found.entries.iter().map(|it| &it.data));
    *saved = parts.flatten().copied().collect();
    for piece in (1..=pieces).skip(saved.len() / 600) {
        assert_eq!(wal.append(disk, [piece; 600])?, u64::from(piece));
        saved.extend([piece; 600]);
        if piece % 3 == 0 {
            wal.checkpoint(disk, &saved)?;
        }
    }
    Ok(())
}

#[test]
fn wal_keeps_its_appends_through_any_crash_and_continues() {
    let whole: Vec<u8> = (1..=8).flat_map(|piece| [piece; 600]).collect();
    let work = |disk: &mut Disk, saved: &mut Vec<u8>| Ok(extend(disk, 7, saved)?);
    crash_test(&Disk::new(), work, |disk, saved| {
        let mut found = Vec::new();
        extend(disk, 0, &mut found)?;
        assert!(found.starts_with(saved));
        extend(disk, 8, &mut found)?;
        disk.crash(Unsynced::Lost);
        extend(disk, 0, &mut found)?;
        assert_eq!(found, whole);
        Ok(())
    })
    .unwrap();
}

#[test]
fn wal_installs_a_snapshot_atomically_and_continues() {
    let mut disk = Disk::new();
    open(&mut disk).unwrap().0.save(&mut disk, &entries(1, 1..=6), None).unwrap();
    for (term, index, last) in [(1, 4, 6), (2, 4, 4), (2, 9, 9)] {
        let work = |disk: &mut Disk, is_saved: &mut bool| {
            let (mut wal, _) = open(disk)?;
            wal.save_snapshot(disk, &snapshot(term, index))?;
            assert_eq!(wal.last_index(), last);
            *is_saved = true;
            Ok(())
        };
        crash_test(&disk, work, |disk, is_saved| {
            let (mut wal, found) = open(disk)?;
            assert!(found.snapshot.is_some() || !is_saved);
            assert_eq!(
                found.entries,
                entries(1, found.snapshot.map_or(1..=6, |_| index + 1..=last))
            );
            let appended = wal.append(disk, "next")?;
            assert_eq!(open(disk)?.0.last_index(), appended);
            Ok(())
        })
        .unwrap();
    }
}

#[test]
fn wal_purges_what_a_checkpoint_replaces() -> Result<(), Error> {
    let mut disk = Disk::new();
    extend(&mut disk, 30, &mut Vec::new())?;
    assert!(
        disk.list("/a/log/wal")?.len() <= 3 && disk.list("/a/log/snap")?.len() == 1,
        "{disk:?}"
    );
    Ok(())
}

#[test]
fn wal_names_a_damaged_file_and_changes_nothing() -> Result<(), Error> {
    let mut disk = Disk::new();
    extend(&mut disk, 7, &mut Vec::new())?;
    for folder in ["/a/log/snap", "/a/log/wal"] {
        let name = disk.list(folder)?.into_iter().find(|name| name.contains('-')).unwrap();
        let mut disk = super::flipped(&disk, &format!("{folder}/{name}"), 400);
        let before = format!("{disk:?}");
        let error = open(&mut disk).unwrap_err();
        assert!(matches!(&error, Error::Damaged(text) if text.contains(&name)), "{error}");
        assert_eq!(format!("{disk:?}"), before);
    }
    Ok(())
}

#[test]
fn wal_rejects_what_it_could_not_read_back() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let (mut wal, _) = open(disk)?;
    let commit = |commit| Some(HardState { term: 1, vote: 1, commit });
    wal.save(disk, &entries(1, 1..=3), commit(2))?;
    let data = vec![0; Wal::ENTRY_BYTES_MAX + 1].into();
    for result in [
        wal.save(disk, &[Entry { term: 1, index: 4, data, ..Entry::default() }], None),
        wal.save(disk, &entries(1, [5]), None),
        wal.save(disk, &entries(1, [4, 6]), None),
        wal.save(disk, &entries(2, [2]), None),
        wal.save(disk, &[], commit(1)),
        wal.save(disk, &[], Some(HardState { commit: 2, ..HardState::default() })),
        wal.save(disk, &[], commit(4)),
        wal.save_snapshot(disk, &snapshot(1, 0)),
        wal.save_snapshot(disk, &snapshot(2, 2)),
        wal.save_snapshot(disk, &snapshot(2, u64::MAX)),
        wal.append(disk, vec![1; (8 << 20) + 1]).map(drop),
    ] {
        assert!(matches!(result, Err(Error::Invalid(_))), "{result:?}");
    }
    wal.save(disk, &entries(2, [3]), None)?;
    wal.save(disk, &[], commit(3))?;
    disk.crash(Unsynced::Lost);
    let (_, found) = open(disk)?;
    assert_eq!((found.entries[2].term, Some(found.hard_state)), (2, commit(3)));
    Ok(())
}

#[test]
fn wal_that_is_new_has_the_snapshot_record_that_a_tool_starts_from() -> Result<(), Error> {
    let mut disk = Disk::new();
    open(&mut disk)?.0.save(&mut disk, &entries(1, [1]), None)?;
    let name = SegmentName { sequence: 0, first_index: 0 };
    let segments = [Segment::new(name, &disk.read(&format!("/a/log/wal/{name}"))?.into(), 1024)];
    let read = |index| {
        replay(&segments, &SnapshotMark::new(index, 0), ReadMode::Read).map(|it| it.entries)
    };
    assert_eq!(read(0), Ok(entries(1, [1])));
    assert_eq!(read(1), Err(WalError::SnapshotNotFound { index: 1 }));
    Ok(())
}

#[test]
fn wal_keeps_the_bytes_that_it_cuts_off_through_any_crash() -> Result<(), Error> {
    let mut disk = Disk::new();
    let open = |disk: &mut Disk| Wal::open_with_segment_bytes(disk, "/log", 8192);
    let (mut wal, _) = open(&mut disk)?;
    wal.append_batch(&mut disk, [&[7; 1200][..], b"last"])?;
    disk.write(FIRST_SEGMENT, 512, &[0; 512])?;
    disk.sync(FIRST_SEGMENT)?;
    assert_eq!(wal.append(&mut disk, ""), Err(Error::Closed("/log".into())));
    assert_eq!(open(&mut disk.clone())?.1.repairs.len(), 1);
    crash_test(
        &disk,
        |disk, ()| Ok(open(disk).map(drop)?),
        |disk, ()| {
            open(disk)?;
            assert!(super::has_in_a_file(disk, "/log/wal", b"last"));
            Ok(())
        },
    )
    .unwrap();
    Ok(())
}

#[test]
fn wal_recovers_beside_a_store_on_a_full_disk() -> Result<(), Error> {
    let disk = &mut Disk::with_capacity(200_000);
    Store::open(disk, "/member/snap/db")?;
    let (mut wal, _) = Wal::open(disk, "/member")?;
    wal.append(disk, vec![7; 150_000])?;
    disk.lose_power_after(1);
    assert_eq!(wal.append(disk, [7; 2000]), Err(Error::PowerLost));
    disk.crash(Unsynced::Torn(1));
    disk.set_capacity(disk.used_bytes());
    let (wal, found) = Wal::open(disk, "/member")?;
    assert_eq!((wal.last_index(), found.repairs.len()), (1, 1));
    assert!(disk.exists("/member/wal/0000000000000000-0000000000000000.wal.1.broken"));
    assert_eq!(disk.write("/other", 0, b"still full"), Err(Error::NoSpace));
    Ok(())
}

#[test]
fn wal_reopens_with_any_rest_of_a_segment() -> Result<(), Error> {
    for len in 920..980 {
        let disk = &mut Disk::new();
        Wal::open_with_segment_bytes(disk, "/log", 1027)?.0.append(disk, vec![7; len])?;
        let (wal, found) = Wal::open(disk, "/log")?;
        assert_eq!((wal.last_index(), found.repairs.len()), (1, 0), "{len}");
    }
    Ok(())
}

#[test]
fn wal_closes_when_a_segment_changes_and_refuses_one_without_its_header() -> Result<(), Error> {
    type Damage = fn(&mut Disk, &str) -> Result<(), Error>;
    let damages: [Damage; 4] = [
        |disk, path| disk.write(path, 2, &[1]),
        |disk, path| disk.write(path, 0, &[0; 512]),
        |disk, path| disk.set_len(path, 16),
        |disk, path| disk.write("/empty", 0, b"").and_then(|()| disk.rename("/empty", path)),
    ];
    for (sequence, first_index) in [(0, 0), (1, 2)] {
        for damage in damages {
            let disk = &mut Disk::new();
            let (mut wal, _) = open(disk)?;
            wal.append(disk, [7; 1100])?;
            damage(disk, &format!("/a/log/wal/{}", SegmentName { sequence, first_index }))?;
            assert!(matches!(wal.append(disk, ""), Err(Error::Closed(_))));
            assert!(matches!(open(disk), Err(Error::Damaged(_))), "{disk:?}");
        }
    }
    Ok(())
}

#[test]
fn wal_keeps_the_members_in_a_checkpoint() -> Result<(), Error> {
    let (disk, mut first) = (&mut Disk::new(), snapshot(1, 4));
    first.metadata.conf_state = ConfState::of_voters(vec![1, 2, 3]);
    let (mut wal, mut found);
    (wal, _) = open(disk)?;
    wal.save_snapshot(disk, &first)?;
    for _ in 0..2 {
        wal.append(disk, "entry")?;
        wal.checkpoint(disk, "state")?;
        (wal, found) = open(disk)?;
        assert_eq!(found.snapshot.unwrap().metadata.conf_state, first.metadata.conf_state);
    }
    Ok(())
}

#[test]
fn wal_rejects_a_checkpoint_over_a_configuration_change() -> Result<(), Error> {
    let (disk, mut log) = (&mut Disk::new(), entries(1, 1..=3));
    log[1].entry_type = EntryType::ConfChangeV2;
    let (mut wal, _) = open(disk)?;
    wal.save(disk, &log, None)?;
    assert!(matches!(wal.checkpoint(disk, ""), Err(Error::Invalid(_))));
    let (mut wal, _) = open(disk)?;
    assert!(matches!(wal.checkpoint(disk, ""), Err(Error::Invalid(_))));
    wal.save(disk, &entries(2, [2]), None)?;
    wal.checkpoint(disk, "")
}

#[test]
fn wal_saves_a_large_proposal_whole_or_not_at_all() -> Result<(), Error> {
    let mut log = entries(1, 1..=3);
    log[1].data = vec![7; 10 << 20].into();
    for operations in 0.. {
        let mut disk = Disk::new();
        let (mut wal, _) = open(&mut disk)?;
        disk.lose_power_after(operations);
        let saved = wal.save(&mut disk, &log, Some(HardState { term: 1, vote: 1, commit: 3 }));
        for unsynced in [Unsynced::Lost, Unsynced::Torn(!1), Unsynced::Torn(0xff)] {
            let mut disk = disk.clone();
            disk.crash(unsynced);
            let found = open(&mut disk)?.1.entries;
            assert!(found == log || saved.is_err() && found.is_empty(), "{operations}");
        }
        if saved != Err(Error::PowerLost) {
            return saved;
        }
    }
    Ok(())
}

#[test]
#[ignore = "long tier: copies 255 MiB several times"]
fn wal_reads_its_largest_entry_back() -> Result<(), Error> {
    let (disk, mut log) = (&mut Disk::new(), entries(1, [1]));
    log[0].data = vec![7; Wal::ENTRY_BYTES_MAX].into();
    open(disk)?.0.save(disk, &log, None)?;
    assert!(open(disk)?.1.entries.iter().eq(&log));
    Ok(())
}

#[test]
fn wal_reads_its_entries_and_appends_a_batch_with_one_sync() -> Result<(), Error> {
    let mut disk = Disk::new();
    let (mut wal, _) = Wal::open(&mut disk, "/log")?;
    wal.append_batch(&mut disk, ["a", "b"])?;
    wal.checkpoint(&mut disk, "ab")?;
    disk.lose_power_after(2);
    assert_eq!(wal.append_batch(&mut disk, ["c", "d", "e"]), Ok(5));
    assert!(wal.append(&mut disk, "f").is_err());
    disk.crash(Unsynced::Lost);
    for wal in [wal, Wal::open(&mut disk, "/log")?.0] {
        let text =
            |entries: &[Entry]| entries.iter().flat_map(|it| it.data.to_vec()).collect::<Vec<_>>();
        let found = [
            wal.entries(..),
            wal.entries(4..),
            wal.entries(3..=3),
            wal.entries(5..99),
            wal.entries(u64::MAX..),
        ];
        assert_eq!(
            found.map(|it| text(it.unwrap())),
            ["cde", "de", "c", "e", ""].map(str::as_bytes)
        );
        assert_eq!(wal.entries(2..), Err(Error::Compacted));
    }
    Ok(())
}
