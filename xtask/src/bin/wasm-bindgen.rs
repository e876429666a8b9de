//! wasm-bindgen with only the options that Trunk passes, for a machine that cannot download the real one.
//!
//! The real program's package has 150 crates, most of them for its test runner. The output is the same, because both call
//! one library.

use std::error::Error;

use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let mut bindgen = Bindgen::new();
    let mut folder = None;
    // The real program's defaults differ from the library's.
    bindgen.typescript(true).omit_default_module_path(false);
    for argument in std::env::args().skip(1) {
        match argument.split_once('=').unwrap_or((&argument, "")) {
            ("--version", "") => {
                println!("wasm-bindgen {}", wasm_bindgen_shared::version());
                return Ok(());
            }
            ("--target", "bundler") => bindgen.bundler(true)?,
            ("--target", "deno") => bindgen.deno(true)?,
            ("--target", "no-modules") => bindgen.no_modules(true)?,
            ("--target", "nodejs") => bindgen.nodejs(true)?,
            ("--target", "web") => bindgen.web(true)?,
            ("--out-name", name) => bindgen.out_name(name),
            ("--keep-debug", "") => bindgen.keep_debug(true),
            ("--no-demangle", "") => bindgen.demangle(false),
            ("--no-typescript", "") => bindgen.typescript(false),
            // The module itself shows whether it uses these.
            ("--reference-types" | "--weak-refs", "") => continue,
            ("--out-dir", path) => {
                folder = Some(path.to_owned());
                continue;
            }
            _ if argument.starts_with('-') => {
                return Err(format!("{argument} needs `cargo install wasm-bindgen-cli`").into());
            }
            _ => bindgen.input_path(&argument),
        };
    }
    Ok(bindgen.generate(folder.ok_or("--out-dir is missing")?)?)
}
