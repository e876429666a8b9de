//! Selects the server events that are stages: elections, catching up, changes of the members, and the
//! batches of a key compaction.

use ::etcd::server::{Decision, MemberChange, MemberChangeKind, ServerEvent, View};
use phrase::say;
use raft::{EntryId, MessageType, Role, Storage as _, VoteRejection};
use sim::base::Node;
use sim::engine::Server;
use sim::engine::etcd::Message;
use sim::trace::TraceEvent;
use sim::view::{Claim, Fact, Place, StageName, StageView};
use sim::world::World;

use super::{appends, view, work, write};
use crate::stages::narrator::Topic;

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
pub(super) fn event(event: &ServerEvent, world: &World, node: Node) -> Option<(Topic, StageView)> {
    let server = world.machine(node).server()?;
    Some(match *event {
        ServerEvent::BecameRole { role, term } => {
            let is_alone =
                server.members().iter().all(|(member, has_vote)| *member == node || !has_vote);
            (Topic::Election(node), campaign(node, role, term, is_alone)?)
        }
        ServerEvent::Decided(Decision::Raft(decision)) => turned_down(decision, world, node)?,
        ServerEvent::Decided(Decision::Append { first, last, replaces })
            if view(server).role() == Role::Follower =>
        {
            (Topic::CatchUp(node), received(node, first, last, replaces, view(server)))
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

fn campaign(node: Node, role: Role, term: u64, is_alone: bool) -> Option<StageView> {
    let stage = |name, sentence| StageView::of_cluster(Some(node), name, sentence);
    Some(match role {
        Role::PreCandidate if is_alone => return None,
        Role::PreCandidate => {
            stage(StageName::PreVote, say!("The election timer of {node} expires. It asks whether the others would vote for it."))
                .calling("raft.becomePreCandidate", "", say!("the term stays {term}"))
        }
        Role::Candidate => {
            let sentence = if is_alone {
                say!("{node} starts an election in term {term}. It is the only voter.")
            } else {
                say!("{node} starts an election in term {term}, and asks for votes.")
            };
            stage(StageName::Election, sentence)
                .calling("raft.becomeCandidate", "", say!("raise the term to {term}, and vote for itself"))
        }
        Role::Leader => {
            stage(StageName::Elected, say!("{node} has a majority of the votes, and is the leader in term {term}."))
                .calling("raft.becomeLeader", "", say!("append an empty entry; older entries commit only with it"))
        }
        Role::Follower => return None,
    })
}

fn received(node: Node, first: u64, last: u64, replaces: bool, view: View<'_>) -> StageView {
    let dropped = view.dropped().filter(|_| replaces).and_then(|dropped| dropped.entries.first());
    let terms =
        dropped.filter(|old| old.index == first).map(|old| old.term).zip(view.term_at(first));
    let mut claims = Vec::new();
    let sentence = if let Some((old, term)) = terms {
        claims.extend(
            [(old, false), (term, true)]
                .map(|(term, is_so)| Claim::On(node, Fact::Has(first, term, is_so))),
        );
        appends::overwriting(node, EntryId { term, index: first }, old)
    } else if replaces {
        say!("Entry {first} on {node} conflicts with the leader's log, so {node} replaces it.")
    } else if let Some(term) = term_begun_by(last, view).filter(|_| first == last) {
        say!("{node} gets the leader's entry {last}: the empty entry that starts term {term}.")
    } else if first == last {
        say!("{node} gets entry {last} from the leader.")
    } else {
        say!("{node} gets entries {first} to {last} from the leader.")
    };
    StageView {
        claims,
        call: Some(write::append(first, last, replaces, view)),
        ..StageView::inside(node, StageName::CatchUp, sentence).at(&[Place::Log, Place::Wal])
    }
}

/// A follower applies entries while it saves them, and `Append` runs only after the fsync.
pub(super) fn has_saved(own: View<'_>, leader: View<'_>, index: u64) -> bool {
    let (log, stored) = (own.log(), own.storage().and_then(|it| it.last_index().ok()));
    let last = log.last_index;
    let agrees = last < leader.log().sentinel.index || own.term_at(last) == leader.term_at(last);
    agrees && log.unstable_offset > index.max(stored.unwrap_or(0))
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
    StageView::of_cluster(Some(to), StageName::SnapshotSent, sentence).calling(
        "raft.maybeSendAppend",
        to.to_string(),
        say!("ErrCompacted: send MsgSnap, with the database at entry {index}"),
    )
}

fn installed(node: Node, index: u64) -> StageView {
    let sentence = say!(
        "{node} replaces its log and its database with the leader's snapshot at entry {index}."
    );
    StageView::inside(node, StageName::SnapshotInstalled, sentence)
        .at(&[Place::Log, Place::Snapshots, Place::Database])
        .calling(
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
            StageName::VoterAdded,
            say!("Entry {index} makes {member} a voter. A majority is now {majority} of {voters}."),
            "ConfChangeAddNode",
        ),
        MemberChangeKind::AddedLearner => (
            StageName::LearnerAdded,
            say!("Entry {index} makes {member} a learner. It gets the log, but has no vote yet."),
            "ConfChangeAddLearnerNode",
        ),
        MemberChangeKind::Removed => (
            StageName::Removed,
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

/// Describes why raft has turned down a message.
pub(super) fn turned_down(
    decision: raft::Decision,
    world: &World,
    node: Node,
) -> Option<(Topic, StageView)> {
    let server = world.machine(node).server()?;
    match decision {
        raft::Decision::AppendRejected { previous, hint, .. } => {
            Some((Topic::CatchUp(node), append_rejected(world, node, previous, hint)?))
        }
        raft::Decision::VoteIgnored { request, candidate, leader } => {
            let candidate = server.etcd().node_of(candidate)?;
            let stage = vote_ignored(node, candidate, leader == server.member_id());
            let branch = say!("inLease is true: do not respond");
            Some((
                Topic::Ignored(candidate),
                stage.calling("raft.Step", format!("{request} from {candidate}"), branch),
            ))
        }
        raft::Decision::VoteRejected { request, candidate, term, reason } => {
            let candidate = server.etcd().node_of(candidate)?;
            let stage = vote_rejected(world, node, candidate, term, reason)?;
            let branch = match reason {
                VoteRejection::LowerTerm => say!("a lower term: reject"),
                VoteRejection::VotedFor(_) | VoteRejection::HasLeader => {
                    say!("canVote is false: reject")
                }
                VoteRejection::LogBehind { .. } => say!("isUpToDate is false: reject"),
            };
            Some((
                Topic::Refusal(candidate),
                stage.calling("raft.Step", format!("{request} from {candidate}"), branch),
            ))
        }
        _ => None,
    }
}

/// Finds the append in the trace, because the decision does not have its term.
fn append_rejected(world: &World, node: Node, index: u64, hint: u64) -> Option<StageView> {
    let (leader, term) = world.trace().latest().find_map(|record| {
        let TraceEvent::Sent { from, to, message, .. } = &record.what else { return None };
        let Message::Raft(message) = message.etcd() else { return None };
        let is_it = *to == node && message.msg_type == MessageType::App && message.index == index;
        (is_it && message.term == world.status(node)?.term).then_some((*from, message.log_term))
    })?;
    let (sentence, facts) = appends::rejection(node, leader, EntryId { term, index });
    let stage = StageView::inside(node, StageName::AppendRefused, sentence).at(&[Place::Log]);
    Some(stage.claiming(facts.map(|fact| Claim::On(node, fact))).calling(
        "raft.handleAppendEntries",
        format!("MsgApp after {index}"),
        say!("no matching entry: reject, with hint {}", hint),
    ))
}

fn vote_ignored(node: Node, candidate: Node, is_leader: bool) -> StageView {
    let sentence = if is_leader {
        say!("{node} ignores {candidate}: it still considers itself the leader.")
    } else {
        say!(
            "{node} ignores {candidate}: it has heard from the leader within the election timeout."
        )
    };
    StageView::of_cluster(Some(node), StageName::Ignored, sentence)
}

/// Returns `None` if the reason is a log that the candidate no longer has.
fn vote_rejected(
    world: &World,
    node: Node,
    candidate: Node,
    term: u64,
    reason: VoteRejection,
) -> Option<StageView> {
    let stage = |sentence| StageView::of_cluster(Some(node), StageName::VoteRefused, sentence);
    Some(match reason {
        VoteRejection::LowerTerm => {
            stage(say!("{node} refuses {candidate}: it is already in term {}.", term))
        }
        VoteRejection::VotedFor(_) => {
            stage(say!("{node} refuses {candidate}: it has already voted in term {term}."))
        }
        VoteRejection::HasLeader => {
            stage(say!("{node} refuses {candidate}: term {term} already has a leader."))
        }
        VoteRejection::LogBehind {
            own: EntryId { term, index: last },
            candidate: EntryId { term: other_term, index: other_last },
        } => {
            let now = view(world.machine(candidate).server()?);
            if now.log().last_index != other_last || now.term_at(other_last) != Some(other_term) {
                return None;
            }
            let sentence = if term == other_term {
                say!("{node} refuses: its log ends at {last}, and {candidate}'s at {other_last}.")
            } else {
                say!(
                    "{node} refuses: its log ends in term {term}, and {candidate}'s in term {other_term}."
                )
            };
            stage(sentence).claiming([Claim::AheadOf(node, candidate)])
        }
    })
}
