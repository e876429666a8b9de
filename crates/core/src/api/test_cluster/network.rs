//! Replicas with their disks, the network between them, and the seeded faults of both.
//!
//! The owner ticks each host, lets it work and delivers the messages. A power cut stops a replica until its next tick. Any
//! other error is returned.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft::{NodeId, Randomness as _};

use crate::{Disk, ElectionTimeouts, Error, Event, Replica, ReplicaConfig, StateMachine, Unsynced};

/// The sender, the recipient and the bytes.
pub(crate) type Message = (NodeId, NodeId, Bytes);

pub(crate) struct Host<M: StateMachine> {
    pub(crate) disk: Disk,
    pub(crate) replica: Option<Replica<M>>,
    /// The operations before the power cut of each later start.
    pub(crate) planned_cuts: Vec<u32>,
    pub(crate) power_cuts: usize,
    /// For this many steps, the replica receives messages but does not work.
    pub(crate) stalled_steps: u32,
    /// For this many ticks, its clock stands still.
    frozen_ticks: u32,
}

pub(crate) struct Network<M: StateMachine> {
    pub(crate) dice: ElectionTimeouts,
    pub(crate) hosts: BTreeMap<NodeId, Host<M>>,
    pub(crate) in_flight: Vec<Message>,
    /// One side of a partition.
    pub(crate) isolated: BTreeSet<NodeId>,
    /// What the next power cut does.
    pub(crate) unsynced: Unsynced,
    starts: u64,
}

impl<M: StateMachine> Network<M> {
    /// The hosts have the IDs from 1 on, and start at their first tick.
    pub(crate) fn new(seed: u64, hosts: u64) -> Network<M> {
        let mut network = Network {
            dice: ElectionTimeouts::new(seed),
            hosts: BTreeMap::new(),
            in_flight: Vec::new(),
            isolated: BTreeSet::new(),
            unsynced: Unsynced::Lost,
            starts: 0,
        };
        (1..=hosts).for_each(|id| _ = network.host(id));
        network
    }

    /// Adds the host if it is new.
    pub(crate) fn host(&mut self, id: NodeId) -> &mut Host<M> {
        self.hosts.entry(id).or_insert_with(|| Host {
            disk: Disk::new(),
            replica: None,
            planned_cuts: Vec::new(),
            power_cuts: 0,
            stalled_steps: 0,
            frozen_ticks: 0,
        })
    }

    /// Adds a host for each member that a leader has added.
    pub(crate) fn add_new_members(&mut self) {
        let leaders = self.leading().into_iter().filter_map(|id| self.replica(id));
        for id in leaders.flat_map(member_ids).collect::<Vec<_>>() {
            self.host(id);
        }
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    pub(crate) fn replica(&self, id: NodeId) -> Option<&Replica<M>> {
        self.hosts.get(&id)?.replica.as_ref()
    }

    /// The replicas that consider themselves the leader.
    pub(crate) fn leading(&self) -> Vec<NodeId> {
        let replicas = self.hosts.values().filter_map(|host| host.replica.as_ref());
        replicas.filter(|it| it.leader() == Some(it.id())).map(Replica::id).collect()
    }

    /// Returns the members if there is one leader, and they all have caught up with it.
    pub(crate) fn settled_members(&self) -> Option<Vec<NodeId>> {
        let [id] = self.leading()[..] else { return None };
        let leader = self.replica(id)?;
        let members = member_ids(leader);
        let is_settled = |it: &Replica<M>| {
            Some(it.applied_index()) == leader.replicated_index(id) && !it.is_catching_up()
        };
        members.iter().all(|id| self.replica(*id).is_some_and(is_settled)).then_some(members)
    }

    /// Advances a replica's clock, or starts it with `open`, which may change the settings or leave it stopped.
    pub(crate) fn tick(
        &mut self,
        id: NodeId,
        open: impl FnOnce(&mut Disk, ReplicaConfig) -> Result<Option<Replica<M>>, Error>,
    ) -> Result<(), Error> {
        let nonce = Some(self.starts + 1);
        let host = self.host(id);
        host.frozen_ticks = host.frozen_ticks.saturating_sub(1);
        if let Some(replica) = &mut host.replica {
            let ticked = if host.frozen_ticks > 0 { Ok(()) } else { replica.tick() };
            return self.survive(id, ticked);
        }
        if let Some(operations) = host.planned_cuts.pop() {
            host.disk.lose_power_after(operations);
        }
        let config = ReplicaConfig { election_ticks: 5, nonce, ..ReplicaConfig::new(id, &[]) };
        let started = open(&mut host.disk, config).map(|replica| host.replica = replica);
        self.starts += 1;
        self.survive(id, started)
    }

    /// Lets a replica work, sends its messages and returns its events.
    pub(crate) fn work(&mut self, id: NodeId) -> Result<Vec<Event<M::Response>>, Error> {
        let Host { disk, replica: Some(replica), stalled_steps: 0, .. } = self.host(id) else {
            return Ok(Vec::new());
        };
        let mut events = Vec::new();
        let worked = replica.work(disk).map(|output| {
            self.in_flight.extend(output.messages.into_iter().map(|(to, it)| (id, to, it.into())));
            events = output.events;
        });
        self.survive(id, worked).map(|()| events)
    }

    /// Passes the messages in flight to `receive`. A lossy network also drops, delays and repeats some.
    pub(crate) fn deliver(
        &mut self,
        is_lossy: bool,
        receive: impl Fn(&mut Replica<M>, &[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        for (from, to, bytes) in std::mem::take(&mut self.in_flight) {
            let (arrives, stays) = match is_lossy.then(|| self.roll(20)) {
                Some(0 | 1) => (false, true),
                Some(2) => (true, true),
                Some(3) => (false, false),
                Some(_) | None => (true, false),
            };
            let is_reachable = self.isolated.contains(&from) == self.isolated.contains(&to);
            let recipient = self.hosts.get_mut(&to).and_then(|host| host.replica.as_mut());
            if let Some(replica) = recipient.filter(|_| arrives && is_reachable) {
                let received = receive(replica, &bytes);
                self.survive(to, received)?;
            }
            if stays {
                self.in_flight.push((from, to, bytes));
            }
        }
        Ok(())
    }

    /// Cuts the power of a host.
    pub(crate) fn stop(&mut self, id: NodeId) {
        let unsynced = self.unsynced;
        let host = self.host(id);
        host.disk.crash(unsynced);
        host.replica = None;
        host.power_cuts += 1;
    }

    fn survive(&mut self, id: NodeId, result: Result<(), Error>) -> Result<(), Error> {
        if !self.host(id).disk.device.tripped() {
            return result;
        }
        self.stop(id);
        Ok(())
    }

    /// Starts a step, which may begin or end a fault.
    pub(crate) fn inject_fault(&mut self) {
        let id = self.any_host();
        match self.roll(100) {
            0..=2 => self.isolate_leaders(),
            3 | 4 => _ = self.isolated.insert(id),
            5..=11 => self.isolated.clear(),
            12..=19 => self.plan_power_cut(id),
            20 | 21 => self.host(id).stalled_steps = 2 + self.dice.below(8),
            _ => {}
        }
        for id in self.ids() {
            if self.host(id).stalled_steps == 1 {
                self.tear_next_save(id);
            }
            self.host(id).stalled_steps = self.host(id).stalled_steps.saturating_sub(1);
        }
    }

    pub(crate) fn end_faults(&mut self) {
        self.isolated.clear();
        for host in self.hosts.values_mut() {
            host.planned_cuts.clear();
            host.stalled_steps = 0;
            host.frozen_ticks = 0;
            if !host.disk.device.tripped() {
                host.disk.device.disarm_crash();
            }
        }
    }

    /// A leader whose clock stands still does not notice that it is deposed.
    fn isolate_leaders(&mut self) {
        self.isolated = self.leading().into_iter().collect();
        for id in self.leading() {
            self.host(id).frozen_ticks = self.dice.below(40);
        }
    }

    /// Half of the recoveries lose power again.
    fn plan_power_cut(&mut self, id: NodeId) {
        let operations = [self.dice.below(40), self.dice.below(40)];
        let bits = u64::from(self.dice.below(u32::MAX)) * 0x1_0000_0001;
        self.unsynced = [Unsynced::Lost, Unsynced::Kept, Unsynced::Torn(bits)][self.roll(3)];
        let host = self.host(id);
        host.disk.lose_power_after(operations[0]);
        host.planned_cuts = operations[1..].iter().copied().filter(|it| *it < 20).collect();
    }

    /// Keeps the first sectors of the save, and so loses its hard state.
    fn tear_next_save(&mut self, id: NodeId) {
        self.unsynced = Unsynced::Torn((2 << self.roll(8)) - 1);
        self.host(id).disk.lose_power_after(1);
    }

    pub(crate) fn any_host(&mut self) -> NodeId {
        self.ids()[self.roll(self.hosts.len())]
    }

    pub(crate) fn roll(&mut self, sides: usize) -> usize {
        self.dice.below(sides.try_into().unwrap_or(u32::MAX)) as usize
    }
}

fn member_ids<M: StateMachine>(replica: &Replica<M>) -> Vec<NodeId> {
    let raft::ConfState { voters, learners, .. } = replica.members();
    [voters, learners].concat()
}
