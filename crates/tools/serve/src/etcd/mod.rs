//! Serves etcd's v3 API over gRPC.
//!
//! Each call becomes a request to the simulated cluster that carries the client's original bytes, and the reply is
//! encoded as a gRPC message. The simulated servers have no lock or election service. This module builds both from key
//! requests, as real etcd does.

mod credentials;
mod downgrade;
mod election;
pub(crate) mod gateway;
pub(crate) mod grpc;
pub(crate) mod health;
pub(crate) mod http2;
mod joining;
mod lock;
mod messages;
pub(crate) mod metrics;
mod queue;
mod range_stream;
mod releases;
mod response;
pub(crate) mod router;
mod status;
mod stream;
mod watch;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use etcd::release::{Rule, Version};
use etcd::request::{Call, CallError, Reply, RequestError, StatusReply};
use hyper::body::Incoming;
use hyper::{HeaderMap, Request};
use sim::engine::etcd::Settings;
use sim::engine::{self, AnswerBody, ClientError};
use sim::scenario::SECOND_NS;

use crate::client::Client;
use crate::driver::readable::{self, internal_call};
use crate::driver::{RunEnded, etcd_view};
use crate::etcd::grpc::{Answer, Code, Messages, Sender, Status};

/// Handles a gRPC call.
pub(crate) async fn call(client: &Arc<Client>, request: Request<Incoming>) -> Answer {
    let path = request.uri().path().trim_start_matches('/').to_owned();
    let headers = request.headers();
    let context = Context::of(client, headers, "hasleader");
    if let Some(timeout) = headers.get("grpc-timeout").filter(|_| context.timeout_ns.is_none()) {
        return Answer::One(Err(Status::new(
            Code::Internal,
            format!("malformed grpc-timeout: {timeout:?}"),
        )));
    }
    if let Some(encoding) = headers.get("grpc-encoding").filter(|one| *one != "identity") {
        let encoding = String::from_utf8_lossy(encoding.as_bytes());
        let text = format!("grpc: Decompressor is not installed for grpc-encoding \"{encoding}\"");
        return Answer::One(Err(Status::new(Code::Unimplemented, text)));
    }
    let messages = Messages::new(request.into_body(), settings(client).limits);
    dispatch(client, &path, messages, context).await
}

/// Handles a call to `SERVICE/METHOD` from gRPC or the JSON gateway.
pub(crate) async fn dispatch(
    client: &Arc<Client>,
    path: &str,
    mut messages: Messages,
    context: Context,
) -> Answer {
    match path {
        "etcdserverpb.Watch/Watch" => {
            stream::spawn(client, context, async move |client, sender| {
                watch::serve(&client, &mut messages, context, &sender).await
            })
        }
        "etcdserverpb.Lease/LeaseKeepAlive" => {
            stream::spawn(client, context, async move |client, sender| {
                keep_alive(&client, &mut messages, context, &sender).await
            })
        }
        "etcdserverpb.Maintenance/Snapshot" => {
            stream::spawn(client, context, async move |client, sender| {
                snapshot(&client, messages.first().await?, context, &sender).await
            })
        }
        "etcdserverpb.KV/RangeStream" if has(client, Rule::HAS_RANGE_STREAM) => {
            stream::spawn(client, context, async move |client, sender| {
                range_stream::serve(&client, messages.first().await?, context, &sender).await
            })
        }
        "v3electionpb.Election/Observe" => {
            stream::spawn(client, context, async move |client, sender| {
                election::observe(&client, messages.first().await?, &sender).await
            })
        }
        "grpc.health.v1.Health/Watch" => stream::spawn(client, context, async move |_, sender| {
            health::watch(&mut messages, &sender).await
        }),
        _ => {
            let answer = unary(client, messages, context, path).await;
            Answer::One(answer.map_err(|status| context.coded(status)))
        }
    }
}

/// The metadata of a call.
#[derive(Clone, Copy)]
pub(crate) struct Context {
    requires_leader: bool,
    timeout_ns: Option<u64>,
    /// The status code for an expired deadline. Before 3.4.28, etcd returned UNKNOWN.
    deadline: Code,
    version: Version,
}

impl Context {
    /// Reads the metadata of a gateway request. The gateway is itself a gRPC client, so it detects its own deadline. It
    /// also uses a different header to require a leader.
    pub(crate) fn of_gateway(client: &Client, headers: &HeaderMap) -> Context {
        let context = Context::of(client, headers, "grpc-metadata-hasleader");
        let deadline = context.timeout_ns.map_or(context.deadline, |_| Code::DeadlineExceeded);
        Context { deadline, ..context }
    }

    fn of(client: &Client, headers: &HeaderMap, leader_header: &str) -> Context {
        Context {
            requires_leader: headers.get(leader_header).is_some_and(|value| value == "true"),
            timeout_ns: grpc::timeout_ns(headers),
            deadline: if has(client, Rule::DEADLINE_HAS_CODE) {
                Code::DeadlineExceeded
            } else {
                Code::Unknown
            },
            version: settings(client).version,
        }
    }

    /// Replaces the code of an expired deadline with the code that this client would receive.
    fn coded(self, status: Status) -> Status {
        let code = if status.code == Code::DeadlineExceeded { self.deadline } else { status.code };
        Status { code, ..status }
    }

    /// Applies the client's deadline to an operation that may take several requests.
    async fn in_time<T>(
        self,
        answer: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, Status> {
        let Some(timeout_ns) = self.timeout_ns else { return answer.await };
        let answer = tokio::time::timeout(Duration::from_nanos(timeout_ns), answer).await;
        answer.map_err(|_| Status::from(RequestError::DeadlineExceeded))?
    }

    /// Whether the call requires a leader and the client's server has none.
    fn lacks_leader(self, client: &Client) -> bool {
        self.requires_leader && !client.server.borrow().has_leader
    }
}

/// A method with one request and one response.
enum Unary<'a> {
    /// A method that the simulated servers implement, named without its package.
    Own(&'a str),
    Lock(lock::Method),
    Election(election::Method),
    Downgrade,
    Health,
}

impl Unary<'_> {
    fn at(path: &str, version: Version) -> Result<Unary<'_>, Status> {
        let unimplemented = |text| Status::new(Code::Unimplemented, text);
        let malformed = || unimplemented(format!("malformed method name: \"/{path}\""));
        let (service, method) = path.rsplit_once('/').ok_or_else(malformed)?;
        let found = match (service.strip_prefix("etcdserverpb."), service) {
            (Some("Maintenance"), _) if method == "Downgrade" => {
                version.has(Rule::HAS_DOWNGRADE).then_some(Unary::Downgrade)
            }
            (Some("KV" | "Watch" | "Lease" | "Cluster" | "Maintenance" | "Auth"), _) => {
                let own = path.strip_prefix("etcdserverpb.");
                let own = own.filter(|own| Call::methods().any(|known| known == *own));
                own.filter(|own| releases::has_method(version, own)).map(Unary::Own)
            }
            (_, "v3lockpb.Lock") => lock::Method::named(method).map(Unary::Lock),
            (_, "v3electionpb.Election") => election::Method::named(method).map(Unary::Election),
            (_, "grpc.health.v1.Health") => (method == "Check").then_some(Unary::Health),
            _ => return Err(unimplemented(format!("unknown service {service}"))),
        };
        found.ok_or_else(|| unimplemented(format!("unknown method {method} for service {service}")))
    }
}

async fn unary(
    client: &Arc<Client>,
    mut messages: Messages,
    context: Context,
    path: &str,
) -> Result<Bytes, Status> {
    let method = Unary::at(path, context.version)?;
    let (message, client) = client.receive(context.in_time(messages.first())).await;
    let (message, client) = (message?, &client);
    match method {
        Unary::Own(method) => {
            // Validate the encoding here, because a call without arguments never decodes its message.
            queue::read::<()>(message.clone())?;
            let call = Call::new(method, message, context.requires_leader).map_err(refused)?;
            releases::prepare(client, context, &call).await?;
            let mut reply = ask(client, context.timeout_ns, call.clone()).await?;
            if let ("Cluster/MemberPromote", Reply::MemberChange(change)) = (method, &mut reply) {
                // For raft a promotion adds a voter, but its response has only the list of members.
                change.member = None;
            }
            joining::announce(client, &reply);
            if let Some(advertised) = &client.port.advertised {
                advertised.apply(&mut reply);
            }
            releases::response(client, &call, reply)
        }
        _ if context.lacks_leader(client) => Err(Status::from(RequestError::NoLeader)),
        Unary::Lock(method) => context.in_time(method.answer(client, message)).await,
        Unary::Election(method) => context.in_time(method.answer(client, message)).await,
        Unary::Downgrade => context.in_time(downgrade::answer(client, message)).await,
        Unary::Health => health::check(message),
    }
}

/// Returns the status for an invalid request message.
fn refused(error: CallError) -> Status {
    invalid_message(error, "grpc: error unmarshalling request:")
}

/// Like `refused`, for a stream, where gRPC words the error differently.
fn refused_on_stream(error: CallError) -> Status {
    invalid_message(error, "grpc: failed to unmarshal the received message")
}

fn invalid_message(error: CallError, undecodable: &str) -> Status {
    match error {
        CallError::UnknownMethod(_) => Status::new(Code::Unimplemented, error.to_string()),
        CallError::Refused(error) => error.into(),
        CallError::Empty => Status::new(Code::Internal, "grpc: error unmarshalling request"),
        CallError::Malformed(error) => {
            // A truncated message gets the text of Go's decoder. prost exposes the cause only as text.
            let error = error.to_string();
            let is_short = error.contains("buffer underflow") || error.contains("invalid varint");
            let error = if is_short { "unexpected EOF" } else { &error };
            Status::new(Code::Internal, format!("{undecodable} {error}"))
        }
    }
}

/// Sends a request to the client's server and waits for the reply.
async fn ask(client: &Client, timeout_ns: Option<u64>, call: Call) -> Result<Reply, Status> {
    let (method, version) = (call.method(), settings(client).version);
    request(client, timeout_ns, call).await?.map_err(|error| {
        status::of_maintenance(&error, method, version)
            .unwrap_or_else(|| status::in_release(error, version))
    })
}

/// Like `ask`, but keeps the server's error typed.
async fn request(
    client: &Client,
    timeout_ns: Option<u64>,
    call: Call,
) -> Result<Result<Reply, ClientError>, RunEnded> {
    let call = credentials::sign(client, call);
    let command = readable::command(call, client.port.context).into();
    let times = (timeout_ns, std::mem::take(&mut *client.held.lock()));
    let ended = client.port.driver.request(client.number, client.node, times, command).await?;
    Ok(match &ended.answer.body {
        AnswerBody::Etcd(reply) => Ok(reply.clone()),
        AnswerBody::Error(error) | AnswerBody::Unavailable(error) => Err(error.clone()),
        other @ AnswerBody::Zookeeper(_) => unreachable!("expected an etcd reply: {other:?}"),
    })
}

/// Returns the status of the client's server, if the server responds.
async fn own_status(client: &Client) -> Result<StatusReply, Status> {
    match request(client, Some(SECOND_NS), internal_call("Maintenance/Status", Bytes::new()))
        .await?
    {
        Ok(Reply::Status(status)) => Ok(status),
        Ok(reply) => Err(queue::unexpected(&reply)),
        // Newer releases need a user for this call, but their HTTP handlers read the status directly.
        Err(ClientError::Etcd(RequestError::Auth(_))) => current_status(client),
        Err(error) => Err(error.into()),
    }
}

/// Reads the status of the client's server without sending it a request.
fn current_status(client: &Client) -> Result<StatusReply, Status> {
    let read = |world: &sim::World| etcd_view(world, client.node)?.status_reply();
    client.port.driver.inspect(read)?.ok_or_else(|| RequestError::Stopped.into())
}

fn settings(client: &Client) -> &Settings {
    match &client.port.cluster.engine {
        engine::Settings::Etcd(settings) => settings,
        engine::Settings::Zookeeper(_) => unreachable!("this port speaks etcd's protocol"),
    }
}

/// Whether the servers' release has a rule.
fn has(client: &Client, rule: Rule) -> bool {
    settings(client).version.has(rule)
}

/// Handles `LeaseKeepAlive`. Each message renews a lease and gets one response, in order.
async fn keep_alive(
    client: &Client,
    messages: &mut Messages,
    context: Context,
    sender: &Sender,
) -> Result<(), Status> {
    // A missing leader rejects the stream only when it opens. Later renewals wait for a leader.
    let is_refused = context.lacks_leader(client);
    while let Some(message) = messages.next().await? {
        let call =
            Call::new("Lease/LeaseKeepAlive", message, is_refused).map_err(refused_on_stream)?;
        let reply = ask(client, None, call).await?;
        sender.send(&response::message(reply, &client.port.addresses)).await?;
    }
    Ok(())
}

async fn snapshot(
    client: &Client,
    message: Bytes,
    context: Context,
    sender: &Sender,
) -> Result<(), Status> {
    let call =
        Call::new("Maintenance/Snapshot", message, context.requires_leader).map_err(refused)?;
    let reply = ask(client, None, call).await?;
    let Reply::Snapshot(snapshot) = &reply else { return Err(queue::unexpected(&reply)) };
    for message in
        response::snapshot(&snapshot.blob, releases::storage_version(client).unwrap_or_default())
    {
        sender.send(&message).await?;
    }
    Ok(())
}
