//! Plays each task on each preset, and checks its effect on the servers.

use sim::machine::{Blame, Power};
use sim::scenario::SECOND_NS;
use sim::view::Task;
use sim::{Node, World};

use super::bench::{assert_sound, begin, follower, play, presets, refusal, reload, started, write};
use crate::support::{typed, world};

pub(super) fn all_tasks(node: Node) -> Vec<Task> {
    let of_key = [Task::Read, Task::Delete, Task::WriteMany, Task::Watch]
        .map(|task| task("/pet".to_owned()));
    let of_node = [
        Task::Snapshot,
        Task::CompactLog,
        Task::CompactKeys,
        Task::Defragment,
        Task::Purge,
        Task::FlipBit,
        Task::Campaign,
        Task::RemoveServer,
        Task::Repair,
        Task::Replace,
        |node| Task::SnapshotAfter(node, 50),
    ];
    let others = [
        write("/pet", "dog"),
        Task::WriteOwned { key: "/lock".to_owned(), value: "mine".to_owned() },
        Task::WriteTwo { key: "/pair".to_owned(), value: "both".to_owned() },
        Task::AddServer,
    ];
    [&others[..], &of_key, &of_node.map(|task| task(node))].concat()
}

fn is_etcd(world: &World) -> bool {
    world.spec().engine.engine().name == "etcd"
}

fn is_supported(world: &World, task: &Task) -> bool {
    let needs_etcd = matches!(
        task,
        Task::SnapshotAfter(..) | Task::CompactLog(_) | Task::CompactKeys(_) | Task::Defragment(_)
    );
    let needs_peers = matches!(
        task,
        Task::Campaign(_) | Task::AddServer | Task::RemoveServer(_) | Task::Replace(_)
    );
    let is_foreign = if is_etcd(world) { matches!(task, Task::Purge(_)) } else { needs_etcd };
    !(is_foreign || needs_peers && world.spec().nodes == 1)
}

pub(super) fn value(world: &World, key: &str) -> Option<Vec<u8>> {
    world.machine(world.leader()?).server()?.value(key.as_bytes())
}

pub(super) fn etcd_view(world: &World, node: Node) -> etcd::server::View<'_> {
    world.machine(node).server().unwrap().etcd().server().view()
}

fn snapshots(world: &World, node: Node) -> Vec<String> {
    let folder =
        if is_etcd(world) { "/var/lib/etcd/member/snap" } else { "/var/lib/zookeeper/version-2" };
    let names =
        world.disk(node).list(folder).unwrap_or_default().into_iter().map(|entry| entry.name);
    names.filter(|name| name.contains("snap") && name != "snapshot.0").collect()
}

fn has_effect(before: &World, after: &World, task: &Task) -> bool {
    let is_member = |node: Node| after.is_serving(node) && !after.is_outside(node);
    match *task {
        Task::Write { ref key, value: ref wanted }
        | Task::WriteOwned { ref key, value: ref wanted } => {
            value(after, key) == Some(wanted.clone().into())
        }
        Task::WriteTwo { ref key, value: ref wanted } => [1, 2]
            .iter()
            .all(|number| value(after, &format!("{key}-{number}")) == Some(wanted.clone().into())),
        Task::Watch(ref key) => {
            let events =
                |world: &World| world.clients().watchers().map(|it| it.events).sum::<u64>();
            let mut written = after.clone();
            play(&mut written, &write(key, "new"));
            events(&written) > events(after)
        }
        Task::Read(_) => true,
        Task::SteadyLoad(_) => after.clients().workloads().count() > 0,
        Task::RestartAll => (1..=before.spec().nodes).map(Node).all(is_member),
        Task::Delete(ref key) => value(after, key).is_none(),
        Task::WriteMany(ref key) => {
            value(after, &format!("{key}-5")).is_some_and(|value| value.starts_with(b"item 100."))
        }
        Task::WriteDistinct(_)
        | Task::ReadRevision(..)
        | Task::FillLog(_)
        | Task::FillQuota(_)
        | Task::DefragmentAll
        | Task::Tear(_) => unreachable!("`disk_picture` tests {task:?}"),
        Task::Snapshot(node) => snapshots(after, node).len() > snapshots(before, node).len(),
        Task::SnapshotAfter(node, entries) => {
            let log = etcd_view(after, node).log();
            (u64::from(entries) + 1..=log.applied + u64::from(entries)).contains(&log.next_snapshot)
        }
        Task::CompactLog(node) => etcd_view(after, node).log().first_index > 3,
        Task::CompactKeys(_) => {
            let store = etcd_view(after, after.leader().unwrap()).store().unwrap();
            store.compact_revision() == store.revision()
        }
        Task::Defragment(node) => {
            etcd_view(after, node).status_reply().unwrap().db_size_bytes < 32_768
        }
        Task::Purge(node) => {
            snapshots(after, node).len() == 3
                && !after.disk(node).exists("/var/lib/zookeeper/version-2/snapshot.0")
        }
        Task::FlipBit(node) => {
            matches!(after.machine(node).power(), Power::Failed(fatal) if fatal.blames == Blame::Checksum)
        }
        // A leader lets another server campaign.
        Task::Campaign(node) if is_etcd(after) => {
            after.leader().is_some_and(|leader| (leader == node) != (before.leader() == Some(node)))
        }
        Task::Campaign(node) => {
            after.status(node).unwrap().term > before.machine(node).last_status().term
        }
        Task::AddServer => is_member(Node(before.spec().nodes + 1)),
        Task::RemoveServer(node) => after.is_outside(node) && !after.machine(node).is_up(),
        Task::Repair(node) | Task::Replace(node) => {
            is_member(node) && after.machine(node).boots() > before.machine(node).boots()
        }
    }
}

/// Plays a task twice, unless its first effect rules that out.
fn check(start: &World, task: &Task) {
    let mut world = start.clone();
    let is_final = matches!(task, Task::FlipBit(_) | Task::RemoveServer(_));
    for round in 0..2 {
        if !is_supported(start, task) || round == 1 && is_final {
            refusal(&world, task);
            break;
        }
        let before = world.clone();
        let answer = play(&mut world, task).unwrap();
        if let Task::Repair(node) = task {
            // After its leader has crashed, an ensemble may need `syncLimit` and `initLimit`, together 7.5 s.
            world.run_while(world.now_ns() + 8 * SECOND_NS, |world| !world.is_serving(*node));
        }
        let is_answered =
            answer.error.as_ref().is_none_or(|error| error.to_string().contains("not exist"));
        assert!(
            is_answered && has_effect(&before, &world, task),
            "{task:?}: {answer:?}\n{}",
            world.recorded()
        );
    }
    assert_sound(world);
}

#[test]
fn tasks_work_on_a_new_cluster_of_each_kind() {
    for preset in &presets()[..3] {
        let start = world(preset);
        for task in all_tasks(Node(1)).iter().filter(|task| is_supported(&start, task)) {
            let mut world = start.clone();
            play(&mut world, task);
            assert!(has_effect(&start, &world, task), "{task:?}\n{}", world.recorded());
            assert_sound(world);
        }
    }
}

#[test]
fn tasks_restart_all_servers_without_a_write_that_was_only_in_flight() {
    for preset in &presets()[..2] {
        let mut world = started(preset);
        // The first write also opens ZooKeeper's session.
        play(&mut world, &write("/pet", "cat"));
        let leader = world.leader().unwrap();
        let last_index = |world: &World| world.status(leader).unwrap().last_index;
        let known = last_index(&world);
        begin(&mut world, &write("/pet", "dog")).unwrap();
        world.run_while(world.now_ns() + SECOND_NS, |world| last_index(world) == known);
        typed(&mut world, "crash all");
        let down = world.clone();
        play(&mut world, &Task::RestartAll);
        assert!(has_effect(&down, &world, &Task::RestartAll), "{}", world.recorded());
        assert_eq!(value(&world, "/pet").unwrap(), b"cat", "{}", world.recorded());
        assert_sound(world);
    }
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_work_before_the_first_event() {
    for preset in presets() {
        for task in all_tasks(Node(1)) {
            check(&world(&preset), &task);
        }
    }
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_work_right_after_a_reload() {
    for preset in presets() {
        let mut world = started(&preset);
        play(&mut world, &write("/pet", "cat"));
        reload(&mut world);
        for task in all_tasks(Node(1)) {
            check(&world, &task);
        }
    }
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_work_on_the_leader() {
    for preset in &presets()[..3] {
        let world = started(preset);
        for task in all_tasks(world.leader().unwrap()) {
            if is_etcd(&world) && matches!(task, Task::Campaign(_)) {
                let lines = |task| {
                    sim_tools::tasks::plan(&world, task).unwrap().into_iter().map(|step| step.line)
                };
                let first =
                    Task::Campaign(world.up().find(|node| Some(*node) != world.leader()).unwrap());
                assert!(
                    lines(&task).eq(lines(&first)),
                    "a follower campaigns in place of the leader"
                );
                check(&world, &Task::Campaign(follower(&world)));
            } else {
                check(&world, &task);
            }
        }
    }
}

#[test]
#[ignore = "long tier: slow"]
fn tasks_work_right_after_the_leader_crashed_or_name_it() {
    for mut world in presets().iter().map(|text| started(text)).filter(|one| one.spec().nodes > 1) {
        let down = world.leader().unwrap();
        typed(&mut world, "crash leader");
        let advice = format!("{down} is down. Restart it first.");
        assert_eq!(refusal(&world, &Task::Snapshot(down)), advice);
        for task in all_tasks(follower(&world)) {
            let changes_members =
                matches!(task, Task::AddServer | Task::RemoveServer(_) | Task::Replace(_));
            if changes_members && world.spec().nodes == 3 {
                assert_eq!(refusal(&world, &task), advice, "{task:?}");
            } else {
                check(&world, &task);
            }
        }
        for task in [Task::RemoveServer, Task::Replace, Task::Repair] {
            check(&world, &task(down));
        }
    }
}
