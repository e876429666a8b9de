//! Reads the file names in a backup folder of Gardener's etcd-backup-restore.
//!
//! A full snapshot is `Full-FIRST-LAST-TIME`, and a delta is `Incr-FIRST-LAST-TIME`. A suffix names the compression.

use crate::DataFile;

/// Returns the full snapshot that Gardener would restore: the one with the highest revision, then the latest. Returns
/// `None` if there are full snapshots in several folders, which may be of different clusters.
pub(crate) fn newest_full(files: &[DataFile]) -> Option<&DataFile> {
    let all = files.iter().filter(|file| is_full(file));
    let newest = all.clone().max_by_key(|file| revision_and_time(file))?;
    all.into_iter().all(|file| split(file).0 == split(newest).0).then_some(newest)
}

pub(crate) fn is_full(file: &DataFile) -> bool {
    revision_and_time(file).is_some()
}

/// Returns the name of a compression that Gardener offers besides gzip.
pub(crate) fn unsupported_compression(file: &DataFile) -> Option<&'static str> {
    split(file).1.split('.').skip(1).find_map(|suffix| match suffix {
        "zlib" => Some("zlib"),
        "Z" => Some("LZW"),
        _ => None,
    })
}

fn revision_and_time(file: &DataFile) -> Option<(u64, u64)> {
    let mut numbers = split(file).1.strip_prefix("Full-")?.split(['-', '.']).skip(1);
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

/// Returns the folder and the name.
fn split(file: &DataFile) -> (&str, &str) {
    file.path.rsplit_once('/').unwrap_or(("", &file.path))
}
