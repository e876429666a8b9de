//! The stages of a write on the leader, from its new entry to the apply.

use ::etcd::server::{Decision, View};
use phrase::{Phrase, say};
use raft::HardState;
use sim::base::Node;
use sim::engine::Server;
use sim::view::{Call, LoggedWrite, Picture, Place, StageName, StageView, TrailKind};

use super::{decisions, view};
use crate::stages::write::Write;

/// With more voters, a call does not list their progress.
const LISTED_MAX: usize = 5;

#[expect(clippy::wildcard_enum_match_arm, reason = "the other steps are not on the leader's log")]
pub(super) fn stages(kind: TrailKind, write: &Write<'_>, server: &Server) -> Vec<StageView> {
    let index = write.entry.index;
    match kind {
        TrailKind::Appended => {
            vec![appended(write.node, &write.entry), written(write, view(server))]
        }
        TrailKind::Synced => vec![synced(write, view(server))],
        TrailKind::Committed => vec![write.committed(&say!("entry {index}"), server)],
        TrailKind::Applied => vec![skipped(write).unwrap_or_else(|| applied(write))],
        _ => Vec::new(),
    }
}

fn appended(node: Node, LoggedWrite { label, index, term, .. }: &LoggedWrite) -> StageView {
    let sentence =
        say!("{node} appends {label} to its Raft log as entry {index}. It is only in memory.");
    let branch = say!("index {index}, term {term}; unstable until it is saved");
    StageView::inside(node, StageName::Appended, sentence)
        .at(&[Place::Log])
        .calling("raft.appendEntry", "", branch)
        .showing(Picture::BeforeWrite)
}

fn written(write @ Write { node, entry, .. }: &Write<'_>, view: View<'_>) -> StageView {
    let (state, first, last) = saved_with(entry.index, view);
    let state =
        state.map_or_default(|state| format!("term {}, commit {}", state.term, state.commit));
    write.written(say!("{node} has written {} to its WAL.", entry.label), true).calling(
        "WAL.Save",
        format!("HardState{{{state}}}, entries {first}..{last}"),
        say!("must sync: there is a new entry"),
    )
}

/// Returns the hard state and the first and last entry of the `Ready` that had this entry.
fn saved_with(index: u64, view: View<'_>) -> (Option<HardState>, u64, u64) {
    let turn = view.turns().iter().rfind(|turn| turn.entries.contains(&index));
    turn.map_or((None, index, index), |turn| {
        (turn.hard_state, turn.entries.start, turn.entries.end - 1)
    })
}

fn synced(write: &Write<'_>, view: View<'_>) -> StageView {
    let (node, index) = (write.node, write.entry.index);
    let (_, first, last) = saved_with(index, view);
    StageView {
        // A leader never replaces its entries.
        call: Some(append(first, last, false, view)),
        ..write.synced(say!("Entry {index} on {node} now survives a power cut."))
    }
}

pub(super) fn append(first: u64, last: u64, replaces: bool, view: View<'_>) -> Call {
    let offset = first.saturating_sub(view.log().sentinel.index);
    let branch = if replaces {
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

/// Returns the voters that a leader counts for an entry, and how it has found its commit index.
pub(super) fn maybe_commit(index: u64, server: &Server) -> Option<(Vec<Node>, Call)> {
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
    let counted = matches.iter().filter(|(_, matched)| *matched >= index).map(|(node, _)| *node);
    Some((
        counted.collect(),
        Call { function: "raft.maybeCommit".to_owned(), arguments: String::new(), branch },
    ))
}

/// After a WAL has lost applied entries, new writes get their indexes.
fn skipped(Write { world, node, entry, .. }: &Write<'_>) -> Option<StageView> {
    let saved = decisions(world, *node).find_map(|decision| {
        let Decision::EntrySkipped { index, consistent_index } = decision else { return None };
        (index == entry.index).then_some(consistent_index)
    })?;
    let sentence = say!(
        "{node} does not apply {}: its database already has other entries up to {saved}.",
        entry.label
    );
    Some(
        StageView::inside(*node, StageName::NotApplied, sentence)
            .at(&[Place::Log, Place::State])
            .calling(
                "EtcdServer.applyEntryNormal",
                format!("entry {}", entry.index),
                say!("up to consistent index {saved}: do not change the keys again"),
            ),
    )
}

fn applied(Write { node, entry, revision, .. }: &Write<'_>) -> StageView {
    let LoggedWrite { label, index, .. } = entry;
    let sentence = match revision {
        Some(revision) if label.is_deletion() => {
            say!(
                "{node} adds a tombstone as revision {revision}. The old values stay until the keys are compacted."
            )
        }
        Some(revision) => {
            say!(
                "{node} applies {label} as revision {revision}. The OK does not wait for the database file."
            )
        }
        None => say!("{node} applies entry {index}. It creates no revision."),
    };
    StageView::inside(*node, StageName::Applied, sentence).at(&[Place::State]).calling(
        "EtcdServer.applyEntryNormal",
        format!("entry {index}"),
        say!("above the consistent index: apply it, and set that index to {index}"),
    )
}
