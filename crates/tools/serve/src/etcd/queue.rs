//! The wait queue behind locks and elections. Each waiter creates a key under the lock's name, and the oldest key holds
//! the lock.
//!
//! Real etcd builds the queue from requests to itself. Here each of those requests is recorded as a request from the
//! client. A waiter does not poll: it watches the key just before its own. etcd's internal client drops error codes, so
//! the caller gets UNKNOWN with etcd's message.
//!
//! Source: etcd release-3.4, `clientv3/concurrency/{key,mutex,election}.go`, `etcdserver/api/{v3lock,v3election}`.

#![expect(clippy::wildcard_enum_match_arm, reason = "each request has one kind of reply")]

use std::sync::Arc;

use bytes::Bytes;
use etcd::mvcc::prefix_end;
use etcd::proto::calls::{WatchCreateRequest, WatchFilter, WatchRequest, watch_request};
use etcd::proto::rpc;
use etcd::request::{
    Call, CallError, Compare, CompareResult, CompareTarget, DeleteRange, Event, KeyValue,
    LeaseGrant, Operation, OperationReply, Put, Range, Reply, ResponseHeader, SortOrder,
    SortTarget, Txn, TxnReply,
};
use prost::Message;

use super::watch::Stream;
use super::{internal_call, refused};
use crate::client::Client;
use crate::driver::StreamEvent;
use crate::etcd::grpc::{Code, Status};

/// TTL in seconds of the lease that the server grants when the client supplies none.
const TTL_S: i64 = 60;

/// A waiter's key in the queue.
#[derive(Clone, Debug)]
pub(super) struct Waiter {
    pub(super) key: Bytes,
    /// The key's create revision.
    pub(super) revision: i64,
    pub(super) lease: i64,
    pub(super) header: ResponseHeader,
    /// The existing value, if an earlier call with the same lease created the key.
    pub(super) existing_value: Option<Bytes>,
}

/// Creates a queue key under `name`. Grants a new lease if `lease` is 0.
pub(super) async fn join(
    client: &Client,
    name: &Bytes,
    lease: i64,
    value: Bytes,
) -> Result<Waiter, Status> {
    let lease = if lease == 0 { grant(client).await? } else { lease };
    let key = Bytes::from([name, &b"/"[..], format!("{lease:x}").as_bytes()].concat());
    let put = Put { key: key.clone(), value, lease, ..Put::default() };
    let get = Range { key: key.clone(), ..Range::default() };
    let is_new = Compare::one(key.clone(), CompareResult::Equal, CompareTarget::Create(0));
    let reply = txn(client, is_new, Operation::Put(put), vec![Operation::Range(get)]).await?;
    let found = match reply.responses.first() {
        Some(OperationReply::Range(range)) => range.kvs.first(),
        _ => None,
    };
    let revision = found.map_or(reply.header.revision, |own| own.create_revision);
    let existing_value = found.map(|own| own.value.clone());
    Ok(Waiter { key, revision, lease, header: reply.header, existing_value })
}

/// Waits until no key under `name` is older than the waiter's key.
async fn turn(client: &Client, name: &Bytes, waiter: &Waiter) -> Result<ResponseHeader, Status> {
    loop {
        let before =
            Range { max_create_revision: waiter.revision - 1, ..edge(name, SortOrder::Descend) };
        let (header, found) = first(client, before).await?;
        let Some(before) = found else { return Ok(header) };
        gone(client, before.key, header.revision).await?;
    }
}

/// Waits until the key is first in the queue. Deletes the key if the wait fails or is canceled.
pub(super) async fn wait(
    client: &Arc<Client>,
    name: &Bytes,
    waiter: &Waiter,
) -> Result<ResponseHeader, Status> {
    let mut guard = DeleteOnDrop { client, key: Some(waiter.key.clone()) };
    let header = turn(client, name, waiter).await?;
    guard.key = None;
    Ok(header)
}

/// Deletes the queue key on drop, unless `key` was cleared.
struct DeleteOnDrop<'a> {
    client: &'a Arc<Client>,
    key: Option<Bytes>,
}

impl Drop for DeleteOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(key) = self.key.take() {
            let client = Arc::clone(self.client);
            // If the delete fails, the key expires with its lease.
            tokio::spawn(async move { drop(delete(&client, key).await) });
        }
    }
}

/// Returns the prefix of all queue keys for `name`.
pub(super) fn below(name: &Bytes) -> Bytes {
    [name, &b"/"[..]].concat().into()
}

/// Builds a request for the oldest or newest key under `name`.
pub(super) fn edge(name: &Bytes, sort_order: SortOrder) -> Range {
    let key = below(name);
    let range_end = prefix_end(&key);
    let sort_target = SortTarget::Create;
    Range { key, range_end, limit: 1, sort_order, sort_target, ..Range::default() }
}

async fn ask(client: &Client, call: Call) -> Result<Reply, Status> {
    let reply = super::ask(client, None, call).await;
    reply.map_err(|status| match status.code {
        Code::DeadlineExceeded => status,
        _ => Status { code: Code::Unknown, ..status },
    })
}

/// The first key of a range.
pub(super) async fn first(
    client: &Client,
    range: Range,
) -> Result<(ResponseHeader, Option<KeyValue>), Status> {
    match ask(client, internal_call("KV/Range", encoded(&rpc::RangeRequest::from(range)))).await? {
        Reply::Range(reply) => Ok((reply.header, reply.kvs.into_iter().next())),
        other => Err(unexpected(&other)),
    }
}

/// Deletes a key. A missing key is not an error.
pub(super) async fn delete(client: &Client, key: Bytes) -> Result<ResponseHeader, Status> {
    let delete = rpc::DeleteRangeRequest::from(DeleteRange { key, ..DeleteRange::default() });
    match ask(client, internal_call("KV/DeleteRange", encoded(&delete))).await? {
        Reply::DeleteRange(reply) => Ok(reply.header),
        other => Err(unexpected(&other)),
    }
}

/// Runs a transaction with one comparison.
pub(super) async fn txn(
    client: &Client,
    compare: Compare,
    success: Operation,
    failure: Vec<Operation>,
) -> Result<TxnReply, Status> {
    let txn = Txn { compares: vec![compare], success: vec![success], failure };
    match ask(client, internal_call("KV/Txn", encoded(&rpc::TxnRequest::from(txn)))).await? {
        Reply::Txn(reply) => Ok(reply),
        other => Err(unexpected(&other)),
    }
}

async fn grant(client: &Client) -> Result<i64, Status> {
    let grant = rpc::LeaseGrantRequest::from(LeaseGrant { ttl: TTL_S, id: 0 });
    match ask(client, internal_call("Lease/LeaseGrant", encoded(&grant))).await? {
        Reply::LeaseGrant(reply) => Ok(reply.id),
        other => Err(unexpected(&other)),
    }
}

/// Waits until a key that existed at `revision` is deleted.
async fn gone(client: &Client, key: Bytes, revision: i64) -> Result<(), Status> {
    let filters = vec![WatchFilter::Noput.into()];
    let start_revision = revision + 1;
    let create = WatchCreateRequest { key, start_revision, filters, ..Default::default() };
    Watch::begin(client, create).events().await.map(|_| ())
}

/// An internal watch stream, closed on drop.
pub(super) struct Watch<'a>(Stream<'a>);

impl<'a> Watch<'a> {
    pub(super) fn begin(client: &'a Client, create: WatchCreateRequest) -> Watch<'a> {
        let request = Some(watch_request::Request::Create(create));
        let stream = Stream::open(client);
        stream.send(internal_call("Watch/Watch", encoded(&WatchRequest { request })));
        Watch(stream)
    }

    /// Waits for the next non-empty batch of events.
    pub(super) async fn events(&mut self) -> Result<(ResponseHeader, Vec<Event>), Status> {
        while let Some(StreamEvent::Response(answer)) = self.0.events.recv().await {
            let response = answer.etcd();
            if response.canceled {
                return Err(Status::new(Code::Unknown, "lost watcher waiting for delete"));
            }
            if !response.events.is_empty() {
                return Ok((response.header, response.events.clone()));
            }
        }
        Err(Status::new(Code::Unavailable, "transport is closing"))
    }
}

pub(super) fn read<M: Message + Default>(message: Bytes) -> Result<M, Status> {
    M::decode(message).map_err(|error| refused(CallError::Malformed(error)))
}

pub(super) fn encoded(message: &impl Message) -> Bytes {
    message.encode_to_vec().into()
}

pub(super) fn unexpected(reply: &Reply) -> Status {
    Status::new(Code::Internal, format!("unexpected reply: {reply:?}"))
}
