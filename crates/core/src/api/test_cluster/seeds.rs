//! Runs a test on a [`TestCluster`] once for each seed, and then compares the replicas.

use std::fmt;

use crate::api::crash_test::attempt;
use crate::{Disk, Error, Outcome, StateMachine, TestCluster};

/// The first seed that a [`cluster_test`] did not survive.
///
/// ```
/// use quorarium_core::{Change, Store, cluster_test};
///
/// let failure = cluster_test(0..100, |disk| Store::open(disk, "/db"), |cluster| {
///     let revision = cluster.propose(Store::write_command(&[Change::put("a", "1")]))??;
///     if revision == 2 { Ok(()) } else { Err("the put was applied twice".into()) }
/// })
/// .unwrap_err();
/// let seed = failure.seed;
/// assert_eq!(failure.to_string(), format!("the put was applied twice\nreplay it with the seeds [{seed}]"));
/// ```
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}\nreplay it with the seeds [{seed}]")]
#[non_exhaustive]
pub struct ClusterFailure {
    /// The same test with this seed fails again, unless it has randomness of its own, such as the order of a `HashMap`.
    pub seed: u64,
    /// The text of the error or panic.
    pub message: String,
}

/// Same as `Display`, because `unwrap` and a test's `?` print this.
impl fmt::Debug for ClusterFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Runs `test` on three replicas [with the faults](TestCluster::with_faults) of each seed, and then
/// [compares the replicas](TestCluster::check_replicas). A seed fails by an error or, except in WebAssembly, by a panic, also
/// one of the state machine. Only your test can tell whether the responses are right, so assert them.
///
/// This job queue gives each job once, although its client retries:
///
/// ```
#[doc = include_str!("../../../examples/queue.rs")]
/// ```
#[allow(clippy::test_attr_in_doctest, reason = "`cargo test --example queue` runs that test")]
pub fn cluster_test<M: StateMachine>(
    seeds: impl IntoIterator<Item = u64>,
    open: impl Fn(&mut Disk) -> Result<M, Error> + Clone + 'static,
    mut test: impl FnMut(&mut TestCluster<M>) -> Outcome,
) -> Result<(), ClusterFailure> {
    seeds.into_iter().try_for_each(|seed| {
        let outcome = attempt(|| {
            let mut cluster = TestCluster::with_faults(seed, 3, open.clone())?;
            test(&mut cluster)?;
            cluster.check_replicas()
        });
        outcome.map_err(|message| ClusterFailure { seed, message })
    })
}

impl<M: StateMachine> TestCluster<M> {
    /// Ends the faults. All members must then have equal [snapshots](StateMachine::snapshot), and the same again after a
    /// restart. Equal states must therefore give equal bytes: use a `BTreeMap`, and not a `HashMap`.
    ///
    /// ```
    /// use quorarium_core::{Change, Store, TestCluster};
    ///
    /// for seed in 0..10 {
    ///     let mut cluster = TestCluster::with_faults(seed, 5, |disk| Store::open(disk, "/db"))?;
    ///     cluster.propose(Store::write_command(&[Change::put("a", "1")]))??;
    ///     cluster.check_replicas()?;
    /// }
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn check_replicas(&mut self) -> Outcome {
        let before = self.common_snapshot()?;
        self.network.ids().into_iter().for_each(|id| self.crash(id));
        let is_kept = self.common_snapshot()? == before;
        if is_kept { Ok(()) } else { Err("a restart has changed the snapshot".into()) }
    }

    fn common_snapshot(&mut self) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
        self.heal()?;
        let members = self.network.settled_members().expect("healing has waited for them");
        let mut replicas = members.into_iter().filter_map(|id| self.replica(id));
        let first = replicas.next().expect("a cluster has a voter");
        let snapshot = first.machine().snapshot();
        let Some(other) = replicas.find(|other| other.machine().snapshot() != snapshot) else {
            return Ok(snapshot);
        };
        let replicas = format!("replicas {} and {}", first.id(), other.id());
        let causes = "look for a HashMap, a clock, or a field that `restore` omits";
        Err(format!("{replicas} have different snapshots after the same commands: {causes}").into())
    }
}
