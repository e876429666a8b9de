//! Tracks which clients are isolated from which servers.
//!
//! The world enforces isolation for named simulated clients. For external clients, the code that owns the connection
//! enforces it, so a recording contains only the requests that got through. The console and workloads are never
//! isolated. A reload ends all isolation, so it is not part of the saved metadata.

use crate::base::{ClientSelector, Node};

/// The client-server pairs that are disconnected.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientCuts(Vec<(ClientSelector, Node)>);

impl ClientCuts {
    /// Whether the client with this number or name is cut off from a server.
    pub fn is_cut(&self, number: Option<u32>, name: Option<&str>, node: Node) -> bool {
        self.0.iter().filter(|(_, from)| *from == node).any(|(who, _)| match who {
            ClientSelector::All => number.is_some() || name.is_some(),
            ClientSelector::Number(own) => number == Some(*own),
            ClientSelector::Name(own) => name == Some(own),
        })
    }

    pub(crate) fn cut(&mut self, who: &ClientSelector, node: Node) {
        let cut = (who.clone(), node);
        if !self.0.contains(&cut) {
            self.0.push(cut);
        }
    }

    pub(crate) fn heal(&mut self, who: &ClientSelector, node: Node) {
        self.0.retain(|(cut, from)| *from != node || cut != who && *who != ClientSelector::All);
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
