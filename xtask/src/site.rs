//! Builds the static site. Trunk does the build, and then calls `cargo xtask finish-site` (`[[hooks]]` in Trunk.toml)
//! to add the first worker, the gallery, the style sheet and the translations.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::names::{self, DOCUMENT, SCENARIOS, STYLES};
use crate::tools::Tool;
use crate::{Failure, process, words};

/// The target of everything that runs in a browser.
pub(crate) const TARGET: &str = "wasm32-unknown-unknown";
/// The HTML file from which Trunk builds the etcd-only worker.
const ETCD_WORKER: &str = "www/etcd-worker.html";
/// The suffixes of the files that Trunk writes for each worker.
const WORKER_FILES: [&str; 3] = ["_bg.wasm", ".js", "_loader.js"];

/// One of the two builds of the web app.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Build {
    /// For development and the short tier: lightly optimized, with one worker for both engines.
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
            Build::Quick => &[Tool::WasmTarget, Tool::WasmBindgen, Tool::Trunk],
            Build::Release => &[Tool::WasmTarget, Tool::WasmBindgen, Tool::Trunk, Tool::WasmOpt],
        }
    }

    /// Builds the site into `folder`.
    pub(crate) fn site(self, folder: &str) -> Result<(), Failure> {
        if self == Build::Quick {
            return process::run("trunk", &["build", "--dist", folder]);
        }
        // Cargo links the binaries in parallel. Trunk would link them one at a time.
        let programs =
            ["--bin", "page", "--bin", "zookeeper", "--bin", "reader", "--bin", "decoder"];
        let build = [
            "build",
            "--package",
            "quorarium-app",
            "--target",
            TARGET,
            "--profile",
            self.profile(),
        ];
        process::run("cargo", &[&build[..], &programs].concat())?;
        process::run("trunk", &["build", "--release", "--dist", folder])
    }
}

/// Completes the site that Trunk is about to publish.
pub(crate) fn finish() -> Result<ExitCode, Failure> {
    let from_trunk = |name| {
        env::var(name).map_err(|_| format!("{name} is not set: only Trunk runs finish-site"))
    };
    if Path::new(&from_trunk("TRUNK_HTML_FILE")?).ends_with(ETCD_WORKER) {
        return Ok(ExitCode::SUCCESS);
    }
    let folder = PathBuf::from(from_trunk("TRUNK_STAGING_DIR")?);
    if from_trunk("TRUNK_PROFILE")? == "release" {
        add_etcd_worker(&folder)?;
    } else {
        reuse_full_worker(&folder)?;
    }
    fs::write(folder.join(SCENARIOS), words::stories::gallery()?)?;
    fs::write(folder.join(STYLES), styles()?)?;
    names::shorten_scripts(&folder)?;
    names::name_by_content(&folder)?;
    if let Ok(address) = env::var("QUORARIUM_PROJECT") {
        let page = folder.join(DOCUMENT);
        fs::write(&page, crate::dist::with_project(&fs::read_to_string(&page)?, &address)?)?;
    }
    words::site::add_languages(&folder)?;
    Ok(ExitCode::SUCCESS)
}

/// Builds the first worker without ZooKeeper. That compiles the simulator a second time.
fn add_etcd_worker(folder: &Path) -> Result<(), Failure> {
    const BUILT: &str = "target/etcd-worker";
    fs::create_dir_all(BUILT)?;
    process::run("trunk", &["build", "--release", "--dist", BUILT, ETCD_WORKER])?;
    for ending in WORKER_FILES {
        let name = format!("worker{ending}");
        fs::copy(Path::new(BUILT).join(&name), folder.join(name))?;
    }
    Ok(())
}

/// Makes the first worker a copy of the worker that has both engines.
fn reuse_full_worker(folder: &Path) -> Result<(), Failure> {
    let [code, script, loader] =
        WORKER_FILES.map(|ending| (format!("zookeeper{ending}"), format!("worker{ending}")));
    fs::copy(folder.join(&code.0), folder.join(&code.1))?;
    for ((from, to), (loads, instead)) in [(&script, &code), (&loader, &script)] {
        let text = fs::read_to_string(folder.join(from))?;
        fs::write(folder.join(to), text.replace(loads, instead))?;
    }
    Ok(())
}

/// Concatenates the style sheets in layer order. Stripping comments and indentation halves their compressed size.
fn styles() -> Result<String, Failure> {
    let tokens = fs::read_to_string("www/css/tokens.css")?;
    let layers = tokens.split_once("@layer ").and_then(|(_, rest)| rest.split_once(';'));
    let mut all = String::new();
    for layer in layers.ok_or("tokens.css does not list the layers")?.0.split(", ") {
        let file = format!("www/css/{layer}.css");
        let sheet = fs::read_to_string(&file).map_err(|error| format!("{file}: {error}"))?;
        let rules = sheet.split("*/").map(|part| part.split("/*").next().unwrap_or_default());
        all.extend(rules.flat_map(str::split_whitespace).flat_map(|word| [word, " "]));
    }
    Ok(all)
}
