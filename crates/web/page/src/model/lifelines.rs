//! Lays out the opened key index: which revisions get a column, and which columns each generation spans.

use sim_view::{ChangeView, KeyIndexView, Lifeline};

/// Few revisions leave columns empty, so that they are not stretched.
const COLUMNS_MIN: usize = 7;

/// The columns of all keys.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Axis {
    /// The newest revisions that changed one of the keys, in ascending order.
    pub(crate) revisions: Vec<i64>,
    /// Whether a column before those stands for all older revisions.
    pub(crate) has_older: bool,
    /// The number of columns, with that one and the empty ones at the end.
    pub(crate) columns: usize,
}

/// What a key has in one column.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Slot<'a> {
    Empty,
    /// This many revisions are before the first that has a column.
    Older(u64),
    Change(&'a ChangeView),
}

/// Neighboring columns in which a key has one generation, or none.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Span<'a> {
    /// The revision that began the generation.
    pub(crate) generation: Option<i64>,
    pub(crate) slots: Vec<Slot<'a>>,
}

impl Axis {
    /// The `vacated` revisions get a column although no key has them.
    pub(crate) fn of(rows: &[Lifeline], vacated: &[i64], room: usize) -> Axis {
        let changes = rows.iter().flat_map(|row| &row.history.changes);
        let mut revisions: Vec<i64> = changes.map(|change| change.revision).collect();
        revisions.extend(vacated);
        revisions.sort_unstable();
        revisions.dedup();
        let room = room.clamp(2, KeyIndexView::COLUMNS);
        let has_older = revisions.len() > room;
        revisions.drain(..revisions.len().saturating_sub(room - usize::from(has_older)));
        let columns = (revisions.len() + usize::from(has_older)).max(COLUMNS_MIN.min(room));
        Axis { revisions, has_older, columns }
    }

    /// Returns the number of revisions with a column that a compaction covers.
    pub(crate) fn covered(&self, at: i64) -> usize {
        self.revisions.partition_point(|revision| *revision <= at)
    }

    /// Splits a key's columns by generation. A generation lasts until its tombstone, or to the last column.
    pub(crate) fn spans<'a>(&self, row: &'a Lifeline) -> Vec<Span<'a>> {
        let (changes, first) = (&row.history.changes, self.revisions.first().copied().unwrap_or(0));
        let (hidden, shown) = changes.split_at(changes.partition_point(|it| it.revision < first));
        let lasting = |change: &ChangeView| (!change.is_tombstone).then_some(change.created);
        let mut alive = hidden.last().and_then(lasting);
        let older = Some(row.older + hidden.len() as u64).filter(|count| *count > 0);
        let older = self.has_older.then(|| (alive, older.map_or(Slot::Empty, Slot::Older)));
        let mut shown = shown.iter().peekable();
        let slots = (0..self.columns - usize::from(self.has_older)).map(|column| {
            match shown.next_if(|change| self.revisions.get(column) == Some(&change.revision)) {
                Some(change) => {
                    alive = lasting(change);
                    (Some(change.created), Slot::Change(change))
                }
                None => (alive, Slot::Empty),
            }
        });
        let mut spans: Vec<Span<'a>> = Vec::new();
        for (generation, slot) in older.into_iter().chain(slots) {
            match spans.last_mut().filter(|span| span.generation == generation) {
                Some(span) => span.slots.push(slot),
                None => spans.push(Span { generation, slots: vec![slot] }),
            }
        }
        spans
    }
}

#[cfg(test)]
mod tests {
    use sim_view::{CompactionEffect, KeyHistory};

    use super::*;

    /// A negative number is a tombstone.
    fn key(revisions: &[i64]) -> Lifeline {
        let change = |(at, revision): (usize, &i64)| ChangeView {
            revision: revision.abs(),
            sub: 0,
            created: revisions
                [revisions[..at].iter().rposition(|it| *it < 0).map_or(0, |end| end + 1)],
            label: None,
            is_tombstone: *revision < 0,
            fate: CompactionEffect::Later,
        };
        let changes = revisions.iter().enumerate().map(change).collect();
        let history = KeyHistory { changes, ..KeyHistory::default() };
        Lifeline { key: String::new(), position: None, lease: 0, history, older: 0 }
    }

    fn lengths(axis: &Axis, row: &Lifeline) -> Vec<(Option<i64>, usize)> {
        axis.spans(row).iter().map(|span| (span.generation, span.slots.len())).collect()
    }

    #[test]
    fn a_generation_ends_at_its_tombstone_or_at_the_last_column() {
        let rows = [key(&[2, -4, 6]), key(&[3, -5])];
        let axis = Axis::of(&rows, &[], 12);
        assert_eq!((&axis.revisions[..], axis.columns), (&[2, 3, 4, 5, 6][..], 7));
        assert_eq!(lengths(&axis, &rows[0]), [(Some(2), 3), (None, 1), (Some(6), 3)]);
        assert_eq!(lengths(&axis, &rows[1]), [(None, 1), (Some(3), 3), (None, 3)]);
    }

    #[test]
    fn a_key_without_a_column_is_still_seen_to_exist() {
        let rows = [key(&[2]), key(&[3, -4]), key(&[5, 6, 7, 8])];
        let axis = Axis::of(&rows, &[], 4);
        assert_eq!((&axis.revisions[..], axis.has_older), (&[6, 7, 8][..], true));
        assert_eq!(lengths(&axis, &rows[0]), [(Some(2), 4)]);
        assert_eq!(lengths(&axis, &rows[1]), [(None, 4)]);
        let older = rows.each_ref().map(|row| axis.spans(row).remove(0).slots.remove(0));
        assert_eq!(older, [Slot::Older(1), Slot::Older(2), Slot::Older(1)]);
    }
}
