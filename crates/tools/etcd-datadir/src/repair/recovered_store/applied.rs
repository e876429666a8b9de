//! Finds out which entries a salvaged store has applied, when its consistent index is lost or may be too low.

use phrase::{Phrase, say};

use super::{Sources, consecutive};
use crate::State;
use crate::matching::{Applied, Matching};
use crate::read::rows::main_of;
use crate::read::unloaded::{Unloaded, is_write};
use crate::state::loss::Loss;
use crate::verify::stale::is_ahead;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Store};

impl Sources<'_> {
    /// Replays the WAL up to its first gap, without regard to the store's consistent index.
    fn replayed_beyond(&self, store: &Store<FileBackend>, lost: &[Loss]) -> Option<State> {
        let known = self.known();
        let (unloaded, index) = (&Unloaded::default(), known.last()?.index);
        let applied = Applied { entries: &known, unloaded, index, is_end_known: false };
        self.replayed(store, lost, &Matching::new(applied, store.backend()), &known)
    }

    /// Removes the salvaged revisions that entries after the consistent index wrote, which would otherwise be applied
    /// twice. A batch writes its pages before the meta page, so a file can have them. Returns a note if the WAL does not
    /// tell.
    pub(super) fn remove_unapplied(
        &self,
        store: &mut Store<FileBackend>,
        lost: &[Loss],
    ) -> Option<Phrase> {
        let applied = store.consistent_index();
        let first = lost.iter().filter_map(Loss::first_of_last_revisions).min()?;
        if first > store.revision() || !consecutive(self.entries, applied).any(is_write) {
            return None;
        }
        let Some(made) =
            self.replayed_beyond(store, lost).filter(|made| made.applied_index() > applied)
        else {
            return Some(say!(
                "revisions {first} and later: they may include writes that the WAL applies a second time"
            ));
        };
        let mut backend = store.backend().clone();
        store.backend().each(Bucket::Key, &mut |name, _| {
            if main_of(name) >= first && made.entry_of(main_of(name)) > Some(applied) {
                backend.delete(Bucket::Key, name);
            }
        });
        *store = Store::restore(backend, self.rules).ok()?;
        None
    }

    /// Estimates a lost consistent index and returns a note on the assumption. The estimate is the entry that wrote the
    /// last revision, or else the last entry of the WAL.
    pub(super) fn assume_applied(&self, store: &mut Store<FileBackend>, lost: &[Loss]) -> Phrase {
        let made_last =
            self.replayed_beyond(store, lost).and_then(|made| made.entry_of(store.revision()));
        // A WAL that was cut and continued numbers its revisions differently.
        let made_last = made_last.filter(|index| !is_ahead(self.directory, store, *index));
        let all = self.entries.keys().next_back().copied().unwrap_or(0);
        let made_last = made_last.or_else(|| {
            let (entries, unloaded) =
                (&self.entries.values().cloned().collect::<Vec<_>>(), &Unloaded::default());
            let applied = Applied { entries, unloaded, index: all, is_end_known: false };
            let (index, revision) =
                Matching::new(applied, store.backend()).starts((0, all)).last()?;
            (revision == store.revision()).then_some(index)
        });
        store.set_consistent_index(made_last.unwrap_or(all));
        match made_last {
            Some(index) => say!(
                "the consistent index: it was lost. Entry {index} wrote the last revision and is used instead"
            ),
            None => say!(
                "the consistent index: it was lost, and the last entry, {all}, is used instead. Any writes that \
                 the database had not applied yet are missing"
            ),
        }
    }
}
