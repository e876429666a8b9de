//! Follows the advice of `verify` and `inspect` as an operator would, and compares the outcome with `repair`.

use zookeeper::FileKind;
use zookeeper_datadir::{DataDir, Release};

use super::evidence::{plain, zxid};
use super::rules::{Started, require, words};
use super::{Dice, Folder, Violation, data_files};

/// Each piece of advice removes a problem, and a case has few problems.
const ROUNDS_MAX: usize = 6;

pub(super) fn check(folder: &Folder, release: Release, dice: &mut Dice) -> Result<(), Violation> {
    let best = repaired(folder, release);
    let compare = |advice: &str, outcome: Option<Started>| {
        let Some(best) = &best else { return Ok(()) };
        let last = outcome.as_ref().map(|outcome| outcome.last);
        let is_as_good = last > Some(best.last) || outcome.as_ref() == Some(best);
        require!(is_as_good, "{advice} leads to {last:?}, and repair to {}", best.last);
        Ok(())
    };
    let mut followed = Vec::new();
    let outcome = follow(folder.clone(), release, dice, &mut followed)?;
    compare(&format!("{followed:?}"), outcome)?;
    let purgeable = DataDir::from_files(data_files(folder)).unwrap().inspect().purgeable;
    let mut purged = folder.clone();
    purged.retain(|path, _| !purgeable.contains(path));
    if purgeable.is_empty() {
        return Ok(());
    }
    compare(&format!("deleting {purgeable:?}"), repaired(&purged, release))
}

fn repaired(folder: &Folder, release: Release) -> Option<Started> {
    let directory = DataDir::from_files(data_files(folder)).ok()?;
    Started::from(&directory.repair(Some(release)).ok()?.files)
}

/// Applies the first step of each remedy and verifies again, until the server starts or a backup is needed.
fn follow(
    mut folder: Folder,
    release: Release,
    dice: &mut Dice,
    followed: &mut Vec<String>,
) -> Result<Option<Started>, Violation> {
    for _ in 0..ROUNDS_MAX {
        let Ok(directory) = DataDir::from_files(data_files(&folder)) else { return Ok(None) };
        let Some(advice) = directory.verify(Some(release)).advice else {
            return Ok(Started::from(&dice.listing(&folder)));
        };
        let remedy = advice.remedy.to_string();
        followed.push(remedy.clone());
        let step = remedy.split(". Then").next().expect("a first part");
        let named = words(step).filter(|word| folder.contains_key(*word));
        let named: Vec<String> = named.map(str::to_owned).collect();
        match words(step).next() {
            Some("delete" | "move" | "start") => folder.retain(|path, _| !named.contains(path)),
            Some("unpack") => named.iter().for_each(|path| unpack(&mut folder, path)),
            _ if remedy.contains("`repair`") => {
                let outcome = repaired(&folder, release);
                require!(outcome.is_some(), "{followed:?}: repair refuses");
                return Ok(outcome);
            }
            _ => {
                require!(remedy.contains("backup"), "unknown advice: {remedy}");
                return Ok(None);
            }
        }
    }
    Err(format!("the advice does not end: {followed:?}"))
}

/// Replaces a file with its contents, or gives the file up if it cannot be unpacked.
fn unpack(folder: &mut Folder, path: &str) {
    let Some(bytes) = folder.remove(path).and_then(|bytes| plain(&bytes)) else { return };
    let kind = if path.contains("log.") { FileKind::Log } else { FileKind::Snapshot };
    folder.insert(format!("version-2/{}", kind.name(zxid(path))), bytes);
}
