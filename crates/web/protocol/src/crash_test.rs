//! What the page asks of a crash test, and how a link refers to one.

use std::fmt;

use serde::{Deserialize, Serialize};
use sim_view::{CellId, CrashMode, CrashOptions, Node};

/// A change to the crash test of the last action.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CrashTestAct {
    /// Pauses the run and starts the test, or starts the open test again with other options.
    Open(CrashOptions),
    /// Shows the disk of a cell.
    Select(CellId),
    /// Cancels the test. The run goes on as before.
    Close,
}

/// The crash test that a link opens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashTestLink {
    /// How many of the run's last lines belong to the action.
    pub lines: usize,
    /// The sender's options.
    pub options: CrashOptions,
    /// The cell that the sender has chosen.
    pub cell: Option<CellId>,
}

impl CrashTestLink {
    /// Reads the text form, such as `1 all wal,db-meta 3 1`.
    pub(crate) fn parse(text: &str) -> Option<CrashTestLink> {
        let mut words = text.split(' ');
        let lines = words.next()?.parse().ok().filter(|lines| *lines > 0)?;
        let only = match words.next()? {
            "all" => None,
            name => Some(Node(name.strip_prefix('n')?.parse().ok().filter(|number| *number > 0)?)),
        };
        let skipped =
            words.next()?.split(',').filter(|name| *name != "none").map(str::to_owned).collect();
        let mut number = || words.next()?.parse::<usize>().ok();
        let cell = number().zip(number().and_then(|column| CrashMode::ALL.get(column).copied()));
        Some(CrashTestLink { lines, options: CrashOptions { only, skipped: Some(skipped) }, cell })
    }
}

impl fmt::Display for CrashTestLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let only = self.options.only.map_or_else(|| "all".to_owned(), |node| node.to_string());
        let skipped = self.options.skipped.as_ref().filter(|names| !names.is_empty());
        write!(
            f,
            "{} {only} {}",
            self.lines,
            skipped.map_or_else(|| "none".to_owned(), |names| names.join(","))
        )?;
        self.cell.map_or(Ok(()), |(row, mode)| write!(f, " {row} {}", mode as usize))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crash_test_link_reads_back_and_rejects_other_text() {
        for text in ["1 all none", "2 n3 wal,db-meta 17 1"] {
            assert_eq!(
                CrashTestLink::parse(text).map(|link| link.to_string()).as_deref(),
                Some(text)
            );
        }
        for text in ["", "0 all none", "1 n0 none", "1 all", "x all none"] {
            assert_eq!(CrashTestLink::parse(text), None, "{text}");
        }
    }
}
