//! Builds the static site. Trunk does the build, and then calls `cargo xtask finish-site` (`[[hooks]]` in Trunk.toml)
//! to add the gallery, the style sheet, the documentation, the translations, the library's example page and the service
//! worker.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::names::{self, DOCUMENT, RASTERIZER, SCENARIOS, STYLES};
use crate::tools::Tool;
use crate::{Failure, first_build, process, words};

/// The target of everything that runs in a browser.
pub(crate) const TARGET: &str = "wasm32-unknown-unknown";
/// Selects the page and all its workers in a Cargo command.
pub(crate) const PROGRAMS: &str = "--package=quorarium-*app";

/// The site's folder for `examples/browser`.
pub(crate) const EXAMPLE: &str = "example";

/// One of the two builds of the web app.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Build {
    /// For development and the short tier: lightly optimized.
    Quick,
    /// For publishing: optimized for size, and subject to download limits.
    Release,
}

impl Build {
    /// Returns the Cargo profile, as index.html names it.
    pub(crate) fn profile(self) -> &'static str {
        match self {
            Build::Quick => "dev",
            Build::Release => "page",
        }
    }

    /// Returns the tools that the build runs.
    pub(crate) fn tools(self) -> &'static [Tool] {
        match self {
            Build::Quick => &[Tool::WasmTarget, Tool::WasmBindgen, Tool::Trunk, Tool::MdBook],
            Build::Release => {
                &[Tool::WasmTarget, Tool::WasmBindgen, Tool::Trunk, Tool::MdBook, Tool::WasmOpt]
            }
        }
    }

    /// Returns the arguments with which Cargo compiles these programs, as Trunk would one by one.
    pub(crate) fn cargo_arguments(self, programs: &str) -> [&str; 7] {
        ["build", "--bins", "--profile", self.profile(), "--target", TARGET, programs]
    }

    /// Builds the site into `folder`.
    pub(crate) fn site(self, folder: &str) -> Result<(), Failure> {
        if self == Build::Quick {
            return process::run("trunk", &["build", "--dist", folder]);
        }
        // Cargo links the binaries in parallel. Trunk would link them one at a time.
        process::run("cargo", &self.cargo_arguments(PROGRAMS))?;
        process::run("trunk", &["build", "--release", "--dist", folder])
    }
}

/// Completes the site that Trunk is about to publish.
pub(crate) fn finish() -> Result<ExitCode, Failure> {
    let folder = env::var("TRUNK_STAGING_DIR").map(PathBuf::from);
    let folder = folder.map_err(|_| "TRUNK_STAGING_DIR is not set: only Trunk runs finish-site")?;
    fs::write(folder.join(SCENARIOS), words::stories::gallery()?)?;
    fs::write(folder.join(STYLES), styles()?)?;
    fs::write(folder.join(RASTERIZER), rasterizer()?)?;
    let is_first = first_build::is_running();
    let files = names::files(|name| !(is_first && first_build::omits(name)));
    names::shorten_scripts(&folder, &files)?;
    names::name_by_content(&folder, &files)?;
    if let Ok(address) = env::var("QUORARIUM_PROJECT") {
        let page = folder.join(DOCUMENT);
        fs::write(&page, crate::dist::with_project(&fs::read_to_string(&page)?, &address)?)?;
    }
    words::site::add_languages(&folder)?;
    if is_first {
        first_build::write_notices(&folder)?;
        return Ok(ExitCode::SUCCESS);
    }
    crate::manual::add(&folder)?;
    let is_release = env::var("TRUNK_PROFILE").is_ok_and(|profile| profile == "release");
    build_example(if is_release { Build::Release } else { Build::Quick }, &folder.join(EXAMPLE))?;
    // A cached quick build would only hide a developer's changes.
    if is_release {
        crate::offline::add(&folder)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds the example page of `quorarium-core` into `folder`.
pub(crate) fn build_example(build: Build, folder: &Path) -> Result<(), Failure> {
    let mut trunk = process::command("trunk");
    trunk.args(["build", "--config=examples/browser", "--public-url=./", "--dist"]);
    // Trunk would take a relative path from the example's folder.
    trunk.arg(std::path::absolute(folder)?);
    match build {
        Build::Release => trunk.arg("--release"),
        // Cargo would warn that the feature's dependency is unused. Lint reports any other warning.
        Build::Quick => trunk.arg("--features=in-site").env("CARGO_BUILD_WARNINGS", "allow"),
    };
    if trunk.status()?.success() { Ok(()) } else { Err("the example page did not build".into()) }
}

/// Returns the library after its license, which must be in every copy.
fn rasterizer() -> Result<String, Failure> {
    let license = fs::read_to_string("www/vendor/modern-screenshot/LICENSE")?;
    let code = fs::read_to_string("www/vendor/modern-screenshot/index.mjs")?;
    Ok(format!("/* modern-screenshot\n{license}*/\n{code}"))
}

/// Concatenates the style sheets in layer order. Stripping comments and indentation halves their compressed size.
fn styles() -> Result<String, Failure> {
    let tokens = fs::read_to_string("www/css/tokens.css")?;
    let layers = tokens.split_once("@layer ").and_then(|(_, rest)| rest.split_once(';'));
    let mut all = String::new();
    for layer in layers.ok_or("tokens.css does not list the layers")?.0.split(',').map(str::trim) {
        let file = format!("www/css/{layer}.css");
        let sheet = fs::read_to_string(&file).map_err(|error| format!("{file}: {error}"))?;
        let rules = sheet.split("*/").map(|part| part.split("/*").next().unwrap_or_default());
        all.extend(rules.flat_map(str::split_whitespace).flat_map(|word| [word, " "]));
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Chromium restyles such an element whenever anything inside it changes, which triples the work per frame.
    #[test]
    fn styles_use_no_has_on_an_element_around_the_whole_layout() {
        for entry in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../www/css")).unwrap() {
            let path = entry.unwrap().path();
            let sheet = fs::read_to_string(&path).unwrap();
            for word in sheet.split_whitespace().filter(|word| word.contains(":has(")) {
                let element = word.split([':', '[']).next().unwrap();
                let is_around = ["html", "body", "#app", ".screen", "main"].contains(&element);
                assert!(!is_around, "{}: use an attribute instead of {word}", path.display());
            }
        }
    }
}
