//! The stages of a startup, from the steps that the startup code reports.

use ::etcd::server::{BootStep, ServerEvent};
use phrase::{Phrase, say};
use sim::base::Node;
use sim::machine::{Replayed, Started};
use sim::view::{Picture, Place, Stage, StageName, StageView, short_name};

use super::interrupted;
use crate::stages::narrator::Startup;
use crate::viewer::etcd::pages::tree::live;

/// What a startup has found.
#[derive(Default)]
pub(super) struct Found {
    /// The snapshot's index and term, or zeros.
    pub(super) snapshot: (u64, u64),
    /// The offset at which a torn record was cut off.
    torn_at: Option<u64>,
    /// The temporary files that were deleted.
    pub(super) orphans: Vec<String>,
    /// The snapshot files that are unreadable, newest first.
    pub(super) broken: Vec<String>,
    /// Whether a database from the leader has replaced the server's own.
    pub(super) is_database_replaced: bool,
    last_index: u64,
    /// The size of the entries after the snapshot.
    replayed_bytes: u64,
    pub(super) commit: u64,
    consistent_index: u64,
    revision: i64,
    /// The revision of an unfinished key compaction.
    resumed: Option<i64>,
}

pub(super) fn stages(startup: &Startup<'_>) -> Vec<StageView> {
    let &Startup { node, started, written, .. } = startup;
    let Some(found) = Found::of(started) else { return Vec::new() };
    if found.last_index == 0 && found.consistent_index == 0 {
        return vec![StageView::inside(
            node,
            StageName::Start,
            say!("{node} starts without any data."),
        )];
    }
    let ignored = interrupted::ignored_snapshot(startup, &found);
    let load = found.load(node, ignored.is_some() || !found.broken.is_empty());
    // These stages show the disk as the server has found it.
    let first = [
        interrupted::defragmentation(startup, &found),
        interrupted::database_commit(startup, &found),
        damaged_meta(node, started),
        interrupted::lost_snapshot(startup, &found),
        found.broken.first().map(|file| broken(node, file)),
        ignored,
        Some(load),
        interrupted::transfer(startup, &found),
        interrupted::segment_cut(startup),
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

fn broken(node: Node, path: &str) -> StageView {
    let name = short_name(path.rsplit('/').next().unwrap_or(path));
    let sentence =
        say!("{node} cannot read {name}, so it does without it, and will add .broken to its name.");
    StageView::inside(node, StageName::SnapshotSkipped, sentence).at(&[Place::Snapshots])
}

fn damaged_meta(node: Node, started: &Started) -> Option<StageView> {
    let file = live(&started.disk)?;
    let ((page, _), transaction) = (file.meta_faults().next()?, file.meta().transaction);
    let sentence = say!(
        "Meta page {page} is invalid, so {node} opens its database at the other one: transaction {transaction}."
    );
    Some(StageView::inside(node, StageName::OtherMetaPage, sentence).at(&[Place::Database]))
}

fn torn(node: Node, offset: u64) -> StageView {
    let sentence = say!(
        "{node} cannot read the record at offset {offset}, and a part of it is missing. That is a torn write."
    );
    StageView::inside(node, StageName::TornRecord, sentence).at(&[Place::Wal]).calling(
        "Repair",
        "",
        say!("copy the segment to a .broken file, and cut it at {offset}"),
    )
}

impl Found {
    /// Returns `None` if the server exits.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other steps have no stage")]
    fn of(started: &Started) -> Option<Found> {
        let mut found = Found::default();
        for step in started.server.etcd().server().recovery(&started.disk) {
            match step {
                BootStep::Refused(_) => return None,
                BootStep::TornEndCut { offset, .. } => found.torn_at = Some(offset),
                BootStep::DatabaseReplaced => found.is_database_replaced = true,
                BootStep::Event(event) => found.note(event),
                _ => {}
            }
        }
        Some(found)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other events have no stage")]
    fn note(&mut self, event: ServerEvent) {
        match event {
            ServerEvent::OrphanRemoved { file } => self.orphans.push(file),
            ServerEvent::SnapshotBroken { file, .. } => self.broken.push(file),
            ServerEvent::SnapshotLoaded { index, term, .. } => self.snapshot = (index, term),
            ServerEvent::Booted { last_index, commit, replayed_bytes, .. } => {
                (self.last_index, self.commit) = (last_index, commit);
                self.replayed_bytes = replayed_bytes;
            }
            ServerEvent::StoreRestored { consistent_index, revision } => {
                (self.consistent_index, self.revision) = (consistent_index, revision);
            }
            ServerEvent::CompactionResumed { revision } => self.resumed = Some(revision),
            _ => {}
        }
    }

    /// `has_unusable` says that the picture shows a newer snapshot file than the one that is loaded.
    fn load(&self, node: Node, has_unusable: bool) -> StageView {
        let (index, term) = self.snapshot;
        let loads = match (index, has_unusable) {
            (0, false) => say!("It has no snapshot, so it needs its whole WAL."),
            (0, true) => say!("It has no usable snapshot, so it needs its whole WAL."),
            (_, false) => say!("It loads its snapshot, so its log begins after entry {index}."),
            (_, true) => say!("It loads an older snapshot, so its log begins after entry {index}."),
        };
        let sentence = Phrase::sentences([say!("{node} starts with empty memory."), loads]);
        let stage = StageView::inside(node, StageName::LoadSnapshot, sentence)
            .at(&[Place::Snapshots, Place::Log]);
        if index == 0 {
            let branch = say!("ErrNoSnapshot: the sentinel is entry 0");
            return stage.calling("Snapshotter.LoadNewestAvailable", "", branch);
        }
        stage.calling(
            "MemoryStorage.ApplySnapshot",
            format!("index {index}, term {term}"),
            say!("entry {index} becomes the sentinel"),
        )
    }

    fn replay(&self, node: Node, written: Option<u64>) -> StageView {
        let stage = |sentence| {
            StageView::inside(node, StageName::ReplayWal, sentence).at(&[Place::Wal, Place::Log])
        };
        let (first, last) = (self.snapshot.0 + 1, self.last_index);
        let replayed = Replayed::entries((last + 1).saturating_sub(first), self.replayed_bytes);
        if self.torn_at.is_some() {
            return stage(say!(
                "{node} cuts off the torn record, and replays {replayed}, up to entry {last}."
            ))
            .calling(
                "WAL.ReadAll",
                "",
                say!("ErrUnexpectedEOF: repair the file, and read it again"),
            );
        }
        if replayed.count == 0 {
            return stage(say!("{node} finds no entry after the snapshot in its WAL.")).calling(
                "WAL.ReadAll",
                "",
                say!("skip the entries up to {last}"),
            );
        }
        let sentence = match written.filter(|index| *index >= first && replayed.count > 1) {
            Some(kept) if kept <= last => {
                say!("{node} replays {replayed}, from its WAL. Entry {kept} is among them.")
            }
            Some(gone) => {
                say!("{node} replays {replayed}, from its WAL. Entry {gone} is not among them.")
            }
            None => say!("{node} replays {replayed}, from its WAL, up to entry {last}."),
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
        StageView::inside(node, StageName::RebuildIndex, sentence)
            .at(&[Place::Database, Place::State])
            .calling("store.restore", "", branch)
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
                "The database already has entries up to {saved}. \
                 The WAL's commit index, {commit}, lags harmlessly: its updates need no fsync."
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
        let stage =
            StageView::inside(node, StageName::Apply, sentence).at(&[Place::Log, Place::State]);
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
