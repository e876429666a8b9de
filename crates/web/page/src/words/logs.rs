//! UI text for the Logs panel and for the comparison of two runs.

use phrase::{Text, text};
use sim_view::invariant::Invariant;
use sim_view::{LogView, Node, SideView};

use super::list;
use super::quantity::count;

pub(crate) const RAFT_LOGS: Text = text!("Raft logs");
pub(crate) const DISCARDED: Text = text!("log tile" => "discarded");
/// The long and the short form.
pub(crate) const EMPTY_ENTRY: [Text; 2] = [text!("empty entry"), text!("log tile" => "empty")];
pub(crate) const GRANT: Text = text!("✓ grant");
pub(crate) const REJECT: Text = text!("✗ reject");
/// Class in the style sheet and meaning of each kind of tile.
pub(crate) const LOGS_LEGEND: [(&str, Text); 3] = [
    ("done", text!("committed")),
    ("unstable", text!("not on disk yet")),
    ("conflict", text!("not in the latest leader’s log")),
];

/// Returns a log's accessible description.
pub(crate) fn log_outline(log: &LogView) -> String {
    let ((last, term), committed) = (log.last(), log.committed);
    if log.is_damaged {
        said!("up to entry {last} of term {term}, then a damaged record; committed {committed}")
    } else {
        said!("up to entry {last} of term {term}; committed {committed}")
    }
}

pub(crate) fn could_win(candidate: Node) -> String {
    said!("Could {candidate} win an election?")
}

pub(crate) fn disks(holders: usize, voters: usize) -> String {
    said!("disks" => "{holders} of {voters}")
}

pub(crate) fn majority(is_reached: bool) -> Text {
    if is_reached { text!("disks" => "majority") } else { text!("disks" => "no majority") }
}

/// Predicts whether a server could win an election, from the votes that its log earns and those that can reach it.
/// Returns the result, a label and the reason.
pub(crate) fn election(
    candidate: Node,
    is_voter: bool,
    [votes, reachable]: [usize; 2],
    all: usize,
) -> (bool, Text, String) {
    let quorum = all / 2 + 1;
    let why = match votes {
        _ if !is_voter => said!("{candidate} is not a voting member."),
        _ if votes >= quorum && reachable == 0 => said!("{candidate} is down."),
        _ if votes >= quorum && reachable < quorum => said!(
            "Its log is recent enough, but it can reach only {reachable} of the {quorum} votes it needs."
        ),
        _ if votes == all => said!("By log comparison, it gets every vote."),
        _ if votes < quorum => {
            said!("By log comparison, it gets {votes} of the {quorum} votes it needs.")
        }
        _ => said!("By log comparison, it gets {votes} votes and needs {quorum}."),
    };
    let can_win = is_voter && reachable >= quorum;
    (can_win, if can_win { text!("Yes.") } else { text!("No.") }, why)
}

pub(crate) fn last_entry(index: u64, term: u64) -> String {
    said!("last entry {index}, term {term}")
}

/// Summarizes a run's client responses and invariant status.
pub(crate) fn side_facts(side: &SideView) -> [String; 2] {
    let [acknowledged, failed, unknown] = side.operations.map(count);
    let broken = if side.broken.is_empty() {
        said!("✓ No invariant is violated.")
    } else {
        let first = side.broken.first().and_then(|id| Invariant::find(id));
        let first = first.map(|one| super::invariant(one.info()));
        let names: Vec<&String> = first.iter().chain(&side.broken[1..]).collect();
        said!("✗ Violated: {}.", list(&names))
    };
    [
        said!(
            "Requests: {acknowledged} acknowledged, {failed} failed, {unknown} with unknown outcome"
        ),
        broken,
    ]
}
