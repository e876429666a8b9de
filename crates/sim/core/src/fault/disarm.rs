//! The `disarm` command: cancels crashes that wait for a crash point or a disk operation.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Cancels pending crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disarm {
    /// The affected machine.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "disarm",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "disarm",
        group: Group::Machines,
        usage: "disarm SERVER|leader|all",
        help: text!("cancels pending `crash … during` and `crash … at` faults"),
        example: "disarm all",
        parse: |words, context| Ok(Action::Fault(Disarm { target: words.target(context)? }.into())),
    }),
    draw: None,
};

impl fmt::Display for Disarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "disarm {}", self.target)
    }
}
