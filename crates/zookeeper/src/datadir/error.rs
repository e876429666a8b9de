//! Why files are no data directory.

use phrase::Say;

/// No data directory, or several.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DataDirError {
    /// There is neither a log nor a snapshot.
    #[say("no version-2/log.* or snapshot.* among {files} files")]
    NotFound {
        /// How many files there are.
        files: usize,
    },
    /// There are several servers.
    #[say("several data directories: {}; name one of them", folders.join(", "))]
    Several {
        /// Their folders.
        folders: Vec<String>,
    },
}
