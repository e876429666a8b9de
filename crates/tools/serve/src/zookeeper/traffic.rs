//! Counts packets and latencies on the ZooKeeper ports since `serve` started, or since the last `srst` or `crst`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

use sim::engine::zookeeper::Frame;
use sim::scenario::Node;

use super::last_request::LastRequest;

/// Number of sessions whose last connection is tracked. The lowest session IDs are evicted first.
const SESSIONS_MAX: usize = 10_000;

/// The counters of all servers and connections.
#[derive(Debug)]
pub(crate) struct Traffic {
    /// The origin of the monotonic clock that `cons` reports.
    started: Instant,
    pub(super) servers: BTreeMap<Node, Counts>,
    /// Counters by client number.
    pub(super) connections: BTreeMap<u32, Counted>,
    last_connections: BTreeMap<i64, u32>,
}

impl Default for Traffic {
    fn default() -> Traffic {
        Traffic {
            started: Instant::now(),
            servers: BTreeMap::new(),
            connections: BTreeMap::new(),
            last_connections: BTreeMap::new(),
        }
    }
}

/// The counters and session of one connection.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counted {
    pub(super) counts: Counts,
    pub(super) queued: u64,
    /// The session ID and its timeout in milliseconds.
    pub(super) session: Option<(i64, i32)>,
    /// When its first frame arrived.
    pub(super) established: Option<SystemTime>,
    pub(super) last: LastRequest,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    pub(super) received: u64,
    pub(super) sent: u64,
    answered: u32,
    least: Option<Duration>,
    total: Duration,
    most: Duration,
}

impl Counts {
    fn sent(&mut self, latency: Option<Duration>) {
        self.sent += 1;
        let Some(latency) = latency else { return };
        self.answered = self.answered.saturating_add(1);
        self.least = Some(self.least.map_or(latency, |least| least.min(latency)));
        self.total += latency;
        self.most = self.most.max(latency);
    }

    /// Minimum, average and maximum.
    pub(super) fn latency_ms(&self) -> (u128, f64, u128) {
        let average = self.total.checked_div(self.answered).unwrap_or_default();
        let least = self.least.unwrap_or_default();
        (least.as_millis(), average.as_secs_f64() * 1000.0, self.most.as_millis())
    }
}

impl Traffic {
    pub(super) fn received(&mut self, node: Node, connection: u32) {
        let own = self.connections.entry(connection).or_default();
        own.counts.received += 1;
        own.queued += 1;
        own.established.get_or_insert_with(SystemTime::now);
        self.servers.entry(node).or_default().received += 1;
    }

    /// Counts a sent frame. `latency` is `None` for a watch event.
    pub(super) fn sent(
        &mut self,
        node: Node,
        connection: u32,
        frame: &Frame,
        latency: Option<Duration>,
    ) {
        let own = self.connections.entry(connection).or_default();
        if let Some(latency) = latency {
            own.last.update(frame, self.started.elapsed(), latency);
        }
        own.counts.sent(latency);
        own.queued -= u64::from(latency.is_some());
        self.servers.entry(node).or_default().sent(latency);
    }

    pub(super) fn connected(&mut self, connection: u32, session: i64, timeout_ms: i32) {
        self.connections.entry(connection).or_default().session = Some((session, timeout_ms));
        if self.last_connections.len() == SESSIONS_MAX {
            self.last_connections.pop_first();
        }
        self.last_connections.insert(session, connection);
    }

    pub(super) fn last_connection(&self, session: i64) -> Option<u32> {
        self.last_connections.get(&session).copied()
    }
}
