//! Checks that the required tools are installed in their pinned versions, and installs missing tools.
//!
//! Tools go into Cargo's bin folder ([`pinned`]) or `tests/node_modules`. Only root installs system packages.
//! Prebuilt binaries are preferred over compiling ([`release`]). A tool that cannot be installed does not stop the
//! others, and one error has the commands for all such tools.

mod bindgen;
mod browser;
mod etcd;
mod mdbook;
mod pinned;
mod release;
mod wasm_opt;

use std::env::consts::EXE_SUFFIX;
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

pub(crate) use bindgen::FOR_TRUNK as BINDGEN;
pub(crate) use browser::{Browser, firefox, webkit_driver};
pub(crate) use mdbook::{download_mdbook, mdbook};
pub(crate) use pinned::search_path;
pub(crate) use wasm_opt::wasm_opt;

use self::bindgen::VERSION as WASM_BINDGEN;
use crate::{Failure, process};

/// Must match crates/dev/bench/Cargo.toml.
const GUNGRAUN: &str = "0.20.2";
const YEW_FMT: &str = "0.6.3";
const TRUNK: &str = "0.22.1";
/// Compiling 0.22 takes as long as the web app, because it has a JavaScript compiler and cannot omit TLS.
const TRUNK_COMPILED: &str = "0.21.14";
/// conda-forge can be a release behind too.
const TRUNK_LINES: [&str; 2] = ["trunk 0.21.", "trunk 0.22."];
const TRUNK_ON_CONDA: &str = "trunk>=0.21.14,<0.23";
/// The release that the proof against a real API server expects.
const KUBERNETES: &str = "1.34.3";
const KUBERNETES_PACKAGES: [&str; 2] = ["kubernetes-server", "kubernetes-client"];
const KUBERNETES_PROGRAMS: [&str; 3] = ["kube-apiserver", "kube-controller-manager", "kubectl"];
/// The Debian packages for Go and etcd's source.
const ETCD_SOURCE: &[&str] = &["golang-go", "golang-etcd-server-dev"];
/// Where Debian installs Go sources.
pub(crate) const GO_PATH: &str = "/usr/share/gocode";
/// A file from Debian's ZooKeeper package.
const ZOOKEEPER: &str = "/usr/share/java/zookeeper.jar";
/// A folder from Debian's kazoo package.
const KAZOO: &str = "/usr/lib/python3/dist-packages/kazoo";
/// The Debian packages for Patroni, its etcd client and Postgres.
const PATRONI: &[&str] = &["patroni", "python3-etcd", "postgresql"];
/// The Debian packages for the driver of Safari's engine, and for the display that it needs.
const WEBKIT: &[&str] = &["webkit2gtk-driver", "xvfb", "xauth", "dbus-x11"];
const PIFPAF: &str = "pifpaf==3.4.0";
/// Must match .github/workflows/release.yml.
const MATURIN: &str = "maturin==1.17.3";
/// Must match tests/package.json.
const NODE_MAJOR_MIN: u32 = 26;
/// On Windows, npm is a script and needs its file extension.
pub(crate) const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };

/// An external tool that a command needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tool {
    WasmTarget,
    /// Only for Trunk.
    WasmBindgen,
    /// The real program, with its test runner.
    WasmBindgenCli,
    Trunk,
    YewFmt,
    MdBook,
    Node,
    WasmOpt,
    NpmPackages,
    Chromium,
    Firefox,
    WebKit,
    ChineseFont,
    Etcd,
    NewerEtcd,
    EtcdSource,
    ZooKeeper,
    Kazoo,
    Strace,
    Kubernetes,
    Patroni,
    Pifpaf,
    Gungraun,
    Maturin,
}

/// The tools that could not be installed, each with the reason.
#[derive(Debug)]
pub(crate) struct Missing(pub(crate) Vec<(Tool, Failure)>);

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "these tools could not be installed:")?;
        for (tool, failure) in &self.0 {
            writeln!(f, "  {}: {failure}", tool.name())?;
        }
        writeln!(f, "Run this, then try again:\n")?;
        self.0.iter().try_for_each(|(tool, _)| writeln!(f, "    {}", tool.by_hand()))
    }
}

impl std::error::Error for Missing {}

/// Lists the missing tools, then installs them in order.
pub(crate) fn ensure(tools: &[Tool]) -> Result<(), Missing> {
    let is_first = |(at, tool): &(usize, &Tool)| !tools[..*at].contains(tool);
    let tools: Vec<Tool> =
        tools.iter().enumerate().filter(is_first).map(|(_, tool)| *tool).collect();
    let missing: Vec<&Tool> = tools.iter().filter(|tool| !tool.is_there()).collect();
    if missing.is_empty() {
        return Ok(());
    }
    println!("xtask: these tools are missing and will be installed:");
    for tool in missing {
        println!("  {} ({})", tool.name(), tool.duration());
    }
    // Check each tool again, because an earlier installation can include it.
    let missing = tools.into_iter().filter(|tool| !tool.is_there());
    let failed: Vec<_> =
        missing.filter_map(|tool| Some((tool, tool.install_and_check().err()?))).collect();
    if failed.is_empty() { Ok(()) } else { Err(Missing(failed)) }
}

impl Tool {
    fn install_and_check(self) -> Result<(), Failure> {
        println!("xtask: installing {}", self.name());
        self.install()?;
        if self.is_there() {
            return Ok(());
        }
        Err(format!(
            "it is not on PATH after its installation: add {} to PATH",
            cargo_bin().display()
        )
        .into())
    }

    fn name(self) -> String {
        match self {
            Tool::WasmTarget => "the Rust target wasm32-unknown-unknown".to_owned(),
            Tool::WasmBindgen => format!("wasm-bindgen {WASM_BINDGEN}"),
            Tool::WasmBindgenCli => format!("wasm-bindgen {WASM_BINDGEN} with its test runner"),
            Tool::Trunk => "Trunk".to_owned(),
            Tool::YewFmt => format!("yew-fmt {YEW_FMT}"),
            Tool::MdBook => format!("mdBook {}", mdbook::VERSION),
            Tool::Node => format!("Node.js {NODE_MAJOR_MIN} or later"),
            Tool::WasmOpt => format!("wasm-opt {}", wasm_opt::VERSION),
            Tool::NpmPackages => "npm packages for the browser tests".to_owned(),
            Tool::Chromium => "Chromium with its driver".to_owned(),
            Tool::Firefox => "Firefox".to_owned(),
            Tool::WebKit => "WebKit with its driver".to_owned(),
            Tool::ChineseFont => "a Chinese font".to_owned(),
            Tool::Etcd => "etcd and etcdctl".to_owned(),
            Tool::NewerEtcd => "etcd 3.5".to_owned(),
            Tool::ZooKeeper => "ZooKeeper and Java".to_owned(),
            Tool::Strace => "strace".to_owned(),
            Tool::Kazoo => "kazoo, a Python client for ZooKeeper".to_owned(),
            Tool::Kubernetes => format!("kube-apiserver, its controllers and kubectl {KUBERNETES}"),
            Tool::Pifpaf => "pifpaf, a test harness".to_owned(),
            Tool::Maturin => "maturin, which builds Python wheels".to_owned(),
            Tool::Patroni => "Patroni and PostgreSQL".to_owned(),
            Tool::EtcdSource => "Go and etcd's source".to_owned(),
            Tool::Gungraun => format!("gungraun-runner {GUNGRAUN}"),
        }
    }

    /// Returns the approximate installation time on two cores.
    fn duration(self) -> &'static str {
        match self {
            Tool::WasmTarget
            | Tool::NpmPackages
            | Tool::WasmOpt
            | Tool::Kazoo
            | Tool::Strace
            | Tool::Pifpaf
            | Tool::Maturin
            | Tool::NewerEtcd => "seconds",
            Tool::YewFmt => "about a minute, compiled",
            Tool::Gungraun => "about 3 minutes, compiled",
            Tool::WasmBindgen => "seconds; a minute if it must be compiled",
            Tool::WasmBindgenCli | Tool::MdBook => "seconds; 2 minutes if it must be compiled",
            Tool::Trunk => "seconds; 3 minutes if it must be compiled",
            Tool::Node => "by hand",
            Tool::Chromium
            | Tool::Firefox
            | Tool::WebKit
            | Tool::ChineseFont
            | Tool::Etcd
            | Tool::EtcdSource
            | Tool::Kubernetes
            | Tool::Patroni
            | Tool::ZooKeeper => "about a minute",
        }
    }

    fn is_there(self) -> bool {
        match self {
            Tool::WasmTarget => {
                process::output_of("rustc", &["--print", "sysroot"]).is_some_and(|root| {
                    Path::new(&root).join("lib/rustlib/wasm32-unknown-unknown/lib").is_dir()
                })
            }
            Tool::WasmBindgen => bindgen::is_there_for_trunk(),
            Tool::WasmBindgenCli => bindgen::is_on_path(),
            Tool::Gungraun => {
                let pinned = format!("gungraun-runner {GUNGRAUN}");
                process::output_of("gungraun-runner", &["--version"]) == Some(pinned)
            }
            Tool::YewFmt => process::output_of("yew-fmt", &["--version"]) == Some(self.name()),
            Tool::Trunk => process::output_of("trunk", &["--version"])
                .is_some_and(|version| TRUNK_LINES.iter().any(|line| version.starts_with(line))),
            Tool::MdBook => mdbook().is_some(),
            Tool::Node => process::output_of("node", &["--version"])
                .and_then(|version| version.trim_start_matches('v').split('.').next()?.parse().ok())
                .is_some_and(|major: u32| major >= NODE_MAJOR_MIN && on_path(NPM).is_some()),
            Tool::WasmOpt => wasm_opt().is_some(),
            Tool::NpmPackages => {
                let wanted = std::fs::read(LOCK_FILE).ok();
                wanted.is_some() && wanted == std::fs::read(INSTALLED_LOCK_FILE).ok()
            }
            Tool::Chromium => Browser::find().is_some(),
            // Without apt these tools are optional, and the tests that need them are skipped.
            Tool::Firefox => on_path("apt-get").is_none() || firefox().is_some(),
            Tool::WebKit => on_path("apt-get").is_none() || webkit_driver().is_some(),
            Tool::ChineseFont => {
                on_path("apt-get").is_none()
                    || process::output_of("fc-list", &[":lang=zh-cn"])
                        .is_some_and(|fonts| !fonts.is_empty())
            }
            Tool::Etcd => {
                on_path("apt-get").is_none()
                    || (on_path("etcd").is_some() && on_path("etcdctl").is_some())
            }
            Tool::ZooKeeper => {
                on_path("apt-get").is_none()
                    || (on_path("java").is_some() && Path::new(ZOOKEEPER).exists())
            }
            Tool::NewerEtcd => etcd::path().is_file() || etcd::mirror().is_none(),
            Tool::Strace => on_path("apt-get").is_none() || on_path("strace").is_some(),
            Tool::Kazoo => on_path("apt-get").is_none() || Path::new(KAZOO).is_dir(),
            // conda-forge has the API server only for Linux. Without it, the test that needs it is skipped.
            Tool::Kubernetes => {
                !cfg!(target_os = "linux")
                    || release::conda().is_none()
                    || KUBERNETES_PROGRAMS.iter().all(|name| kubernetes_bin().join(name).is_file())
            }
            Tool::Pifpaf => on_path("apt-get").is_none() || pifpaf_bin().join("pifpaf").is_file(),
            Tool::Maturin => on_path("maturin").is_some(),
            Tool::Patroni => on_path("apt-get").is_none() || on_path("patroni").is_some(),
            Tool::EtcdSource => {
                on_path("go").is_some()
                    && Path::new(GO_PATH).join("src/go.etcd.io/etcd/mvcc").is_dir()
            }
        }
    }

    fn install(self) -> Result<(), Failure> {
        match self {
            Tool::WasmTarget => {
                process::run("rustup", &["target", "add", "wasm32-unknown-unknown"])
            }
            Tool::WasmBindgen => bindgen::install_for_trunk(),
            Tool::WasmBindgenCli => bindgen::install(),
            Tool::Trunk => self.install_trunk(),
            Tool::YewFmt => cargo_install(
                &["yew-fmt", "--version", YEW_FMT, "--locked"],
                &[],
                &pinned::root_for("yew-fmt"),
            ),
            Tool::MdBook => mdbook::install(),
            Tool::Gungraun => cargo_install(
                &["gungraun-runner", "--version", GUNGRAUN, "--locked"],
                &[],
                &pinned::root_for("gungraun-runner"),
            ),
            Tool::Node => Err("system packages are often too old, so xtask installs none".into()),
            Tool::WasmOpt => wasm_opt::install(),
            Tool::NpmPackages => {
                process::run(NPM, &["ci", "--prefix=tests", "--no-audit", "--no-fund"])?;
                std::fs::copy(LOCK_FILE, INSTALLED_LOCK_FILE)?;
                Ok(())
            }
            Tool::Chromium => install_packages(&["chromium", "chromium-driver"]),
            Tool::Firefox => install_packages(&["firefox-esr"]),
            Tool::WebKit => install_packages(WEBKIT),
            Tool::ChineseFont => install_packages(&["fonts-noto-cjk", "fontconfig"]),
            Tool::Etcd => install_packages(&["etcd-server", "etcd-client"]),
            Tool::NewerEtcd => etcd::install(),
            Tool::Strace => install_packages(&["strace"]),
            Tool::Kazoo => install_packages(&["python3-kazoo"]),
            Tool::Kubernetes => install_kubernetes(),
            Tool::EtcdSource => install_packages(ETCD_SOURCE),
            Tool::Pifpaf => install_from_pypi("pifpaf", PIFPAF).map(drop),
            Tool::Maturin => {
                let program = install_from_pypi("maturin", MATURIN)?.join("maturin");
                Ok(std::fs::copy(program, cargo_bin().join("maturin")).map(drop)?)
            }
            Tool::Patroni => install_packages(PATRONI),
            Tool::ZooKeeper => install_packages(&["zookeeper", "default-jdk-headless"]),
        }
    }

    fn install_trunk(self) -> Result<(), Failure> {
        let root = pinned::root_for("trunk");
        let from_conda =
            |conda| release::from_conda(conda, &[TRUNK_ON_CONDA], &["trunk"], &root.join("bin"));
        if self.is_downloaded(release::trunk(TRUNK), &["trunk"], &root)
            || release::conda()
                .is_some_and(|conda| self.works_from("conda-forge", from_conda(conda)))
        {
            return Ok(());
        }
        // Without TLS, Trunk cannot download tools, but our own download has already failed or is disabled.
        cargo_install(
            &["trunk", "--version", TRUNK_COMPILED, "--locked", "--no-default-features"],
            &[],
            &root,
        )
    }

    /// Tries to install the tool's official prebuilt release, and returns whether that worked.
    fn is_downloaded(self, url: Option<String>, programs: &[&str], root: &Path) -> bool {
        url.filter(|_| release::may_download()).is_some_and(|url| {
            self.works_from("its release", release::install(&url, programs, &root.join("bin")))
        })
    }

    /// Returns whether a prebuilt program was installed and runs on this system. Otherwise prints why not.
    fn works_from(self, source: &str, installed: Result<(), Failure>) -> bool {
        let problem = match installed {
            Ok(()) if self.is_there() => return true,
            Ok(()) => "the binary does not run on this system".to_owned(),
            Err(failure) => failure.to_string(),
        };
        println!("xtask: cannot install {} from {source}: {problem}", self.name());
        false
    }

    /// Returns the command for installing the tool manually.
    fn by_hand(self) -> String {
        match self {
            Tool::WasmTarget => "rustup target add wasm32-unknown-unknown".to_owned(),
            Tool::WasmBindgen | Tool::WasmBindgenCli => format!(
                "cargo install wasm-bindgen-cli --version {WASM_BINDGEN} --no-default-features"
            ),
            Tool::Trunk => {
                format!(
                    "cargo install trunk --version {TRUNK} --locked --no-default-features --features rustls"
                )
            }
            Tool::Gungraun => {
                format!("cargo install gungraun-runner --version {GUNGRAUN} --locked")
            }
            Tool::YewFmt => format!("cargo install yew-fmt --version {YEW_FMT} --locked"),
            Tool::MdBook => mdbook::by_hand(),
            Tool::ChineseFont => "apt-get install fonts-noto-cjk".to_owned(),
            Tool::Node if cfg!(target_os = "macos") => "brew install node".to_owned(),
            Tool::Node => format!("install {} with npm from https://nodejs.org", self.name()),
            Tool::WasmOpt => wasm_opt::by_hand(),
            Tool::NpmPackages => "npm ci --prefix=tests".to_owned(),
            Tool::Chromium if on_path("apt-get").is_none() => browser::BY_HAND.to_owned(),
            Tool::Chromium => {
                "sudo apt-get update && sudo apt-get install -y chromium chromium-driver".to_owned()
            }
            Tool::WebKit => {
                format!("sudo apt-get update && sudo apt-get install -y {}", WEBKIT.join(" "))
            }
            Tool::Firefox => {
                "sudo apt-get update && sudo apt-get install -y firefox-esr".to_owned()
            }
            Tool::Etcd => {
                "sudo apt-get update && sudo apt-get install -y etcd-server etcd-client".to_owned()
            }
            Tool::ZooKeeper => {
                "sudo apt-get update && sudo apt-get install -y zookeeper default-jdk-headless"
                    .to_owned()
            }
            Tool::Strace => "sudo apt-get update && sudo apt-get install -y strace".to_owned(),
            Tool::Kazoo => {
                "sudo apt-get update && sudo apt-get install -y python3-kazoo".to_owned()
            }
            Tool::NewerEtcd => format!("install -D ETCD_3_5_BINARY {}", etcd::path().display()),
            Tool::Kubernetes => format!(
                "micromamba create --prefix {} --channel conda-forge {}",
                kubernetes_prefix().display(),
                KUBERNETES_PACKAGES.map(|package| format!("{package}={KUBERNETES}")).join(" ")
            ),
            Tool::Pifpaf => {
                let bin = pifpaf_bin();
                format!("python3 -m venv {0}/.. && {0}/pip install {PIFPAF}", bin.display())
            }
            Tool::Maturin => format!("pipx install {MATURIN}"),
            Tool::Patroni => {
                format!("sudo apt-get update && sudo apt-get install -y {}", PATRONI.join(" "))
            }
            Tool::EtcdSource => {
                format!("sudo apt-get update && sudo apt-get install -y {}", ETCD_SOURCE.join(" "))
            }
        }
    }
}

const LOCK_FILE: &str = "tests/package-lock.json";
/// A copy of the lock file that `node_modules` was made from.
const INSTALLED_LOCK_FILE: &str = "tests/node_modules/.installed-package-lock.json";

/// Compiles a tool, optimizing only the `optimised` crates. That is much faster than a full release build.
fn cargo_install(arguments: &[&str], optimised: &[&str], root: &Path) -> Result<(), Failure> {
    let all = ["opt-level=0", "lto=\"off\"", "codegen-units=16"].map(str::to_owned);
    let some = optimised.iter().map(|package| format!("package.{package}.opt-level=1"));
    let settings = all.into_iter().chain(some).map(|one| format!("--config=profile.release.{one}"));
    let settings: Vec<String> = settings.collect();
    let settings = settings.iter().map(String::as_str);
    let root = root.to_string_lossy();
    // --force replaces a prebuilt program that does not run here.
    let words =
        settings.chain(["install", "--force", "--root", &root]).chain(arguments.iter().copied());
    process::run("cargo", &words.collect::<Vec<_>>())
}

fn install_kubernetes() -> Result<(), Failure> {
    let conda = release::conda().ok_or("installing Kubernetes needs a conda client")?;
    let into = kubernetes_bin();
    let packages = KUBERNETES_PACKAGES.map(|package| format!("{package}={KUBERNETES}"));
    release::from_conda(
        conda,
        &packages.each_ref().map(String::as_str),
        &KUBERNETES_PROGRAMS,
        &into,
    )
}

fn kubernetes_prefix() -> PathBuf {
    cargo_home().join(format!("kubernetes-{KUBERNETES}"))
}

/// Returns the folder of the Kubernetes programs. In Cargo's bin folder, this kubectl would hide the user's.
fn kubernetes_bin() -> PathBuf {
    kubernetes_prefix().join("bin")
}

fn pifpaf_bin() -> PathBuf {
    cargo_home().join("pifpaf/bin")
}

/// Installs a package into a Python environment of its own, and returns the folder of its programs.
fn install_from_pypi(name: &str, package: &str) -> Result<PathBuf, Failure> {
    if process::output_of("python3", &["-m", "ensurepip", "--version"]).is_none() {
        install_packages(&["python3-venv"])?;
    }
    let environment = cargo_home().join(name);
    process::run("python3", &["-m", "venv", &environment.to_string_lossy()])?;
    let bin = environment.join("bin");
    process::run(&bin.join("pip").to_string_lossy(), &["install", "--quiet", package])?;
    Ok(bin)
}

/// Returns `PATH` for the native tests, which starts with the folders of kube-apiserver, kubectl and etcd 3.5.
/// pifpaf's folder comes last, so that its Python does not replace the system's.
pub(crate) fn path_for_tests() -> Result<OsString, Failure> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    Ok(std::env::join_paths(
        [kubernetes_bin(), etcd::bin()]
            .into_iter()
            .chain(std::env::split_paths(&path))
            .chain([pifpaf_bin()]),
    )?)
}

/// Returns `PATH` for Trunk, which ignores its cache with `--offline`. Our tools in that cache come last, because the real
/// wasm-bindgen is faster than ours.
pub(crate) fn path_for_trunk() -> OsString {
    let path = search_path();
    let cached = [bindgen::cache(), wasm_opt::cache().map(|folder| folder.join("bin"))];
    let folders = std::env::split_paths(&path).chain(cached.into_iter().flatten());
    std::env::join_paths(folders).unwrap_or(path)
}

fn install_packages(packages: &[&str]) -> Result<(), Failure> {
    if on_path("apt-get").is_none() {
        return Err("installing a system package needs apt-get".into());
    }
    if process::output_of("id", &["-u"]).as_deref() != Some("0") {
        return Err("installing a system package needs root".into());
    }
    process::run("apt-get", &["update", "-q"])?;
    process::run("apt-get", &[&["install", "-q", "-y"], packages].concat())
}

/// Returns the workspace root, which is this crate's parent folder.
pub(crate) fn workspace_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().map_or_else(PathBuf::new, Path::to_path_buf)
}

pub(crate) fn cargo_home() -> PathBuf {
    named_by("CARGO_HOME").unwrap_or_else(|| {
        PathBuf::from(std::env::var_os("HOME").unwrap_or_default()).join(".cargo")
    })
}

/// Returns the folder in which Trunk looks for its own download of a tool, unless the tool is on `PATH`.
fn trunk_cache(tool_and_version: &str) -> Result<PathBuf, Failure> {
    let trunk = directories::ProjectDirs::from("dev", "trunkrs", "trunk");
    Ok(trunk.ok_or("the user has no home folder")?.cache_dir().join(tool_and_version))
}

fn cargo_bin() -> PathBuf {
    cargo_home().join("bin")
}

fn named_by(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
}

fn on_path(program: &str) -> Option<PathBuf> {
    let path = search_path();
    let named =
        |folder: PathBuf| [folder.join(program), folder.join(format!("{program}{EXE_SUFFIX}"))];
    std::env::split_paths(&path).flat_map(named).find(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pinned_versions_are_the_same_everywhere() {
        let read = |file| std::fs::read_to_string(workspace_root().join(file)).unwrap();
        let (cargo, trunk) = (read("Cargo.toml"), read("Trunk.toml"));
        assert!(cargo.contains(&format!("wasm-bindgen = \"={WASM_BINDGEN}\"")));
        assert!(read("xtask/Cargo.toml").contains(&format!("version = \"={WASM_BINDGEN}\"")));
        assert!(trunk.contains(&format!("wasm_bindgen = \"{WASM_BINDGEN}\"")));
        for config in [&trunk, &read("examples/browser/Trunk.toml")] {
            assert!(config.contains(&format!("wasm_opt = \"version_{}\"", wasm_opt::VERSION)));
        }
        assert!(read(".github/workflows/release.yml").contains(MATURIN));
        assert!(read("tests/package.json").contains(&format!("\"node\": \">={NODE_MAJOR_MIN}\"")));
        let bench = read("crates/dev/bench/Cargo.toml");
        assert!(bench.contains(&format!("gungraun = {{ version = \"={GUNGRAUN}\"")));
    }

    #[test]
    fn missing_tools_get_all_their_commands_in_one_message() {
        let tools = [Tool::Node, Tool::NpmPackages, Tool::Chromium];
        let message = Missing(tools.map(|tool| (tool, "needs root".into())).into()).to_string();
        assert!(
            message.trim_end().ends_with(&tools.map(Tool::by_hand).join("\n    ")),
            "{message}"
        );
    }
}
