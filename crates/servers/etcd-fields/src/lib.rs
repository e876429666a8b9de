//! Names the fields of etcd's database pages and `.snap` files, and masks the secrets in any of its files.
//!
//! The simulator's pictures and the tools for real data directories show files through this crate, so both name and
//! mask the same bytes. Damaged input yields the fields that can be read, and never a panic.

pub mod masking;
mod page;
mod snap;

pub use page::{Expected, PageKind, describe_page, page_piece};
pub use snap::{read_snap, snap_piece};

use files::report::Field;

/// Adds `unused` fields for the gaps between top-level fields, and sorts all fields.
pub fn fill_gaps(fields: &mut Vec<Field>, start: u64, end: u64) {
    put_in_order(fields);
    let mut at = start;
    let mut gaps = Vec::new();
    for field in fields.iter().filter(|field| !field.name.contains('.')) {
        if field.start > at {
            gaps.push(Field::new("unused", at..field.start));
        }
        at = at.max(field.end);
    }
    if at < end {
        gaps.push(Field::new("unused", at..end));
    }
    fields.extend(gaps);
    put_in_order(fields);
}

/// Sorts by start offset, with outer fields first.
fn put_in_order(fields: &mut [Field]) {
    ordered::sort_by(fields, |a, b| (a.start, b.end).cmp(&(b.start, a.end)));
}
