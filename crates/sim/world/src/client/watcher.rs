//! Watchers: the long-lived streams of simulated clients.
//!
//! A watcher is one [watch](super::watch) or one [session](super::session). Each of its connections is a stream with
//! its own number. After a disconnect, the watcher waits briefly and connects to the next server.

use std::collections::VecDeque;

use phrase::{Phrase, Text, text};
use serde::{Deserialize, Serialize};

use super::Clients;
use super::session::{ClientSession, Timing};
use super::watch::{BUSY, ClientWatch};
use crate::base::{ClientId, MILLISECOND_NS, Node};
use crate::engine::{Session, Subscription, WatchAnswer, WatchEvent};

/// The maximum number of concurrent watches. Further watches are rejected.
pub const WATCHERS_MAX: usize = 256;
/// The number of recent events that a watcher keeps for display.
const EVENTS_KEPT: usize = 64;
/// The number of console watch events kept for `expect watch`.
const RECEIVED_KEPT: usize = 100_000;
/// The delay before a client reconnects.
pub(crate) const RECONNECT_NS: u64 = 100 * MILLISECOND_NS;

/// The status of a client that disappeared without closing its session. The server is not notified.
const VANISHED: Text = text!("the client is gone; its session expires after the timeout");

/// A watch or a session of one client.
#[derive(Clone, Debug)]
pub struct Watcher {
    /// The watcher number, unique within a run.
    pub watcher: u64,
    /// The client.
    pub client: ClientId,
    /// The action that started the watch, or 0 for a workload.
    pub action: u64,
    /// The watch or session.
    pub state: WatcherState,
    /// The server that the watcher is connected or connecting to.
    pub node: Node,
    /// The current stream, or `None` between connections.
    pub stream: Option<u64>,
    /// The number of events received.
    pub events: u64,
    /// The most recent events, oldest first.
    pub latest: VecDeque<WatchEvent>,
    /// The server's reason for ending the watch.
    pub ended: Option<Phrase>,
}

/// What a client keeps across the connections of a watcher.
#[derive(Clone, Debug)]
pub enum WatcherState {
    /// A watch on keys.
    Watch(ClientWatch),
    /// A client session.
    Session(ClientSession),
}

impl WatcherState {
    fn new(subscription: Subscription, next_revision: i64, is_slow: bool) -> WatcherState {
        match subscription {
            Subscription::Watch(watch) => {
                let next_revision = next_revision.max(watch.first_revision());
                WatcherState::Watch(ClientWatch { watch, next_revision, is_slow })
            }
            Subscription::Session(session) => {
                let (last_seen, timing) = ((next_revision - 1).max(0), Timing::default());
                WatcherState::Session(ClientSession { session, last_seen, timing })
            }
        }
    }
}

/// The watcher state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WatcherHead {
    watcher: u64,
    client: ClientId,
    action: u64,
    #[serde(with = "crate::scenario::as_line")]
    subscription: Subscription,
    node: Node,
    next_revision: i64,
    events: u64,
    ended: Option<Phrase>,
    is_slow: bool,
}

/// A scheduled connection attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Connect {
    pub(crate) watcher: u64,
    pub(crate) at_ns: u64,
}

impl Watcher {
    /// Whether the client of a session has died.
    pub fn has_vanished(&self) -> bool {
        self.ended == Some(VANISHED.into())
    }

    pub(crate) fn head(&self) -> WatcherHead {
        WatcherHead {
            watcher: self.watcher,
            client: self.client,
            action: self.action,
            subscription: self.subscription(),
            node: self.node,
            next_revision: self.next_revision(),
            events: self.events,
            ended: self.ended.clone(),
            is_slow: self.watch().is_some_and(|watch| watch.is_slow),
        }
    }

    pub(crate) fn resume(head: WatcherHead) -> Watcher {
        Watcher {
            watcher: head.watcher,
            client: head.client,
            action: head.action,
            state: WatcherState::new(head.subscription, head.next_revision, head.is_slow),
            node: head.node,
            stream: None,
            events: head.events,
            latest: VecDeque::new(),
            ended: head.ended,
        }
    }

    /// Whether the watcher is active and belongs to this client, and to `session` if one is given.
    pub(crate) fn is_in(&self, client: ClientId, session: Option<&Session>) -> bool {
        self.client == client
            && self.ended.is_none()
            && session.is_none_or(|session| self.client_name() == session.client_name())
    }

    /// Returns the watch, or the session with the state that the client has gathered.
    pub fn subscription(&self) -> Subscription {
        match &self.state {
            WatcherState::Watch(own) => Subscription::Watch(own.watch.clone()),
            WatcherState::Session(own) => Subscription::Session(own.session.clone()),
        }
    }

    /// Returns the command that started the watcher, as a user types it.
    pub fn typed(&self) -> String {
        match &self.state {
            WatcherState::Watch(own) => own.watch.to_string(),
            WatcherState::Session(own) => own.session.typed(),
        }
    }

    /// Returns the first revision or transaction that the client has not seen, or 0 if it has seen none. Traces and
    /// saved clusters contain the progress of watches and sessions in this form.
    pub fn next_revision(&self) -> i64 {
        match &self.state {
            WatcherState::Watch(own) => own.next_revision,
            WatcherState::Session(own) if own.last_seen == 0 => 0,
            WatcherState::Session(own) => own.last_seen + 1,
        }
    }

    fn receive(&mut self, answer: &WatchAnswer) {
        if let Some(reason) = answer.end_reason() {
            (self.stream, self.ended) = (None, Some(reason));
            return;
        }
        match &mut self.state {
            WatcherState::Watch(own) => {
                own.next_revision = own.watch.resumes_at(own.next_revision, answer);
            }
            WatcherState::Session(own) => own.remember(answer),
        }
        for event in answer.events() {
            if self.latest.len() == EVENTS_KEPT {
                self.latest.pop_front();
            }
            self.latest.push_back(event);
            self.events += 1;
        }
    }
}

impl Clients {
    /// Starts a watch or session. Returns `None` if there are too many watchers.
    pub(crate) fn start_watch(
        &mut self,
        client: ClientId,
        action: u64,
        node: Node,
        subscription: Subscription,
    ) -> Option<u64> {
        let running = self.watchers.values().filter(|one| one.ended.is_none()).count();
        if running >= WATCHERS_MAX {
            return None;
        }
        let watcher = self.next_watcher;
        self.next_watcher += 1;
        let one = Watcher {
            watcher,
            client,
            action,
            state: WatcherState::new(subscription, 0, false),
            node,
            stream: None,
            events: 0,
            latest: VecDeque::new(),
            ended: None,
        };
        self.watchers.insert(watcher, one);
        Some(watcher)
    }

    /// Connects a watcher. Returns the new stream number and the arrival time of the request.
    pub(crate) fn connect(&mut self, now_ns: u64, watcher: u64) -> Option<(u64, u64)> {
        let arrives_ns = now_ns + self.travel_ns();
        let stream = self.next_stream;
        let one = self.watchers.get_mut(&watcher)?;
        if one.ended.is_some() || one.stream.is_some() {
            return None;
        }
        one.stream = Some(stream);
        if let Some(session) = one.session_mut() {
            session.timing = Timing::new(now_ns);
        }
        self.next_stream += 1;
        Some((stream, arrives_ns))
    }

    /// Returns when a server's message on a stream arrives. Streams preserve order.
    pub(crate) fn stream_arrival(&mut self, now_ns: u64, stream: u64) -> u64 {
        let arrives_ns = now_ns + self.travel_ns();
        let busy_until_ns = self.listening(stream).and_then(|one| one.busy_until_ns(now_ns));
        let busy_ns = busy_until_ns.map_or(0, |_| self.stream.within(BUSY));
        let free_ns = self.stream_free_ns.get_or_default(stream);
        let takes_ns = busy_until_ns.map_or(0, |ns| ns.saturating_sub(*free_ns).min(busy_ns));
        *free_ns = arrives_ns.max(*free_ns + takes_ns + 1);
        *free_ns
    }

    /// Handles a response on a stream.
    pub(crate) fn receive(&mut self, stream: u64, answer: &WatchAnswer) {
        let Some(one) = self.listening_mut(stream) else { return };
        one.receive(answer);
        if one.client == ClientId::CONSOLE {
            self.received.extend(answer.events().iter().map(|event| event.mark()));
            self.received.drain(..self.received.len().saturating_sub(RECEIVED_KEPT));
        }
    }

    /// Breaks the streams to a server, and returns the reconnection attempts.
    pub(crate) fn break_streams(&mut self, now_ns: u64, node: Node) -> Vec<Connect> {
        let (nodes, streams) = (self.nodes, &mut self.stream_free_ns);
        let broken = self.watchers.values_mut().filter(|one| one.node == node);
        let broken = broken.filter_map(|one| Some((one.stream.take()?, one)));
        broken
            .map(|(stream, one)| {
                streams.remove(&stream);
                one.node = Node(one.node.0 % nodes + 1);
                Connect { watcher: one.watcher, at_ns: now_ns + RECONNECT_NS }
            })
            .collect()
    }

    /// Handles a refused connection, and returns the next attempt.
    pub(crate) fn refused(&mut self, now_ns: u64, stream: u64) -> Option<Connect> {
        let nodes = self.nodes;
        self.stream_free_ns.remove(&stream);
        let one = self.listening_mut(stream)?;
        one.stream = None;
        one.node = Node(one.node.0 % nodes + 1);
        Some(Connect { watcher: one.watcher, at_ns: now_ns + RECONNECT_NS })
    }

    /// Ends a client's watches, or only those in one session. Returns the streams to close and their servers.
    pub(crate) fn stop_watches(
        &mut self,
        client: ClientId,
        session: Option<&Session>,
    ) -> Vec<(u64, Node)> {
        let open = self.watchers.values_mut().filter(|one| one.is_in(client, session));
        open.filter_map(|one| {
            let why = if one.session().is_some() { VANISHED } else { text!("ended by the client") };
            one.ended = Some(why.into());
            Some((one.stream.take()?, one.node))
        })
        .collect()
    }

    /// Reconnects every watcher after a reload.
    pub(crate) fn reconnect_all(&mut self, now_ns: u64) -> Vec<Connect> {
        self.stream_free_ns.clear();
        let running = self.watchers.values_mut().filter(|one| one.ended.is_none());
        running
            .map(|one| {
                one.stream = None;
                Connect { watcher: one.watcher, at_ns: now_ns + RECONNECT_NS }
            })
            .collect()
    }

    /// Returns the watcher that owns a stream.
    pub(crate) fn listening(&self, stream: u64) -> Option<&Watcher> {
        self.watchers.values().find(|one| one.stream == Some(stream))
    }

    pub(super) fn listening_mut(&mut self, stream: u64) -> Option<&mut Watcher> {
        self.watchers.values_mut().find(|one| one.stream == Some(stream))
    }

    /// Looks up a watcher by number.
    pub fn watcher(&self, watcher: u64) -> Option<&Watcher> {
        self.watchers.get(&watcher)
    }

    /// All watchers, oldest first.
    pub fn watchers(&self) -> impl DoubleEndedIterator<Item = &Watcher> {
        self.watchers.values()
    }
}
