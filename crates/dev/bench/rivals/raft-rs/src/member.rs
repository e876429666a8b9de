//! Drives one raft-rs node as its documentation and its `five_mem_node` example do, with in-memory storage: persist,
//! send, `advance`, apply.

use raft_rs::eraftpb::{ConfState, Message};
use raft_rs::storage::MemStorage;
use raft_rs::{Config, RawNode, Storage};
use slog::{Discard, Logger, o};

/// One raft-rs node.
pub(crate) struct Member {
    pub(crate) node: RawNode<MemStorage>,
    pub(crate) applied: u64,
    /// Whether the node has received input since it was last idle.
    pub(crate) is_awake: bool,
}

impl Member {
    pub(crate) fn new(config: &Config, voters: &[u64]) -> Member {
        let state = ConfState { voters: voters.to_vec(), ..ConfState::default() };
        let storage = MemStorage::new_with_conf_state(state);
        let logger = Logger::root(Discard, o!());
        let node = RawNode::new(config, storage, &logger).expect("the configuration makes sense");
        Member { node, applied: 0, is_awake: true }
    }

    /// Processes all of the node's pending work. Returns the number of finished reads.
    pub(crate) fn work(&mut self, wire: &mut Vec<Message>) -> usize {
        let node = &mut self.node;
        let mut reads = 0;
        while node.has_ready() {
            let store = node.store().clone();
            let mut ready = node.ready();
            wire.extend(ready.take_messages());
            reads += ready.read_states().len();
            self.applied += ready.take_committed_entries().len() as u64;
            if !ready.entries().is_empty() {
                store.wl().append(ready.entries()).expect("entries follow one another");
            }
            if let Some(state) = ready.hs() {
                store.wl().set_hardstate(state.clone());
            }
            wire.extend(ready.take_persisted_messages());
            let mut light = node.advance(ready);
            if let Some(commit) = light.commit_index() {
                store.wl().mut_hard_state().set_commit(commit);
            }
            wire.extend(light.take_messages());
            self.applied += light.take_committed_entries().len() as u64;
            node.advance_apply();
        }
        reads
    }

    /// Drops all applied entries but the last few.
    pub(crate) fn compact(&self) {
        let store = self.node.store();
        if self.applied > store.first_index().expect("a log in memory answers") + 16 {
            store.wl().compact(self.applied - 8).expect("what was applied is in the log");
        }
    }
}
