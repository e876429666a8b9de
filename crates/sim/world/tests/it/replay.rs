//! Tests that a run is determined by its scenario and, after a reload, by its saved metadata and disks.

use crate::support::{Store, command, run_for, scenario, world};
use sim::check::{Invariant, State};
use sim::head::FORMAT;
use sim::machine::Machine;
use sim::scenario::SECOND_NS;
use sim::{Head, Scenario, World};

const BUSY: &str = "\
cluster etcd nodes=3 seed=7 segment=8KB
0s load put key=user/{0..9} value=40B rate=50/s
3s isolate leader
4s heal
5s crash n2 torn
5.5s loss 2%
6s restart n2
7s delay 20ms n3
9s put after everything
";

const WITH_LOGS: &str = "\
cluster etcd nodes=3 seed=7
log n1 1 1 2 2
log n3 1 1 3
1s load put rate=50/s
";

#[test]
fn a_clone_goes_on_as_its_original() {
    let mut one = world(BUSY);
    one.run_until(4 * SECOND_NS);
    let mut other = one.clone();
    one.run_until(9 * SECOND_NS);
    other.run_until(9 * SECOND_NS);
    assert_eq!((one.event(), one.fingerprint()), (other.event(), other.fingerprint()));
}

#[test]
fn what_was_recorded_replays_to_the_same_moment() {
    let mut played = World::new(scenario(BUSY).cluster);
    let lines = ["load put key=k/{0..5} value=10B rate=100/s", "put a 1", "crash leader", "get a"];
    for line in lines {
        played.perform(command(line));
        for _ in 0..777 {
            played.step();
        }
    }
    played.perform(command("reload"));
    run_for(&mut played, 3);
    // Two in one nanosecond, and one that has not run yet.
    played.perform(command("put b 2"));
    played.perform(command("on n2 put c 3"));
    played.step();
    let text = played.recorded().to_string();
    let mut replayed = World::of_scenario(&Scenario::parse(&text).expect("it reads back"));
    replayed.run_to_event(played.event());
    assert_eq!(replayed.fingerprint(), played.fingerprint(), "{text}");
    for _ in 0..5_000 {
        assert_eq!(replayed.step(), played.step());
    }
    assert_eq!(replayed.fingerprint(), played.fingerprint(), "and it goes on the same");
}

#[test]
fn a_run_is_shared_with_its_title_and_what_it_expects_at_the_end() {
    let mut played =
        world("# Title\ncluster etcd nodes=1 seed=1\n1s put a 1\n2s put b 2\nexpect leader\n");
    played.run_until(SECOND_NS + SECOND_NS / 2);
    played.perform(command("get a"));
    run_for(&mut played, 1);
    let text = played.recorded().to_string();
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!((lines[0], lines[2], lines[5]), ("# Title", "1s      put a 1", "expect leader"));
    assert!(lines[3].ends_with(" get a") && lines[4] == "2s      put b 2", "{text}");
}

/// Runs to an event, puts head and disks away, and reloads both the world and what was put away.
fn reload_both_ways(text: &str, event: u64) -> (World, World) {
    let mut lived = world(text);
    let mut store = Store::default();
    while lived.event() < event {
        lived.step();
        if lived.event().is_multiple_of(100) {
            store.follow(&mut lived);
        }
    }
    lived.settle();
    store.follow(&mut lived);
    let head = Head::decode(&lived.head().encode()).expect("a head reads back");
    let mut resumed = World::resume(head, store.disks()).expect("it fits");
    let performed = lived.perform(command("reload"));
    assert_eq!(resumed.perform(command("reload")), performed, "the same nanosecond");
    (lived, resumed)
}

#[test]
#[ignore = "long tier: slow"]
fn a_reload_is_the_same_whether_the_world_was_put_away_or_not() {
    let busy = [0, 1, 40, 300, 700, 1_500, 2_345, 4_000, 6_001].map(|event| (BUSY, event));
    let given = [0, 30, 500].map(|event| (WITH_LOGS, event));
    for (text, event) in busy.into_iter().chain(given) {
        let (mut lived, mut resumed) = reload_both_ways(text, event);
        let until_ns = lived.now_ns() + 8 * SECOND_NS;
        while lived.now_ns() < until_ns {
            assert_eq!(lived.step(), resumed.step());
            assert_eq!(
                lived.fingerprint(),
                resumed.fingerprint(),
                "put away at {event}, differs at {}: {:?}",
                lived.event(),
                lived.trace().of_event(lived.event())
            );
        }
        assert_eq!(lived.operations(), resumed.operations());
        assert!(lived.leader().is_some(), "the cluster serves again");
    }
}

/// Builds a scenario that runs each fault kind's example in turn, and repairs everything before the next fault.
fn every_fault() -> String {
    let verbs = sim::fault::KINDS.iter().filter_map(|kind| kind.verb.as_ref());
    let verbs = verbs.filter(|verb| !["reload", "chaos", "wipe"].contains(&verb.name));
    let examples = verbs.map(|verb| verb.example.to_owned());
    let points = sim::fault::POINTS.iter();
    let crashes = points.map(|point| format!("crash n3 during {} nth 2 torn", point.name));
    let last = ["restart all", "restart all", "chaos for=4s faults=all"].map(str::to_owned);
    let lines = examples.chain(crashes).chain(last).zip(14..);
    let lines: Vec<String> = lines.map(|(line, at)| format!("{}ms {line}\n", at * 140)).collect();
    let load = "0s load put key=user/{0..9} value=40B rate=50/s";
    format!("cluster etcd nodes=3 seed=11 segment=8KB\n{load}\n{}", lines.concat())
}

#[test]
fn every_fault_survives_a_reload_exactly() {
    let text = every_fault();
    for event in [500, 1_200, 2_000, 2_600, 3_200, 3_900, 4_700, 5_500, 6_300] {
        let (mut lived, mut resumed) = reload_both_ways(&text, event);
        let until_ns = lived.now_ns() + 8 * SECOND_NS;
        while lived.now_ns() < until_ns {
            assert_eq!(lived.step(), resumed.step());
            let (one, other) = (lived.fingerprint(), resumed.fingerprint());
            let records = lived.trace().of_event(lived.event());
            assert_eq!(one, other, "put away at {event}: {records:?}");
        }
        assert_eq!(lived.faults_drawn(), resumed.faults_drawn());
        assert_eq!(lived.faults_fired(), resumed.faults_fired());
        lived.settle();
        resumed.settle();
        assert_eq!(lived.head(), resumed.head(), "put away at {event}");
    }
}

/// A cluster with every kind of client; with small snapshots its logs lose their beginning.
fn with_clients(settings: &str) -> String {
    format!(
        "cluster etcd nodes=3 seed=5 segment=8KB {settings}\n\
         0s load mix clients=3 key=k/{{0..9}} value=20B think=20ms..90ms timeout=2s put=6 get=6 \
         stale=2 old=1 del=2 txn=3 lease=4 compact=1 watches=2 slow=1\n\
         1s put a 1\n\
         1.1s lease grant 4\n"
    )
}

#[test]
fn after_a_reload_no_promise_looks_broken_for_want_of_what_was_before() {
    for (settings, event) in [("", 0), ("", 3_000), ("snapshot-count=40 catch-up=8", 9_000)] {
        let (mut lived, mut resumed) = reload_both_ways(&with_clients(settings), event);
        for world in [&mut lived, &mut resumed] {
            run_for(world, 3);
            let lines = ["get a", "put a 2", "crash leader", "expect violation R1 within 2s"];
            for line in lines {
                world.perform(command(line));
            }
            run_for(world, 3);
            let lines = ["restart all", "get a", "expect no-violation", "expect linearizable"];
            for line in lines {
                world.perform(command(line));
            }
            // Another reload, before it is known that R1 is not broken.
            world.perform(command("expect violation R1 within 5s"));
            world.perform(command("reload"));
            run_for(world, 6);
            world.finish_checks();
            let found = world.checks().results();
            assert_eq!(found.violations(), [], "{settings}, put away at {event}");
            let judged: Vec<_> = world.judgements().iter().map(|one| one.ok).collect();
            assert_eq!(judged, [false, true, true, false].map(Some), "{:?}", world.judgements());
        }
        assert_eq!(lived.event(), resumed.event());
        assert_eq!(lived.fingerprint(), resumed.fingerprint(), "no verdict is part of the run");
        let state = |world: &World, invariant| world.checks().results().state(invariant);
        let holds =
            |world: &World, invariant| matches!(state(world, invariant), State::Holds { .. });
        for invariant in
            [Invariant::R5, Invariant::R7, Invariant::C4, Invariant::W2, Invariant::Linearizable]
        {
            assert!(holds(&resumed, invariant), "{invariant:?}: {:?}", state(&resumed, invariant));
        }
        for invariant in [Invariant::Replay, Invariant::M1, Invariant::WatchReliable, Invariant::L4]
        {
            assert!(holds(&lived, invariant), "{invariant:?}: {:?}", state(&lived, invariant));
            assert_eq!(
                holds(&resumed, invariant),
                settings.is_empty(),
                "{invariant:?} needs the log"
            );
        }
    }
}

/// The uninterrupted run remembers a violation. The reloaded run does not, and waits for one in vain.
#[test]
fn what_checks_know_of_before_a_reload_is_no_part_of_the_run() {
    let text = "cluster etcd nodes=3 seed=3\n0s bug vote-not-persisted\n2s put a 1\n";
    let (mut lived, mut resumed) = reload_both_ways(text, 2_000);
    for world in [&mut lived, &mut resumed] {
        world.perform(command("expect violation R8 within 9s"));
        world.run_to_event(world.event() + 2);
        world.perform(command("reload"));
        world.perform(command("expect no-violation"));
        run_for(world, 12);
    }
    let of_before = |world: &World| world.judgements()[1].ok;
    assert_eq!((of_before(&lived), of_before(&resumed)), (Some(false), Some(true)), "one knows it");
    assert_eq!((lived.event(), lived.fingerprint()), (resumed.event(), resumed.fingerprint()));
}

/// Here too: the resumed world has only heard how many events there were.
#[test]
fn what_watches_received_before_a_reload_is_no_part_of_the_run() {
    let text = "cluster etcd nodes=3 seed=3\n1s watch a\n2s put a 1\n2.5s wipe n3\n3s restart n3 existing\n";
    let (mut lived, mut resumed) = reload_both_ways(text, 400);
    assert!(lived.now_ns() > 3 * SECOND_NS, "too early: {}", lived.now_ns());
    for world in [&mut lived, &mut resumed] {
        world.perform(command("expect watch put a 1 within 3s"));
        run_for(world, 5);
    }
    let of = |world: &World| (world.judgements()[0].ok, world.judgements()[0].detail.to_string());
    assert_eq!(of(&lived).0, Some(true));
    let found = "watch a: 1 received; only the last 0 events are kept";
    assert_eq!(of(&resumed), (Some(false), found.to_owned()));
    assert_eq!((lived.event(), lived.fingerprint()), (resumed.event(), resumed.fingerprint()));
}

#[test]
fn a_resumed_world_can_be_shared_once_it_remembers() {
    let (lived, mut resumed) = reload_both_ways(BUSY, 1_500);
    assert!(!resumed.remembers_all());
    resumed.remember(lived.recorded_lines().iter().map(|line| (**line).clone()).collect());
    assert!(resumed.remembers_all());
    assert_eq!(resumed.recorded().to_string(), lived.recorded().to_string());
}

/// The head of an earlier release: only what it begins with can be read.
fn taken_over(world: &World) -> Head {
    let mut bytes = world.head().encode();
    bytes[0] -= 1;
    bytes.truncate(bytes.len() / 2);
    let head = Head::decode(&bytes).expect("the outline is enough");
    assert!(head.is_taken_over(), "of another format");
    head
}

#[test]
fn a_world_of_another_format_boots_from_its_disks() {
    let mut lived = world("cluster etcd nodes=4 members=3 seed=5 snapshot-count=20 catch-up=5\n");
    let mut store = Store::default();
    // Let the members run together for a while before another server joins.
    run_for(&mut lived, 8);
    for line in ["member add n4", "restart n4", "put greeting hello", "put greeting again"] {
        lived.perform(command(line));
        run_for(&mut lived, 2);
    }
    lived.perform(command("load put key=user/{0..9} value=40B rate=100/s"));
    lived.perform(command("isolate n1"));
    run_for(&mut lived, 2);
    lived.settle();
    store.follow(&mut lived);
    assert!(lived.machines().iter().all(Machine::is_up), "{:?}", lived.machines()[3].power());

    let ids = |world: &World| world.machines().iter().map(Machine::member_id).collect::<Vec<_>>();
    let mut resumed = World::resume(taken_over(&lived), store.disks()).expect("it fits");
    assert_eq!(ids(&resumed), ids(&lived), "the one that joined is who it was");
    resumed.perform(command("reload"));
    run_for(&mut resumed, 3);
    assert!(resumed.now_ns() > lived.now_ns(), "time goes on");
    let leader = resumed.leader().expect("the cut is gone too");
    let value = resumed.machine(leader).server().expect("up").value(b"greeting");
    assert_eq!(value.as_deref(), Some(&b"again"[..]));
    for machine in resumed.machines() {
        assert!(machine.is_up(), "{}: {:?}", machine.node(), machine.power());
    }
    assert_eq!(resumed.checks().results().violations().len(), 0);
    assert!(!resumed.remembers_all(), "what it did before cannot be replayed");
}

/// Something of everything that a head has.
const CROWDED: &str = "\
cluster etcd nodes=5 members=3 seed=3 pre-vote=mixed snapshot-count=50 catch-up=5
0s load put key=a/{0..9} value=9B rate=50/s
0s load mix clients=3 key=b/{0..9} rate=50/s watches=1
1s lease grant 60 --id=7b
1s lease keep-alive 7b
1s watch a/ --prefix
1s bug lease-read
2s loss 1% n1->n2
2s crash n2 during wal-append nth 9999
3s skew n1 11/10
3s disk rot n1 0
3s disk slow n2 5ms
4s expect value a b within 9s
8s member add n4
8.5s restart n4
9s cut n1->n3
9s load operator think=2s..3s
11s put later on
";

/// Users' browsers hold saved metadata from the last release. An intended change to its bytes must raise the format
/// version.
#[test]
fn a_head_has_the_same_bytes_as_long_as_it_has_the_same_format() {
    let mut world = world(CROWDED);
    world.run_until(10 * SECOND_NS);
    world.settle();
    let digest = xxhash_rust::xxh3::xxh3_64(&world.head().encode());
    assert_eq!((FORMAT, format!("{digest:016x}").as_str()), (8, "e291d0e48f2c9cbd"));
}

#[test]
fn a_truncated_head_is_refused_and_a_changed_one_is_refused_or_resumes() {
    let mut lived = world(BUSY);
    lived.run_until(SECOND_NS);
    let bytes = lived.head().encode();
    for length in 0..bytes.len() {
        assert!(Head::decode(&bytes[..length]).is_err(), "cut at {length}");
    }
    for place in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[place] ^= 0x55;
        if let Ok(head) = Head::decode(&changed) {
            let nodes = head.outline.spec.nodes;
            let disks = (0..nodes).map(|_| disk::Disk::new(1 << 20)).collect();
            assert!(World::resume(head, disks).is_ok() || nodes != 3, "place {place}");
        }
    }
    let disks = vec![disk::Disk::new(1 << 20)];
    assert!(World::resume(lived.head(), disks).is_err(), "one disk for three servers");
}
