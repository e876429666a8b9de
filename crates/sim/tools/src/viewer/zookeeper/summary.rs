//! Builds the ensemble's part of the cluster view: each member's state.

use ::zookeeper::server::quorum::{PeerState, ZabState};
use sim::base::{MILLISECOND_NS, Role, Timer};
use sim::machine::Machine;
use sim::scenario::ClusterSpec;
use sim::view::{NodeView, ZabPhase};

use super::ensemble::peer;

/// Steps of the ring that shows how long a leader has been silent. Its deadline does not fall on a tick.
const RING_STEPS: u32 = 50;

/// Shows a member by its own state. The simulator counts a server as leader only once it serves.
pub(crate) fn member(spec: &ClusterSpec, now_ns: u64, machine: &Machine, node: &mut NodeView) {
    let Some(peer) = peer(machine) else { return };
    node.role = match peer.state() {
        PeerState::Looking => Role::Candidate,
        PeerState::Leading => Role::Leader,
        PeerState::Following | PeerState::Observing => Role::Follower,
    };
    node.is_learner = peer.state() == PeerState::Observing;
    node.phase = Some(match peer.zab_state() {
        ZabState::Election => ZabPhase::Election,
        ZabState::Discovery => ZabPhase::Discovery,
        ZabState::Synchronization => ZabPhase::Synchronization,
        ZabState::Broadcast => ZabPhase::Broadcast,
    });
    let Some(gives_up_ms) = peer.gives_up_ms() else { return };
    let settings = spec.engine.zookeeper();
    let is_serving = peer.zab_state() == ZabState::Broadcast;
    let ticks = if is_serving { settings.sync_limit } else { settings.init_limit };
    let deadline_ns = u64::try_from(gives_up_ms).unwrap_or(0).saturating_mul(MILLISECOND_NS);
    let left_ns = deadline_ns.saturating_sub(machine.clock_ns(now_ns));
    let left = left_ns.div_ceil(spec.tick_ns * u64::from(ticks) / u64::from(RING_STEPS));
    let elapsed = RING_STEPS.saturating_sub(u32::try_from(left).unwrap_or(RING_STEPS));
    node.election = Timer { elapsed, timeout: RING_STEPS };
}
