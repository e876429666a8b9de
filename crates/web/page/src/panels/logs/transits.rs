//! Draws the messages of the picture *Cluster*. Each travels from row to row in the column of the entry that it is about.

use sim_view::{Cargo, Node, Transit};
use yew::prelude::*;

use super::tile::{color, forms};
use super::{fitting, room};
use crate::model::logs::{Cluster, Picture};
use crate::words::logs as words;

pub(super) fn draw(
    cluster: &Cluster,
    picture: &Picture,
    transits: &[Transit],
    now_ns: u64,
    width: f64,
) -> Html {
    let row_of = |node: Node| picture.rows.iter().position(|row| row.nodes.contains(&node));
    let mut ways: Vec<(usize, usize)> = Vec::new();
    let draw = |transit: &Transit| {
        let way @ (from, to) = row_of(transit.from).zip(row_of(transit.to))?;
        // Equal followers share a row, and so do their messages.
        if from == to || ways.contains(&way) {
            return None;
        }
        ways.push(way);
        let borders = picture.axis.around(position(cluster, transit)?);
        let (kind, label) = look(cluster, &transit.cargo, room(borders, width));
        let passes_rows = from.abs_diff(to) > 1;
        let class = classes!(
            "transit",
            kind,
            (to < from).then_some("upward"),
            passes_rows.then_some("far")
        );
        // An arrow between two columns crosses no label.
        let left = match transit.cargo {
            Cargo::Accepted(_) => borders.0,
            Cargo::Commit(_) | Cargo::Campaign { .. } | Cargo::Vote { .. } => borders.1,
            _ if passes_rows => borders.0,
            Cargo::Entries(..) | Cargo::Snapshot(..) | Cargo::Rejected(_) | Cargo::Truncate(_) => {
                f64::midpoint(borders.0, borders.1)
            }
        };
        let share = share(transit, now_ns);
        let style = format!("--left:{left:.4};--from:{from};--to:{to};--share:{share:.3}");
        Some(html! {
            <div key={transit.id} {class} data-to={transit.to.to_string()} ~style={style}>
                <i />
                <b>{ label }</b>
            </div>
        })
    };
    transits.iter().filter_map(draw).collect()
}

/// Returns the entry that a message is about. Votes are about the candidate's last entry.
fn position(cluster: &Cluster, transit: &Transit) -> Option<u64> {
    Some(match transit.cargo {
        Cargo::Entries(position, ..)
        | Cargo::Snapshot(position, _)
        | Cargo::Commit(position)
        | Cargo::Accepted(position) => position,
        // These concern the entries that follow.
        Cargo::Rejected(position) | Cargo::Truncate(position) => position + 1,
        Cargo::Campaign { .. } => cluster.log(transit.from)?.last().0,
        Cargo::Vote { .. } => cluster.log(transit.to)?.last().0,
    })
}

/// Returns the classes and the label of a message.
fn look(cluster: &Cluster, cargo: &Cargo, room: f64) -> (Classes, Option<String>) {
    let class = match cargo {
        Cargo::Entries(first, last, content) => {
            let content = (first == last).then_some(content);
            let label = fitting(forms(content, last - first + 1, cluster.has_epochs), room);
            return (classes!("carries", color(content, &cluster.palette)), label);
        }
        Cargo::Snapshot(..) => "carries hue blue",
        Cargo::Rejected(_) | Cargo::Truncate(_) => "refusal",
        Cargo::Vote { is_granted: false } => "vote refusal",
        Cargo::Commit(_) | Cargo::Accepted(_) => "receipt",
        Cargo::Campaign { .. } | Cargo::Vote { is_granted: true } => "vote",
    };
    (class.into(), words::cargo(cargo, cluster.has_epochs))
}

/// Returns how far a message has traveled, from 0 to 1. A held message rests in the middle.
#[expect(clippy::cast_precision_loss, reason = "drawing needs no nanosecond")]
fn share(transit: &Transit, now_ns: u64) -> f64 {
    let Some(arrives_ns) = transit.arrives_ns else { return 0.5 };
    let way_ns = arrives_ns.saturating_sub(transit.sent_ns).max(1);
    (now_ns.saturating_sub(transit.sent_ns) as f64 / way_ns as f64).min(1.0)
}
