//! Links from the manual to the web app beside it.
//!
//! This module repeats two released formats, because xtask does not depend on the other crates: the addresses of
//! `crates/web/page/src/model/address.rs`, and version 1 of the link in `crates/sim/core/src/link.rs`.
//! `tests/e2e/manual.mjs` opens each link to an example in the web app.

use std::io::Write as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crc::{CRC_32_ISCSI, Crc};
use flate2::Compression;
use flate2::write::DeflateEncoder;

use crate::Failure;

/// The web app's URL in Markdown, where `cargo xtask serve` serves it.
pub(super) const IN_MARKDOWN: &str = "http://127.0.0.1:8080/";
/// The first segments of the addresses that are not scenarios. `#file` and `#draft` need content from the user.
const SCREENS: [&str; 7] =
    ["welcome", "workbench", "course", "stories", "directory", "sample", "terminal"];

/// Returns the web app's URL relative to a page of the manual.
pub(super) fn address_from(page: &str) -> String {
    "../".repeat(page.split('/').count())
}

/// Returns whether a text is an address such as `#course` or `#figure-8/3`.
pub(super) fn is_address(repository: &Path, text: &str) -> bool {
    let is_plain = |one: char| one.is_ascii_lowercase() || "0123456789-/".contains(one);
    let Some(path) = text.strip_prefix('#').filter(|path| path.chars().all(is_plain)) else {
        return false;
    };
    let step = path.rsplit_once('/').filter(|(_, step)| step.parse::<u32>().is_ok());
    let story = step.map_or(path, |(story, _)| story).trim_end_matches("-fixed");
    SCREENS.contains(&path.split('/').next().unwrap_or_default())
        || repository.join(format!("www/scenarios/{story}.scn")).is_file()
}

/// Returns whether code is a whole scenario. An excerpt marks its gaps with `…` or with a line `...`.
pub(super) fn is_scenario(code: &str) -> bool {
    let mut lines = code.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let words: Vec<&str> = lines.next().unwrap_or_default().split_whitespace().collect();
    matches!(words[..], ["cluster", "etcd" | "zookeeper", ..])
        && !lines.any(|line| line.ends_with('…') || line == "...")
}

/// Returns the URL fragment that plays a scenario from its start.
pub(super) fn link(scenario: &str) -> Result<String, Failure> {
    let (version, event, no_fingerprint) = (1, 0, 0);
    let mut content = vec![version];
    push_text(&mut content, concat!("quorarium/", env!("CARGO_PKG_VERSION")));
    push_text(&mut content, scenario);
    content.extend([event, no_fingerprint]);
    push_text(&mut content, "plays");
    let mut deflater = DeflateEncoder::new(Vec::new(), Compression::best());
    deflater.write_all(&content)?;
    let mut bytes = deflater.finish()?;
    bytes.extend(Crc::<u32>::new(&CRC_32_ISCSI).checksum(&bytes).to_le_bytes());
    Ok(format!("#s1={}&workbench", URL_SAFE_NO_PAD.encode(bytes)))
}

/// Appends a string in postcard's format: its length as a varint, then its bytes.
fn push_text(bytes: &mut Vec<u8>, text: &str) {
    let mut length = text.len();
    while length >= 0x80 {
        bytes.push(length.to_le_bytes()[0] | 0x80);
        length >>= 7;
    }
    bytes.push(length.to_le_bytes()[0]);
    bytes.extend(text.bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn app_addresses_name_a_screen_or_a_scenario() {
        let is_known = |text| is_address(&crate::tools::workspace_root(), text);
        for text in ["#course", "#figure-8/3", "#figure-8-fixed", "#exercise/no-leader"] {
            assert!(is_known(text), "{text}");
        }
        for text in ["#", "#figure-9", "#figure-8/x", "#file", "#s1=…", "course", "#sample/NAME"]
        {
            assert!(!is_known(text), "{text}");
        }
    }

    #[test]
    fn app_opens_whole_scenarios_only() {
        assert!(is_scenario("# Title\n\ncluster zookeeper nodes=3\n1s create /a b\n"));
        for code in ["1s put a b\n", "cluster → net\n", "cluster etcd\n…\n", "$ cluster etcd\n"]
        {
            assert!(!is_scenario(code), "{code}");
        }
    }
}
