//! What the page knows of an engine before any picture of its servers: a row for each.
//!
//! Its texts are in `words`, in a table with the same rows. What a picture has of its servers alone is in [`inside`],
//! what people type in a shell in front of a command in [`shell`], and how files of a log are named in [`files`].

pub(crate) mod files;
pub(crate) mod inside;
pub(crate) mod shell;

use super::inspected::Panel;

/// An engine.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Engine {
    /// Name in scenarios.
    pub(crate) name: &'static str,
    /// Number of servers in a fresh session.
    pub(crate) fresh_servers: usize,
    /// Tabs of the server panel.
    pub(crate) inside: &'static [Panel],
    /// Tabs of a narrow screen: these and all other panels.
    pub(crate) panels: &'static [Panel],
    /// Folder of its log in a data directory.
    pub(crate) log_folder: &'static str,
    /// First and last field of a log record that hold the request, and the same for the entry around it.
    pub(crate) wrapped: [(&'static str, &'static str); 2],
    /// How its servers agree.
    pub(crate) consensus: Consensus,
    /// Whether a server writes before a visitor does.
    pub(crate) writes_by_itself: bool,
}

/// How the servers of a cluster agree on what is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consensus {
    /// They elect a leader for a term, which commits what a majority has.
    Raft,
    /// A server alone decides.
    Standalone,
}

/// All engines; the first one is that of a fresh session.
pub(crate) static ENGINES: [Engine; 2] = [
    Engine {
        name: "etcd",
        fresh_servers: 3,
        inside: &[Panel::Logs, Panel::Raft, Panel::Loop, Panel::Wal, Panel::Keys, Panel::Recovery],
        panels: &[
            Panel::Console,
            Panel::Logs,
            Panel::Raft,
            Panel::Loop,
            Panel::Wal,
            Panel::Keys,
            Panel::Recovery,
            Panel::Trail,
            Panel::Log,
        ],
        log_folder: "member/wal",
        wrapped: [("data.data", "data.data"), ("data", "data")],
        consensus: Consensus::Raft,
        writes_by_itself: false,
    },
    Engine {
        name: "zookeeper",
        fresh_servers: 1,
        inside: &[Panel::Raft, Panel::Wal, Panel::Keys, Panel::Sessions, Panel::Recovery],
        panels: &[
            Panel::Console,
            Panel::Raft,
            Panel::Wal,
            Panel::Keys,
            Panel::Sessions,
            Panel::Recovery,
            Panel::Trail,
            Panel::Log,
        ],
        log_folder: "version-2",
        wrapped: [("path", "data"), ("clientId", "treeDigest")],
        consensus: Consensus::Standalone,
        writes_by_itself: true,
    },
];

impl Engine {
    /// Finds an engine by its name in scenarios; the first one if there is none of that name.
    pub(crate) fn of(name: &str) -> &'static Engine {
        ENGINES.iter().find(|engine| engine.name == name).unwrap_or(&ENGINES[0])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_engine_of_the_simulator_has_a_row() {
        let known: Vec<&str> = sim::engine::ENGINES.iter().map(|engine| engine.name).collect();
        assert_eq!(ENGINES.iter().map(|engine| engine.name).collect::<Vec<_>>(), known);
    }
}
