//! Lays out the servers in the cluster view.
//!
//! Servers are placed clockwise from the top, on an ellipse that fills the view. A view that is narrow and flat has
//! them in a row.
//!
//! Lengths are CSS pixels, except on very large screens (see `extent.rs`). The font size is fixed, so the disc
//! size and the amount of text adapt to keep labels from overlapping.

use sim_view::{Client, Node, Party};

use super::geometry::{Area, Extent, Line, Point, around, real};
use super::partition;

/// How much text is shown for each server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// Name, role, term, commit.
    Full,
    /// Name and role.
    Short,
    /// Only the name. The panel and the accessible label have the rest.
    Name,
}

impl Detail {
    /// From the most text to the least.
    const ALL: [Detail; 3] = [Detail::Full, Detail::Short, Detail::Name];

    /// Returns the height of the text below a disc, including the gap.
    fn below(self) -> f64 {
        match self {
            Detail::Full => 46.0,
            Detail::Short => 30.0,
            Detail::Name => 0.0,
        }
    }

    /// Returns the width of the text below a disc. A crowded view has no spare room for long indexes.
    fn width(self, is_crowded: bool) -> f64 {
        match self {
            Detail::Name => 0.0,
            Detail::Full if is_crowded => 164.0,
            Detail::Full | Detail::Short => 120.0,
        }
    }

    /// Returns the smallest disc radius for this level of detail.
    fn radius_min(self) -> f64 {
        if self == Detail::Name { RADIUS_MIN } else { 24.0 }
    }
}

/// What the layout makes room for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    Plain,
    /// Large discs. With `is_brief`, they have only one line of text.
    Large {
        is_brief: bool,
    },
}

/// The positions of all servers.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Ring {
    /// In the order of their numbers.
    pub(crate) places: Vec<Point>,
    /// The radius of each server's disc.
    pub(crate) radius: f64,
    /// What fits below the discs.
    pub(crate) detail: Detail,
    /// For each server, whether its labels are above its disc.
    pub(crate) is_above: Vec<bool>,
    /// The lines between the sides of a partition.
    pub(crate) walls: Vec<Line>,
    pub(crate) stage: Extent,
    /// The places of the clients' cards.
    pub(crate) cards: Vec<(Client, Area)>,
    /// The places of the candidates' votes.
    pub(crate) tallies: Vec<(Node, Area)>,
    /// The places of the notes that a story's step adds to servers.
    pub(crate) notes: Vec<(Node, Area)>,
    /// The places of the labels of a partition's sides, each with the position of its group.
    pub(crate) sides: Vec<(usize, Area)>,
}

/// A narrower view puts the toolbar at the bottom.
const NARROW: f64 = 560.0;
/// In a narrower view, a second line below each disc would cover the links.
const SLIM: f64 = 360.0;
/// A shorter view has no room for the toolbar above the servers.
const LOW: f64 = 470.0;
/// Below this height, a narrow view has its servers in a row.
const FLAT: f64 = 180.0;
const RADIUS_MAX: f64 = 58.0;
/// The smallest disc that fits a number.
const RADIUS_MIN: f64 = 10.0;
/// From a disc to the outside of its timer.
const RIM: f64 = 6.5;
/// From a disc to the outside of its selection ring.
const HALO: f64 = 12.0;
/// The extent of a client's tag.
const TAG: Extent = Extent { width: 60.0, height: 22.0 };

/// The size of a tag with two lines of text below it.
const GUEST: Extent = Extent { width: 100.0, height: 56.0 };

/// The size of a tag with one line of text below it.
const SEAT: Extent = Extent { width: 92.0, height: 42.0 };

impl Ring {
    /// Whether several servers share a view that is both narrow and flat.
    pub(crate) fn is_phone_row(&self) -> bool {
        self.places.len() > 1 && self.stage.width < NARROW && self.stage.height < FLAT
    }

    pub(crate) fn is_slim(&self) -> bool {
        self.stage.width < SLIM
    }

    /// Places the servers, preferring more text first and larger discs second.
    pub(crate) fn new(servers: usize, groups: &[Vec<Node>], stage: Extent, style: Style) -> Ring {
        let margin = if stage.height < LOW { 6.0 } else { 16.0 };
        let whole = Area::between(0.0, margin, stage.width, stage.height - margin);
        let is_row = servers == 1 || stage.height < FLAT && stage.width < NARROW && servers <= 5;
        let order = partition::order(servers, groups, is_row);
        let ring = |radius, detail| {
            let (places, is_above) = (vec![Point::default(); servers], vec![false; servers]);
            let mut ring = Ring {
                places,
                radius,
                detail,
                is_above,
                walls: Vec::new(),
                stage,
                cards: Vec::new(),
                tallies: Vec::new(),
                notes: Vec::new(),
                sides: Vec::new(),
            };
            let fits = ring.arrange(&order, whole, is_row);
            (ring, fits)
        };
        let (share, most) = match (style, servers) {
            (Style::Large { .. }, 1) => (0.17, 74.0),
            (Style::Large { .. }, ..=3) => (0.115, RADIUS_MAX),
            _ => (0.095, RADIUS_MAX),
        };
        let largest = (share * stage.width.min(stage.height)).round().clamp(34.0, most);
        let is_brief = style == Style::Large { is_brief: true } || stage.width < SLIM;
        let details = &Detail::ALL[usize::from(is_brief)..];
        let radii = |detail: Detail| {
            let smaller =
                move |radius: &f64| Some(radius - 2.0).filter(|it| *it >= detail.radius_min());
            std::iter::successors(Some(largest), smaller).map(move |radius| (radius, detail))
        };
        let mut rings =
            details.iter().copied().flat_map(radii).map(|(radius, detail)| ring(radius, detail));
        let found = rings.find(|(ring, fits)| *fits && ring.is_clear());
        let (ring, _) = found.unwrap_or_else(|| ring(RADIUS_MIN, Detail::Name));
        Ring { walls: partition::walls(&ring, &order, groups, is_row), ..ring }
    }

    /// Places the servers in an area, in this order; returns whether they have room between them.
    fn arrange(&mut self, servers: &[usize], area: Area, is_row: bool) -> bool {
        let (Extent { width, height }, count) = (area.extent, servers.len());
        let (words, beside) = (
            self.radius + self.detail.below().max(HALO),
            // Two of four servers are at the edges, where an ensemble's long labels need more room.
            (self.radius + HALO).max(self.label_width() * if count == 4 { 0.7 } else { 0.5 }),
        );
        // Labels are above the upper servers, where no link crosses them, unless the area is too low for that.
        let has_above = height > 300.0;
        let above = if has_above && !is_row { words } else { self.radius + HALO };
        let room = (height - above - words).max(1.0);
        let across =
            (width / 2.0 - beside - self.radius / 2.0 * f64::from(u8::from(width >= NARROW)))
                .clamp(1.0, 0.5 * room + 34.0 * real(count));
        let down = room.min(if count == 2 { 360.0 } else { 1.9 * across });
        let places = around(count, across, down / 2.0);
        // A triangle does not reach as far down as the ellipse around it: stretch it until it does.
        let lowest = places.iter().map(|place| place.y).fold(1.0 - down / 2.0, f64::max);
        for (at, (server, place)) in servers.iter().zip(places).enumerate() {
            // A flat view keeps its spare height above the row, for the clients.
            let share = if is_row && self.stage.height < FLAT {
                1.0
            } else if is_row {
                0.5
            } else {
                (place.y + down / 2.0) / (lowest + down / 2.0)
            };
            let x = if is_row { width * ((real(at) + 0.5) / real(count) - 0.5) } else { place.x };
            let y = area.corner().y + above + (room - down) / 2.0 + down * share;
            if let Some(place) = self.places.get_mut(*server) {
                (*place, self.is_above[*server]) =
                    (Point { x: area.middle.x + x, y }, has_above && share < 0.45);
            }
        }
        let apart = if is_row { 0.0 } else { 2.0 * self.radius + 30.0 };
        height >= above + words + apart && width >= 2.0 * beside
    }

    fn label_width(&self) -> f64 {
        self.detail.width(self.places.len() > 5 && self.stage.width < NARROW)
    }

    /// Returns whether no two servers overlap.
    fn is_clear(&self) -> bool {
        (0..self.places.len()).all(|one| {
            (0..one).all(|other| {
                self.places[one].distance(self.places[other]) >= 2.0 * (self.radius + RIM)
                    && !self.covers(one, self.words(other))
                    && !self.covers(other, self.words(one))
            })
        })
    }

    /// Returns whether nothing that has a place overlaps an area.
    pub(crate) fn is_clear_of(&self, area: Area) -> bool {
        self.misses_servers(area) && self.misses_seats(area)
    }

    pub(crate) fn misses_seats(&self, area: Area) -> bool {
        let beside = self.tallies.iter().chain(&self.notes).map(|(_, area)| area);
        let cards = self.cards.iter().map(|(_, card)| card);
        let mut seats = cards.chain(beside).chain(self.sides.iter().map(|(_, label)| label));
        !seats.any(|seat| seat.overlaps(area))
    }

    pub(crate) fn misses_servers(&self, area: Area) -> bool {
        !(0..self.places.len()).any(|server| self.covers(server, area))
    }

    /// Whether a server, by its disc or by its labels, covers a part of an area.
    fn covers(&self, server: usize, area: Area) -> bool {
        area.distance(self.places[server]) < self.radius + HALO || self.words(server).overlaps(area)
    }

    /// Returns the area of a server's labels.
    fn words(&self, server: usize) -> Area {
        let (width, height) = (self.label_width(), self.detail.below());
        Area::new(self.outside(server, self.radius + height / 2.0), Extent { width, height })
    }

    /// The point at a distance from a server, on the side of its labels.
    fn outside(&self, server: usize, distance: f64) -> Point {
        let Point { x, y } = self.places[server];
        Point { x, y: if self.is_above[server] { y - distance } else { y + distance } }
    }

    /// Converts a point into fractions of the view's width and height.
    pub(crate) fn share(&self, at: Point) -> Point {
        Point { x: at.x / self.stage.width, y: at.y / self.stage.height }
    }

    /// Returns the point in the middle of all servers.
    pub(crate) fn center(&self) -> Point {
        let add = |sum: Point, place: &Point| Point { x: sum.x + place.x, y: sum.y + place.y };
        let sum = self.places.iter().fold(Point::default(), add);
        Point::default().towards(sum, 1.0 / real(self.places.len().max(1)))
    }

    /// Whether a line of the partition runs between two points.
    pub(crate) fn is_walled_off(&self, from: Point, to: Point) -> bool {
        self.walls.iter().any(|wall| wall.crosses(Line { from, to }))
    }

    /// Returns the place of a client's card.
    pub(crate) fn card(&self, client: Client) -> Option<Area> {
        self.cards.iter().find(|(own, _)| *own == client).map(|(_, area)| *area)
    }

    /// Returns the position of a tag in the column at the left or right edge. Tags that do not fit overlap at the bottom.
    pub(crate) fn guest(&self, row: u32, is_right: bool) -> Point {
        let inset = if self.stage.width < NARROW { 0.0 } else { 16.0 };
        let y = 16.0 + inset;
        let x = if is_right { self.stage.width - 38.0 - inset } else { 38.0 + inset };
        Point { x, y: (y + GUEST.height * f64::from(row)).min(self.stage.height) }
    }

    /// Returns whether a tag and its text fit in the view without overlapping a server.
    pub(crate) fn has_room(&self, at: Point) -> bool {
        let inwards = (self.stage.width / 2.0 - at.x).signum() * (GUEST.width - TAG.width) / 2.0;
        let middle = Point { x: at.x + inwards, y: at.y + (GUEST.height - TAG.height) / 2.0 };
        middle.y + GUEST.height / 2.0 <= self.stage.height
            && self.is_clear_of(Area::new(middle, GUEST))
    }

    /// Finds a free center for a tag, and whether its text extends to the right. Prefers the outer side of its server,
    /// and falls back to the top row.
    pub(crate) fn seat(&self, server: Option<usize>, taken: &[Point]) -> Option<(Point, bool)> {
        let mut seats = Vec::new();
        if let Some(place) = server.and_then(|server| self.places.get(server)) {
            let outwards = if place.x < self.stage.width / 2.0 - 1.0 { -1.0 } else { 1.0 };
            for (side, up) in [(outwards, 0.0), (-outwards, 0.0), (outwards, 1.0), (-outwards, 1.0)]
            {
                let x = place.x + side * (self.radius + HALO + TAG.width / 2.0 + 6.0);
                seats.push((Point { x, y: place.y - up * SEAT.height }, side));
            }
        }
        let corner = self.guest(0, false);
        seats.extend(
            [0.0, 1.0, 2.0, 3.0].map(|n| (Point { x: corner.x + n * SEAT.width, ..corner }, 1.0)),
        );
        let area = |at: Point, side: f64| {
            let x = at.x + side * (SEAT.width - TAG.width) / 2.0;
            Area::new(Point { x, y: at.y + (SEAT.height - TAG.height) / 2.0 }, SEAT)
        };
        let is_free = |&(at, side): &(Point, f64)| {
            let own = area(at, side);
            own.middle.x.min(self.stage.width - own.middle.x) >= SEAT.width / 2.0
                && at.y >= TAG.height / 2.0
                && self.is_clear_of(own)
                && !taken.iter().any(|other| area(*other, 0.0).overlaps(own))
        };
        seats.into_iter().find(is_free).map(|(at, side)| (at, side > 0.0))
    }

    /// The place on a server's rim that faces a point.
    pub(crate) fn rim(&self, server: usize, towards: Point) -> Option<Point> {
        let place = *self.places.get(server)?;
        Some(place.towards(towards, (self.radius + 4.0) / place.distance(towards).max(1.0)))
    }

    /// The place on a card's edge that faces a point.
    pub(crate) fn edge(card: Area, towards: Point) -> Point {
        let share = |half: f64, way: f64| (half + 3.0) / way.abs().max(1e-6);
        let across = share(card.extent.width / 2.0, towards.x - card.middle.x);
        card.middle.towards(
            towards,
            across.min(share(card.extent.height / 2.0, towards.y - card.middle.y)).min(1.0),
        )
    }

    /// Where a message starts and ends. A client without a card is at the corner.
    pub(crate) fn way(&self, from: Party, to: Party) -> Option<(Point, Point)> {
        let client = |client, server: Node| {
            let card = self.card(client).unwrap_or(Area::new(self.guest(0, false), TAG));
            let place = *self.places.get(server.index())?;
            Some((Ring::edge(card, place), self.rim(server.index(), card.middle)?))
        };
        match (from, to) {
            (Party::Server(from), Party::Server(to)) => self.lane(from.index(), to.index()),
            (Party::Client(from), Party::Server(to)) => client(from, to),
            (Party::Server(from), Party::Client(to)) => {
                client(to, from).map(|(card, server)| (server, card))
            }
            (Party::Client(_), Party::Client(_)) => None,
        }
    }

    /// Where a message between two servers starts and ends: at the rims of their discs.
    pub(crate) fn lane(&self, from: usize, to: usize) -> Option<(Point, Point)> {
        let (one, other) = (*self.places.get(from)?, *self.places.get(to)?);
        Some((self.rim(from, other)?, self.rim(to, one)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DESK: Extent = Extent { width: 760.0, height: 440.0 };
    const LAPTOP: Extent = Extent { width: 720.0, height: 300.0 };
    const PHONE: Extent = Extent { width: 390.0, height: 250.0 };
    const PHONE_ON_ITS_SIDE: Extent = Extent { width: 422.0, height: 250.0 };

    #[test]
    fn the_first_server_stands_at_the_top_and_the_second_to_its_right() {
        let ring = Ring::new(3, &[], DESK, Style::Plain);
        assert!((ring.places[0].x - DESK.width / 2.0).abs() < 1e-9);
        assert!(ring.places[0].y < ring.places[1].y);
        assert!(ring.places[1].x > ring.places[0].x);
    }

    #[test]
    fn a_server_alone_stands_in_the_middle() {
        let ring = Ring::new(1, &[], DESK, Style::Plain);
        assert!((ring.places[0].y - DESK.height / 2.0).abs() < 20.0, "{ring:?}");
    }

    #[test]
    fn up_to_25_servers_stay_inside_and_cover_nothing_of_each_other() {
        for stage in [DESK, LAPTOP, PHONE, PHONE_ON_ITS_SIDE] {
            for servers in 1..=25 {
                let ring = Ring::new(servers, &[], stage, Style::Plain);
                assert_eq!(ring.places.len(), servers);
                assert!(ring.is_clear(), "{servers} servers overlap on {stage:?}");
                for place in &ring.places {
                    assert!(place.x >= ring.radius && place.x <= stage.width - ring.radius);
                    assert!(place.y >= ring.radius && place.y <= stage.height - ring.radius);
                }
            }
        }
    }

    #[test]
    fn few_servers_have_their_role_and_log_written_below_them() {
        for (servers, stage, detail) in [
            (3, PHONE, Detail::Full),
            (5, DESK, Detail::Full),
            (5, PHONE, Detail::Short),
            (9, DESK, Detail::Full),
            (25, DESK, Detail::Name),
        ] {
            assert_eq!(
                Ring::new(servers, &[], stage, Style::Plain).detail,
                detail,
                "{servers} on {stage:?}"
            );
        }
    }

    #[test]
    fn each_of_five_servers_has_a_seat_for_a_guest_and_no_seat_is_taken_twice() {
        let ring = Ring::new(5, &[], DESK, Style::Plain);
        let mut taken = Vec::new();
        for server in 0..5 {
            let (seat, _) = ring.seat(Some(server), &taken).expect("there is room");
            assert!(seat.distance(ring.places[server]) < 3.0 * ring.radius, "{server}");
            taken.push(seat);
            assert_ne!(ring.seat(Some(server), &taken).map(|(at, _)| at), Some(seat));
        }
    }

    #[test]
    fn a_message_leaves_from_the_rim_and_not_from_the_centre() {
        let ring = Ring::new(2, &[], DESK, Style::Plain);
        let (from, to) = ring.lane(0, 1).expect("both are there");
        assert!(from.y > ring.places[0].y + ring.radius);
        assert!(to.y < ring.places[1].y - ring.radius);
        assert_eq!(ring.lane(0, 2), None);
    }
}
