//! `cargo xtask dist`: builds the distributable files.
//!
//! - `dist/`: the static site, for any web server and any path, with Brotli copies of its large files;
//! - `target/dist/quorarium-VERSION-site.tar.gz`: the site as an archive, in a folder named `quorarium`;
//! - `target/dist/quorarium`: the CLI with the web app built in (`quorarium lab`);
//! - `target/dist/quorarium-VERSION-….whl`: that executable as a Python wheel;
//! - `target/dist/share/`: the man page and shell completions, laid out for `/usr/local/share`.
//!
//! `dist site` skips the CLI. `--url ADDRESS` enables link previews, which need an absolute URL for the image.

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::site::Build;
use crate::tools::Tool;
use crate::{Failure, download_size, process, tools};

const SITE: &str = "dist";
pub(crate) const FOLDER: &str = "target/dist";
/// Selects the program that writes the Brotli files, in a Cargo command.
pub(crate) const COMPRESSOR: [&str; 3] = ["--package=xtask", "--bin=compress", "--features=brotli"];

/// Builds everything, or only the site.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let (arguments, address) = match arguments {
        [before @ .., flag, address] if flag == "--url" => (before, Some(address.as_str())),
        _ => (arguments, None),
    };
    let with_command = match arguments {
        [] => true,
        [only] if only == "site" => false,
        _ => {
            return Err("usage: cargo xtask dist [site] [--url ADDRESS]".into());
        }
    };
    let address = address.map(site_address).transpose()?;
    tools::ensure(Build::Release.tools())?;
    if with_command {
        tools::ensure(&[Tool::Maturin])?;
    }
    Build::Release.site(SITE)?;
    download_size::check(SITE)?;
    if let Some(address) = address {
        for entry in std::fs::read_dir(SITE)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            let page = Path::new(SITE).join(&name);
            if page.extension().is_some_and(|extension| extension == "html") {
                let document = if name == "index.html" { "" } else { &name };
                std::fs::write(
                    &page,
                    with_address(&std::fs::read_to_string(&page)?, &address, document)?,
                )?;
            }
        }
    }
    process::run("cargo", &[&["run", "--quiet", "--release"][..], &COMPRESSOR, &[SITE]].concat())?;
    println!("{SITE}/: the site, for any static web server");
    std::fs::create_dir_all(FOLDER)?;
    let name = format!("{FOLDER}/quorarium-{}-site.tar.gz", env!("CARGO_PKG_VERSION"));
    let archive = pack(Path::new(SITE), Path::new(&name))?;
    println!("{name}: the site as an archive");
    if with_command {
        let program = build_command(&archive)?;
        println!(
            "{}: the CLI with the web app built in, and next to it its wheel",
            program.display()
        );
        write_shared_files(&program)?;
        println!("{FOLDER}/share/: the man page and shell completions");
    }
    Ok(ExitCode::SUCCESS)
}

/// Validates the site's URL, and returns it with a trailing slash.
fn site_address(text: &str) -> Result<String, Failure> {
    let host = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    let is_address =
        |host: &str| !host.is_empty() && !host.contains(|sign| " \"<>?#".contains(sign));
    if !host.is_some_and(is_address) {
        return Err(
            format!("invalid URL {text:?}: expected a URL such as https://lab.example/").into()
        );
    }
    Ok(format!("{}/", text.trim_end_matches('/')))
}

/// Returns the HTML with absolute URLs in its link preview tags.
fn with_address(page: &str, address: &str, document: &str) -> Result<String, Failure> {
    const PICTURE: &str = r#"<meta property="og:image" content=""#;
    let (before, after) = page.split_once(PICTURE).ok_or("index.html has no og:image")?;
    let own = format!(r#"<meta property="og:url" content="{address}{document}">"#);
    Ok(format!("{before}{own}{PICTURE}{address}{after}"))
}

/// Returns the HTML with the project's URL filled in.
pub(crate) fn with_project(page: &str, address: &str) -> Result<String, Failure> {
    const PROJECT: &str = r#"<meta name="project" content=""#;
    let (before, after) = page.split_once(PROJECT).ok_or("index.html has no `project` meta tag")?;
    Ok(format!("{before}{PROJECT}{}{after}", site_address(address)?))
}

/// Writes the archive of a built site. Returns its absolute path, which crates/cli/build.rs needs.
pub(crate) fn pack(site: &Path, path: &Path) -> Result<PathBuf, Failure> {
    let file = std::fs::File::create(path)?;
    let mut archive = tar::Builder::new(GzEncoder::new(file, Compression::best()));
    archive.mode(tar::HeaderMode::Deterministic);
    archive.append_dir_all("quorarium", site)?;
    archive.into_inner()?.finish()?;
    Ok(path.canonicalize()?)
}

/// Builds the CLI with the site embedded (crates/cli/build.rs), and its wheel.
fn build_command(site: &Path) -> Result<PathBuf, Failure> {
    for entry in std::fs::read_dir(FOLDER)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "whl") {
            std::fs::remove_file(path)?;
        }
    }
    let mut maturin = Command::new("maturin");
    maturin.args(["build", "--release", "--out", FOLDER]).env("QUORARIUM_SITE", site);
    if !maturin.status()?.success() {
        return Err("failed to build the CLI".into());
    }
    let program = format!("quorarium{EXE_SUFFIX}");
    let there = Path::new(FOLDER).join(&program);
    std::fs::copy(Path::new("target/release").join(program), &there)?;
    Ok(there)
}

/// Runs the CLI to generate its man page and completions.
fn write_shared_files(program: &Path) -> Result<(), Failure> {
    for (folder, name, arguments) in [
        ("man/man1", "quorarium.1", "man"),
        ("bash-completion/completions", "quorarium", "completions bash"),
        ("zsh/site-functions", "_quorarium", "completions zsh"),
        ("fish/vendor_completions.d", "quorarium.fish", "completions fish"),
    ] {
        let folder = Path::new(FOLDER).join("share").join(folder);
        std::fs::create_dir_all(&folder)?;
        let file = std::fs::File::create(folder.join(name))?;
        if !Command::new(program).args(arguments.split(' ')).stdout(file).status()?.success() {
            return Err(format!("`quorarium {arguments}` failed").into());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_picture_of_a_card_gets_a_whole_address() {
        let address = site_address("https://lab.example/a").expect("an address");
        let page =
            with_address(include_str!("../../index.html"), &address, "").expect("it has one");
        assert!(
            page.contains(r#"<meta property="og:image" content="https://lab.example/a/card.png">"#)
        );
        assert!(page.contains(r#"<meta property="og:url" content="https://lab.example/a/">"#));
        let linked = with_project(&page, "https://code.example/q").expect("it names one");
        assert!(linked.contains(r#"<meta name="project" content="https://code.example/q/">"#));
        for wrong in ["lab.example", "https://", "https://a b/", "https://a/?x=1", "ftp://a/"] {
            assert!(site_address(wrong).is_err(), "{wrong}");
        }
    }
}
