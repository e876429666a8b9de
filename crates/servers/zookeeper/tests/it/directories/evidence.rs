//! Derives what a damaged directory can still show, by comparing its bytes with the bytes that the server wrote.

use std::collections::BTreeSet;
use std::fmt;
use std::io::Read as _;
use std::ops::Range;

use files::DataFile;
use flate2::read::GzDecoder;
use zookeeper::database::Files;
use zookeeper::txnlog::Entries;
use zookeeper::{FileKind, Zxid};

use super::history::History;
use super::{Folder, data_files};

pub(super) struct Evidence {
    /// The last transaction that an intact snapshot and intact records reach without a gap. `None` if there is no tree
    /// to start from.
    pub(super) reach: Option<Zxid>,
    /// The last transaction that has left a trace. A crash looks the same as the loss of later transactions.
    pub(super) horizon: Zxid,
    /// Whether recovery may replay an uncommitted transaction. Only a later digest tells it from a committed one.
    pub(super) has_uncommitted: bool,
    /// Whether a compressed file is damaged. Nothing shows what it contained.
    pub(super) has_broken_gzip: bool,
}

impl fmt::Display for Evidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reach = self.reach.map(|reach| reach.to_string());
        write!(f, "reach {reach:?}, horizon {}, uncommitted {}", self.horizon, self.has_uncommitted)
    }
}

impl Evidence {
    pub(super) fn of(history: &History, damaged: &Folder) -> Evidence {
        let unpacked =
            damaged.iter().filter_map(|(path, bytes)| Some((path.clone(), plain(bytes)?)));
        let unpacked: Folder = unpacked.collect();
        let (intact, traces) = logged(history, &unpacked);
        let snapshots = snapshots(history, &unpacked);
        let stale = uncommitted(history, damaged);
        let starts = snapshots.iter().copied().chain(empty_tree(history, &intact));
        let reach = starts.map(|start| reach(history, start, &intact, &stale)).max();
        let named = damaged.keys().filter_map(|path| before_the_file(path));
        Evidence {
            reach,
            horizon: named.chain(traces).max().unwrap_or_default(),
            has_uncommitted: stale.last() > snapshots.last(),
            has_broken_gzip: unpacked.len() < damaged.len(),
        }
    }
}

/// Follows the intact records from `start`.
fn reach(history: &History, start: Zxid, intact: &BTreeSet<Zxid>, stale: &BTreeSet<Zxid>) -> Zxid {
    let later = history.trees.keys().filter(|zxid| **zxid > start && zxid.counter() > 0);
    let later = later.filter(|zxid| !history.uncommitted.contains(zxid) || stale.contains(zxid));
    let chain = later.take_while(|zxid| intact.contains(zxid) && !stale.contains(zxid));
    chain.last().copied().unwrap_or(start)
}

/// A log that has the very first transaction needs no snapshot.
fn empty_tree(history: &History, intact: &BTreeSet<Zxid>) -> Option<Zxid> {
    let first = history.trees.keys().find(|zxid| zxid.counter() > 0)?;
    intact.contains(first).then_some(Zxid::ZERO)
}

/// Returns the transactions that have an intact record, and those whose record still has its end.
fn logged(history: &History, damaged: &Folder) -> (BTreeSet<Zxid>, BTreeSet<Zxid>) {
    /// A torn write never has the last bytes of its record.
    const END_BYTES: usize = 5;
    let (mut intact, mut traces) = (BTreeSet::new(), BTreeSet::new());
    for (path, original) in history.folder.iter().filter(|(path, _)| is_log(path)) {
        let records = records(original);
        // A member's log that ends exactly after a record looks truncated by the leader, so a longer copy proves
        // nothing.
        let len = damaged.get(path).map(Vec::len).filter(|_| zxid(path).epoch() > 0);
        let cut = records.iter().position(|(_, place)| Some(place.end) == len);
        for (zxid, place) in &records[..cut.map_or(records.len(), |last| last + 1)] {
            let has = |place: Range<usize>| {
                versions(damaged, path)
                    .any(|it| it.get(place.clone()) == original.get(place.clone()))
            };
            intact.extend(has(place.clone()).then_some(zxid));
            traces.extend(has(place.end - END_BYTES..place.end).then_some(zxid));
        }
    }
    (intact, traces)
}

/// Returns the zxids of the snapshots that a server wrote completely and that are unchanged.
fn snapshots(history: &History, damaged: &Folder) -> BTreeSet<Zxid> {
    let originals = Files::of(&data_files(&history.folder)).snapshots.into_iter();
    let is_kept = |path: &String| versions(damaged, path).any(|it| *it == history.folder[path]);
    let kept = originals.filter(|one| is_kept(&one.file.path) && one.read(i32::MAX).is_ok());
    kept.map(|snapshot| snapshot.zxid).collect()
}

/// Returns the uncommitted transactions that look like part of the log: the server never removed them, or a copy has
/// them and the truncated log is no longer there to contradict it.
fn uncommitted(history: &History, damaged: &Folder) -> BTreeSet<Zxid> {
    let backups = history.backups.iter().flatten();
    let unproven = backups.filter(|(path, _)| {
        let is_unchanged =
            damaged.get(*path).is_some_and(|it| history.folder.get(*path) == Some(it));
        !is_unchanged && versions(damaged, path).next().is_some()
    });
    let logs = history.folder.iter().chain(unproven).filter(|(path, _)| is_log(path));
    let zxids = logs.flat_map(|(_, bytes)| records(bytes)).map(|(zxid, _)| zxid);
    zxids.filter(|zxid| history.uncommitted.contains(zxid)).collect()
}

/// Returns a transaction that a file's name proves. The start of an epoch does not show where the previous epoch ended.
fn before_the_file(path: &str) -> Option<Zxid> {
    let last = Zxid(zxid(path).0 - i64::from(is_log(path)));
    (last.counter() > 0).then_some(last)
}

/// Returns the contents of a file and of its copies.
fn versions<'a>(folder: &'a Folder, path: &'a str) -> impl Iterator<Item = &'a Vec<u8>> {
    let is_version = move |other: &str| {
        other.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    folder.iter().filter(move |(other, _)| is_version(other)).map(|(_, bytes)| bytes)
}

/// Decompresses a gzip file. Returns `None` if it is damaged.
pub(super) fn plain(bytes: &[u8]) -> Option<Vec<u8>> {
    if !bytes.starts_with(&[0x1f, 0x8b]) {
        return Some(bytes.to_vec());
    }
    let mut plain = Vec::new();
    GzDecoder::new(bytes).read_to_end(&mut plain).ok().map(|_| plain)
}

/// Returns the zxid and the place of each record of an undamaged log.
pub(super) fn records(bytes: &[u8]) -> Vec<(Zxid, Range<usize>)> {
    let file = DataFile::new("log", bytes.to_vec(), 0);
    let mut entries = Entries::new(&file);
    let at = |offset: u64| usize::try_from(offset).unwrap();
    let entries = std::iter::from_fn(|| entries.read().ok());
    entries.map(|it| (it.logged.header.zxid, at(it.offset)..at(it.offset + it.length))).collect()
}

/// Returns the length without trailing zeros.
pub(super) fn written_len(bytes: &[u8]) -> usize {
    bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
}

pub(super) fn is_log(path: &str) -> bool {
    path.starts_with("version-2/log.")
}

pub(super) fn is_snapshot(path: &str) -> bool {
    path.starts_with("version-2/snapshot.")
}

/// Returns the zxid in a file's name, or 0.
pub(super) fn zxid(path: &str) -> Zxid {
    let name = path.trim_start_matches("version-2/");
    FileKind::Log.zxid(name).or(FileKind::Snapshot.zxid(name)).unwrap_or_default()
}
