//! HTTP on the port of etcd's clients: gRPC, the JSON gateway, `/health`, `/version` and `/metrics`.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use etcd::request::{Reply, StatusReply};
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode, Version};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use tokio::net::TcpStream;

use crate::authority::Lenient;
use crate::connection::Client;
use crate::etcd::{ask, asks};
use crate::grpc::{self, Code, Frames};
use crate::{gateway, guard};

/// A health check waits so long for a majority.
const HEALTH_NS: u64 = 1_000_000_000;
/// Calls at a time on one connection. Real servers have no limit.
const CALLS_MAX: u32 = 10_000;
/// How long a client of HTTP/1 may take for its headers.
const HEADERS: Duration = Duration::from_secs(30);

/// Serves a connection until either side closes it.
pub(crate) async fn serve(client: &Arc<Client>, stream: TcpStream) {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(HEADERS);
    builder.http2().max_concurrent_streams(CALLS_MAX);
    let service = service_fn(|request| {
        let client = signed(client, &request);
        async move { Ok::<_, Infallible>(answer(&client, request).await) }
    });
    // Whatever broke, the client knows as much.
    let _ = builder.serve_connection(TokioIo::new(Lenient::new(stream)), service).await;
}

/// The client with the token of one request.
fn signed(client: &Arc<Client>, request: &Request<Incoming>) -> Arc<Client> {
    let names = ["token", "authorization", "grpc-metadata-token"];
    match names.into_iter().find_map(|name| request.headers().get(name)) {
        // No token that a server issues needs escaping, and any other must fit into a line.
        Some(token) => Arc::new(client.signed(token.as_bytes().escape_ascii().to_string())),
        None => Arc::clone(client),
    }
}

/// A plain answer.
pub(crate) fn text(status: StatusCode, text: impl Into<Bytes>) -> Response<Frames> {
    typed(status, "text/plain; charset=utf-8", text)
}

/// An answer of this content type.
pub(crate) fn typed(
    status: StatusCode,
    kind: &'static str,
    text: impl Into<Bytes>,
) -> Response<Frames> {
    let mut response = Response::new(Frames::of(text.into()));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}

async fn answer(client: &Arc<Client>, request: Request<Incoming>) -> Response<Frames> {
    let kind = request.headers().get(CONTENT_TYPE);
    let is_grpc = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"));
    // A page can send that type too, but only over HTTP/1.
    if is_grpc && request.version() == Version::HTTP_2 {
        return grpc::respond(crate::etcd::call(client, request).await);
    }
    if let Err(refusal) = guard::check(&request) {
        return refusal;
    }
    let page = match request.uri().path() {
        "/health" => health(client).await,
        "/version" => version(client).await,
        "/metrics" => metrics(client).await,
        path if gateway::path_in(path).is_some() => return gateway::answer(client, request).await,
        _ => return text(StatusCode::NOT_FOUND, "404 page not found\n"),
    };
    if request.method() == Method::GET || request.method() == Method::HEAD {
        return page;
    }
    text(StatusCode::METHOD_NOT_ALLOWED, "Method Not Allowed\n")
}

/// Healthy is a server without alarms that has a leader and hears from a majority.
async fn health(client: &Client) -> Response<Frames> {
    let is_well = match status(client).await {
        Some(status) if status.errors.is_empty() => {
            let read = asks("KV/Range", Bytes::from_static(b"\x0a\x06health"));
            let refusal = ask(client, Some(HEALTH_NS), read).await.err();
            // Permissions are checked after a majority has answered.
            refusal.is_none_or(|status| {
                matches!(
                    status.code,
                    Code::InvalidArgument | Code::PermissionDenied | Code::Unauthenticated
                )
            })
        }
        _ => false,
    };
    let code = if is_well { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    typed(code, "application/json", format!("{{\"health\":\"{is_well}\"}}"))
}

async fn version(client: &Client) -> Response<Frames> {
    let Some(status) = status(client).await else { return unavailable() };
    let server = status.version;
    let minor = server.rsplit_once('.').map_or(server.as_str(), |(minor, _)| minor);
    let versions = format!("{{\"etcdserver\":\"{server}\",\"etcdcluster\":\"{minor}.0\"}}");
    typed(StatusCode::OK, "application/json", versions)
}

/// The few figures that scripts and dashboards ask for first.
async fn metrics(client: &Client) -> Response<Frames> {
    let Some(status) = status(client).await else { return unavailable() };
    let leads = status.leader == status.header.member_id;
    let figures = [
        ("etcd_server_has_leader", u64::from(status.leader != 0)),
        ("etcd_server_is_leader", u64::from(leads)),
        ("etcd_server_is_learner", u64::from(status.is_learner)),
        ("etcd_server_proposals_committed_total", status.raft_index),
        ("etcd_server_proposals_applied_total", status.raft_applied_index),
        ("etcd_mvcc_db_total_size_in_bytes", status.db_size_bytes),
        ("etcd_mvcc_db_total_size_in_use_in_bytes", status.db_size_in_use_bytes),
    ];
    let line = |(name, value): &(&str, u64)| format!("# TYPE {name} gauge\n{name} {value}\n");
    let lines: String = figures.iter().map(line).collect();
    typed(StatusCode::OK, "text/plain; version=0.0.4; charset=utf-8", lines)
}

fn unavailable() -> Response<Frames> {
    text(StatusCode::SERVICE_UNAVAILABLE, "the server does not answer\n")
}

async fn status(client: &Client) -> Option<StatusReply> {
    let answer = ask(client, Some(HEALTH_NS), asks("Maintenance/Status", Bytes::new())).await;
    if let Ok(Reply::Status(status)) = answer { Some(status) } else { None }
}
