//! Tests that the console's output matches etcdctl's.

use crate::support::{typed, world};
use sim::World;
use sim::console::{Entered, enter};
use sim::engine::ENGINES;
use sim::scenario::{Node, SECOND_NS};

fn serving() -> World {
    let mut world = world("cluster etcd nodes=3 seed=42\n");
    world.run_until(3 * SECOND_NS);
    world
}

#[test]
fn a_session_reads_as_with_etcdctl() {
    let mut world = serving();
    for (line, printed) in [
        ("put greeting hello", "OK"),
        ("put greeting 'hello world'", "OK"),
        ("put other x", "OK"),
        ("get greeting", "greeting\nhello world"),
        ("get greeting --rev 2", "greeting\nhello"),
        ("get g --prefix --keys-only", "greeting\n"),
        ("get '' --prefix", "greeting\nhello world\nother\nx"),
        ("get a z --limit 1", "greeting\nhello world"),
        ("get a z --count-only", "2"),
        ("get nothing", ""),
        ("on n3 get greeting --consistency=s", "greeting\nhello world"),
        ("compact 3", "compacted revision 3"),
        ("del greeting", "1"),
        ("del greeting", "0"),
        ("del '' --prefix", "1"),
    ] {
        let answer = typed(&mut world, line);
        assert_eq!(
            (answer.output.english(), answer.error, answer.ok),
            (printed, None, true),
            "{line}"
        );
    }
}

#[test]
fn the_raft_log_of_one_server_is_worked_on_by_hand() {
    let mut world = world("cluster etcd nodes=3 seed=42 catch-up=0\n2s put a 1\n2s put a 2\n");
    world.run_until(3 * SECOND_NS);
    let index = world.machine(Node(2)).last_status().applied;
    for (line, printed) in [
        ("snapshot take n2", Ok(format!("n2 saved a snapshot at index {index}"))),
        (
            "snapshot take n2",
            Err(format!(
                "no entry was applied since the snapshot at index {index} (ErrSnapOutOfDate)"
            )),
        ),
        (
            "raft compact n2 9999",
            Err(format!(
                "the last snapshot covers entries up to {index}; later ones are needed for a restart"
            )),
        ),
        (
            "raft compact n2 1",
            Err(format!("entries up to {index} are compacted already (ErrCompacted)")),
        ),
        (
            "on n3 raft compact 1",
            Err("the last snapshot covers entries up to 0; later ones are needed for a restart"
                .to_owned()),
        ),
    ] {
        let answer = typed(&mut world, line);
        let found =
            if answer.ok { Ok(answer.output) } else { Err(answer.error.unwrap_or_default()) };
        assert_eq!(
            found,
            printed.map(Into::into).map_err(|why| format!("Error: {why}").into()),
            "{line}"
        );
    }
    let twice = enter(&mut world, "on n1 snapshot take n2").unwrap_err().to_string();
    assert!(twice.contains("the server is named twice"), "{twice}");
}

#[test]
fn errors_are_those_of_etcd() {
    let mut world = serving();
    typed(&mut world, "put a 1");
    typed(&mut world, "put a 2");
    typed(&mut world, "compact 3");
    for (line, printed) in [
        ("get a --rev 2", "Error: etcdserver: mvcc: required revision has been compacted"),
        ("get a --rev 9", "Error: etcdserver: mvcc: required revision is a future revision"),
        ("compact 2", "Error: etcdserver: mvcc: required revision has been compacted"),
        ("put '' x", "Error: etcdserver: key is not provided"),
    ] {
        let answer = typed(&mut world, line);
        assert_eq!((answer.error.as_deref(), answer.ok), (Some(printed), false), "{line}");
        assert!(answer.took_ns > 0, "{line}");
    }
}

#[test]
fn members_and_status_are_lines_with_commas() {
    let mut world = serving();
    let members = typed(&mut world, "member list").output;
    let first = "5440ff22fe632778, started, n1, http://n1:2380, http://n1:2379, false";
    assert!(members.lines().count() == 3 && members.contains(first), "{members}");
    let status = typed(&mut world, "on n1 endpoint status").output;
    assert!(status.starts_with("n1:2379, 5440ff22fe632778, 3.4.34, "), "{status}");
}

#[test]
fn a_write_of_unknown_outcome_says_so() {
    let mut world = serving();
    typed(&mut world, "partition n1 | n2 n3");
    let answer = typed(&mut world, "on n1 put a 1");
    let error = answer.error.expect("nobody answered");
    assert_eq!(
        error,
        "Error: context deadline exceeded\nOutcome unknown: the write may or may not take effect."
    );
    assert_eq!(answer.took_ns, 5 * SECOND_NS);
}

#[test]
fn laboratory_commands_say_what_they_did() {
    let mut world = serving();
    let leader = world.leader().expect("somebody leads");
    let flip = "flip n1 leader 0";
    assert_eq!(typed(&mut world, flip).output, flip, "that is the name of a file");
    assert_eq!(typed(&mut world, "crash leader").output, format!("crash leader ({leader})"));
    assert_eq!(world.leader(), None);
    assert_eq!(typed(&mut world, "crash leader").output, "crash leader: skipped, no leader");
    assert_eq!(typed(&mut world, "restart all").output, "restart all");
}

#[test]
fn help_lists_every_verb_but_those_of_recordings_and_explains_each() {
    let mut world = serving();
    let help = typed(&mut world, "help").output;
    for verb in sim::scenario::verbs(ENGINES[0]) {
        let is_listed = !["call", "client"].contains(&verb.name);
        assert_eq!(help.contains(&format!("\n  {} ", verb.name)), is_listed, "{}", verb.name);
        assert!(typed(&mut world, &format!("help {}", verb.name)).output.contains(verb.usage));
    }
    assert!(!typed(&mut world, "help nothing").ok);
    assert_eq!(world.recorded_lines().len(), 0, "help is no action");
}

#[test]
fn a_wrong_line_changes_nothing() {
    let mut world = serving();
    let before = (world.event(), world.fingerprint());
    let error = enter(&mut world, "crsh n1").expect_err("there is no such command");
    assert_eq!(error.suggestions, ["crash"]);
    world.settle();
    assert_eq!((world.event(), world.fingerprint()), before);
}

/// The answers that etcdctl and servers of 3.4.23 gave to the same.
#[test]
fn alarms_are_disarmed_one_by_one() {
    let mut world = world("cluster etcd nodes=3 seed=42 quota=65536B version=3.4.23\n");
    world.run_until(3 * SECOND_NS);
    let value = "x".repeat(9000);
    let mut full = (0..9).map(|key| typed(&mut world, &format!("put k{key} {value}")));
    assert_eq!(
        full.find_map(|answer| answer.error).as_deref(),
        Some("Error: etcdserver: mvcc: database space exceeded")
    );
    let alarms = typed(&mut world, "alarm list").output;
    assert!(alarms.contains("alarm:NOSPACE"), "{alarms}");
    assert_eq!(typed(&mut world, "alarm disarm").output, alarms, "what was disarmed");
    assert_eq!(typed(&mut world, "alarm list").output, "");
}

#[test]
fn a_follower_refuses_a_change_of_members_that_the_cluster_cannot_bear() {
    let mut world = serving();
    let leader = world.leader().expect("somebody leads");
    let mut others = world.up().filter(|node| *node != leader);
    let (one, dead) = (others.next().expect("two follow"), others.next().expect("two follow"));
    drop(others);
    typed(&mut world, &format!("kill {dead}"));
    world.run_until(30 * SECOND_NS);
    let answer = typed(&mut world, &format!("on {one} member remove {leader}"));
    assert_eq!(answer.error.as_deref(), Some("Error: etcdserver: unhealthy cluster"));
}

#[test]
fn a_watch_leaves_a_server_that_has_no_leader() {
    let mut world = serving();
    typed(&mut world, "on n1 watch a");
    typed(&mut world, "isolate n1");
    world.run_until(15 * SECOND_NS);
    typed(&mut world, "on n2 put a 1");
    world.run_until(20 * SECOND_NS);
    let watcher = world.clients().watchers().next().expect("it watches");
    assert_eq!((watcher.events, watcher.ended.as_deref()), (1, None), "told by {}", watcher.node);
}

#[test]
fn a_refused_transaction_takes_effect_where_nobody_waits_for_it() {
    for (version, copies) in [("3.4.23", 2), ("3.4.34", 0)] {
        let mut world = world(&format!("cluster etcd nodes=3 seed=42 version={version}\n"));
        world.run_until(3 * SECOND_NS);
        let refused = typed(&mut world, "txn then 'put y 1' 'get a --rev 99'");
        assert!(refused.error.expect("no such revision").contains("future revision"));
        world.run_until(6 * SECOND_NS);
        let mut has_it = |node: &&str| {
            let read = format!("on {node} get y --consistency=s");
            typed(&mut world, &read).output == "y\n1"
        };
        assert_eq!(
            ["n1", "n2", "n3"].iter().filter(|node| has_it(node)).count(),
            copies,
            "{version}"
        );
    }
}

#[test]
fn a_line_without_a_server_goes_to_one_that_hears_a_majority_and_is_recorded_with_its_name() {
    let mut world = serving();
    typed(&mut world, "partition n1 | n2 n3");
    let answer = typed(&mut world, "put a 1");
    assert_eq!((answer.output.english(), answer.node), ("OK", Some(Node(2))), "{answer:?}");
    assert!(world.recorded().to_string().contains(" on n2 put a 1\n"), "{}", world.recorded());
    typed(&mut world, "heal");
    typed(&mut world, "pause n1");
    assert_eq!(typed(&mut world, "put a 2").node, Some(Node(2)), "n1 is paused");
}

#[test]
fn restart_reports_a_server_that_is_already_running() {
    let mut world = serving();
    for line in [
        "restart n2",
        "restart all",
        "restart leader",
        "restart n1 existing",
        "restart n1 force-new-cluster",
    ] {
        let output = typed(&mut world, line).output;
        assert_eq!(output.english(), format!("{line}: skipped, already running"));
    }
    assert!(world.machines().iter().all(|machine| machine.boots() == 1));

    // The kill has not run yet when the restart is entered.
    enter(&mut world, "kill n2").unwrap();
    assert_eq!(typed(&mut world, "restart n2").output, "restart n2");
    world.run_until(world.now_ns() + SECOND_NS);
    assert_eq!(world.machine(Node(2)).boots(), 2);

    typed(&mut world, "crash n3");
    assert_eq!(typed(&mut world, "restart all").output, "restart all");
}

#[test]
fn options_of_the_client_program_are_refused_and_run_nothing() {
    let mut world = serving();
    for line in ["--endpoints=n2:2379 put x 1", "--endpoints n2:2379 put x 1", "-w json put x 1"] {
        let Ok(Entered::Answered(answer)) = enter(&mut world, line) else { panic!("{line} ran") };
        let option = line.split([' ', '=']).next().unwrap();
        assert!(!answer.ok && answer.error.unwrap().to_string().contains(option), "{line}");
    }
    assert_eq!(typed(&mut world, "get x").output.to_string(), "");
}

#[test]
fn help_begins_with_examples_and_lists_the_crash_points() {
    let mut world = serving();
    let help = typed(&mut world, "help").output.to_string();
    let examples: Vec<&str> = help.split("\n\n").nth(1).unwrap().lines().skip(1).collect();
    assert_eq!(examples.len(), 5, "{help}");
    assert!(examples.iter().all(|line| enter(&mut world, line).is_ok()), "{examples:?}");
    assert!(typed(&mut world, "help crash").output.to_string().contains("wal-append"));
}
