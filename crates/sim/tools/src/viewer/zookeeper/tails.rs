//! Builds the table that compares the tails of all on-disk logs in an ensemble.

use ::zookeeper::Zxid;
use ordered::Set;
use sim::base::Tone;
use sim::check::zookeeper::TxnOutcome;
use sim::machine::Machine;
use sim::view::{Remark, Sheet, SheetKind};

use super::ensemble::{Cell, plain, table, value};
use super::{Cache, Log, number};
use crate::viewer::engine::ClusterState;

/// The number of transactions shown. More are shown if the logs end at more distinct transactions.
const COLUMNS: usize = 8;

/// Shows the last transaction of every log, and the newest of all.
pub(super) fn sheet(cache: &mut Cache, cluster: &ClusterState<'_>) -> Sheet {
    for machine in cluster.machines {
        cache.logs.get_or_default(machine.node()).follow(&machine.disk);
    }
    let log_of = |machine: &Machine| &cache.logs[&machine.node()];
    let columns = columns(&cluster.machines.iter().map(log_of).collect::<Vec<_>>());
    let kind = SheetKind::Logs;
    if columns.is_empty() {
        return table(kind, Vec::new(), vec![(Remark::NoTransaction, Vec::new())]);
    }
    let txn_outcomes: Vec<_> =
        columns.iter().map(|zxid| cluster.checks.zookeeper().txn_outcome(*zxid)).collect();
    let row = |machine: &Machine| {
        let cells = columns.iter().zip(&txn_outcomes);
        let cells =
            cells.map(|(zxid, txn_outcome)| cell(machine, log_of(machine), *zxid, *txn_outcome));
        [plain(&machine.node())].into_iter().chain(cells).collect()
    };
    let mut remarks = vec![(Remark::Logs, Vec::new())];
    let lost = txn_outcomes
        .iter()
        .rposition(|txn_outcome| matches!(txn_outcome, Some(TxnOutcome::Lost(_))));
    remarks.extend(lost.map(|at| (Remark::Lost, vec![value(&columns[at])])));
    let zxids = columns.iter().copied().map(number).collect();
    Sheet { kind, rows: cluster.machines.iter().map(row).collect(), remarks, zxids }
}

fn columns(logs: &[&Log]) -> Vec<Zxid> {
    let newest = |count: usize| -> Set<Zxid> {
        let places = logs.iter().flat_map(|log| log.transactions.iter().rev().take(count));
        places.filter_map(|place| place.zxid).collect()
    };
    let mut shown = newest(1);
    for zxid in newest(COLUMNS).iter().rev() {
        if shown.len() < COLUMNS {
            shown.insert(*zxid);
        }
    }
    shown.iter().copied().collect()
}

fn cell(machine: &Machine, log: &Log, zxid: Zxid, txn_outcome: Option<TxnOutcome>) -> Cell {
    let is_logged = log.transactions.binary_search_by_key(&Some(zxid), |place| place.zxid).is_ok();
    let counter = format!("{:x}", zxid.0 & 0xffff_ffff).into();
    let is_in_tree = number(zxid) <= machine.last_status().commit;
    match txn_outcome {
        Some(TxnOutcome::Committed) if is_logged => (Tone::Agreed, counter),
        Some(TxnOutcome::Committed) if is_in_tree => (Tone::Agreed, "·".into()),
        _ if !is_logged => Cell::default(),
        Some(TxnOutcome::Open) => (Tone::Undecided, counter),
        Some(TxnOutcome::Discarded(_) | TxnOutcome::Lost(_)) => (Tone::Broken, counter),
        Some(TxnOutcome::Committed) | None => (Tone::Plain, counter),
    }
}
