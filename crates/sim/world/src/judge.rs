//! Evaluates expectations. Each expectation is polled after every event until it is true or its deadline passes.

use phrase::{Phrase, say};
use serde::{Deserialize, Serialize};

use crate::base::print_time;
use crate::scenario::{Expectation, Expected};

/// An expectation and its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judgement {
    /// The scenario line number, from 1, or 0 for a console command.
    pub line: u32,
    /// The condition and its time limit.
    #[serde(with = "crate::scenario::as_line")]
    pub expectation: Expectation,
    /// When polling began.
    pub since_ns: u64,
    /// Whether the condition became true in time. `None` while it is pending.
    pub ok: Option<bool>,
    /// When it became true, or what was found instead.
    pub detail: Phrase,
}

impl Judgement {
    pub(crate) fn new(line: u32, expectation: Expectation, now_ns: u64) -> Judgement {
        Judgement { line, expectation, since_ns: now_ns, ok: None, detail: Phrase::new() }
    }

    /// Whether the result enters the run's trace. Results that depend on the checker or on received watch events do
    /// not: they never affect the run, and a resumed world has less of that information.
    pub(crate) fn is_of_run(&self) -> bool {
        !matches!(
            self.expectation.what,
            Expected::Violation(_)
                | Expected::NoViolation
                | Expected::Linearizable
                | Expected::LostWrites(_)
                | Expected::Watch(_)
                | Expected::Log { .. }
                | Expected::Acknowledged(_)
        )
    }

    /// Returns the latest time at which the condition may become true.
    pub(crate) fn deadline_ns(&self) -> u64 {
        self.since_ns + self.expectation.within_ns
    }

    /// Marks the expectation as passed, or as failed at its deadline. Returns whether this call settled it.
    pub(crate) fn poll(&mut self, found: Result<(), Phrase>, now_ns: u64, is_over: bool) -> bool {
        match found {
            Ok(()) => {
                self.ok = Some(true);
                self.detail = match now_ns - self.since_ns {
                    0 => say!("expectation" => "immediately"),
                    waited_ns => say!("expectation" => "after {}", print_time(waited_ns)),
                };
            }
            Err(found) if is_over => {
                self.ok = Some(false);
                self.detail = found;
            }
            Err(_) => return false,
        }
        true
    }
}
