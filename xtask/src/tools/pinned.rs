//! Keeps a tool's pinned version apart from another version that the user has.
//!
//! The first copy of a tool goes into Cargo's bin folder, where plain `trunk serve` and `cargo test` find it. A second
//! copy goes into a private folder, which comes first on the `PATH` of xtask's children.

use std::env::{self, consts::EXE_SUFFIX};
use std::ffi::OsString;
use std::path::PathBuf;

use super::{cargo_bin, cargo_home, on_path};

/// Returns the folder in whose `bin` a program should be installed.
pub(super) fn root_for(program: &str) -> PathBuf {
    let exists =
        on_path(program).is_some() || cargo_bin().join(format!("{program}{EXE_SUFFIX}")).exists();
    if exists { private_root() } else { cargo_home() }
}

/// Returns `PATH`, after the private folder if that exists.
pub(crate) fn search_path() -> OsString {
    let path = env::var_os("PATH").unwrap_or_default();
    let private = Some(private_root().join("bin")).filter(|folder| folder.is_dir());
    env::join_paths(private.into_iter().chain(env::split_paths(&path))).unwrap_or(path)
}

fn private_root() -> PathBuf {
    cargo_home().join("quorarium-tools")
}
