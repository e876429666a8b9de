//! Plays tasks as the web app's worker does, and checks what holds for every plan.

use sim::console::{Answer, Entered, answer, enter};
use sim::scenario::SECOND_NS;
use sim::view::Task;
use sim::{Head, Node, World};
use sim_tools::tasks::plan;

use crate::support::{run_for, typed, world};

const ETCD: &str = include_str!("../../../../../../www/scenarios/first-visit.scn");
const ZOOKEEPER: &str = "cluster zookeeper seed=42 tick=500ms latency=6ms..18ms sync=2ms..8ms";
const ENSEMBLE: &str = "snapCount=100 commitLogCount=50 reconfigEnabled=true superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

pub(crate) fn etcd(nodes: u32) -> String {
    ETCD.replace("nodes=3", &format!("nodes={nodes}"))
}

pub(crate) fn zookeeper(nodes: u32) -> String {
    format!("{ZOOKEEPER} nodes={nodes} {}\n", if nodes == 1 { "snapCount=20" } else { ENSEMBLE })
}

/// The clusters of `web_worker::welcome`.
pub(super) fn presets() -> [String; 5] {
    [etcd(3), zookeeper(3), zookeeper(1), etcd(5), zookeeper(5)]
}

pub(crate) fn started(text: &str) -> World {
    let mut world = world(text);
    run_for(&mut world, 2);
    world
}

pub(super) fn follower(world: &World) -> Node {
    world.up().find(|node| Some(*node) != world.leader()).unwrap_or(Node(1))
}

pub(crate) fn write(key: &str, value: &str) -> Task {
    Task::Write { key: key.to_owned(), value: value.to_owned() }
}

/// Enters a task's lines, and returns the result of the last line.
pub(super) fn begin(world: &mut World, task: &Task) -> Result<Entered, String> {
    let steps = plan(world, task).map_err(|why| sentence(why.as_ref()))?;
    assert!(steps.is_sorted_by(|one, next| one.event < next.event), "{steps:?}");
    let mut last = None;
    for step in &steps {
        let (reason, since_ns) =
            (step.reason.as_ref().map(|why| sentence(why.as_ref())), world.now_ns());
        world.run_to_event(step.event);
        assert_eq!(world.event(), step.event, "the run reaches the step");
        let is_long = last.is_none() && world.now_ns() > since_ns + SECOND_NS;
        assert!(reason.is_some() || !is_long, "an unexplained wait: {steps:?}");
        last = Some(enter(world, &step.line).unwrap());
    }
    Ok(last.expect("a plan has a step"))
}

/// Plays a task and two more seconds. Returns the answer to its last line.
pub(super) fn play(world: &mut World, task: &Task) -> Option<Answer> {
    let entered =
        begin(world, task).unwrap_or_else(|why| panic!("{task:?}: {why}\n{}", world.recorded()));
    run_for(world, 2);
    match entered {
        Entered::Asked(performed) => answer(world, performed),
        Entered::Acted(_, answer) | Entered::Answered(answer) => Some(answer),
    }
}

pub(super) fn refusal(world: &World, task: &Task) -> String {
    sentence(plan(world, task).unwrap_err().as_ref())
}

pub(super) fn lines(world: &World, task: &Task) -> Vec<String> {
    plan(world, task).unwrap().into_iter().map(|step| step.line).collect()
}

fn sentence(text: &str) -> String {
    let quotes_server = text.contains("would fail");
    assert!(quotes_server || text.ends_with('.') && text.split(' ').count() <= 20, "{text}");
    text.to_owned()
}

/// Saves and resumes a world, as a page reload does.
pub(super) fn reload(world: &mut World) {
    world.run_until(world.now_ns() + 1);
    assert_holds(world);
    let (head, lines) = (Head::decode(&world.head().encode()).unwrap(), world.recorded().lines);
    *world = World::resume(head, world.disks().cloned().collect()).unwrap();
    world.remember(lines);
    typed(world, "reload");
}

fn assert_holds(world: &World) {
    let violations = world.checks().results().violations();
    let details: Vec<String> = violations.iter().map(|one| one.detail.to_string()).collect();
    assert!(details.is_empty(), "{details:?}\n{}", world.recorded());
}

/// Checks the invariants, and that the recorded scenario gives the same run.
pub(super) fn assert_sound(mut played: World) {
    played.finish_checks();
    assert_holds(&played);
    let text = played.recorded().to_string();
    let mut again = world(&text);
    again.run_to_event(played.event());
    assert_eq!(again.fingerprint(), played.fingerprint(), "{text}");
    assert_holds(&again);
}
