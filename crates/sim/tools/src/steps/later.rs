//! The rows for what happens unasked after a step: elections, outages, timers and watch events. Repeats fold into one row.

use phrase::{Phrase, say};
use sim::activity::News;
use sim::base::Tone;
use sim::scenario::{Action, Fault};
use sim::view::{Response, RunRow};
use sim::world::World;

use super::{Step, Steps, timed};
use crate::stages::{response_words, shortened};
use crate::timeline::{Mark, MarkKind, Timeline};

/// The most rows for one kind of consequence after a step. The last of them counts the rest.
const CONSEQUENCES_MAX: usize = 3;
/// The most rows about watches after a step.
const NEWS_MAX: usize = 8;

impl Steps {
    /// Returns the consequences of a step in time order, or those before the first step.
    pub(super) fn later(&self, timeline: &Timeline, step: Option<&Step>) -> Vec<RunRow> {
        let first_ns = self.get(0).map(|first| first.begins_ns);
        let (from_ns, until_ns) = step.map_or((0, first_ns), |it| (it.begins_ns, it.until_ns));
        let mut marks = self.marks(timeline, from_ns, until_ns);
        marks.retain(|mark| match step {
            _ if matches!(mark.kind, MarkKind::Compaction | MarkKind::Purge) => {
                mark.reason.is_some()
            }
            Some(step) => !self.is_asked_for(timeline, step, mark),
            // Every new ZooKeeper server writes snapshots as it starts.
            None => mark.kind != MarkKind::Snapshot,
        });
        let world = self.furthest(timeline);
        let mut rows = of_marks(&marks, world.has_connections());
        // The recalled run may go on past the reload.
        let resumed = timeline.branch().resumed();
        let parts = [(timeline.recalled_outcomes(), resumed), (world.outcomes(), u64::MAX)];
        for (outcomes, end) in parts {
            let news = outcomes.iter().flat_map(|outcomes| outcomes.streams.news_from(from_ns));
            let own =
                news.take_while(|it| it.event < end && until_ns.is_none_or(|ns| it.at_ns < ns));
            rows.extend(own.take(NEWS_MAX).map(|news| of_news(news, world)));
        }
        ordered::sort_by_key(&mut rows, |row| row.event);
        rows
    }

    /// Returns the marks in a span of time that name a server or a violation.
    fn marks<'a>(
        &'a self,
        timeline: &'a Timeline,
        from_ns: u64,
        until_ns: Option<u64>,
    ) -> Vec<&'a Mark> {
        let past = timeline.branch().marks();
        let newest = timeline.newest().event();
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

/// Turns elections, outages, snapshots, violations and the work of timers into rows.
fn of_marks(marks: &[&Mark], is_ensemble: bool) -> Vec<RunRow> {
    let mut rows = Vec::new();
    for (kind, tone, most) in [
        (MarkKind::Leader, Tone::Plain, CONSEQUENCES_MAX),
        (MarkKind::Crash, Tone::Broken, CONSEQUENCES_MAX),
        (MarkKind::Snapshot, Tone::Plain, 1),
        (MarkKind::Violation, Tone::Broken, CONSEQUENCES_MAX),
        (MarkKind::Expiry, Tone::Undecided, 1),
        (MarkKind::Compaction, Tone::Plain, 1),
        (MarkKind::Purge, Tone::Plain, 1),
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
            rows.push(RunRow {
                text,
                tone,
                event,
                reason: mark.reason.clone(),
                ..RunRow::default()
            });
        }
    }
    rows
}

fn of_news(news: &News, world: &World) -> RunRow {
    let command = shortened(&news.command);
    let (text, tone, reason) = match &news.first {
        Ok(first) if news.count > 1 => {
            let text = say!("step" => "{command} gets {first}");
            (say!("step" => "{text} (and {} more)", news.count - 1), Tone::Plain, None)
        }
        Ok(first) => (say!("step" => "{command} gets {first}"), Tone::Plain, None),
        Err(end) => {
            let reason = matches!(end, Response::WatchCompacted(_)).then(missed_changes);
            (say!("step" => "{command} is {}", response_words(end, world)), Tone::Broken, reason)
        }
    };
    RunRow { text, tone, reason, event: Some(news.event), ..RunRow::default() }
}

fn missed_changes() -> Phrase {
    say!(
        "The watch would miss changes. Its client must read the keys again, and watch from that revision."
    )
}
