//! Reads a crate's source files, and finds what they import from the crate's root.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use crate::tools::workspace_root;
use crate::words::files_in;

pub(super) struct Source {
    /// Relative to `src`.
    pub(super) path: String,
    pub(super) text: String,
}

impl Source {
    /// The top-level module that the file belongs to.
    pub(super) fn module(&self) -> &str {
        self.path.split(['/', '.']).next().unwrap()
    }

    /// The text before the unit tests.
    pub(super) fn code(&self) -> &str {
        let code = self.text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        if self.path.ends_with("/tests.rs") { "" } else { code }
    }

    /// Returns the first name of each path from the crate's root, outside of comments.
    pub(super) fn imports(&self, with_tests: bool) -> Vec<String> {
        let depth = self.path.split('/').count() - usize::from(self.path.ends_with("/mod.rs"));
        let text = if with_tests { &self.text } else { self.code() };
        let mut found = Vec::new();
        for (text, root) in [(text, "crate::"), (self.code(), &"super::".repeat(depth))] {
            let code: String = text
                .split_inclusive('\n')
                .filter(|line| !line.trim_start().starts_with("//"))
                .collect();
            found.extend(code.split(root).skip(1).flat_map(first_names).map(String::from));
        }
        found
    }
}

/// Returns the name at the start of `rest`, or of each path in a group. A glob has an empty name.
fn first_names(rest: &str) -> Vec<&str> {
    let Some(group) = rest.strip_prefix('{') else { return names(rest).take(1).collect() };
    let (mut starts, mut depth) = (vec![group], 0);
    for (at, sign) in group.char_indices() {
        match sign {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => starts.push(&group[at + 1..]),
            _ => {}
        }
    }
    starts
        .into_iter()
        .map(str::trim_start)
        .filter(|it| !it.starts_with('}'))
        .flat_map(first_names)
        .collect()
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_alphanumeric() && sign != '_')
}

/// Returns the module or crate of each name that a crate's root re-exports.
pub(super) fn exports(lib: &str) -> BTreeMap<&str, &str> {
    let mut modules = BTreeMap::new();
    for statement in lib.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next()) {
        let mut names = names(statement).filter(|name| !["", "self", "crate"].contains(name));
        let module = names.next().unwrap();
        modules.extend(names.map(|name| (name, module)));
    }
    modules
}

pub(super) fn lib(folder: &str) -> String {
    fs::read_to_string(root(folder).join("lib.rs")).unwrap()
}

/// Returns every file of a crate except `lib.rs`.
pub(super) fn sources(folder: &str) -> Vec<Source> {
    let root = root(folder);
    let read = |file: PathBuf| Source {
        path: file.strip_prefix(&root).unwrap().to_string_lossy().replace('\\', "/"),
        text: fs::read_to_string(&file).unwrap().replace('\r', ""),
    };
    let files = files_in(&root, "rs").unwrap();
    assert!(files.len() > 40, "{folder} has only {} files", files.len());
    files.into_iter().map(read).filter(|source| source.path != "lib.rs").collect()
}

fn root(folder: &str) -> PathBuf {
    workspace_root().join("crates").join(folder).join("src")
}
