//! Says what a follower has done with an append, and what its leader has done with the answer.

use ::etcd::server::Decision;
use phrase::{Phrase, say};
use raft::{EntryId, MessageType, Progress, ProgressState};
use sim::base::Node;
use sim::engine::Server;
use sim::view::{Claim, Fact, StageName, StageView};

use super::{decisions, view};
use crate::stages::arrival::Receipt;

pub(super) fn rejection(
    node: Node,
    leader: Node,
    EntryId { term, index }: EntryId,
) -> (Phrase, [Fact; 2]) {
    let sentence = say!("{node} has no entry {index} of term {term}, so it rejects the append.");
    (sentence, [Fact::Has(index, term, false), Fact::Sends(leader, StageName::Rejection)])
}

pub(super) fn overwriting(node: Node, EntryId { term, index }: EntryId, old: u64) -> Phrase {
    say!(
        "Entry {index} on {node} is from term {old}, not {term}. So {node} overwrites its log from there with the leader's."
    )
}

pub(super) fn append(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { world, from, node, .. } = *receipt;
    receipt.after.status().leader.filter(|leader| *leader == from)?;
    let before = view(receipt.before);
    let previous = EntryId { term: message.log_term, index: message.index };
    let is_rejection = |it| matches!(it, Decision::Raft(raft::Decision::AppendRejected { .. }));
    if decisions(world, node).any(is_rejection) {
        let (sentence, facts) = rejection(node, from, previous);
        return Some(receipt.tell(sentence, &facts));
    }
    let confirms = Fact::Sends(from, StageName::Acknowledgment);
    let commit = before.log().committed;
    if previous.index < commit {
        let sentence = say!(
            "{node} has already committed entry {commit}, so it answers this older append with that index."
        );
        return Some(receipt.tell(sentence, &[Fact::Commits(commit, true), confirms]));
    }
    let Some(last) = message.entries.last() else { return Some(empty_append(receipt, previous)) };
    let facts = [Fact::Has(last.index, last.term, true), confirms];
    // An injected bug can make a follower keep a conflicting entry.
    view(receipt.after).term_at(last.index).filter(|term| *term == last.term)?;
    let what = receipt.noun();
    let Some(new) = message.entries.iter().find(|it| before.term_at(it.index) != Some(it.term))
    else {
        return Some(
            receipt.tell(
                say!("{node} already has {what}, so it only confirms that to {from}."),
                &facts,
            ),
        );
    };
    let index = new.index;
    if let Some(old) = before.term_at(index) {
        let sentence = overwriting(node, EntryId { term: new.term, index }, old);
        return Some(receipt.tell(sentence, &[facts[0], confirms, Fact::Has(index, old, false)]));
    }
    let label = receipt.message.command();
    let matched = index - 1;
    let sentence = match &label {
        Some(label) => say!(
            "{node} gets {label} from {from} as entry {index}. Their logs match up to entry {matched}, so it appends it."
        ),
        None if message.entries.len() == 1 => say!(
            "{node} gets entry {index} from {from}. Their logs match up to entry {matched}, so it appends it."
        ),
        None => say!(
            "{node} gets {what} from {from}. Their logs match up to entry {matched}, so it appends what follows."
        ),
    };
    Some(StageView { label, ..receipt.tell(sentence, &facts) })
}

/// An append without entries brings the commit index, and tests where the logs match.
fn empty_append(receipt: &Receipt<'_>, EntryId { term, index }: EntryId) -> StageView {
    let Receipt { from, node, .. } = *receipt;
    let commit = receipt.after.status().commit;
    if commit > receipt.before.status().commit {
        let sentence = say!(
            "{from} has committed entry {commit}. {node} has that entry, so it commits it too."
        );
        return receipt.tell(sentence, &[Fact::Commits(commit, true)]);
    }
    let sentence = say!(
        "{from} asks whether {node} has entry {index} of term {term}. It has, so it accepts the empty append."
    );
    receipt.tell(
        sentence,
        &[Fact::Has(index, term, true), Fact::Sends(from, StageName::Acknowledgment)],
    )
}

pub(super) fn progress(leader: &Server) -> Vec<(raft::NodeId, Progress)> {
    view(leader).raft_status().map_or_default(|status| status.progress)
}

/// Describes a leader that has got the answer to an append or a heartbeat.
pub(super) fn response(receipt: &Receipt<'_>, message: &raft::Message) -> Option<StageView> {
    let Receipt { from, node, .. } = *receipt;
    let of_sender = |leader| progress(leader).into_iter().find(|(id, _)| *id == message.from);
    let (_, before) = of_sender(receipt.before)?;
    let (_, after) = of_sender(receipt.after)?;
    if after.state == ProgressState::Snapshot && before.state != after.state {
        return Some(snapshot_instead(
            receipt,
            message,
            before.next_index.max(after.match_index + 1),
        ));
    }
    let sentence = if message.msg_type == MessageType::AppResp && !message.reject {
        return Some(accepted(receipt, message.index, &before));
    } else if message.reject && (before.next_index, before.state) == (after.next_index, after.state)
    {
        say!("{node} has already stepped back for {from}, so it ignores this older rejection.")
    } else if message.reject {
        let index = after.next_index;
        say!(
            "{from} has rejected the append, so {node} steps back, and tries again from entry {index}."
        )
    } else if !message.context().is_empty() {
        say!("{from} agrees that {node} still leads. A read needs that from a majority.")
    } else if before.match_index < receipt.before.status().last_index {
        let index = receipt.before.status().last_index;
        say!(
            "{from} answers a heartbeat. It has not confirmed entry {index}, so {node} sends it an append."
        )
    } else if before.state == ProgressState::Probe {
        say!(
            "{from} answers a heartbeat. {node} is not sure where their logs match, so it tests that with an append."
        )
    } else {
        return None;
    };
    let after = receipt.after.status();
    Some(receipt.tell(sentence, &[Fact::Role(after.role, Some(after.term))]))
}

/// `next` is the entry that the leader would have sent without this message.
fn snapshot_instead(receipt: &Receipt<'_>, message: &raft::Message, next: u64) -> StageView {
    let Receipt { from, node, .. } = *receipt;
    let next = if message.reject { message.reject_hint + 1 } else { next };
    let index = next.min(view(receipt.after).log().sentinel.index);
    let sentence = if message.reject {
        say!(
            "{from} needs entry {index}, but {node} has compacted it. So {node} sends its whole database instead."
        )
    } else {
        say!(
            "{node} would send {from} entry {index} next, but has compacted it. So it sends its whole database instead."
        )
    };
    receipt
        .tell(sentence, &[Fact::Sends(from, StageName::Snapshot)])
        .claiming([Claim::Dropped(node, index)])
}

/// `known` is what the leader knew of the sender before.
fn accepted(receipt: &Receipt<'_>, index: u64, known: &Progress) -> StageView {
    let Receipt { from, node, .. } = *receipt;
    let commit = receipt.after.status().commit;
    let all = progress(receipt.after);
    let voters = || all.iter().filter(|(_, one)| !one.is_learner);
    let count = voters().filter(|(_, one)| one.match_index >= index).count();
    let of = voters().count();
    let sentence = if commit > receipt.before.status().commit {
        let sentence = say!(
            "{from} confirms its log. A majority has now confirmed entry {commit}, so {node} commits it."
        );
        return receipt.tell(sentence, &[Fact::Commits(commit, true)]);
    } else if index <= known.match_index {
        say!("{from} confirms entry {index} again, which {node} already knew.")
    } else if index <= commit {
        say!(
            "{from} confirms entry {index}. {node} has already committed it, so it only records that copy."
        )
    } else if known.is_learner {
        say!("{from} confirms entry {index}. It is a learner, so {node} does not count that copy.")
    } else if 2 * count <= of {
        say!(
            "{from} confirms entry {index}. That makes {count} of {of}, which is no majority, so {node} waits."
        )
    } else {
        say!(
            "{from} confirms entry {index}. It is from an earlier term, so even a majority does not commit it."
        )
    };
    receipt.tell(sentence, &[Fact::Commits(index, index <= commit)])
}
