//! `cargo xtask install`: installs the CLI with the optimized web app built in, so that `quorarium lab` works without a
//! checkout.

use std::path::Path;
use std::process::{Command, ExitCode};

use crate::site::Build;
use crate::{Failure, dist, tools};

/// Where the site is built. `dist/` may be in use by `trunk serve`.
const SITE: &str = "target/site-to-install";

/// Passes the arguments, such as `--root DIR`, on to `cargo install`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    tools::ensure(Build::Release.tools())?;
    Build::Release.site(SITE)?;
    let archive = dist::pack(Path::new(SITE), Path::new("target/site-to-install.tar.gz"))?;
    let mut cargo = Command::new("cargo");
    cargo.args(["install", "--locked", "--path", "crates/cli"]).args(arguments);
    if !cargo.env("QUORARIUM_SITE", archive).status()?.success() {
        return Err("`cargo install` failed".into());
    }
    println!("Run `quorarium lab --open` to open the web app.");
    Ok(ExitCode::SUCCESS)
}
