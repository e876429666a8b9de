//! Maps etcd's server events to milestones, log steps and descriptions.

use ::etcd::server::{MemberChange, MemberChangeKind, Retention, ServerEvent as Event};
use ::etcd::wal::SegmentName;
use phrase::{Phrase, say};
use raft::Role;

use crate::base::{MarkKind, RecordPosition, Tone};
use crate::engine::{self, LogStep, Warning};
use crate::machine::{Milestone, Replayed};
use crate::view::StorageChange;

impl engine::Event for Event {
    fn shows(&self, milestone: Milestone) -> bool {
        match milestone {
            Milestone::Appended => matches!(self, Event::Appended { .. }),
            Milestone::Synced => matches!(self, Event::Synced { .. }),
            Milestone::Applied => matches!(self, Event::Applied { .. }),
            Milestone::Elected => matches!(self, Event::BecameRole { role: Role::Leader, .. }),
            Milestone::CompactedBatch => matches!(self, Event::CompactionBatch { .. }),
            Milestone::Restarted | Milestone::GrantedVote | Milestone::Replicated => false,
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most events are about no entry")]
    fn log_step(&self) -> Option<LogStep> {
        Some(match self {
            Event::Proposed { proposal_id, request: Some(request), .. } => {
                LogStep::Proposed { proposal: *proposal_id, request: request.0 }
            }
            Event::Appended { segment, offset, length, first_index, last_index, .. } => {
                let record = SegmentName::parse(segment).map(|name| RecordPosition {
                    segment: name.sequence,
                    offset: *offset,
                    length: *length,
                });
                LogStep::Appended { entries: *first_index..*last_index + 1, record }
            }
            Event::Synced { last_index } => LogStep::Synced(*last_index),
            Event::Committed { index } => LogStep::Committed(*index),
            Event::CompactionBatch { revision, deleted } => {
                LogStep::Compacted { revision: *revision, deleted: *deleted }
            }
            Event::Applied { index, revision, .. } => {
                LogStep::Applied { index: *index, revision: *revision }
            }
            _ => return None,
        })
    }

    fn warning(&self) -> Option<Warning> {
        let Event::Warned(warning) = self else { return None };
        Some(Warning { kind: warning.message(), text: warning.to_string() })
    }

    fn is_of_run(&self) -> bool {
        !matches!(
            self,
            Event::Warned(_)
                | Event::CompactionResumed { .. }
                | Event::LeaseExpired { .. }
                | Event::AutoCompacted { .. }
                | Event::LogCompacted { memory_snapshot: Some(_), .. }
                | Event::Decided(_)
        )
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "no timer causes the other events")]
    fn reason(&self) -> Option<Phrase> {
        Some(match self {
            Event::LeaseExpired { .. } => {
                say!(
                    "No client has renewed the lease within its TTL. Its revocation deletes its keys."
                )
            }
            Event::AutoCompacted { .. } => say!(
                "The leader compacts on a timer. Older revisions are no longer readable, and the file keeps its size."
            ),
            Event::FilePurged { file } if SegmentName::parse(file).is_some() => say!(
                "The server has more than `max-wals` segments, and a snapshot covers the oldest."
            ),
            Event::FilePurged { .. } => {
                say!("The server keeps only its newest snapshot files, and deletes the others.")
            }
            _ => return None,
        })
    }

    fn purged_file(&self) -> Option<&str> {
        if let Event::FilePurged { file } = self { Some(file) } else { None }
    }

    fn describe(&self) -> Option<(Tone, Phrase)> {
        describe(self)
    }

    fn source(&self) -> &'static str {
        super::source::of_event(self)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most events are worth no mark")]
    fn mark(&self) -> Option<MarkKind> {
        match self {
            Event::BecameRole { role: Role::Leader, .. } => Some(MarkKind::Leader),
            Event::CompactionFinished { .. } | Event::AutoCompacted { .. } => {
                Some(MarkKind::Compaction)
            }
            Event::FilePurged { .. } => Some(MarkKind::Purge),
            Event::LeaseExpired { .. } => Some(MarkKind::Expiry),
            Event::SnapshotSaved { .. } | Event::SnapshotInstalled { .. } => {
                Some(MarkKind::Snapshot)
            }
            _ => None,
        }
    }

    fn role(&self) -> Option<(crate::base::Role, u64)> {
        let Event::BecameRole { role, term } = self else { return None };
        Some((super::process::role(*role), *term))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the state shows the other events")]
    fn storage_change(&self) -> Option<StorageChange> {
        Some(match self {
            Event::SnapshotSaved { .. } => StorageChange::SnapshotSaved,
            Event::SnapshotInstalled { .. } => StorageChange::SnapshotInstalled,
            Event::LogCompacted { memory_snapshot: None, .. } => StorageChange::LogCompacted,
            Event::FilePurged { file } if SegmentName::parse(file).is_some() => {
                StorageChange::FileDeleted
            }
            Event::Repaired { .. } => StorageChange::TornRecordCut,
            Event::CompactionFinished { .. } => StorageChange::KeysCompacted,
            _ => return None,
        })
    }
}

fn describe(event: &Event) -> Option<(Tone, Phrase)> {
    Some(match event {
        Event::Repaired { segment } => {
            (Tone::Agreed, say!("truncates a torn record in {segment} (unexpected EOF)"))
        }
        Event::Booted { replayed_entries: count @ 1.., replayed_bytes, last_index, .. } => {
            let replayed = Replayed::entries(*count, *replayed_bytes);
            (Tone::Agreed, say!("replays {replayed}, up to index {last_index}"))
        }
        Event::BecameRole { role: Role::Leader, term } => {
            (Tone::Agreed, say!("is elected leader in term {term}"))
        }
        Event::BecameRole { role: Role::Candidate, term } => {
            (Tone::Undecided, say!("campaigns in term {term}"))
        }
        Event::BecameRole { role: Role::PreCandidate, .. } => {
            (Tone::Undecided, say!("starts a pre-vote"))
        }
        Event::CorruptionFound { member } => (
            Tone::Broken,
            say!("finds a KV hash mismatch on member {member:x} and raises the CORRUPT alarm"),
        ),
        Event::Warned(warning) => (Tone::Undecided, say!("warns: {warning}")),
        Event::SegmentCut { segment } => (Tone::Plain, say!("starts WAL segment {segment}")),
        Event::CompactionFinished { revision } => {
            (Tone::Plain, say!("finished the compaction at revision {revision}"))
        }
        Event::CompactionResumed { revision } => {
            (Tone::Plain, say!("resumes the scheduled compaction at revision {revision}"))
        }
        Event::AutoCompacted { revision, retention: Retention::Period(_) } => {
            (Tone::Plain, say!("compacts keys at revision {revision} automatically"))
        }
        // A reader who knows etcd's flag may take the setting's number for hours.
        Event::AutoCompacted { revision, retention: Retention::Revisions(kept) } => (
            Tone::Plain,
            say!("compacts keys at revision {revision} automatically (revision mode, keeping {kept})"),
        ),
        Event::LeaseExpired { lease } => {
            (Tone::Plain, say!("proposes to revoke the expired lease {lease:x}"))
        }
        Event::Applied { change: Some(change), .. } => (Tone::Agreed, describe_change(change)),
        Event::CompactionBatch { .. }
        | Event::SnapshotLoaded { .. }
        | Event::SnapshotBroken { .. }
        | Event::OrphanRemoved { .. }
        | Event::SnapshotTaken { .. }
        | Event::SnapshotSaved { .. }
        | Event::LogCompacted { memory_snapshot: None, .. }
        | Event::FilePurged { .. }
        | Event::SnapshotSent { .. }
        | Event::SnapshotSendEnded { .. }
        | Event::SnapshotReceived { .. }
        | Event::SnapshotInstalled { .. } => return describe_snapshot(event),
        Event::Booted { .. }
        | Event::BecameRole { role: Role::Follower, .. }
        | Event::LeaderChanged { .. }
        | Event::Proposed { .. }
        | Event::Appended { .. }
        | Event::Synced { .. }
        | Event::Committed { .. }
        | Event::Applied { change: None, .. }
        | Event::StoreRestored { .. }
        // A row for every 100 entries would bury the other events.
        | Event::LogCompacted { memory_snapshot: Some(_), .. }
        | Event::Decided(_)
        | Event::Ready => return None,
    })
}

fn describe_change(change: &MemberChange) -> Phrase {
    let MemberChange { kind, member } = change;
    match kind {
        MemberChangeKind::Added => say!("adds {member} as a voter"),
        MemberChangeKind::AddedLearner => say!("adds {member} as a learner"),
        MemberChangeKind::Promoted => say!("promotes {member} to a voter"),
        MemberChangeKind::Updated => say!("updates the peer URLs of {member}"),
        MemberChangeKind::Removed => say!("removes {member} from the cluster"),
    }
}

/// Describes events about snapshots, and the log compaction and file purging that follow them.
#[allow(clippy::wildcard_enum_match_arm, reason = "the caller has sorted the events")]
fn describe_snapshot(event: &Event) -> Option<(Tone, Phrase)> {
    let (tone, text) = match event {
        Event::SnapshotLoaded { index, .. } => {
            (Tone::Agreed, say!("loads its snapshot at index {index}"))
        }
        Event::SnapshotBroken { file, reason } => {
            (Tone::Broken, say!("renames the damaged {file} to .broken: {reason}"))
        }
        Event::OrphanRemoved { file } => (Tone::Plain, say!("removes the orphaned {file}")),
        Event::SnapshotTaken { index, .. } => {
            (Tone::Plain, say!("takes a snapshot at index {index}"))
        }
        Event::SnapshotSaved { index, .. } => {
            (Tone::Agreed, say!("saved its snapshot at index {index}"))
        }
        Event::LogCompacted { index, .. } => {
            (Tone::Plain, say!("compacts its raft log in memory up to index {index}"))
        }
        Event::FilePurged { file } => (Tone::Plain, say!("purges {file}")),
        Event::SnapshotSent { index, bytes, .. } => (
            Tone::Undecided,
            say!(
                "sends a snapshot at index {index}, {bytes} bytes: a follower needs compacted entries. Log compaction waits meanwhile"
            ),
        ),
        Event::SnapshotSendEnded { ok: true, .. } => (Tone::Agreed, say!("delivered its snapshot")),
        Event::SnapshotSendEnded { ok: false, .. } => {
            (Tone::Broken, say!("gets no confirmation of its snapshot, and counts it as failed"))
        }
        Event::SnapshotReceived { index, .. } => {
            (Tone::Undecided, say!("receives a snapshot at index {index}"))
        }
        Event::SnapshotInstalled { index, revision } => (
            Tone::Agreed,
            say!("restores the leader's snapshot at index {index}, revision {revision}"),
        ),
        _ => return None,
    };
    Some((tone, text))
}
