//! The `lease` commands.

use etcd::request::{Reply, RequestError};
use shell::Stream;
use sim::engine::etcd::{Command, LeaseCommand};

use super::format::{Format, Object, array};
use super::{Ran, Run, bad_arguments, error, not_simulated};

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
    if !run.arguments.is_set("once") {
        return Err(not_simulated("`lease keep-alive` without --once"));
    }
    ask(run, LeaseCommand::KeepAlive { id: id(&text)?, once: true }, &[], "{}")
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
