//! `cargo xtask serve`: installs missing tools, then runs `trunk serve`.

use std::process::ExitCode;

use crate::site::Build;
use crate::{Failure, process, tools};

/// Passes the arguments on to `trunk serve`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let is_release = arguments.iter().any(|argument| argument == "--release");
    tools::ensure(if is_release { Build::Release } else { Build::Quick }.tools())?;
    let mut trunk = vec!["serve"];
    trunk.extend(arguments.iter().map(String::as_str));
    process::exit_code_of("trunk", &trunk)
}
