//! Gives tests access to external resources: reference data, real server binaries and the current test tier.
//!
//! Reference data is read from the directory `QUORARIUM_SHARED`, which defaults to `shared` next to the checkout.
//! Without it, each [`macro@test`] is ignored. If a running test lacks a file or a binary, it prints
//! `SKIPPED: TEST needs WHAT` and returns. With `QUORARIUM_REQUIRE_SHARED=1`, both kinds of test fail instead.

use std::cell::Cell;
use std::env;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::sync::atomic::{AtomicU8, Ordering};

pub use reference_macros::test;

thread_local!(static MAY_USE_DATA: Cell<bool> = const { Cell::new(false) });

#[doc(hidden)]
pub fn allow_data() {
    MAY_USE_DATA.set(true);
}

/// Returns a file or folder of the reference data, or `None` after reporting that the test is skipped.
///
/// # Panics
/// Panics in a plain `#[test]` of the short tier, which would count as passed without the data.
#[must_use]
pub fn data(name: &str) -> Option<PathBuf> {
    assert!(MAY_USE_DATA.get() || !is_tier("short"), "mark this test with `#[reference::test]`");
    let beside = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared");
    let folder = env::var_os("QUORARIUM_SHARED").map_or(beside, PathBuf::from);
    let path = folder.join(name);
    let is_there = found(folder.exists(), "reference data (QUORARIUM_SHARED)")
        && found(path.exists(), &path.display().to_string());
    is_there.then_some(path)
}

/// Returns whether `command` runs and prints `version`. Otherwise reports that the test is skipped because `name` is
/// missing.
///
/// # Panics
/// Panics in the short tier, which does not install real servers. Mark the test with `#[ignore]`.
#[must_use]
pub fn program(name: &str, command: &mut Command, version: &str) -> bool {
    assert!(!is_tier("short"), "a test that needs {name} belongs to the long tier");
    let has_version = |output: process::Output| {
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).contains(version)
    };
    found(command.output().is_ok_and(has_version), name)
}

/// A real etcd server binary.
#[derive(Clone, Debug)]
pub struct Etcd {
    /// The name of the binary on `PATH`.
    pub program: &'static str,
    /// Its release, such as `3.5.30`.
    pub version: String,
}

impl Etcd {
    /// Returns Debian 12's `etcd`, or `None` after reporting that the test is skipped.
    #[must_use]
    pub fn v3_4() -> Option<Etcd> {
        Etcd::find("etcd", "3.4")
    }

    /// Returns `etcd-3.5`, which `cargo xtask test --long` installs, or `None` after reporting that the test is
    /// skipped.
    #[must_use]
    pub fn v3_5() -> Option<Etcd> {
        Etcd::find("etcd-3.5", "3.5")
    }

    fn find(binary: &'static str, minor: &str) -> Option<Etcd> {
        let mut command = Command::new(binary);
        command.arg("--version");
        if !program(&format!("etcd {minor}"), &mut command, &format!("etcd Version: {minor}.")) {
            return None;
        }
        let printed = String::from_utf8(command.output().ok()?.stdout).ok()?;
        Some(Etcd { program: binary, version: printed.split_whitespace().nth(2)?.to_owned() })
    }
}

/// Returns `is_there`. If it is false, reports that the test is skipped because `what` is missing.
///
/// # Panics
/// Panics if `what` is missing and `QUORARIUM_REQUIRE_SHARED=1` is set.
#[must_use]
pub fn found(is_there: bool, what: &str) -> bool {
    if !is_there {
        let is_required = env::var("QUORARIUM_REQUIRE_SHARED").is_ok_and(|value| value == "1");
        assert!(!is_required, "missing and required: {what}");
        // libtest names each thread after its test. The process ID distinguishes tests with the same name in different
        // packages.
        let test = std::thread::current();
        let test = test.name().expect("call this on the thread of the test");
        let line = format!("SKIPPED: {test} (process {}) needs {what}\n", process::id());
        // Avoid `eprintln!`, which libtest captures. A single write keeps lines from different threads from
        // interleaving.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }
    is_there
}

fn is_tier(name: &str) -> bool {
    env::var("QUORARIUM_TIER").is_ok_and(|tier| tier == name)
}

/// Returns `long` if `QUORARIUM_TIER=long` is set, as it is by `cargo xtask test --long`. Otherwise returns `short`.
#[must_use]
pub fn by_tier<T>(short: T, long: T) -> T {
    if is_tier("long") { long } else { short }
}

/// Reads a range `FROM..TO` from an environment variable, for longer test runs. Returns `portion` if the variable is
/// not set.
///
/// # Panics
/// Panics if the value is not a valid range.
#[must_use]
pub fn range(variable: &str, portion: Range<u64>) -> Range<u64> {
    let Ok(text) = env::var(variable) else { return portion };
    let range =
        text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    range.unwrap_or_else(|| panic!("{variable}={text}: expected FROM..TO"))
}

/// Returns a unique loopback address for one server, so that the server can use its default ports. Picking a free port
/// instead would race with other servers.
///
/// # Panics
/// Panics if a process requests more than 253 addresses.
#[must_use]
pub fn own_address() -> Ipv4Addr {
    static LAST: AtomicU8 = AtomicU8::new(1);
    let number = LAST.fetch_add(1, Ordering::Relaxed) + 1;
    assert!(number < 255, "no address is left");
    let [.., high, low] = process::id().to_be_bytes();
    Ipv4Addr::new(127, high, low, number)
}
