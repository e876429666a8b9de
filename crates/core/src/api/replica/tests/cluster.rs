//! Clients that write and read one key on the network of a [`TestCluster`](crate::TestCluster), and the checks that need
//! a replica's private state.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft::EntryType;

use super::bugs::Bug;
use super::history::{self, Operation};
use crate::api::error::require;
use crate::api::replica::state::Standing;
use crate::api::test_cluster::network::{Message, Network};
use crate::{Change, Disk, Error, Event, Replica, ReplicaConfig, Store, Unsynced, Wal};

pub(super) type Failure = String;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Faults {
    None,
    /// Any replica loses its log, but only while a majority of the voters has lost nothing, so the cluster must
    /// recover. After any other loss during the founding, the operator starts again.
    All,
    /// Any replicas lose their logs. The cluster may stop, but must not contradict itself.
    AnyLoss,
}

const KEY: &str = "key";

/// What the test knows about a host.
#[derive(Default)]
#[allow(clippy::struct_excessive_bools, reason = "they change independently")]
pub(super) struct Machine {
    /// The start time of each unfinished request, and the value of a write.
    requests: BTreeMap<u64, (u64, Option<Bytes>)>,
    /// The power cuts up to the first start that has succeeded after one.
    early_cuts: Option<usize>,
    /// Whether its disk has a log that has caught up.
    pub(super) is_current: bool,
    /// Whether it has not caught up since a fault has hit its log.
    pub(super) has_lost: bool,
    pub(super) last_loss: Loss,
    pub(super) omits_founders: bool,
}

/// How far the cluster had come when a replica lost its log.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Loss {
    /// The highest term with a leader, and the highest applied index.
    pub(super) term: u64,
    pub(super) applied: u64,
    pub(super) messages: usize,
    /// A fault can miss everything that a start reads.
    pub(super) is_noticed: bool,
}

/// What the seeds have reached.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Counts {
    pub(super) writes: usize,
    pub(super) reads: usize,
    pub(super) interruptions: usize,
    pub(super) snapshots: usize,
    pub(super) changes: usize,
    pub(super) leader_removals: usize,
    pub(super) transfers: usize,
    pub(super) wipes: usize,
    pub(super) founder_wipes: usize,
    pub(super) losses_during_changes: usize,
    pub(super) new_foundings: usize,
    pub(super) damages: usize,
    pub(super) catch_ups: usize,
}

impl Counts {
    pub(super) fn all(self) -> [(&'static str, usize); 13] {
        [
            ("writes", self.writes),
            ("reads", self.reads),
            ("interruptions", self.interruptions),
            ("snapshots", self.snapshots),
            ("changes", self.changes),
            ("leader removals", self.leader_removals),
            ("transfers", self.transfers),
            ("wipes", self.wipes),
            ("wipes of the only founder", self.founder_wipes),
            ("losses during changes", self.losses_during_changes),
            ("new foundings", self.new_foundings),
            ("damages", self.damages),
            ("catch-ups", self.catch_ups),
        ]
    }
}

pub(super) struct Cluster {
    pub(super) network: Network<Store>,
    pub(super) bug: Option<Bug>,
    /// The initial members are 1 to this ID.
    pub(super) founders: u64,
    pub(super) machines: BTreeMap<u64, Machine>,
    pub(super) machines_max: u64,
    /// Every message so far.
    pub(super) archive: Vec<Message>,
    /// Each set of voters that a member may have now, or may get from a proposed change.
    pub(super) possible_voters: BTreeSet<Vec<u64>>,
    /// It advances with each request and response.
    pub(super) now: u64,
    operations: Vec<Operation>,
    /// The longest sequence of writes that a store has had.
    order: Vec<Bytes>,
    /// The highest index that any replica has applied.
    pub(super) applied: u64,
    /// The leader of each term.
    pub(super) leaders: BTreeMap<u64, u64>,
    pub(super) counts: Counts,
    /// A client's mistake, which the check must notice.
    pub(super) reads_at_once: bool,
}

impl Cluster {
    pub(super) fn new(seed: u64, founders: u64) -> Cluster {
        let mut cluster = Cluster {
            network: Network::new(seed, founders),
            bug: None,
            founders,
            machines: BTreeMap::new(),
            machines_max: founders + seed / 8 % 4,
            archive: Vec::new(),
            possible_voters: BTreeSet::new(),
            now: 0,
            operations: Vec::new(),
            order: Vec::new(),
            applied: 0,
            leaders: BTreeMap::new(),
            counts: Counts::default(),
            reads_at_once: false,
        };
        cluster.found();
        cluster
    }

    /// Founds a cluster on empty disks. The messages of an earlier founding stay in the network.
    pub(super) fn found(&mut self) {
        for id in self.network.ids() {
            let host = self.network.host(id);
            host.replica = None;
            host.disk = Disk::new();
            self.machines.insert(id, Machine::default());
        }
        self.possible_voters = (1..=self.founders).map(|last| (1..=last).collect()).collect();
        self.applied = 0;
        self.leaders.clear();
        let founders: Vec<u64> = (1..=self.founders).collect();
        let disk = &mut self.network.host(1).disk;
        let initial = Store::open(disk, "/db").unwrap();
        Replica::found(disk, "/log", &ReplicaConfig::new(1, &founders), &initial).unwrap();
    }

    pub(super) fn plan_power_cuts(&mut self, id: u64, cuts: &[u32], unsynced: Unsynced) {
        self.machine(id);
        self.network.host(id).planned_cuts = cuts.iter().rev().copied().collect();
        self.network.unsynced = unsynced;
    }

    pub(super) fn power_cuts_before_start(&self, id: u64) -> usize {
        self.machines[&id].early_cuts.unwrap_or(self.network.hosts[&id].power_cuts)
    }

    pub(super) fn isolate_a_follower(&mut self) {
        let leaders = self.network.leading();
        self.network.isolated.extend((1..=3).find(|id| !leaders.contains(id)));
    }

    pub(super) fn add_learner(&mut self, id: u64) {
        self.machine(id);
        for leader in self.network.leading() {
            let requested = self.replica(leader).add_learner(id);
            assert!(matches!(requested, Ok(_) | Err(Error::Busy)), "{requested:?}");
        }
    }

    /// Ticks each replica, sends a request to each leader, and delivers messages.
    pub(super) fn step(&mut self, faults: Faults) -> Result<(), Failure> {
        if faults != Faults::None {
            self.inject_fault(faults)?;
        }
        self.tick()?;
        for id in self.network.leading() {
            let is_write = self.network.roll(3) > 0;
            self.request(id, is_write);
        }
        (0..4).try_for_each(|_| self.exchange(faults))
    }

    /// Ends all faults. A new write and a new read must finish, and all members must catch up.
    pub(super) fn recover(&mut self) -> Result<(), Failure> {
        self.network.end_faults();
        let healed = self.now;
        for _ in 0..300 {
            let new = self.operations.iter().filter(|it| it.began > healed);
            let finished: Vec<bool> = new.map(|it| it.is_write).collect();
            let missing = [true, false].into_iter().find(|kind| !finished.contains(kind));
            if let Some(is_write) = missing {
                self.network.leading().into_iter().for_each(|id| self.request(id, is_write));
            }
            self.tick()?;
            (0..4).try_for_each(|_| self.exchange(Faults::None))?;
            if missing.is_none() && self.members_agree() {
                return Ok(());
            }
        }
        let replicas = self.network.hosts.values().filter_map(|host| host.replica.as_ref());
        let lines: Vec<String> = replicas.map(describe).collect();
        Err(format!("the cluster never recovers:\n{}", lines.join("\n")))
    }

    pub(super) fn check_history(&mut self) -> Result<(), Failure> {
        self.network.ids().into_iter().try_for_each(|id| self.observe(id))?;
        let proposed = |value: &Bytes| u64::from_be_bytes(*value.first_chunk().unwrap());
        history::check(&self.operations, &self.order, proposed)
    }

    /// Checks that the store on a disk continues the writes of all other stores, or is behind them.
    pub(super) fn observe(&mut self, id: u64) -> Result<(), Failure> {
        let mut disk = self.network.host(id).disk.clone();
        disk.crash(Unsynced::Kept);
        let store = Store::open(&mut disk, "/db").map_err(|error| error.to_string())?;
        let changes = store.changes_since(1).unwrap();
        let order: Vec<Bytes> = changes.map(|(_, change)| change.value.unwrap()).collect();
        if order.starts_with(&self.order) {
            self.order = order;
        } else if !self.order.starts_with(&order) {
            return Err(format!("replica {id} has applied other writes"));
        }
        Ok(())
    }

    fn members_agree(&mut self) -> bool {
        let is_idle =
            |id: &u64| self.machines[id].is_current && self.machines[id].requests.is_empty();
        self.network.settled_members().is_some_and(|members| members.iter().all(is_idle))
    }

    fn tick(&mut self) -> Result<(), Failure> {
        for id in self.network.ids() {
            let machine = self.machines.get_mut(&id).unwrap();
            let power_cuts = self.network.host(id).power_cuts;
            let ticked = self.network.tick(id, |disk, mut config| {
                let is_founder = id <= self.founders && !machine.omits_founders;
                config.initial_members = (1..=self.founders).filter(|_| is_founder).collect();
                config.snapshot_bytes = 2000;
                machine.requests.clear();
                let store = Store::open(disk, "/db")?;
                let replica = match Replica::open(disk, "/log", &config, store) {
                    // An operator repairs a log whose state file is damaged too, but never accepts the only voter's loss.
                    Err(Error::Damaged(_)) if machine.has_lost => {
                        if !self.possible_voters.contains(&vec![id]) {
                            Wal::repair(disk, "/log")?;
                        }
                        return Ok(None);
                    }
                    opened => opened?,
                };
                machine.early_cuts = machine.early_cuts.or((power_cuts > 0).then_some(power_cuts));
                Ok(Some(Replica { bug: self.bug, ..replica }))
            });
            ticked.map_err(|error| format!("replica {id}: {error}"))?;
            self.check_replica(id)?;
        }
        Ok(())
    }

    /// Checks what a replica has saved. A violation shows in the history only if more faults follow it.
    fn check_replica(&mut self, id: u64) -> Result<(), Failure> {
        let machine = self.machines.get_mut(&id).unwrap();
        let Some(replica) = self.network.replica(id) else { return Ok(()) };
        let term = replica.term();
        let log = replica.node.log();
        let uncommitted = log.entries(log.committed() + 1, log.last_index() + 1, raft::NO_LIMIT);
        let changes =
            uncommitted.unwrap().into_iter().filter(|it| it.entry_type != EntryType::Normal);
        if changes.count() > 1 {
            return Err(format!("two changes are uncommitted: {}", describe(replica)));
        }
        self.applied = self.applied.max(replica.applied);
        let standing = replica.state_file.saved().standing;
        machine.last_loss.is_noticed |= standing == Standing::Lost;
        machine.is_current = standing == Standing::Current;
        if machine.is_current && std::mem::take(&mut machine.has_lost) {
            self.counts.catch_ups += 1;
            let loss = machine.last_loss;
            if loss.is_noticed && (replica.applied < loss.applied || term < loss.term) {
                return Err(format!("a voter is behind {loss:?}: {}", describe(replica)));
            }
        }
        Ok(())
    }

    /// A value spans two sectors, so that a power cut can tear it. It starts with the time of its proposal.
    fn request(&mut self, id: u64, is_write: bool) {
        self.now += 1;
        let (began, value) = (self.now, Bytes::from(self.now.to_be_bytes().repeat(80)));
        if !is_write && self.reads_at_once {
            return self.record(id, began, None);
        }
        let is_compacted = self.network.roll(4) == 0;
        let replica = self.replica(id);
        let command = Store::write_command(&[Change::put(KEY, &value)]);
        let request = if is_write { replica.propose(command) } else { replica.read() };
        if is_compacted {
            replica.compact();
        }
        // A leader is busy during a transfer.
        if request != Err(Error::Busy) {
            self.machine(id).requests.insert(request.unwrap(), (began, is_write.then_some(value)));
        }
    }

    /// Lets each replica work, and then delivers the messages.
    fn exchange(&mut self, faults: Faults) -> Result<(), Failure> {
        for id in self.network.ids() {
            self.work(id).map_err(|error| format!("replica {id}: {error}"))?;
            self.check_replica(id)?;
        }
        let receive = |replica: &mut Replica<Store>, bytes: &[u8]| match replica.receive(bytes) {
            Err(Error::Malformed(_)) if self.counts.new_foundings > 0 => Ok(()),
            received => received,
        };
        self.network.deliver(faults != Faults::None, receive).map_err(|error| error.to_string())
    }

    fn work(&mut self, id: u64) -> Result<(), Error> {
        let awaits_snapshot =
            |it: &Replica<Store>| it.node.log().first_index().unwrap() > it.applied + 1;
        let had_snapshot = self.network.replica(id).is_some_and(awaits_snapshot);
        let sent = self.network.in_flight.len();
        let events = self.network.work(id)?;
        let is_stalled = self.network.host(id).stalled_steps > 0;
        let Some(replica) = self.network.replica(id).filter(|_| !is_stalled) else { return Ok(()) };
        if let Some(term) = replica.leading_term() {
            let first = *self.leaders.entry(term).or_insert(id);
            require(first == id, format_args!("term {term} already has the leader {first}"))?;
        }
        self.counts.snapshots += usize::from(had_snapshot);
        self.archive.extend_from_slice(&self.network.in_flight[sent..]);
        for event in events {
            self.answer(id, event);
        }
        Ok(())
    }

    fn answer(&mut self, id: u64, event: Event<Result<i64, Error>>) {
        let requests = &mut self.machines.get_mut(&id).unwrap().requests;
        match event {
            Event::Applied(request, revision) => {
                let (began, value) = requests.remove(&request).expect("a request has one event");
                self.record(id, began, Some((value.expect("it was a write"), revision.unwrap())));
            }
            Event::Readable(request) => {
                let (began, _) = requests.remove(&request).expect("a request has one event");
                self.record(id, began, None);
            }
            Event::MembersChanged(_) => self.counts.changes += 1,
            Event::LeadershipTransferred(_) => self.counts.transfers += 1,
            Event::Interrupted(request) => {
                self.counts.interruptions += usize::from(requests.remove(&request).is_some());
            }
        }
    }

    /// Ends a write, or else reads the key.
    fn record(&mut self, id: u64, began: u64, written: Option<(Bytes, i64)>) {
        self.now += 1;
        let is_write = written.is_some();
        self.counts.writes += usize::from(is_write);
        self.counts.reads += usize::from(!is_write);
        let seen =
            written.or(self.replica(id).machine().get(KEY).map(|it| (it.value, it.mod_revision)));
        self.operations.push(Operation { began, ended: self.now, seen, is_write });
    }

    /// Adds the host if it is new.
    pub(super) fn machine(&mut self, id: u64) -> &mut Machine {
        self.network.host(id);
        self.machines.entry(id).or_default()
    }

    pub(super) fn replica(&mut self, id: u64) -> &mut Replica<Store> {
        self.network.host(id).replica.as_mut().unwrap()
    }
}

fn describe(replica: &Replica<Store>) -> String {
    let raft::ConfState { voters, learners, .. } = replica.members();
    let last = replica.node.log().last_id();
    format!("{replica:?}, {voters:?} and {learners:?}, {last:?}, {:?}", replica.state)
}
