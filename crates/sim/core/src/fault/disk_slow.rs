//! The `disk slow` fault: delays every fsync.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::delay::distribution;
use super::{Draw, Kind, Survival};
use crate::base::Span;
use crate::rule::Delay as Distribution;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Delays a disk's fsyncs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskSlow {
    /// The affected machine.
    pub target: Target,
    /// The extra time per fsync. Zero clears the fault.
    pub delay: Distribution,
}

pub(super) static KIND: Kind = Kind {
    name: "disk slow",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "disk slow",
        group: Group::Disks,
        usage: "disk slow SERVER|leader|all TIME|TIME..TIME|tail:TIME",
        help: text!("delays every fsync by a fixed time, a range or a heavy tail; 0s turns it off"),
        example: "disk slow n2 200ms",
        parse: |words, context| {
            let target = words.target(context)?;
            let delay = distribution(words)?;
            Ok(Action::Fault(DiskSlow { target, delay }.into()))
        },
    }),
    draw: Some(draw),
};

fn draw(plan: &mut Draw) {
    for (from_ns, until_ns) in plan.windows(3, 500..8_000) {
        let node = Target::Node(plan.node());
        let target = plan.one_of(&[Target::Leader, Target::All, node, node]);
        let delay = plan.one_of(&[
            Distribution::Uniform(Span::milliseconds(5, 50)),
            Distribution::Tail(Span::milliseconds(20, 20).low_ns),
            Distribution::Uniform(Span::milliseconds(200, 1_500)),
        ]);
        plan.at(from_ns, DiskSlow { target, delay });
        plan.at(until_ns, DiskSlow { target: Target::All, delay: Distribution::fixed(0) });
    }
}

impl fmt::Display for DiskSlow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "disk slow {} {}", self.target, self.delay)
    }
}
