//! Directories, with their live and durable entries and the journal of unsynced changes.
//!
//! Each create, rename and remove is atomic across a power loss, as on a journaling file system. However, it survives
//! or is lost independently of other changes and of the file's contents. A file has only one name, so giving it a name
//! removes any other name.

use ordered::Map;

use serde::{Deserialize, Serialize};

use crate::FileId;

/// Maps names to inodes, in name order.
pub(crate) type Entries = Map<String, FileId>;

/// A directory's live and durable entries.
#[derive(Clone, Default)]
pub(crate) struct Directory {
    pub(crate) live: Entries,
    pub(crate) durable: Entries,
}

/// One change that is live and not yet durable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Change {
    /// The file or directory that was placed or removed.
    pub(crate) file: FileId,
    pub(crate) directory: FileId,
    pub(crate) name: String,
    pub(crate) kind: ChangeKind,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ChangeKind {
    /// The file was created, or was moved here from the directory `from`. It replaces any entry with that name.
    Place {
        from: Option<FileId>,
    },
    Remove,
}

impl Change {
    /// Whether a sync of `directory` covers this change. A move between two directories is
    /// covered by a sync of either.
    pub(crate) fn touches(&self, directory: FileId) -> bool {
        let from = match self.kind {
            ChangeKind::Place { from } => from,
            ChangeKind::Remove => None,
        };
        self.directory == directory || from == Some(directory)
    }

    /// Whether this later change overrides `earlier`, because it affects the same name or file.
    fn supersedes(&self, earlier: &Change) -> bool {
        let same_name = self.directory == earlier.directory && self.name == earlier.name;
        same_name || self.file == earlier.file
    }
}

/// The directory changes that are not yet durable, keyed by sequence number.
#[derive(Clone, Default)]
pub(crate) struct Journal {
    pub(crate) next: u64,
    pub(crate) changes: Map<u64, Change>,
}

impl Journal {
    pub(crate) fn push(&mut self, change: Change) {
        self.changes.insert(self.next, change);
        self.next += 1;
    }

    /// Removes and returns the changes that a sync of `directory` covers. Also drops the older changes in other
    /// directories that they supersede.
    pub(crate) fn take_synced(&mut self, directory: FileId, before: u64) -> Vec<Change> {
        let covered = |(_, change): &(&u64, &Change)| change.touches(directory);
        let numbers: Vec<u64> =
            self.changes.range(..before).filter(covered).map(|(number, _)| *number).collect();
        let mut taken = Vec::with_capacity(numbers.len());
        for number in numbers {
            let change = self.changes.remove(&number).expect("the number was just listed");
            self.changes.retain(|other, earlier| *other > number || !change.supersedes(earlier));
            taken.push(change);
        }
        taken
    }
}
