//! The `stop` command: a graceful shutdown. A leader transfers leadership, and the last batch is committed.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, Kind, Restart, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Stops a server gracefully.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stop {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "stop",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "stop",
        group: Group::Machines,
        usage: "stop SERVER|leader|all",
        help: text!("stops a server like `systemctl stop`; a leader transfers leadership first"),
        example: "stop leader",
        parse: |words, context| Ok(Action::Fault(Stop { target: words.target(context)? }.into())),
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(4, 200..3_000) {
        let target = Target::Node(node);
        plan.at(from_ns, Stop { target });
        plan.at(until_ns, Restart { target });
    }
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "stop {}", self.target)
    }
}
