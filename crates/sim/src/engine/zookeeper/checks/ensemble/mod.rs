//! What an ensemble is held to.
//!
//! The checks keep the one order of transactions themselves. Leaders add to it; disks, trees and answers are compared
//! with it. A server that serves nobody may have anything in its tree.
//!
//! | file | promises |
//! |---|---|
//! | here | Z1, Z7: a server that serves has the tree of a committed transaction |
//! | `history` | none: the order |
//! | `elections` | none: the votes that decided an election |
//! | `leaders` | Z6, Z7, R7, W1: what is established, proposed and committed |
//! | `files` | Z8: epochs and transactions on a disk |
//! | `answers` | `replay`, Z4 |
//! | `liveness` | `liveness` |
//! | `moves` | Z3 across the connections of a session |
//!
//! A disk that has lost data can take committed transactions from the whole ensemble. If something breaks after such a
//! loss, the promises about the order are unknown from then on.

mod answers;
mod elections;
mod files;
mod history;
mod leaders;
mod liveness;
mod moves;

use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::database::Database;
use ::zookeeper::server::quorum::{
    Members, Packet, Parting, PeerState, PeerView, QuorumEvent, ServerId, ZabState,
};
use ::zookeeper::server::{Phase, ServerEvent};
use ordered::Map;
use phrase::{Phrase, say};

pub(super) use self::answers::Answered;
use self::answers::{Known, is_same};
pub(in crate::engine::zookeeper) use self::elections::Election;
use self::elections::Elections;
use self::files::Files;
use self::history::{History, Place};
use self::leaders::Established;
use self::liveness::Liveness;
use self::moves::Moves;
use super::database::{Difference, difference, look_at_ephemerals};
use super::{PROMISES, Shared, Step, number};
use crate::check::{Found, LeftAlone, Promise};
use crate::client::{Operation, PATIENCE_NS};
use crate::machine::{Answer, Blame, Fatal, Machine};
use crate::scenario::Node;

/// Epochs that are remembered.
const EPOCHS: usize = 64;

/// What is known of an ensemble.
#[derive(Clone, Default)]
pub(super) struct Ensemble {
    all: Vec<Member>,
    history: History,
    /// Who was established in each of the last epochs.
    leaders: Map<i64, Node>,
    /// The configuration after the last committed transaction.
    members: Arc<Members>,
    /// The one that a transaction after that proposes.
    next_members: Option<(Zxid, Arc<Members>)>,
    /// The last transaction that an answer has included.
    acknowledged: Zxid,
    /// For each request under way, what was committed when it was sent.
    asked: Map<u64, Zxid>,
    pub(super) liveness: Liveness,
    /// `forceSync=false`.
    skips_syncs: bool,
    moves: Moves,
    pub(super) elections: Elections,
}

/// What is known of one of its servers.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they do not depend on each other")]
struct Member {
    files: Files,
    /// The epoch in which it serves clients.
    serves_in: Option<i64>,
    /// Its tree's last transaction while it serves.
    applied: Zxid,
    accepted_epoch: i64,
    looking_since_ns: Option<u64>,
    /// The last acknowledged transaction when its last election ended.
    acknowledged_before_election: Zxid,
    /// It is LEADING or FOLLOWING, so a server that looks for the leader counts its vote.
    backs_leader: bool,
    /// Its configuration, and the one that was proposed to it.
    configurations: Vec<Members>,
    /// Its tree comes from its own files, and has not been compared since.
    is_restored: bool,
    has_lost_data: bool,
    /// Some configuration has lacked it.
    may_be_removed: bool,
    /// A synchronisation may have written transactions of a later epoch, and has not come as far as `currentEpoch`.
    owes_epoch: bool,
    /// Its clock was set back, so none of its timers runs.
    clock_stands: bool,
}

/// What has become of a transaction that a log has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::engine::zookeeper) enum Fate {
    /// It is committed.
    Committed,
    /// It may still be.
    Open,
    /// It never will be, since this epoch has begun without it.
    Discarded(i64),
    /// It was committed, but this epoch has begun without it. That takes a loss of data or an injected bug.
    Lost(i64),
}

fn id(node: Node) -> ServerId {
    node.0.into()
}

impl Ensemble {
    pub(super) fn new(servers: usize) -> Ensemble {
        Ensemble { all: vec![Member::default(); servers], ..Ensemble::default() }
    }

    /// Nothing is known of what is older than all that the history remembers.
    pub(super) fn fate(&self, zxid: Zxid) -> Option<Fate> {
        let (newest, _) = self.leaders.last_key_value()?;
        Some(match self.history.place(zxid) {
            Place::Forgotten => return None,
            Place::At(_) if zxid <= self.history.committed => Fate::Committed,
            Place::Outside if self.history.was_committed(zxid) => Fate::Lost(*newest),
            Place::Outside if zxid.0 >> 32 < *newest => Fate::Discarded(*newest),
            Place::At(_) | Place::Outside => Fate::Open,
        })
    }

    fn member(&mut self, node: Node) -> &mut Member {
        &mut self.all[node.index()]
    }

    /// Reports a broken promise about the order, unless a loss of data may be the reason.
    #[cold]
    fn broken(
        &self,
        promise: Promise,
        nodes: &[Node],
        zxid: Zxid,
        detail: Phrase,
        found: &mut Found,
    ) {
        // As with a server alone, `forceSync=false` is a choice against W1.
        let loss = found.loss_cause().filter(|_| promise != Promise::W1 || !self.skips_syncs);
        let Some(loss) = loss else {
            return found.broken(promise, nodes, number(zxid), &[], detail);
        };
        let is_about_order =
            |one: &&Promise| **one != Promise::Fatal && (**one != Promise::W1 || !self.skips_syncs);
        for promise in PROMISES[1].iter().filter(is_about_order) {
            found.undecided(*promise, say!("{loss}, and then {detail}"));
        }
    }

    // ---- machines ----

    pub(super) fn resumed(&mut self) {
        for member in &mut self.all {
            (member.may_be_removed, member.owes_epoch) = (true, true);
        }
    }

    pub(super) fn booted(&mut self, machine: &Machine, shared: &mut Shared) {
        let Some(server) = machine.server() else { return };
        let config = server.zookeeper().server().view().config();
        self.liveness.configure(config);
        self.skips_syncs = !config.force_sync;
        let (node, listed) = (machine.node(), config.ensemble.as_ref().map(|one| &one.members));
        let member = self.member(node);
        member.may_be_removed |= listed.is_some_and(|list| !list.servers.contains_key(&id(node)));
        member.look_at_epochs(node, &machine.disk, &mut shared.found);
    }

    pub(super) fn synced(&mut self, machine: &Machine, succeeded: bool) {
        if succeeded {
            self.member(machine.node()).files.synced(&machine.disk);
        } else {
            self.liveness.disturbed();
        }
    }

    /// Its process is gone.
    pub(super) fn stopped(&mut self, node: Node) {
        let kept = self.all[node.index()].files.retained().min(self.history.committed);
        let kept = self.history.up_to(kept).filter(|kept| kept.counter() > 0).unwrap_or_default();
        let member = self.member(node);
        member.files.stopped(kept);
        (member.serves_in, member.looking_since_ns) = (None, None);
        member.configurations.clear();
        self.elections.stopped(node);
        self.liveness.disturbed();
    }

    pub(super) fn lost_data(&mut self, node: Node) {
        self.member(node).has_lost_data = true;
    }

    pub(super) fn wiped(&mut self, node: Node) {
        self.member(node).files = Files::default();
    }

    /// Whether a real member refuses to start for the same reason.
    pub(super) fn explains(&self, node: Node, fatal: &Fatal) -> bool {
        let member = &self.all[node.index()];
        fatal.blames == Blame::Removed && member.may_be_removed
            || fatal.blames == Blame::Epochs && member.owes_epoch
    }

    // ---- steps ----

    /// A learner reports a truncation only once it is durable, so the checks note the packet that begins it.
    pub(super) fn takes(&mut self, node: Node, packet: Option<&Packet>) {
        if let Some(Packet::Trunc(target)) = packet {
            self.member(node).files.truncating_to = Some(*target);
        }
    }

    pub(super) fn stepped(&mut self, step: &Step<'_>, shared: &mut Shared) {
        let (Some(peer), Some(database)) = (step.view.peer(), step.view.database()) else { return };
        let (node, found) = (step.node, &mut shared.found);
        for (stream, session) in step.accepted_sessions() {
            self.moves.connected(session, stream);
        }
        for (event, _) in step.events() {
            let member = &mut self.all[node.index()];
            #[expect(
                clippy::wildcard_enum_match_arm,
                reason = "the others change nothing that is promised"
            )]
            match event {
                ServerEvent::Restored { last, .. } => {
                    let faults = shared.faults.get_or_default(node);
                    member.files.restored(node, *last, !faults.is_whole(), found);
                    (member.is_restored, member.owes_epoch) = (true, false);
                    faults.recovered();
                    found.looked(Promise::Fatal);
                    shared.clients.note_lists_of(&database.tree);
                }
                ServerEvent::Prepared { zxid, .. } => {
                    self.proposed(node, *zxid, peer.transaction(*zxid), found);
                }
                ServerEvent::Answered { zxid, connection, xid } => {
                    if let Some(logged) = peer.transaction(*zxid) {
                        self.moves.answered(logged.header.session, connection.0, *xid, *zxid);
                    }
                }
                ServerEvent::Appended { zxid, file, offset, length } => {
                    member.files.appended(node, *zxid, (file, *offset..offset + length), found);
                }
                ServerEvent::SnapshotTaken { zxid, file } => {
                    member.files.snapshot_taken(*zxid, file, &step.machine.disk);
                }
                ServerEvent::Quorum(event) => self.happened(step, peer, event, found),
                _ => {}
            }
        }
        let member = self.member(node);
        member.note_configurations(peer);
        member.backs_leader = matches!(peer.state(), PeerState::Leading | PeerState::Following);
        member.accepted_epoch = peer.accepted_epoch();
        member.clock_stands = step.clock_stands(found.now_ns);
        if peer.current_epoch() == peer.accepted_epoch() {
            member.owes_epoch = false;
        } else if peer.zab_state() == ZabState::Synchronization {
            member.owes_epoch = true;
        }
        if step.view.phase() == Phase::Serving {
            self.serves(node, peer.current_epoch(), database, found);
        } else if self.member(node).serves_in.take().is_some() {
            self.liveness.left(node);
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others change nothing that is promised"
    )]
    fn happened(
        &mut self,
        step: &Step<'_>,
        peer: PeerView<'_>,
        event: &QuorumEvent,
        found: &mut Found,
    ) {
        let node = step.node;
        self.elections.observe(node, peer, event);
        match event {
            QuorumEvent::Looking { .. } => {
                let member = self.member(node);
                (member.looking_since_ns, member.files.truncating_to) = (Some(found.now_ns), None);
            }
            QuorumEvent::Elected { .. } => {
                let member = &mut self.all[node.index()];
                member.looking_since_ns = None;
                member.acknowledged_before_election = self.acknowledged;
            }
            &QuorumEvent::Submitted { connection, session, xid } => {
                self.moves.submitted(session, connection.0, xid);
            }
            QuorumEvent::AcceptedEpoch(_) | QuorumEvent::CurrentEpoch(_) => {
                self.member(node).look_at_epochs(node, &step.machine.disk, found);
            }
            QuorumEvent::Truncated(last) => self.member(node).files.cut(*last),
            QuorumEvent::SnapshotInstalled(last) => {
                self.member(node).files.cut(*last);
                self.member(node).is_restored = false;
            }
            &QuorumEvent::Established { epoch, last, .. } => {
                let is_unchanged = |database: &&Database| {
                    database.last_processed == last || database.last_processed.counter() == 0
                };
                let (database, members) =
                    (step.view.database().filter(is_unchanged), peer.members());
                self.established(Established { node, epoch, last, database, members }, found);
            }
            &QuorumEvent::UpToDate { leader, epoch } => {
                self.look_at_leader(Node(u32::try_from(leader).unwrap_or_default()), epoch, found);
            }
            QuorumEvent::Committed(zxid)
                if self.leaders.get(&zxid.epoch()) == Some(&node)
                    && peer.current_epoch() == zxid.epoch() =>
            {
                self.committed(node, *zxid, found);
            }
            QuorumEvent::Left { reason: Parting::Protocol(exception), .. } => {
                let detail = say!(
                    "{node} left its role after an unexpected packet from the leader: {exception}"
                );
                self.broken(Promise::Liveness, &[node], Zxid::ZERO, detail, found);
            }
            _ => {}
        }
    }

    /// A server serves clients from this database. When it begins, that is compared node by node; later by its digest.
    fn serves(&mut self, node: Node, epoch: i64, database: &Database, found: &mut Found) {
        let (member, last) = (self.member(node), database.last_processed);
        let begins = member.serves_in.replace(epoch) != Some(epoch);
        if std::mem::replace(&mut member.applied, last) == last && !begins {
            return;
        }
        let promise =
            if std::mem::take(&mut member.is_restored) { Promise::Z1 } else { Promise::Z7 };
        self.look_at_committed(node, last, leaders::Act::Serves, found);
        let Place::At(zxid) = self.history.place(last) else { return };
        let Some(state) = self.history.state(zxid) else { return };
        let differs = (begins || !is_same(state, database)).then(|| difference(state, database));
        match differs.flatten() {
            None => found.looked(promise),
            Some(Difference { what, since }) => {
                let detail = say!(
                    "{node} differs from the committed state at transaction {zxid}: {what}, last changed by {since}"
                );
                self.broken(promise, &[node], zxid, detail, found);
            }
        }
        if begins {
            look_at_ephemerals(node, database, found);
        }
    }

    // ---- clients ----

    pub(super) fn asked(&mut self, request: u64) {
        self.asked.insert(request, self.history.committed);
    }

    /// The last committed transaction.
    pub(super) fn last_committed(&self) -> Zxid {
        self.history.committed
    }

    /// What was committed when a request of a simulated client was sent.
    pub(super) fn committed_before(&self, request: u64) -> Option<Zxid> {
        self.asked.get(&request).copied()
    }

    pub(super) fn answered(
        &mut self,
        answered: Answered<'_>,
        committed_before: Zxid,
        found: &mut Found,
    ) {
        let epoch = self.member(answered.node).serves_in.unwrap_or_default();
        let is_superseded =
            self.leaders.last_key_value().is_some_and(|(newest, _)| *newest > epoch);
        answered.look(Known { history: &self.history, committed_before, is_superseded }, found);
        if answered.is_transaction() || answered.written_path().is_some() {
            self.acknowledged = self.acknowledged.max(answered.zxid);
        }
    }

    pub(super) fn ended(&mut self, operation: &Operation, answer: &Answer, found: &mut Found) {
        let Operation { request, node, started_ns, .. } = *operation;
        let is_late = answer.revision.is_none() && found.now_ns >= started_ns + PATIENCE_NS;
        if self.asked.remove(&request).is_some() && is_late {
            self.liveness.timed_out(node, request, started_ns, found);
        }
    }

    /// Since when a server has been the leader of a fault-free quorum in which every server serves.
    pub(super) fn leads_undisturbed_since_ns(&self, node: Node) -> Option<u64> {
        let epoch = self.all[node.index()]
            .serves_in
            .filter(|epoch| self.leaders.get(epoch) == Some(&node))?;
        self.liveness.serving_since_ns(node, epoch, &self.all)
    }

    /// Progress is demanded of servers with sound disks and clocks that all hear each other, and are a quorum of every
    /// configuration that one of them knows.
    pub(super) fn left_alone(&mut self, alone: LeftAlone, shared: &mut Shared) {
        let mut quorum = alone.quorum;
        let is_sound = |node: &Node| {
            !self.all[node.index()].clock_stands
                && shared.faults.get(node).is_none_or(super::Faults::is_whole)
        };
        let is_there = |server| quorum.iter().any(|node| id(*node) == server);
        let known = || quorum.iter().flat_map(|node| &self.all[node.index()].configurations);
        let is_quorum = known().all(|members| members.is_quorum(&is_there));
        if !(alone.is_clique && is_quorum && quorum.iter().all(is_sound)) {
            quorum.clear();
        }
        let last = self.history.last().unwrap_or_default();
        self.liveness.left_alone(quorum, &self.all, last, &mut shared.found);
    }
}

impl Member {
    fn look_at_epochs(&mut self, node: Node, disk: &disk::Disk, found: &mut Found) {
        if !self.has_lost_data {
            self.files.look_at_epochs(node, disk, found);
        }
    }

    fn note_configurations(&mut self, peer: PeerView<'_>) {
        let now = || [Some(peer.members()), peer.next_members()].into_iter().flatten();
        if !now().map(|one| one.version).eq(self.configurations.iter().map(|one| one.version)) {
            self.configurations = now().cloned().collect();
        }
    }
}
