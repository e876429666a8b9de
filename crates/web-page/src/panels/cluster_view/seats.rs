//! Finds places in the cluster picture for the clients' cards, the votes and the selected message's card.
//!
//! Each takes the best of the positions around its server: the one that covers least, stays in the server's zone, and
//! is nearest to the preferred direction. A position always exists, but on a crowded stage it may cover a link.

use sim_view::{Client, Node};

use super::geometry::{Area, Extent, Point, around};
use super::ring::{Ring, zone_label};

/// The number of directions that are tried around a server.
const DIRECTIONS: usize = 16;
/// A card that would be farther than this from its server is made smaller.
const REACH: f64 = 100.0;
/// The sizes of a client's card.
const CARD: Extent = Extent { width: 128.0, height: 66.0 };
const SMALL_CARD: Extent = Extent { width: 102.0, height: 56.0 };
/// A card that has room only for the reply.
pub(super) const TINY_CARD: Extent = Extent { width: 78.0, height: 22.0 };
/// The size of one vote.
pub(super) const VOTE: Extent = Extent { width: 40.0, height: 20.0 };
/// The room for "1 of 3 pre-votes".
const TALLY_WIDTH: f64 = 116.0;
/// With more voters, only the count is drawn.
pub(super) const VOTERS_MAX: usize = 5;

/// What needs a place.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Wanted {
    /// The clients, each with its server if it has only one.
    pub(super) clients: Vec<(Client, Option<Node>)>,
    /// The candidates, each with its number of voters.
    pub(super) tallies: Vec<(Node, usize)>,
    /// Whether the client bar is above the picture. The console's card then hangs from it.
    pub(super) has_client_bar: bool,
}

impl Ring {
    /// Places the clients and the votes.
    pub(super) fn seat_all(mut self, wanted: &Wanted) -> Ring {
        let is_small = self.stage.width < 480.0 || self.stage.height < 330.0;
        for &(client, server) in &wanted.clients {
            let size = if is_small { SMALL_CARD } else { CARD };
            let corner = Point { x: self.stage.width, y: 0.0 };
            let hangs = wanted.has_client_bar && client == Client::Console;
            let hanging =
                server.filter(|_| hangs).and_then(|server| self.hanging(server.index(), size));
            let area = hanging.unwrap_or_else(|| match server {
                Some(server) => {
                    let beside = |size| {
                        self.beside(server.index(), size, 22.0, self.outwards(server.index()))
                    };
                    let place = self.places.get(server.index()).copied().unwrap_or_default();
                    let is_near = |area: &Area| area.distance(place) < self.radius + REACH;
                    let mut areas = [size, SMALL_CARD].into_iter().map(beside);
                    areas
                        .find(|area| {
                            self.is_clear_of(*area) && !self.covers_label(*area) && is_near(area)
                        })
                        .unwrap_or_else(|| beside(TINY_CARD))
                }
                None => self.best(None, self.grid(size), corner),
            });
            self.cards.push((client, area));
        }
        for &(candidate, voters) in &wanted.tallies {
            let size = match u32::try_from(voters) {
                Ok(count) if voters <= VOTERS_MAX && !is_small => {
                    Extent { width: (VOTE.width * f64::from(count)).max(TALLY_WIDTH), height: 38.0 }
                }
                _ => Extent { width: TALLY_WIDTH, height: 18.0 },
            };
            let place = self.places.get(candidate.index()).copied().unwrap_or_default();
            let inwards = if place.x > self.stage.width / 2.0 + 1.0 { -1.0 } else { 1.0 };
            let area = self.beside(
                candidate.index(),
                size,
                12.0,
                Point { x: place.x + inwards * 400.0, y: place.y + 120.0 },
            );
            // A tally that would hide a server or a label is left out. The Messages panel has every vote.
            let hides_moved_label = self.zones.iter().any(|zone| self.label(*zone).overlaps(area));
            if self.is_clear_of(area) && !self.covers_label(area) && !hides_moved_label {
                self.tallies.push((candidate, area));
            }
        }
        self
    }

    /// Returns the place of the selected message's card: the middle, or the free place nearest to it.
    pub(super) fn middle(&self, size: Extent) -> Area {
        let sum = self
            .places
            .iter()
            .fold(Point::default(), |sum, place| Point { x: sum.x + place.x, y: sum.y + place.y });
        let middle =
            Point::default().towards(sum, 1.0 / super::geometry::real(self.places.len().max(1)));
        self.best(None, self.grid(size).chain([Area::new(middle, size)]), middle)
    }

    /// Returns the place of the label that asks for a click on a server.
    pub(super) fn tip(&self, server: Node) -> Point {
        let place = self.places.get(server.index()).copied().unwrap_or_default();
        let side = if place.x > self.stage.width / 2.0 + 1.0 { -1.0 } else { 1.0 };
        let goal = Point { x: place.x + side * 400.0, ..place };
        self.beside(server.index(), Extent { width: 128.0, height: 30.0 }, 16.0, goal).middle
    }

    /// Returns a point far from a server, on the side away from the other servers.
    fn outwards(&self, server: usize) -> Point {
        let Point { x, y } = self.places.get(server).copied().unwrap_or_default();
        let middle = self.zone(server).middle;
        match x - middle.x {
            offset if offset.abs() < self.radius => Point { x: x - 400.0, y },
            offset => Point { x: x + offset.signum() * 200.0, y: y - 300.0 },
        }
    }

    /// Finds a place at the top edge from which a line reaches the server without crossing another.
    fn hanging(&self, server: usize, size: Extent) -> Option<Area> {
        let place = *self.places.get(server).filter(|_| self.zones.is_empty())?;
        let at = |shift: f64| {
            self.zone(server)
                .clamp(Area::new(Point { x: place.x + shift, y: size.height / 2.0 }, size))
        };
        let is_crossed = |area: &Area, other: Point| {
            (0..20).any(|step| {
                area.middle.towards(place, f64::from(step) / 20.0).distance(other)
                    < self.radius + 20.0
            })
        };
        let is_free = |area: &Area| {
            self.is_clear_of(*area)
                && self.places.iter().all(|other| *other == place || !is_crossed(area, *other))
        };
        [0.0, 40.0, -40.0, 150.0, -150.0].map(at).into_iter().find(is_free)
    }

    fn zone(&self, server: usize) -> Area {
        let place = self.places.get(server).copied().unwrap_or_default();
        let whole = Area::between(0.0, 0.0, self.stage.width, self.stage.height);
        self.zones.iter().copied().find(|zone| zone.distance(place) < 1.0).unwrap_or(whole)
    }

    fn beside(&self, server: usize, size: Extent, gap: f64, goal: Point) -> Area {
        let (place, zone) =
            (self.places.get(server).copied().unwrap_or_default(), self.zone(server));
        let ring = |gap: f64| {
            let reach = self.radius + gap;
            around(DIRECTIONS, 1.0, 1.0).into_iter().map(move |way| {
                // Moves the rectangle along the direction until it is clear of the circle's bounding square.
                let far = ((size.width / 2.0 + reach) / way.x.abs().max(1e-6))
                    .min((size.height / 2.0 + reach) / way.y.abs().max(1e-6));
                zone.clamp(Area::new(
                    Point { x: place.x + way.x * far, y: place.y + way.y * far },
                    size,
                ))
            })
        };
        let near = self.best(Some(server), ring(gap).chain(ring(gap + 36.0)), goal);
        if self.is_clear_of(near) {
            return near;
        }
        self.best(Some(server), self.grid(size).map(|area| zone.clamp(area)).chain([near]), goal)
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
                (self.covers_label(*area), 2_000.0),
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

    /// Returns the place of a zone's label. It moves to the right corner if a card covers the left one.
    pub(super) fn label(&self, zone: Area) -> Area {
        let left = zone_label(zone);
        let right =
            Area::new(Point { x: 2.0 * zone.middle.x - left.middle.x, ..left.middle }, left.extent);
        if !self.misses_seats(left) && self.misses_seats(right) { right } else { left }
    }

    fn covers_label(&self, area: Area) -> bool {
        self.zones.iter().any(|zone| zone_label(*zone).overlaps(area))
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
            (1..20).any(|step| area.distance(one.towards(other, f64::from(step) / 20.0)) < 4.0)
        })
    }
}

/// Seats that touch would read as one.
fn with_margin(Area { middle, extent }: Area) -> Area {
    Area::new(middle, Extent { width: extent.width + 8.0, height: extent.height + 8.0 })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::cluster_view::ring::Style;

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
                    has_client_bar: false,
                    clients: vec![(Client::Console, Some(*server))],
                    tallies: vec![(*server, servers)],
                };
                let ring = Ring::new(servers, &groups, stage, Style::Plain).seat_all(&wanted);
                let (card, what) = (
                    ring.cards[0].1,
                    format!("{server} of {servers}, {apart} apart, on {stage:?}"),
                );
                assert!(ring.misses_servers(card), "{what}");
                assert!(ring.zones.iter().all(|zone| !ring.label(*zone).overlaps(card)), "{what}");
                assert!(card.distance(ring.places[server.index()]) < ring.radius + 110.0, "{what}");
                assert!(
                    ring.zone(server.index()).clamp(card).middle.distance(card.middle) < 1e-6,
                    "{what}"
                );
                assert!(ring.tallies.iter().all(|(_, tally)| !tally.overlaps(card)), "{what}");
            }
        }
    }
}
