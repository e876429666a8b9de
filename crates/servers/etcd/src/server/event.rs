//! The events that a server reports for the trace. They never affect the server's behavior.

use raft::Role;
use serde::{Deserialize, Serialize};

use super::{Decision, Effects, Retention, Warning};
use crate::mvcc::{Backend, Store};
use crate::request::RequestId;

/// An event inside a server. Events are reported in the order in which they happen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ServerEvent {
    /// Startup found a torn record at the end of the WAL and truncated it.
    Repaired {
        /// The segment.
        segment: String,
    },
    /// The server has started. `replayed_entries` is 0 if it started from an empty directory.
    Booted {
        /// Entries read from the log.
        replayed_entries: u64,
        /// The size of their data. It is not part of the fingerprint.
        #[serde(skip)]
        replayed_bytes: u64,
        /// The index of the last entry.
        last_index: u64,
        /// The term in the hard state.
        term: u64,
        /// The commit index in the hard state.
        commit: u64,
    },
    /// The server's role changed.
    BecameRole {
        /// The new role.
        role: Role,
        /// The current term.
        term: u64,
    },
    /// The server follows another leader, or none.
    LeaderChanged {
        /// The leader; 0 for none.
        leader: u64,
        /// The current term.
        term: u64,
    },
    /// A request was passed to raft, which forwards it if this server is not the leader.
    Proposed {
        /// The ID that travels in the entry.
        proposal_id: u64,
        /// The client's request, or `None` for an internal proposal.
        request: Option<RequestId>,
        /// Bytes of the entry's data.
        bytes: u64,
    },
    /// Entries were written to the log. They are not durable yet.
    Appended {
        /// The segment's name.
        segment: String,
        /// Where in the segment the first record begins.
        offset: u64,
        /// Bytes of the records.
        length: u64,
        /// The first entry.
        first_index: u64,
        /// The last entry.
        last_index: u64,
        /// The term of the last entry.
        term: u64,
    },
    /// All entries up to this one are durable here.
    Synced {
        /// The index of the last durable entry.
        last_index: u64,
    },
    /// A new segment was begun.
    SegmentCut {
        /// The segment's file name.
        segment: String,
    },
    /// The server learned that entries are committed.
    Committed {
        /// The commit index.
        index: u64,
    },
    /// An entry reached the state machine.
    Applied {
        /// The entry.
        index: u64,
        /// The store's revision after it.
        revision: i64,
        /// The membership change that the entry made, set only on the leader. It is not part of the fingerprint.
        #[serde(skip)]
        change: Option<MemberChange>,
    },
    /// The server has published its attributes and serves clients from now on.
    Ready,
    /// A batch of a compaction is durable, and it is not the last one.
    CompactionBatch {
        /// The lowest revision that stays readable.
        revision: i64,
        /// The number of revisions that this batch deleted. It is not part of the fingerprint.
        #[serde(skip)]
        deleted: u64,
    },
    /// A compaction finished deleting the history below the revision.
    CompactionFinished {
        /// The lowest revision that stays readable.
        revision: i64,
    },
    /// Startup loaded a snapshot.
    SnapshotLoaded {
        /// Its `.snap` file.
        file: String,
        /// The last entry that it covers.
        index: u64,
        /// The term of that entry.
        term: u64,
    },
    /// Startup found an invalid `.snap` file and renamed it to `.broken`.
    SnapshotBroken {
        /// The file.
        file: String,
        /// The error message, as real etcd logs it.
        reason: String,
    },
    /// A partial database file left by a crash, or a received database made obsolete by a snapshot, was removed.
    OrphanRemoved {
        /// The file.
        file: String,
    },
    /// A snapshot of the state machine is being saved.
    SnapshotTaken {
        /// The last entry that it covers.
        index: u64,
        /// The term of that entry.
        term: u64,
    },
    /// The `.snap` file is durable, and so is its record in the log.
    SnapshotSaved {
        /// The file.
        file: String,
        /// The last entry that it covers.
        index: u64,
    },
    /// Entries were dropped from the in-memory log. They stay on disk until a purge.
    LogCompacted {
        /// The last entry dropped, which is now the sentinel.
        index: u64,
        /// The index of the snapshot without a file that has caused it. Such a compaction runs every 100 entries, and
        /// only its consequences are part of the fingerprint.
        #[serde(skip)]
        memory_snapshot: Option<u64>,
    },
    /// A purge removed a file that was no longer needed.
    FilePurged {
        /// A segment, a `.snap` file or a received backend.
        file: String,
    },
    /// A snapshot with the whole backend is being sent to a member that needs compacted entries.
    SnapshotSent {
        /// The member.
        to: u64,
        /// The last entry that it covers.
        index: u64,
        /// Bytes of the backend.
        bytes: u64,
    },
    /// How sending a snapshot ended.
    SnapshotSendEnded {
        /// The member.
        to: u64,
        /// Whether the member received the snapshot.
        ok: bool,
    },
    /// A snapshot is coming in, and its backend is being saved.
    SnapshotReceived {
        /// The leader.
        from: u64,
        /// The last entry that it covers.
        index: u64,
        /// Bytes of the backend.
        bytes: u64,
    },
    /// A snapshot from the leader replaced the log, the backend and the membership.
    SnapshotInstalled {
        /// The last entry that it covers.
        index: u64,
        /// The store's revision from now on.
        revision: i64,
    },
    /// The store was restored from the backend, at startup or after a snapshot install.
    StoreRestored {
        /// The last entry that the store reflects. Applying entries up to this index does not change the store.
        consistent_index: u64,
        /// The store's current revision.
        revision: i64,
    },
    /// The leader found a member whose history differs.
    CorruptionFound {
        /// The member.
        member: u64,
    },
    /// The server logged a warning. Warnings are only for display, and are not part of the fingerprint.
    Warned(Warning),
    /// A restored store has an unfinished compaction and runs it again. It is not part of the fingerprint.
    CompactionResumed {
        /// The lowest revision that stays readable.
        revision: i64,
    },
    /// The leader has proposed to revoke an expired lease. It is not part of the fingerprint.
    LeaseExpired {
        /// The lease's ID.
        lease: i64,
    },
    /// The server has applied its own automatic compaction. It is not part of the fingerprint.
    AutoCompacted {
        /// The lowest revision that stays readable.
        revision: i64,
        /// The server's setting.
        retention: Retention,
    },
    /// The server took a branch. It is not part of the fingerprint.
    #[serde(skip)]
    Decided(Decision),
}

/// A change of the cluster's members that took effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberChange {
    /// The kind of change.
    pub kind: MemberChangeKind,
    /// The member's name. Falls back to its peer URL, and then to its ID.
    pub member: String,
}

/// The kind of a membership change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberChangeKind {
    /// A voting member was added.
    Added,
    /// A learner was added.
    AddedLearner,
    /// A learner was promoted to a voter.
    Promoted,
    /// A member's peer URLs changed.
    Updated,
    /// A member was removed.
    Removed,
}

impl Effects {
    /// Reports a store that was just restored from its backend, and the compaction that it resumes.
    pub(super) fn report_restored<B: Backend>(&mut self, store: &Store<B>) {
        let (consistent_index, revision) = (store.consistent_index(), store.revision());
        self.report(ServerEvent::StoreRestored { consistent_index, revision });
        if let Some(compaction) = store.compactions().next() {
            self.report(ServerEvent::CompactionResumed { revision: compaction.revision() });
        }
    }
}
