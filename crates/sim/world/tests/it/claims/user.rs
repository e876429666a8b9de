//! A user who presses random buttons, injects random faults, and often does not wait for an action's end.

use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use sim::bugs::injected_bugs;
use sim::console::enter;
use sim::scenario::Scenario;
use sim::view::Task;
use sim::{Node, World};
use sim_tools::stages::Preview;
use sim_tools::tasks::plan_at;

use crate::support::{run_for, world};
use crate::tasks::bench::{etcd, zookeeper};

/// `N` is a server, `M` another one, and `V` a new number. An engine rejects the other's lines.
const LINES: &[&str] = &[
    "crash N",
    "crash N",
    "crash all",
    "crash all",
    "crash N torn",
    "crash N flushed",
    "kill N",
    "isolate N",
    "isolate N",
    "cut N->M",
    "heal",
    "pause N",
    "resume all",
    "campaign N",
    "disk lie N",
    "disk lie all",
    "disk full N",
    "disk repair all",
    "disk slow N 40ms",
    "skip-sync none",
    "on N defrag",
    "reload",
    "disk fail-sync N",
    "disk misdirect N",
    "disk bad-sector N wal 0",
    "crash N torn at disk-operation 2",
    "crash N at disk-operation 5",
    "create -s /queue value-V",
    "create -e /lock value-V",
    "create /pet value-V",
    "set -p /app/V/host value-V",
    "member add n4 --learner",
];

pub(super) struct User {
    world: World,
    random: ChaCha8Rng,
    /// The server of the last stage that the user saw.
    selected: Node,
    /// Each write has its own value, so that a read tells them apart.
    writes: u32,
    is_interrupting: bool,
}

fn pick<T: Clone>(random: &mut ChaCha8Rng, items: &[T]) -> T {
    items[random.next_u32() as usize % items.len()].clone()
}

fn cluster(random: &mut ChaCha8Rng, seed: u64) -> String {
    let with = |nodes, setting| format!("{} {setting}\n", zookeeper(nodes).trim());
    let clusters = [
        etcd(3),
        etcd(3).replace("3.6.18", "3.4.23"),
        etcd(1),
        etcd(5),
        etcd(3)
            .replace("segment=32KiB", "segment=4KB")
            .replace("snapshot-count=250", "snapshot-count=5"),
        zookeeper(3),
        zookeeper(3),
        zookeeper(1),
        zookeeper(5),
        with(4, "observers=1"),
        with(pick(random, &[1, 3]), pick(random, &["forceSync=false", "syncSnapshots=false"])),
    ];
    let mut text = pick(random, &clusters).replace("seed=42", &format!("seed={seed}"));
    if seed % 4 == 3 {
        text = as_released(&text);
    }
    let buggy = injected_bugs().map(|bug| format!("{text}0s bug {}\n", bug.id));
    let buggy: Vec<String> = buggy.filter(|text| Scenario::parse(text).is_ok()).collect();
    if random.next_u32().is_multiple_of(4) { pick(random, &buggy) } else { text }
}

/// Returns a preset as an earlier release has stored it.
fn as_released(text: &str) -> String {
    text.replace(" max-wals=2 max-snapshots=2", "").replace("segment=32KiB", "segment=1MB")
}

impl User {
    pub(super) fn new(seed: u64) -> User {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut world = world(&cluster(&mut random, seed));
        world.begin_timeline();
        run_for(&mut world, 2);
        User { world, random, selected: Node(1), writes: 0, is_interrupting: false }
    }

    /// Returns what the user has done.
    pub(super) fn scenario(&self) -> Scenario {
        self.world.recorded()
    }

    fn chance(&mut self, percent: u32) -> bool {
        self.random.next_u32() % 100 < percent
    }

    fn server(&mut self) -> Node {
        if self.chance(60) {
            self.selected
        } else {
            Node(1 + self.random.next_u32() % self.world.spec().nodes)
        }
    }

    /// Begins an action that the cluster accepts.
    pub(super) fn random_action(&mut self) -> Preview {
        std::iter::repeat_with(|| self.try_action()).flatten().next().expect("it never ends")
    }

    fn try_action(&mut self) -> Option<Preview> {
        let node = self.server();
        if self.is_interrupting && self.chance(80) || self.chance(20) {
            let (fault, other) = (pick(&mut self.random, LINES), self.server());
            self.writes += 1;
            let fault = fault.replace('V', &format!("{:03}", self.writes));
            self.type_in(&fault.replace('N', &node.to_string()).replace('M', &other.to_string()))
        } else if self.world.up().count() < self.world.machines().len() && self.chance(60) {
            if self.chance(60) {
                self.press(&Task::RestartAll, None)
            } else {
                self.type_in(&format!("restart {node}"))
            }
        } else if self.chance(12) {
            let fsyncs = self.world.spec().engine.engine().layout.fsyncs;
            let mut names: Vec<&str> = fsyncs.iter().map(|fsync| fsync.name).collect();
            // The log's fsync matters most.
            names.extend([names[0]; 2]);
            let name = pick(&mut self.random, &names);
            self.type_in(&format!("skip-sync {name}"))
        } else {
            let (task, server) = (self.task(node), self.chance(25).then_some(node));
            self.press(&task, server)
        }
    }

    fn task(&mut self, node: Node) -> Task {
        let key = "/pet".to_owned();
        // The experiments find a write by its value.
        self.writes += 1;
        if self.chance(60) {
            return Task::Write { key, value: format!("value-{:03}", self.writes) };
        }
        let tasks = [
            Task::Read(key.clone()),
            Task::Delete(key.clone()),
            Task::WriteDistinct(key.clone()),
            Task::Watch(key.clone()),
            Task::WriteOwned { key: key.clone(), value: format!("value-{:03}", self.writes) },
            Task::WriteTwo { key: key.clone(), value: format!("value-{:03}", self.writes) },
            Task::WriteMany(key),
            Task::FillLog(node),
            Task::Tear(node),
            Task::DefragmentAll,
            Task::Snapshot(node),
            Task::CompactLog(node),
            Task::CompactKeys(node),
            Task::Defragment(node),
            Task::Purge(node),
            Task::FlipBit(node),
            Task::Campaign(node),
            Task::AddServer,
            Task::RemoveServer(node),
            Task::Repair(node),
            Task::Replace(node),
        ];
        pick(&mut self.random, &tasks)
    }

    pub(super) fn press(&self, task: &Task, server: Option<Node>) -> Option<Preview> {
        Some(Preview::of(
            &self.world,
            plan_at(&self.world, task, server).ok()?,
            Some(self.selected),
        ))
    }

    fn type_in(&mut self, line: &str) -> Option<Preview> {
        enter(&mut self.world, line).ok()?;
        Some(Preview::of(&self.world, Vec::new(), Some(self.selected)))
    }

    /// Watches an action up to one of its stages, or to its end.
    pub(super) fn watch(&mut self, preview: &Preview) {
        self.is_interrupting = preview.stages.len() > 1 && self.chance(45);
        let stage =
            if self.is_interrupting { Some(pick(&mut self.random, &preview.stages)) } else { None };
        self.world = preview.world_at(stage.as_ref().map_or(preview.end.0, |stage| stage.event));
        let seen = stage.as_ref().or(preview.stages.last()).and_then(|stage| stage.view.node);
        self.selected =
            seen.filter(|node| node.0 <= self.world.spec().nodes).unwrap_or(self.selected);
        if !self.is_interrupting && self.chance(50) {
            run_for(&mut self.world, 1);
        }
    }
}
