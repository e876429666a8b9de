//! Reads in the past, long replays, stored branches and unsaved changes: none of them loses a write.

use super::*;

/// Writes `cat` and then `dog`. Returns an event between the two.
fn write_both(tab: &mut Tab) -> u64 {
    tab.write("cat");
    tab.watch();
    let event = tab.world().event();
    tab.write("dog");
    tab.watch();
    event
}

fn seek(tab: &mut Tab, event: u64) {
    let id = tab.ask(Request::Seek(event));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
}

fn read(tab: &mut Tab) -> String {
    tab.start(Task::Read("pet".to_owned()));
    tab.watch();
    last_output(tab)
}

fn last_output(tab: &Tab) -> String {
    let answer = tab.lines.last().unwrap().answer.as_ref().unwrap();
    answer.output.english().lines().last().unwrap_or_default().to_owned()
}

/// Takes turns that have time for only a few events, as a long replay does.
fn crawl(tab: &mut Tab, turns: u32) {
    for _ in 0..turns {
        let mut looks = 0..1;
        tab.real_ns += 300_000_000;
        tab.session.turn(tab.real_ns, &mut || looks.next().is_none());
        tab.hear();
        tab.complete_one();
    }
    assert!(tab.session.run().player().is_seeking(), "the replay is not over");
}

fn long_run() -> Tab {
    let mut tab = Tab::by_hand("etcd");
    seek(&mut tab, 1_000);
    write_both(&mut tab);
    tab.reloaded()
}

/// Returns a cluster that no scenario reproduces, like one that was booted from files.
pub(super) fn without_beginning(preset: &str) -> Tab {
    with_room_for_branches(preset, u64::MAX)
}

fn with_room_for_branches(preset: &str, bytes: u64) -> Tab {
    let mut world = World::of_scenario(&Scenario::parse(welcome(preset).unwrap()).unwrap());
    sim::console::enter(&mut world, "restart all").unwrap();
    world.run_until(1);
    world.forget_recorded();
    assert!(!world.remembers_all());
    let keeper = Keeper::anew(0, &world).with_room_for_branches(bytes);
    Tab::of(Session::new(Run::new(world, true), keeper), MemoryStore::default()).settled()
}

#[test]
fn past_read_gets_the_old_value_and_leaves_the_run_alone() {
    for preset in PRESETS {
        let mut tab = Tab::by_hand(preset);
        let event = write_both(&mut tab);
        for _ in 0..2 {
            seek(&mut tab, event);
            let fingerprint = tab.session.run().world().fingerprint();
            tab.start(Task::Read("pet".to_owned()));
            assert_eq!(tab.frame().action.past_read.unwrap().1, "The client gets the value cat.");
            assert_eq!(last_output(&tab), "cat", "{preset}");
            assert_eq!(
                (tab.world().event(), tab.session.run().world().fingerprint()),
                (event, fingerprint)
            );
            tab = tab.reloaded();
        }
        assert_eq!(read(&mut tab), "dog", "{preset}");
    }
}

#[test]
fn past_read_on_an_isolated_leader_tells_the_value_and_not_the_election() {
    let mut tab = Tab::by_hand("ensemble-3");
    tab.write("cat");
    tab.frames();
    let leader = tab.leader();
    tab.perform(&format!("isolate {leader}"));
    tab.frames();
    tab.go_to("Isolated");
    tab.start_with(
        Task::Read("pet".to_owned()),
        TaskOptions { server: Some(leader), consent: None },
    );
    assert_eq!(tab.frame().action.past_read.unwrap().1, "The client gets the value cat.");
}

#[test]
fn past_line_starts_a_branch_only_if_it_does_more_than_read() {
    let etcd: [&[&str]; 2] = [
        &[
            "get pet",
            "member list",
            "endpoint status",
            "etcdctl get pet | wc -l",
            "etcdctl endpoint status --cluster",
        ],
        &["put a 1", "defrag", "watch pet", "crash n1", "etcdctl get pet && etcdctl put a 1"],
    ];
    let zookeeper: [&[&str]; 2] =
        [&["get /pet", "ls /", "stat /pet", "srvr"], &["get -w /pet", "delete /pet"]];
    for (preset, [reads, changes]) in [("etcd", etcd), ("zookeeper", zookeeper)] {
        let mut tab = Tab::by_hand(preset);
        let event = write_both(&mut tab);
        for line in reads.iter().chain(changes) {
            tab.ask(Request::Branch(BranchId(0), BranchAct::Open));
            seek(&mut tab, event);
            let id = tab.console(line);
            assert!(matches!(tab.answer(id), Ok(Answer::Console(answer)) if answer.ok), "{line}");
            assert_eq!(tab.session.run().branch().0 != 0, changes.contains(line), "{line}");
            assert_eq!(
                tab.session.timeline().left,
                changes.contains(line).then_some(BranchId(0)),
                "{line}"
            );
        }
    }
}

#[test]
fn past_read_at_a_revision_starts_no_branch() {
    let mut tab = Tab::by_hand("etcd");
    let event = write_both(&mut tab);
    seek(&mut tab, event);
    tab.start(Task::ReadRevision(tab.leader(), 2));
    assert_eq!((&*last_output(&tab), tab.session.run().branch().0), ("cat", 0));
}

#[test]
fn past_read_has_its_own_shell_variables() {
    let mut tab = Tab::by_hand("etcd");
    let event = write_both(&mut tab);
    tab.output("NOW=1");
    seek(&mut tab, event);
    tab.output("OLD=$(etcdctl get pet --print-value-only)");
    assert_eq!((tab.output("echo $OLD").trim(), tab.session.run().branch().0), ("cat", 0));
    tab.command(Command::Newest);
    assert_eq!(tab.output("echo $NOW$OLD").trim(), "1");
}

#[test]
fn replay_reports_progress_and_changes_nothing_if_it_is_cancelled() {
    let mut tab = long_run();
    let event = tab.world().event();
    tab.command(Command::Undo);
    crawl(&mut tab, 1);
    assert_eq!(tab.frame().playback.replay_percent, None, "a short replay has no notice");
    crawl(&mut tab, 15);
    let before = tab.frame().playback.replay_percent.unwrap();
    crawl(&mut tab, 15);
    assert!((before + 1..100).contains(&tab.frame().playback.replay_percent.unwrap()));
    let refused = tab.ask(Request::Task(Task::Delete("pet".to_owned()), TaskOptions::default()));
    assert_eq!(tab.answer(refused), Err(Refusal::Replaying));
    let waiting = tab.console("del pet");
    tab.command(Command::CancelReplay);
    assert!(tab.answer(waiting).is_err());
    assert_eq!((tab.world().event(), tab.frame().playback.playing), (event, true));
    assert_eq!((read(&mut tab).as_str(), tab.session.run().branch().0), ("dog", 0));
}

#[test]
fn replay_returns_to_an_earlier_time_if_the_user_leaves() {
    let mut tab = long_run();
    seek(&mut tab, 900);
    tab.command(Command::SeekTime { at_ns: tab.world().now_ns() / 2 });
    crawl(&mut tab, 2);
    tab.session.leave();
    assert_eq!(tab.world().event(), 900);
}

#[test]
fn replay_holds_back_an_action_until_it_has_arrived() {
    let mut tab = long_run();
    tab.command(Command::Undo);
    crawl(&mut tab, 2);
    let write = tab.console("put a 1");
    let text = tab.ask(Request::Text);
    assert!(matches!(tab.answer(text), Ok(Answer::Text(text)) if text.contains("put a 1")));
    assert!(matches!(tab.answer(write), Ok(Answer::Console(answer)) if answer.ok));
    assert_eq!(read(&mut tab), "cat");
}

#[test]
fn replay_of_a_stored_branch_survives_a_reload_on_its_way() {
    let mut tab = long_run();
    tab.command(Command::Undo);
    tab.play(3);
    let mut tab = tab.reloaded();
    tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    crawl(&mut tab, 5);
    let mut tab = Tab::reopened(tab.shelf).settled();
    assert_eq!(read(&mut tab), "cat");
    tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    // The user still sees the other branch.
    tab.command(Command::Undo);
    assert_eq!(tab.output("get pet"), "pet\ndog");
}

#[test]
fn branch_without_a_scenario_keeps_its_disks_and_its_console() {
    for preset in PRESETS {
        let mut tab = without_beginning(preset);
        write_both(&mut tab);
        tab.command(Command::Undo);
        tab.play(3);
        for (value, lines) in [("dog", 2), ("cat", 1), ("dog", 3)] {
            tab = tab.reloaded();
            tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
            assert!(tab.frame().playback.playing, "its servers restart");
            assert_eq!(tab.lines.len(), lines, "{preset}");
            assert_eq!(read(&mut tab), value, "{preset}");
        }
    }
}

#[test]
fn branch_beyond_the_limit_is_reported() {
    let mut measured = without_beginning("etcd");
    write_both(&mut measured);
    let mut tab = with_room_for_branches("etcd", measured.world().file_bytes());
    write_both(&mut tab);
    for has_unsaved_work in [false, true] {
        tab.command(Command::Undo);
        tab.play(3);
        assert_eq!(tab.session.has_unsaved_work(), has_unsaved_work);
    }
    let omitted: Vec<bool> =
        tab.session.timeline().branches.iter().map(|branch| branch.is_omitted).collect();
    assert_eq!(omitted, [false, true, false]);
    assert_eq!(tab.opened_file().timeline().branches().len(), 3);
    assert!(tab.session.has_unsaved_work());
}

#[test]
fn unsaved_changes_begin_with_a_write_and_end_when_the_store_has_the_copy() {
    let run = Run::of_scenario(&Scenario::parse(&format!("{SCENARIO}1s put a 1")).unwrap());
    let mut tab =
        Tab::of(Session::new(run, MemoryReason::Visiting), MemoryStore::default()).settled();
    for (line, is_change) in [("help", false), ("get a", false), ("put b 2", true)] {
        let command =
            Command::Ask(0, Request::Console { at: None, line: line.to_owned(), drive: false });
        tab.session.note_user_command(&command);
        tab.output(line);
        assert_eq!(tab.session.has_unsaved_changes(), is_change, "{line}");
    }
    tab.session.save_as_copy();
    tab.turn();
    assert!(tab.session.has_unsaved_changes());
    assert!(matches!(tab.statuses.last(), Some(StorageStatus::Persistent { stalled: true, .. })));
    tab.complete_one();
    assert!(!tab.session.has_unsaved_changes());
    assert!(matches!(tab.statuses.last(), Some(StorageStatus::Persistent { stalled: false, .. })));
}

#[test]
fn unsaved_cluster_whose_store_was_deleted_counts_without_a_change() {
    for (why, is_unsaved) in [(MemoryReason::Deleted, true), (MemoryReason::TakenOver, false)] {
        let mut tab = Tab::fresh(SCENARIO);
        tab.session.go_on_in_memory(why);
        assert_eq!(tab.session.has_unsaved_changes(), is_unsaved, "{why:?}");
    }
}

#[test]
fn unsaved_changes_include_a_write_that_waits_for_an_election() {
    let mut run = Run::of_scenario(&Scenario::parse(SCENARIO).unwrap());
    run.start(&Task::Write { key: "a".to_owned(), value: "1".to_owned() }, &TaskOptions::default())
        .unwrap();
    assert!(run.world().given().is_empty() && run.has_changes());
}

#[test]
fn reload_promises_the_acknowledged_writes_only_if_it_keeps_them() {
    for (fault, is_lost) in
        [("disk slow n1 5ms", false), ("skip-sync log", true), ("disk lie n1", true)]
    {
        let mut tab = Tab::by_hand("zookeeper");
        tab.write("cat");
        tab.watch();
        tab.type_in(fault);
        tab.write("dog");
        tab.watch();
        let id = tab.ask(Request::Flushed);
        assert_eq!(tab.answer(id), Ok(Answer::Done));
        let recovery = revive(tab.shelf.read()).expect("it is stored").recovery;
        let value = tab.reloaded().world().machine(Node(1)).server().unwrap().value(b"/pet");
        assert_eq!(
            (recovery.may_lose_writes, value.unwrap() != b"dog"),
            (is_lost, is_lost),
            "{fault}"
        );
    }
}

#[test]
fn file_with_foreign_disks_is_saved_only_on_request() {
    for (mut saved, needs_copy) in
        [(Tab::by_hand("etcd"), true), (without_beginning("etcd"), false)]
    {
        let session = Session::new(saved.opened_file(), MemoryReason::Visiting);
        let mut tab = Tab::of(session, MemoryStore::default()).settled();
        tab.session.note_user_command(&Command::Undo);
        tab.perform("crash n1");
        assert_eq!(
            (tab.session.needs_copy(), tab.session.needs_warning()),
            (needs_copy, !needs_copy)
        );
    }
}

#[test]
fn new_branch_waits_for_the_slice_in_flight() {
    let mut tab = Tab::by_hand("etcd");
    let event = write_both(&mut tab);
    seek(&mut tab, event);
    tab.ask(Request::Flushed);
    tab.turn();
    assert_eq!(tab.pending.len(), 1);
    let id = tab.console("put pet owl");
    (0..200).for_each(|_| tab.turn());
    assert!(matches!(tab.statuses.last(), Some(StorageStatus::Persistent { stalled: true, .. })));
    assert_eq!((tab.session.run().branch().0, tab.pending.len()), (1, 1));
    assert!(tab.answer(id).is_ok());
    assert_eq!(read(&mut tab.reloaded()), "owl");
}

#[test]
fn reload_after_a_change_without_a_revision_violates_nothing() {
    for version in ["3.4", "3.6"] {
        for line in ["compact 2", "lease grant 900", "lease revoke 1"] {
            let mut tab =
                Tab::fresh(&format!("cluster etcd nodes=3 seed=7 tick=20ms version={version}"))
                    .settled();
            for line in ["lease grant 900 --id 1", "put a 1", line] {
                tab.output(line);
            }
            tab.play(30);
            let tab = tab.reloaded();
            assert_eq!(tab.world().checks().results().violations(), [], "{version}: {line}");
        }
    }
}
