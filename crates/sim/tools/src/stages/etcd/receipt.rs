//! Says what an etcd server has done with a message. `appends` and `votes` have the two halves of Raft.

use phrase::say;
use raft::MessageType as Type;
use sim::base::Role;
use sim::engine::etcd::Message;
use sim::view::{Fact, StageView};

use super::{appends, votes};
use crate::stages::arrival::Receipt;

pub(super) fn describe(receipt: &Receipt<'_>) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let what = receipt.noun();
    if receipt.answers().any(|answer| matches!(answer.etcd(), Message::Removed(_))) {
        let sentence = say!("{from} is no longer a member, so {node} refuses {what}.");
        return Some(receipt.tell(sentence, &[]));
    }
    let sentence = match receipt.message.etcd() {
        Message::Raft(message) => {
            return of_other_term(receipt, message).or_else(|| of_raft(receipt, message));
        }
        Message::Snapshot(sent) => {
            let index = sent.message.snapshot()?.metadata.index;
            say!(
                "{from} sends its whole database, up to entry {index}. {node} saves it before it uses it."
            )
        }
        Message::SnapshotStatus(status) if status.is_saved => {
            say!("{from} has saved the snapshot, so {node} ends the transfer.")
        }
        Message::SnapshotStatus(_) => {
            say!("{from} has not saved the snapshot, so {node} ends the transfer.")
        }
        Message::Removed(_) => {
            say!("{from} says that {node} is no longer a member, so {node} shuts down.")
        }
        Message::Hash(_) | Message::Dial(_) => return None,
    };
    Some(receipt.tell(sentence, &[]))
}

/// Describes a message whose term decides what happens.
fn of_other_term(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let before = receipt.before.status();
    let term = receipt.after.status().term;
    if (1..before.term).contains(&message.term) && message.msg_type != Type::PreVote {
        let sentence = say!(
            "{node} is in term {term}, so it does not accept {} from term {}.",
            receipt.noun(),
            message.term
        );
        return Some(receipt.tell(sentence, &[Fact::Role(before.role, Some(term))]));
    }
    let is_deposed = term > before.term && receipt.after.status().role == Role::Follower;
    (is_deposed && receipt.message.is_response()).then(|| {
        let sentence =
            say!("{from} answers with the later term {term}, so {node} becomes a follower in it.");
        receipt.tell(sentence, &[Fact::Role(Role::Follower, Some(term))])
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most other types never leave a server")]
fn of_raft(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let after = receipt.after.status();
    let leads = after.role == Role::Leader;
    let tell = |sentence, facts: &[Fact]| Some(receipt.tell(sentence, facts));
    let role = [Fact::Role(after.role, Some(after.term))];
    match message.msg_type {
        Type::App => appends::append(receipt, message),
        Type::AppResp | Type::HeartbeatResp if leads => appends::response(receipt, message),
        Type::AppResp | Type::HeartbeatResp => {
            tell(say!("{node} no longer leads, so it ignores this answer from {from}."), &role)
        }
        Type::Heartbeat => heartbeat(receipt, message),
        Type::Vote | Type::PreVote => votes::request(receipt, message),
        Type::VoteResp | Type::PreVoteResp => Some(votes::response(receipt, message)),
        Type::Prop
            if after.last_index > receipt.before.status().last_index
                && receipt.message.is_routine() =>
        {
            let index = after.last_index;
            let sentence = say!(
                "{from} has started, and announces itself to the cluster. {node} leads, so it appends that as entry {index}."
            );
            tell(sentence, &[role[0], Fact::EndsAt(index)])
        }
        Type::Prop if after.last_index > receipt.before.status().last_index => {
            let index = after.last_index;
            let sentence =
                say!("{from} forwards a request. {node} leads, so it appends it as entry {index}.");
            tell(sentence, &[role[0], Fact::EndsAt(index)])
        }
        Type::Prop | Type::ReadIndex if !leads => match after.leader {
            Some(leader) => tell(
                say!("{node} does not lead, so it passes the request from {from} on to {leader}."),
                &role,
            ),
            None => {
                tell(say!("{node} knows no leader, so it drops the request from {from}."), &role)
            }
        },
        Type::ReadIndex => tell(
            say!(
                "{from} asks what it must apply before a read. {node} answers once it is sure that it leads."
            ),
            &role,
        ),
        Type::ReadIndexResp if after.role == Role::Follower => tell(
            say!(
                "{from} names entry {}. {node} may answer the read once it has applied that entry.",
                message.index
            ),
            &[],
        ),
        Type::TimeoutNow if after.role == Role::Candidate => tell(
            say!("{from} hands over its leadership, so {node} starts an election at once."),
            &role,
        ),
        _ => None,
    }
}

fn heartbeat(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let before = receipt.before.status();
    let after = receipt.after.status();
    let term = after.term;
    let follows = Fact::Role(Role::Follower, Some(term));
    Some(if after.leader != Some(from) {
        return None;
    } else if (before.term, before.leader) != (term, after.leader) {
        receipt.tell(
            say!("The heartbeat says that {from} leads term {term}, so {node} follows it."),
            &[follows],
        )
    } else if after.commit > before.commit {
        let index = after.commit;
        let sentence = say!(
            "The heartbeat says that {from} has committed entry {index}, so {node} commits it too."
        );
        receipt.tell(sentence, &[Fact::Commits(index, true)])
    } else if !message.context().is_empty() {
        let sentence = say!(
            "Before a read, {from} asks whether it still leads. {node} knows no later term, so it agrees."
        );
        receipt.tell(sentence, &[follows])
    } else {
        return None;
    })
}
