//! Writes the transaction log to a [`Disk`].
//!
//! ```text
//! append  preallocates space and adds to an 8 KiB buffer; the first append creates log.<zxid> with a header
//! commit  flushes the buffer, then syncs every file written since the last commit, one at a time
//! roll    flushes the buffer; the next append starts a new file
//! ```
//!
//! A restarted server never appends to an existing file. Upstream relies on ext4 and XFS making a new file's name
//! durable with its first sync. [`Disk`] does not, so this writer also syncs the directory.
//!
//! Source: release-3.8, `FileTxnLog.java`, `FilePadding.java`.

use disk::{Disk, DiskError, FileId, Purpose, Ticket};

use super::{COMPLETE, HEADER_BYTES, MAGIC, Replay};
use crate::Zxid;
use crate::database::Files;
use crate::file_name::FileKind;
use crate::jute::Writer;
use crate::on_disk;
use crate::txn::Logged;

/// The default `preAllocSize`.
pub const PREALLOCATION_BYTES: u64 = 64 << 20;
/// The buffer size of Java's `BufferedOutputStream`.
pub const BUFFER_BYTES: usize = 8 << 10;
/// More space is preallocated when less than this remains.
const MARGIN_BYTES: u64 = 4096;

/// The log writer of one server process.
#[derive(Debug, Clone)]
pub struct TxnLog {
    directory: String,
    preallocation_bytes: u64,
    /// The highest zxid that this writer has appended.
    last: Zxid,
    current: Option<Current>,
    /// The files that the next commit syncs, oldest first.
    unsynced: Vec<FileId>,
    /// Whether any unsynced file is newly created.
    has_new_name: bool,
    /// Total size of the files that this writer has rolled, including preallocated space.
    rolled_bytes: u64,
}

/// The file that is being written.
#[derive(Debug, Clone)]
struct Current {
    name: String,
    file: FileId,
    /// Bytes flushed to the disk.
    position: u64,
    /// The preallocated file length.
    reserved: u64,
    buffer: Vec<u8>,
}

/// Where a transaction was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Appended {
    /// The file's name.
    pub file: String,
    /// Offset of the record in the file.
    pub offset: u64,
    /// Size of the record in bytes.
    pub length: u64,
    /// Whether this or a higher zxid was already logged. ZooKeeper only warns about it.
    pub is_out_of_order: bool,
}

impl TxnLog {
    /// Creates a writer for an existing directory. Nothing is written until the first append. A `preallocation_bytes`
    /// of 0 disables preallocation.
    pub fn new(directory: String, preallocation_bytes: u64) -> TxnLog {
        TxnLog {
            directory,
            preallocation_bytes,
            last: Zxid::ZERO,
            current: None,
            unsynced: Vec::new(),
            has_new_name: false,
            rolled_bytes: 0,
        }
    }

    /// The name of the file that is being written.
    pub fn file(&self) -> Option<&str> {
        self.current.as_ref().map(|current| current.name.as_str())
    }

    /// Returns the bytes written since the last [`TxnLog::forget_bytes`], including preallocated space.
    pub fn bytes(&self) -> u64 {
        let length = |current: &Current| current.reserved.max(current.position);
        self.rolled_bytes + self.current.as_ref().map_or(0, length)
    }

    /// Resets the byte count.
    pub fn forget_bytes(&mut self) {
        self.rolled_bytes = 0;
    }

    /// Appends a transaction. It is durable when the tickets of the next [`TxnLog::commit`] are complete.
    pub fn append(&mut self, disk: &mut Disk, logged: &Logged) -> Result<Appended, DiskError> {
        let zxid = logged.header.zxid;
        let is_out_of_order = zxid <= self.last;
        self.last = self.last.max(zxid);
        if self.current.is_none() {
            self.current = Some(self.begin(disk, zxid)?);
        }
        let current = self.current.as_mut().expect("a file was begun");
        current.reserve(disk, self.preallocation_bytes)?;
        let offset = current.position + current.buffer.len() as u64;
        let payload = logged.encode();
        let checksum = i64::from(simd_adler32::adler32(&payload.as_slice()));
        current.write(disk, &checksum.to_be_bytes())?;
        let length = i32::try_from(payload.len()).map_err(|_| DiskError::NoSpace)?;
        current.write(disk, &length.to_be_bytes())?;
        current.write(disk, &payload)?;
        current.write(disk, &[COMPLETE])?;
        let length = payload.len() as u64 + super::FRAME_BYTES;
        Ok(Appended { file: current.name.clone(), offset, length, is_out_of_order })
    }

    /// Flushes and starts syncing what was appended: one file at a time, oldest first, as upstream does. Also returns
    /// whether the commit needs another call after these tickets.
    pub fn commit(&mut self, disk: &mut Disk) -> Result<(Vec<Ticket>, bool), DiskError> {
        if self.current.as_ref().is_some_and(|current| !current.buffer.is_empty()) {
            self.flush(disk)?;
        }
        if self.unsynced.len() > 1 {
            return Ok((vec![disk.sync_file_for(self.unsynced.remove(0), Purpose::Log)?], true));
        }
        let mut tickets = Vec::new();
        // Upstream keeps its last file open even after a roll, so the next commit syncs that file once more.
        if let Some(last) = self.unsynced.last() {
            tickets.push(disk.sync_file_for(*last, Purpose::Log)?);
        }
        if std::mem::take(&mut self.has_new_name) {
            tickets.push(disk.sync_dir(&self.directory)?);
        }
        Ok((tickets, false))
    }

    /// Writes the buffer to the disk. Process exit does not do this.
    pub fn flush(&mut self, disk: &mut Disk) -> Result<(), DiskError> {
        self.current.as_mut().map_or(Ok(()), |current| current.flush(disk))
    }

    /// Returns the bytes written to the current file, and the file's length. Both are 0 before the file's first
    /// transaction.
    pub fn extent(&self) -> (u64, u64) {
        self.current.as_ref().map_or((0, 0), |current| (current.position, current.reserved))
    }

    /// Makes the next transaction start a new file.
    pub fn roll(&mut self, disk: &mut Disk) -> Result<(), DiskError> {
        self.flush(disk)?;
        self.rolled_bytes = self.bytes();
        self.current = None;
        Ok(())
    }

    fn begin(&mut self, disk: &mut Disk, zxid: Zxid) -> Result<Current, DiskError> {
        let name = FileKind::Log.name(zxid);
        let file = on_disk::create(disk, &format!("{}/{name}", self.directory))?;
        let mut header = Writer::default();
        header.int(MAGIC).int(2).long(0);
        disk.write(file, 0, header.as_bytes())?;
        self.unsynced.push(file);
        self.has_new_name = true;
        let (position, reserved) = (HEADER_BYTES, HEADER_BYTES);
        Ok(Current { name, file, position, reserved, buffer: Vec::new() })
    }
}

impl Current {
    /// Extends the file before it is full. Buffered bytes are not counted.
    fn reserve(&mut self, disk: &mut Disk, preallocation_bytes: u64) -> Result<(), DiskError> {
        if preallocation_bytes == 0 || self.position + MARGIN_BYTES < self.reserved {
            return Ok(());
        }
        self.reserved = if self.position > self.reserved {
            let end = self.position + preallocation_bytes;
            end - end % preallocation_bytes
        } else {
            self.reserved + preallocation_bytes
        };
        disk.set_len(self.file, self.reserved)
    }

    fn write(&mut self, disk: &mut Disk, bytes: &[u8]) -> Result<(), DiskError> {
        if self.buffer.len() + bytes.len() > BUFFER_BYTES {
            self.flush(disk)?;
        }
        self.buffer.extend_from_slice(bytes);
        if bytes.len() >= BUFFER_BYTES { self.flush(disk) } else { Ok(()) }
    }

    fn flush(&mut self, disk: &mut Disk) -> Result<(), DiskError> {
        // The padding is a hole, so a full disk fails the first write to a new block.
        disk.write_sparse(self.file, self.position, &self.buffer)?;
        self.position += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }
}

/// Whether the log in a directory contains `zxid`. Reads only the file that would contain it.
pub fn contains(disk: &Disk, directory: &str, zxid: Zxid) -> Result<bool, DiskError> {
    let firsts = disk.list(directory)?.into_iter().filter_map(|one| FileKind::Log.zxid(&one.name));
    let first = firsts.filter(|first| *first <= zxid).max();
    let is_it = |name: &str| first.is_some() && FileKind::Log.zxid(name) == first;
    let logs = Files::of(&on_disk::files_named(disk, directory, &is_it)?).logs;
    let found = Replay::new(&logs, zxid).read().ok().flatten();
    Ok(found.is_some_and(|entry| entry.logged.header.zxid == zxid))
}
