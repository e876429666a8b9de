//! How each line of a run has ended, for the list of steps. `world/line_results.rs` notes it as it happens.

use std::sync::Arc;

use ordered::Map;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::streams::Streams;
use crate::base::{Node, Outcome};
use crate::engine::SnapshotStep;
use crate::machine::Replayed;
use crate::view::{Response, StepOutcome, StepResult};

/// What became of one line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LineOutcome {
    /// The event in which the line ran.
    pub event: u64,
    /// The leader at that time.
    pub leader: Option<Node>,
    /// The outcome so far, unless the line has started something.
    pub outcome: StepOutcome,
    /// What the line has started.
    pub started: Option<Started>,
    /// When its servers came to serve, or the watch that it has set in a session last had an event.
    pub changed_ns: u64,
    /// The longest replay among the servers that the line has started, once all of them serve. It is not part of the
    /// outcome: nearly every edit of a run changes it, which would hide the differences that a client sees.
    pub replayed: Option<(Node, Replayed)>,
    /// The name of that session's client, and the key.
    pub(crate) watch: Option<(Option<String>, String)>,
    pub(crate) action: u64,
    /// The number of its servers that have not skipped it.
    pub(crate) targets: usize,
}

/// Something that goes on after its line, and after a reload. Its state is the line's outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Started {
    /// The load with this first client.
    Load(u32),
    /// The watch or session of this watcher.
    Stream(u64),
    /// The expectation at this position.
    Expectation(usize),
}

/// The requests of a load that have ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LoadTally {
    /// Those that were acknowledged.
    pub acknowledged: u64,
    /// All of them.
    pub ended: u64,
}

/// The outcomes since a world joined its timeline.
#[derive(Clone, Debug, Default)]
pub struct Outcomes {
    /// One for each line. Checkpoints share them.
    pub(crate) lines: Vec<Arc<LineOutcome>>,
    /// The positions of the lines whose servers may still come to serve, with those servers.
    pub(crate) starting: Vec<(usize, Vec<Node>)>,
    loads: Map<u32, LoadTally>,
    /// What the console's watches and sessions have received.
    pub streams: Streams,
}

impl Outcomes {
    /// Returns the outcomes of the world's last lines, oldest first.
    pub fn lines(&self) -> &[Arc<LineOutcome>] {
        &self.lines
    }

    /// Returns the tally of the load with this first client.
    pub fn load(&self, client: u32) -> LoadTally {
        self.loads.get(&client).copied().unwrap_or_default()
    }

    pub(crate) fn count(&mut self, load: u32, outcome: Outcome) {
        let tally = self.loads.get_or_default(load);
        tally.ended += 1;
        tally.acknowledged += u64::from(outcome == Outcome::Acknowledged);
    }

    pub(crate) fn of_line(&mut self, line: usize) -> &mut StepOutcome {
        &mut Arc::make_mut(&mut self.lines[line]).outcome
    }

    /// Notes that all servers that a line has started now serve.
    pub(crate) fn serve(&mut self, line: usize, replayed: Option<(Node, Replayed)>, now_ns: u64) {
        let line = Arc::make_mut(&mut self.lines[line]);
        line.outcome.result = StepResult::Serving;
        line.replayed = replayed;
        line.changed_ns = now_ns;
    }

    /// Returns the line that runs in this event, if there is one.
    pub(crate) fn acting(&mut self, event: u64) -> Option<&mut LineOutcome> {
        self.lines.last_mut().filter(|line| line.event == event).map(Arc::make_mut)
    }

    /// Adds an event in a session to the outcome of the line that has set its watch.
    pub(crate) fn fired(&mut self, client: Option<&str>, key: &str, printed: &str, now_ns: u64) {
        let has_set = |line: &&mut Arc<LineOutcome>| {
            line.watch.as_ref().is_some_and(|(name, own)| name.as_deref() == client && own == key)
        };
        let Some(line) = self.lines.iter_mut().rfind(has_set).map(Arc::make_mut) else { return };
        line.outcome.digest = xxh3_64_with_seed(printed.as_bytes(), line.outcome.digest);
        line.changed_ns = now_ns;
        if let StepResult::Answered(Response::Watching(events)) = &mut line.outcome.result {
            *events += 1;
        }
    }

    pub(crate) fn drop_requests(&mut self) {
        self.replace(&StepResult::Waiting, None, &StepResult::Answered(Response::Lost));
    }

    /// Changes a result in all lines, or in those of one server.
    fn replace(&mut self, old: &StepResult, node: Option<Node>, new: &StepResult) {
        let is_it = |line: &&mut Arc<LineOutcome>| {
            line.outcome.result == *old && node.is_none_or(|it| line.outcome.servers.contains(&it))
        };
        for line in self.lines.iter_mut().filter(is_it) {
            Arc::make_mut(line).outcome.result = new.clone();
        }
    }

    /// Notes that the line of this event could not act on one of its servers.
    pub(crate) fn skip(&mut self, event: u64) {
        if let Some(line) = self.acting(event) {
            line.targets = line.targets.saturating_sub(1);
            if line.targets == 0 {
                line.outcome.result = StepResult::Skipped;
            }
        }
    }

    /// Follows the snapshot that a line has asked a server for.
    pub(crate) fn follow_snapshot(&mut self, node: Node, event: u64, step: SnapshotStep) {
        match step {
            SnapshotStep::Begun => {}
            SnapshotStep::Skipped => self.skip(event),
            SnapshotStep::Written => {
                self.replace(&StepResult::Saving, Some(node), &StepResult::Saved);
            }
        }
    }

    /// Ends the starts and snapshots of a server that has stopped. A reload stops its servers before it starts them.
    pub(crate) fn stopped(&mut self, node: Node, event: u64, has_exited: bool) {
        let is_fault = self.lines.last().is_some_and(|line| line.event == event);
        for (line, nodes) in std::mem::take(&mut self.starting) {
            if !nodes.contains(&node) || self.lines[line].event == event {
                self.starting.push((line, nodes));
            } else if has_exited && !is_fault {
                self.of_line(line).result = StepResult::Exited(node);
            }
        }
        self.replace(&StepResult::Saving, Some(node), &StepResult::Interrupted);
    }
}
