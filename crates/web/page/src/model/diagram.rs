//! Lays out the space-time diagram: a lane for each server and client, and an arrow for each message.
//!
//! Time runs to the right. 10 ms are one unit. A pause of more than 60 ms, in which only routine messages travel, takes
//! three units whatever its length. All lengths are whole CSS pixels.

use std::ops::{Range, RangeInclusive};

use sim_view::{Client, DiagramView, Fate, Hop, Node, Party, Role};

const UNIT_NS: u64 = 10_000_000;
const PAUSE_NS: u64 = 6 * UNIT_NS;
const PAUSE_UNITS: u64 = 3;
/// The width of a unit. If the diagram does not fit at the least width, it scrolls.
const UNIT: RangeInclusive<u64> = 14..=72;
/// In a busy run, a unit widens to give each message this much room, up to `UNIT_BUSY`.
const HOP_ROOM: u64 = 5;
const UNIT_BUSY: u64 = 160;
/// The room after the end, for an arrowhead and a tag.
const END: i32 = 34;
/// The room above the first lane and below the last.
const TOP: i32 = 22;
const BOTTOM: i32 = 40;
const LANE: RangeInclusive<i32> = 20..=110;
const CLIENTS_MAX: usize = 4;
/// Routine messages on one link are at least this far apart. More would merge into a gray area.
const ROUTINE_GAP: i32 = 5;

/// A position in the diagram.
pub(crate) type Point = (i32, i32);

/// A message's line.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Arrow<'a> {
    pub(crate) hop: &'a Hop,
    pub(crate) from: Point,
    pub(crate) to: Point,
    /// Whether the message has come to its end, by arriving or by being lost.
    pub(crate) is_over: bool,
}

/// The positions of everything in a diagram.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Chart<'a> {
    view: &'a DiagramView,
    /// Times with their positions. Between them, time is linear.
    knots: Vec<(u64, i32)>,
    pub(crate) lanes: Vec<Party>,
    lane_height: i32,
}

fn pixels(length: u64) -> i32 {
    i32::try_from(length).unwrap_or(i32::MAX)
}

impl<'a> Chart<'a> {
    /// Lays out a diagram for a viewport. The selected message keeps its real length, also if it is routine.
    pub(crate) fn new(
        view: &'a DiagramView,
        servers: &[Node],
        now_ns: u64,
        picked: Option<u64>,
        (width, height): Point,
    ) -> Chart<'a> {
        let lanes = lanes(view, servers);
        let gaps = pixels(lanes.len().saturating_sub(1).max(1) as u64);
        let lane_height = ((height - TOP - BOTTOM) / gaps).clamp(*LANE.start(), *LANE.end());
        let span = view.since_ns.min(now_ns)..=view.until_ns.max(now_ns);
        Chart { view, knots: knots(view, &span, picked, width), lanes, lane_height }
    }

    pub(crate) fn width(&self) -> i32 {
        self.end().1 + END
    }

    pub(crate) fn height(&self) -> i32 {
        TOP + self.lane_height * pixels(self.lanes.len().saturating_sub(1) as u64) + BOTTOM
    }

    /// Returns the last time and its position.
    pub(crate) fn end(&self) -> (u64, i32) {
        self.knots.last().copied().unwrap_or_default()
    }

    pub(crate) fn x(&self, at_ns: u64) -> i32 {
        let next = self.knots.partition_point(|(own_ns, _)| *own_ns <= at_ns);
        let (Some(&(from_ns, from)), Some(&(to_ns, to))) =
            (self.knots.get(next.wrapping_sub(1)), self.knots.get(next))
        else {
            return if next == 0 { 0 } else { self.end().1 };
        };
        from + pixels((at_ns - from_ns) * u64::from((to - from).unsigned_abs()) / (to_ns - from_ns))
    }

    pub(crate) fn y(&self, party: Party) -> Option<i32> {
        let lane = self.lanes.iter().position(|lane| *lane == party)?;
        Some(TOP + self.lane_height * pixels(lane as u64))
    }

    /// Returns the pauses, each with its length.
    pub(crate) fn pauses(&self) -> impl Iterator<Item = (Range<i32>, u64)> {
        let spans = self.knots.windows(2).map(|pair| (pair[0].1..pair[1].1, pair[1].0 - pair[0].0));
        spans.filter(|(_, length_ns)| *length_ns > PAUSE_NS)
    }

    /// Returns the stretches of a server's lane, each with its role. `None` means that the server is down.
    pub(crate) fn roles(&self, node: Node) -> Vec<(Range<i32>, Option<Role>)> {
        let own: Vec<_> = self.view.roles.iter().filter(|(_, own, _)| *own == node).collect();
        let ends = own.iter().skip(1).map(|(at_ns, ..)| self.x(*at_ns)).chain([self.end().1]);
        own.iter()
            .zip(ends)
            .map(|((at_ns, _, role), end)| (self.x(*at_ns)..end, *role))
            .filter(|(span, _)| span.end > 0)
            .collect()
    }

    /// Returns the lines between lanes that a partition separates.
    pub(crate) fn walls(&self) -> Vec<(Range<i32>, i32)> {
        let partitions = &self.view.partitions;
        let ends = partitions.iter().skip(1).map(|(at_ns, _)| self.x(*at_ns)).chain([self.end().1]);
        let walls = partitions.iter().zip(ends).flat_map(|((at_ns, groups), end)| {
            let side = move |node: &Node| groups.iter().position(|group| group.contains(node));
            self.lanes.windows(2).filter_map(move |pair| {
                let [Party::Server(upper), Party::Server(lower)] = pair else { return None };
                let y = self.y(pair[0]).filter(|_| side(upper) != side(lower))?;
                Some((self.x(*at_ns)..end, y + self.lane_height / 2))
            })
        });
        walls.filter(|(span, _)| span.end > 0).collect()
    }

    /// Returns the arrows that reach into a range of positions.
    pub(crate) fn arrows(&self, within: Range<i32>, picked: Option<u64>) -> Vec<Arrow<'a>> {
        let (walls, mut routine) = (self.walls(), ordered::Map::new());
        let is_drawn = |arrow: &Arrow<'_>| {
            if !arrow.hop.is_faint || Some(arrow.hop.id) == picked {
                return true;
            }
            let last =
                routine.get_or_insert_with((arrow.from.1, self.y(arrow.hop.to)), || i32::MIN);
            let has_room = arrow.from.0 >= last.saturating_add(ROUTINE_GAP);
            *last = if has_room { arrow.from.0 } else { *last };
            has_room && arrow.hop.fate != Fate::LostAtReceiver
        };
        let arrows = self.view.hops.iter().filter_map(|hop| self.arrow(hop, &walls));
        arrows
            .filter(is_drawn)
            .filter(|arrow| arrow.to.0 >= within.start && arrow.from.0 < within.end)
            .collect()
    }

    fn arrow(&self, hop: &'a Hop, walls: &[(Range<i32>, i32)]) -> Option<Arrow<'a>> {
        let (from, goal) = ((self.x(hop.sent_ns), self.y(hop.from)?), self.y(hop.to)?);
        let (until_ns, x) = (self.end().0, self.x(hop.ends_ns));
        let y = match hop.fate {
            Fate::Held => from.1.midpoint(goal),
            Fate::LostOnTheWay => {
                let between = from.1.min(goal)..from.1.max(goal);
                let crossed = walls.iter().filter(|(span, y)| {
                    (span.start..=span.end).contains(&x) && between.contains(y)
                });
                crossed
                    .map(|(_, y)| *y)
                    .min_by_key(|y| y.abs_diff(from.1))
                    .unwrap_or(from.1.midpoint(goal))
            }
            Fate::Arrives | Fate::LostAtReceiver if hop.ends_ns <= until_ns => goal,
            Fate::Arrives | Fate::LostAtReceiver => {
                let passed = until_ns.saturating_sub(hop.sent_ns)
                    * u64::from(goal.abs_diff(from.1))
                    / (hop.ends_ns - hop.sent_ns);
                from.1 + (goal - from.1).signum() * pixels(passed)
            }
        };
        // Even a message that takes no time leans forward.
        let to = (x.max(from.0 + (y - from.1).abs() / 24), y);
        Some(Arrow { hop, from, to, is_over: hop.ends_ns <= until_ns && hop.fate != Fate::Held })
    }
}

/// Lists the servers, with the last few clients above or below them, nearest their first server.
fn lanes(view: &DiagramView, servers: &[Node]) -> Vec<Party> {
    let mut clients: Vec<(Client, Node)> = Vec::new();
    for hop in view.hops.iter().rev() {
        let (Party::Client(client), Party::Server(node)) = (hop.from, hop.to) else { continue };
        match clients.iter().position(|(known, _)| *known == client) {
            Some(at) => clients[at].1 = node,
            None if clients.len() < CLIENTS_MAX => clients.push((client, node)),
            None => {}
        }
    }
    ordered::sort_by_key(&mut clients, |(client, _)| *client);
    // A workload's first server in the diagram changes all the time.
    let is_above = |(client, node): &&(Client, Node)| {
        !matches!(client, Client::Load(_)) && 2 * node.index() + 1 < servers.len()
    };
    let side = |above| {
        clients
            .iter()
            .filter(move |one| is_above(one) == above)
            .map(|(client, _)| Party::Client(*client))
    };
    side(true).chain(servers.iter().copied().map(Party::Server)).chain(side(false)).collect()
}

fn knots(
    view: &DiagramView,
    span: &RangeInclusive<u64>,
    picked: Option<u64>,
    width: i32,
) -> Vec<(u64, i32)> {
    let hops = view.hops.iter().filter(|hop| !hop.is_faint || Some(hop.id) == picked);
    let changes = view
        .roles
        .iter()
        .map(|(at_ns, ..)| *at_ns)
        .chain(view.partitions.iter().map(|(at_ns, _)| *at_ns));
    let needed = hops.clone().count() as u64 * HOP_ROOM;
    let times = hops
        .flat_map(|hop| [hop.sent_ns, hop.ends_ns])
        .chain(changes)
        .chain([*span.start(), *span.end()]);
    let mut times: Vec<u64> = times.filter(|at_ns| span.contains(at_ns)).collect();
    times.sort_unstable();
    times.dedup();
    let lengths = times.windows(2).map(|pair| {
        if pair[1] - pair[0] > PAUSE_NS { PAUSE_UNITS * UNIT_NS } else { pair[1] - pair[0] }
    });
    let room = u64::try_from(width - END).unwrap_or(0);
    let unit_for = |width: u64| width * UNIT_NS / lengths.clone().sum::<u64>().max(1);
    let unit =
        unit_for(room).clamp(*UNIT.start(), *UNIT.end()).max(unit_for(needed).min(UNIT_BUSY));
    let passed = lengths.scan(0, |sum, length| {
        *sum += length;
        Some(pixels(*sum * unit / UNIT_NS))
    });
    times.iter().copied().zip([0].into_iter().chain(passed)).collect()
}

/// Finds the arrow nearest to a point. A routine message is harder to hit.
pub(crate) fn nearest<'a>(arrows: &[Arrow<'a>], (x, y): (f64, f64)) -> Option<&'a Hop> {
    const REACH: f64 = 12.0;
    let distance = |arrow: &Arrow<'_>| {
        let [x0, y0, x1, y1] = [arrow.from.0, arrow.from.1, arrow.to.0, arrow.to.1].map(f64::from);
        let (dx, dy) = (x1 - x0, y1 - y0);
        let share =
            (((x - x0) * dx + (y - y0) * dy) / (dx * dx + dy * dy).max(1.0)).clamp(0.0, 1.0);
        (x - x0 - share * dx).hypot(y - y0 - share * dy)
            + if arrow.hop.is_faint { REACH / 2.0 } else { 0.0 }
    };
    let near = arrows
        .iter()
        .map(|arrow| (distance(arrow), arrow.hop))
        .filter(|(distance, _)| *distance <= REACH);
    near.min_by(|(one, _), (other, _)| one.total_cmp(other)).map(|(_, hop)| hop)
}

#[cfg(test)]
mod tests {
    use sim::{Scenario, World};
    use sim_tools::timeline::Timeline;
    use sim_view::MessageClass;

    use super::*;

    const SERVERS: [Node; 3] = [Node(1), Node(2), Node(3)];

    fn diagram(lines: &str, until_ms: u64) -> DiagramView {
        let text = format!(
            "cluster etcd nodes=3 seed=14 pre-vote=false latency=10ms..10ms sync=4ms..4ms\n{lines}"
        );
        let mut timeline = Timeline::new(World::of_scenario(&Scenario::parse(&text).unwrap()));
        while timeline.shown().now_ns() < until_ms * 1_000_000 {
            timeline.step();
        }
        sim_tools::viewer::diagram(timeline.shown())
    }

    #[test]
    fn diagram_gives_a_pause_three_units_and_a_message_its_real_length() {
        let view = diagram("2s on n1 put color red\n3s crash n1\n", 4_400);
        let chart = Chart::new(&view, &SERVERS, view.until_ns, None, (400, 400));
        assert!(
            chart.pauses().count() >= 3 && chart.pauses().all(|(span, _)| span.len() == 42),
            "{chart:?}"
        );
        let arrows = chart.arrows(0..i32::MAX, None);
        let votes: Vec<&Arrow<'_>> = arrows
            .iter()
            .filter(|arrow| {
                arrow.hop.class == MessageClass::Vote && arrow.hop.sent_ns > 3_000_000_000
            })
            .collect();
        assert_eq!(
            votes.iter().map(|arrow| arrow.to.0 - arrow.from.0).collect::<Vec<_>>(),
            [14; 3]
        );
        assert_eq!(votes.iter().filter(|arrow| arrow.hop.fate == Fate::LostAtReceiver).count(), 1);
        let middle = |arrow: &Arrow<'_>| {
            (f64::from(arrow.from.0 + arrow.to.0) / 2.0, f64::from(arrow.from.1 + arrow.to.1) / 2.0)
        };
        assert_eq!(nearest(&arrows, middle(votes[2])), Some(votes[2].hop));
        assert_eq!(
            chart.lanes[0],
            Party::Client(Client::Console),
            "the client is nearest its first server"
        );
    }

    #[test]
    fn diagram_ends_a_lost_message_at_the_partition() {
        let view = diagram("3s isolate n1\n3.1s on n1 put color red\n", 3_500);
        let chart = Chart::new(&view, &SERVERS, view.until_ns, None, (400, 400));
        let [(span, wall)] = &chart.walls()[..] else { panic!("{:?}", chart.walls()) };
        let arrows = chart.arrows(span.start + 1..i32::MAX, None);
        let lost: Vec<&Arrow<'_>> =
            arrows.iter().filter(|arrow| arrow.hop.fate == Fate::LostOnTheWay).collect();
        assert!(
            lost.iter().any(|arrow| arrow.hop.class == MessageClass::Append)
                && lost.iter().all(|arrow| arrow.to.1 == *wall),
            "{lost:?}"
        );
    }
}
