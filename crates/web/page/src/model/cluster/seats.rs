//! Finds places in the cluster picture for the clients' cards, the votes, the labels and the selected message's card.
//!
//! Each takes the best of the positions around its server: the one that covers least, stays on the server's side, and
//! is nearest to the preferred direction. A position always exists, but on a crowded stage it may cover a link.

use sim_view::{Client, Node};

use super::geometry::{Area, Extent, Point, around, real};
use super::ring::Ring;

/// The number of directions that are tried around a server.
const DIRECTIONS: usize = 16;
/// A card that would be farther than this from its server is made smaller.
const REACH: f64 = 100.0;
/// The sizes of a client's card.
const CARD: Extent = Extent { width: 128.0, height: 66.0 };
const SMALL_CARD: Extent = Extent { width: 102.0, height: 56.0 };
/// A card that has room only for the reply.
pub(crate) const TINY_CARD: Extent = Extent { width: 78.0, height: 22.0 };
/// A card below the client bar, with the client's name and the reply in one line.
pub(crate) const LINE_CARD: Extent = Extent { width: 148.0, height: 24.0 };
/// The size of one vote.
pub(crate) const VOTE: Extent = Extent { width: 40.0, height: 20.0 };
/// The room for "1 of 3 pre-votes".
const TALLY_WIDTH: f64 = 116.0;
/// The size of a note beside a server.
const NOTE: Extent = Extent { width: 136.0, height: 38.0 };
/// The room for "3 of 5 · has quorum".
const SIDE: Extent = Extent { width: 150.0, height: 20.0 };
/// The same in two lines.
const TWO_LINE_SIDE: Extent = Extent { width: 76.0, height: 32.0 };
/// The size of the button that heals a partition.
const HEAL: Extent = Extent { width: 150.0, height: 30.0 };
/// A partition with more sides has no labels.
const SIDES_MAX: usize = 3;
/// With more voters, only the count is drawn.
pub(crate) const VOTERS_MAX: usize = 5;

/// What needs a place.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Wanted {
    /// The clients, each with its server if it has only one.
    pub(crate) clients: Vec<(Client, Option<Node>)>,
    /// The candidates, each with its number of voters.
    pub(crate) tallies: Vec<(Node, usize)>,
    /// The servers that have a note.
    pub(crate) notes: Vec<Node>,
    /// The sides of a partition that get a label.
    pub(crate) sides: Vec<Vec<Node>>,
    /// Whether the client bar is above the picture. The console's card then hangs from it.
    pub(crate) has_client_bar: bool,
}

impl Ring {
    /// Places everything that is wanted. What comes first keeps its place when more is added.
    pub(crate) fn seat_all(mut self, wanted: &Wanted) -> Ring {
        for &(client, server) in &wanted.clients {
            let area = self.seat_client(server, wanted.has_client_bar && client == Client::Console);
            self.cards.push((client, area));
        }
        for &server in &wanted.notes {
            let area = self.beside(server.index(), NOTE, 12.0, self.aside(server));
            self.notes.push((server, area));
        }
        // A label or a tally that would hide something is left out. The rows of *Cluster* have every vote.
        for (side, group) in
            wanted.sides.iter().enumerate().filter(|_| wanted.sides.len() <= SIDES_MAX)
        {
            self.sides.extend(self.seat_side(group).map(|area| (side, area)));
        }
        // A slim picture needs their room for the button that heals a partition.
        let has_room = !self.is_slim() || self.walls.is_empty();
        for &(candidate, voters) in wanted.tallies.iter().filter(|_| has_room) {
            let area = self.beside(
                candidate.index(),
                self.tally_size(voters),
                12.0,
                self.aside(candidate),
            );
            self.tallies.extend(self.is_clear_of(area).then_some((candidate, area)));
        }
        self
    }

    fn is_small(&self) -> bool {
        self.stage.width < 480.0 || self.stage.height < 330.0
    }

    fn place(&self, server: usize) -> Point {
        self.places.get(server).copied().unwrap_or_default()
    }

    fn seat_client(&self, server: Option<Node>, hangs: bool) -> Area {
        // The client bar already has the request. On a phone, a wide card leaves a partition no room for its button.
        let size = if hangs && (self.walls.is_empty() || self.stage.width >= 400.0) {
            LINE_CARD
        } else if self.is_small() {
            SMALL_CARD
        } else {
            CARD
        };
        let Some(server) = server.map(Node::index) else {
            return self.best(None, self.grid(size), Point { x: self.stage.width, y: 0.0 });
        };
        let beside = |size| self.beside(server, size, 22.0, self.outwards(server));
        let fits = |area: &Area| {
            self.is_clear_of(*area) && area.distance(self.place(server)) < self.radius + REACH
        };
        let hanging = self.hanging(server, size).filter(|_| hangs);
        hanging
            .or_else(|| [size, SMALL_CARD].into_iter().map(beside).find(fits))
            .unwrap_or_else(|| beside(TINY_CARD))
    }

    fn tally_size(&self, voters: usize) -> Extent {
        if voters <= VOTERS_MAX && !self.is_small() {
            Extent { width: (VOTE.width * real(voters)).max(TALLY_WIDTH), height: 38.0 }
        } else {
            Extent { width: TALLY_WIDTH, height: 18.0 }
        }
    }

    /// Finds a free place on one side of a partition, near its servers and away from the others.
    fn seat_side(&self, group: &[Node]) -> Option<Area> {
        let places = || group.iter().map(|node| self.place(node.index()));
        let is_free = |area: &Area| {
            let is_own = places().any(|place| !self.is_walled_off(place, area.middle));
            is_own && self.is_clear_of(with_margin(*area)) && !self.covers_wall(*area)
        };
        let cost = |area: &Area| {
            let own = places().map(|place| area.distance(place)).sum::<f64>() / real(group.len());
            own + if self.covers_link(*area) { 200.0 } else { 0.0 }
        };
        let best = |size| {
            self.grid(size).filter(is_free).min_by(|one, other| cost(one).total_cmp(&cost(other)))
        };
        best(SIDE).or_else(|| best(TWO_LINE_SIDE))
    }

    /// Finds a place on the partition's line, or near it, for the button that heals it.
    pub(crate) fn on_wall(&self) -> Option<Point> {
        let center = self.center();
        let points = self.walls.iter().flat_map(|wall| {
            let steps =
                (0..).map(|step| f64::from(step) * 10.0 / wall.from.distance(wall.to).max(1.0));
            steps.take_while(|share| *share <= 1.0).map(|share| wall.from.towards(wall.to, share))
        });
        let inside = points.filter(|at| self.whole().distance(*at) < 1e-6);
        let areas: Vec<Area> = inside.map(|at| self.whole().clamp(Area::new(at, HEAL))).collect();
        let best = (!areas.is_empty()).then(|| self.best(None, areas.into_iter(), center))?;
        // In a slim picture, the line may have no free stretch.
        let is_free = self.is_clear_of(best);
        Some(
            if is_free {
                best
            } else {
                self.best(None, self.grid(HEAL).chain([best]), best.middle)
            }
            .middle,
        )
    }

    /// Returns the place of the selected message's card: the middle, or the free place nearest to it.
    pub(crate) fn middle(&self, size: Extent) -> Area {
        self.best(None, self.grid(size).chain([Area::new(self.center(), size)]), self.center())
    }

    /// Returns the place of the label that asks for a click on a server.
    pub(crate) fn tip(&self, server: Node) -> Point {
        let place = self.places.get(server.index()).copied().unwrap_or_default();
        let side = if place.x > self.stage.width / 2.0 + 1.0 { -1.0 } else { 1.0 };
        let goal = Point { x: place.x + side * 400.0, ..place };
        self.beside(server.index(), Extent { width: 128.0, height: 30.0 }, 16.0, goal).middle
    }

    /// Returns a point far from a server, on the side away from the other servers. In the middle, that is the left, and
    /// the right for a second client.
    fn outwards(&self, server: usize) -> Point {
        let Point { x, y } = self.place(server);
        let is_taken = self
            .cards
            .iter()
            .any(|(_, card)| card.distance(self.place(server)) < self.radius + REACH);
        match x - self.stage.width / 2.0 {
            offset if offset.abs() < self.radius => {
                Point { x: x + if is_taken { 400.0 } else { -400.0 }, y }
            }
            offset => Point { x: x + offset.signum() * 200.0, y: y - 300.0 },
        }
    }

    /// Like [`Ring::outwards`], but it leaves the left of a server in the middle to its client.
    fn aside(&self, server: Node) -> Point {
        let Point { x, y } = self.place(server.index());
        let is_in_middle = (x - self.stage.width / 2.0).abs() < self.radius;
        if is_in_middle { Point { x: x + 400.0, y } } else { self.outwards(server.index()) }
    }

    /// Finds a place at the top edge from which a line reaches the server without crossing another.
    fn hanging(&self, server: usize, size: Extent) -> Option<Area> {
        let place = *self.places.get(server)?;
        let at = |shift: f64| {
            self.whole().clamp(Area::new(Point { x: place.x + shift, y: size.height / 2.0 }, size))
        };
        let is_crossed = |area: &Area, other: Point| {
            (0..20).any(|step| {
                area.middle.towards(place, f64::from(step) / 20.0).distance(other)
                    < self.radius + 20.0
            })
        };
        let is_free = |area: &Area| {
            self.is_clear_of(*area)
                && !self.is_walled_off(area.middle, place)
                && !self.covers_wall(*area)
                && self.places.iter().all(|other| *other == place || !is_crossed(area, *other))
        };
        [0.0, 40.0, -40.0, 150.0, -150.0].map(at).into_iter().find(is_free)
    }

    fn whole(&self) -> Area {
        Area::between(0.0, 0.0, self.stage.width, self.stage.height)
    }

    fn beside(&self, server: usize, size: Extent, gap: f64, goal: Point) -> Area {
        let place = self.place(server);
        let ring = |gap: f64| {
            let reach = self.radius + gap;
            around(DIRECTIONS, 1.0, 1.0).into_iter().map(move |way| {
                // Moves the rectangle along the direction until it is clear of the circle's bounding square.
                let far = ((size.width / 2.0 + reach) / way.x.abs().max(1e-6))
                    .min((size.height / 2.0 + reach) / way.y.abs().max(1e-6));
                self.whole().clamp(Area::new(
                    Point { x: place.x + way.x * far, y: place.y + way.y * far },
                    size,
                ))
            })
        };
        let near = self.best(Some(server), ring(gap).chain(ring(gap + 36.0)), goal);
        if self.is_clear_of(near)
            && !self.is_walled_off(place, near.middle)
            && !self.covers_wall(core(near))
        {
            return near;
        }
        self.best(Some(server), self.grid(size).chain([near]), goal)
    }

    /// Returns positions all over the stage.
    fn grid(&self, size: Extent) -> impl Iterator<Item = Area> {
        let stage = Area::between(6.0, 6.0, self.stage.width - 6.0, self.stage.height - 6.0);
        let share = |step: u32| f64::from(step) / 10.0;
        let points = (0..121).map(move |at| Point {
            x: stage.extent.width * share(at % 11),
            y: stage.extent.height * share(at / 11),
        });
        points.map(move |point| stage.clamp(Area::new(point, size)))
    }

    fn best(&self, server: Option<usize>, areas: impl Iterator<Item = Area>, goal: Point) -> Area {
        let cost = |area: &Area| {
            let own = server
                .and_then(|server| self.places.get(server))
                .map(|place| area.distance(*place));
            let is_nearer_another = own.is_some_and(|own| {
                self.places.iter().any(|other| area.distance(*other) < own - 1.0)
            });
            let covered = [
                (!self.misses_servers(*area), 10_000.0),
                (!self.misses_seats(*area), 6_000.0),
                (
                    server
                        .is_some_and(|server| self.is_walled_off(self.place(server), area.middle)),
                    4_000.0,
                ),
                (server.is_some() && self.covers_wall(core(*area)), 300.0),
                (is_nearer_another, 1_000.0),
                (!self.misses_seats(with_margin(*area)), 500.0),
                (server.is_some() && self.covers_link(*area), 200.0),
            ];
            let covered: f64 = covered.iter().filter(|(is, _)| *is).map(|(_, cost)| cost).sum();
            covered + area.middle.distance(goal) / 2.0 + 2.0 * own.unwrap_or(0.0)
        };
        let costs = areas.map(|area| (cost(&area), area));
        costs
            .min_by(|(one, _), (other, _)| one.total_cmp(other))
            .map_or(Area::new(goal, CARD), |(_, area)| area)
    }

    fn covers_wall(&self, area: Area) -> bool {
        area.diagonals().iter().any(|line| self.is_walled_off(line.from, line.to))
    }

    /// Returns whether an area covers a line between two of a few servers.
    fn covers_link(&self, area: Area) -> bool {
        let places =
            &self.places[..if self.places.len() <= VOTERS_MAX { self.places.len() } else { 0 }];
        let mut links = places
            .iter()
            .enumerate()
            .flat_map(|(at, one)| places[..at].iter().map(move |other| (*one, *other)));
        links.any(|(one, other)| {
            !self.is_walled_off(one, other)
                && (1..20)
                    .any(|step| area.distance(one.towards(other, f64::from(step) / 20.0)) < 4.0)
        })
    }
}

/// A card does not move for a line that only cuts its corner.
fn core(Area { middle, extent }: Area) -> Area {
    Area::new(middle, Extent { width: extent.width / 2.0, height: extent.height * 0.8 })
}

/// Seats that touch would read as one.
fn with_margin(Area { middle, extent }: Area) -> Area {
    Area::new(middle, Extent { width: extent.width + 8.0, height: extent.height + 8.0 })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::cluster::ring::Style;

    const STAGES: [Extent; 4] = [
        Extent { width: 720.0, height: 760.0 },
        Extent { width: 640.0, height: 580.0 },
        Extent { width: 670.0, height: 500.0 },
        Extent { width: 390.0, height: 440.0 },
    ];

    #[test]
    fn client_stands_beside_its_server_on_its_side_and_covers_no_server() {
        for (stage, servers, apart) in STAGES.into_iter().flat_map(|stage| {
            [(stage, 1, 0), (stage, 3, 0), (stage, 3, 1), (stage, 5, 0), (stage, 5, 2)]
        }) {
            let all: Vec<Node> = (0..servers).map(Node::at).collect();
            let groups = if apart > 0 {
                vec![all[..apart].to_vec(), all[apart..].to_vec()]
            } else {
                Vec::new()
            };
            for server in &all {
                let wanted = Wanted {
                    clients: vec![(Client::Console, Some(*server))],
                    tallies: vec![(*server, servers)],
                    sides: groups.clone(),
                    ..Wanted::default()
                };
                let ring = Ring::new(servers, &groups, stage, Style::Plain).seat_all(&wanted);
                let (card, what) = (
                    ring.cards[0].1,
                    format!("{server} of {servers}, {apart} apart, on {stage:?}"),
                );
                assert!(ring.misses_servers(card), "{what}");
                assert!(ring.sides.iter().all(|(_, label)| !label.overlaps(card)), "{what}");
                assert!(card.distance(ring.places[server.index()]) < ring.radius + 110.0, "{what}");
                assert!(!ring.is_walled_off(ring.places[server.index()], card.middle), "{what}");
                assert!(ring.tallies.iter().all(|(_, tally)| !tally.overlaps(card)), "{what}");
            }
        }
    }

    #[test]
    fn votes_never_displace_the_labels_of_a_partition() {
        let all: Vec<Node> = (0..5).map(Node::at).collect();
        let groups = vec![all[..2].to_vec(), all[2..].to_vec()];
        let quiet = Wanted { sides: groups.clone(), ..Wanted::default() };
        let voting = Wanted { tallies: vec![(all[0], 5), (all[1], 5)], ..quiet.clone() };
        for stage in
            STAGES.into_iter().chain([448.0, 320.0].map(|width| Extent { width, height: 440.0 }))
        {
            let ring = Ring::new(5, &groups, stage, Style::Plain);
            let labels = ring.clone().seat_all(&quiet).sides;
            assert_eq!(labels.len(), 2, "{stage:?}");
            assert_eq!(ring.seat_all(&voting).sides, labels, "{stage:?}");
        }
    }
}
