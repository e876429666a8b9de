//! UI text for the grid of a crash test. Its rows and cells bring their own words.

use phrase::{Phrase, Text, text};
use sim_view::{CrashGrid, Node};

pub(crate) const TEST: Text = text!("Test every crash point");
pub(crate) const TEST_TITLE: Text =
    text!("Repeat this action, and cut the power at each of its disk operations");
pub(crate) const HEADING: Text = text!("Crash test of");
pub(crate) const CLOSE: Text = text!("crash test" => "Close");
pub(crate) const WATCH: Text = text!("Watch this recovery");
pub(crate) const BACK: Text = text!("Back to the crash test");
pub(crate) const UNSYNCED: Text = text!("Data that was not synced is");
pub(crate) const REPLY: Text = text!("The client gets OK");
pub(crate) const HINT: Text =
    text!("Each run: power cut, restart, read, write again. Click a cell to see its disk.");
pub(crate) const EXTRA: Text = text!("not in the real server");
pub(crate) const DISK_OF: Text = text!("Show the disk of");
/// The word that a row emphasizes, in every language.
pub(crate) const FSYNC: &str = "fsync";
pub(crate) const TORN_TITLE: Text =
    text!("Some sectors, pages or file names reach the disk, and others do not");
pub(crate) const ALL_SERVERS: Text = text!("all servers");

pub(crate) fn watching(verdict: &Phrase) -> String {
    said!("A run of the crash test, on a copy of your cluster. {}", verdict)
}

pub(crate) fn fails_on(only: Option<Node>) -> String {
    only.map_or_else(
        || said!("Power fails on: {}", ALL_SERVERS),
        |node| said!("Power fails on: {node}"),
    )
}

pub(crate) fn fails_before(single: Option<Node>) -> String {
    single.map_or_else(
        || said!("The power fails before"),
        |node| said!("The power fails before {node} can"),
    )
}

/// Starts a row, if the rows are about several servers.
pub(crate) fn servers_can(mut servers: Vec<Node>) -> String {
    servers.sort_unstable();
    let node = servers.iter().map(Node::to_string).collect::<Vec<_>>().join("/");
    if servers.is_empty() { said!("any server can") } else { said!("{node} can") }
}

pub(crate) fn violated_before(invariants: u64) -> String {
    said!("✗ {invariants} outside this test")
}

pub(crate) fn fold(is_unfolded: bool, rows: usize) -> String {
    if is_unfolded { said!("Fold equal rows") } else { said!("Show all {rows} rows in order") }
}

pub(crate) fn switch_title(name: &str) -> String {
    said!("Switch this fsync off to test the action after: skip-sync {name}")
}

/// Sums up a test, or says how far it is.
pub(crate) fn result(grid: &CrashGrid) -> String {
    let Some(conclusion) = &grid.conclusion else {
        let done = grid.rows.iter().take_while(|row| !row.cells.is_empty()).count();
        return said!("Cutting the power at point {} of {}…", done + 1, grid.rows.len());
    };
    let has_switches = grid.rows.iter().any(|row| row.fsync.is_some());
    if grid.failed_runs == 0 && grid.skipped.is_empty() && has_switches {
        said!("{} Switch off an fsync to see why.", conclusion)
    } else {
        conclusion.spoken()
    }
}

pub(crate) fn count(grid: &CrashGrid) -> String {
    match grid.failed_runs {
        0 => said!("{} runs.", grid.runs),
        failed => said!("{failed} of {} runs fail.", grid.runs),
    }
}
