//! Session IDs, passwords and expiry.
//!
//! ```text
//! createSession ─ tracked ─ touched by every request and ping ─┬ closeSession from the client ─┐
//!                                                              └ timeout without a touch ──────┴ closing ─ removed
//! ```
//!
//! A session expires at the first tick after its timeout. A closing session can no longer be touched, and is removed
//! when its `closeSession` transaction is applied. The database stores only the timeout, so a restart gives every
//! session its full timeout again.
//!
//! In an ensemble, each server generates IDs for its own clients, and only the leader tracks expiry.
//!
//! Not implemented: local sessions, which are off by default and never logged.
//!
//! Source: release-3.8, `SessionTrackerImpl.java`, `ExpiryQueue.java`, `ZooKeeperServer.java`.

pub(crate) mod password;

pub use password::{PASSWORD_BYTES, Password, of as password_of};

use ordered::{Map, Set};

/// One session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Session {
    /// The negotiated timeout in milliseconds.
    pub timeout_ms: i32,
    /// The tick at which the session expires, in milliseconds of uptime.
    pub expires_ms: i64,
    /// Whether the session is being closed.
    pub is_closing: bool,
}

/// The sessions of a server.
///
/// Invariant: `expiries` contains every session once, with its `expires_ms`, until it expires.
#[derive(Debug, Clone)]
pub struct Sessions {
    tick_ms: i64,
    next_id: i64,
    next_expiry_ms: i64,
    by_id: Map<i64, Session>,
    expiries: Set<(i64, i64)>,
}

impl Sessions {
    /// Creates a tracker at uptime `now_ms`, with the sessions `known` from the database.
    pub fn new(server_id: u8, tick_ms: i32, now_ms: i64, known: &Map<i64, i32>) -> Sessions {
        let tick_ms = i64::from(tick_ms.max(1));
        let mut sessions = Sessions {
            tick_ms,
            next_id: first_id(server_id, now_ms),
            next_expiry_ms: next_tick(tick_ms, now_ms),
            by_id: Map::new(),
            expiries: Set::new(),
        };
        for (id, timeout_ms) in known {
            sessions.track(*id, *timeout_ms, now_ms);
        }
        sessions
    }

    /// Derives session ids from this time instead of the server's start.
    pub(crate) fn with_ids_from(self, server_id: u8, ms: i64) -> Sessions {
        Sessions { next_id: first_id(server_id, ms), ..self }
    }

    /// Creates a session and returns its ID.
    pub fn create(&mut self, timeout_ms: i32, now_ms: i64) -> i64 {
        let id = self.next_id();
        self.track(id, timeout_ms, now_ms);
        id
    }

    /// Returns an unused session ID.
    pub(crate) fn next_id(&mut self) -> i64 {
        let id = self.next_id;
        self.next_id = id.wrapping_add(1);
        id
    }

    /// Forgets all sessions.
    pub(crate) fn clear(&mut self) {
        self.by_id.clear();
        self.expiries.clear();
    }

    /// Starts the session's timeout.
    pub(crate) fn track(&mut self, id: i64, timeout_ms: i32, now_ms: i64) {
        self.remove(id);
        let expires_ms = next_tick(self.tick_ms, now_ms.saturating_add(timeout_ms.into()));
        self.by_id.insert(id, Session { timeout_ms, expires_ms, is_closing: false });
        self.expiries.insert((expires_ms, id));
    }

    /// Resets a session's timeout. Returns false if the session is unknown or closing.
    pub fn touch(&mut self, id: i64, timeout_ms: i32, now_ms: i64) -> bool {
        let Some(session) = self.by_id.get_mut(&id).filter(|session| !session.is_closing) else {
            return false;
        };
        let expires_ms = next_tick(self.tick_ms, now_ms.saturating_add(timeout_ms.into()));
        if expires_ms != session.expires_ms {
            self.expiries.remove(&(session.expires_ms, id));
            self.expiries.insert((expires_ms, id));
            session.expires_ms = expires_ms;
        }
        true
    }

    /// Marks the session as closing, so that requests no longer extend it.
    pub fn set_closing(&mut self, id: i64) {
        if let Some(session) = self.by_id.get_mut(&id) {
            session.is_closing = true;
        }
    }

    /// Forgets a session.
    pub fn remove(&mut self, id: i64) {
        if let Some(session) = self.by_id.remove(&id) {
            self.expiries.remove(&(session.expires_ms, id));
        }
    }

    /// Returns the expired sessions and marks them as closing.
    pub fn expire(&mut self, now_ms: i64) -> Vec<i64> {
        let mut expired = Vec::new();
        while self.next_expiry_ms <= now_ms {
            let tick = (self.next_expiry_ms, i64::MIN)..=(self.next_expiry_ms, i64::MAX);
            let of_tick: Vec<(i64, i64)> = self.expiries.range(tick).copied().collect();
            for (expires_ms, id) in of_tick {
                self.expiries.remove(&(expires_ms, id));
                let session = self.by_id.get(&id);
                // Skip a session that its client is already closing. Upstream sends a second `closeSession`.
                if session.is_some_and(|session| !session.is_closing) {
                    self.set_closing(id);
                    expired.push(id);
                }
            }
            // Skip ticks at which no session expires.
            let next_ms = self.expiries.first().map_or(i64::MAX, |(expires_ms, _)| *expires_ms);
            let after_now_ms = next_tick(self.tick_ms, now_ms);
            self.next_expiry_ms = next_ms.clamp(self.next_expiry_ms + self.tick_ms, after_now_ms);
        }
        expired
    }

    /// When the next session ends if nothing touches it.
    pub fn next_expiry_ms(&self) -> Option<i64> {
        self.expiries.first().map(|(expires_ms, _)| (*expires_ms).max(self.next_expiry_ms))
    }

    /// Looks up a session by ID.
    pub fn get(&self, id: i64) -> Option<Session> {
        self.by_id.get(&id).copied()
    }

    /// Returns all sessions, sorted by ID.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (i64, Session)> {
        self.by_id.iter().map(|(id, session)| (*id, *session))
    }
}

/// The first tick after a time.
fn next_tick(tick_ms: i64, ms: i64) -> i64 {
    (ms / tick_ms + 1).saturating_mul(tick_ms)
}

/// A session ID has one byte of server ID, five bytes of milliseconds and a two-byte counter.
fn first_id(server_id: u8, now_ms: i64) -> i64 {
    let time = (now_ms.cast_unsigned() << 24) >> 8;
    let id = (time | u64::from(server_id) << 56).cast_signed();
    // `i64::MIN` is the `ephemeralOwner` of a container.
    if id == i64::MIN { id + 1 } else { id }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TICK_MS: i32 = 2000;

    fn sessions(now_ms: i64) -> Sessions {
        Sessions::new(1, TICK_MS, now_ms, &Map::new())
    }

    #[test]
    fn a_number_contains_server_and_time() {
        let mut sessions = sessions(0x10_f497);
        let id = sessions.create(4000, 0);
        assert_eq!(id, 0x0100_0010_f497_0000);
        assert_eq!(sessions.create(4000, 0), id + 1);
    }

    #[test]
    fn a_session_ends_with_the_first_tick_after_its_timeout() {
        let mut sessions = sessions(100);
        let id = sessions.create(4000, 100);
        assert_eq!(sessions.next_expiry_ms(), Some(6000));
        assert_eq!(sessions.expire(5999), [0; 0]);
        assert_eq!(sessions.expire(6000), [id]);
        assert!(!sessions.touch(id, 4000, 6001), "it is closing");
        assert_eq!(sessions.expire(60_000), [0; 0], "once");
    }

    #[test]
    fn a_touch_gives_the_timeout_again() {
        let mut sessions = sessions(0);
        let id = sessions.create(4000, 0);
        assert!(sessions.touch(id, 4000, 5000));
        assert_eq!(sessions.expire(9999), [0; 0]);
        assert_eq!(sessions.expire(10_000), [id]);
    }

    #[test]
    fn sessions_of_the_database_have_the_full_timeout_again() {
        let known = Map::from([(7, 10_000)]);
        let mut sessions = Sessions::new(1, TICK_MS, 100_000, &known);
        assert_eq!(sessions.expire(111_999), [0; 0]);
        assert_eq!(sessions.expire(112_000), [7]);
    }
}
