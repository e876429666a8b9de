//! Pauses a run at a [`Limit`], before it outgrows the worker's memory or what a reload can open.
//!
//! A run that has paused at the limit for files goes on until they grow further. The user can therefore still read
//! from it, stop its load and delete its files. Before a run pauses for lack of memory, it gives up its checkpoints.
//! Long before that, it thins them out to keep them within their budget.

use sim::engine::Settings;
use sim::world::World;
use sim_tools::timeline::Branch;
use web_protocol::Limit;

use super::{Goal, Player};
use crate::position::{Position as _, Time};

/// The budget for checkpoints. It keeps an hour of 200 writes a second below 2,000 MB.
const CHECKPOINT_BYTES: u64 = 640_000_000;

/// The limits of a run.
#[derive(Clone, Copy)]
pub struct Limits {
    /// The size of its files at which it pauses. ZooKeeper gets half of it.
    pub file_bytes: u64,
    /// The size of its files at which it does not go on.
    pub file_bytes_max: u64,
    /// The memory in use at which it pauses.
    pub memory_bytes: u64,
    /// The memory that its checkpoints may take.
    pub checkpoint_bytes: u64,
    /// Returns the memory that the program uses.
    pub used_memory: fn() -> u64,
}

impl Limits {
    /// Returns the web app's limits.
    pub fn of_worker(used_memory: fn() -> u64) -> Limits {
        Limits {
            file_bytes: Limit::FILES_BYTES,
            // The last events may add more, and the result must still open.
            file_bytes_max: Limit::OPEN_BYTES / 10 * 9,
            memory_bytes: Limit::MEMORY_BYTES,
            checkpoint_bytes: CHECKPOINT_BYTES,
            used_memory,
        }
    }
}

/// How a run stands towards its limits.
#[derive(Default)]
pub(crate) struct Growth {
    limits: Option<Limits>,
    /// The size of the files when the run opened or last paused at their limit, or their lowest size since.
    accepted_bytes: u64,
    /// The limit at which the run has paused, and the time that it showed then. Saving can finish that nanosecond.
    reached: Option<(Limit, Time)>,
}

impl Growth {
    /// Starts to watch a world. By default, a run has no limits.
    pub(crate) fn within(mut limits: Limits, world: &World) -> Growth {
        if matches!(world.spec().engine, Settings::Zookeeper(_)) {
            limits.file_bytes /= 2;
        }
        Growth { limits: Some(limits), accepted_bytes: world.file_bytes(), reached: None }
    }

    /// Returns the size of the files at which the run pauses.
    pub(crate) fn file_bytes(&self) -> u64 {
        self.limits.map_or(u64::MAX, |limits| limits.file_bytes)
    }

    pub(crate) fn lacks_memory(&self) -> bool {
        self.limits.is_some_and(|limits| (limits.used_memory)() > limits.memory_bytes)
    }

    /// Whether the checkpoints exceed their budget. They share memory with their run and with each other, so they count
    /// as all memory beyond what the latest worlds need, which is about one and a half times their files.
    pub(crate) fn has_too_many_checkpoints(&self, player: &Player) -> bool {
        let worlds = player.timeline.branches().iter().map(Branch::newest);
        let worlds = worlds.chain(player.rerun().and_then(|rerun| rerun.what_if.world()));
        let file_bytes: u64 = worlds.map(World::file_bytes).sum();
        let allowed = |limits: Limits| limits.checkpoint_bytes + file_bytes / 2 * 3;
        self.limits.is_some_and(|limits| (limits.used_memory)() > allowed(limits))
    }

    /// Returns the limit for files, if it forbids the next event.
    pub(crate) fn exceeded(&mut self, player: &Player) -> Option<Limit> {
        let limits = self.limits?;
        self.accepted_bytes = self.accepted_bytes.min(player.timeline.newest().file_bytes());
        let world = growing_world(player)?;
        // The writes that a stopped load has already sent get room to finish.
        let has_load = world.clients().workloads().next().is_some();
        let slack_bytes = if has_load { 0 } else { limits.file_bytes / 4 };
        let is_over = self.accepted_bytes > limits.file_bytes;
        let tolerated = if is_over { self.accepted_bytes + slack_bytes } else { limits.file_bytes };
        (world.file_bytes() > tolerated.min(limits.file_bytes_max))
            .then_some(Limit::Files(limits.file_bytes))
    }

    /// Notes that the run has paused, and the limit that the page should show.
    pub(crate) fn pause(&mut self, player: &Player, limit: Option<Limit>) {
        self.accepted_bytes = player.timeline.newest().file_bytes();
        self.reached = limit.zip(Some(player.shown().time()));
    }

    /// Returns that limit, until the run shows another time.
    pub(crate) fn reached(&self, player: &Player) -> Option<Limit> {
        let (limit, time) = self.reached?;
        (time == player.shown().time()).then_some(limit)
    }
}

/// Returns the world that the next event changes, unless it replays what has fitted before.
fn growing_world(player: &Player) -> Option<&World> {
    match player.goal() {
        Some(Goal::Branch(..) | Goal::Stored) => None,
        Some(Goal::Edit(rerun)) => rerun.what_if.world(),
        Some(_) | None => (!player.is_earlier()).then(|| player.shown()),
    }
}
