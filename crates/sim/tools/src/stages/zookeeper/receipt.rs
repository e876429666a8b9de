//! Says what an ensemble member has done with a packet of Zab, or with the end of a connection.
//! `votes` has the election.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{
    Body, Decision, Packet, PeerView, QuorumEvent as Event, ServerId, ZabState,
};
use phrase::{Phrase, say};
use sim::base::Role;
use sim::view::{Fact, StageName, StageView};

use super::{events, quorum_events, view, votes};
use crate::stages::arrival::Receipt;

pub(super) fn describe(receipt: &Receipt<'_>) -> Option<StageView> {
    let Receipt { world, from, node, .. } = *receipt;
    let before = view(receipt.before).peer()?;
    let after = view(receipt.after).peer()?;
    let body = &receipt.message.zookeeper().segment.body;
    let what = receipt.noun();
    let has_left = quorum_events(world, node).any(|it| matches!(it, Event::Left { .. }));
    let is_dropped = receipt
        .answers()
        .any(|it| matches!(it.zookeeper().segment.body, Body::Reset | Body::Close));
    let sender = ServerId::from(from.0);
    let is_linked =
        before.leader() == Some(sender) || after.learners().iter().any(|it| it.id == sender);
    let sentence = match body {
        _ if after.has_unread() => {
            say!("{node} waits for its disk, so it does not read {what} from {from} yet.")
        }
        Body::Notification(vote) => return votes::describe(receipt, vote, before, after),
        Body::Packet(Packet::LeaderInfo { epoch })
            if has_left && *epoch < before.accepted_epoch() =>
        {
            say!(
                "{from} proposes epoch {epoch}. {node} has already accepted epoch {}, so it looks for another leader.",
                before.accepted_epoch()
            )
        }
        Body::Packet(_) if has_left => {
            say!("After {what} from {from}, {node} gives up its role, and looks for a leader.")
        }
        Body::Packet(_) if is_dropped => {
            say!("{node} does not accept {what} from {from}, and ends that connection.")
        }
        Body::Packet(_) if !is_linked => {
            say!("{node} is not connected to {from} any more, so it drops {what}.")
        }
        Body::Packet(packet) => {
            return on_leader(receipt, packet, before, after)
                .or_else(|| on_learner(receipt, packet, before));
        }
        _ if has_left => say!(
            "The connection to {from} has ended, so {node} gives up its role, and looks for a leader."
        ),
        Body::Connect | Body::Accept | Body::Refuse | Body::Close | Body::Reset | Body::Hello => {
            return None;
        }
    };
    Some(receipt.tell(sentence, &[]))
}

fn position(zxid: Zxid) -> u64 {
    zxid.0.cast_unsigned()
}

fn has(zxid: Zxid, is_so: bool) -> Fact {
    Fact::Has(position(zxid), 0, is_so)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the others go to a leader")]
fn on_learner(receipt: &Receipt<'_>, packet: &Packet, before: PeerView<'_>) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let zxid = packet.zxid();
    let is_serving = before.zab_state() == ZabState::Broadcast;
    let tell = |sentence: Phrase, facts: &[Fact]| Some(receipt.tell(sentence, facts));
    let applied = Fact::Commits(position(zxid), true);
    match packet {
        Packet::LeaderInfo { epoch } => tell(
            say!(
                "{from} proposes epoch {epoch}. {node} has accepted no later one, so it accepts, and reports its last zxid."
            ),
            &[],
        ),
        Packet::Diff(_) => tell(
            say!("{from} will send only what {node} has missed, so {node} keeps its whole log."),
            &[],
        ),
        Packet::Trunc(_) => {
            let sentence = say!(
                "{from} lacks what {node} has logged after {zxid}, so {node} cuts that off its log."
            );
            tell(sentence, &[has(before.last_logged(), false)])
        }
        Packet::Snap { .. } => tell(
            say!("{from} sends its whole tree, up to {zxid}. It will replace the tree of {node}."),
            &[],
        ),
        Packet::NewLeader { .. } => tell(
            say!(
                "{from} has sent all that {node} lacked. {node} saves that and epoch {}, and then acknowledges it.",
                zxid.epoch()
            ),
            &[],
        ),
        Packet::UpToDate => {
            tell(say!("{from} has a majority behind it, so {node} starts to serve clients."), &[])
        }
        Packet::Proposal(_) | Packet::Inform(_) | Packet::InformAndActivate { .. }
            if !is_serving =>
        {
            tell(
                say!(
                    "{from} sends transaction {zxid}. {node} is still catching up, so it only buffers it."
                ),
                &[],
            )
        }
        Packet::Commit(_) | Packet::CommitAndActivate { .. } if !is_serving => tell(
            say!(
                "{from} has committed {zxid}. {node} is still catching up, so it applies it later."
            ),
            &[],
        ),
        Packet::Proposal(_) => {
            let label = receipt.message.command()?;
            let sentence = say!(
                "{from} proposes {label} as {zxid}. {node} follows {from}, so it logs it, and then acknowledges it."
            );
            let facts = [has(zxid, true), Fact::Sends(from, StageName::Acknowledgment)];
            Some(StageView { label: Some(label), ..receipt.tell(sentence, &facts) })
        }
        Packet::Commit(_) | Packet::CommitAndActivate { .. }
            if before.uncommitted().next().is_some() =>
        {
            tell(say!("{from} has committed {zxid}, so {node} applies it to its tree."), &[applied])
        }
        Packet::Inform(_) => tell(
            say!(
                "{from} sends {zxid}, which it has committed. {node} only observes, so it applies it without a vote."
            ),
            &[applied],
        ),
        Packet::Revalidated { is_valid: true, .. } => {
            tell(say!("{from} still knows the session, so {node} lets its client resume it."), &[])
        }
        Packet::Revalidated { .. } => tell(
            say!(
                "{from} no longer knows the session, so {node} tells its client that it has expired."
            ),
            &[],
        ),
        Packet::Sync => tell(
            say!(
                "{from} has sent all commits that came before the sync, so {node} answers its client."
            ),
            &[],
        ),
        _ => None,
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the others go to a learner")]
fn on_leader(
    receipt: &Receipt<'_>,
    packet: &Packet,
    before: PeerView<'_>,
    after: PeerView<'_>,
) -> Option<StageView> {
    let Receipt { world, from, node, .. } = *receipt;
    let sender = ServerId::from(from.0);
    let answers = || receipt.answers().filter_map(|answer| answer.zookeeper().packet());
    let was_current =
        before.learners().iter().any(|it| it.id == sender && it.zab_state == ZabState::Broadcast);
    let sentence = match packet {
        Packet::LearnerInfo { .. } if answers().next().is_some() => {
            say!("{from} asks to follow, so {node} tells it its epoch, {}.", after.accepted_epoch())
        }
        Packet::LearnerInfo { .. } => {
            say!(
                "{from} asks to follow. {node} answers once a majority has asked, and it has saved a new epoch."
            )
        }
        Packet::AckEpoch { .. } => {
            let is_own = |it: &&Event| matches!(it, Event::Synchronizing { learner: to, .. } if *to == sender);
            match quorum_events(world, node).find(is_own) {
                Some(event) => events::of_quorum(event, world, node)?.1.sentence,
                None => say!(
                    "{from} accepts the epoch. {node} sends its history once a majority has, and that is saved."
                ),
            }
        }
        Packet::Ack(zxid) if zxid.counter() > 0 => {
            return Some(acknowledged(receipt, *zxid, after));
        }
        Packet::Ack(_) if was_current => {
            say!("{from} confirms that it serves clients. {node} has nothing to do.")
        }
        Packet::Ack(_) if after.zab_state() != ZabState::Broadcast => {
            say!("{from} has the history of {node}. That is no majority yet, so {node} waits.")
        }
        Packet::Ack(zxid) if before.zab_state() != ZabState::Broadcast => {
            say!(
                "{from} has the history of {node}. That makes a majority, so {node} leads epoch {}.",
                zxid.epoch()
            )
        }
        Packet::Ack(_) => {
            say!("{from} has the history of {node}, so {node} lets it serve clients.")
        }
        Packet::Revalidate { .. } => {
            say!(
                "A client wants to resume its session on {from}. Only the leader expires sessions, so {node} answers."
            )
        }
        Packet::Request(request) if request.name() == "sync" => {
            say!(
                "{from} forwards a sync. {node} answers once it has committed all earlier proposals."
            )
        }
        Packet::Request(_) if after.last_logged() > before.last_logged() => {
            let zxid = after.last_logged();
            let sentence =
                say!("{from} forwards a request. {node} leads, so it proposes it as {zxid}.");
            return Some(receipt.tell(sentence, &[has(zxid, true)]));
        }
        _ => return None,
    };
    // A server has the leader's role only once a majority has its history.
    let leads =
        (after.zab_state() == ZabState::Broadcast).then_some(Fact::Role(Role::Leader, None));
    Some(receipt.tell(sentence, leads.as_slice()))
}

fn acknowledged(receipt: &Receipt<'_>, zxid: Zxid, after: PeerView<'_>) -> StageView {
    let Receipt { world, from, node, .. } = *receipt;
    let is_own = |it: &Event| matches!(it, Event::Decided(Decision::Commit { zxid: own, .. }) if *own == zxid);
    let open = after.outstanding().into_iter().find(|(own, _)| *own == zxid);
    let sentence = match &open {
        None if quorum_events(world, node).any(is_own) => {
            say!("{from} acknowledges {zxid}. That makes a majority, so {node} commits it.")
        }
        None => {
            say!("{from} acknowledges {zxid}. {node} has already committed it, so nothing changes.")
        }
        Some((_, acks)) if after.members().is_quorum(&|id| acks.contains(&id)) => {
            say!(
                "{from} acknowledges {zxid}. Before {node} commits it, it waits for an earlier proposal, or for new members."
            )
        }
        Some((_, acks)) => {
            let count = after.members().voters().filter(|id| acks.contains(id)).count();
            let of = after.members().voters().count();
            say!(
                "{from} acknowledges {zxid}. That makes {count} of {of}, which is no majority, so {node} waits."
            )
        }
    };
    receipt.tell(sentence, &[Fact::Commits(position(zxid), open.is_none())])
}
