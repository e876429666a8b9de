//! Writes output files to the host's disk, without overwriting anything.
//!
//! A database is built in a [`Scratch`] file next to its destination, and copied there once it is complete and
//! verified. Every file is written under a temporary name, read back, and only then renamed. An error or a signal
//! therefore leaves nothing that looks finished.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::path::{Component, Path, PathBuf};

use ::serve::private_file;
use bolt::{PIECE_BYTES, PageSource, PageStore};
use files::{DataFile, NewFiles};
use phrase::Phrase;
use serde::Serialize;

use crate::failure::Failure;
use crate::host_file::HostFile;

/// The temporary directory name, and file extension, for unfinished output.
const UNFINISHED: &str = "quorarium-unfinished";

/// An output path, resolved as far as it exists.
pub(crate) struct OutputPath {
    out: PathBuf,
    /// The nearest existing ancestor of `out`, or `out` itself, in canonical form.
    folder: PathBuf,
}

impl OutputPath {
    /// Resolves `out`.
    pub(crate) fn of(out: &Path) -> Result<OutputPath, Failure> {
        let fails = |error| Failure::Write { path: out.to_path_buf(), error };
        let there = out.ancestors().find(|folder| folder.exists()).unwrap_or(Path::new(""));
        let new = out.strip_prefix(there).unwrap_or(out);
        if new.components().any(|part| part == Component::ParentDir) {
            // Once that directory exists, `..` leads out of it, possibly into the input.
            return Err(fails(std::io::Error::other(
                "`..` follows a directory that does not exist",
            )));
        }
        let there = if there.as_os_str().is_empty() { Path::new(".") } else { there };
        Ok(OutputPath { out: out.into(), folder: there.canonicalize().map_err(fails)? })
    }

    /// Rejects an output path inside `source`, because inputs are never modified.
    pub(crate) fn check_outside(&self, source: &Path) -> Result<(), Failure> {
        if self.folder.starts_with(source) {
            let error = std::io::Error::other(
                "cannot write inside the input directory; choose another --out",
            );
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

/// Converts files to their JSON form.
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

/// Writes files into a new or empty directory, with the permissions that etcd uses.
pub(crate) fn directory(out: &Path, files: &[DataFile]) -> Result<(), Failure> {
    let fails = |path: &Path| {
        let path = path.to_path_buf();
        move |error| Failure::Write { path, error }
    };
    if out.exists() {
        let mut entries = fs::read_dir(out).map_err(fails(out))?;
        if entries.next().is_some() {
            let message = "the directory is not empty; choose a new or empty directory";
            return Err(fails(out)(std::io::Error::other(message)));
        }
    }
    let is_new = !out.exists();
    let staged = out.join(UNFINISHED);
    let written = stage(&staged, files).and_then(|()| publish(&staged, out));
    if written.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_dir_all(&staged);
        let _ = is_new.then(|| fs::remove_dir(out));
    }
    written.map_err(fails(out))
}

fn stage(staged: &Path, files: &[DataFile]) -> std::io::Result<()> {
    folder(staged)?;
    for file in files {
        let path = staged.join(&file.path);
        let named = |error: std::io::Error| {
            std::io::Error::new(error.kind(), format!("{}: {error}", file.path))
        };
        folder(path.parent().unwrap_or(staged)).map_err(named)?;
        create(&path).and_then(|target| fill(target, &path, file)).map_err(named)?;
    }
    Ok(())
}

/// Moves the staged files into `out`.
fn publish(staged: &Path, out: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(staged)?.collect::<Result<Vec<_>, _>>()? {
        fs::rename(entry.path(), out.join(entry.file_name()))?;
    }
    fs::remove_dir(staged)
}

/// Writes one file to the new path `out`. If `out` is a directory, the file is created there under its own name.
pub(crate) fn file(out: &Path, file: &DataFile) -> Result<PathBuf, Failure> {
    let path = if out.is_dir() { out.join(&file.path) } else { out.to_path_buf() };
    one(&path, file).map_err(|error| Failure::Write { path: path.clone(), error })?;
    Ok(path)
}

/// A temporary file. On Unix it is unlinked immediately, so it disappears however the process ends.
pub(crate) struct Scratch {
    file: HostFile,
    /// The path to delete on drop, on systems that cannot unlink an open file.
    path: Option<PathBuf>,
}

impl Scratch {
    /// Creates a scratch file next to `out`.
    pub(crate) fn beside(out: &Path) -> Result<Scratch, Failure> {
        let is_folder = |path: &&Path| path.is_dir();
        let folder = out.ancestors().skip(1).find(is_folder).unwrap_or(Path::new("."));
        let path = folder.join(format!(".quorarium-{}.part", std::process::id()));
        let fails = |error| Failure::Write { path: path.clone(), error };
        let options = private_file::options().read(true).create_new(true).clone();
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
        // An error cannot be reported from `drop`.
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
    if path.symlink_metadata().is_ok() {
        return Err(std::io::Error::new(
            std::io::ErrorKind::AlreadyExists,
            "the file already exists; choose another --out",
        ));
    }
    let staged = path.with_added_extension(format!("{}.{UNFINISHED}", std::process::id()));
    let written = fill(create(&staged)?, &staged, file).and_then(|()| fs::rename(&staged, path));
    if written.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_file(&staged);
    }
    written
}

/// Writes a new file, which is at `path`, and reads it back.
fn fill(mut target: File, path: &Path, file: &DataFile) -> std::io::Result<()> {
    match file.kept() {
        Some(bytes) => target.write_all(bytes)?,
        None => copy(file, &mut target)?,
    }
    // The rest of the file is a sparse hole.
    target.set_len(file.len())?;
    target.sync_all()?;
    compare(path, file)
}

/// Fails unless the file at `path` has exactly these bytes.
fn compare(path: &Path, file: &DataFile) -> std::io::Result<()> {
    let (mut written, mut piece, mut at) = (File::open(path)?, Vec::new(), 0);
    loop {
        piece.clear();
        (&mut written).take(PIECE_BYTES).read_to_end(&mut piece)?;
        let expected =
            file.range(at, PIECE_BYTES.min(file.len() - at)).map_err(std::io::Error::other)?;
        if piece != expected {
            return Err(std::io::Error::other(format!(
                "verification failed: the written file differs after offset {at}"
            )));
        }
        if piece.is_empty() {
            return Ok(());
        }
        at += piece.len() as u64;
    }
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

/// Creates a private directory and its missing parents.
pub(crate) fn folder(path: &Path) -> std::io::Result<()> {
    private_file::create_dir_all(path)
}

fn create(path: &Path) -> std::io::Result<File> {
    private_file::options().create_new(true).open(path)
}

#[cfg(test)]
mod tests {
    use bolt::Paged;

    use super::*;

    /// A source that returns different bytes on every read.
    struct Unsteady(u8);

    impl PageSource for Unsteady {
        fn len(&self) -> u64 {
            // Larger than the page cache.
            12 << 20
        }

        fn read_at(&mut self, _: u64, into: &mut [u8]) -> Result<(), String> {
            self.0 = self.0.wrapping_add(1);
            into.fill(self.0);
            Ok(())
        }
    }

    #[test]
    fn a_file_that_reads_back_differently_leaves_nothing_behind() {
        let out = std::env::temp_dir().join(format!("quorarium-read-back-{}", std::process::id()));
        let files = [
            DataFile::new("member/wal/a", vec![1], 9),
            DataFile::paged("member/snap/db", Paged::new(Unsteady(0))),
        ];
        let error = directory(&out, &files).unwrap_err().to_string();
        assert!(error.contains("member/snap/db: verification failed"), "{error}");
        assert!(!out.exists(), "not even the first file is left");
        directory(&out, &files[..1]).unwrap();
        assert!(file(&out.join("one.db"), &files[1]).is_err(), "a single file is read back too");
        let names: Vec<_> =
            fs::read_dir(&out).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(names, ["member"], "only what was complete");
        fs::remove_dir_all(out).unwrap();
    }
}
