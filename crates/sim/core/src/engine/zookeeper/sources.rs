//! Maps an ensemble's events and packets to their keys in `www/sources.txt`, the table of upstream functions.

use ::zookeeper::server::quorum::{Body, Packet, QuorumEvent};

/// Returns the key of an event; an empty one if it has none.
pub(super) fn of_event(event: &QuorumEvent) -> &'static str {
    match event {
        QuorumEvent::Looking { .. } => "@looking",
        QuorumEvent::Voted { .. } => "@voted",
        QuorumEvent::Elected { .. } | QuorumEvent::Left { .. } => "@role",
        QuorumEvent::AcceptedEpoch(_) => "@accepted-epoch",
        QuorumEvent::CurrentEpoch(_) => "@current-epoch",
        QuorumEvent::Synchronizing { .. } => "@sync-follower",
        QuorumEvent::Truncated(_)
        | QuorumEvent::SnapshotInstalled(_)
        | QuorumEvent::Synchronized { .. }
        | QuorumEvent::UpToDate { .. } => "@sync-with-leader",
        QuorumEvent::Established { .. } => "@established",
        QuorumEvent::FastForwarded { .. } => "@record-read",
        QuorumEvent::Goodbye { .. } => "@learner-handler",
        QuorumEvent::Activated(_) => "@activate",
        QuorumEvent::SessionMoved { .. } => "@revalidate",
        QuorumEvent::ClientAhead { .. }
        | QuorumEvent::Decided(_)
        | QuorumEvent::Submitted { .. }
        | QuorumEvent::Committed(_) => "",
    }
}

/// Returns the key of a message; an empty key for TCP-level segments.
pub(super) fn of_body(body: &Body) -> &'static str {
    let packet = match body {
        Body::Hello => return "@hello",
        Body::Notification(_) => return "@notification",
        Body::Packet(packet) => packet,
        Body::Connect | Body::Accept | Body::Refuse | Body::Close | Body::Reset => return "",
    };
    match packet {
        Packet::LearnerInfo { .. } | Packet::AckEpoch { .. } => "@register",
        Packet::LeaderInfo { .. } => "@new-epoch",
        Packet::Diff(_) | Packet::Trunc(_) | Packet::Snap { .. } => "@sync-follower",
        Packet::NewLeader { .. } | Packet::UpToDate => "@learner-handler",
        Packet::Proposal(_) => "@proposal",
        Packet::Ack(_) => "@ack",
        Packet::Commit(_) => "@committed",
        Packet::Inform(_) => "@inform",
        Packet::CommitAndActivate { .. } | Packet::InformAndActivate { .. } => "@activate",
        Packet::Ping(_) => "@ping",
        Packet::Pong { .. } => "@pong",
        Packet::Request(_) => "@forwarded",
        Packet::Revalidate { .. } | Packet::Revalidated { .. } => "@revalidate",
        Packet::Sync => "@sync-request",
    }
}
