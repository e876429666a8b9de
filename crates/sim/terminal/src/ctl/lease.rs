//! The `lease` commands.

use etcd::request::{Reply, RequestError};
use etcd_output::json::{Object, array};
use shell::{Output, Stream};
use sim::engine::AnswerBody;
use sim::engine::etcd::{Command, LeaseCommand};
use sim::scenario::SECOND_NS;

use super::client::Answer;
use super::job::{self, Work};
use super::untimed::{self, Printer};
use super::{Format, Ran, Run, bad_arguments};

/// Parses a lease ID.
pub(super) fn id(text: &str) -> Ran<i64> {
    let invalid = |_| {
        bad_arguments(&format!(
            "bad lease ID arg (strconv.ParseInt: parsing {text:?}: invalid syntax), expecting ID in Hex"
        ))
    };
    i64::from_str_radix(text, 16).map_err(invalid)
}

pub(super) fn grant(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("lease grant command needs TTL argument")?;
    let ttl_s = text.parse().map_err(|_| {
        bad_arguments(&format!("bad TTL (strconv.ParseInt: parsing {text:?}: invalid syntax)"))
    })?;
    ask(run, LeaseCommand::Grant { ttl_s, id: 0 }, &[Format::Json], "failed to grant lease ({})")
}

pub(super) fn revoke(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("lease revoke command needs 1 argument")?;
    ask(run, LeaseCommand::Revoke { id: id(&text)? }, &[], "failed to revoke lease ({})")
}

pub(super) fn time_to_live(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("lease timetolive command needs lease ID as argument")?;
    let command = LeaseCommand::TimeToLive { id: id(&text)?, keys: run.arguments.is_set("keys") };
    ask_untimed(run, command, &[])
}

pub(super) fn keep_alive(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("lease keep-alive command needs lease ID as argument")?;
    let (id, once) = (id(&text)?, run.arguments.is_set("once"));
    if once {
        return ask_untimed(run, LeaseCommand::KeepAlive { id, once }, &[]);
    }
    if job::is_for_console(run) {
        return ask(run, LeaseCommand::KeepAlive { id, once }, &[], "{}");
    }
    job::check(run)?;
    let renewal = Renewal::new(id, run.host.now_ns(), first_response_ns(run));
    job::start(run, Work::Lease(renewal))
}

/// Returns how long the client library waits for the response to its first keep-alive.
pub(super) fn first_response_ns(run: &Run<'_, '_>) -> u64 {
    match run.arguments.duration("dial-timeout") {
        0 => 5 * SECOND_NS,
        dial_ns => dial_ns + SECOND_NS,
    }
}

/// A client that renews a lease after each third of its TTL. It gives the lease up when no response has come for a whole
/// TTL (`deadlineLoop` in etcd's `client/v3/lease.go`).
#[derive(Clone, Debug)]
pub(super) struct Renewal {
    id: i64,
    started_ns: u64,
    due_ns: u64,
    /// When the client gives up, unless a response comes first.
    pub(super) ends_ns: u64,
    pub(super) has_response: bool,
}

impl Renewal {
    pub(super) fn new(id: i64, now_ns: u64, first_response_ns: u64) -> Renewal {
        let mut renewal = Renewal {
            id,
            started_ns: now_ns,
            due_ns: now_ns,
            ends_ns: now_ns,
            has_response: false,
        };
        renewal.extend(now_ns, first_response_ns);
        renewal
    }

    /// The library looks at the deadline once a second, so the client can outlast its lease by that much.
    fn extend(&mut self, now_ns: u64, time_ns: u64) {
        let seconds = (now_ns - self.started_ns).saturating_add(time_ns).div_ceil(SECOND_NS);
        self.ends_ns = self.started_ns.saturating_add(seconds.saturating_mul(SECOND_NS));
    }

    pub(super) fn has_ended(&self, now_ns: u64) -> bool {
        self.ends_ns <= now_ns
    }

    /// Returns the next request, if it is due. Without a response, it is repeated.
    pub(super) fn request(&mut self, now_ns: u64) -> Option<Command> {
        (self.due_ns <= now_ns && !self.has_ended(now_ns)).then(|| {
            self.due_ns = now_ns + SECOND_NS / 2;
            Command::Lease(LeaseCommand::KeepAlive { id: self.id, once: true })
        })
    }

    /// Handles a response. If the lease was renewed, returns the line that `lease keep-alive` prints.
    pub(super) fn receive(&mut self, answer: &AnswerBody, now_ns: u64) -> Option<String> {
        let AnswerBody::Etcd(Reply::LeaseKeepAlive(reply)) = answer else { return None };
        if reply.ttl <= 0 || self.has_ended(now_ns) {
            self.ends_ns = now_ns;
            return None;
        }
        let ttl_ns = reply.ttl.unsigned_abs().saturating_mul(SECOND_NS);
        self.due_ns = now_ns.saturating_add(ttl_ns / 3);
        self.extend(now_ns, ttl_ns);
        self.has_response = true;
        Some(format!("lease {:016x} keepalived with TTL({})", self.id, reply.ttl))
    }

    /// Returns the exit status of `lease keep-alive` if it has given up. The real program reports no error.
    pub(super) fn poll(&self, now_ns: u64, output: &mut Output) -> Option<u8> {
        self.has_ended(now_ns).then(|| {
            output.line(&format!("lease {:016x} expired or revoked.", self.id));
            0
        })
    }
}

pub(super) fn list(run: &mut Run<'_, '_>) -> Ran {
    ask_untimed(run, LeaseCommand::List, &[Format::Json])
}

fn ask(run: &mut Run<'_, '_>, command: LeaseCommand, formats: &[Format], context: &str) -> Ran {
    let print = printer(run.format(formats)?);
    let answer = run.client().ask(Command::Lease(command));
    let answer = answer.map_err(|failure| run.failed(&failure, context))?;
    print(&answer, run.output);
    Ok(())
}

fn ask_untimed(run: &mut Run<'_, '_>, command: LeaseCommand, formats: &[Format]) -> Ran {
    let print = printer(run.format(formats)?);
    untimed::ask(run, Command::Lease(command), print)
}

fn printer(format: Format) -> Printer {
    if format == Format::Json { print_json } else { print_simple }
}

fn print_simple(answer: &Answer, output: &mut Output) {
    if matches!(&answer.reply, Reply::LeaseKeepAlive(reply) if reply.ttl == 0) {
        output.fail(2, &format!("Error: {}", RequestError::LeaseNotFound));
    } else {
        output.print(Stream::Out, &answer.simple());
    }
}

fn print_json(answer: &Answer, output: &mut Output) {
    if let Reply::LeaseGrant(reply) = &answer.reply {
        let object = Object::of_header(&reply.header).value("ID", &reply.id);
        output.line(&object.value("TTL", &reply.ttl).json("Error", "\"\"").end());
    } else if let Reply::Leases(reply) = &answer.reply {
        let leases = array(reply.leases.iter().map(|id| Object::default().value("id", id).end()));
        output.line(&Object::of_header(&reply.header).json("leases", &leases).end());
    }
}
