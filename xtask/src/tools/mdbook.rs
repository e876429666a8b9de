//! Installs mdBook, which renders the manual.
//!
//! Only the listed versions will do, because `manual::html` edits mdBook's output. It goes into a folder of its own, so
//! that it does not replace the mdBook that the user has for other books.

use std::env::consts::EXE_SUFFIX;
use std::path::PathBuf;

use super::{Tool, cargo_home, cargo_install, on_path, release};
use crate::{Failure, process};

pub(super) const VERSION: &str = "0.5.4";
/// conda-forge can be behind. The tests of the manual pass with each of these.
const VERSIONS: [&str; 2] = ["0.5.2", VERSION];
/// The arguments of `cargo install`. The other default features are a web server and a file watcher.
const CRATE: [&str; 6] =
    ["mdbook", "--version", VERSION, "--locked", "--no-default-features", "--features=search"];

/// Returns the program, if one of these versions is installed.
pub(crate) fn mdbook() -> Option<PathBuf> {
    let own = root().join(format!("bin/mdbook{EXE_SUFFIX}"));
    [own].into_iter().chain(on_path("mdbook")).find(|program| {
        process::output_of(&program.to_string_lossy(), &["--version"]).is_some_and(|found| {
            VERSIONS.iter().any(|version| found == format!("mdbook v{version}"))
        })
    })
}

/// Installs a prebuilt mdBook if none is installed. Returns whether mdBook is now available.
pub(crate) fn download_mdbook() -> bool {
    let bin = root().join("bin");
    let from_release = |url: String| release::install(&url, &["mdbook"], &bin);
    let package = format!("mdbook[version='{}']", VERSIONS.join("|"));
    let from_conda = |conda| release::from_conda(conda, &[&package], &["mdbook"], &bin);
    mdbook().is_some()
        || release::mdbook(VERSION)
            .filter(|_| release::may_download())
            .is_some_and(|url| Tool::MdBook.works_from("its release", from_release(url)))
        || release::conda()
            .is_some_and(|conda| Tool::MdBook.works_from("conda-forge", from_conda(conda)))
}

pub(super) fn install() -> Result<(), Failure> {
    if download_mdbook() {
        return Ok(());
    }
    cargo_install(&CRATE, &[], &root())
}

pub(super) fn by_hand() -> String {
    format!("cargo install {} --root {}", CRATE.join(" "), root().display())
}

fn root() -> PathBuf {
    cargo_home().join(format!("mdbook-{VERSION}"))
}
