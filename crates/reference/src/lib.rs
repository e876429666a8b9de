//! What tests need from outside the repository: reference data, the programs of real servers, and the test tier.
//!
//! The data is in the folder `QUORARIUM_SHARED`, by default `shared` beside the checkout. A test that lacks data or a
//! program prints `SKIPPED: TEST needs WHAT` and returns; `cargo xtask test` counts it as skipped. With
//! `QUORARIUM_REQUIRE_SHARED=1` it fails instead.

use std::env;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::sync::atomic::{AtomicU8, Ordering};

/// Returns a file or folder of the reference data, or `None` after reporting that the test is skipped.
#[must_use]
pub fn data(name: &str) -> Option<PathBuf> {
    let beside = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared");
    let folder = env::var_os("QUORARIUM_SHARED").map_or(beside, PathBuf::from);
    let path = folder.join(name);
    let is_there = found(folder.exists(), "reference data (QUORARIUM_SHARED)")
        && found(path.exists(), &path.display().to_string());
    is_there.then_some(path)
}

/// Returns whether `command` runs and prints `version`. Otherwise reports that the test is skipped for lack of `name`.
///
/// # Panics
/// In the short tier, which installs no real server: the test needs `#[ignore]`.
#[must_use]
pub fn program(name: &str, command: &mut Command, version: &str) -> bool {
    assert!(!is_tier("short"), "a test that needs {name} belongs to the long tier");
    let has_version = |output: process::Output| {
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).contains(version)
    };
    found(command.output().is_ok_and(has_version), name)
}

/// Returns `is_there`. If it is false, reports that the test is skipped for lack of `what`.
///
/// # Panics
/// If `what` is missing and required.
#[must_use]
pub fn found(is_there: bool, what: &str) -> bool {
    if !is_there {
        let is_required = env::var("QUORARIUM_REQUIRE_SHARED").is_ok_and(|value| value == "1");
        assert!(!is_required, "missing and required: {what}");
        // libtest names a thread after its test. The process tells apart equal names of different packages.
        let test = std::thread::current();
        let test = test.name().expect("call this on the thread of the test");
        let line = format!("SKIPPED: {test} (process {}) needs {what}\n", process::id());
        // Not `eprintln!`, which libtest captures. One write keeps the lines of two threads apart.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }
    is_there
}

fn is_tier(name: &str) -> bool {
    env::var("QUORARIUM_TIER").is_ok_and(|tier| tier == name)
}

/// Returns `long` with `QUORARIUM_TIER=long`, as `cargo xtask test --long` sets it, and otherwise `short`.
#[must_use]
pub fn by_tier<T>(short: T, long: T) -> T {
    if is_tier("long") { long } else { short }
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
