//! The preset scenarios for new sessions, by name.
//!
//! They take snapshots far more often than real servers, so all purge their old files. A load would otherwise fill the
//! browser's storage within minutes. A preset has no comments, because every link would carry them.

/// The cluster of Welcome, and the default for a new cluster. Its servers are slow enough at ×1/10 to see every message
/// travel, and a load brings the first snapshot within half a minute.
pub const FIRST_VISIT: &str = "cluster etcd nodes=3 seed=42 tick=50ms latency=6ms..18ms sync=2ms..8ms \
    throughput=100MB/s segment=32KiB max-wals=2 max-snapshots=2 \
    version=3.6.18 snapshot-count=250 catch-up=50 auto-compaction=10000\n";

/// Defines an ensemble that is slow enough to see every packet at ×1/10, with the tick of the recorded real ensembles.
/// `commitLogCount` is scaled down, so that a follower that misses 100 writes needs a snapshot. The superuser, whose
/// password is `test`, lets `sim_tools::tasks` change the members.
macro_rules! ensemble {
    ($nodes:literal) => {
        concat!(
            "cluster zookeeper nodes=",
            $nodes,
            " seed=42 tickTime=500ms latency=6ms..18ms sync=2ms..8ms throughput=100MB/s snapCount=100",
            " autopurge.purgeInterval=1s",
            " commitLogCount=50 reconfigEnabled=true superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n",
        )
    };
}

/// Finds a preset.
pub fn welcome(name: &str) -> Option<&'static str> {
    match name {
        "etcd" => Some(FIRST_VISIT),
        "etcd-5" => Some(
            "cluster etcd nodes=5 seed=42 tick=50ms latency=6ms..18ms sync=2ms..8ms throughput=100MB/s \
            segment=32KiB max-wals=2 max-snapshots=2 \
            version=3.6.18 snapshot-count=250 catch-up=50 auto-compaction=10000\n",
        ),
        "zookeeper" => Some(
            "cluster zookeeper nodes=1 seed=42 tick=500ms latency=6ms..18ms sync=2ms..8ms throughput=100MB/s \
            snapCount=20 autopurge.purgeInterval=1s\n",
        ),
        "ensemble-3" => Some(ensemble!(3)),
        "ensemble-5" => Some(ensemble!(5)),
        "small-quota" => Some(
            "cluster etcd nodes=3 seed=42 tick=50ms latency=6ms..18ms sync=2ms..8ms throughput=100MB/s segment=128KiB \
            version=3.6.18 snapshot-count=250 catch-up=50 quota=128KiB\n",
        ),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_costs_time_in_every_preset() {
        for name in ["etcd", "etcd-5", "small-quota", "zookeeper", "ensemble-3", "ensemble-5"] {
            let cluster = sim::scenario::Scenario::parse(welcome(name).unwrap()).unwrap().cluster;
            assert!(cluster.to_string().contains(" throughput=100MB/s"), "{cluster}");
        }
    }

    #[test]
    fn presets_have_no_comments() {
        for name in ["etcd", "etcd-5", "small-quota", "zookeeper", "ensemble-3", "ensemble-5"] {
            assert!(!welcome(name).unwrap().contains('#'), "{name}");
        }
    }

    /// The simulator's tests play that file.
    #[test]
    fn the_first_visit_has_the_cluster_of_its_scenario_file() {
        let file = include_str!("../../../../www/scenarios/first-visit.scn");
        assert_eq!(file.lines().last(), FIRST_VISIT.lines().next());
    }

    #[test]
    fn every_preset_purges_its_old_files() {
        use sim::scenario::{SECOND_NS, Scenario};
        for name in ["etcd", "etcd-5", "zookeeper", "ensemble-3", "ensemble-5"] {
            let load = "2s load put key=/k{0..9} value=100B rate=500/s count=1500";
            let text = format!("{}{load}", welcome(name).unwrap());
            let mut world = sim::world::World::of_scenario(&Scenario::parse(&text).unwrap());
            // etcd purges every 30 seconds.
            while world.now_ns() < 35 * SECOND_NS {
                world.step();
            }
            let files = world.disks().map(|disk| disk.files().len()).max().unwrap();
            assert!(files <= 14, "a server of {name} has {files} files");
        }
    }

    #[test]
    fn presets_of_etcd_run_the_current_release() {
        for name in ["etcd", "etcd-5"] {
            let scenario = sim::scenario::Scenario::parse(welcome(name).unwrap()).unwrap();
            assert_eq!(
                scenario.cluster.engine.version(),
                Some(etcd::release::Version::CURRENT.to_string())
            );
        }
    }
}
