//! Server names in scenarios: `n1`, `leader` and `all`.

use std::fmt;

use phrase::{say, text};
use serde::{Deserialize, Serialize};

use super::error::Problem;
use super::word::{Word, Words};
use crate::base::Node;
use crate::engine::Engine;

/// The servers that a command targets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Target {
    /// One specific server.
    Node(Node),
    /// The leader with the highest term at the time when the command runs.
    Leader,
    /// Every server.
    All,
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Node(node) => node.fmt(f),
            Target::Leader => f.write_str("leader"),
            Target::All => f.write_str("all"),
        }
    }
}

/// The facts about the cluster that are needed to parse a command.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The engine, which defines the client commands.
    pub engine: &'static Engine,
    /// The number of servers.
    pub nodes: u32,
}

impl Context {
    /// Whether the cluster is an ensemble, whose servers communicate over TCP connections.
    pub fn has_connections(self) -> bool {
        self.engine.has_connections && self.nodes > 1
    }
}

impl Word {
    pub(crate) fn is_node_name(&self) -> bool {
        self.text.strip_prefix('n').is_some_and(|digits| {
            !digits.is_empty() && digits.chars().all(|digit| digit.is_ascii_digit())
        })
    }

    pub(crate) fn node(&self, context: Context) -> Result<Node, Problem> {
        let expected = || say!("a server from n1 to n{}", context.nodes);
        let digits = self.text.strip_prefix('n').filter(|digits| !digits.starts_with(['0', '+']));
        digits
            .and_then(|digits| digits.parse().ok())
            .filter(|number| (1..=context.nodes).contains(number))
            .map(Node)
            .ok_or_else(|| self.problem(text!("unknown server"), expected()))
    }
}

impl Words {
    pub(crate) fn node(&mut self, context: Context) -> Result<Node, Problem> {
        self.expect(text!("a server such as `n1`"))?.node(context)
    }

    pub(crate) fn target(&mut self, context: Context) -> Result<Target, Problem> {
        let word = self.expect(text!("a server such as `n1`, `leader` or `all`"))?;
        match word.text.as_str() {
            "leader" => Ok(Target::Leader),
            "all" => Ok(Target::All),
            _ if word.is_node_name() => word.node(context).map(Target::Node),
            _ => Err(word
                .problem(text!("unknown server"), text!("a server such as `n1`, `leader` or `all`"))
                .suggest(&word.text, ["leader", "all"])),
        }
    }

    /// Parses a server or `leader`, and rejects `all`.
    pub(crate) fn one_target(&mut self, context: Context) -> Result<Target, Problem> {
        let column = self.column();
        match self.target(context)? {
            Target::All => Err(Problem::new(
                column,
                text!("`all` is not allowed here"),
                text!("expected" => "`n1` or `leader`"),
            )),
            target @ (Target::Node(_) | Target::Leader) => Ok(target),
        }
    }
}
