//! A cluster in one process, with a client that finds the leader and retries.

pub(super) mod network;
pub(crate) mod seeds;

use raft::NodeId;

use self::network::Network;
use super::error::require;
use crate::{Disk, Error, Event, Replica, StateMachine};

/// The client tries again after two election timeouts without a response.
const ATTEMPT_TICKS: u32 = 10;
/// The seeded faults pause for a request that has taken this long, so bad luck alone fails no test.
const FAULTY_TICKS: u32 = 200;
const REQUEST_TICKS: u32 = 1000;
/// The messages of a tick take at most this many hops. Later ones wait for the next tick.
const HOPS: usize = 6;

type Events<Response> = Vec<(NodeId, Event<Response>)>;
type Open<M> = Box<dyn Fn(&mut Disk) -> Result<M, Error>>;

/// Replicas of a [`StateMachine`] with their disks, a network, and a client. [`cluster_test`](crate::cluster_test) runs it
/// with faults from each of many seeds.
///
/// The replicas have the IDs from 1 on, and keep their logs in `/log`. They take a snapshot every few commands. Time passes
/// only within a call, and equal calls give equal runs.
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
    has_faults: bool,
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
        let network = Network::new(seed, replicas);
        let mut cluster = TestCluster { network, open, has_faults: false };
        cluster.heal()?;
        Ok(cluster)
    }

    /// Proposes a command until a leader responds, and returns that response. **The command can be applied more than
    /// once,** as with any client that retries. Put a request ID or a [`Condition`](crate::Condition) into it if that matters.
    ///
    /// Without a response in 1,000 ticks, it returns [`Error::Unavailable`].
    pub fn propose(&mut self, command: impl AsRef<[u8]>) -> Result<M::Response, Error> {
        self.request(
            |leader| leader.propose(&command),
            |_, request, event| {
                let Event::Applied(it, response) = event else { return None };
                (it == request).then_some(response)
            },
        )
    }

    /// Makes a linearizable read: the returned state has every command that has had a response.
    pub fn read(&mut self) -> Result<&M, Error> {
        Ok(self.leader()?.machine())
    }

    /// Waits for a leader that a majority confirms. [`TestCluster::tick`] returns the events of your requests to it.
    pub fn leader(&mut self) -> Result<&mut Replica<M>, Error> {
        let id = self.confirmed_leader()?;
        Ok(self.network.host(id).replica.as_mut().expect("a response needs a running replica"))
    }

    /// Returns a replica, unless it is stopped. Its state can be stale.
    pub fn replica(&self, id: NodeId) -> Option<&Replica<M>> {
        self.network.replica(id)
    }

    /// Starts the stopped replicas, advances all clocks, and delivers messages. Returns each event with its replica.
    pub fn tick(&mut self) -> Result<Events<M::Response>, Error> {
        self.step(self.has_faults)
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
        self.confirmed_leader()?;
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

    fn confirmed_leader(&mut self) -> Result<NodeId, Error> {
        self.request(Replica::read, |id, request, event| {
            matches!(event, Event::Readable(it) if it == request).then_some(id)
        })
    }

    /// Sends a request to a leader until `accept` returns the response in an event.
    fn request<T>(
        &mut self,
        send: impl Fn(&mut Replica<M>) -> Result<u64, Error>,
        accept: impl Fn(NodeId, u64, Event<M::Response>) -> Option<T>,
    ) -> Result<T, Error> {
        let mut attempt: Option<Attempt> = None;
        for tick in 0..REQUEST_TICKS {
            if self.has_faults && tick == FAULTY_TICKS {
                self.network.end_faults();
            }
            let has_faults = self.has_faults && tick < FAULTY_TICKS;
            if attempt.is_none_or(|it| tick >= it.tick + ATTEMPT_TICKS) {
                attempt = self.attempt(tick, &send)?;
            }
            let events = self.step(has_faults)?;
            // A restart closes the connection, and the replica then reuses the number of the request.
            attempt = attempt.filter(|it| self.network.host(it.leader).power_cuts == it.power_cuts);
            let Some(Attempt { leader, request, .. }) = attempt else { continue };
            let mut events = events.into_iter().filter(|(id, _)| *id == leader);
            if let Some(response) = events.find_map(|(_, event)| accept(leader, request, event)) {
                let is_lost = has_faults && self.network.roll(8) == 0;
                if !is_lost {
                    return Ok(response);
                }
            }
        }
        Err(Error::Unavailable("no leader has responded in 1,000 ticks".to_owned()))
    }

    /// A client cannot tell a deposed leader from the real one.
    fn attempt(
        &mut self,
        tick: u32,
        send: impl Fn(&mut Replica<M>) -> Result<u64, Error>,
    ) -> Result<Option<Attempt>, Error> {
        let leaders = self.network.leading();
        let Some(&leader) = leaders.get(self.network.roll(leaders.len().max(1))) else {
            return Ok(None);
        };
        let host = self.network.host(leader);
        match send(host.replica.as_mut().expect("a leader runs")) {
            Ok(request) => Ok(Some(Attempt { leader, request, tick, power_cuts: host.power_cuts })),
            Err(Error::Busy) => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn step(&mut self, has_faults: bool) -> Result<Events<M::Response>, Error> {
        if has_faults {
            self.network.inject_fault();
        }
        let ids = self.network.ids();
        for id in &ids {
            self.network.tick(*id, |disk, mut config| {
                config.initial_members.clone_from(&ids);
                config.snapshot_bytes = 500;
                let machine = (self.open)(disk)?;
                Replica::open(disk, "/log", &config, machine).map(Some)
            })?;
        }
        let mut events = Vec::new();
        for _ in 0..HOPS {
            for id in &ids {
                events.extend(self.network.work(*id)?.into_iter().map(|event| (*id, event)));
            }
            if self.network.in_flight.is_empty() {
                break;
            }
            self.network.deliver(has_faults, Replica::receive)?;
        }
        Ok(events)
    }
}

/// A request that the client waits for.
#[derive(Clone, Copy)]
struct Attempt {
    leader: NodeId,
    request: u64,
    tick: u32,
    /// The leader's, so far.
    power_cuts: usize,
}

impl<M: StateMachine> std::fmt::Debug for TestCluster<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let replicas = self.network.hosts.iter().map(|(id, host)| (id, &host.replica));
        f.debug_map().entries(replicas).finish()
    }
}
