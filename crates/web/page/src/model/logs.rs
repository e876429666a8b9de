//! Computes the columns of the Logs panel. Identical ranges are collapsed to make room for differences.
//!
//! A column is a range of indices. It ends at every boundary in any log: the sentinel, the end of a term, or the
//! stable, committed or applied index. The prefix that all servers have committed is one column. If there are too many
//! columns, old columns are merged. If space remains, single entries get their own columns. The cluster's own
//! bookkeeping is folded wherever it occurs.

use sim_view::{Content, EntryState, LogView};

/// Maximum number of columns.
const COLUMNS: usize = 14;
/// Columns with an entry when all logs are identical. Short logs are padded with empty columns.
const CALM: usize = 4;
/// Columns when more entries differ than fit.
const CROWDED: usize = 9;

/// First and last index of a column.
pub(crate) type Column = (u64, u64);

/// One log's content in a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cell {
    /// A snapshot covers it.
    Compacted,
    /// The column ends with the sentinel, which has this term.
    Sentinel(u64),
    /// Entries, with the first and last term, and the last entry's index and state.
    Entries { terms: (u64, u64), last: u64, state: EntryState },
    /// The log ends before it.
    Missing,
}

/// Divides the indices that any of the logs has into columns. The `pointed` entry gets a column to itself.
pub(crate) fn columns(logs: &[&LogView], pointed: Option<u64>) -> Vec<Column> {
    let mut columns = between_edges(logs, pointed);
    let is_pointed = |(first, last): Column| first == last && pointed == Some(first);
    let is_settled = |column: &&Column| is_identical(logs, **column) && !is_pointed(**column);
    let settled = columns.iter().take_while(is_settled).count();
    if settled > 1 {
        columns[settled - 1].0 = columns[0].0;
        columns.drain(..settled - 1);
    }
    while columns.len() > COLUMNS {
        let joins = |pair: &[Column]| !pair.iter().any(|column| is_pointed(*column));
        let is_plain =
            |pair: &[Column]| joins(pair) && !pair.iter().any(|column| differs(logs, *column));
        let pairs = || columns[1..].windows(2);
        let at = pairs().position(is_plain).or_else(|| pairs().position(joins)).unwrap_or(0) + 1;
        columns[at].1 = columns.remove(at + 1).1;
    }
    split(&mut columns, logs, pointed);
    columns
}

/// Gives entries a column each: those that differ, and then the newest ones.
fn split(columns: &mut Vec<Column>, logs: &[&LogView], pointed: Option<u64>) {
    let is_fold = |column: &Column| is_folded(logs, *column) && pointed != Some(column.1);
    let hidden =
        columns.iter().filter(|one| differs(logs, **one)).map(|(first, last)| last - first);
    let needed = hidden.fold(columns.len() as u64, u64::saturating_add);
    let room = usize::try_from(needed).ok().filter(|needed| *needed <= COLUMNS).unwrap_or(CROWDED);
    loop {
        columns.dedup_by(|next, fold| {
            let joins = is_fold(fold)
                && is_fold(next)
                && is_internal(logs, *next)
                && !differs(logs, *fold)
                && !differs(logs, *next);
            fold.1 = if joins { next.1 } else { fold.1 };
            joins
        });
        let is_calm =
            columns.iter().filter(|one| !is_fold(one)).count() >= CALM || columns.len() >= COLUMNS;
        let can_split = |one: &Column| one.0 < one.1 && !is_internal(logs, *one);
        let differing = columns.iter().rposition(|one| can_split(one) && differs(logs, *one));
        let newest = || columns.iter().rposition(|one| newest_command(logs, *one).is_some());
        let (Some(&(_, end)), differing) =
            (columns.last(), differing.filter(|_| columns.len() < room || !is_calm))
        else {
            return;
        };
        match (differing, newest()) {
            (Some(at), _) => cut(columns, at, columns[at].1),
            _ if is_calm || end == u64::MAX => return,
            (None, Some(at)) => {
                cut(columns, at, newest_command(logs, columns[at]).unwrap_or(columns[at].1));
            }
            (None, None) => columns.push((end + 1, end + 1)),
        }
    }
}

/// Gives an index in a column its own column.
fn cut(columns: &mut Vec<Column>, at: usize, index: u64) {
    let (first, last) = columns[at];
    let parts = [(first, index - 1), (index, index), (index.saturating_add(1), last)];
    let parts = parts
        .into_iter()
        .enumerate()
        .filter(|(part, (first, last))| first <= last && (*part < 2 || index < *last));
    columns.splice(at..=at, parts.map(|(_, column)| column));
}

fn content<'a>(logs: &[&'a LogView], index: u64) -> Option<&'a Content> {
    logs.iter().find_map(|log| log.content(index))
}

/// Finds the newest entry of a wide column that is known and is no bookkeeping.
fn newest_command(logs: &[&LogView], (first, last): Column) -> Option<u64> {
    let known = (first..=last).rev().map_while(|index| Some((index, content(logs, index)?)));
    known
        .filter(|(_, content)| first < last && **content != Content::Internal)
        .map(|(index, _)| index)
        .next()
}

/// Returns whether every log has only the cluster's own bookkeeping in a column.
fn is_internal(logs: &[&LogView], (first, last): Column) -> bool {
    (first..=last).rev().all(|index| {
        content(logs, index).is_some()
            && logs.iter().filter_map(|log| log.content(index)).all(|own| *own == Content::Internal)
    })
}

/// Returns whether a column is drawn as "…": it is bookkeeping, or many entries that all servers have committed.
pub(crate) fn is_folded(logs: &[&LogView], column: Column) -> bool {
    is_internal(logs, column) || column.0 < column.1 && is_identical(logs, column)
}

/// Returns whether every server has committed the entries of a column, and none has compacted or overwritten any.
fn is_identical(logs: &[&LogView], column: Column) -> bool {
    let is_same = |log: &&LogView| {
        log.committed >= column.1
            && log.sentinel.0 == 0
            && !log.overwritten.iter().any(|(index, _)| (column.0..=column.1).contains(index))
    };
    logs.iter().all(is_same) && !differs(logs, column)
}

fn between_edges(logs: &[&LogView], pointed: Option<u64>) -> Vec<Column> {
    let mut first = logs.iter().map(|log| log.sentinel.0).min().unwrap_or(0).max(1);
    let mut edges = vec![first];
    if let Some(index) = pointed.filter(|index| logs.iter().any(|log| log.term(*index).is_some())) {
        edges.extend([index.saturating_sub(1), index]);
    }
    for log in logs {
        edges.extend([log.sentinel.0, log.stable, log.committed, log.applied]);
        edges.extend(log.terms.iter().map(|(last, _)| *last));
    }
    ordered::sort_by_key(&mut edges, |edge| *edge);
    let mut columns = Vec::new();
    for last in edges {
        if last >= first {
            columns.push((first, last));
            first = last.saturating_add(1);
        }
    }
    columns
}

/// Returns whether the logs disagree at the end of a column, or some log ends before it.
pub(crate) fn differs(logs: &[&LogView], (_, last): Column) -> bool {
    let mut terms = logs.iter().filter(|log| log.sentinel.0 <= last).map(|log| log.term(last));
    terms.next().is_some_and(|first| terms.any(|term| term != first))
}

/// Returns what a log has in a column.
pub(crate) fn cell(log: &LogView, (first, last): Column) -> Cell {
    let (sentinel, term) = log.sentinel;
    if last <= sentinel {
        return if last == sentinel { Cell::Sentinel(term) } else { Cell::Compacted };
    }
    let last = last.min(log.last().0);
    let state = match last {
        _ if last <= log.applied => EntryState::Applied,
        _ if last <= log.committed => EntryState::Committed,
        _ if last <= log.stable => EntryState::Appended,
        _ => EntryState::Unstable,
    };
    let terms = log.term(first.max(sentinel + 1)).zip(log.term(last));
    terms.map_or(Cell::Missing, |terms| Cell::Entries { terms, last, state })
}

/// Returns whether another log lacks this entry. Entries that the other log has compacted do not count.
pub(crate) fn conflicts(log: &LogView, index: u64, other: &LogView) -> bool {
    index >= other.sentinel.0 && other.term(index) != log.term(index)
}

/// Asks raft whether the owner of a log may vote for a candidate.
pub(crate) fn would_vote(log: &LogView, candidate: &LogView) -> bool {
    let [own, candidate] =
        [log.last(), candidate.last()].map(|(index, term)| raft::EntryId { term, index });
    candidate.is_as_up_to_date_as(own)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(terms: &str) -> LogView {
        let mut log = LogView::default();
        for (index, term) in (1..).zip(terms.bytes()) {
            log.append(index, u64::from(term - b'0'));
        }
        LogView { stable: log.last().0, ..log }
    }

    #[test]
    fn figure_7_has_a_column_for_each_entry_and_the_papers_verdicts() {
        let leader = log("1114455666");
        let logs =
            ["111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"].map(log);
        let columns = columns(&logs.each_ref(), None);
        assert!(
            columns
                .into_iter()
                .eq([(1, 1), (2, 3)].into_iter().chain((4..=12).map(|index| (index, index))))
        );
        let lost =
            |log: &LogView| (1..=log.last().0).filter(|at| conflicts(log, *at, &leader)).count();
        assert_eq!(logs.each_ref().map(lost), [0, 0, 1, 2, 2, 8]);
        let votes = |candidate| logs.iter().filter(|log| would_vote(log, candidate)).count();
        assert_eq!(logs.each_ref().map(votes), [4, 2, 5, 6, 3, 1]);
    }

    #[test]
    fn the_committed_prefix_is_one_column_unless_a_story_points_into_it() {
        let same = LogView { committed: 12, applied: 12, ..log("111222222222") };
        let columns = |entry| columns(&[&same, &same], entry);
        assert_eq!(columns(None), [(1, 12), (13, 13), (14, 14), (15, 15), (16, 16)]);
        assert_eq!(columns(Some(5))[..3], [(1, 4), (5, 5), (6, 12)]);
        assert_eq!(columns(Some(u64::MAX)), columns(None));
    }

    #[test]
    fn long_logs_of_many_servers_fit_and_no_index_is_left_out() {
        let log = |server: u64| LogView {
            sentinel: (server * 10, 1),
            terms: (1..40).map(|term| (term * 250 + term / 39 * server, term)).collect(),
            ..LogView::default()
        };
        let logs: Vec<LogView> = (0..25).map(log).collect();
        let columns = columns(&logs.iter().collect::<Vec<_>>(), None);
        assert_eq!(
            (columns.len(), columns[0], columns[COLUMNS - 1]),
            (COLUMNS, (1, 1), (9774, 9774))
        );
        assert!(columns.windows(2).all(|pair| pair[0].1 + 1 == pair[1].0), "{columns:?}");
        assert_eq!([0, 1].map(|at| cell(&logs[at], (0, 0))), [Cell::Sentinel(1), Cell::Compacted]);
        assert_eq!(cell(&logs[0], (9774, 9774)), Cell::Missing);
    }
}
