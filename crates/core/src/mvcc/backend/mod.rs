//! The storage backend: named buckets of ordered byte keys.
//!
//! Changes accumulate in a batch and become durable together when [`Backend::commit`] commits the batch. Reads see the
//! open batch. A crash never leaves a partial batch, so data and a consistent index written in one batch stay in step.
//!
//! * [`DiskBackend`] is the bbolt file that a server uses. Its commits take time, so `commit` only requests a commit.
//!   The owner of the disk must run the commit before applying anything else.
//! * [`FileBackend`] overlays changes on a read-only file, for the data directory tools.
//! * [`MemoryBackend`] keeps the buckets in persistent maps, for tests that do not depend on the file format.

mod buffer;
mod disk;
mod file;
mod memory;
mod opening;
#[cfg(test)]
mod tests;

pub(crate) use self::disk::FILL_PERCENT_OF_REVISIONS;
pub use self::disk::{BackendError, BackendOptions, Busy, DiskBackend};
pub use file::FileBackend;
pub use memory::MemoryBackend;
pub use opening::{Opened, Opening};

use std::ops::ControlFlow;

use bytes::Bytes;

/// A key in [`Bucket::Auth`]. Its value counts changes to users and roles, starting at 1 (8 bytes, big-endian).
pub const AUTH_REVISION: &[u8] = b"authRevision";

/// The top-level buckets of etcd's backend.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bucket {
    /// Revisions.
    Key,
    /// `consistent_index`, `scheduledCompactRev`, `finishedCompactRev`.
    Meta,
    /// Leases by ID.
    Lease,
    /// Raised alarms.
    Alarm,
    /// Whether authentication is enabled, and the auth revision.
    Auth,
    /// Roles by name.
    AuthRoles,
    /// Users by name.
    AuthUsers,
    /// Members by ID.
    Members,
    /// The IDs of removed members, which cannot be reused.
    MembersRemoved,
    /// The cluster version.
    Cluster,
}

impl Bucket {
    /// All buckets, in the order of their names.
    pub const ALL: [Self; 10] = [
        Self::Alarm,
        Self::Auth,
        Self::AuthRoles,
        Self::AuthUsers,
        Self::Cluster,
        Self::Key,
        Self::Lease,
        Self::Members,
        Self::MembersRemoved,
        Self::Meta,
    ];

    /// The name in the file.
    pub fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Meta => "meta",
            Self::Lease => "lease",
            Self::Alarm => "alarm",
            Self::Auth => "auth",
            Self::AuthRoles => "authRoles",
            Self::AuthUsers => "authUsers",
            Self::Members => "members",
            Self::MembersRemoved => "members_removed",
            Self::Cluster => "cluster",
        }
    }
}

/// A callback for each key and value in a scan. It returns `Break` to stop the scan.
pub type Visit<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// Ordered buckets with batched, atomic commits.
pub trait Backend {
    /// The value under `key`.
    fn get(&self, bucket: Bucket, key: &[u8]) -> Option<Bytes>;

    /// Calls `read` for each key that exists, with the key's position in `keys` and its borrowed value. Lookups can be
    /// faster if the keys ascend.
    fn lend_each<K: AsRef<[u8]>>(
        &self,
        bucket: Bucket,
        keys: impl Iterator<Item = K>,
        read: impl FnMut(usize, &[u8]),
    );

    /// Visits the keys from `from` (inclusive) to `to` (exclusive), in order.
    fn scan(&self, bucket: Bucket, from: &[u8], to: Option<&[u8]>, visit: &mut Visit<'_>);

    /// Sets `key` in the open batch.
    fn put(&mut self, bucket: Bucket, key: &[u8], value: Bytes) {
        self.put_bytes(bucket, Bytes::copy_from_slice(key), value);
    }

    /// Like `put`, but does not copy the key.
    fn put_bytes(&mut self, bucket: Bucket, key: Bytes, value: Bytes);

    /// Deletes `key` in the open batch. A missing key is ignored.
    fn delete(&mut self, bucket: Bucket, key: &[u8]);

    /// The number of changes in the open batch.
    fn pending(&self) -> usize;

    /// Commits the batch, or requests a commit. See [`Backend::wants_commit`].
    fn commit(&mut self);

    /// Whether a commit is pending. Nothing more may be applied until it has run.
    fn wants_commit(&self) -> bool {
        false
    }

    /// Size of the file, free pages included.
    fn size_bytes(&self) -> u64;

    /// The size of the file, excluding free pages.
    fn in_use_bytes(&self) -> u64 {
        self.size_bytes()
    }
}

/// The bucket's index in per-bucket arrays.
fn slot(bucket: Bucket) -> usize {
    bucket as usize
}
