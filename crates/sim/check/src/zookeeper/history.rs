//! Keeps the global transaction order: the committed transactions, followed by the newest leader's proposals.
//!
//! Each transaction is applied once to a reference database, which servers and responses are compared with. When a
//! leader is established, the transactions missing from its history are discarded for good. A standalone
//! server is established at each start.

use std::sync::Arc;

use ::zookeeper::database::Database;
use ::zookeeper::server::{EventKind, WatchEvent};
use ::zookeeper::tree::{Change, ChangeKind};
use ::zookeeper::txn::Logged;
use ::zookeeper::{Acl, Zxid};
use ordered::{Map, SharedMap};
use sim_core::path::parent;

use super::{EPOCHS, REMEMBERED};

/// The global transaction order. It is empty until a leader is established.
#[derive(Clone, Default)]
pub(super) struct History {
    /// The database after each transaction. It is `None` from the first transaction whose content the checks did not
    /// see.
    states: SharedMap<Zxid, Option<Arc<State>>>,
    /// The last transaction that is committed.
    pub(super) committed: Zxid,
    /// The highest zxid that each recent epoch had committed when the last leader was established.
    epoch_ends: Map<i64, Zxid>,
}

struct State {
    database: Database,
    /// The transaction that led to the database; `None` if the database came from a server.
    transaction: Option<Transaction>,
}

/// A transaction and the watch events that it triggers.
pub(super) struct Transaction {
    pub(super) logged: Logged,
    /// Each event has the ACL that a watcher must pass, which is empty if everyone may read the znode.
    pub(super) events: Vec<(WatchEvent, Vec<Acl>)>,
}

impl Transaction {
    fn changed(&mut self, change: Change<'_>, path: &str) {
        let mut add = |kind, path: &str, acl: Option<&[Acl]>| {
            let restricted = acl.filter(|acl| !::zookeeper::request::may(acl, Acl::READ, &[]));
            let event = WatchEvent { kind, path: path.to_owned() };
            self.events.push((event, restricted.unwrap_or_default().to_vec()));
        };
        match change.kind {
            ChangeKind::Data => return add(EventKind::DataChanged, path, change.acl),
            ChangeKind::Created => add(EventKind::Created, path, change.acl),
            ChangeKind::Deleted => add(EventKind::Deleted, path, change.acl),
        }
        add(EventKind::ChildrenChanged, parent(path), change.parent_acl);
    }
}

/// The position of a server's zxid in the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ZxidPosition {
    /// At this transaction. An epoch's first zxid stands for the last transaction before it.
    At(Zxid),
    /// Before the oldest remembered transaction.
    Forgotten,
    /// Not in the order: the transaction was discarded or never proposed.
    Outside,
}

impl History {
    pub(super) fn place(&self, zxid: Zxid) -> ZxidPosition {
        match self.up_to(zxid) {
            None => ZxidPosition::Forgotten,
            Some(last) if last == zxid || zxid.counter() == 0 => ZxidPosition::At(last),
            Some(_) => ZxidPosition::Outside,
        }
    }

    /// The last transaction that is not later than this one.
    pub(super) fn up_to(&self, zxid: Zxid) -> Option<Zxid> {
        self.states.range(..=zxid).next_back().map(|(last, _)| *last)
    }

    /// The last transaction that was proposed.
    pub(super) fn last(&self) -> Option<Zxid> {
        self.states.last_key_value().map(|(last, _)| *last)
    }

    /// The database after a transaction.
    pub(super) fn state(&self, zxid: Zxid) -> Option<&Database> {
        Some(&self.states.get(&zxid)?.as_ref()?.database)
    }

    pub(super) fn transaction(&self, zxid: Zxid) -> Option<&Transaction> {
        self.states.get(&zxid)?.as_ref()?.transaction.as_ref()
    }

    /// The transactions after `first`, up to `last`. Each is `None` if the checks did not see its content.
    pub(super) fn between(
        &self,
        first: Zxid,
        last: Zxid,
    ) -> impl Iterator<Item = Option<&Transaction>> {
        self.states
            .range(first.next()..=last)
            .map(|(_, state)| state.as_ref()?.transaction.as_ref())
    }

    /// The database before a transaction.
    pub(super) fn state_before(&self, zxid: Zxid) -> Option<&Database> {
        Some(&self.states.range(..zxid).next_back()?.1.as_ref()?.database)
    }

    /// The newest leader proposes a transaction.
    pub(super) fn propose(&mut self, zxid: Zxid, logged: Option<&Logged>) {
        let state = self.state_before(zxid).zip(logged).map(|(before, logged)| {
            let mut database = before.clone();
            let mut transaction = Transaction { logged: logged.clone(), events: Vec::new() };
            database.apply(logged, &mut |change, path| transaction.changed(change, path));
            Arc::new(State { database, transaction: Some(transaction) })
        });
        self.push(zxid, state);
    }

    /// Records a new leader whose history ends at `last`. The leader's database is used if the checks have none.
    pub(super) fn establish(&mut self, last: Zxid, database: Option<&Database>) {
        while let Some(dropped) = self.last().filter(|known| *known > last) {
            self.states.remove(&dropped);
        }
        if self.state(last).is_none() {
            self.adopt(last, database);
        }
        for zxid in [self.committed, last] {
            let end = self.epoch_ends.get_or_default(zxid.epoch());
            *end = zxid.max(*end);
        }
        while self.epoch_ends.len() > EPOCHS {
            self.epoch_ends.pop_first();
        }
        self.committed = last;
    }

    /// Takes a server's database as the state after a transaction.
    pub(super) fn adopt(&mut self, zxid: Zxid, database: Option<&Database>) {
        let state =
            |database: &Database| Arc::new(State { database: database.clone(), transaction: None });
        self.push(zxid, database.map(state));
    }

    /// Whether a transaction was committed before the last leader was established, even if that leader dropped it.
    pub(super) fn was_committed(&self, zxid: Zxid) -> bool {
        self.epoch_ends.get(&zxid.epoch()).is_some_and(|end| zxid <= *end)
    }

    fn push(&mut self, zxid: Zxid, state: Option<Arc<State>>) {
        self.states.insert(zxid, state);
        // Keep the last committed transaction, however many proposals follow it.
        while self.states.len() > REMEMBERED {
            let first = self.states.first_key_value().map(|(first, _)| *first);
            let Some(first) = first.filter(|first| *first < self.committed) else { return };
            self.states.remove(&first);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_new_leader_lacks_is_outside_and_the_start_of_an_epoch_stands_for_what_is_before_it() {
        let mut history = History::default();
        assert_eq!(history.place(Zxid(5)), ZxidPosition::Forgotten, "nothing is known");
        history.establish(Zxid(0x1_0000_0001), Some(&Database::new()));
        for zxid in [0x1_0000_0002, 0x1_0000_0003] {
            history.propose(Zxid(zxid), None);
        }
        assert_eq!(history.place(Zxid(0x1_0000_0003)), ZxidPosition::At(Zxid(0x1_0000_0003)));
        history.establish(Zxid(0x1_0000_0002), None);
        assert_eq!(history.place(Zxid(0x1_0000_0003)), ZxidPosition::Outside);
        assert_eq!(history.place(Zxid(0x2_0000_0000)), ZxidPosition::At(Zxid(0x1_0000_0002)));
    }

    #[test]
    fn memory_is_bounded() {
        let mut history = History::default();
        for zxid in (1..5_000).map(Zxid) {
            history.propose(zxid, None);
            history.committed = zxid;
        }
        assert_eq!(history.states.len(), REMEMBERED);
        assert_eq!(history.place(Zxid(7)), ZxidPosition::Forgotten);
    }
}
