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
    /// The same test with this seed fails again.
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

/// Runs `test` on three replicas [with the faults](TestCluster::with_faults) of each seed. It fails by an error or, except
/// in WebAssembly, by a panic, also one of the state machine.
///
/// The faults then end. All replicas must have equal [snapshots](StateMachine::snapshot), and again after a restart. Equal
/// states must therefore give equal bytes: use a `BTreeMap`, and not a `HashMap`.
///
/// This job queue gives each job once, although its client retries:
///
/// ```
#[doc = include_str!("../../../examples/queue.rs")]
/// ```
pub fn cluster_test<M: StateMachine>(
    seeds: impl IntoIterator<Item = u64>,
    open: impl Fn(&mut Disk) -> Result<M, Error> + Clone + 'static,
    mut test: impl FnMut(&mut TestCluster<M>) -> Outcome,
) -> Result<(), ClusterFailure> {
    seeds.into_iter().try_for_each(|seed| {
        let outcome = attempt(|| {
            let mut cluster = TestCluster::with_faults(seed, 3, open.clone())?;
            test(&mut cluster)?;
            let before = common_state(&mut cluster)?;
            cluster.network.ids().into_iter().for_each(|id| cluster.crash(id));
            let is_kept = common_state(&mut cluster)? == before;
            if is_kept { Ok(()) } else { Err("a restart has changed the state".into()) }
        });
        outcome.map_err(|message| ClusterFailure { seed, message })
    })
}

/// Ends the faults, and returns the snapshot that all members have.
fn common_state<M: StateMachine>(
    cluster: &mut TestCluster<M>,
) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    cluster.heal()?;
    let members = cluster.network.settled_members().expect("healing has waited for them");
    let mut replicas = members.into_iter().filter_map(|id| cluster.replica(id));
    let first = replicas.next().expect("a cluster has a voter");
    let state = first.machine().snapshot();
    match replicas.find(|other| other.machine().snapshot() != state) {
        None => Ok(state),
        Some(other) => Err(format!(
            "replicas {} and {} have different snapshots after the same commands",
            first.id(),
            other.id()
        )
        .into()),
    }
}
