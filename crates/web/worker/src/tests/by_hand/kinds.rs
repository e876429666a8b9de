//! Walks the table of [kinds](RunKind): each kind goes through a change, a reload and a second tab.

use sim::scenario::{Action, Line};
use sim::view::Query;
use web_protocol::directory::Backup;
use web_protocol::{Saved, Selection, StepsAct};

use super::*;

const RECORDING: &str =
    include_str!("../../../../../../tests/releases/20486b24/etcd-recording.scn");
const CHALLENGE: &str = include_str!("../../../../../../www/scenarios/my-challenge.scn");
const KINDS: [RunKind; 9] = [
    RunKind::Own,
    RunKind::Welcome,
    RunKind::Scenario,
    RunKind::Challenge(()),
    RunKind::Exercise(()),
    RunKind::Rehearsal(()),
    RunKind::Recording,
    RunKind::Disks,
    RunKind::Live(()),
];
const CHANGE: &str = "disk slow n1 7ms";

/// Opens a run of a kind as the shell does, in the workbench.
fn open(kind: RunKind) -> Tab {
    let scenario = |text| Scenario::parse(text).expect("well-formed");
    let of_text = |text| Run::open(&scenario(text)).expect("it opens");
    let run = match kind {
        RunKind::Own => return Tab::fresh(SCENARIO).settled(),
        RunKind::Welcome => Run::of_welcome(World::of_scenario(&scenario(SCENARIO))),
        RunKind::Scenario | RunKind::Live(()) => of_text(SCENARIO),
        RunKind::Challenge(()) => of_text(CHALLENGE),
        RunKind::Exercise(()) => {
            of_text(include_str!("../../../../../../www/scenarios/exercise/slow-writes.scn"))
        }
        RunKind::Rehearsal(()) => {
            let files = vec![("backup.db".to_owned(), 6, b"secret".to_vec())];
            Run::of_rehearsal(Backup { files, minor_version: None }).expect("it opens")
        }
        RunKind::Recording => of_text(RECORDING),
        RunKind::Disks => super::work::without_beginning("etcd").opened_file(),
    };
    let mut tab = Tab::visiting(run);
    if kind == RunKind::Live(()) {
        tab.ask(Request::Follow { piece: format!("{SCENARIO}1s end"), begins: true });
    }
    tab.play(5);
    tab
}

impl Tab {
    /// Saves the session to a file, and opens that.
    pub(super) fn opened_file(&mut self) -> Run {
        let id = self.ask(Request::Save);
        let Ok(Answer::File(file)) = self.answer(id) else { panic!("there is a file") };
        let (records, _) = file::unpack(&file[..], u64::MAX).expect("our own file");
        let stored = Stored::from_records(records).expect("undamaged").expect("a session");
        revive(stored).expect("it opens").run.visited()
    }

    fn change_by_hand(&mut self) {
        self.session.note_user_command(&Command::Undo);
        self.perform(CHANGE);
        self.command(Command::Pause);
        self.play(5);
    }

    fn has_change(&self) -> bool {
        self.recorded().iter().any(|line| line.trim() == CHANGE)
    }
}

#[test]
fn each_kind_is_listed_editable_and_shareable_as_its_row_says() {
    for kind in KINDS {
        let mut tab = open(kind);
        let rules = kind.rules();
        assert_eq!(tab.kind, kind);
        let steps = tab.frame().steps;
        assert_eq!(steps.is_some(), rules.is_listed, "{kind:?}");
        assert_eq!(steps.is_some_and(|it| it.can_change), rules.is_editable, "{kind:?}");
        let id = tab.ask(Request::Link);
        assert_eq!(tab.answer(id).is_ok(), rules.is_shareable, "{kind:?}");

        let act = StepsAct::Change(sim::view::StepChange::Setting("seed=8".to_owned()));
        let id = tab.ask(Request::EditSteps(BranchId(0), act));
        assert_eq!(tab.answer(id).is_ok(), rules.is_editable, "{kind:?}");
    }
}

#[test]
fn each_kind_keeps_a_change_through_a_reload_and_a_second_tab_as_its_row_says() {
    for kind in KINDS {
        let mut tab = open(kind);
        let rules = kind.rules();
        assert!(!tab.session.has_unsaved_work(), "{kind:?}");
        if kind == RunKind::Live(()) {
            tab.change_by_hand();
            assert!(!tab.has_change() && !tab.session.has_unsaved_work(), "the cluster gets it");
            tab.command(Command::Unfollow);
        }
        tab.change_by_hand();
        assert!(tab.has_change(), "{kind:?}: {:?}", tab.replies);
        assert_eq!(tab.kind.rules().may_hold_secrets, rules.may_hold_secrets, "{kind:?}");
        let is_copy = rules.saved == Saved::AsCopy;
        assert_eq!(
            (tab.session.is_stored(), tab.session.needs_copy(), tab.session.needs_warning()),
            (
                rules.saved == Saved::Always,
                is_copy && !rules.may_hold_secrets,
                is_copy && rules.may_hold_secrets
            ),
            "{kind:?}"
        );

        // The shell does this unasked, for *Save a copy*, or when the workbench takes Welcome's cluster.
        if !tab.session.is_stored() {
            assert!(tab.pending.is_empty() && tab.statuses.iter().all(is_in_memory), "{kind:?}");
            tab.session.save_as_copy();
        }
        let id = tab.ask(Request::Flushed);
        assert_eq!(tab.answer(id), Ok(Answer::Done));
        assert!(!tab.session.has_unsaved_work(), "{kind:?}");

        // A second tab opens the store as a reload does, and then takes it over.
        let second = Tab::reopened(std::mem::take(&mut tab.shelf));
        assert_eq!(second.kind, tab.kind, "{kind:?}");
        let delay = |tab: &Tab| tab.world().machine(Node(1)).disk.faults().clone();
        assert_eq!(delay(&second), delay(&tab), "{kind:?}");
        tab.session.go_on_in_memory(MemoryReason::TakenOver);
        assert!(!tab.session.has_unsaved_work(), "{kind:?}: the second tab has it all");
        tab.change_by_hand();
        assert!(tab.session.needs_warning(), "{kind:?}: no copy is made behind the user's back");
    }
}

fn is_in_memory(status: &StorageStatus) -> bool {
    matches!(status, StorageStatus::InMemory { .. })
}

#[test]
fn a_file_may_hold_secrets_if_any_of_its_branches_does() {
    let mut tab = Tab::of_text(RECORDING);
    let id = tab.ask(Request::Seek(3));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    tab.session.run_mut().timeline_mut().branch_without_future();
    assert!(!tab.session.run().world().has_real_traffic());
    assert_eq!(tab.opened_file().kind(), RunKind::Recording);
}

#[test]
fn a_challenge_with_real_requests_is_saved_only_on_request() {
    let mut scenario = Scenario::parse(CHALLENGE).unwrap();
    let recording = Scenario::parse(RECORDING).unwrap();
    let is_request = |line: &&Line| matches!(line.statement, Statement::At(_, Action::External(_)));
    scenario.lines.extend(recording.lines.iter().find(is_request).cloned());
    for rename in [false, true] {
        let mut tab = Tab::visiting(Run::open(&scenario).unwrap());
        assert_eq!(tab.kind, RunKind::Challenge(()));
        if rename {
            tab.session.note_user_command(&Command::Undo);
            let act = BranchAct::Rename("mine".to_owned());
            tab.ask(Request::Branch(BranchId(0), act));
        } else {
            tab.change_by_hand();
        }
        assert!(tab.kind == RunKind::Recording && tab.session.needs_warning(), "{rename}");
    }
}

#[test]
fn only_a_kind_that_may_hold_secrets_masks_an_opened_record() {
    for kind in [RunKind::Own, RunKind::Scenario, RunKind::Recording, RunKind::Disks] {
        let mut tab = open(kind);
        tab.output("etcdctl put /registry/secrets/a/b zqzqzqzq");
        let mut shows = |masks_secrets| {
            let opened = Some(sim::view::Opened::Log);
            let node = Some(sim::Node(1));
            let query =
                Query { node, has_storage: true, opened, masks_secrets, ..Query::default() };
            tab.command(Command::Select(Selection { query, ..Selection::default() }));
            let record = tab.frame().view.storage.and_then(|storage| storage.wal.opened);
            let bytes = record.expect("the newest entry is open").row.piece.bytes;
            String::from_utf8_lossy(&bytes).contains("zqzq")
        };
        assert!(shows(false), "{kind:?}");
        assert_eq!(shows(true), !kind.rules().may_hold_secrets, "{kind:?}");
    }
}
