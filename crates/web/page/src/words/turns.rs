//! Texts for the Ready loop and its table of members.

use phrase::{Phrase, Text, text};
use sim_view::{MemberView, Node, TurnView};

pub(crate) const NO_TURN: Text = text!("No Ready yet.");
pub(crate) const NEXT_TURN: Text = text!("Next Ready");
pub(crate) const NEXT_TURN_TITLE: Text = text!("Run until this server takes or finishes a Ready");
pub(crate) const MEMBER_COLUMNS: [Text; 5] =
    [text!("member"), text!("role"), Text::of("Match"), Text::of("Next"), Text::of("State")];
pub(crate) const LOOP_EXPLAINED: [Text; 9] = [
    text!(
        "raft does no I/O. It returns a `Ready` with the pending work, `raftNode.start` does the work, and `Advance` requests the next `Ready`. This panel shows the newest `Ready` and the last ones that saved or applied something."
    ),
    text!(
        "Entries reach the apply queue in the first `Ready` after the commit index passes them: `raftNode.start` sends `CommittedEntries` to `applyc`, normally before `WAL.Save`."
    ),
    text!(
        "A leader sends its messages while it saves. A follower saves first, because its response confirms that the entries or the vote are on disk. A change of only the commit index needs no fsync (`MustSync`)."
    ),
    text!(
        "Only the leader tracks a `Progress` for each member. `Match` is the last entry that the member is known to have, and `Next` is the next entry to send. In `StateProbe` the leader sends one message at a time to find where the logs match. In `StateReplicate` it sends without waiting. In `StateSnapshot` it waits for the snapshot to arrive."
    ),
    text!(
        "Each peer has a `msgappv2` stream for entries and a `message` stream for the other raft messages, and a snapshot gets its own HTTP request. So large data does not delay heartbeats or votes. While the streams are down, rafthttp falls back to the `pipeline`, one POST per message; the simulation does not model that."
    ),
    text!(
        "A follower does not forward a linearizable read. It requests the commit index from the leader (`MsgReadIndex`), waits until it has applied that index, and serves the read from its own store."
    ),
    text!(
        "The consistent index is saved with the keys. After a restart, entries up to that index are not applied to the store again. It is unrelated to compaction, which drops raft log entries or key revisions."
    ),
    text!(
        "raftexample has the same loop. `httpKVAPI` passes a PUT to `kvstore.Propose`, which sends it on `proposeC`. Committed entries come back on `commitC`."
    ),
    text!(
        "A `Ready` can commit entries that it also has to save. A real server then saves first (`shouldWaitWALSync`), in 3.4 from 3.4.21 and in 3.5 from 3.5.5. The simulated servers always apply first, as 3.4.20 does. That is safe, because they only commit entries that a majority has on disk."
    ),
];
pub(crate) const SAVES_FIRST: Text = text!(
    "Simulated in the order of 3.4.20. From 3.4.21 and 3.5.5 until 3.6, `WAL.Save` comes first here (`shouldWaitWALSync`)."
);

/// Names a loop iteration.
pub(crate) fn turn(turn: &TurnView) -> String {
    format!("Ready {}", turn.number)
}

/// Returns the index in [`turn_steps`] of the step that takes time.
pub(crate) fn waiting_step(turn: &TurnView) -> usize {
    3 + usize::from(turn.is_leader)
}

/// Returns an iteration's steps in order, each with its upstream name and its work.
pub(crate) fn turn_steps(turn: &TurnView) -> Vec<(&'static str, Option<String>)> {
    let range = |(first, last): (u64, u64)| {
        if first == last { first.to_string() } else { format!("{first}–{last}") }
    };
    let state = turn.hard_state.map(|(term, vote, commit)| {
        let vote = vote.map_or_else(|| said!("none"), |node| node.to_string());
        said!("term {term}, vote {vote}, commit {commit}")
    });
    let entries = turn.entries.map(|entries| said!("save {}", range(entries)));
    let snapshot = turn
        .snapshot
        .map(|index| said!("snapshot {index} {}", entries.as_deref().unwrap_or_default()));
    let saved = match (turn.must_sync || snapshot.is_some(), turn.has_ended) {
        (_, false) => Some(text!("waiting for fsync")),
        (true, true) => Some(text!("written, synced")),
        (false, true) => state.as_ref().map(|_| text!("written, no fsync")),
    };
    let mut steps = vec![
        ("CommittedEntries", turn.committed.map(|entries| said!("apply {}", range(entries)))),
        ("HardState", state),
        ("Entries", snapshot.or(entries)),
        ("WAL.Save", saved.map(|saved| saved.to_string())),
        ("MemoryStorage.Append", turn.entries.map(range)),
        (
            "Advance",
            Some(if turn.has_ended { said!("done") } else { said!("a step" => "not yet") }),
        ),
    ];
    let messages: Vec<String> = turn.messages.iter().map(|(kind, to)| sent(kind, to)).collect();
    steps.insert(
        if turn.is_leader { 1 } else { 5 },
        (
            "Messages",
            (!messages.is_empty()).then(|| Phrase::join(&messages, text!("; ")).into_spoken()),
        ),
    );
    steps
}

fn sent(kind: &str, to: &[Node]) -> String {
    if to.len() > 4 {
        return format!("{} × {kind}", to.len());
    }
    said!("a message" => "{kind} to {}", super::list(to))
}

/// Returns the cells of a member's row.
pub(crate) fn member(member: &MemberView, leader: Option<Node>) -> Vec<String> {
    let name = member.node.map_or_else(|| format!("{:x}", member.id), |node| node.to_string());
    let role = match member.node {
        Some(node) if Some(node) == leader => text!("leader"),
        _ if member.is_learner => text!("learner"),
        _ => text!("voter"),
    };
    let mut cells = vec![name, role.to_string()];
    if let Some(progress) = &member.progress {
        let state = if progress.is_paused {
            said!("{}, paused", progress.state)
        } else {
            progress.state.clone()
        };
        cells.extend([progress.matched.to_string(), progress.next.to_string(), state]);
    }
    cells
}

/// Describes a server's progress.
pub(crate) fn indices(commit: u64, applied: u64, consistent: u64) -> String {
    said!("commit {commit} · applied {applied} · consistent index {consistent}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_enter_memory_storage_after_the_wal_and_before_a_follower_responds() {
        let names = |is_leader| {
            let turn = TurnView { is_leader, entries: Some((9, 11)), ..TurnView::default() };
            let steps = turn_steps(&turn);
            assert_eq!(steps[waiting_step(&turn)].0, "WAL.Save");
            assert_eq!(steps[waiting_step(&turn) + 1].1.as_deref(), Some("9–11"));
            steps.iter().map(|step| step.0).collect::<Vec<_>>().join(" ")
        };
        let saving = "HardState Entries WAL.Save MemoryStorage.Append";
        assert_eq!(names(true), format!("CommittedEntries Messages {saving} Advance"));
        assert_eq!(names(false), format!("CommittedEntries {saving} Messages Advance"));
    }

    #[test]
    fn no_column_named_after_a_progress_field_is_translated() {
        let catalog = "Match\0匹配\0Next\0继续\0State\0状态\0member\0成员\0";
        phrase::speak(phrase::Catalog::of(catalog.to_owned()).expect("a catalog"));
        let columns = MEMBER_COLUMNS.map(Text::spoken);
        phrase::speak(phrase::Catalog::default());
        assert_eq!(columns, ["成员", "role", "Match", "Next", "State"]);
    }
}
