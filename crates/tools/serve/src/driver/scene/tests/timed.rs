//! Tests `leader-change` and `stall`.

use sim::scenario::{Node, SECOND_NS};

use super::{Handled, NeverExercised, NotHandled, Run, WATCH};
use crate::driver::HitOutcome;

/// Returns a cluster in which the client uses the leader.
fn at_leader(cluster: &str) -> Run {
    let run = Run::without_scene(cluster);
    Run { server: run.world.leader().unwrap().0, ..run }
}

#[test]
fn a_client_handles_a_leader_change_if_it_watches_again() {
    for nodes in [2, 3, 5] {
        let mut run = at_leader(&format!("etcd nodes={nodes}"));
        run.send(WATCH).enter("scene leader-change").unwrap();
        run.wait(SECOND_NS / 2);
        assert!(run.world.leader().is_some_and(|leader| leader != Node(run.server)), "{nodes}");
        run.wait(2 * SECOND_NS).send("put a 1").is(NeverExercised);
        run.finish().reports("did not create a broken watch again").is(NotHandled);
        run.send(WATCH).is(Handled).replays();
        assert_eq!(run.world.up().count(), nodes);
    }
}

#[test]
fn an_etcd_leader_drains_before_it_stops() {
    let mut run = at_leader("etcd nodes=3");
    let leader = Some(Node(run.server));
    run.enter("scene leader-change").unwrap();
    run.wait(SECOND_NS / 10);
    assert_eq!((run.scenes.draining(), run.world.leader()), (leader, leader));
    run.wait(SECOND_NS / 2);
    assert_eq!((run.scenes.draining(), run.world.up().count()), (None, 2));
}

#[test]
fn a_zookeeper_client_handles_a_leader_change_if_it_connects_again() {
    let mut run = at_leader("zookeeper nodes=3");
    run.connect().enter("scene leader-change").unwrap();
    run.finish().is(NotHandled).move_to(1).is(Handled).replays();
}

#[test]
fn the_pings_of_a_zookeeper_client_show_that_it_handles_a_stall() {
    let mut run = Run::without_scene("zookeeper");
    run.connect().enter("scene stall").unwrap();
    run.ping().finish().is(NeverExercised).ping().is(Handled);
}

#[test]
fn a_fault_that_reaches_no_request_is_never_exercised() {
    for scene in ["leader-change after=1s", "stall after=1s"] {
        let mut run = Run::of(scene);
        run.send("put a 1").reports("has not started: waiting 1s").wait(SECOND_NS).finish();
        run.send("put a 2").reports("had no request and no watch during 1 ").is(NeverExercised);
    }
    let mut run = Run::of("stall key=b");
    run.send("put b 1").send("timeout=1s put a 1").send("get health").finish();
    run.send("put b 2").reports("had no request and no watch during 1 ").is(NeverExercised);
}

#[test]
fn key_delays_a_timed_scene_until_the_first_write_under_it() {
    for scene in ["stall", "leader-change"] {
        let mut run = Run::of(&format!("{scene} key=b/ after=2s"));
        run.send("put a 1").send("get b/1").wait(10 * SECOND_NS);
        run.reports("waiting until a client writes (key=b/), and then 2s");
        assert_eq!(run.send("put b/1 1").wait(SECOND_NS).result().faults, 0);
        assert_eq!(run.wait(SECOND_NS).result().faults, 1);
    }
}

#[test]
fn report_lists_the_requests_that_fail_during_a_fault_and_prefers_its_keys() {
    let mut run = Run::of("stall key=b for=60s");
    run.send("put b 1").send("timeout=50ms put b 2");
    for _ in 0..120 {
        run.send("timeout=50ms get a");
    }
    run.send("timeout=50ms get b").finish().send("get b --rev=99");
    let hits = run.result().hits;
    assert_eq!((hits.requests.len(), hits.more_requests, hits.fault_times.len()), (101, 21, 1));
    let [first, last] = [0, 100].map(|at| hits.requests[at].to_string());
    assert!(first.contains("Z put b: has an unknown outcome after up to 50 ms ("), "{first}");
    assert!(last.contains("Z get b: failed after up to 50 ms ("), "{last}");
}

#[test]
fn report_lists_a_few_held_requests_and_shows_failures_first() {
    let mut run = Run::of("stall for=60s");
    for _ in 0..7 {
        run.send("timeout=50ms held=100ms get a");
    }
    let mut hits = run.result().hits;
    assert_eq!(hits.requests.len(), 7);
    hits.requests[..6].iter_mut().for_each(|request| request.outcome = HitOutcome::Held);
    let lines = hits.request_lines(2);
    assert!(
        lines.iter().any(|line| line.contains("get a: failed after up to 150 ms")),
        "{lines:?}"
    );
    assert_eq!(lines[2..], ["and 5 more that waited"]);
}

#[test]
fn a_client_handles_a_stall_if_it_continues_after_a_timeout() {
    for nodes in [1, 3] {
        let mut run = Run::on("stall for=4s", Some(nodes));
        let term = |run: &Run| run.world.status(Node(1)).unwrap().term;
        let before = term(&run);
        run.wait(1).send("timeout=1s put a 1").wait(7 * SECOND_NS).is(NeverExercised);
        run.finish().reports("no successful request after an error").is(NotHandled);
        run.send("get health").is(NotHandled).send("put a 1").is(Handled).replays();
        assert_eq!(term(&run), before, "a stall causes no election");
    }
}

#[test]
fn a_scene_repeats_until_it_is_stopped() {
    for scene in ["leader-change every=5s", "stall every=5s"] {
        let mut run = Run::of(scene);
        for _ in 0..18 {
            run.send("put a 1").wait(SECOND_NS * 9 / 10);
        }
        run.enter("scene stop").unwrap();
        run.wait(20 * SECOND_NS).send("put a 1").is(Handled).reports("during 4 of 4 ");
        let json = run.enter("report --json").unwrap();
        assert!(
            json.starts_with(r#"{"verdict":"handled","#) && json.contains(r#""faults":4"#),
            "{json}"
        );
        run.replays();
    }
}
