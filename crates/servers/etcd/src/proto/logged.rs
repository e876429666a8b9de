//! Decodes and formats the request in a normal log entry.

use std::fmt;

use bytes::Bytes;
use prost::{DecodeError, Message};

use super::etcdserverpb::{InternalRaftRequest, Request};
use super::go;
use super::text::{Compact, Field, fields_of};

/// The data of a normal entry. It displays as `etcd-dump-logs` prints it.
#[derive(Debug, Clone, PartialEq)]
pub enum LoggedRequest {
    /// No data: a new leader's first entry.
    Empty,
    /// A v3 API request, or an internal request from the server.
    V3(Box<InternalRaftRequest>),
    /// The v2 API.
    V2(Box<Request>),
}

impl LoggedRequest {
    /// Decodes the data as a v3 request and falls back to a v2 request, as etcd does. This relies on strict wire type
    /// checks: a v2 request's method uses the field number of an embedded message in a v3 request.
    pub fn decode(data: &Bytes) -> Result<LoggedRequest, DecodeError> {
        if data.is_empty() {
            return Ok(LoggedRequest::Empty);
        }
        match InternalRaftRequest::decode(data.clone()) {
            Ok(request) => Ok(LoggedRequest::V3(Box::new(request))),
            Err(_) => Request::decode(data.clone()).map(|v2| LoggedRequest::V2(Box::new(v2))),
        }
    }
}

impl fmt::Display for LoggedRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoggedRequest::Empty => Ok(()),
            LoggedRequest::V3(request) => f.write_str(&request.to_text()),
            LoggedRequest::V2(request) => write_v2(request, f),
        }
    }
}

impl InternalRaftRequest {
    /// The request field by field.
    pub fn fields(&self) -> Vec<Field> {
        fields_of(self)
    }

    /// The request as etcd's own tools print it.
    pub fn to_text(&self) -> String {
        Compact(&self.fields()).to_string()
    }
}

impl Request {
    /// The request field by field.
    pub fn fields(&self) -> Vec<Field> {
        fields_of(self)
    }
}

fn write_v2(request: &Request, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let method = String::from_utf8_lossy(&request.method);
    let path = go::excerpt(&request.path, 64, 64);
    match &*method {
        "" => f.write_str("noop"),
        "SYNC" => write!(f, "method=SYNC time=\"{}\"", go::time(request.time)),
        "QGET" | "DELETE" => write!(f, "method={method} path={path}"),
        _ => {
            let value = go::excerpt(&request.val, 128, 0);
            write!(f, "method={method} path={path} val={value}")
        }
    }
}
