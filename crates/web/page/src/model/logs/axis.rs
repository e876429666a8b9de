//! The common axis of all logs: which entries share a column, and where each position is.
//!
//! The newest entries, and those at which servers differ, get a column each while there is room. The others fold. A
//! fold is divided evenly wherever something begins or ends inside it, so every mark keeps its order on any axis.

use sim_view::{Color, Content, Entries, Label, LogView};

/// The entries in a figure, as in Figure 7 of the Raft paper.
const FIGURE_COLUMNS: u64 = 12;
/// The bits of a zxid that count within its epoch.
const COUNTER: u64 = 0xffff_ffff;
/// The number of runs at the end of a log in which a disagreement is looked for.
const RUNS_COMPARED: usize = 8;

/// The first and the last position of a column.
pub(crate) type Column = (u64, u64);

/// How many columns fit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Room {
    /// Columns with room for a whole command. The axis always has this many places.
    pub(crate) wide: usize,
    /// Narrow columns, which only differences between servers may use up.
    pub(crate) narrow: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Axis {
    pub(crate) columns: Vec<Column>,
    /// The number of places for columns. The last ones can be empty.
    pub(crate) places: usize,
    /// The positions after which something ends, in ascending order.
    edges: Vec<u64>,
    /// The positions that exist: one range for each epoch, or else a single range.
    spans: Vec<(u64, u64)>,
}

impl Axis {
    /// The entry in `focus` gets a column to itself.
    pub(super) fn of(logs: &[&LogView], focus: Option<u64>, has_epochs: bool, room: Room) -> Axis {
        let spans = spans(logs, has_epochs);
        let mut axis = Axis { columns: Vec::new(), places: room.wide, edges: Vec::new(), spans };
        let mut cuts = vec![axis.end()];
        axis.cut(&mut cuts, axis.differences(logs, focus, room.narrow), room.narrow);
        axis.cut(&mut cuts, axis.landmarks(logs), room.wide);
        cuts.retain(|cut| *cut > 0);
        cuts.sort_unstable();
        let starts = [0].into_iter().chain(cuts.iter().copied());
        axis.columns = starts.zip(&cuts).map(|(before, last)| (axis.next(before), *last)).collect();
        axis.places = room.wide.max(axis.columns.len());
        let edges = logs.iter().flat_map(|log| edges(log)).map(|edge| axis.floor(edge));
        axis.edges = edges.chain(cuts).collect();
        axis.edges.sort_unstable();
        axis.edges.dedup();
        axis
    }

    /// Gives a column to each of the entries of a figure, which begin after `base`.
    pub(super) fn of_figure(base: u64) -> Axis {
        let edges: Vec<u64> = (base + 1..=base + FIGURE_COLUMNS).collect();
        Axis {
            columns: edges.iter().map(|index| (*index, *index)).collect(),
            places: edges.len(),
            edges,
            spans: vec![(base + 1, base + FIGURE_COLUMNS)],
        }
    }

    /// Returns the border after a position, from 0 to 1.
    pub(crate) fn after(&self, position: u64) -> f64 {
        let position = self.floor(position);
        let at = self.columns.partition_point(|(_, last)| *last <= position);
        let inside = self.columns.get(at).map_or(0.0, |&(first, last)| {
            let up_to = |end: u64| self.edges.partition_point(|edge| *edge <= end);
            let before = up_to(first - 1);
            share(up_to(position).saturating_sub(before), up_to(last) - before)
        });
        share(at, self.places) + inside * share(1, self.places)
    }

    /// Returns the borders of the column that has a position, or else of the nearest column.
    pub(crate) fn around(&self, position: u64) -> (f64, f64) {
        let at = self.columns.partition_point(|(_, last)| *last < position).min(self.places - 1);
        (share(at, self.places), share(at + 1, self.places))
    }

    /// Returns the last position that exists up to this one, or 0.
    pub(super) fn floor(&self, position: u64) -> u64 {
        let span = self.spans.iter().rfind(|(first, _)| *first <= position);
        span.map_or(0, |(_, last)| position.min(*last))
    }

    /// Returns the first position that exists after this one.
    pub(super) fn next(&self, position: u64) -> u64 {
        let span = self.spans.iter().find(|(_, last)| *last > position);
        span.map_or(0, |(first, _)| *first).max(position.saturating_add(1))
    }

    fn end(&self) -> u64 {
        self.spans.last().map_or(0, |(_, last)| *last)
    }

    /// Lists the positions from the newest to the oldest.
    fn descending(&self) -> impl Iterator<Item = u64> {
        self.spans.iter().rev().flat_map(|(first, last)| (*first..=*last).rev())
    }

    /// Ends columns after the wanted positions, in their order, until there are enough.
    fn cut(&self, cuts: &mut Vec<u64>, wanted: Vec<u64>, columns_max: usize) {
        for position in wanted.into_iter().map(|position| self.floor(position)) {
            if cuts.len() < columns_max && position > 0 && !cuts.contains(&position) {
                cuts.push(position);
            }
        }
    }

    /// Returns the cuts that show the focus, the newest entry and how the logs differ, the most important first.
    fn differences(&self, logs: &[&LogView], focus: Option<u64>, columns_max: usize) -> Vec<u64> {
        let mut cuts = Vec::from_iter(focus.into_iter().flat_map(|at| [at.saturating_sub(1), at]));
        let is_border = |cut: &u64| !is_internal(logs, *cut) || !is_internal(logs, self.next(*cut));
        cuts.extend(self.descending().nth(1).filter(is_border));
        let ends = logs.iter().flat_map(|log| [log.last().0, log.disk.last().0]);
        let mut ends: Vec<u64> = ends.map(|end| self.floor(end)).collect();
        ends.sort_unstable();
        let conflict = first_conflict(logs);
        let agreed = ends.iter().copied().chain(conflict.map(|first| first - 1)).min().unwrap_or(0);
        cuts.push(agreed);
        let differing = self.descending().take_while(|position| *position > agreed);
        let differing: Vec<u64> = differing.take(columns_max).collect();
        if differing.len() < columns_max {
            cuts.extend(differing.into_iter().filter(is_border));
        }
        // A follower that ends before the leader's log begins needs a snapshot.
        let bases = logs.iter().filter_map(|log| Some(log.memory.as_ref()?.base.0));
        cuts.extend(bases.max().filter(|base| *base > agreed));
        cuts.extend(conflict);
        cuts.extend(ends);
        cuts.extend(logs.iter().filter_map(|log| log.next?.checked_sub(1)));
        cuts
    }

    /// Returns the cuts that are worth a column if there is room, the most important first.
    fn landmarks(&self, logs: &[&LogView]) -> Vec<u64> {
        let known = self.descending().map_while(|at| Some((at, content(logs, at)?)));
        let notable = known.filter(|(_, content)| is_notable(content));
        let mut singles = notable.flat_map(|(position, _)| [position, position - 1]);
        let mut cuts = Vec::from_iter(logs.iter().map(|log| log.decided).max());
        cuts.extend(singles.by_ref().take(4));
        // The other servers compact at about the same entries.
        if let Some(log) = logs.iter().max_by_key(|log| (log.memory.is_some(), log.committed)) {
            cuts.extend([log.current().base.0, log.disk.base.0]);
            cuts.extend(log.disk.runs.first().map(|run| run.first.saturating_sub(1)));
        }
        cuts.extend(singles);
        cuts.extend(logs.first().map(|log| log.setup));
        cuts
    }
}

fn share(part: usize, whole: usize) -> f64 {
    let number = |count: usize| f64::from(u32::try_from(count).unwrap_or(u32::MAX));
    number(part) / number(whole.max(1))
}

fn places(log: &LogView) -> impl Iterator<Item = &Entries> {
    log.memory.iter().chain([&log.disk])
}

/// Returns the position at which a log's damaged record is drawn.
pub(super) fn damaged(log: &LogView) -> Option<u64> {
    log.damage.map(|_| log.disk.last().0 + 1)
}

/// Every position up to one that a log has exists too, as far as its epoch goes.
fn spans(logs: &[&LogView], has_epochs: bool) -> Vec<(u64, u64)> {
    let mut ends: Vec<u64> = logs.iter().filter_map(|log| damaged(log)).collect();
    for entries in logs.iter().flat_map(|log| places(log)) {
        ends.extend(entries.runs.iter().map(|run| run.last).chain([entries.base.0]));
    }
    ends.sort_unstable();
    let start = |end: u64| if has_epochs { (end & !COUNTER) + 1 } else { 1 };
    let epochs = ends.chunk_by(|one, next| start(*one) == start(*next));
    let spans = epochs.filter_map(<[u64]>::last).map(|end| (start(*end), *end));
    spans.filter(|(first, last)| first <= last).collect()
}

/// Lists the positions after which a tile or a mark of a log can end.
fn edges(log: &LogView) -> Vec<u64> {
    let mut edges = vec![log.committed];
    edges.extend(damaged(log));
    for entries in places(log) {
        edges.push(entries.base.0);
        let stretches = entries.runs.chunk_by(|one, next| {
            (one.last + 1, one.is_synced, one.is_conflict)
                == (next.first, next.is_synced, next.is_conflict)
        });
        for stretch in stretches {
            edges.extend([stretch[0].first.saturating_sub(1), stretch[stretch.len() - 1].last]);
        }
    }
    edges
}

/// Finds the first position at which two logs have different entries, or one has an entry that the leader lacks.
fn first_conflict(logs: &[&LogView]) -> Option<u64> {
    let runs = logs.iter().flat_map(|log| log.current().runs.iter().rev().take(RUNS_COMPARED));
    let conflicting = runs.filter(|run| {
        let differs = |log: &&LogView| log.term(run.first).is_some_and(|term| term != run.term);
        run.is_conflict || logs.iter().any(differs)
    });
    conflicting.map(|run| run.first.max(1)).min()
}

fn content<'a>(logs: &[&'a LogView], position: u64) -> Option<&'a Content> {
    let mut contents = logs.iter().flat_map(|log| &log.contents);
    contents.find(|(own, ..)| *own == position).map(|(.., content)| content)
}

fn is_internal(logs: &[&LogView], position: u64) -> bool {
    logs.iter().any(|log| position <= log.setup)
        || content(logs, position) == Some(&Content::Internal)
}

/// Whether an entry is worth its own column. The writes of a load are not.
fn is_notable(content: &Content) -> bool {
    match content {
        Content::Command(label @ Label::Put { .. }) => label.color() != Color::Slate,
        Content::Command(Label::Other(_)) | Content::Empty => true,
        Content::Internal => false,
    }
}
