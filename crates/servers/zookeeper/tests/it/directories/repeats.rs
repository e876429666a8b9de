//! Writes a zxid into the log again: as an exact copy, which `repair` removes, or with different contents, which no
//! command may choose between.

use std::ops::Range;

use files::report::DamageKind;
use files::{DataFile, NewFiles};
use zookeeper::{Zxid, txnlog};
use zookeeper_datadir::DataDir;

use super::damage::{CORRUPT, Damaged, HEAD_BYTES};
use super::evidence::{is_log, records, zxid};
use super::history::{History, VALUE};
use super::rules::{Started, require};
use super::{Dice, Folder, Violation, data_files};

/// A record as the server wrote it.
struct Written<'a> {
    path: &'a String,
    zxid: Zxid,
    place: Range<usize>,
    bytes: &'a [u8],
}

/// Returns the undamaged records of the logs that have no copy. Copies are merged by offset, so an insertion would make
/// them another history.
fn intact<'a>(history: &'a History, folder: &Folder) -> Vec<Written<'a>> {
    let is_single = |path: &str| {
        folder.keys().filter(|other| is_log(other) && zxid(other) == zxid(path)).count() == 1
    };
    let logs = history.folder.iter().filter(|(path, _)| is_log(path) && is_single(path));
    let written = logs.flat_map(|(path, log)| {
        let record = move |(zxid, place): (Zxid, Range<usize>)| Written {
            path,
            zxid,
            bytes: &log[place.clone()],
            place,
        };
        records(log).into_iter().map(record)
    });
    let found = |it: &Written<'_>| folder.get(it.path).and_then(|log| log.get(it.place.clone()));
    let mut intact: Vec<_> = written.filter(|it| found(it) == Some(it.bytes)).collect();
    intact.sort_by_key(|it| it.zxid);
    intact
}

fn insert(folder: &mut Folder, after: &Written<'_>, bytes: Vec<u8>) {
    let at = after.place.end;
    folder.get_mut(after.path).expect("an intact record").splice(at..at, bytes);
}

/// Inserts copies of earlier records, at the end of the log or after any record. They may come from an earlier file.
pub(super) fn add(history: &History, damaged: &mut Damaged, dice: &mut Dice) {
    let intact = intact(history, &damaged.folder);
    let mut end = intact.len();
    // From back to front, so that the remaining offsets stay valid.
    for _ in 0..=dice.below(3) {
        let Some(skipped) = dice.pick(0..end) else { return };
        end -= if dice.one_in(3) { 0 } else { skipped };
        let last = if dice.one_in(2) { end - 1 } else { dice.below(end) };
        let (run, times) = (&intact[last - dice.below(3).min(last)..=last], 1 + dice.below(3));
        let bytes: Vec<u8> = run.iter().flat_map(|it| it.bytes).copied().collect();
        end -= 1;
        insert(&mut damaged.folder, &intact[end], bytes.repeat(times));
        let (first, last, after) = (run[0].zxid, intact[last].zxid, intact[end].zxid);
        damaged.steps.push(format!("{first} to {last} {times} more times after {after}"));
    }
}

/// Checks repeats and conflicts in a directory that has no other damage.
pub(super) fn check(history: &History, dice: &mut Dice) -> Result<(), Violation> {
    let mut folder = history.folder.clone();
    folder.retain(|path, _| !path.contains(".tmp"));
    let mut repeated = Damaged { folder: folder.clone(), steps: Vec::new() };
    add(history, &mut repeated, dice);
    if !repeated.steps.is_empty() {
        are_removed(history, &repeated.folder)
            .map_err(|what| format!("repeats: {what}\n  {:?}", repeated.steps))?;
    }
    let Some(zxid) = add_conflict(history, &mut folder, dice) else { return Ok(()) };
    conflict_is_kept(&folder, zxid).map_err(|what| format!("conflict at {zxid}: {what}"))
}

fn are_removed(history: &History, folder: &Folder) -> Result<(), Violation> {
    let directory = DataDir::from_files(data_files(folder)).unwrap();
    let found = directory.verify(None);
    let is_advised = found.advice.as_ref().is_some_and(|it| it.remedy.contains("`repair`"));
    require!(!found.is_clean() && is_advised, "{found:?}");
    let repaired = directory.repair(None).map_err(|error| error.to_string())?;
    require!(logged(&repaired.files) == logged(&data_files(&history.folder)), "another log");
    let found = DataDir::from_files(repaired.files.clone()).unwrap().verify(None);
    require!(found.is_clean(), "verify rejects it: {found:?}");
    let exported = directory.export(None).map_err(|error| error.to_string())?;
    for output in [NewFiles::from(repaired), exported.into()] {
        let started = Started::from(&output.files).map(|started| started.nodes);
        require!(started.as_ref() == history.trees.get(&history.last), "another tree");
        require!(output.discarded.is_empty() && output.warnings.is_empty(), "{:?}", output.notes());
    }
    Ok(())
}

/// Inserts a record with the zxid of an earlier record and another value. Returns that zxid.
fn add_conflict(history: &History, folder: &mut Folder, dice: &mut Dice) -> Option<Zxid> {
    let intact = intact(history, folder);
    let value =
        |it: &Written<'_>| it.bytes.windows(VALUE.len()).position(|it| it == VALUE.as_bytes());
    let values = intact.iter().enumerate().filter_map(|(number, it)| Some((number, value(it)?)));
    let (number, at) = dice.pick(values)?;
    let mut bytes = intact[number].bytes.to_vec();
    bytes[at..][..CORRUPT.len()].copy_from_slice(CORRUPT.as_bytes());
    let after = dice.pick(intact[number..].iter().take(3))?;
    insert(folder, after, txnlog::frame(&bytes[HEAD_BYTES..bytes.len() - 1]));
    Some(intact[number].zxid)
}

fn conflict_is_kept(folder: &Folder, zxid: Zxid) -> Result<(), Violation> {
    let directory = DataDir::from_files(data_files(folder)).unwrap();
    let repaired = directory.repair(None).map_err(|error| error.to_string())?;
    require!(logged(&repaired.files) == logged(&data_files(folder)), "another log");
    let cause = format!("a second transaction {zxid} with different contents");
    require!(repaired.warnings.concat().contains(&cause), "{:?}", repaired.warnings);
    let found = DataDir::from_files(repaired.files).unwrap().verify(None);
    let findings: Vec<_> = found.damage.iter().map(|it| (it.kind, it.zxid)).collect();
    require!(findings == [(DamageKind::Order, Some(zxid))], "{found:?}");
    let advice = found.advice.ok_or("there is no advice")?;
    require!(advice.cause.contains(&cause) && !advice.remedy.contains("`repair`"), "{advice:?}");
    Ok(())
}

/// Returns the bytes of every record, in the order of replay.
fn logged(files: &[DataFile]) -> Vec<u8> {
    let mut logs: Vec<_> = files.iter().filter(|file| is_log(&file.path)).collect();
    logs.sort_by_key(|file| zxid(&file.path));
    let of_file = |file: &DataFile| {
        let bytes = file.range(0, file.len()).unwrap();
        let places = records(&bytes).into_iter().map(|(_, place)| place);
        places.flat_map(|place| bytes[place].to_vec()).collect::<Vec<u8>>()
    };
    logs.into_iter().flat_map(of_file).collect()
}
