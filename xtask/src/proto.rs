//! `cargo xtask proto`: generates the code and the descriptors for etcd's messages from `crates/servers/etcd/proto`.
//!
//! The generator is the program in `xtask/proto`, and its output is committed, so no other build compiles prost-build
//! or protox. The command also records a checksum of the generator, its input and its output. A test compares that
//! checksum, and so finds stale or edited output without building the generator.
//!
//! Only `serve` gets the response structs and the descriptors, which keeps them out of the web app.

use std::fs;
use std::process::ExitCode;

use crate::{Failure, process, tools};

/// Selects the generator in a Cargo command.
pub(crate) const GENERATOR: [&str; 3] =
    ["--manifest-path=xtask/proto/Cargo.toml", "--target-dir=target/proto", "--locked"];
/// The files and folders that the checksum covers. No folder has subfolders.
const INPUTS: [&str; 3] =
    ["crates/servers/etcd/proto", "xtask/proto/src", "xtask/proto/Cargo.lock"];
const CODE: [&str; 3] = [
    "crates/core/src/proto/generated",
    "crates/servers/etcd/src/proto/generated",
    "crates/tools/serve/src/etcd/messages/generated.rs",
];
const DESCRIPTORS: &str = "crates/tools/serve/descriptors.bin";
const CHECKSUM: &str = "xtask/proto/checksum.txt";

pub(crate) fn run() -> Result<ExitCode, Failure> {
    process::run("cargo", &[&["run", "--quiet"][..], &GENERATOR].concat())?;
    // The generator is formatted too, or a later `cargo xtask fmt` would change the checksum.
    let files = files(&[&INPUTS[..], &CODE].concat())?;
    let is_rust = |file: &&str| file.rsplit('.').next() == Some("rs");
    process::run("rustfmt", &files.iter().map(String::as_str).filter(is_rust).collect::<Vec<_>>())?;
    fs::write(CHECKSUM, format!("{}\n", checksum()?))?;
    Ok(ExitCode::SUCCESS)
}

/// Ignores carriage returns, which git may add on Windows.
fn checksum() -> Result<String, Failure> {
    let mut crc = flate2::Crc::new();
    for file in files(&[&INPUTS[..], &CODE, &[DESCRIPTORS]].concat())? {
        let mut bytes = fs::read(tools::workspace_root().join(&file))?;
        bytes.retain(|byte| *byte != b'\r');
        crc.update(file.as_bytes());
        crc.update(&bytes);
    }
    Ok(format!("{:08x}", crc.sum()))
}

/// Replaces each folder with its files, except for hidden files. Paths are relative to the repository, and sorted.
fn files(paths: &[&str]) -> Result<Vec<String>, Failure> {
    let mut files = Vec::new();
    for path in paths {
        let Ok(folder) = fs::read_dir(tools::workspace_root().join(path)) else {
            files.push((*path).to_owned());
            continue;
        };
        for entry in folder {
            files.push(format!("{path}/{}", entry?.file_name().display()));
        }
    }
    files.retain(|file| !file.contains("/."));
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proto_output_is_current() {
        let recorded = fs::read_to_string(tools::workspace_root().join(CHECKSUM)).unwrap();
        assert_eq!(
            recorded.trim(),
            checksum().unwrap(),
            "a .proto file, the generator or its output has changed: run `cargo xtask proto`"
        );
    }
}
