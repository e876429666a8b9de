//! Tests a scene's settings, its start by command, and the clusters that it runs on.

use sim::scenario::SECOND_NS;
use zookeeper::jute::Writer;
use zookeeper::wire::Call;

use super::{Handled, NeverExercised, NotHandled, Run, SceneSpec, WATCH};
use crate::driver::scene::servers;

/// Watches all keys, and the prefix `b/`.
const WATCH_ALL: &str = "call Watch/Watch CgYKAQASAQA=";
const WATCH_B: &str = "call Watch/Watch CggKAmIvEgJiMA==";

#[test]
fn an_invalid_specification_names_the_problem() {
    for (text, problem) in [
        ("", "missing scene; expected one of paused-holder, "),
        ("stal", "unknown scene `stal`"),
        ("stall 'key=a", "unclosed quote"),
        ("stall soon", "unknown setting `soon`"),
        ("stall key=", "key= needs a key prefix"),
        ("stall after=3", "invalid time `3` for after="),
        ("stall after=1s after=2s", "after= is given twice"),
        ("stall for=0s", "for= must be more than 0s"),
        ("stall every=3s", "every=3s is too short"),
        ("stale-read every=1m", "every= applies only to leader-change and stall"),
    ] {
        let error = text.parse::<SceneSpec>().unwrap_err().to_string();
        assert!(error.contains(problem), "{text}: {error}");
    }
}

#[test]
fn a_scene_rejects_a_cluster_that_it_cannot_run_on() {
    let cluster = |name: &str, engine, nodes| {
        let spec: SceneSpec = name.parse().unwrap();
        spec.cluster(engine, nodes).unwrap_or_else(|error| error.to_string())
    };
    assert_eq!(cluster("moved-session", "etcd", Some(5)), "zookeeper nodes=5");
    assert_eq!(cluster("leader-change", "zookeeper", None), "zookeeper nodes=3");
    assert!(cluster("moved-session", "etcd", Some(2)).contains("expected 3 or more for"));
    let mut run = Run::without_scene("etcd nodes=3 members=1");
    assert!(run.enter("scene leader-change").unwrap_err().ends_with("the cluster has 1"));
    assert!(run.enter("scene single-watch").unwrap_err().ends_with("the cluster runs etcd"));
    assert!(run.enter("report").unwrap_err().starts_with("no scene is running"));
}

#[test]
fn etcd_scenes_run_on_other_numbers_of_servers() {
    for (scene, nodes) in [("paused-holder", 1), ("paused-holder", 2), ("lease-partition", 5)] {
        let mut run = Run::on(scene, Some(nodes));
        run.send("lease grant 3 --id 7").send("put lock me --lease 7").finish();
        run.send("put work 1").is(NotHandled);
    }
    for nodes in [1, 2] {
        let mut run = Run::on("compacted-watch", Some(nodes));
        run.send("put a 1").send(WATCH).finish().send("get a").send(WATCH).is(Handled);
        let mut run = Run::on("unknown-outcome", Some(nodes));
        run.send("put a 1").finish().send("put a 1").is(NotHandled);
    }
    let mut run = Run::on("restored-backup", Some(4));
    run.send("put a 1").finish().send("get a").is(Handled);
    assert_eq!(servers::voters(&run.world).count(), 4);
}

#[test]
fn a_scene_ignores_triggers_before_its_delay_and_outside_its_prefix() {
    let mut run = Run::of("unknown-outcome key=b/ after=2s");
    run.send("put b/early 1").wait(2 * SECOND_NS).send("put a 1");
    run.reports("has not started: waiting 2s, and then until a client writes (key=b/)");
    run.send("put b/late 1").finish().reports("its write to b/late");
}

#[test]
fn a_command_starts_a_scene_for_a_key_that_is_already_held() {
    let mut run = Run::without_scene("etcd");
    run.send("lease grant 3 --id 7")
        .send("put a/member me --lease 7")
        .send("put lock me --lease 7");
    assert_eq!(run.enter("scene paused-holder key=lock").unwrap(), "paused-holder: started");
    run.finish().send("lease grant 60 --id 8").send("put a/member me --lease 8").is(Handled);
    run.send("put work 1").reports("1 write without holding lock").is(NotHandled);
}

#[test]
fn a_command_starts_a_scene_for_an_open_watch_but_not_for_a_canceled_watch() {
    let mut run = Run::without_scene("etcd");
    run.send("put a 1").send("put b/1 1").send(WATCH).send(WATCH_B).send("call Watch/Watch EgA=");
    assert!(run.enter("scene compacted-watch key=a").unwrap().contains("waiting until"));
    assert_eq!(run.enter("scene compacted-watch").unwrap(), "compacted-watch: started");
    run.finish().send("get b/ --prefix").send(WATCH_B).is(Handled);
    let report = run.scenes.report(run.world.now_ns()).unwrap();
    assert_eq!((report.verdict, report.scenes.len()), (NeverExercised, 2));
}

#[test]
fn a_command_starts_a_scene_for_an_earlier_ephemeral_node_or_watch() {
    let mut run = Run::without_scene("zookeeper");
    run.connect().create("/lock", 1).create("/a", 0);
    run.frame(Call::request, Writer::default().int(1).int(8).string("/a").bool(true));
    assert_eq!(run.enter("scene single-watch key=/a").unwrap(), "single-watch: started");
    run.finish().reports("got 1 event for 4 changes");
    assert_eq!(run.enter("scene expired-session").unwrap(), "expired-session: started");
    run.finish().connect().reports("except while it held /lock again").is(Handled);
}

#[test]
fn a_scene_writes_no_key_or_value_of_its_own() {
    for scene in ["compacted-watch", "silent-watch", "stale-read", "restored-backup"] {
        let mut run = Run::of(scene);
        run.send(WATCH_ALL).send("get a").wait(2 * SECOND_NS).reports("has not started");
        run.send("put a 1").send("get a").wait(SECOND_NS).finish();
        assert_eq!(run.result().reason, None, "{scene}");
        let store = servers::store(&run.world).unwrap();
        let leader = run.world.machine(run.world.leader().unwrap()).server().unwrap();
        assert_eq!((store.index().len(), leader.value(b"a")), (1, Some(b"1".into())), "{scene}");
    }
}

#[test]
fn a_scene_does_not_end_the_faults_of_a_scenario() {
    let mut run = Run::without_scene("etcd nodes=5\n0s cut n5");
    run.send("lease grant 3 --id 7").send("put lock me --lease 7");
    run.enter("scene lease-partition").unwrap();
    run.finish().send("get lock").is(Handled);
    let is_connected = |node| run.world.reaches_majority(sim::scenario::Node(node));
    assert_eq!([1, 5].map(is_connected), [true, false]);
}
