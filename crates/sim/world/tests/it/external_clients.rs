//! Tests the scenario lines of external clients: `client 3 on n1 …`.

use sim::engine::AnswerBody;
use sim::scenario::{SECOND_NS, Scenario};
use sim::world::Delivery;
use sim::{Node, World};

use super::support::{command, world};

/// Three servers that serve.
fn serving() -> World {
    let mut world = world("cluster etcd nodes=3 seed=7\n");
    world.keep_deliveries();
    world.run_until(3 * SECOND_NS);
    world
}

/// Performs a line, and gives what reaches programs within a time.
fn heard(world: &mut World, line: &str, within_ns: u64) -> Vec<Delivery> {
    let until_ns = world.now_ns() + within_ns;
    world.perform(command(line));
    world.run_until(until_ns);
    world.take_deliveries()
}

/// The words of the only answer, or its error.
fn answer(deliveries: &[Delivery]) -> String {
    let [Delivery::Answer(ended)] = deliveries else { panic!("one answer, not {deliveries:?}") };
    let printed = ended.answer.body.print(&ended.operation.command, ended.operation.node);
    printed.map_or_else(|error| error, phrase::Phrase::into_english)
}

/// Returns any follower.
fn follower(world: &World) -> Node {
    let leader = world.leader().unwrap();
    (1..=3).map(Node).find(|node| *node != leader).unwrap()
}

#[test]
fn a_program_is_answered_and_its_recording_is_the_same_run() {
    let mut world = serving();
    assert_eq!(answer(&heard(&mut world, "client 1 on n2 put a 1", SECOND_NS)), "OK");
    // The same get as etcdctl sends it.
    assert_eq!(answer(&heard(&mut world, "client 1 on n3 call KV/Range CgFh", SECOND_NS)), "a\n1");
    heard(&mut world, "client 2 on n1 call Watch/Watch CgMKAWE= --hasleader", SECOND_NS);
    let events = heard(&mut world, "client 1 on n2 put a 2", SECOND_NS);
    assert!(events.iter().any(|one| matches!(one, Delivery::Watch(2, _))), "{events:?}");
    heard(&mut world, "client 2 close", SECOND_NS);
    assert_eq!(heard(&mut world, "put a 3", SECOND_NS).len(), 0, "nobody is connected");
    let text = world.recorded().to_string();
    let mut again = World::of_scenario(&Scenario::parse(&text).unwrap());
    again.run_until(world.now_ns());
    assert_eq!((again.event(), again.fingerprint()), (world.event(), world.fingerprint()));
}

#[test]
fn what_only_the_leader_answers_reaches_it_by_way_of_any_server() {
    let mut world = serving();
    let (node, leader) = (follower(&world), world.leader().unwrap());
    heard(&mut world, "client 1 on n1 lease grant 60 --id 7", SECOND_NS);
    let keep_alive = format!("client 1 on {node} lease keep-alive 7 --once");
    let renewed = "lease 0000000000000007 keepalived with TTL(60)";
    assert_eq!(answer(&heard(&mut world, &keep_alive, SECOND_NS)), renewed);
    // Without a leader the server waits for the next one.
    heard(&mut world, &format!("crash {leader}"), 1);
    assert_eq!(answer(&heard(&mut world, &keep_alive, 6 * SECOND_NS)), renewed);
}

#[test]
fn a_server_that_is_cut_off_gives_up_the_search_for_a_leader() {
    let mut world = serving();
    let node = follower(&world);
    heard(&mut world, "client 1 on n1 lease grant 60 --id 7", SECOND_NS);
    heard(&mut world, &format!("isolate {node}"), 3 * SECOND_NS);
    let line = format!("client 1 on {node} lease timetolive 7");
    assert_eq!(heard(&mut world, &line, 6 * SECOND_NS).len(), 0, "it looks for one");
    world.run_until(world.now_ns() + 2 * SECOND_NS);
    assert_eq!(answer(&world.take_deliveries()), "Error: etcdserver: no leader");
    let at_once = format!("client 1 on {node} call KV/Put CgFhEgEx --hasleader");
    assert_eq!(answer(&heard(&mut world, &at_once, SECOND_NS)), "Error: etcdserver: no leader");
}

#[test]
fn a_request_ends_with_its_time_its_client_or_its_server() {
    let mut world = serving();
    let (node, leader) = (follower(&world), world.leader().unwrap());
    heard(&mut world, &format!("isolate {node}"), 3 * SECOND_NS);
    let late = format!("client 1 on {node} timeout=2s put a 1");
    let late = answer(&heard(&mut world, &late, 3 * SECOND_NS));
    assert!(late.starts_with("Error: context deadline exceeded"), "{late}");
    assert_eq!(heard(&mut world, &format!("client 2 on {node} put a 1"), SECOND_NS).len(), 0);
    let request = world.clients().all_pending().next().unwrap().request;
    assert_eq!(heard(&mut world, &format!("client 3 cancel {request}"), 1).len(), 0, "another's");
    let canceled = answer(&heard(&mut world, &format!("client 2 cancel {request}"), 1));
    assert_eq!(canceled, "Error: context canceled");
    heard(&mut world, &format!("client 4 on {leader} call Watch/Watch CgMKAWE="), SECOND_NS);
    let broken = heard(&mut world, &format!("kill {leader}"), 1);
    assert!(matches!(broken[..], [Delivery::StreamEnd(4, None)]), "{broken:?}");
}

#[test]
fn answers_have_what_the_program_asked_for() {
    let mut world = serving();
    // A value that is no text.
    let put = answer(&heard(&mut world, "client 1 on n1 call KV/Put CgFhEgL/AA==", SECOND_NS));
    assert_eq!(put, "OK");
    let found = heard(&mut world, "client 1 on n1 call KV/Range CgFh", SECOND_NS);
    let [Delivery::Answer(ended)] = &found[..] else { panic!("one answer, not {found:?}") };
    let AnswerBody::Etcd(sim::engine::etcd::Reply::Range(range)) = &ended.answer.body else {
        panic!("a range, not {ended:?}")
    };
    assert_eq!(range.kvs[0].value[..], [0xff, 0]);
}
