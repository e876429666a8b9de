//! Embeds the web app in the CLI. `QUORARIUM_SITE` is the path of the site archive that `cargo xtask dist` and
//! `cargo xtask install` build. Without it, `quorarium lab` needs `--site`, and the other commands are unaffected.

use std::path::PathBuf;
use std::{env, fs};

fn main() {
    println!("cargo::rerun-if-env-changed=QUORARIUM_SITE");
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo names it")).join("site.tar.gz");
    let site = env::var_os("QUORARIUM_SITE").filter(|site| !site.is_empty()).map(PathBuf::from);
    let archive = site.map_or_else(Vec::new, |site| {
        println!("cargo::rerun-if-changed={}", site.display());
        fs::read(&site).unwrap_or_else(|error| panic!("QUORARIUM_SITE={}: {error}", site.display()))
    });
    fs::write(&out, archive).unwrap_or_else(|error| panic!("{}: {error}", out.display()));
}
