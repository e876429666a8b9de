//! Processes one raft `Ready` in etcd's order, from receiving it to calling `advance`.

use disk::{Disk, Ticket};
use raft::{Entry, EntryType, Message, MessageType, Ready, Role};

use super::boot::check_version;
use super::install::SNAPSHOT_FAILED;
use super::log_changes::{StorageCall, StorageMethod};
use super::running::{Running, save_failed};
use super::snapshot::mark_of;
use super::{Decision, Effects, Fatal, ServerEvent};
use crate::apply::Applied;
use crate::bugs::Bug;
use crate::release::Rule;
use crate::request::{Reply, RequestError};
use crate::snap::SaveFile;
use crate::wal::{SaveId, WalError, WalEvent};

/// A `Ready` that is being saved.
#[derive(Debug, Clone)]
pub(super) struct Saving {
    ready: Ready,
    write: PendingWrite,
    was_leader: bool,
    /// The entry that must be applied before raft advances.
    must_be_applied: u64,
}

/// The write that a `Ready` is waiting for.
#[derive(Debug, Clone)]
enum PendingWrite {
    /// The `.snap` file of a snapshot from the leader, which is saved before the WAL is written.
    Snapshot(SaveFile),
    /// That snapshot's WAL record.
    SnapshotRecord(SaveId),
    /// The entries and the hard state that follow that record.
    AfterSnapshot(SaveId),
    /// The last WAL write.
    Log(SaveId),
}

impl Running {
    /// Processes the next `Ready`: applies committed entries, sends a leader's messages, and writes the WAL.
    pub(super) fn take_ready(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let mut ready = self.node.ready()?;
        self.report_role(now_ns, &ready, effects);
        self.turns.begin(&ready, self.reported.soft.role == Role::Leader);
        for state in &ready.read_states {
            self.reads.confirmed(&state.request_context, state.index);
        }
        let must_be_applied = must_be_applied(&ready);
        self.to_apply.extend(std::mem::take(&mut ready.committed_entries));
        self.apply_queued(now_ns, disk, effects)?;
        let was_leader = self.reported.soft.role == Role::Leader;
        if was_leader || self.config.bugs.has(Bug::AcknowledgeBeforeSync) {
            self.send(now_ns, std::mem::take(&mut ready.messages), effects);
        }
        if let Some((first, last)) = ready.entries.first().zip(ready.entries.last()) {
            let replaces = self.overwrites_from(first.index);
            effects.decide(Decision::Append { first: first.index, last: last.index, replaces });
        }
        let write = match &ready.snapshot {
            Some(snapshot) if !snapshot.is_empty() => self.save_received(snapshot, disk)?,
            Some(_) | None => PendingWrite::Log(self.save_log(&ready, disk)?),
        };
        if !ready.entries.is_empty() {
            self.delays.save_begins(now_ns);
        }
        self.saving = Some(Saving { ready, write, was_leader, must_be_applied });
        self.report_wal_events(effects);
        self.finish_if_saved(now_ns, disk, effects)
    }

    fn save_received(
        &self,
        snapshot: &raft::Snapshot,
        disk: &mut Disk,
    ) -> Result<PendingWrite, Fatal> {
        let directory = self.config.snap_dir();
        let file = SaveFile::snap(disk, &directory, snapshot);
        let file = file.map_err(|error| Fatal::of_disk(SNAPSHOT_FAILED, &error))?;
        Ok(PendingWrite::Snapshot(file.with_bugs(self.config.bugs)))
    }

    fn save_log(&mut self, ready: &Ready, disk: &mut Disk) -> Result<SaveId, Fatal> {
        let saved = self.wal.save(disk, &ready.entries, ready.hard_state.as_ref());
        saved.map_err(|error| save_failed(&error))
    }

    /// Handles a completed fsync for the `.snap` file of a snapshot from the leader. Once the file is durable, writes
    /// the snapshot record to the WAL.
    pub(super) fn received_synced(
        &mut self,
        ticket: Ticket,
        disk: &mut Disk,
    ) -> Result<bool, Fatal> {
        let Some(Saving { write: PendingWrite::Snapshot(file), .. }) = &mut self.saving else {
            return Ok(false);
        };
        if !file.on_synced(disk, ticket).map_err(|error| Fatal::of_disk(SNAPSHOT_FAILED, &error))? {
            return Ok(false);
        }
        if !file.is_done() {
            return Ok(true);
        }
        let mut saving = self.saving.take().expect("it was there");
        let snapshot = saving.ready.snapshot.as_ref().expect("the stage is of a snapshot");
        let failed = |error: WalError| Fatal::of_wal(SNAPSHOT_FAILED, &error);
        let record = self.wal.save_snapshot(disk, &mark_of(&self.config, snapshot));
        saving.write = PendingWrite::SnapshotRecord(record.map_err(failed)?);
        self.saving = Some(saving);
        Ok(true)
    }

    /// Writes the entries and the hard state after a received snapshot's record. etcd waits for each write's fsync.
    pub(super) fn continue_received(&mut self, disk: &mut Disk) -> Result<(), Fatal> {
        let Some(Saving { ready, write, .. }) = &mut self.saving else { return Ok(()) };
        if matches!(*write, PendingWrite::SnapshotRecord(save) if save <= self.wal.saved()) {
            let save = self.wal.save(disk, &ready.entries, ready.hard_state.as_ref());
            *write = PendingWrite::AfterSnapshot(save.map_err(|error| save_failed(&error))?);
        }
        if matches!(*write, PendingWrite::AfterSnapshot(save) if save <= self.wal.saved()) {
            // The commit index must be durable before the data that the snapshot replaces is discarded.
            *write = PendingWrite::Log(self.wal.sync(disk).map_err(|error| save_failed(&error))?);
        }
        Ok(())
    }

    /// Finishes the `Ready` if its WAL write is durable: installs its snapshot, sends the remaining messages, and
    /// advances raft. Then takes or sends a snapshot if one is due.
    pub(super) fn finish_if_saved(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let (durable, applied) = (self.wal.saved(), self.applier.applied().index);
        // Apply earlier committed entries before installing a snapshot.
        let is_quiet = !self.is_closing_batch() && self.to_apply.is_empty();
        let is_saved = |saving: &mut Saving| {
            let is_installable = saving.ready.snapshot.is_none() || is_quiet;
            matches!(saving.write, PendingWrite::Log(save) if save <= durable)
                && saving.must_be_applied <= applied
                && is_installable
        };
        let Some(saving) = self.saving.take_if(is_saved) else { return Ok(()) };
        let Saving { mut ready, was_leader, .. } = saving;
        if let Some(snapshot) = ready.snapshot.take().filter(|snapshot| !snapshot.is_empty()) {
            self.install(snapshot, disk, effects)?;
        }
        let last = ready.entries.last().map(|entry| entry.index);
        if let Some(first) = ready.entries.first() {
            let method = StorageMethod::Append { first: first.index };
            self.storage_call = Some(StorageCall::on(self.node.storage(), method));
        }
        self.node.storage_mut().append(ready.entries).map_err(raft::Error::from)?;
        if let Some(last_index) = last {
            effects.trace.push(ServerEvent::Synced { last_index });
            self.delays.saved(now_ns, effects);
        }
        if !was_leader {
            self.send(now_ns, std::mem::take(&mut ready.messages), effects);
        }
        self.node.advance()?;
        if std::mem::take(&mut self.owes_tick) {
            self.tick(now_ns)?;
        }
        self.trigger_snapshot(disk, effects)?;
        self.snapshot_in_memory()?;
        self.send_snapshot(now_ns, disk, effects)
    }

    /// Sends messages, except to removed members. Only the last append response is sent, because it supersedes the
    /// earlier ones.
    fn send(&mut self, now_ns: u64, messages: Vec<Message>, effects: &mut Effects) {
        let last_answer =
            messages.iter().rposition(|message| message.msg_type == MessageType::AppResp);
        for (position, message) in messages.into_iter().enumerate() {
            let is_stale =
                message.msg_type == MessageType::AppResp && Some(position) != last_answer;
            if is_stale || self.applier.cluster().is_removed(message.to) {
                continue;
            }
            if message.msg_type == MessageType::Heartbeat {
                self.delays.heartbeat(now_ns, message.to, self.config.tick_ns, effects);
            }
            if message.msg_type == MessageType::Snap {
                self.transfers.ask(message);
            } else {
                effects.messages.push(message);
            }
        }
    }

    /// Applies committed entries until none are left or the backend starts a commit.
    pub(super) fn apply_queued(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.applier.set_now(now_ns);
        self.close_batch_apart(now_ns, disk)?;
        while !self.is_closing_batch() {
            let Some(entry) = self.to_apply.pop_front() else { break };
            self.use_backend()?;
            self.apply(now_ns, &entry, effects)?;
            self.delays.applied(now_ns, effects);
            self.close_wanted_batch(disk)?;
        }
        if !self.to_apply.is_empty() {
            self.delays.entry_waits(now_ns);
        }
        Ok(())
    }

    fn apply(&mut self, now_ns: u64, entry: &Entry, effects: &mut Effects) -> Result<(), Fatal> {
        let consistent_index = self.applier.store().consistent_index();
        let is_right = !self.config.leaves_out_ranges();
        let knows_3_6 = self.config.version.has(Rule::CLUSTER_REQUESTS);
        let judged = knows_3_6.then(|| self.applier.apply_cluster_request(entry)).flatten();
        let judged = judged.or_else(|| {
            self.config.has_auth.then(|| super::auth::apply::entry(self, now_ns, entry))?
        });
        let is_awaited = |proposal| is_right || self.proposals.proposer(proposal).is_some();
        let is_reported = entry.entry_type == EntryType::ConfChange && self.is_leader();
        let before = is_reported.then(|| self.applier.cluster().clone());
        let applied = judged.unwrap_or_else(|| self.applier.apply_for(entry, &is_awaited))?;
        let revision = self.applier.store().revision();
        let change = before.and_then(|before| self.member_change(&before, &applied));
        effects.trace.push(ServerEvent::Applied { index: entry.index, revision, change });
        match applied {
            Applied::Skipped if entry.index <= consistent_index => {
                effects.decide(Decision::EntrySkipped { index: entry.index, consistent_index });
            }
            Applied::Skipped => {}
            Applied::Empty => {
                if self.is_leader() && entry.term == self.reported.term {
                    self.promote_lessor(now_ns);
                }
                self.monitor_versions(now_ns);
            }
            Applied::V3 { proposal_id, result } => {
                match result {
                    Ok(Reply::Alarm(_)) if self.config.version.has(Rule::COMBINES_ALARMS) => {
                        self.applier.enforce_all_alarms();
                    }
                    Ok(Reply::Compact(_)) => self.keep_compaction_hash(),
                    Ok(_) | Err(_) => {}
                }
                self.applied_v3(now_ns, proposal_id, result, effects);
            }
            Applied::V2 { proposal_id } => {
                check_version(&self.config, self.applier.cluster())?;
                self.applied_v2(now_ns, proposal_id, effects);
            }
            Applied::ConfChange { change, refused } => {
                self.applied_change(now_ns, &change, refused, effects)?;
            }
        }
        Ok(())
    }

    /// Reports changes to the role, leader and commit index. When a new leader appears, reads that are still waiting
    /// for a read index fail.
    fn report_role(&mut self, now_ns: u64, ready: &Ready, effects: &mut Effects) {
        let before = self.reported;
        if let Some(state) = ready.hard_state {
            self.reported.term = state.term;
            self.reported.commit = state.commit;
        }
        if let Some(soft) = ready.soft_state {
            self.reported.soft = soft;
        }
        let (soft, term) = (self.reported.soft, self.reported.term);
        if soft.role != before.soft.role {
            effects.trace.push(ServerEvent::BecameRole { role: soft.role, term });
            if before.soft.role == Role::Leader {
                self.demote_lessor();
            }
        }
        if soft.lead != before.soft.lead {
            effects.trace.push(ServerEvent::LeaderChanged { leader: soft.lead, term });
            self.delays.forget_heartbeats();
            if soft.lead != raft::NONE {
                self.leader_appeared(now_ns, effects);
            }
        }
        if self.reported.commit > before.commit {
            effects.trace.push(ServerEvent::Committed { index: self.reported.commit });
        }
    }

    fn leader_appeared(&mut self, now_ns: u64, effects: &mut Effects) {
        if self.reported.soft.lead == self.member_id {
            self.leader_since_ns = now_ns;
        }
        let unconfirmed = self.reads.take_unconfirmed();
        self.fail_reads(now_ns, unconfirmed, &RequestError::LeaderChanged, effects);
    }

    /// Adds the WAL's events to the trace.
    pub(super) fn report_wal_events(&mut self, effects: &mut Effects) {
        for event in self.wal.take_events() {
            match event {
                WalEvent::Created { .. } => {}
                WalEvent::Appended { save, segment, offset, length } => {
                    let entries = self.saving.as_ref().filter(
                        |saving| matches!(saving.write, PendingWrite::Log(id) if id == save),
                    );
                    let Some((first, last)) = entries.and_then(Saving::first_and_last) else {
                        continue;
                    };
                    effects.trace.push(ServerEvent::Appended {
                        segment: segment.to_string(),
                        offset,
                        length,
                        first_index: first.index,
                        last_index: last.index,
                        term: last.term,
                    });
                }
                WalEvent::Cut { segment } => {
                    effects.trace.push(ServerEvent::SegmentCut { segment: segment.to_string() });
                }
            }
        }
    }
}

impl Saving {
    fn first_and_last(&self) -> Option<(&Entry, &Entry)> {
        Some((self.ready.entries.first()?, self.ready.entries.last()?))
    }
}

/// The committed entry that must be applied before raft advances. This is the last configuration change, or the last
/// committed entry if the `Ready` has a snapshot.
fn must_be_applied(ready: &Ready) -> u64 {
    let entries = &ready.committed_entries;
    let has_snapshot = ready.snapshot.as_ref().is_some_and(|snapshot| !snapshot.is_empty());
    let is_awaited =
        |entry: &&Entry| has_snapshot || !matches!(entry.entry_type, EntryType::Normal);
    entries.iter().rev().find(is_awaited).map_or(0, |entry| entry.index)
}
