//! The open connections, for those who ask: the line `clients`, and ZooKeeper's four-letter words.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim::scenario::Node;

/// The other end of a connection.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) name: Option<String>,
    pub(crate) node: Node,
    pub(crate) address: SocketAddr,
}

/// A value that tasks share, and hold for a few statements.
#[derive(Debug, Default)]
pub(crate) struct Shared<T>(Arc<Mutex<T>>);

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Shared(Arc::clone(&self.0))
    }
}

impl<T> Shared<T> {
    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// By their numbers.
pub(crate) type Peers = Shared<BTreeMap<u32, Peer>>;

impl Peers {
    /// A line for each: number, server, address and name.
    pub(crate) fn list(&self) -> String {
        let line = |(number, Peer { name, node, address }): (&u32, &Peer)| {
            let name = name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
            format!("{number} {node} {address}{name}")
        };
        self.lock().iter().map(line).collect::<Vec<_>>().join("\n")
    }
}
