//! Locates the data directory and the log directory in a set of files.

use ordered::Set;
use zookeeper::database::Files;
use zookeeper::{FileKind, Zxid};

use super::{DataDir, DataDirError};
use files::DataFile;

/// The folder in which a server keeps logs and snapshots.
const VERSION_2: &str = "version-2/";

pub(super) fn find(mut files: Vec<DataFile>) -> Result<DataDir, DataDirError> {
    ordered::sort_by(&mut files, |a, b| a.path.cmp(&b.path));
    // Other folders are considered only if no `version-2` folder has such files.
    let in_place = |kind| folders(&files, kind, VERSION_2);
    let (mut snapshots, mut logs) = (in_place(FileKind::Snapshot), in_place(FileKind::Log));
    if snapshots.is_empty() && logs.is_empty() {
        let anywhere = |kind| folders(&files, kind, "");
        (snapshots, logs) = (anywhere(FileKind::Snapshot), anywhere(FileKind::Log));
    }
    let misplaced = log_with_snapshots(&files, &snapshots, &logs);
    snapshots.retain(|folder| Some(folder) != misplaced.as_ref());
    let data = outermost(&snapshots)?;
    // Use the log next to the snapshots, unless a separate log directory has a newer log.
    let own = data.as_ref().filter(|data| logs.contains(*data)).cloned();
    let apart = own.as_ref().and_then(|own| newer_log(&files, &logs, own));
    let stray = own.clone().filter(|_| apart.is_some());
    let log = apart.or(own).map_or_else(|| outermost(&logs), |log| Ok(Some(log)))?;
    let emptied = log.as_ref().filter(|_| data.is_none()).and_then(|log| emptied(&files, log));
    let data = data.or(emptied.clone());
    files.retain(|file| !name(&file.path).is_empty());
    let found = [data.as_deref(), log.as_deref()];
    if found == [None, None] {
        return Err(DataDirError::NotFound { files: files.len() });
    }
    let folder = around(found.into_iter().flatten());
    let is_in = |file: &DataFile, home: &Option<String>| {
        home.as_deref().is_some_and(|home| home == parent(&file.path))
    };
    let in_log: Set<&str> =
        files.iter().filter(|file| is_in(file, &log)).map(|file| name(&file.path)).collect();
    let is_read = |file: &&DataFile| {
        let name = name(&file.path);
        if FileKind::Log.zxid(name).is_none() {
            return is_in(file, &data);
        }
        is_in(file, &log) || (is_in(file, &stray) && !in_log.contains(name))
    };
    let read: Vec<DataFile> =
        files.iter().filter(is_read).filter_map(|file| below(file, &folder)).collect();
    let database = Files::of(&read);
    let log_folder = log.and_then(|log| Some(log.strip_prefix(&folder)?.to_owned()));
    let log_folder = log_folder.filter(|_| stray.is_some());
    let is_misplaced = |file: &&DataFile| {
        is_in(file, &misplaced) && FileKind::Snapshot.zxid(name(&file.path)).is_some()
    };
    let misplaced_snapshots = files
        .iter()
        .filter(is_misplaced)
        .filter_map(|file| Some(below(file, &folder)?.path))
        .collect();
    let files = files.iter().filter_map(|file| below(file, &folder)).collect();
    let emptied_folder = emptied.and_then(|it| Some(it.strip_prefix(&folder)?.to_owned()));
    Ok(DataDir {
        files,
        database,
        folder,
        log_folder,
        emptied_folder,
        misplaced_snapshots,
        strays: None,
    })
}

/// Finds the snapshot directory of a server that has only logs: the only other `version-2`, which may be empty, or
/// missing next to `myid`.
fn emptied(files: &[DataFile], log: &str) -> Option<String> {
    let server = log.strip_suffix(VERSION_2).filter(|_| !has_member_files(files, log))?;
    let home = |file: &DataFile| match parent(&file.path) {
        folder if name(folder.trim_end_matches('/')) == "version-2" => Some(folder.to_owned()),
        folder => (name(&file.path) == "myid").then(|| format!("{folder}{VERSION_2}")),
    };
    // A folder nested in a server's directory is a backup.
    let is_apart = |folder: &String| !folder.starts_with(server) && !is_named_for_logs(folder);
    let homes: Set<String> = files.iter().filter_map(home).filter(is_apart).collect();
    homes.first().filter(|_| homes.len() == 1).cloned()
}

/// Whether `myid` or an epoch file shows that a `version-2` is in a `dataDir`.
fn has_member_files(files: &[DataFile], folder: &str) -> bool {
    let server = folder.strip_suffix(VERSION_2).unwrap_or(folder);
    let of_member = [format!("{server}myid"), format!("{folder}currentEpoch")];
    files.iter().any(|file| of_member.contains(&file.path))
}

/// Returns the only folder with logs if it is a log directory that contains copies of the other folder's snapshots. A
/// folder with `myid` or epoch files belongs to another server.
fn log_with_snapshots(
    files: &[DataFile],
    snapshots: &Set<String>,
    logs: &Set<String>,
) -> Option<String> {
    let log = logs
        .first()
        .filter(|log| logs.len() == 1 && snapshots.len() == 2 && snapshots.contains(*log))?;
    let data = snapshots.iter().find(|folder| *folder != log)?;
    let server = log.strip_suffix(VERSION_2)?;
    let [in_data, in_log] = [data, log].map(|folder| extent(files, FileKind::Snapshot, folder));
    let is_copy = in_data > in_log || (in_data.0 == in_log.0 && is_named_for_logs(log));
    // A folder nested in a server's directory is a backup.
    (is_copy && !data.starts_with(server) && !has_member_files(files, log)).then(|| log.clone())
}

/// Returns the newest zxid and the number of files of a kind in a folder.
fn extent(files: &[DataFile], kind: FileKind, folder: &str) -> (Option<Zxid>, usize) {
    let names = files.iter().filter(|file| parent(&file.path) == folder);
    let zxids = names.filter_map(|file| kind.zxid(name(&file.path)));
    (zxids.clone().max(), zxids.count())
}

/// Whether a folder has a typical `dataLogDir` name: `datalog`, `txnlogs`, `log`.
fn is_named_for_logs(folder: &str) -> bool {
    let folder = folder.to_ascii_lowercase();
    ["log/version-2/", "logs/version-2/"].iter().any(|end| folder.ends_with(end))
}

/// Finds a log-only folder with newer or more log files than the data directory, as when `dataLogDir` was configured
/// later. If it has the same files or is nested, only its name distinguishes it from a backup.
fn newer_log(files: &[DataFile], logs: &Set<String>, own: &str) -> Option<String> {
    let of_logs = |folder: &str| extent(files, FileKind::Log, folder);
    let server = own.strip_suffix(VERSION_2)?;
    let is_log_directory = |folder: &&String| {
        let is_further = !folder.starts_with(server) && of_logs(folder) > of_logs(own);
        let is_named = is_named_for_logs(folder) && of_logs(folder).0 >= of_logs(own).0;
        *folder != own
            && (is_further || is_named)
            && extent(files, FileKind::Snapshot, folder).1 == 0
    };
    logs.iter().filter(is_log_directory).max_by_key(|folder| of_logs(folder)).cloned()
}

/// Returns the folders that contain files of a kind, each with a trailing `/`.
fn folders(files: &[DataFile], kind: FileKind, end: &str) -> Set<String> {
    let of_kind = files.iter().filter(|file| kind.zxid(name(&file.path)).is_some());
    let folders = of_kind.map(|file| parent(&file.path));
    let is_home = |folder: &&str| {
        folder.strip_suffix(end).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
    };
    folders.filter(is_home).map(str::to_string).collect()
}

/// Returns the folder that contains all the others, such as a data directory with backups inside.
fn outermost(folders: &Set<String>) -> Result<Option<String>, DataDirError> {
    let server = |folder: &str| folder.strip_suffix(VERSION_2).unwrap_or(folder).to_string();
    let Some(first) = folders.first() else { return Ok(None) };
    if folders.iter().all(|folder| folder.starts_with(&server(first))) {
        return Ok(Some(first.clone()));
    }
    Err(DataDirError::Several { folders: folders.iter().map(|folder| server(folder)).collect() })
}

/// Returns the common parent of the folders, without `version-2/`.
fn around<'a>(mut folders: impl Iterator<Item = &'a str>) -> String {
    let first = folders.next().unwrap_or_default();
    let first = first.strip_suffix(VERSION_2).unwrap_or(first);
    let Some(second) = folders.next() else { return first.into() };
    let ends = first.match_indices('/').map(|(at, _)| &first[..=at]);
    ends.rev().find(|folder| second.starts_with(folder)).unwrap_or_default().into()
}

fn below(file: &DataFile, folder: &str) -> Option<DataFile> {
    Some(file.at(file.path.strip_prefix(folder)?.to_string()))
}

/// Returns a file's folder with a trailing `/`, or an empty string at the top level.
fn parent(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |slash| slash + 1)]
}

fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(paths: &[&str]) -> Result<(String, Vec<String>), DataDirError> {
        let files = paths.iter().map(|path| DataFile::new(*path, Vec::new(), 0));
        let found = find(files.collect())?;
        let logs = found.database.logs.iter().map(|log| log.file.path.clone());
        let snapshots = found.database.snapshots.iter().map(|file| file.file.path.clone());
        Ok((found.folder.clone(), snapshots.chain(logs).collect()))
    }

    fn server(folder: &str, files: &[&str]) -> (String, Vec<String>) {
        (folder.to_string(), files.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn log_and_data_may_lie_apart() {
        let apart = ["zk/data/myid", "zk/data/version-2/snapshot.0", "zk/log/version-2/log.1"];
        let files = ["data/version-2/snapshot.0", "log/version-2/log.1"];
        assert_eq!(found(&apart).unwrap(), server("zk/", &files));
        let inside = ["data/version-2/snapshot.0", "data/log/version-2/log.1"];
        assert_eq!(
            found(&inside).unwrap(),
            server("data/", &["version-2/snapshot.0", "log/version-2/log.1"])
        );
    }

    #[test]
    fn a_part_of_a_directory_will_do() {
        assert_eq!(found(&["log.1", "snapshot.0"]).unwrap(), server("", &["snapshot.0", "log.1"]));
        assert_eq!(found(&["old/log.1"]).unwrap(), server("old/", &["log.1"]));
    }

    #[test]
    fn a_backup_inside_is_not_read_and_one_beside_is_a_question() {
        let inside = ["d/version-2/snapshot.5", "d/version-2/log.1", "d/old/version-2/log.9"];
        assert_eq!(
            found(&inside).unwrap(),
            server("d/", &["version-2/snapshot.5", "version-2/log.1"])
        );
        let several = ["n1/version-2/snapshot.0", "n2/version-2/snapshot.0"];
        let folders = vec!["n1/".to_string(), "n2/".to_string()];
        assert_eq!(found(&several), Err(DataDirError::Several { folders }));
    }

    #[test]
    fn a_newer_log_apart_is_the_servers_and_an_older_one_is_a_copy() {
        let snapshot = "data/version-2/snapshot.0";
        let own = ["data/version-2/log.1", "data/version-2/log.5"];
        let newer = [snapshot, own[0], own[1], "log/version-2/log.5", "log/version-2/log.9"];
        let read = [snapshot, own[0], "log/version-2/log.5", "log/version-2/log.9"];
        assert_eq!(found(&newer).unwrap(), server("", &read));
        let older = [snapshot, own[0], own[1], "copy/version-2/log.5"];
        let read = ["version-2/snapshot.0", "version-2/log.1", "version-2/log.5"];
        assert_eq!(found(&older).unwrap(), server("data/", &read));
    }

    fn directory(paths: &[&str]) -> Result<DataDir, DataDirError> {
        find(paths.iter().map(|path| DataFile::new(*path, Vec::new(), 0)).collect())
    }

    #[test]
    fn snapshots_in_the_log_directory_are_not_a_second_server() {
        let data = ["data/version-2/snapshot.0", "data/version-2/snapshot.5"];
        for (log, stray) in [("txn", 0), ("txn", 5), ("data/log", 5)] {
            let (log, stray) =
                (format!("{log}/version-2/log.1"), format!("{log}/version-2/snapshot.{stray}"));
            let found = directory(&[data[0], data[1], &log, &stray]).unwrap();
            assert_eq!(
                (found.database.snapshots.len(), found.misplaced_snapshots.len()),
                (2, 1),
                "{stray}"
            );
        }
        let other = ["n2/version-2/log.1", "n2/version-2/snapshot.0"];
        assert!(directory(&[data[0], data[1], other[0], other[1], "n2/myid"]).is_err(), "a member");
        assert!(
            directory(&["backup/version-2/snapshot.0", other[0], other[1]]).is_err(),
            "a backup"
        );
    }

    #[test]
    fn logs_that_were_copied_to_the_log_directory_are_still_among_the_snapshots() {
        let own = ["data/version-2/snapshot.0", "data/version-2/log.5"];
        for apart in [
            &["txn/version-2/log.1", "txn/version-2/log.5"][..],
            &["datalog/version-2/log.5"],
            &["data/log/version-2/log.9"],
        ] {
            assert!(directory(&[&own, apart].concat()).unwrap().log_folder.is_some(), "{apart:?}");
        }
    }

    #[test]
    fn other_files_are_no_data_directory() {
        assert_eq!(found(&["log.txt", "a/b"]), Err(DataDirError::NotFound { files: 2 }));
    }
}
