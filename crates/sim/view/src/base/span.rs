//! Ranges of time.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{MILLISECOND_NS, print_time};

/// An inclusive range from which a time is drawn uniformly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The lower bound.
    pub low_ns: u64,
    /// The upper bound.
    pub high_ns: u64,
}

impl Span {
    /// Creates a span from bounds in milliseconds.
    pub const fn milliseconds(low: u64, high: u64) -> Span {
        Span { low_ns: low * MILLISECOND_NS, high_ns: high * MILLISECOND_NS }
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let low = print_time(self.low_ns);
        if self.low_ns == self.high_ns {
            return f.write_str(&low);
        }
        write!(f, "{low}..{}", print_time(self.high_ns))
    }
}
