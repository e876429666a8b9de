//! The code of `quorarium repair` and `verify`, which the program hands to the simulator.
//!
//! That code is above the simulator, so that a change to it does not rebuild the simulator. A program or a test that can
//! reach `repair-files` or the crash test must first call `sim_repair::install`.

use std::sync::OnceLock;

use disk::Disk;
use files::{DataFile, NewFiles};
use phrase::Phrase;

use crate::scenario::ClusterSpec;

static INSTALLED: OnceLock<RepairTool> = OnceLock::new();

/// What `quorarium repair` makes of a server's files.
pub struct Repair {
    /// The new files, and the notes on them.
    pub result: NewFiles,
    /// Whether the result may lack something that the server has acknowledged.
    pub has_losses: bool,
}

/// Pure functions, because fingerprints depend on their results.
pub struct RepairTool {
    /// Repairs the files of a data directory.
    pub repair: fn(&ClusterSpec, Vec<DataFile>) -> Result<Repair, Phrase>,
    /// Whether `verify` expects real etcd to start on a disk.
    pub real_etcd_starts: fn(&ClusterSpec, &Disk) -> bool,
}

impl RepairTool {
    /// Makes this the tool of every world in the process. Later calls change nothing.
    pub fn install(self) {
        INSTALLED.get_or_init(|| self);
    }

    /// Panics if the program has installed none: a run that went on without it would get another fingerprint.
    pub fn installed() -> &'static RepairTool {
        INSTALLED.get().expect("the program has called `sim_repair::install`")
    }
}
