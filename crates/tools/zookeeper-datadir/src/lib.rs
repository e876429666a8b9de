//! Inspects, verifies, repairs and exports the data directories of real ZooKeeper servers.
//!
//! [`DataDir::from_files`] locates the directory in a set of files. The source is never modified: output is returned as
//! new in-memory files for the caller to store.
//!
//! [`Inspection`] starts with what an operator asks first: which transactions the log has without gaps, and whether the
//! tree can be restored.

mod caveats;
mod diff;
mod error;
mod export;
mod flipped_bits;
mod hidden_gap;
mod inspect;
mod layout;
mod listing;
mod log_record;
mod order;
mod overview;
mod proof;
mod purge;
mod read_back;
mod repair;
mod state;
mod strays;
mod survey;
mod verify;

pub use diff::{Difference, Differs, diff};
pub use error::DataDirError;
pub use export::{Exported, snapshot};
pub use inspect::{FileSummary, Inspection, NodeCounts, SessionSummary};
pub use listing::{NodeSummary, Subtree, largest};
pub use log_record::{Base64, LogRecord, Operation};
pub use proof::{NOT_PROVED, Witness};
pub use repair::{RepairError, Repaired};
pub use state::StateError;
pub use survey::{LogSummary, Run, SnapshotSummary, runs};
pub use verify::{Release, UnknownRelease};

use disk::Disk;
use files::DataFile;
use zookeeper::database::Files;
use zookeeper::on_disk;
use zookeeper::txnlog::{Record, Records};

/// The files of one server.
#[derive(Debug, Clone)]
pub struct DataDir {
    /// Paths are relative to the directory, or to the common parent of the data and log directories.
    files: Vec<DataFile>,
    database: Files,
    folder: String,
    /// The log directory, if there are log files in the snapshot directory as well.
    log_folder: Option<String>,
    /// The snapshot directory, if it has no snapshots and the log has its own directory.
    emptied_folder: Option<String>,
    /// Paths of snapshots in the log directory. They are not read.
    misplaced_snapshots: Vec<String>,
    strays: Option<Box<strays::Strays>>,
}

impl DataDir {
    /// Locates the data directory at any depth in `files`. The log may be in a separate `dataLogDir`. A bare
    /// `version-2` folder or a single log or snapshot is also accepted. A path that ends with `/` is an empty folder.
    pub fn from_files(files: impl IntoIterator<Item = DataFile>) -> Result<DataDir, DataDirError> {
        let directory = layout::find(files.into_iter().collect())?;
        Ok(DataDir { strays: strays::Strays::of(&directory), ..directory })
    }

    /// Reads a server's directory from a simulated disk, including `myid`, as the server process would see it now.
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

    /// The folder where the directory was found, with a trailing `/`. Empty if the directory is the top level.
    pub fn folder(&self) -> &str {
        &self.folder
    }

    /// Returns every log record, including damaged records.
    pub fn records(&self) -> impl Iterator<Item = Record<'_>> {
        self.database.logs.iter().flat_map(Records::new)
    }

    /// A summary of the whole directory.
    pub fn inspect(&self) -> Inspection {
        inspect::inspect(self)
    }
}
