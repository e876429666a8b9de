//! Damages a directory as disks and operators do.

use std::io::Write as _;

use flate2::write::GzEncoder;
use zookeeper::txnlog;

use super::evidence::{is_log, is_snapshot, records, written_len};
use super::history::{History, VALUE};
use super::{Dice, Folder};

const SECTOR_BYTES: usize = 512;
/// Checksum and length.
pub(super) const HEAD_BYTES: usize = 12;
/// ZooKeeper reads a file with any of these suffixes.
const SUFFIXES: [&str; 5] = [".bak", ".0", ".2024-01-01", ".orig", ".tmp"];
/// What a corrupt value starts with instead of [`VALUE`].
pub(super) const CORRUPT: &str = "vXlXX-";

/// A damaged directory.
pub(super) struct Damaged {
    pub(super) folder: Folder,
    /// What was done, for failure messages.
    pub(super) steps: Vec<String>,
}

/// Operators leave stray files, then disks damage any file, and then someone may run the toolkit.
pub(super) fn apply(history: &History, dice: &mut Dice) -> Damaged {
    let mut damaged = Damaged { folder: history.folder.clone(), steps: Vec::new() };
    let strays = dice.below(3);
    for _ in 0..strays {
        damaged.stray(history, dice);
    }
    for _ in 0..dice.below(3).max(usize::from(strays == 0)) {
        damaged.fault(dice);
    }
    if dice.one_in(6) {
        damaged.toolkit(history, dice);
    }
    damaged
}

impl Damaged {
    /// Picks a log or a snapshot. Logs and recent files matter most.
    fn victim(&self, dice: &mut Dice) -> Option<String> {
        let is_wanted = if dice.one_in(3) { is_snapshot } else { is_log };
        let mut paths: Vec<&String> = self.folder.keys().filter(|path| is_wanted(path)).collect();
        paths.sort_by_key(|path| super::evidence::zxid(path));
        let recent = if dice.one_in(2) { 2 } else { paths.len() };
        dice.pick(paths.into_iter().rev().take(recent)).cloned()
    }

    fn stray(&mut self, history: &History, dice: &mut Dice) {
        let Some(path) = self.victim(dice).filter(|path| history.folder.contains_key(path)) else {
            return;
        };
        let current = self.folder[&path].clone();
        let older = dice.pick(history.backups.iter().filter_map(|backup| backup.get(&path)));
        let older = older.unwrap_or(&current).clone();
        let (kind, bytes, original) = match dice.below(5) {
            0 => ("equal copy", current.clone(), Some(current)),
            1 | 2 => ("older copy", older, Some(current)),
            3 => ("newer copy", current, Some(older)),
            _ => ("renamed", current, None),
        };
        let (suffix, bytes) = match dice.below(8) {
            0 | 1 => (".gz", gzip(&bytes)),
            2 => (".gz.1", gzip(&bytes)),
            _ => (dice.pick(SUFFIXES).expect("a suffix"), bytes),
        };
        self.steps.push(format!("{kind} {path}{suffix}"));
        self.folder.insert(format!("{path}{suffix}"), bytes);
        match original {
            Some(bytes) => self.folder.insert(path, bytes),
            None => self.folder.remove(&path),
        };
    }

    fn fault(&mut self, dice: &mut Dice) {
        let Some(path) = self.victim(dice) else { return };
        let bytes = self.folder.get_mut(&path).expect("it was listed");
        let (len, at) = (bytes.len(), dice.below(written_len(bytes) + 20));
        let kind = match dice.below(7) {
            0 => {
                self.folder.remove(&path);
                "missing"
            }
            _ if at >= len => return,
            1 | 2 => {
                bytes[at] ^= 1 << dice.below(8);
                "flipped bit"
            }
            3 => {
                let start = at - at % SECTOR_BYTES;
                bytes[start..len.min(start + SECTOR_BYTES)].fill(0);
                "zeroed sector"
            }
            4 => {
                bytes.truncate(at);
                "truncated"
            }
            5 => {
                bytes[at..].fill(0);
                "zeroed tail"
            }
            _ => {
                let end = len.min(at + 4 + dice.below(200));
                bytes[at..end].fill_with(|| u8::try_from(dice.below(256)).unwrap());
                "garbage"
            }
        };
        self.steps.push(format!("{kind} {path} at {at}"));
    }

    /// Corrupts a value, and writes what `zkTxnLogToolkit.sh -r` makes of it: the same record with a new checksum.
    fn toolkit(&mut self, history: &History, dice: &mut Dice) {
        let is_untouched = |path: &&String| history.folder.get(*path) == self.folder.get(*path);
        let logs = self.folder.keys().filter(|path| is_log(path)).filter(is_untouched);
        let Some(path) = dice.pick(logs).cloned() else { return };
        let mut corrupt = self.folder[&path].clone();
        let values = records(&corrupt).into_iter().filter_map(|(_, place)| {
            let mut windows = corrupt[place.clone()].windows(VALUE.len());
            Some((place.start + windows.position(|bytes| bytes == VALUE.as_bytes())?, place))
        });
        let Some((at, place)) = dice.pick(values) else { return };
        corrupt[at..][..CORRUPT.len()].copy_from_slice(CORRUPT.as_bytes());
        let mut fixed = corrupt.clone();
        let record = txnlog::frame(&corrupt[place.start + HEAD_BYTES..place.end - 1]);
        fixed[place].copy_from_slice(&record);
        let (of_corrupt, of_fixed) = if dice.one_in(3) { (".corrupt", "") } else { ("", ".fixed") };
        self.steps.push(format!("toolkit {path}{of_fixed} at {at}"));
        self.folder.insert(format!("{path}{of_corrupt}"), corrupt);
        self.folder.insert(format!("{path}{of_fixed}"), fixed);
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}
