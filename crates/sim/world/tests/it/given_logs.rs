//! Tests clusters whose servers start with given logs, as in the Raft paper's figures.

use crate::support::{command, run_for, scenario, typed, world};
use etcd_datadir::{DataDir, Verdict};
use sim::engine::etcd::DATA_DIR;
use sim::link::Link;
use sim::scenario::{Node, SECOND_NS};
use sim::{Scenario, World};

/// Figure 7 of the paper: (a) to (f) are n1 to n6, and n7 has led until now.
const FIGURE_7: &str = "\
cluster etcd nodes=7 seed=1
log n1 1 1 1 4 4 5 5 6 6
log n2 1 1 1 4
log n3 1 1 1 4 4 5 5 6 6 6 6
log n4 1 1 1 4 4 5 5 6 6 6 7 7
log n5 1 1 1 4 4 4 4
log n6 1 1 1 2 2 2 3 3 3 3 3
log n7 1 1 1 4 4 5 5 6 6 6
";

/// Terms of the entries that a server's own log has after the snapshot.
fn terms(world: &World, node: u32) -> Vec<u64> {
    let server = world.machine(Node(node)).server().expect("it runs").etcd().server().view();
    server.entries(1001..server.log().last_index + 1).iter().map(|entry| entry.term).collect()
}

fn is_sound(world: &mut World) {
    world.finish_checks();
    assert_eq!(world.checks().results().violations(), [], "every promise is kept");
}

#[test]
fn servers_begin_with_the_given_logs_and_nothing_committed() {
    let mut world = world(FIGURE_7);
    world.run_until(SECOND_NS / 10);
    for (node, log) in (1..).zip(scenario(FIGURE_7).cluster.logs) {
        let given: Vec<u64> = log.terms.iter().map(|term| u64::from(*term)).collect();
        assert_eq!(terms(&world, node), given, "n{node}");
        let status = world.machine(Node(node)).last_status();
        assert_eq!((status.term, status.vote, status.commit), (7, None, 1000), "n{node}");
    }
}

#[test]
fn entries_of_the_log_that_wins_are_committed_and_all_others_go() {
    let mut world = world(FIGURE_7);
    // n1 has the most up-to-date log of these four servers.
    for line in ["crash n7", "partition n1 n2 n5 n6 | n3 n4"] {
        world.perform(command(line));
    }
    run_for(&mut world, 5);
    world.perform(command("expect leader n1"));
    world.perform(command("heal"));
    run_for(&mut world, 5);
    let of_n1 = terms(&world, 1);
    assert_eq!(of_n1[..9], [1, 1, 1, 4, 4, 5, 5, 6, 6], "what it was given");
    for node in 2..=6 {
        assert_eq!(terms(&world, node), of_n1, "n{node}");
    }
    let found = typed(&mut world, "get --prefix entry/ --keys-only").output;
    assert_eq!(found.matches("entry/").count(), 9, "{found}");
    assert_eq!(typed(&mut world, "get entry/09 --print-value-only").output.trim(), "term 6");
    assert!(world.judgements().iter().all(|judgement| judgement.ok == Some(true)));
    is_sound(&mut world);
}

#[test]
fn a_real_server_would_accept_the_directories() {
    let text = format!("{FIGURE_7}1s end\n").replace("log n2 1 1 1 4\n", "");
    let world = world(&text);
    for machine in world.machines() {
        let directory = DataDir::from_disk(&machine.disk, DATA_DIR).expect("it has one");
        let found = directory.verify(None);
        let node = machine.node();
        assert_eq!((found.verdict, &found.damage[..]), (Verdict::Boots, &[][..]), "{node}");
    }
}

#[test]
fn links_and_recordings_carry_the_logs() {
    let mut world = world(FIGURE_7);
    run_for(&mut world, 3);
    world.perform(command("put a b"));
    run_for(&mut world, 1);
    let recorded = world.recorded();
    assert!(recorded.to_string().starts_with(FIGURE_7), "{recorded}");
    let link = Link::new(recorded, world.event(), Some(world.fingerprint()), String::new());
    let opened = Link::decode(&link.encode().expect("it is small")).expect("it opens");
    let mut again = World::of_scenario(&opened.scenario);
    again.run_to_event(opened.moment);
    assert_eq!(Some(again.fingerprint()), opened.fingerprint);
}

#[test]
fn what_cannot_be_a_log_is_refused_where_it_stands() {
    let many = format!("log n1{}", " 1".repeat(100));
    for (text, place, part) in [
        ("log n1 1 2 1", (2, 12), "from 2 to"),
        ("log n1 0", (2, 8), "from 1 to"),
        ("log n1 1 x", (2, 10), "invalid number"),
        ("log n1", (2, 7), "the line ends too early"),
        ("log n4 1", (2, 5), "from n1 to n3"),
        ("log n1 1\nlog n1 1", (3, 5), "duplicate `log` line for `n1`"),
        (&many, (2, 206), "at most 99"),
        ("log n1 1 2 2\nlog n2 1 1 2", (3, 12), "n1 differs from another log before term 2"),
        ("put a b\nlog n1 1", (3, 1), "before the first command"),
        ("1s log n1 1", (2, 4), "untimed"),
    ] {
        let error = Scenario::parse(&format!("cluster etcd nodes=3 seed=1\n{text}\n"));
        let error = error.expect_err(text);
        assert_eq!((error.line, error.column), place, "{text}: {error}");
        assert!(error.to_string().contains(part), "{text}: {error}");
    }
    let drawn = Scenario::parse("cluster etcd nodes=3 members=1..3\nlog n2 1\n");
    assert!(drawn.expect_err("n2 may be no member").to_string().contains("an initial member"));
    let other = Scenario::parse("cluster zookeeper\nlog n1 1\n").expect_err("it has none");
    assert!(other.to_string().contains("only etcd supports"), "{other}");
}
