//! A cluster in one process, with a client that finds the leader and retries.

pub(super) mod network;
pub(crate) mod seeds;

use std::collections::BTreeSet;

use raft::NodeId;

use self::network::Network;
use super::error::require;
use crate::{Disk, Error, Event, Replica, ReplicaConfig, StateMachine};

/// The client tries again after two election timeouts without a response.
const ATTEMPT_TICKS: u32 = 10;
/// The seeded faults pause for a request that has taken this long, so bad luck alone fails no test.
const FAULTY_TICKS: u32 = 200;
const REQUEST_TICKS: u32 = 1000;
/// The messages of a tick take at most this many hops. Later ones wait for the next tick.
const HOPS: usize = 6;

type Events<Response> = Vec<(NodeId, Event<Response>)>;
type Ended<Response> = (Request, Event<Response>);
type Open<M> = Box<dyn Fn(&mut Disk) -> Result<M, Error>>;

/// Replicas of a [`StateMachine`] with their disks, a network, and a client. [`cluster_test`](crate::cluster_test) runs it
/// with faults from each of many seeds.
///
/// The replicas have the IDs from 1 on, and keep their logs in `/log`. They take a snapshot every few commands. A member that
/// you add through the [leader](TestCluster::leader) starts on an empty disk. Time passes only within a call, and equal calls
/// give equal runs.
///
/// ```
/// use quorarium_core::{Change, Store, TestCluster};
///
/// let mut cluster = TestCluster::new(3, |disk| Store::open(disk, "/db"))?;
/// assert_eq!(cluster.propose(Store::write_command(&[Change::put("a", "1")]))?, Ok(2));
///
/// let first = cluster.leader()?.id();
/// cluster.isolate(first);
/// cluster.propose(Store::write_command(&[Change::put("a", "2")]))??;
/// assert_eq!(cluster.read()?.get("a").unwrap().value, "2");
/// assert_eq!(cluster.replica(first).unwrap().machine().get("a").unwrap().value, "1");
///
/// cluster.crash(first);
/// cluster.heal()?;
/// assert_eq!(cluster.replica(first).unwrap().machine().get("a").unwrap().value, "2");
/// # Ok::<(), quorarium_core::Error>(())
/// ```
pub struct TestCluster<M: StateMachine> {
    network: Network<M>,
    open: Open<M>,
    founders: Vec<NodeId>,
    has_faults: bool,
    /// The client's requests that have had no event, also those that it has retried.
    requests: BTreeSet<Request>,
    /// The events of the user's own requests since the last `tick`.
    events: Events<M::Response>,
}

/// A replica reuses its numbers after a restart, so the power cuts before a request are part of its identity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Request {
    leader: NodeId,
    power_cuts: usize,
    number: u64,
}

impl<M: StateMachine> TestCluster<M> {
    /// Starts 1 to 100 replicas on a reliable network. Each start of a replica calls `open` for its state machine, in its
    /// initial state or as it is on that disk.
    pub fn new(
        replicas: u64,
        open: impl Fn(&mut Disk) -> Result<M, Error> + 'static,
    ) -> Result<TestCluster<M>, Error> {
        TestCluster::start(0, replicas, Box::new(open))
    }

    /// Like [`TestCluster::new`], with random faults until [`TestCluster::heal`]:
    ///
    /// - The network has partitions, and loses, delays, reorders and repeats messages.
    /// - Replicas stall, and lose power at any disk operation, also of their recovery.
    /// - The client loses responses, and so repeats commands that were applied.
    ///
    /// ```
    /// use quorarium_core::{Change, Store, TestCluster};
    ///
    /// let mut cluster = TestCluster::with_faults(7, 5, |disk| Store::open(disk, "/db"))?;
    /// for _ in 0..50 {
    ///     cluster.propose(Store::write_command(&[Change::put("a", "1")]))??;
    /// }
    /// assert!(cluster.read()?.get("a").unwrap().version > 50, "some puts were applied twice");
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn with_faults(
        seed: u64,
        replicas: u64,
        open: impl Fn(&mut Disk) -> Result<M, Error> + 'static,
    ) -> Result<TestCluster<M>, Error> {
        Ok(TestCluster { has_faults: true, ..TestCluster::start(seed, replicas, Box::new(open))? })
    }

    fn start(seed: u64, replicas: u64, open: Open<M>) -> Result<TestCluster<M>, Error> {
        require((1..=100).contains(&replicas), "a cluster has 1 to 100 members")?;
        let mut network = Network::new(seed, replicas);
        let config = ReplicaConfig::new(1, &network.ids());
        let disk = &mut network.host(1).disk;
        let initial = open(disk)?;
        Replica::found(disk, "/log", &config, &initial)?;
        let mut cluster = TestCluster {
            founders: network.ids(),
            network,
            open,
            has_faults: false,
            requests: BTreeSet::new(),
            events: Vec::new(),
        };
        cluster.heal()?;
        Ok(cluster)
    }

    /// Proposes a command until a leader responds, and returns that response. Without one in 1,000 ticks, it returns
    /// [`Error::Unavailable`].
    ///
    /// **The command can be applied more than once,** as with any client that retries. Give it a request ID or a
    /// [`Condition`](crate::Condition) if that matters. No copy is applied after this call has returned a response. To test a
    /// copy that your own network delays, propose an old command again.
    pub fn propose(&mut self, command: impl AsRef<[u8]>) -> Result<M::Response, Error> {
        self.request(
            |leader| leader.propose(&command),
            |_, event| if let Event::Applied(_, response) = event { Some(response) } else { None },
        )
    }

    /// Makes a linearizable read: the returned state has every command that has had a response.
    pub fn read(&mut self) -> Result<&M, Error> {
        Ok(self.leader()?.machine())
    }

    /// Waits for a leader that a majority has just confirmed, and that is not transferring its leadership.
    /// [`TestCluster::tick`] returns the events of your requests to it. Under faults, they can be [`Error::Busy`] or
    /// interrupted, so repeat them until they have had their effect.
    pub fn leader(&mut self) -> Result<&mut Replica<M>, Error> {
        let id = self.request(Replica::read, |replica, event| {
            let leads = replica.leader() == Some(replica.id()) && !replica.is_transferring();
            (leads && matches!(event, Event::Readable(_))).then(|| replica.id())
        })?;
        Ok(self.network.host(id).replica.as_mut().expect("a leader runs"))
    }

    /// Returns a replica, unless it is stopped. Its state can be stale.
    pub fn replica(&self, id: NodeId) -> Option<&Replica<M>> {
        self.network.replica(id)
    }

    /// Starts the stopped replicas, advances all clocks, and delivers messages. Returns the events of your own requests since
    /// the last call, each with its replica.
    pub fn tick(&mut self) -> Result<Events<M::Response>, Error> {
        self.step(self.has_faults)?;
        Ok(std::mem::take(&mut self.events))
    }

    /// Cuts the power of a replica. It starts again at the next tick.
    ///
    /// # Panics
    ///
    /// If the cluster has no such replica.
    pub fn crash(&mut self, id: NodeId) {
        self.assert_has(id);
        self.network.stop(id);
    }

    /// Moves a replica behind a partition, where it reaches only the other isolated replicas. In a cluster with faults,
    /// the partition soon changes again.
    ///
    /// # Panics
    ///
    /// If the cluster has no such replica.
    pub fn isolate(&mut self, id: NodeId) {
        self.assert_has(id);
        self.network.isolated.insert(id);
    }

    /// Ends the partition and all faults, and waits until all members have applied the same commands.
    pub fn heal(&mut self) -> Result<(), Error> {
        self.has_faults = false;
        self.network.end_faults();
        self.leader()?;
        for _ in 0..REQUEST_TICKS {
            if self.network.settled_members().is_some() {
                return Ok(());
            }
            self.step(false)?;
        }
        Err(Error::Unavailable("a member has not caught up in 1,000 ticks".to_owned()))
    }

    fn assert_has(&self, id: NodeId) {
        assert!(self.network.hosts.contains_key(&id), "the cluster has no replica {id}");
    }

    /// Sends a request to a leader until `accept` returns the response in its event.
    fn request<T>(
        &mut self,
        send: impl Fn(&mut Replica<M>) -> Result<u64, Error>,
        accept: impl Fn(&Replica<M>, Event<M::Response>) -> Option<T>,
    ) -> Result<T, Error> {
        let mut attempt: Option<(Request, u32)> = None;
        for tick in 0..REQUEST_TICKS {
            if self.has_faults && tick == FAULTY_TICKS {
                self.network.end_faults();
            }
            let has_faults = self.has_faults && tick < FAULTY_TICKS;
            if attempt.is_none_or(|(_, deadline)| tick >= deadline) {
                attempt = self.send(&send)?.map(|request| (request, tick + ATTEMPT_TICKS));
            }
            let is_awaited = |request: &Request| attempt.is_some_and(|(it, _)| it == *request);
            let ended = self.step(has_faults)?.into_iter().find(|(request, _)| is_awaited(request));
            let Some((request, event)) = ended else { continue };
            let response = self.network.replica(request.leader).and_then(|it| accept(it, event));
            let is_lost = has_faults && self.network.roll(8) == 0;
            if let Some(response) = response.filter(|_| !is_lost) {
                return Ok(response);
            }
        }
        Err(Error::Unavailable("no leader has responded in 1,000 ticks".to_owned()))
    }

    /// Picks any replica that claims to lead, because a client cannot tell a deposed leader from the real one.
    fn send(
        &mut self,
        send: impl Fn(&mut Replica<M>) -> Result<u64, Error>,
    ) -> Result<Option<Request>, Error> {
        let leaders = self.network.leading();
        let Some(&leader) = leaders.get(self.network.roll(leaders.len().max(1))) else {
            return Ok(None);
        };
        let host = self.network.host(leader);
        let number = match send(host.replica.as_mut().expect("a leader runs")) {
            Err(Error::Busy) => return Ok(None),
            admitted => admitted?,
        };
        let request = Request { leader, power_cuts: host.power_cuts, number };
        self.requests.insert(request);
        Ok(Some(request))
    }

    /// Runs one tick, and returns the client's requests that have ended.
    fn step(&mut self, has_faults: bool) -> Result<Vec<Ended<M::Response>>, Error> {
        if has_faults {
            self.network.inject_fault();
        }
        self.network.add_new_members();
        let ids = self.network.ids();
        for id in &ids {
            self.network.tick(*id, |disk, mut config| {
                if self.founders.contains(id) {
                    config.initial_members.clone_from(&self.founders);
                }
                config.snapshot_bytes = 500;
                let machine = (self.open)(disk)?;
                Replica::open(disk, "/log", &config, machine).map(Some)
            })?;
        }
        let mut ended = Vec::new();
        for _ in 0..HOPS {
            ids.iter().try_for_each(|id| self.work(*id, &mut ended))?;
            if self.network.in_flight.is_empty() {
                break;
            }
            self.network.deliver(has_faults, Replica::receive)?;
        }
        Ok(ended)
    }

    fn work(&mut self, id: NodeId, ended: &mut Vec<Ended<M::Response>>) -> Result<(), Error> {
        for event in self.network.work(id)? {
            let power_cuts = self.network.host(id).power_cuts;
            let request = Request { leader: id, power_cuts, number: event.request() };
            if self.requests.remove(&request) {
                ended.push((request, event));
            } else {
                self.events.push((id, event));
            }
        }
        Ok(())
    }
}

impl<M: StateMachine> std::fmt::Debug for TestCluster<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let replicas = self.network.hosts.iter().map(|(id, host)| (id, &host.replica));
        f.debug_map().entries(replicas).finish()
    }
}
