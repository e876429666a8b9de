//! `quorarium run --metrics FILE.csv`: writes the servers' sizes over time.
//!
//! The file is opened before the run, so a wrong path fails at once. It changes only after the run, so a command that
//! stops earlier leaves an existing file as it was, and no new file.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use ::serve::private_file;
use sim::series::Table;

use crate::failure::Failure;

/// A file that is open for the table.
pub(super) struct MetricsFile {
    path: PathBuf,
    file: File,
    /// Whether this command has created the file, and not yet filled it.
    is_unfinished: bool,
}

impl MetricsFile {
    pub(super) fn open(path: &Path) -> Result<MetricsFile, Failure> {
        let mut opened = private_file::options().create_new(true).open(path);
        let is_unfinished = opened.is_ok();
        if opened.as_ref().is_err_and(|error| error.kind() == ErrorKind::AlreadyExists) {
            // The path can be a link to a file that does not exist yet.
            opened = private_file::options().create(true).truncate(false).open(path);
        }
        let file = opened.map_err(|error| Failure::Write { path: path.to_owned(), error })?;
        Ok(MetricsFile { path: path.to_owned(), file, is_unfinished })
    }

    /// Replaces the file's contents with the table.
    pub(super) fn write(mut self, table: &Table) -> Result<(), Failure> {
        self.fill(table).map_err(|error| Failure::Write { path: self.path.clone(), error })?;
        self.is_unfinished = false;
        Ok(())
    }

    fn fill(&self, table: &Table) -> io::Result<()> {
        // A pipe or a device has no length.
        if self.file.metadata()?.is_file() {
            self.file.set_len(0)?;
        }
        private_file::restrict(&self.file, &self.path);
        let mut out = BufWriter::new(&self.file);
        write!(out, "{table}")?;
        out.flush()
    }
}

impl Drop for MetricsFile {
    fn drop(&mut self) {
        if self.is_unfinished {
            // The command already fails with the error that has stopped it.
            let _ = fs::remove_file(&self.path);
        }
    }
}
