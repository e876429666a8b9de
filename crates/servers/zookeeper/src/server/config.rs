//! Server settings: the supported parts of `zoo.cfg` and of the system properties.

use super::quorum::EnsembleConfig;
use crate::txnlog::{PREALLOCATION_BYTES, TxnLog};

/// A server's settings. [`ServerConfig::default`] matches upstream, except for `syncs_snapshots` and
/// `extended_types`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "each is a setting of the original")]
pub struct ServerConfig {
    /// `dataDir`. Snapshots are in its `version-2` folder.
    pub data_dir: String,
    /// `dataLogDir`, if the log is stored separately.
    pub data_log_dir: Option<String>,
    /// `myid`, which is also the top byte of session IDs.
    pub server_id: u8,
    /// The ensemble settings, or `None` for a standalone server.
    pub ensemble: Option<EnsembleConfig>,
    /// `skipACL`: whether ACL checks are disabled.
    pub skips_acl: bool,
    /// `tickTime` in milliseconds. Sessions expire on tick boundaries.
    pub tick_ms: i32,
    /// `minSessionTimeout` in milliseconds; two ticks unless it is set.
    pub session_timeout_min_ms: Option<i32>,
    /// `maxSessionTimeout` in milliseconds; 20 ticks unless it is set.
    pub session_timeout_max_ms: Option<i32>,
    /// Wall-clock time at machine start, in milliseconds since the Unix epoch.
    pub started_at_ms: i64,
    /// Added to the machine's uptime in session ids, so that separate runs do not issue the same ids.
    pub session_id_offset_ms: i64,
    /// `preAllocSize` in bytes.
    pub preallocation_bytes: u64,
    /// `snapCount`. A snapshot starts after a random number of transactions between half this value and the full value.
    pub snapshot_count: u64,
    /// `snapSizeLimitInKb` in bytes, randomized like `snapshot_count`. 0 means no limit.
    pub snapshot_log_bytes: u64,
    /// `txnLogSizeLimitInKb` in bytes: a commit ends a log file that is longer, including its preallocated space. 0 means
    /// no limit.
    pub log_file_bytes_max: u64,
    /// Whether snapshots are written to a temporary file, synced and renamed. On by default. Upstream leaves them to
    /// the kernel, which writes them within about 30 seconds. A power failure in that window can destroy the only
    /// snapshot, and a server with a log but no snapshot does not start.
    pub syncs_snapshots: bool,
    /// `forceSync`: whether a write is acknowledged only after it is durable.
    pub force_sync: bool,
    /// `fsync.warningthresholdms`: a sync of the log that takes longer is reported.
    pub sync_warning_ms: u64,
    /// `zookeeper.maxBatchSize`: the maximum number of requests per sync.
    pub batch_max: usize,
    /// `zookeeper.extendedTypesEnabled`: whether nodes may have a TTL. Unlike upstream, on by default.
    pub extended_types: bool,
    /// `zookeeper.enforceQuota`: whether hard limits refuse writes.
    pub enforces_quota: bool,
    /// `zookeeper.DigestAuthenticationProvider.superDigest`: the superuser, as `super:<digest>`.
    pub super_digest: Option<String>,
    /// `znode.container.checkIntervalMs`: how often the server looks for containers and nodes with a TTL to delete.
    pub container_check_ms: u64,
    /// `znode.container.maxNeverUsedIntervalMs`: the age at which a container that never had a child is deleted. 0
    /// means never.
    pub container_unused_max_ms: i64,
    /// Injects ZOOKEEPER-4846 (before 3.8.5). Replay skips a node that the fuzzy snapshot already contains, so an ACL
    /// created after the snapshot started is lost.
    pub forgets_acls: bool,
    /// Injects ZOOKEEPER-3127 (before 3.5.5). A snapshot that starts in the middle of a `multi` is named after that
    /// transaction, so replay never applies the rest of the `multi`.
    pub counts_half_multi: bool,
}

impl Default for ServerConfig {
    fn default() -> ServerConfig {
        ServerConfig {
            data_dir: "/var/lib/zookeeper".into(),
            data_log_dir: None,
            server_id: 1,
            ensemble: None,
            skips_acl: false,
            tick_ms: 3000,
            session_timeout_min_ms: None,
            session_timeout_max_ms: None,
            // 2024-01-01.
            started_at_ms: 1_704_067_200_000,
            session_id_offset_ms: 0,
            preallocation_bytes: PREALLOCATION_BYTES,
            snapshot_count: 100_000,
            snapshot_log_bytes: 4 << 30,
            log_file_bytes_max: 0,
            syncs_snapshots: true,
            force_sync: true,
            sync_warning_ms: 1000,
            batch_max: 1000,
            extended_types: true,
            enforces_quota: false,
            super_digest: None,
            container_check_ms: 60_000,
            container_unused_max_ms: 0,
            forgets_acls: false,
            counts_half_multi: false,
        }
    }
}

impl ServerConfig {
    /// Returns the `version-2` folder for snapshots.
    pub fn snapshot_dir(&self) -> String {
        format!("{}/version-2", self.data_dir)
    }

    /// Returns the `version-2` folder for log files.
    pub fn log_dir(&self) -> String {
        format!("{}/version-2", self.data_log_dir.as_ref().unwrap_or(&self.data_dir))
    }

    /// Creates a log writer.
    pub(super) fn new_log(&self) -> TxnLog {
        TxnLog::new(self.log_dir(), self.preallocation_bytes)
    }

    /// Clamps a requested session timeout to the configured range.
    pub fn negotiate(&self, timeout_ms: i32) -> i32 {
        let ticks = |count: i32| self.tick_ms.saturating_mul(count);
        let min_ms = self.session_timeout_min_ms.unwrap_or(ticks(2));
        let max_ms = self.session_timeout_max_ms.unwrap_or(ticks(20));
        timeout_ms.max(min_ms).min(max_ms)
    }

    /// Converts machine uptime to wall-clock time.
    pub(super) fn wall_ms(&self, now_ns: u64) -> i64 {
        self.started_at_ms.saturating_add(elapsed_ms(now_ns))
    }
}

/// Converts machine uptime to monotonic milliseconds.
pub(super) fn elapsed_ms(now_ns: u64) -> i64 {
    i64::try_from(now_ns / NANOS_PER_MILLI).expect("64 bits of nanoseconds")
}

/// Nanoseconds per millisecond.
pub(super) const NANOS_PER_MILLI: u64 = 1_000_000;
