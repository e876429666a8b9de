//! Tracks open client connections for the `clients` command and ZooKeeper's four-letter words.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim::scenario::Node;

/// A client connection.
#[derive(Clone, Debug)]
pub(crate) struct ConnectionInfo {
    pub(crate) name: Option<String>,
    pub(crate) node: Node,
    pub(crate) address: Remote,
}

/// Where a connection comes from.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Remote {
    Tcp(SocketAddr),
    /// The clients of a Unix socket have no address.
    Unix,
}

impl fmt::Display for Remote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Remote::Tcp(address) => address.fmt(f),
            Remote::Unix => f.write_str("unix"),
        }
    }
}

/// A value shared between tasks. Hold the lock only briefly.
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

/// The open connections, by client number.
pub(crate) type Connections = Shared<BTreeMap<u32, ConnectionInfo>>;

impl Connections {
    /// Returns one line per connection: number, server, address and client name.
    pub(crate) fn list(&self) -> String {
        let line = |(number, ConnectionInfo { name, node, address }): (&u32, &ConnectionInfo)| {
            let name = name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
            format!("{number} {node} {address}{name}")
        };
        self.lock().iter().map(line).collect::<Vec<_>>().join("\n")
    }
}
