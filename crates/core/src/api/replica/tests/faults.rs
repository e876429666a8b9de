//! The seeded faults that the published test cluster lacks: lost and damaged logs, very old messages, and changes of
//! members and leaders.

use std::collections::BTreeSet;

use super::cluster::{Cluster, Failure, Faults, Loss};
use crate::{Disk, Error};

impl Cluster {
    pub(super) fn inject_fault(&mut self, faults: Faults) -> Result<(), Failure> {
        self.forget_old_voters();
        self.network.inject_fault();
        let id = self.network.any_host();
        match self.network.roll(100) {
            0..=3 => self.change_members(faults),
            4..=6 if self.can_spare(id) => self.lose_log(id)?,
            4 | 5 if self.now == 0 => {
                self.counts.new_foundings += 1;
                self.found();
            }
            4..=6 if faults == Faults::AnyLoss => self.lose_log(id)?,
            7..=10 => {
                let first = self.network.roll(self.archive.len() + 1);
                self.repeat_messages(id, first);
            }
            11..=13 => self.transfer_leadership(id),
            _ => {}
        }
        // A stalled replica collects several changes of members, and then saves them at once.
        if self.network.hosts.values().any(|host| host.stalled_steps > 0) {
            self.change_members(faults);
        }
        Ok(())
    }

    fn transfer_leadership(&mut self, target: u64) {
        for leader in self.network.leading() {
            let requested = self.replica(leader).transfer_leadership(target);
            assert!(
                matches!(requested, Ok(_) | Err(Error::Busy | Error::Invalid(_))),
                "{requested:?}"
            );
        }
    }

    /// Asks each leader for a random change. A third of the changes are about the leader itself.
    fn change_members(&mut self, faults: Faults) {
        for leader in self.network.leading() {
            let any = 1 + self.network.roll(self.machines.len() + 1) as u64;
            let id = if self.network.roll(3) == 0 { leader } else { any.min(self.machines_max) };
            let is_voter = self.replica(leader).members().voters.contains(&id);
            let is_added = !is_voter && self.network.roll(4) > 0;
            let possible = self.voters_after(id, is_added);
            // A leader learns of a loss too late to reject the change itself.
            let is_safe = possible.iter().all(|it| self.has_intact_majority(it, raft::NONE));
            if faults == Faults::All && !is_safe {
                continue;
            }
            let requested = if is_added {
                self.replica(leader).add_voter(id)
            } else if self.network.roll(2) == 0 {
                self.replica(leader).add_learner(id)
            } else {
                self.replica(leader).remove_member(id)
            };
            match requested {
                Ok(_) => {
                    self.machine(id);
                    self.counts.leader_removals += usize::from(id == leader);
                    self.possible_voters.extend(possible);
                }
                Err(error) => assert!(matches!(error, Error::Busy | Error::Invalid(_)), "{error}"),
            }
        }
    }

    /// A promotion can follow later changes, so a change may apply to any possible voters.
    fn voters_after(&self, id: u64, is_added: bool) -> BTreeSet<Vec<u64>> {
        let change = |voters: &Vec<u64>| {
            let others = voters.iter().copied().filter(|voter| *voter != id);
            Vec::from_iter(others.chain(is_added.then_some(id)).collect::<BTreeSet<_>>())
        };
        self.possible_voters.iter().map(change).filter(|voters| !voters.is_empty()).collect()
    }

    /// Whether the cluster must recover if this replica loses its log now.
    fn can_spare(&self, id: u64) -> bool {
        self.possible_voters.iter().all(|voters| self.has_intact_majority(voters, id))
    }

    /// A new member counts as intact, because the leader must not rely on it before it has caught up.
    fn has_intact_majority(&self, voters: &[u64], without: u64) -> bool {
        let has_lost =
            |id: &u64| *id == without || self.machines.get(id).is_some_and(|it| it.has_lost);
        voters.iter().filter(|id| !has_lost(id)).count() * 2 > voters.len()
    }

    /// Earlier and proposed voters no longer matter once all members have applied the leader's whole log.
    fn forget_old_voters(&mut self) {
        let [leader] = self.network.leading()[..] else { return };
        let leader = self.replica(leader);
        if !leader.requests.promotions().is_empty() {
            return;
        }
        let last = leader.node.log().last_id();
        let voters = leader.members().voters;
        let has_applied = |id: &u64| {
            let replica = self.network.replica(*id);
            replica.is_some_and(|it| it.applied == last.index && it.node.log().last_id() == last)
        };
        if voters.iter().all(has_applied) {
            self.possible_voters = BTreeSet::from([voters]);
        }
    }

    /// Cuts the power, and then wipes or damages the disk.
    fn lose_log(&mut self, id: u64) -> Result<(), Failure> {
        self.network.stop(id);
        self.observe(id)?;
        let mut disk = std::mem::take(&mut self.network.host(id).disk);
        let mut files = disk.device.files();
        files.retain(|(path, file)| {
            path.starts_with("/log/") && path != "/log/id" && disk.device.data_end(file.file) > 0
        });
        let kind = if files.is_empty() { 0 } else { self.network.roll(8) };
        match kind {
            0 | 1 => disk = Disk::new(),
            2 => remove_log(&mut disk, self.network.roll(2) == 0)
                .map_err(|error| error.to_string())?,
            _ => {
                let (path, file) = &files[self.network.roll(files.len())];
                let written = disk.read_range(path, 0..disk.device.data_end(file.file)).unwrap();
                let len = written.iter().rposition(|byte| *byte != 0).map_or(1, |last| last + 1);
                // The last records are the most likely to have only one other copy.
                let reach = if self.network.roll(2) == 0 { len } else { len.min(1000) };
                let offset = (len - 1 - self.network.roll(reach)) as u64;
                if kind == 3 {
                    disk.set_len(path, offset).and_then(|()| disk.sync(path)).unwrap();
                } else {
                    disk.device.corrupt(path, offset, 1 << self.network.roll(8)).unwrap();
                }
            }
        }
        *(if kind < 3 { &mut self.counts.wipes } else { &mut self.counts.damages }) += 1;
        self.counts.founder_wipes += usize::from(kind < 3 && self.founders == 1 && id == 1);
        self.counts.losses_during_changes += usize::from(self.possible_voters.len() > 1);

        let omits_founders = self.network.roll(2) == 0;
        let term = self.leaders.last_key_value().map_or(0, |(term, _)| *term);
        let loss =
            Loss { term, applied: self.applied, messages: self.archive.len(), is_noticed: false };
        // The replica may get the messages of its last catching up again, and may meet a deposed leader.
        let before = std::mem::replace(&mut self.machine(id).last_loss, loss);
        match self.network.roll(3) {
            0 => self.repeat_messages(id, before.messages),
            1 if !self.network.isolated.is_empty() => _ = self.network.isolated.insert(id),
            _ => {}
        }
        self.network.host(id).disk = disk;
        let machine = self.machine(id);
        machine.is_current = false;
        machine.has_lost = true;
        machine.omits_founders = omits_founders;
        Ok(())
    }

    /// Sends a replica a run of its earlier messages again, however old they are.
    fn repeat_messages(&mut self, id: u64, first: usize) {
        let old = self.archive[first..].iter().filter(|(_, to, _)| *to == id);
        self.network.in_flight.extend(old.take(40).cloned());
    }
}

/// Leaves the store and the ID.
fn remove_log(disk: &mut Disk, removes_state: bool) -> Result<(), Error> {
    if removes_state && disk.exists("/log/replica.state") {
        disk.remove("/log/replica.state")?;
    }
    for folder in ["/log/wal", "/log/snap"] {
        if disk.exists(folder) {
            for name in disk.list(folder)? {
                disk.remove(&format!("{folder}/{name}"))?;
            }
            disk.remove(folder)?;
        }
    }
    disk.sync("/log")
}
