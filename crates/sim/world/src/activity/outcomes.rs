//! How each line of a run has ended, for the list of steps. `world/line_results.rs` notes it as it happens.

use std::sync::Arc;

use ordered::Map;

use crate::base::{Node, Outcome};
use crate::view::Reply;

/// What became of one line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LineOutcome {
    /// The event in which the line ran.
    pub event: u64,
    /// The leader at that time.
    pub leader: Option<Node>,
    /// The result so far.
    pub result: LineResult,
    pub(crate) action: u64,
    /// The number of its servers that have not skipped it.
    pub(crate) targets: usize,
}

/// The result of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LineResult {
    /// The line has run, and has no result of its own.
    Done,
    /// It could not act in that state.
    Skipped,
    /// The host has refused it with this message.
    Refused(String),
    /// Its request has no response yet.
    Waiting,
    /// A reload has dropped its request.
    Dropped,
    /// Its request has ended.
    Answered {
        /// What the client has learned.
        reply: Reply,
        /// The revision or zxid in the response.
        revision: Option<i64>,
        /// The start of the last line that the client prints.
        printed: String,
    },
    /// It has started the load with this first client.
    Load(u32),
    /// It has cut the power, and every server had synced the user's last write or had not logged it.
    PowerCut,
    /// It has cut the power of a server that had logged the user's last write and not synced it.
    Unsynced {
        /// The entry of that write.
        entry: u64,
        /// The servers that had not synced it, if the line has also cut the power of one that had.
        only_on: Vec<Node>,
    },
    /// It starts servers, and not all of them have served since.
    Starting,
    /// All servers that it starts serve clients.
    Serving,
    /// This server has exited during its start.
    Exited(Node),
    /// It is the expectation at this position.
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

    pub(crate) fn set(&mut self, line: usize, result: LineResult) {
        Arc::make_mut(&mut self.lines[line]).result = result;
    }

    /// Sets the result of the line that runs in this event, if there is one.
    pub(crate) fn set_at(&mut self, event: u64, result: LineResult) {
        if let Some(line) = self.lines.last_mut().filter(|line| line.event == event) {
            Arc::make_mut(line).result = result;
        }
    }

    pub(crate) fn drop_requests(&mut self) {
        for line in self.lines.iter_mut().filter(|line| line.result == LineResult::Waiting) {
            Arc::make_mut(line).result = LineResult::Dropped;
        }
    }

    /// Notes that the line of this event could not act on one of its servers.
    pub(crate) fn skip(&mut self, event: u64) {
        if let Some(line) = self.lines.last_mut().filter(|line| line.event == event) {
            let line = Arc::make_mut(line);
            line.targets = line.targets.saturating_sub(1);
            if line.targets == 0 {
                line.result = LineResult::Skipped;
            }
        }
    }

    /// Ends the starts of a server that has stopped. A reload stops its servers before it starts them.
    pub(crate) fn stopped(&mut self, node: Node, event: u64, has_exited: bool) {
        let is_fault = self.lines.last().is_some_and(|line| line.event == event);
        for (line, nodes) in std::mem::take(&mut self.starting) {
            if !nodes.contains(&node) || self.lines[line].event == event {
                self.starting.push((line, nodes));
            } else if has_exited && !is_fault {
                self.set(line, LineResult::Exited(node));
            }
        }
    }
}
