//! Saving a run never changes it: a run with later steps reopens at the same moment, with the same rows.

use sim::view::{Heading, RunRow, StepChange};
use web_protocol::{Reopening, StepsAct};

use super::what_if::{TYPED, act_at_random};
use super::*;
use crate::persistence::StoredRun;

const LOST_WRITE: &str = "Write; Write; Write; Cut Written; restart all; Read";

/// What a user can tell about a run and the displayed moment.
#[derive(Debug, PartialEq)]
struct Seen {
    text: String,
    rows: Vec<RunRow>,
    clock: Time,
    fingerprint: u64,
    stage: Option<StageView>,
}

impl Tab {
    fn on_screen(&mut self) -> Seen {
        self.play(2);
        Seen {
            rows: self.all_rows(),
            text: self.text(),
            clock: self.session.run().player().clock(),
            fingerprint: self.world().fingerprint(),
            stage: self.frame().action.stage.map(|(_, stage)| stage),
        }
    }

    /// Saves the run unless it is saved, and waits until the store has it.
    fn store(&mut self) {
        if !self.session.is_stored() {
            self.shelf = MemoryStore::default();
            self.session.save_as_copy();
        }
        let id = self.ask(Request::Flushed);
        assert_eq!(self.answer(id), Ok(Answer::Done));
    }

    /// Opens what the store has at this instant, and does nothing else.
    pub(super) fn next_visit(&self) -> Tab {
        let revived = revive(self.shelf.read()).expect("the session goes on");
        Tab::opened(Session::new(revived.run, revived.keeper), self.shelf.clone())
    }

    fn through_file(&mut self) -> Tab {
        let session = Session::new(self.opened_file(), MemoryReason::Visiting);
        Tab::opened(session, MemoryStore::default())
    }

    fn opened(session: Session, shelf: MemoryStore) -> Tab {
        let mut tab = Tab::untouched(session, shelf);
        tab.look_at(Node(1));
        tab.session.introduce(tab.real_ns, &mut || false);
        while tab.session.run().player().is_seeking() {
            tab.play(1);
        }
        tab
    }

    /// Checks that a reload and a file both show what is on screen, and returns the reloaded tab.
    fn assert_reopens(mut self, case: &str) -> Tab {
        self.store();
        let seen = self.on_screen();
        let mut reloaded = self.next_visit();
        for tab in [&mut self.through_file(), &mut reloaded] {
            assert_eq!(tab.on_screen(), seen, "{case}");
            assert!(!tab.frame().playback.playing && tab.notices.is_empty(), "{case}");
        }
        reloaded
    }
}

#[test]
fn link_that_is_saved_in_its_middle_reopens_unchanged() {
    for preset in PRESETS {
        let mut sender = Tab::after_moves(preset, LOST_WRITE);
        sender.go(Move::Step(2));
        sender.go_to("Written");
        let mut tab = Tab::of_link(&sender.shared()).assert_reopens(preset).assert_reopens(preset);
        assert_eq!(tab.rows(), sender.rows(), "{preset}");
        assert_eq!(tab.retold(), sender.retold(), "{preset}");
        assert_eq!(tab.session.timeline().branches.len(), 1, "{preset}");
    }
}

#[test]
fn reload_during_the_replay_of_an_edit_adds_no_power_failure() {
    let text = "cluster etcd nodes=3 seed=1 tick=20ms\n1s put a 1\n2s load put rate=100/s for=1s\n7s get a";
    let edit = StepsAct::Change(StepChange::Commands(0, vec!["put a 2".into()]));
    let mut undisturbed = Tab::of_text(text);
    undisturbed.edit(edit.clone());
    let mut tab = Tab::of_text(text);
    tab.go(Move::Step(0));
    tab.store();
    tab.send_edit(edit);
    tab.play_slowly(5);
    assert!(tab.session.run().is_rerunning());
    let mut tab = tab.next_visit();
    assert_eq!((tab.text(), tab.all_rows()), (undisturbed.text(), undisturbed.all_rows()));
}

#[test]
fn last_step_of_a_scenario_keeps_its_outcome_and_what_follows_it() {
    let cluster = "cluster etcd nodes=3 seed=1 tick=20ms";
    for (lines, at_ms) in [
        ("1s put a 1", 1_000),
        ("1s load put rate=5/s for=8s", 7_000),
        ("1s lease grant 7\n10s end\nexpect leader", 7_000),
    ] {
        let mut tab = Tab::of_text(&format!("{cluster}\n{lines}"));
        tab.session.run_mut().steer(|player| player.look_for(None, Time(at_ms * 1_000_000)));
        tab.assert_reopens(lines);
    }
}

#[test]
fn task_keeps_the_lines_that_it_has_yet_to_enter() {
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::AddServer);
    tab.command(Command::Go(Move::Stage(1)));
    tab.store();
    let link = tab.shared();
    assert!(link.scenario.lines.len() > tab.session.run().world().action_count());
    let mut tab = tab.next_visit();
    assert_eq!(tab.shared().scenario.to_string(), link.scenario.to_string());
    assert_eq!(tab.retold(), Tab::of_link(&link).retold());
}

#[test]
fn reload_is_a_power_failure_again_at_the_end_of_the_run() {
    let mut tab = Tab::of_text(TYPED).assert_reopens("at the start");
    let mut rows = tab.rows();
    tab.session.run_mut().steer(|player| player.look_for(None, Time(11_000_000_000)));
    tab.store();
    let mut tab = tab.reloaded();
    rows.push("Reload: all servers lose power: serving; n1 replayed 13 entries, 1.1 kB".into());
    assert_eq!(tab.rows(), rows);
}

#[test]
fn run_that_replays_differently_starts_from_its_disks() {
    let mut tab = Tab::of_text(TYPED);
    tab.go(Move::Step(1));
    tab.store();
    let mut stored = tab.shelf.read();
    stored.actions = stored.actions.map(|lines| lines.replace("put a 1", "put a 9"));
    let revived = revive(stored).expect("it opens");
    assert_eq!(revived.recovery.reopening, Reopening::RestartedEarly);
    let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
    tab.play(400);
    assert_eq!((tab.output("get a").as_str(), tab.notices.len()), ("a\n1", 1));
}

#[test]
fn restart_comes_before_a_step_of_its_own_nanosecond() {
    let mut sender = Tab::after_moves("etcd", LOST_WRITE);
    sender.go(Move::Step(2));
    sender.go_to("Written");
    let mut tab = Tab::of_link(&sender.shared());
    tab.store();
    let revived = StoredRun::read(tab.shelf.read()).expect("it is stored").open(None);
    let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
    assert!(tab.rows()[3].starts_with("Reload") && tab.notices.is_empty(), "{:?}", tab.notices);
    tab.assert_replays();
}

#[test]
fn random_runs_reopen_unchanged_at_random_moments() {
    for seed in reference::range("SEEDS", reference::by_tier(0..2, 0..60)) {
        let mut random = sim::rng::Stream::at(seed, sim::rng::Consumer::Session(0), 0);
        let mut pick =
            |count: usize| usize::try_from(random.below(count as u64)).expect("it is small");
        let first =
            Tab::after_moves(PRESETS[pick(PRESETS.len())], "Write; Cut Written; restart all");
        let mut tab = (0..pick(4)).fold(first, |tab, _| act_at_random(tab, &mut pick));
        tab.command(Command::Newest);
        for line in ["heal", "restart all"] {
            tab.perform(line);
            tab.watch();
        }
        let mut tab = match pick(3) {
            0 => Tab::of_link(&tab.shared()),
            1 => Tab::of_text(&tab.text()),
            _ => tab,
        };
        for round in 0..3 {
            if pick(3) == 0 {
                tab.go(Move::Step(0));
                tab.change(StepChange::Setting(format!("seed={}", pick(100))));
            }
            let step = pick(tab.list().count - 1);
            tab.go(Move::Step(step));
            let stage = pick(tab.frame().action.names.len());
            tab.go(Move::Stage(stage));
            tab = tab.assert_reopens(&format!("seed {seed}, round {round}"));
        }
    }
}

#[test]
fn notes_titles_and_edits_do_not_need_the_transcript() {
    let mut tab = Tab::after_moves("etcd", "CompactLog n1; Write; Cut Written; restart all");
    tab.note(0, "mine");
    tab.ask(Request::Title(Heading::new("My run", "")));
    tab.change(StepChange::LeaveOut(1));
    tab.go(Move::Step(0));
    tab.store();
    let seen = tab.on_screen();
    let record = tab.shelf.records.get_mut(&Key::Console(0)).expect("a transcript");
    *record.last_mut().expect("it is not empty") ^= 1;
    assert_eq!(revive(tab.shelf.read()).expect("it opens").recovery.damaged.len(), 1);
    assert_eq!(tab.next_visit().on_screen(), seen);
}
