//! Defines the invariants that must hold after every event, and records violations.

mod log;
mod membership;
mod votes;

use std::collections::BTreeMap;

use raft::{ConfState, EntryId, JointConfig, MemoryStorage, NodeId, Role, Storage, VoteResult};

use super::Server;
use super::configurations::Configurations;

/// The invariants of core Raft (R) and of configuration changes (C).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Promise {
    /// At most one leader ever in a term.
    R1,
    /// A leader only appends.
    R2,
    /// Same index and term, same prefix.
    R3,
    /// An entry committed in one term is in the log of every leader of a later term.
    R4,
    /// Committed prefixes are prefixes of each other.
    R5,
    /// Every quorum of the latest configuration includes a member that has all committed entries.
    R6,
    /// Committed entries are durable on a quorum, and acknowledged entries are durable on the follower.
    R7,
    /// The term and vote are durable before a message that depends on them is sent. A node votes once per term.
    R8,
    /// The term and commit index never decrease, except that a crash may lose state that was never sent. Also,
    /// `snapshot <= applied <= commit <= last`.
    R9,
    /// A leader advances its commit index only to an entry from its own term, and sends no other commit index.
    R10,
    /// A leader's log is at least as new as that of each of its voters.
    R11,
    /// Quorums of configurations that follow one another intersect.
    C1,
    /// A change is proposed only after all inherited entries and all earlier changes have been applied.
    C2,
    /// A node does not campaign while it has a committed but unapplied configuration change.
    C3,
    /// Learners count neither in elections nor for commits.
    C4,
    /// A node's or snapshot's configuration is the one at its index.
    C5,
    /// A removed server does not depose a leader whose group checks quorums.
    C6,
}

impl Promise {
    pub(crate) const ALL: [Self; 17] = [
        Self::R1,
        Self::R2,
        Self::R3,
        Self::R4,
        Self::R5,
        Self::R6,
        Self::R7,
        Self::R8,
        Self::R9,
        Self::R10,
        Self::R11,
        Self::C1,
        Self::C2,
        Self::C3,
        Self::C4,
        Self::C5,
        Self::C6,
    ];
}

/// A node after its last event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seen {
    pub(crate) term: u64,
    pub(crate) commit: u64,
    pub(crate) role: Role,
    pub(crate) last: EntryId,
}

impl Seen {
    fn of(server: &Server) -> Self {
        let status = server.node.basic_status();
        Self {
            term: status.hard_state.term,
            commit: status.hard_state.commit,
            role: status.soft_state.role,
            last: server.node.log().last_id(),
        }
    }

    fn was(before: Option<Self>, role: Role, term: u64) -> bool {
        before.is_some_and(|before| before.role == role && before.term == term)
    }
}

/// An entry that someone committed.
#[derive(Debug)]
struct Committed {
    term: u64,
    data: Vec<u8>,
    /// The term of the first node that saw the entry as committed.
    by_term: u64,
}

/// A vote that was given.
#[derive(Debug)]
struct Grant {
    candidate: NodeId,
    /// The end of the voter's log.
    last: EntryId,
}

/// The observed history that later events must not contradict.
#[derive(Debug)]
pub(crate) struct Promises {
    /// The violated invariants, each with a description of its first violation.
    alarms: BTreeMap<Promise, String>,
    seen: BTreeMap<NodeId, Seen>,
    leaders: BTreeMap<u64, NodeId>,
    /// Votes that were sent, by term and voter.
    votes: BTreeMap<(u64, NodeId), NodeId>,
    /// Votes that were granted, whether or not they were sent.
    grants: BTreeMap<(u64, NodeId), Grant>,
    /// The highest term that others heard from a node.
    told: BTreeMap<NodeId, u64>,
    committed: BTreeMap<u64, Committed>,
    /// Maps the term and index of every observed entry to the previous entry's term and the entry's data.
    entries: BTreeMap<(u64, u64), (u64, Vec<u8>)>,
    pub(crate) configurations: Configurations,
    /// Term and configuration of the newest leader.
    in_force: Option<(u64, JointConfig)>,
}

impl Promises {
    pub(crate) fn new(initial: &ConfState) -> Self {
        Self {
            alarms: BTreeMap::new(),
            seen: BTreeMap::new(),
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            grants: BTreeMap::new(),
            told: BTreeMap::new(),
            committed: BTreeMap::new(),
            entries: BTreeMap::new(),
            configurations: Configurations::new(initial),
            in_force: None,
        }
    }

    pub(crate) fn alarms(&self) -> &BTreeMap<Promise, String> {
        &self.alarms
    }

    pub(crate) fn committed(&self) -> usize {
        self.committed.len()
    }

    fn demand(&mut self, promise: Promise, holds: bool, what: impl FnOnce() -> String) {
        if !holds {
            self.alarms.entry(promise).or_insert_with(what);
        }
    }

    /// Records a crash, in which the node may lose state that it never sent.
    pub(crate) fn crashed(&mut self, id: NodeId) {
        self.seen.remove(&id);
    }

    /// The node of the last event, as it is now.
    pub(crate) fn check(&mut self, id: NodeId, servers: &BTreeMap<NodeId, Server>) {
        let server = &servers[&id];
        let now = Seen::of(server);
        let before = self.seen.insert(id, now);
        self.check_order(id, server, before, now);
        self.check_entries(id, server);
        self.check_committed(id, server, before.map_or(0, |before| before.commit), now);
        self.check_held(servers);
        self.check_configuration(id, server, now);
        match now.role {
            Role::Leader if Seen::was(before, Role::Leader, now.term) => {
                self.check_leader(id, servers, before.unwrap(), now);
            }
            Role::Leader => self.check_new_leader(id, server, now),
            Role::Candidate | Role::PreCandidate if !Seen::was(before, now.role, now.term) => {
                self.check_campaign(id, server, now);
            }
            Role::Candidate | Role::PreCandidate | Role::Follower => {}
        }
    }
}

/// Whether the members for which `has` returns true form a quorum.
fn is_quorum(voters: &JointConfig, has: impl Fn(NodeId) -> bool) -> bool {
    voters.vote_result(|id| Some(has(id))) == VoteResult::Won
}

/// Whether a disk has the entry, or a snapshot in its place.
fn holds(disk: &MemoryStorage, id: EntryId) -> bool {
    disk.sentinel().index >= id.index || disk.term(id.index) == Ok(id.term)
}
