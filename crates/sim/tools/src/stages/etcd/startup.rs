//! The stages of a startup, from the steps that the startup code reports.

use ::etcd::server::{BootStep, ServerEvent};
use phrase::{say, text};
use sim::base::Node;
use sim::machine::Started;
use sim::view::{Picture, Stage, StageView, short_name};

use crate::viewer::etcd::pages::tree::live;

/// What a startup has found.
#[derive(Default)]
struct Found {
    /// The snapshot's index and term, or zeros.
    snapshot: (u64, u64),
    /// The offset at which a torn record was cut off.
    torn_at: Option<u64>,
    /// A temporary file that was deleted.
    orphan: Option<String>,
    /// The newest snapshot file that is unreadable.
    broken: Option<String>,
    last_index: u64,
    commit: u64,
    consistent_index: u64,
    revision: i64,
    /// The revision of an unfinished key compaction.
    resumed: Option<i64>,
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the Recovery panel lists the other steps")]
pub(super) fn stages(node: Node, started: &Started, written: Option<u64>) -> Vec<StageView> {
    let mut found = Found::default();
    for step in started.server.etcd().server().recovery(&started.disk) {
        match step {
            BootStep::Refused(_) => return Vec::new(),
            BootStep::TornEndCut { offset, .. } => found.torn_at = Some(offset),
            BootStep::Event(ServerEvent::OrphanRemoved { file }) => found.orphan = Some(file),
            BootStep::Event(ServerEvent::SnapshotBroken { file, .. }) => {
                found.broken.get_or_insert(file);
            }
            BootStep::Event(ServerEvent::SnapshotLoaded { index, term, .. }) => {
                found.snapshot = (index, term);
            }
            BootStep::Event(ServerEvent::Booted { last_index, commit, .. }) => {
                (found.last_index, found.commit) = (last_index, commit);
            }
            BootStep::Event(ServerEvent::StoreRestored { consistent_index, revision }) => {
                (found.consistent_index, found.revision) = (consistent_index, revision);
            }
            BootStep::Event(ServerEvent::CompactionResumed { revision }) => {
                found.resumed = Some(revision);
            }
            _ => {}
        }
    }
    if found.last_index == 0 && found.consistent_index == 0 {
        return vec![StageView::inside(
            node,
            text!("stage" => "Start"),
            say!("{node} starts without any data."),
        )];
    }
    // These stages show the disk as the server has found it.
    let first = [
        found.orphan.as_deref().map(|file| orphan(node, file)),
        damaged_meta(node, started),
        found.broken.as_deref().map(|file| broken(node, file)),
        Some(found.load(node)),
        found.torn_at.map(|offset| torn(node, offset)),
    ];
    let first = first.into_iter().flatten().map(|stage| (stage, Stage::Load));
    let later = [
        (found.replay(node, written), Stage::Replay),
        (found.rebuild(node), Stage::Rebuild),
        (found.apply(node), Stage::Apply),
    ];
    first.chain(later).map(|(view, stage)| view.showing(Picture::Startup(stage))).collect()
}

fn orphan(node: Node, file: &str) -> StageView {
    let sentence = say!("{node} finds the unfinished file {}, and deletes it.", short_name(file));
    StageView::inside(node, text!("stage" => "Clean up"), sentence).calling(
        "Snapshotter.cleanupSnapdir",
        "",
        say!("it was never renamed"),
    )
}

fn broken(node: Node, path: &str) -> StageView {
    let name = short_name(path.rsplit('/').next().unwrap_or(path));
    let sentence =
        say!("{node} cannot read {name}, so it adds .broken to its name and does without it.");
    StageView::inside(node, text!("stage" => "Snapshot skipped"), sentence)
}

fn damaged_meta(node: Node, started: &Started) -> Option<StageView> {
    let file = live(&started.disk)?;
    let ((page, _), transaction) = (file.meta_faults().next()?, file.meta().transaction);
    let sentence = say!(
        "Meta page {page} is invalid, so {node} opens its database at the other one: transaction {transaction}."
    );
    Some(StageView::inside(node, text!("stage" => "Other meta page"), sentence))
}

fn torn(node: Node, offset: u64) -> StageView {
    let sentence = say!(
        "{node} cannot read the record at offset {offset}, and a part of it is missing. That is a torn write."
    );
    StageView::inside(node, text!("stage" => "Torn record"), sentence).calling(
        "Repair",
        "",
        say!("copy the segment to a .broken file, and cut it at {offset}"),
    )
}

impl Found {
    fn load(&self, node: Node) -> StageView {
        let stage = |sentence| StageView::inside(node, text!("stage" => "Load snapshot"), sentence);
        match self.snapshot {
            (0, _) => stage(say!("{node} starts with empty memory. It has no snapshot, so it needs its whole WAL."))
                .calling("Snapshotter.LoadNewestAvailable", "", say!("ErrNoSnapshot: the sentinel is entry 0")),
            (index, term) => stage(say!("{node} starts with empty memory. It loads its snapshot, so its log begins after entry {index}."))
                .calling("MemoryStorage.ApplySnapshot", format!("index {index}, term {term}"), say!("entry {index} becomes the sentinel")),
        }
    }

    fn replay(&self, node: Node, written: Option<u64>) -> StageView {
        let stage = |sentence| StageView::inside(node, text!("stage" => "Replay WAL"), sentence);
        let (first, last) = (self.snapshot.0 + 1, self.last_index);
        if self.torn_at.is_some() {
            return stage(say!(
                "{node} cuts off the torn record, and replays its WAL up to entry {last}."
            ))
            .calling(
                "WAL.ReadAll",
                "",
                say!("ErrUnexpectedEOF: repair the file, and read it again"),
            );
        }
        let sentence =
            match ((last + 1).saturating_sub(first), written.filter(|index| *index >= first)) {
                (0, _) => {
                    return stage(say!("{node} finds no entry after the snapshot in its WAL."))
                        .calling("WAL.ReadAll", "", say!("skip the entries up to {last}"));
                }
                (1, _) => say!("{node} replays entry {last} from its WAL."),
                (count, Some(kept)) if kept <= last => {
                    say!("{node} replays {count} entries from its WAL. Entry {kept} is among them.")
                }
                (count, Some(gone)) => say!(
                    "{node} replays {count} entries from its WAL. Entry {gone} is not among them."
                ),
                (count, None) => {
                    say!("{node} replays {count} entries from its WAL, up to entry {last}.")
                }
            };
        let offset = 1;
        stage(sentence).calling(
            "MemoryStorage.Append",
            format!("entries {first}..{last}"),
            say!("offset {offset} equals the length: append"),
        )
    }

    fn rebuild(&self, node: Node) -> StageView {
        let Found { consistent_index, revision, .. } = self;
        let sentence = match self.resumed {
            Some(revision) => say!(
                "{node} rebuilds its key index from the database, and resumes the compaction at revision {revision}."
            ),
            None => say!("{node} rebuilds its key index from the rows in its database."),
        };
        let branch = say!("revision {revision}, consistent index {consistent_index}");
        StageView::inside(node, text!("stage" => "Rebuild index"), sentence).calling(
            "store.restore",
            "",
            branch,
        )
    }

    fn apply(&self, node: Node) -> StageView {
        let Found { consistent_index: saved, commit, last_index: last, .. } = *self;
        let sentence = if last < saved {
            say!(
                "The database has entries up to {saved}, but the WAL only up to {last}. {node} does not notice."
            )
        } else if commit > saved {
            say!(
                "The database has entries up to {saved}. {node} applies the committed entries after that, up to {commit}."
            )
        } else if commit < saved && last == saved {
            say!(
                "The database has entries up to {saved}. \
                 The WAL's commit index is only {commit}: its last update was not synced."
            )
        } else if last > saved {
            say!(
                "The database has entries up to {saved}. {node} waits for a leader to confirm that entry {last} is committed."
            )
        } else {
            say!(
                "The database already has entries up to {saved}, so {node} does not change any key."
            )
        };
        let stage = StageView::inside(node, text!("stage" => "Apply"), sentence);
        if commit <= self.snapshot.0 {
            return stage;
        }
        let entries = format!("entries {}..{commit}", self.snapshot.0 + 1);
        stage.calling(
            "EtcdServer.apply",
            entries,
            say!("up to consistent index {saved}: do not change the keys again"),
        )
    }
}
