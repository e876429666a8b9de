//! The `crash … during` fault: cuts the power when a server reaches one of the [`POINTS`].
//!
//! The crash stays armed across server restarts until it fires or `disarm` cancels it.

use std::fmt;

use phrase::{say, text};
use serde::{Deserialize, Serialize};

use super::points::{Occurrence, POINTS, Point, Trigger};
use super::{Crash, Disarm, Draw, Kind, Pause, Restart, Survival};
use crate::machine::Survivors;
use crate::scenario::Target;
use crate::scenario::error::Problem;
use crate::scenario::word::Words;

/// A power cut at a crash point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrashDuring {
    /// The affected machine. `all` arms each machine separately.
    pub target: Target,
    /// Which unsynced writes survive.
    pub survivors: Survivors,
    /// An index into [`POINTS`].
    point: PointId,
    /// Which occurrence of the point triggers the crash, counted from 1.
    pub nth: u32,
}

/// An index into the table of crash points. Deserialization rejects an invalid index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "u32", into = "u32")]
pub(crate) struct PointId(u32);

impl TryFrom<u32> for PointId {
    type Error = &'static str;

    fn try_from(place: u32) -> Result<PointId, &'static str> {
        if (place as usize) < POINTS.len() { Ok(PointId(place)) } else { Err("no such point") }
    }
}

impl From<PointId> for u32 {
    fn from(point: PointId) -> u32 {
        point.0
    }
}

impl PointId {
    pub(crate) fn point(self) -> &'static Point {
        &POINTS[self.0 as usize]
    }

    fn of(name: &str) -> Option<PointId> {
        let place = POINTS.iter().position(|point| point.name == name)?;
        u32::try_from(place).ok().map(PointId)
    }
}

pub(super) static KIND: Kind =
    Kind { name: "crash during", survival: Survival::Survived, verb: None, draw: None };

/// Restarts the server repeatedly until the time slot ends. Frequently reached points get several attempts, because the
/// effect depends on what else is happening.
pub(super) fn draw(plan: &mut Draw, point: &Point) {
    let needs_snapshots = matches!(point.occurs, Occurrence::Snapshot | Occurrence::FallenBehind);
    if needs_snapshots && !plan.sees_snapshots() || plan.members() < point.members_min {
        return;
    }
    if matches!(point.trigger, Trigger::Operation) && plan.layout().disk_point(point.name).is_none()
    {
        return;
    }
    let (windows, length_ms) = match (plan.insists(), point.occurs) {
        (true, Occurrence::FallenBehind) => (1, 5_000..6_500),
        (false, Occurrence::FallenBehind) => (1, 6_500..8_500),
        (true, Occurrence::Often) => (1, 500..1_500),
        (true, _) => (1, 1_500..3_500),
        (false, Occurrence::Often) => (4, 1_500..4_000),
        (false, _) => (3, 2_000..4_500),
    };
    if plan.insists() || matches!(point.occurs, Occurrence::Leaderless | Occurrence::FallenBehind) {
        for (mut from_ns, until_ns) in plan.blackouts(windows, length_ms) {
            if point.occurs == Occurrence::FallenBehind {
                from_ns = falls_behind(plan, from_ns, until_ns);
            }
            wait_at(plan, point, Target::All, from_ns, until_ns);
        }
    } else {
        for (node, from_ns, until_ns) in plan.outages(windows, length_ms) {
            wait_at(plan, point, Target::Node(node), from_ns, until_ns);
        }
    }
}

/// Pauses a server until the others have taken a snapshot, and returns the time at which it resumes. A server that was
/// down would soon be removed from the cluster. A leader that sent a snapshot recently keeps its log unless it also
/// restarts.
fn falls_behind(plan: &mut Draw, from_ns: u64, until_ns: u64) -> u64 {
    let back_ns = until_ns - (until_ns - from_ns) / 4;
    let target = Target::Node(plan.node());
    plan.at(from_ns, Pause { target });
    let (target, survivors) = (Target::All, Survivors::Everything);
    plan.at(back_ns, Crash { target, survivors, at_disk_operation: None });
    plan.at(back_ns, Restart { target });
    back_ns
}

fn wait_at(plan: &mut Draw, point: &Point, target: Target, from_ns: u64, until_ns: u64) {
    let survivors = plan.survivors();
    let times = if plan.insists() { &[1] } else { point.times };
    let nth = plan.one_of(times);
    let place = PointId::of(point.name).expect("it is in the table");
    plan.at(from_ns, CrashDuring { target, survivors, point: place, nth });
    let gone = match point.occurs {
        Occurrence::Leaderless => Some(Target::Leader),
        Occurrence::Restarted => Some(target),
        Occurrence::Often
        | Occurrence::Seldom
        | Occurrence::Snapshot
        | Occurrence::FallenBehind => None,
    };
    if let Some(target) = gone {
        plan.at(from_ns + 1, Crash { target, survivors, at_disk_operation: None });
    }
    let mut at_ns = from_ns;
    while at_ns < until_ns {
        at_ns += plan.milliseconds(300..2_000);
        plan.at(at_ns.min(until_ns), Restart { target });
    }
    plan.at(until_ns, Disarm { target });
}

impl CrashDuring {
    /// Returns the crash point.
    pub fn point(&self) -> &'static Point {
        self.point.point()
    }

    pub(crate) fn point_id(&self) -> PointId {
        self.point
    }

    /// Parses the arguments after `during`.
    pub(super) fn parse(
        words: &mut Words,
        target: Target,
        survivors: Option<Survivors>,
    ) -> Result<CrashDuring, Problem> {
        let names = || POINTS.iter().map(|point| point.name);
        let expected = say!("expected" => "one of {}", names().collect::<Vec<_>>().join(", "));
        let word = words.expect(&expected)?;
        let point = PointId::of(&word.text).ok_or_else(|| {
            word.problem(text!("problem" => "unknown crash point"), &expected)
                .suggest(&word.text, names())
        })?;
        let mut nth = 1;
        if words.take_if("nth") {
            nth = words.expect(text!("expected" => "a number"))?.number_in(
                1,
                1_000_000,
                text!("expected" => "a number"),
            )?;
        }
        let survivors = Survivors::or_take(survivors, words)?;
        Ok(CrashDuring { target, survivors, point, nth: crate::scenario::small(nth) })
    }
}

impl fmt::Display for CrashDuring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "crash {} during {}", self.target, self.point().name)?;
        if self.nth > 1 {
            write!(f, " nth {}", self.nth)?;
        }
        self.survivors.fmt(f)
    }
}
