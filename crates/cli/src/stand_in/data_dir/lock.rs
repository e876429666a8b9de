//! Takes the locks that etcd takes.
//!
//! etcd locks its database with `flock` and waits for that lock. It then locks its WAL segments, and exits if one is
//! locked.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;

use ::serve::terminal::warn;

/// Fails if the lock is taken, and warns if the file system has no locks.
pub(super) fn check_lock(result: Result<(), TryLockError>, path: &Path) -> io::Result<()> {
    match result {
        Err(TryLockError::WouldBlock) => {
            return Err(io::Error::other("another server is using the directory"));
        }
        Err(TryLockError::Error(error)) => {
            warn(format_args!("cannot lock {}: {error}", path.display()));
        }
        Ok(()) => {}
    }
    Ok(())
}

/// On Linux, etcd takes an open file description lock. That conflicts with a record lock, but not with `flock`.
#[cfg(target_os = "linux")]
pub(super) fn lock_segment(file: &File) -> Result<(), TryLockError> {
    use rustix::fs::{FlockOperation, fcntl_lock};
    use rustix::io::Errno;

    fcntl_lock(file, FlockOperation::NonBlockingLockExclusive).map_err(|error| match error {
        Errno::AGAIN | Errno::ACCESS => TryLockError::WouldBlock,
        other => TryLockError::Error(other.into()),
    })
}

#[cfg(not(target_os = "linux"))]
pub(super) fn lock_segment(file: &File) -> Result<(), TryLockError> {
    file.try_lock()
}
