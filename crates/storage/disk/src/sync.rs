//! Starts and completes syncs. A sync captures the live state when it starts and makes that state durable when it
//! completes.

use serde::{Deserialize, Serialize};

use crate::crash::{Operation, OperationTarget};
use crate::page::{PAGE_BYTES, Slot};
use crate::{Disk, DiskError, FileId};

/// Identifies a sync. A disk issues tickets in ascending order and never reuses them.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub struct Ticket(pub u64);

/// What a sync protects. [`Disk::skip_syncs`] selects syncs by their purpose, so a server needs no switch to
/// skip one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The records of a log.
    Log,
    /// The data pages of a database.
    Pages,
    /// The page that commits a database's transaction.
    Meta,
    /// The contents of a snapshot.
    Snapshot,
    /// The names in a directory. Every directory sync has this purpose.
    Directory,
}

/// The state of a file when its sync was issued.
#[derive(Clone)]
pub(crate) struct FileSync {
    pub(crate) len: u64,
    pub(crate) pages: Vec<(u32, Slot)>,
}

/// The state that an in-flight sync will make durable.
#[derive(Clone)]
pub(crate) enum Sync {
    File {
        file: FileId,
        covers: FileSync,
    },
    /// Covers the changes in `directory` with sequence numbers below `before`.
    Directory {
        directory: FileId,
        before: u64,
    },
    /// Nothing is left to do, because a later sync of the same file completed first, or the sync is skipped.
    Covered,
}

impl Sync {
    /// Excludes a page of file `of` from this sync.
    pub(crate) fn leave_out(&mut self, of: FileId, page: u32) {
        if let Sync::File { file, covers } = self
            && *file == of
        {
            covers.pages.retain(|(covered, _)| *covered != page);
        }
    }
}

impl Disk {
    /// Starts a sync of the file's current contents and length.
    pub fn sync_file(&mut self, file: FileId) -> Result<Ticket, DiskError> {
        self.operate(Operation::SyncFile, &OperationTarget::File(file))?;
        let covers = self.file(file)?.sync();
        Ok(self.issue(Sync::File { file, covers }))
    }

    /// Like [`Disk::sync_file`], for a sync that can be skipped.
    pub fn sync_file_for(&mut self, file: FileId, purpose: Purpose) -> Result<Ticket, DiskError> {
        let ticket = self.sync_file(file)?;
        Ok(self.assign(ticket, purpose))
    }

    /// Starts a sync of the directory's current entries.
    pub fn sync_dir(&mut self, path: &str) -> Result<Ticket, DiskError> {
        self.operate(Operation::SyncDir, &OperationTarget::Path(path))?;
        let directory = self.resolve(path)?;
        self.directory(directory, path)?;
        let ticket = self.issue(Sync::Directory { directory, before: self.journal.next });
        Ok(self.assign(ticket, Purpose::Directory))
    }

    /// From now on, syncs with these purposes make nothing durable. They still return a ticket, and their data stays
    /// unsynced, so another sync of the same file covers it. The setting is not exported.
    pub fn skip_syncs(&mut self, purposes: Vec<Purpose>) {
        self.skipped = purposes;
    }

    /// Whether syncs with this purpose are [skipped](Disk::skip_syncs).
    pub fn skips(&self, purpose: Purpose) -> bool {
        self.skipped.contains(&purpose)
    }

    /// Gives the sync that has just started its purpose.
    fn assign(&mut self, ticket: Ticket, purpose: Purpose) -> Ticket {
        if let Some(recorded) = self.last_recorded() {
            recorded.purpose = Some(purpose);
        }
        if self.skips(purpose) {
            self.syncs.insert(ticket, Sync::Covered);
            self.has_dropped_writes = true;
        }
        ticket
    }

    fn issue(&mut self, sync: Sync) -> Ticket {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.feed.metadata = true;
        self.syncs.insert(ticket, sync);
        self.issued.push(ticket);
        ticket
    }

    /// Returns the tickets issued since the last call, so that the machine can schedule their completion.
    pub fn take_issued(&mut self) -> Vec<Ticket> {
        std::mem::take(&mut self.issued)
    }

    /// Like [`Disk::take_issued`], for the oldest of those tickets.
    pub fn next_issued(&mut self) -> Option<Ticket> {
        (!self.issued.is_empty()).then(|| self.issued.remove(0))
    }

    /// Returns how many bytes a pending sync writes. Holes and directories count as nothing.
    pub fn sync_bytes(&self, ticket: Ticket) -> u64 {
        let Some(Sync::File { covers, .. }) = self.syncs.get(&ticket) else { return 0 };
        (covers.pages.iter().filter(|(_, slot)| slot.is_some()).count() * PAGE_BYTES) as u64
    }

    /// Completes a sync on a disk without [`Faults`](crate::Faults). Ignores a ticket that a crash has canceled.
    pub fn complete(&mut self, ticket: Ticket) {
        self.end_sync(ticket).expect("a device without faults completes its syncs");
    }

    /// Completes every sync that has been issued, for a process that blocks on its fsyncs. `on_synced` gets each ticket, and
    /// may start more syncs.
    pub fn wait<E: From<DiskError>>(
        &mut self,
        mut on_synced: impl FnMut(&mut Disk, Ticket) -> Result<(), E>,
    ) -> Result<(), E> {
        while !self.issued.is_empty() {
            if self.tripped() {
                return Err(DiskError::PowerLost.into());
            }
            let ticket = self.issued.remove(0);
            self.end_sync(ticket)?;
            on_synced(self, ticket)?;
        }
        Ok(())
    }

    /// Completes a sync, applying any active faults, and returns the result that the process sees. Ignores a ticket
    /// that a crash has canceled.
    pub fn end_sync(&mut self, ticket: Ticket) -> Result<(), DiskError> {
        match self.syncs.remove(&ticket) {
            Some(Sync::File { file, covers }) => return self.complete_file(ticket, file, covers),
            Some(Sync::Directory { directory, .. }) if self.fails_sync() => {
                return Err(self.io_error("sync", directory));
            }
            Some(Sync::Directory { directory, before }) => {
                self.complete_directory(directory, before);
            }
            Some(Sync::Covered) | None => {}
        }
        Ok(())
    }

    fn complete_file(
        &mut self,
        ticket: Ticket,
        file: FileId,
        covers: FileSync,
    ) -> Result<(), DiskError> {
        for (_, earlier) in self.syncs.range_mut(..ticket) {
            if matches!(earlier, Sync::File { file: other, .. } if *other == file) {
                *earlier = Sync::Covered;
            }
        }
        let touched: Vec<u32> = covers.pages.iter().map(|(page, _)| *page).collect();
        let durable_len = |disk: &Disk| disk.file(file).map(|file| file.durable.len);
        let Ok(len) = durable_len(self) else { return Ok(()) };
        let written = self.write_through(file, covers);
        let grew = durable_len(self) != Ok(len);
        self.feed.touch(file, touched);
        self.feed.metadata |= grew;
        written
    }
}
