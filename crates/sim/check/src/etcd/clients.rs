//! Checks client responses against the order of applied entries: `replay`, `serializable`, `at-most-once`, M3 and M6.
//! For logged requests, it also checks `permissions`.
//!
//! The committed log is replayed once ([`Replay`]). Each response carries a revision, which determines the state that
//! it must show. That revision must also be at least as new as anything the client could have known when it sent the
//! request. Together, these checks make the log order a linearization.

use etcd::request::{
    KeyValue, Operation, OperationReply, Range, RangeReply, Reply, Request, RequestError, Txn,
    TxnReply,
};
use ordered::{SharedMap, SharedSet};
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::{AnswerBody, ClientError};
use sim_core::invariant::Invariant;
use sim_core::machine::Certainty;

use super::facts::digest::ResponseDigest;
use super::facts::replay::{IndexedEffect, Replay, Replayed};
use super::facts::{Facts, StepChanges};
use super::{Answered, Check, Ended, RequestSent, Step, describe};
use crate::CheckResults;

/// The newest state that a client could have known when it sent a request.
#[derive(Clone, Copy, Debug)]
struct Floor {
    revision: i64,
    compact_revision: i64,
}

impl Default for Floor {
    fn default() -> Floor {
        Floor { revision: 0, compact_revision: -1 }
    }
}

/// The state of the client checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients {
    /// The newest state that any client has seen.
    known: Floor,
    floors: SharedMap<u64, Floor>,
    /// Requests that were reported to the client as failed.
    denied: SharedSet<u64>,
    /// Maps each retry to its operation.
    retries: SharedMap<u64, u64>,
    /// Maps each operation that took effect to the request that did it.
    operations: SharedMap<u64, u64>,
}

impl Check for Clients {
    fn stepped(
        &mut self,
        _: &Facts,
        step: &Step<'_>,
        changes: &StepChanges,
        results: &mut CheckResults,
    ) {
        for replayed in &changes.replayed {
            self.took_effect(step.node, replayed, results);
        }
        if let Some(first) = changes.forgotten {
            self.forget_before(first);
        }
    }

    fn asked(&mut self, _: &Facts, asked: &RequestSent<'_>) {
        self.floors.insert(asked.request, self.known);
        if let Some(first) = asked.retry_of {
            let operation = self.operation_of(first);
            self.retries.insert(asked.request, operation);
        }
    }

    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let Some(asked) = &answered.asked else { return };
        let Answered { node, request, answer, .. } = *answered;
        let floor = self.floors.get(&request).copied().unwrap_or_default();
        let response = CheckedResponse { replay: &facts.replay, floor, node, request };
        match (asked, &answer.body) {
            (Request::Range(range), AnswerBody::Etcd(Reply::Range(reply))) => {
                response.freshness(reply.header.revision, range.serializable, results);
                response.read(range, reply, reply.header.revision, range.serializable, results);
            }
            (Request::Txn(txn), AnswerBody::Etcd(Reply::Txn(reply))) if txn.is_read_only() => {
                response.read_txn(txn, reply, results);
            }
            (
                Request::Range(range),
                AnswerBody::Error(ClientError::Etcd(RequestError::Compacted)),
            ) => {
                response.rejected_as_compacted(range, results);
            }
            (
                Request::Range(range),
                AnswerBody::Error(ClientError::Etcd(RequestError::FutureRevision)),
            ) => {
                response.rejected_as_future(range, results);
            }
            (_, AnswerBody::Etcd(reply)) if answer.certainty == Certainty::Done => {
                response.outcome(None, results);
                response.wrote(reply, results);
            }
            (
                _,
                AnswerBody::Error(error)
                | AnswerBody::Unavailable(error @ ClientError::Etcd(RequestError::Auth(_))),
            ) => {
                response.outcome(Some(error), results);
            }
            _ => {}
        }
    }

    fn ended(&mut self, facts: &Facts, ended: &Ended<'_>, _: &mut CheckResults) {
        let Ended { request, answer, .. } = *ended;
        self.floors.remove(&request);
        match answer.certainty {
            Certainty::Done => {
                let revision = answer.revision.unwrap_or(0);
                self.known.revision = self.known.revision.max(revision);
                if matches!(answer.body, AnswerBody::Etcd(Reply::Compact(_))) {
                    self.known.compact_revision = facts.replay.model.compact_revision();
                }
            }
            Certainty::NotDone => {
                self.denied.insert(request);
            }
            Certainty::Unknown => {}
        }
    }
}

impl Clients {
    /// Returns the first request of the operation that `request` belongs to.
    fn operation_of(&self, request: u64) -> u64 {
        self.retries.get(&request).copied().unwrap_or(request)
    }

    fn forget_before(&mut self, request: u64) {
        let newer =
            |map: &SharedMap<u64, u64>| map.range(request..).map(|(k, v)| (*k, *v)).collect();
        (self.retries, self.operations) = (newer(&self.retries), newer(&self.operations));
        self.denied = self.denied.iter().filter(|denied| **denied >= request).copied().collect();
    }

    fn took_effect(&mut self, node: Node, replayed: &Replayed, results: &mut CheckResults) {
        let Replayed { placed: IndexedEffect { index, effect }, request, twin, .. } = *replayed;
        if let Some(before) = twin.filter(|_| effect.modified) {
            let detail = say!("entries {before} and {index} hold the same proposal");
            results.violated(Invariant::AtMostOnce, &[node], index, request.as_slice(), detail);
        }
        let Some(request) = request.filter(|_| effect.modified) else { return };
        let operation = self.operation_of(request);
        let first = self.operations.insert(operation, request);
        if first.is_none() && operation == request {
            return self.is_denied(node, index, request, results);
        }
        results.check(Invariant::AtMostOnce, first.is_none(), &[node], index, || {
            say!(
                "request {request} is a retry of request {}, and both took effect",
                first.unwrap_or(operation)
            )
        });
        self.is_denied(node, index, request, results);
    }

    /// Reports a violation if a request took effect after it was reported as failed.
    fn is_denied(&self, node: Node, index: u64, request: u64, results: &mut CheckResults) {
        if self.denied.contains(&request) {
            let detail = say!("request {request} failed but took effect in entry {index}");
            results.violated(Invariant::Replay, &[node], index, &[request], detail);
        }
    }
}

fn read_invariant(is_serializable: bool) -> Invariant {
    if is_serializable { Invariant::Serializable } else { Invariant::Replay }
}

/// The response being checked.
struct CheckedResponse<'a> {
    replay: &'a Replay,
    floor: Floor,
    node: Node,
    request: u64,
}

impl CheckedResponse<'_> {
    fn report(
        &self,
        invariant: Invariant,
        holds: bool,
        results: &mut CheckResults,
        say: impl Fn() -> Phrase,
    ) {
        if holds {
            results.exercised(invariant);
        } else {
            results.violated(invariant, &[self.node], 0, &[self.request], say());
        }
    }

    /// A read-only transaction has no log entry. Its compares and ranges must all match the revision in its header.
    fn read_txn(&self, txn: &Txn, reply: &TxnReply, results: &mut CheckResults) {
        let (revision, is_serializable) = (reply.header.revision, txn.is_serializable());
        let model = &self.replay.model;
        if !model.remembers(revision) {
            return;
        }
        let succeeds = txn.compares.iter().all(|one| model.compares(&one.clone().into(), revision));
        let operations = if succeeds { &txn.success } else { &txn.failure };
        let holds = reply.succeeded == succeeds && reply.responses.len() == operations.len();
        self.report(read_invariant(is_serializable), holds, results, || {
            say!("{} took the wrong transaction branch at revision {revision}", self.node)
        });
        for pair in operations.iter().zip(&reply.responses).filter(|_| holds) {
            if let (Operation::Range(range), OperationReply::Range(reply)) = pair {
                self.read(range, reply, revision, is_serializable, results);
            }
        }
        self.freshness(revision, is_serializable, results);
    }

    fn freshness(&self, revision: i64, is_serializable: bool, results: &mut CheckResults) {
        let (floor, invariant) = (self.floor, read_invariant(is_serializable));
        let is_fresh = is_serializable || revision >= floor.revision;
        self.report(invariant, is_fresh, results, || {
            say!(
                "{} served a linearizable read at revision {revision}, but a client had already seen revision {}",
                self.node,
                floor.revision
            )
        });
    }

    /// Checks the keys of a range that was served while the store was at `revision`.
    fn read(
        &self,
        range: &Range,
        reply: &RangeReply,
        revision: i64,
        is_serializable: bool,
        results: &mut CheckResults,
    ) {
        let (floor, is_past) = (self.floor, range.revision > 0);
        let at = if is_past { range.revision } else { revision };
        if is_past && !is_serializable && floor.compact_revision > 0 {
            let holds = at >= floor.compact_revision;
            self.report(Invariant::M3, holds, results, || {
                say!("{} served a read at compacted revision {at}", self.node)
            });
        }
        let invariant = if is_past { Invariant::M3 } else { read_invariant(is_serializable) };
        if at > revision || revision > self.replay.model.revision() {
            self.report(invariant, false, results, || {
                say!("{} served a read at revision {at}, which does not exist yet", self.node)
            });
        }
        self.content(invariant, range, reply, at, results);
    }

    fn content(
        &self,
        invariant: Invariant,
        range: &Range,
        reply: &RangeReply,
        at: i64,
        results: &mut CheckResults,
    ) {
        if !self.replay.model.remembers(at) {
            return;
        }
        let read = self.replay.model.read(range, at).in_order_of(reply);
        let expected: Vec<KeyValue> = read.kvs().collect();
        let pairs = || reply.kvs.iter().zip(&expected);
        let holds = (reply.count, reply.more, reply.kvs.len())
            == (read.count, read.more(), expected.len())
            && pairs().all(|(one, other)| {
                (&one.key, &one.value, one.lease) == (&other.key, &other.value, other.lease)
            });
        self.report(invariant, holds, results, || {
            let shown = |kv: &KeyValue| {
                let (key, value) =
                    (String::from_utf8_lossy(&kv.key), String::from_utf8_lossy(&kv.value));
                format!("{key}={value}")
            };
            let answered: Vec<String> = reply.kvs.iter().take(4).map(shown).collect();
            let right: Vec<String> = expected.iter().take(4).map(shown).collect();
            say!(
                "{} returned [{}] at revision {at}; expected [{}]",
                self.node,
                answered.join(" "),
                right.join(" ")
            )
        });
        if holds && !range.count_only {
            let numbers = |kv: &KeyValue| (kv.create_revision, kv.mod_revision, kv.version);
            let are_right = pairs().all(|(one, other)| numbers(one) == numbers(other));
            self.report(Invariant::M6, are_right, results, || {
                let wrong = pairs().find(|(one, other)| numbers(one) != numbers(other));
                let (answered, right) = wrong.map_or_else(Default::default, |(one, other)| {
                    (describe::pair(one), describe::pair(other))
                });
                say!("{} returned {answered} at revision {at}; expected {right}", self.node)
            });
        }
    }

    /// Checks that a read rejected as compacted was really below the compact revision.
    fn rejected_as_compacted(&self, range: &Range, results: &mut CheckResults) {
        if range.revision > 0 {
            let compact = self.replay.model.compact_revision();
            self.report(Invariant::M3, range.revision < compact, results, || {
                let at = range.revision;
                say!(
                    "{} rejected revision {at} as compacted, but the compact revision is {compact}",
                    self.node
                )
            });
        }
    }

    /// Checks that a read rejected as too early asked for a revision that no client had seen.
    fn rejected_as_future(&self, range: &Range, results: &mut CheckResults) {
        let (at, seen) = (range.revision, if range.serializable { 1 } else { self.floor.revision });
        self.report(Invariant::M3, at > seen, results, || {
            say!("{} rejected revision {at} as a future revision, but a client had already seen revision {seen}", self.node)
        });
    }

    /// Checks that a logged request fails if and only if the model rejects its entry.
    fn outcome(&self, error: Option<&ClientError>, results: &mut CheckResults) {
        let Some(IndexedEffect { index, effect }) = self.replay.placed(self.request) else {
            return;
        };
        let is_denial = matches!(error, Some(ClientError::Etcd(RequestError::Auth(_))));
        let invariant =
            if effect.is_denied || is_denial { Invariant::Permissions } else { Invariant::Replay };
        // A success that agrees with the model exercises `replay` only if more is compared.
        if error.is_some() || effect.is_rejected {
            self.report(
                invariant,
                error.is_some() == effect.is_rejected,
                results,
                || match error {
                    Some(error) => say!(
                        "{} rejected entry {index}, which must succeed: {}",
                        self.node,
                        error.to_string()
                    ),
                    None => say!("{} acknowledged entry {index}, which must fail", self.node),
                },
            );
        }
    }

    fn wrote(&self, reply: &Reply, results: &mut CheckResults) {
        let is_write = matches!(reply, Reply::Put(_) | Reply::DeleteRange(_) | Reply::Txn(_))
            && self.replay.remembers(self.request);
        let Some(revision) = reply.revision().filter(|_| is_write) else { return };
        let floor = self.floor;
        let Some(IndexedEffect { index, effect }) = self.replay.placed(self.request) else {
            let detail = say!("{} acknowledged an uncommitted write", self.node);
            results.violated(Invariant::Replay, &[self.node], 0, &[self.request], detail);
            return;
        };
        let deleted = match reply {
            Reply::DeleteRange(reply) => reply.deleted,
            _ => 0,
        };
        let succeeded = match reply {
            Reply::Txn(reply) => Some(reply.succeeded),
            _ => None,
        };
        let is_later = revision > floor.revision || !effect.modified && revision >= floor.revision;
        let holds = effect.revision == revision
            && deleted == effect.deleted
            && is_later
            && succeeded == effect.succeeded;
        self.report(Invariant::Replay, holds, results, || {
            say!(
                "{} returned revision {revision}, {deleted} deleted; entry {index} gives revision {}, {} deleted, \
                 and clients had seen revision {}",
                self.node,
                effect.revision,
                effect.deleted,
                floor.revision
            )
        });
        self.report(
            Invariant::Replay,
            ResponseDigest::of(reply).fits(effect.digest),
            results,
            || say!("{} returned the wrong keys for entry {index}", self.node),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use etcd::proto::etcdserverpb::InternalRaftRequest;
    use etcd::proto::rpc::request_op::Request as Operation;
    use etcd::proto::rpc::{DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest};
    use etcd::request::{
        Compare, CompareResult, CompareTarget, DeleteRange, DeleteRangeReply, Put, PutReply,
        ResponseHeader,
    };
    use prost::Message as _;

    use sim_core::machine::Answer;

    /// Logs a put of `k` = `v` and then this request, and returns the invariants that this response violates.
    fn after(logged: InternalRaftRequest, asked: &Request, reply: Reply) -> Vec<Invariant> {
        let (mut facts, mut clients, mut results) =
            (Facts::new(&[]), Clients::default(), CheckResults::new());
        let put = PutRequest { key: "k".into(), value: "v".into(), ..PutRequest::default() };
        let put = InternalRaftRequest { id: 7, put: Some(put), ..Default::default() };
        let logged = InternalRaftRequest { id: 8, ..logged };
        facts.replay.link(2, 8);
        for request in [put, logged] {
            facts.replay.next(1, Some(&request.encode_to_vec().into()));
        }
        let body = AnswerBody::Etcd(reply);
        let answer = &Answer { certainty: Certainty::Done, revision: Some(3), body };
        let asked = Some(asked.clone());
        let answered = Answered { node: Node(1), request: 2, asked, is_read: false, answer };
        clients.answered(&facts, &answered, &mut results);
        results.violations().iter().map(|one| one.invariant).collect()
    }

    /// Three results for `k`: the correct value, a wrong value, and no value.
    fn tellings() -> [(Option<KeyValue>, &'static [Invariant]); 3] {
        let was = KeyValue {
            key: "k".into(),
            value: "v".into(),
            create_revision: 2,
            mod_revision: 2,
            version: 1,
            ..KeyValue::default()
        };
        let other = KeyValue { value: "w".into(), ..was.clone() };
        [(Some(was), &[]), (Some(other), &[Invariant::Replay]), (None, &[Invariant::Replay])]
    }

    const HEADER: ResponseHeader =
        ResponseHeader { cluster_id: 0, member_id: 0, revision: 3, raft_term: 0 };

    #[test]
    fn a_deletion_that_tells_of_other_keys_than_were_there_breaks_the_replay() {
        for (previous, broken) in tellings() {
            let delete =
                DeleteRangeRequest { key: "k".into(), prev_kv: true, ..Default::default() };
            let logged = InternalRaftRequest { delete_range: Some(delete), ..Default::default() };
            let prev_kvs = Vec::from_iter(previous);
            let reply = DeleteRangeReply { header: HEADER, deleted: 1, prev_kvs };
            let asked = Request::DeleteRange(DeleteRange::default());
            assert_eq!(after(logged, &asked, Reply::DeleteRange(reply)), broken);
        }
    }

    #[test]
    fn a_put_that_tells_of_another_value_than_was_there_breaks_the_replay() {
        for (prev_kv, broken) in tellings() {
            let put = PutRequest { key: "k".into(), prev_kv: true, ..Default::default() };
            let logged = InternalRaftRequest { put: Some(put), ..Default::default() };
            let reply = Reply::Put(PutReply { header: HEADER, prev_kv });
            assert_eq!(after(logged, &Request::Put(Put::default()), reply), broken);
        }
    }

    #[test]
    fn a_transaction_that_reads_what_is_not_there_breaks_the_replay() {
        for (read, broken) in tellings() {
            let range = RangeRequest { key: "k".into(), ..RangeRequest::default() };
            let put = PutRequest { key: "other".into(), ..PutRequest::default() };
            let operations = [Operation::RequestRange(range), Operation::RequestPut(put)];
            let success = operations.map(|one| RequestOp { request: Some(one) }).to_vec();
            let txn = TxnRequest { success, ..TxnRequest::default() };
            let logged = InternalRaftRequest { txn: Some(txn), ..Default::default() };
            let range = RangeReply { kvs: Vec::from_iter(read), count: 1, ..RangeReply::default() };
            let responses =
                vec![OperationReply::Range(range), OperationReply::Put(PutReply::default())];
            let reply = Reply::Txn(TxnReply { header: HEADER, succeeded: true, responses });
            let success = vec![super::Operation::Put(Put::default())];
            let asked = Request::Txn(Txn { success, ..Txn::default() });
            assert_eq!(after(logged, &asked, reply), broken);
        }
    }

    /// Checks a response to `if k == "v" then get k`. Another client has written revision 3.
    fn after_read_only(succeeded: bool, read: Option<KeyValue>) -> Vec<Invariant> {
        let put = PutRequest { key: "other".into(), ..PutRequest::default() };
        let logged = InternalRaftRequest { put: Some(put), ..Default::default() };
        let is_v = Compare::one("k", CompareResult::Equal, CompareTarget::Value("v".into()));
        let get = super::Operation::Range(Range { key: "k".into(), ..Range::default() });
        let asked = Txn { compares: vec![is_v], success: vec![get], failure: Vec::new() };
        let range = RangeReply { kvs: Vec::from_iter(read), count: 1, ..RangeReply::default() };
        let responses = Vec::from_iter(succeeded.then_some(OperationReply::Range(range)));
        let reply = Reply::Txn(TxnReply { header: HEADER, succeeded, responses });
        after(logged, &Request::Txn(asked), reply)
    }

    #[test]
    fn a_read_only_transaction_with_a_wrong_value_or_branch_breaks_the_replay() {
        for (read, broken) in tellings() {
            assert_eq!(after_read_only(true, read), broken);
        }
        assert_eq!(after_read_only(false, None), [Invariant::Replay]);
    }

    #[test]
    fn a_read_that_is_refused_as_compacted_where_nothing_was_breaks_m3() {
        let range = Request::Range(Range { revision: 5, ..Range::default() });
        let body = AnswerBody::Error(RequestError::Compacted.into());
        let answer = &Answer { certainty: Certainty::NotDone, revision: None, body };
        let (node, request, asked) = (Node(1), 1, Some(range));
        let answered = Answered { node, request, asked, is_read: true, answer };
        let mut results = CheckResults::new();
        Clients::default().answered(&Facts::new(&[]), &answered, &mut results);
        let broken: Vec<Invariant> = results.violations().iter().map(|one| one.invariant).collect();
        assert_eq!(broken, [Invariant::M3]);
    }
}
