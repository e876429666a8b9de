//! Records the steps of a server's startup: what it reads and what it decides.
//!
//! The real startup code reports the steps. [`Server::recovery`] starts a copy of the server on a copy of its disk,
//! completes every fsync immediately, and collects the steps from [`Effects`].

use std::collections::VecDeque;

use disk::Disk;

use super::{Effects, Fatal, Input, Phase, Server, ServerEvent};
use crate::wal::{RecordRead, SegmentName, SnapshotMark, WalError};

/// The maximum number of WAL records to report individually. After that, only the other steps are reported.
const RECORDS_MAX: usize = 200_000;

/// A step in a server's startup.
#[derive(Debug, Clone, PartialEq)]
pub enum BootStep {
    /// The database is open.
    DatabaseOpened {
        /// The length of the database file.
        bytes: u64,
    },
    /// The whole WAL was scanned for snapshot records. Records above the commit index are excluded.
    MarksRead(Vec<SnapshotMark>),
    /// The scan for snapshot records passed an intact record. Only a scan that fails reports these steps.
    RecordChecked {
        /// The segment.
        segment: SegmentName,
        /// Where the record's frame begins.
        offset: u64,
    },
    /// The database was older than the snapshot, and was replaced by the database that came with the snapshot.
    DatabaseReplaced,
    /// A record was read.
    RecordRead(RecordRead),
    /// The WAL cannot be read past this error.
    Unreadable(WalError),
    /// The WAL ended in a torn record and was truncated.
    TornEndCut {
        /// The segment.
        segment: SegmentName,
        /// The segment's new length.
        offset: u64,
        /// The number of bytes removed. They remain in the segment's `.broken` copy.
        bytes: u64,
    },
    /// Raft reads the initial state from its storage, with this configuration.
    InitialState(raft::ConfState),
    /// An event that also appears in the trace.
    Event(ServerEvent),
    /// The server exits.
    Refused(Fatal),
}

impl BootStep {
    /// The record that was read.
    pub fn record(&self) -> Option<&RecordRead> {
        if let BootStep::RecordRead(read) = self { Some(read) } else { None }
    }

    /// The trace event, if this step is one.
    pub fn event(&self) -> Option<&ServerEvent> {
        if let BootStep::Event(event) = self { Some(event) } else { None }
    }
}

impl Effects {
    /// Adds an event to the trace and to the startup steps.
    pub(super) fn report(&mut self, event: ServerEvent) {
        self.note(|| BootStep::Event(event.clone()));
        self.trace.push(event);
    }

    /// Adds a startup step, if steps are being recorded.
    pub(super) fn note(&mut self, step: impl FnOnce() -> BootStep) {
        if let Some(steps) = &mut self.boot_steps {
            steps.push(step());
        }
    }

    /// Adds a startup step for a WAL record, unless the limit has been reached.
    pub(super) fn note_record(&mut self, step: BootStep) {
        if self.boot_steps.as_ref().is_some_and(|steps| steps.len() < RECORDS_MAX) {
            self.note(|| step);
        }
    }
}

impl Server {
    /// Returns the steps that this server would take to start from `disk`. The server must not have started yet.
    pub fn recovery(&self, disk: &Disk) -> Vec<BootStep> {
        let (mut server, mut disk) = (self.clone(), disk.clone());
        disk.disarm_crash();
        disk.watch(Vec::new());
        let mut effects = Effects { boot_steps: Some(Vec::new()), ..Effects::default() };
        let mut inputs = VecDeque::from([Input::Boot]);
        while let Some(input) = inputs.pop_front() {
            if let Err(fatal) = server.step(0, input, &mut disk, &mut effects) {
                effects.note(|| BootStep::Refused(fatal));
                break;
            }
            if server.view().phase() != Phase::Booting {
                break;
            }
            inputs.extend(disk.take_issued().into_iter().map(
                |ticket| match disk.end_sync(ticket) {
                    Ok(()) => Input::Synced(ticket),
                    Err(error) => Input::SyncFailed(ticket, error),
                },
            ));
        }
        effects.boot_steps.unwrap_or_default()
    }
}
