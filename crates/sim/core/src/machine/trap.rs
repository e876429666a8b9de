//! Armed crashes, which fire when a server reaches a crash point.

use disk::{Disk, Watch};
use serde::{Deserialize, Serialize};

use super::Milestone;
use crate::engine::{DiskPoint, Engine};
use crate::fault::{CrashDuring, Point, PointId, Trigger};
use crate::machine::Survivors;

/// One armed crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trap {
    point: PointId,
    /// How many more times the server must reach the point. At least 1.
    left: u32,
    survivors: Survivors,
}

/// A crash that has fired.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Closed {
    pub(crate) point: &'static Point,
    pub(crate) survivors: Survivors,
    /// Whether the step's output was sent.
    pub(crate) lets_out: bool,
}

/// All armed crashes on one machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Traps(Vec<Trap>);

impl Traps {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add(&mut self, crash: CrashDuring) {
        let CrashDuring { survivors, nth, .. } = crash;
        self.0.push(Trap { point: crash.point_id(), left: nth.max(1), survivors });
    }

    /// Validates state that was loaded from storage.
    pub(crate) fn is_sound(&self) -> bool {
        self.0.iter().all(|trap| trap.left > 0)
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }

    /// Registers the crashes that wait for a disk operation with the disk.
    pub(crate) fn set_on(&self, engine: &Engine, disk: &mut Disk) {
        disk.watch(self.0.iter().filter_map(|trap| trap.watch(engine)).collect());
    }

    /// Returns the crash whose disk operation tripped the disk, if any. Other crashes keep their counts.
    pub(crate) fn take_tripped(&mut self, engine: &Engine, disk: &Disk) -> Option<Closed> {
        let mut waiting = disk.watches().iter();
        let mut closed = None;
        self.0.retain_mut(|trap| {
            let Some(watch) = trap.watch(engine) else { return true };
            let mut rest = waiting.clone();
            let is_same = |left: &&Watch| {
                (left.operation, left.path_contains) == (watch.operation, watch.path_contains)
            };
            if let Some(left) = rest.next().filter(is_same) {
                trap.left = left.nth;
                waiting = rest;
                return true;
            }
            closed = Some(trap.close(false));
            false
        });
        closed
    }

    /// Returns the first crash that fires on the milestones that a step has passed.
    pub(crate) fn take_reached(&mut self, passed: impl Fn(Milestone) -> bool) -> Option<Closed> {
        let mut closed = None;
        self.0.retain_mut(|trap| {
            let Trigger::Step { milestone, lets_out } = trap.point.point().trigger else {
                return true;
            };
            if closed.is_some() || !passed(milestone) {
                return true;
            }
            trap.left -= 1;
            if trap.left == 0 {
                closed = Some(trap.close(lets_out));
            }
            trap.left > 0
        });
        closed
    }
}

impl Trap {
    /// Returns the disk operation that this crash waits for. `None` if it waits for a milestone, or for an operation
    /// that this engine never performs.
    fn watch(&self, engine: &Engine) -> Option<Watch> {
        let one = engine.layout.disk_point(self.point.point().name)?;
        let DiskPoint { operation, path_contains, .. } = *one;
        Some(Watch { operation, path_contains, nth: self.left })
    }

    fn close(&self, lets_out: bool) -> Closed {
        Closed { point: self.point.point(), survivors: self.survivors, lets_out }
    }
}
