//! What tests compare with and the project does not contain: recorded data, and the programs of real servers.
//!
//! The data is in the folder `QUORARIUM_SHARED`, by default `shared` beside the checkout. A test that misses something
//! says so and passes; with `QUORARIUM_REQUIRE_SHARED=1` it fails.

use std::env;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::sync::atomic::{AtomicU8, Ordering};

/// A file or folder of the recorded data, or `None` after saying that the test is skipped.
#[must_use]
pub fn data(name: &str) -> Option<PathBuf> {
    let beside = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared");
    let path = env::var_os("QUORARIUM_SHARED").map_or(beside, PathBuf::from).join(name);
    found(path.exists(), &path.display().to_string()).then_some(path)
}

/// Whether a program is there and says these words of itself; if not, that the test is skipped.
#[must_use]
pub fn program(command: &mut Command, words: &str) -> bool {
    let name = command.get_program().display().to_string();
    let says = |output: process::Output| {
        let said = [output.stdout, output.stderr].concat();
        String::from_utf8_lossy(&said).contains(words)
    };
    found(command.output().is_ok_and(says), &format!("{name} ({words})"))
}

/// Passes on whether something was found; if not, says that the test is skipped, or fails where nothing may be missing.
///
/// # Panics
/// If it is missing and required.
#[must_use]
pub fn found(is_there: bool, what: &str) -> bool {
    if !is_there {
        let is_required = env::var("QUORARIUM_REQUIRE_SHARED").is_ok_and(|value| value == "1");
        assert!(!is_required, "missing and required: {what}");
        // Not `eprintln!`: the test harness would keep it to itself.
        let _ = writeln!(std::io::stderr(), "SKIPPED: {what} is missing");
    }
    is_there
}

/// The range `FROM..TO` of an environment variable, for a long campaign; `portion` without it.
///
/// # Panics
/// If the variable is no such range.
#[must_use]
pub fn range(variable: &str, portion: Range<u64>) -> Range<u64> {
    let Ok(text) = env::var(variable) else { return portion };
    let range =
        text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    range.unwrap_or_else(|| panic!("{variable}={text}: expected FROM..TO"))
}

/// An address of this machine that nobody else listens on, for one server: it can use its usual ports. A port that was
/// free a moment ago may belong to another server now.
///
/// # Panics
/// In a process that starts more than 253 servers.
#[must_use]
pub fn own_address() -> Ipv4Addr {
    static LAST: AtomicU8 = AtomicU8::new(1);
    let number = LAST.fetch_add(1, Ordering::Relaxed) + 1;
    assert!(number < 255, "no address is left");
    let [.., high, low] = process::id().to_be_bytes();
    Ipv4Addr::new(127, high, low, number)
}
