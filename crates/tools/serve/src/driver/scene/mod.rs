//! Scenes are failure scripts. A scene injects a well-known failure into any connected client and reports how the
//! client reacted.
//!
//! Most scenes wait for a trigger among the client's actions ([`ClientAction`](action::ClientAction)), such as a put
//! with a lease. A scene then runs ordinary scenario commands, so the recording replays without the scene. All
//! connections count as one client. The report states what the servers observed, and its [`Verdict`] is `Handled` only
//! if they observed a correct reaction.

mod action;
mod hits;
mod holdings;
mod recovery;
mod report;
mod run;
mod script;
mod sequence;
mod servers;
mod spec;
mod steps;
#[cfg(test)]
mod tests;
mod verdict;

pub use hits::{FaultTime, HitOutcome, HitRequest, Hits};
pub(crate) use sequence::{SceneCommand, Scenes};
pub use spec::{SceneError, SceneSpec};
pub use verdict::{SceneReport, SceneResult, Verdict};

use report::{Findings, Observations};
use script::Cue;
use sim::World;
use sim::scenario::SECOND_NS;
use steps::Step;

/// The time that a client gets to react after a fault.
const REACTION_NS: u64 = 5 * SECOND_NS;

/// A failure script and its report.
#[derive(Debug)]
pub struct Scene {
    /// The name that `--scene` accepts.
    pub name: &'static str,
    servers: Servers,
    play: Play,
}

/// How a scene starts, and how its client is judged.
#[derive(Clone, Copy, Debug)]
enum Play {
    /// A client action starts the scene.
    Triggered {
        /// That action, phrased to follow "a client".
        trigger: &'static str,
        /// Returns the scene's steps if the action is its trigger.
        script: fn(Cue<'_>) -> Option<Vec<Step>>,
        report: fn(&Observations<'_>) -> Findings,
    },
    /// The scene starts after its delay and can repeat. [`recovery`] judges the client.
    Timed {
        /// The state of the cluster that the script requires, phrased to follow "until".
        needs: &'static str,
        /// The name of one fault in the report.
        noun: &'static str,
        /// The default duration of the fault.
        for_ns: u64,
        /// Returns the steps for a fault of the given duration, if it is possible now.
        script: fn(&World, u64) -> Option<Vec<Step>>,
    },
}

/// The clusters that a scene can run on.
#[derive(Debug)]
struct Servers {
    /// `None` allows both engines.
    engine: Option<&'static str>,
    /// The lowest number of servers for each engine.
    etcd: u32,
    zookeeper: u32,
    /// Why fewer servers are not enough.
    reason: &'static str,
}

impl Servers {
    fn least(&self, engine: &str) -> u32 {
        if engine == "etcd" { self.etcd } else { self.zookeeper }
    }
}

const ANY: Servers =
    Servers { engine: None, etcd: 1, zookeeper: 1, reason: "a client needs a server" };
const QUORUM: Servers =
    Servers { etcd: 3, zookeeper: 3, reason: "a quorum must remain without one server", ..ANY };
/// A ZooKeeper leader cannot transfer its leadership, so the other servers must form a quorum.
const SUCCESSOR: Servers =
    Servers { etcd: 2, reason: "another server must become the leader", ..QUORUM };
const ETCD: Servers = Servers { engine: Some("etcd"), ..ANY };
const ETCD_QUORUM: Servers = Servers { engine: Some("etcd"), ..QUORUM };
const ZOOKEEPER: Servers = Servers { engine: Some("zookeeper"), ..ANY };
const ENSEMBLE: Servers = Servers { engine: Some("zookeeper"), ..QUORUM };

/// Every scene that `--scene` accepts.
pub static SCENES: &[Scene] = &[
    Scene {
        name: "paused-holder",
        servers: ETCD,
        play: Play::Triggered {
            trigger: "holds a key with a lease",
            script: script::silent_holder,
            report: report::lost_lease,
        },
    },
    Scene {
        name: "lease-partition",
        servers: ETCD_QUORUM,
        play: Play::Triggered {
            trigger: "holds a key with a lease",
            script: script::lease_partition,
            report: report::lost_lease,
        },
    },
    Scene {
        name: "compacted-watch",
        servers: ETCD,
        play: Play::Triggered {
            trigger: "watches a key or a range",
            script: script::compacted_watch,
            report: report::compacted_watch,
        },
    },
    Scene {
        name: "unknown-outcome",
        servers: ETCD,
        play: Play::Triggered {
            trigger: "writes",
            script: script::lost_answer,
            report: report::lost_answer,
        },
    },
    Scene {
        name: "silent-watch",
        servers: ETCD_QUORUM,
        play: Play::Triggered {
            trigger: "watches a key or a range",
            script: script::silent_watch,
            report: report::silent_watch,
        },
    },
    Scene {
        name: "restored-backup",
        servers: ETCD_QUORUM,
        play: Play::Triggered {
            trigger: "writes",
            script: script::restored_backup,
            report: report::restored_backup,
        },
    },
    Scene {
        name: "stale-read",
        servers: ETCD_QUORUM,
        play: Play::Triggered {
            trigger: "reads a key or a range",
            script: script::stale_read,
            report: report::stale_read,
        },
    },
    Scene {
        name: "expired-session",
        servers: ZOOKEEPER,
        play: Play::Triggered {
            trigger: "holds an ephemeral node",
            script: script::silent_holder,
            report: report::lost_session,
        },
    },
    Scene {
        name: "double-create",
        servers: ZOOKEEPER,
        play: Play::Triggered {
            trigger: "creates a sequential node",
            script: script::double_create,
            report: report::lost_answer,
        },
    },
    Scene {
        name: "early-restart",
        servers: ZOOKEEPER,
        play: Play::Triggered {
            trigger: "holds an ephemeral node",
            script: script::early_restart,
            report: report::early_restart,
        },
    },
    Scene {
        name: "single-watch",
        servers: ZOOKEEPER,
        play: Play::Triggered {
            trigger: "sets a one-time watch on the children of a node, or on data that is a line of text",
            script: script::single_watch,
            report: report::single_watch,
        },
    },
    Scene {
        name: "moved-session",
        servers: ENSEMBLE,
        play: Play::Triggered {
            trigger: "holds an ephemeral node",
            script: script::moved_session,
            report: report::moved_session,
        },
    },
    Scene {
        name: "leader-change",
        servers: SUCCESSOR,
        play: Play::Timed {
            needs: "there is a leader and a server that can take over",
            noun: "leader change",
            for_ns: SECOND_NS,
            script: script::leader_change,
        },
    },
    Scene {
        name: "stall",
        servers: ANY,
        play: Play::Timed {
            needs: "a server is running",
            noun: "stall",
            for_ns: 3 * SECOND_NS,
            script: script::stall,
        },
    },
];
