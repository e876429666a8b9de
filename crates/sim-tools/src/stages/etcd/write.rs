//! The stages of a write on the leader, from its new entry to the apply.

use ::etcd::server::{DroppedBy, View};
use phrase::{Phrase, say, text};
use sim::engine::Server;
use sim::view::{Call, Picture, StageView, TrailKind};

use super::view;
use crate::stages::narrator::Write;

/// With more voters, a call does not list their progress.
const LISTED_MAX: usize = 5;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other steps are not on the leader's log")]
pub(super) fn stages(kind: TrailKind, write: &Write, server: &Server) -> Vec<StageView> {
    match kind {
        TrailKind::Appended => vec![appended(write), written(write, view(server))],
        TrailKind::Synced => vec![synced(write, view(server))],
        TrailKind::Committed => vec![committed(write, server)],
        TrailKind::Applied => vec![applied(write)],
        _ => Vec::new(),
    }
}

fn appended(Write { node, label, index, term, .. }: &Write) -> StageView {
    let sentence =
        say!("{node} appends {label} to its Raft log as entry {index}. It is only in memory.");
    let branch = say!("index {index}, term {term}; unstable until it is saved");
    StageView::inside(*node, text!("stage" => "Appended"), sentence)
        .calling("raft.appendEntry", "", branch)
        .showing(Picture::BeforeWrite)
}

fn written(Write { node, label, index, term, .. }: &Write, view: View<'_>) -> StageView {
    let sentence = say!(
        "{node} has written {label} to its WAL. Until the fsync ends, a power cut can lose it."
    );
    let (first, last) = saved_with(*index, view);
    StageView::inside(*node, text!("stage" => "Written"), sentence).calling(
        "WAL.Save",
        format!("term {term}, entries {first}..{last}"),
        say!("must sync: there is a new entry"),
    )
}

/// Returns the first and last entry of the `Ready` that had this entry.
fn saved_with(index: u64, view: View<'_>) -> (u64, u64) {
    let turn = view.turns().iter().rfind(|turn| turn.entries.contains(&index));
    turn.map_or((index, index), |turn| (turn.entries.start, turn.entries.end - 1))
}

fn synced(write @ Write { node, index, voters, .. }: &Write, view: View<'_>) -> StageView {
    let sentence = if write.is_committed {
        say!("The fsync ends. Entry {index} on {node} now survives a power cut.")
    } else {
        let majority = write.majority();
        say!(
            "Entry {index} on {node} now survives a power cut. To commit, {majority} of {voters} servers must confirm it."
        )
    };
    let (first, last) = saved_with(*index, view);
    StageView {
        call: Some(append(first, last, view)),
        ..StageView::inside(*node, text!("stage" => "Synced"), sentence)
    }
    .showing(Picture::BeforeApply)
}

/// Whether the entries from `first` on replace stored entries.
pub(super) fn overwrites(first: u64, view: View<'_>) -> bool {
    view.dropped().is_some_and(|dropped| (dropped.by, dropped.first) == (DroppedBy::Append, first))
}

pub(super) fn append(first: u64, last: u64, view: View<'_>) -> Call {
    let offset = first.saturating_sub(view.stored_sentinel().index);
    let branch = if overwrites(first, view) {
        say!("offset {offset} is less than the length: truncate, then append")
    } else {
        say!("offset {offset} equals the length: append")
    };
    Call {
        function: "MemoryStorage.Append".to_owned(),
        arguments: format!("entries {first}..{last}"),
        branch,
    }
}

fn committed(Write { node, index, holders, voters, .. }: &Write, server: &Server) -> StageView {
    let sentence = match holders[..] {
        [_] if *voters == 1 => {
            say!("{node} is the only voter, so its own fsync commits entry {index}.")
        }
        [one, other] if *voters < 4 => {
            say!(
                "{one} and {other} have entry {index} on disk. That is a majority, so it is committed."
            )
        }
        _ => say!("A majority has entry {index} on disk, so it is committed."),
    };
    StageView {
        call: maybe_commit(server),
        ..StageView::inside(*node, text!("stage" => "Committed"), sentence)
    }
    .showing(Picture::BeforeApply)
}

/// Describes how a leader has found its commit index.
pub(super) fn maybe_commit(server: &Server) -> Option<Call> {
    let status = view(server).raft_status().filter(|status| !status.progress.is_empty())?;
    let voters = status.progress.iter().filter(|(_, progress)| !progress.is_learner);
    let mut matches: Vec<_> = voters
        .filter_map(|(id, progress)| Some((server.etcd().node_of(*id)?, progress.match_index)))
        .collect();
    ordered::sort_by_key(&mut matches, |(node, _)| *node);
    let commit = status.basic.hard_state.commit;
    let branch = if matches.len() > LISTED_MAX {
        say!("the commit index is {commit}")
    } else {
        let matches = Phrase::list(matches.iter().map(|(node, index)| format!("{node} {index}")));
        say!("Match is {matches}: the commit index is {commit}")
    };
    Some(Call { function: "raft.maybeCommit".to_owned(), arguments: String::new(), branch })
}

fn applied(Write { node, label, index, revision, .. }: &Write) -> StageView {
    let sentence = match revision {
        Some(revision) if label.is_deletion() => {
            say!(
                "{node} adds a tombstone as revision {revision}. The old values stay until the keys are compacted."
            )
        }
        Some(revision) => {
            say!(
                "{node} applies {label} as revision {revision}. The client gets OK before the database file has it."
            )
        }
        None => say!("{node} applies entry {index}. It creates no revision."),
    };
    StageView::inside(*node, text!("stage" => "Applied"), sentence).calling(
        "EtcdServer.applyEntryNormal",
        format!("entry {index}"),
        say!("above the consistent index: apply it, and set that index to {index}"),
    )
}
