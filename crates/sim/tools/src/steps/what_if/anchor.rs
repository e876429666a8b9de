//! Ties a fault to a stage of the step before it, and finds the time of that stage in another run.
//!
//! The arrival of a message counts as a stage if the fault was made there.
//! A fault comes after all events of a nanosecond, so the stages of one nanosecond are a single moment.

use phrase::{Phrase, Text};
use sim::scenario::{Action, Fault};
use sim::view::{Anchor, Scope, StepMoment};

use crate::stages::Preview;
use crate::steps::{Commentary, FaultStages, Steps};

/// A step's form offers this many messages on each side of a fault.
const NEIGHBORS: usize = 12;

/// The stages of one nanosecond.
pub(super) struct Moment {
    pub(super) at_ns: u64,
    names: Vec<StepMoment>,
    is_in_database: bool,
}

impl Moment {
    /// Lists the moments from a step's last line on. The lines of two steps never alternate. If `near` is a message,
    /// the messages around it are moments too.
    pub(super) fn all(
        preview: &Preview,
        is_in_database: bool,
        near: Option<StepMoment>,
    ) -> Vec<Moment> {
        let scope = if is_in_database { Scope::Database } else { Scope::Overview };
        let last_ns = preview.steps.last().map_or(0, |line| line.at_ns);
        let mut all = near
            .filter(|it| it.message.is_some())
            .map_or_default(|it| messages_around(preview, it));
        all.extend(preview.stages_in(scope).map(|stage| (stage.at_ns, stage.view.name.into())));
        all.retain(|(at_ns, _)| *at_ns >= last_ns);
        ordered::sort_by_key(&mut all, |(at_ns, _)| *at_ns);
        let moment = |same: &[(u64, StepMoment)]| {
            let names = same.iter().map(|(_, name)| *name).collect();
            Moment { at_ns: same[0].0, names, is_in_database }
        };
        all.chunk_by(|one, next| one.0 == next.0).map(moment).collect()
    }

    pub(super) fn name(&self) -> Phrase {
        Phrase::join(&self.names, Text::of(" + "))
    }

    pub(super) fn has(&self, anchor: &Anchor) -> bool {
        self.names.contains(&anchor.stage)
    }

    pub(super) fn anchor(&self, after_ns: u64, skips: usize) -> Anchor {
        let stage = self.names[self.names.len() - 1];
        Anchor { stage, is_in_database: self.is_in_database, after_ns, skips }
    }
}

/// Lists a message and its neighbors with their times, or nothing if the step does not have that message.
fn messages_around(preview: &Preview, message: StepMoment) -> Vec<(u64, StepMoment)> {
    let mut arrivals = preview.arrivals().map(|(arrival, name)| (arrival.at_ns, name));
    let mut found = Vec::new();
    while found.last().is_none_or(|(_, name)| *name != message) {
        let Some(arrival) = arrivals.next() else { return Vec::new() };
        found.push(arrival);
    }
    found.drain(..found.len().saturating_sub(NEIGHBORS + 1));
    found.extend(arrivals.take(NEIGHBORS));
    found
}

/// Whether an action happens at the moment on screen. The language also counts an operator's commands as faults.
pub fn is_fault(action: &Action) -> bool {
    let Action::Fault(fault) = action else { return false };
    !matches!(
        fault,
        Fault::Restart(_)
            | Fault::RestartExisting(_)
            | Fault::RestartAlone(_)
            | Fault::Snapshot(_)
            | Fault::Purge(_)
            | Fault::RepairFiles(_)
    )
}

impl Steps {
    /// Whether a step without a template is a fault that may have been made at a stage.
    pub(super) fn has_stage(&self, commentary: &Commentary, index: usize) -> bool {
        let FaultStages { made_at, unnamed, .. } = &commentary.stages;
        let (at_ns, action) = self.line(self.list[index].0.lines.start);
        self.key(index).is_some_and(|key| made_at.contains_key(&key))
            || is_fault(action) && unnamed.contains(&at_ns)
    }

    /// Ties a fault to its stage. `previous` has the stages of the step before it. The fault may not be at that stage,
    /// because a text can say anything, and an action can come between the two steps.
    pub(super) fn anchor(
        &self,
        commentary: &Commentary,
        index: usize,
        previous: &Preview,
        skips: usize,
    ) -> Option<Anchor> {
        let key = self.key(index).filter(|_| self.has_stage(commentary, index))?;
        let stage = commentary.stages.made_at.get(&key);
        [false, true].into_iter().find_map(|is_in_database| {
            let moments = Moment::all(previous, is_in_database, stage.copied());
            let at = moments.iter().rposition(|moment| moment.at_ns < key.at_ns)?;
            let after_ns = key.at_ns - moments[at].at_ns;
            let is_at_stage = match stage {
                Some(stage) => moments[at].names.contains(stage),
                // An unnamed fault may follow a step that is left out, or one that was long over.
                None => skips == 0 && (at + 1 < moments.len() || after_ns == 1),
            };
            is_at_stage.then(|| moments[at].anchor(after_ns, skips))
        })
    }
}

/// Returns the time of an anchor, unless the step no longer has its stage.
pub(super) fn resolve(anchor: &Anchor, previous: &Preview) -> Option<u64> {
    let moments = Moment::all(previous, anchor.is_in_database, Some(anchor.stage));
    let at = moments.iter().position(|moment| moment.has(anchor))?;
    // An action comes before the other events of its nanosecond.
    let latest_ns = moments.get(at + 1).map_or(u64::MAX, |next| next.at_ns);
    Some(moments[at].at_ns.saturating_add(anchor.after_ns).min(latest_ns))
}
