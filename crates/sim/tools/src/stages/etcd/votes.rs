//! Says how a server has answered a candidate, and what the candidate has made of an answer.

use ::etcd::server::Decision;
use phrase::say;
use raft::{EntryId, MessageType};
use sim::base::Role;
use sim::view::{Fact, StageView};

use super::{decisions, peers, view};
use crate::stages::arrival::Receipt;

pub(super) fn request(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { world, from, node, .. } = *receipt;
    if let Some(Decision::Raft(decision)) =
        decisions(world, node).find(|it| matches!(it, Decision::Raft(_)))
    {
        let Some((_, stage)) = peers::turned_down(decision, world, node) else {
            let sentence = say!(
                "{node} refuses: the request from {from} names an older last entry than its own."
            );
            return Some(receipt.tell(sentence, &[]));
        };
        return Some(receipt.tell(stage.sentence, &[]).claiming(stage.claims));
    }
    let own = view(receipt.before);
    let index = own.log().last_index;
    let offered = EntryId { term: message.log_term, index: message.index };
    let term = message.term;
    Some(if !offered.is_as_up_to_date_as(EntryId { term: own.term_at(index)?, index }) {
        let sentence = say!("{node} says yes to {from}, although its own log is more recent.");
        receipt.tell(sentence, &[Fact::Grants(from)])
    } else if message.msg_type == MessageType::PreVote {
        let sentence = say!(
            "{from} asks whether it could win term {term}. Its log is not behind, so {node} says yes."
        );
        receipt.tell(sentence, &[Fact::Grants(from)])
    } else {
        let sentence = say!(
            "{from} asks for a vote in term {term}. Its log is not behind, so {node} votes for it."
        );
        receipt.tell(sentence, &[Fact::VotesFor(from), Fact::Grants(from)])
    })
}

pub(super) fn response(receipt: &Receipt<'_>, message: &raft::Message) -> StageView {
    let Receipt { from, node, .. } = *receipt;
    let is_pre_vote = message.msg_type == MessageType::PreVoteResp;
    let asking = if is_pre_vote { Role::PreCandidate } else { Role::Candidate };
    let after = receipt.after.status();
    let term = after.term;
    let sentence = match after.role {
        _ if receipt.before.status().role != asking => {
            say!("{node} no longer waits for this answer from {from}, so it ignores it.")
        }
        Role::Leader => say!(
            "{from} says yes. That makes a majority, so {node} becomes the leader of term {term}."
        ),
        Role::Candidate if is_pre_vote => {
            say!(
                "{from} says yes. A majority would vote for {node}, so it starts an election in term {term}."
            )
        }
        Role::Follower => {
            say!("{from} says no. {node} can no longer get a majority, so it becomes a follower.")
        }
        Role::Candidate | Role::PreCandidate if message.reject => {
            say!("{from} says no. {node} can still get a majority, so it waits.")
        }
        Role::Candidate | Role::PreCandidate => {
            say!("{from} says yes. That is no majority yet, so {node} waits.")
        }
    };
    receipt.tell(sentence, &[Fact::Role(after.role, Some(term))])
}
