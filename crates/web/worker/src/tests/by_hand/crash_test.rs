//! Tests the crash test of the last action.

use sim::view::{CrashMode, CrashOptions, CrashTestView, TileState};
use web_protocol::CrashTestAct;

use super::*;

const ONE_SERVER: &str = "cluster etcd nodes=1\n";

impl Tab {
    fn after_a_write(scenario: &str) -> Tab {
        let mut tab = Tab::fresh(scenario).settled();
        tab.write("cat");
        tab.frames();
        tab.write("dog");
        tab
    }

    fn crash_test(&mut self, skipped: &[&str]) -> CrashTestView {
        let skipped = Some(skipped.iter().map(ToString::to_string).collect());
        self.command(Command::CrashTest(CrashTestAct::Open(CrashOptions { only: None, skipped })));
        self.play(1);
        let frame = self.frame();
        *frame.crash_test.unwrap_or_else(|| panic!("{:?}", frame.action.refusal))
    }

    fn link(&mut self, request: Request) -> Link {
        let id = self.ask(request);
        let Ok(Answer::Shared { link, .. }) = self.answer(id) else { panic!("there is a link") };
        Link::decode(&link).expect("our own link")
    }
}

#[test]
fn crash_test_leaves_the_cluster_unchanged_and_playing() {
    let mut tab = Tab::after_a_write(ONE_SERVER);
    let (fingerprint, actions) = (tab.world().fingerprint(), tab.world().action_count());
    assert!(tab.frame().action.can_test);
    let test = tab.crash_test(&["wal"]);
    assert!(test.grid.failed_runs > 0 && test.selected == test.grid.first_failure(), "{test:?}");
    let storage = tab.frame().view.storage.expect("it is selected");
    assert!(
        format!("{storage:?}").contains(&format!("{:?}", TileState::Lost)),
        "the cell's disk lost the write"
    );
    tab.command(Command::CrashTest(CrashTestAct::Close));
    let frame = tab.frame();
    assert!(frame.crash_test.is_none() && frame.playback.playing);
    assert_eq!((tab.world().fingerprint(), tab.world().action_count()), (fingerprint, actions));
    assert_eq!(tab.world().skipped_syncs(), [""; 0]);
}

#[test]
fn crash_test_fills_its_grid_in_turns_and_ends_with_the_next_action() {
    let mut tab = Tab::after_a_write(ONE_SERVER);
    tab.command(Command::CrashTest(CrashTestAct::Open(CrashOptions::default())));
    tab.session.turn(tab.real_ns + TURN_NS, &mut || true);
    assert_eq!(tab.frame().crash_test.map(|test| test.grid.runs), Some(1));
    assert!(tab.session.is_busy());
    tab.start(Task::Read("pet".into()));
    let frame = tab.frame();
    assert!(frame.crash_test.is_none() && !frame.action.can_test, "a read writes nothing");
}

#[test]
fn crash_test_links_open_the_same_grid_and_the_same_recovery() {
    let mut tab = Tab::after_a_write(ONE_SERVER);
    tab.crash_test(&["wal"]);
    tab.command(Command::CrashTest(CrashTestAct::Select((4, CrashMode::Torn))));
    let sent = tab.frame().crash_test.expect("it is open");

    let link = tab.shared();
    let (mut run, caption) = Run::of_link(&link).expect("it opens");
    run.turn(0, &mut || false);
    run.show_linked(&caption);
    run.turn(0, &mut || false);
    assert_eq!(
        Frame::<View>::decode(&run.frame(false)).expect("of this build").crash_test,
        Some(sent)
    );

    let link = tab.link(Request::Recovery(String::new()));
    let mut world = World::of_scenario(&link.scenario);
    world.run_to_event(link.moment);
    assert!(
        world.recorded_lines().last().is_some_and(|line| line.to_string().ends_with("restart n1"))
    );
    world.run_until(link.scenario.ends_ns());
    assert_eq!(
        world.judgements().last().map(|last| last.detail.english()),
        Some("the value is \"cat\"")
    );
}

#[test]
#[ignore = "long tier: slow"]
fn crash_test_works_after_every_button_that_writes() {
    for preset in PRESETS {
        let node = Tab::by_hand(preset).leader();
        let of_engine = match preset {
            "etcd" => vec![
                (Task::CompactLog(node), "write the snapshot"),
                (Task::CompactKeys(node), "write the meta page"),
                (Task::Defragment(node), "write the copy's pages"),
                (Task::AddServer, "write entry"),
                (Task::RemoveServer(node), "write entry"),
            ],
            "ensemble-3" => vec![
                (Task::AddServer, "write zoo.cfg"),
                (Task::RemoveServer(node), "write zoo.cfg"),
            ],
            _ => Vec::new(),
        };
        let of_all = [
            (Task::Delete("pet".into()), "fsync the"),
            (Task::Snapshot(node), "write the snapshot"),
        ];
        for (task, row) in of_engine.into_iter().chain(of_all) {
            let mut tab = Tab::by_hand(preset);
            tab.write("cat");
            tab.frames();
            let mut tab = tab.reloaded();
            tab.start(task.clone());
            assert!(tab.frame().action.can_test, "{preset}: {task:?}");
            let grid = tab.crash_test(&[]).grid;
            let has_row = grid.rows.iter().any(|own| own.operation.starts_with(row));
            assert!(
                has_row && grid.conclusion.is_some() && grid.failed_runs == 0,
                "{preset}: {task:?}: {grid:#?}"
            );
        }
    }
}

#[test]
fn a_step_that_writes_nothing_offers_no_crash_test() {
    let cases = [
        ("etcd", &["member list", "endpoint status", "watch pet", "lease list", "heal"][..]),
        ("ensemble-3", &["ls /", "config", "sync /", "heal"]),
    ];
    for (preset, lines) in cases {
        let mut tab = Tab::by_hand(preset);
        tab.write("cat");
        assert!(tab.frame().action.can_test, "{preset}: a write");
        for line in lines {
            tab.frames();
            tab.type_in(line);
            let action = tab.frame().action;
            assert!(action.line.contains(line) && !action.can_test, "{preset}: {action:#?}");
        }
    }
}
