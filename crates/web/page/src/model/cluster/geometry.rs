//! Points, rectangles and ellipses in the cluster view. The origin is its upper left corner.

use std::f64::consts::{FRAC_PI_2, TAU};

/// A point in the cluster view.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct Point {
    /// To the right.
    pub(crate) x: f64,
    /// Down.
    pub(crate) y: f64,
}

impl Point {
    /// Interpolates linearly: 0 is this point and 1 is `to`.
    pub(crate) fn towards(self, to: Point, share: f64) -> Point {
        Point { x: self.x + (to.x - self.x) * share, y: self.y + (to.y - self.y) * share }
    }

    pub(crate) fn distance(self, to: Point) -> f64 {
        let (across, down) = (to.x - self.x, to.y - self.y);
        (across * across + down * down).sqrt()
    }
}

/// A straight line between two points.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Line {
    pub(crate) from: Point,
    pub(crate) to: Point,
}

impl Line {
    /// Returns the line with a length added before its start and after its end.
    pub(crate) fn extended(self, before: f64, after: f64) -> Line {
        let Line { from, to } = self;
        let length = from.distance(to).max(1e-6);
        Line { from: from.towards(to, -before / length), to: to.towards(from, -after / length) }
    }

    /// Returns the line moved to its right.
    pub(crate) fn shifted(self, by: f64) -> Line {
        let Line { from, to } = self;
        let share = by / from.distance(to).max(1e-6);
        let shift = |at: Point| Point {
            x: at.x + (from.y - to.y) * share,
            y: at.y + (to.x - from.x) * share,
        };
        Line { from: shift(from), to: shift(to) }
    }

    pub(crate) fn distance(self, at: Point) -> f64 {
        let Line { from, to } = self;
        let along = (at.x - from.x) * (to.x - from.x) + (at.y - from.y) * (to.y - from.y);
        at.distance(from.towards(to, (along / from.distance(to).powi(2).max(1e-6)).clamp(0.0, 1.0)))
    }

    /// Whether two lines cross or touch.
    pub(crate) fn crosses(self, other: Line) -> bool {
        let parts = |Line { from, to }: Line, ends: Line| {
            let side =
                |at: Point| (to.x - from.x) * (at.y - from.y) - (to.y - from.y) * (at.x - from.x);
            let (one, two) = (side(ends.from), side(ends.to));
            one.min(two) <= 1e-6 && one.max(two) >= -1e-6
        };
        parts(self, other) && parts(other, self)
    }
}

/// A width and a height.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Extent {
    pub(crate) width: f64,
    pub(crate) height: f64,
}

impl Extent {
    /// Returns the `viewBox` of a picture of this size.
    pub(crate) fn view_box(self) -> String {
        format!("0 0 {} {}", self.width, self.height)
    }
}

impl Default for Extent {
    fn default() -> Self {
        Self { width: 960.0, height: 680.0 }
    }
}

/// A rectangle in the cluster view.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Area {
    pub(crate) middle: Point,
    pub(crate) extent: Extent,
}

impl Area {
    pub(crate) fn new(middle: Point, extent: Extent) -> Area {
        Area { middle, extent }
    }

    pub(crate) fn between(left: f64, top: f64, right: f64, bottom: f64) -> Area {
        let middle = Point { x: left.midpoint(right), y: top.midpoint(bottom) };
        Area::new(middle, Extent { width: right - left, height: bottom - top })
    }

    /// The upper left corner.
    pub(crate) fn corner(self) -> Point {
        Point {
            x: self.middle.x - self.extent.width / 2.0,
            y: self.middle.y - self.extent.height / 2.0,
        }
    }

    pub(crate) fn diagonals(self) -> [Line; 2] {
        let (Point { x, y }, Extent { width, height }) = (self.corner(), self.extent);
        [(y, y + height), (y + height, y)].map(|(left, right)| Line {
            from: Point { x, y: left },
            to: Point { x: x + width, y: right },
        })
    }

    /// Returns the distance from the rectangle to a point outside it.
    pub(crate) fn distance(self, from: Point) -> f64 {
        let across = (from.x - self.middle.x).abs() - self.extent.width / 2.0;
        let down = (from.y - self.middle.y).abs() - self.extent.height / 2.0;
        Point::default().distance(Point { x: across.max(0.0), y: down.max(0.0) })
    }

    /// Moves another rectangle until it is inside this one, with a small margin.
    pub(crate) fn clamp(self, other: Area) -> Area {
        let within = |at: f64, middle: f64, room: f64| {
            at.clamp(middle - (room / 2.0 - 3.0).max(0.0), middle + (room / 2.0 - 3.0).max(0.0))
        };
        let x = within(other.middle.x, self.middle.x, self.extent.width - other.extent.width);
        let y = within(other.middle.y, self.middle.y, self.extent.height - other.extent.height);
        Area::new(Point { x, y }, other.extent)
    }

    pub(crate) fn overlaps(self, other: Area) -> bool {
        let (one, two) = (self.extent, other.extent);
        (self.middle.x - other.middle.x).abs() < one.width.midpoint(two.width)
            && (self.middle.y - other.middle.y).abs() < one.height.midpoint(two.height)
    }
}

/// Returns evenly spaced points on an ellipse with these semi-axes, clockwise from the top.
pub(crate) fn around(servers: usize, across: f64, down: f64) -> Vec<Point> {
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

/// Formats a length for an SVG attribute.
pub(crate) fn px(length: f64) -> String {
    format!("{length:.1}")
}

pub(crate) fn real(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// Uses the browser's trigonometry, which saves 10 KB of download.
#[cfg(target_arch = "wasm32")]
fn cosine_and_sine(angle: f64) -> (f64, f64) {
    (js_sys::Math::cos(angle), js_sys::Math::sin(angle))
}

#[cfg(not(target_arch = "wasm32"))]
fn cosine_and_sine(angle: f64) -> (f64, f64) {
    (angle.cos(), angle.sin())
}
