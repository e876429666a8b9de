//! The `kill` fault: ends a server process. The machine keeps running, so unsynced writes stay in the page cache.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, Kind, Restart, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Kills a server process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kill {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "kill",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "kill",
        group: Group::Machines,
        usage: "kill SERVER|leader|all",
        help: text!("kills a server like `kill -9`; unsynced writes stay in the page cache"),
        example: "kill n2",
        parse: |words, context| Ok(Action::Fault(Kill { target: words.target(context)? }.into())),
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(3, 100..2_500) {
        let target = Target::Node(node);
        plan.at(from_ns, Kill { target });
        plan.at(until_ns, Restart { target });
    }
}

impl fmt::Display for Kill {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "kill {}", self.target)
    }
}
