//! Isolates simulated clients. They lose their connection immediately, and their attempts to reconnect fail.

use super::World;
use crate::base::{ClientId, ClientSelector, Node};
use crate::engine::{Operation, Session};
use crate::machine::StreamInput;
use crate::queue::Due;

impl World {
    pub(crate) fn isolate_client(&mut self, who: &ClientSelector, node: Node) {
        self.fired.insert("isolate client");
        self.clients.cuts.cut(who, node);
        for request in self.clients.held_by(node) {
            let is_cut_off = |one: &Operation| {
                let session = one.command.session();
                session.is_some_and(|session| self.is_cut_off(one.client, &session, node))
            };
            if self.clients.pending(request).is_some_and(is_cut_off) {
                self.stop_waiting(request, &self.no_answer().broken);
            }
        }
        while let Some((stream, node)) = self.stream_across_cut() {
            let payload = StreamInput::Close;
            self.queue.push(self.now_ns + 1, Due::WatchArrival { stream, node, payload });
            self.watch_ended(stream, None);
        }
    }

    fn stream_across_cut(&self) -> Option<(u64, Node)> {
        let mut cut = self.clients.watchers().filter(|one| {
            one.session().is_some_and(|own| self.is_cut_off(one.client, &own.session, one.node))
        });
        cut.find_map(|one| Some((one.stream?, one.node)))
    }

    pub(super) fn is_cut_off(&self, client: ClientId, session: &Session, node: Node) -> bool {
        !client.is_automatic() && self.clients.cuts.is_cut(None, session.client_name(), node)
    }

    /// Whether a session's client reaches a server that has accepted it. Only an ensemble tells the client so.
    pub fn is_connected(&self, watcher: &crate::client::Watcher) -> bool {
        let is_cut_off = watcher
            .session()
            .is_some_and(|own| self.is_cut_off(watcher.client, &own.session, watcher.node));
        !is_cut_off
            && if self.has_connections() {
                watcher.is_connected()
            } else {
                watcher.stream.is_some()
            }
    }
}
