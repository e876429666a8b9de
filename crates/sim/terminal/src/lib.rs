//! An operator's terminal on the [host](sim::host) of a simulated etcd cluster.
//!
//! | module | programs |
//! |---|---|
//! | `ctl` | `etcdctl`, `etcdutl` |
//! | `server` | `etcd` |
//! | `curl` | `curl` |
//! | `processes` | `ps`, `kill`, `wait`, `sleep`, `timeout` |
//! | `date` | `date` |
//! | `files` | `ls`, `find`, `cp`, `mv`, `rm`, `mkdir` |
//! | [`exercise`] | an outage, the lines typed to repair it, and the verdict |
//!
//! The programs print what those of etcd 3.5 do. They change the world only through scenario actions, and run it until
//! they have their result, so a session replays without the terminal. Text files and processes belong to the terminal.

mod ctl;
mod curl;
mod date;
pub mod exercise;
mod files;
mod help;
mod host;
mod processes;
mod request;
mod server;
mod texts;

use phrase::{Phrase, text};
use shell::Shell;
pub use shell::{
    Ending, LINE_BYTES_MAX, Output, Stream, lines, normalized, split_line, without_prompt,
};
use sim::{Action, Node, Performed, World};

pub use self::help::{is_program, words};
use self::host::Host;
use self::processes::Processes;
use self::texts::Texts;

/// Advances a world for the terminal.
pub trait Driver {
    /// Returns the world.
    fn world(&self) -> &World;
    /// Schedules an action.
    fn perform(&mut self, action: Action) -> Performed;
    /// Runs the next event.
    fn step(&mut self);
    /// Advances the clock to a time before the next event.
    fn wait_until(&mut self, now_ns: u64);
    /// Whether the line should end now.
    fn is_stopped(&self) -> bool {
        false
    }
}

impl Driver for World {
    fn world(&self) -> &World {
        self
    }

    fn perform(&mut self, action: Action) -> Performed {
        World::perform(self, action)
    }

    fn step(&mut self) {
        World::step(self);
    }

    fn wait_until(&mut self, now_ns: u64) {
        World::wait_until(self, now_ns);
    }
}

/// A shell, its text files and its processes.
#[derive(Clone, Debug, Default)]
pub struct Terminal {
    shell: Shell,
    session: Session,
}

/// What the programs keep from one line to the next.
#[derive(Clone, Debug, Default)]
struct Session {
    texts: Texts,
    processes: Processes,
    /// The processes that were started with `--force-new-cluster`.
    forced: Vec<u32>,
    /// What jobs have printed, and notices about jobs, since the last line.
    news: Output,
    /// Whether the shell reports the start and the end of jobs.
    is_interactive: bool,
    is_blocked: bool,
    /// Whether the world goes on without the terminal between lines. See [`Terminal::in_workbench`].
    is_in_workbench: bool,
    /// etcdctl's endpoint, unless a line or a variable names another.
    endpoint: Option<Node>,
    /// A request that the line finds already sent, with its server. See [`Terminal::resume`].
    sent: Option<(Node, Performed)>,
}

impl Terminal {
    /// Opens a terminal with the usual variables. The world must [keep its logs](World::keep_logs).
    pub fn new(world: &World, is_interactive: bool) -> Result<Terminal, Phrase> {
        if !world.spec().engine.engine().has_host {
            return Err(text!("the terminal needs an etcd cluster").into());
        }
        let mut terminal = Terminal::default();
        terminal.session.is_interactive = is_interactive;
        terminal.session.notice_servers(world);
        terminal.name_servers(world);
        let founders = || (1..=world.spec().founders()).map(Node);
        for node in founders() {
            terminal.shell.set(&format!("P{}", node.0), &processes::first_id(node).to_string());
        }
        let list =
            |item: &dyn Fn(Node) -> String| founders().map(item).collect::<Vec<_>>().join(",");
        for (name, value) in [("HOME", sim::host::HOME), ("PWD", sim::host::HOME), ("USER", "root")]
        {
            terminal.shell.set(name, value);
        }
        terminal.shell.set("CLUSTER", &list(&|node| format!("{node}=http://{node}:2380")));
        terminal.shell.set("ALL", &list(&|node| format!("{node}:2379")));
        Ok(terminal)
    }

    /// Opens a terminal for a world that also runs between lines. Programs start at once, and the console's client takes
    /// over a watch or a keep-alive in the foreground.
    pub fn in_workbench(world: &World) -> Result<Terminal, Phrase> {
        let mut terminal = Terminal::new(world, true)?;
        terminal.session.is_in_workbench = true;
        Ok(terminal)
    }

    /// Chooses etcdctl's default endpoint. Without one it is `localhost`, which is n1.
    pub fn set_endpoint(&mut self, node: Option<Node>) {
        self.session.endpoint = node;
    }

    /// Runs a command line. A program that is still [blocked](Terminal::is_blocked) is interrupted first.
    pub fn run(&mut self, driver: &mut dyn Driver, line: &str) -> Output {
        let before = self.interrupt(driver);
        self.name_servers(driver.world());
        let mut host = Host::new(&mut self.session, driver);
        let own = self.shell.run(line, &mut host);
        let mut output = Output { chunks: before.chunks, ..own.clone() };
        output.append(&own);
        output.append(&std::mem::take(&mut self.session.news));
        self.session.is_blocked = output.is_blocked;
        output
    }

    /// Defines `$N1` and so on, also for the machine that `member add` would create next.
    fn name_servers(&mut self, world: &World) {
        for node in (1..=world.spec().nodes + 1).map(Node) {
            let name = format!("N{}", node.0);
            if self.shell.variables().all(|known| known != name) {
                self.shell.set(&name, &server::usual_flags(node));
            }
        }
    }

    /// Lets time pass at the prompt, and returns what jobs have printed.
    pub fn idle(&mut self, driver: &mut dyn Driver, time_ns: u64) -> Output {
        let mut host = Host::new(&mut self.session, driver);
        let foreground = host.foreground_job();
        host.pass(time_ns);
        if host.foreground_job() != foreground {
            host.session.is_blocked = false;
        }
        host.report_jobs();
        std::mem::take(&mut self.session.news)
    }

    /// Whether the last line is waiting for Ctrl-C.
    pub fn is_blocked(&self) -> bool {
        self.session.is_blocked
    }

    /// Handles Ctrl-C.
    pub fn interrupt(&mut self, driver: &mut dyn Driver) -> Output {
        if !std::mem::take(&mut self.session.is_blocked) {
            return Output::default();
        }
        let mut output = Output::of("^C\n");
        Host::new(&mut self.session, driver).end_jobs(false, &mut output);
        output
    }

    /// Ends all clients that keep running, for a caller that advances the world without the terminal. Returns whether there were any.
    pub fn end_jobs(&mut self, driver: &mut dyn Driver) -> bool {
        self.session.is_blocked = false;
        Host::new(&mut self.session, driver).end_jobs(true, &mut Output::default())
    }

    /// Returns the words that Tab completes besides commands and options: variables and files.
    pub fn names(&self, world: &World) -> Vec<String> {
        let variables = self.shell.variables().map(|name| format!("${name}"));
        let paths = world
            .files()
            .walk(sim::host::HOME)
            .into_iter()
            .chain(self.session.texts.paths().map(str::to_owned));
        let relative =
            |path: String| Some(path.strip_prefix(sim::host::HOME)?.strip_prefix('/')?.to_owned());
        variables.chain(paths.filter_map(relative)).collect()
    }
}
