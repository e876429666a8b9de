//! Checks that the linearizability search stays within its memory limit. This binary has a single test, because the
//! allocation counter is process-wide.

#![cfg(feature = "sim")]

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use bench::shared::allocation::live_bytes;
use sim::check::linearizability::{Bounds, Branch, Operation, Sees, Verdict, decide};

const KEYS: u32 = 64;

/// A put of unknown outcome on each key, and a read that finds them all: on the way there each may
/// have happened or not, which is more states than any memory holds.
fn history() -> Vec<Operation> {
    let put = |key: u32| Operation::new(key.into(), key.into(), None, Branch::write(key, 1));
    let sees = (0..KEYS).map(|key| (key, Sees::Is(1))).collect();
    let (id, invoked) = (KEYS.into(), KEYS.into());
    let read = Operation::new(id, invoked, Some(invoked + 1), Branch { sees, writes: Vec::new() });
    (0..KEYS).map(put).chain([read]).collect()
}

#[test]
fn a_search_that_would_blow_up_ends_within_its_bytes() {
    let history = history();
    let is_over = AtomicBool::new(false);
    let bounds = Bounds { bytes: 8 << 20, steps: u64::MAX };
    let (verdict, taken) = thread::scope(|scope| {
        // The counter is written by one thread; this one only looks.
        let watcher = scope.spawn(|| {
            let (before, mut peak) = (live_bytes(), 0);
            while !is_over.load(Ordering::Relaxed) {
                peak = peak.max(live_bytes());
            }
            peak.saturating_sub(before)
        });
        thread::sleep(std::time::Duration::from_millis(50));
        let verdict = decide(&history, bounds);
        is_over.store(true, Ordering::Relaxed);
        (verdict, watcher.join().expect("it only looks"))
    });
    let Verdict::Unknown(why) = verdict else { panic!("nobody can decide that: {verdict:?}") };
    assert!(why.contains("bytes"), "{why}");
    let bound = bounds.bytes as u64;
    assert!((bound / 4..=bound).contains(&taken), "it took {taken} bytes of {bound}");
}
