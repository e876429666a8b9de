//! What a scenario does not say about its steps: which lines came from one button, and where the user looked.
//!
//! Groups never affect a run or its fingerprint. Saved clusters and links store them with postcard, so the fields of
//! [`Group`] and the positions of the variants of [`Task`] must stay.

use ordered::Set;
use serde::{Deserialize, Serialize};
use sim::base::Node;
use sim::scenario::{Action, Fault};
use sim::view::Task;
use sim::world::World;

use super::timed;

/// The lines of one action of the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// When the user acted. A task may wait before its first line.
    pub begins_ns: u64,
    /// The times of the lines.
    pub times: Vec<u64>,
    /// The selected server. The stages are about it if the action affects several alike.
    pub watched: Option<Node>,
    /// The task and its server, if its plan gives reasons. A link has no sentences, so they come from a new plan.
    pub task: Option<(Task, Option<Node>)>,
}

impl Group {
    /// Returns how long it waits before its first line.
    pub(super) fn wait_ns(&self) -> u64 {
        self.times.first().map_or(0, |at_ns| at_ns.saturating_sub(self.begins_ns))
    }

    /// Returns how many of these lines, from the first on, belong to the group.
    pub(super) fn count_own<'a>(&self, lines: impl Iterator<Item = (u64, &'a Action)>) -> usize {
        // A reload can come at the very time at which an unfinished task would have entered a line.
        let is_own = |((at_ns, action), own_ns): &((u64, &Action), &u64)| {
            at_ns == *own_ns && !matches!(action, Action::Fault(Fault::Reload(_)))
        };
        lines.zip(&self.times).take_while(is_own).count()
    }
}

/// The groups of one run, in time order.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    groups: Vec<Group>,
    changes: u64,
}

impl From<Vec<Group>> for Groups {
    fn from(groups: Vec<Group>) -> Groups {
        Groups { groups, changes: 1 }
    }
}

impl Groups {
    /// No groups.
    pub const NONE: Groups = Groups { groups: Vec::new(), changes: 0 };

    /// Returns all groups.
    pub fn as_slice(&self) -> &[Group] {
        &self.groups
    }

    pub(super) fn changes(&self) -> u64 {
        self.changes
    }

    /// Adds a group.
    pub fn insert(&mut self, group: Group) {
        let place = self.groups.partition_point(|other| other.times.first() <= group.times.first());
        self.groups.insert(place, group);
        self.changes += 1;
    }

    /// Shortens the group that starts at `first_ns`, whose lines from `end_ns` on will not run.
    pub fn end_before(&mut self, first_ns: u64, end_ns: u64) {
        let is_it = |group: &Group| group.times.first() == Some(&first_ns);
        if let Some(place) = self.groups.iter().rposition(is_it) {
            self.groups[place].times.retain(|at_ns| *at_ns < end_ns);
            self.groups.retain(|group| !group.times.is_empty());
            self.changes += 1;
        }
    }

    /// Forgets the lines that a world has neither run nor scheduled.
    pub fn keep_lines_of(&mut self, world: &World) {
        let times = line_times(world);
        for group in &mut self.groups {
            group.times.retain(|at_ns| times.contains(at_ns));
        }
        self.groups.retain(|group| !group.times.is_empty());
        self.changes += 1;
    }

    /// Whether the line at this time follows another line of its group.
    pub fn continues(&self, at_ns: u64) -> bool {
        let earlier = self.groups.partition_point(|group| group.times.first() < Some(&at_ns));
        self.groups[..earlier].last().is_some_and(|group| group.times.contains(&at_ns))
    }
}

/// Returns the times of the lines that a world has run or scheduled.
pub(super) fn line_times(world: &World) -> Set<u64> {
    let run = world.recorded_lines().iter().map(|line| timed(line));
    run.chain(world.scheduled_actions()).map(|(at_ns, _)| at_ns).collect()
}
