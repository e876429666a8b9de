//! The action that a crash test is about, and the cluster just before it.

use std::borrow::Borrow;

use phrase::{Phrase, say};
use sim::base::RequestKind;
use sim::fault::{Fault, SkipSync};
use sim::scenario::{Action, Line, LoadCommand, Scenario, Statement, read_command};
use sim::world::World;

use crate::stages::Preview;
use crate::tasks::Step;
use crate::timeline::Timeline;

/// An action, and the world in which it is about to run.
#[derive(Clone)]
pub struct Subject {
    /// It has no scheduled actions.
    pub(super) start: World,
    /// The action's lines, with their times. The last one is its purpose.
    pub(super) lines: Vec<(u64, Action)>,
}

impl Subject {
    /// Takes the last `count` of `lines`, which are the actions that `world` has yet to run.
    fn new(mut world: World, lines: &[(u64, Action)], count: usize) -> Subject {
        let (earlier, own) = lines.split_at(lines.len() - count);
        let at_ns = own[0].0;
        world.drop_future();
        for (own_ns, action) in earlier {
            world.schedule(*own_ns, action.clone(), 0);
        }
        // Actions come before the other events of their time.
        world.run_while(at_ns, |world| {
            world.next_event_ns() < Some(at_ns) || world.has_action_due(at_ns)
        });
        world.cancel_actions();
        Subject { start: world, lines: own.to_vec() }
    }

    /// Takes the user's last action. If it has several lines, takes the one that is its purpose.
    pub fn of_preview(preview: &Preview) -> Result<Subject, Phrase> {
        let steps = &preview.steps[..];
        let own = match purpose_of(steps).map(|last| &steps[..=last]) {
            // A log compaction changes only memory. The snapshot before it does the writing.
            Some(all @ [.., snapshot, compact])
                if snapshot.line.contains("snapshot take")
                    && compact.line.contains("raft compact") =>
            {
                &all[all.len() - 2..]
            }
            Some(all) => &all[all.len() - 1..],
            None => &[],
        };
        let start = preview.world_at(own.first().map_or(preview.first_event(), |step| step.event));
        let mut world =
            own.last().map_or_else(|| start.clone(), |step| preview.world_at(step.event + 1));
        world.run_while(preview.end.1, |world| world.recorded_count() == start.recorded_count());
        let lines = timed(&world.recorded_lines()[start.recorded_lines().len()..]);
        let count =
            Some(own.len().max(1)).filter(|count| *count <= lines.len()).ok_or_else(no_action)?;
        Ok(Subject::new(start, &lines, count))
    }

    /// Takes the last `count` actions before the time that a timeline shows.
    pub fn of_timeline(timeline: &Timeline, count: usize) -> Result<Subject, Phrase> {
        let mut lines = timed(timeline.shown().recorded_lines());
        lines.truncate(
            lines.iter().rposition(|(_, action)| is_testable(action)).map_or(0, |last| last + 1),
        );
        let first = lines.len().checked_sub(count).and_then(|first| lines.get(first));
        let (at_ns, origin) = (first.ok_or_else(no_action)?.0, timeline.branch().first());
        let world = match at_ns.checked_sub(1).filter(|before_ns| *before_ns >= origin.now_ns()) {
            Some(before_ns) => timeline.world_at(before_ns),
            None if origin.event() == 0 => origin.clone(),
            None => return Err(no_action()),
        };
        lines.retain(|(own_ns, _)| *own_ns >= at_ns);
        Ok(Subject::new(world, &lines, count))
    }

    /// Takes the action on a line of a scenario, or by default its last action. Ignores the later lines, and all
    /// expectations.
    pub fn of_scenario(scenario: &Scenario, line: Option<u32>) -> Result<Subject, Phrase> {
        let is_action = |line: &Line| matches!(&line.statement, Statement::At(_, action) if is_testable(action));
        let is_wanted =
            |own: &Line| line.is_none_or(|number| own.number == number) && is_action(own);
        let place = scenario.lines.iter().rposition(is_wanted).ok_or_else(|| match line {
            Some(number) => say!("line {number} has no action to test, such as `put` or `restart`"),
            None => say!("the scenario has no action to test, such as `put` or `restart`"),
        })?;
        let mut lines = timed(&scenario.lines[..=place]);
        lines.retain(|(_, action)| !matches!(action, Action::Expect(_)));
        Ok(Subject::new(World::new(scenario.cluster.clone()), &lines, 1))
    }

    /// Returns the number of lines that belong to the action.
    pub fn line_count(&self) -> usize {
        self.lines.len()
    }

    /// Returns the run up to the action's last line, unless some of its actions are forgotten, and that line's event.
    pub fn recorded(&self) -> (Option<Scenario>, u64) {
        let mut world = self.start.clone();
        for (at_ns, action) in &self.lines {
            world.schedule(*at_ns, action.clone(), 0);
        }
        world.run_while(u64::MAX, |world| world.has_action_due(u64::MAX));
        (scenario_of(&world, []), world.event())
    }

    /// Returns the time of the first line.
    pub(super) fn at_ns(&self) -> u64 {
        self.lines[0].0
    }

    /// Returns the line that is the action's purpose.
    pub fn line(&self) -> String {
        self.action().without_bytes()
    }

    /// Returns the time of that line, if it is a client's request.
    pub(super) fn request_ns(&self) -> Option<u64> {
        let (at_ns, action) = self.lines.last()?;
        matches!(action, Action::Client(_) | Action::External(_)).then_some(*at_ns)
    }

    pub(super) fn action(&self) -> &Action {
        &self.lines[self.lines.len() - 1].1
    }

    /// Whether the action is a request that comes while the servers of a new cluster start.
    pub(super) fn is_early(&self) -> bool {
        let start = &self.start;
        let is_starting =
            start.up().next().is_none() || start.up().any(|node| !start.is_serving(node));
        self.request_ns().is_some() && start.operations().acknowledged == 0 && is_starting
    }

    /// Whether a load is running, whose disk operations would mix with the action's.
    pub(super) fn is_loaded(&self) -> bool {
        self.start.clients().workloads().next().is_some()
    }

    /// Returns the lines of the action, after those that prepare the test.
    pub(super) fn script(&self, skipped: &[String]) -> Vec<(u64, Action)> {
        let stop = self.is_loaded().then_some(Action::Load(LoadCommand::Stop));
        let skip =
            (skipped != self.start.skipped_syncs()).then(|| SkipSync { names: skipped.to_vec() });
        let first = stop.into_iter().chain(skip.map(|skip| Action::Fault(skip.into())));
        first.map(|action| (self.at_ns(), action)).chain(self.lines.iter().cloned()).collect()
    }
}

fn no_action() -> Phrase {
    say!("There is no action to test. Write a value first.")
}

fn timed(lines: &[impl Borrow<Line>]) -> Vec<(u64, Action)> {
    let timed = |line: &Line| {
        let Statement::At(at_ns, action) = &line.statement else { return None };
        Some((*at_ns, action.clone()))
    };
    lines.iter().filter_map(|line| timed(line.borrow())).collect()
}

/// Returns the actions that a world has run, and then more statements. `None` if it has forgotten some actions.
pub(super) fn scenario_of(
    world: &World,
    more: impl IntoIterator<Item = Statement>,
) -> Option<Scenario> {
    let statements = world.recorded_lines().iter().map(|line| line.statement.clone()).chain(more);
    let lines = statements.map(|statement| Line { number: 0, statement }).collect();
    world.remembers_all().then(|| Scenario { lines, ..Scenario::new(world.spec().initial()) })
}

/// Returns the position of the line that a task is for: a membership change, or else its last request or fault.
pub fn purpose_of(steps: &[Step]) -> Option<usize> {
    let changes_members = |step: &Step| {
        ["member add", "member remove", "reconfig -"].iter().any(|verb| step.line.contains(verb))
    };
    let last = steps.iter().rposition(changes_members);
    last.or_else(|| steps.iter().rposition(|step| !step.line.ends_with(" close")))
}

/// Whether the workbench offers a test of this command, because it usually makes a server write.
pub fn is_offered(line: &str, world: &World) -> bool {
    match read_command(line, world.spec().context()) {
        Ok(Action::Client(request)) => {
            request.command.kind() != RequestKind::Read && !request.command.is_query()
        }
        Ok(Action::Fault(fault)) => !fault.breaks() && is_testable(&Action::Fault(fault)),
        Ok(Action::Load(load)) => load != LoadCommand::Stop,
        Ok(_) => false,
        // The last line of a task can name a machine that an earlier line adds.
        Err(_) => true,
    }
}

/// Whether an action can make a server write. The others only check a run, or set up later actions.
fn is_testable(action: &Action) -> bool {
    !matches!(
        action,
        Action::Expect(_)
            | Action::Bug(_)
            | Action::Load(LoadCommand::Stop)
            | Action::Fault(Fault::SkipSync(_) | Fault::Reseed(_) | Fault::Disarm(_))
    )
}
