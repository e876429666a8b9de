//! The copies of a world from which a timeline replays.
//!
//! Checkpoints are spaced by [work](work_between), so that the replay to any point takes less than a twentieth of the
//! run. They get closer towards the point that the user sees, so that a step back is quick. After each one, the world
//! must copy whatever it changes, so a seek makes close checkpoints only near its destination.

use std::sync::Arc;

use sim::world::World;

use super::Wanted;

/// The work between the closest checkpoints of a small cluster: about 2,500 events of a load.
const CLOSEST_WORK: u64 = 8_000;
/// The gap between two checkpoints is at most this part of the run.
const GAPS_MIN: u64 = 22;
/// The events between two looks at whether a checkpoint is due.
const EVENTS_PER_LOOK: u64 = 64;
/// An operation costs about as much as this many events of an idle cluster, apart from its own events and writes.
const OPERATION_WORK: u64 = 32;
/// Writing this many bytes costs about as much as one such event.
const BYTES_PER_WORK: u64 = 512;

/// The checkpoints of one run, in event order. The first is never dropped.
#[derive(Clone)]
pub(super) struct Checkpoints(Vec<Arc<World>>);

impl Checkpoints {
    pub(super) fn new(first: &World) -> Checkpoints {
        Checkpoints(vec![Arc::new(first.clone())])
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn first(&self) -> &World {
        &self.0[0]
    }

    /// Lists all checkpoints but the first.
    pub(super) fn later(&self) -> impl DoubleEndedIterator<Item = &World> {
        self.0[1..].iter().map(Arc::as_ref)
    }

    /// Returns the last checkpoint for which `is_before` is true, or else the first checkpoint.
    pub(super) fn last(&self, is_before: impl Fn(&World) -> bool) -> &Arc<World> {
        let place = self.0.partition_point(|checkpoint| is_before(checkpoint));
        &self.0[place.saturating_sub(1)]
    }

    /// Drops the checkpoints after an event.
    pub(super) fn cut(&mut self, event: u64) {
        self.0.retain(|checkpoint| checkpoint.event() <= event);
    }

    /// Adds a checkpoint after all others.
    pub(super) fn push(&mut self, checkpoint: Arc<World>) {
        self.0.push(checkpoint);
    }

    /// Adds a checkpoint of a world that has just run an event, if one is due. `newest` is the run's latest world.
    #[inline]
    pub(super) fn follow(&mut self, world: &World, newest: &World, destination: Option<&Wanted>) {
        if world.event().is_multiple_of(EVENTS_PER_LOOK) {
            self.add_if_due(world, newest, destination);
        }
    }

    fn add_if_due(&mut self, world: &World, newest: &World, destination: Option<&Wanted>) {
        let place = self.0.partition_point(|checkpoint| checkpoint.event() <= world.event());
        let previous = &self.0[place - 1];
        let spacing = self.spacing([world, newest]);
        let is_close = destination.is_none_or(|wanted| wanted.is_halfway(previous, world));
        let wanted = if is_close { spacing.closest } else { spacing.widest };
        let next = self.0.get(place);
        let has_room = next.is_none_or(|next| {
            work_between(world, next) >= spacing.closest && work_between(previous, next) > wanted
        });
        if !has_room || work_between(previous, world) < wanted {
            return;
        }
        self.0.insert(place, Arc::new(world.checkpoint()));
        while let Some((place, _)) = self.least_useful(&spacing).filter(|(_, it)| *it <= 100) {
            self.0.remove(place);
        }
    }

    /// Drops the checkpoint that saves the least time, and returns whether there was one besides the first.
    pub(super) fn drop_one(&mut self, shown: &World, newest: &World) -> bool {
        let least = self.least_useful(&self.spacing([shown, newest])).map(|(place, _)| place);
        let place = least.unwrap_or(self.0.len() - 1);
        (place > 0).then(|| self.0.remove(place)).is_some()
    }

    /// Returns the checkpoint whose neighbors are closest, with their distance in percent of what is allowed there.
    fn least_useful(&self, spacing: &Spacing<'_>) -> Option<(usize, u64)> {
        let percent = |around: &[Arc<World>]| {
            100 * work_between(&around[0], &around[2]) / spacing.allowed(&around[0], &around[2])
        };
        (1..).zip(self.0.windows(3).map(percent)).min_by_key(|(_, percent)| *percent)
    }

    fn spacing<'a>(&self, watched: [&'a World; 2]) -> Spacing<'a> {
        // A checkpoint copies a part of every server, but an event runs only one.
        let closest = CLOSEST_WORK * (watched[0].machines().len() as u64 / 5).clamp(1, 4);
        let widest = (work_between(self.first(), watched[1]) / GAPS_MIN).max(closest);
        Spacing { closest, widest, watched }
    }
}

/// The work that may be between two checkpoints.
struct Spacing<'a> {
    closest: u64,
    widest: u64,
    /// The world that runs or is shown, and the latest one.
    watched: [&'a World; 2],
}

impl Spacing<'_> {
    /// A gap may be as wide as its distance from the nearest world that is watched.
    fn allowed(&self, from: &World, to: &World) -> u64 {
        let distance = |world: &World| work_between(to, world).max(work_between(world, from));
        let [one, other] = self.watched.map(distance);
        one.min(other).clamp(self.closest, self.widest)
    }
}

/// Estimates the cost of running from one world to a later one, in events of an idle cluster.
fn work_between(from: &World, to: &World) -> u64 {
    let counts = |world: &World| {
        let written_bytes: u64 = world.disks().map(disk::Disk::written_bytes).sum();
        let operations = world.operations().acknowledged;
        [world.event(), operations * OPERATION_WORK, written_bytes / BYTES_PER_WORK]
    };
    if to.event() <= from.event() {
        return 0;
    }
    // A disk counts from 0 again after a reload.
    counts(to).into_iter().zip(counts(from)).map(|(to, from)| to.saturating_sub(from)).sum()
}
