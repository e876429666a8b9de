//! A simulated disk with power loss, torn writes, bit rot and device faults. It never touches a real file. The API may
//! change in any release.
//!
//! ```
//! let mut disk = disk::Disk::new(1 << 20);
//! let file = disk.create("/log")?;
//! disk.write(file, 0, b"synced")?;
//! for ticket in [disk.sync_file(file)?, disk.sync_dir("/")?] {
//!     disk.complete(ticket);
//! }
//! disk.write(file, 6, b", and not")?;
//!
//! // Cut the power, and lose every unsynced change.
//! disk.crash(&mut |_| false);
//! assert_eq!(disk.read_range(file, 0..disk.len(file))?, b"synced");
//! # Ok::<(), disk::DiskError>(())
//! ```
//!
//! A [`Disk`] is a tree of directories and files. It keeps two images of that tree:
//!
//! * The **live** image is what a running process reads. Every operation changes it immediately.
//! * The **durable** image is what survives a power loss. It changes when a sync completes.
//!
//! Starting a sync returns a [`Ticket`]. The sync covers the live state at that time, and takes effect when the
//! simulated machine calls [`Disk::complete`]. Syncing a file covers its contents and length. The file's name becomes
//! durable only when its directory is synced. [`Disk::crash`] decides separately whether each unsynced 512-byte sector,
//! length change and directory change survives. After a crash, the two images are equal.
//!
//! File contents are stored in shared, copy-on-write 4096-byte pages, and pages of zeros are holes. Cloning a disk
//! therefore costs one reference per file, which makes rewinding a simulation cheap.
//!
//! [`Disk::map`] returns a point-in-time view of a file, for a process that memory-maps it. A [`Mapping`] changes only
//! when its owner refreshes it.
//!
//! A backing store persists a disk incrementally with [`Disk::take_dirty`], [`Disk::export_page`] and
//! [`Disk::export_metadata`], and restores it with [`Disk::import`].
//!
//! [`Faults`] injects device failures: I/O errors, syncs that falsely report success, and a full disk. [`Disk::skip_syncs`]
//! switches off the syncs that have a given [`Purpose`].
//!
//! The model has no hard links, symbolic links, permissions or timestamps. If a sector is overwritten while a sync of
//! its previous contents is in flight, a crash leaves either the durable or the live contents, never the version in
//! between.

mod crash;
mod directory;
mod disk;
mod durable;
mod error;
mod fault;
mod feed;
mod file;
mod listing;
mod mapping;
mod names;
mod page;
mod page_table;
mod recording;
mod stamp;
mod sync;

pub use crash::{CrashReport, Operation, Unsynced, Watch};
pub use disk::{DirEntry, Disk, EntryKind, FileId};
pub use error::{DiskError, ImportError};
pub use fault::{FaultCounts, Faults};
pub use feed::{Dirty, PageKey};
pub use file::FILE_BYTES_MAX;
pub use mapping::Mapping;
pub use page::{PAGE_BYTES, SECTOR_BYTES};
pub use recording::Recorded;
pub use stamp::Stamp;
pub use sync::{Purpose, Ticket};
