//! Says what an ensemble member has done with another member's vote.

use ::zookeeper::server::quorum::{
    Decision, Notification, PeerState, PeerView, QuorumEvent, ServerId, Vote,
};
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::zookeeper::quorum::name_of;
use sim::view::{Fact, StageView};

use super::{events, quorum_events, view};
use crate::stages::arrival::Receipt;

pub(super) fn describe(
    receipt: &Receipt<'_>,
    notification: &Notification,
    before: PeerView<'_>,
    after: PeerView<'_>,
) -> Option<StageView> {
    let Receipt { world, from, node, .. } = *receipt;
    let mut decided = quorum_events(world, node).filter(|it| {
        matches!(it, QuorumEvent::Decided(Decision::BetterVote { .. } | Decision::LeaderFound(_)))
    });
    let told = decided.find_map(|event| events::of_quorum(event, world, node));
    if let Some((_, stage)) = told {
        return Some(receipt.tell(stage.sentence, &[]).claiming(stage.claims));
    }
    let is_looking = notification.state == PeerState::Looking;
    let theirs = name_of(notification.vote.leader);
    let sentence = match before.leader() {
        _ if !after.members().is_voter(ServerId::from(from.0)) => {
            say!("{from} is no voter, so {node} does not count its vote.")
        }
        Some(leader) if is_looking => {
            say!(
                "{from} looks for a leader. {node} has ended its election, so it answers that {} leads.",
                name_of(leader)
            )
        }
        Some(_) => say!("{node} has ended its election, so it ignores this answer from {from}."),
        None if after.leader().is_some() => {
            say!(
                "{from} says that {theirs} leads. That makes a majority, so {node} ends its election."
            )
        }
        None if !is_looking => {
            say!(
                "{from} says that {theirs} leads. {node} waits until a majority says so, and the leader too."
            )
        }
        None if notification.round < before.round() => {
            say!("This vote from {from} is of an earlier round, so {node} does not count it.")
        }
        None if after.vote().leader == Vote::NOBODY => {
            say!("{from} votes for {theirs}. {node} only observes, so it waits for the result.")
        }
        None => {
            let own = Node(u32::try_from(after.vote().leader).ok()?);
            return Some(receipt.tell(
                compared(receipt, notification.vote, before, after)?,
                &[Fact::VotesFor(own)],
            ));
        }
    };
    Some(receipt.tell(sentence, &[]))
}

/// Describes a vote of the receiver's round.
fn compared(
    receipt: &Receipt<'_>,
    vote: Vote,
    before: PeerView<'_>,
    after: PeerView<'_>,
) -> Option<Phrase> {
    let Receipt { from, node, .. } = *receipt;
    let kept = after.vote();
    let theirs = name_of(vote.leader);
    let own = name_of(kept.leader);
    let votes = after.votes();
    let sender = receipt.world.machine(from).server().and_then(|server| view(server).peer());
    let is_outdated = sender.is_some_and(|it| it.leader().is_some() || it.vote() != vote);
    let agrees = |id: ServerId| votes.contains(&(id, kept));
    Some(if vote == kept && before.vote() != kept {
        say!("{from} votes for {theirs}. That vote is better than its own, so {node} adopts it.")
    } else if vote == kept && after.members().is_quorum(&agrees) {
        say!(
            "{from} votes for {theirs}, as {node} does. A majority agrees, so {node} only waits for a better vote."
        )
    } else if vote == kept {
        say!("{from} votes for {theirs}, as {node} does. That is no majority yet, so {node} waits.")
    } else if is_outdated {
        say!(
            "{from} voted for {theirs} earlier, and has moved on since. {node} keeps its better vote for {own}."
        )
    } else if vote.leader == kept.leader {
        say!(
            "{from} votes for {theirs} with an older epoch or zxid. {node} keeps its vote, which has the newer ones."
        )
    } else if kept.epoch > vote.epoch && !after.ignores_epochs() {
        say!("{from} votes for {theirs}. {node} keeps its vote for {own}, which has a later epoch.")
    } else if kept.zxid > vote.zxid {
        say!(
            "{from} votes for {theirs}. {node} keeps its vote for {own}, which has reported a higher zxid."
        )
    } else if kept.zxid == vote.zxid && kept.leader > vote.leader {
        say!(
            "{from} votes for {theirs}. {node} keeps its vote for {own}: the same zxid, and a higher ID."
        )
    } else {
        return None;
    })
}
