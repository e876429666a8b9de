//! Looks for the reference data, because libtest can ignore a test only at compile time.

use std::env;
use std::path::PathBuf;

fn main() {
    println!("cargo::rustc-check-cfg=cfg(lacks_data)");
    // Cargo would rebuild every test each time if it had to watch a missing folder.
    println!("cargo::rerun-if-env-changed=QUORARIUM_SHARED");
    let folder = env::var_os("QUORARIUM_SHARED").unwrap_or("../../../../shared".into());
    if !PathBuf::from(folder).exists() {
        println!("cargo::rerun-if-env-changed=QUORARIUM_REQUIRE_SHARED");
        if !env::var("QUORARIUM_REQUIRE_SHARED").is_ok_and(|value| value == "1") {
            println!("cargo::rustc-cfg=lacks_data");
        }
    }
}
