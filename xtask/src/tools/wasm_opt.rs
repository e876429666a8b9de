//! Installs wasm-opt, which shrinks the release build.
//!
//! Its native release goes into Trunk's cache. npm's package is itself WebAssembly and several times slower, so it is only
//! for a machine that cannot reach GitHub. Debian and conda-forge are many versions behind.

use std::path::{Path, PathBuf};

use super::{NPM, Tool, cargo_home, on_path, pinned, release, trunk_cache};
use crate::{Failure, process};

/// Must match both Trunk.toml files.
pub(super) const VERSION: &str = "134";

/// Returns the program that Trunk would run, if it has the pinned version.
pub(crate) fn wasm_opt() -> Option<String> {
    let downloaded = cache().ok().map(|folder| folder.join("bin/wasm-opt").display().to_string());
    [name_on_path().to_owned()].into_iter().chain(downloaded).find(|program| {
        process::output_of(program, &["--version"])
            .is_some_and(|version| version.split_whitespace().any(|word| word == VERSION))
    })
}

pub(super) fn install() -> Result<(), Failure> {
    let url = release::binaryen(VERSION).filter(|_| release::may_download());
    let folder = cache()?;
    let download = |url: String| release::install_whole(&url, &folder);
    if url.is_some_and(|url| Tool::WasmOpt.works_from("its release", download(url))) {
        return Ok(());
    }
    let prefix = npm_prefix(&pinned::root_for(name_on_path()), cfg!(windows));
    let package = format!("binaryen@{VERSION}");
    process::run(NPM, &["install", "--global", "--prefix", &prefix.to_string_lossy(), &package])
}

pub(super) fn by_hand() -> String {
    let prefix = npm_prefix(&cargo_home(), cfg!(windows));
    format!("npm install --global --prefix {} binaryen@{VERSION}", prefix.display())
}

pub(super) fn cache() -> Result<PathBuf, Failure> {
    trunk_cache(&format!("wasm-opt-version_{VERSION}"))
}

/// Returns the prefix with which npm installs programs into the `bin` of `root`. On Windows, it adds no `bin` itself.
fn npm_prefix(root: &Path, is_windows: bool) -> PathBuf {
    if is_windows { root.join("bin") } else { root.to_owned() }
}

/// Returns the name of wasm-opt. On Windows, npm installs a script, which is found only by its whole name.
fn name_on_path() -> &'static str {
    const SCRIPT: &str = "wasm-opt.cmd";
    if cfg!(windows) && on_path(SCRIPT).is_some() { SCRIPT } else { "wasm-opt" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn npm_installs_into_a_bin_folder_on_every_system() {
        let root = Path::new("cargo");
        assert_eq!(npm_prefix(root, false).join("bin"), npm_prefix(root, true));
    }
}
