//! Why files are no data directory.

use phrase::Say;

/// No data directory, or several.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DataDirError {
    /// There is neither a log nor a snapshot.
    #[say("no version-2/log.* or snapshot.* found in {files} files")]
    NotFound {
        /// How many files there are.
        files: usize,
    },
    /// There are several servers.
    #[say("found several data directories: {}; specify one", folders.join(", "))]
    Several {
        /// Their folders.
        folders: Vec<String>,
    },
}
