//! The `wipe` fault: cuts a machine's power and replaces its disk with an empty disk.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Replaces a disk with an empty disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wipe {
    /// The affected machine.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "wipe",
    survival: Survival::NotSurvived(
        "a member that lost its vote and log may vote twice or lose committed entries",
    ),
    verb: Some(Verb {
        name: "wipe",
        group: Group::Machines,
        usage: "wipe SERVER|leader|all",
        help: text!("cuts the power and replaces the disk with an empty one; see `restart`"),
        example: "wipe n2",
        parse: |words, context| Ok(Action::Fault(Wipe { target: words.target(context)? }.into())),
    }),
    draw: None,
};

impl fmt::Display for Wipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "wipe {}", self.target)
    }
}
