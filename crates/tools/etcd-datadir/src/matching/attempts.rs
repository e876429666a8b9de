//! The log entries that may have created a revision, reduced to what the matching needs.
//!
//! Values are kept only for the keys that the caller wants. Other values are kept as digests.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use crate::read::request::v3_request;
use crate::read::rows::digest;
use crate::read::writes::{self, Writes, guard};
use etcd::apply::reads_the_past;
use etcd::mvcc::KeyRange;
use etcd::proto::etcdserverpb::InternalRaftRequest;

/// The attempts of a log, in order. Keys are numbered in the order in which they first appear.
#[derive(Debug, Default)]
pub(crate) struct Log {
    pub(crate) attempts: Vec<Attempt>,
    ids: BTreeMap<Bytes, usize>,
    /// By key id. `None` for a key that the caller does not want.
    wanted: Vec<Option<Bytes>>,
    /// The leases that were granted within the log. All puts with such a lease are in the log too.
    granted: BTreeSet<i64>,
    /// The digests of the values of all puts, sorted. Only damage needs them.
    digests: OnceCell<Vec<u128>>,
}

/// A request that creates one revision if it takes effect, or a gap in the log.
#[derive(Debug, Default)]
pub(crate) struct Attempt {
    /// For a gap, the index of its last entry.
    pub(crate) index: u64,
    pub(crate) term: u64,
    /// The number of entries in a gap, or 0.
    missing: i64,
    /// Whether it puts a key whatever the store contains.
    pub(crate) cannot_fail: bool,
    pub(crate) writes: Vec<Write>,
    /// The key and revision of `mod_revision(key) == revision`, if that comparison alone decides about the writes.
    pub(crate) guard: Option<(usize, i64)>,
    /// Whether it puts the key of its guard if that key does not exist. The key then exists in either case.
    creates_key: bool,
    /// Whether its only write is a put.
    pub(super) is_single_put: bool,
    pub(crate) outcome: Outcome,
    /// Deletions whose keys the request does not name.
    indirect: Vec<Indirect>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Outcome {
    #[default]
    Undecided,
    Rejected,
    /// It created this revision.
    Applied(i64),
}

#[derive(Debug)]
pub(crate) struct Write {
    pub(crate) key: usize,
    /// The digest of a put's value. `None` for a deletion.
    pub(crate) digest: Option<u128>,
    /// The value of a put, if the key is wanted.
    pub(crate) value: Option<Bytes>,
    /// Whether this write happened if the attempt created a revision.
    pub(crate) is_certain: bool,
    /// Whether it is a put with `ignore_value`, whose request does not have the value.
    pub(crate) keeps_value: bool,
    lease: i64,
}

#[derive(Debug)]
enum Indirect {
    Range(KeyRange),
    /// A revoked lease, and whether the log has all puts with it.
    Lease(i64, bool),
}

/// What is known about a key while the attempts are walked in order.
#[derive(Debug, Clone, Default)]
struct Presence {
    /// The lease of every put that may be the current version.
    leases: Vec<i64>,
    /// Whether `leases` describes exactly one put that certainly is the current version.
    is_certain: bool,
}

impl Outcome {
    pub(crate) fn revision(self) -> Option<i64> {
        if let Outcome::Applied(revision) = self { Some(revision) } else { None }
    }
}

impl Attempt {
    pub(crate) fn is_gap(&self) -> bool {
        self.missing > 0
    }

    /// Whether it certainly executed all its puts, so that a row with one of them is no coincidence.
    pub(super) fn is_unconditional(&self) -> bool {
        self.cannot_fail
            && self.writes.iter().all(|write| write.is_certain || write.digest.is_none())
    }

    pub(super) fn least_revisions(&self) -> i64 {
        self.cannot_fail.into()
    }

    pub(super) fn most_revisions(&self) -> i64 {
        self.missing.max((self.outcome != Outcome::Rejected).into())
    }
}

impl Log {
    /// Reads the entries up to index `last`. With `may_refuse`, an alarm or a permission may have stopped any write.
    pub(super) fn read(
        entries: impl Iterator<Item = raft::Entry>,
        last: u64,
        may_refuse: bool,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Log {
        let (mut log, mut before) = (Log::default(), None);
        for entry in entries {
            log.add_gap(before, entry.index.saturating_sub(1));
            before = Some(entry.index);
            if let Some(request) = v3_request(&entry) {
                log.add(&entry, *request, may_refuse, is_wanted);
            }
        }
        log.add_gap(before, last);
        log.reject_failed_comparisons(may_refuse);
        log.reject_failed_absences();
        log
    }

    /// Adds the entries after `before` and up to `index`, if there are any.
    fn add_gap(&mut self, before: Option<u64>, index: u64) {
        // A damaged index must not make the counts overflow.
        let missing =
            u32::try_from(index.saturating_sub(before.unwrap_or(index))).unwrap_or(u32::MAX);
        if missing > 0 {
            self.attempts.push(Attempt { index, missing: missing.into(), ..Attempt::default() });
            // The gap may attach keys to any lease.
            self.granted.clear();
        }
    }

    pub(crate) fn key_id(&self, key: &[u8]) -> Option<usize> {
        self.ids.get(key).copied()
    }

    /// The number of puts of a value, to any key.
    pub(super) fn puts_of(&self, value: &[u8]) -> usize {
        let digests = self.digests.get_or_init(|| {
            let writes = self.attempts.iter().flat_map(|attempt| &attempt.writes);
            let mut digests: Vec<u128> = writes.filter_map(|write| write.digest).collect();
            digests.sort_unstable();
            digests
        });
        let own = digest(value);
        digests.partition_point(|other| *other <= own)
            - digests.partition_point(|other| *other < own)
    }

    pub(crate) fn key_count(&self) -> usize {
        self.wanted.len()
    }

    pub(crate) fn wanted_key(&self, id: usize) -> Option<&Bytes> {
        self.wanted[id].as_ref()
    }

    fn intern(&mut self, key: &[u8], is_wanted: &dyn Fn(&[u8]) -> bool) -> usize {
        self.key_id(key).unwrap_or_else(|| {
            let key = Bytes::copy_from_slice(key);
            self.wanted.push(is_wanted(&key).then(|| key.clone()));
            self.ids.insert(key, self.wanted.len() - 1);
            self.wanted.len() - 1
        })
    }

    fn add(
        &mut self,
        entry: &raft::Entry,
        request: InternalRaftRequest,
        may_refuse: bool,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) {
        self.granted.extend(request.lease_grant.as_ref().map(|grant| grant.id));
        let revoked = request.lease_revoke.as_ref().map(|revoke| revoke.id);
        let indirect = revoked.map(|id| Indirect::Lease(id, self.granted.contains(&id)));
        let guard = request.txn.as_ref().and_then(guard);
        let guard = guard.map(|(key, revision)| (self.intern(key, is_wanted), revision));
        let may_refuse = may_refuse || request.txn.as_ref().is_some_and(reads_the_past);
        let requested = Writes::of(request);
        let creates_key = matches!(requested.all(), [writes::Write::Put(put)]
            if self.key_id(&put.key).is_some_and(|key| guard == Some((key, 0))));
        let mut attempt = Attempt {
            index: entry.index,
            term: entry.term,
            cannot_fail: !may_refuse && requested.always_puts(),
            guard,
            is_single_put: matches!(requested.all(), [writes::Write::Put(_)]),
            creates_key: creates_key && !may_refuse && requested.is_plain_branch(),
            indirect: indirect.into_iter().collect(),
            ..Attempt::default()
        };
        let has_one_path = requested.paths().filter(|path| !path.is_empty()).count() == 1;
        for write in requested.all() {
            let is_only_write = requested.all().len() == 1;
            match write {
                writes::Write::Put(put) => {
                    let key = self.intern(&put.key, is_wanted);
                    let value =
                        self.wanted[key].as_ref().map(|_| Bytes::copy_from_slice(&put.value));
                    let (keeps_value, lease) = (put.ignore_value, put.lease);
                    let is_certain = has_one_path && !keeps_value;
                    let digest = Some(digest(&put.value));
                    attempt.writes.push(Write {
                        key,
                        digest,
                        value,
                        is_certain,
                        keeps_value,
                        lease,
                    });
                }
                writes::Write::Delete(KeyRange::One(key), _) => {
                    attempt
                        .writes
                        .push(Write::deletion(self.intern(key, is_wanted), is_only_write));
                }
                writes::Write::Delete(range, _) => {
                    attempt.indirect.push(Indirect::Range(range.clone()));
                }
            }
        }
        if !attempt.writes.is_empty() || !attempt.indirect.is_empty() {
            self.attempts.push(attempt);
        }
    }

    /// Rejects each attempt that compares a key with an older revision than an earlier attempt did.
    ///
    /// If two attempts compare with one revision, the second fails too, unless the server may have refused the
    /// first for another reason: an alarm, a permission (`may_refuse`) or an expired lease.
    fn reject_failed_comparisons(&mut self, may_refuse: bool) {
        // For each key, the lowest revision with which a comparison can still succeed. The first write creates revision 2.
        let mut lowest = vec![2; self.key_count()];
        for attempt in &mut self.attempts {
            let Some((key, revision)) = attempt.guard.filter(|(_, revision)| *revision > 0) else {
                continue;
            };
            if revision < lowest[key] {
                attempt.outcome = Outcome::Rejected;
                continue;
            }
            let changes_key = attempt.writes.iter().any(|write| write.key == key)
                && attempt.writes.iter().all(|write| write.lease == 0);
            lowest[key] = revision.saturating_add((changes_key && !may_refuse).into());
        }
    }

    /// Rejects each attempt that requires a key to be absent while it exists, or in order to delete it.
    fn reject_failed_absences(&mut self) {
        let mut existing = BTreeSet::new();
        for attempt in self.attempts.iter_mut().filter(|one| one.outcome != Outcome::Rejected) {
            let absent = attempt.guard.filter(|(_, revision)| *revision == 0).map(|(key, _)| key);
            let deleted = || attempt.writes.iter().filter(|one| one.digest.is_none());
            let is_futile = |key: usize| {
                attempt.indirect.is_empty()
                    && attempt.writes.iter().all(|one| one.key == key && one.digest.is_none())
            };
            if absent.is_some_and(|key| existing.contains(&key) || is_futile(key)) {
                attempt.outcome = Outcome::Rejected;
            } else if attempt.is_gap() || !attempt.indirect.is_empty() {
                existing.clear();
            } else {
                deleted().for_each(|write| _ = existing.remove(&write.key));
                existing.extend(absent.filter(|_| attempt.creates_key));
            }
        }
    }

    /// Turns range deletions and lease revocations into deletions of the keys that the log has put. A revocation that
    /// cannot have deleted any key is rejected.
    pub(super) fn add_indirect_deletions(&mut self) {
        let mut keys = vec![Presence::default(); self.key_count()];
        let mut attached: BTreeMap<i64, BTreeSet<usize>> = BTreeMap::new();
        for attempt in
            self.attempts.iter_mut().filter(|attempt| attempt.outcome != Outcome::Rejected)
        {
            let is_only_operation = attempt.writes.is_empty() && attempt.indirect.len() == 1;
            for indirect in std::mem::take(&mut attempt.indirect) {
                let deleted: Vec<usize> = match &indirect {
                    Indirect::Range(range) => in_range(&self.ids, range)
                        .filter(|id| !keys[*id].leases.is_empty())
                        .collect(),
                    Indirect::Lease(lease, _) => {
                        let once_attached = attached.get(lease).into_iter().flatten().copied();
                        once_attached.filter(|id| keys[*id].leases.contains(lease)).collect()
                    }
                };
                if matches!(indirect, Indirect::Lease(_, true) if deleted.is_empty()) {
                    attempt.outcome = Outcome::Rejected;
                }
                let deletion =
                    |id: usize| Write::deletion(id, is_only_operation && keys[id].is_certain);
                attempt.writes.extend(deleted.into_iter().map(deletion));
            }
            for write in &attempt.writes {
                keys[write.key].follow(write, attempt.outcome);
                attached
                    .entry(write.lease)
                    .or_default()
                    .extend((write.lease != 0).then_some(write.key));
            }
        }
    }
}

impl Write {
    fn deletion(key: usize, is_certain: bool) -> Write {
        Write { key, digest: None, value: None, is_certain, keeps_value: false, lease: 0 }
    }
}

impl Presence {
    fn follow(&mut self, write: &Write, outcome: Outcome) {
        let has_happened = write.is_certain && outcome.revision().is_some();
        if has_happened {
            self.leases.clear();
        }
        if write.digest.is_some() && self.leases.last() != Some(&write.lease) {
            self.leases.push(write.lease);
        }
        self.is_certain = has_happened;
    }
}

fn in_range<'a>(
    ids: &'a BTreeMap<Bytes, usize>,
    range: &'a KeyRange,
) -> impl Iterator<Item = usize> + 'a {
    let (KeyRange::One(first) | KeyRange::From(first) | KeyRange::Until(first, _)) = range;
    ids.range(first.clone()..).take_while(|(key, _)| range.contains(key)).map(|(_, id)| *id)
}
