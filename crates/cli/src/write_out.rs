//! New files on the host's disk: only where nothing is yet.
//!
//! A database is written to a [`Scratch`] file next to its final place, and copied there when it is complete and
//! verified.

use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::path::{Component, Path, PathBuf};

use etcd::bolt::{PIECE_BYTES, PageSource, PageStore};
use files::{DataFile, NewFiles};
use phrase::Phrase;
use serde::Serialize;

use crate::failure::Failure;
use crate::host_file::HostFile;

/// Where something will be written, as far as folders are there.
pub(crate) struct Place {
    out: PathBuf,
    /// The folder that will hold it, or one around that.
    folder: PathBuf,
}

impl Place {
    /// Looks `out` up.
    pub(crate) fn of(out: &Path) -> Result<Place, Failure> {
        let fails = |error| Failure::Write { path: out.to_path_buf(), error };
        let there = out.ancestors().find(|folder| folder.exists()).unwrap_or(Path::new(""));
        let new = out.strip_prefix(there).unwrap_or(out);
        if new.components().any(|part| part == Component::ParentDir) {
            // Once the folder is made it leads out of it, and perhaps into the source.
            return Err(fails(std::io::Error::other("`..` after a folder that does not exist")));
        }
        let there = if there.as_os_str().is_empty() { Path::new(".") } else { there };
        Ok(Place { out: out.into(), folder: there.canonicalize().map_err(fails)? })
    }

    /// Refuses a place inside a folder that is read: nothing is ever written to a source.
    pub(crate) fn check_outside(&self, source: &Path) -> Result<(), Failure> {
        if self.folder.starts_with(source) {
            let error = std::io::Error::other("it is inside of what is read");
            return Err(Failure::Write { path: self.out.clone(), error });
        }
        Ok(())
    }
}

/// A file that was written, in JSON.
#[derive(Debug, Serialize)]
pub(crate) struct FileWritten<'a> {
    path: &'a str,
    size: u64,
}

/// Lists files.
pub(crate) fn listed(files: &[DataFile]) -> Vec<FileWritten<'_>> {
    files.iter().map(|file| FileWritten { path: &file.path, size: file.len() }).collect()
}

/// Writes a snapshot file to `out`, or a directory below it.
pub(crate) fn new_files(out: &Path, new: &NewFiles) -> Result<(), Failure> {
    match &new.files[..] {
        [snapshot] if new.is_snapshot => file(out, snapshot).map(|_| ()),
        files => directory(out, files),
    }
}

/// Writes files below a new or empty folder, whose modes are those that etcd gives.
pub(crate) fn directory(out: &Path, files: &[DataFile]) -> Result<(), Failure> {
    let fails = |path: &Path| {
        let path = path.to_path_buf();
        move |error| Failure::Write { path, error }
    };
    if out.exists() {
        let mut entries = fs::read_dir(out).map_err(fails(out))?;
        if entries.next().is_some() {
            let message = "it exists and is not empty";
            return Err(fails(out)(std::io::Error::other(message)));
        }
    }
    for file in files {
        let path = out.join(&file.path);
        let parent = path.parent().unwrap_or(out).to_path_buf();
        folder(&parent).map_err(fails(&parent))?;
        one(&path, file).map_err(fails(&path))?;
    }
    Ok(())
}

/// Writes one file: at a path where there is none, or below a folder by its own name.
pub(crate) fn file(out: &Path, file: &DataFile) -> Result<PathBuf, Failure> {
    let path = if out.is_dir() { out.join(&file.path) } else { out.to_path_buf() };
    one(&path, file).map_err(|error| Failure::Write { path: path.clone(), error })?;
    Ok(path)
}

/// A file without a name for long: gone with the process, however that ends.
pub(crate) struct Scratch {
    file: HostFile,
    /// Where files that are open cannot do without one.
    path: Option<PathBuf>,
}

impl Scratch {
    /// Makes one on the disk that `out` will be on.
    pub(crate) fn beside(out: &Path) -> Result<Scratch, Failure> {
        let is_folder = |path: &&Path| path.is_dir();
        let folder = out.ancestors().skip(1).find(is_folder).unwrap_or(Path::new("."));
        let path = folder.join(format!(".quorarium-{}.part", std::process::id()));
        let fails = |error| Failure::Write { path: path.clone(), error };
        let options = OpenOptions::new().read(true).write(true).create_new(true).clone();
        let file = HostFile::empty(options.open(&path).map_err(fails)?);
        if cfg!(unix) {
            fs::remove_file(&path).map_err(fails)?;
            return Ok(Scratch { file, path: None });
        }
        Ok(Scratch { file, path: Some(path) })
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // If it stays, there is no one left to report it to.
        self.path.take().map(fs::remove_file);
    }
}

impl PageSource for Scratch {
    fn len(&self) -> u64 {
        self.file.len()
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        self.file.read_at(offset, into)
    }
}

impl PageStore for Scratch {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Phrase> {
        self.file.write_at(offset, bytes)
    }
}

fn one(path: &Path, file: &DataFile) -> std::io::Result<()> {
    let mut target = create(path)?;
    match file.kept() {
        Some(bytes) => target.write_all(bytes)?,
        None => copy(file, &mut target)?,
    }
    // What follows the bytes is a hole.
    target.set_len(file.len())?;
    target.sync_all()
}

fn copy(file: &DataFile, target: &mut File) -> std::io::Result<()> {
    let mut at = 0;
    while at < file.len() {
        let piece = file.range(at, PIECE_BYTES.min(file.len() - at));
        let piece = piece.map_err(std::io::Error::other)?;
        target.write_all(&piece)?;
        at += piece.len() as u64;
    }
    Ok(())
}

#[cfg(unix)]
fn folder(path: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::DirBuilderExt as _;
    fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
}

#[cfg(not(unix))]
fn folder(path: &Path) -> std::io::Result<()> {
    fs::create_dir_all(path)
}

#[cfg(unix)]
fn create(path: &Path) -> std::io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt as _;
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)
}

#[cfg(not(unix))]
fn create(path: &Path) -> std::io::Result<File> {
    OpenOptions::new().write(true).create_new(true).open(path)
}
