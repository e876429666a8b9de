//! The lessor, which tracks leases and their attached keys, and expires leases on the leader.
//!
//! # Contract
//!
//! Log entries grant, revoke and checkpoint leases, identically on every member. Only the *primary* lessor, on the
//! leader, tracks expiry times. A leader becomes primary when it has applied the first entry of its term. It then gives
//! each lease its full remaining TTL plus one election timeout. It stops being primary when it loses leadership.
//!
//! The lessor only reports expired leases. The server proposes their revocation as the leader of that term, so a former
//! leader cannot revoke a lease.
//!
//! ```text
//! granted ─(promote: now + remaining + election timeout)→ ticking ─(renew: now + ttl)→ ticking
//!    ↑                                                       │ expires
//!    └───────────(demote: no expiry)────────────────────────┤
//!                                                   reported every retry_ns until revoked
//! ```
//!
//! The `lease` bucket stores each lease under its ID (eight bytes, big-endian). Attachments are stored with the keys,
//! not with the lease. All points in time are nanoseconds on the server's clock.
//!
//! Source: etcd release-3.4, `lease/{lessor,lease_queue}.go`.

mod clock;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use ordered::{SharedMap, SharedSet};

use crate::mvcc::{Backend, Bucket, Committed, Store, WriteTxn};
use crate::proto::leasepb;
use crate::proto::rpc::LeaseCheckpoint;
use crate::request::RequestError;
use clock::Clock;
use prost::Message as _;

/// The maximum TTL, in seconds.
pub const TTL_MAX: i64 = 9_000_000_000;

/// A server's lease configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseRules {
    /// The minimum TTL, in seconds: one and a half election timeouts, rounded up.
    pub ttl_min: i64,
    /// How often the leader writes the remaining TTL of long leases to the log
    /// (`--experimental-enable-lease-checkpoint`). The default, `None`, disables checkpoints.
    pub checkpoint_ns: Option<u64>,
    /// Whether checkpoints are stored in the backend (`--experimental-enable-lease-checkpoint-persist`).
    pub persists_checkpoints: bool,
    /// The delay before an expired lease that was not revoked is reported again. It equals the proposal timeout.
    pub retry_ns: u64,
}

impl Default for LeaseRules {
    /// The settings for an election timeout of one second.
    fn default() -> Self {
        Self {
            ttl_min: 2,
            checkpoint_ns: None,
            persists_checkpoints: false,
            retry_ns: 7 * NANOS_PER_SECOND,
        }
    }
}

/// A lease.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lease {
    /// The granted TTL, in seconds.
    pub ttl: i64,
    /// The remaining TTL at the last checkpoint, in seconds. 0 means the full TTL.
    pub remaining_ttl: i64,
    /// The attached keys.
    pub keys: SharedSet<Bytes>,
}

/// All leases on one server.
///
/// * A key is attached to at most one lease, and appears in that lease's `keys`.
/// * Leases do not expire without a clock.
#[derive(Debug, Clone, Default)]
pub struct Lessor {
    rules: LeaseRules,
    leases: SharedMap<i64, Lease>,
    keys: SharedMap<Bytes, i64>,
    /// Present only on the primary.
    clock: Option<Clock>,
}

impl Lessor {
    /// Loads the leases from the backend and attaches the keys in `attached`.
    pub fn restore<B: Backend>(
        store: &Store<B>,
        attached: impl IntoIterator<Item = (Bytes, i64)>,
    ) -> Self {
        let mut lessor = Self::default();
        store.backend().scan(Bucket::Lease, &[], None, &mut |_, value| {
            // etcd exits on a row that does not decode. No server writes such a row.
            if let Ok(lease) = leasepb::Lease::decode(value) {
                let leasepb::Lease { id, ttl, remaining_ttl } = lease;
                let lease = Lease { ttl, remaining_ttl, keys: SharedSet::new() };
                lessor.leases.insert(id, lease);
            }
            std::ops::ControlFlow::Continue(())
        });
        for (key, id) in attached {
            lessor.attach(key, id);
        }
        lessor
    }

    /// Replaces the leases and drops the clock. A leader's store is never replaced.
    pub(crate) fn replace(&mut self, other: Self) {
        *self = Self { rules: self.rules, ..other };
    }

    /// Sets the lease configuration.
    pub fn set_rules(&mut self, rules: LeaseRules) {
        self.rules = rules;
    }

    /// All leases by ID.
    pub fn leases(&self) -> impl Iterator<Item = (i64, &Lease)> {
        self.leases.iter().map(|(id, lease)| (*id, lease))
    }

    /// The lease with this ID, if it exists.
    pub fn lease(&self, id: i64) -> Option<&Lease> {
        self.leases.get(&id)
    }

    /// Whether there is such a lease.
    pub fn exists(&self, id: i64) -> bool {
        self.leases.contains_key(&id)
    }

    /// Grants a lease and returns its TTL in seconds.
    pub fn grant<B: Backend>(
        &mut self,
        store: &mut Store<B>,
        id: i64,
        ttl: i64,
        now_ns: u64,
    ) -> Result<i64, RequestError> {
        if id == 0 {
            return Err(RequestError::LeaseNotFound);
        }
        if ttl > TTL_MAX {
            return Err(RequestError::LeaseTtlTooLarge);
        }
        if self.exists(id) {
            return Err(RequestError::LeaseExists);
        }
        let lease = Lease { ttl: ttl.max(self.rules.ttl_min), ..Lease::default() };
        let ttl = lease.ttl;
        persist(store, id, &lease);
        if let Some(clock) = &mut self.clock {
            clock.start(id, ttl, now_ns, self.rules.checkpoint_ns);
        }
        self.leases.insert(id, lease);
        Ok(ttl)
    }

    /// Revokes a lease and deletes its keys, in key order and in one revision. Returns the changes.
    pub fn revoke<B: Backend>(
        &mut self,
        store: &mut Store<B>,
        id: i64,
    ) -> Result<Committed, RequestError> {
        let lease = self.leases.remove(&id).ok_or(RequestError::LeaseNotFound)?;
        if let Some(clock) = &mut self.clock {
            clock.stop(id);
        }
        let mut txn: WriteTxn<'_, B> = store.write();
        for key in lease.keys.iter() {
            self.keys.remove(key);
            txn.delete_range(&crate::mvcc::KeyRange::One(key.clone()));
        }
        txn.unset(Bucket::Lease, &id.to_be_bytes());
        Ok(txn.end())
    }

    /// Records the remaining TTLs that the leader checkpointed. Unknown leases are ignored.
    pub fn checkpoint<B: Backend>(
        &mut self,
        store: &mut Store<B>,
        checkpoints: &[LeaseCheckpoint],
        now_ns: u64,
    ) {
        for checkpoint in checkpoints {
            let Some(lease) = self.leases.get_mut(&checkpoint.id) else { continue };
            lease.remaining_ttl = checkpoint.remaining_ttl;
            if self.rules.persists_checkpoints {
                persist(store, checkpoint.id, lease);
            }
            if let Some(clock) = &mut self.clock {
                let remaining = remaining(lease);
                clock.schedule_checkpoint(
                    checkpoint.id,
                    remaining,
                    now_ns,
                    self.rules.checkpoint_ns,
                );
            }
        }
    }

    /// Updates attachments after a transaction. A put attaches the key only to the lease that it specifies, and a
    /// deletion detaches the key.
    pub fn follow(&mut self, changes: &Committed) {
        for kv in &changes.changes {
            let is_deleted = kv.create_revision == 0;
            if is_deleted || kv.lease == 0 {
                self.detach(&kv.key);
            } else {
                self.attach(kv.key.clone(), kv.lease);
            }
        }
    }

    /// Attaches a key to a lease. If the lease does not exist, the key is left detached.
    fn attach(&mut self, key: Bytes, id: i64) {
        if self.keys.get(&key) == Some(&id) {
            return;
        }
        self.detach(&key);
        if let Some(lease) = self.leases.get_mut(&id) {
            lease.keys.insert(key.clone());
            self.keys.insert(key, id);
        }
    }

    fn detach(&mut self, key: &Bytes) {
        if let Some(id) = self.keys.remove(key)
            && let Some(lease) = self.leases.get_mut(&id)
        {
            lease.keys.remove(key);
        }
    }

    /// Starts the clock on a new leader. Each lease gets its remaining TTL plus `extension_ns`.
    pub fn promote(&mut self, now_ns: u64, extension_ns: u64) {
        let ttls = self.leases.iter().map(|(id, lease)| (*id, remaining(lease)));
        self.clock = Some(Clock::new(ttls, now_ns, extension_ns, self.rules.checkpoint_ns));
    }

    /// Stops the clock when the server loses leadership.
    pub fn demote(&mut self) {
        self.clock = None;
    }

    /// Whether this lessor tracks expiry times.
    pub fn is_primary(&self) -> bool {
        self.clock.is_some()
    }

    /// When a lease expires. Returns `None` if this lessor is not primary or the lease does not exist.
    pub fn expires_ns(&self, id: i64) -> Option<u64> {
        self.clock.as_ref()?.expires_ns(id)
    }

    /// Renews a lease and returns its TTL in seconds. The caller must have checked that the lease has not expired.
    ///
    /// The second value is `true` if the caller must clear the lease's checkpoint through the log.
    pub fn renew(&mut self, id: i64, now_ns: u64) -> Option<(i64, bool)> {
        let (clock, lease) = (self.clock.as_mut()?, self.leases.get_mut(&id)?);
        let has_checkpoint = lease.remaining_ttl > 0 && self.rules.checkpoint_ns.is_some();
        if has_checkpoint {
            lease.remaining_ttl = 0;
        }
        clock.extend(id, remaining(lease), now_ns);
        Some((lease.ttl, has_checkpoint))
    }

    /// Returns up to `limit` expired leases. A lease that is not revoked is returned again after
    /// [`LeaseRules::retry_ns`].
    pub fn take_expired(&mut self, now_ns: u64, limit: usize) -> Vec<i64> {
        let retry_ns = self.rules.retry_ns;
        self.clock
            .as_mut()
            .map_or_else(Vec::new, |clock| clock.take_expired(now_ns, limit, retry_ns))
    }

    /// Up to `limit` checkpoints that are due.
    pub fn take_checkpoints(&mut self, now_ns: u64, limit: usize) -> Vec<LeaseCheckpoint> {
        let Some(clock) = &mut self.clock else { return Vec::new() };
        let due = clock.take_due_checkpoints(now_ns, limit).into_iter();
        due.filter_map(|(id, left_ns)| {
            let remaining_ttl = i64::try_from(left_ns.div_ceil(NANOS_PER_SECOND)).ok()?;
            let ttl = self.leases.get(&id)?.ttl;
            (remaining_ttl < ttl).then_some(LeaseCheckpoint { id, remaining_ttl })
        })
        .collect()
    }

    /// Lease IDs in the order of `Lease.LeaseLeases`: by expiry on the primary, otherwise by ID.
    pub fn ids(&self) -> Vec<i64> {
        match &self.clock {
            Some(clock) => clock.ids_by_expiry(),
            None => self.leases.keys().copied().collect(),
        }
    }
}

pub(crate) const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// The TTL, in seconds, that a lease gets when its clock starts.
fn remaining(lease: &Lease) -> i64 {
    if lease.remaining_ttl > 0 { lease.remaining_ttl } else { lease.ttl }
}

fn persist<B: Backend>(store: &mut Store<B>, id: i64, lease: &Lease) {
    let Lease { ttl, remaining_ttl, .. } = *lease;
    let row = leasepb::Lease { id, ttl, remaining_ttl };
    store.set(Bucket::Lease, &id.to_be_bytes(), Bytes::from(row.encode_to_vec()));
}
