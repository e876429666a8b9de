//! Resolves paths, and creates, lists, renames and removes files and directories.

use std::sync::Arc;

use crate::crash::{Operation, OperationTarget};
use crate::directory::{Change, ChangeKind, Directory};
use crate::disk::{DirEntry, EntryKind, Inode, ROOT};
use crate::file::File;
use crate::{Disk, DiskError, FileId};

impl Disk {
    /// Creates a directory. Its parent must exist.
    pub fn create_dir(&mut self, path: &str) -> Result<(), DiskError> {
        self.add(path, Inode::Directory(Directory::default())).map(|_| ())
    }

    /// Creates a directory and any missing parents.
    pub fn create_dir_all(&mut self, path: &str) -> Result<(), DiskError> {
        let names = components(path)?;
        let mut prefix = String::new();
        for name in names {
            prefix.push('/');
            prefix.push_str(name);
            match self.resolve(&prefix) {
                Ok(found) => self.directory(found, &prefix).map(|_| ())?,
                Err(_) => self.create_dir(&prefix)?,
            }
        }
        Ok(())
    }

    /// Creates an empty file. Fails if the path already exists.
    pub fn create(&mut self, path: &str) -> Result<FileId, DiskError> {
        self.add(path, Inode::File(File::default()))
    }

    /// Returns the ID of the regular file at `path`.
    pub fn open(&self, path: &str) -> Result<FileId, DiskError> {
        let found = self.resolve(path)?;
        match *self.inodes[&found] {
            Inode::File(_) => Ok(found),
            Inode::Directory(_) => Err(DiskError::IsADirectory { path: path.into() }),
        }
    }

    /// Whether a file or directory exists at `path`.
    pub fn exists(&self, path: &str) -> bool {
        self.resolve(path).is_ok()
    }

    /// Whether the file or directory at `path` would still have that path after a power loss now.
    pub fn is_name_durable(&self, path: &str) -> bool {
        self.durable_name(path).is_some()
    }

    /// Returns the file or directory at `path` if it would still have that path after a power loss now.
    pub fn durable_name(&self, path: &str) -> Option<FileId> {
        self.walk(path, |directory, name| {
            let live = directory.live.get(name)?;
            (directory.durable.get(name) == Some(live)).then_some(*live)
        })
    }

    /// Returns a directory's entries, sorted by name.
    pub fn list(&self, path: &str) -> Result<Vec<DirEntry>, DiskError> {
        let directory = self.directory(self.resolve(path)?, path)?;
        Ok(directory.live.iter().map(|(name, file)| self.entry(name, *file)).collect())
    }

    /// Returns all files with their absolute paths, sorted by path.
    pub fn files(&self) -> Vec<(String, DirEntry)> {
        let (mut files, mut directories) = (Vec::new(), vec![String::new()]);
        while let Some(directory) = directories.pop() {
            let root = if directory.is_empty() { "/" } else { &directory };
            for entry in self.list(root).unwrap_or_default() {
                let path = format!("{directory}/{}", entry.name);
                match entry.kind {
                    EntryKind::Directory => directories.push(path),
                    EntryKind::File => files.push((path, entry)),
                }
            }
        }
        ordered::sort_by(&mut files, |one, other| one.0.cmp(&other.0));
        files
    }

    /// Renames a file or directory, replacing any file or empty directory at the new path.
    pub fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.operate(Operation::Rename, &OperationTarget::Path(to))?;
        if let Some(recorded) = self.last_recorded() {
            recorded.from = Some(from.to_owned());
        }
        let (from_directory, from_name) = self.parent(from)?;
        let (to_directory, to_name) = self.parent(to)?;
        let file = self.resolve(from)?;
        if self.is_within(to, file) {
            return Err(DiskError::InvalidPath { path: to.into() });
        }
        if let Ok(replaced) = self.resolve(to) {
            if replaced == file {
                return Ok(());
            }
            self.check_replaceable(file, replaced, to)?;
            self.recent_changes.push(replaced);
        }
        self.directory_mut(from_directory).live.remove(&from_name);
        self.directory_mut(to_directory).live.insert(to_name.clone(), file);
        let kind = ChangeKind::Place { from: Some(from_directory) };
        self.changed_names(Change { file, directory: to_directory, name: to_name, kind });
        Ok(())
    }

    /// Removes a file or an empty directory.
    pub fn remove(&mut self, path: &str) -> Result<(), DiskError> {
        self.operate(Operation::Remove, &OperationTarget::Path(path))?;
        let (directory, name) = self.parent(path)?;
        let file = self.resolve(path)?;
        if self.has_entries(file) {
            return Err(DiskError::NotEmpty { path: path.into() });
        }
        self.directory_mut(directory).live.remove(&name);
        self.changed_names(Change { file, directory, name, kind: ChangeKind::Remove });
        Ok(())
    }

    fn add(&mut self, path: &str, inode: Inode) -> Result<FileId, DiskError> {
        self.operate(Operation::Create, &OperationTarget::Path(path))?;
        self.check_space()?;
        let (directory, name) = self.parent(path)?;
        if self.resolve(path).is_ok() {
            return Err(DiskError::Exists { path: path.into() });
        }
        let file = FileId(self.next_file);
        self.next_file = self.next_file.checked_add(1).ok_or(DiskError::NoSpace)?;
        self.inodes.insert(file, Arc::new(inode));
        self.directory_mut(directory).live.insert(name.clone(), file);
        self.changed_names(Change {
            file,
            directory,
            name,
            kind: ChangeKind::Place { from: None },
        });
        Ok(file)
    }

    fn changed_names(&mut self, change: Change) {
        self.recent_changes.push(change.file);
        self.journal.push(change);
        self.feed.metadata = true;
    }

    fn entry(&self, name: &str, file: FileId) -> DirEntry {
        let kind = match *self.inodes[&file] {
            Inode::File(_) => EntryKind::File,
            Inode::Directory(_) => EntryKind::Directory,
        };
        DirEntry { name: name.into(), kind, file, len: self.len(file) }
    }

    pub(crate) fn directory(&self, file: FileId, path: &str) -> Result<&Directory, DiskError> {
        match self.inodes[&file].as_ref() {
            Inode::Directory(directory) => Ok(directory),
            Inode::File(_) => Err(DiskError::NotADirectory { path: path.into() }),
        }
    }

    pub(crate) fn directory_mut(&mut self, file: FileId) -> &mut Directory {
        self.name_changes += 1;
        match self.inodes.get_mut(&file).map(Arc::make_mut) {
            Some(Inode::Directory(directory)) => directory,
            Some(Inode::File(_)) | None => panic!("inode {} is no directory", file.0),
        }
    }

    fn has_entries(&self, file: FileId) -> bool {
        match self.inodes[&file].as_ref() {
            Inode::Directory(directory) => !directory.live.is_empty(),
            Inode::File(_) => false,
        }
    }

    fn check_replaceable(&self, file: FileId, old: FileId, path: &str) -> Result<(), DiskError> {
        match (self.inodes[&file].as_ref(), self.inodes[&old].as_ref()) {
            (Inode::File(_), Inode::Directory(_)) => {
                Err(DiskError::IsADirectory { path: path.into() })
            }
            (Inode::Directory(_), Inode::File(_)) => {
                Err(DiskError::NotADirectory { path: path.into() })
            }
            (Inode::Directory(_), Inode::Directory(_)) if self.has_entries(old) => {
                Err(DiskError::NotEmpty { path: path.into() })
            }
            (Inode::File(_), Inode::File(_)) | (Inode::Directory(_), Inode::Directory(_)) => Ok(()),
        }
    }

    /// Whether `inode` is one of the parent directories of `path`.
    fn is_within(&self, path: &str, inode: FileId) -> bool {
        let parents = path.char_indices().filter(|(at, c)| *c == '/' && *at > 0);
        parents.into_iter().any(|(at, _)| self.resolve(&path[..at]) == Ok(inode))
    }

    /// Returns the ID of the file or directory at `path`.
    pub fn resolve(&self, path: &str) -> Result<FileId, DiskError> {
        let found = self.walk(path, |directory, name| directory.live.get(name).copied());
        found.map_or_else(|| self.resolve_with_error(path), Ok)
    }

    /// Follows a path one component at a time. Returns `None` if a component does not exist.
    fn walk<'p>(
        &self,
        path: &'p str,
        next: impl Fn(&Directory, &'p str) -> Option<FileId>,
    ) -> Option<FileId> {
        let rest = path.strip_prefix('/')?;
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        let mut names = rest.split('/').filter(|_| !rest.is_empty());
        // No entry is named "", "." or "..", so paths with such components also fail here.
        names.try_fold(ROOT, |at, name| match self.inodes[&at].as_ref() {
            Inode::Directory(directory) => next(directory, name),
            Inode::File(_) => None,
        })
    }

    /// The slow path of `resolve`, which produces a precise error.
    fn resolve_with_error(&self, path: &str) -> Result<FileId, DiskError> {
        let mut at = ROOT;
        for name in components(path)? {
            let directory = self.directory(at, path)?;
            let found = directory.live.get(name);
            at = *found.ok_or_else(|| DiskError::NotFound { path: path.into() })?;
        }
        Ok(at)
    }

    /// Returns the directory and the name of the entry at `path`. Only the directory must exist.
    pub fn parent(&self, path: &str) -> Result<(FileId, String), DiskError> {
        let name = components(path)?.next_back();
        let name = name.ok_or_else(|| DiskError::InvalidPath { path: path.into() })?;
        let end = path.trim_end_matches('/').len() - name.len();
        let parent = self.resolve(&path[..end])?;
        self.directory(parent, path)?;
        Ok((parent, name.into()))
    }
}

/// Splits an absolute path into components; `/` has none. Rejects `.` and `..`.
fn components(path: &str) -> Result<impl DoubleEndedIterator<Item = &str>, DiskError> {
    let invalid = || DiskError::InvalidPath { path: path.into() };
    let rest = path.strip_prefix('/').ok_or_else(invalid)?;
    let rest = rest.strip_suffix('/').unwrap_or(rest);
    let is_plain = |name: &str| !matches!(name, "" | "." | "..");
    let is_valid = rest.is_empty() || rest.split('/').all(is_plain);
    let names = rest.split('/').filter(|name| !name.is_empty());
    if is_valid { Ok(names) } else { Err(invalid()) }
}
