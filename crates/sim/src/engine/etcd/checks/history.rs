//! What clients did and saw, as the search for an order needs it: values only, no revisions.

use etcd::request::{Operation as RequestOperation, OperationReply, Reply, Request};
use ordered::SharedList;

use super::facts::Facts;
use super::names::Names;
use super::{Asked, Check, Ended, answers};
use crate::check::linearizability::Operation;
use crate::check::{self, Did, Found};
use crate::engine::etcd::call;
use crate::engine::{AnswerBody, Command};
use crate::machine::Machine;

/// See the module's head.
#[derive(Clone, Debug, Default)]
pub(crate) struct History(check::History);

impl Check for History {
    fn asked(&mut self, _: &Facts, asked: &Asked<'_>) {
        self.0.asked(asked, is_searched);
    }

    fn ended(&mut self, _: &Facts, ended: &Ended<'_>, found: &mut Found) {
        self.0.ended(ended.node, ended.request, ended.answer, found);
    }

    fn at_end(&mut self, _: &Facts, _: &[Machine], found: &mut Found) {
        self.decide(found);
    }
}

impl History {
    /// What is there at the beginning may be anything.
    pub(super) fn goes_on(&mut self) {
        self.0.goes_on();
    }

    /// Searches an order: `Promise::Linearizable`.
    pub(super) fn decide(&self, found: &mut Found) {
        self.0.decide(found, operations);
    }
}

/// The history as the search takes it.
fn operations(history: &SharedList<Did>) -> Vec<Operation> {
    let mut names = Names::default();
    let requests: Vec<Option<Request>> =
        history.iter().map(|did| call(did.command.etcd())).collect();
    for (did, request) in history.iter().zip(&requests) {
        names.learn(request.as_ref(), reply(did));
    }
    let mut operations = Vec::new();
    for (did, request) in history.iter().zip(&requests) {
        let Some(request) = request.as_ref().filter(|_| did.may_have_happened()) else {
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
    operations
}

fn reply(did: &Did) -> Option<&Reply> {
    if let AnswerBody::Etcd(reply) = &did.answer()?.body { Some(reply) } else { None }
}

/// Where an answer says that its operation stands: what changed something before what saw that.
fn hint(reply: &Reply) -> Option<u64> {
    let changes = match reply {
        Reply::Put(_) => true,
        Reply::DeleteRange(reply) => reply.deleted > 0,
        Reply::Txn(reply) => reply.responses.iter().any(has_changed),
        _ => false,
    };
    let revision = u64::try_from(reply.revision()?).ok()?;
    Some(2 * revision + u64::from(!changes))
}

fn has_changed(response: &OperationReply) -> bool {
    match response {
        OperationReply::Put(_) => true,
        OperationReply::DeleteRange(reply) => reply.deleted > 0,
        OperationReply::Txn(reply) => reply.responses.iter().any(has_changed),
        OperationReply::Range(_) => false,
    }
}

/// Reads of the past and of one server's own state are no part of an order, nor is what shows no
/// values or writes one that its request does not name.
fn is_searched(command: &Command) -> bool {
    match call(command.etcd()) {
        Some(Request::Put(put)) => !put.ignore_value,
        Some(Request::DeleteRange(_)) => true,
        Some(Request::Txn(txn)) if txn.is_read_only() => !txn.is_serializable(),
        Some(Request::Txn(txn)) => !txn.success.iter().chain(&txn.failure).any(keeps_a_value),
        Some(Request::Range(range)) => answers::is_whole(&range),
        _ => false,
    }
}

fn keeps_a_value(operation: &RequestOperation) -> bool {
    matches!(operation, RequestOperation::Put(put) if put.ignore_value)
}
