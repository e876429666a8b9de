//! Builds the index from stored revisions.
//!
//! Revisions arrive in the order of their writes, so each would touch another part of the index. The builder sorts a
//! batch by key, and merges it with the keys so far. A batch grows with them, so memory follows the number of keys.

use bytes::Bytes;

use super::index::Index;
use super::key_index::KeyIndex;
use super::revision::StoredRevision;
use super::revision_list::RevisionList;
use super::{Row, Rules};

/// The memory for a batch, unless the index itself is larger.
const BATCH_BYTES: usize = 4 << 20;

pub(super) struct IndexBuilder {
    /// In ascending order.
    histories: Vec<(Bytes, KeyIndex)>,
    rules: Rules,
    batch: RevisionList,
}

impl IndexBuilder {
    pub(super) fn new(rules: Rules) -> Self {
        Self { histories: Vec::new(), rules, batch: RevisionList::default() }
    }

    /// Adds a revision, which must be above the earlier revisions of its key.
    pub(super) fn add(&mut self, at: StoredRevision, row: &Row<'_>) {
        self.batch.add(at, row);
        if self.batch.size_bytes() >= BATCH_BYTES.max(size_of_val(&self.histories[..])) {
            self.merge_batch();
        }
    }

    pub(super) fn finish(mut self) -> Index {
        self.merge_batch();
        Index::from_sorted(self.histories)
    }

    fn merge_batch(&mut self) {
        let mut earlier = std::mem::take(&mut self.histories).into_iter().peekable();
        let mut merged = Vec::with_capacity(earlier.len() + self.batch.len());
        self.batch.each_key(|revisions| {
            let key = revisions.key;
            merged.extend(std::iter::from_fn(|| earlier.next_if(|(known, _)| known[..] < *key)));
            let (known, history) = earlier.next_if(|(known, _)| known == key).unzip();
            if let Some(history) = revisions.added_to(history, self.rules) {
                merged.push((known.unwrap_or_else(|| Bytes::copy_from_slice(key)), history));
            }
        });
        merged.extend(earlier);
        self.histories = merged;
        self.batch.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::Revision;

    #[test]
    fn batches_of_any_size_give_the_index_of_the_writes() {
        for batch in [1, 7, 100, 5000] {
            let (mut builder, mut written) = (IndexBuilder::new(Rules::CURRENT), Index::default());
            for main in 2..3000 {
                // Most of these keys have equal heads, and some differ only in their zeros.
                let zeros = "\0".repeat(usize::try_from(main % 11).unwrap());
                let key = Bytes::from(format!("{}/registry/{}{zeros}", main % 3, main * main % 41));
                let revision = Revision::new(main, 0);
                let tombstone = main % 5 == 0 && written.tombstone(&key, revision);
                if !tombstone {
                    written.put(&key, revision);
                }
                let row = Row { key: &key, create_revision: main, version: 1, ..Row::default() };
                builder.add(StoredRevision { revision, tombstone }, &row);
                if main % batch == 0 {
                    builder.merge_batch();
                }
            }
            assert_eq!(builder.finish(), written, "batches of {batch}");
        }
    }
}
