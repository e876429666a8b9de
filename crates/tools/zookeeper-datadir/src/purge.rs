//! Determines which files are safe to delete, and which needed files autopurge would delete.
//!
//! Autopurge runs `PurgeTxnLog`, which keeps the three newest snapshots that have a valid end marker, and the log from
//! the oldest of them onward. It does not read the snapshots, so if all three are damaged, it deletes the last readable
//! snapshots.

use ordered::Set;
use zookeeper::Zxid;
use zookeeper::database::{Files, Restored};
use zookeeper::jute::LENGTH_MAX;

use super::{DataDir, order};

/// The minimum number of snapshots that autopurge keeps.
const SNAPSHOTS_KEPT: usize = 3;

/// Returns the files older than the third-newest readable snapshot. Returns none if the tree cannot be restored
/// completely or the log repeats a record, because any file may be needed for a repair.
pub(super) fn purgeable(directory: &DataDir, restored: Option<&Restored>) -> Vec<String> {
    let is_whole = |restored: &&Restored| restored.is_complete() && restored.gaps.is_empty();
    let Some(restored) = restored.filter(is_whole) else { return Vec::new() };
    let files = &directory.database;
    // Only the earlier record proves that a later record is a repeat.
    let has_repeats =
        || order::misplaced(&directory.plain().database.logs).any(|it| it.is_repeat());
    if third(files, |_| true).is_none() || has_repeats() {
        return Vec::new();
    }
    let skipped: Set<&str> = restored.skipped.iter().map(|one| one.file.as_str()).collect();
    let is_read = |at: usize| {
        let file = &files.snapshots[at];
        !skipped.contains(&*file.file.path)
            && (restored.snapshot == Some(file.zxid) || file.read(LENGTH_MAX).is_ok())
    };
    third(files, is_read).map_or(Vec::new(), |oldest| files.before(oldest))
}

/// Returns the files that recovery needs but autopurge would delete.
pub(super) fn endangered(directory: &DataDir, restored: &Restored) -> Vec<String> {
    let files = &directory.database;
    let oldest = third(files, |_| true).filter(|oldest| restored.snapshot < Some(*oldest));
    let (Some(oldest), Some(used)) = (oldest, restored.snapshot) else { return Vec::new() };
    let unneeded: Set<String> = files.before(used).into_iter().collect();
    files.before(oldest).into_iter().filter(|file| !unneeded.contains(file)).collect()
}

/// Returns the third-newest snapshot that passes both `PurgeTxnLog`'s check and `is_wanted`.
fn third(files: &Files, is_wanted: impl Fn(usize) -> bool) -> Option<Zxid> {
    let candidates = files.snapshots.iter().enumerate().rev();
    let candidates = candidates.filter(|(at, file)| file.is_candidate() && is_wanted(*at));
    candidates.map(|(_, file)| file.zxid).nth(SNAPSHOTS_KEPT - 1)
}
