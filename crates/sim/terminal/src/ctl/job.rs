//! The clients that keep running: `watch`, `lease keep-alive`, `lock`, `elect`, and a request that waits out an outage.
//!
//! Each is an external client whose number is its process ID. It runs while a line lets time pass.

use shell::{Output, Sink, Stream};
use sim::engine::etcd::Command;
use sim::scenario::{ClientAction, ClientCall, ExternalAction, MILLISECOND_NS, SECOND_NS, Target};
use sim::world::Delivery;
use sim::{Action, World};

use super::client::{Endpoint, serving};
use super::lease::Renewal;
use super::lock::Claim;
use super::untimed::{Printer, Untimed};
use super::watch::Watch;
use super::{Ran, Run, error, not_simulated};
use crate::Session;
use crate::host::{Failure, Host};
use crate::processes::{PATIENCE_NS, State};

/// The most such clients at a time.
const JOBS_MAX: usize = 16;
/// The most text that waits to be shown.
const NEWS_BYTES_MAX: usize = 256 << 10;
/// The exit status after SIGINT.
const INTERRUPTED: u8 = 130;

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
    Claim(Claim),
    Request(Untimed, Printer),
}

/// What a client does next.
enum Step {
    Call(ClientCall),
    Exit(u8),
}

impl Job {
    fn advance(&mut self, world: &World, output: &mut Output) -> Option<Step> {
        let now_ns = world.now_ns();
        let mut server = None;
        if self.connects_ns <= now_ns {
            server = serving(world, &self.endpoints);
            if server.is_none() {
                self.connects_ns = now_ns + 100 * MILLISECOND_NS;
            }
        }
        // A client gives up its lease even if it has no server.
        let status = match &mut self.work {
            Work::Lease(renewal) => renewal.poll(now_ns, output),
            Work::Claim(claim) => claim.poll(world, server.map(|(_, node)| node), output),
            Work::Watch(_) | Work::Request(..) => None,
        };
        if let Some(status) = status {
            return Some(Step::Exit(status));
        }
        let (place, node) = server?;
        let command = match &mut self.work {
            Work::Watch(watch) => watch.request(),
            Work::Lease(renewal) => renewal.request(now_ns),
            Work::Claim(claim) => claim.request(now_ns, &self.endpoints[place]),
            Work::Request(request, _) => request.request(now_ns, &self.endpoints[place]),
        };
        Some(Step::Call(ClientCall::ask(node, command?.into())))
    }
}

impl Work {
    /// Handles a response or a message of a stream, and returns the exit status if the client ends.
    fn receive(&mut self, delivery: &Delivery, output: &mut Output) -> Option<u8> {
        match (self, delivery) {
            (Work::Watch(watch), _) => watch.receive(delivery, output),
            (Work::Lease(renewal), Delivery::Answer(ended)) => {
                output.line(&renewal.receive(&ended.answer.body, ended.at_ns)?);
                None
            }
            (Work::Claim(claim), Delivery::Answer(ended)) => claim.receive(ended, output),
            (Work::Request(request, print), Delivery::Answer(ended)) => {
                match request.receive(ended, output)? {
                    Ok(answer) => print(&answer, output),
                    Err(error) => request.fail(&error, output),
                }
                Some(output.status)
            }
            _ => None,
        }
    }

    /// Whether the client cannot go on without a response.
    fn awaits_response(&self) -> bool {
        match self {
            Work::Watch(_) => false,
            Work::Lease(renewal) => !renewal.has_response,
            Work::Claim(claim) => claim.pending.is_some(),
            Work::Request(..) => true,
        }
    }

    fn renewal(&self) -> Option<&Renewal> {
        match self {
            Work::Lease(renewal) => Some(renewal),
            Work::Claim(claim) => claim.renewal.as_ref(),
            Work::Watch(_) | Work::Request(..) => None,
        }
    }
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
        return Err(error(1, &format!("at most {JOBS_MAX} clients can keep running here")));
    }
    Ok(())
}

/// Keeps a command running. In the foreground, it blocks its line unless it ends within a second of its first responses.
pub(super) fn start(run: &mut Run<'_, '_>, work: Work) -> Ran {
    let is_background = run.call.is_background;
    let sinks = is_background.then(|| run.call.sinks.clone());
    let job = Job { endpoints: run.endpoints(), sinks, work, connects_ns: 0 };
    let id = run.host.session.start(run.call, State::Client(Box::new(job)), is_background);
    if is_background {
        run.output.process = Some(id);
        // Clients join a lock's queue in the order of their commands, unless the cluster is slow.
        run.host.await_responses(id, SECOND_NS);
        run.host.pass(100 * MILLISECOND_NS);
    } else if run.host.has_time_limit {
        return Err(Failure::Blocked);
    } else {
        run.host.printing_to(run.output, |host| host.await_responses(id, PATIENCE_NS));
        run.output.status =
            run.host.printing_to(run.output, |host| host.wait_for(id, SECOND_NS))?;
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

    pub(crate) fn foreground_job(&self) -> Option<u32> {
        self.jobs().into_iter().find_map(|(id, is_background)| (!is_background).then_some(id))
    }

    fn job(&self, id: u32) -> Option<&Job> {
        self.session.processes.table.get(&id)?.client()
    }

    /// Adds what clients print during `act` to a program's output.
    pub(crate) fn printing_to<T>(
        &mut self,
        output: &mut Output,
        act: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let news = std::mem::take(&mut self.session.news);
        let result = act(self);
        output.append(&std::mem::replace(&mut self.session.news, news));
        result
    }

    /// Lets this much time pass at most, while a client cannot go on without a response.
    fn await_responses(&mut self, id: u32, time_ns: u64) {
        let is_done = |host: &Host<'_>| host.job(id).is_none_or(|job| !job.work.awaits_response());
        if !is_done(self) {
            self.advance_jobs();
            self.pass_until(time_ns, &is_done);
        }
    }

    /// Returns the next time at which a client would give up its lease.
    pub(crate) fn next_deadline_ns(&self) -> Option<u64> {
        let processes = self.session.processes.table.values();
        let renewals = processes.filter_map(|process| process.client()?.work.renewal());
        renewals.map(|renewal| renewal.ends_ns).filter(|at_ns| *at_ns > self.now_ns()).min()
    }

    /// Sends the requests that are due, announces the locks that were acquired, and ends the clients that give up.
    pub(crate) fn advance_jobs(&mut self) {
        for (id, _) in self.jobs() {
            let (session, world) = self.parts();
            let Some(job) = session.job_mut(id) else { continue };
            let mut output = Output::default();
            let mut status = None;
            match job.advance(world, &mut output) {
                Some(Step::Call(does)) => {
                    let action = Action::External(ExternalAction::simulated(id, does));
                    if let Err(why) = self.perform(action) {
                        output.warn(&format!("Error: {why}"));
                        status = Some(1);
                    }
                }
                Some(Step::Exit(own)) => status = Some(own),
                None => {}
            }
            self.session.print(id, &output);
            if let Some(status) = status {
                self.end_job(id, status);
            }
        }
    }

    /// Ends a client at once, if it still runs.
    pub(crate) fn end_job(&mut self, id: u32, status: u8) {
        if self.job(id).is_some() {
            self.session.processes.end(id, status);
            self.perform(Action::External(ExternalAction::simulated(id, ClientCall::Close)))
                .expect("a close can be recorded");
        }
    }

    /// Sends SIGINT or SIGTERM to a client. A client of a lock runs until it has deleted its key. Any other client ends
    /// with `status`.
    pub(crate) fn signal_job(&mut self, id: u32, status: u8) {
        if let Some(Job { work: Work::Claim(claim), .. }) = self.session.job_mut(id)
            && claim.handle_signal()
        {
            self.await_responses(id, SECOND_NS);
        } else {
            self.end_job(id, status);
        }
    }

    /// Ends the client in the foreground, and optionally the others. Returns whether there were any.
    pub(crate) fn end_jobs(&mut self, background_too: bool, output: &mut Output) -> bool {
        let mut jobs = self.jobs();
        jobs.retain(|(_, is_background)| background_too || !is_background);
        for (id, _) in &jobs {
            self.printing_to(output, |host| host.signal_job(*id, INTERRUPTED));
            // The user has no second terminal in which to kill a client that hangs.
            self.end_job(*id, INTERRUPTED);
        }
        !jobs.is_empty()
    }
}

impl Session {
    fn job_mut(&mut self, id: u32) -> Option<&mut Job> {
        let state = &mut self.processes.table.get_mut(&id)?.state;
        if let State::Client(job) = state { Some(job) } else { None }
    }

    /// Passes a response or a message of a stream to its client.
    pub(crate) fn deliver(&mut self, delivery: &Delivery) {
        let id = delivery.client();
        let Some(job) = self.job_mut(id) else { return };
        let mut output = Output::default();
        let status = job.work.receive(delivery, &mut output);
        self.print(id, &output);
        if let Some(status) = status {
            self.processes.end(id, status);
        }
    }

    /// Sends the output of a running client to its sinks.
    fn print(&mut self, id: u32, output: &Output) {
        for (stream, text) in &output.chunks {
            let sinks = self.job_mut(id).and_then(|job| job.sinks.as_ref());
            let sink = sinks.map(|sinks| sinks[usize::from(*stream == Stream::Error)].clone());
            match &sink.unwrap_or(Sink::Terminal(*stream)) {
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
