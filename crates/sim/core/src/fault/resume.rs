//! The `resume` command: a paused process continues and handles its queued input.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Resumes a paused server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resume {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "resume",
    survival: Survival::NoFault,
    verb: Some(Verb {
        name: "resume",
        group: Group::Machines,
        usage: "resume SERVER|all",
        help: text!("resumes a paused server"),
        example: "resume all",
        parse: |words, context| Ok(Action::Fault(Resume { target: words.target(context)? }.into())),
    }),
    draw: None,
};

impl fmt::Display for Resume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "resume {}", self.target)
    }
}
