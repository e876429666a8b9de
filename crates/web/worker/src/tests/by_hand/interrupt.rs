//! Faults, and requests for a chosen server, happen at the moment on screen.

use super::*;

impl Tab {
    /// Plays until a stage is on screen, and returns what the page would send with a click there.
    fn play_to(&mut self, name: &str) -> (u32, usize) {
        let at = self.stage_named(name);
        for _ in 0..200 {
            let action = self.frame().action;
            if action.stage.is_some_and(|(shown, _)| shown == at) {
                return (action.number, at);
            }
            self.real_ns += 100_000_000 - TURN_NS;
            self.play(1);
        }
        panic!("{name} is never shown");
    }
}

#[test]
fn fault_during_playback_meets_the_unsynced_write() {
    for preset in PRESETS {
        let mut tab = Tab::by_hand(preset);
        tab.write("cat");
        tab.play_to("Written");
        tab.type_in("crash leader");
        let sentence = tab.watch().remove(0).sentence;
        assert!(sentence.contains("it was not synced"), "{preset}: {sentence}");
        tab.assert_replays();
    }
}

#[test]
fn fault_that_arrives_late_happens_at_the_stage_that_the_user_saw() {
    let mut tab = Tab::by_hand("etcd");
    tab.write("cat");
    let seen = Some(tab.play_to("Written"));
    tab.play_to("Synced");
    tab.ask(Request::Perform { line: "crash all".to_owned(), seen });
    let sentence = tab.watch().remove(0).sentence;
    assert!(sentence.contains("it was not synced"), "{sentence}");
    tab.assert_replays();
}

#[test]
fn client_of_an_isolated_leader_leaves_an_uncommitted_entry() {
    for preset in ["etcd", "ensemble-3"] {
        let mut tab = Tab::by_hand(preset);
        // ZooKeeper needs a session from before the partition.
        tab.write("cat");
        tab.watch();
        let leader = tab.leader();
        tab.perform(&format!("isolate {leader}"));
        tab.play_to("Isolated");
        let write = Task::Write { key: "pet".to_owned(), value: "dog".to_owned() };
        tab.start_with(write, TaskOptions { server: Some(leader), consent: None });
        tab.go_to("Waiting");
        let log = tab.world().status(leader).unwrap();
        assert_eq!(log.last_index, log.commit + 1, "{preset}");
    }
}

#[test]
fn fault_in_the_middle_of_a_task_names_the_lines_that_it_drops() {
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::AddServer);
    tab.play_to("Voter added");
    tab.perform("crash n1");
    assert_eq!(tab.frame().action.dropped, ["restart n4"]);
    tab.perform("restart n1");
    assert_eq!(tab.frame().action.dropped, [""; 0]);
}

#[test]
fn sentences_after_a_fault_do_not_promise_what_cannot_happen() {
    for (preset, moves, untrue) in [
        ("zookeeper", "create -s /q x; Snapshot n1; crash n1; restart n1", "lost"),
        ("ensemble-3", "on n3 create /a x; create /a y; At Sent; crash n1", "is committed"),
        (
            "ensemble-3",
            "Write; isolate n3; At Isolated; on n3 set /pet dog; Cut Written",
            "can still commit",
        ),
        ("etcd", "crash n1; isolate n1", "keeps running"),
    ] {
        let mut tab = Tab::by_hand(preset);
        moves.split("; ").for_each(|line| super::stages::make_move(&mut tab, line));
        tab.command(Command::Play { speed: None });
        let sentences: Vec<_> = tab.watch().into_iter().map(|stage| stage.sentence).collect();
        assert!(
            !sentences.is_empty() && !sentences.iter().any(|one| one.contains(untrue)),
            "{sentences:?}"
        );
    }
}
