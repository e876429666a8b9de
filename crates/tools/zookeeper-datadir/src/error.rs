//! Errors from locating a data directory in a set of files.

use phrase::Say;

/// The files contain no data directory, or more than one.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DataDirError {
    /// There is neither a log nor a snapshot.
    #[say("no version-2/log.* or snapshot.* found in {files} files")]
    NotFound {
        /// Number of files searched.
        files: usize,
    },
    /// The files belong to several servers.
    #[say("found several data directories: {}; specify one", folders.join(", "))]
    Several {
        /// The folder of each server.
        folders: Vec<String>,
    },
}
