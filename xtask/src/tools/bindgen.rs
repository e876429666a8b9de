//! Installs wasm-bindgen: its release if that can be downloaded, or else only as much as a command needs.
//!
//! A build needs what Trunk calls, which is `src/bin/wasm-bindgen.rs`. That program goes into Trunk's cache, where plain
//! `trunk serve` finds it, and where nothing else takes it for the real one. Only tests compile the real package.

use std::env::{self, consts::EXE_SUFFIX};
use std::fs;
use std::path::PathBuf;

use super::{Tool, cargo_install, on_path, pinned, release, trunk_cache};
use crate::{Failure, process};

/// Must match Cargo.toml, xtask/Cargo.toml and Trunk.toml.
pub(super) const VERSION: &str = "0.2.132";
/// Selects our program in a Cargo command.
pub(crate) const FOR_TRUNK: [&str; 3] =
    ["--package=xtask", "--bin=wasm-bindgen", "--features=bindgen"];
const PROGRAMS: [&str; 2] = ["wasm-bindgen", "wasm-bindgen-test-runner"];

pub(super) fn is_on_path() -> bool {
    process::output_of(PROGRAMS[0], &["--version"]) == Some(format!("wasm-bindgen {VERSION}"))
        && on_path(PROGRAMS[1]).is_some()
}

pub(super) fn is_there_for_trunk() -> bool {
    is_on_path() || cache().is_ok_and(|folder| folder.join(file_name()).is_file())
}

pub(super) fn install() -> Result<(), Failure> {
    if download() {
        return Ok(());
    }
    // Not --locked: this release's lock file names a yanked version. The default feature is TLS, which the test runner
    // needs only for a remote WebDriver.
    let package = ["wasm-bindgen-cli", "--version", VERSION, "--no-default-features"];
    let programs = PROGRAMS.map(|program| ["--bin", program]);
    // These crates process modules of tens of megabytes in every build.
    let optimised =
        ["rustc-demangle", "walrus", "wasmparser", "wasm-encoder", "wasm-bindgen-cli-support"];
    let arguments = [&package[..], programs.as_flattened()].concat();
    cargo_install(&arguments, &optimised, &pinned::root_for(PROGRAMS[0]))
}

pub(super) fn install_for_trunk() -> Result<(), Failure> {
    if download() {
        return Ok(());
    }
    let built = env::current_exe()?.with_file_name(file_name());
    process::run("cargo", &[&["build"], &FOR_TRUNK[..]].concat())?;
    let folder = cache()?;
    fs::create_dir_all(&folder)?;
    // Trunk must never find half a program.
    let copy = folder.join("incomplete");
    fs::copy(built, &copy)?;
    Ok(fs::rename(copy, folder.join(file_name()))?)
}

fn download() -> bool {
    let root = pinned::root_for(PROGRAMS[0]);
    Tool::WasmBindgenCli.is_downloaded(release::wasm_bindgen(VERSION), &PROGRAMS, &root)
}

pub(super) fn cache() -> Result<PathBuf, Failure> {
    trunk_cache(&format!("wasm-bindgen-{VERSION}"))
}

fn file_name() -> String {
    format!("wasm-bindgen{EXE_SUFFIX}")
}
