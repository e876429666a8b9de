//! Says during a startup what has become of the work that the last process did not finish.
//!
//! The startup code reports the files that it deletes or uses. The files that it passes over are read from its disk,
//! and those that are gone from the disk before the power cut.

use ::etcd::proto::walpb;
use ::etcd::snap::{DatabaseName, SnapName};
use ::etcd::wal::{Decoder, RecordKind, Segment, SegmentName};
use disk::Disk;
use phrase::{Phrase, say};
use prost::Message as _;
use sim::engine::etcd::sizes::{durable, file_id};
use sim::engine::etcd::{LOG_DIR, SNAP_DIR};
use sim::view::{Claim, Place, Saved, StageName, StageView, short_name};

use super::commit;
use super::startup::Found;
use crate::stages::narrator::{Startup, file_names};
use crate::viewer::etcd::pages::tree::live;

/// The start of the name of a defragmentation's copy.
const COPY: &str = "db.tmp";
/// The start of the name of a leader's database while it arrives.
const TRANSFER: &str = "tmp";

/// Describes a defragmentation that has not replaced the database.
pub(super) fn defragmentation(startup: &Startup<'_>, found: &Found) -> Option<StageView> {
    let (node, is_copy) = (startup.node, |name: &String| name.starts_with(COPY));
    let stage =
        |sentence| StageView::inside(node, StageName::CopyLost, sentence).at(&[Place::Database]);
    let stage = if let Some(name) = found.orphans.iter().find(|name| is_copy(name)) {
        let sentence = say!("{node} deletes {name}, the copy of an interrupted defragmentation.");
        StageView::inside(node, StageName::CleanUp, sentence).at(&[Place::Database]).calling(
            "Snapshotter.cleanupSnapdir",
            "",
            say!("a temporary file: delete it"),
        )
    } else if let Some(name) = startup.lost_files(SNAP_DIR).into_iter().find(is_copy) {
        stage(say!("The power cut has lost {name}, the copy of an interrupted defragmentation."))
            .claiming([Claim::HasFile(node, name, false)])
    } else if is_rename_undone(startup) && !found.is_database_replaced {
        stage(say!("The power cut has lost the new database file, whose rename was not durable."))
    } else {
        return None;
    };
    let Some(transaction) = whole_database(startup, found) else { return Some(stage) };
    let sentence = Phrase::sentences([stage.sentence.clone(), say!("The old file is whole.")]);
    Some(StageView { sentence, ..stage }.claiming([Claim::DatabaseAt(node, transaction)]))
}

fn is_rename_undone(Startup { started, cut, .. }: &Startup<'_>) -> bool {
    let old = file_id(&started.disk);
    cut.is_some_and(|cut| {
        old.is_some() && file_id(&cut.after) == old && file_id(&cut.before) != old
    })
}

/// Returns the transaction of the database that the server goes on with, if it is durable and undamaged.
fn whole_database(Startup { started, .. }: &Startup<'_>, found: &Found) -> Option<u64> {
    let file = durable(&started.disk).filter(|_| !found.is_database_replaced)?;
    // A flipped bit in a row passes every check of the file.
    let is_whole = started.disk.is_reliable()
        && live(&started.disk)?.meta() == file.meta()
        && file.check().problems.is_empty();
    is_whole.then(|| file.meta().transaction)
}

/// Describes a database commit that has not reached its meta page.
pub(super) fn database_commit(startup: &Startup<'_>, found: &Found) -> Option<StageView> {
    let (node, cut) = (startup.node, startup.cut?);
    let transaction = commit::before_lost_commit(cut)?;
    let sentence = say!(
        "The power cut has interrupted a database commit. {node} opens the old tree, which is whole."
    );
    let stage = StageView::inside(node, StageName::CommitLost, sentence).at(&[Place::Database]);
    (whole_database(startup, found) == Some(transaction))
        .then(|| stage.claiming([Claim::DatabaseAt(node, transaction)]))
}

/// Describes a database from the leader that had not replaced the server's own.
pub(super) fn transfer(startup: &Startup<'_>, found: &Found) -> Option<StageView> {
    let (node, (snapshot, _)) = (startup.node, found.snapshot);
    let stage = |sentence| {
        StageView::inside(node, StageName::TransferDiscarded, sentence).at(&[Place::Database])
    };
    if found.is_database_replaced {
        return Some(installed(startup, snapshot));
    }
    if let Some(name) = found.orphans.iter().find(|name| name.starts_with(TRANSFER)) {
        let sentence = say!(
            "{node} deletes {name}, a database from the leader that it had not finished saving."
        );
        // `cleanupSnapdir` deletes only the copies of a defragmentation.
        let version = startup.started.server.etcd().server().view().config().version;
        let branch = if (version.major, version.minor) < (3, 6) {
            say!("a temporary file: delete it")
        } else {
            say!("a temporary file: bootstrapSnapshot deletes it")
        };
        return Some(stage(sentence).calling("NewServer", "", branch));
    }
    let is_newer = |name: &String| DatabaseName::parse(name).is_some_and(|it| it.index > snapshot);
    if let Some(file) = file_names(&startup.started.disk, SNAP_DIR).into_iter().rfind(is_newer) {
        let sentence = say!(
            "{node} ignores {}, a database from the leader, because it had not finished saving that snapshot.",
            short_name(&file)
        );
        return Some(stage(sentence).claiming([Claim::HasFile(node, file, true)]));
    }
    let mut lost = startup.lost_files(SNAP_DIR).into_iter();
    let file = lost.find(|name| name.starts_with(TRANSFER) || is_newer(name))?;
    let sentence = say!(
        "The power cut has lost {}, a database from the leader. {node} keeps its own database.",
        short_name(&file)
    );
    Some(stage(sentence).claiming([Claim::HasFile(node, file, false)]))
}

fn installed(Startup { node, .. }: &Startup<'_>, index: u64) -> StageView {
    let name = short_name(&DatabaseName { index }.to_string());
    let sentence = say!(
        "{node} finishes installing the leader's snapshot: it replaces its older database with {name}."
    );
    StageView::inside(*node, StageName::DatabaseReplaced, sentence).at(&[Place::Database]).calling(
        "recoverSnapshotBackend",
        "",
        say!("the consistent index is below {index}: rename the received file"),
    )
}

/// Describes a snapshot file that is newer than the one that the server loads.
pub(super) fn ignored_snapshot(startup: &Startup<'_>, found: &Found) -> Option<StageView> {
    let (node, disk) = (startup.node, &startup.started.disk);
    let mut files = file_names(disk, SNAP_DIR).into_iter().rev();
    let (file, name) = files.find_map(|file| {
        let name = newer_snapshot(&file, found)?;
        (!found.broken.iter().any(|path| path.ends_with(&file))).then_some((file, name))
    })?;
    let (short, commit) = (short_name(&file), found.commit);
    let sentence = if is_recorded(disk, name) {
        say!(
            "{node} ignores {short}. The WAL records this snapshot, but its commit index is only {commit}."
        )
    } else {
        say!("{node} finds {short}. It ignores this file, because the WAL does not record it.")
    };
    let stage = StageView::inside(node, StageName::SnapshotIgnored, sentence)
        .at(&[Place::Snapshots, Place::Wal])
        .calling("ValidSnapshotEntries", "", say!("no committed record at index {}", name.index))
        .claiming([
            Claim::HasFile(node, file, true),
            Claim::Keeps(node, Saved::Snapshot(name.index), false),
        ]);
    Some(stage)
}

/// Describes a snapshot file that was not durable yet.
pub(super) fn lost_snapshot(startup: &Startup<'_>, found: &Found) -> Option<StageView> {
    let mut lost = startup.lost_files(SNAP_DIR).into_iter();
    let (node, file) = (startup.node, lost.rfind(|file| newer_snapshot(file, found).is_some())?);
    let name = short_name(&file);
    let sentence = say!("The power cut has lost {name}, so {node} starts without that snapshot.");
    let stage = StageView::inside(node, StageName::SnapshotLost, sentence).at(&[Place::Snapshots]);
    Some(stage.claiming([Claim::HasFile(node, file, false)]))
}

fn newer_snapshot(file: &str, found: &Found) -> Option<SnapName> {
    SnapName::parse(file).filter(|name| name.index > found.snapshot.0)
}

/// Whether the WAL has a record of a snapshot. The server lists only the records up to its commit index.
fn is_recorded(disk: &Disk, SnapName { term, index }: SnapName) -> bool {
    let files = disk.list(LOG_DIR).unwrap_or_default().into_iter();
    let segments: Vec<Segment> = files
        .filter_map(|entry| {
            let name = SegmentName::parse(&entry.name)?;
            let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file)).ok()?;
            Some(Segment::new(name, &bytes.into(), entry.len))
        })
        .collect();
    let mut decoder = Decoder::new(&segments);
    std::iter::from_fn(|| decoder.next_record().ok()?)
        .filter(|record| record.kind == RecordKind::Snapshot)
        .filter_map(|record| walpb::Snapshot::decode(record.data?).ok())
        .any(|record| (record.term, record.index) == (term, index))
}

/// Describes a new segment that did not get its name.
pub(super) fn segment_cut(startup: &Startup<'_>) -> Option<StageView> {
    let (node, disk) = (startup.node, &startup.started.disk);
    let is_segment = |name: &String| SegmentName::parse(name).is_some();
    let newest = file_names(disk, LOG_DIR).into_iter().rfind(is_segment)?;
    let lost =
        startup.lost_files(LOG_DIR).into_iter().find(|name| is_segment(name) && *name > newest);
    let old = short_name(&newest);
    let name = StageName::SegmentNotStarted;
    let sentence = if let Some(new) = &lost {
        let new = short_name(new);
        say!("The power cut has lost the name of the new segment {new}. {node} continues in {old}.")
    } else {
        let spare = begun_spare(startup.cut.map_or(disk, |cut| &cut.before))?;
        say!(
            "{node} had begun its next segment in {spare}, but had not renamed it. It continues in {old}."
        )
    };
    let stage = StageView::inside(node, name, sentence)
        .at(&[Place::Wal])
        .claiming([Claim::HasFile(node, newest, true)]);
    Some(stage.claiming(lost.map(|file| Claim::HasFile(node, file, false))))
}

/// Returns the name of the preallocated file, if a cut has written its first records.
fn begun_spare(disk: &Disk) -> Option<String> {
    let mut files = disk.list(LOG_DIR).ok()?.into_iter();
    let is_spare = |name: &str| matches!(name, "0.tmp" | "1.tmp");
    Some(files.find(|entry| is_spare(&entry.name) && disk.data_end(entry.file) > 0)?.name)
}
