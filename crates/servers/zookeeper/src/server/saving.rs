//! Writes a snapshot to disk in chunks.
//!
//! ```text
//! snapshot.<zxid>.tmp ─ chunks ─ sync ─ rename ─ sync directory       with `syncs_snapshots`
//! snapshot.<zxid> ─ chunks                                            upstream's default
//! ```
//!
//! Upstream uses the first method only for snapshots received from a leader.

use disk::{Disk, DiskError, FileId, Purpose, Ticket};

use super::{Cause, Fatal, ServerConfig};
use crate::Zxid;
use crate::database::Database;
use crate::file_name::FileKind;
use crate::on_disk;
use crate::snapshot::{SnapshotWriter, ZxidDigest};

/// Bytes that are written at a time.
const PIECE_BYTES: usize = 64 << 10;

/// A snapshot that is being written.
#[derive(Debug, Clone)]
pub(super) struct Saving {
    pub(super) zxid: Zxid,
    directory: String,
    file: FileId,
    pub(super) bytes: u64,
    is_synced: bool,
    step: Step,
}

#[derive(Debug, Clone)]
enum Step {
    Writing(SnapshotWriter),
    Syncing(Ticket),
    Naming(Ticket),
    Done,
}

/// Returns the fatal error for a failed snapshot write.
pub(super) fn failed(error: &DiskError) -> Fatal {
    let reason = format!("Severe unrecoverable error, exiting: java.io.IOException: {error}");
    Fatal { reason, cause: Cause::Disk(error.clone()) }
}

impl Saving {
    /// Creates the file and writes everything but the nodes.
    pub(super) fn begin(
        config: &ServerConfig,
        database: &Database,
        zxid: Zxid,
        is_synced: bool,
        disk: &mut Disk,
    ) -> Result<Saving, Fatal> {
        let directory = config.snapshot_dir();
        let (writer, bytes) = SnapshotWriter::begin(&database.sessions, &database.tree);
        let step = Step::Writing(writer);
        let mut saving = Saving { zxid, directory, file: FileId(0), bytes: 0, is_synced, step };
        let path = if is_synced { saving.temporary_path() } else { saving.path() };
        saving.file = on_disk::create(disk, &path).map_err(|error| failed(&error))?;
        saving.write(disk, &bytes)?;
        Ok(saving)
    }

    /// The file's name.
    pub(super) fn name(&self) -> String {
        FileKind::Snapshot.name(self.zxid)
    }

    fn path(&self) -> String {
        format!("{}/{}", self.directory, self.name())
    }

    fn temporary_path(&self) -> String {
        format!("{}.tmp", self.path())
    }

    pub(super) fn is_writing(&self) -> bool {
        matches!(self.step, Step::Writing(_))
    }

    pub(super) fn is_done(&self) -> bool {
        matches!(self.step, Step::Done)
    }

    /// Writes the next chunk from the current tree.
    pub(super) fn advance(
        &mut self,
        database: &Database,
        digest: Option<ZxidDigest>,
        disk: &mut Disk,
    ) -> Result<(), Fatal> {
        let Step::Writing(writer) = &mut self.step else { return Ok(()) };
        if let Some(nodes) = writer.nodes(&database.tree, PIECE_BYTES) {
            return self.write(disk, &nodes);
        }
        // A digest at zxid 0 means "no digest".
        let digest = digest.unwrap_or(ZxidDigest { zxid: Zxid::ZERO, digest: 0 });
        let end = writer.clone().finish(Some(digest), None);
        self.write(disk, &end)?;
        self.step = if self.is_synced {
            Step::Syncing(
                disk.sync_file_for(self.file, Purpose::Snapshot).map_err(|error| failed(&error))?,
            )
        } else {
            Step::Done
        };
        Ok(())
    }

    /// Records a completed sync if it belongs to this snapshot.
    pub(super) fn synced(&mut self, ticket: Ticket, disk: &mut Disk) -> Result<(), Fatal> {
        match self.step {
            Step::Syncing(waited) if waited == ticket => {
                let renamed = disk.rename(&self.temporary_path(), &self.path());
                let named = renamed.and_then(|()| disk.sync_dir(&self.directory));
                self.step = Step::Naming(named.map_err(|error| failed(&error))?);
            }
            Step::Naming(waited) if waited == ticket => self.step = Step::Done,
            Step::Writing(_) | Step::Syncing(_) | Step::Naming(_) | Step::Done => {}
        }
        Ok(())
    }

    fn write(&mut self, disk: &mut Disk, bytes: &[u8]) -> Result<(), Fatal> {
        disk.write(self.file, self.bytes, bytes).map_err(|error| failed(&error))?;
        self.bytes += bytes.len() as u64;
        Ok(())
    }
}
