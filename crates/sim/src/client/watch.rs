//! Watches of clients: streams that find another server when their own goes away.
//!
//! A watcher is one watch of one client. Each connection that it makes is a stream with a number of
//! its own; after a break it comes back a little later, at the next server, and asks for everything
//! after the last revision that it was told. It ends when the client says so, or when a server
//! refuses: then the history that it wanted is compacted.

use std::collections::VecDeque;

use phrase::{Phrase, Text, say, text};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::session::Timing;
use super::{CONSOLE, Clients, Operation};
use crate::engine::{Heard, Watch, WatchAnswer, WatchEvent};
use crate::scenario::{MILLISECOND_NS, Node, Received, SECOND_NS, Span};

/// Watches at a time; a further one is refused.
pub const WATCHERS_MAX: usize = 256;
/// Events that a watcher still shows.
const EVENTS_KEPT: usize = 64;
/// Events of the console's watches that can still be expected.
const RECEIVED_KEPT: usize = 100_000;
/// How long a client waits before it connects again.
pub(crate) const RECONNECT_NS: u64 = 100 * MILLISECOND_NS;
/// How long a slow client is busy with what it heard before it hears more: less comes through than
/// a busy cluster has to tell …
const BUSY: Span = Span::milliseconds(100, 900);
/// … for the first part of every such time; then it hears all that has piled up.
const CYCLE_NS: u64 = 25 * SECOND_NS;
const SLOW_NS: u64 = 18 * SECOND_NS;

/// What became of a client that died without a word. Its server knows nothing of it.
const VANISHED: Text = text!("the client is gone: its server ends the session after the timeout");

/// A watch of a client.
#[derive(Clone, Debug)]
pub struct Watcher {
    /// Its number, unique in a run.
    pub watcher: u64,
    /// Whose.
    pub client: u32,
    /// The action that it came from; 0 for loads.
    pub action: u64,
    /// What it watches.
    pub watch: Watch,
    /// The server that it is connected to, or tries.
    pub node: Node,
    /// The stream that it listens to; `None` between two connections.
    pub stream: Option<u64>,
    /// The next revision that it wants to hear of; 0 as long as any will do.
    pub next_revision: i64,
    /// Events so far.
    pub events: u64,
    /// The last of them, oldest first.
    pub latest: VecDeque<WatchEvent>,
    /// Why it ended, in the server's words.
    pub ended: Option<Phrase>,
    /// Its client is slow now and then.
    is_slow: bool,
    pub(super) timing: Timing,
}

/// What of it goes into the head.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WatcherHead {
    watcher: u64,
    client: u32,
    action: u64,
    #[serde(with = "crate::scenario::as_line")]
    watch: Watch,
    node: Node,
    next_revision: i64,
    events: u64,
    ended: Option<Phrase>,
    is_slow: bool,
}

/// A connection that is to be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Connect {
    pub(crate) watcher: u64,
    pub(crate) at_ns: u64,
}

impl Watcher {
    pub(crate) fn head(&self) -> WatcherHead {
        WatcherHead {
            watcher: self.watcher,
            client: self.client,
            action: self.action,
            watch: self.watch.clone(),
            node: self.node,
            next_revision: self.next_revision,
            events: self.events,
            ended: self.ended.clone(),
            is_slow: self.is_slow,
        }
    }

    pub(crate) fn resume(head: WatcherHead) -> Watcher {
        Watcher {
            watcher: head.watcher,
            client: head.client,
            action: head.action,
            watch: head.watch,
            node: head.node,
            stream: None,
            next_revision: head.next_revision,
            events: head.events,
            latest: VecDeque::new(),
            ended: head.ended,
            is_slow: head.is_slow,
            timing: Timing::default(),
        }
    }

    /// Until when its client is slow, if it is.
    fn busy_until_ns(&self, now_ns: u64) -> Option<u64> {
        let begins_ns = now_ns / CYCLE_NS * CYCLE_NS;
        let until_ns = begins_ns + SLOW_NS;
        (self.is_slow && now_ns < until_ns).then_some(until_ns)
    }

    /// Whether it goes on, and is of this client, or of that one of its sessions.
    pub(super) fn is_in(&self, client: u32, session: Option<&Watch>) -> bool {
        self.client == client
            && self.ended.is_none()
            && session.is_none_or(|session| self.watch.is_of_client(session))
    }

    /// How far it is, in words.
    fn stands(&self) -> Phrase {
        let (watch, events) = (self.watch.typed(), self.events);
        match &self.ended {
            Some(why) => say!("{watch}: {events} received, {why}"),
            None => say!("{watch}: {events} received"),
        }
    }

    fn hear(&mut self, answer: &WatchAnswer) -> Option<i64> {
        if let Some(watch) = self.watch.after(answer) {
            self.watch = watch;
        }
        let (is_first, up_to) = match answer.heard() {
            Heard::Changes { is_first, up_to } => (is_first, up_to),
            Heard::Ended { reason, compacted } => {
                self.stream = None;
                self.ended = Some(reason);
                return compacted;
            }
        };
        for event in answer.events() {
            if self.latest.len() == EVENTS_KEPT {
                self.latest.pop_front();
            }
            self.latest.push_back(event);
            self.events += 1;
        }
        // That a watch is in place says nothing of what it will tell, unless it asked for whatever
        // comes next.
        if let Some(revision) = up_to.filter(|_| !is_first || self.next_revision == 0) {
            self.next_revision = self.next_revision.max(revision + 1);
        }
        None
    }
}

impl Clients {
    /// Begins a watch; `None` if there are too many.
    pub(crate) fn start_watch(
        &mut self,
        client: u32,
        action: u64,
        node: Node,
        watch: Watch,
    ) -> Option<u64> {
        let running = self.watchers.values().filter(|one| one.ended.is_none()).count();
        if running >= WATCHERS_MAX {
            return None;
        }
        let watcher = self.next_watcher;
        self.next_watcher += 1;
        let next_revision = watch.first_revision();
        let one = Watcher {
            watcher,
            client,
            action,
            watch,
            node,
            stream: None,
            next_revision,
            events: 0,
            latest: VecDeque::new(),
            ended: None,
            is_slow: false,
            timing: Timing::default(),
        };
        self.watchers.insert(watcher, one);
        Some(watcher)
    }

    /// A watcher connects: gives the new stream's number and when its request arrives.
    pub(crate) fn connect(&mut self, now_ns: u64, watcher: u64) -> Option<(u64, u64)> {
        let arrives_ns = now_ns + self.travel_ns();
        let stream = self.next_stream;
        let one = self.watchers.get_mut(&watcher)?;
        if one.ended.is_some() || one.stream.is_some() {
            return None;
        }
        one.stream = Some(stream);
        one.timing = Timing::new(now_ns);
        self.next_stream += 1;
        Some((stream, arrives_ns))
    }

    /// When something that a server says on a stream arrives: after what it said before.
    pub(crate) fn stream_arrival(&mut self, now_ns: u64, stream: u64) -> u64 {
        let arrives_ns = now_ns + self.travel_ns();
        let busy_until_ns = self.listening(stream).and_then(|one| one.busy_until_ns(now_ns));
        let busy_ns = busy_until_ns.map_or(0, |_| self.stream.within(BUSY));
        let free_ns = self.stream_free_ns.get_or_default(stream);
        let takes_ns = busy_until_ns.map_or(0, |ns| ns.saturating_sub(*free_ns).min(busy_ns));
        *free_ns = arrives_ns.max(*free_ns + takes_ns + 1);
        *free_ns
    }

    /// From now on its client is slow to listen now and then.
    pub(crate) fn slow_down(&mut self, watcher: u64) {
        if let Some(one) = self.watchers.get_mut(&watcher) {
            one.is_slow = true;
        }
    }

    /// A response arrived; gives up to which revision history is gone, where the watch ended for that.
    pub(crate) fn hear(&mut self, stream: u64, answer: &WatchAnswer) -> Option<i64> {
        if self.listening(stream)?.client == CONSOLE {
            self.received.extend(answer.events().iter().map(|event| event.mark()));
            self.received.drain(..self.received.len().saturating_sub(RECEIVED_KEPT));
        }
        self.listening_mut(stream)?.hear(answer)
    }

    /// Whether one of the console's watches received this; if not, how each of them stands.
    pub(crate) fn find_received(&self, wanted: &Received) -> Result<(), Phrase> {
        let own = || self.watchers.values().filter(|one| one.client == CONSOLE);
        let came = |key: &str, value: Option<&str>| {
            let wanted = digest(key.as_bytes(), value.map(str::as_bytes));
            self.received.iter().any(|(_, found)| *found == wanted)
        };
        let is_there = match wanted {
            Received::Put { key, value } => came(key, Some(value)),
            Received::Delete { key } => came(key, None),
            Received::Revision(wanted) => self.received.iter().any(|(at, _)| at == wanted),
            Received::Compacted(revision) => {
                let why = Some(compacted(*revision));
                own().any(|one| one.ended == why)
            }
        };
        if is_there {
            return Ok(());
        }
        let mut found: Vec<Phrase> = own().map(Watcher::stands).collect();
        if found.is_empty() {
            found.push(say!("there is no watch"));
        }
        let (known, events) = (self.received.len(), own().map(|one| one.events).sum::<u64>());
        if events > known as u64 {
            found.push(say!("only the last {known} events are known"));
        }
        Err(Phrase::join(found, text!("; ")))
    }

    /// The streams to a server broke; gives when their watchers connect again.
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

    /// One stream was refused: nobody is there.
    pub(crate) fn refused(&mut self, now_ns: u64, stream: u64) -> Option<Connect> {
        let nodes = self.nodes;
        self.stream_free_ns.remove(&stream);
        let one = self.listening_mut(stream)?;
        one.stream = None;
        one.node = Node(one.node.0 % nodes + 1);
        Some(Connect { watcher: one.watcher, at_ns: now_ns + RECONNECT_NS })
    }

    /// A watch of a load that was refused because of a compaction begins anew behind it, as another.
    pub(crate) fn begin_anew(
        &mut self,
        now_ns: u64,
        watcher: u64,
        compacted: i64,
    ) -> Option<Connect> {
        let one = self.watchers.get(&watcher)?;
        if one.client == CONSOLE {
            return None;
        }
        let (client, node, is_slow) = (one.client, one.node, one.is_slow);
        let watch = one.watch.starting_at(compacted);
        let again = self.start_watch(client, 0, node, watch)?;
        if is_slow {
            self.slow_down(again);
        }
        Some(Connect { watcher: again, at_ns: now_ns + RECONNECT_NS })
    }

    /// Whether a client's session goes on.
    pub(crate) fn is_watching(&self, client: u32, session: &Watch) -> bool {
        self.watchers.values().any(|one| one.is_in(client, Some(session)))
    }

    /// The connection on which an operation is answered that is asked in a session.
    pub(super) fn stream_of(&self, operation: &Operation) -> Option<u64> {
        if let Some(watcher) = operation.session {
            return self.watchers.get(&watcher)?.stream;
        }
        let session = operation.command.session()?;
        let own = self.watchers.values().find(|one| one.is_in(operation.client, Some(&session)));
        own?.stream
    }

    /// A client was told something in its session that was true after this revision.
    pub(crate) fn saw(&mut self, client: u32, session: &Watch, revision: i64) {
        let own = self.watchers.values_mut().find(|one| one.is_in(client, Some(session)));
        if let Some(one) = own {
            one.next_revision = one.next_revision.max(revision + 1);
        }
    }

    /// Ends the watches of a client, or those in one session; gives the streams to close, and where.
    pub(crate) fn stop_watches(
        &mut self,
        client: u32,
        session: Option<&Watch>,
    ) -> Vec<(u64, Node)> {
        let open = self.watchers.values_mut().filter(|one| one.is_in(client, session));
        open.filter_map(|one| {
            let why = if one.watch.is_session() { VANISHED } else { text!("ended by the client") };
            one.ended = Some(why.into());
            Some((one.stream.take()?, one.node))
        })
        .collect()
    }

    /// After a reload: every watcher connects again.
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

    /// The watcher that listens to a stream.
    pub(crate) fn listening(&self, stream: u64) -> Option<&Watcher> {
        self.watchers.values().find(|one| one.stream == Some(stream))
    }

    pub(super) fn listening_mut(&mut self, stream: u64) -> Option<&mut Watcher> {
        self.watchers.values_mut().find(|one| one.stream == Some(stream))
    }

    /// A watcher by its number.
    pub fn watcher(&self, watcher: u64) -> Option<&Watcher> {
        self.watchers.get(&watcher)
    }

    /// All watchers, oldest first.
    pub fn watchers(&self) -> impl DoubleEndedIterator<Item = &Watcher> {
        self.watchers.values()
    }
}

/// Why a watch ended that asked for history that is gone.
pub(crate) fn compacted(revision: i64) -> Phrase {
    say!("compacted up to revision {revision}")
}

/// A digest of a key and its new value; none for a deletion.
pub(crate) fn digest(key: &[u8], value: Option<&[u8]>) -> u64 {
    let key = xxh3_64_with_seed(key, u64::from(value.is_some()));
    xxh3_64_with_seed(value.unwrap_or_default(), key)
}
