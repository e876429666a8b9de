//! Memory for long messages that are under way, shared by all clients.

use tokio::sync::{Semaphore, SemaphorePermit};

/// In KiB.
static ROOM: Semaphore = Semaphore::const_new(256 * 1024);
/// Shorter messages need none.
const SHORT_BYTES: usize = 16 * 1024;

/// Room for one message, until this is dropped.
pub(crate) type Room = SemaphorePermit<'static>;

/// `None` if there is not enough now.
pub(crate) fn take(bytes: usize) -> Option<Room> {
    ROOM.try_acquire_many(kib(bytes)).ok()
}

/// Waits until there is enough.
pub(crate) async fn wait_for(bytes: usize) -> Room {
    ROOM.acquire_many(kib(bytes)).await.expect("nobody closes it")
}

fn kib(bytes: usize) -> u32 {
    if bytes < SHORT_BYTES { 0 } else { u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX) }
}
