//! The `hold` fault: holds an in-flight message until `deliver` or `lose`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// Holds one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    /// The message number.
    pub message: u64,
}

pub(super) static KIND: Kind = Kind {
    name: "hold",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "hold",
        group: Group::Network,
        usage: "hold message=N",
        help: text!("holds an in-flight message, by number"),
        example: "hold message=17",
        parse: |words, _| Ok(Action::Fault(Hold { message: message(words)? }.into())),
    }),
    draw: None,
};

/// Parses `message=N`.
pub(super) fn message(words: &mut Words) -> Result<u64, Problem> {
    let word = words.expect("`message=17`")?;
    let (key, value) = word.key_value("`message=17`")?;
    if key != "message" {
        return Err(word
            .problem(text!("problem" => "unknown setting"), "`message=`")
            .suggest(key, ["message"]));
    }
    value.number(text!("a message number"))
}

impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "hold message={}", self.message)
    }
}
