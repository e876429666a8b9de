//! Words of a message that is picked up.

use sim::view::Endpoint;

pub(crate) const HOLD: &str = "Hold";
pub(crate) const DELIVER: &str = "Deliver now";
pub(crate) const LOSE: &str = "Lose";
pub(crate) const DOUBLE: &str = "Duplicate";
pub(crate) const PUT_DOWN: &str = "Let it go on";

/// From where to where it travels.
pub(crate) fn way(from: Endpoint, to: Endpoint, term: u64) -> String {
    let name = |end| match end {
        Endpoint::Node(node) => node.to_string(),
        Endpoint::Client(_) | Endpoint::Program(_) => "client".to_owned(),
    };
    let term = if term == 0 { String::new() } else { format!(", term {term}") };
    format!(" {} → {}{term} ", name(from), name(to))
}
