//! The files on a server's disk, and the records in its log files.

use files::report::Piece;
use serde::{Deserialize, Serialize};

use crate::{Label, TileState};

/// The state of a file or a page. Where one cell stands for several pages, it has the greatest mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Mark {
    /// A page that no tree uses.
    Free,
    /// A file that was just deleted, or the older meta page.
    Removed,
    /// In use and synced.
    Durable,
    /// Written by the newest commit, and synced.
    Changed,
    /// Written, but not synced.
    Unsynced,
    /// Written by a commit that was interrupted.
    Lost,
    /// Not readable, or changed by a flipped bit.
    Damaged,
}

/// A file in a data directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskFile {
    /// The path, relative to the data directory.
    pub path: String,
    /// The length.
    pub bytes: u64,
    /// What the server uses it for, going by its name.
    pub role: FileRole,
    /// Whether its name and contents are synced, it is damaged, or it was just deleted.
    pub mark: Mark,
    /// Whether its name survives a power cut. A file that is gone and had no such name was lost, and not deleted.
    pub is_name_synced: bool,
}

impl DiskFile {
    /// Returns the name without the directory.
    pub fn name(&self) -> &str {
        self.path.rsplit_once('/').map_or(&self.path, |(_, name)| name)
    }

    /// Returns the index or zxid in the name of a snapshot file, even if the server has set it aside.
    pub fn snapshot(&self) -> Option<u64> {
        if let FileRole::Snapshot(position) = self.role {
            return Some(position);
        }
        let (_, index) = self.name().strip_suffix(".snap.broken")?.split_once('-')?;
        u64::from_str_radix(index, 16).ok()
    }
}

/// Shortens a file name by the leading zeros of its 16-digit numbers: `2-e8.wal`.
pub fn short_name(name: &str) -> String {
    let parts = name.split_inclusive(['-', '.']);
    parts
        .map(|part| {
            if part.len() == 17 {
                &part[part.bytes().take(15).take_while(|digit| *digit == b'0').count()..]
            } else {
                part
            }
        })
        .collect()
}

/// What a file is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileRole {
    /// A part of the log.
    Log,
    /// A preallocated file that becomes the next part of the log.
    NextLog,
    /// A snapshot at this index or zxid.
    Snapshot(u64),
    /// A snapshot that is being written under a temporary name.
    NextSnapshot,
    /// The database.
    Database,
    /// A database that is being built or received.
    NextDatabase,
    /// A damaged file that the server has set aside.
    Broken,
    /// Anything else.
    Other,
}

/// A log file with its records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogFile {
    /// The name.
    pub name: String,
    /// The sequence number, or the zxid in its name.
    pub seq: u64,
    /// The length, with the preallocated part.
    pub bytes: u64,
    /// The end of the last record.
    pub used_bytes: u64,
    /// The end of the last synced record.
    pub synced_bytes: u64,
    /// The number of records.
    pub records: u64,
    /// The first and the last entry or zxid of each gapless run. A snapshot from the leader leaves a gap.
    pub entries: Vec<(u64, u64)>,
    /// Whether the snapshots have made the file unnecessary, so that a purge may delete it.
    pub is_deletable: bool,
    /// The offsets of records, thinned out to what a bar can show.
    pub starts: Vec<u64>,
    /// The records that stand out: recent writes by hand, overwritten entries and damage.
    pub slices: Vec<RecordSlice>,
    /// The end of the last entry that the newest snapshot covers, if that is in this file.
    pub replay_from: Option<u64>,
}

impl LogFile {
    /// The most headings above the overview's strip. Its tiles end where that many of the newest files end.
    pub const HEADINGS: usize = 6;
    /// The most record boundaries in a bar.
    const STARTS: usize = 64;

    /// Describes a file whose records are all synced, from its name and number, its used and whole length, and the
    /// offsets of its records.
    pub fn synced(
        (name, seq): (String, u64),
        (used_bytes, bytes): (u64, u64),
        offsets: impl ExactSizeIterator<Item = u64>,
    ) -> LogFile {
        let records = offsets.len();
        LogFile {
            name,
            seq,
            bytes,
            used_bytes,
            synced_bytes: used_bytes,
            records: records as u64,
            entries: Vec::new(),
            is_deletable: false,
            starts: offsets.step_by(records.div_ceil(Self::STARTS).max(1)).collect(),
            slices: Vec::new(),
            replay_from: None,
        }
    }

    /// Returns the last entry or zxid.
    pub fn last(&self) -> Option<u64> {
        self.entries.last().map(|(_, last)| *last)
    }

    /// Splits a file's entries, in file order, into runs. An entry replaces the earlier ones from its position on.
    pub fn runs(entries: impl Iterator<Item = u64>) -> Vec<(u64, u64)> {
        let mut runs: Vec<(u64, u64)> = Vec::new();
        for entry in entries {
            while runs.pop_if(|(first, _)| *first >= entry).is_some() {}
            match runs.last_mut().filter(|(_, last)| *last >= entry - 1) {
                Some((_, last)) => *last = entry,
                None => runs.push((entry, entry)),
            }
        }
        runs
    }
}

/// One record of a log file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordSlice {
    /// The offset in the file.
    pub offset: u64,
    /// The length, with framing and padding.
    pub length: u64,
    /// The record type.
    pub kind: String,
    /// The index or zxid of an entry.
    pub index: Option<u64>,
    /// The command of an entry, or the commit index of a hard state.
    pub label: Option<Label>,
    /// Whether the record is safe.
    pub state: TileState,
    /// The checksum that the record stores, if that continues a chain.
    pub chained: Option<u32>,
}

/// The record types whose fields have different names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TickKind {
    /// An entry.
    Entry,
    /// A hard state.
    State,
    /// Anything else.
    #[default]
    Other,
}

/// One link in a chain of checksums.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chain {
    /// The checksum that the previous record stores.
    pub before: u32,
    /// That checksum, continued over this record's data.
    pub computed: u32,
}

/// A log record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one record")]
pub struct WalRow {
    /// The sequence number of the record's segment.
    pub segment: u64,
    /// Raft index (entries, snapshots).
    pub index: Option<u64>,
    /// Raft term (entries, states, snapshots).
    pub term: Option<u64>,
    /// Whether it is a file's header, which has no checksum.
    pub is_header: bool,
    /// The checksum stored in the record.
    pub crc: u32,
    /// Whether the checksum is valid, given the preceding records.
    pub crc_ok: bool,
    /// How that checksum follows from the one before, in a log whose checksums form a chain.
    pub chain: Option<Chain>,
    /// Whether the record would survive a power cut now.
    pub synced: bool,
    /// Whether only a part of the record has reached the disk.
    pub is_torn: bool,
    /// The frame: length field, record and padding. Includes at most 4 KiB of raw bytes.
    pub piece: Piece,
}

/// The selected record of an opened log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenedRecord {
    /// Its bytes and fields.
    pub row: WalRow,
    /// Its Raft message. `Other` in a transaction log.
    pub kind: TickKind,
    /// The record with its neighbors in the same file.
    pub nearby: Vec<RecordSlice>,
    /// The previous and the next record, each as its file's `seq` and its offset.
    pub neighbors: [Option<(u64, u64)>; 2],
    /// The offsets of its bytes that `flip` has changed.
    pub flipped: Vec<u64>,
}

/// The selected snapshot file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenedSnapshot {
    /// Its path, relative to the data directory.
    pub path: String,
    /// Its parts, which cover the file. Only the selected part has bytes and fields, of its first 4 KiB.
    pub parts: Vec<Piece>,
    /// The position of the selected part.
    pub selected: usize,
    /// Why a server cannot read the file.
    pub damage: Option<phrase::Phrase>,
    /// The offsets of the selected part's bytes that `flip` has changed.
    pub flipped: Vec<u64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_ends_a_run_and_an_overwrite_shortens_it() {
        let runs = |entries: &[u64]| LogFile::runs(entries.iter().copied());
        assert_eq!(runs(&[1, 2, 3, 110, 111]), [(1, 3), (110, 111)]);
        assert_eq!(runs(&[1, 2, 3, 9, 2]), [(1, 2)]);
        assert_eq!(runs(&[5, 6, 0]), [(0, 0)]);
    }
}
