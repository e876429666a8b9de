//! Turns a [`Task`], the goal behind a button, into ordinary scenario lines.
//!
//! [`plan`] tries the task on a copy of the world, and returns the lines that worked. The caller steps the real world,
//! and passes each line to [`console::enter`](sim::console::enter) at the line's event. The real world then does what
//! the copy did, provided that the caller performs no other action and does not call [`World::wait_until`].
//!
//! A plan includes the waits and earlier steps that its task needs, each with a reason. It ends with its last line,
//! whose effect comes later. Planning is bounded in events and in virtual time. A plan with side effects is an [`offer()`] first.

mod compaction;
mod damage;
mod election;
mod fill;
mod keys;
mod members;
mod offer;
mod requests;
mod snapshots;
mod steady;
mod trial;
mod waits;

use phrase::{Phrase, say};
use sim::base::Node;
use sim::scenario::Action;
use sim::view::Task;
use sim::world::World;

pub use self::offer::{SideEffect, offer};
pub use self::steady::{check_room, future_ns, load_bytes};
use self::trial::Trial;

/// One line of a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The value of [`World::event`] at which to enter the line. It increases from step to step.
    pub event: u64,
    /// A console command.
    pub line: String,
    /// When the line runs.
    pub at_ns: u64,
    /// The line as the run records it.
    pub action: Action,
    /// Why the task needs this line or the wait before it, as one sentence.
    pub reason: Option<Phrase>,
    /// How the line changes the user's data, unless that is the task's purpose.
    pub side_effect: Option<SideEffect>,
}

impl Step {
    /// Describes a line of a run. Its event is not known yet.
    pub(crate) fn of(at_ns: u64, action: &Action) -> Step {
        let (line, action) = (action.to_string(), action.clone());
        Step { event: 0, line, at_ns, action, reason: None, side_effect: None }
    }
}

/// Plans a task. A plan has at least one step. The error says why the task cannot act, and what the user can do.
pub fn plan(world: &World, task: &Task) -> Result<Vec<Step>, Phrase> {
    plan_at(world, task, None)
}

/// Like [`plan`], for a client that talks to this server, whatever its state. `None` is the leader.
pub fn plan_at(world: &World, task: &Task, server: Option<Node>) -> Result<Vec<Step>, Phrase> {
    let mut trial = Trial::new(world);
    let planned = match task {
        Task::Write { key, value } => trial.write(server, key, value),
        Task::Read(key) => trial.read(server, key),
        Task::Delete(key) => trial.delete(server, key),
        Task::WriteMany(key) => trial.write_many(server, key, &keys::REPEATED),
        Task::WriteDistinct(key) => trial.write_many(server, key, &keys::DISTINCT),
        Task::Watch(key) => trial.watch(server, key),
        Task::WriteOwned { key, value } if trial.is_etcd() => {
            trial.write_leased(server, key, value)
        }
        Task::WriteOwned { key, value } => trial.create_ephemeral(server, key, value),
        Task::WriteTwo { key, value } => trial.write_two(server, key, value),
        Task::SteadyLoad(load) => trial.steady_load(server, *load),
        Task::ReadRevision(node, revision) => trial.read_revision(*node, *revision),
        Task::FillLog(node) => trial.fill_log(*node),
        Task::FillQuota(node) => trial.fill_quota(*node),
        Task::DefragmentAll => trial.defragment_all(),
        Task::Tear(node) => trial.tear(*node),
        Task::Snapshot(node) if trial.is_etcd() => trial.snapshot(*node),
        Task::Snapshot(node) => trial.snapshot_tree(*node),
        Task::SnapshotAfter(node, entries) => trial.snapshot_after(*node, *entries),
        Task::CompactLog(node) => trial.compact_log(*node),
        Task::CompactKeys(node) => trial.compact_keys(*node),
        Task::Defragment(node) => trial.defragment(*node),
        Task::FlipBit(node) => trial.flip_bit(*node),
        Task::AddServer => trial.add_server(),
        Task::RemoveServer(node) => trial.remove_server(*node),
        Task::Replace(node) => trial.replace(*node),
        Task::Purge(node) => trial.purge(*node),
        Task::Campaign(node) => trial.campaign(*node),
        Task::Repair(node) => trial.repair(*node),
        Task::RestartAll => trial.restart_all(),
    };
    match planned {
        Ok(()) => Ok(trial.into_steps()),
        Err(_) if trial.is_exhausted() => {
            Err(say!("The cluster is too busy for this. Stop the load first."))
        }
        Err(why) => Err(why),
    }
}
