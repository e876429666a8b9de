//! Holds back the permissions that only some releases grant, until a later request proves them.
//!
//! etcd before 3.4.25 and 3.5.8 grants a permission with an empty key or range, and counts it in the auth revision. Such
//! a grant allows nothing, but it makes older tokens stale, and keeps a later permission with the same key from being
//! replaced. A write is accepted only with the current auth revision, so the next write proves the grant. A grant that no
//! request proves is left out.

use bytes::Bytes;
use etcd::apply::Applier;
use etcd::auth::AuthStore;
use etcd::mvcc::{Backend as _, Bucket, FileBackend};
use etcd::proto::etcdserverpb::InternalRaftRequest;

pub(super) const AUTH_BUCKETS: [Bucket; 3] = [Bucket::Auth, Bucket::AuthUsers, Bucket::AuthRoles];

/// The grants that are held back, and what is needed to apply them in their place.
#[derive(Debug, Clone, Default)]
pub(super) struct DoubtedGrants {
    /// The contents of [`AUTH_BUCKETS`] before the first change.
    before: [Vec<(Bytes, Bytes)>; 3],
    /// The changes to users and roles since the first doubted grant, each with whether it is doubted.
    changes: Vec<(InternalRaftRequest, bool)>,
}

impl DoubtedGrants {
    pub(super) fn is_empty(&self) -> bool {
        self.changes.iter().all(|(_, is_doubted)| !is_doubted)
    }

    pub(super) fn hold(&mut self, log: &Applier<FileBackend>, grant: InternalRaftRequest) {
        if self.is_empty() {
            self.before = AUTH_BUCKETS.map(|bucket| log.store().backend().bucket(bucket));
            self.changes.clear();
        }
        self.changes.push((grant, true));
    }

    /// Records a change that was attempted after a doubted grant.
    pub(super) fn follow(&mut self, change: InternalRaftRequest) {
        self.changes.push((change, false));
    }

    /// Applies the oldest grants until the auth revision is `revision`. A server can be upgraded between two grants.
    pub(super) fn apply_until(&mut self, log: &mut Applier<FileBackend>, revision: u64) {
        while AuthStore(log).revision() < revision {
            let Some(oldest) = self.changes.iter_mut().find(|change| change.1) else { return };
            oldest.1 = false;
            self.redo(log);
        }
    }

    fn redo(&self, log: &mut Applier<FileBackend>) {
        let backend = log.store_mut().backend_mut();
        for (bucket, before) in AUTH_BUCKETS.into_iter().zip(&self.before) {
            for (key, _) in backend.bucket(bucket) {
                backend.delete(bucket, &key);
            }
            for (key, value) in before {
                backend.put(bucket, key, value.clone());
            }
        }
        for (change, _) in self.changes.iter().filter(|change| !change.1) {
            // A change that fails here failed in the server too.
            _ = AuthStore(log).change(change.clone());
        }
    }
}
