//! Finds the WAL of a server that ran with `--wal-dir`, which is outside the data directory.

use super::kind::WAL_DIRECTORY;
use super::members;
use crate::{DataDir, DataFile, Kind};
use etcd::wal::SegmentName;

/// Attaches a separate WAL directory to a data directory that has no WAL. Returns `None` unless `files` has exactly one
/// such directory and it belongs to a member of this cluster.
pub(crate) fn joined(directory: &DataDir, files: &[DataFile]) -> Option<DataDir> {
    if directory.kind() != Kind::Etcd || !directory.segments().is_empty() {
        return None;
    }
    let folder = only_folder(files)?;
    let log = files.iter().filter_map(|file| {
        let name = file.path.strip_prefix(folder)?;
        Some(file.at(format!("{WAL_DIRECTORY}{name}")))
    });
    let own = directory.files().iter().filter(|file| !file.path.starts_with(WAL_DIRECTORY));
    let all = own.cloned().chain(log).collect();
    let joined = DataDir::new(Kind::Etcd, all, directory.folder().to_owned());
    is_of_one_member(&joined).then(|| DataDir { log_folder: Some(folder.to_owned()), ..joined })
}

/// The only directory with WAL segments, ignoring the WALs of other data directories.
fn only_folder(files: &[DataFile]) -> Option<&str> {
    let mut folders = files.iter().filter_map(log_folder);
    let first = folders.next()?;
    folders.all(|folder| folder == first).then_some(first)
}

/// The directory of a WAL segment, unless it is a `member/wal`.
fn log_folder(file: &DataFile) -> Option<&str> {
    let (folder, name) = file.path.split_at(file.path.rfind('/')? + 1);
    SegmentName::parse(name).filter(|_| !folder.ends_with(WAL_DIRECTORY)).map(|_| folder)
}

/// Whether the newest snapshot or the database lists the WAL's member.
fn is_of_one_member(directory: &DataDir) -> bool {
    let Some(id) = directory.log().find_map(|record| record.member_id) else { return false };
    let in_database = || members::of_backend(&directory.backend().ok()?).ok();
    let lists_it = |cluster: etcd::membership::Cluster| cluster.member(id).is_some();
    members::newest(directory).is_some_and(lists_it) || in_database().is_some_and(lists_it)
}
