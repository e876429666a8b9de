//! Runs random workloads through the state machine, cuts the log, compacts the store, and compares the inferred versions
//! with what really happened.

use chacha20::ChaCha8Rng;
use prost::Message as _;
use rand_core::{Rng as _, SeedableRng as _};

use super::*;
use crate::matching::mismatch::Mismatches;
use crate::read::unloaded::Unloaded;
use etcd::apply::Applier;
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Rules, Store};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::compare::TargetUnion;
use etcd::proto::rpc::request_op::Request as Operation;
use etcd::proto::rpc::{self, Compare, CompareTarget, RequestOp, TxnRequest};

const KEYS: u32 = 24;

/// A log, and every version that it created.
struct Run {
    entries: Vec<raft::Entry>,
    truth: Vec<Version>,
    /// The row of each version.
    rows: Vec<(Bytes, Bytes)>,
}

struct Workload {
    random: ChaCha8Rng,
    applier: Applier<FileBackend>,
    entries: Vec<raft::Entry>,
    /// The entry that created each revision.
    creators: BTreeMap<i64, u64>,
    /// For each key, the revisions that clients have read.
    seen: BTreeMap<Bytes, Vec<i64>>,
    lease: i64,
}

impl Workload {
    fn below(&mut self, end: u32) -> u32 {
        self.random.next_u32() % end
    }

    fn apply(&mut self, request: &InternalRaftRequest) {
        let index = self.entries.len() as u64 + 1;
        let entry = raft::Entry { term: 1, index, ..raft::Entry::normal(request.encode_to_vec()) };
        self.applier.apply(&entry).unwrap();
        self.creators.entry(self.applier.store().revision()).or_insert(index);
        self.entries.push(entry);
    }

    /// Returns the key's `mod_revision`, or now and then one that was read earlier, as a stale cache does.
    fn read(&mut self, key: &Bytes) -> i64 {
        let range = etcd::request::Range { key: key.clone(), ..Default::default() };
        let now = self.applier.range(&range).unwrap().kvs.first().map_or(0, |kv| kv.mod_revision);
        let age = if self.below(12) == 0 { 1 + self.below(2) as usize } else { 0 };
        let seen = self.seen.entry(key.clone()).or_default();
        seen.push(now);
        seen[seen.len().saturating_sub(1 + age)]
    }

    /// Guarded writes as Kubernetes sends them. With `is_mixed` also plain puts, repeated values and range deletions.
    fn step(&mut self, is_mixed: bool) {
        let key = Bytes::from(format!("k{:02}", self.below(KEYS)));
        let value = if is_mixed && self.below(3) == 0 {
            "same".into()
        } else {
            format!("v{}", self.entries.len())
        };
        let lease = if key.ends_with(b"7") { self.lease } else { 0 };
        let put =
            rpc::PutRequest { key: key.clone(), value: value.into(), lease, ..Default::default() };
        let delete = rpc::DeleteRangeRequest { key: key.clone(), ..Default::default() };
        let none = InternalRaftRequest::default;
        let request = match self.below(40) {
            0 => return self.next_lease(),
            1 => guarded(&key, 0, Operation::RequestPut(put)),
            2..=5 => guarded(&key, self.read(&key), Operation::RequestDeleteRange(delete)),
            6 if is_mixed => {
                let range = rpc::DeleteRangeRequest { range_end: "k12".into(), ..delete };
                InternalRaftRequest { delete_range: Some(range), ..none() }
            }
            7..=15 if is_mixed => InternalRaftRequest { put: Some(put), ..none() },
            _ => guarded(&key, self.read(&key), Operation::RequestPut(put)),
        };
        self.apply(&request);
    }

    fn next_lease(&mut self) {
        self.lease += 1;
        let lease_grant = Some(rpc::LeaseGrantRequest { ttl: 60, id: self.lease });
        self.apply(&InternalRaftRequest { lease_grant, ..Default::default() });
        let lease_revoke = Some(rpc::LeaseRevokeRequest { id: self.lease - 2 });
        self.apply(&InternalRaftRequest { lease_revoke, ..Default::default() });
    }
}

fn guarded(key: &Bytes, revision: i64, operation: Operation) -> InternalRaftRequest {
    let target_union = Some(TargetUnion::ModRevision(revision));
    let compare = Compare {
        key: key.clone(),
        target: CompareTarget::Mod.into(),
        target_union,
        ..Default::default()
    };
    let success = vec![RequestOp { request: Some(operation) }];
    let txn = Some(TxnRequest { compare: vec![compare], success, failure: Vec::new() });
    InternalRaftRequest { txn, ..Default::default() }
}

fn run(seed: u64, is_mixed: bool) -> Run {
    let applier = Applier::of_log(Store::restore(FileBackend::default(), Rules::CURRENT).unwrap());
    let (random, entries) = (ChaCha8Rng::seed_from_u64(seed), Vec::new());
    let mut workload = Workload {
        random,
        applier,
        entries,
        creators: BTreeMap::new(),
        seen: BTreeMap::new(),
        lease: 2,
    };
    workload.next_lease();
    (0..600).for_each(|_| workload.step(is_mixed));
    let version = |(name, record): (Bytes, Bytes)| {
        let (at, kv) = (Revision::from_bytes(&name).unwrap(), KeyValue::decode(record).unwrap());
        let origin = Origin::Log(workload.creators[&at.revision.main]);
        Version {
            key: kv.key,
            revision: Some(at.revision.main),
            value: (!at.tombstone).then_some(kv.value),
            origin,
        }
    };
    let rows = workload.applier.store().backend().bucket(Bucket::Key);
    Run { entries: workload.entries, truth: rows.iter().cloned().map(version).collect(), rows }
}

impl Run {
    fn end(&self) -> i64 {
        self.truth.last().unwrap().revision.unwrap()
    }

    /// Returns whether a version survives a compaction.
    fn is_kept(&self, version: &Version, compacted: i64) -> bool {
        let is_newer = |other: &Version| {
            other.key == version.key
                && other.revision > version.revision
                && other.revision <= Some(compacted)
        };
        version.revision > Some(compacted)
            || (version.value.is_some() && !self.truth.iter().any(is_newer))
    }

    /// The database after a compaction.
    fn backend(&self, compacted: i64) -> FileBackend {
        let mut backend = FileBackend::default();
        for (version, (name, row)) in self.truth.iter().zip(&self.rows) {
            if self.is_kept(version, compacted) {
                backend.put(Bucket::Key, name, row.clone());
            }
        }
        let mark = Revision::new(compacted, 0).to_bytes().to_vec();
        backend.put(Bucket::Meta, FINISHED_COMPACT_REVISION, mark.into());
        backend
    }

    fn applied<'a>(&'a self, cut: usize, unloaded: &'a Unloaded) -> Applied<'a> {
        let index = self.entries.len() as u64;
        Applied { entries: &self.entries[cut..], unloaded, index, is_end_known: true }
    }

    fn inferred(&self, cut: usize, compacted: i64) -> Vec<Version> {
        let (backend, unloaded) = (self.backend(compacted), Unloaded::default());
        let matching = Matching::with_values(self.applied(cut, &unloaded), &backend, &|_| true);
        let mut first_stored = BTreeMap::new();
        for version in self.truth.iter().filter(|version| self.is_kept(version, compacted)) {
            if let Some(key) = matching.log().key_id(&version.key) {
                first_stored.entry(key).or_insert(version.revision.unwrap());
            }
        }
        compacted_versions(matching.log(), &first_stored, compacted)
    }

    fn mismatches(&self, cut: usize, backend: &FileBackend) -> Mismatches {
        let unloaded = Unloaded::default();
        let applied = self.applied(cut, &unloaded);
        Matching::new(applied, backend).mismatches(applied, backend, &|_| false)
    }
}

/// Checks every cut of some runs. Returns the percentage of the compacted puts in the log that got their revision.
fn check(is_mixed: bool) -> usize {
    let (mut numbered, mut all) = (0, 0);
    for seed in reference::range("SEEDS", 0..reference::by_tier(6, 200)) {
        let run = run(seed, is_mixed);
        let compacted = run.end() - 20;
        for cut in (10..400).step_by(23) {
            let inferred = run.inferred(cut, compacted);
            for version in inferred.iter().filter(|version| version.revision.is_some()) {
                assert!(
                    run.truth.contains(version),
                    "seed {seed}, cut {cut}: {version:?} never existed"
                );
                assert!(
                    !run.is_kept(version, compacted),
                    "seed {seed}, cut {cut}: {version:?} is stored"
                );
            }
            let is_in_log = |version: &&Version| matches!(version.origin, Origin::Log(index) if index > cut as u64);
            for put in run
                .truth
                .iter()
                .filter(is_in_log)
                .filter(|one| one.value.is_some() && !run.is_kept(one, compacted))
            {
                let found =
                    inferred.iter().find(|one| (&one.key, one.origin) == (&put.key, put.origin));
                let found =
                    found.unwrap_or_else(|| panic!("seed {seed}, cut {cut}: {put:?} is missing"));
                numbered += usize::from(found.revision.is_some());
                all += 1;
            }
        }
    }
    100 * numbered / all
}

#[test]
fn guarded_writes_get_their_true_revisions_and_no_put_is_lost() {
    let numbered = check(false);
    assert!(numbered >= 90, "{numbered}% have a revision");
}

#[test]
fn plain_puts_and_range_deletions_never_lead_to_a_wrong_revision() {
    let numbered = check(true);
    assert!(numbered >= 50, "{numbered}% have a revision");
}

/// Flips a bit in each stored value in turn. Returns the percentage of the values in the log that are restored.
fn check_damage(is_mixed: bool) -> usize {
    let (mut restored, mut all) = (0, 0);
    for seed in reference::range("SEEDS", 0..reference::by_tier(2, 40)) {
        let run = run(seed, is_mixed);
        let backend = run.backend(run.end() - 20);
        for cut in (10..590).step_by(97) {
            let found = run.mismatches(cut, &backend);
            assert!(found.damaged.is_empty() && found.suspect.is_empty(), "seed {seed}, cut {cut}");
            for (name, row) in backend.bucket(Bucket::Key).into_iter().step_by(3) {
                let kv = KeyValue::decode(row.clone()).unwrap();
                let mut value = kv.value.to_vec();
                let Some(last) = value.last_mut() else { continue };
                *last ^= 1;
                let mut damaged = backend.clone();
                damaged.put(
                    Bucket::Key,
                    &name,
                    KeyValue { value: value.into(), ..kv }.encode_to_vec().into(),
                );
                let found = run.mismatches(cut, &damaged).damaged;
                assert!(
                    found.iter().all(|one| one == (&name, &row)),
                    "seed {seed}, cut {cut}: {found:?}"
                );
                let version = &run.truth[run.rows.iter().position(|one| one.0 == name).unwrap()];
                all +=
                    usize::from(matches!(version.origin, Origin::Log(index) if index > cut as u64));
                restored += found.len();
            }
        }
    }
    100 * restored / all
}

#[test]
fn matching_restores_only_damaged_values_and_most_of_them() {
    let restored = [false, true].map(check_damage);
    assert!(restored[0] >= 85 && restored[1] >= 50, "{restored:?}% are restored");
}
