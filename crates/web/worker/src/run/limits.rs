//! Pauses a run at a [`Limit`], before it outgrows the worker's memory or what a reload can open.
//!
//! A run that has paused at the limit for files goes on until they grow further. The user can therefore still read
//! from it, stop its load and delete its files. Before a run pauses for lack of memory, it gives up its checkpoints.

use phrase::Say as _;
use sim::engine::Settings;
use sim::world::World;
use web_protocol::{Limit, Refusal};

use super::{Reply, Run};

/// The limits of a run.
#[derive(Clone, Copy)]
pub struct Limits {
    /// The size of its files at which it pauses. ZooKeeper gets half of it.
    pub file_bytes: u64,
    /// The size of its files at which it does not go on.
    pub file_bytes_max: u64,
    /// The memory in use at which it pauses.
    pub memory_bytes: u64,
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
            used_memory,
        }
    }
}

/// How a run stands towards its limits.
#[derive(Default)]
pub(super) struct Growth {
    limits: Option<Limits>,
    /// The size of the files when the run opened or last paused at their limit, or their lowest size since.
    accepted_bytes: u64,
    /// The limit at which the run has paused, and the time that it showed then. Saving can finish that nanosecond.
    reached: Option<(Limit, u64)>,
}

impl Run {
    /// Sets the limits. A run has none before.
    pub fn set_limits(&mut self, mut limits: Limits) {
        if matches!(self.world().spec().engine, Settings::Zookeeper(_)) {
            limits.file_bytes /= 2;
        }
        self.growth.limits = Some(limits);
        self.growth.accepted_bytes = self.world().file_bytes();
    }

    /// Returns the size of the files at which the run pauses.
    pub(super) fn file_limit(&self) -> Option<u64> {
        self.growth.limits.map(|limits| limits.file_bytes)
    }

    /// Returns the limit at which the run has paused, until it shows another time.
    pub(super) fn reached_limit(&self) -> Option<Limit> {
        let (limit, at_ns) = self.growth.reached?;
        (at_ns == self.shown().now_ns() && !self.is_moving()).then_some(limit)
    }

    /// Returns the limit that forbids the next event.
    pub(super) fn exceeded_limit(&mut self) -> Option<Limit> {
        let limits = self.growth.limits?;
        if !self.make_room() {
            return Some(Limit::Memory);
        }
        self.growth.accepted_bytes = self.growth.accepted_bytes.min(self.world().file_bytes());
        let world = self.growing_world()?;
        // The writes that a stopped load has already sent get room to finish.
        let has_load = world.clients().workloads().next().is_some();
        let slack_bytes = if has_load { 0 } else { limits.file_bytes / 4 };
        let is_over = self.growth.accepted_bytes > limits.file_bytes;
        let tolerated =
            if is_over { self.growth.accepted_bytes + slack_bytes } else { limits.file_bytes };
        (world.file_bytes() > tolerated.min(limits.file_bytes_max))
            .then_some(Limit::Files(limits.file_bytes))
    }

    /// Returns the world that the next event changes, unless it replays what has fitted before.
    fn growing_world(&self) -> Option<&World> {
        match self.mode.goal() {
            Some(goal) if goal.opens.is_some() => None,
            Some(goal) if goal.rerun.is_some() => goal.rerun.as_ref()?.world(),
            Some(_) | None => (!self.timeline.is_earlier()).then(|| self.world()),
        }
    }

    /// Frees memory that only saves time, until the worker is within its limit. Returns whether it is.
    pub(super) fn make_room(&mut self) -> bool {
        let Some(limits) = self.growth.limits else { return true };
        while (limits.used_memory)() > limits.memory_bytes {
            self.steps.stop_looking_ahead();
            let has_freed = self.timeline.free_memory();
            if !has_freed && !self.mode.free_memory() {
                return false;
            }
        }
        true
    }

    /// Pauses, and refuses every request that waits for later events.
    pub(super) fn stop_at(&mut self, limit: Limit) -> Vec<Reply> {
        let is_replay = self.is_rerunning() || self.opening_branch().is_some();
        let message = if is_replay { limit.ended_replay() } else { limit.say() };
        let driven = self.asks.extract_if(.., |ask| ask.drive).map(|ask| ask.id);
        let mut ids: Vec<_> = driven.collect();
        let seek = self.mode.end_seek();
        let is_explained = is_replay && seek.is_some();
        ids.extend(seek);
        self.pause();
        self.playhead.move_to(self.shown().now_ns());
        self.growth.accepted_bytes = self.world().file_bytes();
        self.growth.reached = (!is_explained).then(|| (limit, self.shown().now_ns()));
        let refusal = Refusal::NotPossible { message };
        ids.into_iter().map(|id| (id, Err(refusal.clone()))).collect()
    }
}
