//! Runs clusters of replicas under seeded faults. `tests/it` has the scripted cases.

pub(super) mod bugs;
mod cluster;
mod exhaustive;
mod faults;
mod history;

use self::bugs::Bug;
use self::cluster::{Cluster, Counts, Failure, Faults};
use crate::Unsynced;

const CRASHES: [Unsynced; 3] =
    [Unsynced::Lost, Unsynced::Kept, Unsynced::Torn(0x9e37_79b9_7f4a_7c15)];

/// Runs four rounds of faults on a cluster with one to five founders, and up to three more machines.
fn run(seed: u64, faults: Faults, prepare: impl Fn(&mut Cluster)) -> Result<Counts, Failure> {
    let founders = [3, 1, 3, 2, 3, 4, 3, 5][usize::try_from(seed % 8).unwrap()];
    let mut cluster = Cluster::new(seed, founders);
    prepare(&mut cluster);
    for _ in 0..4 {
        (0..100).try_for_each(|_| cluster.step(faults))?;
        if faults != Faults::AnyLoss {
            cluster.recover()?;
        }
    }
    cluster.check_history()?;
    Ok(cluster.counts)
}

/// Runs each seed, and requires that they reach each counted event.
fn run_seeds(faults: Faults, default: std::ops::Range<u64>) {
    let mut sums = [0; 13];
    let mut failed = Vec::new();
    for seed in reference::range("SEEDS", default) {
        match run(seed, faults, |_| {}) {
            Ok(counts) => sums.iter_mut().zip(counts.all()).for_each(|(sum, it)| *sum += it.1),
            Err(failure) => {
                println!("seed {seed}: {failure}");
                failed.push(seed);
            }
        }
    }
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    let names = Counts::default().all().map(|(name, _)| name);
    let sums: Vec<_> = names.into_iter().zip(sums).collect();
    println!("{sums:?}");
    assert!(sums.iter().all(|(_, sum)| *sum > 0), "the seeds must reach each event");
}

#[test]
fn history_is_linearizable_and_the_cluster_recovers_from_all_faults() {
    run_seeds(Faults::All, 0..reference::by_tier(40, 1500));
}

#[test]
fn history_is_linearizable_even_if_a_majority_loses_its_logs() {
    run_seeds(Faults::AnyLoss, 0..reference::by_tier(20, 1500));
}

/// A follower misses some writes and gets a snapshot, and a fourth replica joins.
fn script(cluster: &mut Cluster) -> Result<(), Failure> {
    for step in 0..44 {
        match step {
            22 => cluster.isolate_a_follower(),
            32 => cluster.network.isolated.clear(),
            38 => cluster.add_learner(4),
            _ => cluster.step(Faults::None)?,
        }
    }
    Ok(())
}

/// Cuts the power of one replica after this many of its disk operations, and again during its recovery.
fn cut(id: u64, [first, second]: [u32; 2], unsynced: Unsynced) -> Result<usize, Failure> {
    let mut cluster = Cluster::new(1, 3);
    cluster.plan_power_cuts(id, &[first, second], unsynced);
    script(&mut cluster)?;
    let cuts = cluster.power_cuts_before_start(id);
    cluster.recover()?;
    cluster.check_history()?;
    Ok(cuts)
}

/// Tries each operation of each replica, and returns the number of crashes.
fn cut_everywhere(in_recovery: bool, stride: usize) -> Result<usize, Failure> {
    let mut crashes = 0;
    for id in 1..=4 {
        'replica: for first in (0..u32::MAX).step_by(stride) {
            for unsynced in CRASHES {
                for second in 0..u32::MAX {
                    let second = if in_recovery { second } else { u32::MAX };
                    let place =
                        |it| format!("replica {id}, {first} then {second}, {unsynced:?}: {it}");
                    let cuts = cut(id, [first, second], unsynced).map_err(place)?;
                    crashes += usize::from(cuts > 0);
                    match cuts {
                        0 => break 'replica,
                        1 => break,
                        _ => {}
                    }
                }
            }
        }
    }
    Ok(crashes)
}

#[test]
fn power_cut_at_each_disk_operation_loses_nothing() {
    let mut plain = Cluster::new(1, 3);
    script(&mut plain).unwrap();
    let Counts { writes, reads, snapshots, changes, .. } = plain.counts;
    assert!(writes > 5 && reads > 0 && snapshots > 1 && changes > 0, "{:?}", plain.counts);
    let stride = reference::by_tier(7, 1);
    assert!(cut_everywhere(false, stride).unwrap() > 1000 / stride, "the cuts hit");
}

#[test]
#[ignore = "long tier: each crash is followed by each crash of its recovery"]
fn power_cut_at_each_disk_operation_of_a_recovery_loses_nothing() {
    assert!(cut_everywhere(true, 1).unwrap() > 10_000, "the cuts hit");
}

#[test]
fn each_ordering_bug_fails() {
    // Each search starts at the seed that last found its bug.
    for (bug, first) in
        [(Bug::SendBeforeSave, 49), (Bug::ApplyBeforeSave, 0), (Bug::RestoreBeforeSnapshot, 0)]
    {
        let failure =
            (first..200).find_map(|seed| run(seed, Faults::All, |it| it.bug = Some(bug)).err());
        println!("{bug:?}: {}", failure.unwrap_or_else(|| panic!("no seed finds {bug:?}")));
    }
}

#[test]
fn read_that_skips_the_quorum_is_not_linearizable() {
    let stale =
        (0..200).find_map(|seed| run(seed, Faults::All, |it| it.reads_at_once = true).err());
    assert!(stale.as_ref().is_some_and(|it| it.contains("goes back")), "{stale:?}");
}
