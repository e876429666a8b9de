//! Leaves code unoptimized where a Cargo profile cannot: a package has one level for all its targets and platforms.
//!
//! Cargo runs xtask in place of the compiler (`RUSTC_WRAPPER`). It rebuilds nothing when that variable changes, so plain
//! `cargo test` and `trunk serve` share their artifacts with xtask. Only level 1 is lowered, which no release build uses.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::LazyLock;
use std::{env, fs};

use crate::{Failure, site, tools};

/// These read data directories. The crates `etcd` and `zookeeper` do not depend on them.
const COLD_IN_BROWSER: [&str; 4] = ["archive", "etcd_fields", "etcd_datadir", "zookeeper_datadir"];

/// This program's path, read for the first command. Once another command has rebuilt xtask, Linux reports a deleted file.
static XTASK: LazyLock<Option<PathBuf>> = LazyLock::new(|| env::current_exe().ok());

/// Makes the builds of a command use this module, unless the user has chosen a compiler or a wrapper.
pub(crate) fn wrap(command: &mut Command) {
    let variables = ["RUSTC", "RUSTC_WRAPPER", "CARGO_BUILD_RUSTC", "CARGO_BUILD_RUSTC_WRAPPER"];
    if variables.into_iter().all(|name| env::var_os(name).is_none()) && !is_configured() {
        command.envs(XTASK.as_ref().map(|xtask| ("RUSTC_WRAPPER", xtask)));
    }
}

/// Whether one of Cargo's configuration files has a wrapper, which the variable would override.
fn is_configured() -> bool {
    let root = tools::workspace_root();
    let folders = root.ancestors().map(|folder| folder.join(".cargo")).chain([tools::cargo_home()]);
    let mut files =
        folders.flat_map(|folder| ["config", "config.toml"].map(|name| folder.join(name)));
    files.any(|file| fs::read_to_string(file).is_ok_and(|text| names_wrapper(&text)))
}

fn names_wrapper(configuration: &str) -> bool {
    configuration
        .lines()
        .filter_map(|line| line.split('#').next())
        .any(|line| line.contains("rustc-wrapper"))
}

/// Whether the arguments are a call of the compiler. A wrapper such as clippy can precede it.
pub(crate) fn is_call(arguments: &[OsString]) -> bool {
    arguments.iter().take(2).any(|program| Path::new(program).file_stem() == Some("rustc".as_ref()))
}

/// Runs such a call.
pub(crate) fn run(call: &[OsString]) -> Result<ExitCode, Failure> {
    let level = is_cold(call).then_some("-Copt-level=0");
    let status = Command::new(&call[0]).args(&call[1..]).args(level).status()?;
    let code = status.code().ok_or_else(|| format!("the compiler ended with {status}"))?;
    Ok(u8::try_from(code).map_or(ExitCode::FAILURE, ExitCode::from))
}

/// Whether optimizing takes longer than it saves. An integration test still calls the optimized library.
fn is_cold(call: &[OsString]) -> bool {
    let has = |word: &str| call.iter().any(|argument| argument == word);
    has("opt-level=1")
        && (has("--test") || has(site::TARGET) && COLD_IN_BROWSER.into_iter().any(has))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn compiler_optimizes_engines_and_release_builds() {
        for (line, expected) in [
            ("etcd -C opt-level=1 --test", true),
            ("etcd -C opt-level=3 --test", false),
            ("etcd -C opt-level=1 --target wasm32-unknown-unknown", false),
            ("etcd_datadir -C opt-level=1", false),
            ("etcd_datadir -C opt-level=1 --target wasm32-unknown-unknown", true),
            ("etcd_datadir -C opt-level=z --target wasm32-unknown-unknown", false),
        ] {
            assert_eq!(is_cold(&words(line)), expected, "{line}");
        }
    }

    #[test]
    fn compiler_finds_a_wrapper_in_the_configuration() {
        let texts = [
            "[build]\nrustc-wrapper = 'sccache'",
            "build.rustc-wrapper='x' # y",
            "# rustc-wrapper = 'x'",
            "",
        ];
        assert_eq!(texts.map(names_wrapper), [true, true, false, false]);
    }

    #[test]
    fn compiler_calls_differ_from_commands() {
        let lines = ["rustc -vV", "clippy-driver /bin/rustc.exe -", "test page rustc", "serve"];
        assert_eq!(lines.map(|line| is_call(&words(line))), [true, true, false, false]);
    }
}
