//! Tests story notes and scenario console lines, played in turns of 12 ms.

use sim::scenario::Scenario;
use sim::view::{NarrationView, View};

use super::Run;
use web_protocol::{Event, Frame, Speed};

const TURN_NS: u64 = 12_000_000;
const STORY: &str = "\
cluster etcd nodes=3 seed=7
0s meanwhile 'They elect.'
0s when leader note 'There is a leader.'
30s put a 1
30s meanwhile 'A client writes.'
30s when acknowledged 1 ask 'Does it last?' yes no answer=yes
31s crash leader
31s meanwhile 'A long wait.'
70s note 'It is 70 s.'
71s when absent a note 'This never happens.'
72s end
";

fn run() -> Run {
    Run::of_scenario(&Scenario::parse(STORY).unwrap())
}

/// Runs turns until the run pauses, and returns the real time in milliseconds.
fn settle(run: &mut Run) -> u64 {
    let turns = (1..1_000).find(|_| {
        run.turn(TURN_NS, &mut || false);
        !run.is_moving()
    });
    turns.expect("time stands") * TURN_NS / 1_000_000
}

fn shown(run: &mut Run) -> (NarrationView, u64, Speed) {
    let frame = Frame::<View>::decode(&run.frame(false)).unwrap();
    (frame.view.cluster.narration.unwrap(), frame.view.cluster.now_ns, frame.playback.speed)
}

#[test]
fn an_animation_lasts_two_to_five_seconds_and_ends_where_a_jump_does() {
    let (mut played, mut jumped) = (run(), run());
    for number in 1..=3 {
        played.player.go_to_note(number, true);
        let took_ms = settle(&mut played);
        assert!((2_000..5_000).contains(&took_ms), "note {number} took {took_ms} ms");
        jumped.player.go_to_note(number, false);
        assert_eq!(settle(&mut jumped), 12);
        assert_eq!(shown(&mut played), shown(&mut jumped));
        assert_eq!(shown(&mut played).0.number as usize, number);
    }
}

#[test]
fn an_animation_begins_with_its_action_and_can_be_skipped() {
    let mut run = run();
    run.player.go_to_note(1, false);
    settle(&mut run);
    run.player.go_to_note(2, true);
    run.turn(TURN_NS, &mut || false);
    assert!(shown(&mut run).1 > 29_000_000_000);
    run.player.go_to_note(2, false);
    settle(&mut run);
    let (narration, _, speed) = shown(&mut run);
    assert_eq!((narration.number, speed), (2, Speed::DEFAULT));
}

#[test]
fn a_question_is_open_again_after_going_back() {
    let mut run = run();
    for (number, right) in [(3, None), (2, Some(0)), (1, None), (2, Some(0))] {
        run.player.go_to_note(number, false);
        settle(&mut run);
        let narration = shown(&mut run).0;
        assert_eq!((narration.number as usize, narration.right), (number, right));
    }
}

#[test]
fn a_note_that_never_comes_is_given_up() {
    let mut run = run();
    run.player.go_to_note(usize::MAX, false);
    settle(&mut run);
    assert_eq!(shown(&mut run).0.number, 3);
}

#[test]
fn the_console_has_the_commands_of_the_scenario_once_and_not_those_of_the_user() {
    let mut run = run();
    run.player.go_to_note(3, false);
    settle(&mut run);
    run.player.go_to_note(1, false);
    settle(&mut run);
    run.return_to_newest();
    run.console(1, None, "get a", true);
    assert!(run.perform("restart all").is_ok());
    settle(&mut run);
    let Some(Event::Console(lines)) = run.journal.news(sim_tools::timeline::BranchId(0), None)
    else {
        panic!("there are lines")
    };
    let said =
        |line: web_protocol::ConsoleLine| (line.line, line.answer.unwrap().output.into_english());
    let lines: Vec<_> = lines.into_iter().map(said).collect();
    assert_eq!(lines, [("put a 1".into(), "OK".into()), ("crash leader".into(), String::new())]);
}

#[test]
fn a_then_question_is_reached_from_the_note_before_it() {
    let text = "cluster etcd nodes=3\n0s when leader note a\nthen note b\nthen ask c x y\n9s end\n";
    let mut run = Run::of_scenario(&Scenario::parse(text).unwrap());
    for number in 1..=3 {
        run.player.go_to_note(number, true);
        settle(&mut run);
    }
    assert_eq!(shown(&mut run).0.answers, ["x", "y"]);
}
