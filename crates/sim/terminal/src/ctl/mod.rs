//! The programs `etcdctl` and `etcdutl`. Their results follow the cluster's release. Their options, log lines and exit codes
//! are those of 3.5.
//!
//! `table` lists the commands, and `arguments` parses them as Cobra does. A command or an option that the real program
//! has and this one lacks fails with "not simulated".

mod arguments;
mod client;
mod endpoint;
mod job;
mod kv;
mod lease;
mod lock;
mod member;
mod quoting;
mod snapshot;
mod table;
mod txn;
mod untimed;
mod usage;
mod watch;

use std::cell::Cell;

use etcd::release::Version;
use etcd_output::table::{Row, line, table};
use shell::{Call, Output, Stream};

use self::arguments::Arguments;
pub(crate) use self::client::{Client, Endpoint, Reach, TIMED_CLIENT, keys_of, status_of, view_of};
pub(crate) use self::job::Job;
pub(crate) use self::snapshot::read_store;
pub(crate) use self::usage::words;
use crate::host::{Failure, Host};

/// The time that a program takes to start.
const STARTUP_NS: u64 = 20_000_000;

/// A value of `--write-out`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    Simple,
    Json,
    Table,
    Fields,
}

/// One run of a command.
struct Run<'a, 'h> {
    host: &'a mut Host<'h>,
    call: &'a Call<'a>,
    arguments: Arguments,
    output: &'a mut Output,
    /// Whether the result cannot be printed as a table. The real program notices that after its request.
    lacks_table: Cell<bool>,
}

type Ran<T = ()> = Result<T, Failure>;

/// Creates the failure with one of etcdctl's exit codes.
fn error(status: u8, message: &str) -> Failure {
    Failure::Exit(status, format!("Error: {message}"))
}

fn bad_arguments(message: &str) -> Failure {
    error(128, message)
}

fn not_simulated(what: &str) -> Failure {
    Failure::Lacks(format!("Error: {what} is not simulated"))
}

pub(crate) fn run(host: &mut Host<'_>, call: &Call<'_>, output: &mut Output) -> Ran {
    let arguments = Arguments::parse(call, host.now_ns())?;
    let Some(command) = arguments.command.filter(|_| !arguments.is_set("help")) else {
        output.line(&usage::help(call.name, &arguments.name));
        return Ok(());
    };
    for name in ["cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport"] {
        if arguments.given(name).is_some() {
            host.session.news.warn(&format!("{}: --{name} has no effect here", call.name));
        }
    }
    if !host.session.is_in_workbench {
        host.pass(STARTUP_NS);
    }
    let mut run = Run { host, call, arguments, output, lacks_table: Cell::new(false) };
    (command.run)(&mut run)?;
    if run.lacks_table.get() {
        output.chunks.clear();
        return Err(error(4, "table not supported as output format"));
    }
    Ok(())
}

impl<'h> Run<'_, 'h> {
    /// Returns the format of `--write-out`, which must be among those that the command has here.
    fn format(&self, known: &[Format]) -> Ran<Format> {
        let name = self.arguments.text("write-out");
        let format = match name {
            "simple" => Format::Simple,
            "json" => Format::Json,
            "table" => Format::Table,
            "fields" => Format::Fields,
            "protobuf" => return Err(not_simulated("--write-out=protobuf")),
            _ => return Err(error(4, "unsupported output format")),
        };
        match format {
            _ if format == Format::Simple || known.contains(&format) => Ok(format),
            Format::Table => {
                self.lacks_table.set(true);
                Ok(Format::Simple)
            }
            Format::Simple | Format::Json | Format::Fields => {
                Err(not_simulated(&format!("--write-out={name} for this command")))
            }
        }
    }

    /// The programs are of the same release as the cluster.
    fn version(&self) -> Version {
        crate::server::version(self.host.world())
    }

    fn is_before_3_5(&self) -> bool {
        self.version() < Version::new(5, 0)
    }

    /// Prints rows as a table, or else each on a line.
    fn print_rows(&mut self, format: Format, titles: &[&str], rows: &[Row]) {
        let text = if format == Format::Table {
            table(self.version(), titles, rows)
        } else {
            rows.iter().map(|row| line(row) + "\n").collect()
        };
        self.output.print(Stream::Out, &text);
    }

    /// Returns exactly `N` operands.
    fn operands<const N: usize>(&self, problem: &str) -> Ran<[String; N]> {
        self.arguments.operands.clone().try_into().map_err(|_| bad_arguments(problem))
    }

    fn endpoints(&self) -> Vec<Endpoint> {
        if let (Some(node), None) = (self.host.session.endpoint, self.arguments.given("endpoints"))
        {
            return vec![Endpoint::of(self.host.world(), &format!("{node}:2379"))];
        }
        self.arguments
            .list("endpoints")
            .iter()
            .map(|text| Endpoint::of(self.host.world(), text))
            .collect()
    }

    /// Returns a client for these endpoints.
    fn client_of(&mut self, endpoints: Vec<Endpoint>) -> Client<'_, 'h> {
        Client::new(self.host, endpoints, self.arguments.duration("command-timeout"))
    }

    fn client(&mut self) -> Client<'_, 'h> {
        self.client_of(self.endpoints())
    }

    /// Prints the warning of the client library, and returns the failure with this text around its message.
    fn failed(&mut self, failure: &client::Error, context: &str) -> Failure {
        self.output.warn(&failure.warning("etcd-client"));
        error(1, &context.replace("{}", &failure.message))
    }

    /// Sends a request to any of the endpoints.
    fn ask(&mut self, command: sim::engine::etcd::Command) -> Ran<client::Answer> {
        let answer = self.client().ask(command);
        answer.map_err(|failure| self.failed(&failure, "{}"))
    }
}

fn version(run: &mut Run<'_, '_>) -> Ran {
    let version = run.version().to_string();
    let minor = version.rsplit_once('.').map_or("", |(minor, _)| minor);
    run.output.line(&format!("{} version: {version}\nAPI version: {minor}", run.call.name));
    run.operands::<0>("version takes no arguments").map(drop)
}
