//! The `pause` fault: suspends a process, like SIGSTOP. Its input is queued, including at most one clock tick.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, Kind, Resume, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Pauses a server process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "pause",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "pause",
        group: Group::Machines,
        usage: "pause SERVER|leader|all",
        help: text!("pauses a server; its input is queued until `resume`"),
        example: "pause leader",
        parse: |words, context| Ok(Action::Fault(Pause { target: words.target(context)? }.into())),
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(4, 100..6_000) {
        let target = Target::Node(node);
        plan.at(from_ns, Pause { target });
        plan.at(until_ns, Resume { target });
    }
    for (from_ns, until_ns) in plan.blackouts(1, 100..4_000) {
        plan.at(from_ns, Pause { target: Target::Leader });
        plan.at(until_ns, Resume { target: Target::All });
    }
}

impl fmt::Display for Pause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "pause {}", self.target)
    }
}
