//! The ways to cut the power at a crash point, and the scenario lines that do it.

use std::ops::Range;

use sim::base::Node;
use sim::fault::{Crash, Fault, Reseed};
use sim::machine::{Machine, Survivors};
use sim::scenario::{Action, Target};
use sim::trace::TraceEvent;
use sim::world::World;

use super::survey::Point;

/// With at most this many unsynced writes on all servers together, every subset is tried.
const FEW_WRITES: u64 = 4;

/// One round of samples, for more writes. Each has another seed, and the seed 0 is the run's own.
const SAMPLES: [Survivors; 8] = [
    Survivors::Torn,
    Survivors::Reordered,
    Survivors::Nameless,
    Survivors::Torn,
    Survivors::Reordered,
    Survivors::Torn,
    Survivors::Reordered,
    Survivors::Torn,
];

/// Which unsynced writes survive a power cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cut {
    /// The same rule applies to all servers. Its random choices come from this seed.
    Alike(Survivors, u32),
    /// The set of writes that survive on each server, one bit each.
    Subset(Vec<(Node, u32)>),
}

/// The number of unsynced writes that a power cut has met on each server.
pub(super) type Unsynced = Vec<(Node, u64)>;

impl Cut {
    /// No write survives.
    pub const LOST: Cut = Cut::Alike(Survivors::Nothing, 0);
    /// Every write survives.
    pub const KEPT: Cut = Cut::Alike(Survivors::Everything, 0);

    /// Lists every subset of the writes. Returns `None` if there are too many writes.
    pub fn subsets(unsynced: &Unsynced) -> Option<Vec<Cut>> {
        let total = Some(unsynced.iter().map(|(_, count)| count).sum::<u64>())
            .filter(|total| *total <= FEW_WRITES)?;
        let split = |mut bits: u32| {
            let take = |(node, count): &(Node, u64)| {
                let own = bits & ((1 << count) - 1);
                bits >>= count;
                (*node, own)
            };
            Cut::Subset(unsynced.iter().map(take).collect())
        };
        let all = (1 << total) - 1;
        let cut = |bits| match bits {
            0 => Cut::LOST,
            _ if bits == all => Cut::KEPT,
            _ => split(bits),
        };
        Some((0..=all).map(cut).collect())
    }

    /// Lists some rounds of samples. `nameless` has no random choice, so later rounds leave it out.
    pub(super) fn samples(rounds: Range<u32>) -> Vec<Cut> {
        let round = |round: u32| {
            let sample = move |(survivors, seed)| {
                let is_repeated = survivors == Survivors::Nameless && round > 0;
                Cut::Alike(if is_repeated { Survivors::Torn } else { survivors }, seed)
            };
            SAMPLES.into_iter().zip(round << 8..).map(sample)
        };
        rounds.flat_map(round).collect()
    }

    fn survivors(&self, node: Node) -> Survivors {
        match self {
            Cut::Alike(survivors, _) => *survivors,
            Cut::Subset(all) => {
                let bits = all.iter().find(|(own, _)| *own == node).map_or(0, |(_, bits)| *bits);
                if bits == 0 { Survivors::Nothing } else { Survivors::Only(bits) }
            }
        }
    }

    /// Runs a world that is before the point until the power is off. `script` has the lines that it still needs. A
    /// server stops at the point's numbered operation, and all others a nanosecond after the point.
    pub(super) fn apply(
        &self,
        world: &mut World,
        script: &[(u64, Action)],
        point: &Point,
        only: Option<Node>,
    ) -> Unsynced {
        let (at_ns, first_event) = (point.at_ns, world.event() + 1);
        let mut schedule = |at_ns, fault: Fault| world.schedule(at_ns, Action::Fault(fault), 0);
        if let Cut::Alike(_, seed @ 1..) = *self {
            schedule(at_ns, Reseed { seed }.into());
        }
        if let Some((node, number)) = point.node.zip(point.number) {
            let (target, survivors) = (Target::Node(node), self.survivors(node));
            schedule(at_ns, Crash { target, survivors, at_disk_operation: Some(number) }.into());
        }
        for (own_ns, action) in script.iter().filter(|(own_ns, _)| *own_ns <= at_ns) {
            world.schedule(*own_ns, action.clone(), 0);
        }
        world.run_until(at_ns);
        world.cancel_actions();
        for (target, survivors) in self.remaining(world, only) {
            let crash = Crash { target, survivors, at_disk_operation: None };
            world.schedule(at_ns + 1, Action::Fault(crash.into()), 0);
        }
        world.run_until(at_ns + 1);
        let records = world.trace().latest().take_while(|record| record.event >= first_event);
        let count = |what: &TraceEvent| {
            let TraceEvent::PowerCut { node, survived, lost } = what else { return None };
            Some((*node, survived + lost))
        };
        records.filter_map(|record| count(&record.what)).collect()
    }

    /// Lists the power cuts of the machines that are still on.
    fn remaining(&self, world: &World, only: Option<Node>) -> Vec<(Target, Survivors)> {
        let powered =
            world.machines().iter().filter(|machine| machine.has_power()).map(Machine::node);
        let hit: Vec<Node> = powered.filter(|node| only.is_none_or(|only| only == *node)).collect();
        match self {
            Cut::Alike(survivors, _) if hit.len() > 1 => vec![(Target::All, *survivors)],
            Cut::Alike(..) | Cut::Subset(_) => {
                hit.into_iter().map(|node| (Target::Node(node), self.survivors(node))).collect()
            }
        }
    }
}
