//! Reads a database as of an earlier commit, so that the WAL can replace a damaged last commit.

use phrase::{Phrase, say};

use crate::verify::stale::{self, EarlierCommit};
use crate::{DataDir, DataFile};
use bolt::{PageSource, Paged};

/// A directory whose database has an earlier root page.
pub(super) struct RolledBack {
    pub(super) directory: DataDir,
    /// The last entry that the original database shows to be committed.
    pub(super) committed: u64,
    pub(super) done: Phrase,
}

/// Returns `None` if the last commit is intact, or no earlier commit is.
pub(super) fn to_intact_commit(directory: &DataDir) -> Option<RolledBack> {
    let EarlierCommit { root, index, committed } = stale::earlier_commit(directory)?;
    let database = directory.backend().ok()?.with_root(root);
    let path = database.path();
    let replaced = |file: &DataFile| {
        if file.path != path {
            return file.clone();
        }
        let start = database.file().meta().to_pages();
        DataFile::paged(path, Paged::new(WithStart { start, file: file.clone() }))
    };
    let directory = DataDir::from_files(directory.files().iter().map(replaced)).ok()?;
    let done = say!(
        "{path}: the last commit is damaged. Used the intact commit at entry {index}, and applied the WAL to it"
    );
    Some(RolledBack { directory, committed, done })
}

/// A file with other bytes at its start. The file need not fit in memory.
struct WithStart {
    start: Vec<u8>,
    file: DataFile,
}

impl PageSource for WithStart {
    fn len(&self) -> u64 {
        self.file.len()
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        let bytes =
            self.file.range(offset, into.len() as u64).map_err(|error| error.to_string())?;
        into.copy_from_slice(&bytes);
        let start = usize::try_from(offset).ok().and_then(|at| self.start.get(at..));
        into.iter_mut().zip(start.unwrap_or_default()).for_each(|(byte, new)| *byte = *new);
        Ok(())
    }
}
