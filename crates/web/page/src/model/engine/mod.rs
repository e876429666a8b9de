//! Static UI properties of each engine. An engine has two rows if it can run both standalone and replicated.
//!
//! `words` has a parallel table with the UI text. [`inside`] holds engine-specific frame data,
//! and [`files`] parses log file names.

pub(crate) mod files;
pub(crate) mod inside;

use super::inspected::Panel;

/// One row of the engine table.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Engine {
    /// Name in scenarios.
    pub(crate) name: &'static str,
    /// The panels available for a server.
    pub(crate) inside: &'static [Panel],
    /// The log's folder within a data directory.
    pub(crate) log_folder: &'static str,
    /// The settings that every custom cluster gets, each after a space.
    pub(crate) new_cluster: &'static str,
    /// Further settings of a custom cluster, which make its files small enough to watch.
    pub(crate) small_files: &'static str,
    /// The settings that give it the files of a real server instead.
    pub(crate) real_files: &'static str,
    /// The settings that *Change a setting* offers first.
    pub(crate) main_settings: [&'static str; 6],
    pub(crate) consensus: Consensus,
}

/// The replication protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consensus {
    /// The leader of a term commits entries that a majority has stored.
    Raft,
    /// A single server, without replication.
    Standalone,
    /// The leader starts an epoch, synchronizes its followers, and commits proposals that a quorum has stored.
    Zab,
}

/// All engines. New sessions use the first by default.
pub(crate) static ENGINES: [Engine; 3] = [
    Engine {
        name: "etcd",
        inside: &[
            Panel::Storage,
            Panel::Wal,
            Panel::Keys,
            Panel::Database,
            Panel::Snapshots,
            Panel::Raft,
            Panel::Loop,
        ],
        log_folder: "member/wal",
        new_cluster: " throughput=100MB/s",
        small_files: " segment=32KiB max-wals=2 max-snapshots=2",
        real_files: "",
        main_settings: ["nodes", "latency", "sync", "snapshot-count", "auto-compaction", "quota"],
        consensus: Consensus::Raft,
    },
    Engine {
        name: "zookeeper",
        inside: &[Panel::Storage, Panel::Wal, Panel::Keys, Panel::Database, Panel::Sessions],
        log_folder: "version-2",
        new_cluster: " throughput=100MB/s",
        small_files: "",
        real_files: " preAllocSize=64MiB",
        main_settings: [
            "latency",
            "sync",
            "snapCount",
            "preAllocSize",
            "autopurge.purgeInterval",
            "autopurge.snapRetainCount",
        ],
        consensus: Consensus::Standalone,
    },
    Engine {
        name: "zookeeper",
        inside: &[
            Panel::Storage,
            Panel::Ensemble,
            Panel::Wal,
            Panel::Keys,
            Panel::Database,
            Panel::Sessions,
            Panel::Leader,
        ],
        log_folder: "version-2",
        new_cluster: " throughput=100MB/s",
        small_files: "",
        real_files: " preAllocSize=64MiB",
        main_settings: [
            "nodes",
            "latency",
            "sync",
            "tickTime",
            "snapCount",
            "autopurge.purgeInterval",
        ],
        consensus: Consensus::Zab,
    },
];

/// A preset cluster for a new session.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Welcome {
    /// The preset's name in the worker.
    pub(crate) name: &'static str,
    pub(crate) engine: &'static Engine,
    pub(crate) servers: usize,
}

/// The preset whose quota a button can fill.
pub(crate) const SMALL_QUOTA: &str = "small-quota";

/// The presets in the cluster menu.
pub(crate) static WELCOMES: [Welcome; 6] = [
    Welcome { name: "etcd", engine: &ENGINES[0], servers: 3 },
    Welcome { name: "etcd-5", engine: &ENGINES[0], servers: 5 },
    Welcome { name: SMALL_QUOTA, engine: &ENGINES[0], servers: 3 },
    Welcome { name: "zookeeper", engine: &ENGINES[1], servers: 1 },
    Welcome { name: "ensemble-3", engine: &ENGINES[2], servers: 3 },
    Welcome { name: "ensemble-5", engine: &ENGINES[2], servers: 5 },
];

impl Engine {
    /// Finds an engine by its scenario name. Falls back to the first engine.
    pub(crate) fn of(name: &str, is_ensemble: bool) -> &'static Engine {
        let is_it = |engine: &&Engine| engine.name == name && engine.is_ensemble() == is_ensemble;
        ENGINES.iter().find(is_it).unwrap_or(&ENGINES[0])
    }

    /// Finds a panel by its name in a link or a story.
    pub(crate) fn panel_named(&self, id: &str) -> Option<Panel> {
        let found = self.inside.iter().copied().find(|panel| panel.id() == id);
        found.or(match id {
            // Without a Raft log, the log files have the entries.
            "raft" => Some(Panel::Wal),
            // Earlier releases had a list of a startup's steps, which Storage now shows as stages.
            "recovery" => Some(Panel::Storage),
            _ => None,
        })
    }

    /// Returns the box of the snapshot files. They take the place of a database that the engine does not have.
    pub(crate) fn snapshots(&self) -> Panel {
        if self.inside.contains(&Panel::Snapshots) { Panel::Snapshots } else { Panel::Database }
    }

    /// Returns whether its servers are an ensemble.
    pub(crate) fn is_ensemble(&self) -> bool {
        self.consensus == Consensus::Zab
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_engine_of_the_simulator_has_a_row() {
        let known: Vec<&str> = sim::engine::ENGINES.iter().map(|engine| engine.name).collect();
        let mut rows: Vec<&str> = ENGINES.iter().map(|engine| engine.name).collect();
        rows.dedup();
        assert_eq!(rows, known);
    }

    #[test]
    fn the_main_settings_are_settings_of_their_engine() {
        for row in &ENGINES {
            let engine = sim::engine::ENGINES.iter().find(|engine| engine.name == row.name);
            let keys = engine.expect("the simulator has it").keys;
            assert!(row.main_settings.iter().all(|key| keys.contains(key)), "{row:?}");
        }
    }

    #[test]
    fn every_cluster_that_is_offered_is_what_the_worker_begins_with() {
        for Welcome { name, engine, servers } in &WELCOMES {
            let text = web_worker::welcome::welcome(name).expect("the worker knows it");
            let world = sim::World::of_scenario(&sim::Scenario::parse(text).expect("a scenario"));
            let found = Engine::of(world.spec().engine.engine().name, world.has_connections());
            assert_eq!((found, world.machines().len()), (*engine, *servers), "{name}");
        }
    }
}
