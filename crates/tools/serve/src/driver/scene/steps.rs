//! Executes the steps of a scene in virtual time.

use std::collections::VecDeque;

use sim::World;
use sim::engine::Command;
use sim::engine::zookeeper::Ask;
use sim::scenario::{Action, Node, SECOND_NS, parse_command};

use super::holdings::Holdings;
use super::report::Mark;
use crate::driver::pending::Pending;
use crate::terminal::log;

/// A command may fail during a leader election. It is retried once a second, up to this many times.
const TRIES: u32 = 20;

type Query<T> = Box<dyn Fn(&World) -> T + Send>;
type Condition = Box<dyn Fn(&World, &Holdings) -> bool + Send>;

/// One step of a scene.
pub(super) enum Step {
    /// Drops the response that triggered the scene. Must be the first step.
    DropResponse,
    /// Runs a command, if the query returns one, and waits for it to finish.
    Execute(Query<Option<String>>),
    /// Notes a command that ends a fault. It runs at `Repair`, or when the scene ends early. A plain `heal` would also
    /// end the faults of a scenario file.
    Defer(String),
    /// Runs the deferred commands.
    Repair,
    /// Makes an etcd server send its clients elsewhere, or ends that. This changes only the ports, so it is not recorded.
    Drain(Option<Node>),
    Wait(u64),
    Until(Query<bool>),
    /// If the condition is false, the scene waits for a new trigger.
    Require(Condition),
    /// Prints an instruction for the user.
    Print(&'static str),
    /// Notes the key that the scene changes, for the report.
    Choose(Vec<u8>),
    /// Sets the reference time and revision for the report.
    Mark,
    /// Like `Mark`, but uses the revision of the last change instead of the cluster's revision.
    MarkChange(Query<Option<i64>>),
    /// Explains why an action that resembles the trigger does not start the scene. Must be the only step.
    Decline(String),
}

/// Returns the step that runs a command.
pub(super) fn execute(line: impl Into<String>) -> Step {
    let line = line.into();
    Step::Execute(Box::new(move |_| Some(line.clone())))
}

/// How the steps ended.
pub(super) enum End {
    Finished,
    /// The trigger no longer holds.
    Withdrawn,
    /// A command kept failing.
    Aborted(String),
}

/// The steps that remain, and what the earlier steps have noted.
#[derive(Default)]
pub(super) struct Steps {
    queue: VecDeque<Step>,
    deferred: Vec<String>,
    /// The command of the current step, while it is running.
    pending: Option<(String, Pending)>,
    tries: u32,
    pub(super) resumes_ns: u64,
    pub(super) draining: Option<Node>,
    pub(super) mark: Option<Mark>,
    pub(super) changed_key: Vec<u8>,
}

impl Steps {
    pub(super) fn new(steps: Vec<Step>) -> Steps {
        Steps { queue: steps.into(), ..Steps::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    /// Executes the steps that are due. Returns how they ended, if they did so in this call.
    pub(super) fn advance(&mut self, world: &mut World, holdings: &Holdings) -> Option<End> {
        while world.now_ns() >= self.resumes_ns {
            let step = self.queue.pop_front()?;
            match self.take(&step, world, holdings) {
                Ok(true) if self.queue.is_empty() => return Some(End::Finished),
                Ok(true) => {}
                Ok(false) => {
                    self.queue.push_front(step);
                    break;
                }
                Err(end) => {
                    for line in std::mem::take(self).deferred {
                        log(format_args!("scene: {line}"));
                        Pending::start(&line, world);
                    }
                    return Some(end);
                }
            }
        }
        None
    }

    /// Executes a step and returns whether it has finished.
    fn take(&mut self, step: &Step, world: &mut World, holdings: &Holdings) -> Result<bool, End> {
        match step {
            Step::Execute(line) => return self.execute(line, world),
            Step::Defer(line) => self.deferred.push(line.clone()),
            Step::Repair => {
                for line in self.deferred.drain(..).rev() {
                    self.queue.push_front(execute(line));
                }
            }
            Step::Drain(node) => self.draining = *node,
            Step::Until(is_so) => return Ok(is_so(world)),
            Step::Wait(ns) => {
                self.resumes_ns = world.now_ns() + ns;
                // The steps must not end before the time has passed.
                self.queue.push_front(Step::Until(Box::new(|_| true)));
            }
            Step::Require(is_so) if !is_so(world, holdings) => return Err(End::Withdrawn),
            Step::Print(text) => log(format_args!("scene: {text}")),
            Step::Choose(key) => self.changed_key.clone_from(key),
            Step::Mark => self.mark = Some(Mark::of(world)),
            Step::MarkChange(revision) => {
                let mark = self.mark.insert(Mark::of(world));
                mark.revision = revision(world).unwrap_or(mark.revision);
            }
            Step::DropResponse | Step::Require(_) | Step::Decline(_) => {}
        }
        Ok(true)
    }

    fn execute(&mut self, line: &Query<Option<String>>, world: &mut World) -> Result<bool, End> {
        let started = self.pending.take().or_else(|| {
            let line = line(world)?;
            let pending = Pending::start(&line, world);
            Some((line, pending))
        });
        let Some((line, pending)) = started else { return Ok(true) };
        let Some(answer) = pending.answer(world) else {
            self.pending = Some((line, pending));
            return Ok(false);
        };
        match answer.error {
            None => {
                log(format_args!("scene: {}", without_data(&line, world)));
                self.tries = 0;
                Ok(true)
            }
            Some(_) if self.tries < TRIES => {
                (self.tries, self.resumes_ns) = (self.tries + 1, world.now_ns() + SECOND_NS);
                Ok(false)
            }
            Some(error) => {
                Err(End::Aborted(format!("`{}` failed: {error}", without_data(&line, world))))
            }
        }
    }
}

/// Returns a line for the log and the report. A scene's `set` repeats a client's data, which may be confidential.
fn without_data(line: &str, world: &World) -> String {
    if let Ok(Action::Client(action)) = parse_command(line, world.spec().context())
        && let Command::Zookeeper(command) = action.command
        && let Ask::Set { path, .. } = command.ask
    {
        return format!("set {path}");
    }
    line.to_owned()
}
