//! `cargo xtask install`: installs the CLI with the optimized web app built in, so that `quorarium lab` works without a
//! checkout. Unlike the CLI's feature `web-app`, it reuses the checkout's builds.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use crate::site::Build;
use crate::{Failure, dist, tools};

/// Passes the arguments, such as `--root DIR`, on to `cargo install`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let archive = site_archive(Path::new("target/site-to-install.tar.gz"))?;
    let mut cargo = Command::new("cargo");
    cargo.args(["install", "--locked", "--path", "crates/cli"]).args(arguments);
    if !cargo.env("QUORARIUM_SITE", archive).status()?.success() {
        return Err("`cargo install` failed".into());
    }
    println!("Run `quorarium lab --open` to open the web app.");
    Ok(ExitCode::SUCCESS)
}

/// `cargo xtask site-archive PATH`, which crates/cli/build.rs runs.
pub(crate) fn run_for_build_script(arguments: &[String]) -> Result<ExitCode, Failure> {
    let [path] = arguments else { return Err("usage: cargo xtask site-archive PATH".into()) };
    site_archive(Path::new(path)).map(|_| ExitCode::SUCCESS)
}

/// Builds the site next to its archive, because `dist/` may be in use by `trunk serve`.
fn site_archive(path: &Path) -> Result<PathBuf, Failure> {
    let site = path.with_file_name("site-to-install");
    tools::ensure(Build::Release.tools())?;
    Build::Release.site(site.to_str().ok_or("the path of the site is not UTF-8")?)?;
    dist::pack(&site, path)
}
