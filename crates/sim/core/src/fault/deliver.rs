//! The `deliver` command: delivers a held or in-flight message immediately.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival, hold, select};
use crate::rule::Selector;
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// Selects one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Chosen {
    /// The message with this number.
    Number(u64),
    /// The oldest matching message that is held or clogged.
    OldestHeld(Selector),
}

/// Delivers one message immediately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deliver {
    /// Selects one message.
    pub message: Chosen,
}

pub(super) static KIND: Kind = Kind {
    name: "deliver",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "deliver",
        group: Group::Network,
        usage: "deliver message=N | [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…]",
        help: text!("delivers a message now: by number, or the oldest queued message"),
        example: "deliver n1->n2",
        parse: |words, context| {
            Ok(Action::Fault(Deliver { message: chosen(words, context)? }.into()))
        },
    }),
    draw: None,
};

/// Parses `message=N`, or a selector for queued messages.
pub(super) fn chosen(words: &mut Words, context: Context) -> Result<Chosen, Problem> {
    if words.peek().is_some_and(|word| word.starts_with("message=")) {
        return hold::message(words).map(Chosen::Number);
    }
    select::selector(words, context).map(Chosen::OldestHeld)
}

impl fmt::Display for Chosen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Chosen::Number(number) => write!(f, " message={number}"),
            Chosen::OldestHeld(of) => of.fmt(f),
        }
    }
}

impl fmt::Display for Deliver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "deliver{}", self.message)
    }
}
