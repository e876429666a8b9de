//! Handles etcd 2 data directories, which have a WAL and snapshots but no database, and no preallocated WAL space.
//!
//! etcd 3.0 and 3.1 create the database at startup. Later releases create it only if there is no snapshot.

use super::kind::SNAP_DIRECTORY;
use super::members;
use super::request::v2_request;
use super::wal::{Contents, log_outline};
use crate::{DataDir, DataDirError, DataFile};
use bolt::{Build, BuildError};
use etcd::membership::{Cluster, VERSION_PATH};
use etcd::mvcc::Bucket;

/// Whether the cluster version is 2.x, according to the readable WAL or else the newest snapshot.
pub(crate) fn is_one(directory: &DataDir) -> bool {
    let log = log_outline(directory);
    let mut requests = log.iter().rev().filter_map(v2_request);
    match requests.find(|request| request.path == VERSION_PATH) {
        Some(request) => request.val.starts_with(b"2."),
        None => members::newest(directory).is_some_and(|cluster| is_version(&cluster)),
    }
}

/// Whether the cluster version is 2.x.
pub(crate) fn is_version(cluster: &Cluster) -> bool {
    cluster.version().is_some_and(|version| version.starts_with("2."))
}

/// Adds an empty database at the index of the startup snapshot. Returns `None` if a database exists or is not needed.
pub(crate) fn with_database(directory: &DataDir) -> Result<Option<DataDir>, DataDirError> {
    let path = format!("{SNAP_DIRECTORY}db");
    if directory.files().iter().any(|file| file.path == path) || !is_one(directory) {
        return Ok(None);
    }
    let Some(snapshot) = Contents::of(directory).snapshot else { return Ok(None) };
    let bytes = database(snapshot.index).expect("it is written to memory");
    let files = directory.files().iter().cloned();
    DataDir::from_files(files.chain([DataFile::new(path, bytes, 0)])).map(Some)
}

/// Builds an empty database whose consistent index is `index`.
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
