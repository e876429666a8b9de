//! Starts a new cluster, with the steps of any other change of members.
//!
//! ```text
//! found ─▶ the founder is the only voter ─▶ all have caught up ─▶ it promotes them ─▶ the leader takes requests
//!          and the others are learners                            one by one
//! ```
//!
//! `found` only saves a snapshot, which is atomic. `directory.rs` derives the rest from that snapshot. Until the last
//! promotion, `Identity::is_founding` holds requests back. A founder that is wiped and founds again therefore
//! acknowledges nothing, because the other initial members already belong to a cluster.

use raft::NodeId;

use super::{Replica, directory};
use crate::api::error::require;
use crate::{Disk, Error, ReplicaConfig, StateMachine};

impl<M: StateMachine> Replica<M> {
    /// Creates a new cluster in the directory of the first [initial member](ReplicaConfig::initial_members). Then
    /// [`open`](Replica::open) all initial members. The cluster has a leader once they all have received the state of
    /// `machine`, which can come from a backup.
    ///
    /// **Call it once for a cluster, when you set it up, and never because a disk is empty.** A wiped disk is empty
    /// too, and needs only `open`. List all members that you plan to have: a second founding then acknowledges nothing
    /// while one of them still has its log, and [`receive`](Replica::receive) reports the mistake. A list of one has no
    /// such guard.
    ///
    /// The call returns [`Error::Invalid`] for any other replica, and for a directory that has belonged to a cluster.
    /// After a power cut in the call, the cluster is founded entirely or not at all, so call it again and accept that
    /// error. If a log is lost before the first write, the founding may never end: delete all directories, and start
    /// again.
    ///
    /// ```
    /// use quorarium_core::{Disk, Error, Replica, ReplicaConfig, Store};
    ///
    /// let disk = &mut Disk::new();
    /// let store = Store::open(disk, "/db")?;
    /// let config = ReplicaConfig::new(1, &[1, 2, 3]);
    /// Replica::found(disk, "/log", &config, &store)?;
    /// assert!(matches!(Replica::found(disk, "/log", &config, &store), Err(Error::Invalid(_))));
    ///
    /// let replica = Replica::open(disk, "/log", &config, store)?;
    /// assert_eq!(replica.leader(), None, "it waits for replicas 2 and 3");
    /// # Ok::<(), Error>(())
    /// ```
    pub fn found(
        disk: &mut Disk,
        directory: &str,
        config: &ReplicaConfig,
        machine: &M,
    ) -> Result<(), Error> {
        config.check()?;
        require(
            config.initial_members.first() == Some(&config.id),
            "only the first initial member founds a cluster: the others only open",
        )?;
        disk.undo_on_error(|disk| directory::found(disk, directory, config, machine))
    }

    /// Returns the initial member to promote now. Two voters survive no lost log, so that step waits until the next can
    /// follow.
    pub(super) fn next_founding_voter(&self) -> Option<NodeId> {
        if !self.state.identity.is_founding {
            return None;
        }
        let learners = self.members().learners;
        let committed = self.node.log().committed();
        let are_ready = learners.iter().all(|id| self.has_caught_up(*id, committed));
        learners.first().copied().filter(|_| are_ready)
    }

    /// The followers learn of the end from the leader's next message.
    pub(super) fn end_founding(&mut self) {
        if self.state.identity.is_founding && self.has_own_commit() {
            self.state.identity.is_founding = !self.members().learners.is_empty();
        }
    }
}
