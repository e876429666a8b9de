//! The curves follow a load, seeks, edits, branches, reloads and links.

use sim::base::SECOND_NS;
use sim::view::{CauseKind, Dashed, Metric, OverTimeView, SteadyLoad, StepChange};
use web_protocol::StepsAct;

use super::*;
use crate::playback::Limits;

const LOAD: SteadyLoad = SteadyLoad { rate: 20, keys: 5, value_bytes: 256, seconds: 40 };

impl Tab {
    fn look_over_time(&mut self, dashed: Dashed, has_stages: bool) {
        self.command(Command::Select(Selection {
            stops_at_messages: false,
            query: Query { node: Some(Node(1)), ..Query::default() },
            over_time: Some(dashed),
            has_stages,
            hides_future: false,
            is_by_hand: has_stages,
        }));
    }

    /// Returns the view once its curves have stopped growing.
    fn curves(&mut self) -> OverTimeView {
        for _ in 0..2_000 {
            self.play(1);
            if !self.session.run().player().is_seeking()
                && let Some(view) = self.frame().view.over_time.filter(|view| !view.is_growing)
            {
                return view;
            }
        }
        panic!("the curves never end");
    }

    fn after_load(preset: &str) -> Tab {
        let mut tab = Tab::by_hand(preset);
        tab.look_over_time(Dashed::Original, true);
        assert!(tab.curves().is_young);
        tab.start(Task::SteadyLoad(LOAD));
        assert!(!tab.curves().is_young);
        tab
    }

    fn set(&mut self, setting: &str) -> OverTimeView {
        self.edit(StepsAct::Change(StepChange::Setting(setting.to_owned())));
        self.curves()
    }

    fn metrics(&mut self) -> String {
        let id = self.ask(Request::Metrics);
        let Ok(Answer::Text(table)) = self.answer(id) else { panic!("no table") };
        table
    }
}

#[test]
fn a_steady_load_runs_to_its_end_and_pauses_there() {
    for preset in PRESETS {
        let mut tab = Tab::after_load(preset);
        let frame = tab.frame();
        assert!(!frame.playback.playing, "{preset}");
        let rows = frame.steps.expect("there is a list").rows;
        let row = rows.iter().find(|row| row.step == Some(0)).expect("the load is a step");
        assert_eq!(row.text, "Write 20 a second for 40 s");
        assert_eq!(row.outcome.as_deref(), Some("800 OK"), "{preset}");
        assert_eq!(tab.curves().future_ns, None, "{preset}");
        tab.assert_replays();
    }
}

#[test]
fn a_steady_load_leaves_the_users_keys_alone() {
    let mut tab = Tab::by_hand("etcd");
    tab.output("put load-3 mine");
    tab.start(Task::SteadyLoad(SteadyLoad { seconds: 1, ..LOAD }));
    tab.play(5);
    assert_eq!(tab.output("get load-3"), "load-3\nmine");
    assert!(tab.output("get load--3").contains("item 18"));
}

#[test]
fn cancelling_a_steady_load_stops_it_and_keeps_its_curves() {
    let mut tab = Tab::by_hand("etcd");
    tab.look_over_time(Dashed::Original, true);
    tab.start(Task::SteadyLoad(SteadyLoad { seconds: 3_600, ..LOAD }));
    tab.play_slowly(300);
    let frame = tab.frame();
    assert!(frame.playback.is_running_ahead && frame.playback.replay_percent == Some(0));
    let growing = frame.view.over_time.expect("it is selected");
    assert!(growing.is_growing && growing.future_ns > Some(3_600 * SECOND_NS));
    tab.command(Command::CancelReplay);
    let stopped = tab.curves();
    assert_eq!(tab.recorded().last().map(String::as_str), Some("load stop"));
    assert_eq!((stopped.future_ns, tab.world().clients().workloads().count()), (None, 0));
    assert!(stopped.curves.end_ns >= growing.curves.end_ns);
}

#[test]
fn a_load_that_cannot_fit_is_refused_with_the_longest_that_does() {
    let mut tab = Tab::by_hand("etcd");
    tab.session.run_mut().set_limits(Limits { file_bytes: 12_000_000, ..Limits::of_worker(|| 0) });
    let large = SteadyLoad { value_bytes: 10_000, seconds: 3_600, ..LOAD };
    tab.start(Task::SteadyLoad(large));
    let refusal = tab.frame().action.refusal.expect("it is refused").into_english();
    assert_eq!(tab.recorded(), [""; 0]);
    let most = refusal.strip_suffix(" s.").and_then(|start| start.rsplit(' ').next());
    let seconds = most.and_then(|most| most.parse().ok()).expect(&refusal);
    tab.start(Task::SteadyLoad(SteadyLoad { seconds: seconds + 1, ..large }));
    assert!(tab.frame().action.refusal.is_some());
    tab.start(Task::SteadyLoad(SteadyLoad { seconds, ..large }));
    tab.look_over_time(Dashed::Original, true);
    tab.curves();
    assert_eq!(tab.frame().playback.limit, None);
    assert_eq!(tab.world().operations().acknowledged, u64::from(seconds * LOAD.rate));
}

#[test]
fn a_seek_moves_the_values_and_leaves_the_curves() {
    let mut tab = Tab::after_load("etcd");
    let whole = tab.curves();
    let snapshot = whole.curves.causes.iter().find(|cause| cause.kind == CauseKind::Snapshot);
    let snapshot = snapshot.expect("800 writes cause snapshots");
    for (at_ns, sizes) in [(snapshot.at_ns - 1, snapshot.before), (snapshot.at_ns, snapshot.after)]
    {
        tab.command(Command::SeekTime { at_ns });
        let view = tab.curves();
        assert_eq!((view.now, &view.curves), (Some(sizes), &whole.curves));
    }
}

#[test]
fn a_setting_reruns_the_whole_load_and_names_its_largest_effect() {
    let mut tab = Tab::after_load("etcd");
    let original = tab.curves();
    for retention in ["10s", "5s"] {
        let edited = tab.set(&format!("auto-compaction={retention}"));
        let dashed = edited.dashed.expect("the original is dashed");
        assert_eq!((dashed.is_original, &dashed.curves), (true, &original.curves));
        assert!(edited.curves.end_ns + SECOND_NS > original.curves.end_ns);
        let effect = tab.list().comparison.and_then(|it| it.effect).expect("the file is smaller");
        assert_eq!((effect.metric, effect.is_last), (Metric::DbBytes, false));
        assert!(effect.now < effect.was * 2 / 3, "{effect:?}");
    }
    assert_eq!(tab.set("auto-compaction=10000").dashed.and_then(|dashed| dashed.effect), None);
}

#[test]
fn a_what_if_outside_the_view_also_names_its_effect() {
    let mut tab = Tab::after_load("zookeeper");
    tab.look_at(Node(1));
    tab.edit(StepsAct::Change(StepChange::Setting("autopurge.purgeInterval=".to_owned())));
    tab.play(20);
    let effect = tab.list().comparison.and_then(|it| it.effect).expect("the logs pile up");
    assert!(effect.metric == Metric::WalBytes && effect.now > 4 * effect.was, "{effect:?}");
}

#[test]
fn both_runs_have_their_curves_right_after_a_reload() {
    let mut tab = Tab::after_load("etcd");
    let before = tab.set("auto-compaction=10s");
    let id = tab.ask(Request::Flushed);
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    let mut tab = Tab::reopened(tab.shelf);
    tab.look_over_time(Dashed::Original, true);
    let after = tab.frame().view.over_time.expect("it is selected");
    assert_eq!(after.dashed.map(|it| it.curves), before.dashed.map(|it| it.curves));
    let earlier = before.curves.causes.len();
    assert_eq!(after.curves.causes[..earlier], before.curves.causes);
    assert_eq!(after.curves.causes[earlier].kind, CauseKind::Crash);
    // The last period is not thinned yet.
    let (closed, _) = before.curves.samples.split_last_chunk::<8>().expect("there are many");
    assert!(after.curves.samples.starts_with(closed));
}

#[test]
fn a_cluster_that_was_saved_without_curves_gets_them_from_its_replay() {
    let text = "cluster etcd nodes=1 snapshot-count=50\n2s load put key=k rate=50/s count=120\n";
    let mut world = World::of_scenario(&Scenario::parse(text).expect("well-formed"));
    world.run_until(6 * SECOND_NS);
    let mut resumed =
        World::resume(world.head(), world.disks().cloned().collect()).expect("its own");
    let lines: Vec<String> = world.recorded_lines().iter().map(ToString::to_string).collect();
    crate::persistence::revive::remember(&mut resumed, &lines.join("\n"));
    resumed.reload_resumed();
    let mut tab = Tab::visiting(Run::new(resumed, true));
    tab.look_over_time(Dashed::Original, true);
    tab.command(Command::Play { speed: Some(Speed { num: 10, den: 1 }) });
    tab.play(100);
    let kinds: Vec<_> = tab.curves().curves.causes.iter().map(|cause| cause.kind).collect();
    assert_eq!(
        kinds,
        [CauseKind::Snapshot, CauseKind::Snapshot, CauseKind::Crash, CauseKind::Restart]
    );
}

#[test]
fn any_branch_can_be_dashed() {
    let mut tab = Tab::after_load("etcd");
    let first = tab.curves();
    tab.command(Command::SeekTime { at_ns: 20 * SECOND_NS });
    tab.curves();
    tab.output("load stop");
    assert_eq!(tab.curves().dashed, None);
    tab.look_over_time(Dashed::Branch(BranchId(0)), true);
    let view = tab.curves();
    assert!(view.curves.end_ns < 22 * SECOND_NS);
    assert_eq!(view.dashed.map(|it| (it.is_original, it.curves)), Some((false, first.curves)));
}

#[test]
fn a_link_has_the_senders_numbers() {
    let mut sender = Tab::after_load("ensemble-3");
    let id = sender.ask(Request::Link);
    let Ok(Answer::Link(link)) = sender.answer(id) else { panic!("no link") };
    let mut reader = Tab::of_link(&Link::decode(&link).expect("our own link"));
    assert_eq!(reader.metrics(), sender.metrics());
}

#[test]
fn a_lesson_has_its_whole_curve_at_its_first_step_and_takes_a_setting() {
    let text = include_str!("../../../../../../www/scenarios/growing-database.scn");
    let mut tab = Tab::visiting(Run::of_scenario(&Scenario::parse(text).expect("well-formed")));
    tab.command(Command::GoToNote { number: 1, is_animated: false });
    tab.look_over_time(Dashed::Original, false);
    let has_alarm = |curves: &sim::view::CurvesView| {
        curves.causes.iter().any(|cause| cause.kind == CauseKind::Quota)
    };
    let lesson = tab.curves();
    assert_eq!(tab.world().now_ns() / SECOND_NS, 30);
    assert!(has_alarm(&lesson.curves));
    // The lesson's task has this answer.
    assert!(has_alarm(&tab.set("auto-compaction=300s").curves));
    let edited = tab.set("auto-compaction=120s");
    assert!(edited.curves.end_ns > 599 * SECOND_NS && !has_alarm(&edited.curves));
    assert!(edited.dashed.is_some_and(|dashed| has_alarm(&dashed.curves)));
}
