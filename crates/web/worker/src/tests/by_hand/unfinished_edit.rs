//! An edit is stored before its replay begins, and survives whatever interrupts that replay.

use sim::view::StepChange;
use web_protocol::StepsAct;

use super::*;

impl Tab {
    /// Returns a saved cluster whose last step is `put k old`, and the edit of that step.
    fn before_edit() -> (Tab, StepsAct) {
        let mut tab = Tab::by_hand("etcd");
        for line in ["load put rate=200/s count=100", "put k old"] {
            tab.type_in(line);
            tab.watch();
        }
        let step = tab.list().count - 1;
        (tab, StepsAct::Change(StepChange::Commands(step, vec!["put k new".to_owned()])))
    }

    /// Runs turns in each of which a replay makes one small step.
    pub(super) fn play_slowly(&mut self, turns: u32) {
        for _ in 0..turns {
            self.real_ns += TURN_NS;
            let mut looks = 0;
            self.session.turn(self.real_ns, &mut || {
                looks += 1;
                looks > 1
            });
            self.hear();
            self.complete_one();
        }
    }

    fn introduced(mut self) -> Tab {
        self.session.introduce(self.real_ns, &mut || false);
        self.settled()
    }

    fn puts_of_k(&self) -> Vec<String> {
        let lines = self.session.run().world().recorded().to_string();
        let values = lines.lines().filter_map(|line| line.split_once("put k "));
        values.map(|(_, value)| value.to_owned()).collect()
    }
}

#[test]
fn a_replay_waits_until_the_store_has_its_edit() {
    let (mut tab, edit) = Tab::before_edit();
    tab.session.note_user_command(&Command::Undo);
    let id = tab.send_edit(edit);
    (0..20).for_each(|_| tab.turn());
    assert!(tab.session.run().is_rerunning() && tab.session.has_unsaved_work());
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert!(!tab.session.has_unsaved_work());
}

#[test]
fn an_edit_is_applied_once_after_a_reload_at_any_turn_of_its_replay() {
    for turns in [2, 5, 15, 400] {
        let (mut tab, edit) = Tab::before_edit();
        tab.send_edit(edit);
        tab.play_slowly(turns);
        assert_eq!(tab.session.run().is_rerunning(), turns < 400);
        let mut tab = Tab::reopened(tab.shelf).introduced();
        assert_eq!(tab.puts_of_k(), ["new"], "after {turns} turns");
        assert!(!tab.replies.contains_key(&0) || tab.replies[&0].is_ok());
        tab.play(30);
        assert!(!Tab::reopened(tab.shelf).session.run().journal.has_postponed_edit());
    }
}

#[test]
fn an_edit_is_applied_when_the_user_returns_to_its_run() {
    for is_reloaded in [false, true] {
        let (mut tab, edit) = Tab::before_edit();
        tab.send_edit(edit);
        tab.play_slowly(5);
        tab.session.leave();
        tab.play(30);
        assert_eq!(tab.puts_of_k(), ["old"]);
        let tab = if is_reloaded { Tab::reopened(tab.shelf) } else { tab };
        assert_eq!(tab.introduced().puts_of_k(), ["new"]);
    }
}

#[test]
fn a_cancelled_edit_stays_cancelled() {
    let (mut tab, edit) = Tab::before_edit();
    tab.send_edit(edit);
    tab.play_slowly(5);
    tab.command(Command::CancelReplay);
    tab.play(30);
    assert_eq!(Tab::reopened(tab.shelf).introduced().puts_of_k(), ["old"]);
}

#[test]
fn a_shared_run_is_saved_as_a_copy_once_its_replay_is_long_enough_to_see() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n1s load put count=500\n9s put k old");
    tab.session.note_user_command(&Command::Undo);
    let step = tab.list().count - 1;
    tab.send_edit(StepsAct::Change(StepChange::LeaveOut(step)));
    tab.play_slowly(2);
    assert!(tab.session.has_unsaved_work() && !tab.session.needs_copy());
    tab.play_slowly(10);
    assert!(tab.session.run().player().replay_percent().is_some() && tab.session.needs_copy());
}
