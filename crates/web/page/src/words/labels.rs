//! Column headings and labels for the server and directory panels.

use phrase::{Text, text};
use sim_view::Node;

use super::SLOT;
use super::quantity::{count, size};

/// Separates a label from its value.
pub(crate) const COLON: Text = text!("after a name" => ": ");
pub(crate) const TIME: Text = text!("Time");
pub(crate) const KEYS: Text = text!("Keys");
pub(crate) const NODES: Text = text!("znodes" => "Nodes");
pub(crate) const PAGES: Text = text!("Pages");
pub(crate) const RECORDS: Text = text!("Records");
pub(crate) const BYTES: Text = text!("Bytes");

pub(crate) const OFFSET: Text = text!("offset");
pub(crate) const KIND: Text = text!("type");
pub(crate) const SIZE: Text = text!("size");
pub(crate) const HOLDS: Text = text!("a column" => "contents");
pub(crate) const SAYS: Text = text!("a column" => "contents");
pub(crate) const DATA: Text = text!("data");
pub(crate) const STATE: Text = text!("state");
pub(crate) const ENTRY: Text = text!("entry");
pub(crate) const BEFORE: Text = text!("a value" => "before");
pub(crate) const TERM: Text = text!("term");
pub(crate) const VOTE: Text = text!("of a server" => "vote");
pub(crate) const COMMIT: Text = text!("an index" => "commit");

/// The columns of a list of nodes, each with its class in the style sheet.
pub(crate) const NODE_COLUMNS: [(&str, Text); 5] = [
    ("", text!("a znode" => "node")),
    ("", DATA),
    ("number", Text::of("version")),
    ("number", text!("children")),
    ("number", Text::of("mZxid")),
];
pub(crate) const CRC: Text = Text::of("crc");
pub(crate) const CRC_FITS: Text = text!("the checksum matches");
pub(crate) const CRC_WRONG: Text = text!("checksum mismatch");
pub(crate) const SECTOR_BOUNDARY: Text = text!("sector boundary");
pub(crate) const WRONG: Text = text!("wrong");
pub(crate) const EXITED: Text = text!("exited:");

/// Formats `revision` with its number in the [`SLOT`], and the latest revision if that differs.
pub(crate) fn at_revision(last: Option<i64>) -> String {
    match last {
        Some(last) => said!("revision {SLOT} of {last}"),
        None => said!("revision {SLOT}"),
    }
}

/// Formats a transaction in the [`SLOT`], and the latest transaction if that differs.
pub(crate) fn after_transaction(last: Option<&str>) -> String {
    match last {
        Some(last) => said!("after transaction {SLOT} of {last}"),
        None => said!("after transaction {SLOT}"),
    }
}

/// Counts live keys in the [`SLOT`], and deleted keys.
pub(crate) fn keys_counted(deleted: u64) -> String {
    if deleted == 0 {
        said!("keys {SLOT}")
    } else {
        said!("keys {SLOT} and {} deleted", count(deleted))
    }
}

/// Counts the nodes of a tree in the [`SLOT`].
pub(crate) fn nodes_counted() -> String {
    said!("nodes {SLOT}")
}

/// Describes how long a record is, and where it begins.
pub(crate) fn extent(length: u64, offset: u64) -> String {
    said!("the length of a record" => "{} at offset {}", size(length), offset)
}

/// Returns the accessible label of a hex dump.
pub(crate) fn bytes(number: usize) -> String {
    said!("{number} bytes")
}

/// Ends a truncated list.
pub(crate) fn more(hidden: u64) -> String {
    said!("and {} more", count(hidden))
}

/// Names the lease of a key.
pub(crate) fn lease(id: i64) -> String {
    said!("lease {id:x}")
}

/// Names the session of an ephemeral node.
pub(crate) fn owner(session: i64) -> String {
    said!("session {session:#x}")
}

/// Describes where an entry of the raft log is.
pub(crate) fn in_term(index: u64, term: u64) -> String {
    said!("{index} in term {term}")
}

/// Describes when the next snapshot of a tree is due.
pub(crate) fn snapshot_due(since: u64, next: u64) -> String {
    let (since, next) = (count(since), count(next));
    said!(
        "Transactions since the last snapshot: {since}. A running server takes one after at most {next}"
    )
}

/// Describes a console watch's status.
pub(crate) fn watch_state(ended: Option<String>, is_connected: bool, server: Node) -> String {
    match ended {
        Some(why) => said!("ended: {why}"),
        None if is_connected => super::session_at(server),
        None => said!("reconnecting to {server}"),
    }
}

/// Says what a client knows about its write.
pub(crate) fn client_outcome(outcome: Option<sim_view::Outcome>) -> Text {
    match outcome {
        None => text!("client" => "waiting…"),
        Some(sim_view::Outcome::Acknowledged) => text!("client" => "OK"),
        Some(sim_view::Outcome::Failed) => text!("client" => "failed"),
        Some(sim_view::Outcome::Unknown) => text!("client" => "no reply"),
    }
}
