//! Tests that simulated servers and clients print the same details as real ones. Every expected text was observed with
//! etcd 3.4.23 and its etcdctl, or with ZooKeeper 3.8.0 and its zkCli.

use std::fmt::Write as _;

use sim::World;
use sim::check::{Invariant, State};
use sim::client::ClientId;
use sim::engine::Warning;
use sim::trace::TraceEvent;
use sim::view::{Inside, SessionClient};

use crate::support::{command, run_for, scenario, transcript, typed, world};

fn told(world: &mut World, line: &str) -> String {
    let answer = typed(world, line);
    answer.error.unwrap_or(answer.output).into_english()
}

/// Runs a scenario; gives what the watches of the console printed, each line under its command, and what servers warned
/// of.
fn heard(text: &str) -> (Vec<String>, Vec<Warning>) {
    let scenario = scenario(text);
    let mut world = World::of_scenario(&scenario);
    let (mut lines, mut warnings) = (Vec::new(), Vec::new());
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |world| {
        for record in world.trace().of_event(world.event()) {
            if let TraceEvent::Reported(_, event) = &record.what {
                warnings.extend(event.warning());
            }
            let TraceEvent::WatchReceived { answer, .. } = &record.what else { continue };
            let printed = answer.print().unwrap_or_else(|error| error);
            lines.extend(printed.lines().map(str::to_owned));
        }
    });
    let commands = world.clients().watchers().filter(|one| one.client == ClientId::CONSOLE);
    assert!(commands.count() > 0, "somebody listened");
    (lines, warnings)
}

fn zookeeper() -> World {
    let mut world = world("cluster zookeeper seed=1\n");
    run_for(&mut world, 1);
    world
}

const CONNECTED: &str = "WatchedEvent state:SyncConnected type:None path:null";

fn event(kind: &str, path: &str) -> String {
    format!("WatchedEvent state:SyncConnected type:{kind} path:{path}")
}

#[test]
fn zkcli_lists_and_deletes_a_tree_in_its_own_order() {
    let world = &mut zookeeper();
    for path in ["/d", "/d/1", "/d/1/1", "/d/2"] {
        told(world, &format!("create {path} x"));
    }
    assert_eq!(told(world, "ls -R /d"), "/d\n/d/1\n/d/2\n/d/1/1", "children stand together");
    assert_eq!(told(world, "ls -R /gone"), "Node does not exist: /gone");
    let before = world.status(sim::Node(1)).expect("it runs").revision;
    assert_eq!(told(world, "deleteall /d"), "");
    let after = world.status(sim::Node(1)).expect("it runs").revision;
    assert_eq!(after, before + 1, "one `multi`");
    assert_eq!(
        told(world, "deleteall /zookeeper"),
        "Failed to delete some node(s) in the subtree!"
    );
}

#[test]
fn a_console_s_next_command_waits_for_its_last_one() {
    let text = "cluster zookeeper seed=1\n1s create /d\n1s create /d/1 x\n2s deleteall /d\n2s create /d new\n4s end\n";
    let scenario = scenario(text);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    assert_eq!(told(&mut world, "get /d"), "new", "it was created after the others were deleted");
    assert_eq!(world.checks().results().violations(), []);
}

#[test]
fn quotas_keep_the_limits_that_are_not_set() {
    let world = &mut zookeeper();
    let limits = |world: &mut World| told(world, "get /zookeeper/quota/r/zookeeper_limits");
    told(world, "create /r x");
    assert_eq!(told(world, "setquota -b 100 /r"), "");
    assert_eq!(limits(world), "count=-1,bytes=100=;byteHardLimit=-1;countHardLimit=-1");
    told(world, "setquota -B 100 /r");
    assert_eq!(limits(world), "count=-1,bytes=100=;byteHardLimit=100;countHardLimit=-1");
    told(world, "setquota -n 5 /r");
    let listed = "absolute path is /zookeeper/quota/r/zookeeper_limits\n\
                  Output quota for /r count=5,bytes=100=;byteHardLimit=100;countHardLimit=-1\n\
                  Output stat for /r count=1,bytes=1";
    assert_eq!(told(world, "listquota /r"), listed);
    told(world, "create /r/a x");
    for (line, expected) in [
        ("setquota -n 3 /r/a", "/r/a has a parent /r which has a quota"),
        ("delquota /r", ""),
        ("delquota /r", "Quota does not exist for /r"),
        ("setquota -n 3 /r/a", ""),
        ("setquota -n 3 /r", "/r has a child /r/a which has a quota"),
        ("setquota -n 3 /none", "/none does not exist."),
        (
            "listquota /r",
            "absolute path is /zookeeper/quota/r/zookeeper_limits\nquota for /r does not exist.",
        ),
        ("delquota /r/a", ""),
        ("ls -R /zookeeper", "/zookeeper\n/zookeeper/config\n/zookeeper/quota"),
    ] {
        assert_eq!(told(world, line), expected, "{line}");
    }
}

#[test]
fn watches_that_are_removed_say_so_and_recursive_lists_watch() {
    let (lines, _) = heard(
        "cluster zookeeper seed=1\n1s create /app x\n2s addWatch /app\n3s removewatches /app\n4s get -w /app\n\
         5s removewatches /app\n6s ls -R -w /app\n7s create /app/1 x\n8s end\n",
    );
    let expected = [
        CONNECTED.to_owned(),
        event("PersistentWatchRemoved", "/app"),
        event("DataWatchRemoved", "/app"),
        event("NodeChildrenChanged", "/app"),
    ];
    assert_eq!(lines, expected);
    let world = &mut zookeeper();
    told(world, "create /app x");
    assert_eq!(told(world, "removewatches /app"), "KeeperErrorCode = No such watcher for /app");
}

#[test]
fn an_event_stands_under_the_command_that_a_client_typed() {
    let mut world = zookeeper();
    told(&mut world, "as b create /c 0");
    told(&mut world, "as b get -w /c");
    typed(&mut world, "kill n1");
    typed(&mut world, "restart n1");
    run_for(&mut world, 2);
    let watch = &world.clients().watchers().next().expect("b's session").session().unwrap().session;
    assert_eq!(watch.typed(), "as b connect");
    let changed = ::zookeeper::server::WatchEvent {
        kind: ::zookeeper::server::EventKind::DataChanged,
        path: "/c".to_owned(),
    };
    let answer =
        sim::engine::WatchAnswer::Zookeeper(sim::engine::zookeeper::WatchAnswer::Event(changed));
    assert_eq!(watch.typed_for(&answer), "as b get -w /c");
}

#[test]
fn containers_stay_for_a_minute_and_long_requests_end_the_connection() {
    let world = &mut zookeeper();
    told(world, "create -c /box");
    told(world, "create /box/1 x");
    told(world, "delete /box/1");
    run_for(world, 40);
    assert!(told(world, "ls /").contains("box"), "the server has not looked yet");
    run_for(world, 25);
    assert_eq!(told(world, "ls /"), "[zookeeper]");
    let (_, warnings) = heard(
        "cluster zookeeper seed=1\n0s create /a\n1s load put key=/lake/{0..0} value=1MiB rate=1/s count=1\n4s end\n",
    );
    let expected = "Len error. A message with advertised length of";
    assert!(warnings[0].text.starts_with(expected), "{warnings:?}");
    assert!(warnings[0].text.contains("greater than jute.maxbuffer=1048575"), "{warnings:?}");
}

#[test]
fn a_client_that_dies_has_not_ended_its_session() {
    let world = &mut zookeeper();
    told(world, "as worker create -e /here x");
    typed(world, "as worker vanish");
    run_for(world, 2);
    let ended = world.clients().watchers().next().and_then(|one| one.ended.clone());
    assert_eq!(ended.as_deref(), Some("the client is gone; its session expires after the timeout"));
    let query = sim::view::Query { node: Some(sim::Node(1)), ..sim::view::Query::default() };
    let view = sim_tools::viewer::Viewer::new().view(world, &query);
    let Some(Inside::Zookeeper(inside)) = view.server.map(|server| server.inside) else {
        panic!("it is one")
    };
    let [session] = &inside.sessions.shown[..] else { panic!("{inside:?}") };
    let worker = SessionClient::Named("worker".to_owned());
    assert_eq!((&session.client, session.is_connected), (&Some(worker), false));
    assert!(session.left_ms <= session.timeout_ms, "{session:?}");
    run_for(world, 12);
    assert_eq!(told(world, "ls /"), "[zookeeper]");
}

/// A node that was there before a start is watched like any other.
#[test]
fn watches_of_nodes_from_before_a_restart_are_judged() {
    let mut text =
        "cluster zookeeper seed=1\n1s create /a 0\n2s kill n1\n2.1s restart n1\n".to_owned();
    for second in 4..8 {
        writeln!(
            text,
            "{second}s get -w /a\n{second}.2s as other set /a {second}\n{second}.4s get /a"
        )
        .unwrap();
        writeln!(text, "{second}.6s get -w /a\n{second}.7s get /a").unwrap();
    }
    let scenario = scenario(&(text + "9s end\n"));
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let state = world.checks().results().state(Invariant::Z5);
    assert!(matches!(state, State::Holds { looked: 1.. }), "{state:?}");
}

/// With one server there is nobody to agree with: the sync of the log is the commit.
#[test]
fn a_write_to_zookeeper_alone_is_committed_by_its_sync() {
    let mut alone = zookeeper();
    told(&mut alone, "create /a x");
    assert!(alone.trails().last().is_some_and(|trail| trail.is_committed_by_sync));
    let mut etcd = world("cluster etcd nodes=1 seed=1\n");
    run_for(&mut etcd, 2);
    told(&mut etcd, "put a x");
    assert!(etcd.trails().last().is_some_and(|trail| !trail.is_committed_by_sync), "raft commits");
}

// ---- etcd ----

#[test]
fn a_read_that_waits_while_the_leader_changes_is_asked_again() {
    let text = "cluster etcd nodes=3 seed=1\n2s put k v\n3s pause n2\n3s pause n3\n3.1s on n1 get k\n5.6s resume all\n\
                12s end\n";
    let scenario = scenario(text);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let read = world.clients().console_ended().next_back().expect("it was answered");
    let printed = read.answer.body.print(&read.operation.command, read.operation.node);
    assert_eq!(printed, Ok("k\nv".into()));
}

#[test]
fn etcd_refuses_what_it_refuses_in_its_own_words() {
    let world = &mut world("cluster etcd nodes=3 seed=1\n");
    run_for(world, 2);
    let puts: Vec<String> = (0..129).map(|key| format!("'put k{key} v'")).collect();
    let refused = told(world, &format!("txn then {}", puts.join(" ")));
    assert_eq!(refused, "Error: etcdserver: too many operations in txn request");
    told(world, "lease grant 30 --id 1");
    typed(world, "isolate n1");
    run_for(world, 6);
    for line in ["on n1 lease keep-alive 1 --once", "on n1 lease timetolive 1"] {
        assert_eq!(told(world, line), "Error: etcdserver: no leader", "{line}");
    }
}

#[test]
fn slow_disks_are_in_the_server_s_log_and_change_no_fingerprint() {
    let (_, warnings) = heard(
        "cluster etcd nodes=3 seed=1\n1s watch a\n2s disk slow all 1500ms\n3s load put rate=20/s count=40\n3s get a\n\
         14s end\n",
    );
    let has = |kind: &str| warnings.iter().any(|warning| warning.kind.contains(kind));
    assert!(has("apply request took too long"), "{warnings:?}");
    assert!(has("slow fdatasync"), "{warnings:?}");
    let (_, calm) =
        heard("cluster etcd nodes=3 seed=1\n1s watch a\n2s put a v\n4s get a\n5s end\n");
    assert_eq!(calm, [], "nothing is late");
}

#[test]
fn a_learner_is_seen_as_one_until_it_is_promoted() {
    let mut world = world("cluster etcd nodes=4 members=3 seed=5\n");
    run_for(&mut world, 8);
    told(&mut world, "member add n4 --learner");
    world.perform(command("restart n4"));
    run_for(&mut world, 5);
    let is_learner = |world: &World| {
        sim_tools::viewer::cluster_view(world)
            .nodes
            .iter()
            .map(|node| node.is_learner)
            .collect::<Vec<_>>()
    };
    assert_eq!(is_learner(&world), [false, false, false, true]);
    told(&mut world, "member promote n4");
    run_for(&mut world, 1);
    assert_eq!(is_learner(&world), [false; 4]);
    let log = sim_tools::viewer::cluster_view(&world).log;
    let told: Vec<&str> =
        log.iter().map(|line| &*line.text).filter(|text| text.contains("n4")).collect();
    assert!(told.contains(&"promotes n4 to a voter"), "{told:?}");
}

#[test]
fn a_value_over_the_request_limit_reaches_the_server_and_is_refused() {
    for (value, is_refused) in [("1572000B", false), ("1573000B", true), ("2MB", true)] {
        let printed =
            transcript(&format!("cluster etcd nodes=1\n1s load put value={value} count=1\n3s end"));
        assert_eq!(printed.contains("etcdserver: request is too large"), is_refused, "{printed}");
    }
}

/// These lengths were observed with etcd 3.5.30.
#[test]
fn defragmentation_leaves_a_file_without_the_16_mib_reserve() {
    let mut world = world("cluster etcd nodes=1 version=3.5.30\n");
    let length = |world: &World| {
        let disk = world.disk(sim::Node(1));
        disk.len(disk.open(&format!("{}/db", sim::engine::etcd::SNAP_DIR)).unwrap())
    };
    run_for(&mut world, 2);
    for _ in 0..6 {
        typed(&mut world, &format!("put a {:09000}", 1));
    }
    typed(&mut world, "compact 7 --physical");
    assert_eq!(length(&world), 16_801_792);
    typed(&mut world, "defrag");
    assert_eq!(length(&world), 65_536);
}
