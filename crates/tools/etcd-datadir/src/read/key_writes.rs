//! Lists the WAL's writes by key, without a replay. It needs no database, so it also works where pages are lost.
//!
//! Range deletions and lease revocations become deletions of the keys that may exist at that point.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::newest_rows::NewestRow;
use super::request::v3_request;
use super::writes::{Write, Writes, guard};
use etcd::apply::reads_the_past;
use etcd::mvcc::KeyRange;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::PutRequest;

#[derive(Debug, Default)]
pub(crate) struct KeyWrites {
    writes: BTreeMap<Bytes, Vec<KeyWrite>>,
    /// The keys that may exist.
    present: BTreeSet<Bytes>,
    /// The keys that may be attached to each lease.
    attached: BTreeMap<i64, BTreeSet<Bytes>>,
    /// Whether each lease was last granted or revoked.
    is_granted: BTreeMap<i64, bool>,
    /// The first entry after the last gap.
    unbroken_from: u64,
}

/// A request to put or delete one key.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeyWrite {
    /// The index of its entry.
    pub(crate) index: u64,
    /// `None` for a deletion.
    pub(crate) put: Option<Box<PutRequest>>,
    /// Whether the server executed it, whatever the store contained.
    pub(crate) is_unconditional: bool,
    /// Whether the server executed it if its entry created a revision.
    pub(crate) is_only_outcome: bool,
    /// The `mod_revision` that the key must have, if nothing else can stop the write. 0 if the key must not exist.
    pub(crate) previous: Option<i64>,
    /// The lease that its entry revokes. The key is deleted only if it still has that lease.
    pub(crate) revoked: Option<i64>,
    /// The number of earlier writes in its entry.
    pub(crate) position: i64,
}

impl KeyWrite {
    /// Whether the key may have this lease after the write.
    pub(crate) fn may_attach(&self, lease: i64) -> bool {
        self.put.as_ref().is_some_and(|put| put.lease == lease || put.ignore_lease)
    }

    /// The value of a put, unless the put keeps the previous value.
    pub(crate) fn value(&self) -> Option<&Bytes> {
        self.put.as_ref().filter(|put| !put.ignore_value).map(|put| &put.value)
    }
}

impl KeyWrites {
    /// `stored` has the keys that may be older than the entries. With `may_refuse`, an alarm or a permission may have
    /// stopped any request.
    pub(crate) fn of<'a>(
        entries: impl Iterator<Item = raft::Entry>,
        stored: impl Iterator<Item = (&'a Bytes, NewestRow)>,
        may_refuse: bool,
    ) -> KeyWrites {
        let (mut found, mut next) = (KeyWrites::default(), 0);
        stored.for_each(|(key, row)| found.may_exist(key, row.lease));
        for entry in entries {
            if entry.index != next {
                found.unbroken_from = entry.index;
                found.is_granted.clear();
            }
            next = entry.index.saturating_add(1);
            let Some(request) = v3_request(&entry) else { continue };
            found.is_granted.extend(request.lease_grant.as_ref().map(|grant| (grant.id, true)));
            match &request.lease_revoke {
                Some(revoke) => found.revoke(entry.index, revoke.id, may_refuse),
                None => found.write(entry.index, *request, may_refuse),
            }
        }
        found
    }

    /// Each key with its writes, oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Bytes, &[KeyWrite])> {
        self.writes.iter().map(|(key, writes)| (key, &writes[..]))
    }

    pub(crate) fn of_key(&self, key: &[u8]) -> &[KeyWrite] {
        self.writes.get(key).map_or(&[], Vec::as_slice)
    }

    /// Whether a deletion follows the key's last unconditional put.
    pub(crate) fn may_be_deleted(&self, key: &[u8]) -> bool {
        let mut writes = self.of_key(key).iter().rev();
        writes
            .find(|one| one.put.is_none() || one.is_unconditional)
            .is_some_and(|one| one.put.is_none())
    }

    /// Whether entries are missing after a write.
    pub(crate) fn has_gap_after(&self, write: &KeyWrite) -> bool {
        write.index < self.unbroken_from
    }

    fn may_exist(&mut self, key: &Bytes, lease: i64) {
        self.present.insert(key.clone());
        if lease != 0 {
            self.attached.entry(lease).or_default().insert(key.clone());
        }
    }

    fn write(&mut self, index: u64, request: InternalRaftRequest, may_refuse: bool) {
        let txn = request.txn.as_ref();
        let guard = txn.and_then(guard).map(|(key, revision)| (key.clone(), revision));
        // The first write creates revision 2, so such a comparison always fails.
        if guard.as_ref().is_some_and(|(_, revision)| *revision == 1) {
            return;
        }
        let may_refuse = may_refuse || txn.is_some_and(reads_the_past);
        let writes = Writes::of(request);
        let is_revoked =
            |put: &PutRequest| put.lease != 0 && self.is_granted.get(&put.lease) == Some(&false);
        if !may_refuse && !writes.is_conditional() && writes.puts().any(is_revoked) {
            return;
        }
        let may_fail = may_refuse || writes.puts().any(|put| self.may_reject(put));
        let is_unconditional = !may_fail && !writes.is_conditional();
        let is_only_outcome = writes.paths().filter(|path| !path.is_empty()).count() == 1;
        let guard = guard.filter(|_| !may_fail && writes.paths().count() == 2);
        for (position, write) in (0..).zip(writes.all()) {
            for key in self.keys_of(write) {
                let previous = guard.as_ref().filter(|guard| guard.0 == key).map(|guard| guard.1);
                let put = write.put().cloned().map(Box::new);
                self.add(
                    &key,
                    KeyWrite {
                        index,
                        put,
                        is_unconditional,
                        is_only_outcome,
                        previous,
                        revoked: None,
                        position,
                    },
                );
            }
        }
    }

    fn may_reject(&self, put: &PutRequest) -> bool {
        put.ignore_value
            || put.ignore_lease
            || (put.lease != 0 && self.is_granted.get(&put.lease) != Some(&true))
    }

    fn keys_of(&self, write: &Write) -> Vec<Bytes> {
        match write {
            Write::Put(_) | Write::Delete(KeyRange::One(_), _) => vec![write.first_key()],
            Write::Delete(range, first) => {
                let later = self.present.range(first.clone()..);
                later.take_while(|key| range.contains(key)).cloned().collect()
            }
        }
    }

    fn revoke(&mut self, index: u64, lease: i64, may_refuse: bool) {
        self.is_granted.insert(lease, false);
        for key in self.attached.remove(&lease).unwrap_or_default() {
            let last = self.of_key(&key).last().filter(|last| last.is_unconditional);
            if last.is_none_or(|last| last.may_attach(lease)) {
                let is_unconditional = last.is_some() && !may_refuse;
                self.add(
                    &key,
                    KeyWrite {
                        index,
                        is_unconditional,
                        revoked: Some(lease),
                        ..KeyWrite::default()
                    },
                );
            }
        }
    }

    fn add(&mut self, key: &Bytes, write: KeyWrite) {
        let writes = self.writes.entry(key.clone()).or_default();
        let is_doubtful = |one: &KeyWrite| {
            one.put.is_none() && !one.is_unconditional && one.previous.or(one.revoked).is_none()
        };
        let lease = write.put.as_ref().map(|put| put.lease);
        if write.put.is_none() && write.is_unconditional {
            self.present.remove(key);
        }
        // Repeated range deletions would multiply the memory, so a run becomes one deletion of which nothing is known.
        match writes.last_mut().filter(|last| is_doubtful(last) && is_doubtful(&write)) {
            Some(last) => *last = KeyWrite { index: write.index, ..KeyWrite::default() },
            None => writes.push(write),
        }
        if let Some(lease) = lease {
            self.may_exist(key, lease);
        }
    }
}
