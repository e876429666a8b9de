//! Writes a recording so that the file is a valid scenario at every instant, even if the process is killed.
//!
//! A line is written in two steps: first with `#` in place of its first byte, then that byte. An interrupted write
//! therefore leaves a comment, never a truncated request. A pipe cannot seek, so it gets each line in one step.
//!
//! Nothing is synced, so a recording survives a process crash but not a power failure of the host.
//!
//! A recording has every password and value that clients send, so only its owner can read it.

use std::fs::{File, TryLockError};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use crate::private_file;

pub(super) struct RecordFile {
    pub(super) path: PathBuf,
    file: File,
    /// False for a pipe or a device.
    is_regular: bool,
    /// Length of the file in bytes, without the provisional line.
    length: u64,
    /// Whether the file ends with a provisional line.
    has_provisional: bool,
}

impl RecordFile {
    /// Starts a new or empty file with `head`. A file with content is never changed, whichever path or link leads to it.
    pub(super) fn create(path: &Path, head: &str) -> io::Result<RecordFile> {
        let mut file = private_file::options().create(true).truncate(false).open(path)?;
        let is_regular = file.metadata()?.is_file();
        if is_regular {
            claim(&mut file, head)?;
            private_file::restrict(&file, path);
        } else {
            file.write_all(head.as_bytes())?;
        }
        let length = head.len() as u64;
        Ok(RecordFile { path: path.to_owned(), file, is_regular, length, has_provisional: false })
    }

    /// Appends a line, which includes its line break. After an error the file ends with the previous line.
    pub(super) fn append(&mut self, line: &str) -> io::Result<()> {
        if !self.is_regular {
            return self.file.write_all(line.as_bytes());
        }
        self.write_last(line)?;
        self.length += line.len() as u64;
        Ok(())
    }

    /// Appends a line that the next one replaces. A pipe does not get it.
    pub(super) fn append_provisional(&mut self, line: &str) -> io::Result<()> {
        if self.is_regular {
            self.write_last(line)?;
            self.has_provisional = true;
        }
        Ok(())
    }

    fn write_last(&mut self, line: &str) -> io::Result<()> {
        if self.has_provisional {
            self.file.set_len(self.length)?;
            self.has_provisional = false;
        }
        // If the truncation fails too, the rest is only a comment.
        write_line(&mut self.file, self.length, line)
            .inspect_err(|_| drop(self.file.set_len(self.length)))
    }
}

/// Writes `head` to an empty file. The lock ensures that only one of two concurrent runs gets the file.
fn claim(file: &mut File, head: &str) -> io::Result<()> {
    // Some network file systems have no locks. The length check still applies there.
    let is_locked = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    if is_locked || file.metadata()?.len() > 0 {
        let message = "the file exists and is not empty; delete it or record to another file";
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, message));
    }
    let written = file.write_all(head.as_bytes()).inspect_err(|_| drop(file.set_len(0)));
    // On Windows the lock would keep readers out.
    let _ = file.unlock();
    written
}

fn write_line(file: &mut (impl Write + Seek), offset: u64, line: &str) -> io::Result<()> {
    let (first, rest) = line.as_bytes().split_at(1);
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(&[b"#", rest].concat())?;
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(first)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use sim::scenario::{Scenario, decode_text};

    use super::*;

    /// A file whose process dies after writing a number of bytes.
    struct Dying(Cursor<Vec<u8>>, usize);

    impl Write for Dying {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let count = bytes.len().min(self.1);
            self.1 -= count;
            self.0.write(&bytes[..count])
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    impl Seek for Dying {
        fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
            self.0.seek(position)
        }
    }

    #[test]
    fn a_line_that_is_cut_at_any_byte_replays_whole_or_not_at_all() {
        const HEAD: &str = "cluster etcd\n";
        for line in ["1s      del --prefix 名字/a\n", "2s      put k 'a b'\n", "15s     end\n"] {
            for bytes in 0..=line.len() + 1 {
                let mut file = Dying(Cursor::new(HEAD.into()), bytes);
                let is_written = write_line(&mut file, HEAD.len() as u64, line).is_ok();
                assert_eq!(is_written, bytes > line.len());
                let scenario = Scenario::read(&decode_text(file.0.get_ref()).unwrap()).unwrap();
                let lines = scenario.lines.iter().map(|line| format!("{line}\n"));
                let replayed: String = lines.filter(|line| !line.starts_with('#')).collect();
                assert_eq!(replayed, if is_written { line } else { "" }, "{bytes} bytes");
            }
        }
    }
}
