//! Changes to the steps of a run, and notes. An edited run must equal the run that a user would have made by hand.

use sim::view::{Heading, NoteText, RunRow, StepChange, StepForm, StepsForm, StepsView};
use web_protocol::{Reopening, StepsAct};

use super::notes::look;
use super::steps::RUNS;
use super::*;
use crate::persistence::StoredRun;

const CRASH_IN_WRITE: &str = "Write; Write; Cut Written; restart all; Read";
pub(super) const TYPED: &str = "cluster etcd nodes=3 seed=1 tick=20ms\n1s put a 1\n2s put a 2\n2001ms crash all\n\
    3s restart all\n5s get a\n";

impl Tab {
    pub(super) fn list(&mut self) -> StepsView {
        self.play(2);
        self.frame().steps.expect("the run has a list")
    }

    pub(super) fn send_edit(&mut self, act: StepsAct) -> RequestId {
        let branch = self.session.run().branch();
        self.ask(Request::EditSteps(branch, act))
    }

    pub(super) fn try_edit(&mut self, act: StepsAct) -> Result<(), String> {
        let id = self.send_edit(act);
        let result = self.answer(id);
        self.play(2);
        result.map(drop).map_err(|refusal| refusal.to_string())
    }

    pub(super) fn edit(&mut self, act: StepsAct) {
        self.try_edit(act).expect("the edit is possible");
    }

    pub(super) fn change(&mut self, change: StepChange) {
        self.edit(StepsAct::Change(change));
    }

    pub(super) fn form(&mut self, step: usize) -> StepForm {
        self.go(Move::Step(step));
        self.edit(StepsAct::OpenStep(step));
        let Some(StepsForm::Step(form)) = self.list().form else { panic!("no form") };
        form
    }

    fn move_by(&mut self, step: usize, stages: isize) {
        let form = self.form(step);
        let (_, anchor) = &form.moments[form.moment.saturating_add_signed(stages)];
        self.change(StepChange::Stage(step, anchor.clone()));
    }

    pub(super) fn row(&mut self, step: usize) -> RunRow {
        self.all_rows().into_iter().find(|row| row.step == Some(step)).expect("the step exists")
    }

    pub(super) fn text(&self) -> String {
        self.session.run().text()
    }

    /// Returns the steps whose outcomes differ from the original, with both outcomes.
    pub(super) fn differences(&mut self) -> Vec<String> {
        let both =
            |row: RunRow| row.change().map(|(was, now)| format!("{}: {was} → {now}", row.text));
        self.all_rows().into_iter().filter_map(both).collect()
    }

    /// Returns the last stage that a step reaches.
    pub(super) fn last_stage(&mut self, step: usize) -> String {
        self.go(Move::Step(step));
        self.frame().action.names.pop().expect("a step has a stage").into_english()
    }
}

#[test]
fn crash_at_another_stage_equals_the_crash_by_hand() {
    for preset in PRESETS {
        let original = Tab::after_moves(preset, "Write; Write; CutAll Written").shared();
        for (stages, name) in [(-1, "Sent"), (1, "Synced")] {
            let mut reader = Tab::of_link(&original);
            reader.move_by(2, stages);
            let by_hand = Tab::after_moves(preset, &format!("Write; Write; CutAll {name}"));
            assert_eq!(reader.text(), by_hand.text(), "{preset}: {name}");
            let first = if preset == "etcd" { "Appended" } else { "Prepared + Appended" };
            assert_eq!(reader.form(2).was.as_deref(), Some(&*format!("{first} + Written")));
        }
    }
}

#[test]
fn edited_step_has_the_same_outcome_in_its_link() {
    for cluster in ["cluster etcd nodes=3 seed=1", "cluster zookeeper nodes=3 seed=1"] {
        for (fault, outcome) in [("crash", "down"), ("isolate", "done")] {
            let mut tab = Tab::of_text(&format!("{cluster}\n5s {fault} n2\n"));
            tab.change(StepChange::Commands(0, vec![format!("{fault} n3")]));
            let contrast = format!("{outcome} (n2) → {outcome} (n3)");
            assert!(tab.differences()[0].ends_with(&contrast), "{:?}", tab.differences());
            assert_eq!(Tab::of_link(&tab.shared()).rows(), tab.rows(), "{cluster}: {fault}");
        }
    }
}

#[test]
fn restart_of_another_server_names_both_servers() {
    let lines = "5s crash n1\n6s crash n2\n7s restart n1";
    for (engine, now) in [("etcd", "serving; n2 replayed"), ("zookeeper", "serving")] {
        let mut tab = Tab::of_text(&format!("cluster {engine} nodes=5 seed=1\n{lines}\n"));
        tab.change(StepChange::Commands(2, vec!["restart n2".into()]));
        let differences = tab.differences();
        assert!(differences[0].contains(&format!("serving (n1) → {now}")), "{differences:?}");
        assert!(differences[0].ends_with("(n2)"), "{differences:?}");
    }
}

#[test]
fn late_outcome_is_no_difference_from_the_original() {
    // An edit plays the last step to its end, which here is later than the end of the original.
    for text in [
        "cluster zookeeper nodes=3 seed=1\n1s get /\n5s crash n1\n6s crash n2\n7s restart n1",
        "cluster etcd nodes=1 seed=1\n1s get a\n2s disk slow n1 8s\n3s on n1 snapshot take",
    ] {
        let mut tab = Tab::of_text(text);
        tab.change(StepChange::LeaveOut(0));
        tab.change(StepChange::PutBack(0));
        assert_eq!(tab.differences(), [""; 0], "{text}");
    }
}

#[test]
fn fault_keeps_its_stage_when_the_stage_moves() {
    for preset in PRESETS {
        let mut tab = Tab::after_moves(preset, CRASH_IN_WRITE);
        for change in [
            StepChange::Setting("latency=15ms..25ms".into()),
            StepChange::Insert(0, "delay 20ms".into()),
            StepChange::LeaveOut(1),
        ] {
            tab.change(change.clone());
            let write = tab.list().count - 4;
            assert_eq!(tab.last_stage(write), "Written", "{preset}: {change:?}");
            tab.assert_replays();
        }
    }
}

#[test]
fn row_says_that_its_stage_is_gone() {
    for change in [StepChange::LeaveOut(1), StepChange::Commands(1, vec!["get pet".into()])] {
        let mut tab = Tab::after_moves("etcd", CRASH_IN_WRITE);
        tab.change(change);
        let crash = tab.list().count - 3;
        assert!(
            tab.row(crash).warning.is_some_and(|it| it.starts_with("Its stage “Written” is gone"))
        );
        assert_eq!(
            tab.differences()
                .iter()
                .filter(|it| *it == "Crash n2: entry 10 not synced → down")
                .count(),
            1
        );
    }
}

#[test]
fn changed_outcomes_have_both_values_and_the_original_stays() {
    let mut tab = Tab::of_text(TYPED);
    let (rows, text) = (tab.rows(), tab.text());
    let form = tab.form(2);
    assert_eq!(form.moments[form.moment], ("Sent".into(), None));
    tab.change(StepChange::Stage(2, form.moments.last().expect("a stage").1.clone()));
    let differences = tab.differences();
    assert!(
        differences[0].ends_with("failed: connection refused → OK, revision 3"),
        "{differences:?}"
    );
    assert_eq!(differences[1..], ["Read a: gets 1 → gets 2"]);
    assert_eq!(tab.list().comparison.map(|it| (it.edits, it.outcomes)), Some((1, Some(2))));
    tab.change(StepChange::LeaveOut(0));
    tab.go(Move::Step(3));
    tab.edit(StepsAct::Switch);
    assert_eq!((tab.rows(), tab.text(), tab.list().current), (rows, text, Some(4)));
    tab.edit(StepsAct::Switch);
    assert_eq!((tab.list().current, tab.list().comparison.map(|it| it.edits)), (Some(3), Some(2)));
}

#[test]
fn past_read_is_not_interrupted_by_the_later_steps_of_an_edit() {
    let mut tab = Tab::after_moves("etcd", "Write; Write; Cut Written; restart all; Write");
    tab.change(StepChange::LeaveOut(4));
    tab.go(Move::Step(1));
    tab.start(Task::Read("pet".to_owned()));
    let (_, sentence) = tab.frame().action.past_read.expect("a read in the past");
    assert!(sentence.english().starts_with("The client gets the value"), "{sentence}");
}

#[test]
fn step_that_is_put_back_restores_the_run() {
    for (preset, moves) in &RUNS[..reference::by_tier(1, RUNS.len())] {
        let mut tab = Tab::after_moves(preset, moves);
        let (text, rows, stages) = (tab.text(), tab.rows(), tab.retold());
        for step in 0..rows.len() {
            tab.change(StepChange::LeaveOut(step));
            assert_eq!(tab.rows().len(), rows.len() - 1);
            tab.change(StepChange::PutBack(0));
            assert_eq!(tab.text(), text, "{moves}: {step}");
            assert_eq!(
                tab.list().comparison.map(|it| (it.edits, it.outcomes)),
                Some((0, Some(0))),
                "{moves}"
            );
        }
        assert_eq!((tab.rows(), tab.retold()), (rows, stages), "{moves}");
    }
}

#[test]
fn added_step_can_be_a_line_of_a_real_client() {
    for (preset, line, row) in [
        ("etcd", "etcdctl put pet owl", "Write pet=owl"),
        ("etcd", "$ ETCDCTL_API=3 etcdctl get pet", "Read pet"),
        ("zookeeper", "bin/zkCli.sh -server localhost:2181 get /pet", "Read /pet"),
    ] {
        let mut tab = Tab::by_hand(preset);
        tab.write("cat");
        tab.frames();
        tab.change(StepChange::Insert(0, line.into()));
        let rows = tab.rows();
        assert!(rows.iter().any(|own| own.starts_with(row)), "{line}: {rows:?}");
    }
}

#[test]
fn added_step_interrupts_nothing() {
    let mut tab = Tab::after_moves("etcd", CRASH_IN_WRITE);
    tab.change(StepChange::Insert(0, "put pet “big owl”".into()));
    tab.change(StepChange::Insert(2, "on n1 get pet".into()));
    let rows = tab.rows();
    assert_eq!(rows[1], "Write pet=big owl: OK, revision 3");
    assert_eq!(rows[3], "Crash n2: entry 11 not synced");
    assert!(rows[4].ends_with("gets cat"), "{rows:?}");
    assert_eq!(tab.last_stage(1), "In the database");
}

#[test]
fn impossible_change_says_why_and_changes_nothing() {
    let mut tab = Tab::after_moves("etcd", "AddServer; crash n4");
    let text = tab.text();
    for (change, why) in [
        (StepChange::LeaveOut(0), "The step `crash n4` would be invalid"),
        (StepChange::LeaveOut(9), "no longer has this step"),
        (StepChange::PutBack(0), "no longer has this step"),
        (StepChange::Insert(0, "crsh n1".into()), "did you mean `crash`"),
        (StepChange::Insert(0, "chaos for=5s".into()), "makes many steps"),
        (StepChange::Commands(1, vec![" ".into()]), "needs a command"),
        (StepChange::Setting("nodes=0".into()), "expected"),
    ] {
        let refusal = tab.try_edit(StepsAct::Change(change)).expect_err(why);
        assert!(refusal.contains(why), "{refusal}");
        assert_eq!((tab.text(), tab.session.run().branch().0), (text.clone(), 0));
    }
}

#[test]
fn second_click_leaves_out_no_second_step() {
    let mut tab = Tab::of_text(TYPED);
    let [first, second] =
        [0, 0].map(|step| tab.send_edit(StepsAct::Change(StepChange::LeaveOut(step))));
    assert!(tab.answer(first).is_ok() && tab.answer(second).is_err());
    assert_eq!(tab.rows().len(), 4);
}

#[test]
fn long_change_shows_progress_and_can_be_cancelled() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1 tick=20ms\n1s put a 1\n60s get a\n");
    let (text, id) = (tab.text(), tab.send_edit(StepsAct::Change(StepChange::LeaveOut(0))));
    tab.ask(Request::Title(Heading::new("typed meanwhile", "")));
    while tab.session.run().player().replay_percent() < Some(60) {
        assert!(tab.session.run().is_rerunning(), "it has ended without progress");
        let mut is_over = false;
        tab.session.turn(tab.real_ns, &mut || std::mem::replace(&mut is_over, true));
    }
    tab.command(Command::CancelReplay);
    assert!(tab.answer(id).is_err());
    assert_eq!((tab.text(), tab.list().comparison), (format!("# typed meanwhile\n{text}"), None));
}

#[test]
fn notes_and_edits_survive_a_reload() {
    let mut tab = Tab::after_moves("etcd", CRASH_IN_WRITE);
    let original = tab.rows();
    tab.note(0, "first");
    tab.note(2, &format!("<b>断电\n{}", "é".repeat(999)));
    let note = Some(format!("<b>断电 {}", "é".repeat(NoteText::CHARS_MAX - 6)));
    tab.change(StepChange::LeaveOut(0));
    let differences = tab.differences();
    let mut tab = tab.reloaded();
    assert_eq!((tab.differences(), tab.note_of(1)), (differences, note.clone()));
    let mut reader = Tab::of_link(&tab.shared());
    for tab in [&mut tab, &mut reader] {
        tab.change(StepChange::PutBack(0));
        assert_eq!((tab.note_of(0), tab.note_of(2)), (Some("first".into()), note.clone()));
        assert_eq!(tab.rows()[..original.len()], original);
    }
    tab.edit(StepsAct::Switch);
    assert_eq!(tab.rows(), original);
}

#[test]
fn only_the_users_change_asks_for_a_copy() {
    for (act, needs_copy) in [
        (StepsAct::OpenStep(0), false),
        (StepsAct::Change(StepChange::Insert(0, "nonsense".into())), false),
        (StepsAct::AddNote(0, look("storage")), false),
        (StepsAct::Change(StepChange::LeaveOut(0)), true),
    ] {
        let mut tab = Tab::of_text(TYPED);
        tab.session
            .note_user_command(&Command::Ask(0, Request::EditSteps(BranchId(0), act.clone())));
        _ = tab.try_edit(act.clone());
        assert_eq!(
            (tab.session.needs_copy(), tab.session.needs_warning()),
            (needs_copy, false),
            "{act:?}"
        );
    }
}

#[test]
fn edit_keeps_the_faults_of_a_plan() {
    let mut tab =
        Tab::of_text("cluster etcd nodes=3 seed=1 tick=20ms\n1s chaos for=4s\n9s put a 1\n");
    let mut rows = tab.rows();
    rows.pop();
    tab.change(StepChange::LeaveOut(rows.len()));
    assert!(rows.len() > 1);
    assert_eq!(tab.rows(), rows);
}

/// Makes a move or an edit. A change may be refused, for example if a later step needs the server that it leaves out.
pub(super) fn act_at_random(mut tab: Tab, pick: &mut impl FnMut(usize) -> usize) -> Tab {
    let moves = [
        "Write",
        "Read",
        "WriteMany",
        "Snapshot n1",
        "FlipBit n1",
        "RestartAll",
        "Replace n1",
        "AddServer",
    ];
    let faults = ["crash n1", "crash all", "kill leader", "restart all"];
    let (count, fault) = (tab.list().count, faults[pick(faults.len())]);
    let step = pick(count.max(1));
    let change = match pick(if count == 0 { 2 } else { 10 }) {
        kind @ 0..=2 => {
            if pick(2) == 0 {
                tab.command(Command::Newest);
            }
            super::stages::make_move(&mut tab, moves[pick(moves.len())]);
            if kind > 0 {
                tab.command(Command::Go(Move::Stage(pick(5))));
                tab.perform(fault);
            }
            tab.session.run_mut().finish_action();
            return tab;
        }
        3 => {
            let id = tab.ask(Request::Flushed);
            assert_eq!(tab.answer(id), Ok(Answer::Done));
            let mut tab = Tab::reopened(tab.shelf);
            tab.look_at(Node(1));
            tab.command(Command::AutoSpeed);
            return tab;
        }
        4 => StepChange::LeaveOut(step),
        5 => StepChange::PutBack(0),
        6 => StepChange::Insert(step, fault.into()),
        7 => StepChange::Setting(["seed=3", "sync=30ms", "nodes=5", "nodes=2"][pick(4)].into()),
        _ => {
            let moments = tab.form(step).moments;
            tab.note(step, fault);
            StepChange::Stage(
                step,
                moments.get(pick(moments.len().max(1))).and_then(|(_, it)| it.clone()),
            )
        }
    };
    _ = tab.try_edit(StepsAct::Change(change));
    tab.edit(StepsAct::Close);
    tab
}

#[test]
fn link_retells_random_edits() {
    for seed in reference::range("SEEDS", reference::by_tier(0..1, 0..12)) {
        let mut random = sim::rng::Stream::at(seed, sim::rng::Consumer::Session(0), 0);
        let mut pick =
            |count: usize| usize::try_from(random.below(count as u64)).expect("it is small");
        let first =
            Tab::after_moves(PRESETS[pick(PRESETS.len())], "Write; Cut Written; restart all");
        let mut sender = (0..8).fold(first, |tab, _| act_at_random(tab, &mut pick));
        sender.change(StepChange::Setting("seed=5".into()));
        let mut reader = Tab::of_link(&sender.shared());
        let told = |tab: &mut Tab| {
            // Only the sender has the original, so only its rows have settings and changes.
            let plain = |row: RunRow| RunRow {
                was: None,
                contrasted: None,
                mark: None,
                warning: None,
                ..row
            };
            let rows =
                tab.all_rows().into_iter().filter(|row| !row.is_setting() && row.outcome.is_some());
            (rows.map(plain).collect::<Vec<_>>(), tab.retold())
        };
        assert_eq!(told(&mut reader), told(&mut sender), "seed {seed}: {}", sender.text());
        assert_eq!(
            reader.session.run().fingerprint(),
            sender.session.run().fingerprint(),
            "seed {seed}"
        );
    }
}

#[test]
fn damaged_commentary_of_a_link_causes_no_panic() {
    let mut sender =
        Tab::of_text("cluster etcd nodes=1 seed=1\n1s put a 1\n2s put a 2\n3s get a\n");
    sender.note(1, "a");
    sender.change(StepChange::LeaveOut(1));
    let link = sender.shared();
    let start = link.view.find("groups ").expect("the link has notes") + "groups ".len();
    for at in (start..link.view.len()).step_by(reference::by_tier(7, 1)) {
        let mut link = link.clone();
        link.view.replace_range(at..=at, "B");
        let mut reader = Tab::of_link(&link);
        assert_eq!(reader.rows(), sender.rows());
        _ = reader.try_edit(StepsAct::Change(StepChange::PutBack(0)));
        reader.assert_replays();
    }
}

#[test]
fn cancelled_replay_of_a_stored_scenario_keeps_the_original() {
    let mut tab = Tab::fresh(TYPED);
    tab.look_at(Node(1));
    tab.go(Move::Step(0));
    tab.note(4, "gets 1");
    let (rows, text) = (tab.rows(), tab.text());
    let id = tab.ask(Request::Flushed);
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    let revived = StoredRun::read(tab.shelf.read()).expect("it is stored").open(None);
    assert_eq!(revived.recovery.reopening, Reopening::RestartedEarly);
    let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
    tab.play(200);
    assert!(tab.notices.is_empty(), "its past replays as it was: {:?}", tab.notices);
    let mut tab = tab.reloaded();
    assert_ne!(tab.rows()[0], rows[0], "the reload has interrupted the write");
    tab.edit(StepsAct::Switch);
    assert_eq!((tab.rows(), tab.text(), tab.note_of(4)), (rows, text, Some("gets 1".into())));
}

#[test]
fn fault_of_a_recording_is_put_back_between_its_requests() {
    let mut tab =
        Tab::of_text(include_str!("../../../../../../tests/releases/20486b24/etcd-recording.scn"));
    let (text, count) = (tab.text(), tab.rows().len());
    for step in 0..count {
        tab.change(StepChange::LeaveOut(step));
        assert_eq!(tab.rows().len(), count - 1);
        tab.change(StepChange::PutBack(0));
        assert_eq!(tab.text(), text, "step {step}");
    }
}

#[test]
fn empty_setting_restores_the_default() {
    let mut tab = Tab::of_text(TYPED);
    let text = tab.text();
    tab.change(StepChange::Setting("latency=5ms".into()));
    assert_eq!(tab.list().comparison.map(|it| it.edits), Some(1));
    tab.change(StepChange::Setting("latency=".into()));
    assert_eq!((tab.text(), tab.list().comparison.map(|it| it.edits)), (text, Some(0)));
}

#[test]
fn original_leads_back_to_the_edit_that_was_open() {
    let mut tab = Tab::after_moves("etcd", "Write; Read");
    tab.change(StepChange::LeaveOut(0));
    tab.edit(StepsAct::Switch);
    tab.change(StepChange::LeaveOut(1));
    let mut tab = tab.reloaded();
    let text = tab.text();
    tab.edit(StepsAct::Switch);
    tab.edit(StepsAct::Switch);
    assert_eq!(tab.text(), text);
}

#[test]
fn action_inside_a_link_leaves_the_original_one_click_away() {
    let acts: [fn(&mut Tab); 3] =
        [|tab| tab.perform("crash n1"), |tab| tab.write("owl"), |tab| tab.command(Command::Undo)];
    for (act, furthest) in acts.into_iter().flat_map(|act| [(act, 0), (act, 4)]) {
        let mut tab = Tab::of_text(TYPED);
        let (rows, text) = (tab.rows(), tab.text());
        tab.go(Move::Step(furthest));
        tab.go(Move::Step(0));
        act(&mut tab);
        assert!(tab.list().comparison.is_some_and(|it| it.has_other_steps));
        assert_ne!(tab.text(), text);
        tab.edit(StepsAct::Switch);
        assert_eq!((tab.rows(), tab.text()), (rows, text));
    }
}

#[test]
fn restart_without_its_crash_says_that_nothing_happens() {
    let mut tab = Tab::after_moves("etcd", "crash n1; restart n1");
    tab.change(StepChange::LeaveOut(0));
    assert_eq!(
        tab.retold(),
        [(0, "Skipped: n1 is already running, so nothing happens.".to_owned())]
    );
}

#[test]
fn reload_after_a_note_or_a_look_at_the_original_changes_no_step() {
    let edit = StepsAct::Change(StepChange::LeaveOut(1));
    let note = StepsAct::Note(NoteText { text: "mine".into(), ..NoteText::default() });
    for acts in [vec![StepsAct::AddNote(0, look("storage")), note], vec![edit, StepsAct::Switch]] {
        let mut tab = Tab::of_text(TYPED);
        let rows = tab.rows();
        tab.go(Move::Step(0));
        tab.session.save_as_copy();
        for act in &acts {
            tab.edit(act.clone());
        }
        let mut tab = tab.next_visit();
        assert_eq!(tab.rows(), rows);
        assert_eq!(
            (tab.list().comparison, tab.list().counterpart.is_some()),
            (None, acts.contains(&StepsAct::Switch))
        );
    }
}

#[test]
fn action_inside_an_edited_run_keeps_the_later_steps_at_their_times() {
    let acts: [fn(&mut Tab); 2] =
        [|tab| tab.perform("isolate n3"), |tab| tab.start(Task::CompactLog(Node(1)))];
    for (act, reloads) in acts.into_iter().flat_map(|act| [(act, false), (act, true)]) {
        let mut tab = Tab::of_text(TYPED);
        tab.change(StepChange::LeaveOut(1));
        assert!(!tab.frame().playback.can_undo, "it would drop the later steps, and keep the edit");
        if reloads {
            tab.session.save_as_copy();
            tab = tab.reloaded();
        }
        tab.go(Move::Step(0));
        tab.go_to("Applied");
        act(&mut tab);
        tab.session.run_mut().finish_action();
        let text = tab.text();
        assert!(text.ends_with("5s      get a\n"), "{text}");
        tab.assert_replays();
        tab.change(StepChange::Setting("seed=1".into()));
        assert_eq!(tab.text(), text);
        for (stage, fault) in [("Synced", "isolate n2"), ("Sent", "isolate n1")] {
            tab.go(Move::Step(0));
            tab.go_to(stage);
            tab.perform(fault);
            assert_eq!(tab.text().matches("get a\n").count(), 1, "{}", tab.text());
        }
    }
}

#[test]
fn changed_version_reaches_the_page() {
    let mut tab = Tab::of_text(TYPED);
    tab.change(StepChange::Setting("version=3.5.9".into()));
    tab.edit(StepsAct::Switch);
    assert_eq!(tab.versions, [Some("3.5.9".to_owned()), tab.world().spec().engine.version()]);
}

#[test]
fn step_that_is_added_by_a_button_warns_that_a_later_fault_may_miss_its_stage() {
    let mut tab = Tab::after_moves("etcd", CRASH_IN_WRITE);
    tab.change(StepChange::Setting("seed=42".into()));
    assert_eq!(tab.row(2).warning, None);
    tab.go(Move::Step(0));
    tab.go_to("Applied");
    tab.perform("isolate n3");
    tab.session.run_mut().finish_action();
    let warning = tab.row(3).warning.expect("the crash has a warning");
    assert!(warning.ends_with("may miss its stage “Written”."), "{warning}");
}

#[test]
fn edit_of_0_9_0_gets_the_values_of_its_original_outcomes() {
    let file = include_bytes!("../../../../../../tests/releases/4e047c65/edited-run.bin");
    let (records, _) = file::unpack(&file[..], u64::MAX).expect("a released file");
    let stored = Stored::from_records(records).expect("undamaged").expect("a session");
    let mut tab = Tab::visiting(revive(stored).expect("it goes on").run);
    assert!(tab.session.run().commentary().needs_migration());
    let differences = tab.differences();
    assert!(!tab.session.run().commentary().needs_migration());
    assert_eq!(differences, ["Crash n2: entry 10 not synced → down"]);
    // The crash keeps its stage, which that release has stored as words.
    tab.change(StepChange::PutBack(0));
    assert_eq!((tab.last_stage(1), tab.row(2).warning), ("Synced".to_owned(), None));
}
