//! Extracts what a simulated client learns from etcd's responses.

use ::etcd::request::{KeyValue, OperationReply, RangeReply, Reply};

use crate::engine::AnswerBody;
use crate::engine::etcd::{Command, Keys, TxnRequest, Until};
use crate::machine::Answer;

/// The keys in a response, each with its mod revision, or 0 if the key does not exist.
pub(crate) fn seen(command: &Command, answer: &Answer) -> Vec<(String, i64)> {
    let AnswerBody::Etcd(reply) = &answer.body else { return Vec::new() };
    let revision = reply.revision().unwrap_or_default();
    match (command, reply) {
        (Command::Put(put), Reply::Put(_)) => vec![(put.key.clone(), revision)],
        (Command::Get(get), Reply::Range(reply)) if get.revision == 0 => range(&get.keys, reply),
        (Command::Delete(delete), Reply::DeleteRange(_)) => gone(&delete.keys),
        (Command::Txn(txn), Reply::Txn(reply)) => {
            let requests = if reply.succeeded { &txn.success } else { &txn.failure };
            let pairs = requests.iter().zip(&reply.responses);
            pairs.flat_map(|(request, reply)| part(request, reply, revision)).collect()
        }
        _ => Vec::new(),
    }
}

fn part(request: &TxnRequest, reply: &OperationReply, revision: i64) -> Vec<(String, i64)> {
    match (request, reply) {
        (TxnRequest::Put(put), OperationReply::Put(_)) => vec![(put.key.clone(), revision)],
        (TxnRequest::Get(get), OperationReply::Range(reply)) => range(&get.keys, reply),
        (TxnRequest::Delete(delete), OperationReply::DeleteRange(_)) => gone(&delete.keys),
        _ => Vec::new(),
    }
}

fn range(keys: &Keys, reply: &RangeReply) -> Vec<(String, i64)> {
    if reply.kvs.is_empty() {
        return gone(keys);
    }
    let seen =
        |pair: &KeyValue| (String::from_utf8_lossy(&pair.key).into_owned(), pair.mod_revision);
    reply.kvs.iter().map(seen).collect()
}

fn gone(keys: &Keys) -> Vec<(String, i64)> {
    if keys.until == Until::One { vec![(keys.key.clone(), 0)] } else { Vec::new() }
}

/// Returns a lease's remaining seconds after a keep-alive response, or 0 if the lease is gone.
pub(crate) fn renewed_s(reply: &Reply) -> Option<u64> {
    if let Reply::LeaseKeepAlive(reply) = reply { Some(reply.ttl.unsigned_abs()) } else { None }
}
