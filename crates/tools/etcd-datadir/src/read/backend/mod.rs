//! Opens the backend, which is the bbolt file that holds keys, leases, alarms and members.
//!
//! The backend is `member/snap/db`, a bare bbolt file, or the output of `etcdctl snapshot save`. A snapshot file is a
//! bbolt file followed by its 32-byte SHA-256, so its length is 32 more than a multiple of 512. Reading stops at the
//! first damage and reports its file and offset. [`bolt::File::check`] checks all pages.

pub(crate) mod contents;
mod digest;
mod error;

use bytes::Bytes;

pub(crate) use contents::check_pair;
pub use error::BackendError;

use super::kind::SNAP_DIRECTORY;
use crate::{DataDir, DataFile, Kind};
use bolt::{File, Problem};
use etcd::mvcc::{Bucket, DatabaseStatus, FileBackend, RestoreError, Rules, Store, Survey};
use etcd::proto::leasepb::Lease;
use etcd::proto::rpc::AlarmMember;
use etcd::snap::DIGEST_BYTES;
use etcd_fields::masking::masked_text;

/// An open backend.
#[derive(Debug, Clone)]
pub struct BackendFile {
    path: String,
    file: File,
}

impl BackendFile {
    /// Opens the backend of a directory.
    pub(crate) fn of(directory: &DataDir) -> Result<BackendFile, BackendError> {
        let path = match directory.kind() {
            Kind::Etcd => format!("{SNAP_DIRECTORY}db"),
            Kind::EtcdSnapshot | Kind::Bbolt => match directory.files() {
                [only] => only.path.clone(),
                _ => return Err(BackendError::Missing { path: "a bbolt file".into() }),
            },
        };
        let file = directory.files().iter().find(|file| file.path == path);
        // bbolt treats an empty file like a missing file and creates a new database.
        let Some(file) = file.filter(|file| !file.is_empty()) else {
            return Err(BackendError::Missing { path });
        };
        BackendFile::open(path, file)
    }

    /// Opens the backend at `path`. A missing file is an error.
    pub(crate) fn at(directory: &DataDir, path: &str) -> Result<BackendFile, BackendError> {
        let missing = || BackendError::Missing { path: path.into() };
        BackendFile::received(directory, path)?.ok_or_else(missing)
    }

    /// Opens the backend at `path`, if the file exists.
    pub(crate) fn received(
        directory: &DataDir,
        path: &str,
    ) -> Result<Option<BackendFile>, BackendError> {
        let file = directory.files().iter().find(|file| file.path == path);
        file.map(|file| BackendFile::open(path.into(), file)).transpose()
    }

    /// Opens a file, whose path in the directory is `path`.
    pub(crate) fn open(path: String, file: &DataFile) -> Result<BackendFile, BackendError> {
        match File::of(&file.until(database_bytes(file))) {
            Ok(file) => Ok(BackendFile { path, file }),
            Err(error) => Err(BackendError::Open { path, error }),
        }
    }

    /// Reads the file from the root page of another commit.
    pub(crate) fn with_root(&self, root: u64) -> BackendFile {
        BackendFile { path: self.path.clone(), file: self.file.with_root(root) }
    }

    /// Path in the directory.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The underlying bbolt file.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// Restores the store as a server does. Values stay in the file.
    pub fn store(&self, rules: Rules) -> Result<Store<FileBackend>, BackendError> {
        self.restore(|backend| Store::restore(backend, rules))
    }

    /// Like `store`, but indexes only the selected keys. See [`Store::restore_keys`].
    pub(crate) fn store_of_keys(
        &self,
        rules: Rules,
        is_selected: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Store<FileBackend>, BackendError> {
        self.restore(|backend| Store::restore_keys(backend, rules, is_selected))
    }

    /// Like `store_of_keys`, for a file whose revisions are already validated.
    pub(crate) fn store_of_read_keys(
        &self,
        rules: Rules,
        is_selected: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Store<FileBackend>, BackendError> {
        contents::check_others(self)?;
        self.make(|backend| Store::restore_keys(backend, rules, is_selected))
    }

    /// Computes the revision and hash that a server would report, in bounded memory.
    pub fn survey(&self, rules: Rules) -> Result<Survey, BackendError> {
        self.restore(|backend| Survey::of(&backend, rules))
    }

    /// Validates all buckets, then calls `make` with the backend.
    fn restore<T>(
        &self,
        make: impl FnOnce(FileBackend) -> Result<T, RestoreError>,
    ) -> Result<T, BackendError> {
        contents::check(self)?;
        self.make(make)
    }

    fn make<T>(
        &self,
        make: impl FnOnce(FileBackend) -> Result<T, RestoreError>,
    ) -> Result<T, BackendError> {
        let backend =
            FileBackend::new(self.file.clone()).map_err(|problem| self.damage(problem))?;
        let result = make(backend.clone());
        if let Some(problem) = backend.problem() {
            return Err(self.damage(problem));
        }
        result.map_err(|error| BackendError::Restore { path: self.path.clone(), error })
    }

    /// Whether the root bucket is readable and has no `key` bucket, which every etcd creates at startup.
    pub(crate) fn lacks_keys(&self) -> bool {
        self.file.root().bucket(Bucket::Key.name().as_bytes()).is_ok_and(|found| found.is_none())
    }

    /// The hash that `etcdctl snapshot status` prints.
    pub fn snapshot_hash(&self) -> Result<u32, BackendError> {
        self.status().map(|status| status.hash)
    }

    pub(crate) fn status(&self) -> Result<DatabaseStatus, BackendError> {
        DatabaseStatus::of(&self.file).map_err(|problem| self.damage(problem))
    }

    /// The leases, sorted by ID.
    pub fn leases(&self) -> Result<Vec<Lease>, BackendError> {
        let mut leases: Vec<Lease> = self.decode_all(Bucket::Lease, |item| item.value.clone())?;
        ordered::sort_by_key(&mut leases, |lease| lease.id);
        Ok(leases)
    }

    /// The active alarms.
    pub fn alarms(&self) -> Result<Vec<AlarmMember>, BackendError> {
        self.decode_all(Bucket::Alarm, |item| item.key.clone())
    }

    /// The index of the last applied entry, or 0 if the backend does not record it.
    pub(crate) fn consistent_index(&self) -> Result<u64, BackendError> {
        let mut index = 0;
        contents::each(self, Bucket::Meta.name(), &mut |item| {
            if item.key[..] == *b"consistent_index" {
                index = contents::index(&item.value)?;
            }
            Ok(())
        })?;
        Ok(index)
    }

    /// Returns the value of a key, if the bucket and the key exist.
    pub fn value(&self, bucket: &str, key: &str) -> Result<Option<Bytes>, BackendError> {
        let found = self.file.root().bucket(bucket.as_bytes()).and_then(|bucket| {
            let Some(bucket) = bucket else { return Ok(None) };
            bucket.get(key.as_bytes())
        });
        match found.map_err(|problem| self.damage(problem))? {
            Some(bolt::Value::Bytes(value)) => Ok(Some(value)),
            Some(bolt::Value::Bucket(_)) | None => Ok(None),
        }
    }

    /// The cluster version and the storage version, if the backend has them.
    pub(crate) fn versions(&self) -> Result<Vec<String>, BackendError> {
        let cluster = self.value("cluster", "clusterVersion")?;
        let storage = self.value("meta", "storageVersion")?;
        let text = |bytes: Bytes| masked_text(&bytes);
        Ok(cluster.into_iter().chain(storage).map(text).collect())
    }

    /// Decodes a protobuf message from each item of a bucket.
    fn decode_all<M: prost::Message + Default>(
        &self,
        bucket: Bucket,
        bytes: impl Fn(&bolt::Item) -> Bytes,
    ) -> Result<Vec<M>, BackendError> {
        let mut messages = Vec::new();
        contents::each(self, bucket.name(), &mut |item| {
            let message = M::decode(bytes(item));
            messages.push(message.map_err(|error| format!("proto: {error}"))?);
            Ok(())
        })?;
        Ok(messages)
    }

    pub(crate) fn damage(&self, problem: Problem) -> BackendError {
        BackendError::Damaged { path: self.path.clone(), problem }
    }
}

/// Verifies the digest at the end of a snapshot file. A file without a digest passes.
pub(crate) fn check_digest(file: &DataFile) -> Result<(), BackendError> {
    if database_bytes(file) == file.len() { Ok(()) } else { digest::check(file) }
}

/// The length without the digest, if the file ends with one.
fn database_bytes(file: &DataFile) -> u64 {
    let extra = file.len() % 512;
    if extra == DIGEST_BYTES as u64 { file.len() - extra } else { file.len() }
}
