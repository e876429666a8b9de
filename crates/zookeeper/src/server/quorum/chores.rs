//! What the thread of a member does while it waits for the disk.
//!
//! The original blocks in `fsync`. Here such work is a queue: each chore begins when the one before it is durable, and
//! nothing else happens until the queue is empty. What is sent or reported meanwhile joins the queue, so code that asks
//! for a file and then sends a packet has that order on the wire.

use std::collections::VecDeque;

use disk::{Disk, DiskError, Ticket};

use super::epochs::Epoch;
use super::{Io, Parting, Peer, Proposal, QuorumEvent, Segment, ServerId};
use crate::on_disk;
use crate::server::{Fatal, ServerEvent, boot};

/// One thing to do.
#[derive(Debug, Clone)]
pub(super) enum Chore {
    /// Writes and syncs `<path>.tmp`.
    Write {
        path: String,
        text: String,
    },
    /// Gives that file its name, and syncs the directory.
    Rename {
        path: String,
    },
    /// Removes a file if it is there, and syncs the directory.
    Remove {
        path: String,
    },
    /// An epoch is in its file, and so from now on in memory.
    Adopt(Epoch),
    /// Waits until the log is durable and no snapshot is being written.
    Drain,
    /// Writes a snapshot of the tree.
    Snapshot {
        is_synced: bool,
    },
    /// Cuts a file, and syncs it.
    Cut {
        path: String,
        length: u64,
    },
    /// Gives a transaction to the log.
    Log(Proposal),
    Send(ServerId, Segment),
    Report(QuorumEvent),
}

impl Chore {
    /// Replaces a file as a whole: `AtomicFileWritingIdiom`.
    pub(super) fn replace(path: String, text: String) -> [Chore; 2] {
        [Chore::Write { path: path.clone(), text }, Chore::Rename { path }]
    }
}

/// The queue.
#[derive(Debug, Clone, Default)]
pub(super) struct Chores {
    /// The syncs of the last chore that are under way.
    tickets: Vec<Ticket>,
    queue: VecDeque<Chore>,
}

impl Chores {
    pub(super) fn after(tickets: Vec<Ticket>, chores: Vec<Chore>) -> Chores {
        Chores { tickets, queue: chores.into() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.tickets.is_empty() && self.queue.is_empty()
    }

    pub(super) fn push(&mut self, chore: Chore) {
        self.queue.push_back(chore);
    }

    pub(super) fn extend(&mut self, chores: impl IntoIterator<Item = Chore>) {
        self.queue.extend(chores);
    }

    /// Takes a sync that has ended; false if it is none of theirs.
    pub(super) fn synced(&mut self, ticket: Ticket) -> bool {
        let place = self.tickets.iter().position(|waited| *waited == ticket);
        place.map(|place| self.tickets.remove(place)).is_some()
    }

    /// Whether the temporary file of an epoch was written last.
    fn is_writing_epoch(&self) -> bool {
        let next = (self.queue.front(), self.queue.get(1));
        matches!(next, (Some(Chore::Rename { .. }), Some(Chore::Adopt(_))))
    }
}

impl Peer {
    /// Sends a segment, after all chores.
    pub(super) fn send(&mut self, to: ServerId, segment: Segment, io: &mut Io<'_>) {
        if self.chores.is_empty() {
            io.effects.segments.push((to, segment));
        } else {
            self.chores.push(Chore::Send(to, segment));
        }
    }

    /// Reports an event, after all chores.
    pub(super) fn report(&mut self, event: QuorumEvent, io: &mut Io<'_>) {
        if self.chores.is_empty() {
            io.effects.trace.push(ServerEvent::Quorum(event));
        } else {
            self.chores.push(Chore::Report(event));
        }
    }

    /// Does chores until one has to be waited for; true if none is left.
    pub(super) fn do_chores(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        while self.chores.tickets.is_empty() {
            if let Some(Chore::Drain | Chore::Snapshot { .. }) = self.chores.queue.front() {
                self.running.work(io.disk, io.effects)?;
                if self.running.is_writing() {
                    return Ok(false);
                }
            }
            let Some(chore) = self.chores.queue.pop_front() else { return Ok(true) };
            self.do_chore(chore, io)?;
        }
        Ok(false)
    }

    fn do_chore(&mut self, chore: Chore, io: &mut Io<'_>) -> Result<(), Fatal> {
        match chore {
            Chore::Write { path, text } => return self.begin(write(io.disk, &path, &text), io),
            Chore::Rename { path } => {
                let ticket = rename(io.disk, &path).map_err(|error| boot::unusable(&error))?;
                self.chores.tickets.push(ticket);
            }
            Chore::Remove { path } if io.disk.exists(&path) => {
                return self.begin(remove(io.disk, &path), io);
            }
            Chore::Remove { .. } | Chore::Drain => {}
            Chore::Adopt(epoch) => {
                io.effects.trace.push(ServerEvent::Quorum(self.epochs.set(epoch)));
            }
            Chore::Snapshot { is_synced } => {
                self.running.take_snapshot(is_synced, io.disk, io.effects)?;
                self.chores.queue.push_front(Chore::Drain);
            }
            Chore::Cut { path, length } => return self.begin(cut(io.disk, &path, length), io),
            Chore::Log(proposal) => self.running.log(proposal.0),
            Chore::Send(to, segment) => io.effects.segments.push((to, segment)),
            Chore::Report(event) => io.effects.trace.push(ServerEvent::Quorum(event)),
        }
        Ok(())
    }

    fn begin(&mut self, sync: Result<Ticket, DiskError>, io: &mut Io<'_>) -> Result<(), Fatal> {
        match sync {
            Ok(ticket) => self.chores.tickets.push(ticket),
            Err(error) => self.chore_failed(&error, io)?,
        }
        Ok(())
    }

    /// An epoch that cannot be written ends the role, and leaves its file as it was. Anything else ends the process.
    pub(super) fn chore_failed(&mut self, error: &DiskError, io: &mut Io<'_>) -> Result<(), Fatal> {
        if !self.chores.is_writing_epoch() || self.is_booting() {
            return Err(boot::unusable(error));
        }
        self.chores.queue.clear();
        self.leave(Parting::EpochNotWritten, io);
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
    disk.sync_file(file)
}

fn remove(disk: &mut Disk, path: &str) -> Result<Ticket, DiskError> {
    disk.remove(path)?;
    disk.sync_dir(directory_of(path))
}

fn directory_of(path: &str) -> &str {
    path.rsplit_once('/').map_or("/", |(directory, _)| directory)
}
