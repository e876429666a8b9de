//! Limits the number of client connections. Each connection takes one file descriptor.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum connections across all servers, if the open file limit allows it.
pub(crate) const CONNECTIONS_MAX: usize = 20_000;
/// Descriptors besides connections and ports: the standard streams, the recording, clients of the control port.
const OTHER_FILES: usize = 32;

/// The connection limit, shared by all ports.
#[derive(Clone)]
pub(crate) struct Limit {
    free: Arc<Semaphore>,
    connections: usize,
}

impl Limit {
    /// Raises the process's limit of open files as far as needed and allowed.
    pub(crate) fn new(ports: usize) -> Limit {
        let others = ports + OTHER_FILES;
        // If the limit is unknown, `accept` reports when it is reached.
        let files = rlimit::increase_nofile_limit((CONNECTIONS_MAX + others) as u64).ok();
        let files = files.and_then(|files| usize::try_from(files).ok()).unwrap_or(usize::MAX);
        let connections = files.saturating_sub(others).clamp(1, CONNECTIONS_MAX);
        Limit { free: Arc::new(Semaphore::new(connections)), connections }
    }

    /// Reserves a connection slot until the permit is dropped, or returns an error message.
    pub(crate) fn admit(&self) -> Result<OwnedSemaphorePermit, String> {
        Arc::clone(&self.free).try_acquire_owned().map_err(|_| match self.connections {
            CONNECTIONS_MAX => format!("{CONNECTIONS_MAX} connections are open, which is the limit"),
            open => format!(
                "{open} connections are open, and the system allows no more files (raise `ulimit -Hn`)"
            ),
        })
    }
}
