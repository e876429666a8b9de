//! Tells which requests have waited in a connection while a fault kept its server from reading.
//!
//! The requests that the server finds in its first read after the fault have waited. It cannot know when they arrived,
//! so it reports the whole time for which it did not read.

use std::time::{Duration, Instant};

use crate::driver::Shared;

/// On a new connection, a client sends its requests only after the handshake. This is the time that it gets for that.
const HANDSHAKE: Duration = Duration::from_millis(250);

/// The backlog of one connection.
#[derive(Clone, Default)]
pub(crate) struct Backlog(Shared<Option<Unread>>);

struct Unread {
    held: Duration,
    /// Until when a new connection's first request can still come.
    awaited_until: Option<Instant>,
}

impl Backlog {
    /// Notes that the server reads again after it was silent.
    pub(crate) fn begin(&self, held: Duration, is_new: bool) {
        *self.0.lock() =
            Some(Unread { held, awaited_until: is_new.then(|| Instant::now() + HANDSHAKE) });
    }

    /// Returns how long the request that the server has just read may have waited.
    pub(crate) fn held(&self) -> Option<Duration> {
        let mut unread = self.0.lock();
        let unread = unread.as_mut()?;
        let is_late = unread.awaited_until.take().is_some_and(|until| Instant::now() > until);
        if is_late {
            unread.held = Duration::ZERO;
        }
        Some(unread.held).filter(|held| !held.is_zero())
    }

    /// Notes that the server has read all that has arrived.
    pub(crate) fn end_read(&self) {
        self.0.lock().take_if(|unread| unread.awaited_until.is_none());
    }
}
