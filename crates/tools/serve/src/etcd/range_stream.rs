//! Serves `RangeStream`, which etcd has since 3.7: one range at one revision, in chunks.
//!
//! As in etcd, each chunk is a separate range request, so a compaction can end the stream. A recording has those
//! requests. Only the last message has the header, `more` and `count`.
//!
//! Source: etcd release-3.7, `server/etcdserver/v3_server.go` and `api/v3rpc/key.go`.

use bytes::Bytes;
use etcd::proto::rpc::{RangeRequest, SortOrder, SortTarget};
use etcd::request::{Call, Reply, RequestError};
use prost::Message as _;
use sim::engine::ClientError;

use super::grpc::{Code, Sender, Status};
use super::messages::{RangeResponse, RangeStreamResponse};
use super::queue::{encoded, read, unexpected};
use super::{Context, ask, current_status, refused, releases, response, status};
use crate::client::Client;

/// The maximum number of keys in the first chunk.
const FIRST_KEYS: i64 = 10;

pub(super) async fn serve(
    client: &Client,
    message: Bytes,
    context: Context,
    sender: &Sender,
) -> Result<(), Status> {
    if current_status(client)?.is_learner {
        let error = ClientError::Etcd(RequestError::NotSupportedForLearner);
        return Err(status::in_release(error, context.version));
    }
    let mut request: RangeRequest = read(message)?;
    check(&request)?;
    let send = async |chunk| {
        sender.send(&encoded(&RangeStreamResponse { range_response: Some(chunk) })).await
    };
    if request.count_only {
        return send(range(client, context, &request).await?).await;
    }
    let most = if request.limit == 0 { i64::MAX } else { request.limit };
    request.limit = most.min(FIRST_KEYS);
    let mut chunk = range(client, context, &request).await?;
    let (header, mut count) = (chunk.header, 0);
    if request.revision == 0 {
        request.revision = header.map_or(0, |header| header.revision);
    }
    // The server has caught up for the first chunk.
    request.serializable = true;
    loop {
        count += i64::try_from(chunk.kvs.len()).expect("a count of keys in memory");
        let Some(last) = chunk.kvs.last().filter(|_| chunk.more) else {
            return send(RangeResponse { header, count, ..chunk }).await;
        };
        request.key = [&last.key[..], &[0]].concat().into();
        if count == most {
            request.count_only = true;
            count += range(client, context, &request).await?.count;
            return send(RangeResponse { header, count, ..chunk }).await;
        }
        let request_bytes = super::settings(client).limits.request_bytes;
        request.limit =
            next_limit(request.limit, chunk.encoded_len(), request_bytes).min(most - count);
        send(RangeResponse { kvs: chunk.kvs, ..RangeResponse::default() }).await?;
        chunk = range(client, context, &request).await?;
    }
}

fn check(request: &RangeRequest) -> Result<(), Status> {
    if request.key.is_empty() {
        return Err(RequestError::EmptyKey.into());
    }
    if !releases::has_known_order(request) || SortTarget::try_from(request.sort_target).is_err() {
        return Err(RequestError::InvalidSortOption.into());
    }
    let unsupported = |what| {
        Err(Status::new(Code::Unimplemented, format!("RangeStream does not support {what}")))
    };
    let order = (request.sort_order(), request.sort_target());
    if !matches!(order, (SortOrder::None, _) | (SortOrder::Ascend, SortTarget::Key)) {
        return unsupported("custom sort orders");
    }
    let filters = [
        request.min_mod_revision,
        request.max_mod_revision,
        request.min_create_revision,
        request.max_create_revision,
    ];
    if filters == [0; 4] { Ok(()) } else { unsupported("revision filters") }
}

/// Keeps a chunk between half and twice the size of the largest request.
fn next_limit(limit: i64, chunk_bytes: usize, request_bytes: usize) -> i64 {
    if chunk_bytes < request_bytes / 2 {
        limit.saturating_mul(2)
    } else if chunk_bytes > request_bytes * 2 {
        (limit / 2).max(1)
    } else {
        limit
    }
}

async fn range(
    client: &Client,
    context: Context,
    request: &RangeRequest,
) -> Result<RangeResponse, Status> {
    let call = Call::new("KV/Range", encoded(request), context.requires_leader).map_err(refused)?;
    let reply = ask(client, None, call).await?;
    let Reply::Range(reply) = reply else { return Err(unexpected(&reply)) };
    Ok(response::range(reply))
}
