//! Checks the JSON fields documented in `docs/reference/cli.md` against real `--json` output.
//!
//! In that page, comment lines before a list of fields direct this test:
//!
//! - `<!-- sample: ARGUMENTS -->` runs the CLI with `--json`, in a directory that has the samples from
//!   `www/samples.tgz` and the scenarios from `www/scenarios`, in their released form, and `tests/json`. A trailing
//!   `> KEY` selects the objects under that key, and `@ KEY` selects the output lines that have that key.
//! - `<!-- setup: ARGUMENTS -->` runs the CLI and ignores its output.
//! - `<!-- unsampled: FIELDS -->` lists optional fields that no sample produces.
//!
//! A list item starts with field names in backticks, then a colon. The list must have exactly the top-level fields that
//! the samples print, and every field without a `?` must be in every sample.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use serde_json::{Deserializer, Value};

use crate::directories::scratch;

#[test]
fn the_documented_json_fields_are_the_printed_ones() {
    let (root, folder) = (Path::new(env!("CARGO_MANIFEST_DIR")), scratch("json-fields"));
    let samples = File::open(root.join("../../www/samples.tgz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(samples)).unpack(&folder).unwrap();
    for scenarios in ["../../www/scenarios", "../sim/world/tests/released", "tests/json"] {
        let entries = fs::read_dir(root.join(scenarios)).unwrap().map(Result::unwrap);
        for file in entries.filter(|entry| entry.path().is_file()) {
            fs::copy(file.path(), folder.join(file.file_name())).unwrap();
        }
    }
    let (mut problems, mut lists) = (Vec::new(), 0);
    let page =
        fs::read_to_string(root.join("../../docs/reference/cli.md")).unwrap().replace('\r', "");
    // The lists before a command's example are its options.
    for (help, text) in page.split("\n## ").filter_map(|section| section.split_once("\nExample: `"))
    {
        let command = help.lines().next().unwrap();
        for list in text.split("\n\n").filter(|block| block.lines().any(is_field)) {
            lists += 1;
            let found = check(list, &folder);
            problems.extend(found.iter().map(|one| format!("{command}: {one}")));
        }
    }
    assert!(lists > 0 && problems.is_empty(), "{problems:#?}");
}

fn is_field(line: &str) -> bool {
    line.starts_with("- `")
}

/// Returns the differences between one list of fields and its samples.
fn check(list: &str, folder: &Path) -> Vec<String> {
    let comments = |name: &str| {
        let start = format!("<!-- {name}: ");
        list.lines().filter_map(move |line| line.strip_prefix(&start)?.strip_suffix(" -->"))
    };
    for arguments in comments("setup") {
        run(arguments, folder);
    }
    let samples: Vec<_> = comments("sample").flat_map(|sample| keys(sample, folder)).collect();
    let unsampled: Vec<&str> = comments("unsampled").flat_map(str::split_whitespace).collect();
    let heads =
        list.lines().filter(|line| is_field(line)).filter_map(|line| line.split(':').next());
    let mut undocumented: BTreeSet<&str> = samples.iter().flatten().map(String::as_str).collect();
    let mut problems = Vec::new();
    for field in heads.flat_map(|head| head.split('`').skip(1).step_by(2)) {
        let name = field.trim_end_matches('?');
        match (undocumented.remove(name), unsampled.contains(&name)) {
            (false, false) => problems.push(format!("no sample prints `{name}`")),
            (true, true) => problems.push(format!("`{name}` is marked as unsampled, but printed")),
            _ if name == field && !samples.iter().all(|keys| keys.contains(name)) => {
                problems.push(format!("`{name}` is sometimes missing, so it needs a `?`"));
            }
            _ => {}
        }
    }
    problems.extend(undocumented.iter().map(|name| format!("`{name}` is not documented")));
    problems
}

/// Runs a sample, and returns the keys of each object that it prints.
fn keys(line: &str, folder: &Path) -> Vec<BTreeSet<String>> {
    let (sample, required) = split(line, " @ ");
    let (arguments, key) = split(sample, " > ");
    let mut keys = Vec::new();
    for document in run(arguments, folder) {
        if required.is_some_and(|key| document.get(key).is_none()) {
            continue;
        }
        let Some(value) = key.map_or(Some(&document), |key| document.get(key)) else { continue };
        let objects = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        keys.extend(objects.iter().map(|one| one.as_object().unwrap().keys().cloned().collect()));
    }
    assert!(!keys.is_empty(), "{sample}: prints no object");
    keys
}

fn split<'a>(text: &'a str, separator: &str) -> (&'a str, Option<&'a str>) {
    text.split_once(separator).map_or((text, None), |(head, tail)| (head, Some(tail)))
}

fn run(arguments: &str, folder: &Path) -> Vec<Value> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    let output = command.current_dir(folder).args(arguments.split(' ')).arg("--json").output();
    let output = output.unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(matches!(output.status.code(), Some(0 | 1)), "{arguments}: {error}");
    Deserializer::from_slice(&output.stdout).into_iter().map(Result::unwrap).collect()
}
