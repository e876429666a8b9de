//! Places the labels of the arrows in the space-time diagram.
//!
//! A label is on its own arrow, and covers no other label. An arrow without such a place gets no label.

use sim_view::Hop;

use super::cluster::geometry::{Area, Extent, Point};
use super::diagram::Arrow;

/// The size of a label's text in pixels.
pub(crate) const LABEL_SIZE: f64 = 12.0;
const HEIGHT: f64 = 15.0;
/// The most arrows that are tried.
const TRIES_MAX: usize = 120;
/// The places along an arrow, from the best to the worst.
const SHARES: [f64; 7] = [0.5, 0.3, 0.7, 0.4, 0.6, 0.2, 0.8];

#[derive(Debug)]
pub(crate) struct ArrowLabel<'a> {
    pub(crate) hop: &'a Hop,
    pub(crate) text: String,
    pub(crate) area: Area,
    /// Where its arrow begins.
    pub(crate) begins: i32,
}

/// Takes arrows in the order of their importance, each with the width of its text, and that text.
pub(crate) fn place_labels<'a>(
    wanted: impl Iterator<Item = (&'a Arrow<'a>, f64, String)>,
) -> Vec<ArrowLabel<'a>> {
    let mut labels: Vec<ArrowLabel<'a>> = Vec::new();
    for (arrow, width, text) in wanted.take(TRIES_MAX) {
        let [from, to] = [arrow.from, arrow.to].map(|(x, y)| Point { x: x.into(), y: y.into() });
        let extent = Extent { width: width + 4.0, height: HEIGHT };
        let is_free = |area: &Area| {
            let is_between_lanes =
                [from.y, to.y].iter().all(|y| (area.middle.y - y).abs() >= HEIGHT / 2.0 + 2.0);
            is_between_lanes
                && area.corner().x >= 0.0
                && !labels.iter().any(|other| other.area.overlaps(*area))
        };
        let found = SHARES
            .map(|share| Area::new(from.towards(to, share), extent))
            .into_iter()
            .find(is_free);
        labels.extend(found.map(|area| ArrowLabel {
            hop: arrow.hop,
            text,
            area,
            begins: arrow.from.0,
        }));
    }
    labels
}
