//! What a server is told at its start: the settings of `zoo.cfg` and the system properties that matter here.

use super::quorum::EnsembleConfig;
use crate::txnlog::PREALLOCATION_BYTES;

/// The settings of a server. [`ServerConfig::default`] has the original's, with two exceptions.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "each is a setting of the original")]
pub struct ServerConfig {
    /// `dataDir`: snapshots lie in its folder `version-2`.
    pub data_dir: String,
    /// `dataLogDir`: the same for the log, if it is another one.
    pub data_log_dir: Option<String>,
    /// `myid`, and the upper byte of session numbers.
    pub server_id: u8,
    /// What a member of an ensemble is told; nothing for a server alone.
    pub ensemble: Option<EnsembleConfig>,
    /// `skipACL`: whether everybody may do everything.
    pub skips_acl: bool,
    /// `tickTime` in milliseconds. Sessions end with a tick.
    pub tick_ms: i32,
    /// `minSessionTimeout` in milliseconds; two ticks unless it is set.
    pub session_timeout_min_ms: Option<i32>,
    /// `maxSessionTimeout` in milliseconds; 20 ticks unless it is set.
    pub session_timeout_max_ms: Option<i32>,
    /// What the wall clock shows when the machine starts, in milliseconds since 1970.
    pub started_at_ms: i64,
    /// Added to the machine's uptime in session ids, so that separate runs do not issue the same ids.
    pub session_id_offset_ms: i64,
    /// `preAllocSize` in bytes.
    pub preallocation_bytes: u64,
    /// `snapCount`: a snapshot is taken after half of it and a random part of the other half.
    pub snapshot_count: u64,
    /// `snapSizeLimitInKb` in bytes, with the same rule; 0 for no limit.
    pub snapshot_log_bytes: u64,
    /// Whether snapshots are synced, under another name until they are. The original leaves them to the system, which
    /// writes them within half a minute: a power cut in that time may take the only one, and a server with a log and
    /// no snapshot does not start. So this is on by default.
    pub syncs_snapshots: bool,
    /// `forceSync`: whether writes are answered only when they are durable.
    pub force_sync: bool,
    /// `fsync.warningthresholdms`: a sync of the log that takes longer is reported.
    pub sync_warning_ms: u64,
    /// `zookeeper.maxBatchSize`: as many requests share a sync.
    pub batch_max: usize,
    /// `zookeeper.extendedTypesEnabled`: whether nodes may have a TTL. Unlike in the original, this is on by default.
    pub extended_types: bool,
    /// `zookeeper.enforceQuota`: whether hard limits refuse writes.
    pub enforces_quota: bool,
    /// `zookeeper.DigestAuthenticationProvider.superDigest`: who may everything, as `super:<digest>`.
    pub super_digest: Option<String>,
    /// `znode.container.checkIntervalMs`: how often the server looks for containers and nodes with a TTL to delete.
    pub container_check_ms: u64,
    /// `znode.container.maxNeverUsedIntervalMs`: when a container that never had a child is deleted; 0 for never.
    pub container_unused_max_ms: i64,
    /// A mistake that releases before 3.8.5 make, to be made again on purpose: the replay skips a node that the fuzzy
    /// snapshot contains already, and with it an access list that came after the snapshot had begun (ZOOKEEPER-4846).
    pub forgets_acls: bool,
    /// A mistake that releases before 3.5.5 make: a snapshot that begins while a `multi` is being applied has the number
    /// of that transaction in its name, and so the replay never completes what the snapshot lacks (ZOOKEEPER-3127).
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
    /// Where snapshots are.
    pub fn snapshot_dir(&self) -> String {
        format!("{}/version-2", self.data_dir)
    }

    /// Where the log is.
    pub fn log_dir(&self) -> String {
        format!("{}/version-2", self.data_log_dir.as_ref().unwrap_or(&self.data_dir))
    }

    /// The timeout that a client gets which wants this one.
    pub fn negotiate(&self, timeout_ms: i32) -> i32 {
        let ticks = |count: i32| self.tick_ms.saturating_mul(count);
        let min_ms = self.session_timeout_min_ms.unwrap_or(ticks(2));
        let max_ms = self.session_timeout_max_ms.unwrap_or(ticks(20));
        timeout_ms.max(min_ms).min(max_ms)
    }

    /// The wall clock.
    pub(super) fn wall_ms(&self, now_ns: u64) -> i64 {
        self.started_at_ms.saturating_add(elapsed_ms(now_ns))
    }
}

/// The clock that only counts.
pub(super) fn elapsed_ms(now_ns: u64) -> i64 {
    i64::try_from(now_ns / NANOS_PER_MILLI).expect("64 bits of nanoseconds")
}

/// Nanoseconds of a millisecond.
pub(super) const NANOS_PER_MILLI: u64 = 1_000_000;
