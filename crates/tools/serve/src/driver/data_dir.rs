//! Starts a cluster from an existing etcd data directory, and stops a server to get that directory back.
//!
//! Both happen in virtual time, so they take only as long as the computation.

use disk::Disk;
use etcd::server::View;
use sim::World;
use sim::head::{Head, head_of_disks};
use sim::machine::DISK_BYTES;
use sim::scenario::{ClusterSpec, Count, Node, SECOND_NS, Scenario, Statement};

use super::exits;
use super::pending::Pending;
use super::server_state::{etcd_view, is_serving};

/// Virtual time to wait for one step.
const STEP_NS: u64 = 60 * SECOND_NS;
/// Virtual time between two attempts at a command.
const RETRY_NS: u64 = SECOND_NS / 10;

/// Why a cluster does not start from a data directory.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The directory's member needs other processes for a quorum.
    #[error(
        "the data directory belongs to a cluster of {0} members; use --force-new-cluster to start it alone"
    )]
    SeveralMembers(usize),
    /// A server exited, or did not join.
    #[error("cannot start from the data directory: {0}")]
    Failed(String),
}

/// Starts n1 from `disk` and lets the other servers join it. The times of the scenario count from then.
pub(crate) fn restored_world(
    scenario: &Scenario,
    disk: Disk,
    forces_new_cluster: bool,
) -> Result<World, RestoreError> {
    let spec = ClusterSpec { members: Count::of(1), ..scenario.cluster.clone() };
    let empty = (1..spec.nodes).map(|_| Disk::new(DISK_BYTES));
    let disks = std::iter::once(disk).chain(empty).collect();
    let world =
        Head::decode(&head_of_disks(&spec.to_string())).and_then(|head| World::resume(head, disks));
    let mut world = world.map_err(|error| RestoreError::Failed(error.to_string()))?;
    start_first_server(&mut world, "reload")?;
    if forces_new_cluster {
        // A killed server would lose its buffered commit index, and the forced start would discard those entries.
        stop(&mut world, Node(1))?;
        start_first_server(&mut world, "restart n1 force-new-cluster")?;
    }
    if let members @ 2.. = member_count(&world) {
        return Err(RestoreError::SeveralMembers(members));
    }
    if spec.nodes > 1 {
        // A joining server finds n1 by its peer URL, which may name another machine of an earlier run.
        execute(&mut world, "member update n1 --peer-urls=http://n1:2380")?;
    }
    for node in (2..=scenario.cluster.founders()).map(Node) {
        add_member(&mut world, node)?;
    }
    wait_for_leader(&mut world)?;
    for line in &scenario.lines {
        if let Statement::At(at_ns, action) = &line.statement {
            world.schedule(world.now_ns() + 1 + at_ns, action.clone(), line.number);
        }
    }
    Ok(world)
}

/// Returns the disk of a cleanly stopped server that has every acknowledged write, and its revision. Returns `None` if
/// the servers cannot elect a leader. Works on a copy of the world.
///
/// If that server has a peer URL of the simulator, it gets `peer_urls` instead.
pub(super) fn stopped_disk(world: &World, peer_urls: &[String]) -> Option<(Disk, i64)> {
    let mut world = world.clone();
    world.cancel_actions();
    for line in ["load stop", "heal", "resume all", "restart all"] {
        // A server that cannot start does not matter while the others have a quorum.
        let _ = execute(&mut world, line);
    }
    if wait_for_leader(&mut world).ok()? != Node(1) && world.machine(Node(1)).is_up() {
        // n1 has the member ID of the data directory. If it cannot lead, the leader's disk still has the data.
        let _ = execute(&mut world, "move-leader n1");
    }
    let leader = wait_for_leader(&mut world).ok()?;
    if has_simulated_url(&world, leader) {
        // This fails while authentication is enabled, which leaves the old URL.
        let _ = execute(
            &mut world,
            &format!("member update {leader} --peer-urls={}", peer_urls.join(",")),
        );
    }
    let revision = world.status(leader)?.revision;
    stop(&mut world, leader).ok()?;
    Some((world.machine(leader).disk.clone(), revision))
}

/// Shuts a server down, and waits for its exit.
fn stop(world: &mut World, node: Node) -> Result<(), RestoreError> {
    execute(world, &format!("stop {node}"))?;
    world.run_while(world.now_ns() + STEP_NS, |world| world.machine(node).is_up());
    Ok(())
}

fn has_simulated_url(world: &World, node: Node) -> bool {
    let cluster = etcd_view(world, node).and_then(View::cluster);
    let member = cluster.and_then(|cluster| cluster.member(world.machine(node).member_id()));
    member.is_some_and(|member| member.peer_urls == [format!("http://{node}:2380")])
}

/// Runs a command that starts n1, until the server serves or exits. A member of a larger cluster does neither.
fn start_first_server(world: &mut World, line: &str) -> Result<(), RestoreError> {
    let boots = world.machine(Node(1)).boots();
    Pending::start(line, world);
    let is_starting = |world: &World| {
        let machine = world.machine(Node(1));
        machine.boots() == boots || machine.server().is_some_and(|server| !is_serving(server))
    };
    world.run_while(world.now_ns() + STEP_NS, is_starting);
    exits::message(world.machine(Node(1))).map_or(Ok(()), |exit| Err(RestoreError::Failed(exit)))
}

fn member_count(world: &World) -> usize {
    let cluster = etcd_view(world, Node(1)).and_then(View::cluster);
    cluster.map_or(0, |cluster| cluster.members().count())
}

/// etcd rejects a new member until the others have been connected for five seconds.
fn add_member(world: &mut World, node: Node) -> Result<(), RestoreError> {
    let until_ns = world.now_ns() + STEP_NS;
    while let Err(error) = execute(world, &format!("member add {node}")) {
        if world.now_ns() >= until_ns {
            return Err(error);
        }
        world.run_until(world.now_ns() + RETRY_NS);
    }
    execute(world, &format!("restart {node} existing"))
}

/// Returns the leader, if it has the highest term and has applied its whole log.
pub(super) fn settled_leader(world: &World) -> Option<Node> {
    let leader = world.leader()?;
    let status = world.status(leader)?;
    let mut others = world.up().filter_map(|node| world.status(node));
    let is_latest = others.all(|other| other.term <= status.term);
    (is_latest && status.applied == status.last_index).then_some(leader)
}

fn wait_for_leader(world: &mut World) -> Result<Node, RestoreError> {
    world.run_while(world.now_ns() + STEP_NS, |world| settled_leader(world).is_none());
    settled_leader(world).ok_or_else(|| RestoreError::Failed("no leader was elected".to_owned()))
}

/// Runs a command to its end.
fn execute(world: &mut World, line: &str) -> Result<(), RestoreError> {
    let pending = Pending::start(line, world);
    world.run_while(world.now_ns() + STEP_NS, |world| pending.answer(world).is_none());
    match pending.answer(world) {
        Some(answer) => {
            answer.error.map_or(Ok(()), |error| Err(RestoreError::Failed(error.into_english())))
        }
        None => Err(RestoreError::Failed(format!("`{line}` did not finish"))),
    }
}
