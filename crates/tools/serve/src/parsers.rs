//! Exposes the network parsers as functions on bytes. Only the fuzz targets in `crates/dev/fuzz` call them.

use std::time::Instant;

use bytes::{Bytes, BytesMut};
use etcd::request::Call;
use sim::engine::etcd::Command;
use sim::scenario::Context;

use crate::etcd::http2::authority::Filter;
use crate::etcd::http2::pings::Policy;
use crate::etcd::{gateway, grpc};

/// Feeds a connection to the HTTP/2 filters in chunks of `piece_bytes`. Returns the bytes that reach the HTTP/2
/// library, or `None` if the filters close the connection.
pub fn http2(connection: &[u8], piece_bytes: usize) -> Option<Vec<u8>> {
    let (mut policy, mut filter) =
        (Policy::new(crate::options::Http2::default().ping_interval), Filter::default());
    for piece in connection.chunks(piece_bytes) {
        policy.received(piece, Instant::now());
        filter.take(piece).ok()?;
    }
    Some(filter.passed.to_vec())
}

/// Feeds a gRPC body to the parser in chunks of `piece_bytes`. Returns the messages before the first malformed message.
pub fn grpc(body: &[u8], piece_bytes: usize) -> Vec<Bytes> {
    let (mut read, mut messages) = (BytesMut::new(), Vec::new());
    for piece in body.chunks(piece_bytes) {
        read.extend_from_slice(piece);
        while let Ok(Some(message)) =
            grpc::take_message(&mut read, etcd::server::Limits::default().message_bytes())
        {
            messages.push(message);
        }
    }
    messages
}

/// Returns the method and messages for a body posted to `/v3/PATH`, or `None` if the gateway rejects the request.
pub fn gateway(path: &str, body: &[u8]) -> Option<(&'static str, Vec<Bytes>)> {
    let route = gateway::Route::find(path, etcd::release::Version::DEFAULT)?;
    Some((route.method, gateway::from_json(body, &route).ok()?))
}

/// Returns the command that a recording stores for a call.
pub fn recorded(call: Call, context: Context) -> Command {
    crate::driver::readable::command(call, context)
}
