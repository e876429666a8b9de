//! Tests that an acknowledged write destroyed by a fault is reported with that fault.

use sim::World;
use sim::check::{Invariant, State};
use sim_tools::transcript::Transcript;

use crate::support::{played, scenario};

/// The cause and the writes of each reported loss. W1 must not hold after one.
fn losses(text: &str) -> Vec<String> {
    let world = played(text);
    let found = world.checks().results();
    let holds = matches!(found.state(Invariant::W1), State::Holds { .. });
    assert!(found.losses().is_empty() || !holds, "{text}");
    found
        .losses()
        .iter()
        .map(|loss| format!("{}: {}", loss.cause, loss.writes.join(", ")))
        .collect()
}

/// n1 misses two writes and a failed one. Then it forms a quorum with a server whose disk is empty.
const ENSEMBLE: &str = "cluster zookeeper nodes=3 seed=1 tickTime=200ms\n1s create /kept\n2s kill n1\n\
                        3s as w on n2 create /a\n3s as w create /a\n3s as w multi 'check /a 0' 'set /a 1'\n\
                        4s kill n3\n4s wipe n2\n5s restart n1\n5s restart n2\n8s end\n";

#[test]
fn an_ensemble_reports_the_writes_that_a_wiped_disk_takes() {
    assert_eq!(losses(ENSEMBLE), ["the disk of n2 was wiped: create /a, multi /a"]);
}

#[test]
fn a_loss_is_reported_when_the_epochs_start_again() {
    let text = "cluster zookeeper nodes=3 seed=1 tickTime=200ms\n1s kill leader\n2s restart all\n3s create /a\n\
                4s wipe all\n5s restart all\n7s as b create /b\n8s wipe all\n9s restart all\n11s end\n";
    let cause = "the disk of n1 was wiped, the disk of n2 was wiped, the disk of n3 was wiped";
    assert_eq!(losses(text), [format!("{cause}: create /a"), format!("{cause}: create /b")]);
}

#[test]
fn a_standalone_server_reports_each_cause() {
    let run = |settings: &str, before: &str, after: &str| {
        losses(&format!(
            "cluster zookeeper nodes=1 {settings}\n1s create /kept\n2s {before}\n2.5s create /a\n3s {after}\n4s restart n1\n5s end\n"
        ))
    };
    assert_eq!(run("", "heal", "wipe n1"), ["the disk of n1 was wiped: create /kept, create /a"]);
    assert_eq!(run("", "disk lie n1", "crash n1"), ["the disk of n1 lost data: create /a"]);
    assert_eq!(
        run("forceSync=false", "heal", "crash n1"),
        ["n1 lost power with forceSync=false: create /kept, create /a"]
    );
}

#[test]
fn etcd_reports_each_cause() {
    let behind = |faults: &str| {
        losses(&format!(
            "cluster etcd nodes=3 seed=1\n1s put kept 1\n2s kill n1\n4s on n2 put a 1\n4s on n2 del none\n5s kill n3\n{faults}\n10s end\n"
        ))
    };
    assert_eq!(
        behind("5s wipe n2\n6s restart n2\n7s restart n1"),
        ["the disk of n2 was wiped: put a"]
    );
    assert_eq!(
        behind("5s kill n2\n6s restart n1 force-new-cluster"),
        ["n1 started a new cluster with `force-new-cluster`: put a"]
    );
    let lying = "cluster etcd nodes=1\n2s disk lie n1\n2.5s txn then 'put a 1'\n3s crash n1\n4s restart n1\n8s end\n";
    assert_eq!(losses(lying), ["the disk of n1 lost data: txn a"]);
}

#[test]
fn a_wiped_disk_that_takes_no_write_is_no_loss() {
    for (cluster, write) in
        [("etcd nodes=3", "put a 1"), ("zookeeper nodes=3 tickTime=200ms", "create /a")]
    {
        let text = format!(
            "cluster {cluster}\n1s {write}\n2s wipe n2\n2s restart n2\n3s kill leader\n4s restart all\n9s end\n"
        );
        assert_eq!(losses(&text), [""; 0]);
    }
}

#[test]
fn the_text_of_a_run_has_the_loss_and_the_reason_of_every_unknown_invariant() {
    let scenario = scenario(ENSEMBLE);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let text = Transcript::default().lines(&scenario, &world, scenario.ends_ns()).join("\n");
    let loss = "the disk of n2 was wiped, and then n1 became leader without these acknowledged writes: `create /a`, `multi /a`";
    for part in [
        format!("! data loss: {loss}"),
        format!("    inconclusive W1: {loss}"),
        "Z8 Z9: the disk of n2 was wiped, and then n1 started epoch 2".to_owned(),
    ] {
        assert!(text.contains(&part), "{part} is not in\n{text}");
    }
}
