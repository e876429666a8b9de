//! The `lose` fault: drops one message.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::deliver::{Chosen, chosen};
use super::{Kind, Survival};
use crate::scenario::Action;
use crate::scenario::verb::{Group, Verb};

/// Drops one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lose {
    /// The message to drop.
    pub message: Chosen,
}

pub(super) static KIND: Kind = Kind {
    name: "lose",
    survival: Survival::Survived,
    verb: Some(Verb {
        name: "lose",
        group: Group::Network,
        usage: "lose message=N | [SERVER|SERVER->SERVER|SERVER<->SERVER] [kinds=KIND,…]",
        help: text!("drops a message: by number, or the oldest queued message"),
        example: "lose message=17",
        parse: |words, context| Ok(Action::Fault(Lose { message: chosen(words, context)? }.into())),
    }),
    draw: None,
};

impl fmt::Display for Lose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "lose{}", self.message)
    }
}
