//! Tests that the log outlines, the server loop view and the run comparison match the servers' state.

use sim::scenario::SECOND_NS;
use sim::view::{LogView, Query, TurnView};
use sim::{Node, World};
use sim_tools::timeline::{Beside, Timeline};
use sim_tools::viewer::Viewer;

use crate::support::{command, etcd, raft_log, world};

const FIGURE_8: &str = include_str!("../../../../../www/scenarios/figure-8.scn");

fn logs(viewer: &mut Viewer, world: &World) -> Vec<LogView> {
    viewer.view(world, &Query { has_logs: true, ..Query::default() }).logs
}

#[test]
fn an_outline_has_the_terms_of_the_log_and_that_of_a_disk_what_the_next_start_reads() {
    let mut starts = 0;
    for seed in 1..6 {
        let mut world = world(&format!(
            "cluster etcd nodes=3 seed={seed} segment=4KiB snapshot-count=40 catch-up=8\n0s load put key=k value=9B rate=20/s\n1s chaos for=20s faults=crash,partition\n"
        ));
        let mut viewer = Viewer::new();
        for second in 2..20 {
            world.run_until(second * SECOND_NS);
            let outline = logs(&mut viewer, &world).remove(0);
            let server = world.machine(Node(1)).server().map(|it| it.etcd().server().view());
            let entries = server.map_or_default(|view| view.entries(0..u64::MAX));
            assert!(entries.iter().all(|entry| outline.term(entry.index) == Some(entry.term)));
            let mut cut = world.clone();
            cut.perform(command("crash all"));
            cut.run_until(cut.now_ns() + 1);
            let on_disk = logs(&mut Viewer::new(), &cut).remove(0);
            cut.perform(command("restart n1"));
            let runs =
                |world: &World| world.machine(Node(1)).server().is_some_and(|it| !it.is_booting());
            while !runs(&cut) && cut.now_ns() < (second + 1) * SECOND_NS && cut.step().is_some() {}
            let read = logs(&mut Viewer::new(), &cut).remove(0);
            let facts = |log: LogView| {
                let base = log.current().base;
                let terms: Vec<_> = (base.0..=log.last().0).map(|index| log.term(index)).collect();
                (base, terms, log.committed)
            };
            assert_eq!(facts(on_disk), facts(read), "seed {seed}, {second} s");
            starts += u32::from(runs(&cut));
        }
    }
    assert!(starts > 70, "{starts}");
}

#[test]
fn a_write_takes_two_turns_of_the_leader_which_then_knows_who_has_it() {
    let mut world = world("cluster etcd nodes=3 seed=1\n2s crash n3\n3s on n1 put a 1\n");
    let query = Query { node: Some(Node(1)), has_loop: true, ..Query::default() };
    let look = |world: &World| etcd(Viewer::new().view(world, &query).server.unwrap());
    while world.machine(Node(1)).last_status().last_index < 9 {
        world.step().unwrap();
    }
    let saving = look(&world).turns.turns.pop().unwrap();
    assert!(saving.is_leader && saving.must_sync && !saving.has_ended, "{saving:?}");
    assert_eq!((saving.entries, &*saving.messages[0].0), (Some((9, 9)), "MsgApp"));
    world.run_until(5 * SECOND_NS);
    let after = look(&world);
    let [saved, applied, _heartbeat] = &after.turns.turns[..] else { panic!("{:?}", after.turns) };
    assert_eq!(*saved, TurnView { has_ended: true, ..saving });
    assert_eq!(
        (applied.committed, applied.must_sync, after.turns.consistent_index),
        (Some((9, 9)), false, 9)
    );
    let known: Vec<_> = after
        .turns
        .members
        .iter()
        .flat_map(|member| &member.progress)
        .map(|it| (it.matched, &*it.state))
        .collect();
    assert_eq!(known, [(9, "StateReplicate"), (9, "StateReplicate"), (8, "StateProbe")]);
}

#[test]
fn only_a_ready_that_catches_up_commits_entries_that_it_also_saves() {
    let puts = "3s on n1 put a 1\n3.1s on n1 put a 2\n3.2s on n1 put a 3\n";
    let mut world =
        world(&format!("cluster etcd nodes=3 seed=1\n2s crash n3\n{puts}4s restart n3\n"));
    world.run_until(5 * SECOND_NS);
    let overlapping = |node| {
        let query = Query { node: Some(Node(node)), has_loop: true, ..Query::default() };
        let inside = etcd(Viewer::new().view(&world, &query).server.unwrap());
        assert_eq!(
            raft_log(&world, Node(node), Some(9)).unwrap().entry.unwrap().kind,
            "EntryNormal: put"
        );
        let turns = inside.turns.turns.into_iter().filter(TurnView::commits_unsaved);
        turns.map(|turn| (turn.entries, turn.committed)).collect::<Vec<_>>()
    };
    assert_eq!(overlapping(3)[0], (Some((9, 11)), Some((9, 11))));
    assert_eq!([overlapping(1), overlapping(2)], [[], []]);
}

#[test]
fn the_run_beside_a_bug_is_the_fixed_one_forth_and_back() {
    let timeline = Timeline::new(world(FIGURE_8));
    let mut beside = Beside::without_bugs(&timeline).unwrap();
    for second in [6, 11, 3] {
        beside.follow(second * SECOND_NS, &mut || false);
        let mut fixed =
            Timeline::new(world(&FIGURE_8.replace("0s      bug", "# bug"))).shown().clone();
        fixed.run_until(second * SECOND_NS);
        assert_eq!(beside.view(second * SECOND_NS), Viewer::new().side(&fixed), "{second} s");
        assert_eq!(beside.view(second * SECOND_NS).broken, [""; 0]);
    }
}

#[test]
fn stored_index_equals_the_outline_on_running_stopped_and_damaged_servers() {
    let (mut stopped, mut damaged) = (0, 0);
    for seed in 1..6 {
        let mut world = world(&format!(
            "cluster etcd nodes=3 seed={seed} segment=4KiB snapshot-count=40 catch-up=8\n0s load put key=k value=9B rate=20/s\n1s chaos for=20s\n21s disk rot n1 3\n21s kill n1\n22s wipe n2\n"
        ));
        let stored_index = world.spec().engine.engine().stored_index.unwrap();
        for tenth in 0..240 {
            world.run_until(tenth * SECOND_NS / 10);
            for (machine, log) in world.machines().iter().zip(logs(&mut Viewer::new(), &world)) {
                let server = machine.server().filter(|it| !it.is_booting());
                let unstable = server.map(|it| it.etcd().server().view().log().unstable_offset);
                let expected = unstable.map_or(u64::MAX, |first| first - 1).min(log.last().0);
                assert_eq!(stored_index(machine), expected, "seed {seed}, {tenth}");
                stopped += u32::from(!machine.is_up());
                damaged += u32::from(log.memory.is_none() && log.damage.is_some());
            }
        }
    }
    assert!(stopped > 100 && damaged > 10, "{stopped} stopped, {damaged} damaged");
}
