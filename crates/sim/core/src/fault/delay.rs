//! The `delay` fault: delays messages between servers by a fixed, uniform or heavy-tailed amount.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, select};
use crate::base::Span;
use crate::rule::{Delay as Distribution, Effect, Rule, Selector};
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// Delays the selected messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delay {
    /// The extra latency. Zero clears the fault.
    pub delay: Distribution,
    /// The affected messages.
    pub of: Selector,
}

pub(super) static KIND: Kind = Kind {
    name: "delay",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "delay",
        group: Group::Network,
        usage: "delay TIME|TIME..TIME|tail:TIME [SERVER|SERVER->SERVER|SERVER<->SERVER] \
                [kinds=KIND,…]",
        help: text!(
            "delays messages between servers by a fixed time, a range or a heavy tail; 0s turns it off"
        ),
        example: "delay 200ms n3",
        parse: |words, context| {
            let delay = distribution(words)?;
            let of = select::selector(words, context)?;
            Ok(Action::Fault(Delay { delay, of }.into()))
        },
    }),
    draw: Some(draw),
};

/// Parses `TIME`, `TIME..TIME` or `tail:TIME`.
pub(super) fn distribution(words: &mut Words) -> Result<Distribution, Problem> {
    let word = words.expect(text!("a time such as `200ms`, `10ms..50ms` or `tail:20ms`"))?;
    if let Some(scale) = word.text.strip_prefix("tail:") {
        return word.part(scale, 5).time().map(Distribution::Tail);
    }
    let (low_ns, high_ns) =
        if word.text.contains("..") { word.time_span()? } else { (word.time()?, word.time()?) };
    Ok(Distribution::Uniform(Span { low_ns, high_ns }))
}

fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(4, 500..8_000) {
        let delay = plan.one_of(&[
            Distribution::fixed(Span::milliseconds(20, 20).low_ns),
            Distribution::Uniform(Span::milliseconds(0, 100)),
            Distribution::Uniform(Span::milliseconds(100, 1_000)),
            Distribution::Tail(Span::milliseconds(20, 20).low_ns),
            Distribution::Tail(Span::milliseconds(200, 200).low_ns),
        ]);
        let of = plan.messages();
        plan.at(from_ns, Delay { delay, of });
        plan.at(until_ns, HealOne::of("delay"));
    }
}

impl Delay {
    /// Returns the network rule for this fault.
    pub fn rule(self) -> Rule {
        Rule { effect: Effect::Delay(self.delay), of: self.of }
    }
}

impl fmt::Display for Delay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rule().fmt(f)
    }
}
