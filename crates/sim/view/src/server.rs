//! The engine-specific state of one server.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::cluster::NodeView;
use super::history::KeyIndexView;
use super::turns::LoopView;
use super::znodes::ZookeeperView;
use crate::base::Node;

/// One server in detail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerView {
    /// The server number.
    pub node: Node,
    /// The summary from the cluster view.
    pub summary: NodeView,
    /// The engine-specific state.
    pub inside: Inside,
}

/// The engine-specific state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(
    clippy::large_enum_variant,
    reason = "there is one in a picture, and it is moved a few times"
)]
pub enum Inside {
    /// An etcd server.
    Etcd(EtcdView),
    /// A ZooKeeper server.
    Zookeeper(ZookeeperView),
}

impl Inside {
    /// Returns the displayed keys or paths, each with its value if it has one.
    pub fn values(&self) -> Vec<(&str, Option<&str>)> {
        match self {
            Inside::Etcd(etcd) => {
                etcd.store.keys.iter().map(|key| (&*key.key, key.value.as_deref())).collect()
            }
            Inside::Zookeeper(zookeeper) => {
                let nodes = zookeeper.tree.nodes.iter();
                nodes.map(|node| (&*node.path, Some(&*node.data))).collect()
            }
        }
    }
}

/// An etcd server's in-memory state and last startup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdView {
    /// The Ready loop, if the query asked for it.
    pub turns: LoopView,
    /// The key-value store.
    pub store: StoreView,
}

/// The progress of an entry on this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryState {
    /// In memory only.
    Unstable,
    /// On this server's disk.
    Appended,
    /// Committed.
    Committed,
    /// Applied to the key-value store.
    Applied,
}

/// A Raft log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryView {
    /// Index.
    pub index: u64,
    /// Term.
    pub term: u64,
    /// `put`, `empty`, `conf change` …
    pub kind: Phrase,
    /// A summary of the entry's effect.
    pub summary: Phrase,
    /// The data length in bytes.
    pub bytes: u64,
    /// The entry's progress on this server.
    pub state: EntryState,
}

/// The key-value store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreView {
    /// Current revision.
    pub revision: i64,
    /// Revision of the last compaction.
    pub compact_revision: i64,
    /// The requested window, in key order. Includes deleted keys that still have history.
    pub keys: Vec<KeyView>,
    /// The index of the window's first key, from 0.
    pub first: u64,
    /// The total number of keys, including deleted keys that still have history.
    pub total: u64,
    /// The number of deleted keys in `total`.
    pub deleted: u64,
    /// The revisions of these keys, in a data directory.
    pub history: Option<Box<KeyIndexView>>,
}

/// A key and its retained history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyView {
    /// The key as text, with other bytes escaped as `\xNN`.
    pub key: String,
    /// The current value; `None` when it is deleted.
    pub value: Option<String>,
    /// Revision that created it; 0 when it is deleted.
    pub create_revision: i64,
    /// Revision of the last change.
    pub mod_revision: i64,
    /// Changes since it was created; 0 when it is deleted.
    pub version: i64,
    /// The attached lease, or 0.
    pub lease: i64,
    /// Earlier revisions that can still be read, newest first.
    pub earlier: Vec<KeyRevision>,
}

/// A key at an earlier revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRevision {
    /// The revision.
    pub revision: i64,
    /// The value from then on; `None` for a deletion.
    pub value: Option<String>,
}
