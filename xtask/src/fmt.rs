//! `cargo xtask fmt`: runs rustfmt on every Rust file, and yew-fmt on the page's `html!` markup.
//!
//! `cargo fmt` covers only the workspace, misses packages such as `xtask/proto`, and does not look into `html!`.

use std::path::Path;
use std::process::ExitCode;

use crate::tools::{self, Tool};
use crate::{Failure, process};

/// The git arguments that list every Rust file that is not ignored.
const FILES: &[&str] = &["ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.rs"];
const MARKUP_FOLDER: &str = "crates/web/page/";
/// One element to a line. rustfmt would warn of this setting in `rustfmt.toml`.
const MARKUP_STYLE: &str = "--config=yew.use_small_heuristics=\"Default\"";

/// Formats the files. With `--check`, only reports the differences.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    tools::ensure(&[Tool::YewFmt])?;
    let listed = process::output_of("git", FILES)
        .ok_or("`git ls-files` failed: run this in a git checkout")?;
    let files = listed.split('\0').filter(|path| Path::new(path).is_file());
    let options = arguments.iter().map(String::as_str);
    let markup = files.clone().filter(|path| has_markup(path));
    let for_markup: Vec<&str> = options.clone().chain([MARKUP_STYLE]).chain(markup).collect();
    if arguments.is_empty() {
        // The code around a macro is laid out before the macro, so a changed macro needs a second pass.
        process::run("yew-fmt", &for_markup)?;
    }
    let outcome = process::exit_code_of("yew-fmt", &for_markup)?;
    if outcome != ExitCode::SUCCESS {
        return Ok(outcome);
    }
    process::exit_code_of("rustfmt", &options.chain(files).collect::<Vec<_>>())
}

fn has_markup(path: &str) -> bool {
    path.starts_with(MARKUP_FOLDER)
        && std::fs::read_to_string(path).is_ok_and(|code| code.contains("html!"))
}
