//! The output side of `RawNode`: `has_ready`, `ready` and `advance`.

use std::mem::swap;

use crate::bugs::Bug;
use crate::config::Randomness;
use crate::error::Result;
use crate::logger::Logger;
use crate::raw_node::RawNode;
use crate::ready::{Applied, Ready, Stored, must_sync, storage_apply};
use crate::storage::Storage;
use crate::types::{HardState, NONE};

impl<S: Storage, R: Randomness, L: Logger> RawNode<S, R, L> {
    /// Whether [`ready`](Self::ready) would return any work.
    #[inline]
    pub fn has_ready(&self) -> bool {
        !self.raft.messages.is_empty() || self.has_news()
    }

    /// Whether there is work other than messages that can be sent immediately.
    #[inline]
    fn has_news(&self) -> bool {
        let raft = &self.raft;
        // The most common conditions come first.
        !raft.messages_after_append.is_empty()
            || self.hard_state() != self.told_hard_state
            || raft.soft_state() != self.told_soft_state
            || raft.log.has_next_committed(self.applies_unstable())
            || raft.log.unstable.has_next_entries()
            || raft.log.unstable.next_snapshot().is_some()
            || !raft.own_answers.is_empty()
            || !raft.read_states.is_empty()
            || raft.appends_due
    }

    /// Returns the hard state to persist.
    #[inline]
    fn hard_state(&self) -> HardState {
        let hard_state = self.raft.hard_state();
        let is_forgotten = self.raft.bugs.has(Bug::VoteNotPersisted);
        if is_forgotten { HardState { vote: NONE, ..hard_state } } else { hard_state }
    }

    /// Returns all pending work. See [`Ready`] for how to process it.
    ///
    /// Without asynchronous storage writes, panics if [`advance`](Self::advance) was not called for the previous
    /// `Ready`.
    pub fn ready(&mut self) -> Result<Ready> {
        let mut ready = Ready::default();
        self.take_ready(&mut ready)?;
        Ok(ready)
    }

    /// Like [`ready`](Self::ready), but overwrites an earlier `Ready` and reuses its buffers. If there is no work,
    /// returns false and leaves `ready` unchanged.
    pub fn ready_into(&mut self, ready: &mut Ready) -> Result<bool> {
        let has_ready = self.has_ready();
        if has_ready {
            self.take_ready(ready)?;
        }
        Ok(has_ready)
    }

    fn take_ready(&mut self, ready: &mut Ready) -> Result<()> {
        assert!(!self.in_advance, "two accepted Ready structs without call to Advance");
        ready.clear();
        if self.has_news() {
            self.take_news(ready)?;
        }
        move_all(&mut self.raft.messages, &mut ready.messages);
        if self.raft.async_storage_writes {
            self.write_by_messages(ready);
        } else {
            // The caller sends these messages after the write.
            move_all(&mut self.raft.messages_after_append, &mut ready.messages);
            self.in_advance = true;
        }
        Ok(())
    }

    /// Fills in everything except the messages, and records what `advance` must acknowledge. This is a separate
    /// function to keep a `Ready` that has only messages fast.
    #[inline(never)]
    fn take_news(&mut self, ready: &mut Ready) -> Result<()> {
        self.raft.send_due_appends()?;
        let allow_unstable = self.applies_unstable();
        self.raft.log.take_committed(allow_unstable, &mut ready.committed_entries)?;
        if self.raft.log.unstable.has_next_entries() {
            self.raft.log.next_entries_into(&mut ready.entries);
        }
        self.tell_states(ready);
        let raft = &mut self.raft;
        if let Some(snapshot) = raft.log.unstable.next_snapshot() {
            ready.snapshot = Some(snapshot.clone());
        }
        move_all(&mut raft.read_states, &mut ready.read_states);
        raft.log.unstable.accept_in_progress();
        if !raft.async_storage_writes {
            self.stored = raft.stored_when_written(ready).unwrap_or_default();
            move_all(&mut raft.own_answers, &mut self.own_answers);
        }
        if let Some(applied) = Applied::of(&ready.committed_entries) {
            raft.log.accept_applying(applied.index, applied.encoded_size, allow_unstable);
            self.applied = applied;
        }
        Ok(())
    }

    /// Adds the messages to the append and apply threads, for asynchronous storage writes.
    fn write_by_messages(&mut self, ready: &mut Ready) {
        let append = self.raft.storage_append(ready);
        let apply = storage_apply(self.raft.id, &ready.committed_entries);
        ready.messages.extend(append.into_iter().chain(apply));
    }

    /// Sets `must_sync`, and sets the soft and hard state if they changed.
    #[inline]
    fn tell_states(&mut self, ready: &mut Ready) {
        let (soft_state, hard_state) = (self.raft.soft_state(), self.hard_state());
        ready.must_sync = must_sync(&hard_state, &self.told_hard_state, ready.entries.len());
        if soft_state != self.told_soft_state {
            ready.soft_state = Some(soft_state);
            self.told_soft_state = soft_state;
        }
        if hard_state != self.told_hard_state {
            ready.hard_state = Some(hard_state);
            self.told_hard_state = hard_state;
        }
    }

    /// Notifies the node that the last [`Ready`] has been written, sent and applied.
    ///
    /// Panics if asynchronous storage writes are enabled.
    pub fn advance(&mut self) -> Result<()> {
        assert!(
            !self.raft.async_storage_writes,
            "Advance must not be called when using AsyncStorageWrites"
        );
        self.in_advance = false;
        if !self.own_answers.is_empty() {
            self.step_own_answers()?;
        }
        // Borrow these values instead of moving them. They were just written field by field, so a move would stall.
        self.raft.stored(&self.stored)?;
        self.stored = Stored::default();
        self.raft.applied(&self.applied)?;
        self.applied = Applied::default();
        Ok(())
    }

    /// Processes the node's responses to itself. An error is fatal, so the remaining responses do not matter.
    fn step_own_answers(&mut self) -> Result<()> {
        for answer in &mut self.own_answers {
            self.raft.step_routine(answer).unwrap_or_else(|| self.raft.step(answer))?;
        }
        self.own_answers.clear();
        Ok(())
    }

    /// Whether entries may be returned for applying before they are durable. This is safe when the caller writes before
    /// it applies, but not with asynchronous writes, where both happen concurrently.
    fn applies_unstable(&self) -> bool {
        !self.raft.async_storage_writes
    }
}

/// Moves all elements of `from` to the end of `to`.
#[inline]
fn move_all<T>(from: &mut Vec<T>, to: &mut Vec<T>) {
    if from.is_empty() {
        return;
    }
    if to.is_empty() { swap(from, to) } else { to.append(from) }
}
