//! The `reorder` fault: delays some messages so that later messages on their stream overtake them.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, select};
use crate::base::MILLISECOND_NS;
use crate::rule::{Effect, Rule, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Reorders a share of the selected messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reorder {
    /// The probability in parts per million. 0 clears the fault.
    pub ppm: u32,
    /// The maximum extra delay.
    pub by_ns: u64,
    /// The affected messages.
    pub of: Selector,
}

/// The default for `by`.
const BY_NS: u64 = 20 * MILLISECOND_NS;

pub(super) static KIND: Kind = Kind {
    name: "reorder",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "reorder",
        group: Group::Network,
        usage: "reorder PERCENT [by TIME] [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…]",
        help: text!(
            "reorders a percentage of messages by up to TIME (default 20ms); 0% turns it off"
        ),
        example: "reorder 10% by 50ms",
        parse: |words, context| {
            select::refuse_on_connections("reorder", words.column(), context)?;
            let ppm = words.expect(text!("a percentage such as `5%`"))?.share()?;
            let by_ns = if words.take_if("by") {
                words.expect(text!("expected" => "a time"))?.time()?
            } else {
                BY_NS
            };
            let of = select::selector(words, context)?;
            Ok(Action::Fault(Reorder { ppm, by_ns, of }.into()))
        },
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(3, 1_000..8_000) {
        let ppm = plan.one_of(&[20_000, 200_000, 700_000]);
        let by_ns = MILLISECOND_NS * plan.one_of(&[5, 50, 500]);
        let of = plan.messages();
        plan.at(from_ns, Reorder { ppm, by_ns, of });
        plan.at(until_ns, HealOne::of("reorder"));
    }
}

impl Reorder {
    /// Returns the network rule for this fault.
    pub fn rule(self) -> Rule {
        Rule { effect: Effect::Reorder { ppm: self.ppm, by_ns: self.by_ns }, of: self.of }
    }
}

impl fmt::Display for Reorder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rule().fmt(f)
    }
}
