//! Where servers stand: on an ellipse that fills the stage, the first at the top, then clockwise. One alone stands in
//! the middle.
//!
//! Lengths are CSS pixels, unless the stage is larger than a desk's (`stage/extent.rs`). Text has one size,
//! so that it is the discs and the amount of text that adapt: no server covers another one's name.

use std::f64::consts::{FRAC_PI_2, TAU};

/// A place on the stage.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct Point {
    /// To the right.
    pub(crate) x: f64,
    /// Down.
    pub(crate) y: f64,
}

impl Point {
    /// The place on the way to `to`, at 0 here and at 1 there.
    pub(crate) fn towards(self, to: Point, share: f64) -> Point {
        Point { x: self.x + (to.x - self.x) * share, y: self.y + (to.y - self.y) * share }
    }

    /// How far it is to `to`.
    pub(crate) fn distance(self, to: Point) -> f64 {
        let (across, down) = (to.x - self.x, to.y - self.y);
        (across * across + down * down).sqrt()
    }
}

/// The stage's extent.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Extent {
    /// Width.
    pub(crate) width: f64,
    /// Height.
    pub(crate) height: f64,
}

impl Default for Extent {
    fn default() -> Self {
        Self { width: 720.0, height: 480.0 }
    }
}

/// A rectangle on the stage.
#[derive(Debug, Clone, Copy)]
struct Area {
    middle: Point,
    extent: Extent,
}

impl Area {
    fn new(middle: Point, extent: Extent) -> Area {
        Area { middle, extent }
    }

    /// How far a point is outside.
    fn distance(self, from: Point) -> f64 {
        let across = (from.x - self.middle.x).abs() - self.extent.width / 2.0;
        let down = (from.y - self.middle.y).abs() - self.extent.height / 2.0;
        Point::default().distance(Point { x: across.max(0.0), y: down.max(0.0) })
    }

    fn overlaps(self, other: Area) -> bool {
        let (one, two) = (self.extent, other.extent);
        (self.middle.x - other.middle.x).abs() < one.width.midpoint(two.width)
            && (self.middle.y - other.middle.y).abs() < one.height.midpoint(two.height)
    }
}

/// How much of a server there is room to write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// Name, role, term, commit.
    Full,
    /// Name and role.
    Short,
    /// Name alone; the rest is in the panel and in the label.
    Name,
}

impl Detail {
    /// From the most to the least.
    const ALL: [Detail; 3] = [Detail::Full, Detail::Short, Detail::Name];

    /// Height of what is written below a disc's rim, with the gap above it.
    fn below(self) -> f64 {
        match self {
            Detail::Full => 46.0,
            Detail::Short => 30.0,
            Detail::Name => 0.0,
        }
    }

    /// Width of what is written below a disc.
    fn width(self) -> f64 {
        if self == Detail::Name { 0.0 } else { 120.0 }
    }

    /// With a smaller disc less is written.
    fn radius_min(self) -> f64 {
        if self == Detail::Name { RADIUS_MIN } else { 24.0 }
    }
}

/// The places of all servers on a stage.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Ring {
    /// In the order of their numbers.
    pub(crate) places: Vec<Point>,
    /// Of each server's disc.
    pub(crate) radius: f64,
    /// What fits below the discs.
    pub(crate) detail: Detail,
    stage: Extent,
}

/// A disc is never larger.
const RADIUS_MAX: f64 = 42.0;
/// A disc is never smaller: there is a number in it.
const RADIUS_MIN: f64 = 10.0;
/// From a disc to the outside of its timer.
const RIM: f64 = 6.5;
/// From a disc to the outside of the ring that selects it.
const HALO: f64 = 12.0;
/// The extent of a client's tag.
const TAG: Extent = Extent { width: 60.0, height: 22.0 };

/// The same with two lines below it.
pub(super) const GUEST: Extent = Extent { width: 100.0, height: 56.0 };

/// The same with one line.
const SEAT: Extent = Extent { width: 92.0, height: 42.0 };

impl Ring {
    /// Places `servers` servers: as much of each as can be read, on discs as large as that allows.
    pub(crate) fn new(servers: usize, stage: Extent) -> Ring {
        let radii = |detail: Detail| {
            let smaller =
                move |radius: &f64| Some(radius - 2.0).filter(|it| *it >= detail.radius_min());
            std::iter::successors(Some(RADIUS_MAX), smaller).map(move |radius| (radius, detail))
        };
        let rings = || {
            let choices = Detail::ALL.into_iter().flat_map(radii);
            choices.map(|(radius, detail)| Ring::of(servers, radius, detail, stage))
        };
        rings()
            .find(|ring| ring.is_clear() && ring.is_clear_of(Area::new(ring.client(0), TAG)))
            .or_else(|| rings().find(Ring::is_clear))
            .unwrap_or_else(|| Ring::of(servers, RADIUS_MIN, Detail::Name, stage))
    }

    fn of(servers: usize, radius: f64, detail: Detail, stage: Extent) -> Ring {
        let (above, below) = (radius + HALO, radius + detail.below().max(HALO));
        let beside = (radius + HALO).max(detail.width() / 2.0);
        let room = (stage.height - above - below).max(1.0);
        let across = (stage.width / 2.0 - beside).clamp(1.0, 1.8 * room);
        let height = room.min(1.8 * across);
        let mut places = around(servers, across, height / 2.0);
        // A triangle does not reach as far down as the ellipse around it: stretch it until it does.
        let lowest = places.iter().map(|place| place.y).fold(1.0 - height / 2.0, f64::max);
        for place in &mut places {
            let share = match servers {
                1 => 0.5,
                _ => (place.y + height / 2.0) / (lowest + height / 2.0),
            };
            place.x += stage.width / 2.0;
            place.y = above + (room - height) / 2.0 + height * share;
        }
        Ring { places, radius, detail, stage }
    }

    /// Whether no server covers anything of another one.
    fn is_clear(&self) -> bool {
        self.places.iter().enumerate().all(|(n, place)| {
            self.places[..n].iter().all(|other| {
                place.distance(*other) >= 2.0 * (self.radius + RIM)
                    && !self.covers(*place, self.words(*other))
                    && !self.covers(*other, self.words(*place))
            })
        })
    }

    /// Whether no server covers anything of an area.
    fn is_clear_of(&self, area: Area) -> bool {
        !self.places.iter().any(|place| self.covers(*place, area))
    }

    /// Whether a server, by its disc or by what is written below it, covers a part of an area.
    fn covers(&self, server: Point, area: Area) -> bool {
        area.distance(server) < self.radius + HALO || self.words(server).overlaps(area)
    }

    /// What is written below a server's disc.
    fn words(&self, server: Point) -> Area {
        let (width, height) = (self.detail.width(), self.detail.below());
        let middle = Point { x: server.x, y: server.y + self.radius + height / 2.0 };
        Area::new(middle, Extent { width, height })
    }

    /// Where a client stands: the console at the upper left, loads below each other at the right.
    pub(crate) fn client(&self, client: u32) -> Point {
        let y = 16.0;
        match client {
            0 => Point { x: 38.0, y },
            load => {
                // Behind the last place that fits they stand on each other.
                let lowest = (self.stage.height - 16.0).max(y);
                Point {
                    x: self.stage.width - 38.0,
                    y: (y + 34.0 * f64::from(load - 1)).min(lowest),
                }
            }
        }
    }

    /// Where the guest of a row stands: below the console, and on top of each other where the stage ends.
    pub(crate) fn guest(&self, row: u32) -> Point {
        let console = self.client(0);
        Point {
            y: (console.y + GUEST.height * f64::from(row + 1)).min(self.stage.height),
            ..console
        }
    }

    /// Whether a guest's tag and the lines below it are on the stage, and clear of all servers.
    pub(crate) fn has_room(&self, at: Point) -> bool {
        let inwards = (self.stage.width / 2.0 - at.x).signum() * (GUEST.width - TAG.width) / 2.0;
        let middle = Point { x: at.x + inwards, y: at.y + (GUEST.height - TAG.height) / 2.0 };
        middle.y + GUEST.height / 2.0 <= self.stage.height
            && self.is_clear_of(Area::new(middle, GUEST))
    }

    /// Finds a free place for a guest, and whether its words run to the right: next to its server, on the side that faces
    /// away from the others if that has room, else in a row with the console. A place is the middle of the tag.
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
        let console = self.client(0);
        seats.extend(
            [1.0, 2.0, 3.0].map(|n| (Point { x: console.x + n * SEAT.width, ..console }, 1.0)),
        );
        let area = |at: Point, side: f64| {
            let x = at.x + side * (SEAT.width - TAG.width) / 2.0;
            Area::new(Point { x, y: at.y + (SEAT.height - TAG.height) / 2.0 }, SEAT)
        };
        let is_free = |&(at, side): &(Point, f64)| {
            let (own, clients) = (area(at, side), [console, self.client(1)]);
            own.middle.x.min(self.stage.width - own.middle.x) >= SEAT.width / 2.0
                && at.y >= TAG.height / 2.0
                && self.is_clear_of(own)
                && !taken.iter().chain(&clients).any(|other| area(*other, 0.0).overlaps(own))
        };
        seats.into_iter().find(is_free).map(|(at, side)| (at, side > 0.0))
    }

    /// The place on a server's rim that faces a point.
    pub(crate) fn rim(&self, server: usize, towards: Point) -> Option<Point> {
        let place = *self.places.get(server)?;
        Some(place.towards(towards, (self.radius + 4.0) / place.distance(towards).max(1.0)))
    }

    /// Where a message between two servers starts and ends: at the rims of their discs.
    pub(crate) fn lane(&self, from: usize, to: usize) -> Option<(Point, Point)> {
        let (one, other) = (*self.places.get(from)?, *self.places.get(to)?);
        Some((self.rim(from, other)?, self.rim(to, one)?))
    }
}

/// Places around an ellipse with these half axes, at equal distances along it, from the top clockwise.
fn around(servers: usize, across: f64, down: f64) -> Vec<Point> {
    const STEPS: u32 = 90;
    let point = |step: u32| {
        let (x, y) = cosine_and_sine(f64::from(step) / f64::from(STEPS) * TAU - FRAC_PI_2);
        Point { x: x * across, y: y * down }
    };
    let corners: Vec<Point> = (0..=STEPS).map(point).collect();
    let sides = || corners.windows(2).map(|side| (side[0], side[1], side[0].distance(side[1])));
    let gap = sides().map(|(.., length)| length).sum::<f64>() / real(servers.max(1));
    let (mut places, mut passed) = (Vec::with_capacity(servers), 0.0);
    for (from, to, length) in sides() {
        while places.len() < servers && gap * real(places.len()) < passed + length {
            places.push(from.towards(to, (gap * real(places.len()) - passed) / length));
        }
        passed += length;
    }
    places
}

fn real(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// The browser has them; bringing our own would cost the page 10 KB.
#[cfg(target_arch = "wasm32")]
fn cosine_and_sine(angle: f64) -> (f64, f64) {
    (js_sys::Math::cos(angle), js_sys::Math::sin(angle))
}

#[cfg(not(target_arch = "wasm32"))]
fn cosine_and_sine(angle: f64) -> (f64, f64) {
    (angle.cos(), angle.sin())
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
        let ring = Ring::new(3, DESK);
        assert!((ring.places[0].x - DESK.width / 2.0).abs() < 1e-9);
        assert!(ring.places[0].y < ring.places[1].y);
        assert!(ring.places[1].x > ring.places[0].x);
    }

    #[test]
    fn a_server_alone_stands_in_the_middle() {
        let ring = Ring::new(1, DESK);
        assert!((ring.places[0].y - DESK.height / 2.0).abs() < 20.0, "{ring:?}");
    }

    #[test]
    fn up_to_25_servers_stay_inside_and_cover_nothing_of_each_other() {
        for stage in [DESK, LAPTOP, PHONE, PHONE_ON_ITS_SIDE] {
            for servers in 1..=25 {
                let ring = Ring::new(servers, stage);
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
            assert_eq!(Ring::new(servers, stage).detail, detail, "{servers} on {stage:?}");
        }
    }

    #[test]
    fn each_of_five_servers_has_a_seat_for_a_guest_and_no_seat_is_taken_twice() {
        let ring = Ring::new(5, DESK);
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
        let ring = Ring::new(2, DESK);
        let (from, to) = ring.lane(0, 1).expect("both are there");
        assert!(from.y > ring.places[0].y + ring.radius);
        assert!(to.y < ring.places[1].y - ring.radius);
        assert_eq!(ring.lane(0, 2), None);
    }
}
