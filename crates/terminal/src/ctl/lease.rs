//! The `lease` commands.

use etcd::request::{Reply, RequestError};
use etcd_output::json::{Object, array};
use shell::{Output, Stream};
use sim::engine::AnswerBody;
use sim::engine::etcd::{Command, LeaseCommand};
use sim::scenario::SECOND_NS;

use super::job::{self, Work};
use super::lock::Claim;
use super::{Format, Ran, Run, bad_arguments, error};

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
    ask(
        run,
        LeaseCommand::TimeToLive { id: id(&text)?, keys: run.arguments.is_set("keys") },
        &[],
        "{}",
    )
}

pub(super) fn keep_alive(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("lease keep-alive command needs lease ID as argument")?;
    let (id, once) = (id(&text)?, run.arguments.is_set("once"));
    if once || job::is_for_console(run) {
        return ask(run, LeaseCommand::KeepAlive { id, once }, &[], "{}");
    }
    job::check(run)?;
    job::start(run, Work::Lease(Renewal::of(id, None)))
}

/// A client that renews a lease after each third of its TTL.
#[derive(Clone, Debug)]
pub(super) struct Renewal {
    id: i64,
    due_ns: u64,
    /// The lock that the lease holds. Such a client does not print its renewals.
    pub(super) claim: Option<Claim>,
}

impl Renewal {
    pub(super) fn of(id: i64, claim: Option<Claim>) -> Renewal {
        Renewal { id, due_ns: 0, claim }
    }

    /// Returns the next request, if it is due. Without a response, it is repeated.
    pub(super) fn request(&mut self, now_ns: u64) -> Option<Command> {
        (self.due_ns <= now_ns).then(|| {
            self.due_ns = now_ns + SECOND_NS / 2;
            Command::Lease(LeaseCommand::KeepAlive { id: self.id, once: true })
        })
    }

    /// Handles a response, and returns the exit status if the lease is gone.
    pub(super) fn receive(
        &mut self,
        answer: &AnswerBody,
        now_ns: u64,
        output: &mut Output,
    ) -> Option<u8> {
        let AnswerBody::Etcd(Reply::LeaseKeepAlive(reply)) = answer else { return None };
        self.due_ns = now_ns.saturating_add(reply.ttl.unsigned_abs().saturating_mul(SECOND_NS) / 3);
        match (&self.claim, reply.ttl) {
            (None, 0) => output.line(&format!("lease {:016x} expired or revoked.", self.id)),
            (None, ttl) => {
                output.line(&format!("lease {:016x} keepalived with TTL({ttl})", self.id));
            }
            (Some(claim), 0) => output.fail(1, claim.expired),
            (Some(_), _) => {}
        }
        (reply.ttl == 0).then_some(output.status)
    }
}

pub(super) fn list(run: &mut Run<'_, '_>) -> Ran {
    ask(run, LeaseCommand::List, &[Format::Json], "{}")
}

fn ask(run: &mut Run<'_, '_>, command: LeaseCommand, formats: &[Format], context: &str) -> Ran {
    let format = run.format(formats)?;
    let answer = run.client().ask(Command::Lease(command));
    let answer = answer.map_err(|failure| run.failed(&failure, context))?;
    let object = match (&answer.reply, format) {
        (Reply::LeaseKeepAlive(reply), _) if reply.ttl == 0 => {
            return Err(error(2, &RequestError::LeaseNotFound.to_string()));
        }
        (Reply::LeaseGrant(reply), Format::Json) => Object::of_header(&reply.header)
            .value("ID", &reply.id)
            .value("TTL", &reply.ttl)
            .json("Error", "\"\""),
        (Reply::Leases(reply), Format::Json) => Object::of_header(&reply.header).json(
            "leases",
            &array(reply.leases.iter().map(|id| Object::default().value("id", id).end())),
        ),
        _ => {
            run.output.print(Stream::Out, &answer.simple());
            return Ok(());
        }
    };
    run.output.line(&object.end());
    Ok(())
}
