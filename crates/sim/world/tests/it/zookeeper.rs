//! Tests a standalone ZooKeeper server: client sessions, crashes at any point, and its invariants.

use std::fmt::Write as _;

use sim::bugs::BugId;
use sim::check::{Invariant, State};
use sim::trace::TraceEvent;
use sim::{Head, World};
use sim_tools::seed_search;

use crate::support::{Store, command, run_for, scenario, seeds, typed, world};

/// Types a line, and gives what zkCli prints of the answer.
fn told(world: &mut World, line: &str) -> String {
    let answer = typed(world, line);
    answer.error.unwrap_or(answer.output).into_english()
}

fn server() -> World {
    let mut world = world("cluster zookeeper nodes=1 seed=4 tick=1s\n");
    run_for(&mut world, 1);
    world
}

#[test]
fn a_client_is_answered_as_by_zkcli() {
    let world = &mut server();
    for (line, expected) in [
        ("create /a one", "Created /a"),
        ("create /a two", "Node already exists: /a"),
        ("create -s /a/n- x", "Created /a/n-0000000000"),
        ("create -s /a/ x", "Created /a/0000000001"),
        ("create -e /e", "Created /e"),
        ("create /e/below x", "Ephemerals cannot have children: /e/below"),
        ("get /a", "one"),
        ("get /e", "null"),
        ("set -v 7 /a two", "version No is not valid : /a"),
        ("set -v 0 /a two", ""),
        ("set -p /new/node deep", "Created /new/node"),
        ("ls /a", "[0000000001, n-0000000000]"),
        ("ls -R /new", "/new\n/new/node"),
        ("delete /a", "Node not empty: /a"),
        ("deleteall /a", ""),
        ("stat /a", "Node does not exist: /a"),
        ("getEphemerals", "[/e]"),
        ("getAllChildrenNumber /new", "1"),
        ("create /locked x", "Created /locked"),
        ("setAcl /locked world:anyone:r", ""),
        ("getAcl /locked", "'world,'anyone\n: r"),
        ("create /locked/below x", "Insufficient permission : /locked/below"),
        ("sync /", "Sync is OK"),
        ("setquota -n 5 /new/node", ""),
        ("setquota -n 5 /new/node/below", "/new/node/below does not exist."),
        ("multi 'check /new/node 0' 'delete /new/node'", "Checked\nDeleted"),
        ("multi 'delete /e' 'check /new 3'", "Not done\nFailed: BadVersion"),
        ("whoami", "Auth scheme: User\nip: 10.0.0.1"),
    ] {
        assert_eq!(told(world, line), expected, "{line}");
    }
}

#[test]
fn a_session_ends_when_its_client_vanishes_and_survives_a_restart_of_the_server() {
    let world = &mut server();
    told(world, "create -e /here x");
    told(world, "as other create -e /there x");
    assert_eq!(told(world, "get -w /there"), "x");
    typed(world, "crash n1");
    typed(world, "as other vanish");
    run_for(world, 1);
    typed(world, "restart n1");
    run_for(world, 8);
    assert_eq!(told(world, "ls /"), "[here, there, zookeeper]", "each has its full timeout again");
    run_for(world, 5);
    assert_eq!(told(world, "ls /"), "[here, zookeeper]");
    let events: Vec<String> = world
        .clients()
        .watchers()
        .flat_map(|watcher| watcher.latest.iter().map(|event| event.print()))
        .collect();
    let gone = "WatchedEvent state:SyncConnected type:NodeDeleted path:/there";
    assert_eq!(events, [gone], "the watch was set again after the restart");
    typed(world, "close");
    assert_eq!(
        told(world, "as other ls /"),
        "[zookeeper]",
        "a client that says so ends it at once"
    );
}

#[test]
fn a_client_that_finds_no_server_is_worth_one_line() {
    let world = &mut server();
    told(world, "create /a x");
    typed(world, "crash n1");
    run_for(world, 3);
    let log = sim_tools::viewer::cluster_view(world).log;
    let lines = log.iter().filter(|line| line.text.contains("lost its connection"));
    assert_eq!(lines.count(), 1, "{log:?}");
}

#[test]
fn a_client_is_who_it_was_after_a_restart_of_the_server() {
    let world = &mut server();
    told(world, "addauth digest ann:secret");
    assert_eq!(told(world, "create /mine x auth::cdrwa"), "Created /mine");
    assert_eq!(told(world, "as other get /mine"), "Insufficient permission : /mine");
    typed(world, "kill n1");
    assert_eq!(told(world, "get /mine"), "Error: KeeperErrorCode = ConnectionLoss");
    typed(world, "restart n1");
    run_for(world, 1);
    assert_eq!(told(world, "get /mine"), "x");
}

/// One connection has the order of what the server says: who still waits for the event has the old data.
#[test]
fn a_client_hears_of_a_change_before_it_sees_it() {
    let mut told_first = 0;
    for seed in seeds(1..41) {
        let reads = (0..40).map(|ms| format!("1.0{ms:02}s get /a\n")).collect::<Vec<_>>().concat();
        let mut world = world(&format!(
            "cluster zookeeper nodes=1 seed={seed} latency=1ms..30ms\n0s create /a old\n500ms get -w /a\n\
             1s as other set /a new\n{reads}2s end\n"
        ));
        let (mut has_heard, mut has_seen) = (false, false);
        while world.now_ns() < 2 * sim::scenario::SECOND_NS {
            world.step();
            for record in world.trace().of_event(world.event()) {
                has_heard |= matches!(&record.what, TraceEvent::WatchReceived { answer, .. } if !answer.events().is_empty());
            }
            let last = world.clients().console_ended().next_back();
            let printed =
                last.map(|one| one.answer.body.print(&one.operation.command, one.operation.node));
            has_seen |= printed == Some(Ok("new".into()));
            assert!(has_heard || !has_seen, "seed {seed}");
        }
        told_first += u32::from(has_heard && has_seen);
    }
    assert!(told_first > 0, "nobody saw the change");
}

#[test]
fn a_client_takes_its_session_along_when_the_page_is_closed() {
    let world = &mut server();
    told(world, "create -e /here x");
    let mut store = Store::default();
    world.settle();
    store.follow(world);
    let head = Head::decode(&world.head().encode()).expect("a head reads back");
    let mut again = World::resume(head, store.disks()).expect("it fits");
    again.perform(command("reload"));
    run_for(&mut again, 30);
    assert_eq!(told(&mut again, "ls /"), "[here, zookeeper]");
    assert_eq!(again.clients().watchers().count(), 1, "it is the same session");
}

/// A power cut at any operation of the disk, with what survives of it chosen by the seed.
#[test]
fn a_power_cut_at_any_disk_operation_loses_nothing_answered() {
    let (mut cuts, mut replayed) = (0, 0);
    for seed in seeds(1..reference::by_tier(11, 41)) {
        let operation = 1 + seed * 7 % 400;
        let survives = ["", " torn", " reordered", " flushed"][usize::try_from(seed % 4).unwrap()];
        let text = format!(
            "cluster zookeeper nodes=1 seed={seed} snapCount=30 preAllocSize=8KB\n\
             0s load put key=k/{{0..19}} value=100B rate=300/s\n\
             500ms create -e /mine x\n\
             1s crash n1{survives} at disk-operation {operation}\n\
             4s restart n1\n5s create /after x\n6s kill n1\n6.1s restart n1\n8s end\n"
        );
        let scenario = scenario(&text);
        let mut world = World::of_scenario(&scenario);
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
        let found = world.checks().results();
        assert_eq!(found.violations(), [], "{text}");
        assert!(world.machine(sim::Node(1)).is_up(), "{text}");
        cuts += u32::from(world.faults_fired().contain("crash"));
        replayed += u32::from(matches!(found.state(Invariant::Z1), State::Holds { .. }));
    }
    assert!(cuts > 0 && replayed > 0, "{cuts} cuts, {replayed} databases compared");
}

#[test]
fn a_slow_disk_is_named_in_the_log_and_counted() {
    let world = &mut server();
    let count = |world: &mut World| {
        let printed = told(world, "mntr");
        let line = printed.lines().find(|line| line.starts_with("zk_fsync_threshold"));
        line.unwrap_or_default().to_owned()
    };
    assert_eq!(told(world, "create /a x"), "Created /a");
    assert_eq!(count(world), "zk_fsync_threshold_exceed_count\t0");
    typed(world, "disk slow n1 1500ms");
    assert_eq!(told(world, "set /a y"), "");
    assert_eq!(count(world), "zk_fsync_threshold_exceed_count\t1");
    let log = sim_tools::viewer::cluster_view(world).log;
    let line = log
        .iter()
        .find(|line| line.text.contains("fsync-ing the write ahead log"))
        .expect("it says so");
    assert!(line.text.contains("the disk is slow"), "{}", line.text);
    assert!(line.text.contains("File size is 65552 bytes (249 written"), "{}", line.text);
}

fn breaks(text: &str, bug: Option<&str>) -> Vec<Invariant> {
    let toggles: Vec<BugId> = bug.and_then(BugId::find).into_iter().collect();
    let scenario = seed_search::with_bugs(&scenario(text), &toggles);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let mut found: Vec<Invariant> =
        world.checks().results().violations().iter().map(|one| one.invariant).collect();
    found.dedup();
    found
}

#[test]
fn a_server_that_does_not_wait_for_its_disk_loses_what_it_answered() {
    let text = "cluster zookeeper nodes=1 seed=2 forceSync=false\n\
                1s create /a x\n1.5s crash n1\n2s restart n1\n4s end\n";
    assert_eq!(breaks(text, None), [Invariant::W1]);
    assert_eq!(breaks(&text.replace(" forceSync=false", ""), None), []);
}

#[test]
#[ignore = "long tier: slow"]
fn a_replay_that_forgets_access_lists_is_found() {
    let text = include_str!("../../../../../www/scenarios/zookeeper-fuzzy-snapshot.scn");
    assert_eq!(breaks(text, Some("fuzzy-snapshot-forgets-acls")), [Invariant::Z1]);
    assert_eq!(breaks(text, None), []);
}

/// Every transaction is a `multi`, so one of them is under way when the snapshot begins.
#[test]
fn a_snapshot_that_counts_as_one_with_a_whole_multi_is_found() {
    let mut text = "cluster zookeeper nodes=1 seed=2 sync=5ms snapCount=16\n\
                    0s load put key=item/{0..19} value=64KB rate=100/s for=300ms\n"
        .to_owned();
    for number in 1..=9 {
        writeln!(text, "1.{number}s multi 'create /a{number}' 'create /z{number}'").unwrap();
    }
    text += "2.5s crash n1\n2.6s restart n1\n4s end\n";
    let found = breaks(&text, Some("snapshot-with-half-a-multi"));
    assert_eq!(found, [Invariant::Z1, Invariant::Z4]);
    assert_eq!(breaks(&text, None), []);
}

/// Clients that come and go, with answers and events that take longer than a server's restart.
#[test]
fn clients_are_served_in_order_whatever_breaks() {
    let (mut looked, mut checked) = ([0; 3], 0);
    for seed in seeds(1..reference::by_tier(4, 13)) {
        let text = format!(
            "cluster zookeeper nodes=1 seed={seed} latency=5ms..90ms snapCount=40\n\
             0s load sessions clients=4 value=100B\n1s chaos for=9s\n12s end\n"
        );
        let scenario = scenario(&text);
        let mut world = World::of_scenario(&scenario);
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
        let found = world.checks().results();
        assert_eq!(found.violations(), [], "seed {seed}");
        let invariants = [Invariant::Z3, Invariant::Z4, Invariant::Z5];
        for (looked, invariant) in looked.iter_mut().zip(invariants) {
            *looked += u32::from(matches!(found.state(invariant), State::Holds { .. }));
        }
        checked += 1;
    }
    assert!(looked.iter().all(|looked| *looked * 2 > checked), "{looked:?} of {checked} runs");
}

/// The log grows by more than one step for each of these nodes.
#[test]
fn nodes_larger_than_the_preallocated_room_survive_whatever_breaks() {
    for seed in seeds(1..2) {
        let text = format!(
            "cluster zookeeper seed={seed} snapCount=20\n\
             0s load sessions clients=2 key=/big/{{0..4}} value=100KB think=50ms..200ms\n\
             1s chaos for=4s\n6s end\n"
        );
        assert_eq!(breaks(&text, None), [], "seed {seed}");
    }
}

#[test]
fn a_load_of_sessions_goes_on_in_a_stored_run() {
    let line = "load sessions clients=2 'key=/my app/{0..3}' value=8B think=1ms..5ms for=30s";
    let mut world = world(&format!("cluster zookeeper nodes=1 seed=3\n0s {line}\n"));
    run_for(&mut world, 2);
    let mut store = Store::default();
    world.settle();
    store.follow(&mut world);
    let head = Head::decode(&world.head().encode()).expect("a head reads back");
    let mut again = World::resume(head, store.disks()).expect("it fits");
    again.perform(command("reload"));
    let before = again.clients().workloads().next().expect("it runs").begun;
    run_for(&mut again, 5);
    let shown = again.clients().workloads().next().expect("it still runs");
    assert_eq!(shown.load.to_string(), line);
    assert!(shown.begun > before + 50, "{} and {before}", shown.begun);
    assert_eq!(again.checks().results().violations(), []);
}

#[test]
fn hostile_lines_are_refused_with_their_place() {
    let cluster = "cluster zookeeper nodes=1\n";
    for (line, column) in [
        ("1s create a x", 11),
        ("1s create /a x world", 16),
        ("1s create -e -c /a", 1),
        ("1s set /a x -v seven", 16),
        ("1s as a put /a x", 9),
        ("1s multi 'get /a'", 10),
        ("1s connect -t 2h", 15),
        ("1s put /a x", 4),
        ("1s bug vote-not-persisted", 8),
        ("1s load sessions key=k/{0..9}", 22),
        ("1s load sessions clients=65", 26),
        ("1s load mix", 9),
    ] {
        let error = sim::Scenario::parse(&format!("{cluster}{line}\n")).expect_err(line);
        assert_eq!((error.line, error.column), (2, column), "{line}: {error}");
    }
    let error = sim::Scenario::parse("cluster zookeeper nodes=26\n").expect_err("too many");
    assert!(error.to_string().contains("from 1 to 25"), "{error}");
}

#[test]
fn a_client_that_is_cut_off_keeps_its_session_until_the_timeout() {
    let world = &mut server();
    told(world, "as worker create -e /worker ready");
    for (seconds, found) in [(3, "ready"), (12, "Node does not exist: /worker")] {
        world.perform(command("isolate client worker"));
        assert_eq!(told(world, "as worker get /worker"), "Error: KeeperErrorCode = ConnectionLoss");
        run_for(world, seconds);
        world.perform(command("heal client worker"));
        run_for(world, 12);
        assert_eq!(told(world, "get /worker"), found, "after {seconds} s");
    }
    assert_eq!(world.checks().results().violations(), []);
}
