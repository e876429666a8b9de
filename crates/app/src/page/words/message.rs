//! Words of a message that is picked up.

use phrase::{Text, text};
use sim::view::Endpoint;

use super::EngineText;

pub(crate) const HOLD: Text = text!("Hold");
pub(crate) const DELIVER: Text = text!("Deliver now");
pub(crate) const LOSE: Text = text!("Lose");
pub(crate) const BREAK: Text = text!("Break the connection");
pub(crate) const DOUBLE: Text = text!("Duplicate");
pub(crate) const PUT_DOWN: Text = text!("Let it go on");

/// From where to where it travels.
pub(crate) fn way(engine: &EngineText, from: Endpoint, to: Endpoint, term: u64) -> String {
    let name = |end| match end {
        Endpoint::Node(node) => node.to_string(),
        Endpoint::Client(_) | Endpoint::Program(_) => said!("client"),
    };
    let way = [name(from), name(to)].join(" → ");
    if term == 0 { way } else { said!("{way}, {}", engine.term_named(term)) }
}
