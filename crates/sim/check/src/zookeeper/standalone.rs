//! Checks the invariants of a standalone server: W1, Z1, Z2 and Z4.
//!
//! The check applies each transaction to a reference database as soon as the server prepares it. After a restart, it
//! compares the restored database with the reference for the same transaction, znode by znode.

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::database::Database;
use ::zookeeper::server::ServerEvent;
use ::zookeeper::{FileKind, Zxid};
use disk::Disk;
use ordered::Map;
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::zookeeper::difference::{Difference, difference};
use sim_core::engine::zookeeper::layout::LOG_DIR;
use sim_core::invariant::Invariant;

use super::database::check_ephemerals;
use super::faults::Faults;
use super::history::History;
use super::multi::{Change, Multi};
use super::{REMEMBERED, Shared, Step, number};
use crate::CheckResults;

/// The number of `multi` transactions to remember.
const MULTIS: usize = 200;

/// The state of the standalone server checks.
#[derive(Clone, Default)]
pub(super) struct Standalone {
    /// The recent transactions. The last committed transaction is the last that the server has applied.
    pub(super) history: History,
    /// The `multi` requests that became transactions, oldest first.
    multis: VecDeque<Multi>,
    /// The changes that each pending `multi` makes if it succeeds.
    pub(super) asked: Map<u64, Vec<Change>>,
    /// The time since which the server has served without a fault.
    pub(super) fault_free_since_ns: Option<u64>,
    /// The last write that was acknowledged to a client.
    answered: Zxid,
    /// The file and offset of each recent transaction, oldest first.
    records: VecDeque<(Zxid, String, u64)>,
}

impl Standalone {
    fn logged(&mut self, zxid: Zxid, file: &str, offset: u64) {
        if self.records.len() == REMEMBERED {
            self.records.pop_front();
        }
        self.records.push_back((zxid, file.to_owned(), offset));
    }

    /// Formats a zxid with its file and offset.
    fn transaction(&self, zxid: Zxid) -> Phrase {
        let record = self.records.iter().rev().find(|(logged, ..)| *logged == zxid);
        let Some((_, file, offset)) = record else { return zxid.to_string().into() };
        say!("{zxid} ({file} at offset {offset})")
    }

    /// A `multi` has become a transaction.
    fn prepared(&mut self, multi: Multi) {
        if self.multis.len() == MULTIS {
            self.multis.pop_front();
        }
        self.multis.push_back(multi);
    }

    /// Checks a `multi` response that reports these changes, or none.
    pub(super) fn multi_answered(
        &mut self,
        node: Node,
        zxid: Zxid,
        reported: Vec<Change>,
        results: &mut CheckResults,
    ) {
        let place = self.multis.iter().position(|multi| multi.zxid == zxid);
        let (Some(place), Some(database)) = (place, self.history.state(zxid)) else { return };
        let multi = &mut self.multis[place];
        let has_failed = reported.is_empty();
        if !has_failed {
            multi.changes = reported;
        }
        let part = multi.in_tree(&database.tree);
        let is_so = part.done == if has_failed { 0 } else { part.of };
        multi.check(is_so, part, node, results);
        if has_failed {
            self.multis.remove(place);
        }
    }

    /// Adopts the restored database as the history after a restart.
    fn go_on_from(&mut self, database: &Database) {
        let last = database.last_processed;
        self.history.establish(last, None);
        self.history.adopt(last, Some(database));
        self.multis.retain(|multi| multi.zxid <= last);
        self.answered = self.answered.min(last);
    }

    /// Handles a wiped disk. Pending requests are kept.
    pub(super) fn wiped(&mut self) {
        *self = Standalone { asked: std::mem::take(&mut self.asked), ..Standalone::default() };
    }

    /// Runs the checks after a server step.
    pub(super) fn stepped(&mut self, step: &Step<'_>, shared: &mut Shared) {
        let (node, Some(database)) = (step.node, step.view.database()) else { return };
        for (event, request) in step.events() {
            #[expect(
                clippy::wildcard_enum_match_arm,
                reason = "the others change nothing that is promised"
            )]
            match event {
                ServerEvent::Ready => self.restored(step, database, shared),
                ServerEvent::Prepared { zxid, connection, xid } => {
                    // With `forceSync=false`, the history may already have the state at the end of this step.
                    if *zxid > self.history.committed {
                        self.history.propose(*zxid, step.view.pending_transaction(*zxid));
                    }
                    let simulated = request.and_then(|id| Some((id, self.asked.remove(&id)?)));
                    let external = || shared.external.multi(connection.as_ref()?.0, *xid);
                    if let Some((request, changes)) = simulated.or_else(external) {
                        self.prepared(Multi { request, zxid: *zxid, changes });
                    }
                }
                ServerEvent::Appended { zxid, file, offset, .. } => {
                    self.logged(*zxid, file, *offset);
                }
                ServerEvent::Applied { .. } => self.applied(node, database, &mut shared.results),
                ServerEvent::Answered { zxid, .. } => self.answered = self.answered.max(*zxid),
                _ => {}
            }
        }
    }

    fn applied(&mut self, node: Node, database: &Database, results: &mut CheckResults) {
        let zxid = database.last_processed;
        let before = std::mem::replace(&mut self.history.committed, zxid);
        if before == zxid {
            return;
        }
        self.history.release_before(before);
        if let Some(state) = self.history.state(zxid) {
            let differs = state.tree.digest() != database.tree.digest();
            if let Some(Difference { what, since }) =
                differs.then(|| difference(&state, database)).flatten()
            {
                let detail = say!(
                    "{node} differs from the committed state at transaction {zxid}: {what}, last changed by {since}"
                );
                results.violated(Invariant::Replay, &[node], number(zxid), &[], detail);
            }
        } else {
            // With `forceSync=false`, one step prepares and applies a transaction, so the checks miss its content.
            self.history.adopt(zxid, Some(database));
        }
        if let Some(multi) = self.multis.iter().find(|multi| multi.zxid == zxid) {
            let part = multi.in_tree(&database.tree);
            multi.check(part.is_all_or_none(), part, node, results);
        }
        check_ephemerals(node, database, results);
    }

    /// Runs the checks when the server serves clients again after a restart.
    fn restored(&mut self, step: &Step<'_>, database: &Database, shared: &mut Shared) {
        let node = step.node;
        let faults = shared.faults.get_or_default(node);
        if faults.is_whole() && self.answered != Zxid::ZERO {
            self.compare(step, database, faults, &mut shared.results);
        } else if let Some(loss) = shared.results.loss_cause()
            && let Some((_, Some(detail))) = self.differs(node, database, faults)
        {
            shared.results.inconclusive(Invariant::Z1, say!("{loss}, and then {detail}"));
        }
        faults.recovered();
        let last = database.last_processed;
        shared.results.entries_lost(node, &|write| write.index > number(last));
        let is_behind = self.history.committed > last;
        self.go_on_from(database);
        shared.clients.note_lists_of(&database.tree);
        if is_behind {
            shared.forget_watches();
        }
    }

    /// Returns the remembered database for the restored transaction, if there is one, and how the restored database
    /// differs.
    fn differs(
        &self,
        node: Node,
        restored: &Database,
        faults: &Faults,
    ) -> Option<(Arc<Database>, Option<Phrase>)> {
        let live = self.history.state(restored.last_processed)?;
        let detail = difference(&live, restored).map(|Difference { what, since }| {
            let (last, since) = (self.transaction(live.last_processed), self.transaction(since));
            say!(
                "{node} restored a different state at transaction {last}: {what}, last changed by {since}; {faults}"
            )
        });
        Some((live, detail))
    }

    /// Returns the last of the unacknowledged transactions whose absence explains the restored database.
    ///
    /// A batch can span two log files, and a power cut can keep the new file without the end of the old file. Real
    /// ZooKeeper replays both.
    fn gap(&self, restored: &Database, disk: &Disk) -> Option<Zxid> {
        let last = restored.last_processed;
        // The checks miss the appends of a step that a power cut has ended, so the names tell where the log rolled.
        let files = disk.list(LOG_DIR).unwrap_or_default();
        let firsts = files.iter().filter_map(|file| FileKind::Log.zxid(&file.name));
        let mut gaps = firsts.filter(|first| *first <= last).flat_map(|first| {
            (self.answered.next().0..first.0).map(move |from| (Zxid(from), Zxid(first.0 - 1)))
        });
        let without = |(from, to)| {
            let mut database = Arc::unwrap_or_clone(self.history.state_before(from)?);
            for transaction in self.history.between(to, last) {
                database.apply(&transaction?.logged, &mut |_, _| {});
            }
            Some(database)
        };
        let gap =
            gaps.find(|gap| without(*gap).is_some_and(|it| difference(&it, restored).is_none()));
        gap.map(|(_, to)| to)
    }

    /// Compares the restored database with the database before the restart.
    fn compare(
        &self,
        step: &Step<'_>,
        database: &Database,
        faults: &Faults,
        results: &mut CheckResults,
    ) {
        let (node, last, answered) = (step.node, database.last_processed, self.answered);
        results.check(Invariant::W1, answered <= last, &[node], number(answered), || {
            say!("{node} acknowledged transaction {answered}, but its database ends at {last}")
        });
        let (live, detail) = self.differs(node, database, faults).unzip();
        let is_cut = faults.lost_power && detail.as_ref().is_some_and(Option::is_some);
        if let Some(to) = is_cut.then(|| self.gap(database, &step.machine.disk)).flatten() {
            let why = say!(
                "{node} lost unacknowledged transactions up to {to} in a power cut, and replayed the next log file"
            );
            return results.inconclusive(Invariant::Z1, why);
        }
        if let Some(detail) = detail {
            results.check(Invariant::Z1, detail.is_none(), &[node], number(last), || {
                detail.unwrap_or_default()
            });
        }
        for multi in self.multis.iter().filter(|multi| multi.zxid <= last) {
            let part = match &live {
                Some(live) => multi.in_tree_as_in(&database.tree, &live.tree),
                None if multi.zxid == last => multi.in_tree(&database.tree),
                None => continue,
            };
            multi.check(part.is_all_or_none(), part, node, results);
        }
    }
}

#[cfg(test)]
mod tests {
    use ::zookeeper::txn::{Header, Logged, Txn};

    use super::*;

    fn session(zxid: i64) -> Logged {
        let header = Header { session: zxid, zxid: Zxid(zxid), ..Header::default() };
        Logged { header, txn: Txn::CreateSession { timeout_ms: 4_000 }, digest: None }
    }

    #[test]
    fn a_gap_between_log_files_excuses_only_unacknowledged_transactions() {
        let (mut checks, mut restored) = (Standalone::default(), Database::new());
        checks.history.establish(Zxid::ZERO, Some(&restored));
        for zxid in 1..=4 {
            checks.history.propose(Zxid(zxid), Some(&session(zxid)));
        }
        for zxid in [1, 4] {
            restored.apply(&session(zxid), &mut |_, _| {});
        }
        let mut disk = Disk::new(1 << 20);
        disk.create_dir_all(LOG_DIR).unwrap();
        disk.create(&format!("{LOG_DIR}/log.4")).unwrap();
        let gaps = [1, 2, 3].map(|answered| {
            checks.answered = Zxid(answered);
            checks.gap(&restored, &disk)
        });
        assert_eq!(gaps, [Some(Zxid(3)), None, None]);
    }
}
