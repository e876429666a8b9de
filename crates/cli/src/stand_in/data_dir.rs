//! The data directory on the host. It is read at startup, and replaced at a clean stop.
//!
//! While the stand-in runs, its data is only in memory. If the process is killed, the directory is as it was at startup.
//! The replacement takes two renames, and the next startup completes a replacement that was interrupted between them.
//! Files that are not etcd's, such as a backup of the database, are kept.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use disk::Disk;
use etcd::snap::{DatabaseName, SnapName};
use etcd::wal::SegmentName;
use etcd_datadir::{DataDir, DataFile, ExportAs, disk_with};
use sim::engine::etcd::DATA_DIR;
use sim::machine::DISK_BYTES;

use crate::{source, write_out};

const MEMBER: &str = "member";
/// Holds the new `member` until it is complete.
const NEW: &str = "quorarium-new";
/// The previous `member`, between the two renames.
const OLD: &str = "quorarium-old";

/// A data directory that no other server uses.
pub(super) struct HostDirectory {
    path: PathBuf,
    _locks: Vec<File>,
}

impl HostDirectory {
    /// Creates the directory if necessary, and locks it.
    pub(super) fn open(path: &Path) -> Result<HostDirectory, String> {
        let open = || {
            if path.is_file() {
                return Err(io::ErrorKind::NotADirectory.into());
            }
            if let Some(link) = ["member", "member/snap", "member/wal"]
                .iter()
                .find(|name| path.join(name).is_symlink())
            {
                return Err(io::Error::other(format!(
                    "{link} is a symbolic link, which the stand-in would replace"
                )));
            }
            write_out::folder(path)?;
            let directory = lock(path)?;
            if !path.join(MEMBER).exists() && path.join(OLD).exists() {
                fs::rename(path.join(NEW).join(MEMBER), path.join(MEMBER))?;
            }
            // Real etcd locks its database.
            let locks = directory.into_iter().chain(lock(&path.join("member/snap/db"))?).collect();
            Ok(HostDirectory { path: path.to_owned(), _locks: locks })
        };
        open().map_err(|error: io::Error| format!("--data-dir {}: {error}", path.display()))
    }

    /// Returns a simulated disk with the directory's files, or `None` if it has no data yet.
    pub(super) fn read(&self, nodes: u32) -> Result<Option<Disk>, String> {
        let member = self.path.join(MEMBER);
        if !member.exists()
            || fs::read_dir(&member).is_ok_and(|mut entries| entries.next().is_none())
        {
            return Ok(None);
        }
        let directory =
            source::open_etcd(&member, "serve --zookeeper").map_err(|error| error.to_string())?;
        if directory.segments().is_empty() {
            // A new cluster would replace these files at its stop.
            return Err(format!(
                "{} has no WAL; `quorarium repair` can rebuild the directory",
                member.display()
            ));
        }
        if nodes > 1 && has_auth(&directory) {
            return Err(self.failure(
                &"authentication is enabled, so no server can join; set QUORARIUM_NODES=1",
            ));
        }
        let own = directory.files().iter().filter(|file| is_etcd_file(Path::new(&file.path)));
        disk_with(&own.cloned().collect::<Vec<_>>(), DATA_DIR, DISK_BYTES)
            .map(Some)
            .map_err(|error| self.failure(&error))
    }

    /// Replaces the directory's files. The data of several servers is written as a single-member cluster.
    pub(super) fn write(&self, disk: &Disk, nodes: u32) -> Result<(), String> {
        let directory = DataDir::from_disk(disk, DATA_DIR).map_err(|error| self.failure(&error))?;
        let mut files = if nodes == 1 {
            directory.files().to_vec()
        } else {
            directory
                .export(ExportAs::Directory, Vec::new())
                .map_err(|error| self.failure(&error))?
                .files
        };
        files.retain(|file| is_etcd_file(Path::new(&file.path)));
        match self.replace(&files) {
            // Some harnesses delete the directory while the server stops.
            Err(_) if !self.path.exists() => Ok(()),
            result => result.map_err(|error| self.failure(&error)),
        }
    }

    fn replace(&self, files: &[DataFile]) -> io::Result<()> {
        let [member, new, old] = [MEMBER, NEW, OLD].map(|name| self.path.join(name));
        for leftover in [&new, &old].into_iter().filter(|path| path.exists()) {
            fs::remove_dir_all(leftover)?;
        }
        // This fails if the data directory is gone, so that it is not created again.
        fs::create_dir(&new)?;
        write_out::directory(&new, files).map_err(io::Error::other)?;
        let had_member = member.exists();
        if had_member {
            link_other_files(&member, &new.join(MEMBER))?;
            fs::rename(&member, &old)?;
        }
        fs::rename(new.join(MEMBER), &member)?;
        fs::remove_dir(&new)?;
        if had_member { fs::remove_dir_all(&old) } else { Ok(()) }
    }

    fn failure(&self, error: &dyn std::fmt::Display) -> String {
        format!("--data-dir {}: {error}", self.path.display())
    }
}

/// Whether the database has authentication enabled. If it cannot be read, the server reports that when it starts.
fn has_auth(directory: &DataDir) -> bool {
    let flag = directory.backend().and_then(|backend| backend.value("auth", "authEnabled"));
    flag.is_ok_and(|flag| flag.as_deref() == Some(&[1]))
}

/// Whether a path names the database, a WAL segment or a snapshot.
fn is_etcd_file(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let folder = path.parent().unwrap_or(path);
    let is_snapshot = SnapName::parse(name).is_some() || DatabaseName::parse(name).is_some();
    folder.ends_with("member/wal") && SegmentName::parse(name).is_some()
        || folder.ends_with("member/snap") && (name == "db" || is_snapshot)
}

/// Links the files below `from` that are not etcd's into `to`.
fn link_other_files(from: &Path, to: &Path) -> io::Result<()> {
    write_out::folder(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (path, target) = (entry.path(), to.join(entry.file_name()));
        if entry.file_type()?.is_dir() {
            link_other_files(&path, &target)?;
        } else if !is_etcd_file(&path) {
            fs::hard_link(path, target)?;
        }
    }
    Ok(())
}

/// Takes an exclusive lock. Returns `None` if the path cannot be opened or its file system has no locks.
fn lock(path: &Path) -> io::Result<Option<File>> {
    let Ok(file) = File::open(path) else { return Ok(None) };
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => {
            Err(io::Error::other("another server is using the directory"))
        }
        Err(TryLockError::Error(_)) => Ok(None),
    }
}
