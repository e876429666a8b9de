//! Tests clusters that gain a machine in mid-run.

use sim::link::Link;
use sim::scenario::SECOND_NS;
use sim::{Head, Node, Scenario, World};

use crate::support::{conditions, played, run_for, scenario, transcript, typed};

const GROWS: &str = "cluster etcd nodes=3 seed=1\n8s member add n4\n9s restart n4\nexpect up n4\n";

#[test]
fn growth_allows_only_the_next_machine_and_only_after_its_line() {
    transcript(GROWS);
    for text in [
        "cluster etcd nodes=3\n1s member add n5",
        "cluster etcd nodes=3\n1s restart n4\n2s member add n4",
        "cluster etcd nodes=101\n1s member add n102",
        "cluster zookeeper nodes=1\n1s reconfig -add n2",
    ] {
        assert!(Scenario::parse(text).is_err(), "{text}");
    }
}

#[test]
fn growth_keeps_the_cluster_line_and_survives_a_resume_with_a_host() {
    let mut world = played(&GROWS.replace("8s", "5s snapshot save backup.db\n8s"));
    assert_eq!(world.recorded().cluster, scenario(GROWS).cluster);
    assert_eq!(world.disks().count(), 5);
    let head = Head::decode(&world.head().encode()).unwrap();
    let mut resumed = World::resume(head, world.disks().cloned().collect()).unwrap();
    for world in [&mut world, &mut resumed] {
        typed(world, "reload");
        run_for(world, 5);
        assert_eq!(conditions(world), "uuuu");
        assert!(typed(world, "on n4 put a b").ok);
    }
    assert_eq!(world.fingerprint(), resumed.fingerprint());
}

#[test]
fn growth_replays_from_a_link() {
    let mut world = World::of_scenario(&scenario(GROWS));
    run_for(&mut world, 12);
    let link = Link::new(world.recorded(), world.event(), None, String::new()).encode().unwrap();
    let mut again = World::of_scenario(&Link::decode(&link).unwrap().scenario);
    again.run_to_event(world.event());
    assert_eq!(again.fingerprint(), world.fingerprint());
}

#[test]
fn growth_does_not_bridge_a_partition() {
    let world = played("cluster etcd nodes=3\n1s isolate n1\n2s member add n4");
    assert_eq!(world.network().groups(), [vec![Node(1)], vec![Node(2), Node(3), Node(4)]]);
    assert!(world.is_outside(Node(4)));
}

#[test]
fn growth_fails_an_expectation_about_a_machine_that_a_short_run_never_added() {
    let scenario = scenario(GROWS);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, SECOND_NS, &mut |_| {});
    assert_eq!(world.judgements()[0].ok, Some(false));
}
