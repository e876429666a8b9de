//! Fuzz targets for the network input of `serve`. An accepted request must be recordable and must not stop the
//! simulation.

use std::sync::{Arc, LazyLock};

use bytes::{Buf as _, Bytes};
use etcd::request::Call;
use serve::parsers;
use sim::engine::Command;
use sim::engine::zookeeper::{Ask, Command as ZookeeperCommand};
use sim::scenario::{ClientCall, ExternalAction, MILLISECOND_NS, Node, Scenario, parse_command};
use sim::{Action, World};
use zookeeper::wire;

/// Maximum number of requests per input to send to a server.
const REQUESTS_MAX: usize = 32;

/// Checks that the HTTP/2 filter's output does not depend on how the input is split, and that the filter is idempotent.
pub(crate) fn http2(bytes: &[u8]) {
    let whole = parsers::http2(bytes, usize::MAX);
    assert_eq!(parsers::http2(bytes, 7), whole, "in pieces");
    if let Some(passed) = whole {
        assert_eq!(parsers::http2(&passed, usize::MAX), Some(passed), "a second time");
    }
}

/// The first byte chooses the method.
pub(crate) fn grpc(bytes: &[u8]) {
    let Some((choice, body)) = bytes.split_first() else { return };
    let method = Call::methods().nth(usize::from(*choice) % Call::methods().count());
    let messages = parsers::grpc(body, usize::MAX);
    assert_eq!(parsers::grpc(body, 3), messages, "in pieces");
    call(method.expect("there are that many"), messages);
}

/// The first line is the path after `/v3/`.
pub(crate) fn gateway(bytes: &[u8]) {
    let Some(end) = bytes.iter().position(|byte| *byte == b'\n') else { return };
    let path = String::from_utf8_lossy(&bytes[..end]);
    if let Some((method, messages)) = parsers::gateway(&path, &bytes[end..]) {
        call(method.trim_start_matches("etcdserverpb."), messages);
    }
}

/// Reads length-prefixed frames. The first frame is the connect request.
pub(crate) fn zookeeper(mut bytes: &[u8]) {
    static SERVER: LazyLock<World> = LazyLock::new(|| started("cluster zookeeper", "create /a"));
    let frames = std::iter::from_fn(|| {
        let length = bytes.try_get_u32().ok()?;
        bytes.split_off(..length as usize).map(Bytes::copy_from_slice)
    });
    let command = |(place, frame)| {
        let call = if place == 0 { wire::Call::first(frame) } else { wire::Call::request(frame) };
        ZookeeperCommand { client: None, ask: Ask::Call(Arc::new(call)) }.into()
    };
    send(&SERVER, frames.enumerate().map(command));
}

fn call(method: &str, messages: Vec<Bytes>) {
    // Auth is disabled, because hashing one password takes longer than a thousand other inputs.
    static SERVER: LazyLock<World> = LazyLock::new(|| started("cluster etcd nodes=1", "put a 1"));
    let calls = messages.into_iter().filter_map(|message| Call::new(method, message, false).ok());
    send(&SERVER, calls.map(|call| parsers::recorded(call, SERVER.spec().context()).into()));
}

/// Returns a world with a running server that has handled one request.
fn started(cluster: &str, request: &str) -> World {
    let scenario = Scenario::parse(&format!("{cluster}\n1s {request}")).expect("a scenario");
    let mut world = World::of_scenario(&scenario);
    world.run_until(1_500 * MILLISECOND_NS);
    assert_eq!(world.operations().acknowledged, 1, "the server is up");
    world
}

fn send(server: &World, commands: impl Iterator<Item = Command>) {
    let mut commands = commands.take(REQUESTS_MAX).peekable();
    if commands.peek().is_none() {
        return;
    }
    let mut world = server.clone();
    for command in commands {
        let does = ClientCall::ask(Node(1), command);
        let action = Action::External(ExternalAction::real(1, does));
        let line = action.to_string();
        let read = parse_command(&line, world.spec().context());
        assert!(read.is_ok_and(|read| read == action), "a recording cannot have the line {line}");
        let performed = world.perform(action);
        world.run_until(performed.at_ns + 10 * MILLISECOND_NS);
    }
    world.run_until(world.now_ns() + 200 * MILLISECOND_NS);
    world.finish_checks();
    assert!(world.machine(Node(1)).is_up(), "the server exited");
    let violations = world.checks().results().violations();
    assert!(violations.is_empty(), "{violations:?}");
}
