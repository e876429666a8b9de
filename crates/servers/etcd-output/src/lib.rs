//! Turns responses into the text that a release of etcd, or of its tools, prints. Callers send the requests.
//!
//! The tests of `terminal`, `serve` and `cli` compare that text with recordings of real etcd.

pub mod fields;
pub mod health;
pub mod json;
pub mod log;
pub mod metrics;
pub mod rows;
pub mod table;

/// Formats a size as go-humanize does: `20 kB`, with one decimal below ten.
pub fn readable_size(bytes: u64) -> String {
    let units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
    let (bytes, mut scale, mut unit) = (u128::from(bytes), 1, 0);
    while bytes / scale >= 1_000 {
        scale *= 1_000;
        unit += 1;
    }
    let tenths = (bytes * 10 + scale / 2) / scale;
    if unit == 0 || tenths >= 100 {
        return format!("{} {}", (bytes + scale / 2) / scale, units[unit]);
    }
    format!("{}.{} {}", tenths / 10, tenths % 10, units[unit])
}
