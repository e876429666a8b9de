//! Tests a simulated ZooKeeper ensemble: its connection guarantees, its clients and its scenario commands.
//!
//! `SEEDS=1..200` tests connections with those seeds instead of the short default set; see docs/internals/testing.md.

use std::collections::{BTreeMap, BTreeSet};

use sim::client::Operations;
use sim::engine::{Flag, Segment};
use sim::rule::MessageKind;
use sim::scenario::{MILLISECOND_NS, SECOND_NS};
use sim::trace::TraceEvent;
use sim::{Head, Node, Scenario, World};

use crate::support::{Store, command, run_for, scenario, seeds, typed, world};

/// Three servers, of which n3 leads; `syncLimit` is 2.5 s.
fn ensemble(settings: &str) -> World {
    let mut world = world(&format!("cluster zookeeper nodes=3 tickTime=500 {settings}\n"));
    run_for(&mut world, 1);
    assert_eq!(world.leader(), Some(Node(3)), "of equal histories the highest id wins");
    world
}

/// Types a line, and gives what zkCli prints of the answer.
fn told(world: &mut World, line: &str) -> String {
    let answer = typed(world, line);
    answer.error.unwrap_or(answer.output).into_english()
}

fn run_for_ms(world: &mut World, ms: u64) {
    let until_ns = world.now_ns() + ms * MILLISECOND_NS;
    world.run_until(until_ns);
    world.wait_until(until_ns);
}

/// Runs a scenario, all of whose expectations must be met.
fn played(text: &str) -> World {
    let scenario = scenario(text);
    let printed = scenario.to_string();
    assert_eq!(Scenario::parse(&printed).unwrap().to_string(), printed, "it reads back");
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    for judgement in world.judgements() {
        assert_eq!(judgement.ok, Some(true), "{}: {}", judgement.expectation, judgement.detail);
    }
    world
}

/// The numbers of the segments of a kind that are on their way to a server.
fn under_way(world: &World, to: u32, kind: MessageKind) -> Vec<u64> {
    let flights = world.network().flights();
    let own = flights.filter(|(_, one)| one.to == Node(to) && one.message.kind() == kind);
    own.map(|(number, _)| number).collect()
}

const LOSS: &str = "Error: KeeperErrorCode = ConnectionLoss";

// ---- connections ----

/// The ends of all connections, as the trace shows them.
#[derive(Default)]
struct Ends {
    ends: BTreeMap<(u64, Node), End>,
    /// Each in-flight message's segment, and the number of data segments sent to the same end before it.
    flights: BTreeMap<u64, (Segment, u64)>,
}

#[derive(Default)]
struct End {
    expected: u64,
    arrived: u64,
    /// Its server has no socket for what still comes.
    is_closed: bool,
}

impl Ends {
    /// False if data reach an open end out of their order.
    fn take(&mut self, what: &TraceEvent) -> bool {
        if let TraceEvent::Sent { flight, from, to, message, .. } = what {
            let segment = message.segment().unwrap();
            self.ends.entry((segment.connection, *from)).or_default().is_closed |=
                segment.flag == Flag::End;
            let end = self.ends.entry((segment.connection, *to)).or_default();
            self.flights.insert(*flight, (segment, end.expected));
            end.expected += u64::from(segment.flag == Flag::Data);
        } else if let TraceEvent::Delivered { flight, to, .. } = what {
            let (segment, place) = self.flights.remove(flight).expect("it arrives once");
            let end = self.ends.get_mut(&(segment.connection, *to)).unwrap();
            end.is_closed |= segment.flag == Flag::End;
            if segment.flag == Flag::Data && !end.is_closed {
                end.arrived += 1;
                return end.arrived == place + 1;
            }
        } else if let TraceEvent::PowerCut { node, .. } = what {
            let own = self.ends.iter_mut().filter(|((_, at), _)| at == node);
            own.for_each(|(_, end)| end.is_closed = true);
        }
        true
    }
}

#[test]
fn under_any_fault_what_arrives_on_a_connection_is_the_beginning_of_what_was_sent() {
    let (mut delivered, mut lost) = (0, 0);
    for seed in seeds(1..4) {
        let scenario = scenario(&format!(
            "cluster zookeeper nodes=3 seed={seed} tickTime=200 preAllocSize=16KB\n\
             0s load sessions clients=2 think=50ms..150ms for=13s\n\
             1s chaos for=12s faults=loss,delay,clog,cut,partition,kill,crash,pause,skew\n\
             15s end\n"
        ));
        let mut world = World::of_scenario(&scenario);
        let mut ends = Ends::default();
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |world| {
            for record in world.trace().of_event(world.event()) {
                assert!(ends.take(&record.what), "seed {seed}, event {}", record.event);
            }
        });
        delivered += ends.ends.values().map(|end| end.arrived).sum::<u64>();
        lost += world.network().losses().count();
        let Operations { acknowledged, failed, unknown } = world.operations();
        assert!(acknowledged + failed + unknown < 2_000, "no client has multiplied: seed {seed}");
        assert!(world.network().connections() <= 12, "those that have ended are forgotten");
    }
    assert!(delivered > 1_000 && lost > 0, "{delivered} delivered, {lost} lost");
}

#[test]
fn a_short_partition_delays_everything_and_ends_no_role() {
    let world = &mut ensemble("");
    told(world, "on n2 create /a one");
    run_for_ms(world, 50);
    told(world, "isolate n1");
    told(world, "set /a two");
    run_for(world, 1);
    assert_eq!(told(world, "as reader on n1 srvr").lines().nth(3), Some("Mode: follower"));
    assert!(told(world, "expect same-tree").contains("n1 is at 0x100000002, n2 at 0x100000003"));
    told(world, "heal");
    run_for_ms(world, 20);
    assert!(typed(world, "expect same-tree").ok);
    assert_eq!(world.network().losses().count(), 0);
}

#[test]
fn a_long_partition_keeps_nothing_of_a_connection_that_was_closed() {
    let world = &mut ensemble("");
    told(world, "load put rate=100/s for=3s");
    told(world, "isolate n1");
    run_for(world, 60);
    assert_eq!(under_way(world, 1, MessageKind::Append), [0; 0]);
    assert!(world.network().flights().count() < 30, "{}", world.network().flights().count());
    told(world, "heal");
    run_for(world, 61);
    assert!(typed(world, "expect same-tree").ok);
}

#[test]
fn the_end_of_a_process_is_noticed_at_once_and_a_power_cut_after_sync_limit() {
    for (fault, least_ms, most_ms) in
        [("kill", 200, 500), ("stop", 200, 500), ("crash", 2_400, 3_100)]
    {
        let world = &mut ensemble("");
        told(world, &format!("{fault} n3"));
        let since_ns = world.now_ns();
        world.run_while(since_ns + 10 * SECOND_NS, |world| world.leader().is_none());
        let took_ms = (world.now_ns() - since_ns) / MILLISECOND_NS;
        assert!((least_ms..most_ms).contains(&took_ms), "{fault}: {took_ms} ms");
    }
}

#[test]
fn a_held_segment_keeps_back_later_ones_and_none_is_delivered_before_it() {
    let world = &mut ensemble("");
    told(world, "on n3 create /a one");
    run_for_ms(world, 20);
    told(world, "clog n3->n1 kinds=append");
    told(world, "set /a two");
    run_for_ms(world, 600);
    let [proposal, commit] = under_way(world, 1, MessageKind::Append)[..] else { panic!("two") };
    assert!(!under_way(world, 1, MessageKind::Heartbeat).is_empty(), "pings wait behind them");
    told(world, &format!("hold message={proposal}"));
    told(world, "unclog");
    run_for_ms(world, 100);
    assert_eq!(under_way(world, 1, MessageKind::Append), [proposal, commit]);
    told(world, &format!("deliver message={commit}"));
    run_for_ms(world, 20);
    assert!(typed(world, "expect same-tree").ok, "the proposal has come first");
}

#[test]
fn a_lost_segment_breaks_its_connection_for_both_ends() {
    let world = &mut ensemble("");
    told(world, "on n3 create /a one");
    told(world, "clog n3->n1 kinds=append");
    told(world, "set /a two");
    told(world, "lose n3->n1");
    run_for_ms(world, 4);
    assert!(typed(world, "expect campaigning n1").ok);
    assert!(told(world, "on n3 mntr").contains("zk_learners\t1"));
}

#[test]
fn a_paused_server_loses_no_segment() {
    let world = &mut ensemble("syncLimit=20");
    told(world, "on n3 create /a");
    told(world, "pause n1");
    told(world, "on n3 create /b");
    run_for(world, 3);
    told(world, "resume n1");
    run_for_ms(world, 20);
    assert!(typed(world, "expect same-tree").ok);
    assert_eq!(world.network().losses().count(), 0);
}

#[test]
fn timers_are_exact_by_the_server_s_own_clock() {
    for (rate, least_ms) in [("1", 200), ("1/4", 800)] {
        let mut world = world(&format!(
            "cluster zookeeper nodes=3 tickTime=10s latency=10us sync=10us\n0s skew all {rate}\n"
        ));
        world.run_while(SECOND_NS, |world| {
            world.status(Node(3)).is_none_or(|one| one.leader.is_none())
        });
        let took_ms = world.now_ns() / MILLISECOND_NS;
        assert!((least_ms..least_ms + 6).contains(&took_ms), "finalizeWait took {took_ms} ms");
    }
}

// ---- clients ----

#[test]
fn a_session_moves_to_the_server_that_a_line_names_and_stays_there() {
    let world = &mut ensemble("");
    assert_eq!(typed(world, "as worker on n2 create -e /mine").node, Some(Node(2)));
    assert_eq!(typed(world, "on n3 as worker getEphemerals").output, "[/mine]");
    assert_eq!(typed(world, "as worker sync /").node, Some(Node(3)));
    assert_eq!(world.clients().watchers().count(), 1);
}

#[test]
fn a_write_during_an_election_waits_for_it_and_without_a_quorum_is_not_done() {
    let world = &mut ensemble("");
    told(world, "create -e /mine");
    told(world, "kill n3");
    run_for_ms(world, 10);
    assert_eq!(told(world, "create /b"), "Created /b");
    assert_eq!(told(world, "getEphemerals"), "[/mine]");
    told(world, "kill n2");
    run_for_ms(world, 10);
    assert_eq!(told(world, "create /c"), LOSS, "its outcome is not in doubt");
    assert_eq!(
        told(world, "on n1 srvr"),
        "This ZooKeeper instance is not currently serving requests"
    );
}

#[test]
fn a_silent_server_is_given_up_in_time_for_the_session_to_live() {
    for idle_ms in [0, 700, 1_300] {
        let world = &mut ensemble("");
        told(world, "on n1 connect -t 4s");
        told(world, "create -e /mine");
        run_for_ms(world, idle_ms);
        told(world, "pause n1");
        run_for_ms(world, 2_600 - idle_ms);
        let node = |world: &World| world.clients().watchers().next().unwrap().node;
        assert_eq!(node(world), Node(1));
        run_for_ms(world, 100);
        assert_eq!(node(world), Node(2), "two thirds of 4 s after the last answer");
        run_for(world, 10);
        assert_eq!(told(world, "getEphemerals"), "[/mine]");
    }
}

#[test]
fn a_server_that_is_behind_its_client_is_not_read_from() {
    let world = &mut ensemble("syncLimit=20");
    told(world, "as reader on n1 ls /");
    told(world, "on n2 create /a one");
    run_for_ms(world, 20);
    told(world, "clog n3->n1");
    told(world, "set /a two");
    assert_eq!(told(world, "as reader get /a"), "one", "a client that has seen nothing newer");
    assert_eq!(told(world, "on n1 get /a"), LOSS);
    assert_eq!(told(world, "get /a"), "two", "the session goes on elsewhere");
    told(world, "unclog");
    assert_eq!(told(world, "as reader sync /"), "Sync is OK");
    assert_eq!(told(world, "as reader get /a"), "two");
}

#[test]
fn the_session_of_a_client_that_is_cut_off_ends_everywhere() {
    played(
        "cluster zookeeper nodes=3 tickTime=500\n\
         1s as worker connect -t 2s\n1s as worker create -e /mine x\n\
         2s isolate client worker from n1\n6s expect value /mine x\n\
         6s isolate client worker\n9s expect absent /mine\n9s expect same-tree\n9s end\n",
    );
}

#[test]
fn xids_go_on_at_the_next_server() {
    let world = &mut ensemble("");
    for line in ["on n1 create /a", "on n2 set -p /b/c x", "on n3 delete /a"] {
        assert!(typed(world, line).ok, "{line}");
    }
    let server = world.machine(Node(3)).server().unwrap().zookeeper().server();
    let xids: Vec<i32> =
        server.view().peer().unwrap().recent().map(|one| one.header.cxid).collect();
    assert_eq!(
        xids,
        [0, 1, 2, 3, 4, 5],
        "the session, a create, a failed set, two creates, a delete"
    );
}

#[test]
fn loads_spread_over_the_servers() {
    for load in ["put", "sessions"] {
        let world = &mut ensemble("");
        told(world, &format!("load {load}"));
        run_for_ms(world, 300);
        let nodes: BTreeSet<Node> = world.clients().watchers().map(|one| one.node).collect();
        assert_eq!(nodes.len(), 3, "{load}");
        assert!(world.operations().acknowledged > 10, "{load}");
    }
}

#[test]
fn a_resumed_ensemble_goes_on_as_one_that_kept_running() {
    let world = &mut ensemble("reconfigEnabled=true");
    told(world, "on n2 create -e /mine x");
    told(world, "load sessions");
    told(world, "isolate n1");
    run_for(world, 1);
    let mut store = Store::default();
    world.settle();
    store.follow(world);
    let head = Head::decode(&world.head().encode()).expect("a head reads back");
    let again = &mut World::resume(head, store.disks()).expect("it fits");
    for world in [&mut *world, &mut *again] {
        world.perform(command("reload"));
        run_for(world, 1);
        told(world, "heal");
        run_for(world, 3);
        assert_eq!(told(world, "getEphemerals"), "[/mine]");
    }
    assert_eq!(world.fingerprint(), again.fingerprint());
}

// ---- the language ----

#[test]
fn expectations_name_how_a_server_was_synchronised() {
    let world = &mut played(
        "cluster zookeeper nodes=4 observers=1 tickTime=500\n\
         0s expect leader n3 within 1s\n0s expect epoch 1 within 1s\n\
         1s on n3 create /a\n1.5s kill n1\n1.5s create /b\n2s restart n1\n2s expect synced n1 diff within 1s\n\
         3s wipe n4\n3s restart n4\n3s expect synced n4 snap within 2s\n\
         6s isolate n3\n6s create /lost\n10s expect epoch 2\n10s heal\n10s expect synced n3 trunc within 5s\n\
         15s end\nexpect same-tree\nexpect absent /lost\n",
    );
    for (line, found) in [
        ("expect epoch 1", "the epoch is 2"),
        ("expect synced n3 snap", "n3 was synchronized by TRUNC"),
        ("expect synced n2 diff", "n2 is leader"),
    ] {
        assert_eq!(told(world, line), format!("{line}: failed, {found}"));
    }
    assert!(world.status(Node(4)).unwrap().is_learner);
}

#[test]
fn the_winner_of_an_election_leads_only_when_a_quorum_has_its_history() {
    let world = &mut world("cluster zookeeper nodes=3\n210ms clog kinds=append-response\n");
    run_for(world, 2);
    assert_eq!(world.status(Node(3)).unwrap().leader, Some(Node(3)));
    assert_eq!(world.leader(), None);
    told(world, "unclog");
    run_for_ms(world, 10);
    assert_eq!(world.leader(), Some(Node(3)));
}

#[test]
fn a_spare_machine_follows_without_a_vote_until_it_is_added() {
    let world = &mut world(
        "cluster zookeeper nodes=4 members=3 tickTime=500 reconfigEnabled=true skipACL=yes\n1s restart n4\n",
    );
    run_for(world, 2);
    assert!(told(world, "on n3 mntr").contains("zk_synced_non_voting_followers\t1"));
    assert!(told(world, "reconfig -v 7 -add n4").starts_with("version No is not valid"));
    assert!(
        told(world, "reconfig -members n1,server.8=a:1:2;3,server.9=b:1:2;3")
            .starts_with("No quorum")
    );
    let added = told(world, "reconfig -v 100000000 -add n4,server.77=nowhere:1:2;3");
    assert!(
        added.contains("server.4=n4:2888:3888:participant;0.0.0.0:2181\nserver.77="),
        "{added}"
    );
    run_for(world, 1);
    assert_eq!(
        Some(told(world, "config").as_str()),
        added.strip_prefix("Committed new configuration:\n")
    );
    assert!(told(world, "on n4 conf").contains("peerType=0\nmembership: \nserver.1="));
    told(world, "kill n3");
    run_for(world, 2);
    assert!(typed(world, "expect epoch 2").ok, "n1, n2 and n4 are three of five");
}

#[test]
fn settings_are_read_as_zoo_cfg_has_them() {
    let line = "cluster zookeeper nodes=5 observers=2 tickTime=250 syncLimit=2 cnxTimeout=1500 skipACL=yes";
    assert_eq!(
        scenario(line).cluster.to_string(),
        "cluster zookeeper nodes=5 seed=1 observers=2 tick=250ms syncLimit=2 cnxTimeout=1.5s skipACL=true"
    );
    assert_eq!(scenario("cluster zookeeper").cluster.nodes, 1);
}

#[test]
fn what_an_ensemble_does_not_have_is_refused_with_its_place() {
    for (text, line, column, words) in [
        ("zookeeper nodes=3 observers=3", 1, 9, "no voter"),
        ("zookeeper nodes=3 tickTime=0", 1, 36, "milliseconds from 1"),
        ("zookeeper nodes=3 syncLimit=0", 1, 37, "ticks from 1"),
        ("zookeeper nodes=3\n1s duplicate 5%", 2, 14, "once and in order"),
        ("zookeeper nodes=3\n1s reorder 5%", 2, 12, "once and in order"),
        ("zookeeper nodes=3\n1s chaos for=5s faults=loss,reorder", 2, 29, "once and in order"),
        ("zookeeper nodes=3\n1s restart n1 force-new-cluster", 2, 15, "unexpected argument"),
        ("zookeeper nodes=3\n1s reconfig", 2, 12, "no change"),
        ("zookeeper nodes=3\n1s reconfig -add n1,n5", 2, 21, "from n1 to n4"),
        ("zookeeper nodes=3\n1s reconfig -remove n1,n4", 2, 24, "from n1 to n3"),
        ("zookeeper nodes=3\n1s reconfig -add n1 -members n2", 2, 13, "conflicting options"),
        ("zookeeper nodes=3\n1s on n1 as a on n2 ls /", 2, 10, "named twice"),
        ("zookeeper nodes=3\n1s expect synced n1 fast", 2, 21, "diff, trunc, snap"),
        ("zookeeper\n1s expect epoch 1", 2, 11, "needs a ZooKeeper ensemble"),
        ("etcd\n1s when same-tree note x", 2, 9, "needs a ZooKeeper ensemble"),
    ] {
        let error = Scenario::parse(&format!("cluster {text}\n")).expect_err(text);
        assert_eq!((error.line, error.column), (line, column), "{text}: {error}");
        assert!(error.to_string().contains(words), "{text}: {error}");
    }
}

#[test]
fn a_plan_draws_no_fault_that_connections_do_not_have() {
    let world = &mut ensemble("");
    told(world, "chaos for=30s faults=all");
    let (drawn, lines) = (world.faults_drawn(), world.recorded().to_string());
    assert!(drawn.contain("loss") && lines.contains("loss"));
    for name in ["duplicate", "reorder"] {
        assert!(!drawn.contain(name) && !lines.contains(name), "{name}");
    }
}
