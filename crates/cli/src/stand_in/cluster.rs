//! Turns flags and variables into the simulated cluster.
//!
//! Each flag becomes a setting on the scenario's `cluster` line, so a recording has it too. A flag overrides the same
//! setting in `QUORARIUM_SCENARIO`.

use etcd::release::Version;
use sim::engine::Settings;
use sim::scenario::Scenario;

use super::flags::Flags;
use super::variables::Variables;
use crate::scenario_file::read_scenario;

/// A single server has only the real network in front of it.
const DEFAULT_CLUSTER: &str = "cluster etcd nodes=1 latency=0s";
/// The latency between servers that share one machine.
const LATENCY: &str = "latency=100us..300us";

/// Adds the flags' settings. Call it after [`set_release`], because the release decides their defaults and limits.
pub(super) fn apply_flags(scenario: &mut Scenario, flags: &Flags) -> Result<(), String> {
    let mut cluster = sim::engine::etcd::with_flags(&scenario.cluster, flags)?;
    // The simulated disk is in memory, so these flags apply only to the files in the data directory.
    if let (Settings::Etcd(new), Settings::Etcd(old)) =
        (&mut cluster.engine, &scenario.cluster.engine)
    {
        (new.max_wals, new.max_snapshots) = (old.max_wals, old.max_snapshots);
    }
    scenario.cluster = cluster;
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
    scenario.cluster.choose_release();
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
            if nodes > 1 {
                set(&mut scenario, LATENCY)?;
            }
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

fn set(scenario: &mut Scenario, setting: &str) -> Result<(), String> {
    scenario.cluster = scenario.cluster.with(setting)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stand_in::flags::tests::parse;

    fn line(flags: &str) -> Result<String, String> {
        let mut scenario = base(&Variables::default())?;
        set_release(&mut scenario, Version::CURRENT)?;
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
            ("--quota-backend-bytes=-1", "quota=none"),
            ("--quota-backend-bytes=53248", "quota=52KiB"),
            ("--quota-backend-bytes=17179869184", "quota=16384MiB"),
            ("--watch-progress-notify-interval=1ms", "watch-progress=100ms"),
            (
                "--max-txn-ops=1024 --max-request-bytes=10485760",
                "max-txn-ops=1024 max-request-bytes=10MiB",
            ),
            (
                "--auth-token-ttl=1 --strict-reconfig-check=false",
                "auth-token-ttl=1s strict-reconfig-check=false",
            ),
        ] {
            let line = line(flags).unwrap();
            assert!(line.contains(&format!(" {setting}")), "{line}");
        }
        assert_eq!(line("--quota-backend-bytes 0 --auto-compaction-retention 0"), line(""));
        assert_eq!(line("--auto-compaction-retention 1000"), line(""));
        for mode in ["", "periodic", "revision"] {
            assert_eq!(
                line(&format!("--auto-compaction-mode={mode} --auto-compaction-retention=")),
                line("")
            );
        }
    }

    #[test]
    fn a_value_that_cannot_be_simulated_names_its_flag() {
        for flags in [
            "--max-request-bytes 2000000000",
            "--max-txn-ops -1",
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
