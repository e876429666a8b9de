//! Remembers which files have last changed their name or length, so that an observer need not list a large directory
//! again.
//!
//! Only changes by a program count. After a power loss or an import, an observer must list the directory.

use crate::disk::{Inode, ROOT};
use crate::{Disk, FileId};

/// One step of a server changes fewer files, unless it purges.
const RECENT_MAX: usize = 8;

/// The files of the last changes, newest first, each with the number of its change.
#[derive(Clone, Copy)]
pub(crate) struct RecentChanges([(u64, FileId); RECENT_MAX]);

impl RecentChanges {
    pub(crate) const NONE: RecentChanges = RecentChanges([(0, ROOT); RECENT_MAX]);

    pub(crate) fn push(&mut self, file: FileId) {
        let (number, newest) = self.0[0];
        // A file that is written in many pieces takes one place.
        if newest != file {
            self.0.copy_within(..RECENT_MAX - 1, 1);
        }
        self.0[0] = (number + 1, file);
    }
}

impl Disk {
    /// Returns a number that increases when a program changes a name or a file's length.
    pub fn listing_changes(&self) -> u64 {
        self.recent_changes.0[0].0
    }

    /// Returns a number that increases when any path may have changed, live or durably. A power loss counts too.
    pub fn name_changes(&self) -> u64 {
        self.name_changes
    }

    /// Returns the files whose name or length has changed since [`Disk::listing_changes`] was `known`, possibly more than
    /// once. Returns `None` if there were too many, or if a directory is among them.
    pub fn changed_files(&self, known: u64) -> Option<impl Iterator<Item = FileId>> {
        let recent = &self.recent_changes.0;
        let count = recent.iter().position(|(number, _)| *number <= known)?;
        let files = recent[..count].iter().map(|(_, file)| *file);
        let is_directory =
            |file| matches!(self.inodes.get(&file).map(AsRef::as_ref), Some(Inode::Directory(_)));
        (!files.clone().any(is_directory)).then_some(files)
    }

    /// Returns a file's directory and its name there, unless it was removed or replaced.
    pub fn name_of(&self, file: FileId) -> Option<(FileId, &str)> {
        let unsynced = self.journal.changes.values().rfind(|change| change.file == file);
        let (directory, name) = match unsynced {
            Some(change) => (change.directory, &change.name),
            None => self.durable_names.get(&file).map(|(directory, name)| (*directory, name))?,
        };
        let Inode::Directory(entries) = self.inodes.get(&directory)?.as_ref() else { return None };
        (entries.live.get(name) == Some(&file)).then_some((directory, name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(disk: &Disk, known: u64) -> Option<Vec<FileId>> {
        disk.changed_files(known).map(Iterator::collect)
    }

    #[test]
    fn a_rename_changes_the_file_that_it_replaces_too() {
        let mut disk = Disk::new(1 << 20);
        let old = disk.create("/a").unwrap();
        let new = disk.create("/a.tmp").unwrap();
        let known = disk.listing_changes();
        assert_eq!(changed(&disk, known), Some(vec![]));
        (1..100).for_each(|len| disk.set_len(new, len).unwrap());
        assert_eq!(changed(&disk, known), Some(vec![new]));
        disk.rename("/a.tmp", "/a").unwrap();
        assert_eq!(changed(&disk, known), Some(vec![new, old, new]));
        assert_eq!(disk.name_of(new), Some((ROOT, "a")));
        assert_eq!(disk.name_of(old), None);
    }

    #[test]
    fn many_files_or_a_directory_need_a_new_listing() {
        let mut disk = Disk::new(1 << 20);
        for number in 0..RECENT_MAX {
            assert_eq!(changed(&disk, 0).map(|files| files.len()), Some(number));
            disk.create(&format!("/{number}")).unwrap();
        }
        assert_eq!(changed(&disk, 0), None);
        let known = disk.listing_changes();
        disk.create_dir("/wal").unwrap();
        assert_eq!(changed(&disk, known), None);
    }
}
