//! Adapts the etcd server to the simulator: maps machine names to member IDs, and scenario commands to API calls.

use std::ops::Range;
use std::sync::Arc;

use ::etcd::membership::Cluster;
use ::etcd::mvcc::{CompactionState, KeyRange, RangeOptions, Store};
use ::etcd::proto::LoggedRequest;
use ::etcd::request::{Reply, RequestError, RequestId, WatchCreate, WatchRequest, WatchStreamId};
use ::etcd::server::{
    Cause, Effects as EtcdEffects, Input as EtcdInput, Peer, Phase, Server as EtcdServer,
    ServerConfig, Ticks,
};
use bytes::Bytes;
use disk::{Disk, DiskError};
use ordered::Set;
use raft::MessageType;

use super::config::founder;
use super::disarm::Disarm;
use super::identity::Memory;
use super::{Command, Dial, Maintenance, Message, bugs, request};
use crate::base::{ClientId, Node, Role, Timer};
use crate::bugs::BugId;
use crate::engine::{self, AnswerBody, Launch, ServerEvent, StartContext};
use crate::machine::{
    Answer, Blame, Certainty, ClientOutput, Compactions, Effects, Fatal, Input, Leased, Process,
    Proposed, Replayed, ServerStatus, Start, StreamInput,
};
use crate::rng::Stream;

/// An etcd server and the names of its peers.
#[derive(Clone, Debug)]
pub struct Server {
    etcd: EtcdServer,
    /// The peers' machines by member ID. They come from the startup configuration, or from messages that arrived before
    /// the log listed the peer.
    machines: Vec<(u64, Node)>,
    /// How many machines there are.
    nodes: u32,
    /// The `alarm disarm` commands in progress.
    disarms: Vec<Disarm>,
    /// Empty between steps. It keeps its memory for the next one.
    effects: EtcdEffects,
}

/// Creates a server that has not accessed its disk yet.
pub(super) fn start(
    site: &StartContext<'_>,
    memory: &mut Memory,
    bugs: &Set<BugId>,
    stream: &mut Stream,
) -> engine::Server {
    let (spec, seed) = (site.spec, stream.draw());
    let pre_vote = spec.engine.etcd().pre_votes(spec.seed);
    let pre_vote = pre_vote.unwrap_or_else(|| stream.below(2) == 1);
    let (config, mut machines) = if let Some(Launch { config, machines, .. }) = site.launch {
        (config.clone(), [machines.clone(), memory.launch(config)].concat())
    } else {
        let config = memory
            .join(site)
            .map_or_else(|| founder(spec, site.node), |own| own.config(spec, site.node));
        let machine_of = |peer: &Peer| Some((peer.id, request::node_named(&peer.name)?));
        let machines = config.peers.iter().filter_map(machine_of).collect();
        (
            ServerConfig { forces_new_cluster: site.start == Start::ForceNewCluster, ..config },
            machines,
        )
    };
    machines.retain(|(_, node)| (1..=spec.nodes).contains(&node.0));
    let etcd =
        EtcdServer::new(ServerConfig { pre_vote, bugs: bugs::of_servers(bugs), ..config }, seed);
    engine::Server::Etcd(Box::new(Server {
        etcd,
        machines,
        nodes: spec.nodes,
        disarms: Vec::new(),
        effects: EtcdEffects::default(),
    }))
}

impl Server {
    /// The wrapped server, for views.
    pub fn server(&self) -> &EtcdServer {
        &self.etcd
    }

    /// Finds the machine that runs a member. Initial members come from the startup configuration. Later members come
    /// from the log, by name once they have started. Updating a peer URL breaks no connection, since each member opens
    /// its own connections to the others.
    pub fn node_of(&self, id: u64) -> Option<Node> {
        let peer = self.machines.iter().find(|(peer, _)| *peer == id);
        let joined = || {
            let member = self.etcd.view().cluster()?.member(id)?;
            let named = request::node_named(&member.name);
            let node = named.or_else(|| request::node_at(member.peer_urls.first()?));
            node.filter(|node| (1..=self.nodes).contains(&node.0))
        };
        peer.map(|(_, machine)| *machine).or_else(joined)
    }

    /// Records the machine that a member's message came from, so that the server can respond to a member that it does
    /// not know yet, or that has moved. Source: etcd release-3.4, `rafthttp/http.go` (`AddRemote`).
    fn note_member_machine(&mut self, id: u64, node: Node) {
        if self.node_of(id) != Some(node) {
            self.machines.retain(|(peer, _)| *peer != id);
            self.machines.push((id, node));
        }
    }

    /// The member ID on a machine. Members that joined later have new IDs.
    fn id_of(&self, node: Node) -> u64 {
        let cluster = self.etcd.view().cluster();
        let mut members = cluster.into_iter().flat_map(Cluster::members);
        let member = members.find(|member| self.node_of(member.id) == Some(node));
        let url = request::peer_url(node);
        let known = self.peers().iter().find(|peer| peer.peer_url == url);
        member.map(|member| member.id).or_else(|| known.map(|peer| peer.id)).unwrap_or(0)
    }

    fn peers(&self) -> &[Peer] {
        &self.etcd.view().config().peers
    }

    fn input(&self, input: Input) -> EtcdInput {
        match input {
            Input::Boot => EtcdInput::Boot,
            Input::Tick => EtcdInput::Tick,
            Input::Timers => EtcdInput::Timers,
            Input::Campaign => EtcdInput::Campaign,
            Input::Snapshot => unreachable!("only ZooKeeper has this command"),
            Input::Stop => EtcdInput::Stop,
            Input::Message(message) => message_input(message),
            Input::Synced(ticket) => EtcdInput::Synced(ticket),
            Input::SyncFailed(ticket, error) => EtcdInput::SyncFailed(ticket, error),
            Input::Request { id, command, .. } => {
                let request = request::of(command.etcd(), |node| self.id_of(node));
                let request =
                    request::signed(request.expect("a watch is no request"), command.etcd());
                EtcdInput::Request { id: RequestId(id), request }
            }
            Input::GaveUp(request) => EtcdInput::GaveUp(RequestId(request)),
            Input::Watch { stream, payload } => {
                EtcdInput::Watch { stream: WatchStreamId(stream), request: watch_request(&payload) }
            }
            Input::Unreachable(peer) => EtcdInput::Unreachable(self.id_of(peer)),
        }
    }

    /// Intercepts a response to `alarm disarm`, and returns the command's next request.
    fn disarm(&mut self) -> Option<EtcdInput> {
        let own = &mut self.effects;
        for at in 0..self.disarms.len() {
            let disarm = &mut self.disarms[at];
            let id = disarm.id();
            let Some(place) = own.replies.iter().position(|reply| reply.0 == id) else { continue };
            if let Some(request) = disarm.answered(&mut own.replies[place].1) {
                drop(own.replies.remove(place));
                return Some(EtcdInput::Request { id, request });
            }
            self.disarms.remove(at);
            return self.disarm();
        }
        None
    }

    fn convert_effects(&mut self, effects: &mut Effects) {
        let mut messages = std::mem::take(&mut self.effects.messages);
        for message in messages.drain(..) {
            // A member may be added before its machine is there.
            let Some(to) = self.node_of(message.to) else { continue };
            effects.messages.push((to, Message::Raft(Arc::new(message)).into()));
        }
        effects.trace.extend(self.effects.trace.drain(..).map(ServerEvent::Etcd));
        let replies = self.effects.replies.drain(..);
        effects
            .to_clients
            .extend(replies.map(|(id, result)| ClientOutput::Reply(id.0, answer(result))));
        if !self.effects.is_empty() {
            let rarer = std::mem::take(&mut self.effects);
            self.rarer_effects(rarer, effects);
        }
        self.effects.messages = messages;
    }

    /// Converts the effects that most steps do not have.
    fn rarer_effects(&self, from: EtcdEffects, effects: &mut Effects) {
        for snapshot in from.snapshots {
            let Some(to) = self.node_of(snapshot.message.to) else { continue };
            effects.messages.push((to, Message::Snapshot(Arc::new(snapshot)).into()));
        }
        for status in from.snapshot_statuses {
            let Some(to) = self.node_of(status.to) else { continue };
            effects.messages.push((to, Message::SnapshotStatus(status).into()));
        }
        for message in from.hashes {
            let Some(to) = self.node_of(message.to) else { continue };
            effects.messages.push((to, Message::Hash(Arc::new(message)).into()));
        }
        let own = self.member_id();
        let dials = from.dials.into_iter().map(|to| (to, Message::Dial(Dial { from: own, to })));
        let removed = from.removed.into_iter().map(|to| (to, Message::Removed(to)));
        let to_machines =
            dials.chain(removed).filter_map(|(to, message)| Some((self.node_of(to)?, message)));
        effects.messages.extend(to_machines.map(|(to, message)| (to, message.into())));
        let ended = from.watch_ended.into_iter();
        effects
            .to_clients
            .extend(ended.map(|(id, error)| ClientOutput::WatchEnded(id.0, error.into())));
        let response = |response| Arc::new(engine::WatchAnswer::Etcd(response));
        let heard = from.watch.into_iter();
        effects.to_clients.extend(heard.map(|(id, one)| ClientOutput::Watch(id.0, response(one))));
    }
}

/// The proposal ID stored in an entry.
fn proposal_of(entry: &raft::Entry) -> Option<u64> {
    if entry.entry_type == raft::EntryType::ConfChange {
        return raft::ConfChange::decode(&entry.data).ok().map(|change| change.id);
    }
    match LoggedRequest::decode(&entry.data) {
        Ok(LoggedRequest::V3(request)) => request.header.map(|header| header.id),
        Ok(LoggedRequest::Empty | LoggedRequest::V2(_)) | Err(_) => None,
    }
}

/// Converts a Raft role for the views.
pub fn role(role: raft::Role) -> Role {
    match role {
        raft::Role::Follower => Role::Follower,
        raft::Role::PreCandidate => Role::PreCandidate,
        raft::Role::Candidate => Role::Candidate,
        raft::Role::Leader => Role::Leader,
    }
}

fn timer(ticks: Ticks) -> Timer {
    Timer { elapsed: ticks.elapsed, timeout: ticks.timeout }
}

impl Process for Server {
    fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if let Input::Request { id, command, .. } = &input
            && *command.etcd() == Command::Maintenance(Maintenance::AlarmDisarm)
        {
            self.disarms.push(Disarm::new(RequestId(*id)));
        }
        if let Input::Request { id, command, .. } = &input
            && matches!(command.etcd(), Command::Call(call) if call.requires_leader())
            && self.etcd.view().leader() == raft::NONE
        {
            effects.to_clients.push(ClientOutput::Reply(*id, answer(Err(RequestError::NoLeader))));
            return Ok(());
        }
        let mut input = Some(self.input(input));
        self.effects.wants_decisions = effects.wants_decisions;
        let mut ended = Ok(());
        while let Some(next) = input.filter(|_| ended.is_ok()) {
            ended = self.etcd.step(now_ns, next, disk, &mut self.effects);
            input = self.disarm();
        }
        self.convert_effects(effects);
        ended.map_err(|own| fatal(own.reason, &own.cause))
    }

    fn member_id(&self) -> u64 {
        self.etcd.view().config().id
    }

    fn member_ids(&self) -> Vec<(u64, bool)> {
        let members = self.etcd.view().cluster().into_iter().flat_map(Cluster::members);
        members.map(|member| (member.id, !member.is_learner)).collect()
    }

    fn cluster_id(&self) -> u64 {
        self.etcd.view().cluster_id()
    }

    fn data_digest(&self) -> Option<u64> {
        let view = self.etcd.view();
        let store = view.store().filter(|_| view.phase() == Phase::Serving)?;
        let pairs = store.range(&KeyRange::all(), RangeOptions::default()).ok()?.kvs;
        let add = |sum, bytes: &[u8]| xxhash_rust::xxh3::xxh3_64_with_seed(bytes, sum);
        let start = store.revision().cast_unsigned();
        Some(pairs.iter().fold(start, |sum, pair| add(add(sum, pair.key), pair.value)))
    }

    fn uses_pre_vote(&self) -> bool {
        self.etcd.view().config().pre_vote
    }

    fn members(&self) -> Vec<(Node, bool)> {
        let members = self.etcd.view().cluster().into_iter().flat_map(Cluster::members);
        members.filter_map(|member| Some((self.node_of(member.id)?, !member.is_learner))).collect()
    }

    fn note_sender(&mut self, from: Node, message: &engine::Message) {
        match message.etcd() {
            // A proposal that a follower forwards to the leader still names its original sender.
            Message::Raft(message)
                if matches!(
                    message.msg_type,
                    MessageType::Prop | MessageType::ReadIndex | MessageType::TransferLeader
                ) => {}
            Message::Raft(message) => self.note_member_machine(message.from, from),
            Message::Snapshot(snapshot) => self.note_member_machine(snapshot.message.from, from),
            Message::Dial(Dial { from: id, .. }) => self.note_member_machine(*id, from),
            Message::Removed(_) | Message::SnapshotStatus(_) | Message::Hash(_) => {}
        }
    }

    fn reseed(&mut self, seed: u64) {
        self.etcd.reseed(seed);
    }

    fn set_machines(&mut self, nodes: u32) {
        self.nodes = nodes;
    }

    fn is_serving(&self) -> bool {
        self.etcd.view().phase() == Phase::Serving
    }

    fn replayed(&self) -> Replayed {
        let ::etcd::server::Replayed { entries, bytes } = self.etcd.view().replayed();
        Replayed::entries(entries, bytes)
    }

    fn is_booting(&self) -> bool {
        matches!(self.etcd.view().phase(), Phase::Off | Phase::Booting)
    }

    fn status(&self) -> ServerStatus {
        let view = self.etcd.view();
        let log = view.log();
        let id = self.member_id();
        let is_learner = |cluster: &Cluster| cluster.member(id).is_some() && !cluster.has_vote(id);
        ServerStatus {
            is_booting: self.is_booting(),
            role: role(view.role()),
            is_learner: view.cluster().is_some_and(is_learner),
            term: view.term(),
            leader: self.node_of(view.leader()),
            vote: self.node_of(view.vote()),
            last_index: log.last_index,
            commit: log.committed,
            applied: log.applied,
            revision: view.store().map_or(0, Store::revision),
            election: timer(view.election()),
        }
    }

    fn proposals(&self, entries: Range<u64>) -> Vec<Proposed> {
        let carried = |entry: &raft::Entry| {
            let proposal = proposal_of(entry)?;
            Some(Proposed { proposal, index: entry.index, term: entry.term })
        };
        self.etcd.view().entries(entries).iter().filter_map(carried).collect()
    }

    fn turns(&self) -> u64 {
        let view = self.etcd.view();
        view.turns().last().map_or(0, |turn| 2 * turn.number - u64::from(view.is_syncing()))
    }

    fn leases(&self, most: usize) -> Vec<Leased> {
        let Some(lessor) = self.etcd.view().lessor() else { return Vec::new() };
        let leases = lessor.leases().take(most).filter_map(|(id, lease)| {
            let keys = (
                lease.keys.iter().next().map_or_default(|key| key.to_vec()),
                lease.keys.len() as u64,
            );
            Some(Leased {
                id,
                ttl_s: lease.ttl.unsigned_abs(),
                expires_ns: lessor.expires_ns(id)?,
                keys,
            })
        });
        leases.collect()
    }

    fn compactions(&self) -> Compactions {
        let Some(store) = self.etcd.view().store() else { return Compactions::default() };
        let walked = store.compaction_progress().filter(|progress| {
            matches!(progress.stage, CompactionState::Backend(_) | CompactionState::Finished)
        });
        let (scheduled, finished) = self.etcd.view().durable_compactions();
        let walked = walked.map_or(finished, |progress| progress.revision);
        Compactions { scheduled, walked, finished }
    }

    fn value(&self, key: &[u8]) -> Option<Vec<u8>> {
        let key = KeyRange::One(Bytes::copy_from_slice(key));
        let found = self.etcd.view().store()?.range(&key, RangeOptions::default()).ok()?;
        found.kvs.into_iter().next().map(|pair| pair.value.to_vec())
    }
}

#[allow(irrefutable_let_patterns, reason = "there may be one engine or several")]
fn message_input(message: engine::Message) -> EtcdInput {
    let engine::Message::Etcd(message) = message else { unreachable!("etcd hears etcd alone") };
    match message {
        Message::Raft(message) => EtcdInput::Message(Box::new(Arc::unwrap_or_clone(message))),
        Message::Dial(Dial { from, .. }) => EtcdInput::Dialed(from),
        Message::Removed(_) => EtcdInput::Removed,
        Message::Snapshot(snapshot) => {
            EtcdInput::Snapshot(Box::new(Arc::unwrap_or_clone(snapshot)))
        }
        Message::SnapshotStatus(status) => EtcdInput::SnapshotStatus(status),
        Message::Hash(message) => EtcdInput::Hash(*message),
    }
}

fn watch_request(payload: &StreamInput) -> WatchRequest {
    match payload {
        StreamInput::OpenWatch { watch, from_revision, client } => {
            WatchRequest::Create(WatchCreate {
                // As etcdctl does.
                requires_leader: *client == ClientId::CONSOLE,
                start_revision: *from_revision,
                ..request::watch(watch.etcd())
            })
        }
        StreamInput::Sent(command) => request::on_stream(command.etcd()),
        StreamInput::Taken(responses) => WatchRequest::Taken { responses: *responses },
        StreamInput::OpenSession { .. } | StreamInput::Ping => unreachable!("etcd has no sessions"),
        StreamInput::Close => WatchRequest::Close,
    }
}

/// Converts etcd's response to the simulator's `Answer`.
fn answer(result: Result<Reply, RequestError>) -> Answer {
    match result {
        Ok(reply) => Answer {
            certainty: Certainty::Done,
            revision: reply.revision(),
            body: AnswerBody::Etcd(reply),
        },
        Err(error) => Answer {
            certainty: if error.may_take_effect() {
                Certainty::Unknown
            } else {
                Certainty::NotDone
            },
            revision: None,
            body: if error.is_deterministic() {
                AnswerBody::Error(error.into())
            } else {
                AnswerBody::Unavailable(error.into())
            },
        },
    }
}

/// Converts the exit of etcd's server to the simulator's `Fatal`.
pub fn fatal(reason: String, cause: &Cause) -> Fatal {
    let blames = match cause {
        Cause::Disk(DiskError::NoSpace) => Blame::NoSpace,
        Cause::Disk(DiskError::Io { .. }) => Blame::Call,
        Cause::Checksum => Blame::Checksum,
        Cause::Removed => Blame::Removed,
        Cause::Terminated => Blame::Signal,
        Cause::Disk(_) | Cause::Invalid => Blame::Nothing,
    };
    Fatal { reason, blames, place: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_only_a_message_told_of_can_be_answered() {
        let etcd = EtcdServer::new(founder(&crate::scenario::ClusterSpec::default(), Node(1)), 1);
        let effects = EtcdEffects::default();
        let mut server =
            Server { etcd, machines: Vec::new(), nodes: 3, disarms: Vec::new(), effects };
        let mut hears = |msg_type, node| {
            let message = raft::Message { msg_type, from: 77, ..raft::Message::default() };
            server.note_sender(node, &Message::Raft(Arc::new(message)).into());
            server.node_of(77)
        };
        assert_eq!(hears(MessageType::Prop, Node(2)), None, "passed on by its leader of before");
        assert_eq!(hears(MessageType::AppResp, Node(4)), Some(Node(4)));
    }
}
