//! The files of a directory on a [`Disk`], as readers of files take them.

use disk::{Disk, DiskError, EntryKind};
use files::DataFile;

/// The files of a directory, by name. Zeros at their ends, such as the unused rest of a log, take no memory.
pub(crate) fn files(disk: &Disk, directory: &str) -> Result<Vec<DataFile>, DiskError> {
    files_named(disk, directory, &|_| true)
}

/// The same of those whose names are wanted.
pub(crate) fn files_named(
    disk: &Disk,
    directory: &str,
    is_wanted: &dyn Fn(&str) -> bool,
) -> Result<Vec<DataFile>, DiskError> {
    let entries = disk.list(directory)?.into_iter();
    let of_files = entries.filter(|entry| entry.kind == EntryKind::File && is_wanted(&entry.name));
    let read = |entry: disk::DirEntry| {
        let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file))?;
        Ok(DataFile::new(format!("{directory}/{}", entry.name), bytes, entry.len))
    };
    of_files.map(read).collect()
}

/// An empty file at a path, whatever was there.
pub(crate) fn create(disk: &mut Disk, path: &str) -> Result<disk::FileId, DiskError> {
    if !disk.exists(path) {
        return disk.create(path);
    }
    let file = disk.open(path)?;
    disk.set_len(file, 0)?;
    Ok(file)
}
