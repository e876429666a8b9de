//! Words of all logs side by side, and of two runs beside each other.

use sim::scenario::Node;
use sim::view::{LogView, SideView};

use super::quantity::count;

pub(crate) const LOGS_INDEX: &str = "index";
pub(crate) const LOGS_HINT: &str =
    "The number in a cell is the term. Choose a name: could that server be elected?";
/// Class in the style sheet and meaning of each kind of cell.
pub(crate) const LOGS_LEGEND: [(&str, &str); 5] = [
    ("applied", "applied"),
    ("committed", "committed"),
    ("stable", "on disk"),
    ("unstable", "in memory"),
    ("stable conflict", "the leader lacks it"),
];
pub(crate) const LOGS_EXPLAINED: [&str; 3] = [
    "Logs that have the same term at an index are the same up to there. ≠ marks the columns in which they are not; a wide column stands for several entries.",
    "◇ is the sentinel: a snapshot covers all up to it. A server that does not run shows what a start would read from its disk.",
    "A leader never changes its own log. What it lacks is crossed out, and is overwritten if its entries arrive there (`raftLog.findConflict`); the term that was there stays in a corner of the cell.",
];
pub(crate) const BESIDE: &str = "Side by side";
pub(crate) const BESIDE_FIX: &str = "Beside its fix";
pub(crate) const BESIDE_TEXT: &str = "Two runs at the same virtual time. What differs is marked.";
pub(crate) const BESIDE_BEHIND: &str = "The second run is being played up to this moment …";
pub(crate) const BESIDE_END: &str = "Back to one run";

/// Describes a log as it is heard.
pub(crate) fn log_outline(log: &LogView) -> String {
    let ((last, term), damage) =
        (log.last(), if log.is_damaged { ", then a damaged record" } else { "" });
    format!("up to entry {last} of term {term}{damage}; committed {}", log.committed)
}

/// Says where the picture begins and ends.
pub(crate) fn logs_span(first: u64, last: u64) -> String {
    format!("All logs, index {first} to {last}")
}

/// Says how an election would end for a server, by the logs alone.
pub(crate) fn election(candidate: Node, is_voter: bool, yes: &[Node], no: &[Node]) -> String {
    if !is_voter {
        return format!("{candidate} has no vote, so it does not campaign.");
    }
    let names = |nodes: &[Node]| nodes.iter().map(Node::to_string).collect::<Vec<_>>().join(", ");
    let (votes, all) = (yes.len(), yes.len() + no.len());
    let end = if votes > all / 2 {
        "It can win, and what is crossed out would go"
    } else {
        "It cannot win"
    };
    let refused = if no.is_empty() {
        String::new()
    } else {
        format!("  Refused by {}: a later last term wins, then the longer log.", names(no))
    };
    format!("{candidate} can get {votes} of {all} votes: {}.{refused} {end}.", names(yes))
}

/// Names one of two runs.
pub(crate) fn side_name<'a>(side: &'a SideView, other: &SideView) -> &'a str {
    match (&side.branch, &other.branch) {
        (None, _) => super::WITHOUT_BUG,
        (_, None) => super::WITH_BUG,
        (Some(name), _) => name,
    }
}

/// Says what the clients of a run have heard, and how its promises stand.
pub(crate) fn side_facts(side: &SideView) -> [String; 2] {
    let [acknowledged, failed, unknown] = side.operations.map(count);
    let broken = if side.broken.is_empty() {
        "No promise is broken".to_owned()
    } else {
        format!("Broken: {}", side.broken.join(", "))
    };
    [format!("{acknowledged} acknowledged, {failed} failed, {unknown} unknown"), broken]
}
