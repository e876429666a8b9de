//! Expectations: polled after every event until they are true or their time is over.

use phrase::{Phrase, say};
use serde::{Deserialize, Serialize};

use crate::scenario::{Expectation, Expected, print_time};

/// An expectation and what came of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judgement {
    /// Its line in the scenario, from 1; 0 when it was typed.
    pub line: u32,
    /// What should be true.
    #[serde(with = "crate::scenario::as_line")]
    pub expectation: Expectation,
    /// When it began to be polled.
    pub since_ns: u64,
    /// Whether it was true in time; `None` while it may still become true.
    pub ok: Option<bool>,
    /// When it became true, or what was found instead.
    pub detail: Phrase,
}

impl Judgement {
    pub(crate) fn new(line: u32, expectation: Expectation, now_ns: u64) -> Judgement {
        Judgement { line, expectation, since_ns: now_ns, ok: None, detail: Phrase::new() }
    }

    /// Whether what comes of it is a part of the run. What checks found and watches received is none:
    /// neither changes the run, and a world that was resumed knows less of it.
    pub(crate) fn is_of_run(&self) -> bool {
        !matches!(
            self.expectation.what,
            Expected::Violation(_)
                | Expected::NoViolation
                | Expected::Linearizable
                | Expected::Watch(_)
                | Expected::Log { .. }
                | Expected::Acknowledged(_)
        )
    }

    /// The last time at which it may become true.
    pub(crate) fn deadline_ns(&self) -> u64 {
        self.since_ns + self.expectation.within_ns
    }

    /// Settles it as true, or, at its deadline, as false. Gives whether it was settled now.
    pub(crate) fn look(&mut self, found: Result<(), Phrase>, now_ns: u64, is_over: bool) -> bool {
        match found {
            Ok(()) => {
                self.ok = Some(true);
                self.detail = match now_ns - self.since_ns {
                    0 => say!("expectation" => "at once"),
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
