//! The `restart` command: starts a server from its disk, and powers on its machine if needed.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, RestartAlone, RestartExisting, Survival};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, Target};

/// Restarts a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restart {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "restart",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "restart",
        group: Group::Machines,
        usage: "restart SERVER|all [existing|force-new-cluster]",
        help: text!(
            "restarts a server from its disk. etcd: `existing` rejoins as the same member after `wipe`; \
             `force-new-cluster` drops the other members. ZooKeeper: `existing` starts a removed member with its \
             initial server list"
        ),
        example: "restart n2",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let target = words.target(context)?;
    // An ensemble has no such flag.
    let has_force_new_cluster = !context.engine.has_connections;
    let fault = if words.take_if("existing") {
        RestartExisting { target }.into()
    } else if has_force_new_cluster && words.take_if("force-new-cluster") {
        RestartAlone { target }.into()
    } else {
        Restart { target }.into()
    };
    Ok(Action::Fault(fault))
}

impl fmt::Display for Restart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restart {}", self.target)
    }
}
