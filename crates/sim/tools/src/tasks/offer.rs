//! Asks before a plan changes the user's data in a way that its button does not say.

use phrase::{Phrase, say};
use sim::view::{Offer, Task};

use super::Step;

/// How a step changes the user's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SideEffect {
    /// It writes this key, which has none of the user's values.
    Writes(String),
    /// It drops the old revisions of all keys.
    CompactsKeys,
    /// It drops data that is damaged.
    DropsDamage,
}

/// Returns what to ask the user before a plan runs, if it has side effects.
#[must_use]
pub fn offer(task: &Task, steps: &[Step]) -> Option<Offer> {
    let first = steps.iter().position(|step| step.side_effect.is_some())?;
    let (sentence, button) = match (task, steps[first].side_effect.as_ref()?) {
        (Task::Defragment(node), SideEffect::Writes(key)) => (
            say!(
                "{node}'s database would need no fewer pages. Making garbage writes {key} 100 times, and drops all old revisions."
            ),
            say!("Make garbage and defragment"),
        ),
        (_, SideEffect::CompactsKeys) => (
            say!(
                "The database would need no fewer pages. A key compaction would free some, but drops all old revisions."
            ),
            say!("Compact keys and defragment"),
        ),
        (_, SideEffect::Writes(key)) => {
            let reason = steps[..=first].iter().rev().find_map(|step| step.reason.clone());
            let effect = say!("That writes the extra key {key}.");
            (
                Phrase::sentences(reason.into_iter().chain([effect])),
                say!("Write {key} and continue"),
            )
        }
        (_, SideEffect::DropsDamage) => (
            say!("No other server has the damaged data, so a repair would drop it."),
            say!("Drop it and repair"),
        ),
    };
    Some(Offer { task: task.clone(), sentence, button })
}
