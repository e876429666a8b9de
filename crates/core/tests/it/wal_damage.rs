//! `Wal::open` cuts only what a power cut can leave. Other damage needs `Wal::repair`.

use quorarium_core::raft::{Entry, HardState};
use quorarium_core::{Disk, Error, Recovered, Unsynced, Wal, crash_test};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::FIRST_SEGMENT;

fn open(disk: &mut Disk) -> Result<(Wal, Recovered), Error> {
    Wal::open_with_segment_bytes(disk, "/log", 32 << 10)
}

fn written_bytes(disk: &Disk) -> u64 {
    disk.read(FIRST_SEGMENT).unwrap().iter().rposition(|byte| *byte != 0).unwrap() as u64 + 1
}

/// Flips bits before an offset. Each flip must be harmless or an error.
fn assert_flips_are_noticed(disk: &Disk, end: u64, stride: usize) {
    let whole = open(&mut disk.clone()).unwrap().1;
    for bit in (0..end * 8).step_by(stride) {
        let mut disk = disk.clone();
        let byte = disk.read_range(FIRST_SEGMENT, bit / 8..bit / 8 + 1).unwrap()[0];
        disk.write(FIRST_SEGMENT, bit / 8, &[byte ^ 1 << (bit % 8)]).unwrap();
        match open(&mut disk) {
            Ok((_, found)) => assert!(found == whole, "bit {bit}: {:?}", found.repairs),
            Err(error) => assert!(matches!(error, Error::Damaged(_)), "bit {bit}: {error}"),
        }
    }
}

#[test]
fn flipped_bit_before_the_last_call_never_drops_an_entry() -> Result<(), Error> {
    for (data, stride) in [(&[7; 100][..], 1), (&[], 1), (&[0; 2000], 13)] {
        let disk = &mut Disk::new();
        let (mut wal, _) = open(disk)?;
        (0..5).try_for_each(|_| wal.append(disk, data).map(drop))?;
        let end = written_bytes(disk);
        wal.append(disk, data)?;
        assert_flips_are_noticed(disk, end, stride);
    }
    Ok(())
}

#[test]
fn flipped_bit_in_a_last_call_without_zeros_never_drops_an_entry() -> Result<(), Error> {
    let disk = &mut Disk::new();
    open(disk)?.0.append_batch(disk, [[7; 100]; 10])?;
    assert_flips_are_noticed(disk, written_bytes(disk), 1);
    Ok(())
}

#[test]
fn flipped_type_never_turns_a_hard_state_into_an_entry() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let (mut wal, _) = open(disk)?;
    for index in 1..=3 {
        let entry = Entry { term: 2, index, data: vec![7; 20].into(), ..Entry::default() };
        wal.save(disk, &[entry], Some(HardState { term: 2, vote: 2, commit: index - 1 }))?;
        wal.save(disk, &[], Some(HardState { term: 2, vote: 2, commit: index }))?;
    }
    assert_flips_are_noticed(disk, written_bytes(disk), 1);
    Ok(())
}

#[test]
fn lost_sector_before_later_calls_is_damage() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let (mut wal, _) = open(disk)?;
    (0..10).try_for_each(|_| wal.append(disk, [7; 300]).map(drop))?;
    for sector in 1..5 {
        let mut disk = disk.clone();
        disk.write(FIRST_SEGMENT, sector * 512, &[0; 512])?;
        assert!(matches!(open(&mut disk), Err(Error::Damaged(_))), "sector {sector}");
    }
    Ok(())
}

#[test]
fn last_call_opens_after_any_tear_at_any_offset() -> Result<(), Error> {
    let batch = [vec![7; 300], vec![0; 700], Vec::new(), vec![7; 500]];
    for len in (0..512).step_by(8) {
        let mut disk = Disk::new();
        let (mut wal, _) = open(&mut disk)?;
        wal.append(&mut disk, vec![7; len])?;
        disk.lose_power_after(1);
        assert_eq!(wal.append_batch(&mut disk, &batch), Err(Error::PowerLost));
        for sectors in 0..32 {
            let mut disk = disk.clone();
            disk.crash(Unsynced::Torn(sectors));
            let entries = open(&mut disk)?.1.entries;
            assert!(entries[1..].iter().zip(&batch).all(|(entry, data)| entry.data == data));
        }
    }
    Ok(())
}

/// Returns a log with a checkpoint at entry 4, and entries up to 12 in several segments. Entry `n` repeats the byte `n`.
fn checkpointed_log() -> Result<Disk, Error> {
    let mut disk = Disk::new();
    let (mut wal, _) = Wal::open_with_segment_bytes(&mut disk, "/log", 1024)?;
    for index in 1..=12 {
        wal.append(&mut disk, [index; 300])?;
        if index == 4 {
            wal.checkpoint(&mut disk, "state")?;
        }
    }
    Ok(disk)
}

/// Changes a byte of an entry, durably.
fn damage_entry(disk: &mut Disk, index: u8) -> Result<(), Error> {
    for name in disk.list("/log/wal")? {
        let path = format!("/log/wal/{name}");
        if let Some(at) = disk.read(&path)?.windows(300).position(|it| it == [index; 300]) {
            disk.write(&path, at as u64, &[0xff])?;
            return disk.sync(&path);
        }
    }
    Err(Error::NotFound(format!("entry {index}")))
}

#[test]
fn repair_keeps_the_entries_before_the_damage_and_all_bytes_through_any_crash() -> Result<(), Error>
{
    for damaged in 5..=12 {
        let mut disk = checkpointed_log()?;
        damage_entry(&mut disk, damaged)?;
        assert!(matches!(open(&mut disk), Err(Error::Damaged(_))));
        let work = |disk: &mut Disk, (): &mut ()| Ok(Wal::repair(disk, "/log").map(drop)?);
        crash_test(&disk, work, |disk, ()| {
            Wal::repair(disk, "/log")?;
            let (mut wal, found) = open(disk)?;
            assert_eq!(found.snapshot.unwrap().data, "state");
            assert!(found.entries.iter().map(|entry| entry.data[0]).eq(5..damaged));
            assert!(super::has_in_a_file(disk, "/log/wal", &[12; 299]));
            assert_eq!(wal.append(disk, "next")?, u64::from(damaged));
            assert_eq!(open(disk)?.0.last_index(), u64::from(damaged));
            Ok(())
        })
        .unwrap();
    }
    Ok(())
}

#[test]
fn repair_opens_a_log_with_any_file_damaged_or_missing() -> Result<(), Error> {
    let whole = checkpointed_log()?;
    assert_eq!(Wal::repair(&mut whole.clone(), "/log"), Ok(None));
    for folder in ["/log/snap", "/log/wal"] {
        for name in whole.list(folder)?.into_iter().filter(|name| name.contains('-')) {
            let path = format!("{folder}/{name}");
            let mut missing = whole.clone();
            missing.remove(&path)?;
            let flips =
                (0..whole.len(&path)?).step_by(7).map(|at| super::flipped(&whole, &path, at));
            for mut disk in flips.chain([missing]) {
                let is_damaged = open(&mut disk.clone()).is_err();
                assert_eq!(Wal::repair(&mut disk, "/log")?.is_some(), is_damaged);
                let found = open(&mut disk)?.1;
                assert!(found.snapshot.is_some() || folder == "/log/snap");
                assert!(found.entries.iter().all(|it| u64::from(it.data[0]) == it.index));
            }
        }
    }
    Ok(())
}
