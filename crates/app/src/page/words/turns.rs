//! Words of the loop that takes a `Ready` from raft, and of the table of members.

use phrase::{Phrase, Text, text};
use sim::scenario::Node;
use sim::view::{MemberView, TurnView};

pub(crate) const NO_TURN: Text = text!("The loop has not turned yet.");
pub(crate) const NEXT_TURN: Text = text!("Next turn");
pub(crate) const NEXT_TURN_TITLE: Text =
    text!("Go on until this server takes a Ready, or is done with one");
pub(crate) const MEMBER_COLUMNS: [Text; 5] =
    [text!("member"), text!("role"), Text::of("Match"), Text::of("Next"), Text::of("State")];
pub(crate) const LOOP_EXPLAINED: [Text; 7] = [
    text!(
        "raft does no I/O. It hands out a `Ready` with all that is to be done, `raftNode.start` does it, and `Advance` asks for the next one. Shown are the newest turn and the last ones that saved or applied something."
    ),
    text!(
        "Entries reach the apply queue in the first `Ready` after the commit index has passed them: `raftNode.start` sends its `CommittedEntries` to `applyc` before it saves anything."
    ),
    text!(
        "A leader sends while it saves. Any other server saves first: its answer says that the entries, or its vote, are on its disk. A new commit index alone needs no fsync (`MustSync`)."
    ),
    text!(
        "Only a leader has a `Progress` for each member. `Match` is the last entry known to be there, `Next` the next one to send. In `StateProbe` it sends one message at a time to find where the logs agree, in `StateReplicate` it sends ahead, in `StateSnapshot` it waits for the database to arrive."
    ),
    text!(
        "Two servers have a stream for entries and one for all other messages, and a snapshot takes a connection of its own. So nothing large holds up a heartbeat or a vote."
    ),
    text!(
        "A follower does not forward a linearizable read. It asks the leader for the commit index alone (`MsgReadIndex`), waits until it has applied that, and answers from its own keys: the leader neither searches nor sends the data."
    ),
    text!(
        "The consistent index is saved with the keys. After a restart, entries up to it are not applied to them again. It has nothing to do with compaction, which drops entries up to the sentinel, or revisions of keys."
    ),
];

/// Names a turn.
pub(crate) fn turn(turn: &TurnView) -> String {
    format!("Ready {}", turn.number)
}

/// Place among [`turn_steps`] of the one that takes time.
pub(crate) fn waiting_step(turn: &TurnView) -> usize {
    3 + usize::from(turn.is_leader)
}

/// Gives the steps of a turn in the order in which they are done: the name in the source, and what there is to do.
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
        (_, false) => Some(text!("waits for the disk")),
        (true, true) => Some(text!("written, synced")),
        (false, true) => state.as_ref().map(|_| text!("written, no fsync")),
    };
    let mut steps = vec![
        ("CommittedEntries", turn.committed.map(|entries| said!("apply {}", range(entries)))),
        ("HardState", state),
        ("Entries", snapshot.or(entries)),
        ("WAL.Save", saved.map(|saved| saved.to_string())),
        (
            "Advance",
            Some(if turn.has_ended { said!("done") } else { said!("a step" => "not yet") }),
        ),
    ];
    let messages: Vec<String> = turn.messages.iter().map(|(kind, to)| sent(kind, to)).collect();
    steps.insert(
        if turn.is_leader { 1 } else { 4 },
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

/// Gives the cells of a member's row.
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

/// Says how far a server has come.
pub(crate) fn indices(commit: u64, applied: u64, consistent: u64) -> String {
    said!("commit {commit} · applied {applied} · consistent index {consistent}")
}
