//! `compress SITE`: writes a Brotli copy `NAME.br` of each program, script, style sheet and text of the web app.
//!
//! `cargo xtask dist` runs it. It is a separate program, so that no other command waits for the encoder to compile.

use std::io::Write as _;
use std::path::Path;
use std::{env, fs, io, thread};

const EXTENSIONS: [&str; 4] = ["css", "js", "txt", "wasm"];
/// The highest quality, and the largest window that browsers accept.
const QUALITY: u32 = 11;
const WINDOW_BITS: u32 = 24;

fn main() -> io::Result<()> {
    let site = env::args_os().nth(1).ok_or_else(|| io::Error::other("usage: compress SITE"))?;
    let mut files =
        fs::read_dir(site)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| EXTENSIONS.iter().any(|one| file.extension() == Some(one.as_ref())));
    let jobs: Vec<_> =
        files.into_iter().map(|file| thread::spawn(move || compress(&file))).collect();
    jobs.into_iter().try_for_each(|job| job.join().expect("the encoder accepts any bytes"))
}

fn compress(file: &Path) -> io::Result<()> {
    let mut encoder = brotli::CompressorWriter::new(Vec::new(), 1 << 16, QUALITY, WINDOW_BITS);
    encoder.write_all(&fs::read(file)?)?;
    fs::write(file.with_added_extension("br"), encoder.into_inner())
}
