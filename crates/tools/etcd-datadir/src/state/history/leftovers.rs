//! Reads what remains outside the keys: rows in the database's free pages, and bytes in the other files.
//!
//! A compaction frees pages without clearing them, and a snapshot copies them. Which rows survive is luck, so a row from
//! a free page is a real version of its key, but not always the last one.

use std::ops::Range;

use bolt::{FreedPair, ReadError, Unused};
use bytes::Bytes;
use etcd::mvcc::{Revision, Row};
use etcd::proto::mvccpb::KeyValue;
use prost::Message as _;

use super::{History, Origin, Stored, Version};
use crate::read::kind::WAL_DIRECTORY;
use crate::{BackendError, BackendFile, StateError};

/// A search reads this much at a time.
const STEP_BYTES: u64 = 1 << 20;
/// How much of what follows a match a search returns.
const CONTEXT_BYTES: usize = 1024;

/// The free pages of a database.
#[derive(Debug, Clone)]
pub struct FreePages {
    backend: BackendFile,
    unused: Unused,
}

/// A search for byte strings. `found` receives the bytes from each match on, or the first 1,024 of them.
pub struct Search<'a> {
    /// The byte strings.
    pub markers: &'a [&'a [u8]],
    /// Called for each match.
    pub found: &'a mut dyn FnMut(&[u8]),
}

impl History {
    /// Finds the free pages, which takes one pass over the database. Returns `None` if there is no database file.
    pub fn free_pages(&self) -> Option<FreePages> {
        let backend = self.directory.backend().ok()?;
        Some(FreePages { unused: backend.file().unused(), backend })
    }

    /// Reads a row that [`FreePages::each`] has visited.
    pub fn free_version(&self, at: FreedPair) -> Result<Version, StateError> {
        let backend = self.directory.backend()?;
        let read = || {
            let (name, record) = backend.file().freed_pair(at)?;
            let stored = Revision::from_bytes(&name)?;
            let KeyValue { key, value, .. } = KeyValue::decode(&record[..]).ok()?;
            let (revision, value) = (stored.revision.main, (!stored.tombstone).then_some(value));
            Some(Version {
                key,
                revision: Some(revision),
                value,
                origin: Origin::FreePage(at.page),
            })
        };
        let error = || ReadError::Unreadable(format!("page {} has changed", at.page));
        read().ok_or_else(|| unreadable(backend.path(), error()))
    }

    /// Searches the WAL's folder, including the copies that etcd keeps of repaired segments.
    pub fn search_wal(&self, search: &mut Search<'_>) -> Result<(), StateError> {
        let files = self.directory.files().iter();
        for file in files.filter(|file| file.path.starts_with(WAL_DIRECTORY)) {
            let len = file.kept().map_or(file.len(), |bytes| bytes.len() as u64);
            let read = |range: Range<u64>| file.range(range.start, range.end - range.start);
            search.run(0..len, &read).map_err(|error| unreadable(&file.path, error))?;
        }
        Ok(())
    }
}

impl FreePages {
    /// Returns their size.
    pub fn bytes(&self) -> u64 {
        self.unused.ranges().map(|range| range.end - range.start).sum()
    }

    /// Visits the complete rows, in any order and perhaps repeatedly. Most are copies of rows that the database has.
    pub fn each(&self, visit: &mut dyn FnMut(Stored<'_>, FreedPair)) {
        self.unused.each_pair(|place, name, record| {
            let (Some(at), Some(row)) = (Revision::from_bytes(name), Row::read(record)) else {
                return;
            };
            if !row.key.is_empty() && (at.tombstone || row.mod_revision == at.revision.main) {
                let bytes = name.len() + record.len();
                visit(Stored { at, key: row.key, value: row.value, bytes }, place);
            }
        });
    }

    /// Searches all bytes, including rows that are partly overwritten.
    pub fn search(&self, search: &mut Search<'_>) -> Result<(), StateError> {
        let read = |range| self.backend.file().bytes(range);
        let searched = self.unused.ranges().try_for_each(|range| search.run(range, &read));
        searched.map_err(|error| unreadable(self.backend.path(), error))
    }
}

impl Search<'_> {
    fn run(
        &mut self,
        mut rest: Range<u64>,
        read: &dyn Fn(Range<u64>) -> Result<Bytes, ReadError>,
    ) -> Result<(), ReadError> {
        while !rest.is_empty() {
            let end = rest.start + STEP_BYTES + CONTEXT_BYTES as u64;
            let bytes = read(rest.start..end.min(rest.end))?;
            for marker in self.markers {
                let starts = memchr::memmem::find_iter(&bytes, marker);
                for start in starts.take_while(|start| (*start as u64) < STEP_BYTES) {
                    (self.found)(&bytes[start..bytes.len().min(start + CONTEXT_BYTES)]);
                }
            }
            rest.start += STEP_BYTES;
        }
        Ok(())
    }
}

fn unreadable(path: &str, error: ReadError) -> StateError {
    BackendError::Unreadable { path: path.into(), error }.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_finds_a_marker_once_wherever_a_step_ends() {
        let step = usize::try_from(STEP_BYTES).unwrap();
        for start in [0, step - 10, step - 3, step, step + 1, 2 * step - 10] {
            let mut bytes = vec![0; 2 * step];
            bytes[start..start + 10].copy_from_slice(b"marker-end");
            let (bytes, mut matches) = (Bytes::from(bytes), Vec::new());
            let at = |offset: u64| usize::try_from(offset).unwrap();
            let found = &mut |text: &[u8]| matches.push(text[..10].to_vec());
            let read = |range: Range<u64>| Ok(bytes.slice(at(range.start)..at(range.end)));
            Search { markers: &[b"marker"], found }.run(0..2 * STEP_BYTES, &read).unwrap();
            assert_eq!(matches, [b"marker-end"], "{start}");
        }
    }
}
