//! The WAL and its snapshot files as one log. It rejects a save that recovery could not read back.

use std::ops::{Bound, RangeBounds};

use raft::{Entry, EntryType, HardState, Snapshot, SnapshotMetadata};

use super::VALUE_BYTES_MAX;
use super::change::copy;
use super::disk::BYTES_MAX;
use super::error::require;
use super::recovery::{folders, recover};
use super::repair::repair;
use super::space;
use super::writer::Writer;
use crate::snap::SaveFile;
use crate::wal::{self, SnapshotMark, WalOptions};
use crate::{Disk, Error};

/// Only whole segments are purged, and etcd's 64 MB would take a lot of a browser's memory.
const SEGMENT_BYTES: u64 = 1 << 20;

/// A write-ahead log with snapshots, in etcd's formats. Its directory has the folders `wal` and `snap`.
///
/// For a plain log, use [`append`](Wal::append) and [`checkpoint`](Wal::checkpoint). For Raft, use a
/// [`Replica`](crate::Replica), or pass each `Ready` to [`save_snapshot`](Wal::save_snapshot) and then to [`save`](Wal::save).
/// What a call has saved survives a crash. The entries after the snapshot also stay in memory.
///
/// ```
/// use quorarium_core::{Disk, Unsynced, Wal};
///
/// let mut disk = Disk::new();
/// let (mut wal, _) = Wal::open(&mut disk, "/log")?;
/// wal.append(&mut disk, "add 1")?;
/// wal.append(&mut disk, "add 2")?;
/// wal.checkpoint(&mut disk, "sum 3")?;
/// wal.append(&mut disk, "add 4")?;
///
/// disk.crash(Unsynced::Lost);
///
/// let (_, recovered) = Wal::open(&mut disk, "/log")?;
/// assert!(recovered.repairs.is_empty());
/// assert_eq!(recovered.snapshot.unwrap().data, "sum 3");
/// assert_eq!(recovered.entries[0].data, "add 4");
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug)]
pub struct Wal {
    log: wal::Wal,
    writer: Writer,
    options: WalOptions,
    snapshot: SnapshotMetadata,
    /// The entries after the snapshot.
    entries: Vec<Entry>,
}

/// What [`Wal::open`] has found.
///
/// ```
/// use quorarium_core::{Disk, Unsynced, Wal};
///
/// let mut disk = Disk::new();
/// let (mut wal, _) = Wal::open(&mut disk, "/log")?;
/// // Cut the power between an append and its fsync, and keep only the first sector.
/// disk.lose_power_after(1);
/// assert!(wal.append(&mut disk, [7; 2000]).is_err());
/// disk.crash(Unsynced::Torn(1));
///
/// let (_, recovered) = Wal::open(&mut disk, "/log")?;
/// assert_eq!((recovered.entries.len(), recovered.repairs.len()), (0, 1));
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Recovered {
    /// The newest snapshot.
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot.
    pub entries: Vec<Entry>,
    /// The last term, vote and commit index.
    pub hard_state: HardState,
    /// Describes what was cut off the log, and each unreadable snapshot that the log can do without. Their bytes go to
    /// `.broken` files, which no checkpoint purges. The wording may change.
    pub repairs: Vec<String>,
}

impl Wal {
    /// The limit for an entry's data in [`Wal::save`], 255 MiB. Raft has no limit, so check it before you propose.
    pub const ENTRY_BYTES_MAX: usize = 255 << 20;

    /// Opens and replays the log in a directory, or creates it. Segments have 1 MiB.
    ///
    /// The names `wal`, `wal.tmp` and `snap/*.snap` in the directory are reserved. If the log would delete a database
    /// there, or any other data in `wal.tmp`, the call returns [`Error::Invalid`].
    ///
    /// The call cuts off a tail only if that can be the last call, torn by a power cut, and reports it in
    /// [`Recovered::repairs`]. Other damage is [`Error::Damaged`], and needs [`Wal::repair`]. The format has two limits:
    ///
    /// - Damage looks torn if its record has a sector of zeros, and no intact hard state with later data follows it. Each
    ///   call ends with a hard state record.
    /// - Nothing shows that the last records or segments are missing.
    pub fn open(disk: &mut Disk, directory: &str) -> Result<(Wal, Recovered), Error> {
        Wal::open_with_segment_bytes(disk, directory, SEGMENT_BYTES)
    }

    /// Like [`Wal::open`], with a size of 1 KiB to 1 GiB for new segments.
    pub fn open_with_segment_bytes(
        disk: &mut Disk,
        directory: &str,
        segment_bytes: u64,
    ) -> Result<(Wal, Recovered), Error> {
        require((1024..=BYTES_MAX).contains(&segment_bytes), "a segment has 1 KiB to 1 GiB")?;
        // A rest that is shorter than a header would read as a torn record.
        let segment_bytes = segment_bytes.next_multiple_of(wal::FRAME_HEADER_BYTES);
        let options = WalOptions { segment_bytes, ..WalOptions::default() };
        let (writer, (log, recovered)) =
            Writer::open(disk, directory, |disk| recover(disk, directory, options))?;
        let snapshot = recovered.snapshot.as_ref().map_or_default(|it| it.metadata.clone());
        let entries = recovered.entries.clone();
        Ok((Wal { log, writer, options, snapshot, entries }, recovered))
    }

    /// Makes a damaged log open again, and describes the damage. An intact log stays as it is, and returns `None`.
    ///
    /// The log keeps its newest readable snapshot, and the entries after it up to the first damage. **It loses the later
    /// entries, although they were saved,** and its term and vote can go back. A Raft node must therefore not vote with
    /// it, which a [`Replica`](crate::Replica) ensures. The old files stay as `.broken` files. After a crash, call it again.
    ///
    /// ```
    /// use quorarium_core::{Disk, Error, Wal};
    ///
    /// let mut disk = Disk::new();
    /// let (mut wal, _) = Wal::open(&mut disk, "/log")?;
    /// wal.append_batch(&mut disk, [[1; 1000], [2; 1000], [3; 1000]])?;
    /// disk.write("/log/wal/0000000000000000-0000000000000000.wal", 1500, b"damage")?;
    /// assert!(matches!(Wal::open(&mut disk, "/log"), Err(Error::Damaged(_))));
    ///
    /// assert!(Wal::repair(&mut disk, "/log")?.is_some());
    /// assert_eq!(Wal::open(&mut disk, "/log")?.0.last_index(), 1);
    /// # Ok::<(), Error>(())
    /// ```
    pub fn repair(disk: &mut Disk, directory: &str) -> Result<Option<String>, Error> {
        let options = WalOptions { segment_bytes: SEGMENT_BYTES, ..WalOptions::default() };
        let (_, damage) = Writer::open(disk, directory, |disk| repair(disk, directory, options))?;
        Ok(damage)
    }

    /// The index of the last entry or snapshot, or 0.
    pub fn last_index(&self) -> u64 {
        self.snapshot.index + self.entries.len() as u64
    }

    /// Returns the entries in a range of indexes, up to the last entry. `..` starts after the snapshot. A range that starts
    /// in the snapshot is [`Error::Compacted`].
    ///
    /// ```
    /// # let mut disk = quorarium_core::Disk::new();
    /// # let (mut wal, _) = quorarium_core::Wal::open(&mut disk, "/log")?;
    /// assert_eq!(wal.append_batch(&mut disk, ["a", "b", "c"])?, 3);
    /// assert_eq!(wal.entries(2..)?[0].data, "b");
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn entries(&self, indexes: impl RangeBounds<u64>) -> Result<&[Entry], Error> {
        let first = match indexes.start_bound() {
            Bound::Included(first) => *first.max(&1),
            Bound::Excluded(before) => before.saturating_add(1),
            Bound::Unbounded => self.snapshot.index + 1,
        };
        if first <= self.snapshot.index {
            return Err(Error::Compacted);
        }
        let rest = self.entries.get(self.position(first)..).unwrap_or_default();
        Ok(&rest[..rest.partition_point(|entry| indexes.contains(&entry.index))])
    }

    /// Appends an entry of at most 8 MiB, and returns its index. The first index is 1.
    pub fn append(&mut self, disk: &mut Disk, data: impl AsRef<[u8]>) -> Result<u64, Error> {
        self.append_batch(disk, [data])
    }

    /// Appends several entries with one fsync, and returns the last index. A crash during the call can keep the first few.
    pub fn append_batch(
        &mut self,
        disk: &mut Disk,
        batch: impl IntoIterator<Item: AsRef<[u8]>>,
    ) -> Result<u64, Error> {
        let (mut entries, term) = (Vec::new(), self.last_term());
        for (data, index) in batch.into_iter().zip(self.last_index() + 1..) {
            require(data.as_ref().len() <= VALUE_BYTES_MAX, "an entry has at most 8 MiB")?;
            entries.push(Entry { index, term, data: copy(data), ..Entry::default() });
        }
        self.save(disk, &entries, None)?;
        Ok(self.last_index())
    }

    /// Saves `state` as a snapshot that replaces all entries. There must be an entry since the last snapshot.
    ///
    /// All entries count as committed. The snapshot keeps the members of the last snapshot, so the call returns
    /// [`Error::Invalid`] if an entry changes them.
    pub fn checkpoint(&mut self, disk: &mut Disk, state: impl AsRef<[u8]>) -> Result<(), Error> {
        require(!self.entries.is_empty(), "there is no new entry for a checkpoint")?;
        require(
            !self.entries.iter().any(|entry| entry.entry_type != EntryType::Normal),
            "a checkpoint would lose a configuration change: use save_snapshot",
        )?;
        let mut snapshot = Snapshot { data: copy(state), metadata: self.snapshot.clone() };
        (snapshot.metadata.index, snapshot.metadata.term) = (self.last_index(), self.last_term());
        self.save_snapshot(disk, &snapshot)
    }

    /// Saves consecutive entries and then the hard state. The entries replace those from their first index on, which must be
    /// uncommitted. A crash during the call can keep the first few.
    ///
    /// An entry above 8 MiB costs a second fsync. etcd up to 3.5.4 cannot read an entry of 10 MiB. After an error, drop
    /// the Raft node and start again from [`Wal::open`], because its `Ready` is unfinished.
    pub fn save(
        &mut self,
        disk: &mut Disk,
        entries: &[Entry],
        hard_state: Option<HardState>,
    ) -> Result<(), Error> {
        let first = entries.first().map_or(self.last_index() + 1, |entry| entry.index);
        self.check(first, entries, hard_state)?;
        self.writer.write(disk, |disk| save(&mut self.log, disk, entries, hard_state))?;
        self.entries.truncate(self.position(first));
        self.entries.extend_from_slice(entries);
        Ok(())
    }

    /// Saves a snapshot of committed entries, and purges the segments and snapshots that it replaces. The later entries
    /// stay only if the log has the snapshot's index and term, as in Raft.
    ///
    /// The call works on a full disk if the snapshot fits in the space that it frees.
    pub fn save_snapshot(&mut self, disk: &mut Disk, snapshot: &Snapshot) -> Result<(), Error> {
        let (mark, state) = (SnapshotMark::of(snapshot), self.log.hard_state());
        let (index, last) = (mark.index, self.snapshot.index);
        require(index > last, format_args!("snapshot {index} is not after snapshot {last}"))?;
        require(index < 1 << 63, "an index is below 2^63")?;
        let at = self.position(index);
        let is_in_log = self.entries.get(at).is_some_and(|entry| entry.term == mark.term);
        require(
            is_in_log || index > state.commit,
            format_args!("committed entry {index} has another term"),
        )?;

        self.writer.write(disk, |disk| {
            let directory = self.writer.path();
            if !space::is_short(disk, directory, snapshot.data.len())? {
                return install(&mut self.log, disk, directory, snapshot);
            }
            self.log = space::borrow_reserve(disk, |disk| {
                install(&mut self.log.clone(), disk, directory, snapshot)?;
                space::shrink(disk, directory, &mark, self.options)
            })?;
            Ok(())
        })?;
        self.entries = if is_in_log { self.entries.split_off(at + 1) } else { Vec::new() };
        self.snapshot = snapshot.metadata.clone();
        Ok(())
    }

    pub(super) fn path(&self) -> &str {
        self.writer.path()
    }

    /// The last segment's sequence number, and the end of its records. Only a loss makes the pair go back.
    pub(super) fn end(&self) -> (u64, u64) {
        let (segment, offset) = self.log.tail();
        (segment.sequence, offset)
    }

    fn last_term(&self) -> u64 {
        self.entries.last().map_or(self.snapshot.term.max(1), |entry| entry.term)
    }

    /// The place in `entries` of an index after the snapshot.
    fn position(&self, index: u64) -> usize {
        usize::try_from(index - self.snapshot.index - 1).unwrap_or(usize::MAX)
    }

    fn check(&self, first: u64, entries: &[Entry], state: Option<HardState>) -> Result<(), Error> {
        let (commit, last) = (self.log.hard_state().commit, self.last_index());
        require(first > commit, format_args!("entry {first} is not after commit index {commit}"))?;
        require(first <= last + 1, format_args!("entry {first} does not follow entry {last}"))?;
        for (entry, index) in entries.iter().zip(first..) {
            require(entry.index == index, format_args!("entry {index} is missing"))?;
            require(entry.data.len() <= Wal::ENTRY_BYTES_MAX, "an entry has at most 255 MiB")?;
        }
        let last = first + entries.len() as u64 - 1;
        require(
            state.is_none_or(|state| state.term >= self.log.hard_state().term),
            "the term must not go back",
        )?;
        let is_within = state.is_none_or(|state| (commit..=last).contains(&state.commit));
        require(is_within, format_args!("the commit index must be from {commit} to {last}"))
    }
}

fn save(
    log: &mut wal::Wal,
    Disk { device, .. }: &mut Disk,
    entries: &[Entry],
    state: Option<HardState>,
) -> Result<(), Error> {
    // A torn record of 10 MiB would look like damage.
    if entries.iter().any(|entry| entry.data.len() > VALUE_BYTES_MAX) {
        log.stage(device, entries)?;
    }
    if entries.is_empty() && state.is_none() {
        return Ok(());
    }
    // The hard state marks the end of the call, so that recovery can tell a later call from the rest of a torn call.
    log.save_with_state(device, entries, state.unwrap_or(log.hard_state()))?;
    // etcd does not sync a new commit index.
    if entries.is_empty() {
        log.sync(device)?;
    }
    log.wait(device)?;
    log.take_events();
    Ok(())
}

/// Recovery accepts a snapshot only after its file, its record, and a commit index that reaches it.
fn install(
    log: &mut wal::Wal,
    disk: &mut Disk,
    directory: &str,
    snapshot: &Snapshot,
) -> Result<(), Error> {
    let (mark, HardState { term, vote, commit }) = (SnapshotMark::of(snapshot), log.hard_state());
    let vote = if mark.term > term { 0 } else { vote };
    let state = HardState { term: term.max(mark.term), vote, commit: commit.max(mark.index) };
    let (device, [_, snapshots]) = (&mut disk.device, folders(directory));
    SaveFile::snap(device, &snapshots, snapshot)?.wait(device)?;
    log.save_snapshot(device, &mark)?;
    save(log, disk, &[], Some(state))?;
    log.release_to(mark.index);
    space::purge(disk, directory, log.first_held(), mark.index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn power_loss_without_wal_fsyncs_is_noticed() {
        let mut disk = Disk::new();
        Wal::open(&mut disk, "/log").unwrap();
        disk.device.skip_syncs(vec![disk::Purpose::Log]);
        let work = |disk: &mut Disk, saved: &mut u64| {
            *saved = Wal::open(disk, "/log")?.0.append(disk, "entry")?;
            Ok(())
        };
        let failure = crate::crash_test(&disk, work, |disk, saved| {
            Ok(require(Wal::open(disk, "/log")?.0.last_index() >= *saved, "lost")?)
        });
        assert_eq!(failure.unwrap_err().message, "lost", "an acknowledged entry is gone");
    }
}
