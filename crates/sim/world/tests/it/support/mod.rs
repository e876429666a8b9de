//! Shared helpers for the simulator's tests.
pub(crate) mod client_commands;

use std::collections::BTreeMap;
use std::ops::Range;

use disk::{Disk, PageKey};
use sim::console::{Answer, Entered, answer, enter};
use sim::engine::ENGINES;
use sim::scenario::{Action, Context, SECOND_NS, Scenario, parse_command};
use sim::view::{DiskLog, EtcdView, Inside, Opened, Query, RaftView, ServerView, WalRow};
use sim::{Node, World};
use sim_tools::transcript::Transcript;
use sim_tools::viewer::Viewer;

/// The seeds that the environment asks for, or a short portion.
pub(crate) fn seeds(portion: Range<u64>) -> Range<u64> {
    reference::range("SEEDS", portion)
}

/// Reads a scenario, and installs what its `repair-files` needs.
pub(crate) fn scenario(text: &str) -> Scenario {
    sim_repair::install();
    Scenario::parse(text).unwrap_or_else(|error| panic!("{error}"))
}

/// A world with the scenario ahead of it.
pub(crate) fn world(text: &str) -> World {
    World::of_scenario(&scenario(text))
}

/// Runs a scenario to its end.
pub(crate) fn played(text: &str) -> World {
    let scenario = scenario(text);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    world
}

/// Reads a command.
pub(crate) fn command(text: &str) -> Action {
    parse_command(text, Context { engine: ENGINES[0], nodes: 101 })
        .unwrap_or_else(|error| panic!("{text}: {error}"))
}

/// Types a line and lets time run until it is answered.
pub(crate) fn typed(world: &mut World, line: &str) -> Answer {
    match enter(world, line).unwrap_or_else(|error| panic!("{line}: {error}")) {
        Entered::Answered(answer) => answer,
        Entered::Acted(_, answer) => {
            world.step();
            answer
        }
        Entered::Asked(performed) => loop {
            world.step();
            if let Some(answer) = answer(world, performed) {
                break answer;
            }
        },
    }
}

/// A backing store: what an outside follower of the disks holds.
#[derive(Default)]
pub(crate) struct Store {
    pages: BTreeMap<(usize, PageKey), Vec<u8>>,
    metadata: BTreeMap<usize, Vec<u8>>,
}

impl Store {
    /// Takes over what changed since the last call.
    pub(crate) fn follow(&mut self, world: &mut World) {
        for index in 0..world.machines().len() {
            let disk = world.disk_mut(Node::at(index));
            let dirty = disk.take_dirty();
            for key in dirty.pages {
                match disk.export_page(key) {
                    Some(page) => self.pages.insert((index, key), page),
                    None => self.pages.remove(&(index, key)),
                };
            }
            if dirty.metadata {
                self.metadata.insert(index, disk.export_metadata());
            }
        }
    }

    /// The disks as they were at the last call of `follow`.
    pub(crate) fn disks(&self) -> Vec<Disk> {
        self.metadata
            .iter()
            .map(|(index, metadata)| {
                let pages = self.pages.iter().filter(|((owner, _), _)| owner == index);
                let pages = pages.map(|((_, key), page)| (*key, page.clone()));
                Disk::import(metadata, pages).expect("what was exported imports")
            })
            .collect()
    }
}

/// Advances the simulation by this many seconds.
pub(crate) fn run_for(world: &mut World, seconds: u64) {
    let until_ns = world.now_ns() + seconds * SECOND_NS;
    world.run_until(until_ns);
}

/// The conditions of all servers, one letter each: up, booting, down, failed.
pub(crate) fn conditions(world: &World) -> String {
    use sim::view::Condition;
    sim_tools::viewer::cluster_view(world)
        .nodes
        .iter()
        .map(|node| match node.condition {
            Condition::Up => 'u',
            Condition::Booting => 'b',
            Condition::Down => 'd',
            Condition::Failed { .. } => 'f',
        })
        .collect()
}

/// What a server of etcd has inside.
pub(crate) fn etcd(server: ServerView) -> EtcdView {
    let Inside::Etcd(etcd) = server.inside else { panic!("it is one of etcd") };
    etcd
}

/// Opens the Raft log of a server, if it has one in memory.
pub(crate) fn raft_log(world: &World, node: Node, entry: Option<u64>) -> Option<RaftView> {
    let opened = Some(Opened::MemoryLog);
    let query = Query { node: Some(node), has_storage: true, opened, entry, ..Query::default() };
    Some(*Viewer::new().view(world, &query).storage?.log?.raft?)
}

/// Opens the log files of the query's server.
pub(crate) fn disk_log(viewer: &mut Viewer, world: &World, query: Query) -> DiskLog {
    let query = Query { has_storage: true, opened: Some(Opened::Log), ..query };
    viewer.view(world, &query).storage.expect("it was asked for").wal
}

/// Reads the records of a server's log as a user does, from each to the next.
pub(crate) fn records(world: &World, node: u32) -> Vec<WalRow> {
    let (mut viewer, mut rows, mut record) = (Viewer::new(), Vec::new(), Some((0, 0)));
    while record.is_some() {
        let query = Query { node: Some(Node(node)), record, ..Query::default() };
        let Some(opened) = disk_log(&mut viewer, world, query).opened else { break };
        record = opened.neighbors[1];
        rows.push(opened.row);
    }
    rows
}

/// Runs a scenario whose expectations must all hold, and returns what `quorarium run` prints.
pub(crate) fn transcript(text: &str) -> String {
    let printed = any_transcript(text);
    assert!(!printed.contains('✗'), "{text}\n{printed}");
    printed
}

/// Returns what `quorarium run` prints, even if the run fails.
pub(crate) fn any_transcript(text: &str) -> String {
    let scenario = scenario(text);
    let (mut world, mut transcript) = (World::of_scenario(&scenario), Transcript::default());
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |world| transcript.take(world));
    transcript.lines(&scenario, &world, scenario.ends_ns()).join("\n")
}
