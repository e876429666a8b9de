//! The interface through which an engine describes the steps of a server's startup.

use sim::view::{Query, Recovered, RecoveryView, StepView};

/// An engine-independent interface to the steps of a startup.
pub(crate) trait Steps {
    /// Returns the number of steps.
    fn total(&self) -> usize;
    /// Describes a step.
    fn step(&self, number: usize) -> StepView;
    /// Returns the server's state after a step.
    fn after(&self, number: usize) -> Recovered;
    /// Returns whether a step does more than read one more record.
    fn decides(&self, number: usize) -> bool;
    /// Returns the step to show until the user picks one, if that is not the last step.
    fn opens_at(&self) -> Option<usize> {
        None
    }

    /// Builds the view of the requested window.
    fn view(&self, query: &Query) -> RecoveryView {
        let total = self.total() as u64;
        let shown = query.steps.of(total);
        let at = |number: u64| usize::try_from(number).expect("steps are counted in memory");
        let wanted = query.step.or_else(|| Some(self.opens_at()? as u64));
        let number = total.checked_sub(1).map(|last| wanted.map_or(last, |step| last.min(step)));
        RecoveryView {
            steps: (at(shown.start)..at(shown.end)).map(|number| self.step(number)).collect(),
            first: shown.start,
            total,
            shown: number.map(|number| (number, self.after(at(number)))),
            next_decision: number
                .and_then(|number| (number + 1..total).find(|number| self.decides(at(*number)))),
        }
    }
}
