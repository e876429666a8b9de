//! Serializes actions in the saved metadata as scenario lines, so that loading applies all of the parser's checks.
//!
//! A client command is prefixed with its engine's name (`zookeeper: create /a`). Commands for the first engine have no
//! prefix, for compatibility with data saved before there were other engines.
//!
//! Use with `#[serde(with = "crate::scenario::as_line")]`.

use std::fmt;
use std::sync::Arc;

use serde::de::Error as _;
use serde::{Deserialize as _, Deserializer, Serializer};

use super::{
    Action, Context, Expectation, Load, LoadCommand, NODES_MAX, ParseError, parse_command,
};
use crate::engine::{Command, ENGINES, Engine, Mix, Operator, Subscription};

/// A part of an action that can be printed as a complete line.
pub trait OfAction: fmt::Display + Sized {
    /// Returns the part of an action that has this type.
    fn of_action(action: Action) -> Option<Self>;

    /// Returns the engine whose syntax the line uses, or `None` if all engines parse it alike.
    fn engine(&self) -> Option<&'static Engine> {
        None
    }
}

impl OfAction for Action {
    fn of_action(action: Action) -> Option<Action> {
        Some(action)
    }

    fn engine(&self) -> Option<&'static Engine> {
        if let Action::Client(client) = self { Some(client.command.engine()) } else { None }
    }
}

impl OfAction for Arc<Command> {
    fn of_action(action: Action) -> Option<Arc<Command>> {
        if let Action::Client(client) = action { Some(Arc::new(client.command)) } else { None }
    }

    fn engine(&self) -> Option<&'static Engine> {
        Some(Command::engine(self))
    }
}

impl OfAction for Subscription {
    fn of_action(action: Action) -> Option<Subscription> {
        if let Action::Client(client) = action { client.command.subscription() } else { None }
    }

    fn engine(&self) -> Option<&'static Engine> {
        Some(match self {
            Subscription::Watch(watch) => watch.engine(),
            Subscription::Session(session) => session.engine(),
        })
    }
}

macro_rules! parts {
    ($($part:ty: $pattern:pat => $value:expr,)*) => {
        $(impl OfAction for $part {
            fn of_action(action: Action) -> Option<$part> {
                if let $pattern = action { Some($value) } else { None }
            }
        })*
    };
}

parts! {
    Expectation: Action::Expect(expectation) => expectation,
    Load: Action::Load(LoadCommand::Start(load)) => load,
    Mix: Action::Load(LoadCommand::Mix(mix)) => mix,
    Operator: Action::Load(LoadCommand::Operator(operator)) => operator,
}

/// Writes a value as its scenario line.
pub fn serialize<S: Serializer>(part: &impl OfAction, serializer: S) -> Result<S::Ok, S::Error> {
    match part.engine().filter(|engine| engine.name != ENGINES[0].name) {
        Some(engine) => serializer.collect_str(&format_args!("{}: {part}", engine.name)),
        None => serializer.collect_str(part),
    }
}

/// Reads a value from its scenario line.
pub fn deserialize<'de, D: Deserializer<'de>, T: OfAction>(deserializer: D) -> Result<T, D::Error> {
    let action = read(&String::deserialize(deserializer)?).map_err(D::Error::custom)?;
    T::of_action(action).ok_or_else(|| D::Error::custom("another kind of line belongs there"))
}

/// Parses a line with the engine in its prefix. Without a prefix, uses the first engine that accepts the line.
fn read(line: &str) -> Result<Action, ParseError> {
    let parse = |line, engine| parse_command(line, Context { engine, nodes: NODES_MAX });
    let own = |engine: &&'static Engine| line.strip_prefix(engine.name)?.strip_prefix(": ");
    if let Some((engine, line)) = ENGINES.iter().find_map(|one| Some((*one, own(one)?))) {
        return parse(line, engine);
    }
    let first = parse(line, ENGINES[0]);
    let others = || ENGINES[1..].iter().find_map(|engine| parse(line, engine).ok());
    first.or_else(|error| others().ok_or(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_read_with_the_name_of_its_engine_and_without() {
        let plain = read("put a b").expect("a command");
        assert_eq!(read("etcd: put a b").expect("the same"), plain);
        assert_eq!(read("heal").expect("no engine's own").to_string(), "heal");
        assert!(read("other: put a b").is_err(), "there is no such engine");
    }
}
