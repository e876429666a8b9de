//! Installs etcd 3.5 from Debian unstable, next to the system's etcd 3.4.
//!
//! apt gets a sources list and state folder of its own, so nothing else from unstable reaches the system. The package
//! is unpacked, not installed, which needs no root.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::cargo_home;
use crate::{Failure, process};

/// The programs, in the order of their installation. The tests look for each on PATH, with the suffix `-3.5`.
const PROGRAMS: [&str; 3] = ["etcd", "etcdctl", "etcdutl"];

/// Returns the folder of the programs.
pub(super) fn bin() -> PathBuf {
    cargo_home().join("etcd-3.5").join("bin")
}

/// Returns the path of the program that is installed last.
pub(super) fn path() -> PathBuf {
    bin().join("etcdutl-3.5")
}

/// Returns the Debian mirror that the system uses, or `None` on other systems.
pub(super) fn mirror() -> Option<String> {
    let query = ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"];
    process::output_of("apt-get", &query)?.lines().next().map(str::to_owned)
}

pub(super) fn install() -> Result<(), Failure> {
    let folder = std::env::temp_dir().join(format!("quorarium-etcd-{}", std::process::id()));
    fs::create_dir_all(folder.join("lists/partial"))?;
    let installed = install_through(&folder);
    fs::remove_dir_all(&folder)?;
    installed
}

fn install_through(folder: &Path) -> Result<(), Failure> {
    let mirror = mirror().ok_or("apt has no Debian mirror")?;
    fs::write(folder.join("sources.list"), format!("deb {mirror} unstable main\n"))?;
    let places = [
        ("Dir::Etc::sourcelist", "sources.list"),
        ("Dir::Etc::sourceparts", "lists/partial"),
        ("Dir::State::lists", "lists"),
        ("Dir::Cache", ""),
    ];
    let options = places.map(|(name, path)| format!("-o{name}={}", folder.join(path).display()));
    for words in [&["update"][..], &["download", "etcd-server", "etcd-client"]] {
        let mut apt = Command::new("apt-get");
        if !apt.current_dir(folder).arg("-q").args(&options).args(words).status()?.success() {
            return Err(format!("`apt-get {}` failed for Debian unstable", words.join(" ")).into());
        }
    }
    let unpacked = folder.join("unpacked");
    let files = fs::read_dir(folder)?.filter_map(Result::ok).map(|entry| entry.path());
    for package in files.filter(|file| file.extension().is_some_and(|extension| extension == "deb"))
    {
        process::run("dpkg-deb", &["-x", &package.to_string_lossy(), &unpacked.to_string_lossy()])?;
    }
    fs::create_dir_all(bin())?;
    for name in PROGRAMS {
        fs::copy(unpacked.join("usr/bin").join(name), bin().join(format!("{name}-3.5")))?;
    }
    Ok(())
}
