//! Embeds the web app in the CLI.
//!
//! `QUORARIUM_SITE` is the path of a site archive. Without it, the feature `web-app` builds the archive here, so that
//! `cargo install --git` needs no checkout. With neither, `quorarium lab` needs `--site`, and the other commands are
//! unaffected.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

const ROOT: &str = "../..";

fn main() {
    println!("cargo::rerun-if-env-changed=QUORARIUM_SITE");
    println!("cargo::rerun-if-changed=build.rs");
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("cargo names it"));
    let out = folder.join("site.tar.gz");
    let site = env::var_os("QUORARIUM_SITE").filter(|site| !site.is_empty()).map(PathBuf::from);
    if site.is_none() && env::var_os("CARGO_FEATURE_WEB_APP").is_some() {
        return build_site(&folder, &out);
    }
    let archive = site.map_or_else(Vec::new, |site| {
        println!("cargo::rerun-if-changed={}", site.display());
        fs::read(&site).unwrap_or_else(|error| panic!("QUORARIUM_SITE={}: {error}", site.display()))
    });
    fs::write(&out, archive).unwrap_or_else(|error| panic!("{}: {error}", out.display()));
}

fn build_site(folder: &Path, out: &Path) {
    let in_manual = ["docs", "examples", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md"];
    for source in ["crates", "index.html", "www"].into_iter().chain(in_manual) {
        println!("cargo::rerun-if-changed={ROOT}/{source}");
    }
    let mut cargo = Command::new(env::var_os("CARGO").expect("cargo names itself"));
    cargo.args(["xtask", "site-archive"]).arg(out).current_dir(ROOT);
    // The outer build holds the lock on its own target directory.
    cargo.env("CARGO_TARGET_DIR", folder.join("target"));
    // These describe the outer build, whose target is not WebAssembly.
    let outer = ["CARGO_CFG_", "CARGO_FEATURE_", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_TARGET"];
    for (name, _) in env::vars_os() {
        if outer.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            cargo.env_remove(name);
        }
    }
    // Cargo reads a build script's standard output as instructions.
    let status = cargo.stdout(std::io::stderr()).status();
    assert!(
        status.is_ok_and(|status| status.success()),
        "the web app could not be built; see above"
    );
}
