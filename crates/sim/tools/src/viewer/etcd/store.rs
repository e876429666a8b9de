//! Builds the view of a store's keys and their history.

use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Backend, KeyRange, RangeOptions, Store};
use files::report::{excerpt, whole};
use sim::view::{KeyRevision, KeyView, StoreView, Window};

/// The number of earlier revisions shown for a key.
const EARLIER_SHOWN: usize = 16;

/// Builds a window of the current keys. If deletions left the window past the end, shows the last keys.
pub(super) fn keys<B: Backend>(store: &Store<B>, window: Window) -> StoreView {
    if window.rows == 0 {
        // Only a list of keys shows how many are deleted, which takes a scan of the index.
        let none = store_view(store, 0, &KeyRange::One(bytes::Bytes::new()), window);
        return StoreView { total: store.index().len() as u64, ..none };
    }
    let view = store_view(store, 0, &KeyRange::all(), window);
    if u64::from(window.first) < view.total.max(1) {
        return view;
    }
    let first = u32::try_from(view.total.saturating_sub(window.rows.into())).unwrap_or(u32::MAX);
    store_view(store, 0, &KeyRange::all(), Window { first, ..window })
}

/// Builds a window of the keys in a range, in key order, at a revision that must be readable. Revision 0 shows the
/// current keys, including deleted keys that still have history.
pub fn store_view<B: Backend>(
    store: &Store<B>,
    revision: i64,
    range: &KeyRange,
    window: Window,
) -> StoreView {
    let first = u64::from(window.first);
    let shown = first..first + u64::from(window.rows);
    let mut view = StoreView {
        first,
        revision: if revision > 0 { revision } else { store.revision() },
        compact_revision: store.compact_revision().max(0),
        ..StoreView::default()
    };
    for (key, index) in keys_at(store, revision, range) {
        if shown.contains(&view.total) {
            view.keys.push(key_view(store, revision, key, index, excerpt));
        }
        view.total += 1;
        view.deleted += u64::from(revision == 0 && !index.exists());
    }
    view
}

/// Returns the key at a zero-based position in that range, with untruncated values.
pub fn key_with_values<B: Backend>(
    store: &Store<B>,
    revision: i64,
    range: &KeyRange,
    number: u32,
) -> Option<KeyView> {
    let (key, index) = keys_at(store, revision, range).nth(usize::try_from(number).ok()?)?;
    Some(key_view(store, revision, key, index, whole))
}

fn keys_at<'a, B: Backend>(
    store: &'a Store<B>,
    revision: i64,
    range: &'a KeyRange,
) -> impl Iterator<Item = (&'a bytes::Bytes, &'a KeyIndex)> {
    let histories = store.index().histories(range);
    histories.filter(move |(_, index)| revision == 0 || index.get(revision).is_some())
}

fn key_view<B: Backend>(
    store: &Store<B>,
    revision: i64,
    key: &bytes::Bytes,
    index: &KeyIndex,
    text: fn(&[u8]) -> String,
) -> KeyView {
    let at = |revision| {
        let options = RangeOptions { revision, ..RangeOptions::default() };
        let found = store.range(&KeyRange::One(key.clone()), options).ok()?;
        found.kvs.into_iter().next()
    };
    let current = at(revision);
    let mod_revision = match &current {
        Some(pair) => pair.mod_revision,
        None => index.modified().main,
    };
    let oldest = store.compact_revision();
    let earlier = index
        .revisions()
        .into_iter()
        .map(|revision| revision.main)
        .rev()
        .filter(|revision| *revision < mod_revision && *revision >= oldest)
        .take(EARLIER_SHOWN);
    KeyView {
        key: excerpt(key),
        create_revision: current.as_ref().map_or(0, |pair| pair.create_revision),
        version: current.as_ref().map_or(0, |pair| pair.version),
        lease: current.as_ref().map_or(0, |pair| pair.lease),
        value: current.map(|pair| text(&pair.value)),
        mod_revision,
        earlier: earlier
            .map(|revision| {
                let value = at(revision).map(|pair| text(&pair.value));
                KeyRevision { revision, value }
            })
            .collect(),
    }
}
