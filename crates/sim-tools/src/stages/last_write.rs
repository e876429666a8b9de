//! What an outage of a server does to the user's last write, according to that server's disk.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::view::{DiskLog, Label, Outcome, Query, Trail, TrailKind, TrailStep};
use sim::world::World;

use super::observer::narrator;
use crate::viewer::Viewer;
use crate::viewer::readers::is_filler;

/// Returns the user's last write and the step in which a server logged it, if it did.
pub(super) fn last_written(world: &World, node: Node) -> Option<(&Trail, &TrailStep)> {
    let trail = world.trails().changes().last()?;
    Some((
        trail,
        trail
            .steps
            .iter()
            .find(|step| (step.kind, step.node) == (TrailKind::Appended, Some(node)))?,
    ))
}

/// Returns that write and the server's log files, if the server logged it since its last start.
fn logged(world: &World, node: Node) -> Option<(&Trail, DiskLog)> {
    let (trail, _) = last_written(world, node)
        .filter(|(_, step)| step.at_ns >= world.machine(node).started_ns)?;
    let query = Query { node: Some(node), has_storage: true, ..Query::default() };
    Some((trail, Viewer::new().view(world, &query).storage?.wal))
}

/// Says what a power cut has done to the write.
pub(super) fn cost(world: &World, node: Node) -> Option<Phrase> {
    let (trail, log) = logged(world, node).filter(|(trail, _)| trail.overwritten_in.is_none())?;
    let index = trail.index?;
    let is_on_disk = log.synced.last().is_some_and(|tile| tile.last >= index);
    let is_synced =
        trail.steps.iter().any(|step| (step.kind, step.node) == (TrailKind::Synced, Some(node)));
    let entry = narrator(world).entry(index);
    Some(match (is_on_disk, is_synced, log.damaged.is_some()) {
        (true, true, _) => {
            say!("{node} loses its memory. It keeps {entry}, which was synced to its disk.")
        }
        (true, false, _) => {
            say!("{node} keeps {entry} by chance: it reached the disk before its fsync ended.")
        }
        (false, true, true) => return None,
        (false, true, false) => {
            say!("{node} lost {entry}, although its disk had reported the fsync as done.")
        }
        (false, false, true) => {
            say!("{node} lost {entry}: only a part of its record reached the disk.")
        }
        (false, false, false) => Phrase::sentences(
            [Some(say!("{node} lost {entry}: it was not synced.")), elsewhere(world, trail)]
                .into_iter()
                .flatten(),
        ),
    })
}

/// Says whether running servers have the entry that one server has lost.
fn elsewhere(world: &World, trail: &Trail) -> Option<Phrase> {
    let is_up = |node: Option<Node>| node.is_some_and(|node| world.machine(node).is_up());
    let mut steps = trail.steps.iter();
    if trail.is_committed() {
        Some(say!("It is committed, so other servers have it."))
    } else if steps.clone().any(|step| step.kind == TrailKind::Appended && is_up(step.node)) {
        Some(say!("Another server has it, so it can still commit."))
    } else if steps.any(|step| step.kind == TrailKind::Replicated && is_up(step.peer)) {
        Some(say!("It was already sent to others, so it can still commit."))
    } else {
        None
    }
}

/// The last write of a server that is about to restart.
pub(super) struct LastWrite {
    node: Node,
    request: u64,
    pub(super) label: Label,
    is_kept: bool,
}

impl LastWrite {
    pub(super) fn of(world: &World, node: Node) -> Option<LastWrite> {
        let (trail, log) =
            logged(world, node).filter(|(trail, _)| trail.outcome != Some(Outcome::Failed))?;
        let ended = world
            .clients()
            .console_ended()
            .find(|ended| ended.operation.request == trail.request)?;
        let command = &ended.operation.command;
        command.key().filter(|key| !is_filler(key.as_bytes()))?;
        let last =
            log.unsynced.last().or(log.synced.last()).map(|tile| tile.last).max(log.snapshot);
        Some(LastWrite {
            node,
            request: trail.request,
            label: command.label(),
            is_kept: last >= trail.index,
        })
    }

    /// Says what has become of the write now that `node` serves again, if it is the write of that server.
    pub(super) fn fate(&self, world: &World, node: Node, leader: Node) -> Option<Phrase> {
        let (trail, label) =
            (world.trails().of(self.request).filter(|_| node == self.node)?, &self.label);
        Some(match (self.is_kept, leader == node) {
            (true, _) if trail.overwritten_in.is_some() => {
                say!("{node} is back. The write {label} is lost: the leader's log has replaced it.")
            }
            (true, _) => say!("{node} is back. The write {label} has survived on its disk."),
            (false, false) if trail.is_committed() && trail.overwritten_in.is_none() => say!(
                "{node} got {label} back from {leader}. To lose a write everywhere, crash all servers before their fsync."
            ),
            (false, false) if trail.overwritten_in.is_some() => {
                say!(
                    "{node} is back. The write {label} is lost: neither its disk nor the new leader has it."
                )
            }
            (false, _) => {
                say!("{node} is back. The write {label} is lost: it was not on this disk.")
            }
        })
    }
}
