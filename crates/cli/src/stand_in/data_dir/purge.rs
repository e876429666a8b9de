//! Selects the files that an update removes from the directory.
//!
//! The simulated server purges with etcd's default limits. If the flags set higher limits, the files from startup stay
//! within those limits.

use etcd_datadir::DataFile;

use super::member::Role;
use crate::stand_in::flags::Flags;

/// How many files of each kind stay. The default keeps only the simulated server's files.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::stand_in) struct Limits {
    segments: usize,
    snapshots: usize,
}

impl Limits {
    /// Reads `--max-wals` and `--max-snapshots`, where 0 means no limit.
    pub(in crate::stand_in) fn of(flags: &Flags) -> Limits {
        let limit = |flag| {
            flags.nonzero(flag).and_then(|limit| limit.try_into().ok()).unwrap_or(usize::MAX)
        };
        Limits { segments: limit("max-wals"), snapshots: limit("max-snapshots") }
    }
}

/// Returns the paths in `old`, which is sorted, that are neither in `new` nor within the limits.
pub(super) fn removed<'a>(old: &[&'a str], new: &[DataFile], limits: Limits) -> Vec<&'a str> {
    let new: Vec<&str> = new.iter().map(|file| file.path.as_str()).collect();
    let mut kept = spared(old, &new, Role::Segment, limits.segments);
    kept.extend(spared(old, &new, Role::Snapshot, limits.snapshots));
    old.iter().copied().filter(|path| !new.contains(path) && !kept.contains(path)).collect()
}

/// Returns the newest purged files of one kind, up to the limit.
fn spared<'a>(old: &[&'a str], new: &[&str], role: Role, limit: usize) -> Vec<&'a str> {
    let new: Vec<&str> = new.iter().copied().filter(|path| Role::of(path) == Some(role)).collect();
    // etcd does not start with a gap between segments.
    let continues = |first: &&str| role != Role::Segment || old.contains(first);
    let Some(first) = new.iter().copied().min().filter(continues) else { return Vec::new() };
    let purged = old.iter().copied().filter(|path| Role::of(path) == Some(role) && *path < first);
    purged.rev().take(limit.saturating_sub(new.len())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stand_in::flags::tests::parse;

    #[test]
    fn purged_segments_stay_within_the_limit_unless_they_would_leave_a_gap() {
        let paths: Vec<String> =
            (0..12).map(|at| format!("member/wal/{at:016x}-{at:016x}.wal")).collect();
        let old: Vec<&str> = paths[..7].iter().map(String::as_str).collect();
        for (flags, first, count) in
            [("", 3, 3), ("--max-wals 7", 3, 1), ("--max-wals 0", 3, 0), ("--max-wals 0", 7, 7)]
        {
            let new: Vec<_> =
                paths[first..first + 5].iter().map(|path| DataFile::new(path, "", 0)).collect();
            let limits = Limits::of(&parse(flags).unwrap());
            assert_eq!(removed(&old, &new, limits), old[..count], "{flags}, from {first}");
        }
    }
}
