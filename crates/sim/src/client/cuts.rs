//! Which clients are cut off from which servers.
//!
//! The world enforces a cut for its own clients that have a name. For programs, whoever connects them does: their lines
//! are what got through. The console and loads are never cut off. A reload ends all cuts, so no head has them.

use serde::{Deserialize, Serialize};

use crate::scenario::Node;

/// The clients that a line means.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Who {
    /// Every program, and every client with a name.
    All,
    /// One connection of a program.
    Number(u32),
    /// The client or program of this name.
    Name(String),
}

impl Who {
    /// What a word means.
    pub fn of(word: &str) -> Who {
        match word.parse() {
            Ok(number) => Who::Number(number),
            Err(_) if word == "all" => Who::All,
            Err(_) => Who::Name(word.to_owned()),
        }
    }
}

/// See the module's head.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientCuts(Vec<(Who, Node)>);

impl ClientCuts {
    /// Whether the client with this number or name is cut off from a server.
    pub fn is_cut(&self, number: Option<u32>, name: Option<&str>, node: Node) -> bool {
        self.0.iter().filter(|(_, from)| *from == node).any(|(who, _)| match who {
            Who::All => number.is_some() || name.is_some(),
            Who::Number(own) => number == Some(*own),
            Who::Name(own) => name == Some(own),
        })
    }

    pub(crate) fn cut(&mut self, who: &Who, node: Node) {
        let cut = (who.clone(), node);
        if !self.0.contains(&cut) {
            self.0.push(cut);
        }
    }

    pub(crate) fn heal(&mut self, who: &Who, node: Node) {
        self.0.retain(|(cut, from)| *from != node || cut != who && *who != Who::All);
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
