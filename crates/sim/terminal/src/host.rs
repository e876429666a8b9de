//! Connects the shell to a world: finds programs, performs their actions and lets time pass.

use std::sync::Arc;

use shell::{Call, Output, System};
use sim::engine::Ended;
use sim::scenario::{HostAction, SECOND_NS, parse_command};
use sim::world::Delivery;
use sim::{Action, Performed, World};

use crate::{Driver, Session, ctl, curl, date, files, help, processes, server};

/// The most simulated time that one line takes.
const LINE_NS_MAX: u64 = 600 * SECOND_NS;
/// The most events that one line takes, which a workload can exceed.
const LINE_EVENTS_MAX: u64 = 1_000_000;

/// The error is the program's last line, with its exit status.
pub(crate) type Program = fn(&mut Host<'_>, &Call<'_>, &mut Output) -> Result<(), Failure>;

/// Every program, by name.
pub(crate) const PROGRAMS: &[(&str, Program)] = &[
    ("cp", files::copy),
    ("curl", curl::curl),
    ("date", date::date),
    ("etcd", server::etcd),
    ("etcdctl", ctl::run),
    ("etcdutl", ctl::run),
    ("find", files::find),
    ("help", help::help),
    ("kill", processes::kill),
    ("ls", files::list),
    ("mkdir", files::make_directory),
    ("mv", files::rename),
    ("ps", processes::list),
    ("rm", files::remove),
    ("sleep", processes::sleep),
    ("time", processes::time),
    ("timeout", processes::timeout),
    ("wait", processes::wait),
];

/// Why a program ends.
#[derive(Clone, Debug)]
pub(crate) enum Failure {
    /// It prints this line, and exits with this status.
    Exit(u8, String),
    /// The real program could do this. It prints this line, and its script ends.
    Lacks(String),
    /// It would run until Ctrl-C.
    Blocked,
}

impl From<String> for Failure {
    fn from(line: String) -> Failure {
        Failure::Exit(1, line)
    }
}

/// A session and its world, for the duration of one line.
pub(crate) struct Host<'a> {
    pub(crate) session: &'a mut Session,
    driver: &'a mut dyn Driver,
    /// The responses to requests with their own timeout.
    pub(crate) answers: Vec<Arc<Ended>>,
    /// Whether the program runs under `timeout`, which then waits for its job.
    pub(crate) has_time_limit: bool,
    /// The time and the event at which the line is stopped.
    limit: (u64, u64),
}

impl<'a> Host<'a> {
    pub(crate) fn new(session: &'a mut Session, driver: &'a mut dyn Driver) -> Host<'a> {
        let world = driver.world();
        session.notice_servers(world);
        let limit = (world.now_ns() + LINE_NS_MAX, world.event() + LINE_EVENTS_MAX);
        Host { session, driver, answers: Vec::new(), has_time_limit: false, limit }
    }

    pub(crate) fn world(&self) -> &World {
        self.driver.world()
    }

    /// Returns the session and the world at once.
    pub(crate) fn parts(&mut self) -> (&mut Session, &World) {
        (self.session, self.driver.world())
    }

    pub(crate) fn now_ns(&self) -> u64 {
        self.world().now_ns()
    }

    pub(crate) fn is_out_of_time(&self) -> bool {
        self.now_ns() >= self.limit.0
            || self.world().event() >= self.limit.1
            || self.driver.is_stopped()
    }

    /// Whether a scenario can have an action. Text with a control character or a very long path cannot be in one.
    pub(crate) fn can_record(&self, action: &Action) -> bool {
        parse_command(&action.to_string(), self.world().spec().context()).is_ok()
    }

    /// Performs an action, and runs the world until it has happened.
    pub(crate) fn perform(&mut self, action: Action) -> Result<Performed, String> {
        if !self.can_record(&action) {
            return Err("not simulated: an argument is empty, too long or has a control character"
                .to_owned());
        }
        let performed = self.driver.perform(action);
        while self.world().next_event_ns().is_some_and(|next_ns| next_ns <= performed.at_ns) {
            self.step();
        }
        Ok(performed)
    }

    /// Changes files or starts a server. The error is a reason such as `No such file or directory`.
    pub(crate) fn act(&mut self, action: HostAction) -> Result<(), String> {
        let performed = self.perform(Action::Host(action))?;
        self.world().refusal(performed).map_or(Ok(()), |why| Err(why.to_owned()))
    }

    fn step(&mut self) {
        self.driver.step();
        let world = self.driver.world();
        for delivery in world.deliveries() {
            match delivery {
                Delivery::Answer(ended) if delivery.client() == ctl::TIMED_CLIENT => {
                    self.answers.push(Arc::clone(ended));
                }
                Delivery::Answer(_) | Delivery::Watch(..) | Delivery::StreamEnd(..) => {
                    self.session.deliver(delivery);
                }
                Delivery::Lost(..) => {}
            }
        }
    }

    /// Runs the world for this long at most, until `is_done`. Returns whether it is.
    pub(crate) fn pass_until(&mut self, time_ns: u64, is_done: &dyn Fn(&Host<'_>) -> bool) -> bool {
        let until_ns = self.now_ns().saturating_add(time_ns).min(self.limit.0);
        while !is_done(self) && !self.is_out_of_time() {
            // A client's deadline is no event of the world, which has none at all while every server is down.
            let deadline_ns = self.next_deadline_ns().filter(|at_ns| *at_ns <= until_ns);
            let wakes_ns = deadline_ns.unwrap_or(until_ns);
            if self.world().next_event_ns().is_some_and(|next_ns| next_ns <= wakes_ns) {
                self.step();
            } else {
                self.driver.wait_until(wakes_ns);
                if deadline_ns.is_none() {
                    break;
                }
            }
            self.advance_jobs();
        }
        is_done(self)
    }

    pub(crate) fn pass(&mut self, time_ns: u64) {
        self.pass_until(time_ns, &|_| false);
    }
}

impl System for Host<'_> {
    fn run(&mut self, call: &Call<'_>) -> Option<Output> {
        // Manuals often give a path, such as `./bin/etcdctl`.
        let name = call.name.rsplit('/').next().unwrap_or_default();
        let (_, program) = PROGRAMS.iter().find(|(known, _)| *known == name)?;
        let mut output = Output::default();
        self.session.notice_servers(self.driver.world());
        match program(self, &Call { name, ..*call }, &mut output) {
            Ok(()) => {}
            Err(Failure::Exit(status, line)) => output.fail(status, &line),
            Err(Failure::Lacks(line)) => output.refuse(1, &line),
            Err(Failure::Blocked) => output.is_blocked = true,
        }
        if self.is_out_of_time() {
            output.warn(
                "stopped: a line takes at most 10 simulated minutes, and less under a heavy load",
            );
            output.is_blocked = true;
        }
        if call.is_background && output.process.is_none() && output.ending.is_none() {
            output.process =
                Some(self.session.processes.add_ended(std::mem::take(&mut output.status)));
        }
        Some(output)
    }

    fn read(&mut self, path: &str) -> Result<String, String> {
        self.session.texts.read(self.driver.world(), path)
    }

    fn names(&self, folder: &str) -> Option<Vec<String>> {
        let folder = if folder.is_empty() { "." } else { folder };
        self.is_directory(folder).then(|| self.names_in(folder))
    }

    fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        self.session.texts.write(self.driver.world(), path, text, appends)
    }
}
