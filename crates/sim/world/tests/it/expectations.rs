//! Tests `expect` on watches and on servers that have exited.

use crate::support::{run_for, scenario, typed, world};
use sim::World;
use sim::scenario::SECOND_NS;

/// Runs the lines and gives what came of each expectation, with its detail.
fn judged(lines: &str) -> Vec<(bool, String)> {
    let scenario = scenario(&format!("cluster etcd nodes=3 seed=1\n{lines}"));
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let judgements = world.judgements().iter();
    judgements.map(|one| (one.ok == Some(true), one.detail.to_string())).collect()
}

#[test]
fn a_watch_received_what_changed_and_nothing_else() {
    let lines = "\
        1s watch a --prefix\n\
        2s put a1 one\n\
        2.1s del a1\n\
        2.2s put b two\n\
        3s expect watch put a1 one\n\
        3s expect watch del a1\n\
        3s expect watch revision 3\n\
        3s expect watch put a1 two\n\
        3s expect watch del b\n\
        3s expect watch revision 4\n\
        4s put a2 late\n\
        4s expect watch put a2 late within 1s\n";
    let judged = judged(lines);
    let ok: Vec<bool> = judged.iter().map(|(ok, _)| *ok).collect();
    assert_eq!(ok, [true, true, true, false, false, false, true], "{judged:?}");
    assert_eq!(judged[3].1, "watch --prefix a: 2 received");
}

#[test]
fn a_watch_of_compacted_history_is_cancelled_with_the_compact_revision() {
    let lines = "\
        1s put a 1\n\
        1.1s put a 2\n\
        2s compact 3\n\
        3s expect watch compacted 3\n\
        3s watch a --rev 2\n\
        3s expect watch compacted 3 within 1s\n\
        4s expect watch compacted 2\n";
    let judged = judged(lines);
    assert_eq!(judged[0], (false, "no watch was opened".to_owned()));
    assert!(judged[1].0, "{judged:?}");
    let found = "watch --rev 2 a: 0 received, compacted up to revision 3";
    assert_eq!(judged[2], (false, found.to_owned()));
}

#[test]
fn the_watches_of_a_load_are_not_the_scenarios() {
    let lines = "\
        1s load mix key=a put=1 watches=1 for=2s\n\
        4s expect watch revision 2\n\
        4s expect value a nothing\n";
    let judged = judged(lines);
    assert_eq!(judged[0], (false, "no watch was opened".to_owned()));
    assert!(judged[1].1.starts_with("the value is "), "it writes: {judged:?}");
}

#[test]
fn a_long_load_does_not_hide_what_a_watch_received_first() {
    let lines = "\
        1s watch '' --prefix\n\
        2s put greeting hello\n\
        2s load put rate=500/s for=2s\n\
        5s expect watch put greeting hello\n";
    assert!(judged(lines)[0].0);
}

#[test]
fn a_server_failed_with_the_words_that_it_exited_with() {
    let lines = "\
        2s kill n3\n\
        3s expect failed n3\n\
        3s expect failed n3 'signal: killed'\n\
        3s expect failed n3 lastIndex\n\
        3s expect up n3\n\
        3s crash n3\n\
        3s expect failed n3 killed\n";
    let judged = judged(lines);
    let found = |detail: &str| (false, detail.to_owned());
    assert!(judged[0].0 && judged[1].0, "{judged:?}");
    assert_eq!(judged[2..4], [(); 2].map(|()| found("n3 exited: signal: killed")));
    assert_eq!(judged[4], found("n3 is down"));
}

#[test]
fn the_console_answers_at_once_what_a_watch_received() {
    let mut world = world("cluster etcd nodes=3 seed=1\n");
    world.run_until(2 * SECOND_NS);
    typed(&mut world, "watch a");
    run_for(&mut world, 1);
    typed(&mut world, "put a 1");
    run_for(&mut world, 1);
    assert_eq!(typed(&mut world, "expect watch put a 1").output, "expect watch put a 1: passed");
    let wrong = typed(&mut world, "expect watch put a 2").error.expect("there was none");
    assert!(wrong.ends_with("failed, watch a: 1 received"), "{wrong}");
}
