//! Texts for stepping through the write path.

use phrase::{Text, text};

use crate::model::trail::{Passed, WriteStep};

use super::{EngineText, stage_fact};

pub(crate) const WALK: Text = text!("Step through");
pub(crate) const WALK_TITLE: Text = text!("Show each step in turn");

/// Describes what happens at a stage, and where.
pub(crate) fn stage_text(engine: &EngineText, passed: &Passed) -> String {
    let server = passed.node.map_or_else(|| said!("a server"), |node| node.to_string());
    if let (WriteStep::Revision, Some(revision)) = (passed.stage, passed.compacts) {
        return said!(
            "{server} applies the entry. Reads below revision {revision} now fail with ErrCompacted."
        );
    }
    match (engine.stage_text(passed.stage, &server), passed.stage, passed.forwarded_to) {
        (Some(text), ..) => text,
        (_, WriteStep::Request, Some(leader)) => {
            said!(
                "The client sends the request to {server}, which forwards it to the leader {leader}."
            )
        }
        (_, WriteStep::Request, None) => said!("The client sends the request to {server}."),
        _ => said!("The request has ended: {}.", stage_fact(engine, passed)),
    }
}

/// Describes which part of a record exists at a stage.
pub(crate) fn wrapped(bytes: u64, record: u64) -> String {
    if bytes < record {
        said!("{bytes} of the record's {record} bytes")
    } else {
        said!("the whole record, {record} bytes")
    }
}

/// Describes what happens at a stage on a standalone server.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn standalone(stage: WriteStep, server: &str) -> Option<String> {
    Some(match stage {
        WriteStep::Entry => said!(
            "{server} validates the request against the tree and creates a transaction with the next zxid."
        ),
        WriteStep::Record => said!(
            "{server} appends the transaction to its log, with checksum and length. A power cut could still lose it."
        ),
        WriteStep::Synced => said!(
            "The fsync on {server} completes: the transaction and the rest of its batch are on disk."
        ),
        WriteStep::Revision => said!(
            "{server} applies the transaction to its tree, and fires the watches on what changed."
        ),
        _ => return None,
    })
}

/// Describes what happens at a stage in a cluster with raft.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn raft(stage: WriteStep, server: &str) -> Option<String> {
    Some(match stage {
        WriteStep::Entry => said!(
            "The leader {server} appends the request to its raft log as a new entry and sends it to the followers."
        ),
        WriteStep::Record => said!(
            "{server} appends the entry to its write-ahead log, with length and checksum. A power cut could still lose it."
        ),
        WriteStep::Synced => {
            said!("The fsync on {server} completes. A majority now has the entry on disk.")
        }
        WriteStep::Committed => said!(
            "{server} commits the entry, because a majority has it. Every later leader will have it too."
        ),
        WriteStep::Revision => said!("{server} applies the entry to its key-value store."),
        WriteStep::Scheduled => {
            said!("{server} saves scheduledCompactRev in its database, then queues the compaction.")
        }
        WriteStep::Walked => said!("{server} removes the old revisions from its in-memory index."),
        WriteStep::Batch => said!(
            "{server} scans a batch of revisions in the database and deletes those that the index dropped."
        ),
        WriteStep::Finished => said!(
            "{server} commits the last batch together with finishedCompactRev. The compaction is complete."
        ),
        _ => return None,
    })
}

/// Describes what happens at a stage in an ensemble.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other stages are the same everywhere")]
pub(super) fn ensemble(stage: WriteStep, server: &str) -> Option<String> {
    Some(match stage {
        WriteStep::Forwarded => {
            said!(
                "{server} is not the leader, so it forwards the write to the leader in a REQUEST."
            )
        }
        WriteStep::Entry => said!(
            "The leader {server} validates the request, creates a transaction with the next zxid, and sends each follower a PROPOSAL."
        ),
        WriteStep::Record => said!(
            "{server} appends the transaction to its log, as each follower does when the PROPOSAL arrives. A power cut could still lose it."
        ),
        WriteStep::Synced => said!(
            "The fsync on {server} completes. A quorum now has the transaction on disk. Followers respond with an ACK."
        ),
        WriteStep::Committed => said!(
            "{server} has ACKs from a quorum and commits: followers get a COMMIT, observers an INFORM."
        ),
        WriteStep::Revision => said!(
            "{server} applies the transaction to its tree, and fires the watches of its own clients."
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use sim_view::Node;
    use sim_view::{Trail, TrailKind, TrailStep};

    use super::*;
    use crate::model::engine::ENGINES;
    use crate::model::trail::stages;

    #[test]
    fn a_batch_shows_its_number_apart_from_what_it_deleted() {
        let (node, kind) = (Some(Node(1)), TrailKind::Deleted);
        let step = TrailStep { event: 1, at_ns: 1, node, kind, peer: None, record: None };
        let (steps, deleted) = (vec![step; 2], vec![5, 0]);
        let trail = Trail { compacts: Some(9), steps, deleted, ..Trail::default() };
        let batches = stages(&trail).into_iter().filter(|passed| passed.stage == WriteStep::Batch);
        let engine = EngineText::of(&ENGINES[0]);
        let facts: Vec<String> = batches.map(|passed| stage_fact(engine, &passed)).collect();
        assert_eq!(facts, ["batch 1: 5 deleted", "batch 2: 0 deleted"]);
    }
}
