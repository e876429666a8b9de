//! Lists a key's revisions, and what a compaction does to them. To find that, it compacts a copy of etcd's own index.

use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Backend, Revision, Store};
use sim::view::{ChangeView, CompactionEffect, KeyHistory, KeyIndexView, Label};

/// The most revisions in a key's history.
pub(super) const CHANGES_MAX: usize = KeyIndexView::COLUMNS + 1;

/// Which revisions of a key are listed.
pub(super) struct Listed<'a> {
    /// The revision of the compaction.
    pub(super) at: i64,
    /// The last revision.
    pub(super) until: i64,
    pub(super) label: &'a dyn Fn(Revision) -> Option<Label>,
}

/// Describes one key.
pub(super) fn row<B: Backend>(
    store: &Store<B>,
    index: &KeyIndex,
    listed: &Listed<'_>,
) -> KeyHistory {
    let &Listed { at, until, label } = listed;
    let mut kept = Vec::new();
    index.clone().compact(at, store.rules(), &mut kept);
    let stays = kept.first().map(|revision| revision.main);
    let (mut changes, mut goes) = (Vec::new(), 0);
    let lives = index.generations();
    let is_over = |life: usize| life + 1 < lives.len();
    for (life, generation) in lives.iter().enumerate().rev() {
        for (place, revision) in generation.revisions.iter().enumerate().rev() {
            let is_tombstone = is_over(life) && place + 1 == generation.revisions.len();
            let fate = match revision.main {
                main if main > at => CompactionEffect::Later,
                main if Some(main) == stays => CompactionEffect::Stays,
                _ => CompactionEffect::Goes,
            };
            goes += u64::from(fate == CompactionEffect::Goes);
            if changes.len() < CHANGES_MAX && revision.main <= until {
                changes.push(ChangeView {
                    revision: revision.main,
                    sub: revision.sub.cast_unsigned(),
                    created: generation.created.main,
                    label: label(*revision),
                    is_tombstone,
                    fate,
                });
            }
        }
    }
    changes.reverse();
    let (generation, stop) = index.compaction_point(at, store.rules());
    let skipped = lives[generation].revisions.len() - stop.map_or(0, |stop| stop + 1);
    KeyHistory {
        changes,
        stays,
        goes,
        keeps_tombstone: is_over(generation) && skipped == 0,
        generation: generation as u64,
        skipped: skipped as u64,
    }
}
