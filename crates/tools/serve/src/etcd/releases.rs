//! The methods, request fields and response fields that etcd 3.5 to 3.7 added to the gRPC API.
//!
//! Source: etcd release-3.6, `server/etcdserver/api/v3rpc/{key,maintenance,member}.go`.

#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "the other replies are the same in all releases"
)]

use bytes::Bytes;
use etcd::proto::{calls, rpc};
use etcd::release::{Rule, Version};
use etcd::request::{Call, Reply, RequestError};
use etcd_output::rows;
use prost::Message as _;
use rpc::request_op::Request as Operation;

use super::grpc::Status;
use super::messages::{
    AlarmResponse, AuthStatusResponse, DowngradeInfo, HashKvResponse, MemberListRequest,
    StatusResponse,
};
use super::queue::{encoded, read};
use super::{Context, current_status, has, health, response, settings};
use crate::client::Client;

const AUTH_STATUS: &str = "Auth/AuthStatus";

/// Whether a release has one of the methods that the simulated servers implement.
pub(super) fn has_method(version: Version, method: &str) -> bool {
    method != AUTH_STATUS || version.has(Rule::HAS_AUTH_STATUS)
}

/// The storage version, if the release reports it. All members run the same release, so it is also the cluster version.
pub(super) fn storage_version(client: &Client) -> Option<String> {
    rows::storage_version(settings(client).version)
}

/// Does what newer releases do before they serve a call.
pub(super) async fn prepare(client: &Client, context: Context, call: &Call) -> Result<(), Status> {
    let message = || call.message().clone();
    let checks_order = has(client, Rule::REJECTS_SORT_ORDER);
    let is_valid = match call.method() {
        "KV/Range" if checks_order => has_known_order(&read(message())?),
        "KV/Txn" if checks_order => has_known_orders(&read(message())?),
        "Cluster/MemberList" if has(client, Rule::LINEARIZABLE_MEMBER_LIST) => {
            let MemberListRequest { linearizable } = read(message())?;
            // A call that requires a leader fails at once without one.
            if linearizable && !context.lacks_leader(client) {
                health::can_read(client, false, context.timeout_ns).await?;
            }
            true
        }
        _ => true,
    };
    if is_valid { Ok(()) } else { Err(RequestError::InvalidSortOption.into()) }
}

/// An empty key is reported first.
pub(super) fn has_known_order(range: &rpc::RangeRequest) -> bool {
    range.key.is_empty() || rpc::SortOrder::try_from(range.sort_order).is_ok()
}

fn has_known_orders(txn: &rpc::TxnRequest) -> bool {
    let operations = txn.success.iter().chain(&txn.failure).map(|operation| &operation.request);
    let has_key = |operation: &&Option<Operation>| match operation {
        Some(Operation::RequestRange(range)) => !range.key.is_empty(),
        Some(Operation::RequestPut(put)) => !put.key.is_empty(),
        Some(Operation::RequestDeleteRange(delete)) => !delete.key.is_empty(),
        _ => true,
    };
    operations.take_while(has_key).all(|operation| match operation {
        Some(Operation::RequestRange(range)) => has_known_order(range),
        Some(Operation::RequestTxn(inner)) => has_known_orders(inner),
        _ => true,
    })
}

/// Encodes the response to a call, with the fields that the release has.
pub(super) fn response(client: &Client, call: &Call, reply: Reply) -> Result<Bytes, Status> {
    let reports_storage = has(client, Rule::REPORTS_STORAGE);
    Ok(match reply {
        Reply::Auth { header, items } if call.method() == AUTH_STATUS => {
            let text = |at: usize| String::from_utf8_lossy(&items[at]);
            let auth_revision = text(1).parse().expect("the server prints a number");
            let (header, enabled) = (Some(header.into()), text(0) == "true");
            encoded(&AuthStatusResponse { header, enabled, auth_revision })
        }
        Reply::Alarm(reply) if has(client, Rule::ALARMS_HAVE_HEADER) => {
            let header = Some(current_status(client)?.header.into());
            encoded(&AlarmResponse { header, ..response::alarms(reply) })
        }
        Reply::Status(reply) if reports_storage => encoded(&StatusResponse {
            storage_version: storage_version(client).unwrap_or_default(),
            db_size_quota: settings(client).quota_bytes.cast_signed(),
            downgrade_info: Some(DowngradeInfo {}),
            errors: rows::status_errors(settings(client).version, &reply),
            ..response::status(reply)
        }),
        Reply::HashKv(reply) if reports_storage => {
            let asked = calls::HashKvRequest::decode(call.message().clone()).unwrap_or_default();
            let hashed = rows::hash_revision(settings(client).version, &reply, asked.revision);
            let hash_revision = hashed.unwrap_or_default();
            encoded(&HashKvResponse { hash_revision, ..response::hash_kv(reply) })
        }
        reply => response::message(reply, &client.port.addresses),
    })
}
