//! The stages of WAL segments and snapshot files: why they appear, stay and are deleted.

use ::etcd::server::ServerEvent;
use ::etcd::wal::SegmentName;
use phrase::say;
use sim::base::{Node, print_size};
use sim::engine::etcd::LOG_DIR;
use sim::view::{Claim, Place, StageName, StageView, short_name};
use sim::world::World;

use super::view;

pub(super) fn cut(event: &ServerEvent, world: &World, node: Node) -> Option<StageView> {
    let ServerEvent::SegmentCut { segment } = event else { return None };
    let limit = print_size(view(world.machine(node).server()?).config().segment_bytes);
    let sentence = say!(
        "The segment is full. {node} renames its preallocated file to {}, and continues there.",
        short_name(segment)
    );
    let stage = StageView::inside(node, StageName::NewSegment, sentence).at(&[Place::Wal]);
    let branch = say!("past {limit}; a real server's segments have 64 MB");
    Some(stage.calling("WAL.cut", "", branch).claiming([Claim::HasFile(
        node,
        segment.clone(),
        true,
    )]))
}

pub(super) fn snapshot_saved(event: &ServerEvent, node: Node) -> Option<StageView> {
    let ServerEvent::SnapshotSaved { file, index } = event else { return None };
    let sentence =
        say!("A snapshot was due at entry {index}, so {node} has written {}.", short_name(file));
    let stage =
        StageView::inside(node, StageName::SnapshotWritten, sentence).at(&[Place::Snapshots]);
    Some(stage.claiming([Claim::HasFile(node, file.clone(), true)]))
}

/// Describes a deleted file, and returns whether it was a segment.
pub(super) fn purged(event: &ServerEvent, world: &World, node: Node) -> Option<(bool, StageView)> {
    let ServerEvent::FilePurged { file } = event else { return None };
    let (config, name) = (view(world.machine(node).server()?).config(), short_name(file));
    let is_segment = SegmentName::parse(file).is_some();
    let (title, sentence) = if is_segment {
        (
            StageName::SegmentDeleted,
            say!(
                "{node} deletes {name}: a snapshot covers it, and max-wals is {}.",
                config.max_wals
            ),
        )
    } else {
        (
            StageName::SnapshotDeleted,
            say!(
                "{node} deletes {name}: there are newer ones, and max-snapshots is {}.",
                config.max_snapshots
            ),
        )
    };
    let stage = StageView::inside(node, title, sentence)
        .at(&[if is_segment { Place::Wal } else { Place::Snapshots }])
        .calling("EtcdServer.purgeFile", "", say!("oldest first; by default a real server keeps 5"))
        .claiming([Claim::HasFile(node, file.clone(), false)]);
    Some((is_segment, stage))
}

/// Says why the oldest of several segments is still there, and returns whether the next purge deletes it.
pub(super) fn retention(world: &World, node: Node) -> Option<(bool, StageView)> {
    let server = view(world.machine(node).server()?);
    let files = world.disk(node).list(LOG_DIR).ok()?;
    let segments: Vec<SegmentName> =
        files.iter().filter_map(|file| SegmentName::parse(&file.name)).collect();
    let [oldest, next, ..] = segments[..] else { return None };
    let (max, file) = (server.config().max_wals, oldest.to_string());
    let (is_released, is_surplus) =
        (oldest < server.wal()?.first_held(), max > 0 && segments.len() > max);
    let name = short_name(&file);
    let sentence = match (is_released, is_surplus) {
        _ if max == 0 => say!("{node} keeps {name}: with max-wals=0, it deletes no segment."),
        (false, _) => say!(
            "{node} keeps {name} until it has a snapshot after entry {}, where the next segment begins.",
            next.first_index
        ),
        (true, false) => say!(
            "A snapshot covers {name}, but {node} keeps it: it has {} segments, and max-wals is {max}.",
            segments.len()
        ),
        (true, true) => say!(
            "A snapshot covers {name}. The file stays until the next purge, which runs every 30 seconds."
        ),
    };
    let stage = StageView::inside(node, StageName::OldFileKept, sentence)
        .at(&[Place::Wal, Place::Snapshots]);
    Some((is_released && is_surplus, stage.claiming([Claim::HasFile(node, file, true)])))
}

/// Like [`retention`], for an action that does not wait for the purge.
pub(super) fn retention_after_load(world: &World, node: Node) -> Option<StageView> {
    let (is_due, mut stage) = retention(world, node)?;
    if is_due {
        stage.sentence = say!(
            "The oldest segment waits for the purge, which runs every 30 seconds. Press Snapshot to skip ahead to it."
        );
    }
    Some(stage)
}
