//! The virtual disk, with paths for names and fsyncs that block.

use std::fmt;

use super::error::require;
use super::writer::{Claim, Target};
use crate::Error;

/// The default capacity, and the limit for a file's length. Holes are free, but `read` must allocate them.
pub(super) const BYTES_MAX: u64 = 1 << 30;

/// A tree of files in memory that can lose power. Paths are absolute, such as `/data/log`.
///
/// A change survives a crash for certain only after a [`sync`](Disk::sync). Syncing a file covers its contents and length. Its
/// name needs a sync of its directory. Clones share their pages, so they are cheap.
///
/// Changing, moving or removing the files of an open log or database closes its handle. See [`Error::Closed`].
///
/// ```
/// use quorarium_core::{Disk, Unsynced};
///
/// let mut disk = Disk::new();
/// disk.write("/log", 0, b"synced")?;
/// disk.sync("/log")?;
/// disk.sync("/")?;
/// disk.write("/log", 6, b", and not")?;
///
/// disk.crash(Unsynced::Lost);
/// assert_eq!(disk.read("/log")?, b"synced");
/// # Ok::<(), quorarium_core::Error>(())
/// ```
pub struct Disk {
    pub(crate) device: disk::Disk,
    /// One for each open log or database.
    pub(super) claims: Vec<Claim>,
    /// Whether an `IndexedDb` holds this disk, so that only its flush makes a synced change durable.
    pub(super) needs_flush: bool,
    /// Tells the disk that an `IndexedDb` has stored from any other.
    #[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
    pub(super) identity: std::sync::Arc<()>,
}

/// What a crash does to the unsynced changes. Each name, file length and 512-byte sector is one change.
///
/// ```
/// use quorarium_core::{Disk, Unsynced};
///
/// let mut disk = Disk::new();
/// disk.write("/file", 0, &[7; 1024])?;
/// // Keep the name, the length and the second sector.
/// disk.crash(Unsynced::Torn(0b1011));
/// assert_eq!(disk.read("/file")?, [[0; 512], [7; 512]].concat());
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Unsynced {
    /// All are lost.
    Lost,
    /// Change `n` survives if bit `n % 64` is set. Names come first, oldest first, and then each file's length and sectors.
    Torn(u64),
    /// All survive.
    Kept,
}

impl Disk {
    /// Creates an empty disk that holds 1 GiB.
    pub fn new() -> Disk {
        Disk::with_capacity(BYTES_MAX)
    }

    /// Creates an empty disk. Each written page of 4,096 bytes counts against its capacity.
    pub fn with_capacity(bytes: u64) -> Disk {
        Disk::on(disk::Disk::new(bytes))
    }

    /// Changes the capacity. A [`Store`](crate::Store) needs room to compact or defragment.
    ///
    /// A [`Wal`](crate::Wal) may exceed the capacity while it recovers or saves a snapshot. Only its `.broken` files,
    /// and what a crash during those calls leaves, can stay above the capacity.
    pub fn set_capacity(&mut self, bytes: u64) {
        self.device.set_capacity(bytes);
    }

    pub(crate) fn on(device: disk::Disk) -> Disk {
        Disk {
            device,
            claims: Vec::new(),
            needs_flush: false,
            #[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
            identity: std::sync::Arc::default(),
        }
    }

    /// Whether a file or directory has this path.
    pub fn exists(&self, path: &str) -> bool {
        self.device.exists(path)
    }

    /// Returns the names in a directory, sorted.
    pub fn list(&self, directory: &str) -> Result<Vec<String>, Error> {
        Ok(self.device.list(directory)?.into_iter().map(|entry| entry.name).collect())
    }

    /// Returns the length of a file in bytes.
    pub fn len(&self, path: &str) -> Result<u64, Error> {
        Ok(self.device.len(self.device.open(path)?))
    }

    /// Reads a whole file.
    pub fn read(&self, path: &str) -> Result<Vec<u8>, Error> {
        self.read_range(path, 0..u64::MAX)
    }

    /// Reads a part of a file, and stops at its end.
    pub fn read_range(&self, path: &str, range: std::ops::Range<u64>) -> Result<Vec<u8>, Error> {
        Ok(self.device.read_range(self.device.open(path)?, range)?)
    }

    /// The size of all written pages.
    pub fn used_bytes(&self) -> u64 {
        self.device.used_bytes()
    }

    /// Creates a directory and its parents, unless they exist.
    pub fn create_dir(&mut self, path: &str) -> Result<(), Error> {
        Ok(self.device.create_dir_all(path)?)
    }

    /// Writes at `offset`. Creates the file if it is missing, and never shortens it.
    pub fn write(&mut self, path: &str, offset: u64, data: &[u8]) -> Result<(), Error> {
        check_len(offset.saturating_add(data.len() as u64))?;
        if !self.exists(path) {
            self.change([path], |device| device.create(path).map(drop))?;
        }
        self.change([path], |device| device.write(device.open(path)?, offset, data))
    }

    /// Truncates a file, or extends it with zeros.
    pub fn set_len(&mut self, path: &str, len: u64) -> Result<(), Error> {
        check_len(len)?;
        self.change([path], |device| device.set_len(device.open(path)?, len))
    }

    /// Renames a file or directory atomically. It replaces a file or an empty directory.
    pub fn rename(&mut self, from: &str, to: &str) -> Result<(), Error> {
        self.change([from, to], |device| device.rename(from, to))
    }

    /// Removes a file or an empty directory.
    pub fn remove(&mut self, path: &str) -> Result<(), Error> {
        self.change([path], |device| device.remove(path))
    }

    /// Makes the contents of a file, or the names in a directory, survive a crash.
    pub fn sync(&mut self, path: &str) -> Result<(), Error> {
        match self.device.open(path) {
            Ok(file) => self.device.sync_file(file)?,
            Err(_) => self.device.sync_dir(path)?,
        };
        self.device.wait(|_, _| Ok(()))
    }

    /// Cuts the power and restores it. Every [`Wal`](crate::Wal), [`Store`](crate::Store) and [`Bolt`](crate::Bolt) must be
    /// opened again.
    pub fn crash(&mut self, unsynced: Unsynced) {
        let mut bits = match unsynced {
            Unsynced::Lost => 0,
            Unsynced::Torn(bits) => bits,
            Unsynced::Kept => u64::MAX,
        };
        self.device.crash(&mut |_| {
            let survives = bits & 1 == 1;
            bits = bits.rotate_right(1);
            survives
        });
        self.claims.clear();
    }

    /// Lets this many more changes and syncs succeed. Later ones fail with [`Error::PowerLost`], until [`Disk::crash`].
    pub fn lose_power_after(&mut self, operations: u32) {
        self.device.arm_crash(operations.saturating_add(1));
    }

    /// Runs `work`. If that fails while the disk has power, the files stay as they were.
    pub(super) fn undo_on_error<T>(
        &mut self,
        work: impl FnOnce(&mut Disk) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let before = self.device.clone();
        let outcome = work(self);
        if outcome.is_err() && !self.device.tripped() {
            self.device = before;
        }
        outcome
    }

    /// Runs one operation on these paths. If it succeeds, closes the logs and databases that it affects.
    fn change<const PATHS: usize>(
        &mut self,
        paths: [&str; PATHS],
        operation: impl FnOnce(&mut disk::Disk) -> Result<(), disk::DiskError>,
    ) -> Result<(), Error> {
        let targets = paths.map(|path| Target::at(&self.device, path));
        operation(&mut self.device)?;
        self.claims.retain(|claim| !targets.iter().flatten().any(|it| claim.depends_on(it)));
        Ok(())
    }
}

/// Returns the directory and the name of a log or database. The path must be plain, because other names extend it.
pub(super) fn split(path: &str) -> Result<(&str, &str), Error> {
    let is_plain = |names: &str| names.split('/').all(|name| !["", ".", ".."].contains(&name));
    let is_valid = path.strip_prefix('/').is_some_and(is_plain);
    require(is_valid, format_args!("{path:?} is not a path like \"/data/db\""))?;
    Ok((bolt::directory_of(path), path.rsplit('/').next().unwrap_or_default()))
}

fn check_len(len: u64) -> Result<(), Error> {
    require(len <= BYTES_MAX, "a file has at most 1 GiB")
}

impl Default for Disk {
    fn default() -> Disk {
        Disk::new()
    }
}

/// The clone has no open logs or databases.
impl Clone for Disk {
    fn clone(&self) -> Disk {
        Disk::on(self.device.clone())
    }
}

/// Lists the files with their lengths.
impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let files = self.device.files().into_iter();
        f.debug_map().entries(files.map(|(path, file)| (path, file.len))).finish()
    }
}
