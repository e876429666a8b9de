//! Client commands, in the syntax of their [engine](crate::engine).
//!
//! By default a command goes to the first running server. `on n2 put …` selects a server, and `on leader …` selects the
//! leader at the time when the command runs.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::Action;
use super::error::Problem;
use super::node::{Context, Target};
use super::verb::{Group, Verb};
use super::word::Words;
use crate::engine::Command;

/// A client command and its destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ClientAction {
    /// The destination, or `None` for the first running server.
    pub on: Option<Target>,
    /// The command to execute.
    pub command: Command,
}

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "on",
    group: Group::Client,
    usage: "on SERVER|leader COMMAND",
    help: text!("sends a client command to one server"),
    example: "on n2 get greeting --consistency=s",
    parse,
}];

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let target = words.one_target(context)?;
    let column = words.column();
    match command(words, context)? {
        Action::Client(ClientAction { on: Some(_), .. }) | Action::Fault(_) => Err(Problem::new(
            column,
            text!("the server is named twice"),
            text!("expected" => "one server"),
        )),
        Action::Client(action) => Ok(Action::Client(ClientAction { on: Some(target), ..action })),
        other @ (Action::Load(_)
        | Action::Expect(_)
        | Action::Bug(_)
        | Action::External(_)
        | Action::Host(_)) => Ok(other),
    }
}

/// Parses one of the engine's client commands.
pub(super) fn command(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let expected = text!("a client command such as `put` or `get`");
    let verb = words.expect(expected)?;
    let known = || context.engine.verbs.iter().copied().flatten();
    let found = known().find(|known| known.name == verb.text).ok_or_else(|| {
        verb.problem(text!("not a client command:"), expected)
            .suggest(&verb.text, known().map(|known| known.name))
    })?;
    (found.parse)(words, context)
}

impl fmt::Display for ClientAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(target) = self.on {
            write!(f, "on {target} ")?;
        }
        self.command.fmt(f)
    }
}
