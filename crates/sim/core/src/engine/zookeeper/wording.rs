//! Puts messages into the words of the pictures. Each kind of message has one sentence.

use ::zookeeper::server::quorum::{Body, Packet, PeerState};
use ::zookeeper::txn::Txn;
use phrase::{Phrase, say};

use super::quorum::name_of;
use crate::view::Label;

/// Returns a message's sentence, and the fields that the sentence leaves out. The TCP handshake has none.
pub(super) fn message(body: &Body) -> Option<(Phrase, Phrase)> {
    match body {
        Body::Notification(notification) if notification.state == PeerState::Looking => {
            let vote = notification.vote;
            Some((
                say!("I vote for {}.", name_of(vote.leader)),
                say!("epoch {}, zxid {}", vote.epoch, vote.zxid),
            ))
        }
        Body::Notification(notification) => {
            Some((say!("{} is the leader.", name_of(notification.vote.leader)), Phrase::new()))
        }
        Body::Packet(packet) => Some((headline(packet)?, Phrase::new())),
        Body::Connect | Body::Accept | Body::Refuse | Body::Close | Body::Reset | Body::Hello => {
            None
        }
    }
}

fn headline(packet: &Packet) -> Option<Phrase> {
    let zxid = packet.zxid();
    Some(match packet {
        Packet::LearnerInfo { .. } => say!("I want to follow you."),
        Packet::LeaderInfo { epoch } => say!("Accept epoch {epoch}?"),
        Packet::AckEpoch { .. } => say!("I accept the epoch."),
        Packet::Diff(_) => say!("Here is what you have missed."),
        Packet::Trunc(_) => say!("Cut your log after {zxid}."),
        Packet::Snap { .. } => say!("Replace your data with mine."),
        Packet::NewLeader { .. } => say!("I lead epoch {}.", zxid.epoch()),
        Packet::UpToDate => say!("You may serve clients."),
        Packet::Proposal(_) => say!("Log transaction {zxid}."),
        Packet::Ack(_) => say!("I have {zxid}."),
        Packet::Commit(_)
        | Packet::CommitAndActivate { .. }
        | Packet::Inform(_)
        | Packet::InformAndActivate { .. } => {
            say!("{zxid} is committed.")
        }
        Packet::Ping(_) => say!("I am the leader."),
        Packet::Pong { .. } => say!("I am still here."),
        Packet::Request(_) => say!("Please handle this for me."),
        Packet::Revalidate { .. } | Packet::Revalidated { .. } | Packet::Sync => return None,
    })
}

/// Returns the form that a tile shows.
pub fn label(txn: &Txn) -> Label {
    if txn.path() == Some(::zookeeper::tree::CONFIG) {
        return Label::Other(txn.name().to_owned());
    }
    if let Txn::SetData { path, data: Some(data), .. }
    | Txn::Create(::zookeeper::txn::Create { path, data: Some(data), .. }) = txn
    {
        return Label::put(path.as_bytes(), data);
    }
    txn.path().map_or_else(
        || Label::Other(txn.name().to_owned()),
        |path| Label::of_key(txn.name(), path.as_bytes()),
    )
}
