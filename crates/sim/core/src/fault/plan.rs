//! Helpers for drawing a random fault plan: time windows, an outage budget and random choices.
//!
//! Each fault has its own random stream, keyed by its name and the plan's start time, so adding a fault does not change
//! the choices of other faults. All faults share the outage budget: at most a minority of the current members is down
//! at a time, or the only member of a one-member cluster. A blackout is the exception, and has its time slot to itself.
//!
//! Faults draw in two rounds, so that no fault uses up the budget. In the first round, each fault gets one slot, in an
//! order shuffled by the seed; a fault without a slot does not count as injected. In the second round, each fault draws
//! as many more slots as fit.

use std::ops::Range;

use files::checksum::crc32c;

use super::{DiskMend, Fault};
use crate::base::{MILLISECOND_NS, Node, SECOND_NS};
use crate::engine::Layout;
use crate::machine::Survivors;
use crate::rng::{Consumer, Stream};
use crate::rule::{Kinds, Links, MessageKind, Selector};
use crate::scenario::{ClusterSpec, Target};

/// Plan times are whole milliseconds after the plan's start, for readability.
const GRAIN_NS: u64 = MILLISECOND_NS;
/// With more entries than this between snapshots, a one-minute plan sees no snapshot.
const SNAPSHOT_COUNT_MAX: u64 = 500;
/// The number of attempts to place an outage before it is skipped.
const ATTEMPTS: usize = 6;
/// The number of attempts to place a fault's first slot, without which the fault is not injected.
const ATTEMPTS_FIRST: usize = 60;
/// One rule in this many is limited to one of the sets of message kinds below.
const KINDS_ONE_IN: usize = 3;
const KINDS: [&[MessageKind]; 5] = [
    &[MessageKind::Append],
    &[MessageKind::AppendResponse],
    &[MessageKind::Heartbeat, MessageKind::HeartbeatResponse],
    &[MessageKind::Vote, MessageKind::VoteResponse],
    &[MessageKind::Snapshot],
];
/// The fault that needs the longest first slot.
const LONGEST: &str = "crash during snapshot-receive";
/// The factor by which a plan tries harder when it retries faults that had no effect.
const INSISTENCE: usize = 6;
/// The time that a server may need to recover after its outage.
const RECOVERY_NS: u64 = SECOND_NS;

/// A planned outage.
#[derive(Clone, Copy)]
struct Outage {
    /// The affected server, or `None` for all servers.
    node: Option<Node>,
    from_ns: u64,
    until_ns: u64,
}

/// The inputs for drawing a plan.
pub(crate) struct PlanInputs {
    pub(super) from_ns: u64,
    pub(super) until_ns: u64,
    /// The members at the time of drawing.
    pub(super) members: Vec<Node>,
    /// Exactly these faults, or a random selection if `None`.
    pub(super) only: Option<Vec<String>>,
    /// Whether these faults are being retried, and are therefore drawn more aggressively.
    pub(super) insists: bool,
    /// The start position in the plan's random streams.
    pub(super) stretch: u128,
}

/// A plan that is being drawn.
pub(crate) struct Draw {
    seed: u64,
    layout: &'static Layout,
    sees_snapshots: bool,
    inputs: PlanInputs,
    stream: Stream,
    /// Whether the current fault has its first slot. `None` in the second round.
    has_place: Option<bool>,
    outages: Vec<Outage>,
    actions: Vec<(u64, Fault)>,
}

impl Draw {
    pub(super) fn new(spec: &ClusterSpec, inputs: PlanInputs) -> Draw {
        let seed = spec.seed;
        let sees_snapshots = spec.engine.flags().snapshot_entries() <= SNAPSHOT_COUNT_MAX;
        let stream = Stream::new(seed, Consumer::Plan(0));
        let (outages, actions) = (Vec::new(), Vec::new());
        let layout = &spec.engine.engine().layout;
        Draw { seed, layout, sees_snapshots, inputs, stream, has_place: None, outages, actions }
    }

    /// Returns the drawn faults in time order.
    pub(super) fn into_actions(mut self) -> Vec<(u64, Fault)> {
        ordered::sort_by_key(&mut self.actions, |(at_ns, _)| *at_ns);
        self.actions
    }

    /// Draws the enabled faults: the listed faults first, then the default faults in an order that does not depend on
    /// the list.
    pub(super) fn draw_all(
        &mut self,
        asked: Vec<&'static str>,
        mut usual: Vec<&'static str>,
        draw: fn(&mut Draw, &str),
    ) {
        self.take_up("order", 0);
        self.shuffle(&mut usual);
        // Place the longest fault first, while there is still room.
        if let Some(place) = usual.iter().position(|name| *name == LONGEST) {
            usual.swap(0, place);
        }
        let mut names = [asked, usual].concat();
        names.retain(|name| {
            self.take_up(name, 0);
            self.has_place = Some(false);
            if self.is_on(name) {
                draw(self, name);
            }
            self.has_place == Some(true)
        });
        self.has_place = None;
        for name in names {
            self.take_up(name, 1);
            draw(self, name);
        }
    }

    /// Switches to a fault's random stream for the given round.
    pub(super) fn take_up(&mut self, name: &str, round: u128) {
        let consumer = Consumer::Plan(crc32c(name.as_bytes()));
        let position = u128::from(self.inputs.from_ns) << 10 | round << 9;
        let position = self.inputs.stretch + position;
        self.stream = Stream::at(self.seed, consumer, position);
    }

    fn is_on(&mut self, name: &str) -> bool {
        let by_chance = self.below(2) == 1;
        self.inputs.only.as_ref().map_or(by_chance, |only| only.iter().any(|one| one == name))
    }

    /// Returns the servers' file layout.
    pub(super) fn layout(&self) -> &'static Layout {
        self.layout
    }

    /// Returns the number of members.
    pub(super) fn members(&self) -> usize {
        self.inputs.members.len()
    }

    /// Whether the plan retries faults that had no effect.
    pub(super) fn insists(&self) -> bool {
        self.inputs.insists
    }

    /// Whether the cluster takes snapshots often enough for a plan to see some.
    pub(super) fn sees_snapshots(&self) -> bool {
        self.sees_snapshots
    }

    /// Schedules a fault.
    pub(super) fn at(&mut self, at_ns: u64, fault: impl Into<Fault>) {
        self.actions.push((at_ns, fault.into()));
    }

    /// Draws `per_minute` non-overlapping windows per minute, and at least one. Returns their start and end times.
    /// Windows do not count against the outage budget.
    pub(super) fn windows(&mut self, per_minute: u64, length_ms: Range<u64>) -> Vec<(u64, u64)> {
        if self.has_place.is_some() {
            self.has_place = Some(true);
            return Vec::new();
        }
        let slices = self.slices(per_minute);
        slices.iter().map(|slice| self.window(slice, &length_ms)).collect()
    }

    /// Like `windows`, and reserves a server that may be down during each window.
    pub(super) fn outages(
        &mut self,
        per_minute: u64,
        length_ms: Range<u64>,
    ) -> Vec<(Node, u64, u64)> {
        let places = self.places(per_minute, &length_ms, true);
        places.into_iter().filter_map(|one| Some((one.node?, one.from_ns, one.until_ns))).collect()
    }

    /// Like `windows`, and any or all servers may be down during each window.
    pub(super) fn blackouts(&mut self, per_minute: u64, length_ms: Range<u64>) -> Vec<(u64, u64)> {
        let places = self.places(per_minute, &length_ms, false);
        places.into_iter().map(|one| (one.from_ns, one.until_ns)).collect()
    }

    fn places(&mut self, per_minute: u64, length_ms: &Range<u64>, is_of_one: bool) -> Vec<Outage> {
        let (slices, attempts) = match self.has_place {
            None => (self.slices(per_minute), ATTEMPTS),
            Some(false) => {
                let whole = self.inputs.from_ns..self.inputs.until_ns;
                (std::iter::once(whole).collect(), ATTEMPTS_FIRST)
            }
            Some(true) => return Vec::new(),
        };
        let mut places = Vec::new();
        for slice in slices {
            let place = (0..attempts).find_map(|_| {
                let (from_ns, until_ns) = self.window(&slice, length_ms);
                let node = is_of_one.then(|| self.node());
                self.reserve(Outage { node, from_ns, until_ns })
            });
            places.extend(place);
        }
        self.has_place = self.has_place.map(|_| !places.is_empty());
        places
    }

    /// Divides the plan's duration into equal slices.
    fn slices(&self, per_minute: u64) -> Vec<Range<u64>> {
        let PlanInputs { from_ns, until_ns, insists, .. } = self.inputs;
        let whole_ns = until_ns - from_ns;
        let per_minute = if insists { per_minute * INSISTENCE as u64 } else { per_minute };
        let count = (whole_ns * per_minute / (60 * SECOND_NS)).clamp(1, 1_000);
        let part_ns = whole_ns / count / GRAIN_NS * GRAIN_NS;
        (0..count).map(|n| from_ns + n * part_ns..from_ns + (n + 1) * part_ns).collect()
    }

    /// Draws a window that lies strictly inside a slice.
    fn window(&mut self, slice: &Range<u64>, length_ms: &Range<u64>) -> (u64, u64) {
        let room_ms = (slice.end - slice.start) / GRAIN_NS;
        let length_ms = self.milliseconds(length_ms.clone()) / GRAIN_NS;
        let length_ms = length_ms.clamp(1, room_ms.saturating_sub(2).max(1));
        let start_ms = 1 + self.stream.below(room_ms.saturating_sub(length_ms).max(1));
        let from_ns = slice.start + start_ms * GRAIN_NS;
        (from_ns, from_ns + length_ms * GRAIN_NS)
    }

    /// Reserves the outage and returns it, if it fits the budget.
    fn reserve(&mut self, outage: Outage) -> Option<Outage> {
        let until_ns = outage.until_ns + RECOVERY_NS;
        let overlaps =
            |other: &&Outage| other.from_ns <= until_ns && outage.from_ns <= other.until_ns;
        let at_once: Vec<&Outage> = self.outages.iter().filter(overlaps).collect();
        let may_fail = self.members().saturating_sub(1) / 2;
        let fits = match outage.node {
            None => at_once.is_empty(),
            Some(node) => {
                at_once.len() < may_fail.max(1)
                    && at_once.iter().all(|other| other.node.is_some_and(|one| one != node))
            }
        };
        if fits {
            self.outages.push(Outage { until_ns, ..outage });
        }
        fits.then_some(outage)
    }

    /// Schedules a disk repair.
    pub(super) fn repaired(&mut self, node: Node, at_ns: u64) {
        self.at(at_ns, DiskMend { target: Target::Node(node) });
    }

    // ---- choices ----

    pub(super) fn below(&mut self, bound: usize) -> usize {
        let drawn = self.stream.below(bound as u64);
        usize::try_from(drawn).expect("below a usize")
    }

    pub(super) fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// Draws a duration from a range of milliseconds, and returns it in nanoseconds.
    pub(super) fn milliseconds(&mut self, span: Range<u64>) -> u64 {
        (span.start + self.stream.below(span.end - span.start)) * GRAIN_NS
    }

    pub(super) fn node(&mut self) -> Node {
        let place = self.below(self.members());
        self.inputs.members[place]
    }

    pub(super) fn shuffled(&mut self) -> Vec<Node> {
        let mut nodes = self.inputs.members.clone();
        self.shuffle(&mut nodes);
        nodes
    }

    fn shuffle<T>(&mut self, things: &mut [T]) {
        for left in (1..things.len()).rev() {
            let other = self.below(left + 1);
            things.swap(left, other);
        }
    }

    /// Draws all links, one server's links, or a single link.
    pub(super) fn links(&mut self) -> Links {
        let nodes = self.shuffled();
        match (self.below(4), nodes.as_slice()) {
            (0, [one, ..]) => Links::Of(*one),
            (1, [one, other, ..]) => Links::From(*one, *other),
            (2, [one, other, ..]) => Links::Between(*one, *other),
            _ => Links::All,
        }
    }

    /// Draws the messages that a rule affects: some links, and sometimes only some message kinds.
    pub(super) fn messages(&mut self) -> Selector {
        let links = self.links();
        let is_choosy = self.below(KINDS_ONE_IN) == 0;
        let kinds = if is_choosy { Kinds::of(self.one_of(&KINDS)) } else { Kinds::ALL };
        Selector { links, kinds }
    }

    pub(super) fn survivors(&mut self) -> Survivors {
        self.one_of(&[
            Survivors::Nothing,
            Survivors::Torn,
            Survivors::Torn,
            Survivors::Reordered,
            Survivors::Nameless,
            Survivors::Everything,
        ])
    }
}
