//! Records the client history for the linearizability search. The history has only values, no revisions.

use etcd::request::{OperationReply, Reply, Request};
use ordered::SharedList;
use sim_core::engine::etcd::call;
use sim_core::engine::{AnswerBody, Command};
use sim_core::machine::Machine;

use super::facts::Facts;
use super::names::Names;
use super::{Check, Ended, RequestSent, answers};
use crate as check;
use crate::linearizability::Operation;
use crate::{CheckResults, RecordedOperation};

/// The recorded client operations.
#[derive(Clone, Debug, Default)]
pub(crate) struct History(check::History);

impl Check for History {
    fn asked(&mut self, _: &Facts, asked: &RequestSent<'_>) {
        self.0.asked(asked, is_searched);
    }

    fn ended(&mut self, _: &Facts, ended: &Ended<'_>, results: &mut CheckResults) {
        self.0.ended(ended.node, ended.request, ended.answer, results);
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

    /// Searches for a linearization, which decides `Invariant::Linearizable`.
    pub(super) fn decide(&self, results: &mut CheckResults) {
        self.0.decide(results, operations);
    }
}

/// Converts the history to the search's input format.
fn operations(history: &SharedList<RecordedOperation>) -> Vec<Operation> {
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

/// Whether the search includes a command. It excludes historical and serializable reads, partial reads, and commands
/// that are not about keys.
fn is_searched(command: &Command) -> bool {
    match call(command.etcd()) {
        Some(Request::Txn(txn)) if txn.is_read_only() => !txn.is_serializable(),
        Some(Request::Put(_) | Request::DeleteRange(_) | Request::Txn(_)) => true,
        Some(Request::Range(range)) => answers::is_whole(&range),
        _ => false,
    }
}
