//! Directories of etcd 2: a log and snapshots without a database, and no space reserved after the last record.
//!
//! 3.0 and 3.1 create the database when they start. Later servers do so only if there is no snapshot yet.

use super::inspect::{Contents, log_outline};
use super::kind::SNAP_DIRECTORY;
use super::request::v2_request;
use super::{DataDir, DataDirError, DataFile, members};
use crate::bolt::{Build, BuildError};
use crate::membership::{Cluster, VERSION_PATH};
use crate::mvcc::Bucket;

/// Whether the cluster of a directory has a version of etcd 2, by its log as far as that can be read, or else by its
/// newest snapshot.
pub(super) fn is_one(directory: &DataDir) -> bool {
    let log = log_outline(directory);
    let mut requests = log.iter().rev().filter_map(v2_request);
    match requests.find(|request| request.path == VERSION_PATH) {
        Some(request) => request.val.starts_with(b"2."),
        None => members::newest(directory).is_some_and(|cluster| is_version(&cluster)),
    }
}

/// Whether a cluster has a version of etcd 2.
pub(super) fn is_version(cluster: &Cluster) -> bool {
    cluster.version().is_some_and(|version| version.starts_with("2."))
}

/// Adds an empty database as of the snapshot from which a server starts; nothing if there is a database, or no need
/// of one.
pub(super) fn with_database(directory: &DataDir) -> Result<Option<DataDir>, DataDirError> {
    let path = format!("{SNAP_DIRECTORY}db");
    if directory.files().iter().any(|file| file.path == path) || !is_one(directory) {
        return Ok(None);
    }
    let Some(snapshot) = Contents::of(directory).snapshot else { return Ok(None) };
    let bytes = database(snapshot.index).expect("it is written to memory");
    let files = directory.files().iter().cloned();
    DataDir::from_files(files.chain([DataFile::new(path, bytes, 0)])).map(Some)
}

/// An empty database that has the changes of the entries up to `index`.
fn database(index: u64) -> Result<Vec<u8>, BuildError> {
    let mut bytes = Vec::new();
    let mut build = Build::begin(&mut bytes);
    for bucket in Bucket::ALL {
        build.bucket(bucket.name().as_bytes())?;
        if bucket == Bucket::Meta {
            build.put(b"consistent_index", &index.to_be_bytes())?;
        }
    }
    build.finish()?;
    Ok(bytes)
}
