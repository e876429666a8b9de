//! Draws the messages of the picture *Cluster*. Each travels from row to row in the column of the entry that it is about.
//!
//! An arrow that would cross a tile runs between two columns, and takes another border if its label could cover another
//! label. In a paused run, a label rests between two rows.

use std::ops::Range;

use sim_view::{Cargo, Fate, Node, Transit};
use yew::prelude::*;

use super::row::{Look, flag_extent, upper_extents};
use super::tile::{color, forms};
use super::{fitting, room};
use crate::model::cluster::geometry::real;
use crate::model::logs::{Cluster, Picture};
use crate::model::text_width::ems;
use crate::words::logs as words;

/// What a label's box adds to its text, in ems.
const PADDING: f64 = 1.5;
/// The distance of an arrow from a border, in ems. A commit bar can be on the border.
const ASIDE: f64 = 0.6;
/// On a shorter axis, a snapshot's size would leave it no place beside a flag.
const SIZE_ROOM: f64 = 30.0;

/// The messages of one moment.
#[derive(Clone, PartialEq)]
pub(crate) struct Traffic {
    pub(crate) in_flight: Vec<Transit>,
    /// The message that has just reached its end, and how.
    pub(crate) arrived: Option<(Transit, Fate)>,
    pub(crate) now_ns: u64,
    pub(crate) is_paused: bool,
}

/// Where a label is on its arrow.
#[derive(Clone, Copy)]
enum Side {
    Middle,
    Right,
    Left,
}

/// A message at its place.
#[derive(Clone)]
struct Placed<'a> {
    transit: &'a Transit,
    /// The rows of its sender and its receiver.
    way: (usize, usize),
    /// The place of its arrow on the axis, in ems.
    at: f64,
    side: Side,
    label: Option<String>,
    class: Classes,
}

impl Placed<'_> {
    fn extent(&self) -> Range<f64> {
        let width = self.label.as_deref().map_or(0.0, ems) + PADDING;
        match self.side {
            Side::Middle => self.at - width / 2.0..self.at + width / 2.0,
            Side::Right => self.at - 0.25..self.at + width - 0.25,
            Side::Left => self.at - width + 0.25..self.at + 0.25,
        }
    }

    /// Equal labels may cover each other on their way, so that the copies of an entry stay in its column.
    fn covers(&self, other: &Placed<'_>, traffic: &Traffic) -> bool {
        let rows = |(from, to): (usize, usize)| from.min(to)..from.max(to);
        let meet = if self.label == other.label {
            traffic.is_paused && self.gap(traffic.now_ns) == other.gap(traffic.now_ns)
        } else {
            overlap(&rows(self.way), &rows(other.way))
        };
        meet && overlap(&self.extent(), &other.extent())
    }

    /// Returns the gap between two rows that it is nearest to, as the position of the lower row.
    fn gap(&self, now_ns: u64) -> usize {
        let (from, to) = self.way;
        let gone = share(self.transit, now_ns) * real(from.abs_diff(to));
        let passed = (1..from.abs_diff(to)).filter(|rows| real(*rows) <= gone).count();
        if from < to { from + 1 + passed } else { from - passed }
    }
}

fn overlap<T: PartialOrd>(one: &Range<T>, other: &Range<T>) -> bool {
    one.start < other.end && other.start < one.end
}

pub(super) fn draw(cluster: &Cluster, picture: &Picture, traffic: &Traffic, shared: &Look) -> Html {
    let width = shared.width.max(1.0);
    let arrived = traffic.arrived.as_ref();
    let fate =
        |transit: &Transit| arrived.filter(|(own, _)| own.id == transit.id).map(|(_, fate)| *fate);
    let mut wanted: Vec<&Transit> =
        arrived.map(|(own, _)| own).into_iter().chain(&traffic.in_flight).collect();
    // Entries choose first.
    ordered::sort_by_key(&mut wanted, |transit| transit.content.is_none());
    let mut all: Vec<Placed<'_>> = Vec::new();
    for transit in wanted {
        let choices = places(cluster, picture, transit, fate(transit).is_some(), width);
        let is_free = |placed: &&Placed<'_>| {
            let extent = placed.extent();
            let gap = placed.gap(traffic.now_ns);
            let flag = flag_extent(&picture.rows[gap - 1], shared);
            let mut fixed = upper_extents(&picture.rows[gap], shared).chain(flag);
            !(traffic.is_paused && fixed.any(|other| overlap(&extent, &other)))
                && extent.start >= -1.0
                && extent.end <= width + 0.25
                && !all.iter().any(|it| placed.covers(it, traffic))
        };
        let placed =
            choices.iter().find(is_free).or(choices.first().filter(|_| fate(transit).is_some()));
        // Equal followers share a row, and so do their messages.
        let is_new = |placed: &&Placed<'_>| {
            all.iter().all(|it| it.way != placed.way || it.label != placed.label)
        };
        all.extend(placed.filter(is_new).cloned());
    }
    let draw = |placed: &Placed<'_>| {
        let Placed { transit, way: (from, to), .. } = *placed;
        let class = classes!(
            placed.class.clone(),
            ["", "on-right", "on-left"][placed.side as usize],
            fate(transit).map(|fate| if fate == Fate::Arrives {
                "arrived"
            } else {
                "arrived lost"
            }),
            traffic.is_paused.then_some("resting")
        );
        let style = format!(
            "--left:{:.4};--from:{from};--to:{to};--share:{:.3};--between:{}",
            placed.at / width,
            share(transit, traffic.now_ns),
            placed.gap(traffic.now_ns)
        );
        html! {
            <div key={transit.id} {class} data-to={transit.to.to_string()} ~style={style}>
                <i />
                <b>{ placed.label.clone() }</b>
            </div>
        }
    };
    all.iter().map(draw).collect()
}

/// Lists the places of a message, from the best to the worst. It has none if it stays within one row.
fn places<'a>(
    cluster: &Cluster,
    picture: &Picture,
    transit: &'a Transit,
    has_arrived: bool,
    width: f64,
) -> Vec<Placed<'a>> {
    let row_of = |node: Node| picture.rows.iter().position(|row| row.nodes.contains(&node));
    let way = row_of(transit.from).zip(row_of(transit.to)).filter(|(from, to)| from != to);
    let Some((way @ (from, to), position)) = way.zip(position(cluster, transit)) else {
        return Vec::new();
    };
    let (left, right) = picture.axis.around(position);
    let (kind, label) = look(cluster, transit, room((left, right), width), width);
    let is_in_column = matches!(
        transit.cargo,
        Cargo::Entries(..)
            | Cargo::Snapshot(..)
            | Cargo::Rejected(_)
            | Cargo::Truncate(_)
            | Cargo::Accepted(_)
    );
    let best = if is_in_column { left } else { right };
    let ends = picture.axis.columns.iter().map(|(_, last)| picture.axis.around(*last).1);
    let mut borders: Vec<f64> = ends.collect();
    let last = borders.last().copied().unwrap_or_default();
    // Beyond the last column, any place is free.
    borders.extend([0.0, last.midpoint(1.0), 1.0]);
    borders.sort_by(|one, other| (one - best).abs().total_cmp(&(other - best).abs()));
    let crosses_nothing = transit.content.is_some() && from.abs_diff(to) == 1 && !has_arrived;
    let middle = crosses_nothing.then_some((left.midpoint(right), Side::Middle));
    let beside = borders
        .into_iter()
        .flat_map(|at| [(at + ASIDE / width, Side::Right), (at - ASIDE / width, Side::Left)]);
    let class = classes!("transit", kind, (to < from).then_some("upward"));
    let place = |(at, side): (f64, Side)| Placed {
        transit,
        way,
        at: at * width,
        side,
        label: label.clone(),
        class: class.clone(),
    };
    middle.into_iter().chain(beside).map(place).collect()
}

/// Returns the entry that a message is about. Without one, it travels after the end of its sender's log.
fn position(cluster: &Cluster, transit: &Transit) -> Option<u64> {
    Some(match transit.cargo {
        Cargo::Entries(position, _)
        | Cargo::Snapshot(position, _)
        | Cargo::Commit(position)
        | Cargo::Accepted(position) => position,
        // These concern the entries that follow.
        Cargo::Rejected(position) | Cargo::Truncate(position) => position + 1,
        Cargo::Vote { .. } => cluster.log(transit.to)?.last().0,
        Cargo::Campaign { .. }
        | Cargo::Ballot(_)
        | Cargo::Forwarded
        | Cargo::Heartbeat
        | Cargo::Connection
        | Cargo::Other(_) => cluster.log(transit.from)?.last().0,
    })
}

/// Returns the classes and the label of a message.
fn look(cluster: &Cluster, transit: &Transit, room: f64, width: f64) -> (Classes, Option<String>) {
    let class = match transit.cargo {
        Cargo::Entries(first, last) => {
            let content = transit.content.as_ref().filter(|_| first == last);
            let label = fitting(forms(content, last - first + 1, cluster.has_epochs), room);
            return (classes!("carries", color(content, &cluster.palette)), label);
        }
        Cargo::Snapshot(..) if width < SIZE_ROOM => {
            return ("carries hue blue".into(), Some(words::state(cluster.has_epochs).to_string()));
        }
        Cargo::Snapshot(..) => "carries hue blue",
        Cargo::Rejected(_) | Cargo::Truncate(_) => "refusal",
        Cargo::Vote { is_granted: false } => "vote refusal",
        Cargo::Commit(_) | Cargo::Accepted(_) => "receipt",
        Cargo::Campaign { .. } | Cargo::Vote { is_granted: true } | Cargo::Ballot(_) => "vote",
        Cargo::Forwarded | Cargo::Heartbeat | Cargo::Connection | Cargo::Other(_) => "plain",
    };
    (class.into(), Some(words::cargo(&transit.cargo, cluster.has_epochs)))
}

/// Returns how far a message has traveled, from 0 to 1. A held message rests in the middle.
#[expect(clippy::cast_precision_loss, reason = "drawing needs no nanosecond")]
fn share(transit: &Transit, now_ns: u64) -> f64 {
    let Some(arrives_ns) = transit.arrives_ns else { return 0.5 };
    let way_ns = arrives_ns.saturating_sub(transit.sent_ns).max(1);
    (now_ns.saturating_sub(transit.sent_ns) as f64 / way_ns as f64).min(1.0)
}
