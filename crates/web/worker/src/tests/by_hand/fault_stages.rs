//! A fault's stage is stored with it, in a saved cluster, a link and a text. Its time says nothing about its stage.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use sim::view::StepChange;
use web_protocol::Caption;

use super::*;

fn slower() -> StepChange {
    StepChange::Setting("latency=15ms..25ms".into())
}

#[test]
fn recipient_puts_a_step_back_as_its_sender_would() {
    for (moves, left_out) in [
        ("put a 1; put b 2; Write; Cut Written; restart all; Read", &[2][..]),
        ("put a 1; put b 2; Write; Cut Written; restart all; Read", &[3]),
        ("Write; Write; Cut Written; restart all; Read", &[2, 1]),
    ] {
        let mut sender = Tab::after_moves("etcd", moves);
        for step in left_out {
            sender.change(StepChange::LeaveOut(*step));
        }
        let mut recipient = Tab::of_link(&sender.shared());
        for tab in [&mut sender, &mut recipient] {
            tab.change(slower());
            for _ in left_out {
                tab.change(StepChange::PutBack(0));
            }
            let write = tab.list().count - 4;
            assert_eq!(tab.last_stage(write), "Written", "{moves} without {left_out:?}");
        }
        assert_eq!(recipient.text(), sender.text(), "{moves} without {left_out:?}");
    }
}

#[test]
fn fault_keeps_the_last_stage_of_a_step_in_an_edit() {
    for (preset, moves) in [("ensemble-3", "Write; Campaign n1"), ("etcd", "Write; crash n1")] {
        let mut tab = Tab::after_moves(preset, moves);
        let text = tab.text();
        assert!(text.lines().last().is_some_and(|line| line.trim().starts_with("at ")), "{text}");
        tab.change(StepChange::LeaveOut(0));
        tab.change(StepChange::PutBack(0));
        assert_eq!(tab.text(), text);
    }
}

#[test]
fn fault_at_a_prerequisite_is_put_back_with_the_same_text() {
    let mut tab = Tab::after_moves("etcd", "Snapshot n2; CompactLog n1; FlipBit n3");
    let text = tab.text();
    tab.change(StepChange::LeaveOut(0));
    tab.change(StepChange::PutBack(0));
    assert_eq!(tab.text(), text);
}

#[test]
fn edit_keeps_the_stage_of_a_fault_at_any_stage_of_a_task() {
    let tasks = [
        "CompactLog n1",
        "Write",
        "Snapshot n1",
        "Campaign n1",
        "AddServer",
        "RestartAll",
        "WriteMany",
    ];
    for preset in &PRESETS[..reference::by_tier(1, PRESETS.len())] {
        for task in &tasks[..reference::by_tier(1, tasks.len())] {
            let mut stored = 0;
            for stage in 0..reference::by_tier(2, 8) {
                let moves = format!("Write; Snapshot n1; {task}; Stage {stage}; crash n1");
                let mut tab = Tab::after_moves(preset, &moves);
                let text = tab.text();
                tab.change(StepChange::LeaveOut(0));
                tab.change(StepChange::PutBack(0));
                assert_eq!(tab.text(), text, "{preset}: {moves}");
                stored += text.matches("  at ").count();
            }
            assert!(stored > 0, "{preset}: no fault after {task} has a stage");
        }
    }
}

#[test]
fn stage_survives_a_link_a_text_and_a_reload() {
    let mut sender = Tab::after_moves("etcd", "Write; Write; Cut Written; restart all");
    assert!(sender.text().contains(" at written\n"), "{}", sender.text());
    let copies = [Tab::of_link(&sender.shared()), Tab::of_text(&sender.text()), sender.reloaded()];
    for mut tab in copies {
        tab.change(slower());
        assert_eq!(tab.last_stage(1), "Written");
    }
}

#[test]
fn fault_of_an_earlier_release_keeps_its_stage() {
    let mut sender = Tab::after_moves("etcd", "Write; Write; Cut Written; restart all");
    let mut link = sender.shared();
    // Such a link has no `at` line, and only the groups.
    sim_tools::steps::FaultStages::take_all(&mut link.scenario);
    let groups = postcard::to_vec(sender.session.run().journal.groups(BranchId(0)).as_slice());
    link.view = Caption::of_groups(&STANDARD_NO_PAD.encode(groups.expect("plain data")));
    let mut first = Tab::of_link(&link);
    for mut tab in [Tab::of_link(&first.shared()), first] {
        tab.change(slower());
        assert_eq!(tab.last_stage(1), "Written");
    }
}

#[test]
fn only_the_stored_stage_counts_whatever_the_time_is() {
    // The record is written at 2.001 s, and synced at 2.011 s.
    let cluster = "cluster etcd nodes=1 seed=1 latency=1ms sync=10ms\n1s put a 1\n2s put a 2";
    for (crash, keeps_stage) in [
        ("2005ms crash all\nat written", true),
        ("2001000001ns crash all\nat written", true),
        ("2005ms crash all", false),
        ("2001000001ns crash all", false),
        // The run contradicts this stage.
        ("2005ms crash all\nat committed", false),
    ] {
        let mut tab = Tab::of_text(&format!("{cluster}\n{crash}"));
        let crash_ns = |tab: &mut Tab| {
            let lines = tab.session.run().scenario().lines;
            let Statement::At(at_ns, _) = lines[2].statement else { panic!("a command") };
            at_ns
        };
        assert_eq!(tab.last_stage(1), "Written", "{crash}");
        let typed_ns = crash_ns(&mut tab);
        tab.change(slower());
        assert_eq!(crash_ns(&mut tab) != typed_ns, keeps_stage, "{crash}");
    }
}
