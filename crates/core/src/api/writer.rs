//! Allows one writer for each log or database. A handle caches offsets and free pages, so a stale one would overwrite data.

use std::sync::Arc;

use crate::{Disk, Error};

/// The right to write to a path. It holds while the disk has the same allocation of that path.
#[derive(Debug)]
pub(super) struct Writer(Arc<str>);

impl Writer {
    /// Closes any earlier writer, and runs `open`. If that fails while the disk has power, the files stay as they were.
    pub(super) fn open<T>(
        disk: &mut Disk,
        path: &str,
        open: impl FnOnce(&mut Disk) -> Result<T, Error>,
    ) -> Result<(Writer, T), Error> {
        super::disk::split(path)?;
        disk.writers.retain(|open| **open != *path);
        let before = disk.device.clone();
        let opened = open(disk);
        if opened.is_err() && !disk.device.tripped() {
            disk.device = before;
        }
        let (writer, opened) = (Writer(path.into()), opened?);
        disk.writers.push(Arc::clone(&writer.0));
        Ok((writer, opened))
    }

    pub(super) fn path(&self) -> &str {
        &self.0
    }

    /// Runs `write` if this is still the writer. A failure closes it, because only recovery can tell what the files hold.
    pub(super) fn write(
        &self,
        disk: &mut Disk,
        write: impl FnOnce(&mut Disk) -> Result<(), Error>,
    ) -> Result<(), Error> {
        if !disk.writers.iter().any(|path| Arc::ptr_eq(path, &self.0)) {
            return Err(Error::Closed(self.0.to_string()));
        }
        write(disk).inspect_err(|_| disk.writers.retain(|open| *open != self.0))
    }
}
