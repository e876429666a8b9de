//! A transaction collects its changes beside the store, and lays them over the store's keys for reading.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use bytes::Bytes;

use crate::{Change, Disk, Error, KeyValue, Keys, Store};

/// Changes that become one revision of a [`Store`]. Its reads see its own writes. Dropping it discards them.
///
/// ```
/// use quorarium_core::{Disk, Keys, Store};
///
/// let mut disk = Disk::new();
/// let mut store = Store::open(&mut disk, "/db")?;
/// let mut txn = store.transaction();
/// txn.put("todo/1", "buy milk");
/// txn.put("todo/2", "call home");
/// let count = txn.range(Keys::prefix("todo/")).count();
/// txn.put("count", count.to_string());
/// txn.commit(&mut disk)?;
/// assert_eq!(store.get("count").unwrap().value, "2");
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug)]
#[must_use = "a transaction changes nothing until it is committed"]
pub struct Transaction<'a> {
    store: &'a mut Store,
    changes: Vec<Change>,
    /// The state of each changed key. `None` is a deleted key.
    latest: BTreeMap<Bytes, Option<KeyValue>>,
}

impl Store {
    /// Begins a [`Transaction`].
    pub fn transaction(&mut self) -> Transaction<'_> {
        Transaction { store: self, changes: Vec::new(), latest: BTreeMap::new() }
    }
}

impl Transaction<'_> {
    /// Returns a key.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<KeyValue> {
        self.latest.get(key.as_ref()).cloned().unwrap_or_else(|| self.store.get(key))
    }

    /// Like [`Store::range`].
    pub fn range(&self, keys: impl Into<Keys>) -> impl DoubleEndedIterator<Item = KeyValue> {
        let keys = keys.into();
        let stored =
            self.store.scan(&keys, self.store.revision()).map(|it| (it.key.clone(), Some(it)));
        let changed = self.latest.range(keys.bounds()).map(|(key, it)| (key.clone(), it.clone()));
        Overlay(Ends::of(stored), Ends::of(changed)).filter_map(|(_, state)| state)
    }

    /// Sets a key. [`Transaction::commit`] checks the limits of a [`Change`].
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.add(Change::put(key, value));
    }

    /// Deletes a key, if it exists.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) {
        self.add(Change::delete(key));
    }

    /// Deletes the keys of a range.
    pub fn delete_range(&mut self, keys: impl Into<Keys>) {
        for found in self.range(keys).collect::<Vec<_>>() {
            self.add(Change { key: found.key, value: None });
        }
    }

    /// Commits the changes as one revision, and returns the store's revision.
    pub fn commit(self, disk: &mut Disk) -> Result<i64, Error> {
        self.store.write(disk, &self.changes)
    }

    fn add(&mut self, change: Change) {
        let mod_revision = self.store.revision() + 1;
        let state = change.value.clone().map(|value| {
            let before = self.get(&change.key).map(|it| (it.create_revision, it.version));
            let (create_revision, version) = before.unwrap_or((mod_revision, 0));
            let key = change.key.clone();
            KeyValue { key, value, create_revision, mod_revision, version: version + 1 }
        });
        self.latest.insert(change.key.clone(), state);
        self.changes.push(change);
    }
}

type KeyState = (Bytes, Option<KeyValue>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Front,
    Back,
}

/// An iterator whose next item can be inspected at both ends.
struct Ends<I> {
    rest: I,
    peeked: [Option<KeyState>; 2],
}

impl<I: DoubleEndedIterator<Item = KeyState>> Ends<I> {
    fn of(rest: I) -> Self {
        Ends { rest, peeked: [None, None] }
    }

    fn peek(&mut self, end: End) -> &mut Option<KeyState> {
        let [front, back] = &mut self.peeked;
        let (near, far) = if end == End::Front { (front, back) } else { (back, front) };
        if near.is_none() {
            let next = if end == End::Front { self.rest.next() } else { self.rest.next_back() };
            *near = next.or_else(|| far.take());
        }
        near
    }
}

/// Merges two sorted iterators. The second wins where both have a key.
struct Overlay<A, B>(Ends<A>, Ends<B>);

impl<A: DoubleEndedIterator<Item = KeyState>, B: DoubleEndedIterator<Item = KeyState>>
    Overlay<A, B>
{
    fn next_at(&mut self, end: End) -> Option<KeyState> {
        let (stored, changed) = (self.0.peek(end), self.1.peek(end));
        let (Some((one, _)), Some((other, _))) = (&*stored, &*changed) else {
            return stored.take().or_else(|| changed.take());
        };
        match if end == End::Front { one.cmp(other) } else { other.cmp(one) } {
            Ordering::Less => stored.take(),
            Ordering::Equal => stored.take().and(changed.take()),
            Ordering::Greater => changed.take(),
        }
    }
}

impl<A: DoubleEndedIterator<Item = KeyState>, B: DoubleEndedIterator<Item = KeyState>> Iterator
    for Overlay<A, B>
{
    type Item = KeyState;

    fn next(&mut self) -> Option<KeyState> {
        self.next_at(End::Front)
    }
}

impl<A: DoubleEndedIterator<Item = KeyState>, B: DoubleEndedIterator<Item = KeyState>>
    DoubleEndedIterator for Overlay<A, B>
{
    fn next_back(&mut self) -> Option<KeyState> {
        self.next_at(End::Back)
    }
}
