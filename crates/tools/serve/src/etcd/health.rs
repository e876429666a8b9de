//! Health checks: `/health`, `/livez` and `/readyz` over HTTP, and the gRPC service `grpc.health.v1.Health`.

use bytes::Bytes;
use etcd::proto::rpc::RangeRequest;
use etcd::request::{RequestError, StatusReply};
use etcd_output::health::{self, Check, Read};
use hyper::{Response, StatusCode};
use sim::engine::ClientError;

use super::messages::{HealthRequest, HealthResponse};
use super::queue::{encoded, read};
use super::{internal_call, own_status, request, settings};
use crate::client::Client;
use crate::etcd::grpc::{self, Code, Messages, Status};
use crate::http::{self, Body};

const SERVING: i32 = 1;
const SERVICE_UNKNOWN: i32 = 3;

/// Handles `/livez` and `/readyz`.
pub(crate) async fn probe(client: &Client, checks: Vec<Check>, query: &str) -> Response<Body> {
    let mut results = Vec::new();
    for check in checks {
        let result = match check.read() {
            Some(asked) => serves(client, asked).await,
            None => status(client).await.and_then(|status| check.judge(&status)),
        };
        results.push((check, result));
    }
    respond(health::probe(&results, query))
}

/// Handles `/health`.
pub(crate) async fn summary(client: &Client, query: &str) -> Response<Body> {
    let version = settings(client).version;
    let begun = status(client).await.map(|status| health::begin_summary(version, &status, query));
    respond(match begun {
        Ok(Ok(asked)) => health::end_summary(version, serves(client, asked).await),
        Ok(Err(response)) => response,
        Err(why) => health::end_summary(version, Err(why)),
    })
}

/// Returns the checks for a path, or `None` if the server has no such path.
pub(crate) fn checks_at(client: &Client, path: &str, query: &str) -> Option<Vec<Check>> {
    health::checks_at(settings(client).version, path, query)
}

async fn status(client: &Client) -> Result<StatusReply, String> {
    own_status(client).await.map_err(|failure| failure.message)
}

async fn serves(client: &Client, asked: Read) -> Result<(), String> {
    let read = can_read(client, asked.is_serializable, asked.timeout_ns).await;
    read.map_err(|failure| failure.message)
}

fn respond((code, body): health::Response) -> Response<Body> {
    http::text(StatusCode::from_u16(code).expect("it is 200 or 503"), body)
}

/// Reads a key, to find out whether the server can serve such a read.
pub(super) async fn can_read(
    client: &Client,
    serializable: bool,
    timeout_ns: Option<u64>,
) -> Result<(), Status> {
    let range = RangeRequest { key: "health".into(), serializable, ..RangeRequest::default() };
    let response = request(client, timeout_ns, internal_call("KV/Range", encoded(&range))).await;
    match response? {
        // Real etcd reads as root and bypasses gRPC. Here the permission check follows the quorum check, so an auth
        // error still shows that the read would succeed.
        Ok(_) | Err(ClientError::Etcd(RequestError::Auth(_))) => Ok(()),
        Err(ClientError::Etcd(RequestError::NotSupportedForLearner))
            if client.server.borrow().has_leader =>
        {
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}

/// Handles `Health/Check`. The only known service is the empty name, which means the whole server.
pub(super) fn check(message: Bytes) -> Result<Bytes, Status> {
    if !read::<HealthRequest>(message)?.service.is_empty() {
        return Err(Status::new(Code::NotFound, "unknown service"));
    }
    Ok(encoded(&HealthResponse { status: SERVING }))
}

/// Handles `Health/Watch`. Sends the status once, because it never changes.
pub(super) async fn watch(messages: &mut Messages, sender: &grpc::Sender) -> Result<(), Status> {
    let HealthRequest { service } = read(messages.first().await?)?;
    let status = if service.is_empty() { SERVING } else { SERVICE_UNKNOWN };
    sender.send(&encoded(&HealthResponse { status })).await?;
    std::future::pending().await
}
