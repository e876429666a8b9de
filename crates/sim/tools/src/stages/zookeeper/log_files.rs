//! The stages of the transaction log's files: a roll, one fsync for several transactions, and why an old file stays.

use ::zookeeper::server::ServerEvent;
use ::zookeeper::{FileKind, Zxid};
use phrase::say;
use sim::base::Node;
use sim::engine::zookeeper::layout::LOG_DIR;
use sim::trace::TraceEvent;
use sim::view::{Claim, Place, StageName, StageView};
use sim::world::World;

use crate::stages::durability::is_reliable;

pub(super) fn rolled(node: Node) -> StageView {
    let sentence = say!(
        "A snapshot is due, so {node} ends this log file. The next transaction starts a new one."
    );
    StageView::inside(node, StageName::LogRolled, sentence).at(&[Place::Wal]).calling(
        "FileTxnLog.rollLog",
        "",
        say!("by default, a real server rolls after 50,000 to 100,000 transactions"),
    )
}

pub(super) fn full(node: Node) -> StageView {
    let sentence = say!(
        "This log file exceeds txnLogSizeLimitInKb, so {node} ends it. The next transaction starts a new one."
    );
    StageView::inside(node, StageName::LogRolled, sentence).at(&[Place::Wal]).calling(
        "FileTxnLog.rollLog",
        "",
        say!("preallocated space counts; no snapshot is taken"),
    )
}

/// Describes the fsync that has ended at `last`, if the server has reported several appends since the one before.
pub(super) fn group_commit(world: &World, node: Node, last: Zxid) -> Option<StageView> {
    let events = || {
        world.trace().latest().filter_map(|record| {
            let TraceEvent::Reported(own, event) = &record.what else { return None };
            super::server_event(event).filter(|_| *own == node)
        })
    };
    let mut syncs = events().filter_map(|event| {
        if let ServerEvent::Synced { zxid } = event { Some(*zxid) } else { None }
    });
    let before = syncs.find(|zxid| *zxid < last)?;
    let appended = events().filter_map(|event| {
        if let ServerEvent::Appended { zxid, .. } = event { Some(*zxid) } else { None }
    });
    let count = appended.take_while(|zxid| *zxid > before).filter(|zxid| *zxid <= last).count();
    let sentence = say!("{count} transactions were waiting, so {node} has synced them together.");
    let stage = StageView::inside(node, StageName::GroupCommit, sentence).at(&[Place::Wal]);
    (count > 1 && is_reliable(world, node))
        .then(|| stage.calling("FileTxnLog.commit", "", say!("all transactions up to {last}")))
}

pub(super) fn retention(world: &World, node: Node) -> Option<StageView> {
    let files = world.disk(node).list(LOG_DIR).ok()?.into_iter();
    let (_, name) =
        files.filter_map(|file| Some((FileKind::Log.zxid(&file.name)?, file.name))).min()?;
    let sentence = if world.machine(node).old_files().iter().any(|path| path.ends_with(&name)) {
        say!("{node} keeps {name} until a purge, which would delete it now.")
    } else {
        say!(
            "{node} keeps {name}. Even a purge leaves the logs that the retained snapshots may need."
        )
    };
    Some(
        StageView::inside(node, StageName::OldFileKept, sentence)
            .at(&[Place::Wal, Place::Snapshots])
            .claiming([Claim::HasFile(node, name, true)]),
    )
}
