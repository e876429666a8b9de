//! The `restart … existing` command: a server without a log rejoins the cluster under its old member ID.
//!
//! The leader may still rely on entries that the server acknowledged before.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::Target;

/// Starts a server with `--initial-cluster-state=existing`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestartExisting {
    /// The affected server.
    pub target: Target,
}

pub(super) static KIND: Kind =
    Kind { name: "restart existing", survival: Survival::NoFault, verb: None, draw: None };

impl fmt::Display for RestartExisting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restart {} existing", self.target)
    }
}
