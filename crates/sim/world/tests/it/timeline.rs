//! Tests that seeking to any point in time restores the exact state, and that a branch leaves the original run
//! unchanged.

use sim::machine::Machine;
use sim::{Scenario, World, console};
use sim_tools::timeline::{BranchId, MarkKind, Past, Timeline, Wanted};

use crate::support::command;

const CLUSTER: &str = "cluster etcd nodes=3 seed=7 segment=16KB snapshot-count=100 catch-up=20\n";
const LOAD: &str = "1s load put key=user/{0..50} value=64B rate=100/s\n";

fn scenario(lines: &str) -> Scenario {
    Scenario::parse(&format!("{CLUSTER}{LOAD}{lines}")).unwrap()
}

fn to(timeline: &mut Timeline, event: u64) {
    timeline.look_for(Wanted::Event(event)).unwrap();
    while timeline.shown().event() < event {
        timeline.step().unwrap();
    }
}

fn typed(timeline: &mut Timeline, line: &str) {
    timeline.act(|world| console::enter(world, line)).unwrap();
}

#[test]
fn every_moment_is_found_again_with_what_was_typed_between() {
    let mut timeline = Timeline::new(World::of_scenario(&scenario("")));
    let mut seen = Vec::new();
    for (event, line) in [(2_000, "put a 1"), (9_000, "crash leader"), (14_000, "restart all")] {
        to(&mut timeline, event);
        typed(&mut timeline, line);
        seen.push((event, timeline.shown().fingerprint()));
        to(&mut timeline, event + 1_500);
        seen.push((event + 1_500, timeline.shown().fingerprint()));
    }
    to(&mut timeline, 30_000);
    let newest = timeline.newest().fingerprint();
    for (event, fingerprint) in seen.into_iter().rev() {
        to(&mut timeline, event);
        assert!(timeline.is_earlier());
        assert_eq!(timeline.shown().fingerprint(), fingerprint, "event {event}");
    }
    to(&mut timeline, 30_000);
    assert!(!timeline.is_earlier());
    assert_eq!(timeline.newest().fingerprint(), newest);
    assert_eq!(timeline.branches().len(), 1, "who only looks begins no branch");
}

#[test]
fn who_acts_at_an_earlier_moment_begins_a_branch() {
    let mut timeline = Timeline::new(World::of_scenario(&scenario("5s crash leader\n")));
    to(&mut timeline, 12_000);
    let before = timeline.newest().fingerprint();
    to(&mut timeline, 3_000);
    typed(&mut timeline, "put instead 1");
    to(&mut timeline, 12_000);
    let [old, new] = timeline.branches() else { panic!("two branches") };
    assert_eq!(old.newest().fingerprint(), before);
    assert_eq!(new.began, Some(3_000));
    assert_eq!(new.newest().event(), 12_000);
    assert_ne!(new.newest().fingerprint(), before);

    // It is the run that its own recorded lines give.
    let mut again = World::of_scenario(&new.newest().recorded());
    while again.event() < 12_000 {
        again.step().unwrap();
    }
    assert_eq!(again.fingerprint(), new.newest().fingerprint());

    assert!(timeline.switch(BranchId(0)));
    assert_eq!(timeline.shown().fingerprint(), before);
    to(&mut timeline, 3_500);
    assert!(timeline.is_earlier());
}

#[test]
fn a_line_that_is_refused_or_does_nothing_begins_no_branch() {
    let mut timeline = Timeline::new(World::of_scenario(&scenario("")));
    to(&mut timeline, 3_000);
    to(&mut timeline, 1_000);
    assert!(timeline.act(|world| console::enter(world, "put")).is_err());
    typed(&mut timeline, "help");
    assert!(timeline.is_earlier());
    assert_eq!(timeline.branches().len(), 1);
}

#[test]
fn a_resumed_run_reaches_back_to_its_beginning() {
    let mut lived = World::of_scenario(&scenario("2s crash n1\n3s restart n1\n"));
    lived.run_until(6_000_000_000);
    lived.settle();
    let mut first = World::of_scenario(&lived.recorded());
    while first.event() < 5_000 {
        first.step().unwrap();
    }
    let (head, lines) =
        (lived.head(), lived.recorded_lines().iter().map(|line| (**line).clone()).collect());
    let disks = lived.machines().iter().map(|machine| machine.disk.clone()).collect();
    let mut world = World::resume(head, disks).unwrap();
    world.remember(lines);
    world.perform(command("reload"));
    world.run_until(6_500_000_000);

    let mut timeline = Timeline::new(world);
    assert_eq!(timeline.branch().first().event(), 0);
    assert_eq!(timeline.branch().marks(), []);
    to(&mut timeline, 5_000);
    assert_eq!(timeline.shown().fingerprint(), first.fingerprint());
    assert!(timeline.past() == Past::Unchecked && timeline.branch().needs_disks());
    while timeline.recall() {}
    assert_eq!(timeline.past(), Past::Same);
    assert!(!timeline.branch().needs_disks());
    let kinds: Vec<MarkKind> = timeline.branch().marks().iter().map(|mark| mark.kind).collect();
    assert!(kinds.contains(&MarkKind::Crash) && kinds.contains(&MarkKind::Start), "{kinds:?}");
    timeline.look_at_newest();
    typed(&mut timeline, "put after 1");
    let last = timeline.newest().event() + 500;
    to(&mut timeline, last);
    let newest = timeline.newest().fingerprint();
    to(&mut timeline, last - 1);
    timeline.step().unwrap();
    assert_eq!(timeline.shown().fingerprint(), newest);
}

/// Resumes a run with a load of 100 writes a second. Its recorded lines claim another rate.
fn resumed_with_rate(rate: u32) -> Timeline {
    let mut lived = World::of_scenario(&scenario("2s put a 1\n"));
    lived.run_until(3_000_000_000);
    lived.settle();
    let claimed = lived.recorded().to_string().replace("rate=100/s", &format!("rate={rate}/s"));
    let mut world = World::resume(lived.head(), lived.disks().cloned().collect()).unwrap();
    world.remember(Scenario::parse(&claimed).unwrap().lines);
    world.perform(command("reload"));
    world.step().unwrap();
    Timeline::new(world)
}

#[test]
fn past_that_replays_differently_is_reported_and_leads_to_the_resumed_run() {
    // The replay has fewer events than the stored run, or more.
    for (rate, is_recalled) in [(20, true), (20, false), (300, true), (300, false)] {
        let mut timeline = resumed_with_rate(rate);
        let resumed = timeline.newest().clone();
        typed(&mut timeline, "put after 1");
        let last = resumed.event() + 500;
        to(&mut timeline, last);
        let fingerprint = timeline.newest().fingerprint();
        to(&mut timeline, last + 1);
        while is_recalled && timeline.recall() {}
        assert_eq!(timeline.past() == Past::Differs, is_recalled, "{rate}");
        while is_recalled && timeline.free_memory() {}

        to(&mut timeline, 100);
        while timeline.shown().event() < last {
            timeline.step().unwrap();
        }
        assert_eq!(timeline.shown().fingerprint(), fingerprint, "{rate}: played from the past");
        assert!(timeline.past() == Past::Differs && timeline.branch().needs_disks(), "{rate}");
        to(&mut timeline, resumed.event());
        assert_eq!(timeline.shown().fingerprint(), resumed.fingerprint(), "{rate}");
        let before = timeline.world_at(resumed.now_ns() - 1);
        assert!(before.now_ns() < resumed.now_ns(), "{rate}");
        assert_eq!(before.recorded_count(), resumed.recorded_count() - 1, "{rate}");

        // Lines reproduce a branch from the replayed past, but not one from the resumed run.
        for (event, needs_disks) in [(resumed.event() + 10, true), (100, false)] {
            to(&mut timeline, event);
            typed(&mut timeline, "put b 1");
            assert_eq!(timeline.branch().needs_disks(), needs_disks, "{rate}: event {event}");
        }
    }
}

#[test]
fn marks_name_what_people_go_back_to() {
    let lines =
        "2s put a 1\n4s isolate leader\n6s heal\n7s crash n2\n8s restart n2\n9s compact 50\n";
    let mut timeline = Timeline::new(World::of_scenario(&scenario(lines)));
    while timeline.newest().now_ns() < 11_000_000_000 {
        timeline.step().unwrap();
    }
    let marks = timeline.branch().marks();
    assert!(marks.is_sorted_by_key(|mark| mark.event));
    let of = |kind: MarkKind| marks.iter().find(|mark| mark.kind == kind).unwrap();
    assert_eq!(of(MarkKind::Cut).text, "isolate leader");
    assert_eq!(of(MarkKind::Crash).text, "crash n2");
    assert!(of(MarkKind::Leader).text.starts_with("is elected leader"));
    assert_eq!(of(MarkKind::Start).text, "restarts (boot 2)");
    assert!(marks.iter().any(|mark| mark.text == "put a 1"));
    of(MarkKind::Snapshot);
    of(MarkKind::Compaction);
}

#[test]
fn one_field_finds_a_moment_by_whatever_is_known_of_it() {
    let lines = "2s put a 1\n4s isolate leader\n6s heal\n7s crash n2\n8s restart n2\n";
    let mut timeline = Timeline::new(World::of_scenario(&scenario(lines)));
    while timeline.newest().now_ns() < 9_000_000_000 {
        timeline.step().unwrap();
    }
    let mut find = |text: &str| {
        let wanted = timeline.look_for(Wanted::read(text))?;
        while wanted.is_ahead_of(timeline.shown()) {
            timeline.step().unwrap();
        }
        let world = timeline.shown();
        let statuses = || world.machines().iter().map(Machine::last_status);
        Some((
            world.event(),
            world.now_ns(),
            statuses().map(|one| one.revision).max().unwrap(),
            statuses().map(|one| one.last_index).max().unwrap(),
        ))
    };
    assert_eq!(find("revision 100").unwrap().2, 100);
    assert_eq!(find("Index 0x40").unwrap().3, 64);
    assert_eq!(find("event 1234").unwrap().0, 1234);
    assert!(find("4.2 s").unwrap().1 <= 4_200_000_000);
    let crash = find("crash n2").unwrap();
    assert_eq!(crash.1, 7_000_000_000);
    assert_eq!(find("revision 999999"), None);
    assert_eq!(find("no such words"), None);
    assert!(find("n2 restarts").unwrap().0 > crash.0);
}

#[test]
fn a_revision_is_found_before_a_crash_from_a_moment_at_which_the_server_starts() {
    let text = "cluster etcd nodes=1\n2s put a 1\n3s put a 2\n4s crash n1\n5s restart n1\n";
    let mut timeline = Timeline::new(World::of_scenario(&Scenario::parse(text).unwrap()));
    while timeline.newest().now_ns() < 9_000_000_000 {
        timeline.step().unwrap();
    }
    for text in ["n1 restarts", "revision 2"] {
        let wanted = timeline.look_for(Wanted::read(text)).unwrap();
        while wanted.is_ahead_of(timeline.shown()) {
            timeline.step().unwrap();
        }
    }
    assert_eq!(timeline.shown().now_ns() / 1_000_000_000, 2);
}

#[test]
fn a_scenario_tells_its_story_until_somebody_changes_the_run() {
    let text =
        format!("# Title\n# About it.\n{CLUSTER}# First.\n1s put a 1\n# Then.\n2s put b 2\n");
    let mut timeline = Timeline::new(World::of_scenario(&Scenario::parse(&text).unwrap()));
    let told = |timeline: &Timeline| timeline.shown().narration().map(|told| told.text);
    assert_eq!(told(&timeline).as_deref(), Some("About it."));
    while timeline.shown().now_ns() < 1_500_000_000 {
        timeline.step().unwrap();
    }
    assert_eq!(told(&timeline).as_deref(), Some("First."));
    assert!(timeline.newest().recorded().to_string().contains("# Then."), "a link has it too");
    typed(&mut timeline, "crash leader");
    assert_eq!(told(&timeline), None);
    assert!(!timeline.newest().recorded().to_string().contains("# Then."));
}
