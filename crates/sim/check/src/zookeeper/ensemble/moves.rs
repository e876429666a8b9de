//! Checks Z3 across connections. A write from an old connection must never take effect after a write that was
//! acknowledged on a newer connection of the same session.
//!
//! A client fails its pending requests when a connection breaks, but a server may still forward them. The leader tracks
//! the server at which a session was last validated, and rejects writes from any other server with `SessionMoved`. It
//! does not check `closeSession`. Connections are ordered by when a server accepted the session on them.
//!
//! A transaction identifies its request only by session and xid, and some clients (kazoo) restart their xids on each
//! connection. A proposal is therefore a violation only if every request that it could stand for is too old. Source:
//! release-3.8, `SessionTrackerImpl.checkSession`; Programmer's Guide, `SessionMovedException`.

use std::collections::VecDeque;

use ::zookeeper::Zxid;
use ::zookeeper::txn::{Logged, Txn};
use ordered::Map;

/// The number of connections, and of unanswered writes, to remember per session.
const REMEMBERED: usize = 1_024;

/// The open sessions.
#[derive(Clone, Debug, Default)]
pub(super) struct Moves(Map<i64, Session>);

#[derive(Clone, Debug, Default)]
struct Session {
    /// The session's connections, oldest first.
    streams: VecDeque<u64>,
    /// Writes that a server has forwarded and not answered.
    open: VecDeque<Write>,
    /// The newest connection with an acknowledged write, and that write.
    acknowledged: Option<(u64, Zxid)>,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    stream: u64,
    xid: i32,
    /// Whether the leader has proposed a non-error transaction with this xid.
    has_succeeded: bool,
}

impl Session {
    /// A connection that is forgotten ranks below all others.
    fn rank(&self, stream: u64) -> Option<usize> {
        self.streams.iter().rposition(|known| *known == stream)
    }
}

fn push<T>(queue: &mut VecDeque<T>, item: T) {
    if queue.len() == REMEMBERED {
        queue.pop_front();
    }
    queue.push_back(item);
}

impl Moves {
    /// A server has accepted a session on a connection.
    pub(super) fn connected(&mut self, session: i64, stream: u64) {
        push(&mut self.0.get_or_default(session).streams, stream);
    }

    /// A server forwards a write to the leader.
    pub(super) fn submitted(&mut self, session: i64, stream: u64, xid: i32) {
        if let Some(session) = self.0.get_mut(&session) {
            push(&mut session.open, Write { stream, xid, has_succeeded: false });
        }
    }

    /// A server has answered a write.
    pub(super) fn answered(&mut self, session: i64, stream: u64, xid: i32, zxid: Zxid) {
        let Some(session) = self.0.get_mut(&session) else { return };
        let place = session.open.iter().position(|one| (one.stream, one.xid) == (stream, xid));
        let write = place.and_then(|place| session.open.remove(place));
        let is_newest = session
            .acknowledged
            .is_none_or(|(known, _)| session.rank(known) <= session.rank(stream));
        if is_newest && write.is_some_and(|write| write.has_succeeded) {
            session.acknowledged = Some((stream, zxid));
        }
    }

    /// The leader proposes a transaction. Returns the acknowledged write that it should have preceded, if there is one.
    pub(super) fn proposed(&mut self, logged: &Logged) -> Option<Zxid> {
        let is_error = |txn: &Txn| matches!(txn, Txn::Error { .. });
        let (header, txn) = (&logged.header, &logged.txn);
        if matches!(txn, Txn::CloseSession { .. }) {
            self.0.remove(&header.session);
        }
        if is_error(txn) || matches!(txn, Txn::Multi(all) if all.iter().any(is_error)) {
            return None;
        }
        let session = self.0.get_mut(&header.session)?;
        let is_it = |write: &Write| write.xid == header.cxid;
        session.open.iter_mut().for_each(|write| write.has_succeeded |= is_it(write));
        let (stream, newer) = session.acknowledged?;
        let candidates = session.open.iter().filter(|write| is_it(write));
        let newest = candidates.map(|write| session.rank(write.stream)).max()?;
        (newest < session.rank(stream)).then_some(newer)
    }
}

#[cfg(test)]
mod tests {
    use ::zookeeper::Code;
    use ::zookeeper::txn::Header;

    use super::*;

    const SESSION: i64 = 7;
    const OLD: u64 = 1;
    const NEW: u64 = 2;

    fn propose(moves: &mut Moves, cxid: i32, txn: Txn) -> Option<Zxid> {
        let header = Header { session: SESSION, cxid, ..Header::default() };
        moves.proposed(&Logged { header, txn, digest: None })
    }

    fn delete() -> Txn {
        Txn::Delete { path: "/a".into(), is_by_server: false }
    }

    /// Write 2 of the old connection is delayed. The client moves, and sends write 1 of its new connection.
    fn moved() -> Moves {
        let mut moves = Moves::default();
        moves.connected(SESSION, OLD);
        moves.submitted(SESSION, OLD, 2);
        moves.connected(SESSION, NEW);
        moves.submitted(SESSION, NEW, 1);
        moves
    }

    fn moved_and_acknowledged() -> Moves {
        let mut moves = moved();
        assert_eq!(propose(&mut moves, 1, delete()), None);
        moves.answered(SESSION, NEW, 1, Zxid(9));
        moves
    }

    #[test]
    fn an_old_write_may_come_before_a_newer_acknowledged_write_but_not_after_it() {
        assert_eq!(propose(&mut moved(), 2, delete()), None);
        assert_eq!(propose(&mut moved_and_acknowledged(), 2, delete()), Some(Zxid(9)));
    }

    #[test]
    fn an_old_write_may_be_rejected_at_any_time() {
        let rejected = Txn::Error { code: Code::SessionMoved.number() };
        assert_eq!(propose(&mut moved_and_acknowledged(), 2, rejected), None);
    }

    #[test]
    fn a_client_may_use_the_xid_of_an_old_write_again() {
        let mut moves = moved_and_acknowledged();
        moves.submitted(SESSION, NEW, 2);
        assert_eq!(propose(&mut moves, 2, delete()), None);
        moves.answered(SESSION, NEW, 2, Zxid(10));
        assert_eq!(propose(&mut moves, 2, delete()), Some(Zxid(10)), "only the old write is left");
    }
}
