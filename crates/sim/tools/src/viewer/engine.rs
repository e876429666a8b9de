//! The table of what each engine contributes to the views.

use sim::base::Node;
use sim::check::Checks;
use sim::engine::{Session, Settings};
use sim::machine::Machine;
use sim::scenario::ClusterSpec;
use sim::view::{Inside, NodeView, Query, Stage};

use super::readers::Readers;
use super::{etcd, logs, snapshot_file, zookeeper};

/// An engine's functions that build views.
pub(super) struct Views {
    /// Adds the details that a server's status does not contain to its summary, at a virtual time.
    pub(super) refine_summary: fn(&ClusterSpec, u64, &Machine, &mut NodeView),
    /// Builds a server's panel data.
    pub(super) inside: fn(&mut Caches, &ClusterState<'_>, &Machine, &Query) -> Inside,
    /// Describes where a server keeps its data.
    pub(super) storage: Readers,
    /// The stages of a startup.
    pub(super) stages: &'static [Stage],
    /// Describes what the servers have of the log.
    pub(super) logs: logs::Reader,
}

impl Views {
    pub(super) fn of(spec: &ClusterSpec) -> &'static Views {
        match spec.engine {
            Settings::Etcd(_) => &etcd::VIEWS,
            Settings::Zookeeper(_) => &zookeeper::VIEWS,
        }
    }
}

/// The data that views cache between frames.
#[derive(Clone, Debug, Default)]
pub(crate) struct Caches {
    pub(crate) etcd: etcd::Cache,
    pub(crate) zookeeper: zookeeper::Cache,
    pub(super) snapshot_file: snapshot_file::Cache,
}

/// What an engine may read about the whole cluster when it builds a server's view.
pub(crate) struct ClusterState<'a> {
    pub(crate) now_ns: u64,
    pub(crate) machines: &'a [Machine],
    /// The groups of connected servers.
    pub(crate) groups: &'a [Vec<Node>],
    pub(crate) checks: &'a Checks,
    /// The sessions of the console's clients, which outlive the servers that know their owners.
    pub(crate) sessions: &'a [&'a Session],
}
