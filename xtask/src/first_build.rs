//! Serves the page and its worker as soon as they are compiled, and builds the rest of the site afterwards.
//!
//! One Trunk builds index.html without the workers for data directories, and serves `dist`. It watches nothing. A second
//! Trunk then builds the whole site into that folder, and again after each change. The port stays open, and the page's
//! files keep their names, so an open page goes on.

use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::{Child, ExitCode};
use std::time::Duration;
use std::{env, fs, thread};

use crate::names::DOCUMENT;
use crate::site::{EXAMPLE, TARGET};
use crate::{Failure, manual, process};

/// Selects the page and its worker in a Cargo command.
pub(crate) const PROGRAMS: &str = "--package=quorarium-app";
/// The programs that are built later.
const LATER: [&str; 2] = ["directory_viewer", "decoder"];
/// The first Trunk's index.html.
const FIRST_DOCUMENT: &str = "target/first-build.html";
/// Is set for the first Trunk, and so for its hook.
const VARIABLE: &str = "QUORARIUM_FIRST_BUILD";
const NOTICE: &str = include_str!("../../www/later.html");

/// Whether the later programs have never been compiled here.
pub(crate) fn is_due() -> Result<bool, Failure> {
    let xtask = env::current_exe()?;
    let target = xtask.ancestors().nth(2).ok_or("xtask is not in Cargo's target folder")?;
    let built = target.join(TARGET).join("debug");
    Ok(!LATER.iter().all(|program| built.join(program).with_extension("wasm").exists()))
}

/// Whether the first Trunk has called this process.
pub(crate) fn is_running() -> bool {
    env::var_os(VARIABLE).is_some()
}

/// Whether a file of the site belongs to a program that is built later.
pub(crate) fn omits(name: &str) -> bool {
    LATER.iter().any(|program| name.starts_with(program))
}

/// Puts a notice at the addresses of the manual and of the example page.
pub(crate) fn write_notices(site: &Path) -> Result<(), Failure> {
    manual::write_notices(site, NOTICE)?;
    fs::create_dir(site.join(EXAMPLE))?;
    Ok(fs::write(site.join(EXAMPLE).join(DOCUMENT), NOTICE.replace("{app}", "../"))?)
}

/// Runs both Trunks until one fails. `before_rest` runs between their builds.
pub(crate) fn serve(
    arguments: &[&str],
    port: u16,
    before_rest: impl FnOnce(),
) -> Result<ExitCode, Failure> {
    fs::create_dir_all("target")?;
    fs::write(FIRST_DOCUMENT, first_document(&fs::read_to_string(DOCUMENT)?))?;
    let mut first = process::command("trunk");
    first.args(["serve", FIRST_DOCUMENT, "--watch", FIRST_DOCUMENT]).args(arguments);
    let mut server = Running(first.env(VARIABLE, "1").spawn()?);
    // Trunk opens its port after its build.
    while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
        server.wait_a_moment()?;
    }
    println!("xtask: now building the directory viewer, the example page and the manual");
    before_rest();
    let mut builder = Running(process::command("trunk").arg("watch").spawn()?);
    loop {
        server.wait_a_moment()?;
        builder.wait_a_moment()?;
    }
}

/// A Trunk that should run until the user stops xtask. Dropping it ends the process.
struct Running(Child);

impl Running {
    fn wait_a_moment(&mut self) -> Result<(), Failure> {
        thread::sleep(Duration::from_millis(200));
        self.0
            .try_wait()?
            .map_or(Ok(()), |status| Err(format!("Trunk has ended ({status})").into()))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.0.kill();
    }
}

/// Returns index.html for the folder of [`FIRST_DOCUMENT`], without the lines that name a later program.
fn first_document(document: &str) -> String {
    let is_kept = |line: &&str| !line.split('"').any(omits);
    let moved = |line: &str| {
        if line.contains("data-trunk") {
            line.replace("href=\"", "href=\"../")
        } else {
            line.to_owned()
        }
    };
    document.split_inclusive('\n').filter(is_kept).map(moved).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::workspace_root;

    #[test]
    fn first_document_has_two_programs_and_finds_its_sources() {
        let whole = fs::read_to_string(workspace_root().join(DOCUMENT)).unwrap();
        let first = first_document(&whole);
        let values = |attribute: &str| -> Vec<&str> {
            let lines = first.lines().filter(|line| line.contains("data-trunk"));
            lines.filter_map(|line| line.split(attribute).nth(1)?.split('"').next()).collect()
        };
        assert_eq!(values("data-bin=\""), ["worker", "page"]);
        assert_eq!(first.lines().count(), whole.lines().count() - 2 * LATER.len());
        for source in values("href=\"") {
            assert!(
                workspace_root().join(source.strip_prefix("../").unwrap()).exists(),
                "{source}"
            );
        }
    }
}
