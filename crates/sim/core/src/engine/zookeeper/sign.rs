//! Labels the packets of an ensemble that are in flight.

use ::zookeeper::server::quorum::{Body, Packet, Segment, Vote};
use phrase::{Phrase, say};

use super::quorum::name_of;

/// Returns a packet's letter and a short caption. Frequent packets have no caption. Segments that only open or close a
/// connection have neither.
pub(super) fn sign(segment: &Segment) -> Option<(char, Phrase)> {
    let packet = match &segment.body {
        Body::Notification(one) if one.vote.leader == Vote::NOBODY => return None,
        Body::Notification(one) => {
            let digit = u32::try_from(one.vote.leader).ok().and_then(|id| char::from_digit(id, 10));
            return Some((
                digit.unwrap_or('V'),
                say!("a notification" => "vote {}", name_of(one.vote.leader)),
            ));
        }
        Body::Packet(packet) => packet,
        Body::Connect | Body::Accept | Body::Refuse | Body::Close | Body::Reset | Body::Hello => {
            return None;
        }
    };
    let name = packet.name();
    let caption = match packet {
        Packet::Ping(_) | Packet::Pong { .. } => String::new(),
        Packet::LearnerInfo { accepted_epoch: epoch, .. } | Packet::LeaderInfo { epoch } => {
            format!("{name} {epoch}")
        }
        Packet::Request(request) => format!("{name} {}", request.name()),
        Packet::AckEpoch { .. }
        | Packet::NewLeader { .. }
        | Packet::UpToDate
        | Packet::Revalidate { .. }
        | Packet::Revalidated { .. }
        | Packet::Sync => name.to_owned(),
        Packet::Diff(_)
        | Packet::Trunc(_)
        | Packet::Snap { .. }
        | Packet::Proposal(_)
        | Packet::Ack(_)
        | Packet::Commit(_)
        | Packet::Inform(_)
        | Packet::CommitAndActivate { .. }
        | Packet::InformAndActivate { .. } => format!("{name} {}", packet.zxid()),
    };
    Some((name.chars().next()?, caption.into()))
}
