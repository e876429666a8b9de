//! Undo, actions in the past, and a scenario's own future.

use super::*;

fn visiting(lines: &str) -> Tab {
    let scenario = Scenario::parse(&format!("{SCENARIO}{lines}")).unwrap();
    Tab::of(
        Session::new(Run::of_scenario(&scenario), MemoryReason::Visiting),
        MemoryStore::default(),
    )
}

fn undo(tab: &mut Tab) {
    assert!(tab.frame().playback.can_undo);
    tab.command(Command::Undo);
    tab.play(3);
}

/// Plays for several virtual seconds, past any action that should have been dropped.
fn play_on(tab: &mut Tab) {
    tab.command(Command::Play { speed: Some(Speed { num: 10, den: 1 }) });
    tab.play(80);
}

#[test]
fn undo_takes_back_all_lines_of_a_task_and_keeps_them_as_a_branch() {
    let mut tab = Tab::by_hand("etcd");
    assert!(!tab.frame().playback.can_undo);
    tab.write("cat");
    tab.start(Task::CompactLog(tab.leader()));
    tab.watch();
    let all = tab.recorded();
    undo(&mut tab);
    assert_eq!(tab.frame().action.undone, Some((all[2].clone(), Some(tab.leader()))));
    assert!(tab.frame().playback.playing);
    play_on(&mut tab);
    assert_eq!((all.len(), tab.recorded(), tab.lines.len()), (3, all[..1].to_vec(), 1));
    tab.assert_replays();
    let mut tab = tab.reloaded();
    assert_eq!(tab.recorded(), [&all[0], "reload"]);
    tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    tab.play(3);
    assert_eq!(tab.recorded(), all);
}

#[test]
fn undo_after_a_reload_takes_back_the_last_write() {
    for preset in PRESETS {
        let mut tab = Tab::by_hand(preset);
        tab.write("cat");
        tab.write("dog");
        tab.watch();
        let mut tab = tab.reloaded();
        undo(&mut tab);
        let action = tab.frame().action;
        assert!(action.undone.is_some() && action.stage.is_none(), "{preset}: {action:?}");
        play_on(&mut tab);
        tab.assert_replays();
        let mut tab = tab.reloaded();
        tab.start(Task::Read("pet".to_owned()));
        assert_eq!(
            tab.watch().last().unwrap().sentence,
            "The client gets the value cat.",
            "{preset}"
        );
    }
}

#[test]
fn undo_after_a_reload_shows_no_earlier_state_on_its_way() {
    let mut tab = Tab::by_hand("etcd");
    tab.write("cat");
    tab.write("dog");
    tab.watch();
    let mut tab = tab.reloaded();
    let before = tab.frame().view.annotations.values;
    tab.command(Command::Undo);
    let mut turns = 0;
    while tab.frame().playback.span.is_passing {
        assert_eq!(tab.frame().view.annotations.values, before);
        let mut looks = 0..1;
        tab.session.run_mut().turn(0, &mut || looks.next().is_none());
        turns += 1;
    }
    assert!(turns > 1, "the way back has frames");
    assert_ne!(tab.frame().view.annotations.values, before);
}

#[test]
fn undo_of_a_power_cut_pauses_at_the_stage_of_the_interrupted_write() {
    for (stage, is_in_the_past) in [("Sent", true), ("Written", false), ("Written", true)] {
        let mut tab = Tab::by_hand("etcd");
        tab.write("cat");
        if is_in_the_past {
            tab.watch();
        }
        tab.go_to(stage);
        tab.cut_at(stage);
        tab.watch();
        let all = tab.recorded();
        undo(&mut tab);
        assert_eq!((all.len(), tab.recorded()), (2, all[..1].to_vec()), "{stage}");
        let Frame { action, playback, .. } = tab.frame();
        let (_, shown) = action.stage.expect("the write has its stages again");
        assert!(shown.name.words() == stage && !playback.playing, "paused at {}", shown.name);
        tab.command(Command::Play { speed: None });
        assert_eq!(tab.watch().last().unwrap().name, sim::view::StageName::InTheDatabase);
        tab.assert_replays();
    }
}

#[test]
fn undo_after_reloads_takes_back_a_whole_task() {
    let mut tab = Tab::by_hand("etcd");
    tab.write("cat");
    tab.start(Task::CompactLog(tab.leader()));
    tab.watch();
    let all = tab.recorded();
    let mut tab = tab.reloaded();
    // This stores the restored lines again.
    tab.type_in("help");
    let mut tab = tab.reloaded();
    undo(&mut tab);
    assert_eq!((all.len(), tab.recorded()), (3, all[..1].to_vec()));
}

#[test]
fn branch_after_a_reload_does_not_repeat_the_old_future() {
    let mut tab = Tab::by_hand("etcd");
    tab.type_in("on n2 put a 1");
    tab.watch();
    let event = tab.world().event();
    tab.type_in("crash n1");
    tab.type_in("put a 2");
    tab.watch();
    let mut tab = tab.reloaded();
    // The second branch starts where the first did, and replays through the same checkpoints.
    for line in ["on n2 put b 9", "on n2 put c 7"] {
        tab.ask(Request::Seek(event));
        tab.play(1);
        tab.type_in(line);
        play_on(&mut tab);
        assert_eq!(tab.recorded(), ["on n2 put a 1", line]);
        tab.ask(Request::Seek(event + 1_000));
        tab.play(1);
        assert_eq!(tab.recorded(), ["on n2 put a 1", line], "also when it is replayed");
        tab.assert_replays();
    }
}

#[test]
fn branch_of_a_scenario_lists_its_remaining_commands_when_they_run() {
    let mut tab = visiting("3s crash n3\n");
    play_on(&mut tab);
    tab.command(Command::SeekTime { at_ns: 2_000_000_000 });
    tab.play(1);
    tab.type_in("put a 1");
    play_on(&mut tab);
    assert_eq!(
        tab.lines.iter().map(|line| &line.line).collect::<Vec<_>>(),
        ["put a 1", "crash n3"]
    );
}

#[test]
fn scenario_pauses_once_at_its_end() {
    let mut tab = visiting("3s crash n3\n4s end\n");
    tab.look_at(Node(1));
    play_on(&mut tab);
    let Frame { playback, view, .. } = tab.frame();
    assert_eq!(
        (playback.playing, view.cluster.now_ns, playback.span.end_ns),
        (false, 4_000_000_000, 4_000_000_000)
    );
    play_on(&mut tab);
    assert!(tab.frame().playback.playing);
}
