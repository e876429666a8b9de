//! The lease commands: `lease grant`, `revoke`, `keep-alive`, `timetolive` and `list`.

use std::fmt;

use phrase::{Text, text};
use serde::{Deserialize, Serialize};

use super::{Command, client};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words};

/// A lease command. IDs are written in hexadecimal, as in etcdctl.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseCommand {
    /// `lease grant TTL`
    Grant {
        /// Time to live in seconds.
        ttl_s: i64,
        /// The lease ID; 0 lets the server choose.
        id: i64,
    },
    /// `lease revoke ID`
    Revoke {
        /// The lease ID.
        id: i64,
    },
    /// `lease keep-alive ID`
    KeepAlive {
        /// The lease ID.
        id: i64,
        /// Whether to renew only once. Otherwise the client renews every third of the TTL until the lease is gone.
        once: bool,
    },
    /// `lease timetolive ID`
    TimeToLive {
        /// The lease ID.
        id: i64,
        /// Whether to list the attached keys.
        keys: bool,
    },
    /// `lease list`
    List,
}

const NAMES: [&str; 5] = ["grant", "revoke", "keep-alive", "timetolive", "list"];
const ID: Text = text!("a hexadecimal lease ID");

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "lease",
    group: Group::Client,
    usage: "lease grant TTL [--id ID] · lease revoke ID · lease keep-alive ID [--once] · \
            lease timetolive ID [--keys] · lease list",
    help: text!("manages leases; a lease expires unless kept alive, and its keys are deleted"),
    example: "lease grant 10 --id 1f",
    parse: |words, _| client(words, |words| lease(words).map(Command::Lease)),
}];

fn lease(words: &mut Words) -> Result<LeaseCommand, Problem> {
    let expected = NAMES.join(", ");
    let name = words.expect(&expected)?;
    let (flags, valued): (&[&str], &[&str]) = match name.text.as_str() {
        "grant" => (&[], &["--id"]),
        "keep-alive" => (&["--once"], &[]),
        "timetolive" => (&["--keys"], &[]),
        _ => (&[], &[]),
    };
    let arguments = Arguments::read(words, flags, valued)?;
    let id = || lease_id(arguments.required(0, ID)?);
    let command = match name.text.as_str() {
        "grant" => {
            let ttl = arguments.required(0, text!("expected" => "seconds"))?;
            let ttl_s =
                ttl.number_in(1, 9_000_000_000, text!("expected" => "seconds"))?.cast_signed();
            LeaseCommand::Grant { ttl_s, id: lease_of(&arguments, "--id")? }
        }
        "revoke" => LeaseCommand::Revoke { id: id()? },
        "keep-alive" => LeaseCommand::KeepAlive { id: id()?, once: arguments.has("--once") },
        "timetolive" => LeaseCommand::TimeToLive { id: id()?, keys: arguments.has("--keys") },
        "list" => LeaseCommand::List,
        _ => {
            return Err(name
                .problem(text!("problem" => "unknown command"), &expected)
                .suggest(&name.text, NAMES));
        }
    };
    arguments.at_most(usize::from(command != LeaseCommand::List))?;
    Ok(command)
}

/// The lease that an option names; 0 when it is not given.
pub(super) fn lease_of(arguments: &Arguments, option: &str) -> Result<i64, Problem> {
    arguments.value(option).map_or(Ok(0), lease_id)
}

/// Parses a lease ID, which is hexadecimal as in etcdctl.
fn lease_id(word: &Word) -> Result<i64, Problem> {
    i64::from_str_radix(&word.text, 16).ok().filter(|id| *id > 0).ok_or_else(|| {
        word.problem(text!("invalid lease ID"), text!("a hexadecimal ID such as `1f2e`"))
    })
}

impl fmt::Display for LeaseCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LeaseCommand::Grant { ttl_s, id: 0 } => write!(f, "lease grant {ttl_s}"),
            LeaseCommand::Grant { ttl_s, id } => write!(f, "lease grant {ttl_s} --id {id:x}"),
            LeaseCommand::Revoke { id } => write!(f, "lease revoke {id:x}"),
            LeaseCommand::KeepAlive { id, once: false } => write!(f, "lease keep-alive {id:x}"),
            LeaseCommand::KeepAlive { id, once: true } => {
                write!(f, "lease keep-alive {id:x} --once")
            }
            LeaseCommand::TimeToLive { id, keys: false } => write!(f, "lease timetolive {id:x}"),
            LeaseCommand::TimeToLive { id, keys: true } => {
                write!(f, "lease timetolive {id:x} --keys")
            }
            LeaseCommand::List => f.write_str("lease list"),
        }
    }
}
