//! The parsers that face the network, as functions of bytes. Only the fuzz targets in `crates/fuzz` call these.

use std::time::Instant;

use bytes::{Bytes, BytesMut};
use etcd::request::Call;
use sim::engine::etcd::Command;
use sim::scenario::Context;

use crate::authority::Filter;
use crate::pings::Policy;
use crate::{gateway, grpc};

/// What reaches the HTTP/2 library of a connection that arrives in pieces of this size; `None` if it is closed.
pub fn http2(connection: &[u8], piece_bytes: usize) -> Option<Vec<u8>> {
    let (mut policy, mut filter) = (Policy::new(), Filter::default());
    for piece in connection.chunks(piece_bytes) {
        policy.received(piece, Instant::now());
        filter.take(piece).ok()?;
    }
    Some(filter.passed.to_vec())
}

/// The messages in the body of a gRPC call that arrives in pieces of this size, up to the first malformed one.
pub fn grpc(body: &[u8], piece_bytes: usize) -> Vec<Bytes> {
    let (mut read, mut messages) = (BytesMut::new(), Vec::new());
    for piece in body.chunks(piece_bytes) {
        read.extend_from_slice(piece);
        while let Ok(Some(message)) = grpc::take_message(&mut read) {
            messages.push(message);
        }
    }
    messages
}

/// The method and the messages that the gateway makes of a body posted to `/v3/PATH`; `None` if it refuses.
pub fn gateway(path: &str, body: &[u8]) -> Option<(&'static str, Vec<Bytes>)> {
    let route = gateway::Route::find(path)?;
    Some((route.method, gateway::from_json(body, &route).ok()?))
}

/// The command that stands for a call in a recording.
pub fn recorded(call: Call, context: Context) -> Command {
    crate::etcd::readable::command(call, context)
}
