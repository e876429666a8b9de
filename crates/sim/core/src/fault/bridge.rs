//! The `bridge` fault: splits the cluster into two halves that share one server.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival};
use crate::base::Node;
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// A bridge partition. The other servers are split in half by server number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bridge {
    /// The server that can reach both halves.
    pub node: Node,
}

pub(super) static KIND: Kind = Kind {
    name: "bridge",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "bridge",
        group: Group::Network,
        usage: "bridge SERVER",
        help: text!("splits the cluster into two halves that share one server"),
        example: "bridge n2",
        parse: |words, context| Ok(Action::Fault(Bridge { node: words.node(context)? }.into())),
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    if plan.members() < 3 {
        return;
    }
    for (from_ns, until_ns) in plan.windows(8, 1_000..3_500) {
        let node = plan.node();
        plan.at(from_ns, Bridge { node });
        plan.at(until_ns, HealOne::of("bridge"));
    }
}

impl fmt::Display for Bridge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "bridge {}", self.node)
    }
}
