//! The `jump` fault: moves a server's clock forward or back.
//!
//! The fault affects the monotonic clock, as Go reads it; changing the wall clock has no effect on etcd. A forward jump
//! models a virtual machine that was suspended: leases whose TTL passed in the meantime expire immediately. A process
//! never sees time go backward. After a backward jump, a running server's clock stands still until it catches up, and
//! the next process sees the earlier time.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Draw, Kind, Survival};
use crate::base::{MILLISECOND_NS, print_time};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, Target};

/// A clock jump.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Jump {
    /// The affected machine.
    pub target: Target,
    /// The size of the jump.
    pub by_ns: u64,
    /// True for a backward jump.
    pub is_back: bool,
}

pub(super) static KIND: Kind = Kind {
    name: "jump",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "jump",
        group: Group::Machines,
        usage: "jump SERVER|leader|all +TIME|-TIME",
        help: text!("moves a clock forward or back"),
        example: "jump n2 +1.5s",
        parse,
    }),
    draw: Some(draw),
};

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let target = words.target(context)?;
    let word = words.expect(text!("`+` or `-` and a time, such as `+1.5s`"))?;
    let is_back = word.text.starts_with('-');
    let time = word.text.strip_prefix(['+', '-']);
    let time = time.ok_or_else(|| {
        word.problem(text!("problem" => "missing sign in"), text!("`+` or `-` and a time"))
    })?;
    let by_ns = word.part(time, 1).time()?;
    Ok(Action::Fault(Jump { target, by_ns, is_back }.into()))
}

fn draw(plan: &mut Draw) {
    for (from_ns, _) in plan.windows(3, 0..1) {
        let target = Target::Node(plan.node());
        let by_ns = MILLISECOND_NS * plan.one_of(&[10, 500, 3_000, 60_000]);
        let is_back = plan.one_of(&[false, true]);
        plan.at(from_ns, Jump { target, by_ns, is_back });
    }
}

impl fmt::Display for Jump {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.is_back { '-' } else { '+' };
        write!(f, "jump {} {sign}{}", self.target, print_time(self.by_ns))
    }
}
