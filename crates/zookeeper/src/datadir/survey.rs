//! What each file contributes.

use phrase::{Phrase, say};
use serde::Serialize;

use super::{DataDir, Record};
use crate::Zxid;
use crate::txnlog::LogFile;

/// Transactions without a gap.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Run {
    /// The first one.
    pub first: Zxid,
    /// The last one.
    pub last: Zxid,
    /// How many.
    pub transactions: u64,
}

/// Divides transactions, in the order of the log, where others are missing between two.
pub fn runs(zxids: impl IntoIterator<Item = Zxid>) -> Vec<Run> {
    let mut runs: Vec<Run> = Vec::new();
    for zxid in zxids {
        match runs.last_mut() {
            Some(run) if run.last == zxid || run.last.is_followed_by(zxid) => {
                run.transactions += u64::from(run.last != zxid);
                run.last = zxid;
            }
            _ => runs.push(Run { first: zxid, last: zxid, transactions: 1 }),
        }
    }
    runs
}

/// One file of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LogSummary {
    /// Its path.
    pub file: String,
    /// The first transaction; nothing if none can be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first: Option<Zxid>,
    /// The last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<Zxid>,
    /// How many there are before damage.
    pub transactions: u64,
    /// Bytes with which they end; the rest of the file is reserved.
    pub bytes_used: u64,
    /// Why a server stops reading before the end of what was written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Phrase>,
}

/// One snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SnapshotSummary {
    /// Its path.
    pub file: String,
    /// The last transaction that is in it completely.
    pub zxid: Zxid,
    /// Whether a server restores from this one.
    pub is_used: bool,
    /// Why a server skips it, as far as it was tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Phrase>,
}

/// The files of the log, and all transactions that a server that reads each of them finds, in order.
pub(super) fn logs(directory: &DataDir) -> (Vec<LogSummary>, Vec<Run>) {
    let mut zxids = Vec::new();
    let files = directory.database.logs.iter().map(|log| summary(log, &mut zxids)).collect();
    (files, runs(zxids))
}

fn summary(log: &LogFile, zxids: &mut Vec<Zxid>) -> LogSummary {
    let mut summary = LogSummary {
        file: log.file.path.clone(),
        first: None,
        last: None,
        transactions: 0,
        bytes_used: 0,
        damage: None,
    };
    for Record { offset, length, what, .. } in super::Records::new(log) {
        match what {
            Ok(logged) => {
                let zxid = logged.header.zxid;
                summary.first = summary.first.or(Some(zxid));
                summary.last = Some(zxid);
                summary.transactions += 1;
                summary.bytes_used = offset + length;
                zxids.push(zxid);
            }
            Err(damage) => {
                summary.damage = Some(say!("{damage} (offset {offset})"));
                break;
            }
        }
    }
    summary
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_ends_where_transactions_are_missing() {
        let zxids = [1, 2, 3, 3, 5, 6, 0x1_0000_0001].map(Zxid);
        let run =
            |first, last, transactions| Run { first: Zxid(first), last: Zxid(last), transactions };
        assert_eq!(runs(zxids), [run(1, 3, 3), run(5, 0x1_0000_0001, 3)]);
    }
}
