//! Server configuration: the etcd flags that affect the simulation, and the behavior of each release.

use serde::{Deserialize, Serialize};

use super::autocompact::Retention;
use crate::auth::Checks;
use crate::bugs::{Bug, Bugs};
use crate::lease::{LeaseRules, NANOS_PER_SECOND};
use crate::membership::{self, Member};
use crate::mvcc::Rules;
use crate::mvcc::backend::BackendOptions;
use crate::release::{Rule, Version};
use crate::watch::{PROGRESS_NS, Resume, WatchFaults};
use bolt::DbOptions;

/// The flags of one server. All servers in a cluster need the same `peers` and `cluster_id`.
#[allow(clippy::struct_excessive_bools, reason = "the flags of a real server")]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerConfig {
    /// This member's ID.
    pub id: u64,
    /// `--name`.
    pub name: String,
    /// `--initial-cluster`, this member included.
    pub peers: Vec<Peer>,
    /// The cluster's ID.
    pub cluster_id: u64,
    /// `--advertise-client-urls`.
    pub client_url: String,
    /// `--election-timeout` in ticks.
    pub election_ticks: u32,
    /// Ticks between heartbeats.
    pub heartbeat_ticks: u32,
    /// `--heartbeat-interval`: how long a tick is.
    pub tick_ns: u64,
    /// `--pre-vote`.
    pub pre_vote: bool,
    /// The size at which the WAL starts a new segment.
    pub segment_bytes: u64,
    /// `--snapshot-count`: applied entries between two snapshots.
    pub snapshot_count: u64,
    /// Entries below a snapshot that stay in memory for slow followers.
    pub catch_up_entries: u64,
    /// `--max-wals`: the number of WAL segments that a purge keeps. 0 keeps all.
    pub max_wals: usize,
    /// `--max-snapshots`: the number of `.snap` files, and of `.snap.db` files, that a purge keeps. 0 keeps all.
    pub max_snapshots: usize,
    /// `--backend-batch-interval`: the time between backend commits.
    pub batch_interval_ns: u64,
    /// `--backend-batch-limit`: the number of changes that triggers an earlier commit.
    pub batch_limit: usize,
    /// `--experimental-compaction-batch-limit`: the number of revisions that a compaction scans between commits.
    pub compaction_batch: usize,
    /// `--data-dir`, an absolute path.
    pub data_dir: String,
    /// The release whose rules the server follows.
    pub version: Version,
    /// `--strict-reconfig-check`: reject membership changes that could cause quorum loss.
    pub strict_reconfig_check: bool,
    /// `--quota-backend-bytes`.
    pub quota_backend_bytes: u64,
    /// `--experimental-watch-progress-notify-interval`.
    pub watch_progress_ns: u64,
    /// `--experimental-enable-lease-checkpoint`: how often, `None` for not at all.
    pub lease_checkpoint_ns: Option<u64>,
    /// `--experimental-enable-lease-checkpoint-persist`.
    pub persists_lease_checkpoints: bool,
    /// Whether a leader with [`Rule::CONFIRMS_LESSOR`] confirms its leadership with a quorum before every keep-alive or
    /// time-to-live response. Real etcd does not if it has [`Rule::TRUSTS_TICKING_LEADER`].
    pub always_confirms_leases: bool,
    /// `--experimental-initial-corrupt-check`: compare hashes with the other members before serving.
    pub initial_corrupt_check: bool,
    /// `--experimental-corrupt-check-time`: how often the leader compares hashes. `None` disables the check.
    pub corrupt_check_ns: Option<u64>,
    /// `--experimental-compact-hash-check-time`: how often the leader compares the hash of its last compaction. `None`
    /// disables the check.
    pub compact_hash_check_ns: Option<u64>,
    /// `--auto-compaction-mode` and `--auto-compaction-retention`; `None` for never.
    pub auto_compaction: Option<Retention>,
    /// `--initial-cluster-state existing`: the server joins an existing cluster.
    pub joins: bool,
    /// `--force-new-cluster`: the server removes all other members at startup.
    pub forces_new_cluster: bool,
    /// The injected bugs. They have no effect without the cargo feature `bugs`.
    pub bugs: Bugs,
    /// `--auth-token=simple`. Without it the server has no Auth service, and ignores the users in its backend.
    #[serde(skip)]
    pub has_auth: bool,
    /// The limits on requests and tokens.
    #[serde(skip)]
    pub limits: Limits,
}

/// The limits that a client can reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// `--max-txn-ops`.
    pub txn_ops: usize,
    /// `--max-request-bytes`.
    pub request_bytes: usize,
    /// `--auth-token-ttl`.
    pub token_ttl_ns: u64,
}

impl Limits {
    /// The size of the largest gRPC message, which includes an allowance for overhead.
    pub fn message_bytes(self) -> usize {
        self.request_bytes + 512 * 1024
    }
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            txn_ops: crate::request::TXN_OPS_MAX,
            request_bytes: super::REQUEST_BYTES_MAX,
            token_ttl_ns: 300 * NANOS_PER_SECOND,
        }
    }
}

/// One entry of `--initial-cluster`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// The member ID, as [`membership::member_id`] computes it.
    pub id: u64,
    /// The member's `--name`.
    pub name: String,
    /// The URL that other members connect to.
    pub peer_url: String,
}

/// A tick of etcd's default `--heartbeat-interval`.
const TICK_NS: u64 = 100_000_000;
/// etcd's default `--backend-batch-interval`.
const BATCH_INTERVAL_NS: u64 = 100_000_000;
const COMPACTION_BATCH: usize = 1000;
/// etcd's `DefaultSnapshotCatchUpEntries`.
const CATCH_UP_ENTRIES: u64 = 5_000;

/// etcd's default `--quota-backend-bytes`: 2 GiB.
pub const QUOTA_BACKEND_BYTES: u64 = 2 << 30;

impl ServerConfig {
    /// Creates one configuration per name for a new cluster, with etcd's defaults. Member IDs are computed from
    /// `http://<name>:2380` and the token.
    pub fn for_cluster(names: &[&str], token: &str) -> Vec<Self> {
        let peers: Vec<Peer> = names.iter().map(|name| Peer::new(name, token)).collect();
        let ids: Vec<u64> = peers.iter().map(|peer| peer.id).collect();
        let cluster_id = membership::cluster_id(&ids);
        peers.iter().map(|peer| Self::for_peer(peer, &peers, cluster_id)).collect()
    }

    fn for_peer(peer: &Peer, peers: &[Peer], cluster_id: u64) -> Self {
        Self {
            id: peer.id,
            name: peer.name.clone(),
            peers: peers.to_vec(),
            cluster_id,
            client_url: peer.client_url(),
            election_ticks: 10,
            heartbeat_ticks: 1,
            tick_ns: TICK_NS,
            pre_vote: false,
            segment_bytes: crate::wal::SEGMENT_BYTES,
            snapshot_count: Version::DEFAULT.snapshot_count(),
            catch_up_entries: CATCH_UP_ENTRIES,
            max_wals: 5,
            max_snapshots: 5,
            batch_interval_ns: BATCH_INTERVAL_NS,
            batch_limit: BackendOptions::default().batch_limit,
            compaction_batch: COMPACTION_BATCH,
            data_dir: "/var/lib/etcd".to_owned(),
            version: Version::default(),
            strict_reconfig_check: true,
            limits: Limits::default(),
            quota_backend_bytes: QUOTA_BACKEND_BYTES,
            watch_progress_ns: PROGRESS_NS,
            lease_checkpoint_ns: None,
            persists_lease_checkpoints: false,
            always_confirms_leases: true,
            initial_corrupt_check: false,
            corrupt_check_ns: None,
            compact_hash_check_ns: None,
            auto_compaction: None,
            joins: false,
            forces_new_cluster: false,
            bugs: Bugs::default(),
            has_auth: false,
        }
    }

    /// The request timeout: 5 s plus two election timeouts.
    pub fn request_timeout_ns(&self) -> u64 {
        5_000_000_000 + 2 * self.election_timeout_ns()
    }

    /// The minimum time without a message from the leader before an election starts.
    pub fn election_timeout_ns(&self) -> u64 {
        u64::from(self.election_ticks) * self.tick_ns
    }

    /// How leases are treated.
    pub(super) fn lease_rules(&self) -> LeaseRules {
        let ttl_min_ns = u64::from(3 * self.election_ticks / 2) * self.tick_ns;
        LeaseRules {
            ttl_min: i64::try_from(ttl_min_ns.div_ceil(NANOS_PER_SECOND)).unwrap_or(i64::MAX),
            checkpoint_ns: self.lease_checkpoint_ns,
            persists_checkpoints: self.persists_lease_checkpoints,
            retry_ns: self.request_timeout_ns(),
        }
    }

    /// The storage rules of the configured release, modified by any injected bugs.
    pub(super) fn rules(&self) -> Rules {
        let rules = self.version.rules();
        Rules {
            tombstone_survives_compaction: rules.tombstone_survives_compaction
                && !self.bugs.has(Bug::TombstoneRemoved)
                && !self.bugs.has(Bug::ScheduledRevisionForgotten),
            scheduled_revision_is_floor: rules.scheduled_revision_is_floor
                && !self.bugs.has(Bug::ScheduledRevisionForgotten),
            loses_replaced_keys: self.bugs.has(Bug::ReplacedKeysLost),
        }
    }

    /// Whether to reproduce bugs that no etcd release has fixed. They are reproduced for versions up to 3.4.33, and
    /// fixed from 3.4.34, the default version.
    fn has_known_faults(&self) -> bool {
        self.version < Version::DEFAULT
    }

    /// Whether startup replays the WAL with the bug that released servers have (etcd issue 22442).
    pub(super) fn skips_overwrites(&self) -> bool {
        self.has_known_faults() || self.bugs.has(Bug::OverwriteSkipped)
    }

    /// Whether members without a waiting client skip a transaction's range operations and their checks (etcd issue
    /// 18667).
    pub(super) fn leaves_out_ranges(&self) -> bool {
        self.has_known_faults() || self.bugs.has(Bug::ReadsCheckedOnce)
    }

    /// Whether a leader confirms its leadership before it serves lease requests, and stops revoking leases once it is
    /// replaced (etcd issue 15247).
    pub(super) fn confirms_lessor(&self) -> bool {
        self.version.has(Rule::CONFIRMS_LESSOR)
    }

    /// How much of a transaction the server checks against the user's permissions.
    pub(super) fn permission_checks(&self) -> Checks {
        if self.version.follows(Rule::CHECKS_NESTED_TXN) && !self.bugs.has(Bug::NestedTxnUnchecked)
        {
            Checks::of(self.version)
        } else {
            Checks::Outer
        }
    }

    /// The watch bugs in the configured release.
    pub(super) fn watch_faults(&self) -> WatchFaults {
        let overtakes = !self.version.has(Rule::ORDERS_WATCH_RESPONSES);
        WatchFaults {
            reports_progress_early: !self.version.has(Rule::HOLDS_EARLY_PROGRESS),
            awaits_start: self.version.follows(Rule::HOLDS_EARLY_PROGRESS),
            overtakes,
            resume: if overtakes {
                Resume::AtBeginning
            } else if self.has_known_faults() {
                Resume::AfterEvent
            } else {
                Resume::AfterStore
            },
        }
    }

    pub(super) fn wal_dir(&self) -> String {
        format!("{}/member/wal", self.data_dir)
    }

    pub(super) fn snap_dir(&self) -> String {
        format!("{}/member/snap", self.data_dir)
    }

    pub(super) fn backend_options(&self) -> BackendOptions {
        let is_newer = self.version.has(Rule::CHECKS_PAGES);
        let db = DbOptions {
            minds_stray_flags: is_newer,
            grows_ahead: is_newer,
            ..DbOptions::default()
        };
        BackendOptions { batch_limit: self.batch_limit, db }
    }

    pub(super) fn db_path(&self) -> String {
        format!("{}/{}", self.snap_dir(), "db")
    }
}

impl Peer {
    fn new(name: &str, token: &str) -> Self {
        let peer_url = format!("http://{name}:2380");
        let id = membership::member_id(std::slice::from_ref(&peer_url), token);
        Self { id, name: name.to_owned(), peer_url }
    }

    /// The default client URL.
    pub(super) fn client_url(&self) -> String {
        format!("http://{}:2379", self.name)
    }

    /// The peer as an initial cluster member.
    pub(super) fn as_member(&self) -> Member {
        Member {
            id: self.id,
            name: self.name.clone(),
            peer_urls: vec![self.peer_url.clone()],
            ..Member::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_shares_ids_and_each_server_knows_its_own() {
        let configs = ServerConfig::for_cluster(&["n1", "n2", "n3"], "etcd-cluster");
        assert_eq!(configs.len(), 3, "one a name");
        assert!(configs.iter().all(|one| one.peers == configs[0].peers), "the same peers");
        assert_eq!(configs[1].id, configs[0].peers[1].id, "its own id");
        assert_eq!(configs[0].request_timeout_ns(), 7_000_000_000, "etcd's default");
    }
}
