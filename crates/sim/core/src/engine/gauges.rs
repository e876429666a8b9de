//! Describes how an engine's sizes are read, for the curves of a run.

use super::{Server, Settings};
use crate::base::SECOND_NS;
use crate::view::{Metric, Sizes, SteadyLoad};

/// What a log record or a row of the database has besides its value.
const OVERHEAD_BYTES: u64 = 128;

/// Reads an engine's sizes from a server's memory and files.
#[derive(Debug)]
pub struct Gauges {
    /// The metrics that only this engine has.
    pub own: &'static [Metric],
    /// Reads the sizes in memory, once they are loaded. This runs after most events, so it takes constant time.
    pub read: fn(&Server) -> Option<Reading>,
    /// Returns the values at which a server's settings act on a metric.
    pub limits: fn(&Server) -> Vec<(Metric, u64)>,
    /// Estimates the most that a load adds to one server's files, by the settings that bound each of them.
    pub load_bytes: fn(&Settings, Writes) -> u64,
    /// The directory with the snapshot files, absolute.
    pub snapshot_dir: &'static str,
    /// Whether a file in that directory is a snapshot.
    pub is_snapshot: fn(&str) -> bool,
}

/// The writes of a steady load.
#[derive(Clone, Copy, Debug)]
pub struct Writes {
    pub(super) rate: u64,
    pub(super) count: u64,
    pub(super) keys: u64,
    /// The size of one write in a file.
    pub(super) bytes: u64,
}

impl Writes {
    /// Describes a load.
    pub fn of(load: SteadyLoad) -> Writes {
        Writes {
            rate: load.rate.into(),
            count: u64::from(load.rate) * u64::from(load.seconds),
            keys: load.keys.into(),
            bytes: u64::from(load.value_bytes) + OVERHEAD_BYTES,
        }
    }

    /// Returns the number of writes within a time.
    pub(super) fn within(self, span_ns: u64) -> u64 {
        self.rate * span_ns.div_ceil(SECOND_NS)
    }
}

/// What a running server reports.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reading {
    /// The sizes, apart from the files and the lag.
    pub sizes: Sizes,
    /// The epoch of the last applied entry. An engine whose indexes never start again has only epoch 0.
    pub epoch: u64,
    /// The entry's number within that epoch.
    pub applied: u64,
    /// The number and the size of the entries that the startup has replayed, unless a restart would replay them again.
    pub replayed: Option<(u64, u64)>,
    /// Whether a compaction of keys is under way.
    pub is_compacting: bool,
    /// Whether a quota blocks writes.
    pub is_out_of_space: bool,
}
