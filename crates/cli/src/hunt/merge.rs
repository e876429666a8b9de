//! `quorarium hunt --merge FILES`: combines the output of several shards into one result.
//!
//! Each file has the output of one or more `hunt --json` runs. A file that does not end with a summary is rejected,
//! because its shard did not finish and its counts are missing.
//!
//! Editors and shells change these files, so blank lines, any line ending, byte order marks and UTF-16 are accepted.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use sim::scenario::{decode_text, split_lines};

use super::line::Line;
use super::summary::Summary;
use crate::failure::Failure;
use crate::link::Consent;
use crate::output::Output;

/// A file without a JSON object in this many bytes is rejected before the rest is read.
const HEAD_BYTES: usize = 4096;

/// Prints the seeds from all files in order, then the summary. Returns whether all seeds passed.
pub(super) fn run(files: &[PathBuf], is_json: bool, consent: Consent) -> Result<bool, Failure> {
    let (mut seeds, mut summaries) = (Vec::new(), Vec::new());
    for path in files {
        let read = |error| Failure::Read { path: path.clone(), error };
        for line in parse(path, &read_text(path).map_err(read)?)? {
            match line {
                Line::Summary { summary } => summaries.push(summary),
                Line::Panicked { .. } | Line::Finished(_) => seeds.push(line),
            }
        }
    }
    let summary = Summary::merge(summaries)?;
    seeds.sort_by_key(Line::seed);
    for line in &mut seeds {
        line.withhold_links(consent);
    }
    let mut output = Output::new();
    seeds.iter().try_for_each(|line| line.write(is_json, &mut output))?;
    summary.write(is_json, &mut output)?;
    output.finish()?;
    Ok(summary.is_clean())
}

fn read_text(path: &Path) -> io::Result<String> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    file.by_ref().take(HEAD_BYTES as u64).read_to_end(&mut bytes)?;
    if bytes.len() == HEAD_BYTES && !bytes.contains(&b'{') {
        return Err(io::Error::other("expected the output of `hunt --json`"));
    }
    file.read_to_end(&mut bytes)?;
    decode_text(&bytes).map_err(|why| io::Error::other(why.into_english()))
}

fn parse(path: &Path, text: &str) -> Result<Vec<Line>, Failure> {
    let name = path.display();
    let mut lines = Vec::new();
    for (place, line) in split_lines(text).enumerate() {
        // Concatenated files have a byte order mark before each part.
        let line = line.trim_start_matches('\u{feff}').trim();
        if line.is_empty() {
            continue;
        }
        let line = serde_json::from_str(line).map_err(|_| {
            let number = place + 1;
            Failure::Usage(format!("{name}, line {number}: expected the output of `hunt --json`"))
        })?;
        lines.push(line);
    }
    if matches!(lines.last(), Some(Line::Summary { .. })) {
        return Ok(lines);
    }
    Err(Failure::Usage(format!(
        "{name}: the summary line is missing, so the shard did not finish; run it again"
    )))
}
