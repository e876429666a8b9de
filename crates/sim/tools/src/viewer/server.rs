//! Builds the detailed view of one server.

use disk::{DirEntry, Disk, DiskError};
use files::DataFile;
use phrase::Phrase;
use sim::activity::Flipped;
use sim::base::Node;
use sim::machine::Machine;
use sim::view::{DiskView, FileView, Inside, NodeView, Query, ServerView, WalView};
use sim::world::World;

use super::engine::Views;
use crate::viewer::engine::{Caches, ClusterState};

/// The maximum number of files shown.
const FILES_SHOWN: usize = 256;

pub(super) fn server(
    caches: &mut Caches,
    world: &World,
    node: Node,
    summary: NodeView,
    query: &Query,
) -> ServerView {
    let machine = world.machine(node);
    let (wal, inside) = inside(caches, world, machine, query);
    let disk = DiskView {
        files: files(&machine.disk).into_iter().take(FILES_SHOWN).collect(),
        syncs: machine.syncs(),
    };
    let wal = WalView { flipped: flipped(world, node, &wal), ..wal };
    ServerView { node, summary, wal, disk, inside }
}

/// Returns the offsets in the selected record of the bytes that a flip has changed.
fn flipped(world: &World, node: Node, wal: &WalView) -> Vec<u64> {
    let (Some(activity), Some((_, record))) = (&world.activity, &wal.record) else {
        return Vec::new();
    };
    let file = wal.segments.iter().find(|segment| segment.seq == record.segment);
    let is_changed = |byte: &&Flipped| {
        let at =
            byte.offset.checked_sub(record.piece.offset).and_then(|at| usize::try_from(at).ok());
        file.is_some_and(|file| byte.path.ends_with(&file.name))
            && at.and_then(|at| record.piece.bytes.get(at)).is_some_and(|now| *now != byte.before)
            && !record.crc_ok
    };
    activity.flips_of(node).filter(is_changed).map(|byte| byte.offset).collect()
}

/// Has the engine build a server's log view and its engine-specific state.
pub(super) fn inside(
    caches: &mut Caches,
    world: &World,
    machine: &Machine,
    query: &Query,
) -> (WalView, Inside) {
    let (now_ns, machines, checks) = (world.now_ns(), world.machines(), world.checks());
    let own = world.clients().watchers().filter(|one| one.client == sim::base::ClientId::CONSOLE);
    let sessions: Vec<_> = own.filter_map(|one| Some(&one.session()?.session)).collect();
    let cluster = ClusterState {
        now_ns,
        machines,
        groups: &world.network().groups(),
        checks,
        sessions: &sessions,
    };
    (Views::of(world.spec()).inside)(caches, &cluster, machine, query)
}

/// Returns the files on a server's disk: each file's path relative to the data directory, its length, and its bytes up
/// to the last written byte.
pub fn contents(world: &World, node: Node) -> Result<Vec<(String, u64, Vec<u8>)>, DiskError> {
    let (disk, below) = (&world.machine(node).disk, world.spec().engine.engine().layout.data_dir);
    let read = |file: FileView| {
        let id = disk.open(&file.path)?;
        let path = file.path.strip_prefix(below).unwrap_or(&file.path).trim_start_matches('/');
        Ok((
            path.to_owned(),
            file.bytes,
            disk.read_range(id, 0..file.written_bytes.min(file.bytes))?,
        ))
    };
    files(disk).into_iter().map(read).collect()
}

/// Packs a server's files as they are into a `.tar.gz` archive, in a folder with its name.
pub fn archive(world: &World, node: Node, modified: u64) -> Result<Vec<u8>, Phrase> {
    let contents = contents(world, node).map_err(|error| error.to_string())?.into_iter();
    let files: Vec<_> =
        contents.map(|(path, length, bytes)| DataFile::new(path, bytes, length)).collect();
    let mut packed = Vec::new();
    files::archive::write(&files, &node.to_string(), modified, &mut packed)
        .map_err(|error| error.to_string())?;
    Ok(packed)
}

/// Lists all files, sorted by path.
fn files(disk: &Disk) -> Vec<FileView> {
    let view = |(path, entry): (String, DirEntry)| FileView {
        path,
        bytes: entry.len,
        written_bytes: disk.data_end(entry.file),
    };
    disk.files().into_iter().map(view).collect()
}
