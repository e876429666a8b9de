//! UI text for messages, clients and votes.

use phrase::{Text, text};
use sim_view::{Client, ClientView, Node, Outcome, Party, Reply, Tally};

pub(crate) const HOLD: Text = text!("Hold");
pub(crate) const DELIVER: Text = text!("Deliver now");
pub(crate) const LOSE: Text = text!("Drop");
pub(crate) const BREAK: Text = text!("Break the connection");
pub(crate) const DOUBLE: Text = text!("Duplicate");
pub(crate) const PUT_DOWN: Text = text!("Deselect");

pub(crate) const LOST: Text = text!("message" => "lost");
pub(crate) const TIME_ARROW: Text = text!("time →");
pub(crate) const PICK_MESSAGE: Text = text!("Click an arrow to read the message.");
pub(crate) const DIAGRAM: Text =
    text!("Messages over time. The arrow keys select a message, and Enter goes to its moment.");
pub(crate) const NOT_SET: Text = text!("value" => "not set");
/// The kinds of arrows, each with its class in the style sheet.
pub(crate) const ARROW_KINDS: [(&str, Text); 4] = [
    ("m-vote", text!("arrows" => "votes")),
    ("m-append", text!("arrows" => "entries")),
    ("m-beat", text!("arrows" => "heartbeats")),
    ("m-beat reply", text!("arrows" => "replies")),
];

/// Names a client or a server.
pub(crate) fn party(party: Party) -> String {
    match party {
        Party::Server(node) => node.to_string(),
        Party::Client(Client::Console) => said!("client"),
        Party::Client(Client::Named(name)) => name.to_string(),
        Party::Client(Client::Watcher(_)) => said!("watcher"),
        Party::Client(Client::Load(_)) => said!("a client" => "load"),
        Party::Client(Client::External(number)) => super::program(number),
    }
}

/// Names a client on its card. A workload of one request is no different from a typed one.
pub(crate) fn client(view: &ClientView) -> String {
    let client = if matches!(view.client, Client::Load(_)) && view.requests == 1 {
        Client::Console
    } else {
        view.client
    };
    party(Party::Client(client))
}

pub(crate) fn requests(requests: u64) -> String {
    said!("{} requests", super::quantity::count(requests))
}

/// Says what a client knows about its request, unless that is a value.
pub(crate) fn reply(reply: &Reply) -> String {
    let word = match reply {
        Reply::Needs(revision) => return said!("next: rev {revision}"),
        Reply::CompareFailed => text!("a txn" => "compare failed"),
        Reply::Canceled => text!("a watch" => "canceled"),
        Reply::Waiting => super::client_outcome(None),
        Reply::Ok | Reply::Read(Some(_)) => super::client_outcome(Some(Outcome::Acknowledged)),
        Reply::Read(None) => NOT_SET,
        Reply::Failed => super::client_outcome(Some(Outcome::Failed)),
        Reply::TimedOut => text!("client" => "timed out"),
        Reply::Lost => super::client_outcome(Some(Outcome::Unknown)),
        Reply::Disconnected => text!("client" => "disconnected"),
        Reply::Dead => text!("client" => "dead"),
    };
    word.to_string()
}

/// Counts a candidate's votes.
pub(crate) fn tally(tally: &Tally) -> String {
    votes(tally.granted(), tally.votes.len(), tally.is_pre_vote)
}

pub(crate) fn votes(granted: usize, all: usize, is_pre_vote: bool) -> String {
    if is_pre_vote {
        said!("{granted} of {all} pre-votes")
    } else {
        said!("{granted} of {all} votes")
    }
}

/// Says how long an election timer is, and when it expires.
pub(crate) fn timer_note(timeout_ns: u64, left_ns: u64) -> [String; 2] {
    let [timeout, left] = [timeout_ns, left_ns].map(|ns| ns / 1_000_000);
    [said!("timeout {timeout} ms"), said!("ends in {left} ms")]
}

/// Says for whom a server has voted in its term.
pub(crate) fn vote_note(vote: Option<sim_view::Node>, term: u64) -> [String; 2] {
    [
        vote.map_or_else(|| said!("has not voted"), |node| said!("voted for {node}")),
        said!("in term {term}"),
    ]
}

/// Takes a zxid apart.
pub(crate) fn zxid_note(zxid: u64) -> [String; 2] {
    let (epoch, counter) = (zxid >> 32, zxid & 0xffff_ffff);
    [format!("{epoch:#x} {counter:08x}"), said!("epoch {epoch}, number {counter}")]
}

pub(crate) fn appends_lost() -> String {
    said!("✗ appends are lost")
}

pub(crate) fn link(one: Node, other: Node) -> String {
    said!("The link between {one} and {other}")
}

pub(crate) fn cut_link(one: Node, other: Node) -> String {
    said!("Cut {one} ↔ {other}")
}

pub(crate) fn cut_direction(from: Node, to: Node) -> String {
    said!("Cut {from} → {to}")
}

pub(crate) fn restore_link(one: Node, other: Node) -> String {
    said!("Restore {one} ↔ {other}")
}

pub(crate) fn pings(count: u64) -> String {
    said!("Pings received: {count}")
}

/// Returns the name that the Raft paper has for a type of message.
pub(crate) fn name_in_paper(kind: &str) -> Option<String> {
    let request = kind.strip_suffix("Resp");
    let name = match request.unwrap_or(kind) {
        "MsgApp" => "AppendEntries",
        "MsgVote" => "RequestVote",
        "MsgSnap" => "InstallSnapshot",
        _ => return None,
    };
    Some(if request.is_some() { said!("reply to {name}") } else { name.to_owned() })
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
