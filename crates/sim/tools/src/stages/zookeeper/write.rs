//! The stages of a write on a standalone server or on the leader.

use ::zookeeper::server::quorum::{Decision, PeerView, QuorumEvent};
use ::zookeeper::server::{ServerEvent, View};
use ::zookeeper::txnlog::BUFFER_BYTES;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::Server;
use sim::view::{Call, Claim, LoggedWrite, Picture, Place, StageName, StageView, TrailKind};

use super::{quorum_events, server_event, view, zxid};
use crate::stages::narrator::reports;
use crate::stages::write::Write;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other steps are not on this server's log")]
pub(super) fn stages(kind: TrailKind, write: &Write<'_>, server: &Server) -> Vec<StageView> {
    let (node, entry, view) = (write.node, &write.entry, view(server));
    match kind {
        TrailKind::Appended => {
            let stages = [Some(prepared(node, entry)), buffered(write, view)];
            stages.into_iter().flatten().chain([written(write, view)]).collect()
        }
        TrailKind::Synced => vec![synced(write)],
        TrailKind::Committed if view.peer().is_some() => {
            vec![write.committed(&entry.label.to_string().into(), server)]
        }
        TrailKind::Applied => vec![applied(node, entry, view)],
        _ => Vec::new(),
    }
}

fn prepared(node: Node, LoggedWrite { label, index, .. }: &LoggedWrite) -> StageView {
    let zxid = zxid(*index);
    let sentence = say!("{node} turns {label} into transaction {zxid}. It is only in memory.");
    StageView::inside(node, StageName::Prepared, sentence)
        .calling(
            "PrepRequestProcessor.pRequest2Txn",
            format!("zxid {zxid}"),
            say!("check it against the tree and the queued changes"),
        )
        .showing(Picture::BeforeWrite)
}

/// Returns `None` if the records of this event overflow the buffer, so that `append` itself writes to the file.
fn buffered(write @ Write { node, entry, .. }: &Write<'_>, view: View<'_>) -> Option<StageView> {
    let (label, zxid) = (&entry.label, zxid(entry.index));
    let sentence =
        say!("{node} appends {label} to a buffer in memory. Its tree has not changed yet.");
    let stage = StageView::inside(*node, StageName::Appended, sentence)
        .at(&[Place::Buffer])
        .calling("FileTxnLog.append", format!("zxid {zxid}"), file_choice(entry, view))
        .claiming([Claim::NotInLog(*node, entry.clone())])
        .showing(Picture::Buffered);
    is_buffered(write).then_some(stage)
}

fn is_buffered(write: &Write<'_>) -> bool {
    let lengths = reports(write.world, write.node).filter_map(|event| {
        let ServerEvent::Appended { length, .. } = server_event(event)? else { return None };
        Some(*length)
    });
    lengths.sum::<u64>() < BUFFER_BYTES as u64
}

fn file_choice(entry: &LoggedWrite, view: View<'_>) -> Phrase {
    match view.log_file() {
        Some(file) if file == format!("log.{:x}", entry.index) => {
            say!("no file is open: create {file}")
        }
        Some(file) => say!("{file} is open: add a record"),
        None => say!("the file's last record, because a snapshot is due"),
    }
}

fn written(write @ Write { node, entry, .. }: &Write<'_>, view: View<'_>) -> StageView {
    let sentence = say!("{node} has written {} to its log.", entry.label);
    let stage = write.written(sentence, view.config().force_sync);
    if !is_buffered(write) {
        let arguments = format!("zxid {}", zxid(entry.index));
        return stage.calling("FileTxnLog.append", arguments, file_choice(entry, view));
    }
    match view.log_file() {
        Some(_) => stage.calling("FileTxnLog.commit", "", say!("flush the buffer into the file")),
        None => stage.calling("FileTxnLog.rollLog", "", say!("flush the buffer into the file")),
    }
}

fn synced(write @ Write { node, entry, .. }: &Write<'_>) -> StageView {
    let stage = write.synced(say!("{} on {node} now survives a power cut.", entry.label));
    // Skipping it is a fault of the simulator, and not a branch of that function.
    if write.skips_sync() {
        return stage;
    }
    stage.calling("FileTxnLog.commit", "", say!("forceSync is on: fsync the file"))
}

/// Returns the acknowledgments of a proposal that the leader has just committed, or still waits for.
pub(super) fn try_to_commit(write: &Write<'_>, peer: PeerView<'_>) -> Option<(Vec<Node>, Call)> {
    let own = zxid(write.entry.index);
    let quorum = quorum_events(write.world, write.node).find_map(|event| {
        let QuorumEvent::Decided(Decision::Commit { zxid, acks }) = event else { return None };
        (*zxid == own).then(|| acks.clone())
    });
    let is_committed = quorum.is_some();
    let acks = quorum
        .or_else(|| Some(peer.outstanding().into_iter().find(|(zxid, _)| *zxid == own)?.1))?;
    let counted: Vec<Node> =
        write.voters.iter().copied().filter(|voter| acks.contains(&voter.0.into())).collect();
    let holders = Phrase::list(counted.iter().map(ToString::to_string));
    let branch = match (is_committed, counted.len()) {
        (true, _) => say!("ACKs from {holders} are a quorum: send COMMIT"),
        (false, 0) => say!("no ACK yet: wait"),
        (false, _) => say!("ACKs from {holders} are no quorum: wait"),
    };
    Some((
        counted,
        Call {
            function: "Leader.tryToCommit".to_owned(),
            arguments: format!("zxid {own}"),
            branch,
        },
    ))
}

fn applied(
    node: Node,
    LoggedWrite { label, index, .. }: &LoggedWrite,
    view: View<'_>,
) -> StageView {
    let zxid = zxid(*index);
    let changed = label.key().and_then(|path| view.database()?.tree.node(path));
    let sentence = if changed.is_some_and(|changed| changed.stat.mzxid == zxid) {
        say!(
            "{node} applies {label} to its tree. The tree goes to the disk only with the next snapshot."
        )
    } else {
        say!("{node} applies transaction {zxid} to its tree.")
    };
    StageView::inside(node, StageName::Applied, sentence).at(&[Place::State]).calling(
        "DataTree.processTxn",
        format!("zxid {zxid}"),
        say!("the tree is at transaction {}", zxid),
    )
}
