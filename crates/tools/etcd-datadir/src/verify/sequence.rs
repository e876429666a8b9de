//! Checks that the rows of the `key` bucket follow each other.
//!
//! bbolt pages have no checksums, but revisions have invariants: a value contains its own revision, a key's versions
//! count up from its creation, and no main revision is missing above the compact revision. A flipped bit in these
//! fields violates an invariant.
//!
//! So does a revision that is lost for good. `repair` neither invents rows nor renumbers intact rows, so it lists the
//! remaining flaws under [`KNOWN_FLAWS`] in the `meta` bucket, which etcd ignores. They are then only a warning.

use std::collections::BTreeSet;

use bytes::Bytes;
use ordered::SharedMap;
use phrase::{Phrase, say};
use prost::Message as _;

use etcd::mvcc::revision::StoredRevision;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};
use etcd::proto::mvccpb::KeyValue;

/// Its value is a list of main revisions in decimal, separated by spaces.
pub(crate) const KNOWN_FLAWS: &[u8] = b"quorariumKnownFlaws";

/// No row has this revision. In [`KNOWN_FLAWS`], it shows that a repair may have lost keys.
const LOST_KEYS: i64 = 0;
/// Likewise, it shows that the data comes from a damaged database, and was not proved.
const UNPROVED: i64 = 1;

/// Takes the rows in order.
pub(super) struct Sequence {
    compact: i64,
    before: Option<Revision>,
    /// All keys. They are copied, because shared bytes would keep their pages in memory.
    keys: SharedMap<Box<[u8]>, Newest>,
    /// The revisions whose flaws, and whose successors' flaws, a repair has reported.
    known: BTreeSet<i64>,
    /// The last revision with such a flaw.
    last_known: Option<i64>,
    /// The first revision that deletes a key and puts it again.
    pub(super) first_replacing: Option<i64>,
}

/// The newest revision of a key so far.
#[derive(Clone)]
struct Newest {
    main: i64,
    create: i64,
    version: i64,
    is_tombstone: bool,
}

impl Sequence {
    pub(super) fn new(compact: i64, known: BTreeSet<i64>) -> Sequence {
        let keys = SharedMap::new();
        Sequence { compact, before: None, keys, known, last_known: None, first_replacing: None }
    }

    /// The last revision.
    pub(super) fn last(&self) -> i64 {
        self.before.map_or(1, |before| before.main)
    }

    /// Describes the flaws that a repair has left, unless a compaction has removed them.
    pub(super) fn warning(&self) -> Option<Phrase> {
        let last = self.last_known?;
        Some(say!(
            "`repair` could not restore the whole history before revision {last}, so watches and reads of older \
             revisions may miss changes"
        ))
    }

    /// Describes the revisions that are missing before the next row. Compacted revisions may be missing.
    pub(super) fn take_revision(&mut self, revision: Revision) -> Option<Phrase> {
        let Revision { main, sub } = revision;
        let expected = match self.before {
            // The page check reports revisions that are out of order.
            Some(before) if before >= revision => return None,
            Some(before) if before.main == main => Revision::new(main, before.sub + 1),
            Some(before) => Revision::new(before.main + 1, 0),
            None => Revision::new(2, 0),
        };
        self.before = Some(revision);
        let expected = expected.max(Revision::new(self.compact.saturating_add(1), 0));
        let is_missing = revision > expected && main > self.compact;
        (is_missing && !self.is_known(main, main)).then(|| {
            say!(
                "revisions from {}_{} are missing, up to but excluding {main}_{sub}",
                expected.main,
                expected.sub
            )
        })
    }

    /// Describes what is wrong if a row is not the next version of its key.
    pub(super) fn take_version(&mut self, stored: StoredRevision, kv: &KeyValue) -> Option<Phrase> {
        let (main, is_tombstone) = (stored.revision.main, stored.tombstone);
        let newest = Newest { main, create: kv.create_revision, version: kv.version, is_tombstone };
        let before = match self.keys.get_mut(&kv.key[..]) {
            Some(known) => Some(std::mem::replace(known, newest)),
            None => self.keys.insert(kv.key[..].into(), newest),
        };
        if before.as_ref().is_some_and(|before| before.is_tombstone && before.main == main) {
            self.first_replacing.get_or_insert(main);
        }
        let flaw = flaw(stored, kv, before.as_ref(), self.compact)?;
        (!self.is_known(main, before.map_or(main, |before| before.main))).then_some(flaw)
    }

    /// Whether a repair has reported a flaw at `main`, whose key had its previous version at `before`.
    fn is_known(&mut self, main: i64, before: i64) -> bool {
        let is_known = self.known.contains(&main) || self.known.contains(&before);
        self.last_known = is_known.then_some(main).max(self.last_known);
        is_known
    }
}

/// The revisions of a store that have a flaw, and the newest revision of each key with a flaw. etcd counts a key's rows to
/// number its next version, so that version will not follow the newest row either.
pub(crate) fn flaws(store: &Store<FileBackend>) -> (BTreeSet<i64>, BTreeSet<i64>) {
    flaws_besides(store, BTreeSet::new())
}

/// Whether a store has a flaw that no repair has reported.
pub(crate) fn has_new_flaws(store: &Store<FileBackend>) -> bool {
    !flaws_besides(store, recorded(store.backend())).0.is_empty()
}

/// Whether a repair that wrote this database, or an earlier one, may have lost keys.
pub(crate) fn has_repair_losses(backend: &FileBackend) -> bool {
    recorded(backend).contains(&LOST_KEYS)
}

/// Records that the data is not proved. A new digest, or the member that it was copied from, would otherwise confirm
/// it.
pub(crate) fn mark_unproved(backend: &mut FileBackend) {
    let mut known = recorded(backend);
    known.insert(UNPROVED);
    backend.put(Bucket::Meta, KNOWN_FLAWS, encode(&known));
}

/// Whether a repair has recorded a loss or a flaw.
pub(crate) fn has_known_flaws(backend: &FileBackend) -> bool {
    recorded(backend).iter().any(|revision| *revision != UNPROVED)
}

fn recorded(backend: &FileBackend) -> BTreeSet<i64> {
    backend.get(Bucket::Meta, KNOWN_FLAWS).and_then(|value| decode(&value)).unwrap_or_default()
}

fn flaws_besides(
    store: &Store<FileBackend>,
    known: BTreeSet<i64>,
) -> (BTreeSet<i64>, BTreeSet<i64>) {
    let (backend, compact) = (store.backend(), store.compact_revision());
    let mut sequence = Sequence::new(compact, known);
    let (mut revisions, mut keys) = (BTreeSet::new(), BTreeSet::new());
    backend.each(Bucket::Key, &mut |name, row| {
        let Some(stored) = Revision::from_bytes(name) else { return };
        revisions.extend(sequence.take_revision(stored.revision).map(|_| stored.revision.main));
        let kv = KeyValue::decode(row)
            .ok()
            .filter(|_| !row.is_empty() || stored.revision.main > compact);
        if let Some(kv) = kv.filter(|kv| sequence.take_version(stored, kv).is_some()) {
            revisions.insert(stored.revision.main);
            keys.insert(kv.key);
        }
    });
    let newest = keys.iter().filter_map(|key| Some(sequence.keys.get(&key[..])?.main));
    (revisions, newest.collect())
}

/// The value of [`KNOWN_FLAWS`] for a store, or `None` if it has no flaw.
pub(crate) fn known_flaws(store: &Store<FileBackend>, has_losses: bool) -> Option<Bytes> {
    let (mut flawed, newest) = flaws(store);
    flawed.extend((has_losses || has_repair_losses(store.backend())).then_some(LOST_KEYS));
    flawed.extend(newest.into_iter().chain(recorded(store.backend()).take(&UNPROVED)));
    (!flawed.is_empty()).then(|| encode(&flawed))
}

fn encode(revisions: &BTreeSet<i64>) -> Bytes {
    revisions.iter().map(i64::to_string).collect::<Vec<_>>().join(" ").into()
}

/// Reads a value of [`KNOWN_FLAWS`].
pub(super) fn decode(value: &[u8]) -> Option<BTreeSet<i64>> {
    str::from_utf8(value).ok()?.split(' ').map(|number| number.parse().ok()).collect()
}

fn flaw(
    stored: StoredRevision,
    kv: &KeyValue,
    before: Option<&Newest>,
    compact: i64,
) -> Option<Phrase> {
    let Revision { main, sub } = stored.revision;
    let is_first = before.is_none_or(|before| before.is_tombstone);
    if stored.tombstone {
        let rest = KeyValue { key: Bytes::new(), ..kv.clone() };
        if rest == KeyValue::default() {
            (before.is_none() && main > compact)
                .then(|| say!("it deletes a key that did not exist"))
        } else {
            Some(say!("the tombstone contains more than a key"))
        }
    } else if kv.mod_revision != main {
        Some(say!("the value has mod_revision {}", kv.mod_revision))
    } else if kv.create_revision > main
        || kv.create_revision < 1
        // Each version uses up one revision.
        || !(1..=main - kv.create_revision + 1).contains(&kv.version)
    {
        Some(say!("create_revision {}, version {}", kv.create_revision, kv.version))
    } else if (kv.version == 1) != (kv.create_revision == main) && sub == 0 {
        Some(say!("version {} with create_revision {}", kv.version, kv.create_revision))
    } else if is_first && kv.version > 1 && main > compact {
        Some(say!("the key has version {}, but its previous version is missing", kv.version))
    } else {
        before.filter(|_| !is_first).and_then(|before| follows(before, kv))
    }
}

fn follows(before: &Newest, kv: &KeyValue) -> Option<Phrase> {
    let is_next = before.version.checked_add(1) == Some(kv.version);
    let is_right = is_next && before.create == kv.create_revision;
    (!is_right).then(|| {
        say!(
            "create_revision {}, version {}, after create_revision {}, version {} at revision {}",
            kv.create_revision,
            kv.version,
            before.create,
            before.version,
            before.main
        )
    })
}
