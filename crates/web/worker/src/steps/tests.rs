//! Tests a [`StepList`] beside a bare player.

use sim::console;
use sim::scenario::{SECOND_NS, Scenario};
use sim::view::{StageName, Task};
use sim_tools::steps::Group;
use sim_tools::tasks;

use super::*;

struct Bench {
    list: StepList,
    player: Player,
    journal: Journal,
}

impl Bench {
    fn new(lines: &str) -> Bench {
        let text = format!("cluster etcd nodes=3 seed=7 tick=20ms\n{lines}");
        let world = World::of_scenario(&Scenario::parse(&text).expect("well-formed"));
        let player = Player::new(world, Time(0), false);
        let mut bench = Bench { list: StepList::default(), player, journal: Journal::default() };
        bench.run_before(Time(SECOND_NS));
        bench
    }

    fn run_before(&mut self, time: Time) {
        while self.player.has_event_before(time) {
            self.player.timeline_mut().step();
        }
        self.player.set_clock(time.minus(1));
        self.list.update(&self.player, &self.journal);
    }

    fn visit(&mut self, at: usize) -> StageName {
        let (event, time) = self.list.visit(at).expect("the stage exists");
        while self.player.event() < event {
            self.player.timeline_mut().step();
        }
        self.player.set_clock(time);
        let (shown, stage) = self.list.shown_stage(&self.player).expect("a stage is shown");
        assert_eq!(shown, at, "also if its event has more stages");
        stage.view.name
    }
}

#[test]
fn next_leads_through_the_stages_of_a_step_and_then_into_the_next_step() {
    let mut bench = Bench::new("1s put a 1\n2s put b 2");
    let way = |bench: &Bench, to| bench.list.way(&bench.player, to);
    assert_eq!(way(&bench, Move::Previous), None);
    assert_eq!(way(&bench, Move::Next), Some(Way::Step(0, Entrance::First, Time(SECOND_NS))));
    bench.list.enter(&bench.player, 0, Entrance::First);
    let mut names = Vec::new();
    while let Some(Way::Stage(at)) = way(&bench, Move::Next) {
        names.push(bench.visit(at));
    }
    assert_eq!(names[0], StageName::Sent);
    assert!(names.contains(&StageName::Committed), "{names:?}");
    assert_eq!(way(&bench, Move::Next), Some(Way::Step(1, Entrance::First, Time(2 * SECOND_NS))));
    assert_eq!(way(&bench, Move::Previous), Some(Way::Stage(names.len() - 2)));
    assert_eq!(
        (way(&bench, Move::Step(0)), way(&bench, Move::Step(2))),
        (Some(Way::Stage(0)), None)
    );
}

#[test]
fn a_step_closes_once_the_next_one_has_begun() {
    let mut bench = Bench::new("1s put a 1\n2s put b 2");
    bench.list.enter(&bench.player, 0, Entrance::First);
    bench.run_before(Time(2 * SECOND_NS));
    assert!(!bench.list.close_passed(&bench.player));
    bench.run_before(Time(3 * SECOND_NS));
    assert!(bench.list.close_passed(&bench.player));
    bench.list.open_near(&bench.player);
    assert_eq!(bench.list.shown_place(&bench.player).map(|(step, _)| step), Some(1));
}

#[test]
fn a_task_is_one_step_before_its_lines_are_entered_and_keeps_only_those_when_it_ends() {
    let mut bench = Bench::new("");
    let lines = tasks::plan_at(bench.player.shown(), &Task::Replace(Node(3)), None).unwrap();
    let times: Vec<u64> = lines.iter().map(|line| line.at_ns).collect();
    assert!(times.len() > 1);
    let group = Group { begins_ns: times[0], times: times.clone(), watched: None, task: None };
    bench.journal.groups_mut(bench.player.branch()).insert(group);
    bench.list.begin_task(&bench.player, &bench.journal, lines);
    assert_eq!((bench.list.steps().count(), bench.list.is_waiting()), (1, true));

    bench.run_before(Time(times[0]));
    let first = bench.list.take_due_line(&bench.player).expect("the first line is due");
    console::enter(bench.player.timeline_mut().newest_mut(), &first).unwrap();
    assert_eq!(bench.list.take_due_line(&bench.player), None, "the second waits for its event");
    assert_eq!(bench.list.lines_ahead(&bench.player).len(), times.len() - 1);

    bench.list.end_task(&bench.player, &mut bench.journal);
    assert_eq!(bench.list.planned(), []);
    assert_eq!(bench.journal.groups(bench.player.branch()).as_slice()[0].times, times[..1]);
}

#[test]
fn the_forecast_finds_later_outcomes_without_moving_the_run() {
    let mut bench = Bench::new("5s put a 1");
    let event = bench.player.event();
    bench.list.ask_for_rows(7);
    while bench.list.is_looking_ahead(&bench.player) {
        bench.list.look_ahead(&bench.player, &mut || true);
    }
    let replies = bench.list.answer_requests(&bench.player, &bench.journal);
    let [(7, Ok(web_protocol::Answer::Steps(rows)))] = &replies[..] else { panic!("{replies:?}") };
    assert!(rows.iter().any(|row| row.step == Some(0) && row.outcome.is_some()), "{rows:?}");
    assert_eq!((bench.player.event(), bench.list.is_asked()), (event, false));
}
