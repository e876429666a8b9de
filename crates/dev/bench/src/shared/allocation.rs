//! A global allocator that counts allocations and live bytes.
//!
//! It wraps the system allocator. The counters use plain stores instead of atomic additions, because benchmark programs
//! are single-threaded and a locked instruction would penalize the contender that allocates most.

#![allow(
    unsafe_code,
    reason = "a global allocator is an unsafe trait; it only counts and passes on"
)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicU64, Ordering};

static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);
static LIVE_BYTES: AtomicU64 = AtomicU64::new(0);

struct Counting;

#[global_allocator]
static COUNTING: Counting = Counting;

/// Returns the number of allocations since the program started, including reallocations.
pub fn allocations() -> u64 {
    ALLOCATIONS.load(Ordering::Relaxed)
}

/// Returns the number of bytes that are currently allocated.
pub fn live_bytes() -> u64 {
    LIVE_BYTES.load(Ordering::Relaxed)
}

fn count(taken: usize, given_back: usize) {
    let live = LIVE_BYTES.load(Ordering::Relaxed);
    LIVE_BYTES
        .store(live.wrapping_add(taken as u64).wrapping_sub(given_back as u64), Ordering::Relaxed);
    if taken > 0 {
        ALLOCATIONS.store(ALLOCATIONS.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
    }
}

// SAFETY: every call is forwarded unchanged to the system allocator, and its result is returned unchanged. The counters
// never touch allocated memory.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size(), 0);
        // SAFETY: the caller meets the requirements of this method, which are the same for `System`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size(), 0);
        // SAFETY: the caller meets the requirements of this method, which are the same for `System`.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        count(0, layout.size());
        // SAFETY: the caller meets the requirements of this method, which are the same for `System`.
        unsafe { System.dealloc(memory, layout) }
    }

    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(size, layout.size());
        // SAFETY: the caller meets the requirements of this method, which are the same for `System`.
        unsafe { System.realloc(memory, layout, size) }
    }
}
