//! The limits that keep a run within the worker's memory. WebAssembly can address 4.29 GB.
//!
//! | Limit | Bytes | Why |
//! |---|---|---|
//! | [`Limit::FILES_BYTES`] | 1 GB | A restart also holds a server's log in memory. ZooKeeper gets half, because it also writes a snapshot of all its data |
//! | [`Limit::OPEN_BYTES`] | 2.4 GB | A snapshot can take a run past the first limit in one event |
//! | [`Limit::MEMORY_BYTES`] | 3 GB | The rest is for work that cannot pause, such as saving, and for fragmentation |

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};

/// The limit at which a run has paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Limit {
    /// The files of all servers, with their limit in bytes.
    Files(u64),
    /// All that the worker has in memory.
    Memory,
}

impl Limit {
    /// A run pauses when its files grow beyond this size.
    pub const FILES_BYTES: u64 = 1_000_000_000;
    /// A saved cluster with more files is not opened.
    pub const OPEN_BYTES: u64 = 2_400_000_000;
    /// A run pauses when the worker uses more memory.
    pub const MEMORY_BYTES: u64 = 3_000_000_000;

    /// Explains why a replay was given up.
    pub fn ended_replay(self) -> Phrase {
        match self {
            Limit::Files(bytes) => say!(
                "The replay was cancelled, because its files reached {} MB, the limit for a cluster.",
                bytes / MB
            ),
            Limit::Memory => say!(
                "The replay was cancelled, because the page reached its limit of {} MB of memory.",
                Self::MEMORY_BYTES / MB
            ),
        }
    }
}

const MB: u64 = 1_000_000;

impl Say for Limit {
    fn say(&self) -> Phrase {
        match self {
            Limit::Files(bytes) => say!(
                "The run is paused: its files have reached {} MB, and a larger cluster might not open again. To go on, type `load stop` or delete old files.",
                bytes / MB
            ),
            Limit::Memory => say!(
                "The run is paused: the page has reached its limit of {} MB of memory. To free memory, save the cluster and reload, or delete other branches.",
                Self::MEMORY_BYTES / MB
            ),
        }
    }
}

/// A saved cluster does not fit into the memory that is left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooLarge {
    /// The size that would fit.
    pub bytes_max: u64,
}

impl Say for TooLarge {
    fn say(&self) -> Phrase {
        say!(
            "the cluster has more than {} MB, the most that this page can open now",
            self.bytes_max / MB
        )
    }
}

impl std::fmt::Display for TooLarge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.say().fmt(f)
    }
}
