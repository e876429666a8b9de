//! Checks the download size of a built site.
//!
//! Sizes are measured after gzip compression, as a web server would send the files. The limits guard against accidents,
//! such as a dependency that ends up in the wrong program. See docs/reference/performance.md.

use crate::Failure;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::Write as _;
use std::path::Path;

/// A thousand bytes.
const KB: u64 = 1_000;

/// The limit for page, worker, scripts, styles and document together, in KB.
const FIRST_VISIT: u64 = 4_000;

/// The limit for each program that loads on demand, in KB.
const ON_DEMAND: u64 = 1_500;

/// Where Trunk builds `examples/browser`.
pub(crate) const EXAMPLE: &str = "target/browser-example";

/// The limit for that page, in KB.
const EXAMPLE_PAGE: u64 = 300;

/// Builds the example page, prints its size, and fails if that is above its limit.
pub(crate) fn check_example() -> Result<(), Failure> {
    crate::site::build_example(crate::site::Build::Release, Path::new(EXAMPLE))?;
    let size = weigh(Path::new(EXAMPLE))?.iter().map(|(_, bytes)| bytes).sum::<u64>().div_ceil(KB);
    println!("example page: {size} KB compressed, limit {EXAMPLE_PAGE} KB");
    if size <= EXAMPLE_PAGE { Ok(()) } else { Err("the example page is above its limit".into()) }
}

/// Prints the sizes of the built site in `folder`, and fails if one is above its limit.
pub(crate) fn check(folder: &str) -> Result<(), Failure> {
    check_sizes(folder, &weigh(Path::new(folder))?)
}

fn check_sizes(folder: &str, files: &[(String, u64)]) -> Result<(), Failure> {
    let size_of = |program: &str| {
        let found = files.iter().find(|(name, _)| is_program(name) && name.starts_with(program));
        found.map(|(_, bytes)| *bytes).ok_or_else(|| format!("no {program} binary in {folder}"))
    };
    let (page, worker) = (size_of("page")?, size_of("worker")?);
    let rest: u64 = files.iter().filter(|(name, _)| is_asset(name)).map(|(_, bytes)| bytes).sum();
    for (part, bytes) in [("page", page), ("worker", worker), ("other files", rest)] {
        println!("{part}: {} KB compressed", bytes.div_ceil(KB));
    }
    let limited = [
        ("first visit", page + worker + rest, FIRST_VISIT),
        ("directory_viewer", size_of("directory_viewer")?, ON_DEMAND),
        ("decoder", size_of("decoder")?, ON_DEMAND),
    ];
    let mut over = Vec::new();
    for (what, bytes, limit) in limited {
        println!("{what}: {} KB compressed, limit {limit} KB", bytes.div_ceil(KB));
        if bytes > limit * KB {
            over.push(format!("{what} is above {limit} KB: {bytes} bytes"));
        }
    }
    if over.is_empty() { Ok(()) } else { Err(over.join("\n").into()) }
}

/// Whether a first visit loads this file in addition to the two programs.
fn is_asset(name: &str) -> bool {
    let later = [
        "card",
        "scenarios",
        "sources",
        "samples",
        "directory_viewer",
        "decoder",
        "words",
        "picture",
        "rasterizer",
        "service-worker",
    ];
    !is_program(name)
        && (name == "index.html" || !name.contains(".html"))
        && !later.iter().any(|one| name.starts_with(one))
}

/// Returns the files of a built site with their compressed sizes.
fn weigh(folder: &Path) -> Result<Vec<(String, u64)>, Failure> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned());
        if let Some(name) = name.filter(|_| path.is_file()) {
            files.push((name, compressed(&std::fs::read(&path)?)?));
        }
    }
    Ok(files)
}

fn compressed(bytes: &[u8]) -> Result<u64, Failure> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?.len() as u64)
}

fn is_program(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|extension| extension == "wasm")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(files: &[(&str, u64)]) -> Result<(), String> {
        let files: Vec<_> =
            files.iter().map(|(name, bytes)| ((*name).to_owned(), *bytes)).collect();
        check_sizes("dist", &files).map_err(|failure| failure.to_string())
    }

    /// Returns a site with every program, where the page has the given size.
    fn site(page: u64) -> [(&'static str, u64); 4] {
        let others = ["worker_bg.wasm", "directory_viewer_bg.wasm", "decoder_bg.wasm"];
        let [worker, viewer, decoder] = others.map(|name| (name, 9_000));
        [("page-1_bg.wasm", page), worker, viewer, decoder]
    }

    /// Bytes that do not compress.
    fn noise(len: usize) -> Vec<u8> {
        let mut state: u32 = 1;
        let mut next = || {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            state.to_be_bytes()[0]
        };
        (0..len).map(|_| next()).collect()
    }

    #[test]
    fn a_site_within_its_bounds_passes() {
        assert_eq!(verdict(&site(9_000)), Ok(()));
    }

    #[test]
    fn page_worker_and_styles_share_the_limit_of_a_first_visit() {
        let mut files = site(3_980_000).to_vec();
        assert_eq!(verdict(&files), Ok(()));
        files.push(("styles.css", 12_000));
        let failure = verdict(&files).unwrap_err();
        assert!(failure.starts_with("first visit is above 4000 KB: "), "{failure}");
    }

    #[test]
    fn a_program_that_loads_on_demand_has_its_own_limit() {
        let mut files = site(9_000);
        files[2].1 = 1_501_000;
        let failure = verdict(&files).unwrap_err();
        assert!(failure.starts_with("directory_viewer is above 1500 KB: "), "{failure}");
    }

    #[test]
    fn a_program_that_is_not_there_does_not_weigh_nothing() {
        let mut files = site(9_000);
        files[2] = ("directory_viewer.js", 9);
        assert!(verdict(&files).unwrap_err().contains("no directory_viewer"));
    }

    #[test]
    fn sizes_are_measured_after_compression() {
        let folder = std::env::temp_dir().join(format!("download-size-{}", std::process::id()));
        std::fs::create_dir_all(folder.join("docs")).unwrap();
        std::fs::write(folder.join("page.wasm"), [noise(9_000), vec![0; 9_000]].concat()).unwrap();
        let files = weigh(&folder).unwrap();
        std::fs::remove_dir_all(folder).unwrap();
        assert!(matches!(&files[..], [(name, 9_000..9_500)] if name == "page.wasm"), "{files:?}");
    }
}
