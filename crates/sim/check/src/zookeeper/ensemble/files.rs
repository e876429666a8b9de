//! Tracks what is durable on a member's disk, and checks Z8: epochs and zxids on disk never decrease.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use ::zookeeper::Zxid;
use disk::Disk;
use phrase::say;
use sim_core::base::Node;
use sim_core::engine::zookeeper::layout::LOG_DIR;
use sim_core::invariant::Invariant;

use super::super::number;
use crate::CheckResults;
use crate::log_file::LogFile;

/// The read limit for an epoch file, longer than any epoch.
const EPOCH_BYTES_MAX: u64 = 32;

/// The files of one member.
#[derive(Clone, Debug, Default)]
pub(super) struct Files {
    /// The last transaction that would survive a power loss.
    pub(super) durable: Zxid,
    /// The last transaction in the member's history.
    last: Zxid,
    /// The records written after `durable`, oldest first.
    pending: VecDeque<Record>,
    log: LogFile,
    /// The last committed transaction that was durable when the member stopped.
    owed: Zxid,
    /// The target of a `TRUNC` that is not complete. The server may already have removed the transactions after it.
    pub(super) truncating_to: Option<Zxid>,
    /// The last durable values of `acceptedEpoch` and `currentEpoch`.
    epochs: [i64; 2],
}

/// Bytes that contain a transaction.
#[derive(Clone, Debug)]
struct Record {
    zxid: Zxid,
    path: Arc<str>,
    bytes: Range<u64>,
}

impl Record {
    fn is_durable(&self, disk: &Disk, log: &mut LogFile) -> bool {
        log.durable_name(disk, &self.path)
            .is_some_and(|file| disk.is_durable(file, self.bytes.clone()))
    }
}

/// Reads an epoch file. Returns the epoch and whether it is durable.
fn epoch(disk: &Disk, name: &str) -> Option<(i64, bool)> {
    let path = format!("{LOG_DIR}/{name}");
    let file = disk.open(&path).ok()?;
    let bytes = 0..disk.len(file).min(EPOCH_BYTES_MAX);
    let text = String::from_utf8(disk.read_range(file, bytes.clone()).ok()?).ok()?;
    Some((text.trim().parse().ok()?, disk.is_name_durable(&path) && disk.is_durable(file, bytes)))
}

impl Files {
    pub(super) fn appended(
        &mut self,
        node: Node,
        zxid: Zxid,
        (file, bytes): (&str, Range<u64>),
        results: &mut CheckResults,
    ) {
        let last = std::mem::replace(&mut self.last, zxid);
        results.check(Invariant::Z8, zxid > last, &[node], number(zxid), || {
            say!("{node} logged transaction {zxid} after {last}")
        });
        self.pending.push_back(Record { zxid, path: self.log.select(LOG_DIR, file), bytes });
    }

    /// A sync has ended.
    pub(super) fn synced(&mut self, disk: &Disk) {
        while let Some(record) = self.pending.pop_front_if(|it| it.is_durable(disk, &mut self.log))
        {
            self.durable = self.durable.max(record.zxid);
        }
    }

    pub(super) fn snapshot_taken(&mut self, zxid: Zxid, name: &str, disk: &Disk) {
        let file = disk.durable_name(&format!("{LOG_DIR}/{name}"));
        if file.is_some_and(|file| disk.is_durable(file, 0..disk.len(file))) {
            self.durable = self.durable.max(zxid);
        }
    }

    /// Notes that the leader truncated the member's history after this transaction, or replaced it.
    pub(super) fn cut(&mut self, last: Zxid) {
        self.pending.retain(|record| record.zxid <= last);
        (self.last, self.durable) = (last, self.durable.min(last));
        self.truncating_to = None;
    }

    /// The last transaction that a restart has to restore, if that is committed.
    pub(super) fn retained(&self) -> Zxid {
        self.truncating_to.map_or(self.durable, |target| target.min(self.durable))
    }

    /// Handles a process exit. `committed` is the last durable transaction that is committed.
    pub(super) fn stopped(&mut self, committed: Zxid) {
        self.owed = self.owed.max(committed);
        self.log = LogFile::default();
    }

    /// Checks what a restart has restored. If the server relies on files without syncing them, the next power loss
    /// reveals that.
    pub(super) fn restored(
        &mut self,
        node: Node,
        last: Zxid,
        is_excused: bool,
        results: &mut CheckResults,
    ) {
        let owed = std::mem::take(&mut self.owed);
        if owed != Zxid::ZERO && !is_excused {
            results.check(Invariant::Z8, last >= owed, &[node], number(owed), || {
                say!("{node} had transaction {owed} on disk but restored only up to {last}")
            });
        }
        self.pending.clear();
        (self.last, self.durable, self.truncating_to) = (last, last, None);
    }

    /// Checks the two epoch files.
    pub(super) fn check_epochs(&mut self, node: Node, disk: &Disk, results: &mut CheckResults) {
        const NAMES: [&str; 2] = ["acceptedEpoch", "currentEpoch"];
        let read = NAMES.map(|name| epoch(disk, name));
        for ((name, read), had) in NAMES.into_iter().zip(read).zip(&mut self.epochs) {
            // The file does not exist before the first startup. An unreadable file is skipped.
            let is_gone = *had > 0 && !disk.exists(&format!("{LOG_DIR}/{name}"));
            let Some((epoch, is_durable)) = read.or(is_gone.then_some((0, true))) else { continue };
            results.check(Invariant::Z8, epoch >= *had, &[node], 0, || {
                say!("{name} on {node}'s disk went back from {had} to {epoch}")
            });
            if is_durable {
                *had = epoch;
            }
        }
        if let [Some((accepted, _)), Some((current, _))] = read {
            results.check(Invariant::Z8, current <= accepted, &[node], 0, || {
                say!("{node} has currentEpoch {current} above acceptedEpoch {accepted} on disk")
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn details(results: &CheckResults) -> Vec<&str> {
        results.violations().iter().map(|violation| violation.detail.english()).collect()
    }

    fn write(disk: &mut Disk, name: &str, text: &str) {
        let path = format!("{LOG_DIR}/{name}");
        disk.create_dir_all(LOG_DIR).expect("there is room");
        let file = disk.open(&path).or_else(|_| disk.create(&path)).expect("there is room");
        disk.write(file, 0, text.as_bytes()).expect("there is room");
    }

    fn power_cut_that_keeps_all(disk: &mut Disk) {
        disk.crash(&mut |_| true);
    }

    #[test]
    fn an_epoch_that_goes_back_on_the_disk_is_found() {
        let (disk, mut files, results) =
            (&mut Disk::new(1 << 20), Files::default(), &mut CheckResults::new());
        for epoch in ["2", "3", "1"] {
            write(disk, "acceptedEpoch", epoch);
            power_cut_that_keeps_all(disk);
            files.check_epochs(Node(1), disk, results);
        }
        assert_eq!(details(results), ["acceptedEpoch on n1's disk went back from 3 to 1"]);
    }

    #[test]
    fn an_unfinished_trunc_excuses_only_the_transactions_after_its_target() {
        let restored_to = |last| {
            let (durable, truncating_to) = (Zxid(9), Some(Zxid(6)));
            let mut files = Files { durable, truncating_to, ..Files::default() };
            let results = &mut CheckResults::new();
            files.stopped(files.retained());
            files.restored(Node(1), Zxid(last), false, results);
            results.is_broken(Invariant::Z8)
        };
        assert_eq!([5, 6, 9].map(restored_to), [true, false, false]);
    }

    #[test]
    fn a_record_is_durable_when_the_disk_has_it_and_a_start_must_restore_it() {
        let (disk, mut files, results) =
            (&mut Disk::new(1 << 20), Files::default(), &mut CheckResults::new());
        write(disk, "log.1", "record");
        files.appended(Node(1), Zxid(1), ("log.1", 0..6), results);
        files.synced(disk);
        assert_eq!(files.durable, Zxid::ZERO, "another file was synced");
        power_cut_that_keeps_all(disk);
        files.synced(disk);
        assert_eq!(files.durable, Zxid(1));
        files.stopped(files.durable);
        files.restored(Node(1), Zxid::ZERO, false, results);
        assert_eq!(
            details(results),
            ["n1 had transaction 0x1 on disk but restored only up to 0x0"]
        );
    }
}
