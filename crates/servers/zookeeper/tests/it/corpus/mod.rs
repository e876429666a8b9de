//! Loads the corpus: data directories from real servers, with the state that those servers restore from them.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use archive::{Collector, Limits};
use files::DataFile;
use serde_json::Value;
use zookeeper_datadir::DataDir;

/// A data directory and the result that a real server produced from it.
pub(crate) struct Case {
    /// `d01-basic-3.8`, for a member of an ensemble with its number.
    pub(crate) name: String,
    pub(crate) files: Vec<DataFile>,
    pub(crate) truth: Value,
}

/// Returns the corpus folder, or `None` after logging that the test is skipped.
pub(crate) fn folder() -> Option<PathBuf> {
    reference::data("corpus/zookeeper")
}

/// Returns the directory from a user report, or `None` after logging that the test is skipped.
pub(crate) fn report(name: &str) -> Option<DataDir> {
    let archive = reference::data(&format!("reports-zookeeper/{name}.tar.gz"))?;
    Some(DataDir::from_files(unpack(&archive)).unwrap())
}

/// Like [`report`], for the directories that operators have edited or that need a warning.
pub(crate) fn operated(name: &str) -> Option<DataDir> {
    let archive = reference::data(&format!("reports4-zookeeper/{name}.tar.gz"))?;
    Some(DataDir::from_files(unpack(&archive)).unwrap())
}

/// The directory without the files whose names begin with one of `prefixes`, and with `added` in place of others.
pub(crate) fn edited(directory: &DataDir, prefixes: &[&str], added: &[(&str, &[u8])]) -> DataDir {
    let is_kept = |file: &&DataFile| {
        let name = file.path.rsplit('/').next().unwrap();
        !prefixes.iter().any(|prefix| name.starts_with(prefix))
            && added.iter().all(|(path, _)| *path != file.path)
    };
    let new = added
        .iter()
        .map(|(path, bytes)| DataFile::new((*path).to_owned(), bytes.to_vec(), bytes.len() as u64));
    DataDir::from_files(directory.files().iter().filter(is_kept).cloned().chain(new)).unwrap()
}

/// The directories in a folder of cases, in order.
pub(crate) fn cases(folder: &Path) -> Vec<Case> {
    let folders = entries(folder).into_iter().filter(|path| path.is_dir());
    let cases: Vec<Case> = folders.flat_map(|folder| members(&folder)).collect();
    assert!(!cases.is_empty(), "{} has no cases", folder.display());
    cases
}

/// The members of one case: `truth.json`, or `truth-1.json` and so on.
fn members(folder: &Path) -> Vec<Case> {
    let case = folder.file_name().unwrap().to_str().unwrap();
    let truths = entries(folder).into_iter().filter_map(|path| {
        let name = path.file_name()?.to_str()?.to_owned();
        let member = name.strip_prefix("truth")?.strip_suffix(".json")?.to_owned();
        Some((path, member))
    });
    truths
        .map(|(truth, member)| Case {
            name: format!("{case}{member}"),
            files: unpack(&folder.join(format!("data{member}.tar.gz"))),
            truth: serde_json::from_slice(&std::fs::read(truth).unwrap()).unwrap(),
        })
        .collect()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

pub(crate) fn unpack(archive: &Path) -> Vec<DataFile> {
    let name = archive.display().to_string();
    let mut collector = Collector::within(&name, Limits::default());
    collector.file(BufReader::new(File::open(archive).unwrap()), &name).unwrap();
    collector.into_files()
}
