//! Tests faults that occur at the same time as a server's startup.

use sim::Node;

use crate::support::{run_for, transcript, world};

const CLUSTERS: [&str; 2] = ["cluster etcd nodes=3", "cluster zookeeper nodes=3"];

#[test]
fn a_server_that_is_ended_at_time_zero_stays_down_until_its_restart() {
    for cluster in CLUSTERS {
        for (fault, state) in [("crash", "down"), ("kill", "failed"), ("stop", "failed")] {
            let printed = transcript(&format!(
                "{cluster}\n0s {fault} n3\n3s expect {state} n3\n3s expect leader\n3s restart n3\n5s expect up n3\n5s end"
            ));
            assert!(printed.contains(&format!("took effect: {fault}")), "{printed}");
        }
    }
}

#[test]
fn a_server_that_is_paused_at_time_zero_does_not_finish_its_startup() {
    for cluster in CLUSTERS {
        let world = &mut world(&format!("{cluster}\n0s pause n3\n4s resume n3"));
        run_for(world, 3);
        assert!(world.status(Node(3)).unwrap().is_booting && world.leader().is_some());
        run_for(world, 4);
        assert_eq!(world.status(Node(3)).unwrap().leader, world.leader());
    }
}

#[test]
fn a_fault_at_the_time_of_a_restart_ends_the_new_process() {
    for cluster in CLUSTERS {
        for (first, second, state) in
            [("crash", "crash", "down"), ("crash", "kill", "failed"), ("kill", "stop", "failed")]
        {
            transcript(&format!(
                "{cluster}\n1s {first} n1\n2s restart n1\n2s {second} n1\n4s expect {state} n1\n4s end"
            ));
        }
    }
}
