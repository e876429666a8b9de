//! The `ring` fault: each server can reach only its nearest neighbors on a ring, so each has a different majority.
//!
//! The default order is by server number. With three servers, the first and the last are disconnected, because a ring
//! of three would be fully connected.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival};
use crate::base::Node;
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// A ring partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ring {
    /// The order around the ring. Empty means by server number.
    pub order: Vec<Node>,
}

pub(super) static KIND: Kind = Kind {
    name: "ring",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "ring",
        group: Group::Network,
        usage: "ring [SERVER…]",
        help: text!("partitions the network so that each server reaches a different majority"),
        example: "ring",
        parse,
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    if plan.members() < 3 {
        return;
    }
    for (from_ns, until_ns) in plan.windows(3, 1_000..6_000) {
        let order = plan.shuffled();
        plan.at(from_ns, Ring { order });
        plan.at(until_ns, HealOne::of("ring"));
    }
}

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let mut order = Vec::new();
    let column = words.column();
    while let Some(word) = words.take() {
        let node = word.node(context)?;
        if order.contains(&node) {
            return Err(
                word.problem(text!("problem" => "listed twice:"), text!("each server once"))
            );
        }
        order.push(node);
    }
    if order.len() == 1 {
        return Err(Problem::new(
            column,
            text!("a ring needs several servers"),
            text!("all members, or no argument"),
        ));
    }
    Ok(Action::Fault(Ring { order }.into()))
}

impl fmt::Display for Ring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ring")?;
        self.order.iter().try_for_each(|node| write!(f, " {node}"))
    }
}
