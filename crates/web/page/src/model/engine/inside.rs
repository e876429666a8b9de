//! The engine-specific part of a [`ViewModel`](crate::model::view_model::Scene). Unchanged parts keep their pointers
//! between frames.

use std::rc::Rc;

use sim_view::{
    EtcdView, Inside as ViewFrame, LoopView, SessionView, SessionsView, Sheet, SnapshotsView,
    StoreView, TreeView, ZookeeperView,
};

use crate::model::view_model::keep;

/// A variant for each engine.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Inside {
    Etcd(Etcd),
    Zookeeper(Zookeeper),
}

/// An etcd server's details.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Etcd {
    pub(crate) turns: Rc<LoopView>,
    pub(crate) store: Rc<StoreView>,
}

/// A ZooKeeper server's details.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Zookeeper {
    pub(crate) tree: Rc<TreeView>,
    pub(crate) sessions: Rc<SessionsView>,
    pub(crate) snapshots: Rc<SnapshotsView>,
    pub(crate) ensemble: Rc<Vec<Sheet>>,
}

/// What the two boxes in memory have.
pub(crate) enum Memory<'a> {
    Revisions { store: &'a Rc<StoreView> },
    Tree { tree: &'a TreeView, snapshots: &'a SnapshotsView },
}

impl Inside {
    pub(crate) fn memory(&self) -> Memory<'_> {
        match self {
            Inside::Etcd(Etcd { store, .. }) => Memory::Revisions { store },
            Inside::Zookeeper(Zookeeper { tree, snapshots, .. }) => {
                Memory::Tree { tree, snapshots }
            }
        }
    }

    /// Splits a frame's data into parts, reusing the unchanged parts of `before`.
    pub(crate) fn after(before: Option<&Inside>, picture: ViewFrame) -> Inside {
        match picture {
            ViewFrame::Etcd(EtcdView { turns, store }) => {
                let before = before.and_then(Inside::etcd);

                Inside::Etcd(Etcd {
                    turns: keep(before.map(|etcd| &etcd.turns), turns),
                    store: keep(before.map(|etcd| &etcd.store), store),
                })
            }
            ViewFrame::Zookeeper(ZookeeperView { tree, sessions, snapshots, ensemble }) => {
                let before = match before {
                    Some(Inside::Zookeeper(before)) => Some(before),
                    Some(Inside::Etcd(_)) | None => None,
                };
                Inside::Zookeeper(Zookeeper {
                    tree: keep(before.map(|one| &one.tree), tree),
                    sessions: keep(before.map(|one| &one.sessions), sessions),
                    snapshots: keep(before.map(|one| &one.snapshots), snapshots),
                    ensemble: keep(before.map(|one| &one.ensemble), ensemble),
                })
            }
        }
    }

    fn etcd(&self) -> Option<&Etcd> {
        match self {
            Inside::Etcd(etcd) => Some(etcd),
            Inside::Zookeeper(_) => None,
        }
    }

    /// Returns the client sessions, if the engine has sessions.
    pub(crate) fn sessions(&self) -> Option<&[SessionView]> {
        match self {
            Inside::Etcd(_) => None,
            Inside::Zookeeper(zookeeper) => Some(&zookeeper.sessions.shown),
        }
    }

    /// Returns the keys or paths that are shown.
    pub(crate) fn names(&self) -> Vec<&String> {
        match self {
            Inside::Etcd(etcd) => etcd.store.keys.iter().map(|key| &key.key).collect(),
            Inside::Zookeeper(zookeeper) => {
                zookeeper.tree.nodes.iter().map(|node| &node.path).collect()
            }
        }
    }

    /// Returns the revision of the last compaction; 0 for none.
    pub(crate) fn compact_revision(&self) -> i64 {
        self.etcd().map_or(0, |etcd| etcd.store.compact_revision)
    }
}
