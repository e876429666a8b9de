//! Simulated clients that are cut off: they lose their connection at once, and try in vain to get another one.

use super::World;
use crate::client::Who;
use crate::engine::Watch;
use crate::machine::WatchSaid;
use crate::queue::Due;
use crate::scenario::Node;

impl World {
    pub(crate) fn isolate_client(&mut self, who: &Who, node: Node) {
        self.fired.insert("isolate client");
        self.clients.cuts.cut(who, node);
        for request in self.clients.held_by(node) {
            let session = self.clients.pending(request).and_then(|one| one.command.session());
            if session.is_some_and(|session| self.is_cut_off(&session, node)) {
                self.stop_waiting(request, self.no_answer().broken);
            }
        }
        while let Some((stream, node)) = self.stream_across_cut() {
            let said = WatchSaid::Close;
            self.queue.push(self.now_ns + 1, Due::WatchArrival { stream, node, said });
            self.watch_ended(stream, None);
        }
    }

    fn stream_across_cut(&self) -> Option<(u64, Node)> {
        let mut cut = self.clients.watchers().filter(|one| self.is_cut_off(&one.watch, one.node));
        cut.find_map(|one| Some((one.stream?, one.node)))
    }

    pub(super) fn is_cut_off(&self, session: &Watch, node: Node) -> bool {
        self.clients.cuts.is_cut(None, session.client_name(), node)
    }
}
