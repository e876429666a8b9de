//! ZooKeeper's settings on the `cluster` line.

use ::zookeeper::server::ServerConfig;
use ::zookeeper::server::quorum::{EnsembleConfig, Members};
use phrase::{say, text};

use super::ensemble::member;
use crate::base::{MILLISECOND_NS, Node, SECOND_NS, TIME_MAX_NS, print_size, print_time};
use crate::engine::{Autopurge, Flags};
use crate::scenario::error::Problem;
use crate::scenario::word::Word;
use crate::scenario::{ClusterSpec, small, time_or_milliseconds, yes_or_no};

/// Settings named as in `zoo.cfg`. An omitted setting has ZooKeeper's default.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of the original")]
pub struct Settings {
    /// `snapCount`: the maximum number of transactions between two snapshots.
    pub snapshot_count: u64,
    /// `snapSizeLimitInKb` in bytes: the maximum size of the log between two snapshots. 0 means no limit.
    pub snapshot_log_bytes: u64,
    /// `txnLogSizeLimitInKb` in bytes: a longer log file is rolled. 0 means no limit.
    pub log_file_bytes_max: u64,
    /// `preAllocSize`: the increment by which a log file grows.
    pub preallocation_bytes: u64,
    /// `autopurge.snapRetainCount`: the number of snapshots that autopurge keeps.
    pub retained_snapshots: u32,
    /// `autopurge.purgeInterval`; `None` if autopurge is disabled.
    pub purge_interval_ns: Option<u64>,
    /// `minSessionTimeout`; two ticks by default.
    pub session_timeout_min_ns: Option<u64>,
    /// `maxSessionTimeout`; 20 ticks by default.
    pub session_timeout_max_ns: Option<u64>,
    /// `forceSync`: whether a write is answered only when it is durable.
    pub force_sync: bool,
    /// Whether snapshots are synced. Upstream ZooKeeper leaves that to the operating system.
    pub syncs_snapshots: bool,
    /// `enforceQuota`: whether writes that exceed a hard limit are rejected.
    pub enforces_quota: bool,
    /// `skipACL`: whether ACL checks are disabled.
    pub skips_acl: bool,
    /// `superDigest`: the user whom no ACL restricts, as `USER:DIGEST`.
    pub super_digest: Option<String>,
    /// The number of observers. They are the highest-numbered servers.
    pub observers: u32,
    /// `initLimit`: the timeout in ticks for each step of discovery and synchronization.
    pub init_limit: u32,
    /// `syncLimit`: the ticks without contact after which a leader and a learner disconnect.
    pub sync_limit: u32,
    /// `cnxTimeout`: the timeout for connecting to an election port.
    pub dial_timeout_ns: u64,
    /// `commitLogCount`: the number of committed transactions kept in memory for learners.
    pub commit_log_count: u32,
    /// `reconfigEnabled`.
    pub is_reconfig_enabled: bool,
    /// `clientAddresses`: whether `reconfig` stores client addresses; true if it is not set.
    pub stores_client_addresses: Option<bool>,
    /// `extendedTypesEnabled`: whether nodes may have a TTL; true if it is not set.
    pub extended_types: Option<bool>,
    /// `startTime`: the wall-clock time at virtual time 0, in milliseconds since 1970; 2024-01-01 if it is not set.
    pub start_time_ms: Option<u64>,
    /// `containerCheckInterval`: how often expired containers and TTL nodes are deleted; one minute if it is not set.
    pub container_check_ns: Option<u64>,
}

impl Default for Settings {
    fn default() -> Settings {
        let ServerConfig { snapshot_log_bytes, log_file_bytes_max, .. } = ServerConfig::default();
        Settings {
            snapshot_count: 1_000,
            snapshot_log_bytes,
            log_file_bytes_max,
            preallocation_bytes: 64 << 10,
            retained_snapshots: Autopurge::SNAPSHOTS_MIN,
            purge_interval_ns: None,
            session_timeout_min_ns: None,
            session_timeout_max_ns: None,
            force_sync: true,
            syncs_snapshots: true,
            enforces_quota: false,
            skips_acl: false,
            super_digest: None,
            observers: 0,
            init_limit: 10,
            sync_limit: 5,
            dial_timeout_ns: 5 * SECOND_NS,
            commit_log_count: 500,
            is_reconfig_enabled: false,
            stores_client_addresses: None,
            extended_types: None,
            start_time_ms: None,
            container_check_ns: None,
        }
    }
}

pub(super) const KEYS: &[&str] = &[
    "nodes",
    "members",
    "seed",
    "observers",
    "tick",
    "tickTime",
    "initLimit",
    "syncLimit",
    "cnxTimeout",
    "latency",
    "sync",
    "throughput",
    "snapCount",
    "snapSizeLimitInKb",
    "txnLogSizeLimitInKb",
    "preAllocSize",
    "autopurge.snapRetainCount",
    "autopurge.purgeInterval",
    "minSessionTimeout",
    "maxSessionTimeout",
    "forceSync",
    "syncSnapshots",
    "enforceQuota",
    "commitLogCount",
    "reconfigEnabled",
    "skipACL",
    "superDigest",
    "clientAddresses",
    "extendedTypesEnabled",
    "startTime",
    "containerCheckInterval",
];

pub(super) const USAGE: &str = "cluster zookeeper [nodes=N] [members=N] [seed=N] [observers=N] [tickTime=T] \
                                [initLimit=N] [syncLimit=N] [cnxTimeout=T] [latency=T|T..T] [sync=T|T..T] \
                                [throughput=SIZE/s] [snapCount=N] [preAllocSize=SIZE] [minSessionTimeout=T] [maxSessionTimeout=T] \
                                [autopurge.snapRetainCount=N] [autopurge.purgeInterval=HOURS|T] [snapSizeLimitInKb=N] [txnLogSizeLimitInKb=N] \
                                [forceSync=true|false] [syncSnapshots=true|false] [enforceQuota=true|false] \
                                [commitLogCount=N] [reconfigEnabled=true|false] [skipACL=true|false] \
                                [clientAddresses=true|false] [extendedTypesEnabled=true|false] [startTime=MILLISECONDS] \
                                [containerCheckInterval=T] [superDigest=USER:DIGEST]";

/// Every server of an election talks to every other one, and real ensembles seldom have more than seven voters.
pub(super) const NODES_MAX: u32 = 25;
const HOUR_NS: u64 = 3_600 * SECOND_NS;
const LIMIT_TICKS_MAX: u64 = 1_000;
const COMMIT_LOG_COUNT_MAX: u64 = 100_000;
/// The end of the year 9999.
const START_TIME_MS_MAX: u64 = 253_402_300_799_999;

/// Upstream ZooKeeper does not accept a `snapCount` below 2.
const SNAPSHOT_COUNT_MIN: u64 = 2;
const SNAPSHOT_COUNT_MAX: u64 = 1 << 40;
const SIZE_LIMIT_KIB_MAX: u64 = 1 << 40;

impl Settings {
    /// Builds the configuration of a machine's server.
    pub(super) fn config(&self, spec: &ClusterSpec, node: Node, rejoins: bool) -> ServerConfig {
        let (default, start_ms) =
            (ServerConfig::default(), self.start_time_ms.map(u64::cast_signed));
        ServerConfig {
            data_dir: super::layout::DATA_DIR.to_owned(),
            server_id: u8::try_from(node.0).unwrap_or(u8::MAX),
            tick_ms: ms(spec.tick_ns),
            session_timeout_min_ms: self.session_timeout_min_ns.map(ms),
            session_timeout_max_ms: self.session_timeout_max_ns.map(ms),
            preallocation_bytes: self.preallocation_bytes,
            snapshot_count: self.snapshot_count,
            snapshot_log_bytes: self.snapshot_log_bytes,
            log_file_bytes_max: self.log_file_bytes_max,
            syncs_snapshots: self.syncs_snapshots,
            force_sync: self.force_sync,
            enforces_quota: self.enforces_quota,
            skips_acl: self.skips_acl,
            super_digest: self.super_digest.clone(),
            extended_types: self.extended_types.unwrap_or(true),
            started_at_ms: start_ms.unwrap_or(default.started_at_ms),
            session_id_offset_ms: start_ms.unwrap_or(0),
            container_check_ms: self
                .container_check_ns
                .map_or(default.container_check_ms, |ns| ns / MILLISECOND_NS),
            ensemble: (spec.nodes > 1).then(|| self.ensemble(spec, node, rejoins)),
            ..default
        }
    }

    /// Builds the ensemble configuration. A spare machine lists the initial members and itself, like a server that is
    /// about to be added.
    fn ensemble(&self, spec: &ClusterSpec, own: Node, rejoins: bool) -> EnsembleConfig {
        let listed = (1..=spec.founders()).map(Node).chain([own]);
        let last = spec.initial_nodes();
        let is_observer = |node: Node| node.0 <= last && node.0 + self.observers > last;
        let line = |node: Node| (node.0.into(), member(node, is_observer(node)));
        let members = Members { servers: listed.map(line).collect(), ..Members::default() };
        EnsembleConfig {
            init_limit: self.init_limit.cast_signed(),
            sync_limit: self.sync_limit.cast_signed(),
            dial_timeout_ms: ms(self.dial_timeout_ns).into(),
            is_reconfig_enabled: self.is_reconfig_enabled,
            stores_client_addresses: self.stores_client_addresses.unwrap_or(true),
            commit_log_count: self.commit_log_count as usize,
            rejoins,
            ..EnsembleConfig::new(members)
        }
    }
}

fn ms(ns: u64) -> i32 {
    i32::try_from(ns / MILLISECOND_NS).unwrap_or(i32::MAX)
}

/// `zoo.cfg` has `yes` and `no` for some settings.
fn switch(word: &Word) -> Result<bool, Problem> {
    match word.text.as_str() {
        "yes" => Ok(true),
        "no" => Ok(false),
        _ => yes_or_no(word),
    }
}

/// Parses a time. As in `zoo.cfg`, a bare number means hours, and 0 disables autopurge.
fn purge_interval(word: &Word) -> Result<Option<u64>, Problem> {
    let interval_ns = if word.text.bytes().all(|byte| byte.is_ascii_digit()) {
        word.number_in(0, TIME_MAX_NS / HOUR_NS, text!("expected" => "a number"))? * HOUR_NS
    } else {
        word.time_from(SECOND_NS)?
    };
    Ok((interval_ns > 0).then_some(interval_ns))
}

/// Parses a number of KiB into bytes. Any number below 1 disables the limit.
fn size_limit(word: &Word) -> Result<u64, Problem> {
    if word.text.parse::<i64>().is_ok_and(i64::is_negative) {
        return Ok(0);
    }
    Ok(word.number_in(0, SIZE_LIMIT_KIB_MAX, text!("a number of KiB"))? << 10)
}

/// Prints a disabled limit as -1, because a real server with `snapSizeLimitInKb=0` divides by zero at startup.
fn print_size_limit(bytes: u64) -> String {
    if bytes == 0 { "-1".to_owned() } else { (bytes >> 10).to_string() }
}

/// Parses a user and a base64 digest. The `cluster` line prints them without quotes.
fn digest(word: &Word) -> Result<String, Problem> {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "+/=:_-.".contains(letter);
    if word.text.contains(':') && word.text.chars().all(is_plain) {
        return Ok(word.text.clone());
    }
    Err(word.problem(text!("problem" => "unknown value"), "`superDigest=USER:DIGEST`"))
}

impl Flags for Settings {
    fn set(&mut self, key: &str, value: &Word) -> Result<bool, Problem> {
        match key {
            "snapCount" => {
                let what = text!("a number of transactions");
                self.snapshot_count =
                    value.number_in(SNAPSHOT_COUNT_MIN, SNAPSHOT_COUNT_MAX, what)?;
            }
            "snapSizeLimitInKb" => self.snapshot_log_bytes = size_limit(value)?,
            "txnLogSizeLimitInKb" => self.log_file_bytes_max = size_limit(value)?,
            // As in `zoo.cfg`, a number without a unit counts KiB.
            "preAllocSize" if value.text.parse::<u64>().is_ok() => {
                self.preallocation_bytes =
                    value.number_in(4, 1 << 20, text!("a number of KiB"))? << 10;
            }
            "preAllocSize" => self.preallocation_bytes = value.size_in(4_000, 1 << 30)?,
            "minSessionTimeout" => {
                self.session_timeout_min_ns = Some(time_or_milliseconds(value)?);
            }
            "maxSessionTimeout" => {
                self.session_timeout_max_ns = Some(time_or_milliseconds(value)?);
            }
            "autopurge.snapRetainCount" => {
                let (least, what) =
                    (Autopurge::SNAPSHOTS_MIN.into(), text!("expected" => "a number"));
                self.retained_snapshots = small(value.number_in(least, u32::MAX.into(), what)?);
            }
            "autopurge.purgeInterval" => self.purge_interval_ns = purge_interval(value)?,
            "forceSync" => self.force_sync = switch(value)?,
            "syncSnapshots" => self.syncs_snapshots = yes_or_no(value)?,
            "enforceQuota" => self.enforces_quota = yes_or_no(value)?,
            "skipACL" => self.skips_acl = switch(value)?,
            "superDigest" => self.super_digest = Some(digest(value)?),
            "observers" => {
                self.observers =
                    small(value.number_in(0, NODES_MAX.into(), text!("expected" => "a number"))?);
            }
            "initLimit" => {
                self.init_limit =
                    small(value.number_in(1, LIMIT_TICKS_MAX, text!("expected" => "ticks"))?);
            }
            "syncLimit" => {
                self.sync_limit =
                    small(value.number_in(1, LIMIT_TICKS_MAX, text!("expected" => "ticks"))?);
            }
            "cnxTimeout" => self.dial_timeout_ns = time_or_milliseconds(value)?,
            "commitLogCount" => {
                let what = text!("a number of transactions");
                self.commit_log_count = small(value.number_in(1, COMMIT_LOG_COUNT_MAX, what)?);
            }
            "reconfigEnabled" => self.is_reconfig_enabled = yes_or_no(value)?,
            "clientAddresses" => self.stores_client_addresses = Some(yes_or_no(value)?),
            "extendedTypesEnabled" => self.extended_types = Some(yes_or_no(value)?),
            "startTime" => {
                let what = text!("expected" => "milliseconds");
                self.start_time_ms = Some(value.number_in(0, START_TIME_MS_MAX, what)?);
            }
            "containerCheckInterval" => {
                self.container_check_ns = Some(time_or_milliseconds(value)?);
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn check(&self, nodes: u32, column: u32) -> Result<(), Problem> {
        if self.observers < nodes {
            return Ok(());
        }
        let what = say!("observers={} leaves no voter among nodes={nodes}", self.observers);
        Err(Problem::new(column, what, text!("fewer observers than nodes")))
    }

    fn printed(&self) -> Vec<(&'static str, String)> {
        let time = |ns: Option<u64>| ns.map_or_default(print_time);
        let flag = |flag: Option<bool>| flag.map_or_default(|flag| flag.to_string());
        vec![
            ("snapCount", self.snapshot_count.to_string()),
            ("snapSizeLimitInKb", print_size_limit(self.snapshot_log_bytes)),
            ("txnLogSizeLimitInKb", print_size_limit(self.log_file_bytes_max)),
            ("preAllocSize", print_size(self.preallocation_bytes)),
            ("autopurge.snapRetainCount", self.retained_snapshots.to_string()),
            ("autopurge.purgeInterval", time(self.purge_interval_ns)),
            ("minSessionTimeout", time(self.session_timeout_min_ns)),
            ("maxSessionTimeout", time(self.session_timeout_max_ns)),
            ("forceSync", self.force_sync.to_string()),
            ("syncSnapshots", self.syncs_snapshots.to_string()),
            ("enforceQuota", self.enforces_quota.to_string()),
            ("skipACL", self.skips_acl.to_string()),
            ("superDigest", self.super_digest.clone().unwrap_or_default()),
            ("observers", self.observers.to_string()),
            ("initLimit", self.init_limit.to_string()),
            ("syncLimit", self.sync_limit.to_string()),
            ("cnxTimeout", print_time(self.dial_timeout_ns)),
            ("commitLogCount", self.commit_log_count.to_string()),
            ("reconfigEnabled", self.is_reconfig_enabled.to_string()),
            ("clientAddresses", flag(self.stores_client_addresses)),
            ("extendedTypesEnabled", flag(self.extended_types)),
            ("startTime", self.start_time_ms.map_or_default(|ms| ms.to_string())),
            ("containerCheckInterval", time(self.container_check_ns)),
        ]
    }

    fn autopurge(&self) -> Option<Autopurge> {
        Some(Autopurge { interval_ns: self.purge_interval_ns?, snapshots: self.retained_snapshots })
    }

    fn skips_sync(&self, purpose: disk::Purpose) -> bool {
        purpose == disk::Purpose::Log && !self.force_sync
            || purpose == disk::Purpose::Snapshot && !self.syncs_snapshots
    }

    fn snapshot_entries(&self) -> u64 {
        self.snapshot_count
    }
}
