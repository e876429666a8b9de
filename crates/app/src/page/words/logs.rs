//! Words of all logs side by side, and of two runs beside each other.

use phrase::{Text, text};
use sim::scenario::Node;
use sim::view::{LogView, SideView};

use super::quantity::count;
use super::{list, sentences};

pub(crate) const LOGS_INDEX: Text = text!("index");
pub(crate) const LOGS_HINT: Text =
    text!("The number in a cell is the term. Choose a name: could that server be elected?");
/// Class in the style sheet and meaning of each kind of cell.
pub(crate) const LOGS_LEGEND: [(&str, Text); 5] = [
    ("applied", text!("applied")),
    ("committed", text!("committed")),
    ("stable", text!("on disk")),
    ("unstable", text!("in memory")),
    ("stable conflict", text!("the leader lacks it")),
];
pub(crate) const LOGS_EXPLAINED: [Text; 3] = [
    text!(
        "Logs that have the same term at an index are the same up to there. ≠ marks the columns in which they are not; a wide column stands for several entries."
    ),
    text!(
        "◇ is the sentinel: a snapshot covers all up to it. A server that does not run shows what a start would read from its disk."
    ),
    text!(
        "A leader never changes its own log. What it lacks is crossed out, and is overwritten if its entries arrive there (`raftLog.findConflict`); the term that was there stays in a corner of the cell."
    ),
];
pub(crate) const BESIDE: Text = text!("Side by side");
pub(crate) const BESIDE_FIX: Text = text!("Beside its fix");
pub(crate) const BESIDE_TEXT: Text =
    text!("Two runs at the same virtual time. What differs is marked.");
pub(crate) const BESIDE_BEHIND: Text = text!("The second run is being played up to this moment …");
pub(crate) const BESIDE_END: Text = text!("Back to one run");

/// Describes a log as it is heard.
pub(crate) fn log_outline(log: &LogView) -> String {
    let ((last, term), committed) = (log.last(), log.committed);
    if log.is_damaged {
        said!("up to entry {last} of term {term}, then a damaged record; committed {committed}")
    } else {
        said!("up to entry {last} of term {term}; committed {committed}")
    }
}

/// Says where the picture begins and ends.
pub(crate) fn logs_span(first: u64, last: u64) -> String {
    said!("All logs, index {first} to {last}")
}

/// Says how an election would end for a server, by the logs alone.
pub(crate) fn election(candidate: Node, is_voter: bool, yes: &[Node], no: &[Node]) -> String {
    if !is_voter {
        return said!("{candidate} has no vote, so it does not campaign.");
    }
    let (votes, all) = (yes.len(), yes.len() + no.len());
    let mut said = vec![said!("{candidate} can get {votes} of {all} votes: {}.", list(yes))];
    if !no.is_empty() {
        said.push(said!("Refused by {}: a later last term wins, then the longer log.", list(no)));
    }
    said.push(if votes > all / 2 {
        said!("It can win, and what is crossed out would go.")
    } else {
        said!("It cannot win.")
    });
    sentences(&said)
}

/// Names one of two runs.
pub(crate) fn side_name(side: &SideView, other: &SideView) -> String {
    match (&side.branch, &other.branch) {
        (None, _) => super::WITHOUT_BUG.to_string(),
        (_, None) => super::WITH_BUG.to_string(),
        (Some(name), _) => super::branch_name(name),
    }
}

/// Says what the clients of a run have heard, and how its promises stand.
pub(crate) fn side_facts(side: &SideView) -> [String; 2] {
    let [acknowledged, failed, unknown] = side.operations.map(count);
    let broken = if side.broken.is_empty() {
        said!("No promise is broken")
    } else {
        said!("Broken: {}", list(&side.broken))
    };
    [said!("{acknowledged} acknowledged, {failed} failed, {unknown} unknown"), broken]
}
