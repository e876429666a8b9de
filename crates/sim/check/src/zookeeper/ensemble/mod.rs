//! Checks the invariants of a ZooKeeper ensemble.
//!
//! The checks keep their own global transaction order. Leaders extend it, and disks, trees and responses are compared
//! with it. A server's tree is not checked while the server is not serving.
//!
//! | file | invariants |
//! |---|---|
//! | this file | Z1, Z7: a serving server has the tree of a committed transaction |
//! | `elections` | none; keeps the votes that decided an election |
//! | `leaders` | Z6, Z7, R7, W1: what leaders establish, propose and commit |
//! | `files` | Z8: epochs and transactions on disk |
//! | `answers` | `replay`, Z4 |
//! | `liveness` | `liveness` |
//! | `moves` | Z3 across a session's connections |
//!
//! Data loss on one disk can make the whole ensemble lose committed transactions. If a check fails after such a loss,
//! the ordering invariants are inconclusive from then on.

mod answers;
mod elections;
mod files;
mod leaders;
mod liveness;
mod moves;

use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::database::Database;
use ::zookeeper::server::quorum::{
    ExitReason, Members, Packet, PeerState, PeerView, QuorumEvent, ServerId, ZabState,
};
use ::zookeeper::server::{Phase, ServerEvent};
use ordered::{Map, Set};
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::zookeeper::difference::{Difference, difference};
use sim_core::engine::{Operation, PATIENCE_NS};
use sim_core::invariant::Invariant;
use sim_core::machine::{Answer, Blame, ClientOutput, Fatal, Machine};

pub(super) use self::answers::Answered;
use self::answers::{ExpectedState, is_same};
pub use self::elections::Election;
use self::elections::Elections;
use self::files::Files;
use self::leaders::Established;
use self::liveness::Liveness;
use self::moves::Moves;
use super::database::check_ephemerals;
use super::history::{History, ZxidPosition};
use super::{INVARIANTS, Shared, Step, number};
use crate::{CheckResults, FaultFreeServers};

/// The state of the ensemble checks.
#[derive(Clone, Default)]
pub(super) struct Ensemble {
    all: Vec<Member>,
    pub(super) history: History,
    /// The established leader of each recent epoch.
    leaders: Map<i64, Node>,
    /// The configuration after the last committed transaction.
    members: Arc<Members>,
    /// The configuration that a later, uncommitted transaction proposes.
    next_members: Option<(Zxid, Arc<Members>)>,
    /// The last transaction that any response has included.
    acknowledged: Zxid,
    /// The last committed transaction when each pending request was sent.
    asked: Map<u64, Zxid>,
    /// The pending commands that have had a response. Many quick requests can add up to a timeout.
    progressed: Set<u64>,
    pub(super) liveness: Liveness,
    /// `forceSync=false`.
    skips_syncs: bool,
    moves: Moves,
    pub(super) elections: Elections,
}

/// The tracked state of one server.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they do not depend on each other")]
struct Member {
    files: Files,
    /// The epoch in which the server serves clients.
    serves_in: Option<i64>,
    /// The last transaction in the server's tree while it serves.
    applied: Zxid,
    accepted_epoch: i64,
    looking_since_ns: Option<u64>,
    /// The last acknowledged transaction when the server's last election ended.
    acknowledged_before_election: Zxid,
    /// Whether the server is LEADING or FOLLOWING, so that a LOOKING server counts its vote.
    backs_leader: bool,
    /// The server's current and proposed configurations.
    configurations: Vec<Members>,
    /// Whether the server's tree was restored from its own files and has not been compared since.
    is_restored: bool,
    has_lost_data: bool,
    /// Whether any configuration has omitted the server.
    may_be_removed: bool,
    /// Whether a synchronization may have written transactions of a later epoch without updating `currentEpoch` yet.
    owes_epoch: bool,
    /// Whether the server's clock was set back, which stops its timers.
    clock_stands: bool,
}

/// The outcome of a logged transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TxnOutcome {
    /// It is committed.
    Committed,
    /// It may still be committed.
    Open,
    /// It will never be committed, since this epoch began without it.
    Discarded(i64),
    /// It was committed, but this epoch began without it. Only data loss or an injected bug can cause that.
    Lost(i64),
}

fn id(node: Node) -> ServerId {
    node.0.into()
}

impl Ensemble {
    pub(super) fn new(servers: usize) -> Ensemble {
        Ensemble { all: vec![Member::default(); servers], ..Ensemble::default() }
    }

    /// Returns `None` for a transaction older than the remembered history.
    pub(super) fn txn_outcome(&self, zxid: Zxid) -> Option<TxnOutcome> {
        let (newest, _) = self.leaders.last_key_value()?;
        Some(match self.history.place(zxid) {
            ZxidPosition::Forgotten => return None,
            ZxidPosition::At(_) if zxid <= self.history.committed => TxnOutcome::Committed,
            ZxidPosition::Outside if self.history.was_committed(zxid) => TxnOutcome::Lost(*newest),
            ZxidPosition::Outside if zxid.0 >> 32 < *newest => TxnOutcome::Discarded(*newest),
            ZxidPosition::At(_) | ZxidPosition::Outside => TxnOutcome::Open,
        })
    }

    fn member(&mut self, node: Node) -> &mut Member {
        &mut self.all[node.index()]
    }

    /// Reports a violation of an ordering invariant, unless data loss may explain it.
    #[cold]
    fn violated(
        &self,
        invariant: Invariant,
        nodes: &[Node],
        zxid: Zxid,
        detail: Phrase,
        results: &mut CheckResults,
    ) {
        // As on a standalone server, `forceSync=false` deliberately gives up W1.
        let loss = results.loss_cause().filter(|_| invariant != Invariant::W1 || !self.skips_syncs);
        let Some(loss) = loss else {
            return results.violated(invariant, nodes, number(zxid), &[], detail);
        };
        let is_about_order = |one: &&Invariant| {
            **one != Invariant::Fatal && (**one != Invariant::W1 || !self.skips_syncs)
        };
        for invariant in INVARIANTS[1].iter().filter(is_about_order) {
            results.inconclusive(*invariant, say!("{loss}, and then {detail}"));
        }
    }

    // ---- machines ----

    pub(super) fn add_machine(&mut self) {
        self.all.push(Member::default());
    }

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
        member.check_epochs(node, &machine.disk, &mut shared.results);
    }

    pub(super) fn synced(&mut self, machine: &Machine, succeeded: bool) {
        if succeeded {
            self.member(machine.node()).files.synced(&machine.disk);
        } else {
            self.liveness.disturbed();
        }
    }

    /// Handles a process exit.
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
        let (node, results) = (step.node, &mut shared.results);
        for output in &step.effects.to_clients {
            if let ClientOutput::Progress(request) = output
                && self.asked.contains_key(request)
            {
                self.progressed.insert(*request);
            }
        }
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
                    member.files.restored(node, *last, !faults.is_whole(), results);
                    (member.is_restored, member.owes_epoch) = (true, false);
                    faults.recovered();
                    results.exercised(Invariant::Fatal);
                    shared.clients.note_lists_of(&database.tree);
                }
                ServerEvent::Prepared { zxid, .. } => {
                    self.proposed(node, *zxid, peer.transaction(*zxid), results);
                }
                ServerEvent::Answered { zxid, connection, xid } => {
                    if let Some(logged) = peer.transaction(*zxid) {
                        self.moves.answered(logged.header.session, connection.0, *xid, *zxid);
                    }
                }
                ServerEvent::Appended { zxid, file, offset, length } => {
                    member.files.appended(node, *zxid, (file, *offset..offset + length), results);
                }
                ServerEvent::SnapshotTaken { zxid, file } => {
                    member.files.snapshot_taken(*zxid, file, &step.machine.disk);
                }
                ServerEvent::Quorum(event) => self.happened(step, peer, event, results),
                _ => {}
            }
        }
        let member = self.member(node);
        member.note_configurations(peer);
        member.backs_leader = matches!(peer.state(), PeerState::Leading | PeerState::Following);
        member.accepted_epoch = peer.accepted_epoch();
        member.clock_stands = step.clock_stands(results.now_ns);
        if peer.current_epoch() == peer.accepted_epoch() {
            member.owes_epoch = false;
        } else if peer.zab_state() == ZabState::Synchronization {
            member.owes_epoch = true;
        }
        if step.view.phase() == Phase::Serving {
            self.serves(node, peer.current_epoch(), database, results);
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
        results: &mut CheckResults,
    ) {
        let node = step.node;
        self.elections.observe(node, peer, event);
        match event {
            QuorumEvent::Looking { .. } => {
                let member = self.member(node);
                (member.looking_since_ns, member.files.truncating_to) =
                    (Some(results.now_ns), None);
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
                self.member(node).check_epochs(node, &step.machine.disk, results);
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
                self.established(Established { node, epoch, last, database, members }, results);
            }
            &QuorumEvent::UpToDate { leader, epoch } => {
                self.check_leader(Node(u32::try_from(leader).unwrap_or_default()), epoch, results);
            }
            QuorumEvent::Committed(zxid)
                if self.leaders.get(&zxid.epoch()) == Some(&node)
                    && peer.current_epoch() == zxid.epoch() =>
            {
                self.committed(node, *zxid, results);
            }
            QuorumEvent::Left { reason: ExitReason::Protocol(exception), .. } => {
                let detail = say!(
                    "{node} left its role after an unexpected packet from the leader: {exception}"
                );
                self.violated(Invariant::Liveness, &[node], Zxid::ZERO, detail, results);
            }
            _ => {}
        }
    }

    /// Checks the database that a server serves from: znode by znode when it starts serving, and by digest afterwards.
    fn serves(&mut self, node: Node, epoch: i64, database: &Database, results: &mut CheckResults) {
        let (member, last) = (self.member(node), database.last_processed);
        let begins = member.serves_in.replace(epoch) != Some(epoch);
        if std::mem::replace(&mut member.applied, last) == last && !begins {
            return;
        }
        let invariant =
            if std::mem::take(&mut member.is_restored) { Invariant::Z1 } else { Invariant::Z7 };
        self.check_committed(node, last, leaders::Act::Serves, results);
        let ZxidPosition::At(zxid) = self.history.place(last) else { return };
        let Some(state) = self.history.state(zxid) else { return };
        let differs = (begins || !is_same(&state, database)).then(|| difference(&state, database));
        match differs.flatten() {
            None => results.exercised(invariant),
            Some(Difference { what, since }) => {
                let detail = say!(
                    "{node} differs from the committed state at transaction {zxid}: {what}, last changed by {since}"
                );
                self.violated(invariant, &[node], zxid, detail, results);
            }
        }
        if begins {
            check_ephemerals(node, database, results);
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

    /// The last committed transaction when a simulated client's request was sent.
    pub(super) fn committed_before(&self, request: u64) -> Option<Zxid> {
        self.asked.get(&request).copied()
    }

    pub(super) fn answered(
        &mut self,
        answered: Answered<'_>,
        committed_before: Zxid,
        results: &mut CheckResults,
    ) {
        let epoch = self.member(answered.node).serves_in.unwrap_or_default();
        let is_superseded =
            self.leaders.last_key_value().is_some_and(|(newest, _)| *newest > epoch);
        answered.check(
            ExpectedState { history: &self.history, committed_before, is_superseded },
            results,
        );
        if answered.is_transaction() || answered.written_path().is_some() {
            self.acknowledged = self.acknowledged.max(answered.zxid);
        }
    }

    pub(super) fn ended(
        &mut self,
        operation: &Operation,
        answer: &Answer,
        results: &mut CheckResults,
    ) {
        let Operation { request, node, started_ns, .. } = *operation;
        let is_late = answer.revision.is_none() && results.now_ns >= started_ns + PATIENCE_NS;
        let has_progressed = self.progressed.remove(&request);
        if self.asked.remove(&request).is_some() && is_late && !has_progressed {
            self.liveness.timed_out(node, request, started_ns, results);
        }
    }

    /// Since when a server has been the leader of a fault-free quorum in which every server serves.
    pub(super) fn leads_undisturbed_since_ns(&self, node: Node) -> Option<u64> {
        let epoch = self.all[node.index()]
            .serves_in
            .filter(|epoch| self.leaders.get(epoch) == Some(&node))?;
        self.liveness.serving_since_ns(node, epoch, &self.all)
    }

    /// Selects the servers that must make progress. They have working disks and clocks, are fully connected, and are a
    /// quorum of every configuration that any of them knows.
    pub(super) fn fault_free(&mut self, standalone: FaultFreeServers, shared: &mut Shared) {
        let mut quorum = standalone.quorum;
        let is_sound = |node: &Node| {
            !self.all[node.index()].clock_stands
                && shared.faults.get(node).is_none_or(super::Faults::is_whole)
        };
        let is_there = |server| quorum.iter().any(|node| id(*node) == server);
        let known = || quorum.iter().flat_map(|node| &self.all[node.index()].configurations);
        let is_quorum = known().all(|members| members.is_quorum(&is_there));
        if !(standalone.is_clique && is_quorum && quorum.iter().all(is_sound)) {
            quorum.clear();
        }
        let last = self.history.last().unwrap_or_default();
        self.liveness.fault_free(quorum, &self.all, last, &mut shared.results);
    }
}

impl Member {
    fn check_epochs(&mut self, node: Node, disk: &disk::Disk, results: &mut CheckResults) {
        if !self.has_lost_data {
            self.files.check_epochs(node, disk, results);
        }
    }

    fn note_configurations(&mut self, peer: PeerView<'_>) {
        let now = || [Some(peer.members()), peer.next_members()].into_iter().flatten();
        if !now().map(|one| one.version).eq(self.configurations.iter().map(|one| one.version)) {
            self.configurations = now().cloned().collect();
        }
    }
}
