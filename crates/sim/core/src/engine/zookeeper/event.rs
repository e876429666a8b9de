//! Maps ZooKeeper's server events to milestones, log steps and descriptions.

use ::zookeeper::request::LENGTH_MAX;
use ::zookeeper::server::quorum::QuorumEvent;
use ::zookeeper::server::{ConnectionId, ServerEvent};
use ::zookeeper::{FileKind, Zxid};
use phrase::{Phrase, say};
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::quorum;
use crate::base::{MarkKind, RecordPosition, Role, Tone};
use crate::engine::{self, LogStep, SnapshotStep, Warning};
use crate::machine::{Milestone, Replayed};
use crate::view::StorageChange;
use ::zookeeper::server::quorum::PeerState;

/// A server event, with the simulator's request number, which the server does not have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Event {
    /// What happened.
    pub what: EventDetail,
    /// The request that has become a transaction, if a client waits for its answer.
    pub request: Option<u64>,
    /// Whether the fingerprint covers it.
    #[serde(skip)]
    is_hashed: bool,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum EventDetail {
    /// An event that the server itself reports.
    Server(ServerEvent),
    /// Transactions were committed. A standalone server commits them as soon as they are durable.
    Committed {
        /// The last committed transaction.
        committed: Zxid,
    },
}

impl Event {
    /// A standalone server identifies a request by its transaction, which is committed once it is durable. An ensemble
    /// identifies a request by session and xid, before it has a zxid.
    pub(super) fn all(
        event: ServerEvent,
        is_standalone: bool,
        request_of: impl Fn(ConnectionId, i32) -> Option<u64>,
    ) -> impl Iterator<Item = Event> {
        let (mut request, mut committed) = (None, None);
        if let ServerEvent::Quorum(QuorumEvent::Submitted { connection, xid, .. }) = event {
            request = request_of(connection, xid);
        } else if let ServerEvent::Prepared { connection: Some(connection), xid, .. } = event {
            request = request_of(connection, xid).filter(|_| is_standalone);
        } else if let ServerEvent::Synced { zxid } = event {
            committed = is_standalone.then_some(EventDetail::Committed { committed: zxid });
        }
        // Released runs of a standalone server have no event for a rejected session.
        let is_rejection =
            is_standalone && matches!(event, ServerEvent::Quorum(QuorumEvent::ClientAhead { .. }));
        let is_hashed =
            !is_rejection && !matches!(event, ServerEvent::Quorum(QuorumEvent::Decided(_)));
        let all = [Some(EventDetail::Server(event)), committed];
        all.into_iter().flatten().map(move |what| Event { what, request, is_hashed })
    }
}

/// Combines a session ID and an xid into one proposal ID.
pub(super) fn proposal_of(session: i64, xid: i32) -> u64 {
    xxh3_64_with_seed(&xid.to_be_bytes(), session.cast_unsigned())
}

fn number(zxid: Zxid) -> u64 {
    zxid.0.cast_unsigned()
}

impl engine::Event for Event {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other events keep the role")]
    fn role(&self) -> Option<(Role, u64)> {
        let EventDetail::Server(ServerEvent::Quorum(event)) = &self.what else { return None };
        match event {
            QuorumEvent::Looking { round, .. } => Some((Role::Candidate, round.cast_unsigned())),
            QuorumEvent::Elected { state: PeerState::Leading, .. } => Some((Role::Leader, 0)),
            QuorumEvent::Elected { .. } => Some((Role::Follower, 0)),
            _ => None,
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the state shows the other events")]
    fn storage_change(&self) -> Option<StorageChange> {
        let EventDetail::Server(event) = &self.what else { return None };
        match event {
            ServerEvent::SnapshotTaken { .. } => Some(StorageChange::SnapshotSaved),
            ServerEvent::Quorum(QuorumEvent::SnapshotInstalled(_)) => {
                Some(StorageChange::SnapshotInstalled)
            }
            _ => None,
        }
    }

    fn shows(&self, milestone: Milestone) -> bool {
        let EventDetail::Server(event) = &self.what else { return false };
        match milestone {
            Milestone::Appended => matches!(event, ServerEvent::Appended { .. }),
            Milestone::Synced => matches!(event, ServerEvent::Synced { .. }),
            Milestone::Applied => matches!(event, ServerEvent::Applied { .. }),
            Milestone::Elected => matches!(
                event,
                ServerEvent::Ready | ServerEvent::Quorum(QuorumEvent::Established { .. })
            ),
            Milestone::CompactedBatch
            | Milestone::Restarted
            | Milestone::GrantedVote
            | Milestone::Replicated => false,
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most events are about no transaction")]
    fn log_step(&self) -> Option<LogStep> {
        let event = match &self.what {
            EventDetail::Committed { committed: zxid } => {
                return Some(LogStep::Committed(number(*zxid)));
            }
            EventDetail::Server(event) => event,
        };
        Some(match event {
            ServerEvent::Prepared { zxid, .. } => {
                LogStep::Proposed { proposal: number(*zxid), request: self.request? }
            }
            ServerEvent::Appended { zxid, file, offset, length } => {
                let first = FileKind::Log.zxid(file);
                let record = first.map(|first| RecordPosition {
                    segment: number(first),
                    offset: *offset,
                    length: *length,
                });
                LogStep::Appended { entries: number(*zxid)..number(*zxid) + 1, record }
            }
            ServerEvent::Quorum(QuorumEvent::Submitted { session, xid, .. }) => {
                LogStep::Proposed { proposal: proposal_of(*session, *xid), request: self.request? }
            }
            ServerEvent::Quorum(
                QuorumEvent::Committed(zxid) | QuorumEvent::Established { last: zxid, .. },
            ) => LogStep::Committed(number(*zxid)),
            ServerEvent::Synced { zxid } => LogStep::Synced(number(*zxid)),
            ServerEvent::Applied { zxid } => {
                LogStep::Applied { index: number(*zxid), revision: zxid.0 }
            }
            _ => return None,
        })
    }

    fn mark(&self) -> Option<MarkKind> {
        match &self.what {
            EventDetail::Server(ServerEvent::Ready) => Some(MarkKind::Leader),
            EventDetail::Server(ServerEvent::SnapshotTaken { .. }) => Some(MarkKind::Snapshot),
            EventDetail::Server(
                ServerEvent::SessionExpired { .. } | ServerEvent::ContainerExpired { .. },
            ) => Some(MarkKind::Expiry),
            EventDetail::Server(ServerEvent::Quorum(event)) => quorum::mark(event),
            EventDetail::Server(_) | EventDetail::Committed { .. } => None,
        }
    }

    fn reason(&self) -> Option<Phrase> {
        match &self.what {
            EventDetail::Server(ServerEvent::SessionExpired { .. }) => Some(say!(
                "Its client was silent for the whole timeout. Closing the session deletes its ephemeral znodes."
            )),
            EventDetail::Server(ServerEvent::ContainerExpired { .. }) => {
                Some(say!("A container has lost its last child, or a znode has outlived its TTL."))
            }
            EventDetail::Server(_) | EventDetail::Committed { .. } => None,
        }
    }

    fn source(&self) -> &'static str {
        if let EventDetail::Server(event) = &self.what { source(event) } else { "" }
    }

    fn warning(&self) -> Option<Warning> {
        let EventDetail::Server(event) = &self.what else { return None };
        warning(event).map(|(kind, text)| Warning { kind, text: text.into_english() })
    }

    fn is_of_run(&self) -> bool {
        self.is_hashed
    }

    fn snapshot_step(&self) -> Option<SnapshotStep> {
        match &self.what {
            EventDetail::Server(ServerEvent::SnapshotBegun { .. }) => Some(SnapshotStep::Begun),
            EventDetail::Server(ServerEvent::SnapshotTaken { .. }) => Some(SnapshotStep::Written),
            EventDetail::Server(ServerEvent::SnapshotSkipped) => Some(SnapshotStep::Skipped),
            EventDetail::Server(_) | EventDetail::Committed { .. } => None,
        }
    }

    fn retry_key(&self) -> Option<Phrase> {
        let EventDetail::Server(ServerEvent::Quorum(event)) = &self.what else { return None };
        quorum::retry_key(event)
    }

    fn describe(&self) -> Option<(Tone, Phrase)> {
        if let EventDetail::Server(event) = &self.what { describe(event) } else { None }
    }
}

/// Returns a warning's kind, and its line as a real server logs it.
fn warning(event: &ServerEvent) -> Option<(&'static str, Phrase)> {
    if let ServerEvent::SlowSync { took_ms, written_bytes, file_bytes } = event {
        let text = say!(
            "fsync-ing the write ahead log in SyncThread:0 took {took_ms}ms which will adversely effect \
             operation latency. File size is {file_bytes} bytes ({written_bytes} written, the rest is \
             preallocated: the disk is slow, not the file too large)"
        );
        return Some(("fsync", text));
    }
    let ServerEvent::RequestTooLong { length } = event else { return None };
    let text = format!(
        "Len error. A message with advertised length of {length} is either a malformed message or too \
         large to process (length is greater than jute.maxbuffer={LENGTH_MAX})"
    );
    Some(("length", text.into()))
}

/// Returns the key of an event in the table of ZooKeeper's functions.
pub fn source(event: &ServerEvent) -> &'static str {
    match event {
        ServerEvent::EmptyLogRemoved { .. } => "@empty-log",
        ServerEvent::SnapshotUnreadable { .. } => "@snapshot-broken",
        ServerEvent::DigestMismatch { .. } => "@digest",
        ServerEvent::Restored { .. } => "@replayed",
        ServerEvent::Ready => "@serving",
        ServerEvent::LogRolled | ServerEvent::LogFileFull => "@new-segment",
        ServerEvent::SnapshotBegun { .. } | ServerEvent::SnapshotTaken { .. } => "@snapshot-saved",
        ServerEvent::SnapshotSkipped => "@snapshot-skipped",
        ServerEvent::SessionExpired { .. } => "@session-expired",
        ServerEvent::ContainerExpired { .. } => "@container-expired",
        ServerEvent::SlowSync { .. } => "@synced",
        ServerEvent::RequestTooLong { .. }
        | ServerEvent::Prepared { .. }
        | ServerEvent::Appended { .. }
        | ServerEvent::Synced { .. }
        | ServerEvent::Applied { .. }
        | ServerEvent::Answered { .. } => "",
        ServerEvent::Quorum(event) => crate::engine::zookeeper::sources::of_event(event),
    }
}

/// Describes an event, if it is shown to users.
pub fn describe(event: &ServerEvent) -> Option<(Tone, Phrase)> {
    Some(match event {
        ServerEvent::EmptyLogRemoved { file } => {
            (Tone::Agreed, say!("removes {file}, which has no header"))
        }
        ServerEvent::SnapshotUnreadable { file, reason } => {
            (Tone::Broken, say!("cannot read {file} and tries an older snapshot: {reason}"))
        }
        ServerEvent::DigestMismatch { zxid } => {
            (Tone::Broken, say!("finds a digest mismatch after transaction {zxid}"))
        }
        ServerEvent::Restored { snapshot: None, .. } => {
            (Tone::Plain, say!("finds an empty data directory"))
        }
        ServerEvent::Restored { snapshot: Some(snapshot), replayed, replayed_bytes, last } => {
            let file = format!("snapshot.{:x}", snapshot.0);
            let replayed = Replayed::transactions(*replayed, *replayed_bytes);
            let text = match replayed.count {
                0 => say!("reads {file}; the log has no later transactions"),
                1.. => say!("reads {file} and replays {replayed}, up to {last}"),
            };
            (Tone::Agreed, text)
        }
        ServerEvent::Ready => (Tone::Agreed, say!("serves clients")),
        ServerEvent::LogRolled | ServerEvent::LogFileFull => {
            (Tone::Plain, say!("starts a new log file"))
        }
        ServerEvent::SnapshotBegun { zxid } => {
            (Tone::Plain, say!("starts a snapshot at transaction {zxid}"))
        }
        ServerEvent::SnapshotTaken { file, .. } => (Tone::Agreed, say!("wrote {file}")),
        ServerEvent::SnapshotSkipped => {
            (Tone::Plain, say!("skips a snapshot: the last one is still being written"))
        }
        ServerEvent::SessionExpired { session } => {
            (Tone::Broken, say!("expires session {session:#x}"))
        }
        ServerEvent::ContainerExpired { path } => (Tone::Plain, say!("deletes expired {path}")),
        ServerEvent::SlowSync { .. } | ServerEvent::RequestTooLong { .. } => {
            let (_, text) = warning(event)?;
            (Tone::Broken, say!("warns: {text}"))
        }
        ServerEvent::Prepared { .. }
        | ServerEvent::Appended { .. }
        | ServerEvent::Synced { .. }
        | ServerEvent::Applied { .. }
        | ServerEvent::Answered { .. } => return None,
        ServerEvent::Quorum(event) => return quorum::describe(event),
    })
}
