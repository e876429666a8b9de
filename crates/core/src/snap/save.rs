//! Writes a file durably, as a state machine that advances when each fsync completes.
//!
//! ```text
//! .snap      bytes under the name ─ sync file ─► sync directory ─► done
//! .snap.db   bytes in tmp<n> ─ sync file ─► rename ─ sync directory ─► done
//! ```

use disk::{Disk, DiskError, FileId, Purpose, Ticket};

use super::{DatabaseName, SnapName, encode};
use crate::bugs::{Bug, Bugs};

/// The fsync that a save is waiting for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The fsync of the file's contents.
    Bytes(Ticket),
    /// The fsync of the directory.
    Name(Ticket),
    /// Nothing. The file is durable.
    Done,
}

/// A file that is being saved. The owner passes it each completed ticket.
#[derive(Debug, Clone)]
pub struct SaveFile {
    directory: String,
    /// The temporary name, unless the file is written directly under its final name.
    temporary: Option<String>,
    name: String,
    phase: Phase,
    bugs: Bugs,
}

impl SaveFile {
    /// Writes a snapshot's `.snap` file, overwriting any file that a crash left without a WAL record.
    pub fn snap(
        disk: &mut Disk,
        directory: &str,
        snapshot: &raft::Snapshot,
    ) -> Result<SaveFile, DiskError> {
        let (term, index) = (snapshot.metadata.term, snapshot.metadata.index);
        let name = SnapName { term, index }.to_string();
        SaveFile::begin(disk, directory, None, name, &encode(snapshot))
    }

    /// Writes the database that came with the snapshot at `index`. `number` distinguishes concurrent transfers.
    pub fn database(
        disk: &mut Disk,
        directory: &str,
        number: u64,
        index: u64,
        bytes: &[u8],
    ) -> Result<SaveFile, DiskError> {
        let name = DatabaseName { index }.to_string();
        SaveFile::begin(disk, directory, Some(format!("tmp{number:09}")), name, bytes)
    }

    /// Writes a temporary file and then renames it to `name`.
    pub fn replace(
        disk: &mut Disk,
        directory: &str,
        temporary: &str,
        name: &str,
        bytes: &[u8],
    ) -> Result<SaveFile, DiskError> {
        SaveFile::begin(disk, directory, Some(temporary.to_owned()), name.to_owned(), bytes)
    }

    fn begin(
        disk: &mut Disk,
        directory: &str,
        temporary: Option<String>,
        name: String,
        bytes: &[u8],
    ) -> Result<SaveFile, DiskError> {
        let path = format!("{directory}/{}", temporary.as_ref().unwrap_or(&name));
        let file = empty_file(disk, &path)?;
        let written =
            disk.write(file, 0, bytes).and_then(|()| disk.sync_file_for(file, Purpose::Snapshot));
        let ticket = match written {
            Ok(ticket) => ticket,
            Err(error) => {
                // If the removal fails, the next startup cleans up the file.
                let _left = disk.remove(&path);
                return Err(error);
            }
        };
        Ok(SaveFile {
            directory: directory.to_owned(),
            temporary,
            name,
            phase: Phase::Bytes(ticket),
            bugs: Bugs::NONE,
        })
    }

    /// Enables injected bugs. They have no effect without the cargo feature `bugs`.
    #[must_use]
    pub fn with_bugs(self, bugs: Bugs) -> SaveFile {
        SaveFile { bugs, ..self }
    }

    /// Handles a completed fsync. Returns `false` if the ticket is unrelated.
    pub fn on_synced(&mut self, disk: &mut Disk, ticket: Ticket) -> Result<bool, DiskError> {
        match self.phase {
            Phase::Bytes(bytes) if bytes == ticket => {
                if let Some(temporary) = &self.temporary {
                    let from = format!("{}/{temporary}", self.directory);
                    disk.rename(&from, &format!("{}/{}", self.directory, self.name))?;
                }
                self.phase = if self.bugs.has(Bug::SnapshotNameNotSynced) {
                    Phase::Done
                } else {
                    Phase::Name(disk.sync_dir(&self.directory)?)
                };
                Ok(true)
            }
            Phase::Name(name) if name == ticket => {
                self.phase = Phase::Done;
                Ok(true)
            }
            Phase::Bytes(_) | Phase::Name(_) | Phase::Done => Ok(false),
        }
    }

    /// Blocks until the file is durable. See [`Disk::wait`].
    pub fn wait(mut self, disk: &mut Disk) -> Result<(), DiskError> {
        disk.wait(|disk, ticket| self.on_synced(disk, ticket).map(drop))
    }

    /// Whether the file and its name are durable.
    pub fn is_done(&self) -> bool {
        self.phase == Phase::Done
    }

    /// The file's final name.
    pub fn name(&self) -> &str {
        &self.name
    }
}

fn empty_file(disk: &mut Disk, path: &str) -> Result<FileId, DiskError> {
    if !disk.exists(path) {
        return disk.create(path);
    }
    let file = disk.open(path)?;
    disk.set_len(file, 0)?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_at_any_operation_leaves_the_whole_file_or_none_under_its_name() {
        let mut disk = crate::Disk::new();
        disk.create_dir("/snap").unwrap();
        disk.sync("/").unwrap();
        let crashes = crate::crash_test(
            &disk,
            |disk, is_done| {
                SaveFile::database(&mut disk.device, "/snap", 1, 9, &[7; 5000])?
                    .wait(&mut disk.device)?;
                *is_done = true;
                Ok(())
            },
            |disk, is_done| {
                let path = "/snap/0000000000000009.snap.db";
                if *is_done || disk.exists(path) {
                    assert_eq!(disk.read(path)?, [7; 5000], "the file is whole");
                }
                Ok(())
            },
        );
        assert!(crashes.unwrap() >= 8, "there were operations to cut at");
    }

    #[test]
    fn a_full_disk_leaves_nothing_behind() {
        let mut disk = Disk::new(4096);
        disk.create_dir("/snap").unwrap();
        let error = SaveFile::database(&mut disk, "/snap", 1, 9, &[7; 9000]).unwrap_err();
        assert_eq!(error, DiskError::NoSpace, "the bytes do not fit");
        assert_eq!(disk.list("/snap").unwrap(), [], "and the temporary file is gone");
    }
}
