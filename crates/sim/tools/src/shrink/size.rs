//! Measures the size of a scenario. Fields are compared in order of importance.

use sim::base::SECOND_NS;
use sim::scenario::{Action, ClusterSpec, Line, LoadCommand, Scenario, Statement};

use super::play::Reproduction;

/// A workload counts as this many lines, so that replacing it with commands can be an improvement.
const LOAD_WEIGHT: u32 = 4;

/// A total order on scenarios. Two scenarios have equal sizes only if they differ in nothing but the seed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Size {
    text: Text,
    /// The run's duration and cost are coarse, because any change of times moves both slightly.
    seconds: u64,
    operations: u32,
    ends_ns: u64,
    letters: usize,
    lines: String,
}

/// The part of the size that is known without running the scenario.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Text {
    /// The number of lines, with each workload counted as several.
    weight: u32,
    servers: u32,
    /// The length of the text, excluding times and workload limits, which make a run smaller.
    letters: usize,
}

impl Size {
    pub(super) fn of(scenario: &Scenario, broke: &Reproduction) -> Size {
        let (ends_ns, lines) = (scenario.ends_ns(), lines(scenario));
        Size {
            text: Text::of(scenario),
            seconds: ends_ns / SECOND_NS,
            operations: broke.operations.bit_width(),
            ends_ns,
            letters: lines.len(),
            lines,
        }
    }

    /// Whether the scenario could turn out smaller than this size once it has run.
    pub(super) fn may_be_above(&self, scenario: &Scenario) -> bool {
        Text::of(scenario) <= self.text && lines(scenario) != self.lines
    }
}

impl Text {
    fn of(scenario: &Scenario) -> Text {
        let is_end = |word: &&str| word.starts_with("count=") || word.starts_with("for=");
        let letters = |action: &Action| -> usize {
            let text = action.to_string();
            text.split(' ').filter(|word| !is_end(word)).map(|word| word.len() + 1).sum()
        };
        let of_line = |line: &Line| match &line.statement {
            Statement::At(_, action) => letters(action),
            Statement::Comment(_)
            | Statement::Say(..)
            | Statement::AtEnd(_)
            | Statement::End(_) => 0,
        };
        let cluster = ClusterSpec { seed: 0, ..scenario.cluster.clone() }.to_string();
        Text {
            weight: scenario.lines.iter().map(|line| weight(&line.statement)).sum(),
            servers: scenario.cluster.nodes,
            letters: cluster.len() + scenario.lines.iter().map(of_line).sum::<usize>(),
        }
    }
}

fn weight(statement: &Statement) -> u32 {
    match statement {
        Statement::At(_, Action::Load(LoadCommand::Stop)) => 1,
        Statement::At(_, Action::Load(_)) => LOAD_WEIGHT,
        Statement::At(..) => 1,
        Statement::Comment(_) | Statement::Say(..) | Statement::AtEnd(_) | Statement::End(_) => 0,
    }
}

/// Returns the scenario's text without its heading and seed.
fn lines(scenario: &Scenario) -> String {
    let mut scenario = scenario.clone();
    scenario.heading.clear();
    scenario.cluster.seed = 0;
    scenario.to_string()
}
