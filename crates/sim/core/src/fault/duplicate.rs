//! The `duplicate` fault: delivers messages between servers twice.
//!
//! A plan duplicates only messages that Raft tolerates twice. That excludes a proposal forwarded to the leader, which
//! etcd would apply twice. A real stream never duplicates messages.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, HealOne, Kind, Survival, Twin, hold, select};
use crate::rule::{Effect, Kinds, MessageKind, Rule, Selector};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Duplicates a share of the selected messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Duplicate {
    /// The probability in parts per million. 0 clears the fault.
    pub ppm: u32,
    /// The affected messages.
    pub of: Selector,
}

pub(super) static KIND: Kind = Kind {
    name: "duplicate",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "duplicate",
        group: Group::Network,
        usage: "duplicate PERCENT [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…] · duplicate message=N",
        help: text!(
            "duplicates a percentage of messages between servers, or one by number; 0% turns it off. Unlike in \
             real etcd, a forwarded proposal can then be applied twice"
        ),
        example: "duplicate 10% kinds=append,vote",
        parse: |words, context| {
            select::refuse_on_connections("duplicate", words.column(), context)?;
            if words.peek().is_some_and(|word| word.starts_with("message=")) {
                return Ok(Action::Fault(Twin { message: hold::message(words)? }.into()));
            }
            let ppm = words.expect(text!("a percentage such as `5%`"))?.share()?;
            let of = select::selector(words, context)?;
            Ok(Action::Fault(Duplicate { ppm, of }.into()))
        },
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    let kinds = Kinds::of(&[
        MessageKind::Append,
        MessageKind::AppendResponse,
        MessageKind::Heartbeat,
        MessageKind::HeartbeatResponse,
        MessageKind::Vote,
        MessageKind::VoteResponse,
    ]);
    for (from_ns, until_ns) in plan.windows(3, 1_000..8_000) {
        let ppm = plan.one_of(&[20_000, 200_000, 1_000_000]);
        let of = Selector { links: plan.links(), kinds };
        plan.at(from_ns, Duplicate { ppm, of });
        plan.at(until_ns, HealOne::of("duplicate"));
    }
}

impl Duplicate {
    /// Returns the network rule for this fault.
    pub fn rule(self) -> Rule {
        Rule { effect: Effect::Duplicate(self.ppm), of: self.of }
    }
}

impl fmt::Display for Duplicate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rule().fmt(f)
    }
}
