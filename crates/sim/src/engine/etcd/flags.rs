//! Turns etcd's flags into settings of the `cluster` line, for the stand-in and for a server that `start` starts.

use ::etcd::flags::table::{self, Effect};
use ::etcd::flags::{Flags, duration_ns};

use crate::scenario::ClusterSpec;

/// Flags whose number or duration is the value of a setting.
const NUMBERS: [(&str, &str, &str); 7] = [
    ("snapshot-count", "snapshot-count", ""),
    ("snapshot-catchup-entries", "catch-up", ""),
    ("compaction-batch-limit", "compaction-batch", ""),
    ("quota-backend-bytes", "quota", "B"),
    ("backend-batch-interval", "batch-interval", "ns"),
    ("corrupt-check-time", "corrupt-check-time", "ns"),
    ("watch-progress-notify-interval", "watch-progress", "ns"),
];

/// Flags that switch on a setting.
const SWITCHES: [(&str, &str); 3] = [
    ("initial-corrupt-check", "initial-corrupt-check=true"),
    ("enable-lease-checkpoint", "lease-checkpoint=5m"),
    ("unsafe-no-fsync", "sync=1us..1us"),
];

/// The flags that a simulated server applies, besides those above.
const OTHERS: &str = "name data-dir listen-client-urls advertise-client-urls listen-peer-urls initial-advertise-peer-urls
    initial-cluster initial-cluster-state initial-cluster-token force-new-cluster strict-reconfig-check pre-vote
    heartbeat-interval election-timeout auto-compaction-mode auto-compaction-retention compact-hash-check-enabled
    compact-hash-check-time max-snapshots max-wals";

/// Returns the cluster's settings with those that the flags ask for. An error names the flag.
pub fn with_flags(spec: &ClusterSpec, flags: &Flags) -> Result<ClusterSpec, String> {
    settings(flags)?.into_iter().try_fold(spec.clone(), |spec, (flag, setting)| {
        spec.with(&setting).map_err(|error| format!("--{flag}: {error}"))
    })
}

/// Whether a simulated server applies a flag. Only the whole cluster can do without fsyncs.
pub fn is_applied(name: &str) -> bool {
    let listed = NUMBERS.iter().map(|row| row.0).chain(SWITCHES.iter().map(|row| row.0));
    name != "unsafe-no-fsync" && listed.chain(OTHERS.split_whitespace()).any(|one| one == name)
}

/// Returns the given flags that a simulated server does not apply. Those that only affect TLS, logging or tuning come
/// with `true`: the cluster behaves the same without them.
pub fn unsimulated(flags: &Flags) -> Vec<(&'static str, bool)> {
    let is_harmless = |flag: &table::Flag| {
        // `Flags::for_release` replaces the gates with their switches.
        let is_refused = matches!(flag.effect, Effect::Refused(_)) || flag.name == "feature-gates";
        !is_refused || flag.name == "listen-metrics-urls"
    };
    let changed = table::flags().filter(|flag| flags.is_changed(*flag) && !is_applied(flag.name));
    changed.map(|flag| (flag.name, is_harmless(&flag))).collect()
}

/// Returns the settings that the flags ask for, each with the name of its flag.
fn settings(flags: &Flags) -> Result<Vec<(&'static str, String)>, String> {
    let number = |(flag, key, unit)| Some((flag, format!("{key}={}{unit}", flags.nonzero(flag)?)));
    let switches = SWITCHES.into_iter().filter(|(flag, _)| flags.is_true(flag));
    let mut settings: Vec<_> = NUMBERS.into_iter().filter_map(number).collect();
    settings.extend(switches.map(|(flag, setting)| (flag, setting.to_owned())));
    settings.extend(flags.given("pre-vote").map(|value| ("pre-vote", format!("pre-vote={value}"))));
    settings.extend(
        retention(flags)?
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

/// Returns the history that automatic compaction keeps, in the scenario language.
fn retention(flags: &Flags) -> Result<Option<String>, String> {
    let text = flags.text("auto-compaction-retention");
    match (flags.text("auto-compaction-mode").as_str(), text.parse::<u64>(), duration_ns(&text)) {
        (_, Ok(0), _) | (_, _, Some(0)) => Ok(None),
        ("revision", Ok(revisions), _) => Ok(Some(revisions.to_string())),
        ("periodic" | "", Ok(hours), _) => Ok(Some(format!("{hours}h"))),
        ("periodic" | "", _, Some(ns)) => Ok(Some(format!("{ns}ns"))),
        ("periodic" | "revision" | "", ..) => Err(format!(
            "--auto-compaction-retention {text}: expected a number, or a duration in periodic mode"
        )),
        (mode, ..) => Err(format!("--auto-compaction-mode {mode}: expected periodic or revision")),
    }
}
