//! Runs lines on a copy of the world, and collects them as the steps of a plan.
//!
//! A failed [attempt](Trial::attempt) leaves no step and no change, but its events count toward [`EVENTS_MAX`].

use phrase::{Phrase, say};
use sim::base::{ClientId, Node, SECOND_NS};
use sim::console;
use sim::console::Entered;
use sim::engine::Settings;
use sim::machine::Power;
use sim::scenario::{Action, parse_command};
use sim::world::World;

use super::{SideEffect, Step};
use crate::timeline::COPY_GROWTH_BYTES_MAX;

/// The most events that one plan may run. Planning blocks the web app's worker.
const EVENTS_MAX: u64 = 60_000;

/// The result of a part of a plan. The error is a sentence for the user.
pub(super) type Planned<T = ()> = Result<T, Phrase>;

/// A plan in the making, and the world after its steps.
#[derive(Clone)]
pub(super) struct Trial {
    pub(super) world: World,
    steps: Vec<Step>,
    /// The reason for the next step.
    reason: Option<Phrase>,
    events_left: u64,
    file_bytes_max: u64,
}

impl Trial {
    pub(super) fn new(world: &World) -> Trial {
        let mut world = world.checkpoint();
        world.forget_trace();
        world.activity = None;
        // The plan then depends only on the time, and can be made again from a link.
        world.settle();
        let file_bytes_max = world.file_bytes() + COPY_GROWTH_BYTES_MAX;
        Trial { world, steps: Vec::new(), reason: None, events_left: EVENTS_MAX, file_bytes_max }
    }

    pub(super) fn into_steps(self) -> Vec<Step> {
        self.steps
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.events_left == 0
    }

    pub(super) fn is_etcd(&self) -> bool {
        matches!(self.world.spec().engine, Settings::Etcd(_))
    }

    /// Gives the reason for the next step.
    pub(super) fn because(&mut self, reason: Phrase) {
        self.reason = Some(reason);
    }

    /// Gives the reason for the next step, unless it has one.
    pub(super) fn unless_explained(&mut self, reason: Phrase) {
        self.reason.get_or_insert(reason);
    }

    /// Marks the last step as one that needs the user's consent.
    pub(super) fn note_side_effect(&mut self, effect: SideEffect) {
        self.steps.last_mut().expect("a step has caused it").side_effect = Some(effect);
    }

    /// Runs a part of a plan, and undoes it if it fails.
    pub(super) fn attempt<T>(&mut self, part: impl FnOnce(&mut Trial) -> Planned<T>) -> Planned<T> {
        let before = self.clone();
        part(self).inspect_err(|_| *self = Trial { events_left: self.events_left, ..before })
    }

    // ---- time ----

    /// The limit for one wait: enough for a few elections and for etcd's health rule.
    pub(super) fn patience_ns(&self) -> u64 {
        let spec = self.world.spec();
        6 * SECOND_NS + 4 * spec.tick_ns * u64::from(spec.election_ticks)
    }

    /// Runs until a condition holds, for at most `span_ns`. Returns whether it holds.
    pub(super) fn run_within(&mut self, span_ns: u64, is_so: &dyn Fn(&World) -> bool) -> bool {
        let until_ns = self.world.now_ns() + span_ns;
        while !is_so(&self.world) {
            if self.is_exhausted() || self.world.next_event_ns().is_none_or(|ns| ns > until_ns) {
                return false;
            }
            let before = self.world.event();
            self.world.step();
            // Saving a world finishes its nanosecond, which must not skip the event of a step.
            self.world.settle();
            self.events_left = self.events_left.saturating_sub(self.world.event() - before);
            if self.world.file_bytes() > self.file_bytes_max && !is_so(&self.world) {
                self.events_left = 0;
            }
        }
        true
    }

    /// Runs until a condition holds, and returns whether it did in time.
    pub(super) fn run_until(&mut self, is_so: &dyn Fn(&World) -> bool) -> bool {
        self.run_within(self.patience_ns(), is_so)
    }

    /// Runs to the first event that is at least `span_ns` away, and returns whether there was one.
    pub(super) fn pass(&mut self, span_ns: u64) -> bool {
        let until_ns = self.world.now_ns() + span_ns;
        self.run_until(&|world| world.now_ns() >= until_ns)
    }

    /// Like `run_until`, and explains any wait unless the next step already has a reason.
    pub(super) fn wait(&mut self, reason: Phrase, is_so: &dyn Fn(&World) -> bool) -> bool {
        if !is_so(&self.world) {
            self.unless_explained(reason);
        }
        self.run_until(is_so)
    }

    // ---- lines ----

    /// Adds a line, and runs its action.
    pub(super) fn act(&mut self, line: &str) -> Planned {
        self.enter(line).map(drop)
    }

    /// Adds a request, and runs until it has succeeded.
    pub(super) fn ask(&mut self, line: &str) -> Planned {
        let running: Vec<Node> = self.world.up().collect();
        let Entered::Asked(performed) = self.enter(line)? else { return Ok(()) };
        self.run_until(&|world| console::answer(world, performed).is_some());
        match console::answer(&self.world, performed).map(|answer| answer.error) {
            Some(None) => Ok(()),
            Some(Some(error)) => {
                // The client of a server that exits sees only a closed connection.
                let exit = running.into_iter().find_map(|node| {
                    let Power::Failed(fatal) = self.world.machine(node).power() else {
                        return None;
                    };
                    Some(say!("{node} would exit: {}", fatal.reason))
                });
                let error = exit.unwrap_or(error);
                Err(say!("`{line}` would fail. {error}"))
            }
            None => Err(say!("`{line}` would get no response. Clear the faults first.")),
        }
    }

    fn enter(&mut self, line: &str) -> Planned<Entered> {
        let event = self.world.event();
        let entered = console::enter(&mut self.world, line)
            .map_err(|error| say!("This is not a valid command: {}.", error.problem))?;
        let (Entered::Acted(performed, _) | Entered::Asked(performed)) = &entered else {
            unreachable!("every line of a task is an action")
        };
        let due = self.world.scheduled_actions().filter(|(at_ns, _)| *at_ns == performed.at_ns);
        let (at_ns, action) = due.last().expect("the line is scheduled");
        let (line, reason) = (line.to_owned(), self.reason.take());
        self.steps.push(Step { event, line, reason, ..Step::of(at_ns, action) });
        self.world.run_until(performed.at_ns);
        Ok(entered)
    }

    /// Addresses a request to a server. Omits `on` if the console would choose that server anyway.
    pub(super) fn addressed(&self, node: Node, request: &str) -> String {
        if self.usual_server(request) == Some(node) {
            request.to_owned()
        } else {
            format!("on {node} {request}")
        }
    }

    fn usual_server(&self, request: &str) -> Option<Node> {
        let action = parse_command(request, self.world.spec().context());
        let Ok(Action::Client(action)) = action else { return None };
        match self.world.session_for(ClientId::CONSOLE, &action.command) {
            Some(session) => session.is_connected().then_some(session.node),
            None => Some(self.world.contact(&action.command)),
        }
    }
}
