//! Allows one writer for each log or database. A handle caches offsets and free pages, so a stale one would overwrite
//! data.
//!
//! The disk keeps a [`Claim`] for each handle that may write. A claim names inodes, so the spelling of a path does not
//! matter. It ends when anything but its handle changes, moves or opens its files.

use std::sync::Arc;

use disk::FileId;

use super::recovery::folders;
use crate::{Disk, Error};

/// The right to write to a path. It holds while the disk has a claim with the same allocation of that path.
#[derive(Debug)]
pub(super) struct Writer(Arc<str>);

/// The inodes that a [`Writer`] depends on.
pub(super) struct Claim {
    path: Arc<str>,
    /// A database's file, or a log's directory.
    file: FileId,
    ancestors: Vec<FileId>,
    /// A log's folders of segments and of snapshots.
    folders: [Option<FileId>; 2],
}

/// The directory entry that a change is about to affect.
pub(super) struct Target {
    directory: FileId,
    name: String,
    /// `None` if the change creates the entry.
    file: Option<FileId>,
}

impl Writer {
    /// Closes any earlier writer, and runs `open`. If that fails while the disk has power, the files stay as they were.
    pub(super) fn open<T>(
        disk: &mut Disk,
        path: &str,
        open: impl FnOnce(&mut Disk) -> Result<T, Error>,
    ) -> Result<(Writer, T), Error> {
        super::disk::split(path)?;
        let file = disk.device.resolve(path).ok();
        disk.claims.retain(|claim| Some(claim.file) != file);
        let opened = disk.undo_on_error(open)?;
        let writer = Writer(path.into());
        disk.claims.push(Claim::of(&disk.device, &writer)?);
        Ok((writer, opened))
    }

    pub(super) fn path(&self) -> &str {
        &self.0
    }

    /// Runs `write` if this is still the writer. A failure closes it, because only recovery can tell what the files hold.
    pub(super) fn write<T>(
        &self,
        disk: &mut Disk,
        write: impl FnOnce(&mut Disk) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let at = disk.claims.iter().position(|claim| Arc::ptr_eq(&claim.path, &self.0));
        let claim = at.map(|at| disk.claims.swap_remove(at));
        // The hidden modules remove their temporary files without ending any claim.
        let claim = claim.filter(|claim| disk.device.resolve(&self.0) == Ok(claim.file));
        let claim = claim.ok_or_else(|| Error::Closed(self.0.to_string()))?;
        let written = write(disk)?;
        // A defragmentation replaces the file.
        disk.claims.push(Claim { file: disk.device.resolve(&self.0)?, ..claim });
        Ok(written)
    }
}

impl Claim {
    fn of(device: &disk::Disk, Writer(path): &Writer) -> Result<Claim, Error> {
        let ancestors = crate::wal::ancestors(path).into_iter().map(|path| device.resolve(path));
        Ok(Claim {
            path: Arc::clone(path),
            file: device.resolve(path)?,
            ancestors: ancestors.collect::<Result<_, _>>()?,
            folders: folders(path).map(|folder| device.resolve(&folder).ok()),
        })
    }

    /// Whether a change to `target` makes the writer stale.
    pub(super) fn depends_on(&self, target: &Target) -> bool {
        let is_claimed = |file| {
            file == self.file
                || self.ancestors.contains(&file)
                || self.folders.contains(&Some(file))
        };
        let [is_in_segments, is_in_snapshots] = self.folders.map(|it| it == Some(target.directory));
        let extension = target.name.rsplit_once('.').map(|(_, extension)| extension);
        target.file.is_some_and(is_claimed)
            || is_in_segments && extension != Some("broken")
            || is_in_snapshots && extension == Some("snap")
    }
}

impl Target {
    /// Returns `None` if no directory could have this entry. A change to such a path fails.
    pub(super) fn at(device: &disk::Disk, path: &str) -> Option<Target> {
        let (directory, name) = device.parent(path).ok()?;
        Some(Target { directory, name, file: device.resolve(path).ok() })
    }
}
