//! A run as a list of steps.
//!
//! The steps, their stages and their outcomes are a function of the run's lines and its [groups](Group), whether buttons,
//! the prompt, a text or a link made those lines. A step is one line, the lines of one group, or consecutive lines of
//! external clients. Its stages end where the next step begins.
//!
//! Stages are found for one step at a time. Outcomes are noted by the world as it runs, and those of lines that have not
//! run yet come from a copy that runs ahead.
//!
//! A [`Commentary`] adds notes to the steps. A [`WhatIf`] changes one step, and replays the run.

mod commentary;
mod fault_stages;
mod forecast;
mod group;
mod later;
mod narration;
mod notes;
mod outcome;
mod rows;
mod settings_form;
mod title;
mod what_if;

use std::cell::OnceCell;
use std::ops::Range;
use std::sync::Arc;

use sim::scenario::{AFTERMATH_NS, Action, Line, Statement};
use sim::view::Comparison;
use sim::world::World;

pub use self::commentary::Commentary;
use self::commentary::StepKey;
pub use self::fault_stages::FaultStages;
use self::forecast::Forecast;
pub use self::forecast::is_unfinished;
pub use self::group::{Group, Groups};
pub use self::notes::{NoteLine, Placed};
pub use self::settings_form::settings;
use self::title::Title;
pub use self::title::is_routine;
pub use self::what_if::{Edit, Migration, WhatIf, is_fault, settings as line_settings};
use crate::tasks;
use crate::timeline::{BranchId, Timeline};

/// One step of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The positions of its lines among all lines of the run.
    pub lines: Range<u64>,
    /// The time of its first line, or of the start of the wait before that line.
    pub begins_ns: u64,
    /// When the next step begins.
    pub until_ns: Option<u64>,
    group: Option<Group>,
}

/// The steps of a timeline's current branch.
#[derive(Default)]
pub struct Steps {
    list: Vec<(Step, OnceCell<Title>)>,
    /// The lines that have run, are scheduled, or are planned by a task.
    lines: Vec<Arc<Line>>,
    /// The position of the first of them. A run may have forgotten its earlier lines.
    first_line: u64,
    /// What the steps were listed from: the branch, and the numbers of actions, planned lines and changes of the groups.
    source: Option<(BranchId, usize, usize, u64)>,
    forecast: Option<Forecast>,
    /// Whether the forecast goes past the last line, although a user or an edit has entered that line.
    looks_past_end: bool,
    /// The differences from the original run, once all outcomes are known.
    comparison: OnceCell<Comparison>,
}

impl Steps {
    /// Lists the steps again if the run has changed. `planned` has the lines that a task has yet to enter.
    pub fn update(&mut self, timeline: &Timeline, groups: &Groups, planned: &[tasks::Step]) {
        self.forecast.take_if(|forecast| !planned.is_empty() || forecast.is_outdated(timeline));
        let world = self.furthest(timeline);
        let source = (timeline.branch().id, world.action_count(), planned.len(), groups.changes());
        if self.source == Some(source) {
            return;
        }
        let first_line = world.recorded_count() - world.recorded_lines().len() as u64;
        self.lines = all_lines(world, planned);
        (self.first_line, self.source) = (first_line, Some(source));
        self.comparison.take();
        let steps = split(&self.lines, first_line, groups.as_slice());
        self.list = steps.into_iter().map(|step| (step, OnceCell::new())).collect();
    }

    /// Returns the number of steps.
    pub fn count(&self) -> usize {
        self.list.len()
    }

    /// Returns a step by its position.
    pub fn get(&self, index: usize) -> Option<&Step> {
        self.list.get(index).map(|(step, _)| step)
    }

    /// Returns the number of steps that have begun in a world at this time.
    pub fn begun(&self, world: &World, now_ns: u64) -> usize {
        let run = self.list.partition_point(|(step, _)| step.lines.start < world.recorded_count());
        let is_waiting =
            |step: &Step| (step.begins_ns..self.line(step.lines.start).0).contains(&now_ns);
        run + usize::from(self.get(run).is_some_and(is_waiting))
    }

    /// Returns the position of the step that has a line at this time, and the last one of several.
    pub fn with_line_at(&self, at_ns: u64) -> Option<usize> {
        self.list.partition_point(|(step, _)| self.line(step.lines.start).0 <= at_ns).checked_sub(1)
    }

    fn key(&self, index: usize) -> Option<StepKey> {
        let position = self.get(index)?.lines.start;
        let at_ns = self.line(position).0;
        let earlier = self.lines.partition_point(|line| timed(line).0 < at_ns) as u64;
        Some(StepKey { at_ns, rank: position - self.first_line - earlier })
    }

    fn lines_of<'a>(&'a self, step: &Step) -> impl Iterator<Item = (u64, &'a Action)> + use<'a> {
        step.lines.clone().map(|position| self.line(position))
    }

    fn line(&self, position: u64) -> (u64, &Action) {
        let index = usize::try_from(position - self.first_line).expect("it is in memory");
        timed(&self.lines[index])
    }

    /// Returns the time up to which every forecast of these lines runs.
    pub fn aftermath_end_ns(&self) -> u64 {
        self.lines.last().map_or(0, |line| timed(line).0) + AFTERMATH_NS
    }

    /// Returns the world that has run the most lines.
    pub fn furthest<'a>(&'a self, timeline: &'a Timeline) -> &'a World {
        self.forecast.as_ref().map_or(timeline.newest(), Forecast::world)
    }
}

fn timed(line: &Line) -> (u64, &Action) {
    let Statement::At(at_ns, action) = &line.statement else {
        unreachable!("a world records only timed actions")
    };
    (*at_ns, action)
}

fn all_lines(world: &World, planned: &[tasks::Step]) -> Vec<Arc<Line>> {
    let planned = planned.iter().map(|line| (line.at_ns, &line.action));
    let mut later: Vec<_> = world.scheduled_actions().chain(planned).enumerate().collect();
    ordered::sort_by_key(&mut later, |(order, (at_ns, _))| (*at_ns, *order));
    let later = later.into_iter().map(|(_, (at_ns, action))| {
        Arc::new(Line { number: 0, statement: Statement::At(at_ns, action.clone()) })
    });
    world.recorded_lines().iter().cloned().chain(later).collect()
}

/// Divides the lines into steps. The groups may come from a link, so nothing about them is trusted.
fn split(lines: &[Arc<Line>], first_line: u64, groups: &[Group]) -> Vec<Step> {
    let (mut steps, mut groups) = (Vec::<Step>::new(), groups.iter().peekable());
    let (mut rest, mut start, mut last_ns) = (lines, first_line, 0);
    while let Some((at_ns, _)) = rest.first().map(|line| timed(line)) {
        while groups.next_if(|group| group.times.first() < Some(&at_ns)).is_some() {}
        let group = groups.next_if(|group| group.times.first() == Some(&at_ns));
        let is_external = |line: &&Arc<Line>| matches!(timed(line).1, Action::External(_));
        let count = group.map_or_else(
            || rest.iter().take_while(is_external).count(),
            |group| group.count_own(rest.iter().map(|line| timed(line))),
        );
        let (own, later) = rest.split_at(count.max(1));
        let begins_ns = group.map_or(at_ns, |group| group.begins_ns.max(last_ns + 1).min(at_ns));
        if let Some(previous) = steps.last_mut() {
            previous.until_ns = Some(begins_ns);
        }
        let end = start + own.len() as u64;
        steps.push(Step { lines: start..end, begins_ns, until_ns: None, group: group.cloned() });
        (rest, start, last_ns) = (later, end, timed(&own[own.len() - 1]).0);
    }
    steps
}
