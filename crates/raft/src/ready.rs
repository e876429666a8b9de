//! Defines `Ready` and the storage messages that acknowledge its writes and applied entries. A leader may send entries
//! while it is still writing them (thesis 10.2.1).

use crate::config::Randomness;
use crate::entries::Entries;
use crate::error::Result;
use crate::logger::{Logger, log};
use crate::message::{APPEND_THREAD, APPLY_THREAD, Attachment, Message, MessageType};
use crate::raft::Raft;
use crate::read_only::ReadState;
use crate::storage::{Storage, encoded_size, payload_size};
use crate::types::{Entry, EntryId, HardState, NodeId, Snapshot, SoftState};

/// A batch of work for the application: state to write, messages to send and entries to apply.
///
/// Without asynchronous storage writes, do the following in order:
///
/// 1. Write `snapshot`, `entries` and `hard_state`. Sync the write if `must_sync` is set or there is a snapshot.
/// 2. Send `messages`. A leader may send them while it writes.
/// 3. Apply `snapshot` and `committed_entries`.
/// 4. Call [`advance`](crate::RawNode::advance).
///
/// With asynchronous storage writes, `messages` describes all writing, sending and applying. Do not call `advance`.
///
/// - Process the messages to [`APPEND_THREAD`] and [`APPLY_THREAD`] in order for each thread. After processing a
///   message, deliver its `responses`.
/// - Hold each [`MessageType::Vote`] until the write from the same `Ready` is durable, as if it were a response.
/// - Send all other messages immediately.
/// - A snapshot can overtake entries that are still queued for applying. In that case, skip the entries below
///   [`first_index`](crate::LogView::first_index). Skip configuration changes too, because the snapshot's configuration
///   is already active.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ready {
    /// The current leader and this node's role, if either changed.
    pub soft_state: Option<SoftState>,
    /// The term, vote and commit index to persist, if any of them changed.
    pub hard_state: Option<HardState>,
    /// Confirmed reads. Serve each read once its index has been applied.
    pub read_states: Vec<ReadState>,
    /// Entries to append to storage. They overwrite stored entries from their first index on.
    pub entries: Entries,
    /// A snapshot to store and apply. It replaces the existing log and application state.
    pub snapshot: Option<Snapshot>,
    /// Entries to apply to the state machine, in order.
    pub committed_entries: Entries,
    /// Outgoing messages. Preserve their order for each recipient.
    pub messages: Vec<Message>,
    /// Whether `hard_state` and `entries` must be durable before the caller continues. If false, it is safe to lose
    /// this write in a crash.
    pub must_sync: bool,
}

impl Ready {
    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Clears all fields but keeps the buffers for reuse.
    #[inline]
    pub(crate) fn clear(&mut self) {
        self.soft_state = None;
        self.hard_state = None;
        self.read_states.clear();
        self.entries.clear();
        self.snapshot = None;
        self.committed_entries.clear();
        self.messages.clear();
        self.must_sync = false;
    }
}

/// Whether a write must be synced. No sync is needed if only the commit index changed.
pub(crate) fn must_sync(state: &HardState, previous: &HardState, entries: usize) -> bool {
    entries != 0 || state.vote != previous.vote || state.term != previous.term
}

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Builds the message to the append thread, if one is needed. Messages that must wait for the write become its
    /// responses.
    pub(crate) fn storage_append(&mut self, ready: &Ready) -> Option<Message> {
        let mut responses = std::mem::take(&mut self.messages_after_append);
        let nothing_to_write =
            ready.entries.is_empty() && ready.hard_state.is_none() && ready.snapshot.is_none();
        if nothing_to_write && responses.is_empty() {
            return None;
        }
        // This response must come after the leader's acknowledgment of its own entries.
        let stored = self.stored_when_written(ready);
        responses.extend(stored.map(|stored| stored.message(self.id, ready.snapshot.as_ref())));
        let state = ready.hard_state.unwrap_or_default();
        let (vote, snapshot) = (state.vote, ready.snapshot.clone());
        Some(Message {
            to: APPEND_THREAD,
            from: self.id,
            term: state.term,
            commit: state.commit,
            entries: ready.entries.clone(),
            attachment: Some(Box::new(Attachment {
                snapshot,
                vote,
                responses,
                ..Attachment::default()
            })),
            ..Message::new(MessageType::StorageAppend)
        })
    }

    /// Builds the acknowledgment to process once the entries and snapshot in `ready` are durable.
    ///
    /// Every acknowledgment names the last log entry, even if an earlier append is writing that entry. The node ignores
    /// the acknowledgment if its term has changed since. This prevents an ABA problem: entry (index 5, term 2) can be
    /// overwritten in term 3 and later appended again. The acknowledgment of the first write must not mark the entry as
    /// durable while the second write is still in flight. The last acknowledgment in a term always follows all writes
    /// in that term.
    pub(crate) fn stored_when_written(&self, ready: &Ready) -> Option<Stored> {
        let has_entries = self.log.unstable.has_entries();
        if !has_entries && ready.snapshot.is_none() {
            return None;
        }
        let last = if has_entries { self.log.last_id() } else { EntryId::default() };
        let snapshot_index = ready.snapshot.as_ref().map_or(0, |snapshot| snapshot.metadata.index);
        Some(Stored { term: self.term, last, snapshot_index })
    }

    /// Handles the acknowledgment of a durable write.
    pub(crate) fn stored(&mut self, stored: &Stored) -> Result<()> {
        // After a term change, the entries may have been replaced. A snapshot remains valid.
        if stored.last.index != 0 && stored.term < self.term {
            log!(
                self.log.logger,
                Info,
                "{:x} [term: {}] ignored entry appends from a {} message with lower term [term: {}]",
                self.id,
                self.term,
                MessageType::StorageAppendResp,
                stored.term
            );
        } else if stored.last.index != 0 {
            self.log.stable_to(stored.last);
        }
        if stored.snapshot_index != 0 {
            self.applied_snapshot(stored.snapshot_index)?;
        }
        Ok(())
    }

    /// Handles the acknowledgment of applied entries.
    pub(crate) fn applied(&mut self, applied: &Applied) -> Result<()> {
        if applied.index != 0 {
            self.applied_to(applied.index, applied.encoded_size)?;
            self.reduce_uncommitted_size(applied.payload_size);
        }
        Ok(())
    }
}

/// The acknowledgment of a durable write. A zero index means that the write had no entries or no snapshot.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stored {
    /// The term in which the write began.
    term: u64,
    last: EntryId,
    snapshot_index: u64,
}

impl Stored {
    /// Reads the acknowledgment from a [`MessageType::StorageAppendResp`].
    pub(crate) fn of(message: &Message) -> Self {
        Self {
            term: message.term,
            last: EntryId { term: message.log_term, index: message.index },
            snapshot_index: message.snapshot().map_or(0, |held| held.metadata.index),
        }
    }

    fn message(self, id: NodeId, snapshot: Option<&Snapshot>) -> Message {
        let message = Message {
            to: id,
            from: APPEND_THREAD,
            term: self.term,
            index: self.last.index,
            log_term: self.last.term,
            ..Message::new(MessageType::StorageAppendResp)
        };
        match snapshot {
            Some(snapshot) => message.with_snapshot(snapshot.clone()),
            None => message,
        }
    }
}

/// The acknowledgment of applied entries: their last index, and the sizes to release from the limits. An index of zero
/// means no entries.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Applied {
    pub(crate) index: u64,
    pub(crate) encoded_size: u64,
    payload_size: u64,
}

impl Applied {
    /// Returns the acknowledgment for `entries`, or `None` if there are none.
    pub(crate) fn of(entries: &[Entry]) -> Option<Self> {
        let index = entries.last()?.index;
        let (encoded_size, payload_size) = (encoded_size(entries), payload_size(entries));
        Some(Self { index, encoded_size, payload_size })
    }
}

/// Builds the message to the apply thread, if there are entries to apply.
pub(crate) fn storage_apply(id: NodeId, committed: &Entries) -> Option<Message> {
    if committed.is_empty() {
        return None;
    }
    let response = Message {
        to: id,
        from: APPLY_THREAD,
        entries: committed.clone(),
        ..Message::new(MessageType::StorageApplyResp)
    };
    Some(Message {
        to: APPLY_THREAD,
        from: id,
        entries: committed.clone(),
        attachment: Some(Box::new(Attachment {
            responses: vec![response],
            ..Attachment::default()
        })),
        ..Message::new(MessageType::StorageApply)
    })
}
