//! Opens the etcd or ZooKeeper data directory at PATH, without writing to it.
//!
//! PATH is a directory, an archive that contains a data directory at any depth, a single file, or `-` for an archive on
//! standard input. Archives are read with the limits of `archive`. Other files are read in place, databases page
//! by page. Files that no server needs are not read.
//!
//! If a directory contains exactly one backup, compressed or not, that backup is opened. If it contains several, the
//! error lists them. A path can select one member inside an archive: `backup.tar.gz/n1`.
//!
//! Symbolic links are followed in a directory, because `member/wal` often links to a separate disk. They are not
//! followed in an archive. An unreadable entry that the server does not need, such as `lost+found` or a dangling link,
//! is skipped with a warning.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use archive::{Collector, Limits};
use etcd_datadir::{DataDirError, DataFile, History, Kind, Uncommitted};
use files::FILES_MAX;
use zookeeper::FileKind;
use zookeeper_datadir::DataDirError::NotFound;

use crate::failure::Failure;
use crate::host_file;
use crate::write_out::OutputPath;

/// Maximum depth of nested directories.
const DEPTH_MAX: usize = 64;

/// Every pair of members is compared, so an input with more directories is rejected.
const MEMBERS_MAX: usize = 16;

/// How the names of Gardener's full and delta snapshots start.
const FULL: &str = "Full-";
const DELTA: &str = "Incr-";

/// An opened input.
#[derive(Clone)]
pub(crate) enum Source {
    /// An etcd data directory, snapshot file or database file.
    Etcd(etcd_datadir::DataDir),
    /// A ZooKeeper data directory.
    Zookeeper(zookeeper_datadir::DataDir),
}

/// Opens the data directory at `path`, where `-` means an archive on standard input. Files outside an archive are read
/// lazily, so the caller must finish with [`check_log`].
pub(crate) fn open(path: &Path) -> Result<Source, Failure> {
    let source = read(path, None, LogIn::Pieces)?.source()?;
    if let Source::Etcd(directory) = &source {
        check_log(path, directory)?;
    }
    Ok(source)
}

/// An input that may have several etcd members.
pub(crate) enum Opened {
    One(Source),
    /// The folder of each member, and its directory.
    Members(Vec<(String, etcd_datadir::DataDir)>),
}

/// Like [`open()`], but also accepts an input with several etcd data directories.
pub(crate) fn open_members(path: &Path) -> Result<Opened, Failure> {
    let input = read(path, None, LogIn::Pieces)?;
    let failure = match input.source() {
        Ok(source) => return Ok(Opened::One(source)),
        Err(failure) => failure,
    };
    let Failure::NoDataDir { error: DataDirError::Several { roots, .. }, .. } = &failure else {
        return Err(failure);
    };
    let member = |root: &String| {
        let files = input.files.iter().filter_map(|file| file.clone().below(root));
        Some((
            root.trim_end_matches('/').to_owned(),
            etcd_datadir::DataDir::from_files(files).ok()?,
        ))
    };
    let members: Option<Vec<_>> = roots.iter().map(member).collect();
    members.filter(|members| members.len() <= MEMBERS_MAX).map(Opened::Members).ok_or(failure)
}

/// Opens the history of an etcd directory's keys, and prints the warnings that apply to them.
pub(crate) fn history(path: &Path, directory: &etcd_datadir::DataDir) -> Result<History, Failure> {
    warn_of_log(directory);
    let history =
        directory.history().map_err(|error| Failure::keys(path.display().to_string(), &error))?;
    warn_of_uncommitted(history.uncommitted());
    Ok(history)
}

/// Fails if a read error prevented reading the whole log.
pub(crate) fn check_log(path: &Path, directory: &etcd_datadir::DataDir) -> Result<(), Failure> {
    let problem = directory.problem();
    problem.map_or(Ok(()), |problem| Err(Failure::state(path.display().to_string(), &problem)))
}

/// Opens the input of `repair`, with its log in memory. Fails if `out` is inside the input.
pub(crate) fn open_for_repair(path: &Path, out: &Path) -> Result<Source, Failure> {
    read(path, Some(OutputPath::of(out)?), LogIn::Memory)?.source()
}

/// Opens the input of `export`, and returns it with the files that may be Gardener's deltas. Fails if `out` is inside
/// the input.
pub(crate) fn open_with_deltas(
    path: &Path,
    out: &Path,
) -> Result<(Source, Vec<DataFile>), Failure> {
    let input = read(path, Some(OutputPath::of(out)?), LogIn::Pieces)?;
    warn(input.unread_deltas.first().map(|first| {
        format!(
            "Gardener's deltas next to the snapshot are not applied, because its name does not start with {FULL}: {} in \
             all, from {}. Export their folder to apply them",
            input.unread_deltas.len(),
            first.path
        )
    }));
    Ok((input.source()?, [input.files, input.deltas].concat()))
}

/// Opens the input of an etcd-only command. `instead` is the hint for a ZooKeeper directory.
pub(crate) fn open_etcd(path: &Path, instead: &str) -> Result<etcd_datadir::DataDir, Failure> {
    match open(path)? {
        Source::Etcd(directory) => Ok(directory),
        Source::Zookeeper(_) => Err(Failure::Unsupported {
            source_name: path.display().to_string(),
            detail: format!("this is a ZooKeeper data directory; {instead}"),
        }),
    }
}

/// Opens the input of a ZooKeeper-only command. `instead` is the hint for an etcd directory.
pub(crate) fn open_zookeeper(
    path: &Path,
    instead: &str,
) -> Result<zookeeper_datadir::DataDir, Failure> {
    match open(path)? {
        Source::Zookeeper(directory) => Ok(directory),
        Source::Etcd(_) => Err(Failure::Unsupported {
            source_name: path.display().to_string(),
            detail: format!("not a ZooKeeper data directory; {instead}"),
        }),
    }
}

impl Source {
    /// Finds the data directory in `files`, or in the only archive among them.
    fn of(files: &[DataFile], source_name: String) -> Result<Source, Failure> {
        let found = Source::among(files.to_vec(), source_name.clone());
        let Err(Failure::NoDataDir {
            error:
                DataDirError::NotFound { .. }
                | DataDirError::Empty { .. }
                | DataDirError::Encrypted { .. }
                | DataDirError::NoDatabase { .. },
            ..
        }) = &found
        else {
            return found;
        };
        let is_archive =
            |file: &&DataFile| archive::is_packed(file) && !etcd_datadir::is_backup(file);
        let archives: Vec<&DataFile> = files.iter().filter(is_archive).collect();
        match archives.as_slice() {
            [] => found,
            [only] => {
                let within = format!("{source_name}/{}", only.path);
                let others =
                    files.iter().map(|file| file.path.clone()).filter(|path| *path != only.path);
                Ok(Source::among(archive::unpack(only)?, within)?.beside(others.collect()))
            }
            several => {
                let paths = several.iter().map(|file| file.path.clone()).collect();
                let error = DataDirError::Archives { paths };
                Err(Failure::NoDataDir { source_name, error })
            }
        }
    }

    /// Records the unread files next to an etcd directory.
    fn beside(self, paths: Vec<String>) -> Source {
        match self {
            Source::Etcd(directory) => Source::Etcd(directory.beside(paths)),
            other @ Source::Zookeeper(_) => other,
        }
    }

    /// Finds the data directory in `files`. etcd takes precedence over ZooKeeper.
    fn among(mut files: Vec<DataFile>, source_name: String) -> Result<Source, Failure> {
        let error = match etcd_datadir::DataDir::from_files(files.clone()) {
            Ok(directory) => return Ok(Source::Etcd(directory)),
            Err(error) => error,
        };
        // `snapshot.db` is a common name for an etcd backup, but ZooKeeper would read it as the snapshot at zxid 0xdb.
        files.retain(|file| !etcd_datadir::is_backup(file));
        match zookeeper_datadir::DataDir::from_files(files) {
            Ok(directory) => Ok(Source::Zookeeper(directory)),
            Err(NotFound { .. }) => Err(Failure::NoDataDir { source_name, error }),
            Err(error) => Err(Failure::state(source_name, &error)),
        }
    }
}

/// Whether etcd's log segments are loaded into memory or read on demand. `repair` modifies them, so it needs them in
/// memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LogIn {
    Memory,
    Pieces,
}

/// The files at a path.
struct Input {
    name: String,
    files: Vec<DataFile>,
    /// The deltas next to the path, if it names one of Gardener's full snapshots.
    deltas: Vec<DataFile>,
    /// The deltas next to a file with another name, if the command has an output. They may be of another cluster.
    unread_deltas: Vec<DataFile>,
}

impl Input {
    fn source(&self) -> Result<Source, Failure> {
        let deltas = self.deltas.iter().map(|file| file.path.clone()).collect();
        Ok(Source::of(&self.files, self.name.clone())?.beside(deltas))
    }
}

fn read(path: &Path, out: Option<OutputPath>, log: LogIn) -> Result<Input, Failure> {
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
    let Sources { collector, mut databases, out, .. } = sources;
    databases.extend(collector.into_files());
    let is_full = |path| name_starting(path, FULL).is_some();
    let is_in_archive = databases.iter().any(|file| Path::new(&file.path) == folder);
    let (named, mut deltas) = if is_full(folder) || is_in_archive {
        (folder, deltas_in_archive(folder, &databases))
    } else if folder.as_os_str().is_empty()
        && (is_full(path) || out.is_some() && path.is_file() && databases.len() == 1)
    {
        (path, deltas_on_disk(path))
    } else {
        (path, Vec::new())
    };
    let unread_deltas = if is_full(named) { Vec::new() } else { std::mem::take(&mut deltas) };
    let folder = folder.to_string_lossy();
    let files = databases.into_iter().filter_map(|file| file.below(&folder)).collect();
    Ok(Input { name: source_name, files, deltas, unread_deltas })
}

/// Returns the file name of a path if it starts with `start`.
fn name_starting(path: &Path, start: &str) -> Option<String> {
    Some(path.file_name()?.to_string_lossy().into_owned()).filter(|name| name.starts_with(start))
}

fn deltas_on_disk(full: &Path) -> Vec<DataFile> {
    let delta = |path: PathBuf| {
        let name = name_starting(&path, DELTA)?;
        let len = fs::metadata(&path).map_or(0, |found| found.len());
        Some(DataFile::paged(name, host_file::unopened(path, len)))
    };
    let paths = sorted_entries(&full.with_file_name(".")).unwrap_or_default();
    paths.into_iter().filter_map(delta).collect()
}

fn deltas_in_archive(full: &Path, files: &[DataFile]) -> Vec<DataFile> {
    let neighbours = files.iter().filter(|file| Path::new(&file.path).parent() == full.parent());
    neighbours
        .filter_map(|file| Some(file.at(name_starting(Path::new(&file.path), DELTA)?)))
        .collect()
}

/// Splits a path into an archive and the directory inside it. Any other path is returned with an empty second part.
fn within_archive(path: &Path) -> (&Path, &Path) {
    let around = path.ancestors().skip(1).find(|around| around.is_file());
    let within = around.and_then(|around| Some((around, path.strip_prefix(around).ok()?)));
    within.unwrap_or((path, Path::new("")))
}

struct Sources {
    collector: Collector,
    /// Files that are read in place.
    databases: Vec<DataFile>,
    /// The output location, if the command writes files.
    out: Option<OutputPath>,
    log: LogIn,
}

impl Sources {
    /// Adds an archive's contents, or a single file.
    fn file(&mut self, path: &Path) -> Result<(), Failure> {
        let read = |error| Failure::Read { path: path.into(), error };
        let mut file = File::open(path).map_err(read)?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        // A compressed ZooKeeper snapshot must not be mistaken for an archive.
        let is_snapshot = FileKind::Snapshot.zxid(&name).is_some();
        let is_archive = !is_snapshot && archive::is_archive(&mut file).map_err(read)?;
        if is_archive || !etcd_datadir::may_be_database(&name) {
            self.collector.file(BufReader::new(file), &name)?;
        } else {
            self.databases.push(DataFile::paged(name, host_file::open(path)?));
        }
        Ok(())
    }

    /// Adds all files under a directory. `around` has its ancestors, to detect link cycles.
    fn folder(
        &mut self,
        folder: &Path,
        prefix: &str,
        around: &mut Vec<PathBuf>,
    ) -> Result<(), Failure> {
        if around.len() > DEPTH_MAX {
            let limit = format!("{DEPTH_MAX} nested directories");
            return Err(self.collector.too_large(&limit).into());
        }
        let read = |error| Failure::Read { path: folder.into(), error };
        let place = folder.canonicalize().map_err(read)?;
        if around.contains(&place) {
            return Err(read(io::Error::other("symbolic link to one of its parent directories")));
        }
        self.out.as_ref().map_or(Ok(()), |out| out.check_outside(&place))?;
        around.push(place);
        let paths = sorted_entries(folder)?;
        if paths.is_empty() {
            self.collector.add_folder(prefix)?;
        }
        for path in paths {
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
        archive::is_read_whole(name) && !is_in_pieces
    }

    /// Adds one directory entry.
    fn entry(&mut self, path: &Path, name: &str, around: &mut Vec<PathBuf>) -> Result<(), Failure> {
        let read = |error| Failure::Read { path: path.into(), error };
        let found = fs::metadata(path).map_err(read)?;
        if found.is_dir() {
            self.folder(path, &format!("{name}/"), around)?;
        } else if found.is_file() && etcd_datadir::is_database(name) {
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

/// Whether a server would read a file or directory with this name.
fn is_needed(name: &str) -> bool {
    let last = name.rsplit('/').next().unwrap_or(name);
    let is_folder = matches!(last, "member" | "wal" | "snap" | "version-2");
    let of_zookeeper =
        [FileKind::Log, FileKind::Snapshot].iter().any(|kind| kind.zxid(last).is_some());
    is_folder || of_zookeeper || etcd_datadir::is_database(name) || archive::is_read_whole(name)
}

/// Warns about log entries that are ignored because the member cannot tell whether they are committed.
pub(crate) fn warn_of_uncommitted(entries: Option<Uncommitted>) {
    if let Some(entries) = entries {
        crate::output::warn(entries);
    }
}

/// Prints warnings, if there are any.
pub(crate) fn warn(warnings: impl IntoIterator<Item = impl std::fmt::Display>) {
    warnings.into_iter().for_each(crate::output::warn);
}

/// Warns if the keys may be wrong because the log is missing, the log belongs to another history, or delta snapshots
/// are ignored.
pub(crate) fn warn_of_log(directory: &etcd_datadir::DataDir) {
    for warning in directory.history_warning().into_iter().chain(directory.deltas_warning()) {
        crate::output::warn(warning);
    }
    if directory.kind() == Kind::Etcd && directory.segments().is_empty() {
        crate::output::warn(
            "the log (member/wal) is missing, so writes after the database's last commit are not included",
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
