//! The data directory on the host. It is read at startup, and written once the servers are up and at a clean stop.
//!
//! In between, the servers' data is in memory, and each applied entry is appended to the directory's WAL. If the servers
//! fail to start, the directory is unchanged. Only the database, the WAL segments and the snapshots are ever changed or
//! removed.
//!
//! | module | contents |
//! |---|---|
//! | `member`, `lock` | opens and locks etcd's files, and checks that they can be written |
//! | `broken` | keeps a copy of each file from which startup drops damaged data |
//! | `purge` | selects the files that the update removes |
//! | `journal`, `patch` | update the files in place, so that the next startup can complete an interrupted update |
//! | `tail` | appends to the WAL |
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
mod tail;

use std::error::Error;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use ::serve::DataKeeper;
use ::serve::terminal::warn;
use bytes::Bytes;
use disk::Disk;
use etcd_datadir::{DamageKind, DataDir, DataFile, ExportAs, disk_with};
use sim::engine::etcd::DATA_DIR;
use sim::machine::DISK_BYTES;

use super::log::Log;
use broken::Broken;
use member::{Member, Role};
pub(super) use owner::Owner;
pub(super) use purge::Limits;
pub(super) use tail::Fsync;
use tail::Tail;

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
                "with several servers, a snapshot replaces the directory's WAL, and its member gets the peer URLs of \
                 the flags",
            );
        } else if directory.has_logged_v2_writes() {
            return Err(fails(
                &"the WAL has writes to v2 keys, which the next snapshot would drop. Let real etcd take a \
                  snapshot first, or use a copy from `quorarium export`, which omits those writes",
            ));
        }
        Ok(Some(Stored { disk, versions: inspection.versions }))
    }

    /// Prepares to write the data of a cluster of `nodes` servers.
    pub(super) fn keeper(self, nodes: u32, limits: Limits, fsync: Fsync, log: Arc<Log>) -> Keeper {
        let limits = if nodes == 1 { limits } else { Limits::default() };
        Keeper { directory: self, nodes, limits, fsync, log, tail: None }
    }
}

/// Writes a directory while the servers run. The data of several servers is written as a single-member cluster.
pub(super) struct Keeper {
    directory: HostDirectory,
    nodes: u32,
    limits: Limits,
    fsync: Fsync,
    log: Arc<Log>,
    /// `None` unless the last write has succeeded.
    tail: Option<Tail>,
}

impl Keeper {
    /// Writes the final data.
    pub(super) fn close(&mut self, disk: &Disk) -> Result<(), String> {
        match self.write(disk) {
            // Some harnesses delete the directory while the server stops.
            Err(_) if !self.directory.member.is_in_place() => {
                warn("the data directory was deleted or replaced, so the data was not written");
                Ok(())
            }
            result => result.map(drop).map_err(|error| failure(&self.directory.path, &error)),
        }
    }

    /// Returns the files that it has written.
    fn write(&mut self, disk: &Disk) -> Result<Vec<DataFile>, Box<dyn Error>> {
        let HostDirectory { member, broken, .. } = &mut self.directory;
        // A write that failed can have left a committed journal, which a new one must not replace.
        if self.tail.take().is_none() && member.is_in_place() && journal::recover(member)? {
            member.reopen()?;
        }
        broken.drain(..).try_for_each(|broken| broken.keep(member, &self.log))?;
        let files = files_of(disk, self.nodes)?;
        journal::write(member, &files, &purge::removed(&member.paths(), &files, self.limits))?;
        Ok(files)
    }

    fn write_and_open(&mut self, disk: &Disk) -> Result<(), Box<dyn Error>> {
        let written = DataDir::from_files(self.write(disk)?)?;
        self.directory.member.reopen()?;
        self.tail = Some(Tail::of(written.segments().last().ok_or("the data has no WAL")?)?);
        Ok(())
    }
}

impl DataKeeper for Keeper {
    fn replace(&mut self, disk: &Disk) -> Result<(), String> {
        self.write_and_open(disk).map_err(|error| failure(&self.directory.path, &error))
    }

    fn append(&mut self, term: u64, entries: &[Bytes]) -> Result<(), String> {
        let HostDirectory { path, member, .. } = &self.directory;
        let open = self.tail.take().and_then(|tail| Some((member.file(&tail.path)?, tail)));
        let (segment, mut tail) = open.ok_or_else(|| failure(path, &"the WAL is not open"))?;
        tail.append(segment, term, entries, self.fsync).map_err(|error| failure(path, &error))?;
        self.tail = Some(tail);
        Ok(())
    }

    fn syncs(&self) -> bool {
        self.fsync == Fsync::On
    }

    fn fail(&mut self, error: &str) {
        // Some harnesses delete the directory while the server runs, and real etcd does not notice that.
        if self.directory.member.is_in_place() {
            super::report_fatal(error);
            std::process::exit(1);
        }
        warn(format_args!("{error}; the data directory was deleted or replaced"));
    }
}

fn failure(path: &Path, error: &dyn Display) -> String {
    format!("--data-dir {}: {error}", path.display())
}

/// Returns etcd's files for the data on a stopped server's disk.
fn files_of(disk: &Disk, nodes: u32) -> Result<Vec<DataFile>, Box<dyn Error>> {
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
