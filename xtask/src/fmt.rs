//! `cargo xtask fmt`: runs rustfmt on every Rust file.
//!
//! `cargo fmt` covers only the workspace, and misses packages such as `xtask/proto`.

use std::path::Path;
use std::process::ExitCode;

use crate::{Failure, process};

/// The git arguments that list every Rust file that is not ignored.
const FILES: &[&str] = &["ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.rs"];

/// Formats the files. With `--check`, only reports the differences.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let listed = process::output_of("git", FILES)
        .ok_or("`git ls-files` failed: run this in a git checkout")?;
    let files = listed.split('\0').filter(|path| Path::new(path).is_file());
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).chain(files).collect();
    process::exit_code_of("rustfmt", &arguments)
}
