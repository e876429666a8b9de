//! Warnings about clients. A client sees only a closed connection and retries many times a second, so each kind of
//! warning is rate-limited.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::terminal::warn;

/// A kind of warning is repeated at most this often.
const REPEAT: Duration = Duration::from_secs(10);

/// The kinds of warning, each with its own rate limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    TooManyConnections,
    NotAccepted,
    Tls,
    Host,
    WebPage,
    Pings,
}

/// Prints a warning, unless a warning of this kind was printed within `REPEAT`.
pub(crate) fn print_limited(kind: Kind, text: &str) {
    static LAST: Mutex<BTreeMap<Kind, Instant>> = Mutex::new(BTreeMap::new());
    let mut last = LAST.lock().unwrap_or_else(PoisonError::into_inner);
    if last.get(&kind).is_none_or(|printed| printed.elapsed() >= REPEAT) {
        last.insert(kind, Instant::now());
        warn(text);
    }
}
