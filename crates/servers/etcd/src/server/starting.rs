//! Fast-forwards the election timer at startup. An existing leader contacts a new server immediately, so the server
//! does not need to wait a full election timeout.
//!
//! The only member of a cluster skips all but one of its election ticks. Other servers dial their peers, and skip all
//! but two ticks if at least two peers connect within five seconds. A server with only one connected peer skips no
//! ticks.
//!
//! Source: etcd release-3.4, `etcdserver/server.go`, `adjustTicks`.

use ordered::Set;

use super::running::Running;
use super::{Effects, Fatal};

/// How long to wait for peers to connect.
const PATIENCE_NS: u64 = 5_000_000_000;

/// The state of the election timer fast-forward.
#[derive(Debug, Clone)]
pub(super) struct Starting {
    /// Whether this server is the only known member.
    pub(super) is_single_member: bool,
    until_ns: u64,
    /// The members that have opened a stream to this server.
    connected: Set<u64>,
}

impl Starting {
    pub(super) fn at(now_ns: u64, is_single_member: bool) -> Starting {
        Starting { is_single_member, until_ns: now_ns + PATIENCE_NS, connected: Set::new() }
    }
}

impl Running {
    /// Dials the other members, or fast-forwards immediately if there are none.
    pub(super) fn connect(&mut self, effects: &mut Effects) -> Result<(), Fatal> {
        if self.starting.is_single_member {
            return self.skip_ticks(self.config.election_ticks - 1);
        }
        effects.dials.extend(self.others());
        Ok(())
    }

    /// Handles a stream that a member opened, and dials back the first time.
    pub(super) fn dialed(&mut self, from: u64, effects: &mut Effects) {
        if !self.refuses_removed(from, effects) && self.starting.connected.insert(from) {
            effects.dials.push(from);
        }
    }

    /// Fast-forwards the election timer once enough peers are connected.
    pub(super) fn start_ahead(&mut self, now_ns: u64) -> Result<(), Fatal> {
        if now_ns >= self.starting.until_ns || self.starting.connected.len() < 2 {
            return Ok(());
        }
        self.starting.until_ns = now_ns;
        self.skip_ticks(self.config.election_ticks - 2)
    }

    fn skip_ticks(&mut self, ticks: u32) -> Result<(), Fatal> {
        for _ in 0..ticks {
            self.node.tick()?;
        }
        Ok(())
    }

    /// The IDs of the other known members.
    pub(super) fn others(&self) -> Vec<u64> {
        let mut others: Vec<u64> =
            self.applier.cluster().members().map(|member| member.id).collect();
        if others.is_empty() {
            others.extend(self.config.peers.iter().map(|peer| peer.id));
        }
        others.retain(|id| *id != self.member_id);
        others
    }
}
