//! Turns flags and variables into the simulated cluster.
//!
//! Each flag becomes a setting on the scenario's `cluster` line, so a recording has it too. A flag overrides the same
//! setting in `QUORARIUM_SCENARIO`.

use etcd::release::Version;
use sim::engine::Settings;
use sim::scenario::Scenario;

use super::flags::{Flags, duration_ns};
use super::variables::Variables;
use crate::scenario_file::read_scenario;

/// Servers that share one machine.
const DEFAULT_CLUSTER: &str = "cluster etcd nodes=1 latency=100us..300us";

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

/// Adds the flags' settings. Call it after [`set_release`], because the release decides their defaults and limits.
pub(super) fn apply_flags(scenario: &mut Scenario, flags: &Flags) -> Result<(), String> {
    for (flag, setting) in settings(flags)? {
        set(scenario, &setting).map_err(|error| format!("--{flag}: {error}"))?;
    }
    Ok(())
}

/// Returns the scenario that the variables ask for, without its release.
pub(super) fn base(variables: &Variables) -> Result<Scenario, String> {
    let mut scenario = match &variables.scenario {
        Some(path) => {
            read_scenario(path).map_err(|error| format!("QUORARIUM_SCENARIO: {error}"))?
        }
        None => Scenario::parse(DEFAULT_CLUSTER).expect("the line is valid"),
    };
    if !matches!(scenario.cluster.engine, Settings::Etcd(_)) {
        return Err("QUORARIUM_SCENARIO: expected `cluster etcd`".to_owned());
    }
    let for_scene = (variables.scene.is_some() && variables.scenario.is_none()).then_some(3);
    match (variables.nodes.or(for_scene), &variables.scenario) {
        (Some(nodes), Some(_)) if nodes != scenario.cluster.nodes => {
            return Err(format!(
                "QUORARIUM_NODES={nodes} conflicts with QUORARIUM_SCENARIO, which has {} servers",
                scenario.cluster.nodes
            ));
        }
        (Some(nodes), None) => {
            set(&mut scenario, &format!("nodes={nodes}"))
                .map_err(|error| format!("QUORARIUM_NODES: {error}"))?;
        }
        _ => {}
    }
    Ok(scenario)
}

/// Returns the release that the user chose. A scenario file means the same here as in `quorarium run`, also in its
/// release.
pub(super) fn named_release(scenario: &Scenario, variables: &Variables) -> Option<Version> {
    variables.version.or(variables.scenario.as_ref().and(release(scenario)))
}

pub(super) fn set_release(scenario: &mut Scenario, version: Version) -> Result<(), String> {
    if release(scenario) == Some(version) {
        Ok(())
    } else {
        set(scenario, &format!("version={version}"))
    }
}

fn release(scenario: &Scenario) -> Option<Version> {
    let Settings::Etcd(settings) = &scenario.cluster.engine else { return None };
    Some(settings.version)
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

/// Replaces one `KEY=VALUE` on the `cluster` line.
fn set(scenario: &mut Scenario, setting: &str) -> Result<(), String> {
    let key = |word: &str| word.split('=').next().map(str::to_owned);
    let line = scenario.cluster.to_string();
    let others: Vec<&str> = line.split(' ').filter(|word| key(word) != key(setting)).collect();
    let parsed = Scenario::parse(&format!("{} {setting}", others.join(" ")));
    let mut cluster =
        parsed.map_err(|error| format!("{}; expected {}", error.problem, error.expected))?.cluster;
    cluster.logs = std::mem::take(&mut scenario.cluster.logs);
    scenario.cluster = cluster;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stand_in::flags::tests::parse;

    fn line(flags: &str) -> Result<String, String> {
        let mut scenario = base(&Variables::default())?;
        set_release(&mut scenario, Version::NEWEST)?;
        apply_flags(&mut scenario, &parse(flags).unwrap())?;
        Ok(scenario.cluster.to_string())
    }

    #[test]
    fn flags_become_settings() {
        for (flags, setting) in [
            ("--snapshot-count 500", "snapshot-count=500"),
            ("--quota-backend-bytes=8589934592", "quota=8192MiB"),
            ("--heartbeat-interval 50 --election-timeout 1000", "tick=50ms election=20"),
            ("--auto-compaction-retention=1", "auto-compaction=3600s"),
            ("--auto-compaction-retention=90s", "auto-compaction=90s"),
            ("--auto-compaction-mode=revision --auto-compaction-retention=7", "auto-compaction=7"),
            ("--experimental-watch-progress-notify-interval=5s", "watch-progress=5s"),
            ("--experimental-compact-hash-check-enabled", "compact-hash-check-time=60s"),
            ("", "version=3.6."),
            ("--pre-vote=false", "pre-vote=false"),
            ("--unsafe-no-fsync", "sync=1us"),
        ] {
            let line = line(flags).unwrap();
            assert!(line.contains(&format!(" {setting}")), "{line}");
        }
        assert_eq!(line("--quota-backend-bytes 0 --auto-compaction-retention 0"), line(""));
    }

    #[test]
    fn a_value_that_cannot_be_simulated_names_its_flag() {
        for flags in [
            "--quota-backend-bytes -1",
            "--election-timeout 200",
            "--heartbeat-interval 0",
            "--auto-compaction-retention x",
            "--snapshot-count -5",
        ] {
            assert!(
                line(flags).unwrap_err().starts_with(flags.split(' ').next().unwrap()),
                "{flags}"
            );
        }
    }
}
