//! The lines of the user's last task, which are entered as the run reaches them.

use sim_tools::steps::Steps;
pub(crate) use sim_tools::tasks::Step as PlannedLine;

use super::StepList;
use crate::journal::Journal;
use crate::playback::Player;
use crate::position::{EventId, Time};

#[derive(Default)]
pub(super) struct Plan {
    lines: Vec<PlannedLine>,
    /// The number of them that have been entered.
    entered: usize,
}

impl Plan {
    pub(super) fn remaining(&self) -> &[PlannedLine] {
        &self.lines[self.entered..]
    }

    /// Returns all lines, if they have made this step.
    pub(super) fn of_step(&self, index: usize, steps: &Steps) -> Option<&[PlannedLine]> {
        (steps.with_line_at(self.lines.first()?.at_ns) == Some(index)).then_some(&self.lines)
    }
}

impl StepList {
    /// Returns the lines that a task has yet to enter.
    pub(crate) fn planned(&self) -> &[PlannedLine] {
        self.plan.remaining()
    }

    /// Whether a task still waits for its first line.
    pub(crate) fn is_waiting(&self) -> bool {
        self.plan.entered == 0 && !self.plan.lines.is_empty()
    }

    /// Makes a task's lines the open step.
    pub(crate) fn begin_task(
        &mut self,
        player: &Player,
        journal: &Journal,
        lines: Vec<PlannedLine>,
    ) {
        let first = Time(lines[0].at_ns);
        self.plan = Plan { lines, entered: 0 };
        self.open_own(player, journal, first, "");
    }

    /// Returns the next line, if the latest world has reached its event. The caller must enter it.
    pub(crate) fn take_due_line(&mut self, player: &Player) -> Option<String> {
        let next = self.planned().first()?;
        if player.is_earlier() || EventId(next.event) > player.event() {
            return None;
        }
        let line = next.line.clone();
        self.plan.entered += 1;
        if let Some(own_line) = self.open.as_mut().and_then(|open| open.own_line.as_mut()) {
            own_line.clone_from(&line);
        }
        Some(line)
    }

    /// Ends the last task with the lines that it has entered.
    pub(crate) fn end_task(&mut self, player: &Player, journal: &mut Journal) {
        if let Some(next) = self.planned().first() {
            journal.groups_mut(player.branch()).end_before(self.plan.lines[0].at_ns, next.at_ns);
        }
        self.forget_last();
    }

    /// Returns the event at which the playing action is over. Only *Auto* waits for the stages of a single line.
    pub(crate) fn end_of_action(&self, player: &Player, is_auto: bool) -> Option<EventId> {
        let is_entered = |first: &PlannedLine| EventId(first.event) <= player.event();
        let has_begun = !player.is_earlier() || self.plan.lines.first().is_some_and(is_entered);
        // Another step may begin before a task's last line.
        let last_line = if has_begun { self.planned().last() } else { None };
        let preview = if is_auto || last_line.is_some() { self.preview(player) } else { None };
        preview.map(|it| EventId(it.end.0)).max(last_line.map(|line| EventId(line.event + 1)))
    }

    /// Returns the lines of the displayed step that have not run at the displayed time.
    pub(crate) fn lines_ahead(&self, player: &Player) -> Vec<PlannedLine> {
        if !player.is_earlier() {
            return self.planned().to_vec();
        }
        let lines = self.preview(player).into_iter().flat_map(|preview| &preview.steps);
        // A replayed world gets a line only with its next event.
        lines.skip_while(|line| EventId(line.event) < player.event()).cloned().collect()
    }
}
