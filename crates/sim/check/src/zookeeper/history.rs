//! Keeps the global transaction order: the committed transactions, followed by the newest leader's proposals.
//!
//! Each transaction is applied once to a reference database, which servers and responses are compared with. When a
//! leader is established, the transactions missing from its history are discarded for good. A standalone
//! server is established at each start.
//!
//! Each database shares most of its memory with the one before it, but not the list of its blocks. Those that no server
//! serves from any more are therefore released, and are built again from the oldest if a restart needs one.

use std::sync::Arc;

use ::zookeeper::database::Database;
use ::zookeeper::server::{EventKind, WatchEvent};
use ::zookeeper::tree::{Change, ChangeKind};
use ::zookeeper::txn::Logged;
use ::zookeeper::{Acl, Zxid};
use ordered::{Map, SharedMap};
use sim_core::path::parent;

use super::{EPOCHS, REMEMBERED};

/// The number of databases that are kept before the oldest one in use. One step can answer from several.
const SPARE_DATABASES: usize = 32;

/// The global transaction order. It is empty until a leader is established.
#[derive(Clone, Default)]
pub(super) struct History {
    /// The database after each transaction. It is `None` from the first transaction whose content the checks did not
    /// see.
    states: SharedMap<Zxid, Option<State>>,
    /// The databases before this transaction have been released.
    released: Zxid,
    /// The last transaction that is committed.
    pub(super) committed: Zxid,
    /// The highest zxid that each recent epoch had committed when the last leader was established.
    epoch_ends: Map<i64, Zxid>,
}

#[derive(Clone)]
struct State {
    /// `None` if it is released. The state before it is known then, and so is the transaction.
    database: Option<Arc<Database>>,
    /// The transaction that led to the database; `None` if the database came from a server.
    transaction: Option<Arc<Transaction>>,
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
    pub(super) fn state(&self, zxid: Zxid) -> Option<Arc<Database>> {
        if let Some(database) = &self.states.get(&zxid)?.as_ref()?.database {
            return Some(Arc::clone(database));
        }
        let mut earlier = self.states.range(..zxid).rev();
        let (base, mut database) =
            earlier.find_map(|(at, state)| Some((*at, state.as_ref()?.database.clone()?)))?;
        for transaction in self.between(base, zxid) {
            Arc::make_mut(&mut database).apply(&transaction?.logged, &mut |_, _| {});
        }
        Some(database)
    }

    pub(super) fn transaction(&self, zxid: Zxid) -> Option<&Transaction> {
        self.states.get(&zxid)?.as_ref()?.transaction.as_deref()
    }

    /// The transactions after `first`, up to `last`. Each is `None` if the checks did not see its content.
    pub(super) fn between(
        &self,
        first: Zxid,
        last: Zxid,
    ) -> impl Iterator<Item = Option<&Transaction>> {
        self.states
            .range(first.next()..=last)
            .map(|(_, state)| state.as_ref()?.transaction.as_deref())
    }

    /// The database before a transaction.
    pub(super) fn state_before(&self, zxid: Zxid) -> Option<Arc<Database>> {
        self.state(*self.states.range(..zxid).next_back()?.0)
    }

    /// The newest leader proposes a transaction.
    pub(super) fn propose(&mut self, zxid: Zxid, logged: Option<&Logged>) {
        let state = self.state_before(zxid).zip(logged).map(|(before, logged)| {
            let mut database = Arc::unwrap_or_clone(before);
            let mut transaction = Transaction { logged: logged.clone(), events: Vec::new() };
            database.apply(logged, &mut |change, path| transaction.changed(change, path));
            State { database: Some(Arc::new(database)), transaction: Some(Arc::new(transaction)) }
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
        let database = database.cloned().map(Arc::new);
        self.push(zxid, database.is_some().then_some(State { database, transaction: None }));
    }

    /// Releases the databases that are well before a transaction, because no server serves from them.
    pub(super) fn release_before(&mut self, zxid: Zxid) {
        let mut later = self.states.range(self.released..zxid).map(|(at, _)| *at);
        let Some(end) = later.nth_back(SPARE_DATABASES) else { return };
        let oldest = self.states.first_key_value().map(|(oldest, _)| *oldest);
        while let Some((&at, _)) = self.states.range(self.released..=end).next() {
            let state = self.states.get_mut(&at).and_then(Option::as_mut);
            if let Some(state) = state.filter(|it| it.transaction.is_some() && Some(at) != oldest) {
                state.database = None;
            }
            self.released = at.next();
        }
    }

    /// Whether a transaction was committed before the last leader was established, even if that leader dropped it.
    pub(super) fn was_committed(&self, zxid: Zxid) -> bool {
        self.epoch_ends.get(&zxid.epoch()).is_some_and(|end| zxid <= *end)
    }

    fn push(&mut self, zxid: Zxid, state: Option<State>) {
        self.states.insert(zxid, state);
        self.released = self.released.min(zxid);
        // Keep the last committed transaction, however many proposals follow it.
        while self.states.len() > REMEMBERED {
            let first = self.states.first_key_value().map(|(first, _)| *first);
            let Some(first) = first.filter(|first| *first < self.committed) else { return };
            let dropped = self.states.remove(&first).flatten().and_then(|state| state.database);
            self.move_base(dropped);
        }
    }

    /// Gives the oldest state its database, from the one before it.
    fn move_base(&mut self, before: Option<Arc<Database>>) {
        let oldest = self.states.first_key_value().map(|(oldest, _)| *oldest);
        let state = oldest.and_then(|oldest| self.states.get_mut(&oldest)?.as_mut());
        if let Some(State { database: own @ None, transaction: Some(transaction) }) = state
            && let Some(mut database) = before
        {
            Arc::make_mut(&mut database).apply(&transaction.logged, &mut |_, _| {});
            *own = Some(database);
        }
    }
}

#[cfg(test)]
mod tests {
    use ::zookeeper::txn::{Header, Txn};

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
    fn a_released_database_is_built_again_as_it_was() {
        let mut history = History::default();
        history.establish(Zxid(1), Some(&Database::new()));
        let mut sessions = vec![0, 0];
        for zxid in (2..5_000).map(Zxid) {
            let header = Header { zxid, session: zxid.0, ..Header::default() };
            let txn = Txn::CreateSession { timeout_ms: 1 };
            history.propose(zxid, Some(&Logged { header, txn, digest: None }));
            history.committed = zxid;
            history.release_before(zxid);
            sessions.push(history.state(zxid).unwrap().sessions.len());
        }
        let held = history.states.values().flatten().filter(|state| state.database.is_some());
        assert_eq!(held.count(), SPARE_DATABASES + 2, "also the oldest and the newest");
        for zxid in [3_000, 3_001, 4_321, 4_999] {
            let database = history.state(Zxid(zxid)).unwrap();
            let expected = sessions[usize::try_from(zxid).unwrap()];
            assert_eq!((database.last_processed, database.sessions.len()), (Zxid(zxid), expected));
        }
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
