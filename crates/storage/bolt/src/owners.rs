//! Maps pages to the buckets that own them.

use std::sync::Arc;

use ordered::SharedMap;

use super::bucket::{Bucket, Root};
use super::{File, PageKind};

/// The bucket that owns a page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Owner {
    /// The bucket path, separated by '/'. Empty for the root bucket.
    pub bucket: Arc<str>,
}

/// Finds the owner of every reachable branch and leaf. The walk does not continue below a damaged page. A page that two
/// buckets refer to belongs to the first bucket.
pub(super) fn owners(file: &File) -> SharedMap<u64, Owner> {
    let mut owners = SharedMap::new();
    let mut open: Vec<(u64, Arc<str>)> = vec![(file.meta().root, Arc::from(""))];
    while let Some((id, bucket)) = open.pop() {
        let Ok(page) = file.page(id) else { continue };
        let is_tree = matches!(page.kind, PageKind::Branch | PageKind::Leaf);
        if !is_tree || owners.contains_key(&id) {
            continue;
        }
        owners.insert(id, Owner { bucket: Arc::clone(&bucket) });
        for index in 0..page.len() {
            if page.kind == PageKind::Branch {
                open.push((page.child(index), Arc::clone(&bucket)));
                continue;
            }
            let Ok((key, _, true)) = page.lent(index) else { continue };
            let name = String::from_utf8_lossy(key);
            let name = if bucket.is_empty() { name.into() } else { format!("{bucket}/{name}") };
            let Ok(element) = page.leaf(index) else { continue };
            if let Ok(found) = Bucket::of_element(file, &page, index, &element)
                && let Root::Page(root) = found.root()
            {
                open.push((*root, name.into()));
            }
        }
    }
    owners
}
