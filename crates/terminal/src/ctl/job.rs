//! The clients that keep running: `watch`, `lease keep-alive`, `lock` and `elect`.
//!
//! Each is an external client whose number is its process ID. It runs while a line lets time pass.

use shell::{Output, Sink, Stream};
use sim::Action;
use sim::engine::etcd::Command;
use sim::scenario::{ClientAction, ClientCall, ExternalAction, MILLISECOND_NS, SECOND_NS, Target};
use sim::world::Delivery;

use super::client::{Endpoint, serving};
use super::lease::Renewal;
use super::watch::Watch;
use super::{Ran, Run, error, not_simulated};
use crate::Session;
use crate::host::{Failure, Host};
use crate::processes::State;

/// The most such clients at a time.
const JOBS_MAX: usize = 16;
/// The most text that waits to be shown.
const NEWS_BYTES_MAX: usize = 256 << 10;
/// The exit status after SIGKILL.
const KILLED: u8 = 137;

#[derive(Clone, Debug)]
pub(crate) struct Job {
    endpoints: Vec<Endpoint>,
    /// Where it prints; `None` in the foreground.
    sinks: Option<[Sink; 2]>,
    work: Work,
    /// When to look for a server again, after there was none.
    connects_ns: u64,
}

#[derive(Clone, Debug)]
pub(super) enum Work {
    Watch(Watch),
    Lease(Renewal),
}

/// Whether the workbench's console should keep the stream open, because no job outlives a line there.
pub(super) fn is_for_console(run: &Run<'_, '_>) -> bool {
    let is_on_screen = matches!(run.call.sinks[0], Sink::Terminal(_));
    run.host.session.is_in_workbench && !run.call.is_background && is_on_screen
}

/// Leaves a stream to the workbench's console, once an endpoint serves.
pub(super) fn hand_over(run: &mut Run<'_, '_>, command: Command, notice: &str) -> Ran {
    let endpoints = run.endpoints();
    run.host.pass_until(run.arguments.duration("command-timeout"), &|host| {
        serving(host.world(), &endpoints).is_some()
    });
    let (_, node) = serving(run.host.world(), &endpoints)
        .ok_or_else(|| error(1, "context deadline exceeded"))?;
    run.host.perform(Action::Client(ClientAction {
        on: Some(Target::Node(node)),
        command: command.into(),
    }))?;
    run.output.line(notice);
    Ok(())
}

/// Fails if the command cannot keep running.
pub(super) fn check(run: &Run<'_, '_>) -> Ran {
    if run.call.is_background && matches!(run.call.sinks[0], Sink::Pipe(_)) {
        return Err(not_simulated("a pipe from a job that keeps running (redirect it to a file)"));
    }
    if run.host.jobs().len() >= JOBS_MAX {
        return Err(error(
            1,
            &format!("at most {JOBS_MAX} watches, locks and keep-alives can run here"),
        ));
    }
    Ok(())
}

/// Keeps a command running. In the foreground, it blocks its line unless it ends within a second.
pub(super) fn start(run: &mut Run<'_, '_>, work: Work) -> Ran {
    let is_background = run.call.is_background;
    let sinks = is_background.then(|| run.call.sinks.clone());
    let job = Job { endpoints: run.endpoints(), sinks, work, connects_ns: 0 };
    let id = run.host.session.start(run.call, State::Client(Box::new(job)), is_background);
    if is_background {
        run.output.process = Some(id);
        run.host.pass(100 * MILLISECOND_NS);
    } else {
        run.output.status = run.host.follow_job(SECOND_NS, run.output)?;
    }
    Ok(())
}

impl Host<'_> {
    /// Returns the running clients, and whether each is in the background.
    fn jobs(&self) -> Vec<(u32, bool)> {
        let table = self.session.processes.table.iter();
        table
            .filter_map(|(id, process)| {
                if let State::Client(job) = &process.state {
                    Some((*id, job.sinks.is_some()))
                } else {
                    None
                }
            })
            .collect()
    }

    /// Adds what the client in the foreground prints within this time, and returns its status if it ends.
    pub(crate) fn follow_job(&mut self, time_ns: u64, output: &mut Output) -> Result<u8, Failure> {
        let (id, _) = self
            .jobs()
            .into_iter()
            .find(|(_, is_background)| !is_background)
            .ok_or(Failure::Blocked)?;
        let news = std::mem::take(&mut self.session.news);
        let status = self.wait_for(id, time_ns);
        output.append(&std::mem::replace(&mut self.session.news, news));
        status
    }

    /// Sends the requests that are due, and announces the locks that were acquired.
    pub(crate) fn advance_jobs(&mut self) {
        let ((session, world), mut due, mut news) = (self.parts(), Vec::new(), Vec::new());
        for (id, process) in session.processes.table.iter_mut() {
            let State::Client(job) = &mut process.state else { continue };
            if job.connects_ns > world.now_ns() {
                continue;
            }
            let Some((_, on)) = serving(world, &job.endpoints) else {
                job.connects_ns = world.now_ns() + 100 * MILLISECOND_NS;
                continue;
            };
            let request = match &mut job.work {
                Work::Watch(watch) => watch.request(),
                Work::Lease(renewal) => {
                    let turn = renewal.claim.as_mut().and_then(|claim| claim.turn(world, on));
                    news.extend(turn.map(|text| (Output::of(&(text + "\n")), job.sinks.clone())));
                    renewal.request(world.now_ns())
                }
            };
            due.extend(request.map(|command| (*id, ClientCall::ask(on, command.into()))));
        }
        for (output, sinks) in &news {
            session.print(output, sinks.as_ref());
        }
        for (client, does) in due {
            self.act_as(client, does);
        }
    }

    fn act_as(&mut self, client: u32, does: ClientCall) {
        self.perform(Action::External(ExternalAction { client, does }))
            .expect("a call can be recorded");
    }

    /// Ends a client. Unless it is killed, it releases its lock first.
    pub(crate) fn end_job(&mut self, id: u32, status: u8) {
        let Some(process) = self.session.processes.table.get_mut(&id) else { return };
        let state = std::mem::replace(&mut process.state, State::Ended(status));
        if let State::Client(job) = state
            && let Work::Lease(Renewal { claim: Some(claim), .. }) = &job.work
            && let Some((_, on)) =
                serving(self.world(), &job.endpoints).filter(|_| status != KILLED)
        {
            self.act_as(id, ClientCall::ask(on, claim.release().into()));
            self.pass(100 * MILLISECOND_NS);
        }
        self.act_as(id, ClientCall::Close);
    }

    /// Ends the client in the foreground, and optionally the others. Returns whether there were any.
    pub(crate) fn end_jobs(&mut self, background_too: bool) -> bool {
        let mut jobs = self.jobs();
        jobs.retain(|(_, is_background)| background_too || !is_background);
        for (id, _) in &jobs {
            self.end_job(*id, 130);
        }
        !jobs.is_empty()
    }
}

impl Session {
    /// Passes a response or a message of a stream to its client.
    pub(crate) fn deliver(&mut self, delivery: &Delivery, now_ns: u64) {
        let Some(process) = self.processes.table.get_mut(&delivery.client()) else { return };
        let State::Client(job) = &mut process.state else { return };
        let (mut output, sinks) = (Output::default(), job.sinks.clone());
        let status = match (&mut job.work, delivery) {
            (Work::Watch(watch), _) => watch.receive(delivery, &mut output),
            (Work::Lease(renewal), Delivery::Answer(ended)) => {
                renewal.receive(&ended.answer.body, now_ns, &mut output)
            }
            (Work::Lease(_), _) => None,
        };
        if let Some(status) = status {
            process.state = State::Ended(status);
        }
        self.print(&output, sinks.as_ref());
    }

    fn print(&mut self, output: &Output, sinks: Option<&[Sink; 2]>) {
        for (stream, text) in &output.chunks {
            match sinks.map_or(&Sink::Terminal(*stream), |sinks| {
                &sinks[usize::from(*stream == Stream::Error)]
            }) {
                Sink::Terminal(stream) => self.show(*stream, text),
                Sink::File(path) => self
                    .texts
                    .append(path, text)
                    .unwrap_or_else(|why| self.show(Stream::Error, &format!("{path}: {why}\n"))),
                Sink::Pipe(_) | Sink::Nowhere => {}
            }
        }
    }

    fn show(&mut self, stream: Stream, text: &str) {
        let bytes: usize = self.news.chunks.iter().map(|(_, text)| text.len()).sum();
        if bytes < NEWS_BYTES_MAX {
            self.news.print(stream, text);
            if bytes + text.len() >= NEWS_BYTES_MAX {
                self.news.warn("(further output of jobs is not shown)");
            }
        }
    }
}
