//! Tests that the requests of external ZooKeeper clients are counted and checked.

use sim::World;
use sim::check::{Invariant, State};

use crate::support::played;

const CONNECT: &str = "call connect AAAAAAAAAAAAAAAAAAAXcAAAAAAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAA=";
/// Two requests to create `/a`, with the xids 1 and 2.
const CREATE: [&str; 2] = [
    "call create AAAAAQAAAAEAAAACL2H/////AAAAAQAAAB8AAAAFd29ybGQAAAAGYW55b25lAAAAAA==",
    "call create AAAAAgAAAAEAAAACL2H/////AAAAAQAAAB8AAAAFd29ybGQAAAAGYW55b25lAAAAAA==",
];
const GET: &str = "call getData AAAAAwAAAAQAAAACL2EB";
const PING: &str = "call ping /////gAAAAs=";
const AUTH: &str = "call auth /////AAAAGQAAAAAAAAABmRpZ2VzdAAAAAN1OnA=";

/// Client 1 connects to n1, and sends these frames at 2 s without waiting for responses.
fn pipelined(nodes: u32, frames: &[&str], then: &str) -> World {
    let frames: String =
        frames.iter().flat_map(|frame| ["2s client 1 on n1 ", frame, "\n"]).collect();
    played(&format!(
        "cluster zookeeper nodes={nodes} seed=1 tickTime=200ms\n1s client 1 on n1 {CONNECT}\n{frames}{then}\n"
    ))
}

fn counts(world: &World) -> (u64, u64, u64) {
    let operations = world.operations_at_end();
    (operations.acknowledged, operations.failed, operations.unknown)
}

fn assert_hold(world: &World, invariants: &[Invariant]) {
    let found = world.checks().results();
    assert_eq!(found.violations(), [], "no false alarm");
    for invariant in invariants {
        assert!(matches!(found.state(*invariant), State::Holds { .. }), "{}", invariant.id());
    }
}

#[test]
fn requests_are_counted_and_checked_but_pings_and_auth_are_not_operations() {
    let frames = [CREATE[0], AUTH, CREATE[1], PING, GET, GET];
    for (nodes, invariants) in [
        (1, &[Invariant::Z3, Invariant::Z5][..]),
        (3, &[Invariant::Z3, Invariant::Z5, Invariant::Replay]),
    ] {
        let world = pipelined(nodes, &frames, "3s end");
        assert_eq!(counts(&world), (3, 1, 0), "the second create fails");
        assert_hold(&world, invariants);
    }
}

#[test]
fn without_a_response_a_write_is_unknown_and_a_read_has_failed() {
    for end in ["2s client 1 close", "2s crash n1", "2s reload", "2s pause n1"] {
        let world = pipelined(3, &[CREATE[0], GET], &format!("{end}\n3s end"));
        assert_eq!(counts(&world), (0, 1, 1), "{end}");
        assert_hold(&world, &[]);
    }
}

#[test]
fn an_acknowledged_write_must_survive_and_its_loss_is_reported() {
    let world = pipelined(3, &[CREATE[0]], "3s crash all\n4s restart all\n6s end");
    assert_hold(&world, &[Invariant::W1]);
    let world = pipelined(3, &[CREATE[0]], "3s wipe all\n4s restart all\n6s end");
    assert_eq!(world.checks().results().losses()[0].writes, ["create /a"]);
}

#[test]
fn the_session_of_a_client_that_hangs_with_an_open_connection_ends() {
    for nodes in [1, 3] {
        assert_hold(&pipelined(nodes, &[PING], "12s end"), &[Invariant::Z9]);
    }
}

/// It has a `multi`, watches that are set again after a crash, `auth`, and quota nodes.
#[test]
fn a_recording_of_the_real_zkcli_holds() {
    let world = played(include_str!("../recordings/zkcli.scn"));
    assert_eq!(counts(&world), (33, 3, 0));
    assert_hold(&world, &[Invariant::W1, Invariant::Z3, Invariant::Z4, Invariant::Z5]);
}
