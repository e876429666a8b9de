//! The operator workload, which changes the membership of a running cluster.
//!
//! ```text
//! load operator think=1s..5s for=30s
//! ```
//!
//! The operator runs one action at a time. It adds and starts spare machines as learners or voters, promotes learners,
//! removes members and transfers leadership. A removed member's disk is wiped after a while, and the machine may join
//! again.
//!
//! The operator wipes a disk only after the removal was acknowledged or the removed server exited because of it. It
//! also waits until there is a leader without that member. In a two-member cluster, the remaining member may need the
//! removed member's vote again: the removal is in its log, but a power loss may have erased the commit index. A change
//! that got no response is checked again in the next turn.
//!
//! With `hurry=true`, half of the actions follow the previous one within [`HURRY`], without waiting for its response.
//! Half of the membership changes are also followed at once by a leadership transfer. With `defrag=true`, the operator
//! also defragments servers.

use std::fmt;

use ordered::Map;
use serde::{Deserialize, Serialize};

use crate::base::{MILLISECOND_NS, Node, Outcome, SECOND_NS, Span};
use crate::engine::Ended;
use crate::engine::etcd::{Command, Maintenance, MemberCommand};
use crate::machine::{Blame, Machine, Power};
use crate::rng::{Consumer, Stream};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::Words;
use crate::scenario::yes_or_no;
use crate::workload::{Host, LoadCommand, LoadEnd, Quota, Running, Stored, Workload};

/// How long a removed server lingers before its machine is replaced.
const LINGERS: Span = Span::milliseconds(1_000, 9_000);
/// The number of times that the operator starts an added machine before giving up.
const STARTS_MAX: u32 = 8;
/// How long an operator waits for an answer.
const TIMEOUT_NS: u64 = 7_000 * MILLISECOND_NS;

/// The pause between actions with `hurry=true`: about as long as a leader takes to commit an entry.
const HURRY: Span = Span::milliseconds(0, 15);

/// The minimum pause after a turn without a request.
const IDLE_NS: u64 = MILLISECOND_NS;

/// The settings of an operator workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operator {
    /// The delay between a response and the next change.
    pub think: Span,
    /// Whether the operator often continues without waiting for a response. Fingerprints cover the effects of this
    /// field and `defragments`, but not the fields themselves.
    #[serde(skip)]
    pub hurries: bool,
    /// Whether the operator also defragments servers.
    #[serde(skip)]
    pub defragments: bool,
    /// When it ends.
    pub until: LoadEnd,
}

const SETTINGS: [&str; 5] = ["think", "hurry", "defrag", "for", "count"];

impl Workload for Operator {
    type Running = RunningOperator;

    fn parse(words: &mut Words, _: Context) -> Result<Operator, Problem> {
        let think = Span { low_ns: SECOND_NS, high_ns: 5 * SECOND_NS };
        let until = LoadEnd::Never;
        let mut operator = Operator { think, hurries: false, defragments: false, until };
        for (name, value, word) in words.settings("`think=1s..5s`")? {
            match name.as_str() {
                "think" => {
                    let (low_ns, high_ns) = value.time_span()?;
                    operator.think = Span { low_ns, high_ns };
                }
                "hurry" => operator.hurries = yes_or_no(&value)?,
                "defrag" => operator.defragments = yes_or_no(&value)?,
                "for" | "count" => operator.until.set(&name, &value, &word)?,
                _ => return Err(word.unknown_setting(&name, &SETTINGS)),
            }
        }
        Ok(operator)
    }

    fn start(self, host: &mut dyn Host, client: u32) -> RunningOperator {
        let mut running = RunningOperator {
            quota: Quota::new(host.now_ns(), self.until),
            operator: self,
            client,
            stream: host.own_stream(client),
            memory: Memory::default(),
            next_ns: None,
        };
        running.think(host);
        running
    }
}

impl fmt::Display for Operator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "load operator think={}", self.think)?;
        if self.hurries {
            f.write_str(" hurry=true")?;
        }
        if self.defragments {
            f.write_str(" defrag=true")?;
        }
        self.until.print(f)
    }
}

/// The cluster state that the operator acts on.
struct ClusterStatus {
    /// The members according to the best-informed server, and whether each is a voter.
    members: Vec<(Node, bool)>,
    leader: Option<Node>,
    up: Vec<Node>,
    /// Machines without a log.
    empty: Vec<Node>,
    /// Machines whose server ended because it was removed.
    removed: Vec<Node>,
    /// Machines that had a failed fsync. Their page cache has data that is marked clean but is not on disk.
    failed: Vec<Node>,
}

impl ClusterStatus {
    /// Returns the voters or the learners.
    fn of_kind(&self, voter: bool) -> Vec<Node> {
        let its = self.members.iter().filter(|(_, votes)| *votes == voter);
        its.map(|(node, _)| *node).collect()
    }

    fn of(host: &dyn Host) -> ClusterStatus {
        let members = host.newest_server().map_or_default(|server| server.members());
        ClusterStatus::new(host.machines(), members, host.leader())
    }

    fn new(
        machines: &[Machine],
        members: Vec<(Node, bool)>,
        leader: Option<Node>,
    ) -> ClusterStatus {
        let nodes_where = |is_so: &dyn Fn(&Machine) -> bool| {
            machines.iter().filter(|machine| is_so(machine)).map(Machine::node).collect()
        };
        let was_removed = |machine: &Machine| matches!(machine.power(), Power::Failed(fatal) if fatal.blames == Blame::Removed);
        ClusterStatus {
            members,
            leader,
            up: nodes_where(&Machine::is_up),
            empty: nodes_where(&|machine| !machine.has_log()),
            removed: nodes_where(&was_removed),
            failed: nodes_where(&|machine| machine.disk.faults().met.failed_syncs > 0),
        }
    }
}

/// The state that the operator keeps between turns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Memory {
    /// Servers that were removed, and when their machines are replaced.
    gone: Map<Node, u64>,
    /// The machine that was added last, and the number of times it has been started since.
    added: Option<(Node, u32)>,
}

/// A running operator workload.
#[derive(Clone, Debug)]
pub struct RunningOperator {
    operator: Operator,
    client: u32,
    quota: Quota,
    stream: Stream,
    memory: Memory,
    /// The time of the next turn; `None` while waiting for a response.
    next_ns: Option<u64>,
}

/// The operator's state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperatorHead {
    #[serde(with = "crate::scenario::as_line")]
    operator: Operator,
    client: u32,
    quota: Quota,
    position: u128,
    memory: Memory,
    next_ns: Option<u64>,
}

impl Running for RunningOperator {
    fn payload(&self) -> LoadCommand {
        LoadCommand::Operator(self.operator.clone())
    }

    fn quota(&self) -> &Quota {
        &self.quota
    }

    fn clients(&self) -> (u32, u32) {
        (self.client, 1)
    }

    fn turn(&mut self, host: &mut dyn Host, client: u32) {
        let cluster = ClusterStatus::of(host);
        let replaced = self.replace(host.now_ns(), &cluster);
        let started = self.start(&cluster);
        let asked = self.ask(&cluster);
        for node in replaced {
            host.replace_machine(node);
        }
        if let Some(node) = started {
            host.start_server(node);
        }
        match asked {
            Some((node, command)) => {
                self.quota.begin();
                self.next_ns = None;
                let changed = matches!(command, Command::Member(_)).then_some(node);
                host.ask(client, node, command.into(), TIMEOUT_NS);
                if self.operator.hurries {
                    self.go_on(host, &cluster, changed);
                }
            }
            None => self.think(host),
        }
    }

    fn ended(&mut self, host: &mut dyn Host, _client: u32, ended: &Ended, _resends_writes: bool) {
        let command = ended.operation.command.etcd();
        if let Command::Member(MemberCommand::Remove { node }) = command
            && ended.outcome == Outcome::Acknowledged
        {
            let at_ns = host.now_ns() + self.stream.within(LINGERS);
            self.memory.gone.insert(*node, at_ns);
        }
        // With `hurry=true`, the operator may already have continued without the response.
        if self.next_ns.is_none() {
            self.think(host);
        }
    }

    fn streams(&mut self) -> Vec<&mut Stream> {
        vec![&mut self.stream]
    }

    /// Resumes an operator whose request will never get a response, after a think time.
    fn wake(&mut self, now_ns: u64) -> Vec<(u32, u64)> {
        let next_ns = match self.next_ns {
            Some(next_ns) => next_ns,
            None => self.thinks_until(now_ns),
        };
        vec![(self.client, next_ns)]
    }
}

impl Stored for RunningOperator {
    type Head = OperatorHead;

    fn head(&self) -> OperatorHead {
        OperatorHead {
            operator: self.operator.clone(),
            client: self.client,
            quota: self.quota,
            position: self.stream.position(),
            memory: self.memory.clone(),
            next_ns: self.next_ns,
        }
    }

    fn resume(seed: u64, head: OperatorHead) -> RunningOperator {
        let OperatorHead { operator, client, quota, position, memory, next_ns } = head;
        let stream = Stream::at(seed, Consumer::Session(client), position);
        RunningOperator { operator, client, quota, stream, memory, next_ns }
    }
}

impl RunningOperator {
    fn think(&mut self, host: &mut dyn Host) {
        let next_ns = self.thinks_until(host.now_ns());
        host.turn_at(self.client, next_ns);
    }

    fn thinks_until(&mut self, now_ns: u64) -> u64 {
        let next_ns = now_ns + self.stream.within(self.operator.think).max(IDLE_NS);
        self.next_ns = Some(next_ns);
        next_ns
    }

    /// Continues without waiting for the response, half of the time.
    fn go_on(&mut self, host: &mut dyn Host, cluster: &ClusterStatus, changed: Option<Node>) {
        let handover = changed.filter(|_| self.stream.below(2) == 0);
        if let Some((node, command)) = handover.and_then(|node| self.hand_over(cluster, node)) {
            host.ask(self.client, node, command.into(), TIMEOUT_NS);
        }
        if self.stream.below(2) == 0 {
            let next_ns = host.now_ns() + self.stream.within(HURRY).max(IDLE_NS);
            self.next_ns = Some(next_ns);
            host.turn_at(self.client, next_ns);
        }
    }

    /// Builds a leadership transfer. It is sent to the leader, or to `server` if there is no leader.
    fn hand_over(&mut self, cluster: &ClusterStatus, server: Node) -> Option<(Node, Command)> {
        let target = self.one_of(&cluster.of_kind(true))?;
        Some((cluster.leader.unwrap_or(server), Command::MoveLeader(target)))
    }

    fn replace(&mut self, now_ns: u64, cluster: &ClusterStatus) -> Vec<Node> {
        for node in &cluster.removed {
            if !self.memory.gone.contains_key(node) {
                let at_ns = now_ns + self.stream.within(LINGERS);
                self.memory.gone.insert(*node, at_ns);
            }
        }
        let is_missed = |node: &Node| {
            cluster.leader.is_none() || cluster.members.iter().any(|(member, _)| member == node)
        };
        let due = self.memory.gone.iter().filter(|(_, at_ns)| **at_ns <= now_ns);
        let due: Vec<Node> = due.map(|(node, _)| *node).filter(|node| !is_missed(node)).collect();
        for node in &due {
            self.memory.gone.remove(node);
        }
        due
    }

    /// Chooses an added machine to start, until it runs. A machine that had a failed fsync is skipped, since it must be
    /// powered off first.
    fn start(&mut self, cluster: &ClusterStatus) -> Option<Node> {
        let (node, starts) = self.memory.added?;
        if cluster.up.contains(&node) || starts == STARTS_MAX {
            self.memory.added = None;
            return None;
        }
        self.memory.added = Some((node, starts + 1));
        (!cluster.failed.contains(&node)).then_some(node)
    }

    fn ask(&mut self, cluster: &ClusterStatus) -> Option<(Node, Command)> {
        let server = self.one_of(&cluster.up)?;
        let (voters, learners) = (cluster.of_kind(true), cluster.of_kind(false));
        if voters.is_empty() {
            return None;
        }
        let is_spare = |node: &&Node| {
            let is_member = cluster.members.iter().any(|(member, _)| member == *node);
            let is_added = self.memory.added.is_some_and(|(added, _)| added == **node);
            !is_member && !is_added && !self.memory.gone.contains_key(node)
        };
        let spare: Vec<Node> = cluster.empty.iter().filter(is_spare).copied().collect();
        let few = voters.len() < 3;
        let weights = [
            if spare.is_empty() {
                0
            } else if few {
                8
            } else {
                3
            },
            if voters.len() < 2 {
                0
            } else if few {
                1
            } else {
                4
            },
            if learners.is_empty() { 0 } else { 4 },
            if voters.len() < 2 { 0 } else { 3 },
            if self.operator.defragments { 3 } else { 0 },
        ];
        let command = match self.pick(&weights)? {
            0 => {
                let (node, learner) = (self.one_of(&spare)?, self.stream.below(2) == 0);
                self.memory.added = Some((node, 0));
                MemberCommand::Add { node, learner }
            }
            1 => MemberCommand::Remove { node: self.leaver(cluster)? },
            2 => {
                let node = self.one_of(&learners)?;
                let leader = cluster.leader.unwrap_or(server);
                return Some((leader, Command::Member(MemberCommand::Promote { node })));
            }
            3 => return self.hand_over(cluster, server),
            _ => return Some((server, Command::Maintenance(Maintenance::Defrag))),
        };
        Some((server, Command::Member(command)))
    }

    /// Chooses the member to be removed: often one that is down.
    fn leaver(&mut self, cluster: &ClusterStatus) -> Option<Node> {
        let members: Vec<Node> = cluster.members.iter().map(|(node, _)| *node).collect();
        let is_down = |node: &&Node| !cluster.up.contains(node);
        let down: Vec<Node> = members.iter().filter(is_down).copied().collect();
        if !down.is_empty() && self.stream.below(4) > 0 {
            return self.one_of(&down);
        }
        self.one_of(&members)
    }

    fn pick(&mut self, weights: &[u64]) -> Option<usize> {
        let total: u64 = weights.iter().sum();
        let mut drawn = self.stream.below(total.max(1));
        weights.iter().position(|weight| match drawn.checked_sub(*weight) {
            Some(rest) => {
                drawn = rest;
                false
            }
            None => true,
        })
    }

    fn one_of(&mut self, nodes: &[Node]) -> Option<Node> {
        let bound = nodes.len() as u64;
        let drawn = (bound > 0).then(|| self.stream.below(bound))?;
        nodes.get(usize::try_from(drawn).ok()?).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::ClusterSpec;

    #[test]
    fn operator_does_not_start_an_added_machine_that_had_a_failed_fsync() {
        let mut machine = Machine::new(&ClusterSpec::default(), Node(3));
        let (think, until) = (Span::milliseconds(1, 2), LoadEnd::Never);
        let mut operator = RunningOperator {
            operator: Operator { think, hurries: false, defragments: false, until },
            client: 1,
            quota: Quota::new(0, until),
            stream: Stream::at(1, Consumer::Session(1), 0),
            memory: Memory { added: Some((Node(3), 0)), ..Memory::default() },
            next_ns: None,
        };
        let mut starts = |machine: &Machine| {
            operator.start(&ClusterStatus::new(std::slice::from_ref(machine), Vec::new(), None))
        };
        assert_eq!(starts(&machine), Some(Node(3)), "it is down");
        let mut faults = machine.disk.faults().clone();
        faults.met.failed_syncs = 1;
        machine.disk.set_faults(faults);
        assert_eq!(starts(&machine), None, "its cache is not to be trusted");
    }
}
