//! Lays out the picture *Cluster*: a row for each server, with its memory and its disk on one [axis](axis).
//!
//! The number of rows, columns and tiles is bounded, whatever the size of the cluster and of its logs.

mod axis;
#[cfg(test)]
mod picture_tests;
mod standing;
mod strip;

use std::rc::Rc;

use sim_view::{EntryRun, LogView, Node, Palette};

pub(crate) use self::axis::{Axis, Column, Room};
pub(crate) use self::standing::{Badge, Standing};
pub(crate) use self::strip::{Held, Kind, Tile};
use super::view_model::{Part, ViewModel};

/// With more servers, each row has one strip, and equal followers share a row.
const TWO_STRIPS_MAX: usize = 5;
/// A story or a challenge has less room for two strips.
const GUIDED_TWO_STRIPS_MAX: usize = 3;
const ROWS_MAX: usize = 9;
/// Under a load, more columns would only flicker, and slow down each frame.
const BUSY_COLUMNS: usize = 4;

/// What the picture shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cluster {
    standings: Vec<Standing>,
    logs: Rc<Vec<LogView>>,
    /// The logs of another run, which share the axis.
    pub(crate) twin: Rc<Vec<LogView>>,
    /// The followed key.
    pub(crate) key: Option<String>,
    pub(crate) palette: Palette,
    pub(crate) has_epochs: bool,
    /// Whether a load is playing, so that the newest entries change with every frame.
    pub(crate) is_busy: bool,
    /// Whether each row has a strip for its disk below the one for its memory.
    pub(crate) has_two_strips: bool,
    pub(crate) selected: Option<Node>,
    /// An entry that gets a column to itself.
    pub(crate) focus: Option<u64>,
    /// The servers on which that entry is highlighted.
    pub(crate) pointed: Vec<Node>,
    /// The names of the logs in a figure of the Raft paper. Empty unless a story draws them as that figure.
    pub(crate) figure: Vec<String>,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Picture {
    pub(crate) axis: Axis,
    pub(crate) rows: Vec<Rc<Row>>,
    /// The number of servers without a row.
    pub(crate) hidden: usize,
    pub(crate) counts: Vec<Count>,
    /// Whether the entries name their terms.
    pub(crate) has_terms: bool,
    /// The entry after which a figure begins to count.
    pub(crate) uncounted: u64,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Row {
    /// One server, or several equal followers.
    pub(crate) nodes: Vec<Node>,
    pub(crate) facts: Facts,
    /// The size of the largest database or tree among its servers.
    pub(crate) state_bytes: Option<u64>,
    /// The tiles in memory, once the server has started.
    pub(crate) memory: Option<Vec<Tile>>,
    pub(crate) disk: Vec<Tile>,
    /// The places of the commit index and the snapshot on the axis.
    pub(crate) commit_at: Option<f64>,
    pub(crate) snapshot_at: Option<f64>,
    /// The borders of the column that has the leader's next index.
    pub(crate) next_at: Option<(f64, f64)>,
    /// The last entries of the tiles that the same server of the twin does not have in the same state.
    pub(crate) differing: Vec<u64>,
}

/// What a row's sentence says. Followers with equal facts are equal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Facts {
    pub(crate) standing: Standing,
    /// The positions up to which the memory has compacted, and at which it ends.
    pub(crate) memory: Option<(u64, u64)>,
    pub(crate) committed: u64,
    /// The last entry on the disk, and the first that is not synced.
    pub(crate) disk: (u64, Option<u64>),
    pub(crate) snapshot: u64,
    /// The first entry that the leader does not have.
    pub(crate) conflict: Option<u64>,
    pub(crate) next: Option<u64>,
    pub(crate) is_damaged: bool,
    pub(crate) is_over_quota: bool,
    pub(crate) has_lost_power: bool,
}

/// What the line below a column says about its last entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Count {
    pub(crate) position: u64,
    /// The voters that have synced it, and all voters.
    pub(crate) disks: (usize, usize),
    pub(crate) is_committed: bool,
}

impl Cluster {
    /// Returns `None` until a frame has the logs. A story or a challenge `is_guided`.
    pub(crate) fn of(scene: &ViewModel, has_epochs: bool, is_guided: bool) -> Option<Cluster> {
        let standings = scene.nodes.iter().map(|view| Standing::of(scene, view));
        let staging = scene.narration.as_ref().map(|story| &story.staging).filter(|_| is_guided);
        let figure = staging.map_or_default(|staging| staging.figure.clone());
        let servers_max = if is_guided { GUIDED_TWO_STRIPS_MAX } else { TWO_STRIPS_MAX };
        let has_room = scene.nodes.len() <= servers_max && figure.is_empty();
        let hides_disks = staging.is_some_and(|it| it.hide.iter().any(|part| part == "disk"));
        (!scene.logs.is_empty()).then(|| Cluster {
            standings: standings.collect(),
            logs: scene.logs.clone(),
            twin: Rc::default(),
            key: scene.annotations.key.clone(),
            palette: scene.annotations.palette.clone(),
            has_epochs,
            is_busy: scene.clients.has_load && scene.playback.playing,
            has_two_strips: has_room && !hides_disks,
            selected: None,
            focus: None,
            pointed: Vec::new(),
            figure,
        })
    }

    pub(crate) fn servers(&self) -> usize {
        self.standings.len()
    }

    pub(crate) fn log(&self, node: Node) -> Option<&LogView> {
        self.logs.get(node.index())
    }

    pub(crate) fn picture(&self, room: Room) -> Picture {
        // A machine that has never run would make every entry a difference.
        let has_run = |(standing, _): &(&Standing, _)| standing.part != Part::New;
        let own = self.standings.iter().zip(self.logs.iter()).filter(has_run);
        let twin = self.standings.iter().zip(self.twin.iter()).filter(has_run);
        let mut logs: Vec<&LogView> = own.chain(twin).map(|(_, log)| log).collect();
        // Both runs must get the same axis.
        if !self.twin.is_empty() {
            ordered::sort_by_key(&mut logs, |log| (log.last(), log.committed, log.disk.last()));
        }
        let base = logs.iter().map(|log| log.current().base.0).min();
        let uncounted = base.filter(|_| !self.figure.is_empty());
        let few = room.wide.min(BUSY_COLUMNS);
        let room = if self.is_busy { Room { wide: few, narrow: few } } else { room };
        let axis = uncounted
            .map_or_else(|| Axis::of(&logs, self.focus, self.has_epochs, room), Axis::of_figure);
        let (groups, hidden) = self.groups();
        let rows: Vec<_> =
            groups.into_iter().map(|group| Rc::new(self.row(&axis, group))).collect();
        Picture {
            counts: if uncounted.is_some() { Vec::new() } else { self.counts(&axis) },
            has_terms: !self.has_epochs && has_several_terms(&rows),
            uncounted: uncounted.unwrap_or(0),
            axis,
            rows,
            hidden,
        }
    }

    /// Returns the servers of each row, and the number of servers that get none.
    fn groups(&self) -> (Vec<(Vec<Node>, Facts)>, usize) {
        let may_fold = self.servers() > TWO_STRIPS_MAX && self.figure.is_empty();
        let is_named = |node: Node| self.selected == Some(node) || self.pointed.contains(&node);
        let mut groups: Vec<(Vec<Node>, Facts)> = Vec::new();
        for (at, (standing, log)) in self.standings.iter().zip(self.logs.iter()).enumerate() {
            let node = Node::at(at);
            let facts = Facts::of(standing, log);
            let joins = may_fold && standing.part != Part::Leader && !is_named(node);
            let is_equal = |(nodes, known): &&mut (Vec<Node>, Facts)| {
                joins && !is_named(nodes[0]) && *known == facts
            };
            match groups.iter_mut().find(is_equal) {
                Some((nodes, _)) => nodes.push(node),
                None => groups.push((vec![node], facts)),
            }
        }
        ordered::sort_by_key(&mut groups, |(nodes, facts)| {
            let is_wanted = is_named(nodes[0]) || facts.standing.part == Part::Leader;
            (!is_wanted, facts.conflict.is_none(), facts.disk.0, nodes[0])
        });
        let hidden = groups.split_off(groups.len().min(ROWS_MAX));
        ordered::sort_by_key(&mut groups, |(nodes, _)| nodes[0]);
        (groups, hidden.iter().map(|(nodes, _)| nodes.len()).sum())
    }

    fn row(&self, axis: &Axis, (nodes, facts): (Vec<Node>, Facts)) -> Row {
        let log = &self.logs[nodes[0].index()];
        // A Raft snapshot has another entry at that index, but a discarded zxid is never used again.
        let is_discarded = |position: u64| {
            let mut runs = self.logs.iter().filter_map(|log| log.disk.run_of(position));
            self.has_epochs && runs.any(|run| run.is_conflict)
        };
        let memory = strip::of_memory(axis, log, !self.has_two_strips);
        let disk = strip::of_disk(axis, log, &is_discarded);
        let state = |log: &LogView, position| (log.term(position), position <= log.decided);
        let twin = self.twin.get(nodes[0].index());
        let ends = memory.as_ref().unwrap_or(&disk).iter().map(|tile| tile.last);
        let differs = |last: &u64| twin.is_some_and(|it| state(it, *last) != state(log, *last));
        let place = |position: u64| (axis.floor(position) > 0).then(|| axis.after(position));
        Row {
            state_bytes: nodes.iter().filter_map(|node| self.log(*node)?.state_bytes).max(),
            commit_at: memory.as_ref().and_then(|_| place(log.committed)),
            snapshot_at: place(log.disk.base.0),
            next_at: log.next.map(|next| axis.around(next)),
            differing: ends.filter(differs).collect(),
            nodes,
            facts,
            memory,
            disk,
        }
    }

    /// Counts the disks below the columns that are not committed, the newest that is, and the one in focus.
    fn counts(&self, axis: &Axis) -> Vec<Count> {
        let ends = axis.columns.iter().filter(|_| self.servers() > 1);
        let mut counts: Vec<Count> = ends.filter_map(|(_, last)| self.count(*last)).collect();
        let newest = counts.iter().rfind(|count| count.is_committed).map(|count| count.position);
        counts.retain(|count| Some(count.position) >= newest || Some(count.position) == self.focus);
        counts
    }

    /// If the entries at a position differ, only the leader's, a committed one, or one on a majority is counted.
    fn count(&self, position: u64) -> Option<Count> {
        let voters = || self.logs.iter().filter(|log| log.is_voter);
        let count = |term: u64| {
            let decides =
                |log: &LogView| position <= log.decided && log.term(position) == Some(term);
            let is_committed = self.logs.iter().any(decides);
            let has_it = |log: &&LogView| {
                log.has_synced(position, term) || is_committed && position <= log.disk.base.0
            };
            Count {
                position,
                disks: (voters().filter(has_it).count(), voters().count()),
                is_committed,
            }
        };
        let runs = self.logs.iter().filter_map(|log| log.current().run_of(position));
        let mut terms: Vec<u64> = runs.filter(|run| !run.is_conflict).map(|run| run.term).collect();
        terms.sort_unstable();
        terms.dedup();
        let counts = terms.iter().map(|term| count(*term));
        let is_clear =
            |it: &Count| terms.len() == 1 || it.is_committed || it.disks.0 > it.disks.1 / 2;
        counts.filter(is_clear).max_by_key(|count| (count.is_committed, count.disks))
    }
}

impl Facts {
    fn of(standing: &Standing, log: &LogView) -> Facts {
        let first = |runs: &[EntryRun], is_it: fn(&&EntryRun) -> bool| {
            runs.iter().find(is_it).map(|run| run.first)
        };
        Facts {
            standing: standing.clone(),
            memory: log.memory.as_ref().map(|memory| (memory.base.0, memory.last().0)),
            committed: log.committed,
            disk: (log.disk.last().0, first(&log.disk.runs, |run| !run.is_synced)),
            snapshot: log.disk.base.0,
            conflict: first(&log.current().runs, |run| run.is_conflict),
            next: log.next,
            is_damaged: log.damage.is_some(),
            is_over_quota: log.is_over_quota,
            has_lost_power: log.has_lost_power && log.memory.is_none(),
        }
    }
}

/// Old entries in a fold do not count, or every log would have several terms.
fn has_several_terms(rows: &[Rc<Row>]) -> bool {
    let tiles = rows.iter().flat_map(|row| row.memory.iter().flatten().chain(&row.disk));
    let terms = tiles.filter_map(|tile| match &tile.kind {
        Kind::Entries(held)
            if tile.first > 1 || held.content != Some(sim_view::Content::Internal) =>
        {
            Some(held.old_term.into_iter().chain([held.terms.1]))
        }
        Kind::Entries(_) | Kind::Compacted | Kind::InSnapshot(_) | Kind::Damaged(_) => None,
    });
    let mut terms = terms.flatten();
    terms.next().is_some_and(|first| terms.any(|term| term != first))
}
