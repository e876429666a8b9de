//! Notes the [outcome](crate::activity::Outcomes) of each line, if the world belongs to a timeline.

use std::sync::Arc;

use super::World;
use crate::activity::{LineOutcome, LineResult, Outcomes};
use crate::base::{ClientId, Node};
use crate::engine::Ended;
use crate::fault::{Crash, Fault, Reload};
use crate::scenario::{Action, LoadCommand, Statement};
use crate::view::{Client, TrailKind};

/// A row of the list has room for a short error.
const PRINTED_MAX: usize = 120;

impl World {
    /// Returns the outcomes of the last lines. A resumed world has none for its earlier lines.
    pub fn outcomes(&self) -> Option<&Outcomes> {
        Some(&self.activity.as_ref()?.outcomes)
    }

    /// Returns the outcome of a line by its position among all lines that have run.
    pub fn outcome(&self, line: u64) -> Option<&LineOutcome> {
        let later = self.recorded_count().checked_sub(line + 1)?;
        let mut lines = self.outcomes()?.lines().iter();
        lines.nth_back(usize::try_from(later).ok()?).map(Arc::as_ref)
    }

    fn outcomes_mut(&mut self) -> Option<&mut Outcomes> {
        Some(&mut self.activity.as_mut()?.outcomes)
    }

    /// Adds the outcome of a line that is about to act.
    pub(super) fn begin_outcome(&mut self, id: u64, action: &Action) {
        if self.activity.is_none() {
            return;
        }
        let (result, starting) = self.first_result(action);
        let targets = if let Action::Fault(fault) = action { self.named(fault).len() } else { 0 };
        let (event, leader) = (self.event, self.leader());
        let line = LineOutcome { event, leader, result, action: id, targets };
        let Some(outcomes) = self.outcomes_mut() else { return };
        if !starting.is_empty() {
            outcomes.starting.push((outcomes.lines.len(), starting));
        }
        if matches!(action, Action::Fault(Fault::Reload(_))) {
            outcomes.drop_requests();
        }
        outcomes.lines.push(Arc::new(line));
    }

    /// Adds the outcome of the reload with which a resumed world has just begun.
    pub(super) fn follow_reload(&mut self) {
        let reload = Action::Fault(Fault::Reload(Reload));
        let line = Statement::At(self.now_ns, reload.clone());
        if self.recorded.last().is_some_and(|last| last.statement == line) {
            self.begin_outcome(u64::MAX, &reload);
        }
    }

    /// Returns what is known before a line acts, and the servers that it starts.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others get a result as they act")]
    fn first_result(&self, action: &Action) -> (LineResult, Vec<Node>) {
        let starting = |nodes: Vec<Node>| {
            (if nodes.is_empty() { LineResult::Skipped } else { LineResult::Starting }, nodes)
        };
        let result = match action {
            Action::Fault(Fault::Reload(_)) => return starting(self.members()),
            Action::Fault(
                fault @ (Fault::Restart(_) | Fault::RestartExisting(_) | Fault::RestartAlone(_)),
            ) => {
                let mut nodes = self.named(fault);
                nodes.retain(|node| !self.machine(*node).is_up());
                return starting(nodes);
            }
            Action::Fault(fault) if !fault.targets().is_empty() && self.named(fault).is_empty() => {
                LineResult::Skipped
            }
            Action::Fault(fault @ Fault::Crash(Crash { at_disk_operation: None, .. })) => {
                self.unsynced_write(&self.named(fault)).unwrap_or(LineResult::PowerCut)
            }
            Action::Load(LoadCommand::Stop) => LineResult::Done,
            // A load that finds room gets its result when it starts.
            Action::Load(_) => LineResult::Skipped,
            Action::Expect(_) => LineResult::Expectation(self.judgements.len()),
            _ => LineResult::Done,
        };
        (result, Vec::new())
    }

    fn named(&self, fault: &Fault) -> Vec<Node> {
        fault.targets().into_iter().flat_map(|target| self.targets(target)).collect()
    }

    /// Returns a power cut's result, if one of these servers has logged the user's last write and not synced it.
    fn unsynced_write(&self, nodes: &[Node]) -> Option<LineResult> {
        let trail = self.trails.changes().last().filter(|trail| trail.overwritten_in.is_none())?;
        let has = |node: Node, kind| {
            let since_ns = self.machine(node).started_ns;
            let mut steps = trail.steps.iter().filter(|step| step.at_ns >= since_ns);
            steps.any(|step| (step.kind, step.node) == (kind, Some(node)))
        };
        let waits = |node: &Node| {
            let is_voter = self.status(*node).is_some_and(|status| !status.is_learner);
            is_voter && has(*node, TrailKind::Appended) && !has(*node, TrailKind::Synced)
        };
        let entry = trail.index.filter(|_| nodes.iter().any(waits))?;
        let is_mixed = nodes.iter().any(|node| has(*node, TrailKind::Synced));
        let only_on = nodes.iter().copied().filter(|node| is_mixed && waits(node)).collect();
        Some(LineResult::Unsynced { entry, only_on })
    }

    /// Sets the result of the line that is acting.
    pub(super) fn set_result(&mut self, result: LineResult) {
        let event = self.event;
        if let Some(outcomes) = self.outcomes_mut() {
            outcomes.set_at(event, result);
        }
    }

    /// Notes the end of a request of the console or of a load.
    pub(super) fn note_answer(&mut self, ended: &Ended) {
        let (Some(activity), operation) = (&mut self.activity, &ended.operation) else { return };
        if let Some(Client::Load(load)) = activity.client(operation.client, &operation.command) {
            // A ZooKeeper load closes its session when it ends.
            if operation.command.verb() != "close" {
                activity.outcomes.count(load, ended.outcome);
            }
        } else if operation.client == ClientId::CONSOLE
            && let Some(line) =
                activity.outcomes.lines.iter().rposition(|line| line.action == operation.action)
        {
            let result = LineResult::Answered {
                reply: ended.answer.body.reply(ended.outcome),
                revision: ended.answer.revision,
                printed: ended.last_line().chars().take(PRINTED_MAX).collect(),
            };
            activity.outcomes.set(line, result);
        }
    }

    /// Ends the lines that start servers, once all of those serve.
    pub(super) fn follow_starts(&mut self) {
        let all_serve =
            |(_, nodes): &(usize, Vec<Node>)| nodes.iter().all(|node| self.is_serving(*node));
        let Some(at) = self.outcomes().and_then(|it| it.starting.iter().position(all_serve)) else {
            return;
        };
        if let Some(outcomes) = self.outcomes_mut() {
            let (line, _) = outcomes.starting.remove(at);
            outcomes.set(line, LineResult::Serving);
        }
        self.follow_starts();
    }
}
