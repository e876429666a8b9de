//! Runs a random workload on simulated servers, and records every revision as the leader creates it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use etcd::mvcc::{Backend as _, Bucket, Revision};
use etcd::release::Version;
use etcd::request::{
    Compact, Compare, CompareResult, CompareTarget, DeleteRange, LeaseGrant, Operation, Put, Range,
    Request, Txn,
};
use etcd::server::Input;
use etcd_datadir::{DataDir, DataFile};

use super::Random;
use crate::fixtures::DB;
use crate::lab::Lab;

const RECORDED_STEPS: usize = 40;

/// The rows of the leader's `lease` bucket after each request's entry.
type Leases = BTreeMap<u64, Vec<(Bytes, Bytes)>>;

/// A member's files, and what really happened.
pub(super) struct Truth {
    pub(super) plan: Plan,
    pub(super) files: Vec<DataFile>,
    /// Every row that the cluster wrote, by its key in the database.
    pub(super) rows: BTreeMap<Bytes, Written>,
    /// The revision of the last compaction, or 0.
    pub(super) compacted: i64,
    /// The database after each of the last steps that changed it, oldest first.
    pub(super) databases: Vec<DataFile>,
    /// The files of the other members.
    pub(super) others: Vec<Vec<DataFile>>,
    pub(super) leases: Leases,
    /// The index of the last event after which a replay is not proved without the database, or 0: the only member
    /// restarted, or a client referred to a key without history.
    pub(super) needs_database: u64,
}

pub(super) struct Written {
    pub(super) row: Bytes,
    /// The index of its entry.
    pub(super) index: u64,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Plan {
    pub(super) members: usize,
    version: Version,
    pub(super) requests: Requests,
    pub(super) values: Values,
    keys: usize,
    steps: usize,
    padding: usize,
    /// One step in this many compacts. 0 for none.
    compaction_steps: usize,
    is_purged: bool,
    is_stopped_cleanly: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Requests {
    Puts,
    /// Each write compares the key's `mod_revision`, as in Kubernetes.
    Guarded,
    Mixed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Values {
    Unique,
    /// Three values that are a bit or two apart.
    Few,
    /// All keys in turn get the value `blue` or `cyan`, as when a deployment is repeated.
    Rounds,
}

struct Writer {
    random: Random,
    plan: Plan,
    lab: Lab,
    leader: usize,
    rows: BTreeMap<Bytes, Written>,
    revision: i64,
    compacted: i64,
    lease: i64,
    leases: Leases,
    needs_database: u64,
    databases: Vec<DataFile>,
    /// For each key, the revisions that clients have read.
    reads: BTreeMap<Bytes, Vec<i64>>,
}

impl Plan {
    fn new(random: &mut Random) -> Plan {
        let versions = [(4, 23), (4, 34), (5, 12), (5, 33), (6, 14)];
        Plan {
            members: random.pick(&[1, 1, 1, 3]),
            version: random.pick(&versions.map(|(minor, patch)| Version::new(minor, patch))),
            requests: random.pick(&[Requests::Puts, Requests::Guarded, Requests::Mixed]),
            values: random.pick(&[Values::Unique, Values::Unique, Values::Few, Values::Rounds]),
            keys: random.pick(&[1, 3, 8, 20, 60]),
            steps: 20 + random.below(200),
            padding: random.pick(&[0, 0, 40, 200]),
            compaction_steps: random.pick(&[0, 20, 80]),
            is_purged: random.one_in(2),
            is_stopped_cleanly: random.one_in(2),
        }
    }
}

impl Truth {
    pub(super) fn new(seed: u64) -> Truth {
        let mut random = Random::new(seed);
        let plan = Plan::new(&mut random);
        let (segment_bytes, snapshot_count) =
            (random.pick(&[8 << 10, 16 << 10, 64 << 10]), random.pick(&[20, 50, 10_000]));
        let mut lab = Lab::with(plan.members, |config| {
            config.version = plan.version;
            config.segment_bytes = if plan.is_purged { 2 << 10 } else { segment_bytes };
            config.snapshot_count = if plan.is_purged { 20 } else { snapshot_count };
            config.catch_up_entries = 10;
            config.max_wals = if plan.is_purged { 5 } else { 0 };
        });
        let leader = lab.elect();
        let (rows, reads) = (BTreeMap::new(), BTreeMap::new());
        let mut writer = Writer {
            random,
            plan,
            lab,
            leader,
            rows,
            revision: 1,
            compacted: 0,
            lease: 0,
            leases: Leases::new(),
            needs_database: 0,
            reads,
            databases: Vec::new(),
        };
        for step in 0..plan.steps {
            writer.step(step);
            if step + RECORDED_STEPS >= plan.steps {
                writer.record_database();
            }
        }
        let mut truth = writer.stop();
        if plan.is_purged {
            truth.others = truth.others.into_iter().map(purged).collect();
        }
        truth
    }
}

/// Keeps the last five segments, as a restart would if a snapshot covers the others.
fn purged(files: Vec<DataFile>) -> Vec<DataFile> {
    let is_segment = |file: &&DataFile| file.path.ends_with(".wal");
    let Some(first) = files.iter().filter(is_segment).nth_back(4) else { return files };
    let kept: Vec<DataFile> =
        files.iter().filter(|file| !is_segment(file) || file.path >= first.path).cloned().collect();
    if crate::machine::directory(kept.clone()).verify(None).is_clean() { kept } else { files }
}

impl Writer {
    fn step(&mut self, step: usize) {
        // A server purges its WAL when it starts.
        if self.random.one_in(70) || (self.plan.is_purged && step == self.plan.steps * 3 / 4) {
            self.restart();
        }
        if self.plan.members > 1 && self.random.one_in(50) {
            self.depose_leader(step);
        }
        if self.plan.members > 1 && self.random.one_in(25) {
            self.reconnect();
        }
        if self.random.one_in(8) {
            self.lab.tick();
        }
        if self.plan.compaction_steps > 0 && self.random.one_in(self.plan.compaction_steps) {
            self.compact();
        }
        let request = self.request(step);
        self.call(request);
    }

    fn record_database(&mut self) {
        let directory = DataDir::from_disk(&self.lab.machines[0].disk, "/var/lib/etcd").unwrap();
        self.databases.extend(directory.files().iter().find(|file| file.path == DB).cloned());
        self.databases.dedup_by(|one, other| one.kept() == other.kept());
    }

    fn put(&mut self, step: usize) -> Put {
        let Plan { keys, values, padding, .. } = self.plan;
        let key = if values == Values::Rounds { step % keys } else { self.random.below(keys) };
        let value = match values {
            Values::Unique => format!("value-{step}"),
            Values::Few => format!("state-{}", self.random.below(3)),
            Values::Rounds if self.random.one_in(30) => format!("{step:04}"),
            Values::Rounds => ["blue", "cyan"][step / keys % 2].into(),
        };
        let value = value + &".".repeat(padding);
        Put { key: format!("key/{key:02}").into(), value: value.into(), ..Put::default() }
    }

    fn request(&mut self, step: usize) -> Request {
        let put = self.put(step);
        let key = put.key.clone();
        let delete = DeleteRange { key: key.clone(), ..DeleteRange::default() };
        match (self.plan.requests, self.random.below(20)) {
            (Requests::Guarded | Requests::Mixed, 0 | 1) => {
                self.refer_to(&key);
                self.guarded(&key, Operation::DeleteRange(delete))
            }
            (Requests::Guarded, _) | (Requests::Mixed, 2..6) => {
                self.guarded(&key, Operation::Put(put))
            }
            (Requests::Mixed, 6) => {
                self.refer_to(&key);
                Request::DeleteRange(delete)
            }
            (Requests::Mixed, 7) => {
                self.refer_to(&key);
                Request::DeleteRange(DeleteRange { range_end: "key/05".into(), ..delete })
            }
            (Requests::Mixed, 8) => self.next_lease(),
            (Requests::Mixed, 9 | 10) => Request::Put(Put { lease: self.lease, ..put }),
            (Requests::Mixed, 11) => {
                self.refer_to(&key);
                Request::Put(Put { key, ignore_value: true, ..Put::default() })
            }
            (Requests::Mixed, 12) => {
                let other = Put { key: "other".into(), ..put.clone() };
                txn(Vec::new(), vec![Operation::Put(put), Operation::Put(other)], Vec::new())
            }
            (Requests::Mixed, 13) => {
                let is_new = Compare::one(key, CompareResult::Equal, CompareTarget::Create(0));
                txn(vec![is_new], vec![Operation::Put(put)], Vec::new())
            }
            (Requests::Mixed, 14) => {
                let target = CompareTarget::Value(put.value.clone());
                let other = Put { value: "again".into(), ..put.clone() };
                let differs = Compare::one(key, CompareResult::NotEqual, target);
                txn(vec![differs], vec![Operation::Put(put)], vec![Operation::Put(other)])
            }
            (Requests::Puts | Requests::Mixed, _) => Request::Put(put),
        }
    }

    /// An unknown key is a sign of earlier data, but only for a replay from the first entry.
    fn refer_to(&mut self, key: &Bytes) {
        let is_unknown = self.lab.view(self.leader).store().unwrap().index().key(key).is_none();
        self.needs_database = self.needs_database.max(is_unknown.into());
    }

    /// Compares with the key's `mod_revision`, or now and then with an older one, as a stale cache does.
    fn guarded(&mut self, key: &Bytes, operation: Operation) -> Request {
        let range = Range { key: key.clone(), serializable: true, ..Range::default() };
        let Ok(etcd::request::Reply::Range(reply)) =
            self.lab.call(self.leader, Request::Range(range))
        else {
            panic!("the leader does not serve reads");
        };
        let seen = self.reads.entry(key.clone()).or_default();
        seen.push(reply.kvs.first().map_or(0, |kv| kv.mod_revision));
        let age = if self.random.one_in(8) { 1 + self.random.below(2) } else { 0 };
        let target = CompareTarget::Mod(seen[seen.len().saturating_sub(1 + age)]);
        let compare = Compare::one(key.clone(), CompareResult::Equal, target);
        txn(vec![compare], vec![operation], Vec::new())
    }

    /// Grants a lease, or revokes the last lease. Puts with a revoked lease then fail.
    fn next_lease(&mut self) -> Request {
        if self.lease > 0 && self.random.one_in(2) {
            return Request::LeaseRevoke { id: self.lease };
        }
        self.lease += 1;
        Request::LeaseGrant(LeaseGrant { ttl: 36_000, id: self.lease })
    }

    fn compact(&mut self) {
        let revision = self.revision - self.random.pick(&[0, 1, 5, 30]);
        if revision > self.compacted.max(1) {
            self.compacted = revision;
            self.call(Request::Compact(Compact { revision, physical: true }));
        }
    }

    /// Sends a request, which may be rejected, and records the rows that it created.
    fn call(&mut self, request: Request) {
        _ = self.lab.call(self.leader, request);
        let view = self.lab.view(self.leader);
        let store = view.store().unwrap();
        let from = Revision::new(self.revision + 1, 0).to_bytes();
        store.backend().scan(Bucket::Key, &from, None, &mut |name, row| {
            let (row, index) = (Bytes::copy_from_slice(row), store.consistent_index());
            self.rows.insert(Bytes::copy_from_slice(name), Written { row, index });
            ControlFlow::Continue(())
        });
        self.revision = store.revision();
        let leases =
            self.leases.entry(store.consistent_index()).insert_entry(Vec::new()).into_mut();
        store.backend().scan(Bucket::Lease, &[], None, &mut |id, row| {
            leases.push((Bytes::copy_from_slice(id), Bytes::copy_from_slice(row)));
            ControlFlow::Continue(())
        });
    }

    fn restart(&mut self) {
        self.reconnect();
        self.lab.kill(0);
        self.lab.boot(0);
        self.reconnect();
        if self.plan.members == 1 {
            self.needs_database = self.lab.view(0).store().unwrap().consistent_index();
        }
    }

    /// Leaves entries in the leader's WAL that are never committed. The next leader overwrites them or sends a snapshot.
    fn depose_leader(&mut self, step: usize) {
        self.reconnect();
        self.lab.cut_off.insert(self.leader);
        for number in 0..=self.random.below(4) {
            let put = Put { value: format!("ghost-{number}").into(), ..self.put(step + number) };
            self.lab.ask(self.leader, Request::Put(put));
        }
        self.lab.settle();
        self.leader = self.lab.elect();
    }

    fn reconnect(&mut self) {
        self.lab.cut_off.clear();
        self.lab.ticks(3);
        self.lab.elect();
        self.lab.ticks(3);
        self.leader = self.lab.elect();
    }

    fn stop(mut self) -> Truth {
        if !self.lab.cut_off.is_empty() {
            self.reconnect();
        }
        if self.plan.is_stopped_cleanly {
            self.lab.input(0, Input::Stop);
            self.lab.ticks(2);
        } else {
            self.lab.power_cut(0, self.random.one_in(2));
        }
        let Writer { plan, lab, rows, compacted, databases, leases, needs_database, .. } = self;
        let mut members = lab
            .machines
            .iter()
            .map(|it| DataDir::from_disk(&it.disk, "/var/lib/etcd").unwrap().files().to_vec());
        Truth {
            plan,
            files: members.next().unwrap(),
            rows,
            compacted,
            databases,
            others: members.collect(),
            leases,
            needs_database,
        }
    }
}

fn txn(compares: Vec<Compare>, success: Vec<Operation>, failure: Vec<Operation>) -> Request {
    Request::Txn(Txn { compares, success, failure })
}
