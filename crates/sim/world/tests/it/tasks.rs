//! Tests the plans behind the workbench's buttons.

pub(crate) mod bench;
mod effects;
mod steady;

use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use sim::view::{Query, Task};
use sim::{Node, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::Viewer;

use self::bench::{
    assert_sound, begin, etcd, follower, lines, play, presets, refusal, reload, started, write,
    zookeeper,
};
use self::effects::{all_tasks, etcd_view, value};
use crate::support::{run_for, seeds, typed};

fn many() -> Task {
    Task::WriteMany("/pet".to_owned())
}

#[test]
fn tasks_use_the_lines_that_a_user_would_type() {
    assert_eq!(lines(&started(&etcd(1)), &write("pet", "dog")), ["put pet dog"]);
    let mut world = started(&zookeeper(1));
    for (path, line) in [
        ("a", "create /a 1"),
        ("/a", "set /a 1"),
        ("/a/b", "create /a/b 1"),
        ("/x/y", "set -p /x/y 1"),
    ] {
        assert_eq!(lines(&world, &write(path, "1")), [line]);
        assert!(play(&mut world, &write(path, "1")).unwrap().ok);
    }
}

#[test]
fn tasks_keep_any_key_and_value_as_text_or_refuse() {
    let texts = [
        "a b",
        "it's \"x\"",
        "--rev=1",
        "-",
        "--",
        "#x",
        "名字",
        "a\\",
        "$(x);|",
        "\t",
        "x\u{3000}",
        "“x”",
        "a!^'\u{a0}",
    ];
    for (preset, root) in [(etcd(1), ""), (zookeeper(1), "/")] {
        let mut world = started(&preset);
        for text in texts.into_iter().chain([""]) {
            let key = format!("{root}{}", if text.trim().is_empty() { "k" } else { text });
            play(&mut world, &write(&key, text));
            assert_eq!(value(&world, &key), Some(text.into()), "{text:?}");
            assert!(play(&mut world, &Task::Read(key.clone())).unwrap().ok);
            let mut loaded = world.clone();
            begin(&mut loaded, &Task::WriteMany(key.clone())).unwrap();
            loaded.run_until(loaded.now_ns() + 100_000_000);
            assert_eq!(value(&loaded, &format!("{key}-1")).unwrap().len(), 256);
            play(&mut world, &Task::Delete(key.clone()));
            assert_eq!(value(&world, &key), None);
        }
        let huge = "x".repeat(4 << 20);
        for (key, text) in [
            ("", "v"),
            ("a\nb", "v"),
            ("k", "a\ncrash n1"),
            ("k", "\0"),
            (&huge, "v"),
            ("k", &huge),
        ] {
            refusal(&world, &write(key, text));
        }
        refusal(&world, &Task::WriteMany("k{0..9}".to_owned()));
        let tasks = [Node(0), Node(9)].into_iter().flat_map(all_tasks);
        for task in tasks.filter(|task| task.node().is_some()) {
            refusal(&world, &task);
        }
        assert_sound(world);
    }
    assert!(refusal(&started(&zookeeper(1)), &write("/a//b", "v")).contains("path"));
}

#[test]
fn tasks_send_a_request_at_once_without_a_quorum() {
    for preset in presets() {
        let mut world = started(&preset);
        typed(&mut world, "crash all");
        let event = world.event();
        begin(&mut world, &write("/pet", "dog")).unwrap();
        assert_eq!(world.event(), event);
    }
}

#[test]
fn tasks_write_exactly_100_times_past_an_isolated_follower_and_leave_no_client() {
    for preset in presets() {
        let mut world = started(&preset);
        let (leader, isolate) = (world.leader().unwrap(), format!("isolate {}", follower(&world)));
        typed(&mut world, &isolate);
        assert_eq!(lines(&world, &many()).len(), 1);
        play(&mut world, &many());
        assert_eq!(world.clients().watchers().filter(|one| one.ended.is_none()).count(), 0);
        if preset.contains("zookeeper") {
            for key in 1..=5 {
                let stat =
                    typed(&mut world, &format!("on {leader} stat /pet-{key}")).output.to_string();
                assert!(stat.contains("dataVersion = 19\n"), "{stat}");
            }
        } else {
            assert_eq!(world.status(leader).unwrap().revision, 101);
        }
    }
}

#[test]
fn tasks_shrink_the_log_then_the_history_then_the_file() {
    let (mut world, node) = (started(&etcd(3)), Node(1));
    let sizes = |world: &World| {
        // Since 3.5, bbolt also preallocates 16 MiB after the last page.
        let status = etcd_view(world, node).status_reply().unwrap();
        (status.db_size_in_use_bytes, status.db_size_bytes)
    };
    play(&mut world, &many());
    play(&mut world, &Task::CompactLog(node));
    let (log, full) = (etcd_view(&world, node).log(), sizes(&world));
    assert_eq!(log.first_index + 1, log.last_index);
    assert_eq!(lines(&world, &Task::CompactKeys(node)).len(), 1);
    play(&mut world, &Task::CompactKeys(node));
    let compacted = sizes(&world);
    assert!(2 * compacted.0 < full.0 && compacted.1 >= full.1, "{full:?} {compacted:?}");
    assert_eq!(lines(&world, &Task::Defragment(node)), ["on n1 defrag"]);
    play(&mut world, &Task::Defragment(node));
    assert!(2 * sizes(&world).1 <= compacted.1, "{compacted:?} {:?}", sizes(&world));
}

#[test]
fn tasks_make_a_follower_need_a_snapshot() {
    for preset in [etcd(3), etcd(5), zookeeper(3), zookeeper(5)] {
        let mut world = started(&preset);
        play(&mut world, &write("/pet", "dog"));
        let (leader, node) = (world.leader().unwrap(), follower(&world));
        typed(&mut world, &format!("crash {node}"));
        play(&mut world, &many());
        if !world.has_connections() {
            play(&mut world, &Task::CompactLog(leader));
        }
        typed(&mut world, &format!("restart {node}"));
        run_for(&mut world, 2);
        if world.has_connections() {
            let peer = world.machine(node).server().unwrap().zookeeper().server().view().peer();
            assert_eq!(peer.unwrap().last_sync().unwrap().name(), "SNAP");
        } else {
            assert_eq!(
                etcd_view(&world, node).dropped().unwrap().by,
                etcd::server::DroppedBy::Snapshot
            );
        }
    }
}

#[test]
fn tasks_bring_back_a_server_with_a_flipped_bit() {
    for preset in &presets()[..3] {
        let mut world = started(preset);
        play(&mut world, &write("/pet", "dog"));
        let remedies = [Task::Repair, Task::Repair, Task::Replace, Task::Repair];
        for remedy in &remedies[..if world.spec().nodes == 1 { 2 } else { 4 }] {
            play(&mut world, &Task::FlipBit(Node(1)));
            play(&mut world, &remedy(Node(1)));
            assert!(world.is_serving(Node(1)), "{}", world.recorded());
            assert_eq!(world.machine(Node(1)).server().unwrap().value(b"/pet").unwrap(), b"dog");
            reload(&mut world);
        }
        assert_sound(world);
    }
}

#[test]
fn tasks_refuse_a_repair_that_loses_a_member_s_entries() {
    for preset in [etcd(3), zookeeper(3)] {
        let mut world = started(&preset);
        play(&mut world, &write("/cat", "tom"));
        play(&mut world, &write("/pet", "dog"));
        let flip = lines(&world, &Task::FlipBit(Node(1))).remove(0);
        let offset: u64 = flip.split(' ').nth(3).unwrap().parse().unwrap();
        typed(&mut world, "crash n1");
        for back in 0..5 {
            typed(&mut world, &format!("flip n1 wal {} {back}", offset - back));
        }
        assert!(refusal(&world, &Task::Repair(Node(1))).contains("Replace"));
        play(&mut world, &Task::Replace(Node(1)));
        assert!(world.is_serving(Node(1)));
        assert_sound(world);
    }
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_end_their_planning_under_a_heavy_load() {
    let mut world = started(&etcd(3));
    typed(&mut world, "load put rate=200/s");
    assert_eq!(lines(&world, &Task::AddServer).len(), 2);
    typed(&mut world, "load put rate=20000/s");
    assert!(refusal(&world, &Task::AddServer).contains("Stop the load"));
}

#[test]
fn tasks_leave_views_of_an_added_and_repaired_server() {
    for preset in [etcd(3), zookeeper(3)] {
        let (mut timeline, mut viewer) = (Timeline::new(started(&preset)), Viewer::new());
        let (node, first) = (Node(4), timeline.newest().clone());
        let query = Query {
            node: Some(node),
            has_logs: true,
            has_sheets: true,
            has_diagram: true,
            has_storage: true,
            ..Query::default()
        };
        for task in [
            Task::AddServer,
            Task::FlipBit(node),
            Task::Repair(node),
            Task::RemoveServer(node),
            Task::AddServer,
        ] {
            timeline.act(|world| play(world, &task));
            assert!(viewer.view(timeline.newest(), &query).server.is_some(), "{task:?}");
            assert!(viewer.view(&first, &query).server.is_none());
        }
        assert_eq!(timeline.newest().machines().len(), 4, "the removed machine is used again");
    }
}

/// Plays random tasks and faults, and then checks that the cluster still takes a write. It draws from the first
/// `kinds` tasks, so that a recorded seed keeps its run when tasks are added.
fn play_randomly(seed: u64, kinds: usize) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut below = |bound: usize| random.next_u32() as usize % bound;
    let mut world =
        crate::support::world(&presets()[below(5)].replace("seed=42", &format!("seed={seed}")));
    for _ in 0..25 {
        let node = Node::at(below(world.machines().len()));
        match below(16) {
            0 => drop(typed(&mut world, &format!("crash {node}"))),
            1 => drop(typed(&mut world, &format!("isolate {node}"))),
            2 | 3 => drop((typed(&mut world, "heal"), typed(&mut world, "restart all"))),
            4 => reload(&mut world),
            _ => drop(begin(&mut world, &all_tasks(node)[below(kinds)])),
        }
        world.run_until(world.now_ns() + [1, 20_000_000, 2_000_000_000][below(3)]);
    }
    typed(&mut world, "heal");
    for node in (1..=world.spec().nodes).map(Node) {
        begin(&mut world, &Task::Repair(node)).ok();
    }
    typed(&mut world, "restart all");
    run_for(&mut world, 20);
    play(&mut world, &write("/last", "word"));
    assert!(value(&world, "/last").is_some(), "{}", world.recorded());
    assert_sound(world);
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_in_random_order_keep_the_invariants_and_replay() {
    let kinds = all_tasks(Node(1)).len();
    let fails = |seed: &u64| std::panic::catch_unwind(|| play_randomly(*seed, kinds)).is_err();
    assert_eq!(seeds(0..100).filter(fails).collect::<Vec<_>>(), [0; 0]);
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_that_changed_members_raise_no_false_alarm_after_a_reload() {
    for seed in [135, 238, 252] {
        play_randomly(seed, 15);
    }
}

#[test]
fn replaced_founder_that_first_starts_alone_still_joins_as_the_new_member() {
    for fault in ["isolate n2\n14s restart n2", "reload"] {
        let mut world = crate::support::world(&format!(
            "cluster etcd nodes=3 seed=1\n7s on n1 member remove n2\n8s wipe n2\n13s on n1 member add n2\n14s {fault}\n16s heal\n16s restart n2\n"
        ));
        run_for(&mut world, 21);
        assert!(typed(&mut world, "on n2 put a 1").ok, "{fault}");
    }
}
