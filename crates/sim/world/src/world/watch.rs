//! Connects watches and sessions, delivers their responses and handles disconnects.

use std::sync::Arc;

use super::World;
use crate::base::{ClientId, Node};
use crate::check::{SessionOpened, WatchOpened};
use crate::client::{ClientSession, ClientWatch, Watcher, WatcherState};
use crate::engine::ClientError;
use crate::engine::{Session, Subscription, WatchAnswer};
use crate::machine::{Input, StreamInput};
use crate::queue::Due;
use crate::trace::TraceEvent;

impl World {
    /// Starts a watch or session and returns the watcher number, or `None` if there are too many watchers.
    pub(super) fn subscribe(
        &mut self,
        client: ClientId,
        action: u64,
        node: Node,
        subscription: Subscription,
    ) -> Option<u64> {
        let watcher = self.clients.start_watch(client, action, node, subscription)?;
        self.watch_connects(watcher);
        Some(watcher)
    }

    /// Ends the console's watches, or only the given session.
    pub(crate) fn unwatch(&mut self, session: Option<&Session>) {
        for (stream, node) in self.clients.stop_watches(ClientId::CONSOLE, session) {
            self.checks.watch_closed(stream);
            let payload = StreamInput::Close;
            self.queue.push(self.now_ns + 1, Due::WatchArrival { stream, node, payload });
        }
    }

    pub(super) fn watch_connects(&mut self, watcher: u64) {
        let Some((stream, arrives_ns)) = self.clients.connect(self.now_ns, watcher) else { return };
        let one = self.clients.watcher(watcher).expect("it has just connected");
        let (&Watcher { client, node, .. }, from_revision) = (one, one.next_revision());
        let payload = match &one.state {
            WatcherState::Watch(ClientWatch { watch, .. }) => {
                self.checks.watch_opened(WatchOpened {
                    watcher,
                    stream,
                    node,
                    watch,
                    from_revision,
                });
                StreamInput::OpenWatch { watch: watch.clone(), from_revision, client }
            }
            &WatcherState::Session(ClientSession { ref session, last_seen, .. }) => {
                self.checks.session_opened(SessionOpened {
                    watcher,
                    client,
                    stream,
                    session,
                    last_seen,
                });
                StreamInput::OpenSession { session: session.clone(), last_seen, client }
            }
        };
        self.queue.push(arrives_ns, Due::WatchArrival { stream, node, payload });
        self.record(TraceEvent::WatchOpened { watcher, stream, node, from_revision });
        if self.has_connections() {
            self.schedule_timer_check(watcher);
        }
    }

    pub(super) fn watch_arrives(&mut self, stream: u64, node: Node, payload: StreamInput) {
        let mut is_reachable = self.machine(node).is_up();
        if let StreamInput::OpenSession { session, client, .. } = &payload {
            if self.clients.listening(stream).is_none() {
                // The connection broke before the message arrived, so no client would receive a response.
                return;
            }
            is_reachable &= !self.is_cut_off(*client, session, node);
        }
        if is_reachable {
            self.feed(node, Input::Watch { stream, payload });
        } else {
            self.watch_ended(stream, None);
        }
    }

    /// Handles a stream that a server has rejected or ended.
    pub(super) fn watch_ended(&mut self, stream: u64, why: Option<ClientError>) {
        self.external_stream_ended(stream, why);
        if self.has_connections() {
            if let Some(watcher) = self.clients.listening(stream).map(|one| one.watcher) {
                self.lose_connection(watcher);
            }
            return;
        }
        self.lose_responses_behind_messages(stream);
        if let Some(again) = self.clients.refused(self.now_ns, stream) {
            self.record(TraceEvent::WatchBroken { watcher: again.watcher });
            self.queue.push(again.at_ns, Due::WatchConnect { watcher: again.watcher });
        }
    }

    /// A closed stream drops its messages in flight. A session's responses share their TCP connection, so no response
    /// may arrive after a dropped watch event, or without the watch that it sets.
    fn lose_responses_behind_messages(&mut self, stream: u64) {
        let Some(own) = self.clients.listening(stream).and_then(Watcher::session) else { return };
        // The next connection repeats the handshake. A client must still learn that its first `addauth` has failed.
        let is_handshake = |answer| own.session.accepted_timeout_ns(answer).is_some();
        let dropped = self.queue.on_stream(stream).find(|(_, answer)| !is_handshake(answer));
        if let Some((dropped_ns, _)) = dropped {
            self.clients.lose_responses(stream, dropped_ns, &self.no_answer().broken);
        }
    }

    pub(super) fn watch_receives(&mut self, stream: u64, answer: Arc<WatchAnswer>) {
        let listening = self.clients.listening(stream).map(|one| (one.watcher, one.node));
        let Some((watcher, node)) = listening else {
            return self.external_receives(stream, answer);
        };
        self.note_message(watcher, &answer);
        self.clients.receive(stream, &answer);
        self.checks.watch_received(stream, &answer);
        self.record(TraceEvent::WatchReceived { stream, answer: Arc::clone(&answer) });
        if self.has_connections() {
            return self.session_receives(watcher, &answer);
        }
        let again =
            answer.compacted().and_then(|to| self.clients.begin_anew(self.now_ns, watcher, to));
        if let Some(again) = again {
            self.queue.push(again.at_ns, Due::WatchConnect { watcher: again.watcher });
        }
        let payload = StreamInput::Taken(1);
        self.queue.push(self.now_ns + 1, Due::WatchArrival { stream, node, payload });
    }

    /// Whether a server's message is in flight to a stream.
    pub fn has_message_for(&self, stream: u64) -> bool {
        self.queue.on_stream(stream).next().is_some()
    }

    /// Breaks all streams to a server that went down.
    pub(super) fn break_streams(&mut self, node: Node) {
        for stream in self.clients.streams_to(node) {
            self.external_stream_ended(stream, None);
        }
        for again in self.clients.break_streams(self.now_ns, node) {
            self.record(TraceEvent::WatchBroken { watcher: again.watcher });
            self.queue.push(again.at_ns, Due::WatchConnect { watcher: again.watcher });
        }
    }

    pub(super) fn take_watch_answer(&mut self, stream: u64, answer: Arc<WatchAnswer>) {
        let arrives_ns = self.clients.stream_arrival(self.now_ns, stream);
        self.queue.push(arrives_ns, Due::WatchResponse { stream, answer });
    }
}
