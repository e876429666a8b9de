//! What the pictures need to remember of a run: roles, partitions, votes, sizes, outcomes and each client's latest request.
//!
//! Only a timeline keeps this. It is for display: nothing in the world depends on it, and a reload discards it.

mod level;
mod outcomes;
mod storage;
mod streams;

use std::collections::VecDeque;
use std::sync::Arc;

use ordered::Map;

pub use self::level::{Level, Levels};
pub use self::outcomes::{LineOutcome, LoadTally, Outcomes, Started};
pub use self::storage::{PowerCut, StoragePast};
pub(crate) use self::streams::Arrival;
pub use self::streams::{News, StreamTally, stream_response};
use crate::base::{ClientId, MILLISECOND_NS, Node, Role};
use crate::engine::{Ballot, Command, Ended};
use crate::scenario::{Action, ClientCall, ExternalAction};
use crate::trace::{Record, TraceEvent};
use crate::view::{Client, ClientName, Response, StepResult};

/// The number of role changes kept for each server, of partitions, and of clients.
const KEPT: usize = 32;
/// How long an election lasts after it is won, for the late votes and for the reader.
const VICTORY_NS: u64 = 300 * MILLISECOND_NS;

/// The recent past of a run.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    /// When each server took its roles. `None` means that it went down.
    pub roles: Map<Node, VecDeque<(u64, Option<Role>)>>,
    /// When the groups of connected servers changed.
    pub partitions: VecDeque<(u64, Vec<Vec<Node>>)>,
    /// The last campaign of each server that is a candidate or leader.
    pub campaigns: Map<Node, Campaign>,
    /// The votes in flight.
    ballots: Map<u64, Ballot>,
    /// The clients, the one that sent a request last at the end.
    pub clients: VecDeque<Requests>,
    /// The first client of each workload, with its number of clients.
    pub(crate) loads: Map<u32, u32>,
    /// The bytes that `flip` has changed, oldest first.
    flips: VecDeque<Flipped>,
    /// The past of each server's storage.
    pub storage: StoragePast,
    /// How each line has ended.
    pub(crate) outcomes: Outcomes,
    /// Whether the current event is an action.
    has_acted: bool,
}

/// A byte on a disk, and its value before the first flip.
#[derive(Clone)]
pub struct Flipped {
    pub(crate) node: Node,
    /// The file's path.
    pub path: String,
    /// The byte's offset in the file.
    pub offset: u64,
    /// The byte before the flip.
    pub before: u8,
    /// The disk just after the flip. A later commit can copy the byte to another place.
    pub disk: Arc<disk::Disk>,
}

impl Flipped {
    /// Returns the byte just after the flip.
    pub fn after(&self) -> Option<u8> {
        let file = self.disk.open(&self.path).ok()?;
        self.disk.read_range(file, self.offset..self.offset + 1).ok()?.pop()
    }

    fn is_continued_by(&self, next: &Flipped) -> bool {
        (self.node, &self.path, self.offset) == (next.node, &next.path, next.offset)
            && self.disk.open(&self.path) == next.disk.open(&next.path)
            && self.after() == Some(next.before)
    }
}

impl std::fmt::Debug for Flipped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Flipped { path, offset, .. } = self;
        f.debug_struct("Flipped")
            .field("path", path)
            .field("offset", offset)
            .finish_non_exhaustive()
    }
}

/// A server's attempt to become leader.
#[derive(Clone, Debug)]
pub struct Campaign {
    /// Whether the server asks for pre-votes.
    pub is_pre_vote: bool,
    /// The term that the server campaigns for.
    pub term: u64,
    /// When the server won.
    pub won_ns: Option<u64>,
    /// Once it is won: when the election is over. An action ends it early, because it may change the voters.
    over_ns: Option<u64>,
    /// The votes in order of arrival, with the candidate's own first.
    pub votes: Vec<(Node, bool)>,
}

/// The requests of one client.
#[derive(Clone, Debug)]
pub struct Requests {
    /// The client.
    pub client: Client,
    /// The ID of the latest request.
    pub request: u64,
    /// The latest request's command.
    pub command: Arc<Command>,
    /// The server that the latest request went to.
    pub node: Node,
    /// The number of requests.
    pub count: u64,
    /// How many of the latest requests went to that server.
    pub at_node: u64,
    /// Whether all requests were about one key.
    pub has_one_key: bool,
    /// The request that ended last.
    pub ended: Option<Arc<Ended>>,
    /// Whether the client did not get the response to the latest request.
    pub is_lost: bool,
    /// Whether an action has run since the latest request ended.
    pub is_past: bool,
}

impl Requests {
    /// Whether the latest request has ended.
    pub fn has_ended(&self) -> bool {
        self.ended.as_ref().is_some_and(|ended| ended.operation.request == self.request)
    }
}

fn push<T>(list: &mut VecDeque<T>, item: T) {
    if list.len() == KEPT {
        list.pop_front();
    }
    list.push_back(item);
}

/// Returns the name after a command's `as`.
pub fn name_of(command: &Command) -> Option<ClientName> {
    command.session()?.client_name().map(ClientName::new)
}

impl Activity {
    /// Returns a client as the pictures draw it. They omit the clients that keep leases alive, and the simulator itself.
    pub fn client(&self, client: ClientId, command: &Command) -> Option<Client> {
        match client {
            _ if command.is_simulator_only() => None,
            ClientId::CONSOLE => Some(name_of(command).map_or(Client::Console, Client::Named)),
            ClientId::Simulated(number) => {
                let (first, count) = self.loads.range(..=number).next_back()?;
                (number - first < *count).then_some(Client::Load(*first))
            }
            ClientId::External(number) => Some(Client::External(number)),
        }
    }

    /// Notes a record.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the pictures need only these")]
    pub(crate) fn observe(&mut self, record: &Record) {
        self.storage.observe(&record.what);
        match &record.what {
            TraceEvent::Acted(action) => self.acted(record.at_ns, action),
            TraceEvent::Booted(node, _) => {
                self.take_role(record.at_ns, *node, Some((Role::Follower, 0)));
            }
            TraceEvent::PowerCut { node, .. } | TraceEvent::Died(node, _) => {
                self.take_role(record.at_ns, *node, None);
                let has_exited = matches!(record.what, TraceEvent::Died(..));
                self.outcomes.stopped(*node, record.event, has_exited);
            }
            TraceEvent::Skipped(_)
            | TraceEvent::Flipped { ok: false, .. }
            | TraceEvent::DiskTouched { ok: false, .. } => {
                self.outcomes.skip(record.event);
            }
            TraceEvent::HostRefused(why) => {
                if let Some(line) = self.outcomes.acting(record.event) {
                    line.outcome.result = StepResult::Answered(Response::failed(why));
                }
            }
            TraceEvent::Reported(node, event) => {
                if let Some(role) = event.role() {
                    self.take_role(record.at_ns, *node, Some(role));
                }
                if let Some(step) = event.snapshot_step() {
                    self.outcomes.follow_snapshot(*node, record.event, step);
                }
            }
            TraceEvent::Sent { flight, message, .. } => {
                if let Some(ballot) = message.ballot() {
                    self.ballots.insert(*flight, ballot);
                }
            }
            TraceEvent::Delivered { flight, from, to } => {
                if let Some((ballot, campaign)) =
                    self.ballots.remove(flight).zip(self.campaigns.get_mut(to))
                {
                    campaign.count(*from, ballot);
                }
            }
            TraceEvent::Lost { flight, .. } => drop(self.ballots.remove(flight)),
            TraceEvent::Requested { request, client, node, command, .. } => {
                if let Some(client) = self.client(*client, command) {
                    self.requested(client, *request, *node, command);
                }
            }
            _ => {}
        }
    }

    fn acted(&mut self, at_ns: u64, action: &Action) {
        self.has_acted = true;
        for requests in &mut self.clients {
            requests.is_past = requests.has_ended();
        }
        for over_ns in self.campaigns.values_mut().filter_map(|one| one.over_ns.as_mut()) {
            *over_ns = at_ns;
        }
        if let Action::External(ExternalAction { client, does: ClientCall::Lost(request), .. }) =
            action
            && let Some(requests) =
                self.clients.iter_mut().find(|one| one.client == Client::External(*client))
        {
            requests.is_lost |= *request == Some(requests.request);
        }
    }

    fn take_role(&mut self, at_ns: u64, node: Node, role: Option<(Role, u64)>) {
        let (roles, new) = (self.roles.get_or_default(node), role.map(|(role, _)| role));
        if roles.back().is_none_or(|(_, old)| *old != new) {
            push(roles, (at_ns, new));
        }
        match role {
            Some((role @ (Role::PreCandidate | Role::Candidate), term)) => {
                let is_pre_vote = role == Role::PreCandidate;
                self.campaigns.insert(
                    node,
                    Campaign {
                        is_pre_vote,
                        term,
                        won_ns: None,
                        over_ns: None,
                        votes: vec![(node, true)],
                    },
                );
            }
            Some((Role::Leader, _)) => {
                if let Some(campaign) = self.campaigns.get_mut(&node) {
                    campaign.won_ns.get_or_insert(at_ns);
                    campaign.over_ns.get_or_insert(at_ns + VICTORY_NS);
                }
            }
            Some((Role::Follower, _)) | None => drop(self.campaigns.remove(&node)),
        }
    }

    fn requested(&mut self, client: Client, request: u64, node: Node, command: &Arc<Command>) {
        let known = self
            .clients
            .iter()
            .position(|one| one.client == client)
            .and_then(|at| self.clients.remove(at));
        let requests = Requests {
            client,
            request,
            command: Arc::clone(command),
            node,
            count: known.as_ref().map_or(0, |known| known.count) + 1,
            at_node: known
                .as_ref()
                .filter(|known| known.node == node)
                .map_or(0, |known| known.at_node)
                + 1,
            has_one_key: known
                .as_ref()
                .is_none_or(|known| known.has_one_key && known.command.key() == command.key()),
            ended: known.and_then(|known| known.ended),
            is_lost: false,
            is_past: false,
        };
        push(&mut self.clients, requests);
    }

    pub(crate) fn flipped(&mut self, mut byte: Flipped) {
        // A second flip of a byte that is still damaged replaces the first, and may undo it.
        let earlier = self.flips.iter().rposition(|one| one.is_continued_by(&byte));
        byte.before =
            earlier.and_then(|at| self.flips.remove(at)).map_or(byte.before, |it| it.before);
        push(&mut self.flips, byte);
    }

    /// Returns the flipped bytes on a server's disk.
    pub fn flips_of(&self, node: Node) -> impl Iterator<Item = &Flipped> {
        self.flips.iter().filter(move |one| one.node == node)
    }

    /// Notes the end of a request.
    pub(crate) fn ended(&mut self, ended: &Arc<Ended>) {
        let client = self.client(ended.operation.client, &ended.operation.command);
        let Some(requests) = self.clients.iter_mut().rfind(|one| Some(one.client) == client) else {
            return;
        };
        // An older request that ends late does not replace the reply to the latest one.
        if requests.ended.as_ref().is_none_or(|known| known.operation.request != requests.request) {
            requests.ended = Some(Arc::clone(ended));
        }
    }

    /// Notes the groups of connected servers, if an action may have changed them.
    pub(crate) fn end_event(&mut self, at_ns: u64, groups: impl FnOnce() -> Vec<Vec<Node>>) {
        if !std::mem::take(&mut self.has_acted) {
            return;
        }
        let groups = groups();
        if self.partitions.back().map_or(groups.len() > 1, |(_, known)| *known != groups) {
            push(&mut self.partitions, (at_ns, groups));
        }
    }
}

impl Campaign {
    /// Whether the campaign has ended by this time.
    pub fn is_over(&self, now_ns: u64) -> bool {
        self.over_ns.is_some_and(|over_ns| over_ns <= now_ns)
    }

    /// Counts a vote that has arrived. An ensemble member's later vote replaces its earlier one.
    fn count(&mut self, voter: Node, ballot: Ballot) {
        // A candidate that tries again reports no new role, so only its votes tell about the new term.
        if let Some(term) = ballot.term.filter(|term| *term > self.term && !ballot.is_pre_vote) {
            self.term = term;
            self.votes.truncate(1);
        }
        let is_mine = ballot.is_pre_vote == self.is_pre_vote
            && ballot.term.is_none_or(|term| term == self.term);
        if is_mine && !self.votes.contains(&(voter, ballot.is_granted)) {
            self.votes.retain(|(known, _)| *known != voter);
            // An ensemble member that votes for another refuses nothing, because it may still switch.
            let is_counted = ballot.is_granted || ballot.is_pre_vote || ballot.term.is_some();
            self.votes.extend(is_counted.then_some((voter, ballot.is_granted)));
        }
    }
}
