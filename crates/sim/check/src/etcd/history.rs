//! Records the client history for the linearizability search. The history has only values, no revisions.

use bytes::Bytes;
use etcd::request::{
    KeyValue, Operation as TxnOperation, OperationReply, Put, Reply, Request, Txn,
};
use ordered::SharedList;
use sim_core::engine::etcd::{self as engine, call};
use sim_core::engine::{AnswerBody, Command};
use sim_core::machine::Machine;

use super::facts::Facts;
use super::names::Names;
use super::{Check, Ended, RequestSent, answers};
use crate as check;
use crate::history::Past;
use crate::linearizability::Operation;
use crate::{CheckResults, RecordedOperation};

/// The recorded client operations.
#[derive(Clone, Debug)]
pub(crate) struct History(check::History);

impl Default for History {
    fn default() -> History {
        History(check::History::new(operations))
    }
}

impl Check for History {
    fn asked(&mut self, _: &Facts, asked: &RequestSent<'_>) {
        self.0.asked(asked, searched_bytes);
    }

    fn ended(&mut self, _: &Facts, ended: &Ended<'_>, results: &mut CheckResults) {
        let bytes =
            if let AnswerBody::Etcd(reply) = &ended.answer.body { reply_bytes(reply) } else { 0 };
        self.0.ended((ended.node, ended.request), ended.answer, bytes, results);
    }

    fn at_end(&mut self, _: &Facts, _: &[Machine], results: &mut CheckResults) {
        self.decide(results);
    }
}

impl History {
    /// Marks the initial state as unknown.
    pub(super) fn goes_on(&mut self) {
        self.0.goes_on();
    }

    /// Limits a window to about this many operations.
    pub(super) fn limit_window(&mut self, operations: u64) {
        self.0.limit_window(operations);
    }

    /// Searches for a linearization, which decides `Invariant::Linearizable`.
    pub(super) fn decide(&self, results: &mut CheckResults) {
        self.0.decide(results);
    }
}

/// Converts a window to the search's input format.
fn operations(window: &SharedList<RecordedOperation>, past: &Past) -> (Vec<Operation>, Vec<Bytes>) {
    let mut names = Names::after(past.clone());
    let requests: Vec<Option<Request>> =
        window.iter().map(|did| call(did.command.etcd())).collect();
    for (did, request) in window.iter().zip(&requests) {
        names.learn(request.as_ref(), reply(did));
    }
    let mut operations = Vec::new();
    for (did, request) in window.iter().zip(&requests) {
        let Some(request) = request.as_ref().filter(|_| did.is_searched()) else {
            continue;
        };
        let Some(branches) = names.branches(request, reply(did)) else { continue };
        let (id, invoked, returned) = (did.request, did.invoked, did.returned());
        let hint = reply(did).and_then(hint);
        operations.push(Operation { id, invoked, returned, branches, hint });
        for branch in names.possible_writes(request, reply(did)) {
            operations.push(Operation::new(id, invoked, None, branch));
        }
    }
    (operations, names.into_keys())
}

fn reply(did: &RecordedOperation) -> Option<&Reply> {
    if let AnswerBody::Etcd(reply) = &did.answer()?.body { Some(reply) } else { None }
}

/// The operation's position according to its response. A write sorts before the reads that saw it.
fn hint(reply: &Reply) -> Option<u64> {
    let revision = u64::try_from(reply.revision()?).ok()?;
    Some(2 * revision + u64::from(!has_changed_keys(reply)))
}

pub(super) fn has_changed_keys(reply: &Reply) -> bool {
    match reply {
        Reply::Put(_) => true,
        Reply::DeleteRange(reply) => reply.deleted > 0,
        Reply::Txn(reply) => reply.responses.iter().any(has_changed),
        _ => false,
    }
}

fn has_changed(response: &OperationReply) -> bool {
    match response {
        OperationReply::Put(_) => true,
        OperationReply::DeleteRange(reply) => reply.deleted > 0,
        OperationReply::Txn(reply) => reply.responses.iter().any(has_changed),
        OperationReply::Range(_) => false,
    }
}

/// Returns the size of the values that a command writes, if the search includes the command. It excludes historical and
/// serializable reads, partial reads, and commands that are not about keys.
fn searched_bytes(command: &Command) -> Option<usize> {
    // The conversion to a request would copy the value.
    if let engine::Command::Put(put) = command.etcd() {
        return Some(put.value.len());
    }
    match call(command.etcd())? {
        Request::Txn(txn) if txn.is_read_only() && txn.is_serializable() => None,
        Request::Txn(txn) => Some(txn_bytes(&txn)),
        Request::Put(put) => Some(put.value.len()),
        Request::DeleteRange(_) => Some(0),
        Request::Range(range) => answers::is_whole(&range).then_some(0),
        _ => None,
    }
}

fn txn_bytes(txn: &Txn) -> usize {
    let bytes = |operation: &TxnOperation| match operation {
        TxnOperation::Put(Put { value, .. }) => value.len(),
        TxnOperation::Txn(inner) => txn_bytes(inner),
        TxnOperation::Range(_) | TxnOperation::DeleteRange(_) => 0,
    };
    txn.success.iter().chain(&txn.failure).map(bytes).sum()
}

/// Returns the size of the key-values in a response.
fn reply_bytes(reply: &Reply) -> usize {
    match reply {
        Reply::Range(reply) => kvs_bytes(&reply.kvs),
        Reply::Put(reply) => kvs_bytes(reply.prev_kv.as_slice()),
        Reply::DeleteRange(reply) => kvs_bytes(&reply.prev_kvs),
        Reply::Txn(reply) => reply.responses.iter().map(response_bytes).sum(),
        _ => 0,
    }
}

fn response_bytes(response: &OperationReply) -> usize {
    match response {
        OperationReply::Range(reply) => kvs_bytes(&reply.kvs),
        OperationReply::Put(reply) => kvs_bytes(reply.prev_kv.as_slice()),
        OperationReply::DeleteRange(reply) => kvs_bytes(&reply.prev_kvs),
        OperationReply::Txn(reply) => reply.responses.iter().map(response_bytes).sum(),
    }
}

fn kvs_bytes(kvs: &[KeyValue]) -> usize {
    kvs.iter().map(|kv| size_of::<KeyValue>() + kv.key.len() + kv.value.len()).sum()
}
