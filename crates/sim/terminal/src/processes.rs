//! The process table, and the programs `ps`, `kill`, `wait`, `sleep` and `timeout`.

use etcd::flags::duration_ns;
use ordered::Map;
use shell::{Call, Output, System as _, unavailable};
use sim::engine::etcd::exit_status;
use sim::fault::{Kill, Pause, Resume, Stop};
use sim::machine::Power;
use sim::scenario::{MILLISECOND_NS, SECOND_NS, Target};
use sim::{Action, Fault, Node, World};

use crate::Session;
use crate::ctl::Job;
use crate::host::{Failure, Host};
use crate::server::usual_flags;

/// The most processes that the table remembers, not counting those that run.
const ENDED_MAX: usize = 200;
/// How long `wait` or a request without a timeout waits before it counts as blocked.
pub(crate) const PATIENCE_NS: u64 = 60 * SECOND_NS;

#[derive(Clone, Debug, Default)]
pub(crate) struct Processes {
    pub(crate) table: Map<u32, Process>,
    last_id: u32,
    jobs: u32,
}

#[derive(Clone, Debug)]
pub(crate) struct Process {
    pub(crate) command: String,
    pub(crate) state: State,
    /// The job number, until the shell has reported the job's end.
    job: Option<u32>,
}

#[derive(Clone, Debug)]
pub(crate) enum State {
    /// The process of this start of a machine.
    Server(Node, u32),
    Client(Box<Job>),
    Ended(u8),
}

/// Returns the process ID of a server that ran before the terminal opened.
pub(crate) fn first_id(node: Node) -> u32 {
    100 + node.0
}

impl Process {
    pub(crate) fn client(&self) -> Option<&Job> {
        if let State::Client(job) = &self.state { Some(job) } else { None }
    }

    /// Returns the exit status, once the process has ended.
    fn status(&self, world: &World) -> Option<u8> {
        match self.state {
            State::Ended(status) => Some(status),
            State::Client(_) => None,
            State::Server(node, boot) => {
                match (world.machine(node).boots() == boot, world.machine(node).power()) {
                    (true, Power::On(_)) => None,
                    (true, Power::Failed(fatal)) => Some(exit_status(&fatal.reason)),
                    _ => Some(exit_status(sim::machine::KILLED)),
                }
            }
        }
    }
}

impl Processes {
    fn add(&mut self, command: String, state: State, job: Option<u32>) -> u32 {
        let has_ended = |(id, process): (&u32, &Process)| {
            matches!(process.state, State::Ended(_)).then_some(*id)
        };
        if let Some(old) = self.table.iter().rev().filter_map(has_ended).nth(ENDED_MAX) {
            self.table.remove(&old);
        }
        self.last_id += 1;
        self.table.insert(self.last_id, Process { command, state, job });
        self.last_id
    }

    pub(crate) fn end(&mut self, id: u32, status: u8) {
        if let Some(process) = self.table.get_mut(&id) {
            process.state = State::Ended(status);
        }
    }

    /// Adds a background command that has already ended.
    pub(crate) fn add_ended(&mut self, status: u8) -> u32 {
        self.add(String::new(), State::Ended(status), None)
    }
}

impl Session {
    /// Brings the table up to date with servers that started or ended without the terminal.
    pub(crate) fn notice_servers(&mut self, world: &World) {
        let is_first = self.processes.last_id == 0;
        for process in self.processes.table.values_mut() {
            process.state =
                process.status(world).map_or_else(|| process.state.clone(), State::Ended);
        }
        for machine in world.machines().iter().filter(|machine| machine.boots() > 0) {
            let node = machine.node();
            let is_known = self
                .processes
                .table
                .values()
                .any(|one| matches!(one.state, State::Server(own, _) if own == node));
            let starts = machine.is_up() && !is_known;
            if (is_first || starts) && !self.texts.has_log_of(node) {
                self.texts.log_to(world, &format!("{node}.log"), node, 0);
            }
            if starts {
                if is_first {
                    self.processes.last_id = first_id(node) - 1;
                }
                let more = world.flags(node).map_or_default(ToString::to_string);
                self.processes.add(
                    format!("etcd {}{more}", usual_flags(node)),
                    State::Server(node, machine.boots()),
                    None,
                );
            }
        }
        self.processes.last_id =
            self.processes.last_id.max(first_id(Node(world.spec().founders())));
    }

    /// Returns a server that still runs with `--force-new-cluster`.
    pub(crate) fn forced_server(&self, world: &World) -> Option<Node> {
        let running = self
            .forced
            .iter()
            .filter_map(|id| self.processes.table.get(id))
            .filter(|one| one.status(world).is_none());
        running
            .into_iter()
            .find_map(|one| if let State::Server(node, _) = one.state { Some(node) } else { None })
    }

    /// Adds a process that a command has started. One in the background is a job.
    pub(crate) fn start(&mut self, call: &Call<'_>, state: State, is_job: bool) -> u32 {
        self.processes.jobs += u32::from(is_job);
        let job = is_job.then_some(self.processes.jobs);
        let id =
            self.processes.add(format!("{} {}", call.name, call.arguments.join(" ")), state, job);
        if let Some(job) = job.filter(|_| self.is_interactive) {
            self.news.line(&format!("[{job}] {id}"));
        }
        id
    }
}

impl Host<'_> {
    /// Reports the jobs that have ended, as bash does before its prompt.
    pub(crate) fn report_jobs(&mut self) {
        let (Session { processes, news, is_interactive, .. }, world) = self.parts();
        for process in processes.table.values_mut() {
            let Some(status) = process.status(world) else { continue };
            let Some(job) = process.job.take().filter(|_| *is_interactive) else { continue };
            let how = match status {
                0 => "Done".to_owned(),
                137 => "Killed".to_owned(),
                143 => "Terminated".to_owned(),
                status => format!("Exit {status}"),
            };
            let command: Vec<&str> = process.command.split(' ').take(3).collect();
            news.line(&format!("[{job}]+  {how:<10}  {} …", command.join(" ")));
        }
    }

    fn status(&self, id: u32) -> Option<u8> {
        self.session
            .processes
            .table
            .get(&id)
            .map_or(Some(127), |process| process.status(self.world()))
    }

    /// Waits for a process to end, and returns its status.
    pub(crate) fn wait_for(&mut self, id: u32, patience_ns: u64) -> Result<u8, Failure> {
        self.pass_until(patience_ns, &|host| host.status(id).is_some());
        let status = self.status(id).ok_or(Failure::Blocked)?;
        if let Some(process) = self.session.processes.table.get_mut(&id) {
            process.job = None;
        }
        Ok(status)
    }

    fn signal(&mut self, id: u32, signal: Signal) -> Result<(), String> {
        let process = self.session.processes.table.get(&id).filter(|_| self.status(id).is_none());
        match (process.map(|process| &process.state), signal) {
            (None, _) => Err("No such process".to_owned()),
            (_, Signal::Probe) => Ok(()),
            (Some(&State::Server(node, _)), _) => {
                let target = Target::Node(node);
                let fault: Fault = match signal {
                    Signal::Kill => Kill { target }.into(),
                    Signal::Pause => Pause { target }.into(),
                    Signal::Resume => Resume { target }.into(),
                    Signal::Terminate | Signal::Probe => Stop { target }.into(),
                };
                self.perform(Action::Fault(fault)).map(drop)
            }
            (Some(_), Signal::Pause | Signal::Resume) => {
                Err("only a server can be paused here".to_owned())
            }
            (Some(_), Signal::Kill) => {
                self.end_job(id, 137);
                Ok(())
            }
            (Some(_), Signal::Terminate) => {
                self.signal_job(id, 143);
                Ok(())
            }
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Signal {
    Probe,
    Terminate,
    Kill,
    Pause,
    Resume,
}

pub(crate) fn list(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let lists_all = |argument: &&String| {
        argument.trim_start_matches('-').chars().all(|letter| "Aaefuwx".contains(letter))
    };
    if let Some(argument) = call.arguments.iter().find(|argument| !lists_all(argument)) {
        return Err(Failure::Lacks(unavailable(&format!("ps {argument}"))));
    }
    output.line("PID CMD");
    for (id, process) in
        host.session.processes.table.iter().filter(|(id, _)| host.status(**id).is_none())
    {
        output.line(&format!("{id} {}", process.command));
    }
    Ok(())
}

pub(crate) fn kill(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let (name, ids) = match call.arguments {
        [option, name, ids @ ..] if option == "-s" => (name.as_str(), ids),
        [option, ids @ ..] if option.starts_with('-') => (&option[1..], ids),
        ids => ("TERM", ids),
    };
    let signal = match name.to_ascii_uppercase().trim_start_matches("SIG") {
        "0" => Signal::Probe,
        "15" | "TERM" | "2" | "INT" => Signal::Terminate,
        "9" | "KILL" => Signal::Kill,
        "19" | "STOP" => Signal::Pause,
        "18" | "CONT" => Signal::Resume,
        _ => return Err(Failure::Lacks(unavailable(&format!("kill -{name}")))),
    };
    if ids.is_empty() {
        return Err(Failure::Exit(2, "kill: usage: kill [-9] PID…".to_owned()));
    }
    for id in ids {
        match id.parse().map(|number| host.signal(number, signal)) {
            Ok(Ok(())) => {}
            Ok(Err(why)) => output.fail(1, &format!("kill: ({id}) - {why}")),
            Err(_) => output.fail(1, &format!("kill: {id}: arguments must be process IDs; see ps")),
        }
    }
    host.pass(100 * MILLISECOND_NS);
    Ok(())
}

pub(crate) fn wait(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let jobs = host.session.processes.table.iter().filter(|(_, process)| process.job.is_some());
    for id in jobs.map(|(id, _)| *id).filter(|_| call.arguments.is_empty()).collect::<Vec<_>>() {
        host.wait_for(id, PATIENCE_NS)?;
    }
    for argument in call.arguments {
        match argument.parse().ok().filter(|id| host.session.processes.table.contains_key(id)) {
            Some(id) => output.status = host.wait_for(id, PATIENCE_NS)?,
            None => output.fail(127, &format!("wait: pid {argument} is not a child of this shell")),
        }
    }
    Ok(())
}

/// Parses seconds, or a number with a unit.
pub(crate) fn interval(program: &str, text: Option<&str>) -> Result<u64, String> {
    let text = text.ok_or_else(|| format!("{program}: missing operand"))?;
    let time_ns = duration_ns(&format!("{text}s"))
        .filter(|_| !text.ends_with('m'))
        .or_else(|| duration_ns(text));
    time_ns
        .map(i64::unsigned_abs)
        .ok_or_else(|| format!("{program}: invalid time interval '{text}'"))
}

pub(crate) fn sleep(host: &mut Host<'_>, call: &Call<'_>, _: &mut Output) -> Result<(), Failure> {
    interval("sleep", call.arguments.first().map(String::as_str))?;
    for text in call.arguments {
        host.pass(interval("sleep", Some(text))?);
    }
    Ok(())
}

fn ignores_command_timeout(arguments: &[String]) -> bool {
    let has = |word| arguments.iter().any(|argument| argument == word);
    ["watch", "keep-alive", "timetolive", "lock", "elect", "txn"].into_iter().any(has)
        || has("lease") && has("list")
}

/// Ends a program that would block, such as a watch.
pub(crate) fn timeout(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let until_ns = host
        .now_ns()
        .saturating_add(interval("timeout", call.arguments.first().map(String::as_str))?);
    let (name, arguments) =
        call.arguments[1..].split_first().ok_or_else(|| "timeout: missing operand".to_owned())?;
    if !name.ends_with("etcdctl") || !ignores_command_timeout(arguments) || call.is_background {
        return Err(Failure::Lacks(
            "timeout: only for an etcdctl that can block in the foreground here; other commands have --command-timeout".to_owned(),
        ));
    }
    // The program must stay in the terminal, which ends it.
    let is_in_workbench = std::mem::take(&mut host.session.is_in_workbench);
    host.has_time_limit = true;
    *output = host
        .run(&Call { name, arguments, ..*call })
        .unwrap_or_else(|| Output::refused(127, &unavailable(name)));
    host.session.is_in_workbench = is_in_workbench;
    host.has_time_limit = false;
    if let Some(id) = host.foreground_job() {
        output.is_blocked = false;
        let left_ns = until_ns.saturating_sub(host.now_ns());
        output.status = host.printing_to(output, |host| host.wait_for(id, left_ns)).unwrap_or(124);
        host.end_jobs(false, output);
    }
    Ok(())
}

/// Runs one program, and prints the simulated time that it took.
pub(crate) fn time(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let (name, arguments) = call
        .arguments
        .split_first()
        .filter(|(name, _)| *name != "time")
        .ok_or_else(|| "time: missing command".to_owned())?;
    let start_ns = host.now_ns();
    *output = host
        .run(&Call { name, arguments, ..*call })
        .unwrap_or_else(|| Output::refused(127, &unavailable(&format!("time {name}"))));
    let ms = (host.now_ns() - start_ns) / 1_000_000;
    output.warn(&format!("\nreal\t{}m{}.{:03}s", ms / 60_000, ms / 1_000 % 60, ms % 1_000));
    Ok(())
}
