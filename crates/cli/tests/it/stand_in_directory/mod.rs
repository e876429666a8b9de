//! Tests that the stand-in never harms a data directory.
//!
//! | module | contents |
//! |---|---|
//! | `contents` | damaged files, the release and the member |
//! | `files` | links, owners, permissions, locks and interrupted writes |
//! | `killed` | the directory after SIGKILL |
//! | `real` | the same directories with real etcd |
//! | `synced` | the order of fsyncs and responses |

mod contents;
mod files;
mod killed;
#[cfg(target_os = "linux")]
mod real;
#[cfg(target_os = "linux")]
mod synced;

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::Signal;

use crate::stand_in::{Etcd, FLAGS, folder, outcome};

const DATABASE: &str = "data/member/snap/db";
const SEGMENT: &str = "data/member/wal/0000000000000000-0000000000000000.wal";

/// Starts the stand-in, puts keys and stops it cleanly.
fn run(folder: &Path, words: &str, keys: &[&str]) -> Etcd {
    let mut etcd = Etcd::start(folder, &format!("{FLAGS} {words}"));
    for key in keys {
        etcd.put(key);
    }
    stop(&mut etcd);
    etcd
}

fn stop(etcd: &mut Etcd) {
    assert_eq!(etcd.stop(Signal::TERM).signal(), Some(Signal::TERM.as_raw()), "{:?}", etcd.log);
}

/// Returns a new folder whose directory `data` has the key `a`.
fn with_data(name: &str, words: &str) -> PathBuf {
    let folder = folder(name);
    run(&folder, words, &["a"]);
    folder
}

/// Returns a stand-in whose writes beyond a file offset fail, as on a full disk.
fn with_size_limit(folder: &Path, kib: u32) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -f {}; exec ./etcd {FLAGS}", kib * 2)]).current_dir(folder);
    shell
}

fn keys(folder: &Path) -> Vec<String> {
    Etcd::start(folder, FLAGS).keys()
}

/// The inode, user, group and mode of everything below a path. Links are not followed.
fn attributes(path: &Path) -> BTreeMap<PathBuf, (u64, u32, u32, u32)> {
    let found = path.symlink_metadata().unwrap();
    let mut all =
        BTreeMap::from([(path.to_owned(), (found.ino(), found.uid(), found.gid(), found.mode()))]);
    if found.is_dir() {
        all.extend(
            fs::read_dir(path).unwrap().flat_map(|entry| attributes(&entry.unwrap().path())),
        );
    }
    all
}

/// The paths below `data`, with the bytes of each file.
fn contents(folder: &Path) -> Vec<(PathBuf, Option<Vec<u8>>)> {
    attributes(&folder.join("data"))
        .into_keys()
        .map(|path| (path.clone(), fs::read(path).ok()))
        .collect()
}

/// Asserts that the stand-in exits with this message, and changes nothing.
fn assert_refused(folder: &Path, words: &str, message: &str) {
    let before = contents(folder);
    let (code, error) = outcome(folder, &format!("{FLAGS} {words}"));
    assert!(code == 1 && error.contains(message), "{words}: {error}");
    assert!(contents(folder) == before, "{words}: the directory changed");
}

/// Changes a file in place, and returns its new bytes.
fn edit(path: &Path, change: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, &bytes).unwrap();
    bytes
}

fn position(bytes: &[u8], text: &str) -> usize {
    bytes.windows(text.len()).position(|window| window == text.as_bytes()).unwrap()
}
