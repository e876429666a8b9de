//! The data directory at a PATH, of etcd or ZooKeeper. PATH is a folder, an archive of one at any depth, a single file,
//! or an archive on standard input. Archives are read with the limits of `files::archive`. Other files are read where
//! they lie, databases page by page, and what no server needs not at all. Nothing is written.
//!
//! In a folder of backups the only one is opened, packed or not; several are listed, for the user to choose. A path may
//! lead on into an archive, `backup.tar.gz/n1`, where that has several members.
//!
//! Links in a folder are followed, unlike those in an archive: a log on a disk of its own is often
//! linked to `member/wal`. What cannot be read and is not needed is skipped, as a server does, and
//! named on standard error: `lost+found`, a link to nowhere.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use etcd::datadir::{DataDirError, DataFile, Kind, Uncommitted};
use files::archive::{Collector, FILES_MAX, Limits};
use zookeeper::FileKind;
use zookeeper::datadir::DataDirError::NotFound;

use crate::failure::Failure;
use crate::host_file;
use crate::write_out::Place;

/// How deep folders may nest.
const DEPTH_MAX: usize = 64;

/// A data directory.
pub(crate) enum Source {
    /// A directory of etcd, or a file of one.
    Etcd(etcd::datadir::DataDir),
    /// A directory of ZooKeeper.
    Zookeeper(zookeeper::datadir::DataDir),
}

/// Opens the data directory at `path`; `-` is an archive on standard input. What is not in an archive is read piece by
/// piece, so the command ends with [`check_log`].
pub(crate) fn open(path: &Path) -> Result<Source, Failure> {
    let source = read(path, None, LogIn::Pieces)?;
    if let Source::Etcd(directory) = &source {
        check_log(path, directory)?;
    }
    Ok(source)
}

/// Refuses answers from a log that could not be read to its end.
pub(crate) fn check_log(path: &Path, directory: &etcd::datadir::DataDir) -> Result<(), Failure> {
    let problem = directory.problem();
    problem.map_or(Ok(()), |problem| Err(Failure::state(path.display().to_string(), &problem)))
}

/// The same before something is written, which must not be to a folder that is read.
pub(crate) fn open_beside(path: &Path, out: &Path, log: LogIn) -> Result<Source, Failure> {
    read(path, Some(Place::of(out)?), log)
}

/// Opens one of etcd, for a command that only etcd has; `instead` names the one for ZooKeeper.
pub(crate) fn open_etcd(path: &Path, instead: &str) -> Result<etcd::datadir::DataDir, Failure> {
    match open(path)? {
        Source::Etcd(directory) => Ok(directory),
        Source::Zookeeper(_) => Err(Failure::Unsupported {
            source_name: path.display().to_string(),
            detail: format!("a ZooKeeper data directory: {instead}"),
        }),
    }
}

/// Opens one of ZooKeeper, for a command that only ZooKeeper has; `instead` names the one for etcd.
pub(crate) fn open_zookeeper(
    path: &Path,
    instead: &str,
) -> Result<zookeeper::datadir::DataDir, Failure> {
    match open(path)? {
        Source::Zookeeper(directory) => Ok(directory),
        Source::Etcd(_) => Err(Failure::Unsupported {
            source_name: path.display().to_string(),
            detail: format!("no ZooKeeper data directory: {instead}"),
        }),
    }
}

impl Source {
    /// The directory among files, or in the only archive among them.
    fn of(files: &[DataFile], source_name: String) -> Result<Source, Failure> {
        let found = Source::among(files.to_vec(), source_name.clone());
        let Err(Failure::NoDataDir {
            error:
                DataDirError::NotFound { .. }
                | DataDirError::Empty { .. }
                | DataDirError::NoDatabase { .. },
            ..
        }) = &found
        else {
            return found;
        };
        let is_archive =
            |file: &&DataFile| files::archive::is_packed(file) && !etcd::datadir::is_backup(file);
        let archives: Vec<&DataFile> = files.iter().filter(is_archive).collect();
        match archives.as_slice() {
            [] => found,
            [only] => {
                let within = format!("{source_name}/{}", only.path);
                let others =
                    files.iter().map(|file| file.path.clone()).filter(|path| *path != only.path);
                Ok(Source::among(files::archive::unpack(only)?, within)?.beside(others.collect()))
            }
            several => {
                let paths = several.iter().map(|file| file.path.clone()).collect();
                let error = DataDirError::Archives { paths };
                Err(Failure::NoDataDir { source_name, error })
            }
        }
    }

    /// Notes files next to a directory of etcd that are not read.
    fn beside(self, paths: Vec<String>) -> Source {
        match self {
            Source::Etcd(directory) => Source::Etcd(directory.beside(paths)),
            other @ Source::Zookeeper(_) => other,
        }
    }

    /// The directory among files. One with files of etcd's is etcd's.
    fn among(mut files: Vec<DataFile>, source_name: String) -> Result<Source, Failure> {
        let error = match etcd::datadir::DataDir::from_files(files.clone()) {
            Ok(directory) => return Ok(Source::Etcd(directory)),
            Err(error) => error,
        };
        // `snapshot.db` is a usual name for one of etcd, and for ZooKeeper the snapshot of transaction 0xdb.
        files.retain(|file| !etcd::datadir::is_backup(file));
        match zookeeper::datadir::DataDir::from_files(files) {
            Ok(directory) => Ok(Source::Zookeeper(directory)),
            Err(NotFound { .. }) => Err(Failure::NoDataDir { source_name, error }),
            Err(error) => Err(Failure::state(source_name, &error)),
        }
    }
}

/// Where segments of etcd's log are while a command runs. `repair` changes them, and needs them in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogIn {
    Memory,
    Pieces,
}

fn read(path: &Path, out: Option<Place>, log: LogIn) -> Result<Source, Failure> {
    let is_stdin = path == Path::new("-");
    let source_name = if is_stdin { "standard input".into() } else { path.display().to_string() };
    let limits = if path.is_dir() { Limits::FOLDER } else { Limits::default() };
    let collector = Collector::within(&source_name, limits);
    let mut sources = Sources { collector, databases: Vec::new(), out, log };
    let (path, folder) = within_archive(path);
    if is_stdin {
        sources.collector.stream(io::stdin().lock())?;
    } else if path.is_dir() {
        sources.folder(path, "", &mut Vec::new())?;
    } else {
        sources.file(path)?;
    }
    let Sources { collector, mut databases, .. } = sources;
    databases.extend(collector.into_files());
    let deltas = if folder.as_os_str().is_empty() {
        let entries = || sorted_entries(&path.with_file_name(".")).unwrap_or_default();
        deltas_beside(path, entries)
    } else {
        deltas_beside(folder, || {
            databases
                .iter()
                .map(|file| PathBuf::from(&file.path))
                .filter(|other| other.parent() == folder.parent())
                .collect()
        })
    };
    let folder = folder.to_string_lossy();
    let files: Vec<DataFile> =
        databases.into_iter().filter_map(|file| file.below(&folder)).collect();
    Ok(Source::of(&files, source_name)?.beside(deltas))
}

/// The names of Gardener's deltas among the `neighbours` of a file, if that is one of its full snapshots.
fn deltas_beside(file: &Path, neighbours: impl FnOnce() -> Vec<PathBuf>) -> Vec<String> {
    let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    if !name(file).starts_with("Full-") {
        return Vec::new();
    }
    neighbours().iter().map(|path| name(path)).filter(|name| name.starts_with("Incr-")).collect()
}

/// The archive that a path leads into, and the folder in it; of any other path the path itself.
fn within_archive(path: &Path) -> (&Path, &Path) {
    let around = path.ancestors().skip(1).find(|around| around.is_file());
    let within = around.and_then(|around| Some((around, path.strip_prefix(around).ok()?)));
    within.unwrap_or((path, Path::new("")))
}

struct Sources {
    collector: Collector,
    /// Files that are read where they lie.
    databases: Vec<DataFile>,
    /// Where something will be written.
    out: Option<Place>,
    log: LogIn,
}

impl Sources {
    /// An archive, or the one file that it is.
    fn file(&mut self, path: &Path) -> Result<(), Failure> {
        let read = |error| Failure::Read { path: path.into(), error };
        let mut file = File::open(path).map_err(read)?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        // A snapshot of ZooKeeper may be compressed.
        let is_snapshot = FileKind::Snapshot.zxid(&name).is_some();
        let is_archive = !is_snapshot && files::archive::is_archive(&mut file).map_err(read)?;
        if is_archive || !etcd::datadir::may_be_database(&name) {
            self.collector.file(BufReader::new(file), &name)?;
        } else {
            self.databases.push(DataFile::paged(name, host_file::open(path)?));
        }
        Ok(())
    }

    /// All files below a folder, which lies in those of `around`.
    fn folder(
        &mut self,
        folder: &Path,
        prefix: &str,
        around: &mut Vec<PathBuf>,
    ) -> Result<(), Failure> {
        if around.len() > DEPTH_MAX {
            let limit = format!("{DEPTH_MAX} folders inside each other");
            return Err(self.collector.too_large(&limit).into());
        }
        let read = |error| Failure::Read { path: folder.into(), error };
        let place = folder.canonicalize().map_err(read)?;
        if around.contains(&place) {
            return Err(read(io::Error::other("a link to a folder that contains it")));
        }
        self.out.as_ref().map_or(Ok(()), |out| out.check_outside(&place))?;
        around.push(place);
        for path in sorted_entries(folder)? {
            self.collector.count()?;
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let name = format!("{prefix}{name}");
            let depth = around.len();
            match self.entry(&path, &name, around) {
                Err(failure @ Failure::Read { .. }) if !is_needed(&name) => {
                    around.truncate(depth);
                    crate::output::warn(format_args!("{failure}: skipped"));
                }
                result => result?,
            }
        }
        around.pop();
        Ok(())
    }

    fn is_read_whole(&self, name: &str) -> bool {
        let is_in_pieces = self.log == LogIn::Pieces && name.rsplit('.').next() == Some("wal");
        files::archive::is_read_whole(name) && !is_in_pieces
    }

    /// What lies in a folder under a name.
    fn entry(&mut self, path: &Path, name: &str, around: &mut Vec<PathBuf>) -> Result<(), Failure> {
        let read = |error| Failure::Read { path: path.into(), error };
        let found = fs::metadata(path).map_err(read)?;
        if found.is_dir() {
            self.folder(path, &format!("{name}/"), around)?;
        } else if found.is_file() && etcd::datadir::is_database(name) {
            self.databases.push(DataFile::paged(name, host_file::open(path)?));
        } else if found.is_file() && self.is_read_whole(name) {
            self.collector.add(name, File::open(path).map_err(read)?)?;
        } else if found.is_file() {
            let file = host_file::unopened(path.into(), found.len());
            self.databases.push(DataFile::paged(name, file));
        }
        Ok(())
    }
}

/// Whether a server would read a file, or a folder, of this name.
fn is_needed(name: &str) -> bool {
    let last = name.rsplit('/').next().unwrap_or(name);
    let is_folder = matches!(last, "member" | "wal" | "snap" | "version-2");
    let of_zookeeper =
        [FileKind::Log, FileKind::Snapshot].iter().any(|kind| kind.zxid(last).is_some());
    is_folder
        || of_zookeeper
        || etcd::datadir::is_database(name)
        || files::archive::is_read_whole(name)
}

/// Says what a member cannot know to be committed, and so is left out.
pub(crate) fn warn_of_uncommitted(entries: Option<Uncommitted>) {
    if let Some(entries) = entries {
        crate::output::warn(entries);
    }
}

/// Prints a warning, if there is one.
pub(crate) fn warn(warning: Option<impl std::fmt::Display>) {
    if let Some(warning) = warning {
        crate::output::warn(warning);
    }
}

/// Warns where the keys are not the right ones because the log is missing or of another history, or deltas are left out.
pub(crate) fn warn_of_log(directory: &etcd::datadir::DataDir) {
    for warning in directory.history_warning().into_iter().chain(directory.deltas_warning()) {
        crate::output::warn(warning);
    }
    if directory.kind() == Kind::Etcd && directory.segments().is_empty() {
        crate::output::warn(
            "there is no log (member/wal): what was written after the database's last commit is \
             missing",
        );
    }
}

fn sorted_entries(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let read = |error| Failure::Read { path: folder.into(), error };
    let entries = fs::read_dir(folder).map_err(read)?.take(FILES_MAX + 1);
    let paths: Result<Vec<PathBuf>, io::Error> =
        entries.map(|entry| entry.map(|entry| entry.path())).collect();
    let mut paths = paths.map_err(read)?;
    paths.sort();
    Ok(paths)
}
