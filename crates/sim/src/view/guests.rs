//! What is on the stage besides servers and loads: connections of programs, and leases.

use serde::{Deserialize, Serialize};

use super::excerpt;
use crate::machine::Leased;
use crate::scenario::{MILLISECOND_NS, Node, PROGRAMS_MAX};
use crate::world::World;

/// Connections that are shown, and leases.
const SHOWN: usize = 8;

/// A connection of a program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgramView {
    /// Its number in the recording.
    pub number: u32,
    /// Its server.
    pub node: Node,
    /// Whether it is a stream on which the program listens.
    pub is_stream: bool,
    /// Its newest request, if that was recent.
    pub request: Option<String>,
}

/// A lease as the leader has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseView {
    /// Its id.
    pub id: i64,
    /// Milliseconds that are left …
    pub left_ms: u64,
    /// … of its time to live.
    pub ttl_ms: u64,
    /// The first of its keys, and their number.
    pub keys: (String, u64),
}

pub(super) fn programs(world: &World) -> Vec<ProgramView> {
    let clients = world.clients();
    let view = |(client, node, is_stream)| {
        let ended = clients.ended().rev().map(|ended| &ended.operation);
        let newest =
            clients.all_pending().chain(ended).find(|operation| operation.client == client);
        let request = newest.map(|operation| excerpt(operation.command.to_string().as_bytes()));
        ProgramView { number: client - PROGRAMS_MAX, node, is_stream, request }
    };
    clients.programs().take(SHOWN).map(view).collect()
}

pub(super) fn leases(world: &World) -> Vec<LeaseView> {
    let Some(machine) = world.leader().map(|leader| world.machine(leader)) else {
        return Vec::new();
    };
    let view = |Leased { id, ttl_s, expires_ns, keys: (first, count) }| {
        let left_ms = expires_ns.saturating_sub(machine.shown_ns()) / MILLISECOND_NS;
        LeaseView {
            id,
            left_ms,
            ttl_ms: ttl_s.saturating_mul(1_000),
            keys: (excerpt(&first), count),
        }
    };
    machine
        .server()
        .map(|server| server.leases(SHOWN))
        .unwrap_or_default()
        .into_iter()
        .map(view)
        .collect()
}
