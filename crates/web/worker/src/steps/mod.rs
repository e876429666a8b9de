//! The list of [steps](sim_tools::steps), and the stages of the step at the displayed time.
//!
//! A [`StepList`] only reads the [`Player`], so it moves neither the run nor its clock. Its steps are computed from the
//! run's lines and the [`Journal`], so a scenario, a link and the user's own actions get them in the same way.
//!
//! - At most one step is open. It closes when its lines change, or when the displayed time leaves it.
//! - Finding a step's stages takes a short replay. A run that a script drives, or that plays at a fixed speed,
//!   therefore passes its steps without them.
//! - The lines of a task are one step from the start, although the run enters each only at its event.
//! - A request for all rows waits until their outcomes are known.

mod hold_back;
mod notes;
mod plan;
mod rows;
mod stages;
#[cfg(test)]
mod tests;

use sim::scenario::{Action, Fault, Node, Target};
use sim::view::{ActionView, Scope, StageName, StepsForm};
use sim::world::World;
use sim_tools::crash_test::{is_offered, purpose_of};
use sim_tools::stages::{AHEAD_NS_MAX, Preview, Stage};
use sim_tools::steps::{Migration, Steps};
use web_protocol::{Move, RequestId};

pub(crate) use self::hold_back::{hold_back, hold_back_startup};
use self::notes::Cursor;
use self::plan::Plan;
pub(crate) use self::plan::PlannedLine;
use self::stages::OpenStep;
use crate::journal::Journal;
use crate::playback::{Entrance, Pace, Player};
use crate::position::{EventId, Position as _, Time};

/// The steps of the open branch.
#[derive(Default)]
pub(crate) struct StepList {
    steps: Steps,
    open: Option<Box<OpenStep>>,
    /// The number of steps that have been opened.
    opened: u32,
    /// See [`ActionView::visits`].
    visits: u32,
    /// The picture that the stages are for.
    scope: Scope,
    plan: Plan,
    /// The value of `opened` when the user has asked to list the steps from another one on, and that step.
    listed: Option<(u32, usize)>,
    form: Option<StepsForm>,
    cursor: Cursor,
    /// The requests for all rows.
    requests: Vec<RequestId>,
    /// The replay that finds the original outcomes of an edit of 0.9.0.
    migration: Option<Box<Migration>>,
}

/// What the page shows of the steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shown {
    Nothing,
    /// Only the curves of *Over time*, which the steps' forecast extends.
    Curves,
    /// The stages of the user's own actions.
    Stages,
    /// Every step, in a list.
    Rows,
}

/// Where a [`Move`] leads.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Way {
    /// To a stage of the open step.
    Stage(usize),
    /// To a step that begins at this time, and must be opened there.
    Step(usize, Entrance, Time),
    /// To a note of a step.
    Note(usize, usize),
    /// To an event that is near, and has no stage.
    Event(EventId),
}

impl StepList {
    /// Lists the steps again if the run has changed.
    pub(crate) fn update(&mut self, player: &Player, journal: &Journal) {
        let branch = player.branch();
        self.steps.update(player.timeline(), journal.groups(branch), self.plan.remaining());
        self.steps.follow_edits(journal.commentary(branch));
        self.open.take_if(|open| self.steps.get(open.index) != Some(&open.step));
    }

    pub(crate) fn steps(&self) -> &Steps {
        &self.steps
    }

    /// Returns a number that changes whenever a step opens.
    pub(crate) fn opened(&self) -> u32 {
        self.opened
    }

    /// Returns the number of steps that have begun at the displayed time.
    fn begun(&self, player: &Player) -> usize {
        self.steps.begun(player.shown(), player.clock().0)
    }

    fn begins(&self, index: usize) -> Option<Time> {
        self.steps.get(index).map(|step| Time(step.begins_ns))
    }

    /// Returns the position of the step after the displayed one.
    fn next(&self, player: &Player) -> usize {
        self.open_step(player).map_or_else(|| self.begun(player), |open| open.index + 1)
    }

    /// Returns the position of the displayed step, or 0 before the first.
    pub(crate) fn current(&self, player: &Player) -> usize {
        self.next(player).saturating_sub(1)
    }

    // ---- opening a step ----

    /// Returns the open step, unless the displayed time is before it.
    fn open_step(&self, player: &Player) -> Option<&OpenStep> {
        let open = self.open.as_deref()?;
        // If the user acts twice within a turn, the second step begins only after the line of the first.
        let is_due = open.own_line.is_some() && !player.is_earlier();
        (is_due || Time(open.step.begins_ns) <= player.clock().plus(1)).then_some(open)
    }

    /// Returns the lines and the stages of that step.
    pub(crate) fn preview(&self, player: &Player) -> Option<&Preview> {
        self.open_step(player).map(|open| &open.preview)
    }

    /// Finds the stages of a step. `own_line` is set if the user has just made it, and has its last line so far.
    fn open_at(&mut self, player: &Player, index: usize, own_line: Option<String>) {
        let plan = self.plan.of_step(index, &self.steps);
        let preview = self.steps.narrate(player.timeline(), index, plan);
        self.open = preview.zip(self.steps.get(index)).map(|(mut preview, step)| {
            preview.set_scope(self.scope);
            Box::new(OpenStep::new(index, step.clone(), preview, own_line))
        });
        self.opened += 1;
    }

    /// Opens the step that the user has just made with a line for this time.
    pub(crate) fn open_own(&mut self, player: &Player, journal: &Journal, time: Time, line: &str) {
        self.update(player, journal);
        if let Some(index) = self.steps.with_line_at(time.0) {
            self.open_at(player, index, Some(line.to_owned()));
        }
    }

    /// Opens the step of a reload that has just happened.
    pub(crate) fn open_reload(&mut self, player: &Player, journal: &Journal) {
        self.update(player, journal);
        self.open_at(player, self.begun(player).saturating_sub(1), Some(String::new()));
        // A run of an earlier release may replay differently, and its stages would then be about other disks.
        let world = player.timeline().newest();
        let replayed = |open: &OpenStep| open.preview.world_at(world.event()).fingerprint();
        self.open.take_if(|open| replayed(open) != world.fingerprint());
    }

    /// Opens a step whose beginning a seek has reached, and returns the stage to go to.
    pub(crate) fn enter(&mut self, player: &Player, index: usize, entrance: Entrance) -> usize {
        self.open_at(player, index, None);
        self.open.as_ref().map_or(0, |open| open.stage_of(entrance))
    }

    /// Opens the step of a link, whose run is at its event. `place` is the step and the stage that its sender saw; the
    /// links of earlier releases have none. Returns that stage's time.
    pub(crate) fn open_linked(
        &mut self,
        player: &Player,
        place: Option<(usize, usize)>,
    ) -> Option<Time> {
        let begun = self.begun(player);
        // The sender may have seen a task's wait begin, but no step beyond the next event.
        let is_next = self.begins(begun).is_some_and(|time| !player.has_event_before(time));
        let is_shown = |index| is_next && index == begun || Some(index) == begun.checked_sub(1);
        let place = place.filter(|(index, _)| is_shown(*index));
        self.open_at(player, place.map(|(index, _)| index).or(begun.checked_sub(1))?, None);
        self.skip_passed_stages(player);
        self.open.as_mut()?.show_place(place?.1, player.event())
    }

    /// Closes the open step if the displayed time has passed it, and returns whether no step is open.
    pub(crate) fn close_passed(&mut self, player: &Player) -> bool {
        // The open step may be about to run its first line.
        if self.open_step(player).is_none_or(|open| open.index + 1 < self.begun(player)) {
            self.open = None;
        }
        self.open.is_none()
    }

    /// Closes a step that a seek has left. The last stage of a step can be at the time at which the next one begins.
    pub(crate) fn close_ahead(&mut self, player: &Player) {
        let begun = self.begun(player);
        self.open.take_if(|open| open.index >= begun);
    }

    /// Opens the last step that has begun, if a short replay reaches it, and its stages may still say something about
    /// the displayed time.
    pub(crate) fn open_near(&mut self, player: &Player) {
        let Some(index) = self.begun(player).checked_sub(1) else { return };
        let Some(step) = self.steps.get(index) else { return };
        let has_run = step.lines.start < player.shown().recorded_count();
        let resumed = player.timeline().branch().resumed();
        let first = player.shown().outcome(step.lines.start);
        if (!has_run || first.is_some_and(|line| line.event != resumed))
            && player.clock() <= Time(step.begins_ns).plus(AHEAD_NS_MAX)
        {
            self.open_at(player, index, None);
            self.skip_passed_stages(player);
        }
    }

    /// Forgets the open step and form. A task's remaining lines will not run.
    pub(crate) fn forget_last(&mut self) {
        self.open = None;
        self.form = None;
        self.plan = Plan::default();
    }

    // ---- moving ----

    /// Returns where a move leads, if anywhere.
    pub(crate) fn way(&self, player: &Player, to: Move) -> Option<Way> {
        let (reached, stages) = self.stage_counts(player);
        match to {
            Move::Stage(at) => Some(Way::Stage(at)),
            Move::Note(step, nth) => Some(Way::Note(step, nth)),
            Move::Step(index) => self.way_into(player, index, Entrance::First),
            Move::Next if reached < stages => Some(Way::Stage(reached)),
            Move::Next => self.way_into(player, self.next(player), Entrance::First),
            Move::Previous if reached > 1 => Some(Way::Stage(reached - 2)),
            Move::Previous => self.way_into(player, self.previous(player)?, Entrance::Last),
        }
    }

    fn way_into(&self, player: &Player, index: usize, entrance: Entrance) -> Option<Way> {
        let begins = self.begins(index)?;
        self.steps.can_show(player.timeline(), index).then(|| match self.open_step(player) {
            Some(open) if open.index == index => Way::Stage(open.stage_of(entrance)),
            Some(_) | None => Way::Step(index, entrance, begins),
        })
    }

    /// Returns the step whose last stage comes before the displayed step's first.
    fn previous(&self, player: &Player) -> Option<usize> {
        let index = self.open_step(player).map_or_else(|| self.begun(player), |open| open.index);
        index.checked_sub(1).filter(|index| self.steps.can_show(player.timeline(), *index))
    }

    /// Returns how many stages of the open step have been reached, and how many it has.
    fn stage_counts(&self, player: &Player) -> (usize, usize) {
        self.open_step(player)
            .map_or((0, 0), |open| (open.reached(player), open.preview.stages.len()))
    }

    // ---- the speed *Auto* ----

    /// Returns the event that *Auto* must not pass yet, and the pace on the way there. The way to the next row is a way
    /// between two stages.
    pub(crate) fn next_hold(&self, player: &Player, shown: Shown) -> Option<(EventId, Pace)> {
        let open = self.open_step(player);
        let hold = open.and_then(|open| open.hold(player));
        if hold.is_some() || shown < Shown::Rows {
            return hold;
        }
        let next = self.next(player);
        let begins = self.begins(next)?;
        let last = || self.begins(next.checked_sub(1)?);
        let from = open.map(|open| Time(open.preview.end.1)).or_else(last).unwrap_or_default();
        let to = begins.minus(1);
        let event =
            if player.has_event_before(begins) { EventId(u64::MAX) } else { player.event() };
        Some((event, Pace::between(from.min(to), to)))
    }

    /// Begins to hold the next stage if playback has reached it. After the last stage, that is the next row's first.
    pub(crate) fn hold_reached_stage(&mut self, player: &Player, shown: Shown) {
        let next = self.next(player);
        let is_reached =
            |begins| begins <= player.clock().plus(1) && !player.has_event_before(begins);
        if shown == Shown::Rows
            && self.open_step(player).is_none_or(|open| open.hold(player).is_none())
            && self.begins(next).is_some_and(is_reached)
        {
            self.open_at(player, next, None);
        }
        if let Some(open) = &mut self.open {
            open.hold_reached(player.event());
        }
    }

    // ---- views ----

    /// Adds the open step to a view of the last action. `is_local` is false for the mirror of a live cluster.
    pub(crate) fn describe(&self, player: &Player, idle: ActionView, is_local: bool) -> ActionView {
        let idle = ActionView { number: self.opened, visits: self.visits, is_over: true, ..idle };
        let Some(OpenStep { preview, own_line, .. }) = self.open_step(player) else { return idle };
        let world = player.pictured();
        let is_over = player.clock() > Time(preview.end.1);
        // The last sentence would be outdated.
        if idle.undone.is_some() || is_over && world.leader() != preview.leader {
            return idle;
        }
        let purpose = &preview.steps[purpose_of(&preview.steps).unwrap_or(0)];
        let remedies = idle.remedies.iter().copied();
        ActionView {
            is_replayed: own_line.is_none(),
            line: own_line.as_ref().unwrap_or(&purpose.line).clone(),
            is_crash: matches!(purpose.action, Action::Fault(Fault::Crash(_))),
            names: preview.stages.iter().map(|stage| stage.view.name.words().into()).collect(),
            stage: self.shown_stage(player).map(|(at, stage)| (at, stage.view.clone())),
            is_over,
            can_test: is_local && preview.may_write && is_offered(&purpose.line, world),
            remedies: remedies.filter(|(node, _)| !will_restart(preview, world, *node)).collect(),
            ..idle
        }
    }

    /// Returns the stage that the user sees, with its position.
    pub(crate) fn shown_stage(&self, player: &Player) -> Option<(usize, &Stage)> {
        let open = self.open_step(player)?;
        let at = open.reached(player).checked_sub(1)?;
        Some((at, &open.preview.stages[at]))
    }

    /// Returns the stage that a fault would follow, unless the step is over. It is the last of the displayed nanosecond.
    ///
    /// *Prerequisite* only explains a task's plan, and an edit replays the commands without that plan.
    pub(crate) fn stage_in_progress(&self, player: &Player) -> Option<StageName> {
        let (_, shown) = self.shown_stage(player)?;
        let preview = self.preview(player).filter(|it| player.clock() <= Time(it.end.1))?;
        let now = preview.stages.iter().filter(|stage| stage.at_ns == shown.at_ns);
        now.map(|stage| stage.view.name).rfind(|name| *name != StageName::Prerequisite)
    }

    /// Returns the open step, and the displayed stage's [place](Stage::place), for a link.
    pub(crate) fn shown_place(&self, player: &Player) -> Option<(usize, usize)> {
        Some((self.open_step(player)?.index, self.shown_stage(player)?.1.place))
    }
}

/// Whether a later line of the step brings back the server anyway.
fn will_restart(preview: &Preview, world: &World, node: Node) -> bool {
    let mut later = preview.steps.iter().filter(|line| EventId(line.event) >= world.event_id());
    later.any(|line| {
        matches!(&line.action, Action::Fault(Fault::Restart(it)) if it.target == Target::Node(node))
    })
}
