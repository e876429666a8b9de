//! What people add to a run: a title, notes on steps, and the edits that have made it from another run.
//!
//! None of it affects the run or its fingerprint. Saved clusters and links store it with postcard, so the fields must
//! stay. A link has no outcomes of the original run, because its reader could not check them.

use ordered::{Map, Set};
use serde::{Deserialize, Serialize};
use sim::scenario::ClusterSpec;
use sim::view::Heading;
use sim::view::timeline::BranchId;
use sim::world::World;

use super::group::line_times;
use super::notes::Notes;
use super::what_if::Template;
use super::{FaultStages, Group, Groups};

/// Identifies a step by its first line, also after other lines have been added before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct StepKey {
    pub(super) at_ns: u64,
    /// The number of earlier lines with the same time.
    pub(super) rank: u64,
}

/// The commentary of one branch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commentary {
    /// The title and the summary.
    pub heading: Heading,
    pub(super) notes: Map<StepKey, Notes>,
    /// The steps as the last edit has left them, in order.
    pub(super) templates: Vec<Template>,
    /// The `cluster` line of the original, if this run is an edit.
    pub(super) original_cluster: Option<String>,
    /// The branch with that original.
    pub original_branch: Option<BranchId>,
    /// The stages at which faults were made. They are stored beside the other fields.
    #[serde(skip)]
    pub stages: FaultStages,
}

impl Commentary {
    /// Whether this run is an edit of another run.
    pub fn is_edit(&self) -> bool {
        self.original_cluster.is_some()
    }

    /// Whether the last edit has placed a step at this time.
    pub fn has_placed(&self, at_ns: u64) -> bool {
        self.is_edit()
            && self
                .templates
                .binary_search_by_key(&Some(at_ns), |template| Some(template.key?.at_ns))
                .is_ok()
    }

    /// Returns the times of the lines that the last edit has placed.
    pub fn placed_times(&self) -> Set<u64> {
        self.templates.iter().flat_map(Template::times).collect()
    }

    /// Makes this run an edit of a branch.
    pub fn set_original(&mut self, branch: BranchId, cluster: &ClusterSpec) {
        (self.original_branch, self.original_cluster) = (Some(branch), Some(cluster.to_string()));
    }

    /// Returns the part that a link can have beside its scenario: the steps that are left out.
    #[must_use]
    pub fn left_out_for_link(&self) -> Commentary {
        let mut templates: Vec<Template> =
            self.templates.iter().filter_map(Template::for_link).collect();
        // Only a forged link has them out of order.
        templates.dedup_by(|later, earlier| later.key < earlier.key);
        Commentary { templates, ..Commentary::default() }
    }

    /// Takes that part of a link. Up to release 0.9, it also had the notes.
    pub fn add_linked(&mut self, linked: &Commentary) {
        self.templates = linked.left_out_for_link().templates;
        for (key, notes) in &linked.notes {
            self.notes.insert(*key, notes.clone());
        }
        self.drop_empty_notes();
    }

    /// Returns the groups that a link may have. The task of an edited step still has the text that the edit replaced.
    pub fn groups_for_link(&self, groups: &Groups) -> Vec<Group> {
        let edited = self.templates.iter().filter(|template| template.has_other_commands());
        let edited: Set<u64> = edited.flat_map(Template::times).collect();
        let mut groups = groups.as_slice().to_vec();
        for group in &mut groups {
            group.task.take_if(|_| group.times.iter().any(|at_ns| edited.contains(at_ns)));
        }
        groups
    }

    /// Forgets the steps that a world has neither run nor scheduled.
    pub fn keep_lines_of(&mut self, world: &World) {
        let times = line_times(world);
        self.notes.retain(|key, _| times.contains(&key.at_ns));
        self.stages.made_at.retain(|key, _| times.contains(&key.at_ns));
        self.stages.gone.retain(|key, _| times.contains(&key.at_ns));
        self.stages.unnamed.retain(|at_ns| times.contains(at_ns));
        self.templates.retain(|template| template.key.is_none_or(|key| times.contains(&key.at_ns)));
    }
}
