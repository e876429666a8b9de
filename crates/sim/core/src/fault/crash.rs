//! The `crash` fault: cuts a machine's power. Some or all unsynced data is lost.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::crash_during::CrashDuring;
use super::{Draw, Kind, Restart, Survival};
use crate::machine::Survivors;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, Target};

impl Survivors {
    const WORDS: [(Survivors, &'static str); 4] = [
        (Survivors::Torn, "torn"),
        (Survivors::Reordered, "reordered"),
        (Survivors::Nameless, "nameless"),
        (Survivors::Everything, "flushed"),
    ];

    /// Consumes the next word if it names a crash mode.
    pub(super) fn take(words: &mut Words) -> Result<Option<Survivors>, Problem> {
        if !words.take_if("keep") {
            let found = Self::WORDS.iter().find(|(_, word)| words.take_if(word));
            return Ok(found.map(|(survivors, _)| *survivors));
        }
        let list = words.expect(text!("numbers of unsynced writes, such as `1,3`"))?;
        let bits = list.text.split(',').try_fold(0, |bits, number| {
            let number = list.part(number, 0).number_in(
                1,
                u32::BITS.into(),
                text!("expected" => "a number"),
            )?;
            Ok(bits | 1 << (number - 1))
        });
        bits.map(|bits| Some(Survivors::Only(bits)))
    }

    /// Like `take`, unless the command already has a mode.
    pub(super) fn or_take(
        given: Option<Survivors>,
        words: &mut Words,
    ) -> Result<Survivors, Problem> {
        given.map_or_else(|| Survivors::take(words).map(Option::unwrap_or_default), Ok)
    }
}

/// Prints the mode with a leading space, or nothing for the default.
impl fmt::Display for Survivors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Survivors::Only(bits) = self {
            let kept =
                (0..u32::BITS).filter(|bit| bits >> bit & 1 == 1).map(|bit| (bit + 1).to_string());
            return write!(f, " keep {}", kept.collect::<Vec<_>>().join(","));
        }
        match Self::WORDS.iter().find(|(survivors, _)| survivors == self) {
            Some((_, word)) => write!(f, " {word}"),
            None => Ok(()),
        }
    }
}

/// A power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crash {
    /// The affected machine.
    pub target: Target,
    /// Which unsynced writes survive.
    pub survivors: Survivors,
    /// Delays the crash until this disk operation, where 1 is the next operation. For a server that is off, counting
    /// starts at its startup. That operation, all later operations and all unsent messages are lost. An earlier power
    /// cut cancels the crash.
    pub at_disk_operation: Option<u32>,
}

pub(super) static KIND: Kind = Kind {
    name: "crash",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "crash",
        group: Group::Machines,
        usage: "crash SERVER|leader|all [torn|reordered|nameless|flushed|keep N,…] \
                [at disk-operation N | during POINT [nth N]]",
        help: text!("cuts the power; some or all unsynced data is lost"),
        example: "crash leader",
        parse,
    }),
    draw: Some(draw),
};

/// Crashes one machine, the leader or all machines, either immediately or at a disk operation.
fn draw(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(6, 100..2_500) {
        let survivors = plan.survivors();
        let at_disk_operation = match plan.below(3) {
            0 => Some(1 + u32::try_from(plan.below(40)).unwrap_or(0)),
            _ => None,
        };
        let target = Target::Node(node);
        plan.at(from_ns, Crash { target, survivors, at_disk_operation });
        if at_disk_operation.is_some() {
            plan.at(until_ns - 1, Crash { target, survivors, at_disk_operation: None });
        }
        plan.at(until_ns, Restart { target });
    }
    for (from_ns, until_ns) in plan.blackouts(2, 100..2_500) {
        let target = plan.one_of(&[Target::Leader, Target::All]);
        let survivors = plan.survivors();
        plan.at(from_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(until_ns, Restart { target: Target::All });
    }
}

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let target = words.target(context)?;
    let survivors = Survivors::take(words)?;
    if words.take_if("during") {
        return CrashDuring::parse(words, target, survivors)
            .map(|crash| Action::Fault(crash.into()));
    }
    let mut at_disk_operation = None;
    if words.take_if("at") {
        let word = words.expect("`disk-operation`")?;
        if word.text != "disk-operation" {
            return Err(word.problem(text!("problem" => "unknown crash point"), "`disk-operation`"));
        }
        let number = words.expect(text!("expected" => "a number"))?.number_in(
            1,
            1_000_000,
            text!("expected" => "a number"),
        )?;
        at_disk_operation = Some(crate::scenario::small(number));
    }
    let survivors = Survivors::or_take(survivors, words)?;
    Ok(Action::Fault(Crash { target, survivors, at_disk_operation }.into()))
}

impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "crash {}{}", self.target, self.survivors)?;
        match self.at_disk_operation {
            Some(operation) => write!(f, " at disk-operation {operation}"),
            None => Ok(()),
        }
    }
}
