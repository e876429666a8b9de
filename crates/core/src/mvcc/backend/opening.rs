//! Opens or creates the backend file and makes it durable.
//!
//! ```text
//! no file ─→ create ───────────────────────┐
//! file ────→ open, check, find free pages ─┴→ sync file and directory → backend, its first batch
//!                                            makes missing buckets
//! ```
//!
//! There are two fsyncs that etcd does not make:
//!
//! * The directory of a new file is synced, so that a power loss cannot leave a log without its backend.
//! * An existing file is synced. After a process crash, the last commit's meta page may exist only in the page cache.
//!   The next transaction overwrites pages that the previous meta page still references, and a power loss could then
//!   revert the file to that previous meta page.
//!
//! Source: etcd release-3.4, `mvcc/backend/backend.go` (`newBackend`), and the code that creates each bucket at
//! startup.

use ordered::Set;

use ::disk::{Disk, Purpose, Ticket};

use super::disk::{BackendError, BackendOptions, DiskBackend};
use bolt::{Db, DbError, directory_of};

/// A backend that is being created or synced.
#[derive(Debug, Clone)]
pub struct Opening {
    backend: DiskBackend,
    /// The pending fsyncs of the file and its directory.
    waits_for: Set<Ticket>,
}

/// The state of a backend that is being opened.
#[derive(Debug, Clone)]
pub enum Opened {
    /// An fsync is pending.
    Waiting(Box<Opening>),
    /// The backend is ready to use.
    Ready(Box<DiskBackend>),
}

impl Opening {
    /// Opens or creates the file at `path`. The directory must exist.
    pub fn begin(
        disk: &mut Disk,
        path: &str,
        options: BackendOptions,
    ) -> Result<Opened, BackendError> {
        let failed =
            |source: DbError| BackendError { path: path.to_owned(), source, is_of_copy: false };
        let known = if disk.exists(path) {
            Some(disk.open(path).map_err(|error| failed(error.into()))?)
        } else {
            None
        };
        if let Some(id) = known.filter(|id| disk.len(*id) > 0) {
            let db = Db::open(disk, id, options.db).map_err(failed)?;
            let synced =
                disk.sync_file_for(id, Purpose::Meta).map_err(|error| failed(error.into()))?;
            return Opening::synced(disk, DiskBackend::new(path, options, db), synced);
        }
        let (db, synced) = match known {
            Some(id) => Db::create(disk, id, options.db),
            None => disk
                .create(path)
                .map_err(DbError::from)
                .and_then(|id| Db::create(disk, id, options.db)),
        }
        .map_err(failed)?;
        Opening::synced(disk, DiskBackend::new(path, options, db), synced)
    }

    /// Opens a file whose contents are already durable, even if its name is not.
    pub fn of_durable(
        disk: &Disk,
        path: &str,
        options: BackendOptions,
    ) -> Result<DiskBackend, BackendError> {
        let opened = disk.open(path).map_err(DbError::from);
        let db = opened.and_then(|id| Db::open(disk, id, options.db));
        let db =
            db.map_err(|source| BackendError { path: path.to_owned(), source, is_of_copy: false })?;
        Ok(DiskBackend::new(path, options, db))
    }

    fn synced(disk: &mut Disk, backend: DiskBackend, file: Ticket) -> Result<Opened, BackendError> {
        let path = backend.path();
        let named = disk.sync_dir(directory_of(path));
        let named = named.map_err(|error| BackendError::of_disk(path, error))?;
        let waits_for = Set::from([file, named]);
        Ok(Opened::Waiting(Box::new(Self { backend, waits_for })))
    }

    /// Handles a completed fsync. Unrelated tickets are ignored.
    pub fn on_synced(mut self, ticket: Ticket) -> Opened {
        self.waits_for.remove(&ticket);
        if self.waits_for.is_empty() {
            return Opened::Ready(Box::new(self.backend));
        }
        Opened::Waiting(Box::new(self))
    }
}
