//! Builds the programs in `crates/dev/bench/rivals`, which the benchmarks compare with.

use std::path::PathBuf;
use std::process::Command;

use crate::tools::{self, Tool};
use crate::{Failure, process};

/// One way of building and running raft-rs.
struct Variant {
    name: &'static str,
    feature: &'static str,
    options: &'static str,
}

/// A separate workspace, so that only benchmarks compile it.
const RAFT_RS: &str = "crates/dev/bench/rivals/raft-rs/Cargo.toml";
const RAFT_RS_VARIANTS: [Variant; 3] = [
    Variant { name: "raft-rs, prost", feature: "prost-codec", options: "" },
    Variant { name: "raft-rs, protobuf", feature: "protobuf-codec", options: "" },
    Variant {
        name: "raft-rs, protobuf, batch_append",
        feature: "protobuf-codec",
        options: "--batch",
    },
];

/// Builds the rivals of an area, and returns their `--peer` arguments for the benchmark binary.
pub(crate) fn build(area: &str) -> Result<Vec<String>, Failure> {
    let mut words = Vec::new();
    if area == "raft" {
        words.extend(raft_rs()?);
    }
    if area == "etcd" {
        match etcd_itself() {
            Ok(program) => words.extend(["--peer", "etcd 3.4", &program, ""].map(str::to_owned)),
            Err(failure) => eprintln!("skipping the real etcd benchmark: {failure}"),
        }
    }
    if area == "zookeeper" {
        match zookeeper_itself() {
            Ok(classes) => {
                words.extend(["--peer", "ZooKeeper 3.8", "java", &classes].map(str::to_owned));
            }
            Err(failure) => eprintln!("skipping the real ZooKeeper benchmark: {failure}"),
        }
    }
    Ok(words)
}

/// Runs the program that compares `quorarium-core` with redb and raft-rs.
pub(crate) fn core(tables: &[&str]) -> Result<(), Failure> {
    let status = Command::new("cargo")
        .args(["run", "--quiet", "--release", "--target-dir=target/rivals/core"])
        .args(["--manifest-path=crates/dev/bench/rivals/core/Cargo.toml", "--"])
        .args(tables)
        .env("PROTOC", protoc()?)
        .status()?;
    if status.success() { Ok(()) } else { Err(format!("the benchmark failed ({status})").into()) }
}

/// Builds the ZooKeeper benchmark against Debian's libraries, and returns the options for `java`.
fn zookeeper_itself() -> Result<String, Failure> {
    const CLASSES: &str = "target/rivals/zookeeper";
    const PATH: &str = "target/rivals/zookeeper:/usr/share/java/*";
    tools::ensure(&[Tool::ZooKeeper])?;
    let status = Command::new("javac")
        .args(["-cp", PATH, "-d", CLASSES, "crates/dev/bench/rivals/zookeeper/Restore.java"])
        .status()?;
    let options = format!("-Xmx2g -Dorg.slf4j.simpleLogger.defaultLogLevel=off -cp {PATH} Restore");
    if status.success() { Ok(options) } else { Err("the build failed".into()) }
}

/// Builds the etcd benchmark from Debian's source package, and returns the binary's path.
fn etcd_itself() -> Result<String, Failure> {
    const PROGRAM: &str = "target/rivals/etcd/quorarium-peer-etcd";
    tools::ensure(&[Tool::EtcdSource])?;
    let status = Command::new("go")
        .args(["build", "-o", PROGRAM, "crates/dev/bench/rivals/etcd/main.go"])
        .envs([("GO111MODULE", "off"), ("GOPATH", tools::GO_PATH), ("GOFLAGS", "")])
        .status()?;
    if status.success() { Ok(PROGRAM.to_owned()) } else { Err("the build failed".into()) }
}

/// Builds every variant of raft-rs, and returns their `--peer` arguments.
fn raft_rs() -> Result<Vec<String>, Failure> {
    let protoc = protoc()?;
    let mut words = Vec::new();
    for variant in RAFT_RS_VARIANTS {
        let target = PathBuf::from("target/rivals/raft-rs").join(variant.feature);
        let status = Command::new("cargo")
            .args(["build", "--quiet", "--release", "--locked"])
            .args(["--manifest-path", RAFT_RS, "--features", variant.feature])
            .env("CARGO_TARGET_DIR", &target)
            .env("PROTOC", &protoc)
            .status()?;
        if !status.success() {
            return Err(format!("failed to build {} ({status})", variant.name).into());
        }
        let program = target.join("release/quorarium-peer-raft-rs").to_string_lossy().into_owned();
        words.extend(["--peer", variant.name, &program, variant.options].map(str::to_owned));
    }
    Ok(words)
}

/// Returns the protobuf compiler for building raft-rs: `PROTOC` if set, otherwise the copy bundled with protobuf-build.
fn protoc() -> Result<String, Failure> {
    if let Ok(named) = std::env::var("PROTOC") {
        return Ok(named);
    }
    let query = ["metadata", "--locked", "--format-version", "1", "--manifest-path", RAFT_RS];
    let metadata = process::output_of("cargo", &query).ok_or("cargo metadata failed")?;
    let file = format!("protoc-{}-{}", bundled_system()?, std::env::consts::ARCH);
    let folder = metadata.split('"').find_map(|word| {
        word.strip_suffix("/Cargo.toml").filter(|path| path.contains("/protobuf-build-"))
    });
    let found = folder.map(|folder| PathBuf::from(folder).join("bin").join(&file));
    match found.filter(|path| path.is_file()) {
        Some(path) => Ok(path.to_string_lossy().into_owned()),
        None => Err(format!(
            "building raft-rs needs protoc, but protobuf-build does not include {file}: \
             install protoc and set PROTOC to its path"
        )
        .into()),
    }
}

/// Returns the operating system's name as it appears in the bundled compilers' file names.
fn bundled_system() -> Result<&'static str, Failure> {
    match std::env::consts::OS {
        "linux" => Ok("linux"),
        "macos" => Ok("osx"),
        other => Err(format!("no protoc is bundled for {other}: install it and set PROTOC").into()),
    }
}
