//! Maps events and messages to their keys in `www/sources.txt`, the table of upstream etcd functions.

use ::etcd::server::{ServerEvent as Event, Warning};
use raft::Role;

use super::Message;
use crate::engine::Packet as _;
use crate::rule::MessageKind;

pub(super) fn of_event(event: &Event) -> &'static str {
    match event {
        Event::Repaired { .. } => "@torn-end",
        Event::Booted { last_index: 0, .. } => "@new-log",
        Event::Booted { .. } => "@replayed",
        Event::StoreRestored { .. } => "@store-restored",
        Event::BecameRole { role: Role::Leader, .. } => "@elected",
        Event::BecameRole { role: Role::Candidate, .. } => "@campaign",
        Event::BecameRole { role: Role::PreCandidate, .. } => "@pre-vote",
        Event::CorruptionFound { .. } => "@corruption",
        Event::SegmentCut { .. } => "@new-segment",
        Event::CompactionBatch { .. } => "@batch",
        Event::CompactionResumed { .. } => "@resumed",
        Event::AutoCompacted { .. } => "@auto-compaction",
        Event::LeaseExpired { .. } => "@lease-expired",
        Event::CompactionFinished { .. } => "@finished",
        Event::Applied { change: Some(_), .. } => "@member-change",
        Event::SnapshotLoaded { .. } => "@snapshot-loaded",
        Event::SnapshotBroken { .. } => "@snapshot-broken",
        Event::OrphanRemoved { .. } => "@orphan",
        Event::SnapshotTaken { .. } => "@snapshot-begun",
        Event::SnapshotSaved { .. } => "@snapshot-saved",
        Event::LogCompacted { .. } => "@log-compacted",
        Event::FilePurged { .. } => "@purged",
        Event::SnapshotSent { .. } => "@snapshot-sent",
        Event::SnapshotSendEnded { .. } => "@snapshot-status",
        Event::SnapshotReceived { .. } => "@snapshot-received",
        Event::SnapshotInstalled { .. } => "@snapshot-installed",
        Event::Warned(Warning::SlowApply { .. }) => "@revision",
        Event::Warned(Warning::SlowRead { .. }) => "@read",
        Event::Warned(Warning::SlowSync { .. }) => "@synced",
        Event::Warned(Warning::LateHeartbeat { .. }) => "@late-heartbeat",
        Event::BecameRole { role: Role::Follower, .. }
        | Event::Decided(_)
        | Event::LeaderChanged { .. }
        | Event::Proposed { .. }
        | Event::Appended { .. }
        | Event::Synced { .. }
        | Event::Committed { .. }
        | Event::Applied { change: None, .. }
        | Event::Ready => "",
    }
}

pub(super) fn of_message(message: &Message) -> &'static str {
    match (message, message.kind()) {
        (Message::Dial(_) | Message::Removed(_), _) => "@dial",
        (Message::Hash(_), _) => "@corruption",
        (Message::SnapshotStatus(_), _) => "@snapshot-status",
        (_, MessageKind::Snapshot) => "@snapshot-sent",
        (_, MessageKind::Append) => "@append",
        (_, MessageKind::AppendResponse) => "@append-response",
        (_, MessageKind::Heartbeat) => "@heartbeat",
        (_, MessageKind::HeartbeatResponse) => "@heartbeat-response",
        (_, MessageKind::Vote) => "@vote",
        (_, MessageKind::VoteResponse) => "@vote-response",
        (_, MessageKind::Proposal) => "@proposal",
        (_, MessageKind::Read) => "@read",
        (_, MessageKind::Other) => "@message",
    }
}
