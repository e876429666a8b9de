//! Request processing on the member that a client is connected to.
//!
//! A write is forwarded to the leader and waits here for its commit, as does a `sync` on a learner. Later requests of
//! the same session queue behind it. Other reads are served immediately from the local tree, however stale it is.
//!
//! Source: release-3.8, `CommitProcessor.java`, `FollowerRequestProcessor.java`, `FinalRequestProcessor.java`.

use std::collections::VecDeque;
use std::sync::Arc;

use ordered::Map;

use super::learner::LearnerPhase;
use super::pending_io::IoTask;
use super::{Forwarded, Io, Packet, Peer, Proposal, QuorumEvent, Role, history};
use crate::code::Code;
use crate::request::Read;
use crate::server::handover::Submitted;
use crate::server::prepare::{Caller, Change};
use crate::server::sync::Work;
use crate::txn::{Header, Txn};

/// What a request waits for.
#[derive(Debug, Clone)]
enum Wait {
    Commit,
    Sync(Work),
    /// Waits only for the session's earlier requests.
    Turn(Work),
}

/// Requests that cannot be answered yet.
///
/// Invariant: no queue is empty, or begins with [`Wait::Turn`].
#[derive(Debug, Clone, Default)]
pub(super) struct Waiting {
    sessions: Map<i64, VecDeque<(Caller, Wait)>>,
    /// The sessions with an unanswered `sync` at the leader, oldest first.
    syncs: VecDeque<i64>,
}

impl Waiting {
    pub(super) fn len(&self) -> usize {
        self.sessions.values().map(VecDeque::len).sum()
    }

    fn push(&mut self, caller: Caller, wait: Wait) {
        self.sessions.get_or_default(caller.session).push_back((caller, wait));
    }
}

impl Peer {
    /// Processes one submitted request. Returns false if there is none.
    pub(super) fn take_request(&mut self, io: &mut Io<'_>) -> bool {
        let Some((caller, submitted)) = self.running.take_submitted() else { return false };
        let leads = matches!(self.role, Role::Leading(_));
        match submitted {
            Submitted::Change(change) => self.submit(&caller, change, io),
            Submitted::Revalidate { timeout_ms } if leads => {
                let is_valid = self.revalidate(caller.session, timeout_ms, self.id, io);
                self.running.revalidated(caller.session, is_valid, io.effects);
            }
            Submitted::Revalidate { timeout_ms } => {
                self.send_to_leader(Packet::Revalidate { session: caller.session, timeout_ms }, io);
            }
            Submitted::Work(work @ Work::Read(Read::Sync { .. })) if !leads => {
                self.forward(&caller, None, io);
                self.waiting.syncs.push_back(caller.session);
                self.waiting.push(caller, Wait::Sync(work));
            }
            Submitted::Work(work) if self.waiting.sessions.contains_key(&caller.session) => {
                self.waiting.push(caller, Wait::Turn(work));
            }
            Submitted::Work(work) => self.running.finish(&caller, work, io.effects),
        }
        true
    }

    /// Acknowledges one durable transaction. Returns false if there is none.
    pub(super) fn take_durable(&mut self, io: &mut Io<'_>) -> bool {
        let Some(zxid) = self.running.take_durable() else { return false };
        match &self.role {
            Role::Leading(_) => self.acknowledge(self.id, zxid),
            Role::Learning(learner) if matches!(learner.phase, LearnerPhase::Serving) => {
                if !learner.is_observer {
                    self.send_to_leader(Packet::Ack(zxid), io);
                }
            }
            Role::Learning(_) | Role::Transition(_) | Role::Looking(_) => {}
        }
        true
    }

    fn submit(&mut self, caller: &Caller, change: Change, io: &mut Io<'_>) {
        if let Caller { connection: Some(connection), session, xid, .. } = *caller {
            self.report(QuorumEvent::Submitted { connection, session, xid }, io);
            self.waiting.push(caller.clone(), Wait::Commit);
        }
        if matches!(self.role, Role::Leading(_)) {
            self.propose(self.id, caller, change, io);
        } else {
            self.forward(caller, Some(change), io);
        }
    }

    fn forward(&mut self, caller: &Caller, change: Option<Change>, io: &mut Io<'_>) {
        let (session, cxid, identities) = (caller.session, caller.xid, caller.identities.clone());
        let forwarded = Forwarded { session, cxid, change: change.map(Arc::new), identities };
        self.send_to_leader(Packet::Request(forwarded), io);
    }

    /// Appends a proposal to the log. A reconfiguration is first written to the dynamic configuration file.
    pub(super) fn log(&mut self, proposal: Proposal) {
        if let Some(members) = self.members_in(&proposal) {
            self.see_members(&members);
        }
        if self.pending_io.is_empty() {
            self.running.log(Arc::clone(&proposal.0));
        } else {
            self.pending_io.push(IoTask::Log(proposal.clone()));
        }
        self.uncommitted.push_back(proposal);
    }

    /// Applies the oldest proposal, and responds if its client is connected here.
    pub(super) fn commit(&mut self, io: &mut Io<'_>) {
        let Some(proposal) = self.uncommitted.pop_front() else { return };
        let Header { session, cxid, zxid, .. } = proposal.0.header;
        self.report(QuorumEvent::Committed(zxid), io);
        let is_it = |(caller, wait): &mut (Caller, Wait)| {
            matches!(wait, Wait::Commit) && caller.xid == cxid
        };
        let queue = self.waiting.sessions.get_mut(&session);
        let waited = queue.and_then(|queue| queue.pop_front_if(is_it));
        let caller = waited.map_or_else(|| Caller::server(session), |(caller, _)| caller);
        match (&proposal.0.txn, caller.connection) {
            // The client has moved to another server, so this connection gets no response.
            (Txn::Error { code }, Some(id)) if *code == Code::SessionMoved.number() => {
                self.running.close_connection(id, io.effects);
            }
            (Txn::CreateSession { timeout_ms }, _) => self.running.note_touch(session, *timeout_ms),
            _ => {}
        }
        self.running.apply(&caller, &proposal.0, io.effects);
        history::remember(&mut self.recent, proposal, &self.config);
        self.answer_waiting(session, io);
    }

    /// Applies a transaction while no client is connected.
    pub(super) fn apply_silently(&mut self, proposal: Proposal) {
        self.running.apply_silently(&proposal.0);
        history::remember(&mut self.recent, proposal, &self.config);
    }

    /// Handles `SYNC`.
    pub(super) fn sync_done(&mut self, io: &mut Io<'_>) {
        let Some(session) = self.waiting.syncs.pop_front() else { return };
        let mut queue = self.waiting.sessions.get_mut(&session).into_iter().flatten();
        if let Some((_, wait)) = queue.find(|(_, wait)| matches!(wait, Wait::Sync(_)))
            && let Wait::Sync(work) = wait
        {
            *wait = Wait::Turn(work.clone());
        }
        self.answer_waiting(session, io);
    }

    /// Responds to a session's requests that are no longer blocked.
    fn answer_waiting(&mut self, session: i64, io: &mut Io<'_>) {
        let Some(queue) = self.waiting.sessions.get_mut(&session) else { return };
        let is_due = |(_, wait): &mut (Caller, Wait)| matches!(wait, Wait::Turn(_));
        while let Some((caller, Wait::Turn(work))) = queue.pop_front_if(is_due) {
            self.running.finish(&caller, work, io.effects);
        }
        if queue.is_empty() {
            self.waiting.sessions.remove(&session);
        }
    }
}
