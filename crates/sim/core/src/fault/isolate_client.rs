//! The `isolate client` fault: disconnects a client from one or all servers. Links between servers are unaffected.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::base::ClientSelector;
use crate::scenario::error::Problem;
use crate::scenario::word::{Words, quoted};
use crate::scenario::{Action, Context, Target};

/// Isolates or reconnects a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IsolateClient {
    /// The affected clients.
    pub who: ClientSelector,
    /// The servers to disconnect them from.
    pub from: Target,
    /// True for `heal client`, which ends the isolation.
    pub heals: bool,
}

pub(super) static KIND: Kind =
    Kind { name: "isolate client", survival: Survival::Survived, verb: None, draw: None };

/// Parses the arguments after `isolate client` or `heal client`.
pub(super) fn parse(words: &mut Words, context: Context, heals: bool) -> Result<Action, Problem> {
    let who = ClientSelector::of(&words.expect(text!("a client's name or number, or `all`"))?.text);
    let from = if words.take_if("from") { words.target(context)? } else { Target::All };
    Ok(Action::Fault(IsolateClient { who, from, heals }.into()))
}

impl fmt::Display for IsolateClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.heals { "heal client " } else { "isolate client " })?;
        match &self.who {
            ClientSelector::All => f.write_str("all")?,
            ClientSelector::Number(number) => number.fmt(f)?,
            ClientSelector::Name(name) => f.write_str(&quoted(name))?,
        }
        if self.from == Target::All { Ok(()) } else { write!(f, " from {}", self.from) }
    }
}
