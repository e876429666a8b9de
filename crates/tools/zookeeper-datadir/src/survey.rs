//! Summarizes each log file and snapshot.

use phrase::{Phrase, say};
use serde::Serialize;
use zookeeper::Zxid;
use zookeeper::txnlog::{LogFile, Record};

use super::DataDir;
use super::order::Order;

/// A range of transactions without gaps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Run {
    /// The first transaction.
    pub first: Zxid,
    /// The last transaction.
    pub last: Zxid,
    /// Number of transactions.
    pub transactions: u64,
}

/// Splits zxids, given in log order, into ranges at each gap.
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

/// A log file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LogSummary {
    /// The path relative to the directory.
    pub file: String,
    /// The first transaction, or `None` if no transaction is readable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first: Option<Zxid>,
    /// The last transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<Zxid>,
    /// Number of transactions before the first damage.
    pub transactions: u64,
    /// End offset of the last of these transactions. In an intact file, the rest is preallocated space.
    pub bytes_used: u64,
    /// The damage at which ZooKeeper stops reading.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Phrase>,
}

/// A snapshot file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SnapshotSummary {
    /// The path relative to the directory.
    pub file: String,
    /// The zxid in the file name.
    pub zxid: Zxid,
    /// Whether recovery loads this snapshot.
    pub is_used: bool,
    /// Why recovery skips this snapshot, if it tried to read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Phrase>,
}

/// Summarizes the log files, and returns the ranges of transactions that ZooKeeper can read from them. Copies of
/// a log or of a record do not repeat a range.
pub(super) fn logs(directory: &DataDir) -> (Vec<LogSummary>, Vec<Run>) {
    let (mut zxids, mut order) = (Vec::new(), Order::default());
    let files = directory.database.logs.iter().map(|log| summary(log, &mut order, &mut zxids));
    let files = files.collect();
    if directory.strays.is_some() {
        return (files, logs(directory.plain()).1);
    }
    (files, runs(zxids))
}

fn summary<'a>(log: &'a LogFile, order: &mut Order<'a>, zxids: &mut Vec<Zxid>) -> LogSummary {
    let mut summary = LogSummary {
        file: log.file.path.clone(),
        first: None,
        last: None,
        transactions: 0,
        bytes_used: 0,
        damage: None,
    };
    for record in zookeeper::txnlog::Records::new(log) {
        let is_repeat = order.check(&record).is_some_and(|it| it.is_repeat());
        let Record { offset, length, what, .. } = record;
        match what {
            Ok(logged) => {
                let zxid = logged.header.zxid;
                summary.first = summary.first.or(Some(zxid));
                summary.last = Some(zxid);
                summary.transactions += 1;
                summary.bytes_used = offset + length;
                zxids.extend((!is_repeat).then_some(zxid));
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
