//! etcd's settings on the `cluster` line.
//!
//! With `pre-vote=mixed`, each server startup draws the flag. With `pre-vote=any`, the seed chooses the mode, so one
//! `cluster` line covers a family of clusters in a seed search. With `version=3.5..3.7`, it chooses the release.

use std::fmt;

use ::etcd::release::Rule;
use ::etcd::server::{Limits, Retention, UnknownVersion, Version};
use phrase::{Phrase, text};

use super::upstream_names::{CompactionMode, replaced_by};
use crate::base::{MILLISECOND_NS, SECOND_NS, print_size, print_time};
use crate::engine::Flags;
use crate::invariant::Invariant;
use crate::rng::{Consumer, Stream};
use crate::scenario::error::Problem;
use crate::scenario::word::Word;
use crate::scenario::{small, yes_or_no};

/// The maximum number of entries between two snapshots, or kept before a snapshot.
const ENTRIES_MAX: u64 = 1_000_000_000;
/// Like etcd, a server accepts a quota that is larger than its disk.
const QUOTA_BYTES_MAX: u64 = 1 << 50;
/// The value of `quota=none`. As a signed number it is etcd's -1.
const NO_QUOTA: u64 = u64::MAX;
/// The upper bounds of `max-txn-ops` and `max-request-bytes`. A request is copied several times in memory.
const TXN_OPS_LIMIT: u64 = u32::MAX as u64;
const REQUEST_BYTES_LIMIT: u64 = 100 << 20;
/// The maximum number of revisions in a compaction batch.
const COMPACTION_BATCH_MAX: u32 = 1_000_000;

/// The minimum interval between corruption checks. Each check hashes the whole history.
const CORRUPT_CHECK_NS_MIN: u64 = 100 * MILLISECOND_NS;

/// The minimum interval for a server's periodic tasks.
pub(super) const INTERVAL_NS_MIN: u64 = 100 * MILLISECOND_NS;

/// The maximum retention of automatic compaction, in revisions.
const REVISIONS_MAX: u64 = 1 << 40;

/// Whether servers run a pre-vote before they campaign (etcd's `--pre-vote`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PreVote {
    /// All servers use pre-vote.
    Always,
    /// No server uses pre-vote.
    Never,
    /// Each startup draws the flag, as during a rollout or rollback.
    Mixed,
    /// The seed chooses one of the other three modes.
    Any,
}

impl PreVote {
    const WORDS: [(PreVote, &'static str); 4] = [
        (PreVote::Always, "true"),
        (PreVote::Never, "false"),
        (PreVote::Mixed, "mixed"),
        (PreVote::Any, "any"),
    ];
}

impl fmt::Display for PreVote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = Self::WORDS.iter().find(|(one, _)| one == self);
        f.write_str(word.map_or("", |(_, word)| word))
    }
}

/// etcd's settings on the `cluster` line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Whether servers run a pre-vote before they campaign.
    pub pre_vote: PreVote,
    /// The size at which a WAL segment is cut; etcd's 64 MB if it is not set.
    pub segment_bytes: Option<u64>,
    /// The number of WAL segments that a purge keeps (`--max-wals`). 0 keeps all.
    pub max_wals: u64,
    /// The number of snapshot files that a purge keeps (`--max-snapshots`). 0 keeps all.
    pub max_snapshots: u64,
    /// The etcd release whose behavior the servers follow.
    pub version: Version,
    /// The last minor version that the seed may choose instead, for `version=3.5..3.7`. A world has made the choice.
    pub last_minor: Option<u16>,
    /// Applied entries between two snapshots (`--snapshot-count`). The default depends on the version.
    pub snapshot_count: u64,
    /// The number of entries before a snapshot that stay in memory for slow followers.
    pub catch_up_entries: u64,
    /// The interval at which buffered changes are committed to the database (`--backend-batch-interval`).
    pub batch_interval_ns: u64,
    /// The number of revisions that a compaction scans per commit (`--experimental-compaction-batch-limit`).
    pub compaction_batch: u32,
    /// The database size at which a server rejects writes that add data (`--quota-backend-bytes`).
    pub quota_bytes: u64,
    /// Whether a restarting server first compares its KV hash with its peers (`--experimental-initial-corrupt-check`).
    pub initial_corrupt_check: bool,
    /// The interval at which the leader compares KV hashes (`--experimental-corrupt-check-time`).
    pub corrupt_check_ns: Option<u64>,
    /// The interval at which the leader compares the hash of its last compaction
    /// (`--experimental-compact-hash-check-time`).
    pub compact_hash_check_ns: Option<u64>,
    /// The interval of progress notifications for idle watches that request them
    /// (`--experimental-watch-progress-notify-interval`).
    pub watch_progress_ns: u64,
    /// The interval at which the leader logs the remaining TTL of long leases, so that a new leader does not reset them
    /// (`--experimental-enable-lease-checkpoint` and its interval).
    pub lease_checkpoint_ns: Option<u64>,
    /// Whether the leader checks with a quorum before every lease response; true if it is not set.
    pub confirms_leases: Option<bool>,
    /// The history that automatic compaction keeps (`--auto-compaction-mode` and `--auto-compaction-retention`); `None`
    /// if it is disabled.
    pub auto_compaction: Option<Retention>,
    /// `auto-compaction-mode`, if the line has it. It agrees with `auto_compaction`.
    pub compaction_mode: Option<CompactionMode>,
    /// Whether the servers have the Auth service: `auth-token=simple`.
    pub has_auth: bool,
    /// `--max-txn-ops`, `--max-request-bytes` and `--auth-token-ttl`.
    pub limits: Limits,
    /// Whether a server rejects a membership change that could cause quorum loss (`--strict-reconfig-check`).
    pub strict_reconfig_check: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            pre_vote: PreVote::Always,
            segment_bytes: None,
            max_wals: 5,
            max_snapshots: 5,
            version: Version::default(),
            last_minor: None,
            snapshot_count: Version::DEFAULT.snapshot_count(),
            catch_up_entries: 5_000,
            batch_interval_ns: 100 * MILLISECOND_NS,
            compaction_batch: 1_000,
            quota_bytes: ::etcd::server::QUOTA_BACKEND_BYTES,
            initial_corrupt_check: false,
            corrupt_check_ns: None,
            compact_hash_check_ns: None,
            watch_progress_ns: ::etcd::watch::PROGRESS_NS,
            lease_checkpoint_ns: None,
            confirms_leases: None,
            auto_compaction: None,
            compaction_mode: None,
            has_auth: false,
            limits: Limits::default(),
            strict_reconfig_check: true,
        }
    }
}

/// All keys of the `cluster` line, in print order.
pub(super) const KEYS: &[&str] = &[
    "nodes",
    "members",
    "seed",
    "tick",
    "election",
    "pre-vote",
    "latency",
    "sync",
    "throughput",
    "segment",
    "max-wals",
    "max-snapshots",
    "version",
    "snapshot-count",
    "catch-up",
    "snapshot-catchup-entries",
    "batch-interval",
    "compaction-batch",
    "quota",
    "quota-backend-bytes",
    "initial-corrupt-check",
    "corrupt-check-time",
    "compact-hash-check-time",
    "watch-progress",
    "lease-checkpoint",
    "auto-compaction",
    "auto-compaction-mode",
    "auto-compaction-retention",
    "auth-token",
    "confirm-leases",
    "max-txn-ops",
    "max-request-bytes",
    "auth-token-ttl",
    "strict-reconfig-check",
];

pub(super) const USAGE: &str = "cluster etcd nodes=N [members=N|N..N] seed=N [tick=T] \
                                [election=TICKS] [pre-vote=true|false|mixed|any] [latency=T..T] [sync=T..T] \
                                [throughput=SIZE/s] [segment=SIZE] [max-wals=N] [max-snapshots=N] [version=3.N.N|3.N..3.N] [snapshot-count=N] [catch-up=N] \
                                [batch-interval=T] [compaction-batch=N] [quota=SIZE|none] \
                                [initial-corrupt-check=true|false] [corrupt-check-time=T] [compact-hash-check-time=T] [watch-progress=T] [lease-checkpoint=T] [auto-compaction=T|REVISIONS] \
                                [auto-compaction-mode=periodic|revision] [auto-compaction-retention=N|T] [quota-backend-bytes=N|SIZE] [snapshot-catchup-entries=N] \
                                [auth-token=simple] [confirm-leases=true|false] [max-txn-ops=N] [max-request-bytes=SIZE] \
                                [auth-token-ttl=T] [strict-reconfig-check=true|false]";

impl Settings {
    /// Whether all servers use pre-vote; `None` if each startup draws the flag.
    pub(super) fn pre_votes(&self, seed: u64) -> Option<bool> {
        match self.pre_vote {
            PreVote::Always => Some(true),
            PreVote::Never => Some(false),
            PreVote::Mixed => None,
            // Mixed clusters are drawn rarely, since their liveness can hardly be checked.
            PreVote::Any => match Stream::new(seed, Consumer::PreVote).below(16) {
                0 | 1 => None,
                drawn => Some(drawn % 2 == 0),
            },
        }
    }
}

impl Flags for Settings {
    fn set(&mut self, key: &str, value: &Word) -> Result<bool, Problem> {
        match key {
            "pre-vote" => self.pre_vote = pre_vote(value)?,
            "version" => {
                (self.version, self.last_minor) = versions(value)?;
                self.snapshot_count = self.version.snapshot_count();
            }
            "snapshot-count" => {
                self.snapshot_count =
                    value.number_in(0, ENTRIES_MAX, text!("a number of entries"))?;
            }
            "catch-up" => {
                self.catch_up_entries =
                    value.number_in(0, ENTRIES_MAX, text!("a number of entries"))?;
            }
            "batch-interval" => self.batch_interval_ns = value.time_from(MILLISECOND_NS)?,
            "compaction-batch" => {
                let most = u64::from(COMPACTION_BATCH_MAX);
                self.compaction_batch =
                    small(value.number_in(1, most, text!("a number of revisions"))?);
            }
            "max-wals" => self.max_wals = value.number(text!("expected" => "a number"))?,
            "max-snapshots" => {
                self.max_snapshots = value.number(text!("expected" => "a number"))?;
            }
            "quota" if value.text == "none" => self.quota_bytes = NO_QUOTA,
            "quota" => self.quota_bytes = value.size_in(1, QUOTA_BYTES_MAX)?,
            "max-txn-ops" => {
                let most = value.number_in(0, TXN_OPS_LIMIT, text!("expected" => "a number"))?;
                self.limits.txn_ops = small(most) as usize;
            }
            "max-request-bytes" => {
                self.limits.request_bytes = small(value.size(REQUEST_BYTES_LIMIT)?) as usize;
            }
            "auth-token-ttl" => self.limits.token_ttl_ns = value.time_from(SECOND_NS)?,
            "strict-reconfig-check" => self.strict_reconfig_check = yes_or_no(value)?,
            "initial-corrupt-check" => self.initial_corrupt_check = yes_or_no(value)?,
            "confirm-leases" => self.confirms_leases = Some(yes_or_no(value)?),
            "corrupt-check-time" => {
                self.corrupt_check_ns = Some(value.time_from(CORRUPT_CHECK_NS_MIN)?);
            }
            "compact-hash-check-time" if self.version.has(Rule::KEEPS_COMPACTION_HASHES) => {
                self.compact_hash_check_ns = Some(value.time_from(CORRUPT_CHECK_NS_MIN)?);
            }
            "compact-hash-check-time" => {
                let what = text!("this etcd version has no compact hash check");
                return Err(Problem::new(value.column, what, text!("`version=3.5.5` or later")));
            }
            "auto-compaction" => {
                let retention = retention(value)?;
                self.check_mode(retention, value)?;
                self.auto_compaction = Some(retention);
            }
            "auto-compaction-mode" => self.compaction_mode = Some(CompactionMode::parse(value)?),
            "auth-token" if value.text == "simple" => self.has_auth = true,
            "auth-token" => {
                return Err(value.problem(text!("unsupported token type"), "`auth-token=simple`"));
            }
            "watch-progress" => self.watch_progress_ns = value.time_from(INTERVAL_NS_MIN)?,
            "lease-checkpoint" => {
                self.lease_checkpoint_ns = Some(value.time_from(INTERVAL_NS_MIN)?);
            }
            // A segment is at least one page. 4,000 bytes (`4KB`) are rounded up to a page.
            "segment" => self.segment_bytes = Some(value.size_in(4_000, 1 << 30)?.max(4_096)),
            _ => return self.set_flag(key, value),
        }
        Ok(true)
    }

    fn is_decisive(&self, key: &str) -> bool {
        ["version", "auto-compaction-mode"].contains(&key)
    }

    fn replaced_by(&self, key: &str) -> &'static [&'static str] {
        replaced_by(key)
    }

    fn alias_value(&self, key: &str) -> Option<String> {
        self.flag(key)
    }

    fn printed(&self) -> Vec<(&'static str, String)> {
        let time = |time_ns: Option<u64>| time_ns.map_or_default(print_time);
        let count =
            Some(self.snapshot_count).filter(|count| *count != self.version.snapshot_count());
        vec![
            ("pre-vote", self.pre_vote.to_string()),
            ("segment", self.segment_bytes.map_or_default(print_size)),
            (
                "version",
                self.last_minor.map_or_else(
                    || self.version.to_string(),
                    |last| format!("3.{}..3.{last}", self.version.minor),
                ),
            ),
            ("snapshot-count", count.map_or_default(|count| count.to_string())),
            ("max-wals", self.max_wals.to_string()),
            ("max-snapshots", self.max_snapshots.to_string()),
            ("catch-up", self.catch_up_entries.to_string()),
            ("batch-interval", print_time(self.batch_interval_ns)),
            ("compaction-batch", self.compaction_batch.to_string()),
            (
                "quota",
                if self.quota_bytes == NO_QUOTA {
                    "none".to_owned()
                } else {
                    print_size(self.quota_bytes)
                },
            ),
            ("initial-corrupt-check", self.initial_corrupt_check.to_string()),
            ("corrupt-check-time", time(self.corrupt_check_ns)),
            ("compact-hash-check-time", time(self.compact_hash_check_ns)),
            ("watch-progress", print_time(self.watch_progress_ns)),
            ("lease-checkpoint", time(self.lease_checkpoint_ns)),
            ("auto-compaction", self.auto_compaction.map_or_default(print_retention)),
            (
                "auto-compaction-mode",
                self.compaction_mode.map_or("", CompactionMode::name).to_owned(),
            ),
            ("auth-token", if self.has_auth { "simple" } else { "" }.to_owned()),
            ("confirm-leases", self.confirms_leases.map_or_default(|one| one.to_string())),
            ("max-txn-ops", self.limits.txn_ops.to_string()),
            ("max-request-bytes", print_size(self.limits.request_bytes as u64)),
            ("auth-token-ttl", print_time(self.limits.token_ttl_ns)),
            ("strict-reconfig-check", self.strict_reconfig_check.to_string()),
        ]
    }

    fn snapshot_entries(&self) -> u64 {
        self.snapshot_count
    }

    fn bugs_violating(&self, invariant: Invariant) -> Vec<Phrase> {
        super::release_bugs::violating(self.version, invariant)
    }

    fn choose_release(&mut self, seed: u64) {
        let Some(last) = self.last_minor.take() else { return };
        let first = self.version;
        let ahead = Stream::new(seed, Consumer::Release).below(u64::from(last - first.minor) + 1);
        let minor =
            u16::try_from(ahead).ok().and_then(|ahead| Version::last_of(first.minor + ahead));
        self.version = minor.expect("both ends of the range are simulated");
        if self.snapshot_count == first.snapshot_count() {
            self.snapshot_count = self.version.snapshot_count();
        }
    }

    fn choose(&mut self, seed: u64) {
        self.choose_release(seed);
        if self.pre_vote == PreVote::Any {
            self.pre_vote = match self.pre_votes(seed) {
                Some(true) => PreVote::Always,
                Some(false) => PreVote::Never,
                None => PreVote::Mixed,
            };
        }
    }
}

/// Parses a duration or a number of revisions.
fn retention(word: &Word) -> Result<Retention, Problem> {
    if !word.text.bytes().all(|byte| byte.is_ascii_digit()) {
        return word.time_from(SECOND_NS).map(Retention::Period);
    }
    let kept = word.number_in(1, REVISIONS_MAX, text!("a number of revisions"))?;
    Ok(Retention::Revisions(kept.cast_signed()))
}

pub(super) fn print_retention(retention: Retention) -> String {
    match retention {
        Retention::Period(time_ns) => print_time(time_ns),
        Retention::Revisions(kept) => kept.to_string(),
    }
}

fn pre_vote(word: &Word) -> Result<PreVote, Problem> {
    let found = PreVote::WORDS.iter().find(|(_, one)| *one == word.text);
    let expected = text!("expected" => "`true`, `false`, `mixed` or `any`");
    found
        .map(|(pre_vote, _)| *pre_vote)
        .ok_or_else(|| word.problem(text!("neither yes nor no:"), expected))
}

/// Parses one release, or a range of minor versions. A range begins with the last patch of its first version.
fn versions(word: &Word) -> Result<(Version, Option<u16>), Problem> {
    let Some((first, last)) = word.text.split_once("..") else { return Ok((version(word)?, None)) };
    let minor = |text: &str| Version::last_of(text.strip_prefix("3.")?.parse().ok()?);
    let ends = minor(first).zip(minor(last)).filter(|(first, last)| first <= last);
    let expected = text!("a range of minor versions within `3.4..3.7`");
    ends.map(|(first, last)| (first, Some(last.minor)))
        .ok_or_else(|| word.problem(text!("out of range:"), expected))
}

fn version(word: &Word) -> Result<Version, Problem> {
    let known = |error: UnknownVersion| {
        Problem::new(word.column, &error, text!("a listed version, such as `3.4.34`"))
    };
    word.text.parse().map_err(known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_pre_vote_is_each_of_the_three_for_some_seed_and_the_same_for_the_same() {
        let settings = Settings { pre_vote: PreVote::Any, ..Settings::default() };
        let all: Vec<Option<bool>> = (1..40).map(|seed| settings.pre_votes(seed)).collect();
        for kind in [Some(true), Some(false), None] {
            assert!(all.contains(&kind), "{kind:?} in {all:?}");
        }
        assert!((1..40).map(|seed| settings.pre_votes(seed)).eq(all), "again");
    }
}
