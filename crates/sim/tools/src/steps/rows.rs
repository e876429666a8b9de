//! Lists steps as rows, each followed by what the cluster then does unasked.

use std::ops::Range;

use phrase::{Phrase, say};
use sim::activity::{LineOutcome, LoadTally};
use sim::base::Tone;
use sim::scenario::{Action, ClientAction, Fault, Target};
use sim::view::RunRow;

use super::outcome::{Said, describe, is_open};
use super::title::Title;
use super::{Step, Steps, timed};
use crate::timeline::{Mark, MarkKind, Timeline};

/// The most rows for one kind of consequence after a step. The last of them counts the rest.
const CONSEQUENCES_MAX: usize = 3;

impl Steps {
    /// Returns the rows of these steps. The first step is preceded by what happens before it.
    pub fn rows(&self, timeline: &Timeline, listed: Range<usize>) -> Vec<RunRow> {
        let (mut rows, is_ensemble) = (Vec::new(), timeline.newest().has_connections());
        if listed.start == 0 {
            let until_ns = self.get(0).map(|step| step.begins_ns);
            let mut marks = self.marks(timeline, 0, until_ns);
            // Every new ZooKeeper server writes snapshots as it starts.
            marks.retain(|mark| mark.kind != MarkKind::Snapshot);
            rows.extend(consequences(&marks, is_ensemble));
        }
        for (index, (step, _)) in listed.clone().zip(&self.list[listed]) {
            rows.push(self.row(timeline, index));
            let mut marks = self.marks(timeline, step.begins_ns, step.until_ns);
            marks.retain(|mark| !self.is_asked_for(timeline, step, mark));
            rows.extend(consequences(&marks, is_ensemble));
        }
        rows
    }

    fn titled(&self, index: usize) -> (&Step, &Title) {
        let (step, title) = &self.list[index];
        let actions = || self.lines_of(step).map(|(_, action)| action).collect::<Vec<_>>();
        (step, title.get_or_init(|| Title::of(&actions())))
    }

    /// Returns a step's outcome, unless it is still open.
    pub(super) fn final_outcome(&self, timeline: &Timeline, index: usize) -> Option<Phrase> {
        let (step, title) = self.titled(index);
        let line = self.outcome(timeline, step.lines.start + title.purpose as u64)?;
        self.row(timeline, index)
            .outcome
            .filter(|_| !is_open(&line.result, self.furthest(timeline)))
    }

    pub(super) fn row(&self, timeline: &Timeline, index: usize) -> RunRow {
        let (step, title) = self.titled(index);
        let purpose = step.lines.start + title.purpose as u64;
        let (action, own) = (self.line(purpose).1, self.outcome(timeline, purpose));
        let said =
            |position| self.said(timeline, position, position == purpose && title.has_one_key);
        // A flipped bit has its result when the server restarts.
        let last = said(step.lines.end - 1).filter(|(_, tone)| *tone == Tone::Broken);
        let said = match (action, said(purpose)) {
            (Action::External(_), _) => {
                let count = step.lines.end - step.lines.start;
                Some((say!("outcome" => "commands: {count}"), Tone::Plain))
            }
            (_, own) => last.or(own),
        };
        let (outcome, tone) = said.unzip();
        RunRow {
            step: Some(index),
            text: with_server(title, action, own),
            subject: title.subject.clone(),
            outcome,
            tone: tone.unwrap_or_default(),
            event: self.outcome(timeline, step.lines.start).map(|first| first.event),
            ..RunRow::default()
        }
    }

    fn outcome<'a>(&'a self, timeline: &'a Timeline, line: u64) -> Option<&'a LineOutcome> {
        let recalled = || timeline.recalled_outcomes()?.lines().get(usize::try_from(line).ok()?);
        // The recalled run may be another branch, with other lines to come.
        let world = Some(self.furthest(timeline)).filter(|world| line < world.recorded_count())?;
        world.outcome(line).or_else(|| recalled().map(|outcome| &**outcome))
    }

    fn said(&self, timeline: &Timeline, line: u64, has_one_key: bool) -> Option<Said> {
        let (world, outcome) = (self.furthest(timeline), self.outcome(timeline, line)?);
        let is_recalled = world.outcome(line).is_none();
        // A load goes on after a reload.
        let tally = |client| {
            let parts = [world.outcomes(), timeline.recalled_outcomes().filter(|_| is_recalled)];
            let tallies = || parts.iter().flatten().map(|outcomes| outcomes.load(client));
            LoadTally {
                acknowledged: tallies().map(|tally| tally.acknowledged).sum(),
                ended: tallies().map(|tally| tally.ended).sum(),
            }
        };
        Some(describe(&outcome.result, self.line(line).1, has_one_key, world, &tally))
    }

    /// Returns the marks in a span of time that name a server or a violation.
    fn marks<'a>(
        &'a self,
        timeline: &'a Timeline,
        from_ns: u64,
        until_ns: Option<u64>,
    ) -> Vec<&'a Mark> {
        let (past, newest) = (timeline.branch().marks(), timeline.newest().event());
        let past = past[past.partition_point(|mark| mark.at_ns < from_ns)..].iter();
        let future = self.forecast.as_ref().map_or(&[][..], |it| it.marks_after(newest));
        let future = &future[future.partition_point(|mark| mark.at_ns < from_ns)..];
        let marks = past.map(|mark| &**mark).chain(future);
        let marks = marks.take_while(|mark| until_ns.is_none_or(|until_ns| mark.at_ns < until_ns));
        marks.filter(|mark| mark.node.is_some() || mark.kind == MarkKind::Violation).collect()
    }

    /// Whether a mark only repeats what a line says.
    fn is_asked_for(&self, timeline: &Timeline, step: &Step, mark: &Mark) -> bool {
        if mark.kind == MarkKind::Snapshot {
            let asks = |action: &Action| {
                matches!(action, Action::Fault(Fault::Snapshot(_)))
                    || matches!(action, Action::Client(it) if it.command.is_simulator_only())
            };
            let actions = step.lines.clone().map(|position| self.line(position).1);
            return actions.take_while(|it| !matches!(it, Action::External(_))).any(asks);
        }
        // The line may belong to an earlier step with the same time.
        let first = self.lines.partition_point(|line| timed(line).0 < mark.at_ns);
        let at_once = self.lines[first..].iter().take_while(|line| timed(line).0 == mark.at_ns);
        let is_cause = |line| self.outcome(timeline, line).is_some_and(|it| it.event == mark.event);
        mark.kind == MarkKind::Crash
            && (self.first_line + first as u64..).zip(at_once).any(|(line, _)| is_cause(line))
    }
}

/// Names the server that a line has reached, where its words leave that open.
fn with_server(title: &Title, action: &Action, outcome: Option<&LineOutcome>) -> Phrase {
    let (text, leader) = (&title.text, outcome.and_then(|outcome| outcome.leader));
    match (action, leader) {
        (Action::Client(ClientAction { on: Some(Target::Node(node)), .. }), _)
            if title.has_one_key && outcome.is_some() && leader != Some(*node) =>
        {
            say!("step" => "{text} via {node}")
        }
        (Action::Fault(fault), Some(leader)) if fault.targets().contains(&Target::Leader) => {
            say!("step" => "{text} ({leader})")
        }
        _ => text.clone(),
    }
}

/// Turns elections, outages, snapshots and violations into rows, in time order.
fn consequences(marks: &[&Mark], is_ensemble: bool) -> Vec<RunRow> {
    let mut rows = Vec::new();
    for (kind, tone, most) in [
        (MarkKind::Leader, Tone::Plain, CONSEQUENCES_MAX),
        (MarkKind::Crash, Tone::Broken, CONSEQUENCES_MAX),
        (MarkKind::Snapshot, Tone::Plain, 1),
        (MarkKind::Violation, Tone::Broken, CONSEQUENCES_MAX),
    ] {
        let own: Vec<&&Mark> = marks.iter().filter(|mark| mark.kind == kind).collect();
        for (at, mark) in own.iter().enumerate().take(most) {
            let mut text = match mark.node {
                // These marks quote ZooKeeper's log.
                Some(node) if is_ensemble && kind == MarkKind::Leader => {
                    say!("step" => "{node} is elected leader")
                }
                Some(node) if is_ensemble && kind == MarkKind::Snapshot => {
                    say!("step" => "{node} has a new snapshot")
                }
                Some(node) => say!("step" => "{node} {}", mark.text),
                None => mark.text.clone(),
            };
            if at + 1 == most && own.len() > most {
                text = say!("step" => "{text} (and {} more)", own.len() - most);
            }
            let event = Some(mark.event);
            rows.push(RunRow { text, tone, event, ..RunRow::default() });
        }
    }
    ordered::sort_by_key(&mut rows, |row| row.event);
    rows
}
