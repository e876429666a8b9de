//! Tracks and fires watches.
//!
//! | watch | set by | reports |
//! |---|---|---|
//! | data | `getData`, `exists` | the node's creation, deletion or change of data, once |
//! | child | `getChildren` | a creation or deletion of a child, or the node's own deletion, once |
//! | persistent | `addWatch` | all of these, until it is removed |
//! | recursive | `addWatch` | creations, deletions and changes of data, of the node and everything below it |
//!
//! There are two tables, for data watches and child watches. A client has at most one watch per path in each table. A
//! persistent watch is in both. As in 3.6 to 3.8, `getData` with a watch turns the same client's persistent watch into
//! a one-time watch. Events are sent only to clients that may read the node, as in 3.8.4 and later and in Debian's
//! 3.8.0.
//!
//! Source: release-3.8, `WatchManager.java`, `WatcherModeManager.java`.

use std::sync::Arc;

use ordered::{SharedMap, SharedSet};

use super::connections::Connections;
use super::{ConnectionId, EventKind, Message, WatchEvent};
use crate::acl::Acl;
use crate::request::{WatcherKind, may};
use crate::tree::{Change, ChangeKind, split};

/// Whether a watch is one-time, persistent or recursive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    Once,
    Persistent,
    Recursive,
}

/// Delivers events, but only to clients that may read the node.
pub(super) struct Outbox<'a> {
    pub(super) connections: &'a Connections,
    pub(super) messages: &'a mut Vec<(ConnectionId, Message)>,
}

/// An event with its path and the ACL that restricts its delivery.
#[derive(Clone, Copy)]
struct Trigger<'a> {
    kind: EventKind,
    path: &'a str,
    acl: Option<&'a [Acl]>,
}

impl Outbox<'_> {
    fn send(&mut self, id: ConnectionId, Trigger { kind, path, acl }: Trigger<'_>) {
        let connection = self.connections.get(&id);
        let reads = |acl| connection.is_some_and(|one| may(acl, Acl::READ, &one.identities));
        if acl.is_none_or(reads) {
            let event = WatchEvent { kind, path: path.to_owned() };
            self.messages.push((id, Message::Event(event)));
        }
    }
}

/// All watches.
#[derive(Debug, Clone, Default)]
pub(super) struct Watches {
    pub(super) data: Table,
    pub(super) child: Table,
}

impl Watches {
    pub(super) fn add_persistent(&mut self, path: &str, id: ConnectionId, is_recursive: bool) {
        let mode = if is_recursive { Mode::Recursive } else { Mode::Persistent };
        self.data.set(path, id, mode);
        self.child.set(path, id, mode);
    }

    /// Whether any client watches the path. 3.6 to 3.8 do not check which client.
    pub(super) fn are_on(&self, path: &str, kind: WatcherKind) -> bool {
        let is_in = |table: &Table| !table.on(path).is_empty();
        match kind {
            WatcherKind::Children => is_in(&self.child),
            WatcherKind::Data => is_in(&self.data),
            WatcherKind::Any => is_in(&self.child) || is_in(&self.data),
        }
    }

    /// Removes watches. Returns whether any existed.
    pub(super) fn remove(&mut self, path: &str, id: ConnectionId, kind: WatcherKind) -> bool {
        match kind {
            WatcherKind::Children => self.child.remove(path, id),
            WatcherKind::Data => self.data.remove(path, id),
            WatcherKind::Any => self.child.remove(path, id) | self.data.remove(path, id),
        }
    }

    /// Forgets the watches of a connection.
    pub(super) fn forget(&mut self, id: ConnectionId) {
        self.data.forget(id);
        self.child.forget(id);
    }

    /// Returns a connection's watches as path and watch type.
    pub(super) fn of(&self, id: ConnectionId) -> impl Iterator<Item = (&str, &'static str)> {
        let data = self.data.of(id).map(|(path, mode)| {
            let what = match mode {
                Mode::Once => "data",
                Mode::Persistent => "persistent",
                Mode::Recursive => "recursive",
            };
            (path, what)
        });
        // Persistent watches are in both tables.
        let once = self.child.of(id).filter(|(_, mode)| *mode == Mode::Once);
        data.chain(once.map(|(path, _)| (path, "children")))
    }

    pub(super) fn len(&self) -> usize {
        self.data.modes.len() + self.child.modes.len()
    }

    /// Fires the watches that match a change.
    pub(super) fn changed(&mut self, change: Change<'_>, path: &str, outbox: &mut Outbox<'_>) {
        let Change { kind, acl, parent_acl } = change;
        let of_node = |kind| Trigger { kind, path, acl };
        let parent = match split(path) {
            Some(("", _)) | None => "/",
            Some((parent, _)) => parent,
        };
        let of_parent = Trigger { kind: EventKind::ChildrenChanged, path: parent, acl: parent_acl };
        match kind {
            ChangeKind::Data => {
                self.data.fire(of_node(EventKind::DataChanged), &[], outbox);
            }
            ChangeKind::Created => {
                self.data.fire(of_node(EventKind::Created), &[], outbox);
                self.child.fire(of_parent, &[], outbox);
            }
            ChangeKind::Deleted => {
                let notified = self.data.fire(of_node(EventKind::Deleted), &[], outbox);
                self.child.fire(of_node(EventKind::Deleted), &notified, outbox);
                self.child.fire(of_parent, &[], outbox);
            }
        }
    }
}

/// The data watches or the child watches.
///
/// Invariant: `paths` is the reverse index of `modes`.
#[derive(Debug, Clone, Default)]
pub(super) struct Table {
    modes: SharedMap<(Arc<str>, ConnectionId), Mode>,
    paths: SharedSet<(ConnectionId, Arc<str>)>,
    /// Number of recursive watches. If it is 0, ancestors are not checked.
    recursive: usize,
}

impl Table {
    /// Adds a one-time watch.
    pub(super) fn add(&mut self, path: &str, id: ConnectionId) {
        self.set(path, id, Mode::Once);
    }

    fn set(&mut self, path: &str, id: ConnectionId, mode: Mode) {
        self.remove(path, id);
        let path: Arc<str> = path.into();
        self.paths.insert((id, path.clone()));
        self.modes.insert((path, id), mode);
        self.recursive += usize::from(mode == Mode::Recursive);
    }

    fn remove(&mut self, path: &str, id: ConnectionId) -> bool {
        let path: Arc<str> = path.into();
        self.paths.remove(&(id, path.clone()));
        let mode = self.modes.remove(&(path, id));
        self.recursive -= usize::from(mode == Some(Mode::Recursive));
        mode.is_some()
    }

    fn paths_of(&self, id: ConnectionId) -> impl Iterator<Item = &Arc<str>> {
        let of_connection = self.paths.range((id, Arc::from(""))..);
        of_connection.take_while(move |(other, _)| *other == id).map(|(_, path)| path)
    }

    fn of(&self, id: ConnectionId) -> impl Iterator<Item = (&str, Mode)> {
        let mode = move |path: &Arc<str>| self.modes.get(&(path.clone(), id)).copied();
        self.paths_of(id).filter_map(move |path| Some((&**path, mode(path)?)))
    }

    fn forget(&mut self, id: ConnectionId) {
        let paths: Vec<Arc<str>> = self.paths_of(id).cloned().collect();
        for path in paths {
            self.remove(&path, id);
        }
    }

    /// Notifies the path's watchers other than `except`, and returns the notified connections.
    fn fire(
        &mut self,
        trigger: Trigger<'_>,
        except: &[ConnectionId],
        outbox: &mut Outbox<'_>,
    ) -> Vec<ConnectionId> {
        if self.modes.is_empty() {
            return Vec::new();
        }
        let is_of_children = trigger.kind == EventKind::ChildrenChanged;
        let mut notified = Vec::new();
        for (id, mode) in self.on(trigger.path) {
            if mode == Mode::Once {
                self.remove(trigger.path, id);
            }
            if mode != Mode::Recursive || !is_of_children {
                notified.push(id);
            }
        }
        if self.recursive > 0 && !is_of_children {
            notified.extend(self.recursive_above(trigger.path));
        }
        ordered::sort_by(&mut notified, ConnectionId::cmp);
        notified.dedup();
        for id in notified.iter().filter(|id| !except.contains(id)) {
            outbox.send(*id, trigger);
        }
        notified
    }

    /// Returns the connections with a recursive watch on an ancestor of the path.
    fn recursive_above(&self, path: &str) -> Vec<ConnectionId> {
        let (mut above, mut found) = (path, Vec::new());
        while above != "/" {
            let parent = split(above).map(|(parent, _)| parent);
            above = parent.filter(|parent| !parent.is_empty()).unwrap_or("/");
            let watchers = self.on(above).into_iter();
            let recursive = watchers.filter(|(_, mode)| *mode == Mode::Recursive);
            found.extend(recursive.map(|(id, _)| id));
        }
        found
    }

    fn on(&self, path: &str) -> Vec<(ConnectionId, Mode)> {
        let path: Arc<str> = path.into();
        let of_path = (path.clone(), ConnectionId(0))..=(path, ConnectionId(u64::MAX));
        self.modes.range(of_path).map(|((_, id), mode)| (*id, *mode)).collect()
    }
}
