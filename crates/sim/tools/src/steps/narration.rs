//! Finds the stages of one step.

use phrase::say;
use sim::base::Node;
use sim::scenario::{Action, ClientAction, Fault, Target};
use sim::view::{StageName, StageView};
use sim::world::World;

use super::{Group, Step, Steps};
use crate::stages::{Preview, shortened};
use crate::tasks;
use crate::timeline::Timeline;

impl Steps {
    /// Whether a timeline can show a step. A run that was booted from files has no past.
    pub fn can_show(&self, timeline: &Timeline, index: usize) -> bool {
        let first = timeline.branch().first();
        self.get(index).is_some_and(|step| step.lines.start >= first.recorded_count())
    }

    /// Finds a step's stages, of which there is at least one. This replays from the last checkpoint before the step.
    /// `plan` saves planning the step's task again.
    pub fn narrate(
        &self,
        timeline: &Timeline,
        index: usize,
        plan: Option<&[tasks::Step]>,
    ) -> Option<Preview> {
        let step = self.get(index).filter(|_| self.can_show(timeline, index))?;
        let lines: Vec<_> = self.lines_of(step).collect();
        Some(preview(&start_of(step, timeline), &lines, step.group.as_ref(), step.until_ns, plan))
    }

    /// Finds the stages that a step would have if no step followed it.
    pub(super) fn uninterrupted(&self, timeline: &Timeline, step: &Step) -> Preview {
        let lines: Vec<_> = self.lines_of(step).collect();
        preview(&start_of(step, timeline), &lines, step.group.as_ref(), None, Some(&[]))
    }
}

/// Finds the stages of a step's lines, from the world just before the step.
pub(super) fn preview(
    start: &World,
    lines: &[(u64, &Action)],
    group: Option<&Group>,
    until_ns: Option<u64>,
    plan: Option<&[tasks::Step]>,
) -> Preview {
    let (first, count) = (lines[0].1, lines.len());
    let (own, until_ns, sentence) = if matches!(first, Action::External(_)) {
        let until_ns = lines.get(1).map(|(at_ns, _)| *at_ns).or(until_ns);
        (&lines[..1], until_ns, say!("External clients act. Their commands in this step: {count}."))
    } else {
        (lines, until_ns, say!("The simulator runs: {}", shortened(first)))
    };
    let planned = plan.map_or_else(|| plan_again(group, start), <[_]>::to_vec);
    let watched = group.map_or_else(|| usual_server(start, first), |group| group.watched);
    let watched = watched.filter(|node| is_machine(start, *node));
    let command = StageView::of_cluster(None, StageName::Command, sentence);
    Preview::until(start, with_reasons(own, planned), watched, until_ns, Some(command))
}

/// Returns the world just before a step, without scheduled actions.
fn start_of(step: &Step, timeline: &Timeline) -> World {
    let (shown, first) = (timeline.shown(), timeline.branch().first());
    let before_ns = step.begins_ns.checked_sub(1).filter(|at_ns| *at_ns >= first.now_ns());
    let mut world = if shown.recorded_count() == step.lines.start && shown.now_ns() < step.begins_ns
    {
        shown.clone()
    } else {
        before_ns.map_or_else(|| first.clone(), |at_ns| timeline.world_at(at_ns))
    };
    // Several lines can have the same time.
    let is_early = |world: &World| {
        world.recorded_count() < step.lines.start
            || world.next_event_ns().is_some_and(|next_ns| next_ns < step.begins_ns)
    };
    while is_early(&world) && world.step_again(timeline.newest()).is_some() {}
    world.cancel_actions();
    world.wait_until(before_ns.unwrap_or(0));
    world
}

fn is_machine(world: &World, node: Node) -> bool {
    (1..=world.spec().nodes).contains(&node.0)
}

/// Chooses the server for a line without a group. If all servers crash, the leader has the most to lose.
fn usual_server(start: &World, action: &Action) -> Option<Node> {
    if matches!(action, Action::Fault(Fault::Crash(crash)) if crash.target == Target::All) {
        return start.leader();
    }
    let Action::Client(ClientAction { on: Some(Target::Node(node)), .. }) = action else {
        return None;
    };
    Some(*node)
}

fn plan_again(group: Option<&Group>, start: &World) -> Vec<tasks::Step> {
    let task = group.and_then(|group| group.task.as_ref());
    let task = task.filter(|(task, server)| {
        task.node().iter().chain(server).all(|node| is_machine(start, *node))
    });
    task.and_then(|(task, server)| tasks::plan_at(start, task, *server).ok()).unwrap_or_default()
}

/// Takes the plan's lines as long as they equal the run's lines. Another release may have planned differently.
fn with_reasons(lines: &[(u64, &Action)], planned: Vec<tasks::Step>) -> Vec<tasks::Step> {
    let is_same =
        |(plan, line): &(tasks::Step, &(u64, &Action))| (plan.at_ns, &plan.action) == **line;
    let mut all: Vec<_> =
        planned.into_iter().zip(lines).take_while(is_same).map(|(plan, _)| plan).collect();
    let rest = lines[all.len()..].iter();
    all.extend(rest.map(|(at_ns, action)| tasks::Step::of(*at_ns, action)));
    all
}
