//! A server starts again from its disk; its machine gets power if it has none.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, RestartAlone, RestartExisting, Strike, Survival};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, Target};
use crate::world::World;

/// See the module's head.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restart {
    /// Which server.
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
            "starts a server again from its disk; a member of an etcd cluster also after `wipe`, as the member that it was (`existing`), or without the others (`force-new-cluster`); a removed member of an ensemble with its first list of servers (`existing`)"
        ),
        example: "restart n2",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let target = words.target(context)?;
    // An ensemble has no such flag.
    let may_be_alone = !context.engine.has_connections;
    let fault = if words.take_if("existing") {
        RestartExisting { target }.into()
    } else if may_be_alone && words.take_if("force-new-cluster") {
        RestartAlone { target }.into()
    } else {
        Restart { target }.into()
    };
    Ok(Action::Fault(fault))
}

impl Strike for Restart {
    fn strike(self, world: &mut World) {
        for node in world.targets(self.target) {
            world.start_soon(node);
        }
    }
}

impl fmt::Display for Restart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restart {}", self.target)
    }
}
