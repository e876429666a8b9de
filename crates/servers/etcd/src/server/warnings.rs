//! The warnings that etcd logs when its disk or machine is slow.
//!
//! The warnings do not affect the server's behavior.
//!
//! Source: etcd release-3.4, `etcdserver/{raft,util}.go`, `wal/wal.go`.

use std::fmt;

use ordered::Map;
use serde::{Deserialize, Serialize};

use super::{Effects, ServerEvent};

/// The warning threshold for applying an entry or serving a read.
const APPLY_NS: u64 = 100_000_000;
/// The warning threshold for a WAL fsync.
const SYNC_NS: u64 = 1_000_000_000;

/// A warning in a server's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Warning {
    /// An entry took too long to apply.
    SlowApply {
        /// The duration, in nanoseconds.
        took_ns: u64,
    },
    /// A read took too long to serve.
    SlowRead {
        /// The duration, in nanoseconds.
        took_ns: u64,
    },
    /// A WAL write took too long to sync.
    SlowSync {
        /// The duration, in nanoseconds.
        took_ns: u64,
    },
    /// A leader sent a heartbeat too late.
    LateHeartbeat {
        /// The heartbeat's recipient.
        to: u64,
        /// The delay beyond two heartbeat intervals, in nanoseconds.
        exceeded_ns: u64,
    },
}

impl Warning {
    /// The message, without its numbers.
    pub fn message(self) -> &'static str {
        match self {
            Warning::SlowApply { .. } | Warning::SlowRead { .. } => "apply request took too long",
            Warning::SlowSync { .. } => "slow fdatasync",
            Warning::LateHeartbeat { .. } => {
                "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from \
                 slow disk"
            }
        }
    }
}

/// As with `--logger=zap`: the message, then its fields.
impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message())?;
        let ms = |ns: u64| ns / 1_000_000;
        match *self {
            Warning::SlowApply { took_ns } => {
                write!(f, " (took {} ms, expected {} ms)", ms(took_ns), ms(APPLY_NS))
            }
            Warning::SlowRead { took_ns } => {
                let took = ms(took_ns);
                write!(f, " (read-only request, took {took} ms, expected {} ms)", ms(APPLY_NS))
            }
            Warning::SlowSync { took_ns } => {
                write!(f, " (took {} ms, expected {} ms)", ms(took_ns), ms(SYNC_NS))
            }
            Warning::LateHeartbeat { to, exceeded_ns } => {
                write!(f, " (to {to:x}, exceeded by {} ms)", ms(exceeded_ns))
            }
        }
    }
}

/// The start times of operations that can trigger a warning.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_field_names, reason = "all are times, with their unit last")]
pub(super) struct Delays {
    /// The next entry waits for the store.
    entry_since_ns: Option<u64>,
    /// Entries are being written to the log.
    save_since_ns: Option<u64>,
    /// When each follower was last sent a heartbeat.
    heartbeats_ns: Map<u64, u64>,
}

impl Delays {
    /// An entry cannot be applied yet.
    pub(super) fn entry_waits(&mut self, now_ns: u64) {
        self.entry_since_ns.get_or_insert(now_ns);
    }

    /// The entry that waited is applied.
    pub(super) fn applied(&mut self, now_ns: u64, effects: &mut Effects) {
        let took_ns = now_ns - self.entry_since_ns.take().unwrap_or(now_ns);
        warn(took_ns > APPLY_NS, Warning::SlowApply { took_ns }, effects);
    }

    pub(super) fn save_begins(&mut self, now_ns: u64) {
        self.save_since_ns = Some(now_ns);
    }

    pub(super) fn saved(&mut self, now_ns: u64, effects: &mut Effects) {
        let took_ns = now_ns - self.save_since_ns.take().unwrap_or(now_ns);
        warn(took_ns > SYNC_NS, Warning::SlowSync { took_ns }, effects);
    }

    /// Resets the heartbeat times after a leader change.
    pub(super) fn forget_heartbeats(&mut self) {
        self.heartbeats_ns = Map::new();
    }

    /// Records a heartbeat, and warns if more than two intervals have passed since the previous heartbeat.
    pub(super) fn heartbeat(
        &mut self,
        now_ns: u64,
        to: u64,
        interval_ns: u64,
        effects: &mut Effects,
    ) {
        let since_ns = self.heartbeats_ns.insert(to, now_ns).unwrap_or(now_ns);
        let exceeded_ns = (now_ns - since_ns).saturating_sub(2 * interval_ns);
        warn(exceeded_ns > 0, Warning::LateHeartbeat { to, exceeded_ns }, effects);
    }
}

/// Warns if a read took too long.
pub(super) fn answered(now_ns: u64, since_ns: u64, effects: &mut Effects) {
    let took_ns = now_ns.saturating_sub(since_ns);
    warn(took_ns > APPLY_NS, Warning::SlowRead { took_ns }, effects);
}

fn warn(is_late: bool, warning: Warning, effects: &mut Effects) {
    if is_late {
        effects.trace.push(ServerEvent::Warned(warning));
    }
}
