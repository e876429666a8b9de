//! Reads and changes the host's files, across its own disk and the mounted disks. All paths are absolute.
//!
//! Errors are the C library's messages, such as `No such file or directory`.

use bytes::Bytes;
use disk::{Disk, DiskError};

use super::{HOME, Host, MEMBER, below, is_within};
use crate::base::Node;
use crate::machine::Machine;
use crate::path::parent;

/// The folder on the host's disk that operators see as `/`.
pub(super) const ROOT: &str = "/host";
/// The space on the host's disk that is kept for the servers' flags.
pub(super) const RESERVED_BYTES: u64 = 4 << 20;
/// The most files and directories on the host.
const ENTRIES_MAX: usize = 2_000;
/// The directories that every host has.
const USUAL: [&str; 3] = [HOME, "/tmp", "/var/lib"];

const MISSING: &str = "No such file or directory";
const FULL: &str = "No space left on device";

pub(super) fn empty_disk(capacity_bytes: u64) -> Disk {
    let mut disk = Disk::new(capacity_bytes);
    for path in USUAL {
        disk.create_dir_all(&format!("{ROOT}{path}")).expect("the disk is empty");
    }
    disk
}

/// What a path is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileInfo {
    /// A directory.
    Directory,
    /// A file of this length.
    File(u64),
}

/// Copied files: each path below their root, with the data and the length of a file. Parents come first.
pub(crate) type Tree = Vec<(String, Option<(Bytes, u64)>)>;

/// Read access to the host's files.
#[derive(Clone, Copy)]
pub struct Files<'a> {
    pub(crate) host: &'a Host,
    pub(crate) machines: &'a [Machine],
    /// The data directory on a machine's disk.
    pub(crate) data_dir: &'static str,
}

impl<'a> Files<'a> {
    fn mounts(self) -> impl Iterator<Item = (&'a Machine, String)> {
        self.machines
            .iter()
            .filter_map(move |machine| Some((machine, self.host.mount(machine.node())?)))
    }

    /// Returns the machine whose disk has a path, if any, and the path on its disk or the host's.
    fn locate(self, path: &str) -> (Option<Node>, String) {
        let mounted = |(machine, mount): (&Machine, String)| {
            Some((
                Some(machine.node()),
                format!("{}/{MEMBER}{}", self.data_dir, below(path, &mount)?),
            ))
        };
        self.mounts()
            .find_map(mounted)
            .unwrap_or_else(|| (None, format!("{ROOT}{}", path.trim_end_matches('/'))))
    }

    fn disk(self, node: Option<Node>) -> Option<&'a Disk> {
        node.map_or(self.host.disk.as_ref(), |node| Some(&self.machines[node.index()].disk))
    }

    /// Returns the directories that exist although the host's disk may not have them yet.
    fn implied(self) -> Vec<String> {
        let member = format!("{}/{MEMBER}", self.data_dir);
        let mounted = self.mounts().filter(|(machine, _)| machine.disk.exists(&member));
        let usual = USUAL.iter().filter(|_| !self.host.is_used()).map(|&path| path.to_owned());
        mounted.map(|(_, mount)| mount).chain(usual).collect()
    }

    /// Returns what a path is, or `None` if it does not exist.
    pub fn info(self, path: &str) -> Option<FileInfo> {
        let (node, own) = self.locate(path);
        let stored = self.disk(node).and_then(|disk| match disk.list(&own) {
            Ok(_) => Some(FileInfo::Directory),
            Err(_) => Some(FileInfo::File(disk.len(disk.open(&own).ok()?))),
        });
        stored.or_else(|| {
            self.implied().iter().any(|one| is_within(one, path)).then_some(FileInfo::Directory)
        })
    }

    /// Returns the names in a directory, sorted.
    pub fn list(self, path: &str) -> Vec<String> {
        let (node, own) = self.locate(path);
        let stored = self.disk(node).and_then(|disk| disk.list(&own).ok()).unwrap_or_default();
        let mut names: Vec<String> = stored.into_iter().map(|entry| entry.name).collect();
        let name = |implied: &String| Some(below(implied, path)?.split('/').nth(1)?.to_owned());
        names.extend(self.implied().iter().filter_map(name));
        ordered::sort_by(&mut names, Ord::cmp);
        names.dedup();
        names
    }

    /// Returns a path and everything in it, parents first.
    pub fn walk(self, path: &str) -> Vec<String> {
        let (mut found, mut pending) = (Vec::new(), vec![path.to_owned()]);
        while let Some(path) = pending.pop().filter(|path| self.info(path).is_some()) {
            let folder = path.trim_end_matches('/');
            pending.extend(self.list(&path).iter().rev().map(|name| format!("{folder}/{name}")));
            found.push(path);
        }
        found
    }

    /// Returns a file's contents.
    pub fn read(self, path: &str) -> Result<Bytes, String> {
        let (node, own) = self.locate(path);
        let disk = self.disk(node).ok_or(MISSING)?;
        let file = disk.open(&own).map_err(message)?;
        Ok(disk.read_range(file, 0..disk.len(file)).map_err(message)?.into())
    }

    /// Returns the running server that has a path open, as part of its data directory.
    pub fn user(self, path: &str) -> Option<Node> {
        self.locate(path).0.filter(|node| self.machines[node.index()].is_up())
    }

    /// Returns the running servers whose data directory is at or below a path, each with its mount.
    pub(crate) fn running_below(self, path: &str) -> Vec<(Node, String)> {
        let running =
            self.mounts().filter(|(machine, mount)| machine.is_up() && is_within(mount, path));
        running.map(|(machine, mount)| (machine.node(), mount)).collect()
    }

    /// Copies a file or a directory into memory, without the zeros at the end of a WAL.
    pub(crate) fn tree(self, root: &str) -> Result<Tree, String> {
        let entry = |path: String| {
            let (node, own) = self.locate(&path);
            let content = match (self.info(&path), self.disk(node)) {
                (Some(FileInfo::File(len)), Some(disk)) => {
                    let file = disk.open(&own).map_err(message)?;
                    Some((
                        disk.read_range(file, 0..disk.data_end(file)).map_err(message)?.into(),
                        len,
                    ))
                }
                _ => None,
            };
            Ok((below(&path, root).unwrap_or_default().to_owned(), content))
        };
        self.walk(root).into_iter().map(entry).collect()
    }
}

/// Write access to the host's files.
pub(crate) struct FilesMut<'a> {
    pub(crate) host: &'a mut Host,
    pub(crate) machines: &'a mut [Machine],
    pub(crate) data_dir: &'static str,
    /// The machines whose disks were changed.
    pub(crate) changed: Vec<Node>,
}

impl FilesMut<'_> {
    pub(crate) fn files(&self) -> Files<'_> {
        Files { host: self.host, machines: self.machines, data_dir: self.data_dir }
    }

    /// Stores the data directories on the host's disk, so that they outlive their `member` folders.
    pub(crate) fn begin(&mut self) {
        self.host.disk_mut();
        for mount in self.files().implied() {
            // This fails only if a file has the directory's name, which then hides nothing.
            let _ = self.host.disk_mut().create_dir_all(&format!("{ROOT}{}", parent(&mount)));
        }
    }

    /// Returns the disk that has a path, and the path on it.
    fn open(&mut self, path: &str) -> Result<(&mut Disk, String), String> {
        self.check_unused(path)?;
        let (node, own) = self.files().locate(path);
        self.changed.extend(node.filter(|node| !self.changed.contains(node)));
        let disk = match node {
            Some(node) => &mut self.machines[node.index()].disk,
            None => self.host.disk_mut(),
        };
        Ok((disk, own))
    }

    /// Fails if a tree does not fit, before anything is written.
    pub(crate) fn check_room(&mut self, tree: &Tree) -> Result<(), String> {
        let bytes: usize =
            tree.iter().filter_map(|(_, content)| Some(content.as_ref()?.0.len())).sum();
        let entries = self.files().walk("/").len() + tree.len();
        let used = self.host.disk_mut().used_bytes() + bytes as u64;
        let fits = entries <= ENTRIES_MAX && used + RESERVED_BYTES <= super::DISK_BYTES;
        if fits { Ok(()) } else { Err(FULL.to_owned()) }
    }

    /// Creates a directory and its parents.
    pub(crate) fn make_directory(&mut self, path: &str) -> Result<(), String> {
        if self.files().info(path) == Some(FileInfo::Directory) {
            return Ok(());
        }
        if path.matches('/').count() + self.files().walk("/").len() > ENTRIES_MAX + 64 {
            return Err(FULL.to_owned());
        }
        let (disk, own) = self.open(path)?;
        disk.create_dir_all(&own).map_err(message)?;
        self.begin();
        Ok(())
    }

    /// Writes a tree at a path whose parent exists. Directories are merged, and files are replaced.
    pub(crate) fn write(&mut self, root: &str, tree: &Tree) -> Result<(), String> {
        if self.files().info(parent(root)) != Some(FileInfo::Directory) {
            return Err(MISSING.to_owned());
        }
        for (rest, content) in tree {
            let (disk, own) = self.open(&format!("{root}{rest}"))?;
            let written = match content {
                None => disk.create_dir_all(&own),
                Some((bytes, len)) => write_file(disk, &own, bytes, *len),
            };
            written.map_err(message)?;
        }
        Ok(())
    }

    /// Removes a file or a directory.
    pub(crate) fn remove(&mut self, root: &str) -> Result<(), String> {
        for path in self.files().walk(root).iter().rev().filter(|path| *path != "/") {
            let (disk, own) = self.open(path)?;
            if disk.exists(&own) {
                disk.remove(&own).map_err(message)?;
            }
        }
        Ok(())
    }

    /// Detaches the machine whose disk is mounted at a path, if there is one.
    pub(crate) fn unmount(&mut self, path: &str) {
        let mounted = self
            .files()
            .mounts()
            .find(|(_, mount)| mount == path)
            .map(|(machine, _)| machine.node());
        if let Some(node) = mounted {
            self.host.setup_mut(node).mount = None;
        }
    }

    /// Fails for a path in the data directory of a running server.
    pub(crate) fn check_unused(&self, path: &str) -> Result<(), String> {
        let user = self.files().user(path);
        user.map_or(Ok(()), |node| {
            Err(format!("not simulated inside the data directory of {node} while it runs"))
        })
    }

    /// Mounts a stopped machine's disk at `target`, and moves the files so that every path keeps its contents.
    pub(crate) fn mount(&mut self, node: Node, target: &str) -> Result<(), String> {
        let old = self.host.mount(node);
        if self
            .files()
            .mounts()
            .any(|(_, one)| one != target && (is_within(&one, target) || is_within(target, &one)))
        {
            return Err("a data directory inside another one is not simulated".to_owned());
        }
        let (leaving, arriving) = (
            old.as_ref().map(|old| self.files().tree(old)).transpose()?,
            self.files().tree(target)?,
        );
        self.check_room(leaving.as_ref().unwrap_or(&Tree::new()))?;
        self.make_directory(parent(target))?;
        self.remove(target)?;
        self.unmount(target);
        self.host.setup_mut(node).mount = Some(target.to_owned());
        self.remove(target)?;
        self.write(target, &arriving)?;
        old.zip(leaving)
            .filter(|(_, tree)| !tree.is_empty())
            .map_or(Ok(()), |(old, tree)| self.write(&old, &tree))
    }
}

fn write_file(disk: &mut Disk, path: &str, bytes: &[u8], len: u64) -> Result<(), DiskError> {
    let file = if disk.exists(path) { disk.open(path)? } else { disk.create(path)? };
    disk.set_len(file, 0)?;
    disk.write(file, 0, bytes)?;
    disk.set_len(file, len.max(bytes.len() as u64))
}

/// Returns a disk's error without its path, which operators do not know.
#[expect(clippy::needless_pass_by_value, reason = "it is an argument of `map_err`")]
fn message(error: DiskError) -> String {
    let text = error.to_string();
    let reason = text.rsplit(": ").next().unwrap_or_default();
    let (first, rest) = reason.split_at(reason.len().min(1));
    first.to_ascii_uppercase() + rest
}
