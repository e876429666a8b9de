//! The `isolate` fault: disconnects one server from all other servers.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Isolates one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Isolate {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "isolate",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "isolate",
        group: Group::Network,
        usage: "isolate SERVER|leader · isolate client NAME|N|all [from SERVER]",
        help: text!("cuts one server off from the others, or a client from the servers"),
        example: "isolate leader",
        parse: |words, context| {
            if words.take_if("client") {
                return super::isolate_client::parse(words, context, false);
            }
            Ok(Action::Fault(Isolate { target: words.one_target(context)? }.into()))
        },
    }),
    draw: Some(draw),
};

/// Usually isolates the leader.
fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(4, 300..6_000) {
        let node = Target::Node(plan.node());
        let target = plan.one_of(&[Target::Leader, Target::Leader, node]);
        plan.at(from_ns, Isolate { target });
        plan.at(until_ns, HealOne::of("isolate"));
    }
}

impl fmt::Display for Isolate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "isolate {}", self.target)
    }
}
