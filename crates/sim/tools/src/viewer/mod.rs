//! Builds [views](sim::view) of a world.
//!
//! The cost of building a view is proportional to what it shows: long lists are limited to a [`Window`](sim::view::Window), and a
//! [`Viewer`] caches what it has parsed between views. A cache holds the [stamp](disk::Stamp) of its file, so a viewer
//! shows the same as a new one would.

mod annotations;
mod clients;
mod diagram;
mod engine;
pub mod etcd;
pub(crate) mod flips;
mod log_files;
mod logs;
mod messages;
pub(crate) mod readers;
mod runs;
mod server;
mod snapshot_file;
mod storage;
pub(crate) mod zookeeper;

use sim::base::Node;
use sim::invariant::{Invariant, State};
use sim::judge::Judgement;
use sim::machine::{Machine, Power};
use sim::trace::log_lines;
use sim::view::timeline::BranchId;
use sim::view::{
    ClusterView, Condition, ExpectationView, InvariantView, NodeView, Query, SideView, View,
};
use sim::world::World;

use self::annotations::annotations;
use self::clients::clients;
use self::engine::{Caches, Views};
use self::messages::{losses, messages};

pub(crate) use self::diagram::arrived_card;
pub use self::diagram::{card, diagram};
pub(crate) use self::logs::{cargo, is_routine, transit};
pub use self::messages::describe_message;
pub use self::server::{archive, contents};
pub(crate) use self::storage::{has_torn, key_of_revision, power_cut, storage_of};

const LOG_LINES_SHOWN: usize = 40;

/// Builds views, and caches decoded log records between them.
#[derive(Clone, Debug, Default)]
pub struct Viewer {
    caches: Caches,
    storage: storage::Cache,
    /// The key whose values the servers show, whatever was written last.
    key: Option<String>,
    is_challenge: bool,
    /// The branch of the timeline that the caches are about.
    branch: BranchId,
}

impl Viewer {
    /// Creates a viewer with an empty cache.
    pub fn new() -> Viewer {
        Viewer::default()
    }

    /// Prepares for a challenge: the servers show their values of its key, and a leader keeps its votes.
    pub fn follow(&mut self, key: Option<&str>) {
        (self.key, self.is_challenge) = (key.map(str::to_owned), true);
    }

    /// Empties the caches if the next world is on another branch, whose files can differ in any byte.
    pub fn enter_branch(&mut self, branch: BranchId) {
        if std::mem::replace(&mut self.branch, branch) != branch {
            (self.caches, self.storage) = Default::default();
        }
    }

    /// Builds the view that the query asks for.
    pub fn view(&mut self, world: &World, query: &Query) -> View {
        let cluster = cluster_view(world);
        let node = query.node.filter(|node| (1..=world.spec().nodes).contains(&node.0));
        let server = node.map(|node| {
            let summary = cluster.nodes[node.index()].clone();
            server::server(&mut self.caches, world, node, summary, query)
        });
        let logs = query.has_logs.then(|| logs::of_all(&mut self.caches, world, query.entry));
        let transits = query.has_logs.then(|| logs::transits(world));
        let trail = world.trails().changes().last().cloned();
        let writes = world.trails().followed(&|proposal| unwritten(world, proposal));
        let named = self.key.as_deref().or_else(|| {
            let story = cluster.narration.as_ref()?;
            story.staging.follow.as_deref().or(story.look.as_ref()?.key.as_deref())
        });
        let is_guided = self.is_challenge || cluster.narration.is_some();
        let annotations = annotations(world, &cluster.nodes, &writes, named, is_guided);
        let diagram = query.has_diagram.then(|| diagram(world));
        let card = query.message.and_then(|id| card(world, id));
        let mut writes: Vec<_> = writes.into_iter().map(|write| write.view).collect();
        for write in &mut writes {
            write.color = annotations.palette.of(&write.label);
            write.copies.retain(|copy| storage::is_certain(world, write.request, *copy));
        }
        let storage = node
            .filter(|_| query.has_storage)
            .map(|node| self.storage.view(&mut self.caches, world, node, query, &writes));
        View {
            cluster,
            challenge: None,
            exercise: None,
            annotations,
            diagram,
            card,
            logs: logs.unwrap_or_default(),
            transits: transits.unwrap_or_default(),
            over_time: None,
            sides: Vec::new(),
            server,
            storage,
            writes,
            trail,
        }
    }

    /// Builds the summary of a comparison run.
    pub fn side(&mut self, world: &World) -> SideView {
        let operations = world.operations();
        let is_broken =
            |invariant: &InvariantView| matches!(invariant.state, State::Violated { .. });
        let (nodes, writes) = (nodes(world), world.trails().followed(&|_| None));
        SideView {
            is_behind: false,
            annotations: annotations(world, &nodes, &writes, None, world.narration().is_some()),
            nodes,
            logs: logs::of_all(&mut self.caches, world, None),
            operations: [operations.acknowledged, operations.failed, operations.unknown],
            broken: invariants(world)
                .into_iter()
                .filter(is_broken)
                .map(|invariant| invariant.id)
                .collect(),
        }
    }
}

/// Finds a proposal among the newest entries of the running servers.
fn unwritten(world: &World, proposal: u64) -> Option<(u64, u64)> {
    const NEWEST: u64 = 64;
    world.machines().iter().filter_map(Machine::server).find_map(|server| {
        let last = server.status().last_index;
        let found = server
            .proposals(last.saturating_sub(NEWEST)..last + 1)
            .into_iter()
            .find(|one| one.proposal == proposal)?;
        Some((found.index, found.term))
    })
}

/// Returns the voters according to the running server that has applied the most, or else according to the disks.
fn voters(world: &World) -> Vec<Node> {
    let servers = world.machines().iter().filter_map(Machine::server);
    let members = servers.max_by_key(|server| server.status().applied).map(|one| one.members());
    let members = members.filter(|members| !members.is_empty());
    let is_voter = |machine: &&Machine| match &members {
        Some(members) => members.contains(&(machine.node(), true)),
        None => machine.has_log() && !machine.last_status().is_learner,
    };
    world.machines().iter().filter(is_voter).map(Machine::node).collect()
}

/// Builds the view of all servers and in-flight messages.
pub fn cluster_view(world: &World) -> ClusterView {
    let groups = world.network().groups();
    ClusterView {
        now_ns: world.now_ns(),
        event: world.event(),
        fingerprint: world.fingerprint(),
        tick_ns: world.spec().tick_ns,
        nodes: nodes(world),
        bugs: world.bug_names(),
        leader: world.leader(),
        voters: if groups.len() > 1 { voters(world) } else { Vec::new() },
        groups,
        has_link_faults: !world.network().rules().is_empty(),
        cuts: world.network().cut_links().collect(),
        slowed: world.network().slowed(),
        messages: messages(world),
        losses: losses(world),
        clients: clients(world),
        narration: world.narration(),
        log: log_lines(world.trace(), LOG_LINES_SHOWN, world.spec().engine.engine()),
        expectations: world.judgements().iter().map(expectation).collect(),
        invariants: invariants(world),
        violations: world.checks().results().violations().to_vec(),
    }
}

fn invariants(world: &World) -> Vec<InvariantView> {
    let found = world.checks().results();
    let view = |invariant: &Invariant| InvariantView {
        id: invariant.id().to_owned(),
        says: invariant.info().says.into(),
        state: found.state(*invariant),
    };
    world.checks().invariants().iter().map(view).collect()
}

fn nodes(world: &World) -> Vec<NodeView> {
    (0..world.machines().len()).map(|index| node(world, Node::at(index))).collect()
}

fn node(world: &World, node: Node) -> NodeView {
    let machine = world.machine(node);
    let status = machine.last_status();
    let condition = match machine.power() {
        Power::On(_) if status.is_booting => Condition::Booting,
        Power::On(_) => Condition::Up,
        Power::Off => Condition::Down,
        Power::Failed(fatal) => Condition::Failed { reason: fatal.reason.clone() },
    };
    let mut view = NodeView {
        node,
        name: node.to_string(),
        id: machine.member_id(),
        condition,
        role: status.role,
        is_learner: status.is_learner,
        phase: None,
        term: status.term,
        leader: status.leader,
        vote: status.vote,
        last_index: status.last_index,
        commit: status.commit,
        applied: status.applied,
        revision: status.revision,
        election: status.election,
        next_tick_ns: machine.next_tick_ns(),
        boots: machine.boots(),
    };
    (Views::of(world.spec()).refine_summary)(world.spec(), world.now_ns(), machine, &mut view);
    view
}

fn expectation(judgement: &Judgement) -> ExpectationView {
    ExpectationView {
        text: judgement.expectation.to_string(),
        ok: judgement.ok,
        detail: judgement.detail.clone(),
    }
}
