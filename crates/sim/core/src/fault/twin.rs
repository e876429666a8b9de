//! The `duplicate message=N` fault: delivers one in-flight message twice.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Kind, Survival};

/// Duplicates one message. The verb of [`super::Duplicate`] parses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Twin {
    /// The message number.
    pub message: u64,
}

pub(super) static KIND: Kind =
    Kind { name: "twin", survival: Survival::Survived, verb: None, draw: None };

impl fmt::Display for Twin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "duplicate message={}", self.message)
    }
}
