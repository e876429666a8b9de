//! Installs prebuilt tools from their official releases, or from conda-forge if a conda client is on PATH.
//!
//! After any failure, the caller tries its next source. `QUORARIUM_TOOLS=registries` skips the official releases, and
//! `QUORARIUM_TOOLS=compile` also skips conda-forge.

use std::env::consts::{ARCH, EXE_SUFFIX, OS};
use std::path::Path;

use super::on_path;
use crate::{Failure, process};

/// Returns the URL of Trunk's release for this platform.
pub(super) fn trunk(version: &str) -> Option<String> {
    let (target, archive) = match (ARCH, OS) {
        ("x86_64" | "aarch64", "linux") => ("unknown-linux-gnu", "tar.gz"),
        ("x86_64" | "aarch64", "macos") => ("apple-darwin", "tar.gz"),
        ("x86_64", "windows") => ("pc-windows-msvc", "zip"),
        _ => return None,
    };
    let releases = "https://github.com/trunk-rs/trunk/releases/download";
    Some(format!("{releases}/v{version}/trunk-{ARCH}-{target}.{archive}"))
}

/// Returns the URL of wasm-bindgen's release for this platform.
pub(super) fn wasm_bindgen(version: &str) -> Option<String> {
    let target = match (ARCH, OS) {
        ("x86_64", "linux") => "unknown-linux-musl",
        ("aarch64", "linux") => "unknown-linux-gnu",
        ("x86_64" | "aarch64", "macos") => "apple-darwin",
        ("x86_64", "windows") => "pc-windows-msvc",
        _ => return None,
    };
    let releases = "https://github.com/wasm-bindgen/wasm-bindgen/releases/download";
    Some(format!("{releases}/{version}/wasm-bindgen-{version}-{ARCH}-{target}.tar.gz"))
}

/// Returns the URL of mdBook's release for this platform.
pub(super) fn mdbook(version: &str) -> Option<String> {
    let (target, archive) = match (ARCH, OS) {
        ("x86_64" | "aarch64", "linux") => ("unknown-linux-musl", "tar.gz"),
        ("x86_64" | "aarch64", "macos") => ("apple-darwin", "tar.gz"),
        ("x86_64", "windows") => ("pc-windows-msvc", "zip"),
        _ => return None,
    };
    let releases = "https://github.com/rust-lang/mdBook/releases/download";
    Some(format!("{releases}/v{version}/mdbook-v{version}-{ARCH}-{target}.{archive}"))
}

/// Returns the URL of binaryen's release for this platform.
pub(super) fn binaryen(version: &str) -> Option<String> {
    let arch = match (ARCH, OS) {
        ("aarch64", "macos") => "arm64",
        ("x86_64", "linux" | "macos" | "windows") | ("aarch64", "linux") => ARCH,
        _ => return None,
    };
    let releases = "https://github.com/WebAssembly/binaryen/releases/download";
    Some(format!("{releases}/version_{version}/binaryen-version_{version}-{arch}-{OS}.tar.gz"))
}

fn wanted() -> String {
    std::env::var("QUORARIUM_TOOLS").unwrap_or_default()
}

/// Returns whether releases may be downloaded from their projects.
pub(super) fn may_download() -> bool {
    !["compile", "registries"].contains(&wanted().as_str())
}

/// Returns the conda client to use, if there is one.
pub(super) fn conda() -> Option<&'static str> {
    let clients = ["micromamba", "mamba", "conda"];
    clients.into_iter().find(|client| on_path(client).is_some()).filter(|_| wanted() != "compile")
}

/// Downloads an archive, and copies the named programs from it into a folder.
pub(super) fn install(url: &str, programs: &[&str], into: &Path) -> Result<(), Failure> {
    fetch(programs, into, |folder| unpack(url, folder, &[]))
}

/// Downloads an archive, and unpacks the contents of its top folder. A program may need the libraries beside it.
pub(super) fn install_whole(url: &str, into: &Path) -> Result<(), Failure> {
    std::fs::create_dir_all(into)?;
    unpack(url, into, &["--strip-components=1"])
}

/// Copies the named programs from conda-forge packages, each given with its versions, into a folder.
pub(super) fn from_conda(
    client: &str,
    packages: &[&str],
    programs: &[&str],
    into: &Path,
) -> Result<(), Failure> {
    fetch(programs, into, |folder| {
        // The conda client must create the folder itself.
        std::fs::remove_dir(folder)?;
        let prefix = folder.to_string_lossy();
        let create = ["create", "--yes", "--quiet", "--override-channels", "--channel=conda-forge"];
        process::run(client, &[&create[..], &["--prefix", &prefix], packages].concat())
    })
}

/// Calls `fill` on a temporary folder, then copies the programs out of it.
fn fetch(
    programs: &[&str],
    into: &Path,
    fill: impl FnOnce(&Path) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let folder = std::env::temp_dir().join(format!("quorarium-tools-{}", std::process::id()));
    std::fs::create_dir_all(&folder)?;
    let installed = fill(&folder).and_then(|()| {
        std::fs::create_dir_all(into)?;
        programs
            .iter()
            .try_for_each(|program| take(&folder, &format!("{program}{EXE_SUFFIX}"), into))
    });
    if folder.exists() {
        std::fs::remove_dir_all(&folder)?;
    }
    installed
}

fn unpack(url: &str, folder: &Path, options: &[&str]) -> Result<(), Failure> {
    let archive = folder.join("archive");
    let (archive, folder) = (archive.to_string_lossy(), folder.to_string_lossy());
    let download = ["--fail", "--location", "--silent", "--show-error", "--connect-timeout", "10"];
    process::run("curl", &[&download[..], &["--output", &archive, url]].concat())?;
    process::run("tar", &[&["-xf", &archive, "-C", &folder], options].concat())?;
    Ok(std::fs::remove_file(&*archive)?)
}

/// Copies a program from a folder or one of its direct subfolders.
fn take(folder: &Path, program: &str, into: &Path) -> Result<(), Failure> {
    let below = std::fs::read_dir(folder)?.filter_map(Result::ok).map(|entry| entry.path());
    let found = below.chain([folder.to_path_buf()]).map(|place| place.join(program));
    let found = found.into_iter().find(|file| file.is_file());
    let found = found.ok_or_else(|| format!("the archive has no {program}"))?;
    std::fs::copy(found, into.join(program))?;
    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn programs_are_taken_out_of_the_folder_of_an_archive() {
        let folder = std::env::temp_dir().join(format!("release-{}", std::process::id()));
        let tree = folder.join("tool-1.0-linux");
        std::fs::create_dir_all(&tree).unwrap();
        std::fs::write(tree.join("tool"), "a program").unwrap();
        let (archive, place) = (folder.join("tool.tar.gz"), folder.to_str().unwrap());
        let pack = ["-czf", archive.to_str().unwrap(), "-C", place, "tool-1.0-linux"];
        process::run("tar", &pack).unwrap();
        let url = format!("file://{}", archive.display());
        let bin = folder.join("bin");
        install(&url, &["tool"], &bin).unwrap();
        let installed = std::fs::read_to_string(bin.join("tool")).unwrap();
        install_whole(&url, &folder.join("whole")).unwrap();
        let whole = std::fs::read_to_string(folder.join("whole/tool")).unwrap();
        let missing = install(&url, &["other"], &bin).unwrap_err().to_string();
        std::fs::remove_dir_all(&folder).unwrap();
        assert_eq!([installed, whole], ["a program"; 2]);
        assert_eq!(missing, "the archive has no other");
    }
}
