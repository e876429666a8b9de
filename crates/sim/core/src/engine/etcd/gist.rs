//! Reduces etcd's responses to their [gist](Response). No match has a wildcard, so a new response needs its own.

use ::etcd::request::{
    Operation, OperationReply, PutReply, Range, RangeReply, Reply, Request, Txn, TxnReply,
};
use ::etcd::snap::DIGEST_BYTES;

use super::{Command, Maintenance};
use crate::view::{Items, Label, List, Response};

/// Returns the gist of a response to a command. The response has its own revision.
pub(crate) fn response(command: &Command, reply: &Reply, _: i64) -> Response {
    let is = |maintenance| *command == Command::Maintenance(maintenance);
    match reply {
        Reply::Put(reply) => put(reply),
        Reply::Range(_) if is(Maintenance::Health) => Response::Healthy,
        Reply::Range(reply) => match super::call(command) {
            Some(Request::Range(asked)) => range(&asked, reply),
            _ => keys(reply),
        },
        Reply::DeleteRange(reply) => Response::Deleted(reply.deleted.unsigned_abs()),
        Reply::Txn(reply) => match super::call(command) {
            Some(Request::Txn(asked)) => txn(&asked, reply),
            _ => txn(&Txn::default(), reply),
        },
        Reply::Compact(_) => {
            Response::Compacted(crate::engine::Request::compacts(command).unwrap_or_default())
        }
        Reply::LeaseGrant(reply) => Response::Granted(reply.id, reply.ttl),
        Reply::LeaseRevoke(_) => Response::Revoked,
        Reply::LeaseKeepAlive(reply) if reply.ttl == 0 => Response::NoLease,
        Reply::LeaseKeepAlive(reply) => Response::Renewed(reply.ttl),
        Reply::LeaseTimeToLive(reply) if reply.granted_ttl == 0 => Response::NoLease,
        Reply::LeaseTimeToLive(reply) => Response::Remaining(reply.ttl, reply.granted_ttl),
        Reply::Leases(reply) => {
            Response::list(Items::Leases, reply.leases.iter().map(|id| format!("{id:x}")))
        }
        Reply::MemberList(reply) => members(reply.members.iter().map(|it| it.is_learner)),
        Reply::MemberChange(reply) => members(reply.members.iter().map(|it| it.is_learner)),
        Reply::MoveLeader => {
            if let Command::MoveLeader(node) = command {
                Response::Leader(*node)
            } else {
                Response::Accepted
            }
        }
        Reply::Status(reply) => {
            Response::DatabaseSize(reply.db_size_bytes, reply.db_size_in_use_bytes)
        }
        Reply::HashKv(reply) => Response::Hash(reply.hash_kv.hash),
        Reply::Hash(reply) => Response::Hash(reply.hash),
        Reply::Alarm(reply) if is(Maintenance::AlarmDisarm) => {
            Response::Disarmed(reply.alarms.len() as u64)
        }
        Reply::Alarm(reply) => {
            Response::list(Items::Alarms, reply.alarms.iter().map(|alarm| alarm.kind.name()))
        }
        Reply::Defragment => Response::Defragmented,
        Reply::Snapshot(reply) => {
            Response::Backup(reply.blob.len().saturating_sub(DIGEST_BYTES) as u64)
        }
        Reply::Log { index } if is(Maintenance::SnapshotTake) => Response::SnapshotSaved(*index),
        Reply::Log { index } if is(Maintenance::SnapshotAt { index: *index }) => {
            Response::SnapshotPlanned(*index)
        }
        Reply::Log { index } => Response::LogCompacted(*index),
        Reply::Auth { items, .. } if items.is_empty() => Response::Accepted,
        // An item can be a token.
        Reply::Auth { items, .. } => Response::Count(Items::Lines, items.len() as u64),
    }
}

fn put(reply: &PutReply) -> Response {
    let revision = reply.header.revision;
    match &reply.prev_kv {
        Some(previous) => Response::Replaced(revision, Label::value(&previous.value)),
        None => Response::Written(revision),
    }
}

fn range(asked: &Range, reply: &RangeReply) -> Response {
    match &reply.kvs[..] {
        _ if asked.count_only => Response::Count(Items::Keys, reply.count.unsigned_abs()),
        _ if !asked.range_end.is_empty() => keys(reply),
        [] => Response::Missing,
        [only] if !asked.keys_only => Response::Value(Label::value(&only.value)),
        _ => keys(reply),
    }
}

fn keys(reply: &RangeReply) -> Response {
    let list = List::of(Items::Keys, reply.kvs.iter().map(|pair| &pair.key));
    Response::List(List { total: reply.count.unsigned_abs(), ..list })
}

fn txn(asked: &Txn, reply: &TxnReply) -> Response {
    let operations = if reply.succeeded { &asked.success } else { &asked.failure };
    let mut parts = operations.iter().zip(&reply.responses).map(|part| match part {
        (Operation::Put(put), _) => Response::Wrote(files::report::excerpt(&put.key)),
        (Operation::Range(asked), OperationReply::Range(reply)) => range(asked, reply),
        (Operation::Txn(asked), OperationReply::Txn(reply)) => txn(asked, reply),
        (_, OperationReply::DeleteRange(reply)) => Response::Deleted(reply.deleted.unsigned_abs()),
        (_, OperationReply::Put(_) | OperationReply::Range(_) | OperationReply::Txn(_)) => {
            unreachable!("a server responds to each operation in its order")
        }
    });
    Response::transaction((!asked.compares.is_empty()).then_some(reply.succeeded), &mut parts)
}

fn members(are_learners: impl ExactSizeIterator<Item = bool>) -> Response {
    let count = are_learners.len() as u64;
    let learners = are_learners.map(u64::from).sum();
    Response::Members(vec![(Items::Voters, count - learners), (Items::Learners, learners)])
}
