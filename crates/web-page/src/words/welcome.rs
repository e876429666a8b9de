//! UI text for Welcome. Text that names the engine is in `engine`.

use phrase::{Text, text};
use sim_view::Node;

use crate::model::welcome::Phase;

pub(crate) const PROJECT: Text = text!("Source code and license");
/// Pages of the documentation, with their paths in the site.
pub(crate) const MANUAL: [(Text, &str); 2] =
    [(text!("Documentation"), "docs/README.html"), (text!("CLI"), "docs/reference/cli.html")];
pub(crate) const CRASH_ANOTHER: Text = text!("Crash another");
pub(crate) const CRASH_LEADER: Text = text!("Crash the leader");
pub(crate) const WRITE_KEY: Text = text!("Write a key");
pub(crate) const COMMIT_RULE: Text =
    text!("A write commits once two of three servers have it on disk.");

/// Labels in the cluster view: a name and what it means.
pub(crate) const LEADER_LABEL: [Text; 2] = [text!("Leader"), text!("Every write goes through it")];
pub(crate) const TIMER_LABEL: [Text; 2] =
    [text!("Election timer"), text!("A full ring starts an election")];
pub(crate) const MESSAGES_LABEL: [Text; 2] = [text!("Messages"), text!("H: heartbeat, A: append")];

/// Entry points: their kind, their title and what they show.
pub(crate) const FIRST_LESSON: &str = "one-server";
pub(crate) const TO_STORY: [Text; 3] = [
    text!("Course · 20 lessons"),
    text!("Start the course"),
    text!("From one server and one value to elections, crashes and compaction."),
];
pub(crate) const TO_BROKEN: [Text; 3] = [
    text!("Injected bug · 2 min"),
    text!("Catch a consensus bug"),
    text!("One Raft check is skipped, and an acknowledged write is lost."),
];
/// The story behind that entry point.
pub(crate) const BROKEN: &str = "shorter-log";

pub(crate) fn restart(node: Node) -> String {
    said!("Restart {node}")
}

pub(crate) fn inside_of(node: Node) -> String {
    said!("Inside {node}")
}

/// Describes what is happening in the cluster.
pub(crate) fn phase(phase: Phase) -> String {
    match phase {
        Phase::FirstElection => said!("The servers start and elect a leader."),
        Phase::Idle(node) => {
            said!("{node} is the leader. Its heartbeats reset the followers’ election timers.")
        }
        Phase::Writing(node) => {
            said!("The client sends a write. {node} appends it and replicates it.")
        }
        Phase::Committed => {
            said!("The write is committed. What happens if the leader crashes now?")
        }
        Phase::Down(node) => {
            said!("{node} is down and heartbeats have stopped. The election timers are running.")
        }
        Phase::Campaign(node) => said!("{node} times out and requests votes."),
        Phase::NoQuorum(node) => {
            said!("Only {node} is up. Without a quorum, no leader is elected and no write commits.")
        }
        Phase::NewLeader(node, true) => said!(
            "{node} is the new leader. The write survived, because a majority had it on disk."
        ),
        Phase::NewLeader(node, false) => said!("{node} is the new leader."),
        Phase::Rejoining(node) => said!("{node} replays its WAL and rejoins the cluster."),
        Phase::CaughtUp(node) => {
            said!("{node} has caught up. Click any server to open the workbench.")
        }
    }
}
