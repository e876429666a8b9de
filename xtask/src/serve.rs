//! `cargo xtask serve`: installs missing tools, compiles the web app, then runs `trunk serve`.
//!
//! Trunk opens its port only after a build, so [`Progress`] holds the port until the crates are compiled. The first quick
//! build shows the web app before the rest of the site: see [`first_build`]. A prebuilt mdBook downloads meanwhile.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::{ExitCode, Stdio};

use crate::progress::Progress;
use crate::site::{Build, PROGRAMS, TARGET};
use crate::tools::Tool;
use crate::{Failure, first_build, process, tools};

/// The port in Trunk.toml.
const PORT: u16 = 8080;

/// Passes the arguments on to `trunk serve`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let build = if arguments.contains(&"--release") { Build::Release } else { Build::Quick };
    let is_configured =
        std::env::vars_os().any(|(name, _)| name.to_string_lossy().starts_with("TRUNK_"));
    let progress = port(&arguments).filter(|_| !is_configured).and_then(listen);
    let mut needed = build.tools().to_vec();
    needed.retain(|tool| *tool != Tool::MdBook);
    tools::ensure(&needed)?;
    // If the download fails or ends too late, the build reports that it has no manual.
    let mdbook = std::thread::spawn(tools::download_mdbook);
    if let Some(progress) = progress {
        if build == Build::Quick && first_build::is_due()? {
            let port = progress.address.port();
            compile(build, first_build::PROGRAMS, &progress)?;
            drop(progress);
            return first_build::serve(&arguments, port, || drop(mdbook.join()));
        }
        compile(build, PROGRAMS, &progress)?;
    }
    process::exit_code_of("trunk", &[&["serve"], &arguments[..]].concat())
}

/// Returns Trunk's port. `None` if another argument could change what Trunk builds, or where it listens.
fn port(arguments: &[&str]) -> Option<u16> {
    let words = arguments.iter().flat_map(|argument| argument.split('='));
    match words.filter(|word| !["--release", "--open"].contains(word)).collect::<Vec<_>>()[..] {
        [] => Some(PORT),
        ["--port" | "-p", port] => port.parse().ok(),
        _ => None,
    }
}

/// A port that is taken is only a warning, because it may be free by the end of the build.
fn listen(port: u16) -> Option<Progress> {
    let progress = Progress::listen(port);
    match &progress {
        Ok(progress) => println!(
            "xtask: open http://{}/ now; the web app starts there after the build",
            progress.address
        ),
        Err(error) => eprintln!(
            "xtask: cannot listen on port {port}: {error}; free it, or choose another with --port"
        ),
    }
    progress.ok()
}

/// A compile error is no failure here: Trunk reports it too, and then waits for a file to change.
fn compile(build: Build, programs: &str, progress: &Progress) -> Result<(), Failure> {
    let tree = [
        "tree",
        "--prefix=none",
        "--edges=normal,build",
        "--color=never",
        "--target",
        TARGET,
        programs,
    ];
    let Some(tree) = process::output_of("cargo", &tree) else { return Ok(()) };
    let all: BTreeSet<&str> = tree.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    let mut cargo = process::command("cargo");
    cargo.args(build.cargo_arguments(programs)).arg("--message-format=json-render-diagnostics");
    let (mut cargo, mut done) = (cargo.stdout(Stdio::piped()).spawn()?, BTreeSet::new());
    for line in BufReader::new(cargo.stdout.take().ok_or("no standard output")?).lines() {
        done.extend(compiled_package(&line?));
        progress.show(done.len(), all.len());
    }
    cargo.wait()?;
    Ok(())
}

/// Returns the package whose code is compiled, according to one of Cargo's messages.
fn compiled_package(line: &str) -> Option<String> {
    let message: serde_json::Value = serde_json::from_str(line).ok()?;
    let is_code =
        message["reason"] == "compiler-artifact" && message["target"]["kind"][0] != "custom-build";
    is_code.then(|| message["package_id"].to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serve_shows_progress_only_on_the_port_that_trunk_takes() {
        assert!(include_str!("../../Trunk.toml").contains(&format!("port = {PORT}")));
        assert_eq!(port(&["--open"]), Some(PORT));
        assert_eq!([port(&["--port=81", "--release"]), port(&["-p", "81"])], [Some(81); 2]);
        assert_eq!([port(&["--help"]), port(&["--address", "::1"]), port(&["--port"])], [None; 3]);
    }
}
