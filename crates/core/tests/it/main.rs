//! Tests of the documented API. `crates/dev/wasm-tests` has those of `IndexedDb`.
#![allow(
    clippy::missing_assert_message,
    clippy::unwrap_used,
    reason = "the comparison is the claim"
)]

mod batches;
mod cluster_test;
mod clusters;
mod conditions;
mod crash_test;
mod founding;
mod full_disk;
mod handles;
mod lost_log;
mod members;
mod network;
mod ranges;
mod released;
mod replica;
mod snapshot;
mod store;
mod transfer;
mod wal;
mod wal_damage;

use quorarium_core::Disk;

#[cfg(target_arch = "wasm32")]
wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_dedicated_worker);

const FIRST_SEGMENT: &str = "/log/wal/0000000000000000-0000000000000000.wal";

/// Returns a clone of the disk with one flipped bit.
fn flipped(disk: &Disk, path: &str, offset: u64) -> Disk {
    let mut disk = disk.clone();
    let byte = disk.read_range(path, offset..offset + 1).unwrap()[0];
    disk.write(path, offset, &[byte ^ 1 << (offset % 7)]).unwrap();
    disk
}

fn has_in_a_file(disk: &Disk, folder: &str, text: &[u8]) -> bool {
    let read = |name: &String| disk.read(&format!("{folder}/{name}")).unwrap();
    let mut files = disk.list(folder).unwrap().into_iter().map(|name| read(&name));
    files.any(|bytes| bytes.windows(text.len()).any(|window| window == text))
}
