//! The data directory on the host. It is read at startup, and updated at a clean stop.
//!
//! While the stand-in runs, its data is only in memory. If it fails to start or is killed, the directory has the data
//! that it had at startup. Only the database, the WAL segments and the snapshots are ever changed or removed.
//!
//! | module | contents |
//! |---|---|
//! | `member`, `lock` | opens and locks etcd's files, and checks that they can be written |
//! | `broken` | keeps a copy of each file from which startup drops damaged data |
//! | `purge` | selects the files that the update removes |
//! | `journal`, `patch` | update the files in place, so that the next startup can complete an interrupted update |
//! | `owner` | creates files that belong to the directory's owner |
//! | `file_io` | operations on open files and folders |

mod broken;
mod file_io;
mod journal;
mod lock;
mod member;
mod owner;
mod patch;
mod purge;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::{fs, io};

use ::serve::terminal::warn;
use disk::Disk;
use etcd_datadir::{DamageKind, DataDir, DataFile, ExportAs, disk_with};
use sim::engine::etcd::DATA_DIR;
use sim::machine::DISK_BYTES;

use super::log::Log;
use broken::Broken;
use member::{Member, Role};
pub(super) use owner::Owner;
pub(super) use purge::Limits;

/// A data directory that no other server uses.
pub(super) struct HostDirectory {
    path: PathBuf,
    member: Member,
    /// The damaged files that [`HostDirectory::read`] found.
    broken: Vec<Broken>,
}

/// The data that a directory has at startup.
pub(super) struct Stored {
    pub(super) disk: Disk,
    /// The cluster and storage versions in the files.
    pub(super) versions: Vec<String>,
}

impl HostDirectory {
    /// Creates the directory if necessary, locks it, and completes an interrupted update.
    pub(super) fn open(path: &Path) -> Result<HostDirectory, String> {
        let open = || {
            complete_swap(path)?;
            let mut member = Member::open(path)?;
            if journal::recover(&member)? {
                warn("completed the interrupted write of the data directory");
                member.reopen()?;
            }
            Ok(HostDirectory { path: path.to_owned(), member, broken: Vec::new() })
        };
        open().map_err(|error: io::Error| failure(path, &error))
    }

    /// Reads the data for a cluster of `nodes` servers. Returns `None` if the directory has no data yet.
    pub(super) fn read(&mut self, nodes: u32) -> Result<Option<Stored>, String> {
        let fails = |error: &dyn Display| failure(&self.path, error);
        let files = self.member.contents().map_err(|error| fails(&error))?;
        if files.is_empty() {
            return Ok(None);
        }
        if !files.iter().any(|file| Role::of(&file.path) == Some(Role::Segment)) {
            // A new cluster would replace these files at its stop.
            return Err(fails(
                &"member has no WAL. If the WAL is in a separate directory, make member/wal a link to it. \
                  Otherwise `quorarium repair` can rebuild the directory",
            ));
        }
        let directory = DataDir::from_files(files).map_err(|error| fails(&error))?;
        let disk =
            disk_with(directory.files(), DATA_DIR, DISK_BYTES).map_err(|error| fails(&error))?;
        self.broken = broken::find(&directory);
        let inspection = directory.inspect();
        let has_v2_keys = !inspection.v2_keys.is_empty();
        if nodes > 1 {
            check_several_servers(&directory, has_v2_keys)
                .map_err(|reason| fails(&format!("{reason}; set QUORARIUM_NODES=1")))?;
            warn(
                "with several servers, a clean stop replaces the directory's WAL with a snapshot, and its peer URL \
                 with http://n1:2380",
            );
        } else if has_v2_keys {
            warn(
                "the directory has v2 keys; the next snapshot drops the v2 writes that are only in the WAL",
            );
        }
        Ok(Some(Stored { disk, versions: inspection.versions }))
    }

    /// Copies the files from which startup has dropped damaged data, and logs each copy.
    pub(super) fn keep_broken_files(&mut self, log: &Log) -> Result<(), String> {
        let kept = self.broken.drain(..).try_for_each(|broken| broken.keep(&self.member, log));
        kept.map_err(|error| failure(&self.path, &error))
    }

    /// Writes the data and releases the locks. The data of several servers is written as a single-member cluster.
    pub(super) fn write(self, disk: &Disk, nodes: u32, limits: Limits) -> Result<(), String> {
        let files = files_of(disk, nodes).map_err(|error| failure(&self.path, &error))?;
        let limits = if nodes == 1 { limits } else { Limits::default() };
        let removed = purge::removed(&self.member.paths(), &files, limits);
        match journal::write(&self.member, &files, &removed) {
            // Some harnesses delete the directory while the server stops.
            Err(_) if !self.member.is_in_place() => {
                warn("the data directory was deleted or replaced, so the data was not written");
                Ok(())
            }
            result => result.map_err(|error| failure(&self.path, &error)),
        }
    }
}

fn failure(path: &Path, error: &dyn Display) -> String {
    format!("--data-dir {}: {error}", path.display())
}

/// Returns etcd's files for the data on a stopped server's disk.
fn files_of(disk: &Disk, nodes: u32) -> Result<Vec<DataFile>, Box<dyn std::error::Error>> {
    let directory = DataDir::from_disk(disk, DATA_DIR)?;
    let mut files = if nodes == 1 {
        directory.files().to_vec()
    } else {
        directory.export(ExportAs::Directory, Vec::new())?.files
    };
    files.retain(|file| Role::of(&file.path).is_some());
    Ok(files)
}

/// Fails if other servers cannot join the directory's member, or if the export at the stop would lose data. An export
/// drops the WAL, from which `repair` restores damaged values, and gives those values valid checksums.
fn check_several_servers(directory: &DataDir, has_v2_keys: bool) -> Result<(), String> {
    // If the database cannot be read, the check for damage reports that.
    let auth = directory.backend().and_then(|backend| backend.value("auth", "authEnabled"));
    if auth.is_ok_and(|flag| flag.as_deref() == Some(&[1])) {
        return Err("authentication is enabled, so no server can join".to_owned());
    }
    if has_v2_keys {
        return Err("several servers would lose v2 keys".to_owned());
    }
    let mut damage = directory.verify(None).damage;
    // A torn WAL tail is normal after a crash, and gets a copy.
    let harmless = [DamageKind::MissingFile, DamageKind::StrayFile, DamageKind::Torn];
    damage.retain(|damage| !harmless.contains(&damage.kind));
    damage.first().map_or(Ok(()), |damage| {
        Err(format!("{} is damaged, and several servers would prevent its repair", damage.file))
    })
}

/// Earlier releases replaced `member` with two renames. Completes a replacement that was interrupted between them.
fn complete_swap(path: &Path) -> io::Result<()> {
    let [member, new, old] =
        ["member", "quorarium-new", "quorarium-old"].map(|name| path.join(name));
    if member.symlink_metadata().is_ok() || !old.exists() {
        return Ok(());
    }
    fs::rename(new.join("member"), member)?;
    fs::remove_dir(new)?;
    fs::remove_dir_all(old)
}
