//! The seeded faults that the published test cluster lacks: lost and damaged logs, very old messages, and changes of
//! members and leaders.

use super::cluster::{Cluster, Failure, Faults, Loss};
use crate::{Disk, Error};

impl Cluster {
    pub(super) fn inject_fault(&mut self, faults: Faults) -> Result<(), Failure> {
        self.forget_old_voters();
        self.network.inject_fault();
        let id = self.network.any_host();
        match self.network.roll(100) {
            0..=3 => self.change_members(),
            4..=6 if self.can_spare(id) => self.lose_log(id)?,
            4..=6 if faults == Faults::AnyLoss && self.is_remembered(id) => self.lose_log(id)?,
            7..=10 => {
                let first = self.network.roll(self.archive.len() + 1);
                self.repeat_messages(id, first);
            }
            11..=13 => self.transfer_leadership(id),
            _ => {}
        }
        // A stalled replica collects several changes of members, and then saves them at once.
        if self.network.hosts.values().any(|host| host.stalled_steps > 0) {
            self.change_members();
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
    fn change_members(&mut self) {
        for leader in self.network.leading() {
            let any = 1 + self.network.roll(self.machines.len() + 1) as u64;
            let id = if self.network.roll(3) == 0 { leader } else { any.min(self.machines_max) };
            let before = self.replica(leader).members().voters;
            let mut voters = before.clone();
            voters.retain(|voter| *voter != id);
            let is_added = voters == before && self.network.roll(4) > 0;
            // A leader learns of a loss too late to reject the change itself.
            let has_loss = self.machines.values().any(|machine| machine.has_lost);
            let is_safe = |voters| self.has_current_majority(voters, raft::NONE);
            if has_loss && !(is_safe(&before) && is_safe(&voters)) {
                continue;
            }
            let requested = if is_added {
                voters.push(id);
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
                    self.possible_voters.push(voters);
                }
                Err(error) => assert!(matches!(error, Error::Busy | Error::Invalid(_)), "{error}"),
            }
        }
    }

    /// Whether the cluster must recover if this replica loses its log now.
    fn can_spare(&self, id: u64) -> bool {
        // The only founder is the only voter from the start.
        let is_founding = self.applied == 0 && self.founders > 1;
        is_founding || self.possible_voters.iter().all(|it| self.has_current_majority(it, id))
    }

    /// Whether another founder has seen an election. Otherwise founders with their list would found another cluster.
    fn is_remembered(&self, without: u64) -> bool {
        (1..=self.founders).any(|id| id != without && self.machines[&id].has_history)
    }

    fn has_current_majority(&self, voters: &[u64], without: u64) -> bool {
        let current = voters.iter().filter(|id| **id != without && self.machines[id].is_current);
        current.count() * 2 > voters.len()
    }

    /// Earlier and proposed voters no longer matter once all members have applied the leader's whole log.
    fn forget_old_voters(&mut self) {
        let [leader] = self.network.leading()[..] else { return };
        let leader = self.replica(leader);
        let last = leader.node.log().last_id();
        let voters = leader.members().voters;
        let has_applied = |id: &u64| {
            let replica = self.network.replica(*id);
            replica.is_some_and(|it| it.applied == last.index && it.node.log().last_id() == last)
        };
        if voters.iter().all(has_applied) {
            self.possible_voters = vec![voters];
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

        let omits_founders =
            !self.leaders.is_empty() && (!self.is_remembered(id) || self.network.roll(2) == 0);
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
        machine.has_history = false;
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
