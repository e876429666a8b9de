//! What programs did that were connected to the servers while a cluster ran: `client 3 on n1 put a 1`.
//!
//! `quorarium serve` records such lines. Each connection is a client with a number of its own, and so is each watch
//! stream. Unlike the console, a program waits for as long as it says and never asks again by itself.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::error::Problem;
use super::node::{Context, Node};
use super::verb::{Group, Verb};
use super::word::Words;
use super::{Action, ClientAction, Target, print_time};
use crate::engine::Command;

/// The largest number of a client.
pub const PROGRAMS_MAX: u32 = 1 << 31;

/// A program and what it did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Program {
    /// The client's number, below [`PROGRAMS_MAX`].
    pub client: u32,
    /// What it did.
    pub does: Does,
}

/// What a program does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Does {
    /// It sends a request, or something on its watch stream.
    Ask {
        /// The server that it is connected to.
        on: Node,
        /// How long it waits; `None` for as long as it takes.
        timeout_ns: Option<u64>,
        /// What is asked.
        command: Command,
    },
    /// It no longer waits for the answer to the request with this id.
    Cancel(u64),
    /// Its connection is gone, or its stream.
    Close,
}

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "client",
    group: Group::Client,
    usage: "client N on SERVER [timeout=T] COMMAND · client N cancel REQUEST · client N close",
    help: text!("what a program did that was connected while `quorarium serve` ran"),
    example: "client 3 on n1 timeout=5s get /greeting",
    parse,
}];

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let number = words.expect(text!("a client's number"))?;
    let client =
        number.number_in(0, u64::from(PROGRAMS_MAX) - 1, text!("expected" => "a number"))?;
    let client = super::small(client);
    let verb = words.one_of(&["on", "cancel", "close"], text!("a program does not"))?;
    let does = match verb.as_str() {
        "cancel" => {
            Does::Cancel(words.expect(text!("a request's id"))?.number(text!("a request's id"))?)
        }
        "close" => Does::Close,
        _ => ask(words, context)?,
    };
    Ok(Action::Program(Program { client, does }))
}

fn ask(words: &mut Words, context: Context) -> Result<Does, Problem> {
    let on = words.node(context)?;
    let mut timeout_ns = None;
    if words.peek().is_some_and(|word| word.starts_with("timeout=")) {
        let word = words.expect(text!("expected" => "a time"))?;
        timeout_ns = Some(word.key_value("`timeout=5s`")?.1.time()?);
    }
    let column = words.column();
    if let Action::Client(ClientAction { on: None, command }) =
        super::client::command(words, context)?
        && command.watch().is_none()
        && !command.ends_watches()
    {
        return Ok(Does::Ask { on, timeout_ns, command });
    }
    Err(Problem::new(column, text!("no program sends this"), text!("expected" => "one request")))
}

impl fmt::Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "client {} ", self.client)?;
        match &self.does {
            Does::Ask { on, timeout_ns, command } => {
                write!(f, "on {} ", Target::Node(*on))?;
                if let Some(timeout_ns) = timeout_ns {
                    write!(f, "timeout={} ", print_time(*timeout_ns))?;
                }
                command.fmt(f)
            }
            Does::Cancel(request) => write!(f, "cancel {request}"),
            Does::Close => f.write_str("close"),
        }
    }
}
