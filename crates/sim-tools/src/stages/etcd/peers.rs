//! Selects the server events and messages that are stages: elections, catching up, changes of the members, and the
//! batches of a key compaction.

use ::etcd::server::{MemberChange, MemberChangeKind, ServerEvent, View};
use phrase::{Phrase, say, text};
use raft::{MessageType, Role};
use sim::base::Node;
use sim::engine::Server;
use sim::machine::Machine;
use sim::view::StageView;

use super::{view, work, write};
use crate::stages::narrator::Topic;

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
pub(super) fn event(
    event: &ServerEvent,
    node: Node,
    server: &Server,
) -> Option<(Topic, StageView)> {
    Some(match *event {
        ServerEvent::BecameRole { role, term } => {
            (Topic::Election(node), campaign(node, role, term)?)
        }
        ServerEvent::Appended { first_index, last_index, .. }
            if view(server).role() == Role::Follower =>
        {
            (Topic::CatchUp(node), received(node, first_index, last_index, view(server)))
        }
        ServerEvent::SnapshotSent { to, index, .. } => {
            let to = server.etcd().node_of(to)?;
            (Topic::CatchUp(to), snapshot_sent(node, to, index))
        }
        ServerEvent::SnapshotInstalled { index, .. } => {
            (Topic::CatchUp(node), installed(node, index))
        }
        ServerEvent::Applied { index, change: Some(ref change), .. } => {
            (Topic::Members, changed(node, index, change, server)?)
        }
        ServerEvent::CompactionBatch { revision, deleted } => {
            (Topic::Files(node), work::first_batch(node, revision, deleted))
        }
        _ => return None,
    })
}

fn campaign(node: Node, role: Role, term: u64) -> Option<StageView> {
    let stage = |name, sentence| StageView::of_cluster(Some(node), name, sentence);
    Some(match role {
        Role::PreCandidate => {
            stage(text!("stage" => "Pre-vote"), say!("The election timer of {node} expires. It asks whether the others would vote for it."))
                .calling("raft.becomePreCandidate", "", say!("the term stays {term}"))
        }
        Role::Candidate => {
            stage(text!("stage" => "Election"), say!("{node} starts an election in term {term}, and asks for votes."))
                .calling("raft.becomeCandidate", "", say!("raise the term to {term}, and vote for itself"))
        }
        Role::Leader => {
            stage(text!("stage" => "Elected"), say!("{node} has a majority of the votes, and is the leader in term {term}."))
                .calling("raft.becomeLeader", "", say!("append an empty entry; older entries commit only with it"))
        }
        Role::Follower => return None,
    })
}

fn received(node: Node, first: u64, last: u64, view: View<'_>) -> StageView {
    let sentence = if write::overwrites(first, view) {
        say!("Entry {first} on {node} conflicts with the leader's log, so {node} replaces it.")
    } else if let Some(term) = term_begun_by(last, view).filter(|_| first == last) {
        say!("{node} gets the leader's entry {last}: the empty entry that starts term {term}.")
    } else if first == last {
        say!("{node} gets entry {last} from the leader.")
    } else {
        say!("{node} gets entries {first} to {last} from the leader.")
    };
    StageView {
        call: Some(write::append(first, last, view)),
        ..StageView::inside(node, text!("stage" => "Catch up"), sentence)
    }
}

/// Returns the term of an entry that a new leader appended. It can have the index of a write that was just lost.
fn term_begun_by(index: u64, view: View<'_>) -> Option<u64> {
    let entry = view.entries(index..index + 1).pop()?;
    (entry.data.is_empty() && view.term_at(index - 1)? < entry.term).then_some(entry.term)
}

fn snapshot_sent(leader: Node, to: Node, index: u64) -> StageView {
    let sentence = say!(
        "{leader} no longer has the entries that {to} needs in memory, so it sends a snapshot."
    );
    StageView::of_cluster(Some(to), text!("stage" => "Snapshot sent"), sentence).calling(
        "raft.maybeSendAppend",
        to.to_string(),
        say!("ErrCompacted: send MsgSnap, with the database at entry {index}"),
    )
}

fn installed(node: Node, index: u64) -> StageView {
    let sentence = say!(
        "{node} replaces its log and its database with the leader's snapshot at entry {index}."
    );
    StageView::inside(node, text!("stage" => "Catch up"), sentence).calling(
        "MemoryStorage.ApplySnapshot",
        format!("index {index}"),
        say!("entry {index} becomes the sentinel"),
    )
}

fn changed(node: Node, index: u64, change: &MemberChange, server: &Server) -> Option<StageView> {
    let voters = server.member_ids().iter().filter(|(_, has_vote)| *has_vote).count();
    let majority = voters / 2 + 1;
    // A member that has not started is known only by its URL.
    let machine = sim::engine::etcd::request::node_at(&change.member);
    let member = machine.map_or_else(|| change.member.clone(), |node| node.to_string());
    let (name, sentence, kind) = match change.kind {
        MemberChangeKind::Added | MemberChangeKind::Promoted => (
            text!("stage" => "Voter added"),
            say!("Entry {index} makes {member} a voter. A majority is now {majority} of {voters}."),
            "ConfChangeAddNode",
        ),
        MemberChangeKind::AddedLearner => (
            text!("stage" => "Learner added"),
            say!("Entry {index} makes {member} a learner. It gets the log, but has no vote yet."),
            "ConfChangeAddLearnerNode",
        ),
        MemberChangeKind::Removed => (
            text!("stage" => "Removed"),
            say!("Entry {index} removes {member}. A majority is now {majority} of {voters}."),
            "ConfChangeRemoveNode",
        ),
        MemberChangeKind::Updated => return None,
    };
    let branch = say!("a change takes effect when it is applied");
    Some(StageView::of_cluster(Some(node), name, sentence).calling(
        "EtcdServer.applyConfChange",
        kind,
        branch,
    ))
}

#[expect(clippy::wildcard_enum_match_arm, reason = "no other message is rejected")]
pub(super) fn refusal(
    message: &raft::Message,
    from: &Machine,
    to: &Machine,
) -> Option<(Topic, StageView)> {
    let (node, own) = (from.node(), view(from.server().filter(|_| message.reject)?));
    match message.msg_type {
        MessageType::AppResp => Some((Topic::CatchUp(node), append_rejected(node, message, own))),
        MessageType::VoteResp | MessageType::PreVoteResp => {
            let (candidate, other) = (to.node(), view(to.server()?));
            let (sentence, branch) = vote_refused((node, own), (candidate, other))?;
            let request =
                if message.msg_type == MessageType::VoteResp { "MsgVote" } else { "MsgPreVote" };
            let stage =
                StageView::of_cluster(Some(node), text!("stage" => "Vote refused"), sentence);
            Some((
                Topic::Refusal(candidate),
                stage.calling("raft.Step", format!("{request} from {candidate}"), branch),
            ))
        }
        _ => None,
    }
}

/// Describes a request for a vote that arrives during the leader's lease (thesis 4.2.3).
pub(super) fn vote_ignored(
    message: &raft::Message,
    candidate: Node,
    to: &Machine,
) -> Option<StageView> {
    let (node, own) = (to.node(), view(to.server()?));
    // Only a leadership transfer gives the request a context.
    let is_request = matches!(message.msg_type, MessageType::Vote | MessageType::PreVote)
        && message.context().is_empty()
        && message.term > own.term();
    let is_in_lease =
        own.leader() != raft::NONE && own.election().elapsed < own.config().election_ticks;
    let bugs = own.config().bugs.core;
    let votes_anyway = bugs.with(raft::Bug::VoteInLease) == bugs;
    if !is_request || !is_in_lease || votes_anyway {
        return None;
    }
    let sentence = if own.role() == Role::Leader {
        say!("{node} ignores {candidate}: it is the leader, and has not lost its majority yet.")
    } else {
        say!(
            "{node} ignores {candidate}: it has heard from the leader within the election timeout."
        )
    };
    Some(StageView::of_cluster(Some(node), text!("stage" => "Ignored"), sentence).calling(
        "raft.Step",
        format!("{} from {candidate}", message.msg_type),
        say!("inLease is true: do not respond"),
    ))
}

fn append_rejected(node: Node, message: &raft::Message, view: View<'_>) -> StageView {
    let (index, last) = (message.index, view.log().last_index);
    let sentence = if last < index {
        say!(
            "{node} refuses an append after entry {index}: its log ends at {last}. The leader tries earlier entries."
        )
    } else {
        say!(
            "{node} refuses an append: its entry {index} has another term. The leader tries earlier entries."
        )
    };
    StageView::inside(node, text!("stage" => "Append refused"), sentence).calling(
        "raft.handleAppendEntries",
        format!("MsgApp after {index}"),
        say!("no matching entry: reject, with hint {}", message.reject_hint),
    )
}

/// Returns the sentence and the branch. `None` if the candidate has moved on, so that its request is no longer known.
fn vote_refused(
    (node, own): (Node, View<'_>),
    (candidate, other): (Node, View<'_>),
) -> Option<(Phrase, Phrase)> {
    let end = |view: View<'_>| Some((view.term_at(view.log().last_index)?, view.log().last_index));
    let asked_term = match other.role() {
        Role::PreCandidate => other.term() + 1,
        Role::Candidate => other.term(),
        Role::Follower | Role::Leader => return None,
    };
    let ((term, last), (other_term, other_last)) = (end(own)?, end(other)?);
    let outdated = || say!("isUpToDate is false: reject");
    Some(if own.term() > asked_term {
        (
            say!("{node} refuses {candidate}: it is already in term {}.", own.term()),
            say!("a lower term: reject"),
        )
    } else if term > other_term {
        (
            say!(
                "{node} refuses: its log ends in term {term}, and {candidate}'s in term {other_term}."
            ),
            outdated(),
        )
    } else if term == other_term && last > other_last {
        (
            say!("{node} refuses: its log ends at {last}, and {candidate}'s at {other_last}."),
            outdated(),
        )
    } else {
        (
            say!(
                "{node} refuses {candidate}: in term {}, it has already voted or has a leader.",
                own.term()
            ),
            say!("canVote is false: reject"),
        )
    })
}
