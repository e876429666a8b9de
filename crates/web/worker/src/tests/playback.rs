//! Tests playing, stepping, seeking, questions and branches.

use super::*;

#[test]
fn a_paused_session_comes_to_rest() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.command(Command::Pause);
    tab.play(4);
    assert!(!tab.session.is_busy(), "nothing is left to do");
    assert_eq!(tab.shelf.read().head.event, tab.session.run().world().event());
}

#[test]
fn choice_of_a_speed_neither_pauses_nor_resumes() {
    let speed = Speed { num: 10, den: 1 };
    for (before, plays) in [(Command::Play { speed: None }, true), (Command::Pause, false)] {
        let mut tab = Tab::fresh(SCENARIO);
        tab.play(60);
        tab.command(Command::AutoSpeed);
        tab.command(before);
        tab.play(4);
        let event = tab.session.run().world().event();
        tab.command(Command::FixedSpeed(speed));
        tab.play(10);
        let playback = tab.session.run().playback(false);
        assert_eq!((playback.playing, playback.speed, playback.is_auto), (plays, speed, false));
        assert_eq!(tab.session.run().world().event() > event, plays);
    }
}

#[test]
fn rest_stops_the_clock_after_saving_and_a_command_still_gets_its_answer() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(200);
    tab.command(Command::Rest(true));
    tab.play(30);
    let event = tab.session.run().world().event();
    assert!(!tab.session.is_busy(), "no turn is needed");
    assert_eq!(tab.shelf.read().head.event, event);
    assert_eq!(tab.output("put greeting hello"), "OK");
    let event = tab.session.run().world().event();
    tab.command(Command::Rest(false));
    tab.play(30);
    assert!(tab.session.run().world().event() > event, "it plays again");
}

#[test]
fn idle_cluster_saves_its_clock_rarely_and_a_write_at_once() {
    let mut tab = Tab::fresh(SCENARIO);
    let slices = |tab: &Tab| {
        let StorageStatus::Persistent { slices, .. } = tab.session.status() else { panic!() };
        slices
    };
    tab.play(250);
    let before = slices(&tab);
    // Twelve seconds.
    tab.play(1_000);
    assert_eq!(slices(&tab) - before, 2);
    assert_eq!(tab.output("put greeting hello"), "OK");
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(120);
    assert_eq!(tab.output("get greeting"), "greeting\nhello");
}

#[test]
fn a_paused_world_runs_as_far_as_an_answer_needs() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.command(Command::Pause);
    assert_eq!(tab.output("put greeting hello"), "OK");
    let event = tab.session.run().world().event();
    tab.play(100);
    assert_eq!(tab.session.run().world().event(), event, "and stands still again");
}

#[test]
fn a_crash_while_time_stands_takes_place_at_once() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.command(Command::Pause);
    tab.turn();
    let now_ns = tab.shown_ns;
    let id = tab.ask(Request::Perform { line: "crash n1".to_string(), seen: None });
    tab.turn();
    let cluster = sim_tools::viewer::Viewer::new()
        .view(tab.session.run().world(), &sim::view::Query::default())
        .cluster;
    assert_eq!(cluster.nodes[0].condition, Condition::Down);
    assert_eq!(cluster.now_ns, now_ns + 1, "a nanosecond later");
    assert_eq!(tab.answer(id), Ok(Answer::Done));
}

#[test]
fn what_is_done_takes_place_at_the_moment_on_the_clock() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.output("crash n1");
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1000 }) });
    tab.play(100);
    let before_ns = tab.shown_ns;
    tab.ask(Request::Perform { line: "restart n1".to_string(), seen: None });
    tab.play(1);
    let restarted = tab.session.run().world().recorded_lines().last().expect("it is recorded");
    let Statement::At(at_ns, _) = &restarted.statement else { panic!("{restarted:?}") };
    // Up to three turns may pass between two frames.
    let shown = before_ns..before_ns + 4 * TURN_NS / 1_000;
    assert!(shown.contains(at_ns), "{at_ns}, while the clock showed {shown:?}");
    let machine = &tab.session.run().world().machines()[0];
    assert!(machine.last_status().is_booting, "its boot can be watched");
    tab.play(3);
    let shown = tab.shown_ns..tab.shown_ns + 4 * TURN_NS / 1_000;
    tab.console("put greeting hello");
    tab.play(1);
    let typed = tab.session.run().world().recorded_lines().last().expect("it is recorded");
    let Statement::At(at_ns, _) = &typed.statement else { panic!("{typed:?}") };
    assert!(shown.contains(at_ns), "{at_ns}, while the clock showed {shown:?}");
}

#[test]
fn a_line_typed_while_time_stands_can_be_followed_event_by_event() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.command(Command::Pause);
    let line = "put greeting hello".to_string();
    let typed = tab.ask(Request::Console { at: None, line, drive: false });
    let event = tab.session.run().world().event();
    tab.play(100);
    assert_eq!(tab.session.run().world().event(), event, "nothing happens by itself");
    let mut steps = 0;
    while !tab.replies.contains_key(&typed) {
        let id = tab.ask(Request::RunEvents(1));
        assert_eq!(tab.answer(id), Ok(Answer::Done));
        steps += 1;
        assert!(steps < 1_000, "it is never answered");
    }
    assert!(steps > 10, "the way of a write has more than {steps} steps");
}

#[test]
fn steps_and_seeks_end_where_they_should() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(20);
    tab.command(Command::Pause);
    let event = tab.session.run().world().event();
    let id = tab.ask(Request::RunEvents(3));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert!(tab.session.run().world().event() >= event + 3, "at least so far");
    let id = tab.ask(Request::Seek(event + 500));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    let id = tab.ask(Request::Seek(1));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert_eq!(tab.session.run().shown().event(), 1, "and back");
}

/// The narration in the last frame.
fn told(tab: &mut Tab) -> NarrationView {
    let frame = tab.session.run_mut().frame(false);
    let frame: Frame<View> = Frame::decode(&frame).expect("a picture");
    frame.view.cluster.narration.expect("there is a story")
}

const QUESTION: &str = "\
# Story
cluster etcd nodes=3 seed=7 tick=20ms
1s ask 'Does it last?' yes no answer=no
2s crash all
# It does not.
3s restart all
# The end.
4s end
";

#[test]
fn a_question_waits_only_for_a_reader_who_has_gone_to_it() {
    let mut tab = Tab::fresh(QUESTION);
    tab.command(Command::GoToNote { number: 1, is_animated: false });
    tab.play(200);
    assert_eq!(
        (tab.shown_ns, told(&mut tab).answers),
        (1_000_000_000, vec!["yes".into(), "no".into()])
    );
    let id = tab.ask(Request::RunEvents(500));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    tab.play(1);
    assert!(tab.shown_ns > 1_000_000_000 && told(&mut tab).answers.is_empty(), "a script goes on");
}

#[test]
fn who_acts_in_the_past_keeps_both_runs_over_a_reload() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.output("put first 1");
    tab.command(Command::Pause);
    let fork = tab.session.run().shown().event();
    tab.output("put second 2");
    tab.play(20);
    let before = tab.session.run().world().fingerprint();

    tab.ask(Request::Seek(fork));
    tab.play(5);
    assert!(tab.session.run().shown().event() == fork, "an earlier moment");
    assert_eq!(tab.session.run().world().fingerprint(), before, "the run is as it was");
    assert!(tab.output("get second").is_empty(), "it has not happened there");
    tab.output("put other 3");
    tab.play(20);
    tab.ask(Request::Branch(BranchId(1), BranchAct::Rename("other".into())));
    tab.play(5);

    // A visit that does not touch the branches leaves their stored form unchanged.
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(5);
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(60);
    assert!(tab.output("get second").is_empty(), "the branch on the stage is the one that is kept");
    assert_eq!(tab.output("get other"), "other\n3");
    let web_protocol::Timeline { branches, on, .. } = tab.session.timeline();
    assert_eq!((branches[0].name.as_str(), on), ("other", BranchId(0)));
    let main = &branches[1];
    assert_eq!((main.name.as_str(), main.actions), ("main", 2), "what was put");
    assert!(main.newest > fork && main.newest_ns > 0, "as far as it was played");
    tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    tab.play(60);
    assert_eq!(tab.session.run().world().fingerprint(), before, "played again from its lines");
    assert_eq!(tab.output("get second"), "second\n2");
    let (shared, replayed) = tab.fingerprint_by_replay();
    assert_eq!(shared, replayed);
}

#[test]
fn a_time_that_has_been_is_shown_and_time_goes_on_from_now() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(200);
    let (newest, now_ns) = (tab.session.run().world().event(), tab.session.run().world().now_ns());
    tab.command(Command::SeekTime { at_ns: now_ns / 2 });
    tab.play(3);
    let shown = tab.session.run().shown();
    assert!(shown.now_ns() <= now_ns / 2 && shown.next_event_ns() > Some(now_ns / 2));
    tab.play(20);
    assert_eq!(tab.session.run().world().event(), newest, "nothing new happens meanwhile");
    tab.command(Command::Newest);
    tab.play(20);
    assert!(tab.session.run().shown().event() > newest, "it was playing before");
}

#[test]
fn whoever_asks_for_the_next_thing_that_happens_does_not_wait_for_it() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.command(Command::Pause);
    tab.command(Command::NextMark);
    tab.play(200);
    let elected = tab.session.run().shown().event();
    let marks = tab.session.marks();
    let found: Vec<_> = marks.iter().map(|mark| (mark.event, mark.kind.name())).collect();
    assert_eq!(found, [(elected, "leader")]);
    tab.command(Command::SeekTime { at_ns: 0 });
    tab.play(20);
    tab.command(Command::NextMark);
    tab.play(20);
    assert_eq!(tab.session.run().shown().event(), elected, "it is the next one again");
}

#[test]
fn the_next_marker_is_found_when_the_timeline_has_dropped_old_markers() {
    let mut tab = Tab::fresh(&format!("{SCENARIO}{}2s heal\n", "1s heal\n".repeat(2_100)));
    tab.ask(Request::Find("1.5s".to_owned()));
    tab.play(20);
    assert!(tab.session.marks().len() < 2_100);
    tab.command(Command::NextMark);
    tab.play(20);
    assert_eq!(tab.session.run().shown().now_ns(), 2_000_000_000);
}

#[test]
fn a_line_that_makes_no_sense_names_the_place() {
    let mut tab = Tab::fresh(SCENARIO);
    let id = tab.console("put greeting hello --frobnicate");
    match tab.answer(id) {
        Err(Refusal::Syntax { line: 1, column, .. }) => assert!(column > 1, "column {column}"),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_zookeeper_session_survives_a_killed_tab_and_travels_as_a_link() {
    let mut tab = Tab::fresh("cluster zookeeper nodes=1 seed=7 sync=1ms snapCount=10\n");
    tab.play(60);
    assert_eq!(tab.output("create /config on"), "Created /config");
    assert_eq!(tab.output("as worker create -e /lock me"), "Created /lock");
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(60);
    assert_eq!(tab.output("get /config"), "on");
    assert_eq!(tab.output("get /lock"), "me", "its client came back in time");
    let (shared, replayed) = tab.fingerprint_by_replay();
    assert_eq!(shared, replayed);
}

#[test]
fn the_only_branch_keeps_its_name_over_two_reloads() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.ask(Request::Branch(BranchId(0), BranchAct::Rename("mine".into())));
    tab.play(20);
    for _ in 0..2 {
        tab = Tab::reopened(tab.shelf);
        tab.play(20);
    }
    assert_eq!(tab.session.run().timeline().branch().name, "mine");
}

#[test]
fn who_waits_for_a_moment_is_told_when_another_one_is_asked_for() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(20);
    let far = tab.ask(Request::Seek(1_000_000));
    let near = tab.ask(Request::Seek(3));
    assert_eq!(tab.answer(near), Ok(Answer::Done));
    assert!(matches!(tab.answer(far), Err(Refusal::NotPossible { .. })));
}

#[test]
fn waits_for_a_timer_pass_in_real_time_and_the_rest_at_the_selected_speed() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.command(Command::Select(web_protocol::Selection {
        is_by_hand: true,
        ..Default::default()
    }));
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 10 }) });
    tab.play(300);
    let passed_ns = |tab: &mut Tab| {
        let before_ns = tab.shown_ns;
        tab.play(100);
        tab.shown_ns - before_ns
    };
    assert!(tab.session.run().world().leader().is_some());
    assert!(passed_ns(&mut tab) < 11 * TURN_NS, "a healthy cluster is not hurried");
    tab.output("isolate n2");
    let id = tab.ask(Request::Console { at: None, line: "on n2 put x 1".into(), drive: false });
    // At the selected speed, the timeout would take more than 4,000 turns.
    tab.play(900);
    assert!(matches!(tab.answer(id), Ok(Answer::Console(answer)) if !answer.ok));
    assert!(passed_ns(&mut tab) < 11 * TURN_NS, "the wait is over");
}

#[test]
fn fault_takes_effect_although_a_pause_follows_in_the_same_turn() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(50);
    tab.console("crash n1");
    tab.command(Command::Pause);
    assert!(!tab.session.run().state().nodes[0].up);
}
