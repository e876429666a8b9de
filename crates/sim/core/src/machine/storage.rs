//! A machine's disk: fsyncs, log files and disk faults.

use disk::{DiskError, Ticket};
use serde::{Deserialize, Serialize};

use super::Machine;
use super::excuse::Excuse;
use super::process::Fatal;
use crate::rule::Delay;
use crate::scenario::ClusterSpec;

/// A flipped bit in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rotten {
    pub(super) path: String,
    pub(super) offset: u64,
    pub(super) mask: u8,
}

impl Machine {
    /// Whether the disk has a log, which means that a server has run here.
    pub fn has_log(&self) -> bool {
        self.disk.exists(self.engine.layout.log_dir)
    }

    /// Returns a log file: 0 is the newest, 1 the previous one.
    pub fn log_file(&self, back: usize) -> Option<String> {
        let layout = &self.engine.layout;
        let entries = self.disk.list(layout.log_dir).unwrap_or_default();
        let mut files = entries.iter().rev().filter(|entry| (layout.is_log)(&entry.name));
        let file = files.nth(back)?;
        Some(format!("{}/{}", layout.log_dir, file.name))
    }

    /// Returns the next fsync that the process has issued, with its duration.
    pub fn next_issued(&mut self, spec: &ClusterSpec) -> Option<(Ticket, u64)> {
        let ticket = self.disk.next_issued()?;
        self.syncs += 1;
        let slow_ns = self.slow.draw(&mut self.disk_stream);
        if slow_ns > 0 {
            self.fired.insert("disk slow");
        }
        let transfer_ns = spec.throughput.map_or(0, |it| it.takes_ns(self.disk.sync_bytes(ticket)));
        Some((ticket, (self.disk_stream.within(spec.sync).max(transfer_ns) + slow_ns).max(1)))
    }

    /// Completes an fsync.
    pub fn complete(&mut self, ticket: Ticket) -> Result<(), DiskError> {
        self.syncs = self.syncs.saturating_sub(1);
        self.disk.end_sync(ticket)
    }

    /// Replaces the disk with an empty disk that has no faults.
    pub fn wipe(&mut self) {
        self.repair_disk();
        self.disk.wipe();
        self.memory.wiped();
    }

    /// Makes everything durable, after an operator has changed the files of a stopped server.
    pub fn sync_all(&mut self) {
        self.syncs = 0;
        self.disk.crash(&mut |_| true);
    }

    /// Adds a delay to every fsync.
    pub fn slow_down(&mut self, delay: Delay) {
        self.slow = delay;
    }

    /// Clears the disk's faults.
    pub fn repair_disk(&mut self) {
        self.slow = Delay::fixed(0);
        self.disk.clear_faults();
        if let Some(Rotten { path, offset, mask }) = self.rotten.take()
            && self.disk.exists(&path)
        {
            self.disk.corrupt(&path, offset, mask).expect("it was turned over once");
        }
    }

    /// Flips a bit in the n-th record of the newest log file. Returns false if there is no record in which a server
    /// would detect it.
    pub fn rot(&mut self, record: u32) -> bool {
        self.repair_disk();
        let Some(path) = self.log_file(0) else { return false };
        let Some((offset, mask)) = (self.engine.rot)(&self.disk, &path, record) else {
            return false;
        };
        self.disk.corrupt(&path, offset, mask).expect("there is a record");
        self.rotten = Some(Rotten { path, offset, mask });
        true
    }

    /// Marks read faults as fired. They are visible only in the exit reason.
    pub(super) fn note_disk_faults(&mut self, fatal: &Fatal) {
        let faults = self.disk.faults();
        if !faults.unreadable.is_empty() && Excuse::Failing.explains(fatal) {
            self.fired.insert("disk bad-sector");
        }
        if self.rotten.is_some() && Excuse::Rotten.explains(fatal) {
            self.fired.insert("disk rot");
        }
    }
}
