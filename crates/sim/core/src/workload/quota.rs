//! Limits that end a workload: a duration or an operation count.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use crate::base::print_time;
use crate::scenario::error::Problem;
use crate::scenario::word::Word;

/// When a workload ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoadEnd {
    /// Only on `load stop`.
    Never,
    /// After this many nanoseconds.
    For(u64),
    /// After this many operations.
    Count(u64),
}

impl LoadEnd {
    /// Parses `for=` or `count=`, and rejects a second limit.
    pub(crate) fn set(&mut self, name: &str, value: &Word, word: &Word) -> Result<(), Problem> {
        if *self != LoadEnd::Never {
            return Err(word.problem(
                text!("duplicate limit"),
                text!("expected" => "either `for=` or `count=`"),
            ));
        }
        *self = match name {
            "for" => LoadEnd::For(value.time()?),
            _ => {
                LoadEnd::Count(value.number_in(1, 100_000_000, text!("expected" => "a number"))?)
            }
        };
        Ok(())
    }

    pub(crate) fn print(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoadEnd::Never => Ok(()),
            LoadEnd::For(time_ns) => write!(f, " for={}", print_time(time_ns)),
            LoadEnd::Count(count) => write!(f, " count={count}"),
        }
    }
}

/// A workload's limit and its progress toward it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    begun: u64,
    count: u64,
    ends_ns: u64,
}

impl Quota {
    pub(crate) fn new(now_ns: u64, until: LoadEnd) -> Quota {
        let (count, ends_ns) = match until {
            LoadEnd::Never => (u64::MAX, u64::MAX),
            LoadEnd::For(time_ns) => (u64::MAX, now_ns.saturating_add(time_ns)),
            LoadEnd::Count(count) => (count, u64::MAX),
        };
        Quota { begun: 0, count, ends_ns }
    }

    /// Counts a new operation, and returns its number, from 1.
    pub(crate) fn begin(&mut self) -> u64 {
        self.begun += 1;
        self.begun
    }

    /// Returns the number of operations started.
    pub(super) fn begun(&self) -> u64 {
        self.begun
    }

    /// Returns when the workload ends, if its limit is a duration.
    pub(super) fn ends_ns(&self) -> Option<u64> {
        (self.ends_ns < u64::MAX).then_some(self.ends_ns)
    }

    pub fn is_over(&self, now_ns: u64) -> bool {
        self.begun >= self.count || now_ns >= self.ends_ns
    }
}
