//! Visits every state of a cluster that a scenario's bounds allow, breadth first, and checks each.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

use raft::NodeId;

use super::hosts::{Hosts, Input, MessageId, Rule, StateId, View};
use crate::Event;

/// Each replica gets two chances to win an election.
const RECOVERY_PASSES: u64 = 2;
/// One input that causes more messages has started an endless exchange.
const MESSAGES_MAX: usize = 1000;

#[derive(Debug, Clone, Copy)]
pub(super) struct Scenario {
    pub(super) replicas: u64,
    pub(super) founders: u64,
    /// Whether the search starts with the call of `found`. Otherwise it starts after the founding, and after `setup`.
    pub(super) is_founding: bool,
    /// Requests to replica 1, which run without faults.
    pub(super) setup: &'static [Input],
    /// What a leader may be asked, beside a write.
    pub(super) changes: &'static [Input],
    /// Whether replica 1 may also found again on its wiped disk.
    pub(super) founds_again: bool,
    pub(super) budget: Budget,
}

/// What a schedule may still do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Budget {
    pub(super) rounds: u8,
    pub(super) wipes: u8,
    pub(super) restarts: u8,
    /// The rounds whose undelivered messages stay in the network.
    pub(super) delays: u8,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Cluster {
    hosts: Vec<StateId>,
    delayed: Vec<MessageId>,
    budget: Budget,
    /// The longest sequence of writes that a replica has applied.
    writes: Vec<u8>,
    guarantee: Guarantee,
    /// The last wiped replica, until it has caught up.
    lost: Option<NodeId>,
}

/// What the docs guarantee from here on, beside safety.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Guarantee {
    Nothing,
    /// The cluster recovers. It may have under three voters, now or later.
    Recovery,
    /// The same, but it has not been asked to shrink.
    RecoveryWhileGrowing,
    RecoveryFromOneLoss,
}

/// The steps to a state, last first.
struct Trace(String, Option<Rc<Trace>>);

pub(super) struct Search {
    scenario: Scenario,
    hosts: Hosts,
    visited: BTreeSet<Cluster>,
    /// The states of the replicas, with the writes and whether recovery is guaranteed, that have passed `recover`.
    recovered: BTreeSet<(Vec<StateId>, Vec<u8>, bool)>,
    queue: VecDeque<(Cluster, Rc<Trace>)>,
}

impl Search {
    /// Returns the numbers of cluster states and of replica steps, or a violation with its schedule.
    pub(super) fn run(scenario: Scenario, disabled: Option<Rule>) -> Result<[usize; 2], String> {
        let mut search = Search {
            scenario,
            hosts: Hosts::new(scenario.replicas, scenario.founders, disabled),
            visited: BTreeSet::new(),
            recovered: BTreeSet::new(),
            queue: VecDeque::new(),
        };
        let first = search.first_state()?;
        search.visit(first, || "start".to_owned(), None);
        while let Some((cluster, trace)) = search.queue.pop_front() {
            let checked = search.recover(&cluster).and_then(|()| search.expand(&cluster, &trace));
            if let Err(violation) = checked {
                let steps = std::iter::successors(Some(&*trace), |trace| trace.1.as_deref());
                let mut steps: Vec<&str> = steps.map(|trace| trace.0.as_str()).collect();
                steps.reverse();
                return Err(format!("{violation}, after:\n  {}", steps.join("\n  ")));
            }
        }
        Ok([search.visited.len(), search.hosts.step_count()])
    }

    fn first_state(&mut self) -> Result<Cluster, String> {
        let mut cluster = Cluster {
            hosts: (0..).take(self.ids().count()).collect(),
            delayed: Vec::new(),
            budget: self.scenario.budget,
            writes: Vec::new(),
            guarantee: Guarantee::RecoveryWhileGrowing,
            lost: None,
        };
        for id in self.ids() {
            self.step(&mut cluster, id, if id == 1 { Input::Found } else { Input::Wipe })?;
        }
        if !self.scenario.is_founding {
            for input in [&[Input::Heartbeat, Input::Write], self.scenario.setup].concat() {
                self.settle(&mut cluster, 1, input)?;
            }
        }
        Ok(cluster)
    }

    fn visit(&mut self, cluster: Cluster, step: impl Fn() -> String, before: Option<&Rc<Trace>>) {
        if !self.visited.contains(&cluster) {
            self.visited.insert(cluster.clone());
            self.queue.push_back((cluster, Rc::new(Trace(step(), before.cloned()))));
        }
    }

    fn expand(&mut self, cluster: &Cluster, trace: &Rc<Trace>) -> Result<(), String> {
        for id in self.ids() {
            for input in self.faults(cluster, id) {
                let next = self.inject(cluster.clone(), id, input)?;
                self.visit(next, || format!("{input:?} on {id}"), Some(trace));
            }
        }
        if cluster.budget.rounds == 0 {
            return Ok(());
        }
        let mut cluster = cluster.clone();
        cluster.budget.rounds -= 1;
        for id in self.ids() {
            for input in self.triggers(&cluster, id) {
                let mut next = cluster.clone();
                let sent = self.step(&mut next, id, input)?;
                let name = format!("{input:?} on {id}");
                for side in self.sides().filter(|side| side.contains(&id)) {
                    self.round(next.clone(), &sent, &side, &name, trace)?;
                }
            }
        }
        let late = std::mem::take(&mut cluster.delayed);
        for side in self.sides().filter(|_| !late.is_empty()) {
            self.round(cluster.clone(), &late, &side, "the delayed messages", trace)?;
        }
        Ok(())
    }

    fn faults(&self, cluster: &Cluster, id: NodeId) -> Vec<Input> {
        let Budget { wipes, restarts, .. } = cluster.budget;
        let faults = [
            (Input::Restart, restarts > 0),
            (Input::Wipe, wipes > 0),
            (Input::Found, wipes > 0 && id == 1 && self.scenario.founds_again),
        ];
        faults.into_iter().filter_map(|(input, is_allowed)| is_allowed.then_some(input)).collect()
    }

    fn inject(
        &mut self,
        mut cluster: Cluster,
        id: NodeId,
        input: Input,
    ) -> Result<Cluster, String> {
        if input == Input::Restart {
            cluster.budget.restarts -= 1;
        } else {
            cluster.budget.wipes -= 1;
            let is_only_loss = cluster.lost.replace(id).is_none_or(|lost| lost == id);
            let is_spare = cluster.guarantee == Guarantee::RecoveryFromOneLoss && is_only_loss;
            if !is_spare || input == Input::Found {
                cluster.guarantee = Guarantee::Nothing;
            }
        }
        self.step(&mut cluster, id, input)?;
        Ok(cluster)
    }

    fn triggers(&self, cluster: &Cluster, id: NodeId) -> Vec<Input> {
        let view = self.view(cluster, id);
        if view.leads_in.is_some() {
            [&[Input::Heartbeat, Input::Write], self.scenario.changes].concat()
        } else if view.is_raft_leader {
            vec![Input::Heartbeat]
        } else {
            vec![Input::Timeout]
        }
    }

    /// Delivers messages in order to the replicas of one side. The round can end after each message.
    fn round(
        &mut self,
        mut cluster: Cluster,
        sent: &[MessageId],
        side: &[NodeId],
        name: &str,
        trace: &Rc<Trace>,
    ) -> Result<(), String> {
        let mut in_flight = sent.to_vec();
        for count in 0..MESSAGES_MAX {
            let step = |rest| format!("{name}, {count} messages to {side:?}, the rest {rest}");
            self.visit(cluster.clone(), || step("lost"), Some(trace));
            if cluster.budget.delays > 0 && cluster.budget.rounds > 0 && !in_flight.is_empty() {
                let mut delaying = cluster.clone();
                delaying.budget.delays -= 1;
                delaying.delayed.extend(&in_flight);
                self.visit(delaying, || step("delayed"), Some(trace));
            }
            let Some(at) = in_flight.iter().position(|(to, _)| side.contains(to)) else {
                return Ok(());
            };
            let message = in_flight.remove(at);
            let responses = self.step(&mut cluster, message.0, Input::Receive(message));
            in_flight.extend(responses.map_err(|it| format!("{it} in {name} to {side:?}"))?);
        }
        Err(format!("the messages of {name} to {side:?} never end"))
    }

    /// Runs one input, checks safety, and returns the messages.
    fn step(
        &mut self,
        cluster: &mut Cluster,
        id: NodeId,
        input: Input,
    ) -> Result<Vec<MessageId>, String> {
        let voters = &self.view(cluster, id).voters;
        if matches!(input, Input::AddLearner(it) | Input::Remove(it) if voters.contains(&it))
            && voters.len() <= 3
        {
            let guarantee =
                if cluster.lost.is_some() { Guarantee::Nothing } else { Guarantee::Recovery };
            cluster.guarantee = cluster.guarantee.min(guarantee);
        }
        let state = &mut cluster.hosts[position(id)];
        let step = self.hosts.step(*state, input).map_err(|it| format!("replica {id}: {it}"))?;
        *state = step.next;

        let view = self.hosts.view(step.next);
        if view.writes.starts_with(&cluster.writes) {
            cluster.writes.clone_from(&view.writes);
        } else if !cluster.writes.starts_with(&view.writes) {
            return Err(format!("replica {id} has applied other writes"));
        }
        for other in self.ids() {
            let View { writes, applied, .. } = self.view(cluster, other);
            let next_write = cluster.writes[writes.len()..].first_chunk();
            if next_write.is_some_and(|index| u64::from_le_bytes(*index) <= *applied) {
                return Err(format!("replica {other} has lost a write"));
            }
        }
        let is_rival = |other| other != id && self.view(cluster, other).leads_in == view.leads_in;
        if view.leads_in.is_some() && self.ids().any(is_rival) {
            return Err(format!("replica {id} is the second leader of its term"));
        }

        cluster.lost.take_if(|lost| *lost == id && !view.is_catching_up);
        // The event of one promotion says nothing about a second promotion, whose request has not ended.
        let has_three_voters = |event: &Event<()>| {
            matches!(event, Event::Applied(..)) && self.scenario.founders >= 3
                || matches!(event, Event::MembersChanged(_))
                    && view.voters.len() >= 3
                    && view.is_idle
        };
        if cluster.guarantee == Guarantee::RecoveryWhileGrowing
            && step.events.iter().any(has_three_voters)
        {
            cluster.guarantee = Guarantee::RecoveryFromOneLoss;
        }
        Ok(step.sent.clone())
    }

    fn settle(&mut self, cluster: &mut Cluster, id: NodeId, input: Input) -> Result<(), String> {
        let mut in_flight = VecDeque::from(self.step(cluster, id, input)?);
        for _ in 0..MESSAGES_MAX {
            let Some(message) = in_flight.pop_front() else { return Ok(()) };
            in_flight.extend(self.step(cluster, message.0, Input::Receive(message))?);
        }
        Err(format!("the messages of {input:?} on {id} never end"))
    }

    /// Ends all faults. A new write exposes a lost write, and must reach all members if recovery is guaranteed.
    fn recover(&mut self, cluster: &Cluster) -> Result<(), String> {
        let is_guaranteed = cluster.guarantee != Guarantee::Nothing;
        if !self.recovered.insert((cluster.hosts.clone(), cluster.writes.clone(), is_guaranteed)) {
            return Ok(());
        }
        let mut cluster = cluster.clone();
        let passes = if is_guaranteed { RECOVERY_PASSES } else { 1 };
        for id in (0..passes).flat_map(|_| 1..=self.scenario.replicas).collect::<Vec<_>>() {
            if !self.ids().any(|id| self.view(&cluster, id).is_raft_leader) {
                self.settle(&mut cluster, id, Input::Timeout)?;
            }
            for leader in self.ids() {
                if self.try_leader(&mut cluster, leader)? {
                    return Ok(());
                }
            }
        }
        if is_guaranteed { Err("the cluster never recovers".to_owned()) } else { Ok(()) }
    }

    /// Returns whether this replica leads, and has brought a new write to all its members.
    fn try_leader(&mut self, cluster: &mut Cluster, id: NodeId) -> Result<bool, String> {
        if self.view(cluster, id).is_raft_leader {
            self.settle(cluster, id, Input::Heartbeat)?;
        }
        let before = cluster.writes.len();
        if self.view(cluster, id).leads_in.is_some() {
            self.settle(cluster, id, Input::Write)?;
        }
        let leader = self.view(cluster, id);
        let has_write = |view: &View| view.writes.len() > before && !view.is_catching_up;
        let mut members = leader.voters.iter().chain(&leader.learners);
        if leader.leads_in.is_some() && members.all(|id| has_write(self.view(cluster, *id))) {
            return Ok(true);
        }
        // The restart stands for the timers that depose a leader, or that repeat a snapshot.
        if leader.is_raft_leader {
            self.settle(cluster, id, Input::Restart)?;
        }
        Ok(false)
    }

    fn view(&self, cluster: &Cluster, id: NodeId) -> &View {
        self.hosts.view(cluster.hosts[position(id)])
    }

    fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        1..=self.scenario.replicas
    }

    /// Each set of replicas that is not empty.
    fn sides(&self) -> impl Iterator<Item = Vec<NodeId>> + use<> {
        let replicas = self.scenario.replicas;
        let side = move |bits: u32| (1..=replicas).filter(|id| bits >> (id - 1) & 1 == 1).collect();
        (1..1 << replicas).map(side)
    }
}

fn position(id: NodeId) -> usize {
    usize::try_from(id - 1).unwrap()
}
