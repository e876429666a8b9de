//! Describes what a ZooKeeper server has of the log. Zxids serve as indexes, and epochs as terms.

use ::zookeeper::Zxid;
use ::zookeeper::server::View;
use sim::check::Checks;
use sim::check::zookeeper::TxnOutcome;
use sim::engine::zookeeper::sizes::snapshots;
use sim::machine::Machine;
use sim::view::{Extents, Lack, TermRun};

use super::{Log, TxnPosition, number};
use crate::viewer::engine::Caches;
use crate::viewer::extents::{in_file, runs};
use crate::viewer::log_files::Records as _;

pub(super) fn extents(caches: &mut Caches, checks: &Checks, machine: &Machine) -> Extents {
    let (node, disk, caches) = (machine.node(), &machine.disk, &mut caches.zookeeper);
    let loaded = caches.snapshots.get_or_default(node).newest(disk).map(|(zxid, _)| zxid);
    let snapshot = snapshots(disk).into_iter().rfind(|(zxid, _)| Some(*zxid) == loaded);
    let (log, saved) = (caches.logs.get_or_default(node), loaded.map_or(0, number));
    log.follow(disk);
    let server = machine.server().filter(|server| !server.is_booting());
    let server = server.map(|server| server.zookeeper().server().view());
    let state = server.and_then(View::database).map(|database| number(database.last_processed));
    let peer = server.and_then(View::peer).filter(|_| state.is_some());
    let found = if let Some(peer) = peer {
        let logged = peer.recent().chain(peer.uncommitted());
        let zxids: Vec<u64> = logged.map(|logged| number(logged.header.zxid)).collect();
        runs(zxids.len(), &|at| zxids[at])
    } else {
        let replayed =
            &log.transactions[log.transactions.partition_point(|it| zxid(it) <= saved)..];
        runs(replayed.len(), &|at| zxid(&replayed[at]))
    };
    let synced = log.split(disk).find_map(|(synced, _)| synced.last()).map_or(0, zxid);
    Extents {
        is_in_memory: peer.is_some(),
        compacted: found
            .first()
            .map_or(state.unwrap_or(saved), |(first, _)| first.saturating_sub(1)),
        compacted_term: 0,
        conflict: found.iter().find_map(|run| first_discarded(checks, *run)),
        log: found.into_iter().map(of_epoch).collect(),
        synced: synced.max(saved),
        files: file_runs(log),
        snapshot: snapshot.map(|(_, file)| (file.name, saved)),
        state,
        lack: None,
    }
}

pub(super) fn compare(own: &mut Extents, leading: &Extents) {
    let (first, last) = (own.conflict.unwrap_or(own.last() + 1), leading.last());
    // An epoch's first zxid is no transaction.
    let has_later = leading.log.last().is_some() && first <= last;
    own.lack = has_later.then_some(Lack { first, last, needs_snapshot: None });
}

fn zxid(place: &TxnPosition) -> u64 {
    place.zxid.map_or(0, number)
}

fn of_epoch((first, last): (u64, u64)) -> TermRun {
    TermRun { first, last, terms: (first >> 32, last >> 32) }
}

/// Finds the first transaction of a run that a later leader does not have. It lacks the rest of that epoch too.
fn first_discarded(checks: &Checks, (first, last): (u64, u64)) -> Option<u64> {
    let is_discarded = |zxid: &u64| {
        let outcome = checks.zookeeper().txn_outcome(Zxid(zxid.cast_signed()));
        matches!(outcome, Some(TxnOutcome::Discarded(_) | TxnOutcome::Lost(_)))
    };
    (first..=last).rev().take_while(is_discarded).last()
}

fn file_runs(log: &Log) -> Vec<sim::view::FileRun> {
    log.files.iter().enumerate().flat_map(|(at, file)| in_file(&file.name, log.runs(at))).collect()
}
