//! Checks what leaders establish, propose and commit: Z6, Z7, R7 and W1.

use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::database::Database;
use ::zookeeper::server::quorum::{Members, ServerId};
use ::zookeeper::txn::{Logged, Txn};
use phrase::{say, text};
use sim_core::base::Node;
use sim_core::invariant::Invariant;

use super::super::database::check_ephemerals;
use super::super::history::ZxidPosition;
use super::super::{EPOCHS, number};
use super::{Ensemble, id};
use crate::CheckResults;

/// A server action that requires a transaction to be committed.
#[derive(Clone, Copy)]
pub(super) enum Act {
    IsEstablished,
    Commits,
    Serves,
}

/// A leader's state when it is established.
#[derive(Clone, Copy)]
pub(super) struct Established<'a> {
    pub(super) node: Node,
    pub(super) epoch: i64,
    /// The last transaction in the leader's history.
    pub(super) last: Zxid,
    /// The leader's database, if it is still at `last`.
    pub(super) database: Option<&'a Database>,
    pub(super) members: &'a Members,
}

/// The configuration that a transaction proposes.
fn proposed_members(logged: &Logged) -> Option<Members> {
    let Txn::SetData { data, is_reconfig: true, .. } = &logged.txn else { return None };
    std::str::from_utf8(data.as_deref()?).ok()?.parse().ok()
}

impl Ensemble {
    /// The newest epoch that has had an established leader, and that leader.
    fn newest(&self) -> Option<(i64, Node)> {
        self.leaders.last_key_value().map(|(epoch, node)| (*epoch, *node))
    }

    pub(super) fn established(&mut self, leader: Established<'_>, results: &mut CheckResults) {
        let Established { node, epoch, members, .. } = leader;
        // After a loss of data the epochs can start again below the newest one.
        let lacks_writes = leader.last < self.all[node.index()].acknowledged_before_election;
        if lacks_writes && results.loss_cause().is_some() {
            self.leaders.retain(|known, _| *known <= epoch);
        }
        let is_newest = self.newest().is_none_or(|(newest, _)| newest <= epoch);
        match self.leaders.insert(epoch, node) {
            None => results.exercised(Invariant::Z6),
            Some(other) => {
                let detail = say!("{node} and {other} both became leader in epoch {epoch}");
                self.violated(Invariant::Z6, &[node, other], Zxid::ZERO, detail, results);
            }
        }
        if self.leaders.len() > EPOCHS {
            self.leaders.pop_first();
        }
        self.note_removed(members);
        // Acknowledgements may be delayed for so long that a later leader already exists.
        if !is_newest {
            return self.check_committed(node, leader.last, Act::IsEstablished, results);
        }
        let last = self.check_history(leader, results);
        self.history.establish(last, leader.database);
        self.acknowledged = self.acknowledged.min(last);
        (self.members, self.next_members) = (Arc::new(members.clone()), None);
        self.check_disks(node, last, results);
    }

    /// Checks that a new leader's history has all committed transactions, and beyond those only the previous leader's
    /// proposals. Returns its last transaction.
    fn check_history(&mut self, leader: Established<'_>, results: &mut CheckResults) -> Zxid {
        let Established { node, epoch, last, .. } = leader;
        let Some(proposed) = self.history.last() else { return last };
        let (committed, acknowledged) = (self.history.committed, self.acknowledged);
        let begins = say!("{node} started epoch {epoch} after transaction {last}");
        let last = match self.history.place(last) {
            ZxidPosition::At(last) => last,
            ZxidPosition::Forgotten => last,
            // A step interrupted by a power loss may have written transactions without reporting them.
            ZxidPosition::Outside if last > proposed && self.may_be_unreported(last, epoch) => last,
            ZxidPosition::Outside => {
                let detail = say!("{begins}, which an earlier leader discarded");
                self.violated(Invariant::Z7, &[node], last, detail, results);
                last
            }
        };
        if last < acknowledged {
            let detail = say!("{begins}, but a client had seen {acknowledged}");
            self.violated(Invariant::W1, &[node], acknowledged, detail, results);
            results.entries_lost(node, &|write| write.index > number(last));
        } else if acknowledged != Zxid::ZERO {
            results.exercised(Invariant::W1);
        }
        if last < committed {
            let detail = say!("{begins}, but {committed} was committed");
            self.violated(Invariant::Z7, &[node], committed, detail, results);
        } else {
            results.exercised(Invariant::Z7);
        }
        last
    }

    /// Whether no leader before `epoch` was established after the one that proposed a transaction.
    fn may_be_unreported(&self, zxid: Zxid, epoch: i64) -> bool {
        let before = self.leaders.range(..epoch).next_back();
        before.is_none_or(|(before, _)| *before <= zxid.epoch())
    }

    /// Records that a server has assigned a zxid to a transaction.
    pub(super) fn proposed(
        &mut self,
        node: Node,
        zxid: Zxid,
        logged: Option<&Logged>,
        results: &mut CheckResults,
    ) {
        let epoch = zxid.epoch();
        if !self.check_leader(node, epoch, results) || self.newest() != Some((epoch, node)) {
            return;
        }
        self.history.propose(zxid, logged);
        if let Some(logged) = logged
            && let Some(newer) = self.moves.proposed(logged)
        {
            let session = logged.header.session;
            let detail = say!(
                "{node} proposed transaction {zxid} from an old connection of session {session:#x}, after write \
                 {newer} was acknowledged on a newer one"
            );
            self.violated(Invariant::Z3, &[node], zxid, detail, results);
        }
        if let Some(members) = logged.and_then(proposed_members) {
            self.note_removed(&members);
            self.next_members = Some((zxid, Arc::new(members)));
        }
    }

    /// Checks that a server that proposes or is followed in an epoch is that epoch's established leader.
    pub(super) fn check_leader(
        &mut self,
        node: Node,
        epoch: i64,
        results: &mut CheckResults,
    ) -> bool {
        let is_forgotten = self.leaders.first_key_value().is_some_and(|(first, _)| epoch < *first);
        let is_leader = self.leaders.get(&epoch) == Some(&node);
        if !is_leader && !is_forgotten {
            let detail = say!("{node} acts as leader in epoch {epoch} but was never established");
            self.violated(Invariant::Z6, &[node], Zxid::ZERO, detail, results);
        }
        is_leader
    }

    /// A leader has committed a transaction of its own epoch.
    pub(super) fn committed(&mut self, node: Node, zxid: Zxid, results: &mut CheckResults) {
        if self.newest() != Some((zxid.epoch(), node)) {
            return self.check_committed(node, zxid, Act::Commits, results);
        }
        let before = self.history.committed;
        if self.history.up_to(Zxid(zxid.0 - 1)) != Some(before) {
            let detail = say!("{node} committed transaction {zxid} right after {before}");
            self.violated(Invariant::Z7, &[node], zxid, detail, results);
        }
        self.history.committed = before.max(zxid);
        self.check_disks(node, zxid, results);
        if let Some((_, members)) = self.next_members.take_if(|(at, _)| *at <= zxid) {
            self.members = members;
            self.check_disks(node, zxid, results);
        }
        if let Some(state) = self.history.state(zxid) {
            check_ephemerals(node, &state, results);
        }
        let serving = self.all.iter().filter(|member| member.serves_in.is_some());
        self.history.release_before(serving.map(|member| member.applied).fold(before, Zxid::min));
    }

    /// Checks that a transaction that a server treats as committed is committed in the global order.
    pub(super) fn check_committed(
        &mut self,
        node: Node,
        zxid: Zxid,
        act: Act,
        results: &mut CheckResults,
    ) {
        let problem = match self.history.place(zxid) {
            ZxidPosition::Forgotten => return,
            ZxidPosition::At(at) if at <= self.history.committed => {
                return results.exercised(Invariant::Z7);
            }
            ZxidPosition::At(_) => text!("which is not committed"),
            ZxidPosition::Outside => text!("which a later leader discarded"),
        };
        let detail = match act {
            Act::IsEstablished => say!("{node} became leader with transaction {zxid}, {problem}"),
            Act::Commits => say!("{node} committed transaction {zxid}, {problem}"),
            Act::Serves => say!("{node} served transaction {zxid}, {problem}"),
        };
        self.violated(Invariant::Z7, &[node], zxid, detail, results);
    }

    /// Checks R7: a transaction is durable on a quorum of the configuration.
    fn check_disks(&mut self, node: Node, zxid: Zxid, results: &mut CheckResults) {
        if self.skips_syncs {
            return results
                .inconclusive(Invariant::R7, say!("servers do not fsync with forceSync=false"));
        }
        if zxid.counter() == 0 {
            return;
        }
        let has = |server: ServerId| {
            let member = usize::try_from(server - 1).ok().and_then(|index| self.all.get(index));
            member.is_some_and(|member| member.files.durable >= zxid)
        };
        if self.members.is_quorum(&has) {
            return results.exercised(Invariant::R7);
        }
        let (have, voters) = (self.members.voters().filter(|id| has(*id)), self.members.voters());
        let (have, voters) = (have.count(), voters.count());
        let detail = say!(
            "{node} committed transaction {zxid}, which is durable on only {have} of {voters} voters"
        );
        self.violated(Invariant::R7, &[node], zxid, detail, results);
    }

    fn note_removed(&mut self, members: &Members) {
        for (index, member) in self.all.iter_mut().enumerate() {
            member.may_be_removed |= !members.servers.contains_key(&id(Node::at(index)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three voters.
    struct Three(Ensemble, CheckResults);

    impl Three {
        /// n1 leads in epoch 1, and has proposed three transactions.
        fn new() -> Three {
            let mut three = Three(Ensemble::new(3), CheckResults::new());
            three.establish(1, 1, 0);
            for zxid in 0x1_0000_0001..=0x1_0000_0003 {
                three.0.proposed(Node(1), Zxid(zxid), None, &mut three.1);
            }
            three.have(&[1, 2], 0x1_0000_0003);
            three
        }

        fn establish(&mut self, node: u32, epoch: i64, last: i64) {
            let members =
                &"server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2".parse().expect("a list");
            let (node, last) = (Node(node), Zxid(last));
            self.0.established(
                Established { node, epoch, last, database: None, members },
                &mut self.1,
            );
        }

        fn have(&mut self, nodes: &[u32], zxid: i64) {
            for node in nodes {
                self.0.all[Node(*node).index()].files.durable = Zxid(zxid);
            }
        }

        fn commit(&mut self, zxid: i64) {
            self.0.committed(Node(1), Zxid(zxid), &mut self.1);
        }

        fn violated(&self) -> Vec<&'static str> {
            self.1.violations().iter().map(|violation| violation.invariant.id()).collect()
        }
    }

    #[test]
    fn a_second_leader_of_an_epoch_is_found() {
        let mut three = Three::new();
        three.establish(2, 2, 0x1_0000_0002);
        assert_eq!(three.violated(), [""; 0]);
        three.establish(3, 2, 0x1_0000_0002);
        assert_eq!(three.violated(), ["Z6"]);
    }

    #[test]
    fn a_leader_that_lacks_what_was_acknowledged_is_found_unless_a_disk_lost_it() {
        let mut three = Three::new();
        three.commit(0x1_0000_0001);
        three.0.acknowledged = Zxid(0x1_0000_0001);
        let mut wiped = Three(three.0.clone(), three.1.clone());
        three.establish(3, 2, 0);
        assert_eq!(three.violated(), ["W1", "Z7"]);
        wiped.1.disk_wiped(Node(2));
        wiped.establish(3, 2, 0);
        assert_eq!(wiped.violated(), [""; 0]);
        assert!(
            wiped.1.inconclusive_invariants().any(|(invariant, _)| invariant == Invariant::W1),
            "nor kept"
        );
    }

    #[test]
    fn a_replaced_leader_may_commit_only_what_its_successor_has() {
        let mut three = Three::new();
        three.establish(2, 2, 0x1_0000_0001);
        three.commit(0x1_0000_0001);
        assert_eq!(three.violated(), [""; 0]);
        three.commit(0x1_0000_0002);
        assert_eq!(three.violated(), ["Z7"]);
    }

    #[test]
    fn a_reconfiguration_needs_the_disks_of_both_quorums() {
        let mut three = Three::new();
        let next = "server.1=a:1:2\nserver.3=c:1:2".parse().expect("a list");
        three.0.next_members = Some((Zxid(0x1_0000_0002), Arc::new(next)));
        three.commit(0x1_0000_0001);
        assert_eq!(three.violated(), [""; 0]);
        three.commit(0x1_0000_0002);
        let detail = "n1 committed transaction 0x100000002, which is durable on only 1 of 2 voters";
        assert_eq!(three.1.violations()[0].detail, detail);
    }
}
