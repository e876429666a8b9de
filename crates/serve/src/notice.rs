//! Messages for the person who runs `serve`, on standard error: what went wrong that a client sees only as a timeout.

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Clients retry many times a second, so a message about them is repeated at most this often.
const REPEAT: Duration = Duration::from_secs(10);

/// What a client can cause again and again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    TooManyConnections,
    NotAccepted,
    Tls,
    Host,
    WebPage,
    Pings,
}

/// Prints one line. Text of clients may be in it, so control characters are escaped.
pub(crate) fn print(text: &str) {
    let escape = |one: char| match one {
        '\'' | '"' | '\\' => one.to_string(),
        _ => one.escape_debug().to_string(),
    };
    let line: String = text.chars().map(escape).collect();
    // The cluster goes on when nobody reads its messages.
    let _ = writeln!(io::stderr(), "quorarium: {line}");
}

/// Prints one line, unless one of its kind was printed a moment ago.
pub(crate) fn print_limited(kind: Kind, text: &str) {
    static LAST: Mutex<BTreeMap<Kind, Instant>> = Mutex::new(BTreeMap::new());
    let mut last = LAST.lock().unwrap_or_else(PoisonError::into_inner);
    if last.get(&kind).is_none_or(|printed| printed.elapsed() >= REPEAT) {
        last.insert(kind, Instant::now());
        print(text);
    }
}
