//! The stages of the work on a server's files: a batch commit, a snapshot, both compactions and a defragmentation.

use ::etcd::mvcc::backend::Busy;
use ::etcd::mvcc::{Backend as _, DiskBackend, Store};
use ::etcd::server::View;
use ::etcd::snap::SnapName;
use phrase::{Phrase, say, text};
use sim::base::Node;
use sim::engine::etcd::{Command, Maintenance, SNAP_DIR};
use sim::machine::{Compactions, Machine};
use sim::view::{Picture, StageView};

use super::view;
use crate::stages::narrator::Work;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands end with their reply")]
pub(super) fn of(command: &Command, view: View<'_>) -> Option<Box<dyn Work>> {
    let (store, log) = (view.store()?, view.log());
    let is_unsaved = store.backend().pending() > 0 || store.backend().busy().is_some();
    let is_due = log.being_saved == Some(log.applied) || log.next_snapshot <= log.applied;
    Some(Box::new(match command {
        Command::Put(_) | Command::Delete(_) | Command::Txn(_) if is_due => Awaited::SnapshotDue,
        Command::Put(_) | Command::Delete(_) | Command::Txn(_) if is_unsaved => Awaited::Commit,
        Command::Compact { revision, .. } if store.compact_revision() == *revision => {
            Awaited::Scheduled(Cut::of(store, *revision))
        }
        Command::Maintenance(Maintenance::SnapshotAt { index }) => Awaited::SnapshotPlanned(*index),
        Command::Maintenance(Maintenance::SnapshotTake) => Awaited::SnapshotDatabase,
        Command::Maintenance(Maintenance::LogCompact { index }) if *index > log.sentinel.index => {
            Awaited::LogCompacted { to: *index }
        }
        Command::Maintenance(Maintenance::Defrag) => Awaited::Copy,
        _ => return None,
    }))
}

/// What the server does next.
#[derive(Clone)]
enum Awaited {
    Commit,
    /// The end of a commit with this consistent index.
    Committed(u64),
    SnapshotPlanned(u64),
    SnapshotDue,
    SnapshotDatabase,
    SnapshotFile(SnapName),
    SnapshotRecord {
        index: u64,
        sentinel: u64,
    },
    LogCompacted {
        to: u64,
    },
    Scheduled(Cut),
    IndexCompacted(Cut),
    RowsDeleted(Cut),
    Copy,
    /// The end of the defragmentation of a file of this size.
    Replaced(u64),
    Nothing,
}

impl Work for Awaited {
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "every state waits until its condition holds"
    )]
    fn next_stage(&mut self, machine: &Machine) -> Option<StageView> {
        let (node, server) = (machine.node(), machine.server()?);
        let (view, Compactions { scheduled, walked, finished }) =
            (view(server), server.compactions());
        let (store, log) = (view.store()?, view.log());
        let busy = store.backend().busy();
        let (next, stage) = match self.clone() {
            Awaited::Commit if busy == Some(Busy::Commit) => {
                (Awaited::Committed(store.consistent_index()), None)
            }
            Awaited::Committed(index) if busy.is_none() => {
                (Awaited::Nothing, Some(in_database(node, index)))
            }
            Awaited::SnapshotPlanned(index) if log.next_snapshot == index => {
                (Awaited::Nothing, Some(snapshot_planned(node, index)))
            }
            Awaited::SnapshotDue => {
                (Awaited::SnapshotDatabase, Some(snapshot_due(node, log.being_saved?)))
            }
            Awaited::SnapshotDatabase if busy.is_none() => {
                let index = log.being_saved?;
                let name = SnapName { index, term: view.term_at(index)? };
                (Awaited::SnapshotFile(name), Some(database_saved(node, name)))
            }
            Awaited::SnapshotFile(name) if is_synced(machine, name) => {
                let next =
                    Awaited::SnapshotRecord { index: name.index, sentinel: log.sentinel.index };
                (next, Some(snapshot_written(node, name)))
            }
            Awaited::SnapshotRecord { index, sentinel } if log.snapshot >= index => {
                (Awaited::Nothing, Some(recorded(node, index, sentinel, log.sentinel.index)))
            }
            Awaited::LogCompacted { to } if log.sentinel.index == to => {
                (Awaited::Nothing, Some(log_compacted(node, to)))
            }
            Awaited::Scheduled(cut) if scheduled >= cut.revision => {
                (Awaited::IndexCompacted(cut.clone()), Some(cut.scheduled(node)))
            }
            Awaited::IndexCompacted(cut) if walked >= cut.revision => {
                (Awaited::RowsDeleted(cut.clone()), Some(cut.index_compacted(node)))
            }
            Awaited::RowsDeleted(cut) if finished >= cut.revision => {
                (Awaited::Nothing, Some(cut.rows_deleted(node)))
            }
            Awaited::Copy if busy == Some(Busy::Defragmentation) => {
                (Awaited::Replaced(store.size_bytes()), Some(copied(node)))
            }
            Awaited::Replaced(before) if busy != Some(Busy::Defragmentation) => {
                (Awaited::Nothing, Some(replaced(node, before, store.size_bytes())))
            }
            _ => return None,
        };
        *self = next;
        stage
    }

    fn is_done(&self) -> bool {
        matches!(self, Awaited::Nothing)
    }
}

fn in_database(node: Node, index: u64) -> StageView {
    let sentence =
        say!("{node} saves its batch in the database. A restart does not apply this write again.");
    let branch = say!("the rows and consistent index {index} are one transaction");
    StageView::inside(node, text!("stage" => "In the database"), sentence).calling(
        "batchTx.commit",
        "",
        branch,
    )
}

fn snapshot_planned(node: Node, index: u64) -> StageView {
    let sentence = say!(
        "{node} will take its next snapshot at entry {index}. In real etcd, the flag --snapshot-count decides this."
    );
    StageView::inside(node, text!("stage" => "Scheduled"), sentence)
}

fn snapshot_due(node: Node, index: u64) -> StageView {
    let sentence = say!("{node} has applied entry {index}, so its next snapshot is due.");
    StageView::inside(node, text!("stage" => "Snapshot due"), sentence).calling(
        "EtcdServer.triggerSnapshot",
        format!("applied {index}"),
        say!("enough entries since the last snapshot: take one"),
    )
}

fn database_saved(node: Node, SnapName { index, term }: SnapName) -> StageView {
    let sentence = say!(
        "{node} saves its database first, because the snapshot file has the members but no keys."
    );
    let branch = say!("newer than the last snapshot: it gets index {index} and term {term}");
    StageView::inside(node, text!("stage" => "Database saved"), sentence).calling(
        "MemoryStorage.CreateSnapshot",
        index.to_string(),
        branch,
    )
}

fn is_synced(Machine { disk, .. }: &Machine, name: SnapName) -> bool {
    disk.open(&format!("{SNAP_DIR}/{name}"))
        .is_ok_and(|file| disk.is_durable(file, 0..disk.data_end(file)))
}

fn snapshot_written(node: Node, name: SnapName) -> StageView {
    let sentence = say!(
        "{node} has written the snapshot file. A restart ignores it until the WAL records it."
    );
    StageView::inside(node, text!("stage" => "Snapshot written"), sentence).calling(
        "storage.SaveSnap",
        format!("index {}, term {}", name.index, name.term),
        say!("the file first, then its record"),
    )
}

/// `before` and `sentinel` are the log's sentinels before and after the snapshot.
fn recorded(node: Node, index: u64, before: u64, sentinel: u64) -> StageView {
    let kept = index.saturating_sub(sentinel);
    let sentence = if sentinel > before.max(1) {
        say!(
            "{node} records the snapshot at entry {index}. Its automatic log compaction leaves {kept} earlier entries for slow followers."
        )
    } else {
        say!(
            "{node} records the snapshot in its WAL. A restart now replays only the entries after {index}."
        )
    };
    StageView::inside(node, text!("stage" => "Recorded in the WAL"), sentence).calling(
        "WAL.SaveSnapshot",
        format!("index {index}"),
        say!("always syncs"),
    )
}

fn log_compacted(node: Node, to: u64) -> StageView {
    let sentence = say!(
        "{node} drops the entries up to {to} from memory. A follower that needs them would get a snapshot."
    );
    StageView::inside(node, text!("stage" => "Log compacted"), sentence).calling(
        "MemoryStorage.Compact",
        to.to_string(),
        say!("entry {to} becomes the sentinel"),
    )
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

    fn scheduled(&self, node: Node) -> StageView {
        let revision = self.revision;
        let sentence = say!(
            "Reads before revision {revision} now fail. {node} has saved that number, so a restart resumes the compaction."
        );
        StageView::inside(node, text!("stage" => "Scheduled"), sentence)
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
                "{node} finds no old revision in its key index. Write a key twice, and compact again."
            ),
            1 => say!(
                "{node} drops 1 old revision from its key index. The database file still has its row."
            ),
            dropped => say!(
                "{node} drops {dropped} old revisions from its key index. The database file still has their rows."
            ),
        };
        StageView::inside(node, text!("stage" => "Index compacted"), sentence).calling(
            "keyIndex.compact",
            self.revision.to_string(),
            self.branch.clone(),
        )
    }

    fn rows_deleted(&self, node: Node) -> StageView {
        let sentence = if self.dropped == 0 {
            say!("{node} has no row to delete. Write a key twice, and compact again.")
        } else {
            say!(
                "{node} has deleted the old rows. That frees space inside the file; only a defragmentation shortens it."
            )
        };
        StageView::inside(node, text!("stage" => "Rows deleted"), sentence).calling(
            "store.scheduleCompaction",
            self.revision.to_string(),
            say!("the last batch: save finishedCompactRev"),
        )
    }
}

pub(super) fn first_batch(node: Node, revision: i64, deleted: u64) -> StageView {
    let sentence = say!(
        "{node} deletes the old rows in batches, and lets writes through in between. The first batch is saved."
    );
    StageView::inside(node, text!("stage" => "First batch"), sentence).calling(
        "store.scheduleCompaction",
        revision.to_string(),
        say!("a full batch, {deleted} deleted: commit, and pause"),
    )
}

fn copied(node: Node) -> StageView {
    let sentence = say!(
        "{node} copies its rows into a new file, and applies nothing meanwhile. The old file is unchanged."
    );
    StageView::inside(node, text!("stage" => "Copied"), sentence).calling(
        "backend.defrag",
        "",
        say!("lock the backend, and copy each bucket"),
    )
}

fn replaced(node: Node, before: u64, after: u64) -> StageView {
    let sentence = if after < before {
        say!(
            "{node} replaces its database with the copy. The file is shorter, because the free pages were not copied."
        )
    } else {
        say!(
            "The database on {node} is no shorter. A defragmentation only removes free pages, which a key compaction leaves."
        )
    };
    StageView::inside(node, text!("stage" => "File replaced"), sentence).calling(
        "backend.defrag",
        "",
        say!("{before} bytes before, {after} bytes after"),
    )
}
