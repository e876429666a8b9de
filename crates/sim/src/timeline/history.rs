//! The past of one run: some of its moments, and the marks of what happened.
//!
//! A world shares most of its memory with its clones, so some of them are kept, and any other moment is played from
//! the nearest one before it. The recent ones stand close; the older they are, the farther apart.

use std::sync::Arc;

use phrase::say;

use crate::check::Violation;
use crate::trace::{Mark, MarkKind};
use crate::world::World;

/// Events from one kept moment to the next: what a browser plays in a tenth of a second.
const SPACING: u64 = 2_048;
/// Moments that are kept. With the spacing, a busy minute has them all.
pub const MOMENTS_MAX: usize = 60;
/// The same of a world with much on its disks, however much that is.
const MOMENTS_MIN: u64 = 12;
/// Bytes on the disks of all kept moments together. They share most of them, but a large database that is written all over
/// shares little.
const DISK_BYTES_MAX: u64 = 1 << 30;
/// Marks that are kept; the oldest go first.
const MARKS_MAX: usize = 2_000;

/// See the module.
#[derive(Clone)]
pub struct History {
    /// By event; the first one stays.
    moments: Vec<Arc<World>>,
    /// By event.
    marks: Vec<Arc<Mark>>,
    /// Broken promises that have their mark.
    violations: usize,
    /// Where the run was taken up again, if it did not begin here.
    resumed: u64,
}

impl History {
    /// Begins the history of a run with this world, which may have been resumed at a later event.
    pub(super) fn new(first: &World, resumed: u64) -> History {
        let moments = vec![Arc::new(first.clone())];
        History { moments, marks: Vec::new(), violations: 0, resumed }
    }

    pub(super) fn marks(&self) -> &[Arc<Mark>] {
        &self.marks
    }

    pub(super) fn first(&self) -> &World {
        &self.moments[0]
    }

    pub(super) fn resumed(&self) -> u64 {
        self.resumed
    }

    /// The run went on.
    pub(super) fn note(&mut self, world: &mut World) {
        let marks = world.take_marks();
        self.insert(marks);
        self.note_violations(world);
        self.keep(world);
    }

    /// The run of before a resume went on.
    pub(super) fn note_recalled(&mut self, world: &mut World) {
        let marks = world.take_marks();
        self.insert(marks);
        self.keep(world);
    }

    fn note_violations(&mut self, world: &World) {
        let violations = world.checks().found().violations();
        let new = violations.iter().skip(self.violations).map(mark_of).collect();
        self.violations = violations.len();
        self.insert(new);
    }

    fn insert(&mut self, marks: Vec<Mark>) {
        for mark in marks {
            let place = self.marks.partition_point(|other| other.event <= mark.event);
            // What was done stands for what it did at once.
            match place.checked_sub(1).map(|last| &mut self.marks[last]) {
                Some(last) if last.event == mark.event && last.kind == MarkKind::Act => {
                    *last = Arc::new(Mark { kind: mark.kind, ..Mark::clone(last) });
                }
                _ => self.marks.insert(place, Arc::new(mark)),
            }
        }
        let surplus = self.marks.len().saturating_sub(MARKS_MAX);
        self.marks.drain(..surplus);
    }

    /// Keeps a moment if none is near.
    pub(super) fn keep(&mut self, world: &World) {
        let event = world.event();
        let place = self.moments.partition_point(|moment| moment.event() <= event);
        let is_far = |moment: &Arc<World>| moment.event().abs_diff(event) >= SPACING;
        if self.moments[place - 1..].iter().take(2).all(is_far) {
            self.moments.insert(place, Arc::new(world.clone()));
            let most = moments_max(world);
            while self.moments.len() > most {
                self.thin();
            }
        }
    }

    /// Lets go of the moment that is missed least: its neighbours are close for its age.
    fn thin(&mut self) {
        let newest = self.moments.last().map_or(0, |moment| moment.event());
        let cost = |place: usize| {
            let at = |place: usize| self.moments[place].event();
            let (gap, age) = (at(place + 1) - at(place - 1), newest - at(place) + SPACING);
            (gap << 20) / age
        };
        let least = (1..self.moments.len() - 1).min_by_key(|place| cost(*place));
        self.moments.remove(least.expect("there are more than two"));
    }

    /// The last kept moment that lies before something; the first one if none does.
    pub(super) fn last(&self, is_before: impl Fn(&World) -> bool) -> &Arc<World> {
        let place = self.moments.partition_point(|moment| is_before(moment));
        &self.moments[place.saturating_sub(1)]
    }

    /// Forgets what lies after a moment of the run.
    pub(super) fn cut(&mut self, last: &World) {
        self.moments.retain(|moment| moment.event() <= last.event());
        self.marks.retain(|mark| mark.event <= last.event());
        self.violations = last.checks().found().violations().len();
    }
}

/// How many moments of such a world are kept.
fn moments_max(world: &World) -> usize {
    let bytes: u64 = world.machines().iter().map(|machine| machine.disk.used_bytes()).sum();
    let most = (DISK_BYTES_MAX / bytes.max(1)).max(MOMENTS_MIN);
    usize::try_from(most).unwrap_or(MOMENTS_MAX).min(MOMENTS_MAX)
}

fn mark_of(violation: &Violation) -> Mark {
    Mark {
        event: violation.event,
        at_ns: violation.virtual_ns,
        kind: MarkKind::Violation,
        node: violation.nodes.first().copied(),
        text: say!("breaks {}: {}", violation.promise.id(), violation.detail),
    }
}
