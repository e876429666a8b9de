//! Texts for the selected message.

use phrase::{Text, text};
use sim_view::Endpoint;

use super::EngineText;

pub(crate) const HOLD: Text = text!("Hold");
pub(crate) const DELIVER: Text = text!("Deliver now");
pub(crate) const LOSE: Text = text!("Drop");
pub(crate) const BREAK: Text = text!("Break the connection");
pub(crate) const DOUBLE: Text = text!("Duplicate");
pub(crate) const PUT_DOWN: Text = text!("Deselect");

/// Names the sender, the receiver and the term of a message.
pub(crate) fn way(engine: &EngineText, from: Endpoint, to: Endpoint, term: u64) -> String {
    let name = |end| match end {
        Endpoint::Node(node) => node.to_string(),
        Endpoint::Client(_) | Endpoint::External(_) => said!("client"),
    };
    let way = [name(from), name(to)].join(" → ");
    if term == 0 { way } else { said!("{way}, {}", engine.term_named(term)) }
}

/// Names the rafthttp channel that carries a raft message of this type. Other messages have none.
pub(crate) fn channel(kind: &str) -> Option<Text> {
    match kind {
        "MsgApp" => Some(text!("on the msgappv2 stream")),
        "MsgSnap" => Some(text!("in its own HTTP request")),
        _ => kind.starts_with("Msg").then_some(text!("on the message stream")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_entries_use_the_stream_for_appends() {
        let channel = |kind| channel(kind).map(Text::english);
        assert_eq!(channel("MsgApp"), Some("on the msgappv2 stream"));
        assert_eq!(channel("MsgSnap"), Some("in its own HTTP request"));
        for kind in ["MsgAppResp", "MsgHeartbeat", "MsgVote", "MsgProp"] {
            assert_eq!(channel(kind), Some("on the message stream"), "{kind}");
        }
        assert_eq!(["put", "Dial", "HashKV", "PROPOSAL"].map(channel), [None; 4]);
    }
}
