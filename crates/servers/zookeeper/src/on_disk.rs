//! Loads a directory on a simulated [`Disk`] into the file type that the readers take.

use disk::{Disk, DiskError, EntryKind};
use files::DataFile;

/// Returns a directory's files, sorted by name. Trailing zeros, such as a log's preallocated space, use no memory.
pub fn files(disk: &Disk, directory: &str) -> Result<Vec<DataFile>, DiskError> {
    files_named(disk, directory, &|_| true)
}

/// Like `files`, but filters by file name.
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

/// Creates an empty file, replacing any existing file.
pub fn create(disk: &mut Disk, path: &str) -> Result<disk::FileId, DiskError> {
    if !disk.exists(path) {
        return disk.create(path);
    }
    let file = disk.open(path)?;
    disk.set_len(file, 0)?;
    Ok(file)
}
