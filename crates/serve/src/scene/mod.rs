//! Scenes: a classic failure, played against whatever program connects, and a report of what that did about it.
//!
//! A scene waits for its cue among the program's [`Deed`]s, such as a key put with a lease. Then it enters ordinary lines,
//! so the recording replays without it. All connections count as one program. The report states what the servers saw;
//! whether that is a bug, only the program's author knows.

mod deed;
mod play;
mod report;
mod script;
#[cfg(test)]
mod tests;

pub(crate) use deed::Deed;
pub(crate) use play::Play;

use play::Step;
use report::Seen;
use sim::World;

/// One scene.
#[derive(Debug)]
pub struct Scene {
    /// Its word.
    pub name: &'static str,
    /// Its servers, as the line `cluster` has them.
    pub cluster: &'static str,
    /// What the program must do for it to begin.
    pub cue: &'static str,
    /// Its steps, if this deed is the cue.
    script: fn(&Deed, &World) -> Option<Vec<Step>>,
    report: fn(&Seen<'_>) -> Vec<String>,
}

const ETCD: &str = "etcd";
const ZOOKEEPER: &str = "zookeeper";
const ENSEMBLE: &str = "zookeeper nodes=3";

/// All scenes.
pub static SCENES: &[Scene] = &[
    Scene {
        name: "paused-holder",
        cluster: ETCD,
        cue: "holds a key with a lease",
        script: script::silent_holder,
        report: report::lost_lease,
    },
    Scene {
        name: "lease-partition",
        cluster: ETCD,
        cue: "holds a key with a lease",
        script: script::lease_partition,
        report: report::lost_lease,
    },
    Scene {
        name: "compacted-watch",
        cluster: ETCD,
        cue: "watches a key or a range",
        script: script::compacted_watch,
        report: report::compacted_watch,
    },
    Scene {
        name: "unknown-outcome",
        cluster: ETCD,
        cue: "writes",
        script: script::lost_answer,
        report: report::lost_answer,
    },
    Scene {
        name: "silent-watch",
        cluster: ETCD,
        cue: "watches a key or a range",
        script: script::silent_watch,
        report: report::silent_watch,
    },
    Scene {
        name: "restored-backup",
        cluster: ETCD,
        cue: "writes",
        script: script::restored_backup,
        report: report::restored_backup,
    },
    Scene {
        name: "stale-read",
        cluster: ETCD,
        cue: "reads a key or a range",
        script: script::stale_read,
        report: report::stale_read,
    },
    Scene {
        name: "expired-session",
        cluster: ZOOKEEPER,
        cue: "holds an ephemeral node",
        script: script::silent_holder,
        report: report::lost_session,
    },
    Scene {
        name: "double-create",
        cluster: ZOOKEEPER,
        cue: "creates a sequential node",
        script: script::double_create,
        report: report::lost_answer,
    },
    Scene {
        name: "early-restart",
        cluster: ZOOKEEPER,
        cue: "holds an ephemeral node",
        script: script::early_restart,
        report: report::early_restart,
    },
    Scene {
        name: "single-watch",
        cluster: ZOOKEEPER,
        cue: "watches the children of a node, or data that is a line of text",
        script: script::single_watch,
        report: report::single_watch,
    },
    Scene {
        name: "moved-session",
        cluster: ENSEMBLE,
        cue: "holds an ephemeral node",
        script: script::moved_session,
        report: report::moved_session,
    },
];
