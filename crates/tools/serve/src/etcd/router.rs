//! Routes HTTP requests on an etcd client port: gRPC, the JSON gateway, health checks, `/version` and `/metrics`.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use etcd::release::Rule;
use hyper::body::Incoming;
use hyper::header::{ALLOW, CONTENT_TYPE, HeaderValue};
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode, Version};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use tokio::io::{AsyncRead, AsyncWrite};

use crate::client::Client;
use crate::etcd::gateway;
use crate::etcd::grpc;
use crate::etcd::http2::authority::{FIELDS_BYTES_MAX, Lenient};
use crate::etcd::http2::deferred::Deferred;
use crate::etcd::http2::pings::Enforced;
use crate::etcd::{credentials, health, metrics};
use crate::http::{self, Body};
use crate::notice::{self, Kind};
use crate::options::Http2;

/// Timeout for reading HTTP/1 request headers.
const HEADERS: Duration = Duration::from_secs(30);

/// Serves a connection until either side closes it.
pub(crate) async fn serve(
    client: &Arc<Client>,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) {
    // A gRPC client waits for the settings that the server sends now.
    client.backlog.note_handshake();
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(HEADERS);
    let header_bytes = u32::try_from(FIELDS_BYTES_MAX).unwrap_or(u32::MAX);
    let Http2 { streams_max, ping_interval } = client.port.http2;
    builder.http2().max_concurrent_streams(streams_max).max_header_list_size(header_bytes);
    let Client { node, address, .. } = **client;
    let stream = Enforced::new(stream, ping_interval, move || {
        let text = format!(
            "{node} closed the connection from {address} with too_many_pings; etcd allows a keepalive ping every {} s, and only during a call",
            ping_interval.as_secs_f64()
        );
        notice::print_limited(Kind::Pings, &text);
    });
    let service = service_fn(|request| {
        let client = signed(client, &request);
        let client = client.if_held().map_or(client, Arc::new);
        async move { Ok::<_, Infallible>(answer(&client, request).await) }
    });
    let stream = Deferred::new(Lenient::new(stream), client.backlog.clone());
    let connection = builder.serve_connection(TokioIo::new(stream), service);
    let (mut connection, mut server) = (std::pin::pin!(connection), client.server.clone());
    // The client sees any connection error itself.
    tokio::select! {
        _ = &mut connection => return,
        Ok(_) = server.wait_for(|server| server.is_draining) => connection.as_mut().graceful_shutdown(),
    }
    let _ = connection.await;
}

/// Returns the client with the request's auth token attached.
fn signed(client: &Arc<Client>, request: &Request<Incoming>) -> Arc<Client> {
    let names = ["token", "authorization", "grpc-metadata-token"];
    match names.into_iter().find_map(|name| request.headers().get(name)) {
        // Valid tokens need no escaping. An invalid token must still fit on one line of the recording.
        Some(token) => {
            let bare = token.as_bytes().strip_prefix(b"Bearer ");
            let bare = bare.filter(|_| super::has(client, Rule::ACCEPTS_BEARER_TOKENS));
            Arc::new(client.signed(bare.unwrap_or(token.as_bytes()).escape_ascii().to_string()))
        }
        None => Arc::clone(client),
    }
}

/// A certificate names a user only in gRPC calls.
fn without_certificate(client: &Arc<Client>) -> Arc<Client> {
    let mut client = Arc::clone(client);
    if client.common_name.is_some() {
        Arc::make_mut(&mut client).common_name = None;
    }
    client
}

async fn answer(client: &Arc<Client>, request: Request<Incoming>) -> Response<Body> {
    let kind = request.headers().get(CONTENT_TYPE);
    let is_grpc = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"));
    // A web page can send this content type too, but only over HTTP/1.
    let has_api = !client.port.is_for_metrics;
    if has_api && is_grpc && request.version() == Version::HTTP_2 {
        return grpc::respond(crate::etcd::call(client, request).await);
    }
    if let Err(refusal) = client.port.guard.check(&request) {
        return refusal;
    }
    let is_gateway = has_api && gateway::path_in(request.uri().path()).is_some();
    if is_gateway && let Some(refusal) = credentials::gateway_refusal(client) {
        return refusal;
    }
    let client = &without_certificate(client);
    if is_gateway {
        return gateway::answer(client, request).await;
    }
    let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
    match (path, health::checks_at(client, path, query)) {
        ("/metrics", _) => metrics::metrics(client).await,
        ("/health" | "/version", _) | (_, Some(_)) if request.method() != Method::GET => {
            let mut refusal = http::text(StatusCode::METHOD_NOT_ALLOWED, "Method Not Allowed\n");
            refusal.headers_mut().insert(ALLOW, HeaderValue::from_static("GET"));
            refusal
        }
        ("/health", _) => health::summary(client, query).await,
        ("/version", _) if has_api => metrics::version(client).await,
        (_, Some(checks)) => health::probe(client, checks, query).await,
        (_, None) => http::text(StatusCode::NOT_FOUND, "404 page not found\n"),
    }
}
