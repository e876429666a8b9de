//! The counters and histograms of one process.

use disk::Ticket;
use ordered::Map;

use super::Writer;

/// The metrics that a server's status does not have.
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    /// `etcd_disk_wal_fsync_duration_seconds`
    pub wal_fsyncs: Histogram,
    /// `etcd_disk_backend_commit_duration_seconds`
    pub backend_commits: Histogram,
    /// `etcd_server_leader_changes_seen_total`
    pub leader_changes: u64,
    /// `etcd_server_heartbeat_send_failures_total`
    pub late_heartbeats: u64,
    /// `etcd_server_proposals_failed_total`
    pub failed_proposals: u64,
    /// `etcd_network_active_peers`, by member ID.
    pub active_peers: Map<u64, bool>,
    /// `etcd_network_peer_sent_failures_total`, by member ID.
    pub failed_sends: Map<u64, u64>,
    /// The start and the end of the first fsync of the commit in progress.
    commit_ns: Option<(u64, u64)>,
}

/// Durations in buckets that end at 1 ms, 2 ms, 4 ms and so on.
#[derive(Clone, Debug, Default)]
pub struct Histogram {
    /// For each bucket, the number of durations up to its end.
    pub buckets: [u64; 14],
    /// The number of all durations.
    pub count: u64,
    /// Their sum.
    pub sum_ns: u64,
}

impl Histogram {
    fn add(&mut self, took_ns: u64) {
        for (power, bucket) in self.buckets.iter_mut().enumerate() {
            *bucket += u64::from(took_ns <= 1_000_000 << power);
        }
        self.count += 1;
        self.sum_ns += took_ns;
    }
}

impl Writer<'_> {
    /// Measures an fsync. A commit of the backend has two in a row: its pages, and then its meta page.
    pub(super) fn syncs(&mut self, ticket: Ticket, ends_ns: u64) {
        let (metrics, now_ns) = (&mut self.log.metrics, self.now_ns);
        let Some(store) = self.view.store() else { return };
        if store.backend().waits_for() != Some(ticket) {
            return metrics.wal_fsyncs.add(ends_ns - now_ns);
        }
        match metrics.commit_ns.take().filter(|(_, first_ends_ns)| *first_ends_ns == now_ns) {
            Some((began_ns, _)) => metrics.backend_commits.add(ends_ns - began_ns),
            None => metrics.commit_ns = Some((now_ns, ends_ns)),
        }
    }
}
