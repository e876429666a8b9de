//! Request traces: the causal chain of each console request, built incrementally from the trace.
//!
//! The last 16 requests are kept, among them always the last four writes, which the pictures follow.
//!
//! A request is followed until its outcome is known, and then for a few thousand more
//! records. A request that never became a log entry is followed for a limited time. Request traces are for display
//! only: nothing in the world depends on them, and a reload discards them.
//!
//! An entry is identified by index and term, because a deposed leader may have written another entry at the same index.
//! Server events contain only indexes, so the term is looked up in the server's log. An ensemble never reuses a zxid,
//! which has term 0 for as long as it can still be committed.

use ordered::Map;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use crate::base::{Node, RequestKind};
use crate::engine::{Command, LogStep, Message, ServerEvent};
use crate::machine::{Compactions, Proposed};
use crate::rule::MessageKind;
use crate::trace::{Record, TraceEvent};
use crate::view::{Ending, Label, LoggedWrite, Trail, TrailKind, TrailStep, WriteView};

const TRAILS_KEPT: usize = 16;
const WRITES_FOLLOWED: usize = 4;
/// The number of records examined after the request's outcome is known.
const AFTERWARDS_RECORDS: u32 = 4_000;
/// The number of records examined for a proposal that seems lost but may still arrive.
const LOST_RECORDS: u32 = 100_000;

/// Looks up the term of a server's log entry at an index.
pub(crate) type TermOf<'a> = &'a dyn Fn(Node, u64) -> Option<u64>;
/// Looks up a server's compaction progress.
pub(crate) type CompactionsOf<'a> = &'a dyn Fn(Node) -> Compactions;

/// Finds the index and term of a proposal that a server has only in memory.
pub(crate) type Unwritten<'a> = &'a dyn Fn(u64) -> Option<(u64, u64)>;

/// The traces of recent console requests.
#[derive(Clone, Debug, Default)]
pub struct Trails {
    trails: VecDeque<Arc<Growing>>,
}

/// A followed write.
pub struct Followed {
    /// What the pictures show of the write.
    pub view: WriteView,
    /// The client's command.
    pub command: Arc<Command>,
}

/// A request trace, with the state needed to extend it.
#[derive(Clone, Debug)]
struct Growing {
    trail: Trail,
    command: Arc<Command>,
    /// The highest revision before the request's entry. A write that changes nothing creates no revision.
    revision_before: i64,
    /// The proposal ID stored in the entry.
    proposal: Option<u64>,
    /// Whether another transaction has taken the request's zxid, which a standalone server does after losing it.
    is_replaced: bool,
    /// In-flight peer responses that acknowledge the entry.
    acknowledging: Map<u64, Node>,
    /// An ensemble's observers, which do not count toward a quorum. `None` for other clusters.
    observers: Option<Vec<Node>>,
    /// The number of records left to examine after the client has stopped waiting.
    left: u32,
}

impl Trails {
    pub(crate) fn begin(
        &mut self,
        request: u64,
        command: &Arc<Command>,
        (members, revision): (&[Node], i64),
        observers: Option<Vec<Node>>,
    ) {
        if self.trails.len() == TRAILS_KEPT {
            let followed: Vec<u64> = self.writes().map(|write| write.trail.request).collect();
            let oldest = self.trails.iter().position(|one| !followed.contains(&one.trail.request));
            self.trails.remove(oldest.unwrap_or(0));
        }
        self.trails.push_back(Arc::new(Growing {
            command: Arc::clone(command),
            revision_before: revision,
            trail: Trail {
                request,
                command: command.to_string(),
                kind: command.kind(),
                is_committed_by_sync: members.len() == 1
                    && observers.is_none()
                    && command.is_committed_by_sync(),
                compacts: command.compacts(),
                ..Trail::default()
            },
            proposal: None,
            is_replaced: false,
            acknowledging: Map::new(),
            observers,
            left: LOST_RECORDS,
        }));
    }

    /// Returns the followed writes, newest first.
    fn writes(&self) -> impl Iterator<Item = &Arc<Growing>> {
        self.trails.iter().rev().filter(|one| one.changes_keys()).take(WRITES_FOLLOWED)
    }

    /// Returns the followed writes, oldest first.
    pub fn followed(&self, unwritten: Unwritten<'_>) -> Vec<Followed> {
        let mut writes: Vec<Followed> =
            self.writes().map(|write| write.followed(unwritten)).collect();
        writes.reverse();
        writes
    }

    /// Returns the entry of the latest request that has this label.
    pub(crate) fn entry_of(&self, label: &Label) -> Option<(u64, u64)> {
        self.trails
            .iter()
            .rfind(|one| one.command.label() == *label)?
            .followed(&|_| None)
            .view
            .entry
    }

    /// Whether the console has sent no request yet.
    pub(crate) fn is_empty(&self) -> bool {
        self.trails.is_empty()
    }

    /// Returns the entries that a server wrote, if any proposal's log index is still unknown.
    pub(crate) fn new_entries(&self, event: &ServerEvent) -> Option<Range<u64>> {
        let is_unplaced = |one: &Arc<Growing>| {
            one.left > 0 && one.proposal.is_some() && one.trail.index.is_none()
        };
        if !self.trails.iter().any(is_unplaced) {
            return None;
        }
        match event.log_step()? {
            LogStep::Appended { entries, .. } => Some(entries),
            LogStep::Proposed { .. }
            | LogStep::Synced(_)
            | LogStep::Committed(_)
            | LogStep::Applied { .. }
            | LogStep::Compacted { .. } => None,
        }
    }

    /// Records the log entries that proposals became.
    pub(crate) fn place(&mut self, found: &[Proposed]) {
        for growing in self.trails.iter_mut().filter(|growing| growing.trail.index.is_none()) {
            let is_its = |one: &&Proposed| growing.proposal == Some(one.proposal);
            if let Some(Proposed { index, term, .. }) = found.iter().find(is_its) {
                let trail = &mut Arc::make_mut(growing).trail;
                (trail.index, trail.term) = (Some(*index), Some(*term));
            }
        }
    }

    pub(crate) fn observe(
        &mut self,
        record: &Record,
        term_of: TermOf<'_>,
        compactions_of: CompactionsOf<'_>,
    ) {
        for growing in self.trails.iter_mut().filter(|growing| growing.left > 0) {
            let growing = Arc::make_mut(growing);
            growing.observe(record, term_of);
            growing.look_at_compaction(record, compactions_of);
        }
    }

    /// Returns the trace of a request.
    pub fn of(&self, request: u64) -> Option<&Trail> {
        self.trails.iter().map(|growing| &growing.trail).find(|trail| trail.request == request)
    }

    /// Returns a traced request as a log entry, once it is one.
    pub fn logged(&self, request: u64) -> Option<LoggedWrite> {
        let Growing { trail, command, .. } =
            &**self.trails.iter().find(|one| one.trail.request == request)?;
        Some(LoggedWrite {
            index: trail.index?,
            term: trail.term?,
            label: command.label(),
            key: command.key().filter(|_| command.sets_lasting_value()).map(str::to_owned),
            deleted: command.key().filter(|_| command.label().is_deletion()).map(str::to_owned),
            revision: trail.revision,
        })
    }

    /// Returns all stored traces, oldest first.
    pub fn all(&self) -> impl Iterator<Item = &Trail> {
        self.trails.iter().map(|growing| &growing.trail)
    }

    /// Returns the traces of the requests that change something, oldest first.
    pub fn changes(&self) -> impl Iterator<Item = &Trail> {
        self.all().filter(|trail| trail.kind != RequestKind::Read)
    }

    /// Returns the trace of the latest request.
    pub fn last(&self) -> Option<&Trail> {
        self.trails.back().map(|growing| &growing.trail)
    }
}

impl Growing {
    fn changes_keys(&self) -> bool {
        self.trail.kind == RequestKind::Write
            && (self.command.key().is_some() || self.trail.compacts.is_some())
    }

    fn followed(&self, unwritten: Unwritten<'_>) -> Followed {
        let created = self.trail.revision.filter(|revision| *revision > self.revision_before);
        let appended = self.trail.steps.iter().filter(|step| step.kind == TrailKind::Appended);
        // A trace does not have an observer's fsyncs.
        let appended =
            appended.filter_map(|step| step.node).filter(|node| !self.is_observer(*node));
        let view = WriteView {
            request: self.trail.request,
            label: self.command.label(),
            color: self.command.label().color(),
            entry: self.entry().or_else(|| {
                unwritten(self.proposal.filter(|_| self.left > 0 && self.trail.index.is_none())?)
            }),
            revision: created.map(i64::cast_unsigned),
            outcome: self.trail.outcome,
            copies: appended.map(|node| (node, self.has(node, TrailKind::Synced, None))).collect(),
        };
        Followed { view, command: Arc::clone(&self.command) }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most events belong to no chain")]
    fn observe(&mut self, record: &Record, term_of: TermOf<'_>) {
        self.count_down();
        let mine = self.trail.request;
        match &record.what {
            TraceEvent::Requested { request, node, .. } if *request == mine => {
                self.add(record, None, TrailKind::Sent, Some(*node));
            }
            TraceEvent::Received(node, request) if *request == mine => {
                self.add(record, Some(*node), TrailKind::Received, None);
            }
            TraceEvent::Booted(..)
                if self.trail.is_committed_by_sync && self.trail.index.is_none() =>
            {
                self.proposal = None;
            }
            TraceEvent::Reported(node, event) => {
                if let Some(step) = event.log_step() {
                    self.observe_log_step(record, *node, &step, term_of);
                }
            }
            TraceEvent::Sent { flight, from, to, message, .. } => {
                self.sent(record, *flight, (*from, *to), message, term_of);
            }
            TraceEvent::Delivered { flight, to, .. } => {
                if let Some(peer) = self.acknowledging.remove(flight) {
                    self.add_once(record, *to, TrailKind::Acked, Some(peer));
                }
            }
            TraceEvent::Replied(node, request) if *request == mine => {
                self.add(record, Some(*node), TrailKind::Replied, None);
            }
            TraceEvent::Ended { request, outcome, .. } if *request == mine => {
                self.trail.outcome = Some(*outcome);
                self.add(record, None, TrailKind::Ended, None);
            }
            _ => {}
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most steps are about other entries")]
    fn observe_log_step(
        &mut self,
        record: &Record,
        node: Node,
        step: &LogStep,
        term_of: TermOf<'_>,
    ) {
        if let LogStep::Appended { entries, .. } = step
            && self.trail.is_committed_by_sync
            && self.has(node, TrailKind::Appended, None)
        {
            self.is_replaced |= self.trail.index.is_some_and(|mine| entries.contains(&mine));
        }
        if let LogStep::Proposed { proposal, request } = step {
            if *request == self.trail.request {
                // A ZooKeeper client that creates missing parents sends several writes. The last one is the user's.
                if self.trail.is_committed_by_sync || self.observers.is_some() {
                    self.forget_entry();
                }
                self.proposal = Some(*proposal);
                self.add(record, Some(node), TrailKind::Proposed, None);
            }
            return;
        }
        if let LogStep::Compacted { revision, deleted } = step {
            if self.compacting() == Some((node, *revision)) {
                self.add(record, Some(node), TrailKind::Deleted, None);
                self.trail.deleted.push(*deleted);
            }
            return;
        }
        if let LogStep::Applied { index, revision } = step
            && self.trail.revision.is_none()
            && self.trail.index.is_none_or(|mine| *index < mine)
        {
            self.revision_before = self.revision_before.max(*revision);
        }
        let Some((mine, term)) = self.entry() else { return };
        let found = term_of(node, mine);
        if let LogStep::Committed(index) = step
            && (*index >= mine || self.observers.is_some())
            && found.is_some_and(|found| found != term)
        {
            self.trail.overwritten_in = found;
        }
        if found != Some(term) {
            return;
        }
        match step {
            LogStep::Appended { entries, record: place } if entries.contains(&mine) => {
                self.add_once(record, node, TrailKind::Appended, None);
                if let Some(step) = self.trail.steps.last_mut() {
                    step.record = *place;
                }
            }
            LogStep::Synced(index)
                if *index >= mine
                    && self.has(node, TrailKind::Appended, None)
                    && !self.is_observer(node) =>
            {
                self.add_once(record, node, TrailKind::Synced, None);
            }
            LogStep::Committed(index) if *index >= mine => {
                self.add_once(record, node, TrailKind::Committed, None);
            }
            // An ensemble member applies its whole log when it leaves its role, so this does not imply a commit.
            LogStep::Applied { .. } if self.observers.is_some() && !self.trail.is_committed() => {}
            LogStep::Applied { index, revision } if *index == mine => {
                // A restarted server applies the entry again, at whatever revision its database has.
                self.trail.revision.get_or_insert(*revision);
                self.add_once(record, node, TrailKind::Applied, None);
            }
            _ => {}
        }
    }

    fn sent(
        &mut self,
        record: &Record,
        flight: u64,
        (from, to): (Node, Node),
        message: &Message,
        term_of: TermOf<'_>,
    ) {
        if self.observers.is_some() && message.kind() == MessageKind::Proposal {
            let is_submitted = |step: &TrailStep| {
                (step.kind, step.node, step.event)
                    == (TrailKind::Proposed, Some(from), record.event)
            };
            if self.trail.steps.last().is_some_and(is_submitted) {
                self.add(record, Some(from), TrailKind::Forwarded, Some(to));
            }
        }
        let Some((mine, term)) = self.entry() else { return };
        if message.brings(mine, term) {
            self.add_once(record, from, TrailKind::Replicated, Some(to));
        } else if message.acknowledges(mine) && term_of(from, mine) == Some(term) {
            self.acknowledging.insert(flight, from);
        }
    }

    /// Drops what the trace has about the request's last log entry.
    fn forget_entry(&mut self) {
        let trail = &mut self.trail;
        trail.steps.retain(|step| matches!(step.kind, TrailKind::Sent | TrailKind::Received));
        (trail.index, trail.term) = (None, None);
        (trail.revision, trail.overwritten_in) = (None, None);
        (self.is_replaced, self.acknowledging) = (false, Map::new());
    }

    fn is_observer(&self, node: Node) -> bool {
        self.observers.as_ref().is_some_and(|all| all.contains(&node))
    }

    /// Index and term of the entry that the request became.
    fn entry(&self) -> Option<(u64, u64)> {
        self.trail.index.zip(self.trail.term).filter(|_| !self.is_replaced)
    }

    /// Returns the first server that applied the compaction, which the trace follows, and the revision.
    fn compacting(&self) -> Option<(Node, i64)> {
        let revision = self.trail.compacts?;
        let applied = self.trail.steps.iter().find(|step| step.kind == TrailKind::Applied)?;
        Some((applied.node?, revision))
    }

    /// Polls the server, because a compaction produces no events between its batches.
    fn look_at_compaction(&mut self, record: &Record, compactions_of: CompactionsOf<'_>) {
        let Some((node, revision)) = self.compacting() else { return };
        if self.has(node, TrailKind::Finished, None) {
            return;
        }
        let Compactions { scheduled, walked, finished } = compactions_of(node);
        let stages = [
            (TrailKind::Scheduled, scheduled),
            (TrailKind::Walked, walked),
            (TrailKind::Finished, finished),
        ];
        for (kind, _) in stages.into_iter().filter(|(_, newest)| *newest >= revision) {
            self.add_once(record, node, kind, None);
        }
    }

    /// Counts down the remaining records. An entry is followed indefinitely until it is committed or overwritten.
    fn count_down(&mut self) {
        let Some(ending) = self.trail.ending() else { return };
        if ending != Ending::Unknown || self.trail.kind != RequestKind::Write {
            self.left = self.left.min(AFTERWARDS_RECORDS) - 1;
        } else if self.trail.index.is_none() {
            self.left -= 1;
        }
    }

    fn has(&self, node: Node, kind: TrailKind, peer: Option<Node>) -> bool {
        let same = |step: &TrailStep| (step.node, step.kind, step.peer) == (Some(node), kind, peer);
        self.trail.steps.iter().any(same)
    }

    fn add_once(&mut self, record: &Record, node: Node, kind: TrailKind, peer: Option<Node>) {
        if !self.has(node, kind, peer) {
            self.add(record, Some(node), kind, peer);
        }
    }

    fn add(&mut self, record: &Record, node: Option<Node>, kind: TrailKind, peer: Option<Node>) {
        let (event, at_ns) = (record.event, record.at_ns);
        self.trail.steps.push(TrailStep { event, at_ns, node, kind, peer, record: None });
    }
}
