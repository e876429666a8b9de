//! Words of a message that is picked up.

use sim::view::Endpoint;

use super::EngineText;

pub(crate) const HOLD: &str = "Hold";
pub(crate) const DELIVER: &str = "Deliver now";
pub(crate) const LOSE: &str = "Lose";
pub(crate) const BREAK: &str = "Break the connection";
pub(crate) const DOUBLE: &str = "Duplicate";
pub(crate) const PUT_DOWN: &str = "Let it go on";

/// From where to where it travels.
pub(crate) fn way(engine: &EngineText, from: Endpoint, to: Endpoint, term: u64) -> String {
    let name = |end| match end {
        Endpoint::Node(node) => node.to_string(),
        Endpoint::Client(_) | Endpoint::Program(_) => "client".to_owned(),
    };
    let term = if term == 0 { String::new() } else { format!(", {} {term}", engine.term_name) };
    format!(" {} → {}{term} ", name(from), name(to))
}
