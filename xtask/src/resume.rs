//! Records the parts of a test tier that have passed, so that `--resume` can skip them.
//!
//! A user usually resumes after a fix, so a change does not void the record. The summary names each part's commit instead.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{fs, io};

use crate::Failure;

/// The commit at which each part has passed.
pub(crate) struct Passed {
    file: PathBuf,
    commits: BTreeMap<String, String>,
}

impl Passed {
    pub(crate) fn read(file: PathBuf) -> Result<Passed, Failure> {
        let commits = match fs::read(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => BTreeMap::new(),
            bytes => serde_json::from_slice(&bytes?)
                .map_err(|error| format!("{}: {error}", file.display()))?,
        };
        Ok(Passed { file, commits })
    }

    pub(crate) fn commit(&self, part: &str) -> Option<&str> {
        self.commits.get(part).map(String::as_str)
    }

    /// Records a pass, or forgets one. Writes the file at once, because the run may be interrupted.
    pub(crate) fn set(&mut self, part: &str, commit: Option<&str>) -> Result<(), Failure> {
        self.commits.remove(part);
        self.commits.extend(commit.map(|commit| (part.into(), commit.into())));
        self.file.parent().map(fs::create_dir_all).transpose()?;
        Ok(fs::write(&self.file, serde_json::to_vec(&self.commits)?)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_run_finds_only_the_parts_that_still_pass() {
        let file = std::env::temp_dir().join(format!("passed-{}.json", std::process::id()));
        for (part, commit) in [("native", Some("a")), ("page", Some("a")), ("page", None)] {
            Passed::read(file.clone()).unwrap().set(part, commit).unwrap();
        }
        let passed = Passed::read(file.clone()).unwrap();
        fs::remove_file(file).unwrap();
        assert_eq!(["native", "page", "wasm"].map(|it| passed.commit(it)), [Some("a"), None, None]);
    }
}
