//! Computes the events that a connection's watches must produce, and compares them with the events sent.
//!
//! As in ZooKeeper 3.8, a connection has at most one data watch and one child watch on a path. A persistent watch is
//! both, and a new watch replaces the old watch. Events below `/zookeeper` are not compared, because a server changes
//! those znodes without transactions.

use ::zookeeper::request::{Identity, Read, Reply, SetWatches, WatcherKind, may};
use ::zookeeper::server::{EventKind, WatchEvent};
use ::zookeeper::tree::{Tree, ZOOKEEPER};
use ::zookeeper::{Acl, Code, Zxid};
use ordered::Map;
use sim_core::path::parent;

use super::super::history::{History, ZxidPosition};

/// The watches of one connection.
#[derive(Clone, Default)]
pub(super) struct Watches {
    data: Map<String, Mode>,
    child: Map<String, Mode>,
    /// The last transaction whose events were computed.
    at: Zxid,
    /// The events that the server must have sent since the last comparison.
    owed: Vec<WatchEvent>,
    sent: Vec<WatchEvent>,
    /// Whether the history lacked a transaction, so that it is unknown which watches are left.
    is_unknown: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Once,
    Persistent,
    Recursive,
}

fn note(events: &mut Vec<WatchEvent>, kind: EventKind, path: &str) {
    if !path.starts_with(ZOOKEEPER) {
        events.push(WatchEvent { kind, path: path.to_owned() });
    }
}

/// Whether an event triggers a watch in this table. Removes a one-time watch.
fn fires(table: &mut Map<String, Mode>, kind: EventKind, mut path: &str) -> bool {
    let own = table.get(path).copied();
    if own == Some(Mode::Once) {
        table.remove(path);
    }
    if kind == EventKind::ChildrenChanged {
        return own.is_some_and(|mode| mode != Mode::Recursive);
    }
    let mut is_watched = own.is_some();
    while !is_watched && path != "/" {
        path = parent(path);
        is_watched = table.get(path) == Some(&Mode::Recursive);
    }
    is_watched
}

impl Watches {
    pub(super) fn sent(&mut self, event: &WatchEvent) {
        note(&mut self.sent, event.kind, &event.path);
    }

    /// Computes the events of the transactions up to this one.
    pub(super) fn advance(&mut self, zxid: Zxid, identities: &[Identity], history: &History) {
        let from = std::mem::replace(&mut self.at, zxid);
        if from >= zxid || self.data.is_empty() && self.child.is_empty() {
            return;
        }
        let is_placed = |zxid| matches!(history.place(zxid), ZxidPosition::At(_));
        self.is_unknown |= !is_placed(from) || !is_placed(zxid);
        for transaction in history.between(from, zxid) {
            self.is_unknown |= transaction.is_none();
            for (WatchEvent { kind, path }, acl) in transaction.iter().flat_map(|one| &one.events) {
                let of_children = matches!(kind, EventKind::ChildrenChanged | EventKind::Deleted);
                let by_data =
                    *kind != EventKind::ChildrenChanged && fires(&mut self.data, *kind, path);
                let by_child = of_children && fires(&mut self.child, *kind, path);
                if (by_data || by_child) && may(acl, Acl::READ, identities) {
                    note(&mut self.owed, *kind, path);
                }
            }
        }
    }

    /// Compares the events since the last comparison; `None` if there were none, or they are unknown. The error lists
    /// the events sent and the events owed.
    pub(super) fn compare(&mut self) -> Option<Result<(), (String, String)>> {
        let (sent, owed) = (std::mem::take(&mut self.sent), std::mem::take(&mut self.owed));
        if self.is_unknown || sent.is_empty() && owed.is_empty() {
            return None;
        }
        let print = |events: &[WatchEvent]| {
            let all = events.iter().map(|one| format!("{} {}", one.kind.name(), one.path));
            all.collect::<Vec<_>>().join(", ")
        };
        // One wrong watch would otherwise be reported again at each change.
        self.is_unknown = sent != owed;
        Some(if self.is_unknown { Err((print(&sent), print(&owed))) } else { Ok(()) })
    }

    /// Whether the connection has such a watch, if that is known.
    pub(super) fn has(&self, path: &str, kind: WatcherKind) -> Option<bool> {
        let has = kind != WatcherKind::Children && self.data.contains_key(path)
            || kind != WatcherKind::Data && self.child.contains_key(path);
        (!self.is_unknown && !path.starts_with(ZOOKEEPER)).then_some(has)
    }

    /// Sets or removes the watches of a read. Only `exists` sets a watch on a missing znode.
    pub(super) fn answered(&mut self, read: &Read, result: &Result<Reply, Code>, past: &History) {
        match (read, result) {
            (Read::Exists { path, watch: true }, Ok(_) | Err(Code::NoNode))
            | (Read::GetData { path, watch: true }, Ok(_)) => {
                self.data.insert(path.clone(), Mode::Once);
            }
            (Read::GetChildren { path, watch: true, .. }, Ok(_)) => {
                self.child.insert(path.clone(), Mode::Once);
            }
            (Read::AddWatch { path, is_recursive }, Ok(_)) => self.add(path, *is_recursive),
            (Read::RemoveWatches { path, kind }, Ok(_)) => {
                if *kind != WatcherKind::Children {
                    self.data.remove(path);
                }
                if *kind != WatcherKind::Data {
                    self.child.remove(path);
                }
            }
            (Read::SetWatches(set), Ok(_)) => {
                match past.up_to(self.at).and_then(|at| past.state(at)) {
                    Some(database) => self.set_again(set, &database.tree),
                    None => self.is_unknown = true,
                }
            }
            _ => {}
        }
    }

    fn add(&mut self, path: &str, is_recursive: bool) {
        let mode = if is_recursive { Mode::Recursive } else { Mode::Persistent };
        self.data.insert(path.to_owned(), mode);
        self.child.insert(path.to_owned(), mode);
    }

    /// A one-time watch whose event the client has missed fires at once. A persistent watch does not.
    fn set_again(&mut self, set: &SetWatches, tree: &Tree) {
        use EventKind::{ChildrenChanged, Created, DataChanged, Deleted};
        let lists =
            [(&set.data, DataChanged), (&set.exist, Created), (&set.child, ChildrenChanged)];
        for (paths, kind) in lists {
            for path in paths {
                let missed = match (kind, tree.node(path).map(|node| &node.stat)) {
                    (Created, stat) => stat.map(|_| kind),
                    (_, None) => Some(Deleted),
                    (DataChanged, Some(stat)) => (stat.mzxid > set.relative_zxid).then_some(kind),
                    (_, Some(stat)) => (stat.pzxid > set.relative_zxid).then_some(kind),
                };
                let table = if kind == ChildrenChanged { &mut self.child } else { &mut self.data };
                match missed {
                    Some(kind) => note(&mut self.owed, kind, path),
                    None => drop(table.insert(path.clone(), Mode::Once)),
                }
            }
        }
        set.persistent.iter().for_each(|path| self.add(path, false));
        set.persistent_recursive.iter().for_each(|path| self.add(path, true));
    }
}
