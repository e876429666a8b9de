//! Converts requests and responses to operations on numbered keys and values, for the linearizability search.
//!
//! A revision comparison becomes a value comparison, using the value that some response returned for that revision of
//! the key. If no response returned the revision, the comparison is ignored. A key with a lease may be deleted when the
//! lease ends. That is modeled as an operation with unknown outcome that sees exactly the value put with the lease.
//!
//! If a key gets the same value twice, that value no longer identifies a revision, so a comparison with it is left out.
//! The same holds for all values of a key that a put with `ignore_value` names. Such a put writes nothing.
//!
//! A key's number is valid in one window. A value's number is its hash, so that it is valid in all.

use std::ops::Bound;

use ordered::{Set, SharedMap};
use xxhash_rust::xxh3::xxh3_64;

use bytes::Bytes;
use etcd::request::{
    Compare, CompareResult, CompareTarget, KeyValue, Operation, OperationReply, Put, Reply,
    Request, Txn, TxnReply,
};

use super::answers;
use crate::history::Past;
use crate::linearizability::{Branch, Key, Sees, Value};

/// Numbers for keys and values.
#[derive(Default)]
pub(super) struct Names {
    /// The keys of earlier windows.
    past: Past,
    keys: SharedMap<Bytes, Key>,
    /// The value of a key's revision.
    revisions: SharedMap<(Key, i64), Value>,
    /// How many puts write each value to each key.
    puts: SharedMap<(Key, Value), usize>,
    /// The keys of puts with `ignore_value`.
    kept: Set<Key>,
}

impl Names {
    pub(super) fn after(past: Past) -> Names {
        Names { past, ..Names::default() }
    }

    /// Returns the keys by their numbers.
    pub(super) fn into_keys(self) -> Vec<Bytes> {
        let mut keys = vec![Bytes::new(); self.keys.len()];
        for (key, number) in &self.keys {
            keys[*number as usize] = key.clone();
        }
        keys
    }

    pub(super) fn key(&mut self, key: &Bytes) -> Key {
        if let Some(known) = self.keys.get(key) {
            return *known;
        }
        let next = Key::try_from(self.keys.len()).expect("fewer keys than operations");
        self.keys.insert(key.clone(), next);
        next
    }

    /// Returns a value's number. The lowest number means an absent key, and the highest an unknown value.
    pub(super) fn value(value: &Bytes) -> Value {
        xxh3_64(value).clamp(1, Value::MAX - 1)
    }

    /// Assigns numbers to all keys and values in a request and its response.
    pub(super) fn learn(&mut self, request: Option<&Request>, reply: Option<&Reply>) {
        match request {
            Some(Request::Put(put)) => {
                self.put_at(put, reply.and_then(Reply::revision));
            }
            Some(Request::Range(range)) if range.range_end.is_empty() => _ = self.key(&range.key),
            Some(Request::DeleteRange(delete)) if delete.range_end.is_empty() => {
                self.key(&delete.key);
            }
            Some(Request::Txn(txn)) => self.learn_txn(txn, reply),
            _ => {}
        }
        match reply {
            Some(Reply::Range(reply)) => self.learn_kvs(&reply.kvs),
            Some(Reply::Txn(reply)) => self.learn_responses(reply),
            _ => {}
        }
    }

    fn put_at(&mut self, put: &Put, revision: Option<i64>) {
        let key = self.key(&put.key);
        let value = Names::value(&put.value);
        if put.ignore_value {
            self.kept.insert(key);
            return;
        }
        *self.puts.get_or_default((key, value)) += 1;
        if let Some(revision) = revision {
            self.revisions.insert((key, revision), value);
        }
    }

    fn written(&mut self, put: &Put) -> Option<(Key, Value)> {
        (!put.ignore_value).then(|| (self.key(&put.key), Names::value(&put.value)))
    }

    fn learn_kvs(&mut self, kvs: &[KeyValue]) {
        for kv in kvs {
            let key = self.key(&kv.key);
            let value = Names::value(&kv.value);
            // A read with `keys_only` returns an empty value for every revision.
            if !kv.value.is_empty() {
                self.revisions.insert((key, kv.mod_revision), value);
            }
        }
    }

    fn learn_responses(&mut self, reply: &TxnReply) {
        for response in &reply.responses {
            match response {
                OperationReply::Range(reply) => self.learn_kvs(&reply.kvs),
                OperationReply::Txn(reply) => self.learn_responses(reply),
                _ => {}
            }
        }
    }

    fn learn_txn(&mut self, txn: &Txn, reply: Option<&Reply>) {
        for compare in &txn.compares {
            self.key(&compare.key);
        }
        let done = match reply {
            Some(Reply::Txn(reply)) => Some((reply.succeeded, reply.header.revision)),
            _ => None,
        };
        for (list, on_success) in [(&txn.success, true), (&txn.failure, false)] {
            let revision = done.filter(|(succeeded, _)| *succeeded == on_success);
            for operation in list {
                match operation {
                    Operation::Put(put) => self.put_at(put, revision.map(|(_, revision)| revision)),
                    Operation::Range(range) => _ = self.key(&range.key),
                    Operation::DeleteRange(delete) => _ = self.key(&delete.key),
                    Operation::Txn(inner) => self.learn_txn(inner, None),
                }
            }
        }
    }

    /// The possible outcomes of an operation; `None` if the search excludes it.
    pub(super) fn branches(
        &mut self,
        request: &Request,
        reply: Option<&Reply>,
    ) -> Option<Vec<Branch>> {
        let sees = answers::observations(self, request, reply);
        match (request, reply) {
            (Request::Put(put), _) => {
                let writes = Vec::from_iter(self.written(put));
                Some(vec![Branch { sees, writes }])
            }
            (Request::DeleteRange(delete), _) => {
                let keys = self.in_range(&delete.key, &delete.range_end);
                let writes = keys.into_iter().map(|key| (key, 0)).collect();
                Some(vec![Branch { sees, writes }])
            }
            (Request::Range(_), Some(Reply::Range(_))) => {
                Some(vec![Branch { sees, writes: Vec::new() }])
            }
            (Request::Txn(txn), reply) => {
                let (succeeded, responses) = match reply {
                    Some(Reply::Txn(reply)) => (Some(reply.succeeded), &reply.responses[..]),
                    _ => (None, &[][..]),
                };
                let mut branches = Vec::new();
                if succeeded != Some(false) {
                    branches.push(self.success(txn, responses));
                }
                if succeeded != Some(true) {
                    branches.extend(self.failures(txn, responses));
                }
                for branch in &mut branches {
                    branch.sees.extend(&sees);
                }
                Some(branches)
            }
            _ => None,
        }
    }

    /// Writes that may or may not follow from an operation: lease expiries, and the writes of nested transactions
    /// whose branch is unknown because there was no reply.
    pub(super) fn possible_writes(
        &mut self,
        request: &Request,
        reply: Option<&Reply>,
    ) -> Vec<Branch> {
        let mut branches = self.expiries(request);
        if let (Request::Txn(txn), None) = (request, reply) {
            self.nested_branches(txn, &mut branches);
        }
        branches
    }

    fn nested_branches(&mut self, txn: &Txn, branches: &mut Vec<Branch>) {
        for operation in txn.success.iter().chain(&txn.failure) {
            let Operation::Txn(inner) = operation else { continue };
            for operations in [&inner.success, &inner.failure] {
                let writes = self.writes(operations, &[]);
                branches.extend((!writes.is_empty()).then(|| Branch { sees: Vec::new(), writes }));
            }
            self.nested_branches(inner, branches);
        }
    }

    /// Deletions that may follow when the leases of an operation's puts end.
    fn expiries(&mut self, request: &Request) -> Vec<Branch> {
        let mut puts = Vec::new();
        match request {
            Request::Put(put) => puts.push(put),
            Request::Txn(txn) => collect_puts(txn, &mut puts),
            _ => {}
        }
        let leased = puts.into_iter().filter(|put| put.lease != 0 || put.ignore_lease);
        leased
            .map(|put| {
                let key = self.key(&put.key);
                let value = Names::value(&put.value);
                let sees = if put.ignore_value { Sees::Not(0) } else { Sees::Is(value) };
                Branch { sees: vec![(key, sees)], writes: vec![(key, 0)] }
            })
            .collect()
    }

    /// Returns the keys in a range that this window or an earlier one has used.
    pub(super) fn in_range(&mut self, key: &Bytes, end: &Bytes) -> Vec<Key> {
        let last = match &end[..] {
            b"" => Bound::Included(key),
            b"\0" => Bound::Unbounded,
            _ => Bound::Excluded(end),
        };
        let range = (Bound::Included(key), last);
        for (earlier, _) in self.past.clone().range::<Bytes>(range) {
            self.key(earlier);
        }
        self.keys.range::<Bytes>(range).map(|(_, number)| *number).collect()
    }

    fn success(&mut self, txn: &Txn, responses: &[OperationReply]) -> Branch {
        let known = txn.compares.iter().filter_map(|compare| self.compared(compare));
        let sees: Vec<(Key, Sees)> = known.collect();
        Branch { sees, writes: self.writes(&txn.success, responses) }
    }

    /// The branches in which a comparison failed. If any comparison is unknown, the failure reveals nothing.
    fn failures(&mut self, txn: &Txn, responses: &[OperationReply]) -> Vec<Branch> {
        let writes = self.writes(&txn.failure, responses);
        let known: Set<Option<(Key, Value, bool)>> = txn
            .compares
            .iter()
            .map(|compare| {
                self.compared(compare).map(|(key, sees)| match sees {
                    Sees::Is(value) => (key, value, true),
                    Sees::Not(value) => (key, value, false),
                })
            })
            .collect();
        let branch = |sees| Branch { sees, writes: writes.clone() };
        if known.contains(&None) {
            return vec![branch(Vec::new())];
        }
        let opposite = |(key, value, is): (Key, Value, bool)| {
            (key, if is { Sees::Not(value) } else { Sees::Is(value) })
        };
        known.into_iter().flatten().map(|one| branch(vec![opposite(one)])).collect()
    }

    /// The key value that a successful comparison implies, if it can be expressed as a value.
    fn compared(&self, compare: &Compare) -> Option<(Key, Sees)> {
        let key = *self.keys.get(&compare.key).filter(|_| compare.range_end.is_empty())?;
        let value = match &compare.target {
            CompareTarget::Mod(0) | CompareTarget::Create(0) | CompareTarget::Version(0) => 0,
            CompareTarget::Mod(revision) if !self.kept.contains(&key) => {
                let value = *self.revisions.get(&(key, *revision))?;
                let earlier = self.past.get(&compare.key).map_or(0, |past| past.count(value));
                let puts = self.puts.get(&(key, value)).copied().unwrap_or(0);
                (earlier + puts <= 1).then_some(value)?
            }
            CompareTarget::Value(value) if compare.result == CompareResult::Equal => {
                Names::value(value)
            }
            _ => return None,
        };
        match compare.result {
            CompareResult::Equal => Some((key, Sees::Is(value))),
            CompareResult::NotEqual => Some((key, Sees::Not(value))),
            CompareResult::Greater if value == 0 => Some((key, Sees::Not(0))),
            CompareResult::Greater | CompareResult::Less => None,
        }
    }

    /// The writes of a branch. `responses` show which branch each nested transaction took.
    fn writes(
        &mut self,
        operations: &[Operation],
        responses: &[OperationReply],
    ) -> Vec<(Key, Value)> {
        let mut writes = Vec::new();
        for (place, operation) in operations.iter().enumerate() {
            match operation {
                Operation::Put(put) => writes.extend(self.written(put)),
                Operation::DeleteRange(delete) => {
                    let keys = self.in_range(&delete.key, &delete.range_end);
                    writes.extend(keys.into_iter().map(|key| (key, 0)));
                }
                Operation::Txn(inner) => {
                    let Some(OperationReply::Txn(reply)) = responses.get(place) else { continue };
                    let taken = if reply.succeeded { &inner.success } else { &inner.failure };
                    writes.extend(self.writes(taken, &reply.responses));
                }
                Operation::Range(_) => {}
            }
        }
        writes
    }
}

fn collect_puts<'a>(txn: &'a Txn, puts: &mut Vec<&'a Put>) {
    for operation in txn.success.iter().chain(&txn.failure) {
        match operation {
            Operation::Put(put) => puts.push(put),
            Operation::Txn(inner) => collect_puts(inner, puts),
            _ => {}
        }
    }
}
