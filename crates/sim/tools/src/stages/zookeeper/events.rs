//! The stages that a server reports as events: snapshots, elections, catching up, and changes of the members.

use ::zookeeper::Zxid;
use ::zookeeper::server::ServerEvent;
use ::zookeeper::server::quorum::{
    Decision, PeerState, QuorumEvent, ServerId, SyncKind, SyncReason, Vote, VoteField,
};
use phrase::say;
use sim::base::Node;
use sim::engine::zookeeper::quorum::{name_of, sync_reason};
use sim::view::{Claim, Place, Saved, StageName, StageView};
use sim::world::World;

use super::view;
use crate::stages::durability::Outlook;
use crate::stages::narrator::Topic;

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
pub(super) fn stage(event: &ServerEvent, world: &World, node: Node) -> Option<(Topic, StageView)> {
    let stage = match event {
        ServerEvent::Quorum(event) => return of_quorum(event, world, node),
        ServerEvent::SnapshotBegun { zxid } => {
            let sentence = say!(
                "{node} starts to write its whole tree to a file. It keeps serving clients meanwhile."
            );
            StageView::inside(node, StageName::SnapshotStarted, sentence)
                .at(&[Place::State, Place::Snapshots])
                .calling(
                    "ZooKeeperServer.takeSnapshot",
                    "",
                    say!("the tree is at transaction {}", zxid),
                )
        }
        ServerEvent::SnapshotTaken { zxid, file } => snapshot_written(world, node, *zxid, file)?,
        _ => return None,
    };
    Some((Topic::Files(node), stage))
}

fn snapshot_written(world: &World, node: Node, zxid: Zxid, file: &str) -> Option<StageView> {
    let saved = Saved::Snapshot(zxid.0.cast_unsigned());
    let outlook = Outlook::of(world, node, saved);
    let sentence = match outlook {
        Outlook::Kept => say!(
            "{node} has saved the snapshot. A restart replays only the transactions after {zxid}."
        ),
        Outlook::AtRisk => say!(
            "{node} has written the snapshot, but might not recover from it after a power cut."
        ),
        Outlook::LogDamaged => {
            say!("{node} has written the snapshot. But its log is damaged, so it cannot restart.")
        }
    };
    let branch = if view(world.machine(node).server()?).config().syncs_snapshots {
        say!(
            "syncSnap is false, so a real server makes no fsync or rename here; only the simulator has them"
        )
    } else {
        say!("syncSnap is false: no fsync")
    };
    let stage =
        StageView::inside(node, StageName::SnapshotWritten, sentence).at(&[Place::Snapshots]);
    Some(stage.calling("FileTxnSnapLog.save", file, branch).claiming(outlook.claims(node, saved)))
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most events are no stage")]
pub(super) fn of_quorum(
    event: &QuorumEvent,
    world: &World,
    node: Node,
) -> Option<(Topic, StageView)> {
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
            return Some((Topic::Members, stage(StageName::MembersChanged, sentence)));
        }
        QuorumEvent::Looking { round, vote } if vote.leader != Vote::NOBODY => stage(
            StageName::Election,
            say!("{node} has no leader. It votes for itself, and tells the others."),
        )
        .calling(
            "FastLeaderElection.lookForLeader",
            "",
            say!("round {round}, epoch {}, zxid {}", vote.epoch, vote.zxid),
        ),
        QuorumEvent::Decided(Decision::BetterVote { vote, than, by }) => {
            return voted(world, node, *vote, *than, *by);
        }
        QuorumEvent::Decided(Decision::LeaderFound(leader))
            if *leader != ServerId::from(node.0) =>
        {
            let sentence =
                say!("{node} learns that {} already leads, and follows it.", name_of(*leader));
            let branch = say!("a quorum is FOLLOWING or LEADING: join it");
            let stage = stage(StageName::LeaderFound, sentence);
            return Some((
                Topic::CatchUp(node),
                stage.calling("FastLeaderElection.lookForLeader", "", branch),
            ));
        }
        QuorumEvent::Elected { state: PeerState::Leading, .. } => stage(
            StageName::Elected,
            say!("{node} is the leader. It serves no client until a majority has its history."),
        )
        .calling("Leader.lead", "", say!("wait for a quorum of followers")),
        QuorumEvent::Established { epoch, last, .. } => stage(
            StageName::NewEpoch,
            say!(
                "A majority has the history of {node}. It leads epoch {epoch}, and serves clients."
            ),
        )
        .calling("Leader.startZkServer", "", say!("everything up to {last} is committed")),
        _ => return None,
    };
    Some((Topic::Election(node), election))
}

/// Returns the candidate of a vote, if the vote still describes it. A server resends its last vote, however old, and an
/// observer's first vote has no candidate.
fn candidate(world: &World, vote: Vote) -> Option<Node> {
    world.up().find(|node| {
        let peer = world.machine(*node).server().and_then(|server| view(server).peer());
        peer.is_some_and(|peer| peer.own_vote() == vote && vote.leader != Vote::NOBODY)
    })
}

fn voted(
    world: &World,
    node: Node,
    new: Vote,
    old: Vote,
    by: VoteField,
) -> Option<(Topic, StageView)> {
    let (better, worse) = (candidate(world, new)?, candidate(world, old)?);
    // A leader moves to the start of its epoch without logging anything.
    let is_logged = new.zxid.counter() > 0;
    // With an injected bug, a server can go on logging after it has voted.
    let is_log_end = is_logged && world.bug_names().is_empty();
    let (sentence, claim) = match by {
        VoteField::Epoch => {
            (say!("{node} now votes for {better}, which has a later epoch than {worse}."), None)
        }
        VoteField::Zxid if is_log_end => (
            say!("{node} now votes for {better}, whose log is ahead of the log of {worse}."),
            Some(Claim::AheadOf(better, worse)),
        ),
        VoteField::Zxid if is_logged => (
            say!("{node} now votes for {better}, which has reported a higher zxid than {worse}."),
            None,
        ),
        VoteField::Zxid => (
            say!(
                "{node} now votes for {better}, whose zxid is higher because it has begun epoch {}.",
                new.zxid.epoch()
            ),
            None,
        ),
        VoteField::Id => (
            say!(
                "{node} now votes for {better}: it has the same zxid as {worse}, and a higher ID."
            ),
            is_log_end.then_some(Claim::SameEnd(better, worse)),
        ),
    };
    let branch = match by {
        VoteField::Epoch => say!("epoch {} is above {}", new.epoch, old.epoch),
        VoteField::Zxid => say!("zxid {} is above {}", new.zxid, old.zxid),
        VoteField::Id => say!("equal zxids: the ID decides"),
    };
    let stage = StageView::of_cluster(Some(node), StageName::BetterVote, sentence).calling(
        "FastLeaderElection.totalOrderPredicate",
        format!("{better}, {worse}"),
        branch,
    );
    Some((Topic::Vote(node, better), stage.claiming(claim)))
}

fn synchronizing(leader: Node, learner: Node, last: Zxid, reason: SyncReason) -> StageView {
    let sentence = match reason.kind() {
        SyncKind::Diff if reason == SyncReason::Equal => {
            say!("{learner} reports zxid {last}, and {leader} has committed nothing after it.")
        }
        SyncKind::Diff => say!("{leader} sends {learner} the transactions after {last}."),
        SyncKind::Trunc => {
            say!("{leader} does not have transaction {last}, so {learner} must cut it off its log.")
        }
        SyncKind::Snap => say!(
            "{leader} sends {learner} a snapshot of its whole tree, instead of single transactions."
        ),
    };
    let name =
        if reason.kind() == SyncKind::Snap { StageName::SnapshotSent } else { StageName::CatchUp };
    StageView::inside(learner, name, sentence).calling(
        "LearnerHandler.syncFollower",
        format!("peerLastZxid {last}"),
        say!("{}: {}", sync_reason(reason), reason.kind().name()),
    )
}
