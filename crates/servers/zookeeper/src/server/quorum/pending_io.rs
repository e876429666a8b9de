//! A queue of pending disk I/O, which models a member's thread blocking on the disk.
//!
//! Upstream blocks in `fsync`. Here each queued task starts when the previous task is durable, and the
//! member does nothing else until the queue is empty. Packets and events produced meanwhile join the queue. Code that
//! writes a file and then sends a packet therefore keeps that order on the wire.

use std::collections::VecDeque;

use disk::{Disk, DiskError, Purpose, Ticket};

use super::epochs::Epoch;
use super::{ExitReason, Io, Peer, Proposal, QuorumEvent, Segment, ServerId};
use crate::on_disk;
use crate::server::{Fatal, ServerEvent, boot};

/// One queued task.
#[derive(Debug, Clone)]
pub(super) enum IoTask {
    /// Writes and syncs `<path>.tmp`.
    Write {
        path: String,
        text: String,
    },
    /// Renames `<path>.tmp` to `<path>` and syncs the directory.
    Rename {
        path: String,
    },
    /// Removes a file if it is there, and syncs the directory.
    Remove {
        path: String,
    },
    /// Updates the in-memory epoch after its file is durable.
    Adopt(Epoch),
    /// Waits until the log is durable and no snapshot is being written.
    Drain,
    /// Writes a snapshot of the tree.
    Snapshot {
        is_synced: bool,
    },
    /// Truncates and syncs a file.
    Cut {
        path: String,
        length: u64,
    },
    /// Appends a transaction to the log.
    Log(Proposal),
    Send(ServerId, Segment),
    Report(QuorumEvent),
}

impl IoTask {
    /// Replaces a file atomically, like `AtomicFileWritingIdiom`.
    pub(super) fn replace(path: String, text: String) -> [IoTask; 2] {
        [IoTask::Write { path: path.clone(), text }, IoTask::Rename { path }]
    }
}

/// The queue of pending I/O.
#[derive(Debug, Clone, Default)]
pub(super) struct PendingIo {
    /// The current task's pending syncs.
    tickets: Vec<Ticket>,
    queue: VecDeque<IoTask>,
}

impl PendingIo {
    pub(super) fn after(tickets: Vec<Ticket>, tasks: Vec<IoTask>) -> PendingIo {
        PendingIo { tickets, queue: tasks.into() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.tickets.is_empty() && self.queue.is_empty()
    }

    pub(super) fn push(&mut self, task: IoTask) {
        self.queue.push_back(task);
    }

    pub(super) fn extend(&mut self, tasks: impl IntoIterator<Item = IoTask>) {
        self.queue.extend(tasks);
    }

    /// Records a completed sync. Returns false if the ticket does not belong to this queue.
    pub(super) fn synced(&mut self, ticket: Ticket) -> bool {
        let place = self.tickets.iter().position(|waited| *waited == ticket);
        place.map(|place| self.tickets.remove(place)).is_some()
    }

    /// Whether the temporary file of an epoch was written last.
    fn is_writing_epoch(&self) -> bool {
        let next = (self.queue.front(), self.queue.get(1));
        matches!(next, (Some(IoTask::Rename { .. }), Some(IoTask::Adopt(_))))
    }
}

impl Peer {
    /// Sends a segment once the queued I/O has completed.
    pub(super) fn send(&mut self, to: ServerId, segment: Segment, io: &mut Io<'_>) {
        if self.pending_io.is_empty() {
            io.effects.segments.push((to, segment));
        } else {
            self.pending_io.push(IoTask::Send(to, segment));
        }
    }

    /// Reports an event once the queued I/O has completed.
    pub(super) fn report(&mut self, event: QuorumEvent, io: &mut Io<'_>) {
        if self.pending_io.is_empty() {
            io.effects.trace.push(ServerEvent::Quorum(event));
        } else {
            self.pending_io.push(IoTask::Report(event));
        }
    }

    /// Runs queued tasks until one has to wait. Returns true if the queue is empty.
    pub(super) fn run_pending_io(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        while self.pending_io.tickets.is_empty() {
            if let Some(IoTask::Drain | IoTask::Snapshot { .. }) = self.pending_io.queue.front() {
                self.running.work(io.disk, io.effects)?;
                if self.running.is_writing() {
                    return Ok(false);
                }
            }
            let Some(task) = self.pending_io.queue.pop_front() else { return Ok(true) };
            self.run_io_task(task, io)?;
        }
        Ok(false)
    }

    fn run_io_task(&mut self, task: IoTask, io: &mut Io<'_>) -> Result<(), Fatal> {
        match task {
            IoTask::Write { path, text } => return self.begin(write(io.disk, &path, &text), io),
            IoTask::Rename { path } => {
                let ticket = rename(io.disk, &path).map_err(|error| boot::unusable(&error))?;
                self.pending_io.tickets.push(ticket);
            }
            IoTask::Remove { path } if io.disk.exists(&path) => {
                return self.begin(remove(io.disk, &path), io);
            }
            IoTask::Remove { .. } | IoTask::Drain => {}
            IoTask::Adopt(epoch) => {
                io.effects.trace.push(ServerEvent::Quorum(self.epochs.set(epoch)));
            }
            IoTask::Snapshot { is_synced } => {
                self.running.take_snapshot(is_synced, io.disk, io.effects)?;
                self.pending_io.queue.push_front(IoTask::Drain);
            }
            IoTask::Cut { path, length } => return self.begin(cut(io.disk, &path, length), io),
            IoTask::Log(proposal) => self.running.log(proposal.0),
            IoTask::Send(to, segment) => io.effects.segments.push((to, segment)),
            IoTask::Report(event) => io.effects.trace.push(ServerEvent::Quorum(event)),
        }
        Ok(())
    }

    fn begin(&mut self, sync: Result<Ticket, DiskError>, io: &mut Io<'_>) -> Result<(), Fatal> {
        match sync {
            Ok(ticket) => self.pending_io.tickets.push(ticket),
            Err(error) => self.io_failed(&error, io)?,
        }
        Ok(())
    }

    /// A failed epoch write ends the role and leaves the epoch file unchanged. Any other failure is fatal.
    pub(super) fn io_failed(&mut self, error: &DiskError, io: &mut Io<'_>) -> Result<(), Fatal> {
        if !self.pending_io.is_writing_epoch() || self.is_booting() {
            return Err(boot::unusable(error));
        }
        self.pending_io.queue.clear();
        self.leave(ExitReason::EpochNotWritten, io);
        Ok(())
    }
}

fn write(disk: &mut Disk, path: &str, text: &str) -> Result<Ticket, DiskError> {
    let file = on_disk::create(disk, &format!("{path}.tmp"))?;
    disk.write(file, 0, text.as_bytes())?;
    disk.sync_file(file)
}

fn rename(disk: &mut Disk, path: &str) -> Result<Ticket, DiskError> {
    disk.rename(&format!("{path}.tmp"), path)?;
    disk.sync_dir(directory_of(path))
}

fn cut(disk: &mut Disk, path: &str, length: u64) -> Result<Ticket, DiskError> {
    let file = disk.open(path)?;
    disk.set_len(file, length)?;
    disk.sync_file_for(file, Purpose::Log)
}

fn remove(disk: &mut Disk, path: &str) -> Result<Ticket, DiskError> {
    disk.remove(path)?;
    disk.sync_dir(directory_of(path))
}

fn directory_of(path: &str) -> &str {
    path.rsplit_once('/').map_or("/", |(directory, _)| directory)
}
