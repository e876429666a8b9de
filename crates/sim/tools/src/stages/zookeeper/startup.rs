//! The stages of a startup, from the steps that the startup code reports.

use ::zookeeper::Zxid;
use ::zookeeper::server::{BootStep, ServerEvent};
use phrase::{say, text};
use sim::base::Node;
use sim::engine::zookeeper::sizes::snapshots;
use sim::machine::Started;
use sim::view::{Picture, Stage, StageView};

use crate::viewer::zookeeper::storage::torn_end;

#[expect(clippy::wildcard_enum_match_arm, reason = "the Recovery panel lists the other steps")]
pub(super) fn stages(node: Node, started: &Started, written: Option<Zxid>) -> Vec<StageView> {
    // These stages show the disk as the server has found it.
    let mut found = Vec::new();
    for step in started.server.zookeeper().server().recovery(&started.disk) {
        let BootStep::Event(event) = step else { continue };
        match event {
            ServerEvent::EmptyLogRemoved { file } => found.push(empty_log(node, name(&file))),
            ServerEvent::Restored { snapshot: None, .. } => {
                let sentence = say!("{node} starts without any data.");
                return vec![StageView::inside(node, text!("stage" => "Start"), sentence)];
            }
            ServerEvent::Restored { snapshot: Some(snapshot), replayed, last } => {
                // The server does not report a file that lacks the end of a snapshot.
                let newest = snapshots(&started.disk).pop().filter(|(zxid, _)| *zxid > snapshot);
                found.extend(newest.map(|(_, file)| skipped(node, &file.name)));
                found.push(loaded(node, snapshot));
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

fn name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn empty_log(node: Node, name: &str) -> StageView {
    let sentence = say!("{node} finds that {name} has no header, and deletes it.");
    StageView::inside(node, text!("stage" => "Clean up"), sentence)
}

fn skipped(node: Node, name: &str) -> StageView {
    let sentence = say!("{node} cannot read {name}, so it tries its older snapshots.");
    StageView::inside(node, text!("stage" => "Snapshot skipped"), sentence)
}

fn torn(node: Node, name: &str, offset: u64) -> StageView {
    let sentence = say!(
        "The record at offset {offset} of {name} is torn. {node} treats it as the end of that file."
    );
    let branch = say!("the record lacks its length or its final 0x42; its bytes stay in the file");
    StageView::inside(node, text!("stage" => "Torn record"), sentence).calling(
        "Util.readTxnBytes",
        "",
        branch,
    )
}

fn loaded(node: Node, snapshot: Zxid) -> StageView {
    let sentence =
        say!("{node} starts with empty memory. It loads the whole tree from its snapshot.");
    StageView::inside(node, text!("stage" => "Load snapshot"), sentence).calling(
        "FileSnap.deserialize",
        format!("snapshot.{:x}", snapshot.0),
        say!("the newest file with a valid checksum"),
    )
}

fn replay(node: Node, count: u64, last: Zxid, written: Option<Zxid>) -> StageView {
    let sentence = match (count, written.filter(|zxid| *zxid > last)) {
        (0, Some(gone)) => {
            say!("{node} finds nothing to replay. Transaction {gone} is not in its log.")
        }
        (_, Some(gone)) => {
            say!("{node} replays its log up to {last}. Transaction {gone} is not in it.")
        }
        (0, None) => say!("{node} finds no transaction after the snapshot in its log."),
        (1, None) => say!("{node} replays transaction {last} from its log."),
        (_, None) => say!("{node} replays {count} transactions from its log, up to {last}."),
    };
    StageView::inside(node, text!("stage" => "Replay log"), sentence)
        .calling(
            "FileTxnSnapLog.fastForwardFromEdits",
            "",
            say!("apply all that follows the snapshot, committed or not"),
        )
        .showing(Picture::Startup(Stage::Replay))
}
