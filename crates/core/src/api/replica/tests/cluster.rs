//! Replicas of a `Store` with their disks, a network, and clients that write and read one key.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft::{EntryType, Randomness as _};

use super::bugs::Bug;
use super::history::{self, Operation};
use crate::api::replica::state::Standing;
use crate::{
    Change, Disk, ElectionTimeouts, Error, Event, Replica, ReplicaConfig, Store, Unsynced, Wal,
};

pub(super) type Failure = String;

/// The sender, the recipient and the bytes.
type Message = (u64, u64, Bytes);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Faults {
    None,
    /// A replica loses its log only while a majority of the voters has caught up, so the cluster must recover.
    All,
    /// Any replicas but one founder lose their logs. The cluster may stop, but must not contradict itself.
    AnyLoss,
}

const KEY: &str = "key";

#[derive(Default)]
#[allow(clippy::struct_excessive_bools, reason = "they change independently")]
pub(super) struct Machine {
    pub(super) disk: Disk,
    pub(super) replica: Option<Replica<Store>>,
    /// The start time of each unfinished request, and the value of a write.
    requests: BTreeMap<u64, (u64, Option<Bytes>)>,
    /// The operations before the power cut of each later start.
    pub(super) planned_cuts: Vec<u32>,
    /// The power cuts up to the first start that has succeeded after one.
    early_cuts: usize,
    has_recovered: bool,
    /// For this many steps, the replica receives messages but does not work.
    pub(super) stalled_steps: u32,
    /// For this many ticks, its clock stands still.
    pub(super) frozen_ticks: u32,
    /// Whether its disk has a log that has caught up.
    pub(super) is_current: bool,
    /// Whether its disk has a log that has caught up and seen an election.
    pub(super) has_history: bool,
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
    pub(super) wipes: usize,
    pub(super) damages: usize,
    pub(super) catch_ups: usize,
}

impl Counts {
    pub(super) fn all(self) -> [(&'static str, usize); 9] {
        [
            ("writes", self.writes),
            ("reads", self.reads),
            ("interruptions", self.interruptions),
            ("snapshots", self.snapshots),
            ("changes", self.changes),
            ("leader removals", self.leader_removals),
            ("wipes", self.wipes),
            ("damages", self.damages),
            ("catch-ups", self.catch_ups),
        ]
    }
}

pub(super) struct Cluster {
    pub(super) dice: ElectionTimeouts,
    pub(super) bug: Option<Bug>,
    /// The initial members are 1 to this ID.
    pub(super) founders: u64,
    pub(super) machines: BTreeMap<u64, Machine>,
    pub(super) machines_max: u64,
    pub(super) network: Vec<Message>,
    /// Every message so far.
    pub(super) archive: Vec<Message>,
    /// One side of a partition.
    pub(super) isolated: BTreeSet<u64>,
    pub(super) unsynced: Unsynced,
    /// Each set of voters that a member may have now, or may get from a proposed change.
    pub(super) possible_voters: Vec<Vec<u64>>,
    now: u64,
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
        Cluster {
            dice: ElectionTimeouts::new(seed),
            bug: None,
            founders,
            machines: (1..=founders).map(|id| (id, Machine::default())).collect(),
            machines_max: founders + seed / 8 % 4,
            network: Vec::new(),
            archive: Vec::new(),
            isolated: BTreeSet::new(),
            unsynced: Unsynced::Lost,
            possible_voters: vec![(1..=founders).collect()],
            now: 0,
            operations: Vec::new(),
            order: Vec::new(),
            applied: 0,
            leaders: BTreeMap::new(),
            counts: Counts::default(),
            reads_at_once: false,
        }
    }

    pub(super) fn plan_power_cuts(&mut self, id: u64, cuts: &[u32], unsynced: Unsynced) {
        self.machines.entry(id).or_default().planned_cuts = cuts.iter().rev().copied().collect();
        self.unsynced = unsynced;
    }

    pub(super) fn power_cuts_before_start(&self, id: u64) -> usize {
        self.machines[&id].early_cuts
    }

    pub(super) fn isolate_a_follower(&mut self) {
        let leaders = self.leading();
        self.isolated.extend((1..=3).find(|id| !leaders.contains(id)));
    }

    pub(super) fn heal(&mut self) {
        self.isolated.clear();
    }

    pub(super) fn add_learner(&mut self, id: u64) {
        self.machines.entry(id).or_default();
        for leader in self.leading() {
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
        for id in self.leading() {
            let is_write = self.roll(3) > 0;
            self.request(id, is_write);
        }
        (0..4).try_for_each(|_| self.exchange(faults))
    }

    /// Ends all faults. A new write and a new read must finish, and all members must catch up.
    pub(super) fn recover(&mut self) -> Result<(), Failure> {
        self.heal();
        for machine in self.machines.values_mut() {
            machine.planned_cuts.clear();
            machine.stalled_steps = 0;
            machine.frozen_ticks = 0;
            if !machine.disk.device.tripped() {
                machine.disk.device.disarm_crash();
            }
        }
        let healed = self.now;
        for _ in 0..300 {
            let new = self.operations.iter().filter(|it| it.began > healed);
            let finished: Vec<bool> = new.map(|it| it.is_write).collect();
            let missing = [true, false].into_iter().find(|kind| !finished.contains(kind));
            if let Some(is_write) = missing {
                self.leading().into_iter().for_each(|id| self.request(id, is_write));
            }
            self.tick()?;
            (0..4).try_for_each(|_| self.exchange(Faults::None))?;
            if missing.is_none() && self.members_agree() {
                return Ok(());
            }
        }
        let replicas = self.machines.values().filter_map(|machine| machine.replica.as_ref());
        let lines: Vec<String> = replicas.map(describe).collect();
        Err(format!("the cluster never recovers:\n{}", lines.join("\n")))
    }

    pub(super) fn check_history(&mut self) -> Result<(), Failure> {
        self.ids().into_iter().try_for_each(|id| self.observe(id))?;
        let proposed = |value: &Bytes| u64::from_be_bytes(*value.first_chunk().unwrap());
        history::check(&self.operations, &self.order, proposed)
    }

    /// Checks that the store on a disk continues the writes of all other stores, or is behind them.
    pub(super) fn observe(&mut self, id: u64) -> Result<(), Failure> {
        let mut disk = self.machine(id).disk.clone();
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
        let [leader] = self.leading()[..] else { return false };
        let members = self.replica(leader).members();
        let applied = self.replica(leader).applied_index();
        members.voters.iter().chain(&members.learners).all(|id| {
            let machine = &self.machines[id];
            let has_applied = machine.replica.as_ref().is_some_and(|it| it.applied == applied);
            has_applied && machine.is_current && machine.requests.is_empty()
        })
    }

    fn tick(&mut self) -> Result<(), Failure> {
        for id in self.ids() {
            let machine = self.machine(id);
            machine.frozen_ticks = machine.frozen_ticks.saturating_sub(1);
            let ticked = match &mut machine.replica {
                Some(_) if machine.frozen_ticks > 0 => Ok(()),
                Some(replica) => replica.tick(),
                None => self.start(id),
            };
            self.survive(id, ticked)?;
            self.check_replica(id)?;
        }
        Ok(())
    }

    fn start(&mut self, id: u64) -> Result<(), Error> {
        let is_founder = id <= self.founders && !self.machine(id).omits_founders;
        let founders: Vec<u64> = (1..=self.founders).filter(|_| is_founder).collect();
        let mut config = ReplicaConfig::new(id, &founders);
        config.election_ticks = 5;
        config.snapshot_bytes = 2000;
        self.now += 1;
        config.nonce = Some(self.now);
        let machine = self.machines.get_mut(&id).unwrap();
        let disk = &mut machine.disk;
        if let Some(operations) = machine.planned_cuts.pop() {
            disk.lose_power_after(operations);
        }
        let store = Store::open(disk, "/db")?;
        let replica = match Replica::open(disk, "/log", &config, store) {
            // An operator repairs a log whose state file is damaged too, but never accepts the only voter's loss.
            Err(Error::Damaged(_)) if machine.has_lost => {
                if !self.possible_voters.contains(&vec![id]) {
                    Wal::repair(disk, "/log")?;
                }
                return Ok(());
            }
            opened => opened?,
        };
        machine.replica = Some(Replica { bug: self.bug, ..replica });
        machine.has_recovered |= machine.early_cuts > 0;
        Ok(())
    }

    /// Checks what a replica has saved. A violation shows in the history only if more faults follow it.
    fn check_replica(&mut self, id: u64) -> Result<(), Failure> {
        let machine = self.machines.get_mut(&id).unwrap();
        let Some(replica) = &machine.replica else { return Ok(()) };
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
        machine.has_history = machine.is_current && term > 1;
        if machine.is_current && std::mem::take(&mut machine.has_lost) {
            self.counts.catch_ups += 1;
            let loss = machine.last_loss;
            if loss.is_noticed && (replica.applied < loss.applied || term < loss.term) {
                return Err(format!("a voter is behind {loss:?}: {}", describe(replica)));
            }
        }
        Ok(())
    }

    /// Only a power cut may stop a replica.
    fn survive(&mut self, id: u64, result: Result<(), Error>) -> Result<(), Failure> {
        let machine = self.machine(id);
        if !machine.disk.device.tripped() {
            return result.map_err(|error| format!("replica {id}: {error}"));
        }
        machine.early_cuts += usize::from(!machine.has_recovered);
        self.stop(id);
        Ok(())
    }

    pub(super) fn stop(&mut self, id: u64) {
        let unsynced = self.unsynced;
        let machine = self.machine(id);
        machine.disk.crash(unsynced);
        machine.replica = None;
        machine.requests.clear();
    }

    /// A value spans two sectors, so that a power cut can tear it. It starts with the time of its proposal.
    fn request(&mut self, id: u64, is_write: bool) {
        self.now += 1;
        let (began, value) = (self.now, Bytes::from(self.now.to_be_bytes().repeat(80)));
        if !is_write && self.reads_at_once {
            return self.record(id, began, None);
        }
        let is_compacted = self.roll(4) == 0;
        let replica = self.replica(id);
        let command = Store::write_command(&[Change::put(KEY, &value)]);
        let request = if is_write { replica.propose(command) } else { replica.read() };
        if is_compacted {
            replica.compact();
        }
        let requests = &mut self.machines.get_mut(&id).unwrap().requests;
        requests.insert(request.unwrap(), (began, is_write.then_some(value)));
    }

    /// Lets each replica work, and then delivers the messages.
    fn exchange(&mut self, faults: Faults) -> Result<(), Failure> {
        for id in self.ids() {
            let worked = self.work(id);
            self.survive(id, worked)?;
            self.check_replica(id)?;
        }
        for (from, to, bytes) in std::mem::take(&mut self.network) {
            let fate = if faults == Faults::None { 19 } else { self.roll(20) };
            // The first three stay in the network, so that they arrive late or twice.
            if fate < 3 {
                self.network.push((from, to, bytes.clone()));
            }
            let arrives = fate >= 2
                && fate != 3
                && self.isolated.contains(&from) == self.isolated.contains(&to);
            if let Some(replica) =
                self.machines.get_mut(&to).and_then(|it| it.replica.as_mut()).filter(|_| arrives)
            {
                let received = match replica.receive(&bytes) {
                    // A store that has outlived its log looks like a founder's other initial state.
                    Err(Error::Malformed(_)) if replica.founding.is_some() => Ok(()),
                    received => received,
                };
                self.survive(to, received)?;
            }
        }
        Ok(())
    }

    fn work(&mut self, id: u64) -> Result<(), Error> {
        let Machine { disk, replica: Some(replica), stalled_steps: 0, .. } =
            self.machines.get_mut(&id).unwrap()
        else {
            return Ok(());
        };
        let has_snapshot = replica.node.log().first_index().unwrap() > replica.applied + 1;
        let output = replica.work(disk)?;
        if let Some(term) = replica.leading_term() {
            assert_eq!(*self.leaders.entry(term).or_insert(id), id, "term {term} has two leaders");
        }
        self.counts.snapshots += usize::from(has_snapshot);
        for (to, bytes) in output.messages {
            let message = (id, to, Bytes::from(bytes));
            self.archive.push(message.clone());
            self.network.push(message);
        }
        output.events.into_iter().for_each(|event| self.answer(id, event));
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

    pub(super) fn machine(&mut self, id: u64) -> &mut Machine {
        self.machines.get_mut(&id).unwrap()
    }

    pub(super) fn ids(&self) -> Vec<u64> {
        self.machines.keys().copied().collect()
    }

    /// The replicas that consider themselves the leader.
    pub(super) fn leading(&self) -> Vec<u64> {
        let replicas = self.machines.values().filter_map(|machine| machine.replica.as_ref());
        replicas.filter(|it| it.leader() == Some(it.id())).map(Replica::id).collect()
    }

    pub(super) fn replica(&mut self, id: u64) -> &mut Replica<Store> {
        self.machines.get_mut(&id).and_then(|machine| machine.replica.as_mut()).unwrap()
    }

    pub(super) fn roll(&mut self, sides: usize) -> usize {
        self.dice.below(u32::try_from(sides).unwrap()) as usize
    }
}

fn describe(replica: &Replica<Store>) -> String {
    let raft::ConfState { voters, learners, .. } = replica.members();
    let last = replica.node.log().last_id();
    format!("{replica:?}, {voters:?} and {learners:?}, {last:?}, {:?}", replica.state)
}
