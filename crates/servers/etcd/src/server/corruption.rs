//! Corruption checks, which detect a member whose history differs from the other members' histories.
//!
//! ```text
//! startup    own hash ─ the others, one by one ─→ mismatch: the server does not start
//! leader     periodically: own hash ─ the others ─ a linearizable read ─→ own hash again
//!            ─→ a member differs, or is ahead: CORRUPT alarm
//! ```
//!
//! Hashes are compared only if they have the same revision and the same compact revision. Members that do not respond
//! are skipped. The startup check queries the members in the server's snapshot, so it queries none before the first
//! snapshot. Members respond immediately. A member that is still starting refuses the request, like a closed port.
//!
//! Both checks are off unless [`super::ServerConfig`] enables them.
//!
//! Source: etcd release-3.4, `etcdserver/corrupt.go`, `embed/etcd.go` (`StartEtcd`).

use serde::{Deserialize, Serialize};

use super::reads::{Read, ReadKind};
use super::running::Running;
use super::{Effects, Fatal, Input, ServerEvent};
use crate::mvcc::HashKv;
use crate::release::Rule;
use crate::request::{AlarmKind, RequestId};

/// A hash request or response between members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HashMessage {
    /// The sender's member ID.
    pub from: u64,
    /// The recipient's member ID.
    pub to: u64,
    /// The revision up to which the history is hashed.
    pub revision: i64,
    /// The request or the response.
    #[serde(rename = "says")]
    pub body: HashBody,
}

/// The content of a hash message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum HashBody {
    /// Requests the recipient's hash.
    Ask,
    /// The requested hash.
    Is(HashKv),
    /// No hash is available, because the revision is compacted or in the future, or the server is not running.
    Refused,
}

impl HashMessage {
    fn answer(self, body: HashBody) -> HashMessage {
        HashMessage { from: self.to, to: self.from, revision: self.revision, body }
    }
}

/// Refuses a hash request on a server that is not running yet.
pub(super) fn refuse(message: HashMessage, effects: &mut Effects) {
    if message.body == HashBody::Ask {
        effects.hashes.push(message.answer(HashBody::Refused));
    }
}

/// A round of hash requests, sent to the other members one at a time.
#[derive(Debug, Clone)]
pub(super) struct Round {
    member_id: u64,
    own: HashKv,
    timeout_ns: u64,
    /// The members still to query, in reverse order.
    left: Vec<u64>,
    /// The member being queried, and the deadline for its response.
    asked: Option<(u64, u64)>,
    answers: Vec<(u64, HashKv)>,
}

impl Round {
    fn of(running: &Running) -> Round {
        Round::at(
            running,
            running.applier.store().hash_kv(0).expect("the current revision is there"),
        )
    }

    /// A round that compares this server's hash `own`, at the revision of that hash.
    pub(super) fn at(running: &Running, own: HashKv) -> Round {
        let members = running.applier.cluster().members().map(|member| member.id);
        let mut left: Vec<u64> = members.filter(|id| *id != running.member_id).collect();
        left.reverse();
        let timeout_ns = running.config.request_timeout_ns();
        let member_id = running.member_id;
        Round { member_id, own, timeout_ns, left, asked: None, answers: Vec::new() }
    }

    /// Queries the next member unless a request is pending. Returns whether the round is complete.
    pub(super) fn is_over(&mut self, now_ns: u64, effects: &mut Effects) -> bool {
        if self.asked.is_some_and(|(_, deadline_ns)| deadline_ns <= now_ns) {
            self.asked = None;
        }
        if self.asked.is_none()
            && let Some(to) = self.left.pop()
        {
            self.asked = Some((to, now_ns + self.timeout_ns));
            let (from, revision) = (self.member_id, self.own.revision);
            effects.hashes.push(HashMessage { from, to, revision, body: HashBody::Ask });
        }
        self.asked.is_none()
    }

    /// Records a response. A late response to an earlier request is ignored.
    pub(super) fn take(&mut self, message: &HashMessage) {
        let is_it = self.asked.is_some_and(|(id, _)| id == message.from);
        if !is_it || message.revision != self.own.revision || message.body == HashBody::Ask {
            return;
        }
        self.asked = None;
        if let HashBody::Is(found) = message.body {
            self.answers.push((message.from, found));
        }
    }

    /// A member cannot be reached.
    pub(super) fn lost(&mut self, id: u64) {
        self.asked.take_if(|asked| asked.0 == id);
    }

    /// The members that have the same compact revision but a different hash.
    pub(super) fn differing(&self) -> impl Iterator<Item = u64> {
        let differs = |found: &HashKv| {
            found.hash != self.own.hash && found.compact_revision == self.own.compact_revision
        };
        self.answers.iter().filter(move |(_, found)| differs(found)).map(|(id, _)| *id)
    }

    /// The members whose hash differs from the hash that a majority of all `members` has. Empty if no hash has a
    /// majority.
    pub(super) fn outvoted(&self, members: usize) -> Vec<u64> {
        let mut all = self.answers.clone();
        all.retain(|(_, found)| found.compact_revision == self.own.compact_revision);
        all.push((self.member_id, self.own));
        let votes = |hash| all.iter().filter(|(_, found)| found.hash == hash).count();
        let mut hashes = all.iter().map(|(_, found)| found.hash);
        let Some(winner) = hashes.find(|hash| votes(*hash) > members / 2) else {
            return Vec::new();
        };
        all.iter().filter(|(_, found)| found.hash != winner).map(|(id, _)| *id).collect()
    }
}

/// A server that has recovered its state and is running the initial corruption check.
#[derive(Debug, Clone)]
pub(super) struct InitialCheck {
    running: Box<Running>,
    round: Round,
    /// The startup events, held back until the check passes.
    boot: Vec<ServerEvent>,
}

/// The state of the initial corruption check.
pub(super) enum InitialCheckState {
    Checking(Box<InitialCheck>),
    Passed(Box<Running>),
}

impl InitialCheck {
    pub(super) fn reseed(&mut self, seed: u64) {
        self.running.reseed(seed);
    }

    /// Starts querying the other members.
    pub(super) fn begin(
        running: Box<Running>,
        now_ns: u64,
        effects: &mut Effects,
    ) -> Result<InitialCheckState, Fatal> {
        let (round, boot) = (Round::of(&running), std::mem::take(&mut effects.trace));
        Box::new(InitialCheck { running, round, boot }).go_on(now_ns, effects)
    }

    /// Handles an input during the check. Client requests and raft messages are not served yet.
    pub(super) fn step(
        mut self: Box<Self>,
        now_ns: u64,
        input: &Input,
        effects: &mut Effects,
    ) -> Result<InitialCheckState, Fatal> {
        match input {
            Input::Hash(message) if message.body == HashBody::Ask => refuse(*message, effects),
            Input::Hash(message) => self.round.take(message),
            Input::Unreachable(id) => self.round.lost(*id),
            Input::Boot
            | Input::Tick
            | Input::Timers
            | Input::Message(_)
            | Input::Synced(_)
            | Input::SyncFailed(..)
            | Input::Request { .. }
            | Input::GaveUp(_)
            | Input::Watch { .. }
            | Input::Dialed(_)
            | Input::Removed
            | Input::Stop
            | Input::Campaign
            | Input::Snapshot(_)
            | Input::SnapshotStatus(_) => {}
        }
        self.go_on(now_ns, effects)
    }

    fn go_on(
        mut self: Box<Self>,
        now_ns: u64,
        effects: &mut Effects,
    ) -> Result<InitialCheckState, Fatal> {
        if !self.round.is_over(now_ns, effects) {
            return Ok(InitialCheckState::Checking(self));
        }
        if self.round.differing().next().is_some() {
            let id = self.running.member_id;
            return Err(Fatal::invalid(format!("{id:x} found data inconsistency with peers")));
        }
        effects.trace.append(&mut self.boot);
        Ok(InitialCheckState::Passed(self.running))
    }
}

/// The periodic check.
#[derive(Debug, Clone)]
pub(super) struct Corruption {
    /// When the next check starts.
    next_ns: u64,
    state: State,
}

#[derive(Debug, Clone)]
enum State {
    Idle,
    Asking(Round),
    /// The round is complete, and a linearizable read is in progress.
    Reading(Round),
}

impl Corruption {
    pub(super) fn at_start(now_ns: u64, interval_ns: Option<u64>) -> Corruption {
        let next_ns = now_ns.saturating_add(interval_ns.unwrap_or(0));
        Corruption { next_ns, state: State::Idle }
    }
}

impl Running {
    /// Starts a check if one is due, or continues the running check.
    pub(super) fn check_members(&mut self, now_ns: u64, effects: &mut Effects) {
        let Some(interval_ns) = self.config.corrupt_check_ns else { return };
        let is_due = now_ns >= self.corruption.next_ns;
        match std::mem::replace(&mut self.corruption.state, State::Idle) {
            State::Idle if is_due && self.is_leader() && self.is_serving => {
                self.go_on_checking(Round::of(self), now_ns, effects);
            }
            State::Idle if is_due => self.corruption.next_ns = now_ns + interval_ns,
            State::Idle => {}
            State::Asking(round) => self.go_on_checking(round, now_ns, effects),
            state @ State::Reading(_) => self.corruption.state = state,
        }
    }

    fn go_on_checking(&mut self, mut round: Round, now_ns: u64, effects: &mut Effects) {
        if !round.is_over(now_ns, effects) {
            self.corruption.state = State::Asking(round);
            return;
        }
        self.corruption.state = State::Reading(round);
        self.reads.push(Read { client: RequestId(0), ask: ReadKind::Corruption, since_ns: now_ns });
    }

    /// Handles a hash request or response from another member.
    pub(super) fn on_hash_message(
        &mut self,
        now_ns: u64,
        message: HashMessage,
        effects: &mut Effects,
    ) {
        if message.body == HashBody::Ask {
            let found = self.hash_at(message.revision);
            effects.hashes.push(message.answer(found.map_or(HashBody::Refused, HashBody::Is)));
            return;
        }
        if let Some(round) = &mut self.compact_hashes.round {
            round.take(&message);
            self.check_compact_hash(now_ns, effects);
        }
        if let State::Asking(round) = &mut self.corruption.state {
            round.take(&message);
            self.check_members(now_ns, effects);
        }
    }

    /// Skips an unreachable member.
    pub(super) fn hash_lost(&mut self, now_ns: u64, id: u64, effects: &mut Effects) {
        if let Some(round) = &mut self.compact_hashes.round {
            round.lost(id);
        }
        if let State::Asking(round) = &mut self.corruption.state {
            round.lost(id);
            self.check_members(now_ns, effects);
        }
    }

    /// Ends the check and schedules the next one. Also called if the check's linearizable read fails.
    pub(super) fn check_failed(&mut self, now_ns: u64) {
        let interval_ns = self.config.corrupt_check_ns.unwrap_or(0);
        self.corruption = Corruption::at_start(now_ns, Some(interval_ns));
    }

    /// Evaluates the responses, once this server has applied everything that the other members may have applied.
    pub(super) fn judge(&mut self, now_ns: u64, effects: &mut Effects) {
        let State::Reading(round) = std::mem::replace(&mut self.corruption.state, State::Idle)
        else {
            return;
        };
        self.check_failed(now_ns);
        let Ok(now) = self.applier.store().hash_kv(0) else { return };
        let own = round.own;
        let is_own_wrong = now.hash != own.hash
            && (now.revision, now.compact_revision) == (own.revision, own.compact_revision);
        let is_ahead = |found: &HashKv| {
            found.revision > now.revision || found.compact_revision > now.compact_revision
        };
        let differs = |(id, found): &(u64, HashKv)| {
            is_ahead(found) || round.differing().any(|differing| differing == *id)
        };
        let member = is_own_wrong.then_some(self.member_id);
        let others = || round.answers.iter().find(|answer| differs(answer)).map(|(id, _)| *id);
        if let Some(member) = member.or_else(others) {
            let is_named = !self.config.version.has(Rule::ANONYMOUS_CORRUPT_ALARM);
            self.raise_corrupt(now_ns, member, is_named, effects);
        }
    }

    /// Proposes the CORRUPT alarm. If the proposal is rejected, the next check tries again.
    pub(super) fn raise_corrupt(
        &mut self,
        now_ns: u64,
        member: u64,
        is_named: bool,
        effects: &mut Effects,
    ) {
        effects.trace.push(ServerEvent::CorruptionFound { member });
        let member_id = if is_named { member } else { 0 };
        let _refused = self.raise_alarm(now_ns, member_id, AlarmKind::Corrupt, None);
    }
}
