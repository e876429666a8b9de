//! Finds the revisions that a salvaged backend lacks, although no unreadable page or element explains that. A flipped bit in
//! a row's key or in a page number leaves such a gap.

use phrase::{Phrase, say};

use super::salvage::SHOWN;
use crate::BackendFile;
use crate::read::leaves::{bounds, has_detached_rows, has_detached_start};
use crate::read::rows::compacted;
use crate::state::loss::LostData;
use etcd::mvcc::{Bucket, FileBackend, Revision};

/// Returns the losses that `lost` does not list yet, each with its cause.
pub(super) fn find(
    file: &BackendFile,
    backend: &FileBackend,
    lost: &[(LostData, Phrase)],
    is_stale: bool,
) -> Vec<(LostData, Phrase)> {
    let mut gaps = between_rows(backend, lost);
    if is_stale
        || (!gaps.is_empty() && has_detached_rows(file, backend))
        || has_detached_start(file, backend)
    {
        gaps.extend(outer_ranges(backend));
    }
    gaps
}

fn between_rows(backend: &FileBackend, lost: &[(LostData, Phrase)]) -> Vec<(LostData, Phrase)> {
    let known: Vec<_> = lost.iter().filter_map(|(held, _)| held.revisions()).collect();
    let wrong = if lost.iter().any(|(held, _)| *held == LostData::Keys(Bucket::Meta)) {
        say!("the database has no such rows, but a compaction may have removed them")
    } else {
        say!("the database has no such rows")
    };
    let (mut before, mut gaps) = (Revision::new(compacted(backend).max(1), i64::MAX), Vec::new());
    backend.each(Bucket::Key, &mut |key, _| {
        let next = Revision::from_bytes(key).map(|stored| stored.revision);
        let Some(next) = next.filter(|next| *next > before) else { return };
        let is_known = |gap: &LostData| {
            let Some(gap) = gap.revisions() else { return false };
            known.iter().any(|one| one.contains(gap.start()) && one.contains(gap.end()))
        };
        gaps.extend(gap(before, next).filter(|gap| !is_known(gap)).map(|gap| (gap, wrong.clone())));
        before = next;
    });
    let more = gaps.len().saturating_sub(SHOWN) as u64;
    gaps.truncate(SHOWN);
    gaps.extend((more > 0).then(|| (LostData::More(more, Bucket::Key), Phrase::new())));
    gaps
}

/// What is missing between two rows.
fn gap(before: Revision, next: Revision) -> Option<LostData> {
    let (from, to) = (before.main + 1, next.main - i64::from(next.sub == 0));
    if next.main == before.main {
        (next.sub - 1 > before.sub).then_some(LostData::PartOfRevision(next.main))
    } else {
        (from <= to).then_some(LostData::Revisions(from, Some(to)))
    }
}

/// The ranges before and after all rows. No gap shows that a tree has lost its pages there.
fn outer_ranges(backend: &FileBackend) -> Vec<(LostData, Phrase)> {
    let cut_off = |range| (range, say!("their pages may be cut off the tree"));
    let Some((first, last)) = bounds(backend) else {
        return vec![cut_off(LostData::Revisions(2, None))];
    };
    let end = compacted(backend).min(first - 1);
    let before = (end > 1).then_some(LostData::Revisions(2, Some(end)));
    let ranges = before.into_iter().chain([LostData::Revisions(last + 1, None)]);
    ranges.map(cut_off).collect()
}
