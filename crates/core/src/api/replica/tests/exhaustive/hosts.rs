//! Numbers the states of single replicas, and remembers the result of each input in each state. A search then runs the
//! real code once for each such pair, however many states of the cluster contain it.
//!
//! A replica cannot be cloned, so a state is rebuilt by replaying the inputs that first led to it.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::rc::Rc;

use raft::{ConfChange, ConfChangeType, MessageType, NodeId};

use crate::api::replica::state::{Standing, State};
use crate::api::replica::wire::{self, Body, Packet};
use crate::{Disk, Error, Event, Replica, ReplicaConfig, StateMachine, Unsynced};

/// No history has this many heartbeats, so only `Input::Timeout` lets a timer expire.
const ELECTION_TICKS: u32 = 100;
/// Bounds the memory of the replicas that are kept to save a replay.
const LIVE_MAX: usize = 2000;

pub(super) type StateId = u32;
/// The recipient, and the number of the bytes.
pub(super) type MessageId = (NodeId, u32);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Input {
    /// Starts on an empty disk.
    Wipe,
    /// Founds a cluster on an empty disk, and starts.
    Found,
    Restart,
    Receive(MessageId),
    Heartbeat,
    /// Lets an election timeout pass.
    Timeout,
    Write,
    AddVoter(NodeId),
    AddLearner(NodeId),
    Remove(NodeId),
}

/// A rule of the protocol, which a test can disable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    EmptyReplicaWaits,
    BarrierIsCommitted,
    VoterStartsAsLearner,
    FoundingTakesNoRequests,
}

/// What the checks need of a state.
#[derive(Debug, Default)]
pub(super) struct View {
    /// The applied commands. Each starts with its index.
    pub(super) writes: Vec<u8>,
    pub(super) applied: u64,
    /// Whether it has applied its whole log, and has no promotion left.
    pub(super) is_idle: bool,
    /// Its term, if it takes requests.
    pub(super) leads_in: Option<u64>,
    pub(super) is_raft_leader: bool,
    pub(super) is_catching_up: bool,
    pub(super) voters: Vec<NodeId>,
    pub(super) learners: Vec<NodeId>,
}

pub(super) struct Step {
    pub(super) next: StateId,
    pub(super) sent: Vec<MessageId>,
    pub(super) events: Vec<Event<()>>,
}

pub(super) struct Hosts {
    founders: Vec<NodeId>,
    disabled: Option<Rule>,
    /// Each state with the state and the input before it. State `id - 1` is replica `id` before its first start.
    states: Vec<(Option<(StateId, Input)>, View)>,
    by_hash: BTreeMap<u64, StateId>,
    steps: BTreeMap<(StateId, Input), Rc<Step>>,
    messages: Vec<Rc<[u8]>>,
    message_numbers: BTreeMap<Rc<[u8]>, u32>,
    live: BTreeMap<StateId, Host>,
}

struct Host {
    id: NodeId,
    starts: u64,
    disk: Disk,
    replica: Option<Replica<Writes>>,
}

/// All applied commands, joined.
struct Writes(Vec<u8>);

impl StateMachine for Writes {
    type Response = ();

    fn apply(&mut self, _: &mut Disk, _: u64, command: &[u8]) -> Result<(), Error> {
        self.0.extend(command);
        Ok(())
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.clone()
    }

    fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        self.0 = snapshot.to_vec();
        Ok(())
    }
}

impl Hosts {
    pub(super) fn new(replicas: u64, founders: u64, disabled: Option<Rule>) -> Hosts {
        Hosts {
            founders: (1..=founders).collect(),
            disabled,
            states: (0..replicas).map(|_| (None, View::default())).collect(),
            by_hash: BTreeMap::new(),
            steps: BTreeMap::new(),
            messages: Vec::new(),
            message_numbers: BTreeMap::new(),
            live: BTreeMap::new(),
        }
    }

    pub(super) fn view(&self, state: StateId) -> &View {
        &self.states[state as usize].1
    }

    pub(super) fn step_count(&self) -> usize {
        self.steps.len()
    }

    /// Passes an input to a replica, and lets it work.
    pub(super) fn step(&mut self, state: StateId, input: Input) -> Result<Rc<Step>, Error> {
        if let Some(step) = self.steps.get(&(state, input)) {
            return Ok(Rc::clone(step));
        }
        let mut host = self.rebuild(state)?;
        let output = self.run(&mut host, input)?;
        let sent =
            output.messages.into_iter().map(|(to, bytes)| (to, self.number(bytes))).collect();
        let next = *self.by_hash.entry(host.hash()).or_insert_with(|| {
            self.states.push((Some((state, input)), host.view()));
            StateId::try_from(self.states.len() - 1).unwrap()
        });
        if self.live.len() == LIVE_MAX {
            self.live.clear();
        }
        self.live.insert(next, host);
        let step = Rc::new(Step { next, sent, events: output.events });
        self.steps.insert((state, input), Rc::clone(&step));
        Ok(step)
    }

    fn rebuild(&mut self, state: StateId) -> Result<Host, Error> {
        if let Some(host) = self.live.remove(&state) {
            return Ok(host);
        }
        let Some((before, input)) = self.states[state as usize].0 else {
            let id = u64::from(state) + 1;
            return Ok(Host { id, starts: 0, disk: Disk::new(), replica: None });
        };
        let mut host = self.rebuild(before)?;
        let _repeated = self.run(&mut host, input)?;
        Ok(host)
    }

    fn number(&mut self, bytes: Vec<u8>) -> u32 {
        *self.message_numbers.entry(bytes.into()).or_insert_with_key(|bytes| {
            self.messages.push(Rc::clone(bytes));
            u32::try_from(self.messages.len() - 1).unwrap()
        })
    }

    fn run(&self, host: &mut Host, input: Input) -> Result<crate::Output<()>, Error> {
        if matches!(input, Input::Wipe | Input::Found | Input::Restart) {
            self.start(host, input)?;
        }
        let replica = host.replica.as_mut().unwrap();
        let requested = match input {
            Input::Wipe | Input::Found | Input::Restart => Ok(()),
            Input::Receive((_, number)) => self.receive(replica, &self.messages[number as usize]),
            Input::Heartbeat => replica.tick(),
            Input::Timeout => (0..2 * ELECTION_TICKS)
                .try_for_each(|_| if replica.node.has_ready() { Ok(()) } else { replica.tick() }),
            Input::Write => {
                let last = replica.node.log().last_id();
                let command = [last.index + 1, last.term, replica.nonce].map(u64::to_le_bytes);
                replica.propose(command.as_flattened()).map(drop)
            }
            Input::AddVoter(node_id) if self.disabled == Some(Rule::VoterStartsAsLearner) => {
                let change_type = ConfChangeType::AddNode;
                let change = ConfChange { change_type, node_id, ..ConfChange::default() };
                replica.input(|node| node.propose_conf_change(change)).map(drop)
            }
            Input::AddVoter(id) => replica.add_voter(id).map(drop),
            Input::AddLearner(id) => replica.add_learner(id).map(drop),
            Input::Remove(id) => replica.remove_member(id).map(drop),
        };
        match requested {
            // A change may be impossible, and a second founding is another cluster.
            Ok(()) | Err(Error::Busy | Error::Invalid(_) | Error::Malformed(_)) => {}
            Err(error) => return Err(error),
        }
        replica.work(&mut host.disk)
    }

    fn start(&self, host: &mut Host, input: Input) -> Result<(), Error> {
        host.starts += 1;
        let founders = if self.founders.contains(&host.id) { &self.founders[..] } else { &[] };
        let mut config = ReplicaConfig::new(host.id, founders);
        config.election_ticks = ELECTION_TICKS;
        config.nonce = Some(host.id << 32 | host.starts);
        host.disk.crash(Unsynced::Lost);
        if input != Input::Restart {
            host.disk = Disk::new();
        }
        if input == Input::Found {
            Replica::found(&mut host.disk, "/log", &config, &Writes(Vec::new()))?;
        }
        let mut replica = Replica::open(&mut host.disk, "/log", &config, Writes(Vec::new()))?;
        if self.disabled == Some(Rule::EmptyReplicaWaits) && host.starts > 1 {
            replica.state.standing = Standing::Current;
        }
        if self.disabled == Some(Rule::FoundingTakesNoRequests) && host.starts > 1 {
            replica.state.identity.is_founding = false;
        }
        host.replica = Some(replica);
        Ok(())
    }

    fn receive(&self, replica: &mut Replica<Writes>, bytes: &[u8]) -> Result<(), Error> {
        let packet = wire::decode(bytes)?;
        let Packet { from, nonce, .. } = packet;
        // Any clock can be fast. A request that is ignored during a lease is just a lost message.
        if let Body::Raft(message, _) = &packet.body
            && matches!(message.msg_type, MessageType::PreVote | MessageType::Vote)
        {
            replica.input(raft::RawNode::forget_leader)?;
        }
        if self.disabled == Some(Rule::BarrierIsCommitted)
            && matches!(packet.body, Body::Rejoin)
            && let Some(term) = replica.leading_term().filter(|_| replica.leader().is_some())
        {
            let index = replica.node.log().last_index();
            replica.note_sender(from, nonce, false);
            replica.node.reset_progress(from);
            replica.send_body(from, Body::Admit { nonce, term, index });
            return Ok(());
        }
        replica.on_packet(packet)
    }
}

impl Host {
    fn view(&self) -> View {
        let replica = self.replica.as_ref().unwrap();
        let raft::ConfState { voters, learners, .. } = replica.members();
        View {
            writes: replica.machine.0.clone(),
            applied: replica.applied,
            is_idle: replica.applied == replica.node.log().last_index()
                && replica.requests.promotions().is_empty(),
            leads_in: replica.leading_term().filter(|_| replica.leader().is_some()),
            is_raft_leader: replica.leading_term().is_some(),
            is_catching_up: replica.is_catching_up(),
            voters,
            learners,
        }
    }

    /// Covers all of a replica but its timers and its place in the WAL. After `work`, the disk has nothing else.
    fn hash(&self) -> u64 {
        let replica = self.replica.as_ref().unwrap();
        let node = format!("{:?}", replica.node);
        let (before, timers) = node.split_once("heartbeat_elapsed").unwrap();
        let (_, after) = timers.split_once("heartbeat_timeout").unwrap();
        let peers = replica.peers.iter().map(|it| (it.id, it.nonce, it.is_current, it.barrier));
        let mut peers: Vec<_> = peers.collect();
        peers.sort_by_key(|peer| peer.0);
        let state = State { log_end: (0, 0), ..replica.state };
        let rest = (state, peers, &replica.requests, replica.last_index_at_change);
        let mut hasher = DefaultHasher::new();
        (replica.nonce, before, after, format!("{rest:?}"), &replica.machine.0).hash(&mut hasher);
        hasher.finish()
    }
}
