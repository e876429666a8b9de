//! A long run is stored in large steps, thins out its checkpoints, and replays an edit from one of them.

use std::cell::Cell;

use sim::base::SECOND_NS;
use sim::view::{SteadyLoad, StepChange};
use sim_tools::steps::{Commentary, Edit, Groups, Steps, WhatIf};
use sim_tools::timeline::{Timeline, Wanted};

use super::*;
use crate::playback::Limits;

const LONG: &str = "cluster etcd nodes=3 seed=1\n2s put a 1\n3s load put rate=100/s for=20s\n10s get a\n\
    24s put b 1\n25s get b\n";

/// Returns a run of [`LONG`] that has played until a time.
fn played(until_ns: u64) -> Timeline {
    let mut timeline =
        Timeline::new(World::of_scenario(&Scenario::parse(LONG).expect("well-formed")));
    while Wanted::Time(until_ns).is_ahead_of(timeline.shown()) {
        timeline.step();
    }
    timeline
}

/// Returns the time from which an edit of such a run replays, and its result.
fn edited(timeline: &Timeline, change: StepChange) -> (Option<u64>, Timeline) {
    let scenario = Scenario::parse(LONG).expect("well-formed");
    let groups = Groups::default();
    let mut steps = Steps::default();
    steps.update(timeline, &groups, &[]);
    let edit = Edit::new(&steps, change).expect("the step exists");
    let what_if =
        WhatIf::new((timeline, &steps), (scenario, 0), &groups, &Commentary::default(), edit);
    let mut what_if = what_if.expect("the run has all its lines");
    while !what_if.advance().expect("the edit is possible") {}
    (what_if.skipped_ns(), what_if.finish().0)
}

#[test]
fn an_edit_starts_at_a_checkpoint_before_it_and_equals_a_replay_from_the_start() {
    let commands = |step, line: &str| StepChange::Commands(step, vec![line.to_owned()]);
    let [finished, not_begun] = [30 * SECOND_NS, 0].map(played);
    for (change, from_seconds) in [
        (commands(3, "put b 2"), 20..24),
        (commands(2, "del a"), 7..10),
        (StepChange::LeaveOut(3), 20..24),
        // An added step follows the stages of the step before it.
        (StepChange::Insert(3, "crash n1".to_owned()), 20..24),
        (StepChange::LeaveOut(4), 20..24),
    ] {
        let (skipped_ns, quick) = edited(&finished, change.clone());
        let (not_skipped, whole) = edited(&not_begun, change.clone());
        let skipped = skipped_ns.expect("it starts at a checkpoint") / SECOND_NS;
        assert!(
            from_seconds.contains(&skipped) && not_skipped.is_none(),
            "{change:?}: {skipped} s"
        );
        let result =
            |it: &Timeline| (it.newest().recorded().to_string(), it.newest().fingerprint());
        assert_eq!(result(&quick), result(&whole), "{change:?}");
    }
    let setting = StepChange::Setting("snapshot-count=500".to_owned());
    assert_eq!(edited(&finished, setting).0, None);
}

#[test]
fn the_past_of_such_an_edit_has_its_responses_and_none_of_the_originals_lines() {
    let mut tab = Tab::of_text(LONG);
    tab.go(Move::Step(4));
    tab.change(StepChange::Commands(3, vec!["put b 2".to_owned()]));
    tab.command(Command::Play { speed: Some(Speed { num: 100, den: 1 }) });
    tab.play(10);
    let lines: Vec<_> = tab.lines.iter().map(|line| line.line.as_str()).collect();
    assert_eq!([lines[0], lines[2], lines[3], lines[4]], ["put a 1", "get a", "put b 2", "get b"]);
    tab.assert_replays();

    tab.go(Move::Step(2));
    tab.output("put c 1");
    assert!(!tab.text().contains("put b 1"), "{}", tab.text());
}

#[test]
fn a_load_that_runs_ahead_is_shown_as_it_grows_and_stored_in_large_steps() {
    let mut tab = Tab::by_hand("etcd");
    let slices = |tab: &Tab| tab.shelf.read().slice;
    let before = slices(&tab);
    let began_ns = tab.real_ns;
    tab.start(Task::SteadyLoad(SteadyLoad { rate: 200, keys: 50, value_bytes: 100, seconds: 10 }));
    let mut shown = Vec::new();
    while tab.session.run().player().is_seeking() {
        tab.play_slowly(10);
        shown.push(tab.acknowledged_shown);
    }
    shown.dedup();
    let written = slices(&tab) - before;
    let seconds = (tab.real_ns - began_ns) / SECOND_NS;
    assert!(seconds > 12, "the load lasts for several periods");
    assert_eq!(written, 2 + seconds / 4, "the action, one slice every four seconds, and the end");
    assert!(shown.len() as u64 >= 2 * seconds, "{} frames in {seconds} s", shown.len());

    // The last frame waits for the store, so a reload has all that it shows.
    while tab.acknowledged_shown < 2_000 {
        tab.play(1);
    }
    let revived = revive(tab.shelf.read()).expect("the session goes on");
    assert_eq!(revived.run.world().operations().acknowledged, tab.acknowledged_shown);
}

thread_local! {
    static USED_MEMORY: Cell<u64> = const { Cell::new(0) };
}

#[test]
fn a_run_gives_up_checkpoints_beyond_their_budget_and_still_goes_back() {
    let mut tab = Tab::of_text(LONG);
    tab.session.run_mut().set_limits(Limits::of_worker(|| USED_MEMORY.get()));
    tab.go(Move::Step(4));
    let longest_replay = |tab: &mut Tab| {
        let timeline = tab.session.run_mut().timeline_mut();
        let replay = |event| {
            timeline.look_for(Wanted::Event(event));
            event - timeline.shown().event()
        };
        (1..30).rev().map(|thousands| thousands * 1_000).map(replay).max()
    };
    assert!(longest_replay(&mut tab) < Some(4_000));
    USED_MEMORY.set(1_000_000_000);
    tab.play(1);
    assert!(longest_replay(&mut tab) > Some(6_000));
    tab.go(Move::Step(2));
    assert_eq!(tab.recorded().last().map(|line| line.trim()), Some("get a"));
}
