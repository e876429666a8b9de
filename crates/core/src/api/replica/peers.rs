//! What a replica remembers about the other members, beside Raft's progress.

use raft::{NodeId, ProgressState, SnapshotStatus};

use super::Replica;
use super::rejoin::Barrier;
use crate::{Error, StateMachine};

/// A leader waits this many election timeouts for the response to a snapshot. The time doubles with each copy.
const SNAPSHOT_TIMEOUTS_MIN: u32 = 2;
const SNAPSHOT_TIMEOUTS_MAX: u32 = 16;

#[derive(Debug, Default)]
pub(super) struct Peer {
    pub(super) id: NodeId,
    /// The nonce in its last message, or 0. Raft's match index comes only from messages with this nonce.
    pub(super) nonce: u64,
    /// Whether it had caught up when it sent that message, and that was within an election timeout.
    pub(super) is_current: bool,
    silent_ticks: u32,
    pub(super) barrier: Option<Barrier>,
    /// The ticks since the last snapshot was sent, and the snapshots that have had no response in time.
    snapshot_ticks: u32,
    late_snapshots: u32,
}

#[derive(Debug, Default)]
pub(super) struct Peers(Vec<Peer>);

impl Peers {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Peer> {
        self.0.iter()
    }

    /// Adds the peer if it is unknown.
    pub(super) fn get_mut(&mut self, id: NodeId) -> &mut Peer {
        let at = self.0.iter().position(|peer| peer.id == id).unwrap_or(self.0.len());
        if at == self.0.len() {
            self.0.push(Peer { id, ..Peer::default() });
        }
        &mut self.0[at]
    }

    /// A member that stays silent may have lost its disk.
    pub(super) fn tick(&mut self, election_ticks: u32) {
        for peer in &mut self.0 {
            peer.silent_ticks = peer.silent_ticks.saturating_add(1);
            peer.is_current &= peer.silent_ticks <= election_ticks;
        }
    }

    pub(super) fn retain(&mut self, is_member: impl Fn(NodeId) -> bool) {
        self.0.retain(|peer| is_member(peer.id));
    }
}

impl<M: StateMachine> Replica<M> {
    pub(super) fn note_sender(&mut self, id: NodeId, nonce: u64, is_current: bool) {
        if self.node.progress(id).is_none() {
            return;
        }
        let peer = self.peers.get_mut(id);
        peer.is_current = is_current;
        peer.silent_ticks = 0;
        let before = std::mem::replace(&mut peer.nonce, nonce);
        // The member has restarted, perhaps without its log. Nonces have no order, so a late message also ends up here.
        if before != 0 && before != nonce {
            self.node.reset_progress(id);
        }
    }

    /// Counts the voters that are known to have caught up, with this leader.
    pub(super) fn count_current(&self, voters: &[NodeId]) -> usize {
        let others = self.peers.iter().filter(|peer| peer.is_current).map(|peer| peer.id);
        others.chain([self.id()]).filter(|id| voters.contains(id)).count()
    }

    /// Raft sends nothing but heartbeats to a follower that waits for a snapshot. This ends the wait, so that Raft probes
    /// the follower, and sends another snapshot if it needs one.
    pub(super) fn tick_snapshots(&mut self) -> Result<(), Error> {
        let mut ended = Vec::new();
        for (id, progress) in self.node.members().filter(|(id, _)| *id != self.config.id) {
            let peer = self.peers.get_mut(id);
            if progress.state == ProgressState::Replicate {
                peer.late_snapshots = 0;
            }
            if progress.state != ProgressState::Snapshot {
                peer.snapshot_ticks = 0;
                continue;
            }
            peer.snapshot_ticks += 1;
            let timeouts = SNAPSHOT_TIMEOUTS_MIN << peer.late_snapshots;
            let is_late = peer.snapshot_ticks >= timeouts * self.config.election_ticks;
            peer.late_snapshots += u32::from(is_late && timeouts < SNAPSHOT_TIMEOUTS_MAX);
            // Raft keeps waiting after the response if the log has been compacted again meanwhile.
            if is_late || progress.match_index >= progress.pending_snapshot {
                peer.snapshot_ticks = 0;
                ended.push(id);
            }
        }
        let mut finish = |id| self.input(|node| node.report_snapshot(id, SnapshotStatus::Finish));
        ended.into_iter().try_for_each(&mut finish)
    }
}
