//! The summary of a seed search. Its counts can be added up across shards.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sim::check::Invariant;
use sim_tools::seed_search::Run;

use super::seeds::{self, Seeds};
use crate::failure::Failure;
use crate::output::Output;

/// The last line that a search prints.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) seeds: u64,
    pub(super) failing: u64,
    /// Runs that panicked.
    pub(super) panicked: u64,
    /// Runs with an inconclusive check.
    pub(super) undecided: u64,
    /// Runs in which a fault destroyed acknowledged writes.
    #[serde(default)]
    pub(super) lost_writes: u64,
    /// Runs in which a scheduled fault had no effect.
    pub(super) unfired: u64,
    pub(super) acknowledged: u64,
    pub(super) failed: u64,
    pub(super) unknown: u64,
    pub(super) events: u64,
    /// For each invariant, the runs that exercised it.
    pub(super) looked: BTreeMap<String, u64>,
    /// For each invariant, the runs that violated it.
    #[serde(default)]
    pub(super) broken: BTreeMap<String, u64>,
    /// For each fault, the runs in which it was scheduled and in which it had an effect.
    pub(super) faults: BTreeMap<String, FaultCounts>,
    /// The lowest failing seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) first: Option<u64>,
    /// Which seeds were run.
    pub(super) ran: Vec<Seeds>,
    pub(super) seconds: f64,
    pub(super) seeds_per_core_hour: u64,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct FaultCounts {
    drawn: u64,
    fired: u64,
}

impl Summary {
    pub(super) fn is_clean(&self) -> bool {
        self.failing == 0 && self.panicked == 0
    }

    /// Adds one seed's result. `run` is `None` if the run panicked.
    pub(super) fn take(&mut self, seed: u64, fails: bool, run: Option<&Run>) {
        self.seeds += 1;
        if fails {
            self.failing += 1;
            self.first.get_or_insert(seed);
        }
        let Some(run) = run else {
            self.panicked += 1;
            return;
        };
        self.events += run.events;
        self.acknowledged += run.operations.acknowledged;
        self.failed += run.operations.failed;
        self.unknown += run.operations.unknown;
        self.undecided += u64::from(!run.inconclusive.is_empty());
        self.lost_writes += u64::from(!run.losses.is_empty());
        self.unfired += u64::from(!run.faults_without_effect().is_empty());
        for fault in run.drawn.iter() {
            let met = self.faults.entry(fault.to_owned()).or_default();
            met.drawn += 1;
            met.fired += u64::from(run.fired.contain(fault));
        }
        let broken: BTreeSet<&str> = run.violations.iter().map(|one| one.invariant.id()).collect();
        for promise in broken {
            *self.broken.entry(promise.to_owned()).or_default() += 1;
        }
        for promise in &run.exercised {
            *self.looked.entry(promise.id().to_owned()).or_default() += 1;
        }
    }

    /// Sets the search rate from the total time that the worker threads were busy.
    pub(super) fn set_busy_hours(&mut self, hours: f64) {
        self.seeds_per_core_hour = rate(self.seeds, hours);
    }

    fn busy_hours(&self) -> f64 {
        if self.seeds_per_core_hour == 0 {
            return 0.0;
        }
        ratio(self.seeds, self.seeds_per_core_hour)
    }

    /// Adds up several summaries, including their times. Fails if two summaries cover the same seed.
    pub(super) fn merge(all: Vec<Summary>) -> Result<Summary, Failure> {
        let mut sum = Summary::default();
        let mut hours = 0.0;
        for one in all {
            hours += one.busy_hours();
            sum.seeds += one.seeds;
            sum.failing += one.failing;
            sum.panicked += one.panicked;
            sum.undecided += one.undecided;
            sum.lost_writes += one.lost_writes;
            sum.unfired += one.unfired;
            sum.acknowledged += one.acknowledged;
            sum.failed += one.failed;
            sum.unknown += one.unknown;
            sum.events += one.events;
            for (promise, runs) in one.looked {
                *sum.looked.entry(promise).or_default() += runs;
            }
            for (promise, runs) in one.broken {
                *sum.broken.entry(promise).or_default() += runs;
            }
            for (fault, FaultCounts { drawn, fired }) in one.faults {
                let met = sum.faults.entry(fault).or_default();
                met.drawn += drawn;
                met.fired += fired;
            }
            sum.first = sum.first.into_iter().chain(one.first).min();
            sum.ran.extend(one.ran);
            sum.seconds += one.seconds;
        }
        sum.ran = seeds::join(sum.ran).map_err(|(one, other)| {
            Failure::Usage(format!(
                "--merge: the seed ranges {one} and {other} overlap; pass each shard only once"
            ))
        })?;
        sum.set_busy_hours(hours);
        Ok(sum)
    }

    /// Returns the invariants that no run exercised. A summary does not record the kind of cluster, so this uses the
    /// first kind that has all the exercised invariants.
    fn never_looked_at(&self) -> Vec<&'static str> {
        let ids = |promises: Vec<Invariant>| -> Vec<&'static str> {
            promises.into_iter().map(Invariant::id).collect()
        };
        let makes_all =
            |ids: &Vec<&str>| self.looked.keys().all(|looked| ids.contains(&looked.as_str()));
        let kinds = sim::check::invariants_by_cluster_kind().into_iter();
        let mut promises = kinds.map(ids).find(makes_all).unwrap_or_default();
        promises.retain(|id| !self.looked.contains_key(*id));
        promises
    }

    pub(super) fn write(&self, is_json: bool, output: &mut Output) -> Result<(), Failure> {
        if is_json {
            return output.json(&BTreeMap::from([("summary", self)]));
        }
        let Summary { seeds, failing, undecided, seconds, seeds_per_core_hour, .. } = self;
        let Summary { acknowledged, failed, unknown, panicked, unfired, .. } = self;
        output.line(&format!(
            "{seeds} seeds, {failing} failing, {panicked} panicked, {undecided} with an inconclusive check, \
             {unfired} with a fault that had no effect; \
             {acknowledged} operations acknowledged, {failed} failed, {unknown} unknown; {seconds:.1} s, \
             {seeds_per_core_hour} seeds per core-hour"
        ))?;
        for (promise, runs) in &self.broken {
            output.line(&format!("{promise} violated in {runs} of {seeds} runs"))?;
        }
        if self.lost_writes > 0 {
            output.line(&format!(
                "acknowledged writes lost in {} of {seeds} runs; --every-seed shows the causes",
                self.lost_writes
            ))?;
        }
        if !self.faults.is_empty() {
            let met = |(name, FaultCounts { drawn, fired }): (&String, &FaultCounts)| {
                format!("{name} {fired}/{drawn}")
            };
            let faults: Vec<String> = self.faults.iter().map(met).collect();
            output.line(&format!(
                "faults (runs with an effect/runs scheduled): {}",
                faults.join(", ")
            ))?;
        }
        let never = self.never_looked_at();
        if never.is_empty() {
            return Ok(());
        }
        output.line(&format!("invariants not exercised: {}", never.join(" ")))
    }
}

#[expect(clippy::cast_precision_loss, reason = "a rate to read")]
fn ratio(count: u64, of: u64) -> f64 {
    count as f64 / of as f64
}

#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a rate to read"
)]
fn rate(count: u64, hours: f64) -> u64 {
    if hours > 0.0 { (count as f64 / hours) as u64 } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_speed_of_shards_is_that_of_all_their_cores() {
        let shard = |seeds: u64, from: u64, rate: u64| Summary {
            seeds,
            ran: vec![Seeds(from..from + seeds)],
            seconds: 10.0,
            seeds_per_core_hour: rate,
            ..Summary::default()
        };
        let sum = Summary::merge(vec![shard(100, 1, 100), shard(300, 101, 100), shard(0, 500, 0)]);
        let sum = sum.unwrap_or_else(|error| panic!("{error}"));
        assert_eq!((sum.seeds, sum.seeds_per_core_hour), (400, 100), "four hours of a core");
        assert!((sum.seconds - 30.0).abs() < 0.001, "{} s of three shards", sum.seconds);
    }

    #[test]
    fn only_promises_of_the_same_servers_are_missed() {
        let never = |looked: &[&str]| {
            let looked = looked.iter().map(|id| ((*id).to_owned(), 1)).collect();
            Summary { looked, ..Summary::default() }.never_looked_at()
        };
        let of_etcd = never(&["R1", "W1"]);
        assert!(of_etcd.contains(&"R2") && !of_etcd.contains(&"R1") && !of_etcd.contains(&"Z1"));
        assert_eq!(never(&["W1", "Z1"]), ["replay", "fatal", "Z2", "Z3", "Z4", "Z5", "Z9"]);
    }
}
