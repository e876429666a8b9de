//! Builds the detailed view of one server.

use disk::{DirEntry, DiskError};
use files::DataFile;
use phrase::Phrase;
use sim::base::Node;
use sim::machine::Machine;
use sim::view::{Inside, NodeView, Query, ServerView};
use sim::world::World;

use super::engine::Views;
use crate::viewer::engine::{Caches, ClusterState};

pub(super) fn server(
    caches: &mut Caches,
    world: &World,
    node: Node,
    summary: NodeView,
    query: &Query,
) -> ServerView {
    ServerView { node, summary, inside: inside(caches, world, world.machine(node), query) }
}

/// Has the engine build a server's engine-specific state.
pub(super) fn inside(
    caches: &mut Caches,
    world: &World,
    machine: &Machine,
    query: &Query,
) -> Inside {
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
    let read = |(path, entry): (String, DirEntry)| {
        let path = path.strip_prefix(below).unwrap_or(&path).trim_start_matches('/');
        let written = disk.data_end(entry.file).min(entry.len);
        Ok((path.to_owned(), entry.len, disk.read_range(entry.file, 0..written)?))
    };
    disk.files().into_iter().map(read).collect()
}

/// Packs a server's files as they are into a `.tar.gz` archive, in a folder with its name.
pub fn archive(world: &World, node: Node, modified: u64) -> Result<Vec<u8>, Phrase> {
    let contents = contents(world, node).map_err(|error| error.to_string())?.into_iter();
    let files: Vec<_> =
        contents.map(|(path, length, bytes)| DataFile::new(path, bytes, length)).collect();
    let mut packed = Vec::new();
    archive::write(&files, &node.to_string(), modified, &mut packed)
        .map_err(|error| error.to_string())?;
    Ok(packed)
}
