//! Names the damage at which an etcd server's startup has failed. etcd's own message is often about a consequence.
//!
//! The startup is repeated on a copy of the disk, and its last step decides which file is to blame.

use ::etcd::server::{BootStep, Cause, ServerEvent};
use ::etcd::snap::{DatabaseName, SnapName};
use ::etcd::wal::WalError;
use disk::Disk;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::etcd::SNAP_DIR;
use sim::engine::etcd::sizes::file_id;
use sim::machine::Power;
use sim::view::{Claim, Place, StageName, StageView, short_name};
use sim::world::World;

use super::damage::flips;
use crate::stages::narrator::file_names;
use crate::viewer::etcd::flipped_rows;
use crate::viewer::etcd::pages::tree::live;
use crate::viewer::etcd::revisions::meta_number;

pub(super) fn stage(world: &World, node: Node) -> Option<StageView> {
    let machine = world.machine(node);
    let Power::Failed(exit) = machine.power() else { return None };
    let started = machine.started()?;
    let steps = started.server.etcd().server().recovery(&started.disk);
    let [earlier @ .., BootStep::Refused(fatal)] = &steps[..] else { return None };
    // A signal or a failing disk may have come first. A wrong checksum has one sentence for both engines.
    if fatal.reason != exit.reason || fatal.cause != Cause::Invalid {
        return None;
    }
    if let Some(name) = needed_snapshot(earlier) {
        return Some(unusable_snapshot(node, name, &machine.disk));
    }
    if let Some(BootStep::Unreadable(error)) = earlier.last() {
        return unreadable_wal(node, error, &machine.disk);
    }
    unreadable_database(node, &machine.disk)
        .or_else(|| database_behind(node, earlier, &machine.disk))
        .or_else(|| damaged_row(world, node))
}

fn exit(node: Node, sentence: Phrase, places: &[Place]) -> StageView {
    StageView::inside(node, StageName::Exit, sentence).at(places)
}

/// Returns the snapshot without which a startup has failed, although its WAL is intact.
///
/// A WAL never has the entries that a snapshot from the leader replaces. Without that snapshot, the next entry follows a
/// gap. If there is no next entry, the commit index is beyond the log.
pub(super) fn needed_snapshot(steps: &[BootStep]) -> Option<SnapName> {
    let marks = steps
        .iter()
        .find_map(|step| if let BootStep::MarksRead(marks) = step { Some(marks) } else { None })?;
    let (last, needed) = steps.iter().find_map(|step| {
        if let BootStep::Unreadable(WalError::Hole { index, last, .. }) = step {
            return Some((*last, index - 1));
        }
        let ServerEvent::Booted { last_index, commit, .. } = step.event()? else { return None };
        Some((*last_index, *commit))
    })?;
    let mark = marks.last().filter(|mark| last < needed && needed <= mark.index)?;
    Some(SnapName { term: mark.term, index: mark.index })
}

fn unusable_snapshot(node: Node, name: SnapName, disk: &Disk) -> StageView {
    let broken = format!("{name}.broken");
    let is_damaged = disk.exists(&format!("{SNAP_DIR}/{broken}"));
    let short = short_name(&name.to_string());
    let (sentence, claim) = if is_damaged {
        (
            say!(
                "{node} exits: its snapshot {short} is damaged, and its WAL lacks the entries that it covered."
            ),
            Claim::HasFile(node, broken, true),
        )
    } else {
        (
            say!(
                "{node} exits: its snapshot {short} is missing, and its WAL lacks the entries that it covered."
            ),
            Claim::HasFile(node, name.to_string(), false),
        )
    };
    let branch = say!("no snapshot that the remaining WAL continues");
    exit(node, sentence, &[Place::Snapshots])
        .calling("Snapshotter.LoadNewestAvailable", "", branch)
        .claiming([claim])
}

fn unreadable_wal(node: Node, error: &WalError, disk: &Disk) -> Option<StageView> {
    // The record itself is intact.
    if let WalError::Hole { index, last, .. } = error {
        let sentence = say!("{node} exits: its WAL has a gap between entries {last} and {index}.");
        return Some(exit(node, sentence, &[Place::Wal]));
    }
    if let Some((path, offset)) = error.place() {
        let name = short_name(path.rsplit('/').next()?);
        let sentence =
            say!("{node} exits: it cannot read the record at offset {offset} of {name}.");
        return Some(exit(node, sentence, &[Place::Wal]));
    }
    if !matches!(error, WalError::FileNotFound { .. }) {
        return None;
    }
    // An earlier startup may have set the snapshot aside.
    let broken =
        file_names(disk, SNAP_DIR).into_iter().rfind(|name| name.ends_with(".snap.broken"));
    let sentence = match &broken {
        Some(name) => say!(
            "{node} exits: its snapshot {} is damaged, and the WAL segments that it covered are deleted.",
            short_name(name.trim_end_matches(".broken"))
        ),
        None => say!(
            "{node} exits: its first WAL segments are deleted, and no usable snapshot covers them."
        ),
    };
    let stage = exit(node, sentence, &[Place::Snapshots, Place::Wal]).calling(
        "Snapshotter.LoadNewestAvailable",
        "",
        say!("no snapshot that the remaining WAL continues"),
    );
    Some(stage.claiming(broken.map(|name| Claim::HasFile(node, name, true))))
}

fn unreadable_database(node: Node, disk: &Disk) -> Option<StageView> {
    file_id(disk)?;
    let sentence = match live(disk) {
        Some(file) => say!(
            "{node} exits: page {} of its database is damaged, so it cannot open the file.",
            file.check().problems.first()?.page
        ),
        None => {
            say!("{node} exits: its database has no valid meta page, so it cannot open the file.")
        }
    };
    Some(exit(node, sentence, &[Place::Database]))
}

/// Explains the exit "snapshot file doesn't exist", which is not about the `.snap` file.
fn database_behind(node: Node, steps: &[BootStep], disk: &Disk) -> Option<StageView> {
    let snapshot = steps.iter().find_map(|step| {
        let ServerEvent::SnapshotLoaded { index, .. } = step.event()? else { return None };
        Some(*index)
    })?;
    let consistent_index = meta_number(&live(disk)?, "consistent_index").unwrap_or(0);
    let missing = DatabaseName { index: snapshot }.to_string();
    if consistent_index >= snapshot || disk.exists(&format!("{SNAP_DIR}/{missing}")) {
        return None;
    }
    let sentence = say!(
        "{node} exits with “snapshot file doesn't exist”: its database (consistent index {consistent_index}) \
         is older than its snapshot (index {snapshot})."
    );
    let missing = short_name(&missing);
    let branch = say!("the missing file is {missing}, a database that only a leader sends");
    let stage = exit(node, sentence, &[Place::Snapshots, Place::Database])
        .calling("recoverSnapshotBackend", "", branch)
        .claiming([Claim::DatabaseBehind { node, consistent_index, snapshot }]);
    Some(stage)
}

/// The pages are sound, so only a flip proves that a row is damaged.
fn damaged_row(world: &World, node: Node) -> Option<StageView> {
    let rows = flipped_rows::Cache::default().rows(&flips(world, node), &live(world.disk(node))?);
    let sentence = say!(
        "{node} exits at startup. A row of the bucket “{}” in its database has a flipped bit.",
        rows.first()?.0.name()
    );
    Some(exit(node, sentence, &[Place::Database]))
}
