//! The `clog` fault: queues messages between servers, and delivers them in order after `unclog`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, select};
use crate::rule::{Effect, Rule, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Queues the selected messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clog {
    /// The affected messages.
    pub of: Selector,
}

pub(super) static KIND: Kind = Kind {
    name: "clog",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "clog",
        group: Group::Network,
        usage: "clog [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…]",
        help: text!("queues messages between servers until `unclog`; none is lost"),
        example: "clog n1->n2",
        parse: |words, context| {
            let of = select::selector(words, context)?;
            Ok(Action::Fault(Clog { of }.into()))
        },
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(4, 200..4_000) {
        let of = plan.messages();
        plan.at(from_ns, Clog { of });
        plan.at(until_ns, HealOne::of("clog"));
    }
}

impl Clog {
    /// Returns the network rule for this fault.
    pub fn rule(self) -> Rule {
        Rule { effect: Effect::Clog, of: self.of }
    }
}

impl fmt::Display for Clog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rule().fmt(f)
    }
}
