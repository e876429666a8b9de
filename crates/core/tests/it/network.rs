//! Replicas of a `Store` on a network that a test controls message by message.

use std::collections::{BTreeMap, BTreeSet};

use quorarium_core::{Change, Disk, Error, Event, Replica, ReplicaConfig, Store, Unsynced};

/// The sender, the recipient and the bytes.
pub(crate) type Message = (u64, u64, Vec<u8>);

#[derive(Default)]
pub(crate) struct Network {
    pub(crate) disks: BTreeMap<u64, Disk>,
    pub(crate) replicas: BTreeMap<u64, Replica<Store>>,
    /// One side of a partition.
    pub(crate) isolated: Vec<u64>,
    /// Every message so far.
    pub(crate) sent: Vec<Message>,
    events: Vec<(u64, Event<Result<i64, Error>>)>,
}

pub(crate) fn put(key: &str) -> Vec<u8> {
    Store::write_command(&[Change::put(key, "1")])
}

impl Network {
    /// Founds a cluster, and elects its first member.
    pub(crate) fn led_by_first(members: &[u64]) -> Network {
        let mut network = Network::default();
        network.found(members[0], members).unwrap();
        network.start_all(members);
        network.settle();
        assert_eq!(network.leaders(), members[..1]);
        network
    }

    pub(crate) fn found(&mut self, id: u64, members: &[u64]) -> Result<(), Error> {
        let disk = self.disks.entry(id).or_default();
        let store = Store::open(disk, "/db")?;
        Replica::found(disk, "/log", &ReplicaConfig::new(id, members), &store)
    }

    pub(crate) fn start_all(&mut self, members: &[u64]) {
        for id in members {
            self.start(*id, members);
        }
    }

    pub(crate) fn try_start(&mut self, id: u64, members: &[u64]) -> Result<(), Error> {
        let disk = self.disks.entry(id).or_default();
        let store = Store::open(disk, "/db")?;
        let replica = Replica::open(disk, "/log", &ReplicaConfig::new(id, members), store)?;
        self.replicas.insert(id, replica);
        Ok(())
    }

    pub(crate) fn start(&mut self, id: u64, members: &[u64]) {
        self.try_start(id, members).unwrap();
    }

    pub(crate) fn stop(&mut self, id: u64) -> &mut Disk {
        self.replicas.remove(&id);
        self.events.retain(|(at, _)| *at != id);
        self.disk(id).crash(Unsynced::Lost);
        self.disk(id)
    }

    /// Restarts a replica on an empty disk.
    pub(crate) fn wipe(&mut self, id: u64, members: &[u64]) {
        *self.stop(id) = Disk::new();
        self.start(id, members);
    }

    pub(crate) fn disk(&mut self, id: u64) -> &mut Disk {
        self.disks.get_mut(&id).unwrap()
    }

    pub(crate) fn replica(&mut self, id: u64) -> &mut Replica<Store> {
        self.replicas.get_mut(&id).unwrap()
    }

    pub(crate) fn leaders(&self) -> Vec<u64> {
        let leading = self.replicas.values().filter(|it| it.leader() == Some(it.id()));
        leading.map(Replica::id).collect()
    }

    /// Lets a replica work, and returns its messages undelivered.
    pub(crate) fn work(&mut self, id: u64) -> Vec<Message> {
        let disk = self.disks.get_mut(&id).unwrap();
        let output = self.replicas.get_mut(&id).unwrap().work(disk).unwrap();
        self.events.extend(output.events.into_iter().map(|event| (id, event)));
        let messages = output.messages.into_iter().map(|(to, bytes)| (id, to, bytes));
        let messages: Vec<Message> = messages.collect();
        self.sent.extend(messages.clone());
        messages
    }

    pub(crate) fn work_all(&mut self) -> Vec<Message> {
        let ids: Vec<u64> = self.replicas.keys().copied().collect();
        ids.into_iter().flat_map(|id| self.work(id)).collect()
    }

    pub(crate) fn deliver(&mut self, messages: &[Message]) {
        for (from, to, bytes) in messages {
            let is_reachable = self.isolated.contains(from) == self.isolated.contains(to);
            if let Some(replica) = self.replicas.get_mut(to).filter(|_| is_reachable) {
                replica.receive(bytes).unwrap();
            }
        }
    }

    /// Delivers messages until there are none.
    pub(crate) fn settle(&mut self) {
        for _ in 0..1000 {
            let messages = self.work_all();
            if messages.is_empty() {
                return;
            }
            self.deliver(&messages);
        }
        panic!("the messages never end");
    }

    /// Advances the clocks of some replicas, and settles after each tick.
    pub(crate) fn run(&mut self, clocks: &[u64], ticks: u32) {
        for _ in 0..ticks {
            for id in clocks {
                self.replica(*id).tick().unwrap();
            }
            self.settle();
        }
    }

    /// Runs all replicas for long enough to elect a leader, if they can.
    pub(crate) fn run_all(&mut self) {
        let ids: Vec<u64> = self.replicas.keys().copied().collect();
        self.run(&ids, 100);
    }

    /// Like `run_all`, and returns the replicas that have rejected a message as malformed.
    pub(crate) fn run_with_rejections(&mut self) -> Vec<u64> {
        let mut rejecting = BTreeSet::new();
        for _ in 0..100 {
            self.replicas.values_mut().try_for_each(Replica::tick).unwrap();
            for (_, to, bytes) in self.work_all() {
                match self.replica(to).receive(&bytes) {
                    Err(Error::Malformed(_)) => _ = rejecting.insert(to),
                    received => received.unwrap(),
                }
            }
        }
        rejecting.into_iter().collect()
    }

    /// Proposes a write, and returns whether it is acknowledged without a tick.
    pub(crate) fn write(&mut self, leader: u64, key: &str) -> bool {
        let request = self.replica(leader).propose(put(key)).unwrap();
        self.settle();
        let is_applied =
            |event: &Event<_>| matches!(event, Event::Applied(it, _) if *it == request);
        self.events.iter().any(|(id, event)| *id == leader && is_applied(event))
    }

    pub(crate) fn events_of(&self, id: u64) -> Vec<Event<Result<i64, Error>>> {
        self.events.iter().filter(|(at, _)| *at == id).map(|(_, event)| event.clone()).collect()
    }

    pub(crate) fn is_readable(&self, leader: u64, request: u64) -> bool {
        self.events.contains(&(leader, Event::Readable(request)))
    }

    pub(crate) fn has(&mut self, id: u64, key: &str) -> bool {
        self.replica(id).machine().get(key).is_some()
    }

    /// Requires one leader that finishes a write and a read, and whose members all have these keys.
    pub(crate) fn assert_recovers(&mut self, keys: &[&str]) {
        self.run_all();
        let [leader] = self.leaders()[..] else { panic!("leaders: {:?}", self.leaders()) };
        let read = self.replica(leader).read().unwrap();
        assert!(self.write(leader, "last"));
        assert!(self.is_readable(leader, read));
        for id in self.replica(leader).members().voters {
            for key in keys.iter().chain(&["last"]) {
                assert!(!self.replicas.contains_key(&id) || self.has(id, key), "{id} lacks {key}");
            }
        }
    }
}
