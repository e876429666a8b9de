//! The stages of a startup, from the steps that the startup code reports.

use ::zookeeper::server::{BootStep, ServerEvent};
use ::zookeeper::{FileKind, Zxid};
use disk::Disk;
use phrase::say;
use sim::base::Node;
use sim::engine::zookeeper::LOG_DIR;
use sim::engine::zookeeper::sizes::snapshots;
use sim::machine::Replayed;
use sim::view::{Claim, Picture, Place, Saved, Stage, StageName, StageView};

use super::zxid;
use crate::stages::narrator::Startup;
use crate::viewer::zookeeper::storage::torn_end;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other steps have no stage")]
pub(super) fn stages(startup: &Startup<'_>) -> Vec<StageView> {
    let (node, started, written) = (startup.node, startup.started, startup.written.map(zxid));
    // These stages show the disk as the server has found it.
    let mut found = Vec::new();
    for step in started.server.zookeeper().server().recovery(&started.disk) {
        let BootStep::Event(event) = step else { continue };
        match event {
            ServerEvent::EmptyLogRemoved { file } => found.push(empty_log(node, name(&file))),
            ServerEvent::Restored { snapshot: None, .. } => {
                let sentence = say!("{node} starts without any data.");
                return vec![StageView::inside(node, StageName::Start, sentence)];
            }
            ServerEvent::Restored { snapshot: Some(snapshot), replayed, replayed_bytes, last } => {
                let replayed = Replayed::transactions(replayed, replayed_bytes);
                found.extend(lost(startup, snapshot));
                // The server does not report a file that lacks the end of a snapshot.
                let newest = snapshots(&started.disk).pop().filter(|(zxid, _)| *zxid > snapshot);
                found.extend(newest.map(|(_, file)| skipped(node, &file.name)));
                found.push(loaded(node, &started.disk, snapshot));
                found.extend(
                    torn_end(&started.disk).map(|(file, offset)| torn(node, name(&file), offset)),
                );
                let found = found.into_iter().map(|one| one.showing(Picture::Startup(Stage::Load)));
                return found.chain([replay(node, replayed, last, written)]).collect();
            }
            _ => {}
        }
    }
    Vec::new()
}

pub(super) fn name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn empty_log(node: Node, name: &str) -> StageView {
    let sentence = say!("{node} finds that {name} has no header, and deletes it.");
    StageView::inside(node, StageName::CleanUp, sentence).at(&[Place::Wal])
}

/// Describes a snapshot that was not durable yet, and is newer than the one that the server loads.
fn lost(startup: &Startup<'_>, loaded: Zxid) -> Option<StageView> {
    let files = startup.lost_files(LOG_DIR).into_iter();
    let (newest, name) =
        files.filter_map(|name| Some((FileKind::Snapshot.zxid(&name)?, name))).max()?;
    let node = startup.node;
    let sentence = say!("The power cut has lost {name}, so {node} starts without that snapshot.");
    // The startup's own snapshot can take the same name at once.
    let claim = Claim::Keeps(node, Saved::Snapshot(newest.0.cast_unsigned()), false);
    let stage = StageView::inside(node, StageName::SnapshotLost, sentence).at(&[Place::Snapshots]);
    (newest > loaded).then(|| stage.claiming([claim]))
}

fn skipped(node: Node, name: &str) -> StageView {
    let sentence = if name.rsplit('.').next() == Some("tmp") {
        say!("{node} had not finished writing {name}, so it tries its older snapshots.")
    } else {
        say!("{node} cannot read {name}, so it tries its older snapshots.")
    };
    StageView::inside(node, StageName::SnapshotSkipped, sentence).at(&[Place::Snapshots])
}

fn torn(node: Node, name: &str, offset: u64) -> StageView {
    let sentence = say!(
        "The record at offset {offset} of {name} is torn. {node} treats it as the end of that file."
    );
    let branch = say!("the record lacks its length or its final 0x42; its bytes stay in the file");
    StageView::inside(node, StageName::TornRecord, sentence).at(&[Place::Wal]).calling(
        "Util.readTxnBytes",
        "",
        branch,
    )
}

fn loaded(node: Node, disk: &Disk, snapshot: Zxid) -> StageView {
    // A complete file counts even under its temporary name.
    let file = snapshots(disk).into_iter().find(|(zxid, _)| *zxid == snapshot);
    let sentence =
        say!("{node} starts with empty memory. It loads the whole tree from its snapshot.");
    StageView::inside(node, StageName::LoadSnapshot, sentence)
        .at(&[Place::Snapshots, Place::State])
        .calling(
            "FileSnap.deserialize",
            file.map_or_default(|(_, file)| file.name),
            say!("the newest file with a valid checksum"),
        )
}

fn replay(node: Node, replayed: Replayed, last: Zxid, written: Option<Zxid>) -> StageView {
    let sentence = match (replayed.count, written.filter(|zxid| *zxid > last)) {
        (0, Some(gone)) => {
            say!("{node} finds nothing to replay. Transaction {gone} is not in its log.")
        }
        (_, Some(gone)) => {
            say!("{node} replays {replayed}, up to {last}. Transaction {gone} is not in its log.")
        }
        (0, None) => say!("{node} finds no transaction after the snapshot in its log."),
        (_, None) => say!("{node} replays {replayed}, from its log, up to {last}."),
    };
    StageView::inside(node, StageName::ReplayLog, sentence)
        .at(&[Place::Wal, Place::State])
        .calling(
            "FileTxnSnapLog.fastForwardFromEdits",
            "",
            say!("apply all that follows the snapshot, committed or not"),
        )
        .showing(Picture::Startup(Stage::Replay))
}
