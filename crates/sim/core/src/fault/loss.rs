//! The `loss` fault: drops a percentage of messages between servers.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, select};
use crate::rule::{Effect, Rule, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Drops a share of the selected messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    /// The probability in parts per million. 0 clears the fault.
    pub ppm: u32,
    /// The affected messages.
    pub of: Selector,
}

pub(super) static KIND: Kind = Kind {
    name: "loss",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "loss",
        group: Group::Network,
        usage: "loss PERCENT [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…]",
        help: text!("drops a percentage of messages between servers; 0% turns it off"),
        example: "loss 5%",
        parse: |words, context| {
            let ppm = words.expect(text!("a percentage such as `5%`"))?.share()?;
            let of = select::selector(words, context)?;
            Ok(Action::Fault(Loss { ppm, of }.into()))
        },
    }),
    draw: Some(draw),
};

/// Usually drops a few percent of messages, and sometimes nearly all.
fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(4, 500..8_000) {
        let ppm = plan.one_of(&[10_000, 50_000, 200_000, 500_000, 900_000]);
        let of = plan.messages();
        plan.at(from_ns, Loss { ppm, of });
        plan.at(until_ns, HealOne::of("loss"));
    }
}

impl Loss {
    /// Returns the network rule for this fault.
    pub fn rule(self) -> Rule {
        Rule { effect: Effect::Loss(self.ppm), of: self.of }
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rule().fmt(f)
    }
}
