//! The leader's broadcast phase: proposes requests and commits acknowledged proposals.
//!
//! A proposal commits once a quorum has it on disk and the previous proposal has committed. The leader's own disk
//! counts like any follower's. Only the leader tracks which sessions are alive and which server owns each session.
//!
//! Source: release-3.8, `Leader.propose`, `Leader.tryToCommit`, `LeaderSessionTracker.java`.

use std::sync::Arc;

use super::leader::{HandlerPhase, unexpected};
use super::{
    Bug, Decision, ExitReason, Forwarded, Io, Link, Packet, Peer, Proposal, QuorumEvent, Role,
    ServerId,
};
use crate::code::Code;
use crate::request::Write;
use crate::server::prepare::{Caller, Change};
use crate::txn::{Logged, Txn};
use crate::{Zxid, jute};

/// The highest zxid counter in an epoch.
const COUNTER_MAX: i64 = 0xffff_ffff;

/// A proposal that waits for a quorum.
#[derive(Debug, Clone)]
pub(super) struct Outstanding {
    pub(super) zxid: Zxid,
    pub(super) acks: Vec<ServerId>,
}

/// Returns ZooKeeper's exception if the transaction is too long for any server to read.
pub(super) fn unreadable(logged: &Logged) -> Option<String> {
    if let Txn::Check { .. } = logged.txn {
        return Some("java.io.IOException: Unsupported Txn with type=13".to_owned());
    }
    // Other transactions are about as long as their requests, which are limited.
    let length = matches!(logged.txn, Txn::CloseSession { .. }).then(|| logged.encode().len())?;
    let is_too_long = i32::try_from(length).map_or(true, |length| length > jute::LENGTH_MAX);
    is_too_long.then(|| format!("java.io.IOException: Unreasonable length = {length}"))
}

impl Peer {
    /// Handles a packet from a synchronized learner.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others go the other way")]
    pub(super) fn on_broadcast(
        &mut self,
        link: Link,
        from: ServerId,
        packet: Packet,
        io: &mut Io<'_>,
    ) -> Result<(), ExitReason> {
        match packet {
            // The acknowledgment of `UPTODATE`.
            Packet::Ack(zxid) if zxid.counter() == 0 => {}
            Packet::Ack(zxid) => {
                if let Some(handler) = self.leader().handlers.get_mut(&link) {
                    handler.acknowledged = zxid;
                    handler.owed.retain(|(owed, _)| *owed > zxid);
                }
                self.acknowledge(from, zxid);
            }
            Packet::Pong { sessions, .. } => {
                let now_ms = self.now_ms();
                for (session, timeout_ms) in sessions {
                    self.running.sessions.touch(session, timeout_ms, now_ms);
                }
            }
            Packet::Revalidate { session, timeout_ms } => {
                let is_valid = self.revalidate(session, timeout_ms, from, io);
                self.send_to_learner(link, Packet::Revalidated { session, is_valid }, io);
            }
            Packet::Request(Forwarded { change: None, .. }) => {
                let last = self.last_logged();
                self.leader().syncs.push_back((last, link));
                self.answer_syncs(io);
            }
            Packet::Request(Forwarded { session, cxid: xid, change: Some(change), identities }) => {
                let caller = Caller { connection: None, session, xid, identities };
                self.propose(from, &caller, Arc::unwrap_or_clone(change), io);
            }
            packet => return Err(unexpected(&packet)),
        }
        Ok(())
    }

    /// Moves a session to a server, if the session is still alive.
    pub(super) fn revalidate(
        &mut self,
        session: i64,
        timeout_ms: i32,
        to: ServerId,
        io: &mut Io<'_>,
    ) -> bool {
        let now_ms = self.now_ms();
        let is_valid = self.running.sessions.touch(session, timeout_ms, now_ms);
        if is_valid && self.leader().owners.insert(session, to).is_some_and(|from| from != to) {
            self.report(QuorumEvent::SessionMoved { session, to }, io);
        }
        is_valid
    }

    /// Turns a request received through `origin` into a transaction, and sends it to the followers and the log.
    pub(super) fn propose(
        &mut self,
        origin: ServerId,
        caller: &Caller,
        change: Change,
        io: &mut Io<'_>,
    ) {
        if self.last_logged().next().counter() == COUNTER_MAX {
            return self.leave(ExitReason::Rollover, io);
        }
        let change = self.admit(origin, caller.session, change).unwrap_or_else(Change::Invalid);
        let mut logged = self.running.prepare(caller, change, io.effects);
        if unreadable(&logged).is_some()
            && let Txn::CloseSession { paths } = &mut logged.txn
        {
            // Each server then looks up the session's ephemeral nodes itself.
            *paths = None;
        }
        self.metrics.proposed(logged.encode().len());
        let (proposal, late_ms) = (Proposal(Arc::new(logged)), self.sync_deadline_ms());
        let zxid = proposal.zxid();
        self.leader().outstanding.push_back(Outstanding { zxid, acks: Vec::new() });
        for link in self.recipients(|handler| !handler.is_observer) {
            let handler = self.leader().handlers.get_mut(&link);
            if let Some(handler) = handler.filter(|one| one.phase == HandlerPhase::UpToDate) {
                handler.owed.truncate(1);
                handler.owed.push_back((zxid, late_ms));
            }
            self.send_to_learner(link, Packet::Proposal(proposal.clone()), io);
        }
        self.log(proposal);
    }

    /// Runs the checks that only the leader can perform.
    fn admit(&mut self, origin: ServerId, session: i64, change: Change) -> Result<Change, Code> {
        match change {
            Change::CreateSession { timeout_ms } => {
                let now_ms = self.now_ms();
                self.running.sessions.track(session, timeout_ms, now_ms);
                self.leader().owners.insert(session, origin);
                return Ok(change);
            }
            Change::CloseSession => {
                self.leader().owners.remove(&session);
                return Ok(change);
            }
            Change::DeleteContainer { .. } | Change::Invalid(_) => return Ok(change),
            Change::One(_)
            | Change::Multi(_)
            | Change::SetAcl { .. }
            | Change::Reconfig(_)
            | Change::Configure(_) => {}
        }
        if self.running.sessions.get(session).is_none_or(|session| session.is_closing) {
            return Err(Code::SessionExpired);
        }
        if *self.leader().owners.get_or_insert_with(session, || origin) != origin {
            return Err(Code::SessionMoved);
        }
        if let Change::Reconfig(reconfig) = &change {
            return self.reconfigured(reconfig).map(Change::Configure);
        }
        let is_check = matches!(change, Change::One(Write::Check { .. }));
        if is_check && !self.has(Bug::CheckIsProposed) {
            Err(Code::Unimplemented)
        } else {
            Ok(change)
        }
    }

    /// Records a server's acknowledgment of a proposal.
    pub(super) fn acknowledge(&mut self, id: ServerId, zxid: Zxid) {
        let outstanding = &mut self.leader().outstanding;
        if let Ok(place) = outstanding.binary_search_by_key(&zxid, |one| one.zxid)
            && !outstanding[place].acks.contains(&id)
        {
            outstanding[place].acks.push(id);
        }
    }

    /// Commits the oldest proposal; false if that has no quorum yet.
    pub(super) fn commit_next(&mut self, io: &mut Io<'_>) -> bool {
        let Role::Leading(leader) = &self.role else { return false };
        let (Some(oldest), Some(proposal)) = (leader.outstanding.front(), self.uncommitted.front())
        else {
            return false;
        };
        if !self.has_all_quorums(&|id| oldest.acks.contains(&id)) {
            return false;
        }
        let proposal = proposal.clone();
        let zxid = proposal.zxid();
        let activated =
            self.members_in(&proposal).map(|members| (self.designate(&members), members));
        let (commit, inform) = match activated {
            None => (Packet::Commit(zxid), Packet::Inform(proposal)),
            Some((leader, _)) => (
                Packet::CommitAndActivate { zxid, leader },
                Packet::InformAndActivate { proposal, leader },
            ),
        };
        if let Some(Outstanding { zxid, acks }) = self.leader().outstanding.pop_front() {
            self.decide(Decision::Commit { zxid, acks }, io);
        }
        for link in self.recipients(|handler| !handler.is_observer) {
            self.send_to_learner(link, commit.clone(), io);
        }
        for link in self.recipients(|handler| handler.is_observer) {
            self.send_to_learner(link, inform.clone(), io);
        }
        match activated {
            None => self.commit(io),
            Some((leader, members)) => self.commit_members(&members, leader, io),
        }
        if matches!(self.role, Role::Leading(_)) {
            self.answer_syncs(io);
        }
        true
    }

    /// A `sync` does not contact a quorum, so a deposed leader still responds until it notices.
    fn answer_syncs(&mut self, io: &mut Io<'_>) {
        let applied = self.last_applied();
        while let Some((_, link)) = self.leader().syncs.pop_front_if(|(zxid, _)| *zxid <= applied) {
            self.send_to_learner(link, Packet::Sync, io);
        }
    }
}
