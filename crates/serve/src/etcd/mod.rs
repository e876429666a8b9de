//! etcd's v3 API over gRPC.
//!
//! A call becomes a request of the simulated cluster with the client's own bytes, and its reply a message again. What
//! servers do not know by themselves is made here, as in real servers: locks and elections, of requests for keys.

mod answer;
mod election;
mod lock;
mod messages;
mod queue;
pub(crate) mod readable;
mod status;
mod watch;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use etcd::request::{Call, CallError, Reply};
use hyper::body::Incoming;
use hyper::{HeaderMap, Request};
use prost::Message as _;
use sim::engine::AnswerBody;

use crate::connection::Client;
use crate::grpc::{self, Answer, Code, Messages, Status};
use messages::{HealthRequest, HealthResponse};

/// Answers a call.
pub(crate) async fn call(client: &Arc<Client>, request: Request<Incoming>) -> Answer {
    let path = request.uri().path().trim_start_matches('/').to_owned();
    let headers = request.headers();
    let context = Context::of(headers, "hasleader");
    if let Some(encoding) = headers.get("grpc-encoding").filter(|one| *one != "identity") {
        let encoding = String::from_utf8_lossy(encoding.as_bytes());
        let words = format!("grpc: Decompressor is not installed for grpc-encoding \"{encoding}\"");
        return Answer::One(Err(Status::new(Code::Unimplemented, words)));
    }
    dispatch(client, &path, Messages::new(request.into_body()), context).await
}

/// Answers a call of `SERVICE/METHOD`, whichever way it came.
pub(crate) async fn dispatch(
    client: &Arc<Client>,
    path: &str,
    messages: Messages,
    context: Context,
) -> Answer {
    let Some((service, method)) = path.split_once('/') else {
        let words = format!("malformed method name: \"/{path}\"");
        return Answer::One(Err(Status::new(Code::Unimplemented, words)));
    };
    match (service, method) {
        ("etcdserverpb.Watch", "Watch") => watch::serve(client, messages, context),
        ("etcdserverpb.Lease", "LeaseKeepAlive") => keep_alive(client, messages, context),
        ("etcdserverpb.Maintenance", "Snapshot") => snapshot(client, messages, context).await,
        ("v3electionpb.Election", "Observe") => election::observe(client, messages),
        _ => Answer::One(unary(client, messages, context, (service, method)).await),
    }
}

/// What comes with a call beside its messages.
#[derive(Clone, Copy)]
pub(crate) struct Context {
    requires_leader: bool,
    timeout_ns: Option<u64>,
}

impl Context {
    /// The gateway has another name than gRPC for the header that asks for a leader.
    pub(crate) fn of(headers: &HeaderMap, leader_header: &str) -> Context {
        Context {
            requires_leader: headers.get(leader_header).is_some_and(|value| value == "true"),
            timeout_ns: grpc::timeout_ns(headers),
        }
    }
}

async fn unary(
    client: &Arc<Client>,
    mut messages: Messages,
    context: Context,
    (service, method): (&str, &str),
) -> Result<Bytes, Status> {
    let message = messages.next().await?;
    let message = message.ok_or_else(|| Status::new(Code::Internal, "EOF"))?;
    let unknown = || {
        let words = format!("unknown method {method} for service {service}");
        Status::new(Code::Unimplemented, words)
    };
    match (service.strip_prefix("etcdserverpb."), service) {
        (_, "v3lockpb.Lock") => {
            in_time(context, lock::answer(client, method, message)).await?.ok_or_else(unknown)?
        }
        (_, "v3electionpb.Election") => in_time(context, election::answer(client, method, message))
            .await?
            .ok_or_else(unknown)?,
        (Some(own @ ("KV" | "Lease" | "Cluster" | "Maintenance" | "Auth")), _) => {
            let call = Call::new(&format!("{own}/{method}"), message, context.requires_leader);
            let call = call.map_err(|error| refused(error, service, method));
            let reply = ask(client, context.timeout_ns, call?).await?;
            Ok(answer::message(reply, &client.common.addresses))
        }
        (_, "grpc.health.v1.Health") if method == "Check" => health(message),
        _ => Err(Status::new(Code::Unimplemented, format!("unknown service {service}"))),
    }
}

/// Ends what consists of several requests when the client's time is over.
async fn in_time<T>(context: Context, answer: impl Future<Output = T>) -> Result<T, Status> {
    let Some(timeout_ns) = context.timeout_ns else { return Ok(answer.await) };
    let answer = tokio::time::timeout(Duration::from_nanos(timeout_ns), answer).await;
    answer.map_err(|_| status::of("context deadline exceeded"))
}

/// The status of a message that no server takes.
fn refused(error: CallError, service: &str, method: &str) -> Status {
    match error {
        CallError::UnknownMethod(_) => {
            let words = format!("unknown method {method} for service {service}");
            Status::new(Code::Unimplemented, words)
        }
        CallError::Malformed(error) => malformed(&error.to_string()),
        CallError::Refused(error) => status::of(&error.to_string()),
        CallError::Empty => Status::new(Code::Internal, "grpc: error unmarshalling request"),
    }
}

/// Of a message that ends too early, in the words of Go's decoder.
fn malformed(error: &str) -> Status {
    let is_short = error.contains("buffer underflow") || error.contains("invalid varint");
    let error = if is_short { "unexpected EOF" } else { error };
    Status::new(Code::Internal, format!("grpc: error unmarshalling request: {error}"))
}

/// A request of the server's own making.
pub(crate) fn asks(method: &str, message: Bytes) -> Call {
    Call::new(method, message, false).expect("the server knows its own methods")
}

/// Asks the server of a client.
pub(crate) async fn ask(
    client: &Client,
    timeout_ns: Option<u64>,
    call: Call,
) -> Result<Reply, Status> {
    let command = readable::command(call.signed(&client.token), client.common.context).into();
    let asked = client.common.host.ask(client.number, client.node, timeout_ns, command);
    let ended = asked.await.map_err(|error| Status::new(Code::Unavailable, error.to_string()))?;
    match &ended.answer.body {
        AnswerBody::Etcd(reply) => Ok(reply.clone()),
        AnswerBody::Error(words) | AnswerBody::Unavailable(words) => Err(status::of(words)),
        other @ AnswerBody::Zookeeper(_) => unreachable!("no answer of etcd's: {other:?}"),
    }
}

fn health(message: Bytes) -> Result<Bytes, Status> {
    let request = HealthRequest::decode(message);
    let request = request.map_err(|error| Status::new(Code::Internal, error.to_string()))?;
    if !request.service.is_empty() {
        return Err(Status::new(Code::NotFound, "unknown service"));
    }
    Ok(HealthResponse { status: 1 }.encode_to_vec().into())
}

/// Each message renews a lease and has an answer, in order.
fn keep_alive(client: &Arc<Client>, mut messages: Messages, context: Context) -> Answer {
    let (sender, response) = grpc::stream();
    let client = Arc::clone(client);
    tokio::spawn(async move {
        let renewed = async {
            while let Some(message) = messages.next().await? {
                let call = Call::new("Lease/LeaseKeepAlive", message, context.requires_leader);
                let call = call.map_err(|error| refused(error, "Lease", "LeaseKeepAlive"))?;
                let reply = ask(&client, None, call).await?;
                let message = answer::message(reply, &client.common.addresses);
                if sender.send(&message).await.is_err() {
                    break;
                }
            }
            Ok(Status::ok())
        };
        let status = tokio::select! {
            status = renewed => status.unwrap_or_else(|status| status),
            () = sender.closed() => return,
        };
        sender.end(&status).await;
    });
    response
}

async fn snapshot(client: &Arc<Client>, messages: Messages, context: Context) -> Answer {
    let asked = async {
        let mut messages = messages;
        let message = messages.next().await?.unwrap_or_default();
        let call = Call::new("Maintenance/Snapshot", message, context.requires_leader);
        let call = call.map_err(|error| refused(error, "Maintenance", "Snapshot"))?;
        ask(client, context.timeout_ns, call).await
    };
    let blob = match asked.await {
        Ok(Reply::Snapshot(reply)) => reply.blob,
        Ok(_) => return Answer::One(Err(Status::new(Code::Unknown, "no snapshot"))),
        Err(status) => return Answer::One(Err(status)),
    };
    let (sender, response) = grpc::stream();
    tokio::spawn(async move {
        for message in answer::snapshot(&blob) {
            if sender.send(&message).await.is_err() {
                return;
            }
        }
        sender.end(&Status::ok()).await;
    });
    response
}
