//! Reads host files in place, so a database does not have to fit in memory.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use archive::PACKED_HEAD_BYTES;
use bolt::{PageSource, PageStore, Paged};
use phrase::Phrase;

use crate::failure::Failure;

/// Opens a file for random access.
pub(crate) fn open(path: &Path) -> Result<Paged, Failure> {
    let read = |error| Failure::Read { path: path.into(), error };
    let file = File::open(path).map_err(read)?;
    let len = file.metadata().map_err(read)?.len();
    Ok(Paged::new(HostFile { file, len }))
}

/// Returns a file that is opened on first read, because most files next to a database are never read. Reading only the
/// first bytes does not keep the file open, which avoids the open file limit.
pub(crate) fn unopened(path: PathBuf, len: u64) -> Paged {
    Paged::new(LazyFile { path, len, file: None })
}

struct LazyFile {
    path: PathBuf,
    len: u64,
    file: Option<File>,
}

impl PageSource for LazyFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        let is_probe = offset == 0 && into.len() as u64 <= PACKED_HEAD_BYTES;
        let mut file = match self.file.take() {
            Some(file) => file,
            None => File::open(&self.path).map_err(|error| error.to_string())?,
        };
        let read = read_at(&mut file, offset, into);
        self.file = (!is_probe).then_some(file);
        read
    }
}

fn read_at(file: &mut File, offset: u64, into: &mut [u8]) -> Result<(), String> {
    let read = file.seek(SeekFrom::Start(offset)).and_then(|_| file.read_exact(into));
    read.map_err(|error| error.to_string())
}

/// A file that is read and written by offset.
pub(crate) struct HostFile {
    file: File,
    /// The length at open, extended by later writes.
    len: u64,
}

impl HostFile {
    /// Wraps a newly created file.
    pub(crate) fn empty(file: File) -> HostFile {
        HostFile { file, len: 0 }
    }
}

impl PageStore for HostFile {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Phrase> {
        let written = self.file.seek(SeekFrom::Start(offset));
        written.and_then(|_| self.file.write_all(bytes)).map_err(|error| error.to_string())?;
        self.len = self.len.max(offset + bytes.len() as u64);
        Ok(())
    }
}

impl PageSource for HostFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        read_at(&mut self.file, offset, into)
    }
}
