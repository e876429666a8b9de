//! The `restart … force-new-cluster` command: starts a server without the other members, which are assumed lost.
//!
//! If they are not lost, the result is two clusters with the same ID.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::Target;

/// Starts a server with `--force-new-cluster`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestartAlone {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind = Kind {
    name: "restart force-new-cluster",
    survival: Survival::NotSurvived("the dropped members may continue as a separate cluster"),
    verb: None,
    draw: None,
};

impl fmt::Display for RestartAlone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restart {} force-new-cluster", self.target)
    }
}
