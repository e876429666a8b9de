//! The stages of the work on a server's files: a snapshot with its purge, both compactions and a defragmentation.

use ::etcd::mvcc::{Backend as _, DiskBackend, Store};
use ::etcd::server::{Decision, View};
use ::etcd::snap::SnapName;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::etcd::{Command, Maintenance};
use sim::machine::Compactions;
use sim::view::{Claim, Picture, Place, Saved, StageName, StageView};
use sim::world::World;

use super::commit::Commit;
use super::{decisions, segments, view};
use crate::stages::durability::Outlook;
use crate::stages::narrator::{Work, reports};
use crate::viewer::etcd::pages::next_file;
use crate::viewer::etcd::pages::tree::live;
use crate::viewer::etcd::revisions::meta_number;

/// The pages of a new bbolt file.
const EMPTY_PAGES: u64 = 4;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands end with their reply")]
pub(super) fn of(command: &Command, view: View<'_>) -> Option<Box<dyn Work>> {
    let (store, log) = (view.store()?, view.log());
    let is_unsaved = store.backend().pending() > 0 || store.backend().busy().is_some();
    let is_due = log.being_saved == Some(log.applied) || log.next_snapshot <= log.applied;
    Some(Box::new(match command {
        Command::Put(_) | Command::Delete(_) | Command::Txn(_) if is_due => Awaited::SnapshotDue,
        Command::Put(_) | Command::Delete(_) | Command::Txn(_) if is_unsaved => {
            return Some(Box::new(Commit::of(log.applied)));
        }
        Command::Compact { revision, .. } if store.compact_revision() == *revision => {
            Awaited::Scheduled(Cut::of(store, *revision))
        }
        Command::Maintenance(Maintenance::SnapshotAt { index }) => Awaited::SnapshotPlanned(*index),
        Command::Maintenance(Maintenance::SnapshotTake) => Awaited::SnapshotDatabase,
        Command::Maintenance(Maintenance::LogCompact { index }) if *index > log.sentinel.index => {
            Awaited::LogCompacted { to: *index }
        }
        Command::Maintenance(Maintenance::Defrag) => Awaited::Copy,
        Command::Maintenance(Maintenance::AlarmDisarm) => Awaited::Disarmed,
        _ => return None,
    }))
}

/// What the server does next.
#[derive(Clone)]
enum Awaited {
    SnapshotPlanned(u64),
    SnapshotDue,
    SnapshotDatabase,
    SnapshotFile,
    SnapshotRecord {
        index: u64,
        sentinel: u64,
    },
    /// The log compaction that has followed the snapshot at `index`, with the sentinel before it.
    EntriesKept {
        index: u64,
        sentinel: u64,
    },
    /// The reason why an old segment is still there.
    Retention,
    Purge,
    LogCompacted {
        to: u64,
    },
    Scheduled(Cut),
    IndexCompacted(Cut),
    RowsDeleted(Cut),
    Copy,
    /// The first rows in the copy of a database of this size.
    Copied(Size),
    /// The end of the defragmentation of a database of this size.
    Replaced(Size),
    Disarmed,
    Nothing,
}

impl Work for Awaited {
    fn next_stage(&mut self, world: &World, node: Node) -> Option<StageView> {
        let decided =
            decisions(world, node).find_map(|decision| self.after_decision(decision, world, node));
        let (next, stage) = decided.or_else(|| self.after_progress(world, node))?;
        *self = next;
        Some(stage)
    }

    fn is_done(&self) -> bool {
        matches!(self, Awaited::Nothing)
    }
}

impl Awaited {
    /// Returns the next step and this step's stage, if the server reports this step.
    fn after_decision(
        &self,
        decision: Decision,
        world: &World,
        node: Node,
    ) -> Option<(Awaited, StageView)> {
        let view = view(world.machine(node).server()?);
        Some(match (self, decision) {
            (Awaited::SnapshotDatabase, Decision::SnapshotFileBegun(name)) => {
                (Awaited::SnapshotFile, database_saved(world, node, name))
            }
            (Awaited::SnapshotFile, Decision::SnapshotFileSaved(name)) => {
                let next = Awaited::SnapshotRecord {
                    index: name.index,
                    sentinel: view.log().sentinel.index,
                };
                (next, snapshot_written(node, name))
            }
            (Awaited::Copy, Decision::DefragmentationBegun) => {
                (Awaited::Copied(Size::of(world, node)?), copy_created(node))
            }
            (Awaited::Copied(before) | Awaited::Replaced(before), Decision::Defragmented) => {
                (Awaited::Nothing, replaced(node, *before, Size::of(world, node)?))
            }
            _ => return None,
        })
    }

    /// Does the same for a step that moves one of the server's positions.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "every state waits until its condition holds"
    )]
    fn after_progress(&self, world: &World, node: Node) -> Option<(Awaited, StageView)> {
        let server = world.machine(node).server()?;
        let Compactions { scheduled, walked, finished } = server.compactions();
        let log = view(server).log();
        Some(match self.clone() {
            Awaited::SnapshotPlanned(index) if log.next_snapshot == index => {
                (Awaited::Nothing, snapshot_planned(node, index))
            }
            Awaited::SnapshotDue => {
                (Awaited::SnapshotDatabase, snapshot_due(node, log.being_saved?))
            }
            Awaited::SnapshotRecord { index, sentinel } if log.snapshot >= index => {
                (Awaited::EntriesKept { index, sentinel }, recorded(world, node, index))
            }
            Awaited::EntriesKept { index, sentinel } => {
                let next = segments::retention(world, node)
                    .map_or(Awaited::Nothing, |_| Awaited::Retention);
                (next, entries_kept(node, view(server), index, sentinel))
            }
            Awaited::Disarmed if view(server).status_reply()?.alarms.is_empty() => {
                let sentence = say!(
                    "{node} has no alarm now. A write raises it again if a database is still over its quota."
                );
                (Awaited::Nothing, StageView::inside(node, StageName::Disarmed, sentence))
            }
            Awaited::Retention => {
                let (is_due, stage) = segments::retention(world, node)?;
                (if is_due { Awaited::Purge } else { Awaited::Nothing }, stage)
            }
            Awaited::Purge => {
                let mut purged = reports(world, node)
                    .filter_map(|event| segments::purged(event.etcd(), world, node));
                (Awaited::Nothing, purged.find(|(is_segment, _)| *is_segment)?.1)
            }
            Awaited::Copied(before) => {
                let (name, _) =
                    next_file(world.disk(node)).filter(|(_, file)| file.pages > EMPTY_PAGES)?;
                (Awaited::Replaced(before), copied(node, &name))
            }
            Awaited::LogCompacted { to } if log.sentinel.index == to => {
                (Awaited::Nothing, log_compacted(node, to))
            }
            Awaited::Scheduled(cut) if scheduled >= cut.revision => {
                (Awaited::IndexCompacted(cut.clone()), cut.scheduled(world, node))
            }
            Awaited::IndexCompacted(cut) if walked >= cut.revision => {
                (Awaited::RowsDeleted(cut.clone()), cut.index_compacted(node))
            }
            Awaited::RowsDeleted(cut) if finished >= cut.revision => {
                (Awaited::Nothing, cut.rows_deleted(node))
            }
            _ => return None,
        })
    }
}

fn snapshot_planned(node: Node, index: u64) -> StageView {
    let sentence = say!(
        "{node} will take its next snapshot at entry {index}. In real etcd, the flag --snapshot-count decides this."
    );
    StageView::inside(node, StageName::Scheduled, sentence).at(&[Place::Snapshots])
}

fn snapshot_due(node: Node, index: u64) -> StageView {
    let sentence = say!("{node} has applied entry {index}, so its next snapshot is due.");
    StageView::inside(node, StageName::SnapshotDue, sentence)
        .at(&[Place::Log, Place::Snapshots])
        .calling(
            "EtcdServer.triggerSnapshot",
            format!("applied {index}"),
            say!("enough entries since the last snapshot: take one"),
        )
}

fn database_saved(world: &World, node: Node, SnapName { index, term }: SnapName) -> StageView {
    let written =
        live(world.disk(node)).and_then(|file| meta_number(&file, "consistent_index")).unwrap_or(0);
    let saved = Saved::Database(written.min(index));
    let outlook = Outlook::of(world, node, saved);
    let sentence = match outlook {
        Outlook::Kept => say!(
            "{node} saves its database first, because the snapshot file has the members but no keys."
        ),
        Outlook::AtRisk => {
            say!("{node} commits its database first, but might not recover it after a power cut.")
        }
        Outlook::LogDamaged => {
            say!("{node} commits its database first. But its WAL is damaged, so it cannot restart.")
        }
    };
    let branch = say!("newer than the last snapshot: it gets index {index} and term {term}");
    StageView::inside(node, StageName::DatabaseSaved, sentence)
        .at(&[Place::Database])
        .claiming(outlook.claims(node, saved))
        .calling("MemoryStorage.CreateSnapshot", index.to_string(), branch)
}

fn snapshot_written(node: Node, name: SnapName) -> StageView {
    let sentence = say!(
        "{node} has written the snapshot file. A restart ignores it until the WAL records it."
    );
    StageView::inside(node, StageName::SnapshotWritten, sentence).at(&[Place::Snapshots]).calling(
        "storage.SaveSnap",
        format!("index {}, term {}", name.index, name.term),
        say!("the file first, then its record"),
    )
}

fn recorded(world: &World, node: Node, index: u64) -> StageView {
    let saved = Saved::Snapshot(index);
    let outlook = Outlook::of(world, node, saved);
    let sentence = match outlook {
        Outlook::Kept => say!(
            "{node} records the snapshot in its WAL. A restart now replays only the entries after {index}."
        ),
        Outlook::AtRisk => say!(
            "{node} records the snapshot in its WAL, but might not recover from it after a power cut."
        ),
        Outlook::LogDamaged => {
            say!("{node} records the snapshot. But its WAL is damaged, so it cannot restart.")
        }
    };
    StageView::inside(node, StageName::RecordedInTheWal, sentence)
        .at(&[Place::Snapshots, Place::Wal])
        .calling("WAL.SaveSnapshot", format!("index {index}"), say!("always asks for an fsync"))
        .claiming(outlook.claims(node, saved))
}

/// Says where the sentinel is after the snapshot at `index`. It was at `before`.
fn entries_kept(node: Node, view: View<'_>, index: u64, before: u64) -> StageView {
    let (sentinel, kept) = (view.log().sentinel.index, view.config().catch_up_entries);
    if sentinel >= index {
        return log_compacted(node, sentinel);
    }
    let stage =
        |sentence| StageView::inside(node, StageName::EntriesKept, sentence).at(&[Place::Log]);
    let target = index.saturating_sub(kept).max(1);
    if sentinel < target {
        return stage(say!(
            "The sentinel stays at {sentinel}: {node} does not compact its log soon after it sends a follower a snapshot."
        ));
    }
    let sentence = if sentinel > before {
        say!(
            "The sentinel moves to {sentinel}, not to {index}: {node} keeps up to {kept} earlier entries in memory for slow followers."
        )
    } else {
        say!(
            "The sentinel stays at {sentinel}: {node} keeps up to {kept} entries before the snapshot in memory for slow followers."
        )
    };
    stage(sentence).calling(
        "MemoryStorage.Compact",
        target.to_string(),
        say!("{index} minus {kept}, but at least 1; a real server keeps 5,000"),
    )
}

fn log_compacted(node: Node, to: u64) -> StageView {
    let sentence = say!(
        "{node} drops the entries up to {to} from memory. A follower that needs them would get a snapshot."
    );
    StageView::inside(node, StageName::LogCompacted, sentence)
        .at(&[Place::Log])
        .calling("MemoryStorage.Compact", to.to_string(), say!("entry {to} becomes the sentinel"))
        .claiming([Claim::Dropped(node, to)])
}

/// What a key compaction removes.
#[derive(Clone)]
struct Cut {
    revision: i64,
    /// The number of revisions that it drops.
    dropped: usize,
    /// What it does to the key that loses the most.
    branch: Phrase,
}

impl Cut {
    /// Compacts a copy of each key's history.
    fn of(store: &Store<DiskBackend>, revision: i64) -> Cut {
        let (mut cut, mut most) =
            (Cut { revision, dropped: 0, branch: say!("no key has an older revision") }, 0);
        for (key, history) in store.index().iter() {
            let mut after = history.clone();
            after.compact(revision, store.rules(), &mut Vec::new());
            let left = after.revisions();
            let dropped = history.revisions().len() - left.len();
            cut.dropped += dropped;
            if dropped > most {
                let key = files::report::excerpt(key);
                most = dropped;
                cut.branch = match left.first() {
                    Some(oldest) => say!(
                        "{key} keeps revision {}, and drops the {dropped} before it",
                        oldest.main
                    ),
                    None => say!("{key} ends in a tombstone, so it leaves the index"),
                };
            }
        }
        cut
    }

    fn scheduled(&self, world: &World, node: Node) -> StageView {
        let revision = self.revision;
        let saved = Saved::Compaction(revision);
        let outlook = Outlook::of(world, node, saved);
        let sentence = match outlook {
            Outlook::Kept => say!(
                "Reads before revision {revision} now fail. {node} has saved that number, so a restart resumes the compaction."
            ),
            Outlook::AtRisk => say!(
                "Reads before revision {revision} now fail. {node} might not recover that number after a power cut."
            ),
            Outlook::LogDamaged => say!(
                "Reads before revision {revision} now fail. {node} cannot restart, because its WAL is damaged."
            ),
        };
        StageView::inside(node, StageName::Scheduled, sentence)
            .at(&[Place::State, Place::Database])
            .claiming(outlook.claims(node, saved))
            .calling(
                "store.updateCompactRev",
                revision.to_string(),
                say!("above the last compaction: save scheduledCompactRev"),
            )
            .showing(Picture::BeforeApply)
    }

    fn index_compacted(&self, node: Node) -> StageView {
        let sentence = match self.dropped {
            0 => say!(
                "{node} finds no old revision in its key index. Overwrite a key, and compact up to that write."
            ),
            1 => say!(
                "{node} drops 1 old revision from its key index. The database file still has its row."
            ),
            dropped => say!(
                "{node} drops {dropped} old revisions from its key index. The database file still has their rows."
            ),
        };
        StageView::inside(node, StageName::IndexCompacted, sentence).at(&[Place::State]).calling(
            "keyIndex.compact",
            self.revision.to_string(),
            self.branch.clone(),
        )
    }

    fn rows_deleted(&self, node: Node) -> StageView {
        let sentence = if self.dropped == 0 {
            say!("{node} has no row to delete. Overwrite a key, and compact up to that write.")
        } else {
            say!(
                "{node} has deleted the old rows. That frees space inside the file; only a defragmentation removes free pages."
            )
        };
        StageView::inside(node, StageName::RowsDeleted, sentence).at(&[Place::Database]).calling(
            "store.scheduleCompaction",
            self.revision.to_string(),
            say!("the last batch: save finishedCompactRev"),
        )
    }
}

pub(super) fn first_batch(node: Node, revision: i64, deleted: u64) -> StageView {
    let sentence = say!(
        "{node} deletes the old rows in batches, and lets writes through in between. It has finished the first."
    );
    StageView::inside(node, StageName::FirstBatch, sentence).at(&[Place::Database]).calling(
        "store.scheduleCompaction",
        revision.to_string(),
        say!("a full batch, {deleted} deleted: commit, and pause"),
    )
}

fn copy_created(node: Node) -> StageView {
    let sentence = say!(
        "{node} creates a second, empty database file. It applies nothing until the defragmentation ends."
    );
    StageView::inside(node, StageName::NewFile, sentence).at(&[Place::Database])
}

fn copied(node: Node, name: &str) -> StageView {
    let sentence =
        say!("{node} copies its rows into {name}, and packs them. The old file is unchanged.");
    StageView::inside(node, StageName::Copied, sentence).at(&[Place::Database]).calling(
        "backend.defrag",
        "",
        say!("lock the backend, and copy each bucket"),
    )
}

/// A database at an event.
#[derive(Clone, Copy)]
struct Size {
    event: u64,
    /// The pages up to the high-water mark, free or not.
    pages: u64,
    /// The file's length, with the space that bbolt has reserved after those pages.
    file_bytes: u64,
}

impl Size {
    fn of(world: &World, node: Node) -> Option<Size> {
        let (backend, disk) =
            (view(world.machine(node).server()?).store()?.backend(), world.disk(node));
        // The server's own state can already include its next commit.
        let file = disk.open(backend.path()).ok()?;
        let pages = live(disk)?.meta().high_water;
        Some(Size { event: world.event(), pages, file_bytes: disk.len(file) })
    }
}

fn replaced(node: Node, before: Size, after: Size) -> StageView {
    let (has_fewer_pages, is_shorter) =
        (after.pages < before.pages, after.file_bytes < before.file_bytes);
    let (old, new) = (before.pages, after.pages);
    let sentence = match (has_fewer_pages, is_shorter) {
        (true, true) => say!(
            "{node} replaces its database with the copy, which has {new} pages instead of {old}. The file is shorter."
        ),
        (true, false) => say!(
            "The copy has {new} pages instead of {old}. The file is no shorter, because bbolt reserves space ahead."
        ),
        (false, _) => say!(
            "The copy has no fewer pages. A defragmentation packs all rows; only a key compaction deletes old ones."
        ),
    };
    StageView::inside(node, StageName::FileReplaced, sentence)
        .at(&[Place::Database])
        .calling(
            "backend.defrag",
            "",
            say!(
                "rename the copy: the file had {} bytes, and has {}",
                before.file_bytes,
                after.file_bytes
            ),
        )
        .claiming([Claim::Shrunk { node, since: before.event, has_fewer_pages, is_shorter }])
}
