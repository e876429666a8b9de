//! A task changes the user's data only after it has said so.

use super::*;

#[test]
fn offer_runs_no_line_until_the_user_accepts_it() {
    let n1 = Node(1);
    for (preset, task) in [
        ("etcd", Task::CompactKeys(n1)),
        ("etcd", Task::Defragment(n1)),
        ("zookeeper", Task::Purge(n1)),
    ] {
        let mut tab = Tab::by_hand(preset);
        if preset == "etcd" {
            tab.type_in("on n1 defrag");
            tab.watch();
        }
        let before = tab.recorded();
        let outdated =
            TaskOptions { server: None, consent: Some("another offer".to_owned().into()) };
        for options in [TaskOptions::default(), outdated] {
            tab.start_with(task.clone(), options);
            tab.play(20);
            let offer = tab.frame().action.offer.expect("an offer");
            assert!(offer.sentence.contains("filler"), "{}", offer.sentence);
            assert_eq!(tab.recorded(), before, "{task:?}");
        }
        tab.start(task.clone());
        tab.watch();
        assert!(tab.recorded().iter().any(|line| line.contains("filler")), "{task:?}");
        assert_eq!(tab.frame().action.offer, None);
    }
}

#[test]
fn offer_comes_before_a_defragmentation_compacts_the_history() {
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::WriteMany("pet".to_owned()));
    tab.type_in("on n1 defrag");
    tab.start_with(Task::Defragment(Node(1)), TaskOptions::default());
    assert_eq!(tab.frame().action.offer.expect("an offer").button, "Compact keys and defragment");
    tab.command(Command::DeclineOffer);
    assert_eq!(tab.frame().action.offer, None);
}

#[test]
fn simulator_commands_draw_no_client() {
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::CompactLog(Node(1)));
    for Frame { view, .. } in tab.frames() {
        assert_eq!(view.annotations.clients, []);
    }
    assert_eq!(tab.recorded().len(), 2, "a snapshot and a compaction");
}
