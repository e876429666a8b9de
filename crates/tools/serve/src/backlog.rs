//! Tells which requests have waited in a connection while a fault kept its server from reading.
//!
//! A request has waited if the server finds it in its first read after the fault, if it follows a handshake that the fault
//! has held, or if the fault came between its headers and its message. The server cannot know when the bytes arrived, so
//! it reports the whole time for which it did not read.

use std::time::{Duration, Instant};

use crate::driver::Shared;

/// On a new connection, a client sends its requests only after the handshake. This is the time that it gets for that.
const HANDSHAKE: Duration = Duration::from_millis(250);

/// The backlog of one connection.
#[derive(Clone, Default)]
pub(crate) struct Backlog(Shared<State>);

#[derive(Default)]
struct State {
    silent_since: Option<Instant>,
    /// The sum of all silences that have ended.
    silence: Duration,
    unread: Option<Unread>,
    has_calls: bool,
}

struct Unread {
    held: Duration,
    /// Until when a new connection's first request can still come.
    awaited_until: Option<Instant>,
}

impl Backlog {
    /// Notes that the server does not read. Returns whether it did until now.
    pub(crate) fn begin_silence(&self) -> bool {
        let mut state = self.0.lock();
        let was_reading = state.silent_since.is_none();
        state.silent_since.get_or_insert_with(Instant::now);
        was_reading
    }

    /// Notes that the server reads.
    pub(crate) fn end_silence(&self) {
        let mut state = self.0.lock();
        if let Some(held) = state.silent_since.take().map(|since| since.elapsed()) {
            state.silence += held;
            state.unread = Some(Unread { held, awaited_until: None });
        }
    }

    pub(crate) fn is_silent(&self) -> bool {
        self.0.lock().silent_since.is_some()
    }

    /// Returns the sum of all silences that have ended.
    pub(crate) fn silence(&self) -> Duration {
        self.0.lock().silence
    }

    /// Whether the server has read an etcd call from this connection.
    pub(crate) fn has_calls(&self) -> bool {
        self.0.lock().has_calls
    }

    /// Notes that the server has taken a step of the handshake. If that step has waited, so has the first request.
    pub(crate) fn note_handshake(&self) {
        if let Some(unread) = &mut self.0.lock().unread {
            unread.awaited_until.get_or_insert_with(|| Instant::now() + HANDSHAKE);
        }
    }

    /// Notes that the server has read the headers of a call. Returns how long they may have waited.
    pub(crate) fn begin_call(&self) -> Option<Duration> {
        let mut state = self.0.lock();
        state.has_calls = true;
        let unread = state.unread.as_mut()?;
        let is_late = unread.awaited_until.take().is_some_and(|until| Instant::now() > until);
        if is_late {
            unread.held = Duration::ZERO;
        }
        Some(unread.held).filter(|held| !held.is_zero())
    }

    /// Notes that the server has read all that has arrived.
    pub(crate) fn end_read(&self) {
        self.0.lock().unread.take_if(|unread| unread.awaited_until.is_none());
    }
}
