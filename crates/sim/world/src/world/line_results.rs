//! Notes the [outcome](crate::activity::Outcomes) of each line, if the world belongs to a timeline.

use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64;

use super::World;
use crate::activity::{Arrival, LineOutcome, Outcomes, Started};
use crate::base::{ClientId, Node};
use crate::engine::{Ended, Subscription, WatchAnswer};
use crate::fault::{Chosen, Crash, Fault, Reload};
use crate::machine::Replayed;
use crate::scenario::{Action, HostAction, LoadCommand, Statement};
use crate::view::{Client, Response, StepOutcome, StepResult, TrailKind};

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
        let mut outcome = StepOutcome::from(result);
        if let Action::Fault(fault) = action {
            outcome.servers = self.named(fault);
        }
        let line = LineOutcome {
            event: self.event,
            leader: self.leader(),
            targets: outcome.servers.len(),
            outcome: self.of_message(action).unwrap_or(outcome),
            started: matches!(action, Action::Expect(_))
                .then_some(Started::Expectation(self.judgements.len())),
            changed_ns: 0,
            replayed: None,
            watch: session_watch(action),
            action: id,
        };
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
    fn first_result(&self, action: &Action) -> (StepResult, Vec<Node>) {
        let starting = |nodes: Vec<Node>| {
            (if nodes.is_empty() { StepResult::Skipped } else { StepResult::Starting }, nodes)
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
                StepResult::Skipped
            }
            Action::Fault(fault @ Fault::Crash(Crash { at_disk_operation: None, .. })) => {
                self.unsynced_write(&self.named(fault)).unwrap_or(StepResult::PowerCut)
            }
            Action::Load(LoadCommand::Stop) => StepResult::Done,
            // A load or a command gets its result if it can act.
            Action::Load(_) | Action::Client(_) => StepResult::Skipped,
            Action::Host(HostAction::Start(node, _)) => {
                return starting(Vec::from_iter((!self.machine(*node).is_up()).then_some(*node)));
            }
            Action::Host(HostAction::Copy(..)) => StepResult::Copied,
            Action::Host(HostAction::Move(..)) => StepResult::Moved,
            Action::Host(HostAction::Remove(_)) => StepResult::Removed,
            Action::Host(HostAction::MakeDirectory(_)) => StepResult::Made,
            Action::Host(HostAction::Defragment(_)) => StepResult::Answered(Response::Defragmented),
            Action::Host(HostAction::Restore(..)) => StepResult::Restored,
            _ => StepResult::Done,
        };
        (result, Vec::new())
    }

    /// Returns the outcome of a fault that hits one message. In another run, its number can be another message's.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other faults name no message")]
    fn of_message(&self, action: &Action) -> Option<StepOutcome> {
        let chosen = match action {
            Action::Fault(Fault::Hold(hold)) => Chosen::Number(hold.message),
            Action::Fault(Fault::Twin(twin)) => Chosen::Number(twin.message),
            Action::Fault(Fault::Deliver(deliver)) => deliver.message,
            Action::Fault(Fault::Lose(lose)) => lose.message,
            _ => return None,
        };
        let Some(flight) = self.chosen(chosen).and_then(|number| self.network.flight(number))
        else {
            return Some(StepResult::Skipped.into());
        };
        Some(StepOutcome {
            result: StepResult::Done,
            servers: vec![flight.from, flight.to],
            digest: xxh3_64(&postcard::to_vec(&flight.message).expect("plain data")),
        })
    }

    fn named(&self, fault: &Fault) -> Vec<Node> {
        fault.targets().into_iter().flat_map(|target| self.targets(target)).collect()
    }

    /// Returns a power cut's result, if one of these servers has logged the user's last write and not synced it.
    fn unsynced_write(&self, nodes: &[Node]) -> Option<StepResult> {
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
        Some(StepResult::Unsynced { entry, only_on })
    }

    /// Returns the line that is acting.
    pub(super) fn acting_line(&mut self) -> Option<&mut LineOutcome> {
        let event = self.event;
        self.outcomes_mut()?.acting(event)
    }

    /// Sets the result of the line that is acting.
    pub(super) fn set_result(&mut self, result: StepResult) {
        if let Some(line) = self.acting_line() {
            line.outcome.result = result;
        }
    }

    /// Notes what the acting line has started, unless there was no room for it.
    pub(super) fn set_started(&mut self, started: Option<Started>) {
        if let Some(line) = self.acting_line() {
            line.started = started;
        }
    }

    /// Notes a message for a watcher that has not handled it yet.
    pub(super) fn note_message(&mut self, watcher: u64, answer: &WatchAnswer) {
        let watcher = self.clients.watcher(watcher).filter(|it| it.client == ClientId::CONSOLE);
        let (Some(watcher), Some(activity)) = (watcher, &mut self.activity) else { return };
        let lines = activity.outcomes.lines.len();
        let arrival = Arrival { event: self.event, at_ns: self.now_ns, lines };
        activity.outcomes.streams.receive(watcher, answer, &arrival);
        if let Subscription::Session(session) = watcher.subscription()
            && let (Some(key), [event]) = (session.watched_key(answer), &answer.events()[..])
        {
            activity.outcomes.fired(session.client_name(), key, &event.print(), self.now_ns);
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
            let outcome = activity.outcomes.of_line(line);
            outcome.result = StepResult::Answered(ended.response());
            outcome.digest = ended.printed_digest();
        }
    }

    /// Ends the lines that start servers, once all of those serve.
    pub(super) fn follow_starts(&mut self) {
        let all_serve =
            |(_, nodes): &(usize, Vec<Node>)| nodes.iter().all(|node| self.is_serving(*node));
        let Some(at) = self.outcomes().and_then(|it| it.starting.iter().position(all_serve)) else {
            return;
        };
        let replayed = self.outcomes().and_then(|it| self.longest_replay(&it.starting[at].1));
        let now_ns = self.now_ns();
        if let Some(outcomes) = self.outcomes_mut() {
            let (line, _) = outcomes.starting.remove(at);
            outcomes.serve(line, replayed, now_ns);
        }
        self.follow_starts();
    }

    /// Returns the first of these servers that has replayed the most, unless none has replayed anything.
    fn longest_replay(&self, nodes: &[Node]) -> Option<(Node, Replayed)> {
        let of = |node: &Node| Some((*node, self.machine(*node).server()?.replayed()));
        let all = nodes.iter().filter_map(of).filter(|(_, replayed)| replayed.count > 0);
        all.rev().max_by_key(|(_, replayed)| replayed.count)
    }
}

/// Returns the client's name and the key, if a line sets a watch in a session.
fn session_watch(action: &Action) -> Option<(Option<String>, String)> {
    let Action::Client(request) = action else { return None };
    let key = request.command.watched_key()?.to_owned();
    Some((request.command.session()?.client_name().map(str::to_owned), key))
}
