//! Starts a repair from the rows that belong to the consistent index, if the tree has earlier or later rows instead.

use phrase::say;

use super::{Base, OF_REVISIONS, Sources, beyond};
use crate::read::rows::compacted;
use crate::repair::salvage::salvage_tree;
use crate::state::loss::Loss;
use crate::verify::stale::{self, Realigned, Stale};
use crate::{DamageAt, DamageKind};

impl Sources<'_> {
    /// Returns `None` if the rows fit the index, or the WAL does not prove which rows belong to it.
    pub(super) fn realigned(&self) -> Option<Base> {
        let is_due = !self.damage.is_empty() && self.damage.iter().all(is_of_rows);
        let file = self.backend.as_ref().ok().filter(|_| is_due)?;
        let is_cut_off = matches!(self.directory.stale(), Some(Stale::LaterRows(_)));
        let (tree, mut gone) = salvage_tree(file, self.rules, is_cut_off).ok()?;
        gone.iter().all(Loss::is_of_revisions).then_some(())?;
        let Realigned { store, witness, committed, is_from_the_first } =
            stale::realigned(self.directory, file, &tree)?;
        (store.revision() != tree.revision() || self.predates_compaction).then_some(())?;
        let compacted = compacted(tree.backend());
        gone.retain(|loss| !is_from_the_first && compacted > 0 && !loss.is_behind(compacted));
        let (path, index, revision) = (&self.path, store.consistent_index(), store.revision());
        let done = vec![say!(
            "{path}: the revisions do not match the consistent index. Rebuilt revision {revision} at entry {index}, \
             and applied the WAL to it"
        )];
        let base = Base { done, committed, witness: Some(witness), ..Base::new(store, index) };
        if is_from_the_first {
            return Some(base);
        }
        let (mut base, covered) = self.beside(base, gone, true);
        base.not_checked.extend(beyond(&covered, revision));
        (base.store.revision() == revision).then_some(base)
    }
}

/// Whether pages from different commits can cause the damage, while the other buckets are intact.
fn is_of_rows(damage: &DamageAt) -> bool {
    use DamageKind::{CompactRevision, ConsistentIndex, Element, KeyOrder, Page, StalePage};
    OF_REVISIONS.contains(&damage.kind)
        || matches!(
            damage.kind,
            CompactRevision | ConsistentIndex | Element | KeyOrder | Page | StalePage
        )
}
