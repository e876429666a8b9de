//! Serves etcd's JSON gateway: `POST /v3/kv/put {"key":"YQ==","value":"MQ=="}`.
//!
//! The request body is converted to gRPC messages, and the call is then served and recorded like any other. Bytes are
//! base64 and 64-bit integers are strings. Zero values are omitted and unknown fields are ignored.
//!
//! A streaming response has one `{"result":…}` line per message. If a stream fails before its first message, the HTTP
//! status reflects the error. The whole body is read before the call starts, and WebSocket upgrades are not supported.

mod jsonpb;
mod protojson;
mod routes;

use std::sync::Arc;

use bytes::Bytes;
use etcd::release::{Rule, Version};
use etcd::server::Limits;
use http_body_util::{BodyExt as _, Limited};
use hyper::body::{Body as _, Frame, Incoming};
use hyper::header::UPGRADE;
use hyper::{Method, Request, Response, StatusCode};
use prost::Message as _;
use prost_reflect::{DynamicMessage, MessageDescriptor, SerializeOptions};
use serde_json::{Deserializer, Serializer, Value, json};

use crate::client::Client;
use crate::etcd::Context;
use crate::etcd::grpc::{self, Answer, Code, Messages, Part, Status};
use crate::http::{self, Body};
pub(crate) use routes::Route;

const JSON: &str = "application/json";

/// Strips the gateway prefix. Returns `None` for a path outside the gateway.
pub(crate) fn path_in(path: &str) -> Option<&str> {
    path.strip_prefix("/v3/").or_else(|| path.strip_prefix("/v3beta/"))
}

/// Handles a gateway request.
pub(crate) async fn answer(client: &Arc<Client>, request: Request<Incoming>) -> Response<Body> {
    let context = Context::of_gateway(client, request.headers());
    let version = context.version;
    let Some(route) = path_in(request.uri().path()).and_then(|path| Route::find(path, version))
    else {
        return not_routed(version, StatusCode::NOT_FOUND, Code::NotFound);
    };
    if request
        .headers()
        .get(UPGRADE)
        .is_some_and(|to| to.as_bytes().eq_ignore_ascii_case(b"websocket"))
    {
        let why = "quorarium: the gateway has no WebSocket support; POST the request instead\n";
        return http::text(StatusCode::NOT_IMPLEMENTED, why);
    }
    if request.method() != Method::POST {
        return not_routed(version, StatusCode::METHOD_NOT_ALLOWED, Code::Unimplemented);
    }
    let limits = super::settings(client).limits;
    let (messages, client) = client.receive(read(request.into_body(), &route, limits)).await;
    let answer = match messages {
        Ok(messages) => crate::etcd::dispatch(&client, route.method, messages, context).await,
        Err(status) => Answer::One(Err(status)),
    };
    match answer {
        Answer::One(Ok(message)) => {
            http::typed(StatusCode::OK, JSON, to_json(&route.reply, message))
        }
        Answer::One(Err(status)) => failure(version, status),
        Answer::Many(mut parts) => {
            let first = parts.recv().await;
            let code = if let Some(Err(status)) = &first { status.code } else { Code::Ok };
            let lines = Body::streaming(first, parts, move |part| Frame::data(line(&route, part)));
            http::typed(http_status(version, code), JSON, "").map(|_| lines)
        }
    }
}

fn not_routed(version: Version, status: StatusCode, code: Code) -> Response<Body> {
    let reason = status.canonical_reason().unwrap_or_default();
    if version.has(Rule::GATEWAY_2) {
        failure(version, Status::new(code, reason))
    } else {
        http::text(status, format!("{reason}\n"))
    }
}

fn failure(version: Version, Status { code, message }: Status) -> Response<Body> {
    let (text, number) = (Value::from(message), code as u16);
    let error = if version.has(Rule::GATEWAY_2) {
        format!(r#"{{"code":{number},"message":{text}}}"#)
    } else {
        format!(r#"{{"error":{text},"message":{text},"code":{number}}}"#)
    };
    http::typed(http_status(version, code), JSON, error)
}

async fn read(body: Incoming, route: &Route, limits: Limits) -> Result<Messages, Status> {
    // Base64 makes the largest message a third longer.
    let bytes_max = limits.message_bytes() / 2 * 3;
    let announced = body.size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    let _reservation = grpc::reserve_memory(announced.unwrap_or(usize::MAX).min(bytes_max))?;
    let body = Limited::new(body, bytes_max).collect().await.map_err(|error| {
        Status::new(
            Code::ResourceExhausted,
            format!("{error}: the body limit is {bytes_max} bytes"),
        )
    })?;
    let code = if route.takes_many { Code::Unknown } else { Code::InvalidArgument };
    let messages = from_json(&body.to_bytes(), route).map_err(|error| Status::new(code, error))?;
    Ok(Messages::of(&messages, limits))
}

/// Converts a body to request messages. A unary call takes the first JSON value, or an empty message if the body has
/// none. A stream stops at the first malformed value, which before 3.6 is an error if no valid value precedes it.
pub(crate) fn from_json(body: &[u8], route: &Route) -> Result<Vec<Bytes>, String> {
    let is_standard = route.version.has(Rule::GATEWAY_2);
    let mut messages =
        read_all(body, &route.request, is_standard).map(|read| Ok(read?.encode_to_vec().into()));
    if route.takes_many && is_standard {
        return Ok(messages.map_while(Result::ok).collect());
    }
    let first: Result<Option<Bytes>, String> = messages.next().transpose();
    if route.takes_many {
        return Ok(first?.into_iter().chain(messages.map_while(Result::ok)).collect());
    }
    Ok(vec![first?.unwrap_or_default()])
}

/// Reads each JSON value of a body as a message, only when the iterator reaches the value.
fn read_all<'a>(
    body: &'a [u8],
    kind: &'a MessageDescriptor,
    is_standard: bool,
) -> Box<dyn Iterator<Item = Result<DynamicMessage, String>> + 'a> {
    let syntax = |error: serde_json::Error| {
        if error.is_eof() { "unexpected EOF".to_owned() } else { error.to_string() }
    };
    if is_standard {
        let values = protojson::values(body);
        Box::new(values.map(move |json| protojson::message(kind, json.map_err(syntax)?)))
    } else {
        let values = Deserializer::from_slice(body).into_iter();
        Box::new(values.map(move |json| jsonpb::message(kind, &json.map_err(syntax)?)))
    }
}

fn to_json(kind: &MessageDescriptor, message: Bytes) -> Vec<u8> {
    let message = DynamicMessage::decode(kind.clone(), message)
        .expect("the schema fits the servers' replies");
    let (options, mut out) =
        (SerializeOptions::new().use_proto_field_name(true), Serializer::new(Vec::new()));
    message.serialize_with_options(&mut out, &options).expect("it is written to memory");
    out.into_inner()
}

fn line(route: &Route, part: Part) -> Bytes {
    match part {
        Ok(message) => {
            [&br#"{"result":"#[..], &to_json(&route.reply, message), b"}\n"].concat().into()
        }
        Err(Status { code: Code::Ok, .. }) => Bytes::new(),
        Err(Status { code, message }) if route.version.has(Rule::GATEWAY_2) => {
            format!("{}\n", json!({ "error": { "code": code as u16, "message": message } })).into()
        }
        Err(Status { code, message }) => {
            let status = http_status(route.version, code);
            let error = json!({
                "grpc_code": code as u16,
                "http_code": status.as_u16(),
                "message": message,
                "http_status": status.canonical_reason(),
            });
            json!({ "error": error }).to_string().into()
        }
    }
}

fn http_status(version: Version, code: Code) -> StatusCode {
    match code {
        Code::Ok => StatusCode::OK,
        Code::Cancelled if version.has(Rule::GATEWAY_2) => {
            StatusCode::from_u16(499).expect("it has three digits")
        }
        Code::FailedPrecondition if version.has(Rule::PRECONDITION_IS_BAD_REQUEST) => {
            StatusCode::BAD_REQUEST
        }
        Code::Cancelled => StatusCode::REQUEST_TIMEOUT,
        Code::InvalidArgument | Code::OutOfRange => StatusCode::BAD_REQUEST,
        Code::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::FailedPrecondition => StatusCode::PRECONDITION_FAILED,
        Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        Code::Unknown | Code::Internal | Code::DataLoss => StatusCode::INTERNAL_SERVER_ERROR,
    }
}
