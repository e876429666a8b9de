//! Plans the runs of one crash point, and collects their results.

use sim::view::{CrashCell, CrashMode};

use super::cut::{Cut, Unsynced};
use super::run::Run;
use super::trial::Finding;
use super::words::Words;

/// The most rounds of samples in one cell.
const SAMPLE_ROUNDS_MAX: u32 = 4;

/// The runs of a crash point.
#[derive(Default)]
pub(super) struct Row {
    /// The first run loses all unsynced data, and the second keeps it.
    runs: Vec<(Cut, Finding)>,
    /// Those two runs in full.
    extremes: Vec<Run>,
    unsynced: Unsynced,
    /// The torn runs that are left.
    torn: Vec<Cut>,
    is_sampled: bool,
}

impl Row {
    /// Takes the next run from the plan.
    pub(super) fn take_next(&mut self) -> (CrashMode, Cut) {
        match self.runs.len() {
            0 => (CrashMode::Lost, Cut::LOST),
            1 => (CrashMode::Kept, Cut::KEPT),
            _ => (CrashMode::Torn, self.torn.remove(0)),
        }
    }

    /// Returns an earlier run with the same cut. Losing and keeping everything are also two of the torn subsets.
    pub(super) fn known(&self, cut: &Cut) -> Option<(Run, Finding)> {
        let (run, (_, finding)) =
            self.extremes.iter().zip(&self.runs).find(|(_, (own, _))| own == cut)?;
        Some((run.clone(), finding.clone()))
    }

    pub(super) fn add(&mut self, cut: Cut, run: &Run, finding: Finding, unsynced: Unsynced) {
        self.runs.push((cut, finding));
        self.extremes.extend((self.runs.len() <= 2).then(|| run.clone()));
        // Which writes a power cut meets depends on which files keep their names.
        let mut has_grown = false;
        for (node, count) in unsynced {
            match self.unsynced.iter_mut().find(|(own, _)| *own == node) {
                Some((_, known)) => {
                    (has_grown, *known) = (has_grown || count > *known, count.max(*known));
                }
                None => self.unsynced.push((node, count)),
            }
        }
        if self.runs.len() == 2 {
            let subsets = Cut::subsets(&self.unsynced);
            self.is_sampled = subsets.is_none();
            self.torn = subsets.unwrap_or_else(|| Cut::samples(0..1));
        } else if self.runs.len() > 2 {
            self.is_sampled |= has_grown;
        }
    }

    /// Plans further samples, if the first round has just ended.
    pub(super) fn sample_more(&mut self) {
        if self.is_sampled && self.is_complete() && self.runs.len() == 2 + Cut::samples(0..1).len()
        {
            self.torn = Cut::samples(1..SAMPLE_ROUNDS_MAX);
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.runs.len() >= 2 && self.torn.is_empty()
    }

    /// Returns a cell, and the run that it shows. That is one that has failed, or else one that is really torn.
    pub(super) fn cell(&self, mode: CrashMode, words: &Words<'_>) -> (Cut, CrashCell) {
        let runs = match mode {
            CrashMode::Lost => &self.runs[..1],
            CrashMode::Kept => &self.runs[1..2],
            CrashMode::Torn => &self.runs[2..],
        };
        let rank = |(cut, run): &&(Cut, Finding)| {
            (run.failure.is_none(), [Cut::LOST, Cut::KEPT].contains(cut))
        };
        let (cut, shown) = runs.iter().min_by_key(rank).expect("a cell has a run");
        let findings: Vec<&Finding> = runs.iter().map(|(_, run)| run).collect();
        (cut.clone(), words.cell(&findings, shown, self.is_sampled && mode == CrashMode::Torn))
    }
}
