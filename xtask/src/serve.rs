//! `cargo xtask serve`: installs missing tools, then runs `trunk serve`.
//!
//! It does not wait for mdBook, which only the manual needs. A prebuilt mdBook downloads while the web app compiles.

use std::process::ExitCode;

use crate::site::Build;
use crate::tools::Tool;
use crate::{Failure, process, tools};

/// Passes the arguments on to `trunk serve`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let is_release = arguments.iter().any(|argument| argument == "--release");
    let mut needed = if is_release { Build::Release } else { Build::Quick }.tools().to_vec();
    needed.retain(|tool| *tool != Tool::MdBook);
    tools::ensure(&needed)?;
    // If the download fails or ends too late, the build reports that it has no manual.
    std::thread::spawn(tools::download_mdbook);
    let mut trunk = vec!["serve"];
    trunk.extend(arguments.iter().map(String::as_str));
    process::exit_code_of("trunk", &trunk)
}
