//! Turns etcd's flags into settings of the `cluster` line, for the stand-in and for a server that `start` starts.
//!
//! The `cluster` line also takes some flags under their own names, and gets their meanings from here.

use ::etcd::flags::table::{self, Effect};
use ::etcd::flags::{Flags, duration_ns};

use super::settings::INTERVAL_NS_MIN;
use crate::base::{TIME_MAX_NS, print_time};
use crate::scenario::ClusterSpec;

const HOUR_NS: u64 = 3_600_000_000_000;

/// Flags whose number or duration is the value of a setting.
const NUMBERS: [(&str, &str, &str); 6] = [
    ("snapshot-count", "snapshot-count", ""),
    ("snapshot-catchup-entries", "catch-up", ""),
    ("compaction-batch-limit", "compaction-batch", ""),
    ("backend-batch-interval", "batch-interval", "ns"),
    ("corrupt-check-time", "corrupt-check-time", "ns"),
    ("auth-token-ttl", "auth-token-ttl", "s"),
];

/// Flags that set the setting of the same name, also to 0. Each has its unit.
const VERBATIM: [(&str, &str); 6] = [
    ("pre-vote", ""),
    ("strict-reconfig-check", ""),
    ("max-txn-ops", ""),
    ("max-wals", ""),
    ("max-snapshots", ""),
    ("max-request-bytes", "B"),
];

/// Flags that switch on a setting.
const SWITCHES: [(&str, &str); 3] = [
    ("initial-corrupt-check", "initial-corrupt-check=true"),
    ("enable-lease-checkpoint", "lease-checkpoint=5m"),
    ("unsafe-no-fsync", "sync=1us..1us"),
];

/// The flags that a simulated server applies, besides those above.
const OTHERS: &str = "name data-dir listen-client-urls advertise-client-urls listen-peer-urls initial-advertise-peer-urls
    initial-cluster initial-cluster-state initial-cluster-token force-new-cluster quota-backend-bytes
    heartbeat-interval election-timeout auto-compaction-mode auto-compaction-retention compact-hash-check-enabled
    compact-hash-check-time watch-progress-notify-interval";

/// Returns the cluster's settings with those that the flags ask for. An error names the flag.
pub fn with_flags(spec: &ClusterSpec, flags: &Flags) -> Result<ClusterSpec, String> {
    settings(flags)?.into_iter().try_fold(spec.clone(), |spec, (flag, setting)| {
        spec.with(&setting).map_err(|error| format!("--{flag}: {error}"))
    })
}

/// Whether a simulated server applies a flag. Only the whole cluster can do without fsyncs.
pub fn is_applied(name: &str) -> bool {
    let listed = NUMBERS.iter().map(|row| row.0).chain(SWITCHES.iter().map(|row| row.0));
    let listed = listed.chain(VERBATIM.iter().map(|row| row.0));
    name != "unsafe-no-fsync" && listed.chain(OTHERS.split_whitespace()).any(|one| one == name)
}

/// Returns the given flags that a simulated server does not apply. Those that only affect TLS, logging or tuning come
/// with `true`: the cluster behaves the same without them.
pub fn unsimulated(flags: &Flags) -> Vec<(&'static str, bool)> {
    let is_harmless = |flag: &table::Flag| {
        // `Flags::for_release` replaces the gates with their switches.
        !matches!(flag.effect, Effect::Refused(_)) && flag.name != "feature-gates"
    };
    let changed = table::flags().filter(|flag| flags.is_changed(*flag) && !is_applied(flag.name));
    changed.map(|flag| (flag.name, is_harmless(&flag))).collect()
}

/// Returns the settings that the flags ask for, each with the name of its flag.
fn settings(flags: &Flags) -> Result<Vec<(&'static str, String)>, String> {
    let given = |flag| flags.given(flag).and(flags.nonzero(flag));
    let number = |(flag, key, unit)| Some((flag, format!("{key}={}{unit}", given(flag)?)));
    let verbatim = |(flag, unit)| Some((flag, format!("{flag}={}{unit}", flags.given(flag)?)));
    let switches = SWITCHES.into_iter().filter(|(flag, _)| flags.is_true(flag));
    let mut settings: Vec<_> = NUMBERS.into_iter().filter_map(number).collect();
    settings.extend(switches.map(|(flag, setting)| (flag, setting.to_owned())));
    settings.extend(VERBATIM.into_iter().filter_map(verbatim));
    if let Some(quota) = given("quota-backend-bytes").and_then(quota) {
        settings.push(("quota-backend-bytes", format!("quota={quota}")));
    }
    // etcd ignores a negative interval, and raises a short one.
    if let Some(Ok(ns)) = given("watch-progress-notify-interval").map(u64::try_from) {
        let setting = format!("watch-progress={}ns", ns.max(INTERVAL_NS_MIN));
        settings.push(("watch-progress-notify-interval", setting));
    }
    settings.extend(
        auto_compaction(flags)?
            .map(|kept| ("auto-compaction-retention", format!("auto-compaction={kept}"))),
    );
    if flags.is_true("compact-hash-check-enabled") {
        let interval_ns = flags.text("compact-hash-check-time");
        settings
            .push(("compact-hash-check-time", format!("compact-hash-check-time={interval_ns}ns")));
    }
    if flags.given("heartbeat-interval").or(flags.given("election-timeout")).is_some() {
        let heartbeat_ms =
            flags.nonzero("heartbeat-interval").ok_or("--heartbeat-interval must be >0")?;
        let election_ms = flags.nonzero("election-timeout").unwrap_or(0);
        if election_ms / 5 < heartbeat_ms {
            return Err(format!(
                "--election-timeout[{election_ms}ms] should be at least as 5 times as --heartbeat-interval[{heartbeat_ms}ms]"
            ));
        }
        settings.push(("heartbeat-interval", format!("tick={heartbeat_ms}ms")));
        settings
            .push(("election-timeout", format!("election={}", election_ms / heartbeat_ms.max(1))));
    }
    Ok(settings)
}

/// Returns the value of `quota` for `--quota-backend-bytes`, unless the flag asks for the default.
pub(super) fn quota(bytes: i64) -> Option<String> {
    match bytes {
        ..0 => Some("none".to_owned()),
        0 => None,
        1.. => Some(format!("{bytes}B")),
    }
}

fn auto_compaction(flags: &Flags) -> Result<Option<String>, String> {
    let mode = flags.text("auto-compaction-mode");
    let text = flags.text("auto-compaction-retention");
    retention(&mode, &text).map_err(|invalid| match invalid {
        Invalid::Retention => format!(
            "--auto-compaction-retention {text}: expected a number, or a duration in periodic mode"
        ),
        Invalid::Mode => format!("--auto-compaction-mode {mode}: expected periodic or revision"),
    })
}

/// The flag of automatic compaction that etcd rejects.
pub(super) enum Invalid {
    Mode,
    Retention,
}

/// Returns the value of `auto-compaction` for `--auto-compaction-mode` and `--auto-compaction-retention`. A period
/// beyond the longest run keeps everything, and so does an empty value.
pub(super) fn retention(mode: &str, text: &str) -> Result<Option<String>, Invalid> {
    if text.is_empty() {
        return Ok(None);
    }
    let period = |ns: u64| (ns <= TIME_MAX_NS).then(|| print_time(ns));
    match (mode, text.parse::<u64>(), duration_ns(text)) {
        (_, Ok(0), _) | (_, _, Some(0)) => Ok(None),
        ("revision", Ok(revisions), _) => Ok(Some(revisions.to_string())),
        ("periodic" | "", Ok(hours), _) => Ok(period(hours.saturating_mul(HOUR_NS))),
        ("periodic" | "", _, Some(ns @ 1..)) => Ok(period(ns.unsigned_abs())),
        ("periodic" | "revision" | "", ..) => Err(Invalid::Retention),
        _ => Err(Invalid::Mode),
    }
}
