//! The grid of a crash test: one row for each crash point of an action, and one column for each fate of unsynced data.

use phrase::{Phrase, Text, text};
use serde::{Deserialize, Serialize};

use crate::Label;
use crate::base::Node;

/// What the user can choose about a crash test.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashOptions {
    /// The only server that loses power, or `None` for all servers.
    pub only: Option<Node>,
    /// The names of the fsyncs to skip. `None` keeps the cluster's own setting.
    pub skipped: Option<Vec<String>>,
}

/// What a power cut does to the data that was not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CrashMode {
    /// None of it survives.
    Lost,
    /// Parts of it survive.
    Torn,
    /// All of it survives.
    Kept,
}

impl CrashMode {
    /// The columns, in order.
    pub const ALL: [CrashMode; 3] = [CrashMode::Lost, CrashMode::Torn, CrashMode::Kept];

    /// Returns the column's heading.
    pub fn name(self) -> Text {
        match self {
            CrashMode::Lost => text!("unsynced data" => "lost"),
            CrashMode::Torn => text!("unsynced data" => "torn"),
            CrashMode::Kept => text!("unsynced data" => "kept"),
        }
    }
}

/// A cell's row, counted from 0, and its column.
pub type CellId = (usize, CrashMode);

/// A crash test, as far as it has run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashGrid {
    /// The scenario line that is tested, or its beginning.
    pub action: String,
    /// The write that the sentences name.
    pub write: Option<Label>,
    /// The only server that loses power, or `None` for all servers.
    pub only: Option<Node>,
    /// The names of the skipped fsyncs.
    pub skipped: Vec<String>,
    /// The crash points in order of time. The last one comes after the whole action.
    pub rows: Vec<CrashRow>,
    /// The number of rows that come before a server acknowledges the request.
    pub rows_before_reply: Option<usize>,
    /// The number of runs so far.
    pub runs: u32,
    /// The number of those that failed.
    pub failed_runs: u32,
    /// The result in one sentence, once all cells are known.
    pub conclusion: Option<Phrase>,
    /// What the test has left out or changed, and the failures that real servers share.
    pub notices: Vec<Phrase>,
    /// What a real server would do in the cells that [differ](CrashCell::differs).
    pub difference: Option<Phrase>,
}

/// An open crash test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashTestView {
    /// The results so far.
    pub grid: CrashGrid,
    /// The cell whose disks are shown.
    pub selected: Option<CellId>,
    /// Whether the user has clicked that cell.
    pub is_chosen: bool,
    /// The server that has failed in it, or else the server of its row.
    pub server: Option<Node>,
    /// The lines with which its run skips fsyncs and cuts the power.
    pub faults: Vec<String>,
}

/// A crash point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashRow {
    /// The server whose disk operation does not happen. The last row has none.
    pub node: Option<Node>,
    /// Completes the sentence "The power fails before n1 can …".
    pub operation: Phrase,
    /// The name for `skip-sync`, if the operation is an fsync that has one.
    pub fsync: Option<String>,
    /// Whether the real server does not make this operation.
    pub is_extra: bool,
    /// The cells in the order of [`CrashMode::ALL`]. Empty until they are known.
    pub cells: Vec<CrashCell>,
}

/// The runs of one crash point and one column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashCell {
    /// The worst result among the runs.
    pub verdict: CrashVerdict,
    /// What a client reads afterwards.
    pub read: Phrase,
    /// Where that came from, what went wrong, or how many runs there were.
    pub detail: Phrase,
    /// What happened in the run that the cell shows, which is the first that failed if there is one.
    pub sentence: Phrase,
    /// Whether a real server would start from one of its disks although the simulated one does not, or the reverse.
    pub differs: bool,
}

/// The result of a recovery, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CrashVerdict {
    /// The data is as after the action.
    Done,
    /// The action has not taken effect, and no client was told that it has.
    NotDone,
    /// A server does not start, an acknowledged write is gone, or the data is wrong.
    Failed,
}

impl CrashGrid {
    /// Returns a cell, if it is known.
    pub fn cell(&self, (row, mode): CellId) -> Option<&CrashCell> {
        self.rows.get(row)?.cells.get(mode as usize)
    }

    /// Whether the row is an fsync that is switched off.
    pub fn skips(&self, row: &CrashRow) -> bool {
        row.fsync.as_ref().is_some_and(|name| self.skipped.contains(name))
    }

    /// Returns the first cell with a run that failed. Torn data is the hardest to follow, so that column comes last.
    pub fn first_failure(&self) -> Option<CellId> {
        let column = |mode| (0..self.rows.len()).map(move |row| (row, mode));
        let mut cells =
            [CrashMode::Lost, CrashMode::Kept, CrashMode::Torn].into_iter().flat_map(column);
        cells.find(|id| self.cell(*id).is_some_and(|cell| cell.verdict == CrashVerdict::Failed))
    }

    /// Returns the server that all disk operations belong to, if there is such a server.
    pub fn single_server(&self) -> Option<Node> {
        let mut nodes = self.rows.iter().filter_map(|row| row.node);
        let first = nodes.next().or(self.only)?;
        nodes.all(|node| node == first).then_some(first)
    }
}
