//! The history of one key: its revisions, divided into generations by deletions.
//!
//! A generation runs from the key's creation to a tombstone. Only the last generation can be open. After
//! `put 1.0, put 2.0, tombstone 3.0, put 4.0, tombstone 5.0`, the history is:
//!
//! ```text
//! [ {1.0 2.0 3.0t}  {4.0 5.0t}  {} ]
//! ```
//!
//! `compact 3` leaves `[ {3.0t} {4.0 5.0t} {} ]` in 3.4.34, which keeps a tombstone *at* the compact revision. In
//! 3.4.33 it leaves `[ {4.0 5.0t} {} ]`.
//!
//! Source: etcd release-3.4, `mvcc/key_index.go`.

use std::borrow::Cow;
use std::sync::Arc;

use smallvec::SmallVec;

use super::revision::StoredRevision;
use super::{Revision, Rules};

/// A key's revisions from one creation to the next deletion.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Generation {
    /// The number of changes in this generation, including compacted changes and the tombstone.
    pub version: i64,
    /// The revision that created the key. Zero if a restore found only the generation's tombstone.
    pub created: Revision,
    /// The revisions that have not been compacted, ascending.
    pub revisions: SmallVec<Revision, 4>,
}

impl Generation {
    fn is_empty(&self) -> bool {
        self.revisions.is_empty()
    }

    /// Position of the newest revision whose main is at most `at`.
    fn newest_until(&self, at: i64) -> Option<usize> {
        // Every put reads the newest revision. A search would wait for memory at each of its steps.
        if self.last_main() <= at {
            return self.revisions.len().checked_sub(1);
        }
        self.revisions.partition_point(|revision| revision.main <= at).checked_sub(1)
    }

    fn last_main(&self) -> i64 {
        self.revisions.last().map_or(0, |revision| revision.main)
    }
}

/// A key's state at a given revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyVersion {
    /// The revision that wrote the value.
    pub modified: Revision,
    /// The revision that created the key in this generation.
    pub created: Revision,
    /// The number of writes in this generation, starting at 1.
    pub version: i64,
}

/// The history of one key. Cloning is cheap.
///
/// * Revisions ascend across all generations.
/// * Every generation but the last ends with a tombstone and has at least one revision.
/// * There is always a last generation. It is empty after a deletion.
///
/// The common case of a single revision is stored inline, so scanning such keys touches no other memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyIndex {
    modified: Revision,
    lives: KeyHistory,
}

type Generations = SmallVec<Generation, 1>;

/// Invariant: a single generation with a single revision is `Once`.
#[derive(Debug, Clone, PartialEq, Eq)]
enum KeyHistory {
    /// One open generation, whose only revision is `modified`.
    Once { created: Revision, version: i64 },
    /// Uses a single allocation as long as there is one generation with few revisions.
    Many(Arc<Generations>),
}

/// What a compaction at some revision does to one key.
pub(super) struct Cut {
    generation: usize,
    /// The newest revision at or below the compact revision in that generation.
    revision: Option<usize>,
}

impl KeyIndex {
    /// A key that was just created.
    pub fn created(revision: Revision) -> Self {
        Self::restored(revision, revision, 1)
    }

    /// Restores a key whose oldest stored revision, `modified`, is a put.
    pub fn restored(created: Revision, modified: Revision, version: i64) -> Self {
        Self { modified, lives: KeyHistory::Once { created, version } }
    }

    /// Restores a key whose oldest stored revision is a tombstone.
    pub fn restored_tombstone(revision: Revision) -> Self {
        let ended = Generation {
            version: 1,
            created: Revision::default(),
            revisions: SmallVec::from([revision]),
        };
        Self::of(revision, SmallVec::from([ended, Generation::default()]))
    }

    fn of(modified: Revision, generations: Generations) -> Self {
        if let [Generation { version, created, revisions }] = &generations[..]
            && let [only] = revisions[..]
        {
            let lives = KeyHistory::Once { created: *created, version: *version };
            return Self { modified: only, lives };
        }
        Self { modified, lives: KeyHistory::Many(Arc::new(generations)) }
    }

    /// The generations, oldest first.
    pub fn generations(&self) -> Cow<'_, [Generation]> {
        match &self.lives {
            KeyHistory::Once { created, version } => {
                let (version, created, revisions) =
                    (*version, *created, SmallVec::from([self.modified]));
                Cow::Owned(vec![Generation { version, created, revisions }])
            }
            KeyHistory::Many(generations) => Cow::Borrowed(generations),
        }
    }

    /// Visits what [`KeyIndex::revisions`] returns, without allocating.
    pub fn each_revision(&self, mut visit: impl FnMut(Revision)) {
        match &self.lives {
            KeyHistory::Once { .. } => visit(self.modified),
            KeyHistory::Many(generations) => {
                generations
                    .iter()
                    .flat_map(|generation| &generation.revisions)
                    .copied()
                    .for_each(visit);
            }
        }
    }

    /// All changes that are left, tombstones too, ascending.
    pub fn revisions(&self) -> Vec<Revision> {
        let mut all = Vec::new();
        self.each_revision(|revision| all.push(revision));
        all
    }

    /// Like [`KeyIndex::revisions`], and tells which of them are tombstones.
    pub(crate) fn changes(&self) -> Vec<StoredRevision> {
        let generations = self.generations();
        let mut changes = Vec::new();
        for (number, Generation { revisions, .. }) in generations.iter().enumerate() {
            let has_ended = number + 1 < generations.len();
            changes.extend(revisions.iter().map(|revision| StoredRevision {
                revision: *revision,
                tombstone: has_ended && revisions.last() == Some(revision),
            }));
        }
        changes
    }

    /// No compaction below this revision removes anything. `None` if the key has only one put.
    pub(crate) fn compactable_from(&self) -> Option<i64> {
        let KeyHistory::Many(lives) = &self.lives else { return None };
        let revisions = &lives[0].revisions;
        revisions.get(1).or(revisions.first()).map(|revision| revision.main)
    }

    /// The changes that a compaction at `at` removes.
    pub(crate) fn removed_by(&self, at: i64, rules: Rules) -> Vec<StoredRevision> {
        let generations = self.generations();
        let (first, position) = cut_of(&generations, at, rules);
        let dropped: usize = generations[..first].iter().map(|it| it.revisions.len()).sum();
        let mut changes = self.changes();
        changes.truncate(dropped + position.unwrap_or(0));
        changes
    }

    /// The last change of any kind.
    pub fn modified(&self) -> Revision {
        self.modified
    }

    /// The number of changes that are left, tombstones too.
    pub fn len(&self) -> usize {
        match &self.lives {
            KeyHistory::Once { .. } => 1,
            KeyHistory::Many(all) => all.iter().map(|generation| generation.revisions.len()).sum(),
        }
    }

    /// Whether the key has no revisions left.
    pub fn is_empty(&self) -> bool {
        match &self.lives {
            KeyHistory::Once { .. } => false,
            KeyHistory::Many(lives) => matches!(lives.as_slice(), [only] if only.is_empty()),
        }
    }

    /// Records a change at `revision`, which must be newer than all others.
    pub fn put(&mut self, revision: Revision) {
        assert!(
            revision > self.modified,
            "put at {revision:?}, not above the last change {:?}",
            self.modified
        );
        let generations = self.generations_mut();
        let generation = generations.last_mut().expect("there is always a last generation");
        if generation.is_empty() {
            generation.created = revision;
        }
        generation.revisions.push(revision);
        generation.version += 1;
        self.modified = revision;
    }

    /// Ends the open generation at `revision`; `false` if the key does not exist.
    pub fn tombstone(&mut self, revision: Revision) -> bool {
        if !self.exists() {
            return false;
        }
        self.put(revision);
        self.generations_mut().push(Generation::default());
        true
    }

    /// Whether the key currently exists.
    pub fn exists(&self) -> bool {
        match &self.lives {
            KeyHistory::Once { .. } => true,
            KeyHistory::Many(lives) => lives.last().is_some_and(|last| !last.is_empty()),
        }
    }

    fn generations_mut(&mut self) -> &mut Generations {
        if let KeyHistory::Once { created, version } = self.lives {
            let only = Generation { version, created, revisions: SmallVec::from([self.modified]) };
            self.lives = KeyHistory::Many(Arc::new(SmallVec::from([only])));
        }
        match &mut self.lives {
            KeyHistory::Many(generations) => Arc::make_mut(generations),
            KeyHistory::Once { .. } => unreachable!("it was just made many"),
        }
    }

    /// The key as it was at main revision `at`.
    pub fn get(&self, at: i64) -> Option<KeyVersion> {
        let modified = self.modified;
        let lives = match &self.lives {
            KeyHistory::Once { created, version } => {
                let found = KeyVersion { modified, created: *created, version: *version };
                return (modified.main <= at).then_some(found);
            }
            KeyHistory::Many(lives) => lives,
        };
        let generation = generation_at(lives, at)?;
        let position = generation.newest_until(at)?;
        let later = i64::try_from(generation.revisions.len() - position - 1).ok()?;
        Some(KeyVersion {
            modified: generation.revisions[position],
            created: generation.created,
            version: generation.version - later,
        })
    }

    /// The newest change of each main revision from `from` on.
    pub fn since(&self, from: i64) -> Vec<Revision> {
        let since = Revision::new(from, 0);
        let mut found: Vec<Revision> = Vec::new();
        for revision in self.revisions() {
            match found.last_mut() {
                _ if revision < since => {}
                Some(last) if last.main == revision.main => *last = revision,
                _ => found.push(revision),
            }
        }
        found
    }

    /// Drops the revisions that no read at or above `at` can see. Adds the surviving revision at or below `at` to
    /// `kept`.
    pub fn compact(&mut self, at: i64, rules: Rules, kept: &mut Vec<Revision>) {
        if let Some(cut) = self.cut(at, rules, kept) {
            *self = self.after(&cut);
        }
    }

    /// Adds to `kept` the revision that a compaction at `at` must keep for readers: the newest one
    /// at or below `at`, unless it is a tombstone.
    pub fn keep(&self, at: i64, rules: Rules, kept: &mut Vec<Revision>) {
        let KeyHistory::Many(lives) = &self.lives else {
            if self.modified.main <= at {
                kept.push(self.modified);
            }
            return;
        };
        if self.is_empty() {
            return;
        }
        let (generation, position) = cut_of(lives, at, rules);
        let ended = generation + 1 < lives.len();
        let revisions = &lives[generation].revisions;
        let position = position.filter(|&at| !(ended && at + 1 == revisions.len()));
        kept.extend(position.map(|position| revisions[position]));
    }

    /// Returns what etcd's `doCompact` returns: the first generation that a compaction at `at` keeps, and the
    /// position of that generation's newest revision at or below `at`.
    pub fn compaction_point(&self, at: i64, rules: Rules) -> (usize, Option<usize>) {
        cut_of(&self.generations(), at, rules)
    }

    /// Computes what [`Self::compact`] would remove, or `None` if it would remove nothing. Adds the surviving revision
    /// to `kept`.
    pub(super) fn cut(&self, at: i64, rules: Rules, kept: &mut Vec<Revision>) -> Option<Cut> {
        let KeyHistory::Many(lives) = &self.lives else {
            if self.modified.main <= at {
                kept.push(self.modified);
            }
            return None;
        };
        let (generation, revision) = cut_of(lives, at, rules);
        kept.extend(revision.map(|position| lives[generation].revisions[position]));
        let is_untouched = generation == 0 && revision.unwrap_or(0) == 0;
        (!is_untouched).then_some(Cut { generation, revision })
    }

    /// Returns the history without the revisions before `cut`.
    pub(super) fn after(&self, cut: &Cut) -> Self {
        let KeyHistory::Many(lives) = &self.lives else { return self.clone() };
        let first = &lives[cut.generation];
        let revisions = &first.revisions[cut.revision.unwrap_or(0)..];
        let (version, created) = (first.version, first.created);
        // Fast path for the common case: one revision remains.
        if let [only] = *revisions
            && cut.generation + 1 == lives.len()
        {
            return Self { modified: only, lives: KeyHistory::Once { created, version } };
        }
        let mut left: Generations =
            SmallVec::from([Generation { revisions: revisions.into(), version, created }]);
        left.extend(lives[cut.generation + 1..].iter().cloned());
        Self::of(self.modified, left)
    }
}

/// The first generation that a compaction at `at` leaves, and in it the newest revision at or below
/// `at`.
fn cut_of(lives: &[Generation], at: i64, rules: Rules) -> (usize, Option<usize>) {
    let is_dropped = |pair: &&[Generation]| {
        let tombstone = pair[0].last_main();
        // If the transaction that deleted the key also put it again, keep that put.
        let is_replaced = !rules.loses_replaced_keys && pair[1].newest_until(at).is_some();
        tombstone < at || (tombstone == at && (is_replaced || !rules.tombstone_survives_compaction))
    };
    let generation = lives.windows(2).take_while(is_dropped).count();
    (generation, lives[generation].newest_until(at))
}

/// The generation in which the key existed at revision `at`.
fn generation_at(lives: &[Generation], at: i64) -> Option<&Generation> {
    let has_begun = |it: &Generation| it.revisions.first().is_some_and(|first| first.main <= at);
    let position = lives.partition_point(has_begun).checked_sub(1)?;
    let has_ended = position + 1 < lives.len() && lives[position].last_main() <= at;
    (!has_ended).then(|| &lives[position])
}
