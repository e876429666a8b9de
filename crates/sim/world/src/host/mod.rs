//! The host on which an operator works: one tree of files, and the flags of each server.
//!
//! ```text
//! /root                  the home directory, where relative paths start
//!   n1.etcd/member  ─→   /var/lib/etcd/member on the disk of n1
//!   n2.etcd/member  ─→   the same on the disk of n2
//!   n2.copy, snapshot.db and all other files are on the host's own disk
//! ```
//!
//! A machine's disk is mounted at its server's data directory, so a server, its faults and its pictures know nothing of
//! the host. A server that starts with another `--data-dir` swaps the files on its disk for those in that directory.
//! Changes on the host are durable at once. The flags and mounts are stored on the host's disk, so a saved world needs
//! only that disk.
//!
//! That disk is stored after the servers' disks, and only once an action has used it, so other saved clusters keep their
//! format.

mod tree;

use disk::Disk;
use ordered::Map;

pub use self::tree::{FileInfo, Files};
pub(crate) use self::tree::{FilesMut, Tree};
use crate::base::Node;
use crate::check::Origin;
use crate::engine::ServerFlags;

/// The home directory.
pub const HOME: &str = "/root";
/// The capacity of the host's own disk.
const DISK_BYTES: u64 = 1 << 30;
/// The folder of a data directory that a machine's disk holds.
pub(crate) const MEMBER: &str = "member";
/// The file on the host's disk with the flags and mounts. Operators see only [`tree::ROOT`].
const SERVERS_FILE: &str = "/servers";

/// The host's files and servers.
#[derive(Clone)]
pub(crate) struct Host {
    /// `None` until an action has used the host.
    pub(crate) disk: Option<Disk>,
    /// The servers whose flags or mounts are not the usual ones.
    servers: Map<Node, Setup>,
    /// Where databases and WALs came from, by path. Only the invariant checks use it, and it is not saved.
    pub(crate) origins: Map<String, Origin>,
    /// The boot of each machine whose directory is in `origins`.
    pub(crate) described: Map<Node, u32>,
    /// The last action that failed, and its message.
    pub(crate) refusal: Option<(u64, String)>,
}

/// How one machine is set up.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    /// The flags of the last `start`.
    pub(crate) flags: Option<ServerFlags>,
    /// Where the `member` folder on the machine's disk appears; `None` if that path was removed.
    pub(crate) mount: Option<String>,
}

type Stored = Vec<(Node, Option<Vec<String>>, Option<String>)>;

impl Host {
    /// Creates a host, with the disk of a saved world if there is one. Returns `None` if that disk is damaged.
    pub(crate) fn new(disk: Option<Disk>) -> Option<Host> {
        let servers = disk.as_ref().map_or(Some(Map::new()), stored_servers)?;
        Some(Host { disk, servers, origins: Map::new(), described: Map::new(), refusal: None })
    }

    pub(crate) fn is_used(&self) -> bool {
        self.disk.is_some()
    }

    /// Returns the host's disk, which the first use creates.
    pub(crate) fn disk_mut(&mut self) -> &mut Disk {
        self.disk.get_or_insert_with(|| tree::empty_disk(DISK_BYTES))
    }

    pub(crate) fn flags(&self, node: Node) -> Option<&ServerFlags> {
        self.servers.get(&node)?.flags.as_ref()
    }

    /// Returns the server's `--data-dir`, as it was given.
    pub(crate) fn data_dir(&self, node: Node) -> String {
        self.flags(node).map_or_else(|| format!("{node}.etcd"), |flags| flags.data_dir(node))
    }

    /// Returns where the server expects its `member` folder.
    pub(crate) fn member_dir(&self, node: Node) -> String {
        absolute(&format!("{}/{MEMBER}", self.data_dir(node)))
    }

    pub(crate) fn mount(&self, node: Node) -> Option<String> {
        self.servers
            .get(&node)
            .map_or_else(|| Some(self.member_dir(node)), |setup| setup.mount.clone())
    }

    pub(crate) fn setup_mut(&mut self, node: Node) -> &mut Setup {
        let mount = self.mount(node);
        self.servers.get_or_insert_with(node, || Setup { flags: None, mount })
    }

    /// Returns a machine with a new disk to its usual flags.
    pub(crate) fn forget(&mut self, node: Node) {
        if let Some(mount) = self.mount(node).filter(|_| self.is_used()) {
            self.origins.retain(|path, _| !is_within(path, &mount));
            self.setup_mut(node).flags = None;
            self.save();
        }
    }

    /// Stores the flags and mounts, and makes the disk durable.
    pub(crate) fn save(&mut self) {
        let stored = |(node, setup): (&Node, &Setup)| {
            (*node, setup.flags.as_ref().map(ServerFlags::arguments), setup.mount.clone())
        };
        let stored: Stored = self.servers.iter().map(stored).collect();
        let bytes = postcard::to_vec(&stored).expect("plain data encodes");
        let disk = self.disk_mut();
        let file = disk.open(SERVERS_FILE).or_else(|_| disk.create(SERVERS_FILE));
        // Operators cannot fill the last part of the disk: see `tree::RESERVED_BYTES`.
        file.and_then(|file| disk.write(file, 0, &bytes)).expect("the disk has room for the flags");
        disk.crash(&mut |_| true);
    }
}

fn stored_servers(disk: &Disk) -> Option<Map<Node, Setup>> {
    let file = disk.open(SERVERS_FILE).ok()?;
    let stored: Stored =
        postcard::from_bytes(&disk.read_range(file, 0..tree::RESERVED_BYTES).ok()?).ok()?;
    let setup = |(node, flags, mount): (Node, Option<Vec<String>>, _)| {
        let flags = flags.map(|arguments| ServerFlags::read(&arguments, 0)).transpose().ok()?;
        Some((node, Setup { flags, mount }))
    };
    stored.into_iter().map(setup).collect()
}

/// Returns the absolute form of a path, without `.` and `..`.
pub fn absolute(path: &str) -> String {
    let start = if path.starts_with('/') { "" } else { HOME };
    let mut names = Vec::new();
    for name in start.split('/').chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            name => names.push(name),
        }
    }
    format!("/{}", names.join("/"))
}

/// Returns the rest of an absolute path that is `folder` or is inside it: empty, or starting with `/`.
pub fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(folder.trim_end_matches('/'))?;
    (rest.is_empty() || rest.starts_with('/')).then_some(rest.trim_end_matches('/'))
}

pub(crate) fn is_within(path: &str, folder: &str) -> bool {
    below(path, folder).is_some()
}
