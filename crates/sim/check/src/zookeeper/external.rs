//! Tracks the connections of external clients (`client N call …`). Checks Z3 and Z5, and provides their requests to the
//! other checks.
//!
//! The checks see the frames as the server does, since they cannot know what an external client has read. A new
//! connection therefore relies only on what the client sends: its last seen zxid and the watches that it sets again.
//! Reports identify a request by its xid.

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::request::{Read, Request};
use ::zookeeper::server::{ClientMessage, Message};
use ::zookeeper::wire::Call;
use ordered::Map;
use sim_core::base::Node;
use sim_core::engine::zookeeper::client::socket::Frame;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::engine::zookeeper::print::Reply;

use super::call::ask_of;
use super::clients::Clients;
use super::multi::{self, Change};
use super::order::{Answered, Order};
use super::watch::Watching;
use crate::CheckResults;

/// The number of closed connections to remember, in case their sessions reconnect.
const CLOSED_MAX: usize = 256;

/// All connections of external clients.
#[derive(Clone, Default)]
pub(super) struct External {
    /// By stream.
    open: Map<u64, Connection>,
    /// Oldest first.
    closed: VecDeque<Connection>,
}

#[derive(Clone)]
struct Connection {
    node: Node,
    /// 0 until a new session has its id.
    session: i64,
    /// The session timeout that the client has asked for.
    timeout_ms: i32,
    /// Requests without a response, oldest first.
    pending: VecDeque<Pending>,
    order: Order,
    watching: Watching,
    /// The watches of the session's previous connection, if the client has seen all responses on it.
    earlier: Watching,
}

/// A request that a server has received.
#[derive(Clone)]
pub(super) struct Pending {
    /// The request's xid.
    pub(super) request: u64,
    pub(super) ask: Ask,
    /// What an ensemble had committed when the request arrived.
    pub(super) committed_before: Zxid,
}

fn request_of(xid: i32) -> u64 {
    xid.cast_unsigned().into()
}

impl External {
    /// A server receives a frame.
    pub(super) fn received(
        &mut self,
        (node, stream): (Node, u64),
        call: &Arc<Call>,
        committed_before: Zxid,
        clients: &mut Clients,
    ) {
        if let ClientMessage::Connect(connect) = call.message() {
            let (session, timeout_ms, seen) =
                (connect.session, connect.timeout_ms, connect.last_zxid_seen.0);
            let (mut order, earlier) = (Order::default(), self.earlier_watches(session, seen));
            order.connected(seen);
            let (pending, watching) = (VecDeque::new(), Watching::default());
            self.open.insert(
                stream,
                Connection { node, session, timeout_ms, pending, order, watching, earlier },
            );
        } else if let Some(connection) = self.open.get_mut(&stream)
            && let Some((ask, xid)) = ask_of(call).zip(call.xid())
        {
            let request = request_of(xid);
            clients.note_lists(&ask);
            connection.order.sent(request, &ask);
            connection.pending.push_back(Pending { request, ask, committed_before });
        }
    }

    fn earlier_watches(&self, session: i64, seen: i64) -> Watching {
        let all = self.closed.iter().chain(self.open.values());
        let earlier = all.rev().find(|one| session != 0 && one.session == session);
        let earlier = earlier.filter(|one| one.order.seen() <= seen);
        earlier.map_or_default(|one| one.watching.clone())
    }

    /// A server sends a frame. Returns the request that it answers, with the response and its zxid.
    pub(super) fn sent(
        &mut self,
        stream: u64,
        frame: &Frame,
        clients: &Clients,
        results: &mut CheckResults,
    ) -> Option<(Pending, Reply, Zxid)> {
        let connection = self.open.get_mut(&stream)?;
        match &frame.message {
            // Responses to `auth` and to unknown types have no zxid.
            Message::Answer { xid, zxid, result } if *zxid > Zxid::ZERO => {
                let reply = result.clone().map_or_else(Reply::Failed, Reply::Answer);
                let pending = connection.answered(*xid, *zxid, &reply, clients, results)?;
                return Some((pending, reply, *zxid));
            }
            Message::Connected { session, .. } => connection.session = *session,
            Message::Event(event) => {
                connection.watching.heard(event);
                connection.earlier.heard(event);
            }
            Message::Closed => self.close(stream),
            Message::Answer { .. } | Message::Pong { .. } | Message::SessionExpired => {}
        }
        None
    }

    pub(super) fn close(&mut self, stream: u64) {
        let Some(mut connection) = self.open.remove(&stream) else { return };
        if self.closed.len() == CLOSED_MAX {
            self.closed.pop_front();
        }
        connection.pending.clear();
        self.closed.push_back(connection);
    }

    /// A server has stopped.
    pub(super) fn close_all(&mut self, node: Node) {
        let streams = self.open.iter().filter(|(_, one)| one.node == node);
        for stream in streams.map(|(stream, _)| *stream).collect::<Vec<_>>() {
            self.close(stream);
        }
    }

    /// Transactions were lost, so what clients saw may never have happened.
    pub(super) fn forget_watches(&mut self) {
        self.closed.clear();
        for connection in self.open.values_mut() {
            connection.watching.forget();
            connection.earlier.forget();
        }
    }

    /// The session of a connection, and the timeout that its client has asked for. `None` for a simulated client.
    pub(super) fn session(&self, stream: u64) -> Option<(i64, i32)> {
        self.open.get(&stream).map(|one| (one.session, one.timeout_ms))
    }

    /// The request with this xid and what it would change, if it is a `multi`.
    pub(super) fn multi(&self, stream: u64, xid: i32) -> Option<(u64, Vec<Change>)> {
        let pending = self
            .open
            .get(&stream)?
            .pending
            .iter()
            .rev()
            .find(|one| one.request == request_of(xid))?;
        let Ask::Multi(all) = &pending.ask else { return None };
        Some((pending.request, multi::asked(all)))
    }
}

impl Connection {
    fn answered(
        &mut self,
        xid: i32,
        zxid: Zxid,
        reply: &Reply,
        clients: &Clients,
        results: &mut CheckResults,
    ) -> Option<Pending> {
        let place = self.pending.iter().position(|one| one.request == request_of(xid))?;
        let pending = self.pending.remove(place)?;
        let Pending { request, ref ask, .. } = pending;
        let answered = Answered { node: self.node, request, ask, zxid: zxid.0 };
        self.order.answered(answered, results);
        self.watching.judge(answered, reply, clients.is_exempt(ask), results);
        if let Ask::Call(call) = ask
            && let ClientMessage::Request { request: Request::Read(Read::SetWatches(set)), .. } =
                call.message()
        {
            self.watching.set_again(&self.earlier, set);
        }
        Some(pending)
    }
}

#[cfg(test)]
mod tests {
    use ::zookeeper::ClientStat;
    use ::zookeeper::request::Reply as Answer;
    use ::zookeeper::server::{EventKind, WatchEvent};
    use sim_core::invariant::Invariant;

    use super::*;

    /// A client of session 7, and a server whose responses the test makes up.
    struct Peers {
        external: External,
        clients: Clients,
        results: CheckResults,
        stream: u64,
    }

    impl Peers {
        /// The client has read `/a` with a watch at zxid 5.
        fn watching() -> Peers {
            let mut peers = Peers {
                external: External::default(),
                clients: Clients::default(),
                results: CheckResults::new(),
                stream: 0,
            };
            peers.connect(0);
            peers.get(1);
            peers.data(1, 5);
            peers
        }

        fn send(&mut self, call: Call) {
            self.external.received(
                (Node(1), self.stream),
                &Arc::new(call),
                Zxid::ZERO,
                &mut self.clients,
            );
        }

        fn connect(&mut self, seen: i64) {
            self.external.close(self.stream);
            self.stream += 1;
            let frame = [&[0; 4][..], &seen.to_be_bytes(), &[0; 4], &7_i64.to_be_bytes(), &[0; 4]];
            self.send(Call::first(frame.concat().into()));
        }

        fn request(&mut self, xid: i32, opcode: i32, record: &[&[u8]]) {
            let frame = [&xid.to_be_bytes()[..], &opcode.to_be_bytes(), &record.concat()].concat();
            self.send(Call::request(frame.into()));
        }

        fn get(&mut self, xid: i32) {
            self.request(xid, 4, &[b"\0\0\0\x02/a\x01"]);
        }

        /// Sets the watch on `/a` again.
        fn set_watches(&mut self, seen: i64) {
            self.request(-8, 101, &[&seen.to_be_bytes(), b"\0\0\0\x01\0\0\0\x02/a", &[0; 8]]);
        }

        fn reply(&mut self, message: Message) {
            self.external.sent(
                self.stream,
                &Frame { message, call: None },
                &self.clients,
                &mut self.results,
            );
        }

        /// Responds with `/a` as transaction `zxid` has written it.
        fn data(&mut self, xid: i32, zxid: i64) {
            let stat = ClientStat { mzxid: Zxid(zxid), ..ClientStat::default() };
            let result = Ok(Answer::Data { data: None, stat });
            self.reply(Message::Answer { xid, zxid: Zxid(zxid), result });
        }

        fn violated(&self) -> Vec<Invariant> {
            self.results.violations().iter().map(|violation| violation.invariant).collect()
        }
    }

    #[test]
    fn a_response_that_overtakes_another_or_is_older_than_the_client_breaks_z3() {
        let mut overtaken = Peers::watching();
        overtaken.get(2);
        overtaken.get(3);
        overtaken.data(3, 5);
        assert_eq!(overtaken.violated(), [Invariant::Z3]);
        let mut behind = Peers::watching();
        behind.connect(5);
        behind.get(2);
        behind.data(2, 4);
        assert_eq!(behind.violated(), [Invariant::Z3]);
    }

    /// The client reconnects and reads a change of `/a`.
    fn after_reconnect(seen: i64, sets_watch: bool, gets_event: bool) -> Vec<Invariant> {
        let mut peers = Peers::watching();
        peers.connect(seen);
        if sets_watch {
            peers.set_watches(seen);
            if gets_event {
                let kind = EventKind::DataChanged;
                peers.reply(Message::Event(WatchEvent { kind, path: "/a".into() }));
            }
            peers.reply(Message::Answer { xid: -8, zxid: Zxid(6), result: Ok(Answer::Done) });
        }
        peers.get(2);
        peers.data(2, 6);
        peers.violated()
    }

    #[test]
    fn only_a_watch_that_is_set_again_needs_its_event_on_a_new_connection() {
        assert_eq!(after_reconnect(5, true, false), [Invariant::Z5]);
        assert_eq!(after_reconnect(5, true, true), []);
        assert_eq!(after_reconnect(5, false, false), [], "kazoo does not set watches again");
        assert_eq!(after_reconnect(4, true, false), [], "the client never got the first response");
    }
}
