//! Data directories of real servers, from any source: what is in them, what a server makes of them, and new ones.
//!
//! [`DataDir::from_files`] finds the directory among files. It is only read: whatever is written is a new file in
//! memory, for the caller to store.
//!
//! Two questions come first for everybody who holds such a directory, and [`Inspection`] begins with their answers:
//! which transactions are there without a gap, and can the tree be restored from them.

mod diff;
mod error;
mod export;
mod fields;
mod flipped_bits;
mod inspect;
mod layout;
mod listing;
mod log_record;
mod overview;
mod purge;
mod read_back;
mod records;
mod repair;
mod scan;
mod state;
mod survey;
mod verify;

pub use diff::{Difference, Differs, diff};
pub use error::DataDirError;
pub use export::{Exported, snapshot};
pub use inspect::{FileSummary, Inspection, NodeCounts, SessionSummary};
pub use listing::{NodeSummary, Subtree, largest};
pub use log_record::{Base64, LogRecord, Operation};
pub use records::{Record, Records};
pub use repair::{RepairError, Repaired};
pub use state::StateError;
pub use survey::{LogSummary, Run, SnapshotSummary, runs};
pub use verify::{Release, UnknownRelease};

use disk::Disk;
use files::DataFile;

use crate::database::Files;
use crate::on_disk;

/// The files of one server.
#[derive(Debug, Clone)]
pub struct DataDir {
    /// Paths are relative to the directory, or to the folder around data and log directory.
    files: Vec<DataFile>,
    database: Files,
    folder: String,
    /// The log directory, if there are log files in the snapshot directory as well.
    log_folder: Option<String>,
    /// Paths of snapshots in the log directory. They are not read.
    misplaced_snapshots: Vec<String>,
}

impl DataDir {
    /// Finds the data directory among files at any depth. The log may lie in a directory of its own (`dataLogDir`). A
    /// folder `version-2` alone will do, and so will a single log or snapshot.
    pub fn from_files(files: impl IntoIterator<Item = DataFile>) -> Result<DataDir, DataDirError> {
        layout::find(files.into_iter().collect())
    }

    /// The directory of a server on a simulated disk: what its process would read now, `myid` included.
    pub fn from_disk(disk: &Disk, data_dir: &str) -> Result<DataDir, DataDirError> {
        let files = |folder: &str| on_disk::files(disk, folder).unwrap_or_default();
        DataDir::from_files([files(data_dir), files(&format!("{data_dir}/version-2"))].concat())
    }

    /// All files, by path.
    pub fn files(&self) -> &[DataFile] {
        &self.files
    }

    /// The snapshots and logs that a server reads.
    pub fn database(&self) -> &Files {
        &self.database
    }

    /// The folder among the files in which it was found, with its `/`; empty if they are its own.
    pub fn folder(&self) -> &str {
        &self.folder
    }

    /// Every record of the log, damaged ones too.
    pub fn records(&self) -> impl Iterator<Item = Record<'_>> {
        self.database.logs.iter().flat_map(Records::new)
    }

    /// A summary of the whole directory.
    pub fn inspect(&self) -> Inspection {
        inspect::inspect(self)
    }
}
