//! Words of a walk along the way of a request.

use phrase::{Text, text};

use crate::page::model::trail::{Passed, Stage};

use super::{EngineText, stage_fact};

pub(crate) const WALK: Text = text!("Walk");
pub(crate) const WALK_TITLE: Text = text!("Go through all stages, slowly");

/// Says what happens at a stage, and where.
pub(crate) fn stage_text(engine: &EngineText, passed: &Passed) -> String {
    let server = passed.node.map_or_else(|| said!("a server"), |node| node.to_string());
    match (engine.stage_text(passed.stage, &server), passed.stage, passed.forwarded_to) {
        (Some(text), ..) => text,
        (_, Stage::Request, Some(leader)) => {
            said!("The client asks {server}, which passes the request on to the leader {leader}.")
        }
        (_, Stage::Request, None) if passed.node.is_none() => said!("The client asks a server."),
        (_, Stage::Request, None) => said!("The client asks {server}."),
        _ => said!("The client waits no longer: {}.", stage_fact(engine, passed)),
    }
}

/// Says how much of a record a stage has made.
pub(crate) fn wrapped(bytes: u64, record: u64) -> String {
    if bytes < record {
        said!("{bytes} of the {record} bytes of its record")
    } else {
        said!("its record, {record} bytes")
    }
}

/// Says what happens at a stage in a server alone.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn standalone(stage: Stage, server: &str) -> Option<String> {
    Some(match stage {
        Stage::Entry => said!(
            "{server} checks the request against the tree, and makes it a transaction with the next zxid."
        ),
        Stage::Record => said!(
            "{server} appends the transaction to its log, with checksum and length. A power cut could still lose it."
        ),
        Stage::Synced => said!(
            "The fsync of {server} is done: the transaction is on disk, with all others of its batch."
        ),
        Stage::Revision => said!(
            "{server} applies the transaction to its tree, and fires the watches on what changed."
        ),
        _ => return None,
    })
}

/// Says what happens at a stage in a cluster with raft.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn raft(stage: Stage, server: &str) -> Option<String> {
    Some(match stage {
        Stage::Entry => said!(
            "The leader {server} gives the request an index and its term, and sends this entry to the others."
        ),
        Stage::Record => said!(
            "{server} appends the entry to its write-ahead log, with length and checksum. A power cut could still lose it."
        ),
        Stage::Synced => {
            said!("The fsync of {server} is done, and so a majority has the entry on disk.")
        }
        Stage::Committed => said!(
            "{server} counts a majority that has the entry, and commits it: every later leader has it too."
        ),
        Stage::Revision => said!("{server} applies the entry to its key-value store."),
        Stage::Scheduled => said!("{server} notes in its database that a compaction has begun."),
        Stage::Walked => said!("{server} has removed the old revisions from its index in memory."),
        Stage::Batch => said!("{server} deletes a batch of them from the database."),
        Stage::Finished => said!("{server} notes in its database that the compaction is complete."),
        _ => return None,
    })
}

/// Says what happens at a stage in an ensemble.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn ensemble(stage: Stage, server: &str) -> Option<String> {
    Some(match stage {
        Stage::Forwarded => {
            said!("{server} does not lead, so it passes the write on to the leader in a REQUEST.")
        }
        Stage::Entry => said!(
            "The leader {server} checks the request, makes it a transaction with the next zxid, and sends each follower a PROPOSAL."
        ),
        Stage::Record => said!(
            "{server} appends the transaction to its log, as each follower does when the PROPOSAL arrives. A power cut could still lose it."
        ),
        Stage::Synced => said!(
            "The fsync of {server} is done, and so a quorum has the transaction on disk. A follower answers with an ACK."
        ),
        Stage::Committed => said!(
            "{server} has the ACKs of a quorum, and commits: followers get a COMMIT, observers an INFORM."
        ),
        Stage::Revision => said!(
            "{server} applies the transaction to its tree, and fires the watches of its own clients."
        ),
        _ => return None,
    })
}
