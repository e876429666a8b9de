//! The stages of a write on a standalone server or on the leader.

use ::zookeeper::server::View;
use phrase::{Phrase, say, text};
use sim::view::{Call, Picture, StageView, TrailKind};

use super::zxid;
use crate::stages::narrator::Write;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other steps are not on this server's log")]
pub(super) fn stages(kind: TrailKind, write: &Write, view: View<'_>) -> Vec<StageView> {
    match kind {
        TrailKind::Appended => vec![prepared(write), written(write, view)],
        TrailKind::Synced => vec![synced(write)],
        TrailKind::Committed if view.peer().is_some() => vec![committed(write)],
        TrailKind::Applied => vec![applied(write, view)],
        _ => Vec::new(),
    }
}

fn prepared(Write { node, label, index, .. }: &Write) -> StageView {
    let zxid = zxid(*index);
    let sentence = say!("{node} turns {label} into transaction {zxid}. It is only in memory.");
    StageView::inside(*node, text!("stage" => "Prepared"), sentence)
        .calling(
            "PrepRequestProcessor.pRequest2Txn",
            format!("zxid {zxid}"),
            say!("check it against the tree and the queued changes"),
        )
        .showing(Picture::BeforeWrite)
}

fn written(Write { node, label, index, .. }: &Write, view: View<'_>) -> StageView {
    let sentence = say!(
        "{node} has written {label} to its log. Until the fsync ends, a power cut can lose it."
    );
    let branch = match view.log_file() {
        Some(file) if file == format!("log.{index:x}") => say!("no file is open: create {file}"),
        Some(file) => say!("{file} is open: add a record"),
        None => say!("the file's last record, because a snapshot is due"),
    };
    StageView::inside(*node, text!("stage" => "Written"), sentence).calling(
        "FileTxnLog.append",
        format!("zxid {}", zxid(*index)),
        branch,
    )
}

fn synced(write @ Write { node, label, voters, .. }: &Write) -> StageView {
    let sentence = if write.is_committed {
        say!("The fsync ends. {label} on {node} now survives a power cut.")
    } else {
        let majority = write.majority();
        say!(
            "{label} on {node} now survives a power cut. To commit, {majority} of {voters} servers must confirm it."
        )
    };
    StageView::inside(*node, text!("stage" => "Synced"), sentence)
        .calling("FileTxnLog.commit", "", say!("forceSync is on: flush, then fsync"))
        .showing(Picture::BeforeApply)
}

fn committed(write @ Write { node, label, .. }: &Write) -> StageView {
    let sentence = say!("A majority has {label} on disk, so it is committed.");
    StageView {
        call: Some(try_to_commit(write)),
        ..StageView::inside(*node, text!("stage" => "Committed"), sentence)
    }
    .showing(Picture::BeforeApply)
}

pub(super) fn try_to_commit(write: &Write) -> Call {
    let holders = Phrase::list(write.holders.iter().map(ToString::to_string));
    let branch = match (write.is_committed, write.holders.len()) {
        (true, _) => say!("ACKs from {holders} are a quorum: send COMMIT"),
        (false, 0) => say!("no ACK yet: wait"),
        (false, _) => say!("ACKs from {holders} are no quorum: wait"),
    };
    Call {
        function: "Leader.tryToCommit".to_owned(),
        arguments: format!("zxid {}", zxid(write.index)),
        branch,
    }
}

fn applied(Write { node, label, index, .. }: &Write, view: View<'_>) -> StageView {
    let zxid = zxid(*index);
    let changed = label.key().and_then(|path| view.database()?.tree.node(path));
    let sentence = if changed.is_some_and(|changed| changed.stat.mzxid == zxid) {
        say!(
            "{node} applies {label} to its tree. On disk, only the log has it until the next snapshot."
        )
    } else {
        say!("{node} applies transaction {zxid} to its tree.")
    };
    StageView::inside(*node, text!("stage" => "Applied"), sentence).calling(
        "DataTree.processTxn",
        format!("zxid {zxid}"),
        say!("the tree is at transaction {}", zxid),
    )
}
