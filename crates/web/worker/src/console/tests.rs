//! Tests a [`Console`] beside a bare timeline.

use sim::scenario::{SECOND_NS, Scenario};
use sim_tools::timeline::Wanted;
use web_protocol::Event;

use super::*;

fn timeline(lines: &str) -> Timeline {
    let text = format!("cluster etcd nodes=3 seed=7 tick=20ms\n{lines}");
    let mut timeline = Timeline::new(World::of_scenario(&Scenario::parse(&text).expect("valid")));
    run_a_second(&mut timeline);
    timeline
}

fn run_a_second(timeline: &mut Timeline) {
    let until = Wanted::Time(timeline.newest().now_ns() + SECOND_NS);
    while until.is_ahead_of(timeline.newest()) {
        timeline.step();
    }
}

fn ask(timeline: &mut Timeline, id: RequestId, drive: bool) -> Ask {
    let entered = console::enter(timeline.newest_mut(), &format!("put a {id}"));
    let Ok(Entered::Asked(performed)) = entered else { panic!("a write waits") };
    Ask { id, performed, drive, shell: None }
}

#[test]
fn a_line_leaves_once_with_its_response_and_only_a_script_needs_events_for_it() {
    let mut timeline = timeline("");
    let mut console = Console::default();
    console.expect(ask(&mut timeline, 1, false));
    assert!(!console.needs_events(timeline.newest()));
    console.expect(ask(&mut timeline, 2, true));
    assert!(console.needs_events(timeline.newest()));
    assert!(console.take_answered(timeline.newest()).is_none());
    run_a_second(&mut timeline);
    let answered = std::iter::from_fn(|| console.take_answered(timeline.newest()));
    let answered: Vec<_> = answered.map(|(ask, answer)| (ask.id, answer.ok)).collect();
    assert_eq!((answered, console.is_waiting()), (vec![(1, true), (2, true)], false));
}

#[test]
fn a_typed_line_outlasts_a_script_but_not_its_branch() {
    let mut timeline = timeline("");
    let mut console = Console::default();
    console.expect(ask(&mut timeline, 1, false));
    console.expect(ask(&mut timeline, 2, true));
    assert_eq!(console.take_driven(), [2]);
    assert_eq!(console.enter_branch(timeline.newest()), [1]);
    assert!(!console.is_waiting());
}

#[test]
fn the_transcript_has_each_line_of_the_scenario_and_of_a_task_once() {
    let mut timeline = timeline("700ms put a 1\n1500ms crash n3");
    let mut console = Console::of_scenario();
    let mut journal = Journal::default();
    console.follow_scenario(&timeline, &mut journal);
    console.enter_planned(&mut timeline, &mut journal, "put b 2");
    run_a_second(&mut timeline);
    console.follow_scenario(&timeline, &mut journal);
    console.follow_scenario(&timeline, &mut journal);
    let Some(Event::Console(lines)) = journal.news(BranchId(0), None) else { panic!("lines") };
    let lines: Vec<&str> = lines.iter().map(|line| &*line.line).collect();
    assert_eq!(lines, ["put a 1", "put b 2", "crash n3"]);
}

#[test]
fn a_terminal_belongs_to_its_branch_and_in_the_past_to_its_event() {
    let mut timeline = timeline("");
    let mut console = Console::default();
    let terminal = Terminal::in_workbench(timeline.shown()).ok();
    console.set_terminal(&timeline, terminal.clone());
    timeline.look_for(Wanted::Event(5));
    assert!(console.terminal(&timeline).is_none());
    console.set_terminal(&timeline, terminal);
    assert!(console.terminal(&timeline).is_some());
    timeline.step();
    assert!(console.terminal(&timeline).is_none());
    timeline.branch_without_future();
    assert!(console.terminal(&timeline).is_none());
    timeline.switch(BranchId(0));
    assert!(console.terminal(&timeline).is_some());
}
