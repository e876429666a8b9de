//! Reads the log across files, as ZooKeeper does at startup.

use super::{End, Entries, Entry, LogFile};
use crate::Zxid;
use crate::jute::LENGTH_MAX;

/// Reads transactions from a given zxid onward, in file order. If a file ends early, reading continues with the next
/// file, even if that leaves a gap.
#[derive(Debug, Clone)]
pub struct Replay<'a> {
    files: &'a [LogFile],
    entries: Option<Entries<'a>>,
    /// Transactions are skipped until the first one at or after this zxid.
    from: Option<Zxid>,
    length_max: i32,
}

impl<'a> Replay<'a> {
    /// Starts at zxid `from`. `files` must be sorted. Reads the files named `from` or higher, and the file before them.
    pub fn new(files: &'a [LogFile], from: Zxid) -> Replay<'a> {
        let newer = files.partition_point(|file| file.zxid < from);
        let files = &files[newer.saturating_sub(1)..];
        Replay { files, entries: None, from: Some(from), length_max: LENGTH_MAX }
    }

    /// Overrides the length limit, as `jute.maxbuffer` does.
    #[must_use]
    pub fn with_length_max(self, length_max: i32) -> Replay<'a> {
        Replay { length_max, ..self }
    }

    /// The file that is being read.
    pub fn file(&self) -> Option<&'a LogFile> {
        self.files.first()
    }

    /// Returns the next transaction, or `None` at the end of the log. An error means that ZooKeeper would not start;
    /// the damage is in [`Replay::file`].
    pub fn read(&mut self) -> Result<Option<Entry>, End> {
        while let Some(file) = self.files.first() {
            let length_max = self.length_max;
            let entries =
                self.entries.get_or_insert_with(|| file.entries().with_length_max(length_max));
            match entries.read() {
                Ok(entry) if self.from.is_some_and(|from| entry.logged.header.zxid < from) => {}
                Ok(entry) => {
                    self.from = None;
                    return Ok(Some(entry));
                }
                Err(end) if end.kind.is_fatal() => return Err(end),
                Err(_) => {
                    self.files = &self.files[1..];
                    self.entries = None;
                }
            }
        }
        Ok(None)
    }
}
