//! Opens etcd's files in a data directory, holds etcd's locks on them, and checks that they can be written.
//!
//! On Linux a process loses its lock on a segment when it closes any descriptor of that file, so all access must
//! use the files that are open here.
//!
//! A directory without a database gets an empty one to hold the lock. It is removed again if it stays empty.
//! Symbolic links are followed.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bolt::Paged;
use etcd::snap::{DatabaseName, SnapName};
use etcd::wal::SegmentName;
use etcd_datadir::DataFile;

use super::file_io::{Source, at, is_same_file, remove, sync_folder, write_at};
use super::lock::{check_lock, lock_segment};
use super::owner::Owner;
use crate::write_out;

pub(super) const DATABASE: &str = "member/snap/db";
pub(super) const FOLDERS: [&str; 2] = ["member/snap", "member/wal"];

/// The file that is created and removed to test a folder.
const PROBE: &str = ".quorarium-touch";

/// What etcd stores in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Database,
    Segment,
    Snapshot,
    /// A `.snap.db` file.
    ReceivedDatabase,
}

impl Role {
    /// Takes a path in the data directory. Returns `None` for a file that etcd does not read.
    pub(super) fn of(path: &str) -> Option<Role> {
        match path.rsplit_once('/')? {
            ("member/wal", name) => SegmentName::parse(name).map(|_| Role::Segment),
            ("member/snap", "db") => Some(Role::Database),
            ("member/snap", name) => (SnapName::parse(name).map(|_| Role::Snapshot))
                .or(DatabaseName::parse(name).map(|_| Role::ReceivedDatabase)),
            _ => None,
        }
    }
}

/// The open files of a data directory.
pub(super) struct Member {
    root: PathBuf,
    pub(super) owner: Owner,
    /// Segments and snapshots. They are dropped before the database, so a waiting etcd finds them unlocked.
    others: BTreeMap<String, Arc<File>>,
    pub(super) database: Arc<File>,
    has_created_database: bool,
    folders: NewFolders,
    /// Earlier releases of the stand-in lock only the directory until it has a database.
    _root_lock: Option<File>,
}

impl Member {
    /// Fails if another server has one of the locks, or if a file or folder cannot be written.
    pub(super) fn open(root: &Path) -> io::Result<Member> {
        if root.is_file() {
            return Err(io::ErrorKind::NotADirectory.into());
        }
        create_root(root)?;
        let root_lock = cfg!(unix).then(|| File::open(root)).transpose()?;
        root_lock.as_ref().map(|file| check_lock(file.try_lock(), root)).transpose()?;
        let owner = Owner::of(root)?;
        let folders = NewFolders::create(root, &owner)?;
        let path = root.join(DATABASE);
        let is_new = !exists(&path)?;
        let database = if is_new {
            owner.create_file(&path).map_err(|error| unwritable(&path, &error))
        } else {
            open_to_write(&path)
        }?;
        check_lock(database.try_lock(), &path)?;
        let mut member = Member {
            root: root.to_owned(),
            owner,
            others: BTreeMap::new(),
            database: Arc::new(database),
            has_created_database: is_new,
            folders,
            _root_lock: root_lock,
        };
        member.reopen()?;
        for folder in ["", "member"].iter().chain(&FOLDERS) {
            member.probe(&root.join(folder))?;
        }
        Ok(member)
    }

    /// Opens the segments and snapshots that the directory has now.
    pub(super) fn reopen(&mut self) -> io::Result<()> {
        self.others.clear();
        for name in self.list()? {
            let path = self.path(&name);
            let file = match Role::of(&name) {
                Some(Role::Segment) => {
                    let file = open_to_write(&path)?;
                    check_lock(lock_segment(&file), &path)?;
                    file
                }
                Some(Role::Snapshot | Role::ReceivedDatabase) => {
                    File::open(&path).map_err(at(&path))?
                }
                Some(Role::Database) | None => continue,
            };
            self.others.insert(name, Arc::new(file));
        }
        Ok(())
    }

    fn probe(&self, folder: &Path) -> io::Result<()> {
        let path = folder.join(PROBE);
        // A killed process may have left the file.
        let probed = remove(&path).and_then(|()| self.owner.create_file(&path));
        probed.and_then(|_| remove(&path)).map_err(|error| unwritable(folder, &error))
    }

    /// The host's path for a path in the directory.
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Lists everything in etcd's two folders, including files that are not etcd's.
    pub(super) fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for folder in FOLDERS {
            let path = self.path(folder);
            for entry in fs::read_dir(&path).map_err(at(&path))? {
                names.extend(entry?.file_name().to_str().map(|name| format!("{folder}/{name}")));
            }
        }
        Ok(names)
    }

    /// The sorted paths of the open segments and snapshots.
    pub(super) fn paths(&self) -> Vec<&str> {
        self.others.keys().map(String::as_str).collect()
    }

    /// Returns one of the open files.
    pub(super) fn file(&self, name: &str) -> Option<&File> {
        if name == DATABASE { Some(&self.database) } else { self.others.get(name).map(Arc::as_ref) }
    }

    /// Returns the contents of the open files. An empty database counts as missing.
    pub(super) fn contents(&self) -> io::Result<Vec<DataFile>> {
        let others = self.others.iter().map(|(name, file)| (name.as_str(), file));
        let mut files = Vec::new();
        for (name, file) in others.chain([(DATABASE, &self.database)]) {
            let len = file.metadata()?.len();
            let paged = Paged::new(Source { file: Arc::clone(file), len });
            if Role::of(name) == Some(Role::Snapshot) {
                // `DataDir` needs a `.snap` file in memory.
                let bytes = paged.range(0, len).map_err(io::Error::other).map_err(at(name))?;
                files.push(DataFile::new(name, bytes, len));
            } else if len > 0 || name != DATABASE {
                files.push(DataFile::paged(name, paged));
            }
        }
        Ok(files)
    }

    /// Whether the database's path still leads to the locked file.
    pub(super) fn is_in_place(&self) -> bool {
        self.is_at_its_path(DATABASE)
    }

    /// Whether a path still leads to the file that was opened there.
    pub(super) fn is_at_its_path(&self, name: &str) -> bool {
        let open = self.file(name).and_then(|file| file.metadata().ok());
        let named = self.path(name).metadata().ok();
        open.zip(named).is_some_and(|(open, named)| is_same_file(&open, &named))
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let is_empty = self.database.metadata().is_ok_and(|found| found.len() == 0);
        if !self.is_in_place() {
            // These paths may belong to another server by now.
            self.folders.0.clear();
        } else if self.has_created_database && is_empty {
            // An etcd that waits for the lock has this file open. It must reject the file instead of serving from it.
            // If this fails, an empty database stays, which counts as missing.
            let _ = fs::remove_file(self.path(DATABASE))
                .and_then(|()| write_at(&self.database, 0, b"deleted"));
        }
    }
}

/// The folders that startup created. Those that stay empty are removed again.
struct NewFolders(Vec<PathBuf>);

impl NewFolders {
    fn create(root: &Path, owner: &Owner) -> io::Result<NewFolders> {
        let mut created = NewFolders(Vec::new());
        for folder in ["member"].iter().chain(&FOLDERS).map(|name| root.join(name)) {
            if !exists(&folder)? {
                owner.create_folder(&folder).map_err(|error| unwritable(&folder, &error))?;
                let parent = folder.parent().unwrap_or(root).to_owned();
                created.0.push(folder);
                sync_folder(&parent)?;
            }
        }
        Ok(created)
    }
}

impl Drop for NewFolders {
    fn drop(&mut self) {
        for folder in self.0.iter().rev() {
            // This fails for a folder that has files.
            let _ = fs::remove_dir(folder);
        }
    }
}

/// Creates the data directory and its missing parents, and syncs their names.
fn create_root(root: &Path) -> io::Result<()> {
    let root = std::path::absolute(root)?;
    let missing = root.ancestors().take_while(|folder| !folder.exists()).count();
    write_out::folder(&root)?;
    root.ancestors().skip(1).take(missing).try_for_each(sync_folder)
}

/// Fails for a dangling link, whose target may be on a disk that is not mounted.
fn exists(path: &Path) -> io::Result<bool> {
    let exists = path.try_exists().map_err(at(path))?;
    if !exists && path.is_symlink() {
        return Err(at(path)(io::Error::other("the target of this symbolic link is missing")));
    }
    Ok(exists)
}

fn open_to_write(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).open(path).map_err(|error| unwritable(path, &error))
}

fn unwritable(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot write {}: {}", path.display(), error.kind()))
}
