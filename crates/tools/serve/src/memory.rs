//! Limits the memory that large in-flight messages use, across all clients.

use tokio::sync::{Semaphore, SemaphorePermit};

/// The memory budget, in KiB.
static BUDGET: Semaphore = Semaphore::const_new(256 * 1024);
/// Smaller messages do not count against the budget.
const SHORT_BYTES: usize = 16 * 1024;

/// Memory reserved for one message, released on drop.
pub(crate) type Reservation = SemaphorePermit<'static>;

/// Reserves memory, or returns `None` if the budget is used up.
pub(crate) fn try_reserve(bytes: usize) -> Option<Reservation> {
    BUDGET.try_acquire_many(kib(bytes)).ok()
}

/// Waits until the memory can be reserved.
pub(crate) async fn reserve(bytes: usize) -> Reservation {
    BUDGET.acquire_many(kib(bytes)).await.expect("the semaphore is never closed")
}

fn kib(bytes: usize) -> u32 {
    if bytes < SHORT_BYTES { 0 } else { u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX) }
}
