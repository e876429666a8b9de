//! The copy strategy, which repairs a directory as etcd itself would.

use phrase::say;

use super::{LOST_ENTRIES, Repaired, unchecked, was_record};
use crate::choice::{Condition, Decision};
use crate::proof::Checker;
use crate::read::kind::WAL_DIRECTORY;
use crate::read::{etcd_2, snap};
use crate::verdict::{proposed, unproved};
use crate::verify::{self, Scan};
use crate::{DamageAt, DamageKind, DataDir, DataFile, Release, Verdict};

/// Copies the files, with the WAL cut at its damage. Returns `None` if readable entries follow the damage, except for etcd 2, whose keys a rebuilt
/// store would not contain.
pub(super) fn cut(directory: &DataDir, scan: &Scan) -> Option<Repaired> {
    let mut repaired = Repaired::default();
    let place = scan.damage.first().map(|damage| (damage.file.clone(), damage.offset));
    let following = scan.damage.iter().find_map(|damage| {
        let follows = damage.follows.as_ref()?;
        Some((follows.first_index?, follows.last_index?))
    });
    if let Some((first, last)) = following {
        if !etcd_2::is_one(directory) {
            return None;
        }
        repaired.discarded.push(say!("entries {first} to {last}: they follow the damage"));
        repaired.loss = Some(LOST_ENTRIES.into());
    }
    let mut is_behind = false;
    for file in directory.files() {
        let damaged = place.as_ref().filter(|place| place.0 == file.path).map(|place| place.1);
        let broken = || file.at(format!("{}.broken", file.path));
        if let Some(offset) = damaged {
            repaired.done.push(say!(
                "truncated {} at offset {offset}; the original is kept as .broken",
                file.path
            ));
            repaired.files.push(broken());
            repaired.files.extend((offset > 0).then(|| file.until(offset)));
            is_behind = true;
        } else if is_behind && is_segment(directory, file) {
            repaired.discarded.push(say!("{}: it follows the damage", file.path));
            repaired.files.push(broken());
        } else if snap::name(file).is_some() && snap::read(file).is_err() {
            repaired.done.push(say!("renamed {} to .broken", file.path));
            repaired.files.push(broken());
        } else if verify::is_stray(file) {
            repaired.done.push(say!("left out {}", file.path));
        } else {
            repaired.files.push(file.clone());
        }
    }
    let torn = scan.damage.iter().filter(|damage| was_record(damage));
    repaired.discarded.extend(torn.map(|damage| {
        say!("{} at {}: {} ({})", damage.file, damage.offset, damage.record, damage.kind)
    }));
    Some(repaired)
}

fn is_segment(directory: &DataDir, file: &DataFile) -> bool {
    let name = file.path.strip_prefix(WAL_DIRECTORY);
    name.is_some_and(|name| directory.segment(name).is_some())
}

/// Accepts a copy from which a server starts without loss or damage, and adds what could not be checked in it.
pub(super) fn if_clean(
    mut copy: Repaired,
    release: Release,
    is_patch_known: bool,
) -> Option<Repaired> {
    let directory = DataDir::from_files(copy.files.clone()).ok()?;
    let found = verify::verify(&directory, Some(release), is_patch_known);
    // A rebuild would get rid of the finding, but also of the v2 keys that only the WAL has.
    let is_tolerated = |damage: &DamageAt| {
        damage.kind == DamageKind::MissingFile
            && !damage.file.ends_with("/db")
            && !directory.v2_keys().is_empty()
    };
    let is_clean = found.verdict == Verdict::Boots
        && found.lost.is_empty()
        && found.damage.iter().all(is_tolerated);
    copy.warnings.extend(unchecked(found.not_checked));
    is_clean.then_some(copy)
}

/// Gives the verdict on a copy. Returns `None` if the checker has a better state.
pub(super) fn unless_disproved(copy: Repaired, checker: &Checker<'_>) -> Option<Repaired> {
    let is_whole = copy.discarded.is_empty();
    let mut matches = Vec::new();
    if !checker.sources.is_empty() {
        let state = proposed(&DataDir::from_files(copy.files.clone()).ok()?.state().ok()?);
        let condition = if is_whole { Condition::Served } else { Condition::Behind };
        match checker.decide(&state, condition) {
            // So far, the warnings are the checks that were not possible.
            Decision::Confirmed(proof) => {
                return Some(Repaired { proof, warnings: Vec::new(), ..copy });
            }
            Decision::Replace(_) => return None,
            Decision::Keep => matches = checker.matching(&state, true),
        }
    }
    Some(Repaired { proof: unproved(checker, is_whole, matches), ..copy })
}
