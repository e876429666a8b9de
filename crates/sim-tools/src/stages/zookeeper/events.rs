//! The stages that a server reports as events: snapshots, elections, catching up, and changes of the members.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{PeerState, QuorumEvent, SyncKind, SyncReason, Vote};
use ::zookeeper::server::{ServerEvent, View};
use phrase::{say, text};
use sim::base::Node;
use sim::engine::zookeeper::quorum::{name_of, sync_reason};
use sim::view::StageView;

use crate::stages::narrator::Topic;

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
pub(super) fn stage(event: &ServerEvent, node: Node, view: View<'_>) -> Option<(Topic, StageView)> {
    let stage = match event {
        ServerEvent::Quorum(event) => return of_quorum(event, node),
        ServerEvent::SnapshotBegun { zxid } => {
            let sentence = say!(
                "{node} starts to write its whole tree to a file. It keeps serving clients meanwhile."
            );
            StageView::inside(node, text!("stage" => "Snapshot started"), sentence).calling(
                "ZooKeeperServer.takeSnapshot",
                "",
                say!("the tree is at transaction {}", zxid),
            )
        }
        ServerEvent::SnapshotTaken { zxid, file } => {
            let (sentence, branch) = if view.config().syncs_snapshots {
                (
                    say!(
                        "{node} has saved the snapshot. A restart replays only the transactions after {zxid}."
                    ),
                    say!("sync the file, then rename it"),
                )
            } else {
                (
                    say!(
                        "{node} has written the snapshot without an fsync. If a power cut loses it, the log has everything."
                    ),
                    say!("syncSnap is false: no fsync"),
                )
            };
            StageView::inside(node, text!("stage" => "Snapshot written"), sentence).calling(
                "FileTxnSnapLog.save",
                file,
                branch,
            )
        }
        _ => return None,
    };
    Some((Topic::Files(node), stage))
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
fn of_quorum(event: &QuorumEvent, node: Node) -> Option<(Topic, StageView)> {
    let stage = |name, sentence| StageView::of_cluster(Some(node), name, sentence);
    let election = match event {
        QuorumEvent::Synchronizing { learner, last, reason, .. } => {
            let learner = Node(u32::try_from(*learner).ok()?);
            return Some((Topic::CatchUp(learner), synchronizing(node, learner, *last, *reason)));
        }
        QuorumEvent::Activated(members) => {
            let voters = members.voters().count();
            let sentence = say!(
                "The new list of members is committed. A majority is now {} of {voters}.",
                voters / 2 + 1
            );
            return Some((Topic::Members, stage(text!("stage" => "Members changed"), sentence)));
        }
        QuorumEvent::Looking { round, vote } if vote.leader != Vote::NOBODY => stage(
            text!("stage" => "Election"),
            say!("{node} has no leader. It votes for itself, and tells the others."),
        )
        .calling(
            "FastLeaderElection.lookForLeader",
            "",
            say!("round {round}, epoch {}, zxid {}", vote.epoch, vote.zxid),
        ),
        QuorumEvent::Voted { vote, instead_of, .. } if vote > instead_of => {
            let candidate = Node(u32::try_from(vote.leader).ok()?);
            return Some((Topic::Election(candidate), voted(node, *vote, *instead_of)));
        }
        QuorumEvent::Elected { state: PeerState::Leading, .. } => stage(
            text!("stage" => "Elected"),
            say!("{node} is the leader. It serves no client until a majority has its history."),
        )
        .calling("Leader.lead", "", say!("wait for a quorum of followers")),
        QuorumEvent::Established { epoch, last, .. } => stage(
            text!("stage" => "New epoch"),
            say!(
                "A majority has the history of {node}. It leads epoch {epoch}, and serves clients."
            ),
        )
        .calling("Leader.startZkServer", "", say!("everything up to {last} is committed")),
        _ => return None,
    };
    Some((Topic::Election(node), election))
}

fn voted(node: Node, new: Vote, old: Vote) -> StageView {
    let (better, worse) = (name_of(new.leader), name_of(old.leader));
    let (sentence, branch) = if new.epoch > old.epoch {
        (
            say!("{node} now votes for {better}, which has a later epoch than {worse}."),
            say!("epoch {} is above {}", new.epoch, old.epoch),
        )
    } else if new.zxid > old.zxid {
        (
            say!("{node} now votes for {better}, whose log is ahead of the log of {worse}."),
            say!("zxid {} is above {}", new.zxid, old.zxid),
        )
    } else {
        (
            say!("{node} now votes for {better}: its history is the same, and its ID is higher."),
            say!("equal epochs and zxids: the ID decides"),
        )
    };
    StageView::of_cluster(Some(node), text!("stage" => "Better vote"), sentence).calling(
        "FastLeaderElection.totalOrderPredicate",
        format!("{better}, {worse}"),
        branch,
    )
}

fn synchronizing(leader: Node, learner: Node, last: Zxid, reason: SyncReason) -> StageView {
    let sentence = match reason.kind() {
        SyncKind::Diff if reason == SyncReason::Equal => {
            say!("{learner} has the same history as {leader}, so it needs no transaction.")
        }
        SyncKind::Diff => say!("{leader} sends {learner} the transactions after {last}."),
        SyncKind::Trunc => {
            say!("{leader} does not have transaction {last}, so {learner} must cut it off its log.")
        }
        SyncKind::Snap => say!(
            "{leader} sends {learner} a snapshot of its whole tree, instead of single transactions."
        ),
    };
    let name = if reason.kind() == SyncKind::Snap {
        text!("stage" => "Snapshot sent")
    } else {
        text!("stage" => "Catch up")
    };
    StageView::inside(learner, name, sentence).calling(
        "LearnerHandler.syncFollower",
        format!("peerLastZxid {last}"),
        say!("{}: {}", sync_reason(reason), reason.kind().name()),
    )
}
