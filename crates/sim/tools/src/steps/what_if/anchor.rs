//! Ties a fault to a stage of the step before it, and finds the time of that stage in another run.
//!
//! A fault comes after all events of a nanosecond, so the stages of one nanosecond are a single moment.

use phrase::{Phrase, Text};
use sim::scenario::{Action, Fault};
use sim::view::{Anchor, Scope, StageName};

use crate::stages::{Preview, Stage};
use crate::steps::Steps;

/// The stages of one nanosecond.
pub(super) struct Moment {
    pub(super) at_ns: u64,
    names: Vec<StageName>,
    is_in_database: bool,
}

impl Moment {
    /// Lists the moments from a step's last line on. The lines of two steps never alternate.
    pub(super) fn all(preview: &Preview, is_in_database: bool) -> Vec<Moment> {
        let scope = if is_in_database { Scope::Database } else { Scope::Overview };
        let last_ns = preview.steps.last().map_or(0, |line| line.at_ns);
        let stages: Vec<&Stage> =
            preview.stages_in(scope).filter(|stage| stage.at_ns >= last_ns).collect();
        let moment = |stages: &[&Stage]| {
            let names = stages.iter().map(|stage| stage.view.name).collect();
            Moment { at_ns: stages[0].at_ns, names, is_in_database }
        };
        stages.chunk_by(|one, next| one.at_ns == next.at_ns).map(moment).collect()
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
    /// Whether a step is a fault that may have been made at a stage. A round time in a scenario was typed, and stays.
    pub(super) fn may_have_anchor(&self, index: usize) -> bool {
        let step = &self.list[index].0;
        let (at_ns, action) = self.line(step.lines.start);
        index > 0 && is_fault(action) && (step.group.is_some() || at_ns % 1_000 != 0)
    }

    /// Finds the stage at which a fault was made. `previous` has the stages of the step before it.
    pub(super) fn anchor(&self, index: usize, previous: &Preview, skips: usize) -> Option<Anchor> {
        let step = self.get(index).filter(|_| self.may_have_anchor(index))?;
        let at_ns = self.line(step.lines.start).0;
        let [usual, fine] =
            [false, true].map(|is_in_database| Moment::all(previous, is_in_database));
        let exact = usual.iter().chain(&fine).find(|moment| moment.at_ns + 1 == at_ns);
        // The clock runs between two stages, while the user still sees the first.
        let around = usual.windows(2).find(|pair| pair[0].at_ns < at_ns && at_ns <= pair[1].at_ns);
        let moment = exact.or(around.filter(|_| step.group.is_some()).map(|pair| &pair[0]))?;
        Some(moment.anchor(at_ns - moment.at_ns, skips))
    }
}

/// Returns the time of an anchor, unless the step no longer has its stage.
pub(super) fn resolve(anchor: &Anchor, previous: &Preview) -> Option<u64> {
    let moments = Moment::all(previous, anchor.is_in_database);
    let at = moments.iter().position(|moment| moment.has(anchor))?;
    // An action comes before the other events of its nanosecond.
    let latest_ns = moments.get(at + 1).map_or(u64::MAX, |next| next.at_ns);
    Some(moments[at].at_ns.saturating_add(anchor.after_ns).min(latest_ns))
}
