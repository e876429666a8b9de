//! The output lines of a seed search: one per reported seed, and the summary. `--merge` parses the JSON form.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim::scenario::Scenario;
use sim_tools::seed_search::Run;

use super::summary::Summary;
use crate::failure::Failure;
use crate::link::Consent;
use crate::output::Output;
use crate::violation;

/// One line of `hunt --json`.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Line {
    /// The totals for all seeds.
    Summary { summary: Summary },
    /// A seed whose run panicked.
    Panicked { seed: u64, panic: String },
    /// A seed whose run finished.
    Finished(FinishedRun),
}

/// The result of a finished run.
#[derive(Serialize, Deserialize)]
pub(super) struct FinishedRun {
    seed: u64,
    fingerprint: String,
    violations: Vec<violation::Row>,
    unmet: Vec<String>,
    acknowledged: u64,
    undecided: Vec<String>,
    #[serde(default)]
    undecided_reasons: BTreeMap<String, String>,
    #[serde(default)]
    lost_writes: Vec<violation::LossRow>,
    unfired: Vec<String>,
}

impl Line {
    /// Builds the line for a run. `scenario` must reproduce that run.
    pub(super) fn of(run: &Run, scenario: &Scenario, consent: Consent) -> Line {
        let rows =
            run.violations.iter().map(|one| violation::Row::of(one, Some(scenario), consent));
        let unmet = run.unmet.iter().map(|one| format!("{}: {}", one.expectation, one.detail));
        Line::Finished(FinishedRun {
            seed: run.seed,
            fingerprint: format!("{:016x}", run.fingerprint),
            violations: rows.collect(),
            unmet: unmet.collect(),
            acknowledged: run.operations.acknowledged,
            undecided: run
                .inconclusive
                .iter()
                .map(|(promise, _)| promise.id().to_owned())
                .collect(),
            undecided_reasons: run
                .inconclusive
                .iter()
                .map(|(one, why)| (one.id().to_owned(), why.clone()))
                .collect(),
            lost_writes: run.losses.iter().map(violation::LossRow::of).collect(),
            unfired: run.faults_without_effect().iter().map(str::to_owned).collect(),
        })
    }

    /// Withholds the links of a line that was read from a file, unless `consent` allows them.
    pub(super) fn withhold_links(&mut self, consent: Consent) {
        if let Line::Finished(run) = self {
            run.violations.iter_mut().for_each(|row| row.withhold_link(consent));
        }
    }

    /// Returns the seed, or `None` for the summary.
    pub(super) fn seed(&self) -> Option<u64> {
        match self {
            Line::Summary { .. } => None,
            Line::Panicked { seed, .. } | Line::Finished(FinishedRun { seed, .. }) => Some(*seed),
        }
    }

    pub(super) fn write(&self, is_json: bool, output: &mut Output) -> Result<(), Failure> {
        match self {
            Line::Summary { summary } => summary.write(is_json, output),
            Line::Panicked { .. } | Line::Finished(_) if is_json => output.json(self),
            Line::Panicked { seed, panic } => {
                output.line(&format!("seed {seed} panicked: {panic}"))
            }
            Line::Finished(FinishedRun {
                seed,
                fingerprint,
                violations,
                unmet,
                undecided_reasons,
                lost_writes,
                ..
            }) => {
                output.line(&format!("seed {seed} fingerprint {fingerprint}"))?;
                unmet.iter().try_for_each(|unmet| output.line(unmet))?;
                let losses = lost_writes.iter().map(violation::LossRow::line);
                let reasons = undecided_reasons
                    .iter()
                    .map(|(id, why)| format!("  ? {id} inconclusive: {why}"));
                let lines = violations.iter().flat_map(violation::Row::lines);
                lines.chain(losses).chain(reasons).try_for_each(|line| output.line(&line))
            }
        }
    }
}
