//! Text in the cluster view: Welcome's labels, and the sides of a partition.

use phrase::Text;
use sim_view::NodeView;
use yew::prelude::*;

use crate::model::view_model::{Part, ViewModel};
use crate::panels::glyph::drawn;
use crate::words;

use super::geometry::{Area, Point};
use super::ring::{Ring, label_lines};

/// Height of a line of a label.
const LINE: f64 = 14.0;
/// The minimum view width for Welcome's labels.
const LABELLED_WIDTH: f64 = 600.0;

/// Labels the leader, an election timer and the messages of three servers.
pub(super) fn callouts(ring: &Ring, nodes: &[NodeView]) -> Html {
    let leader = nodes.iter().position(|node| Part::of(node) == Part::Leader);
    let (&[top, _, left], Some(leader), true) =
        (&ring.places[..], leader, ring.stage.width > LABELLED_WIDTH)
    else {
        return Html::default();
    };
    let at_server = |server: usize, texts| {
        let (Point { x, y }, side) = (ring.places[server], if server == 1 { -1.0 } else { 1.0 });
        callout(
            Point { x: x + side * (ring.radius + 8.0), y: if server == 0 { y } else { y + 20.0 } },
            side,
            texts,
        )
    };
    let way = top.towards(left, 0.5);
    let all = [
        at_server(leader, words::LEADER_LABEL),
        at_server(usize::from(leader == 0), words::TIMER_LABEL),
        callout(Point { x: way.x - 16.0, ..way }, -1.0, words::MESSAGES_LABEL),
    ];
    drawn(format!("<svg class=\"callouts\" aria-hidden=\"true\">{}</svg>", all.concat()))
}

/// Writes a label that begins at a point and runs to the right (1) or to the left (-1).
fn callout(Point { x, y }: Point, side: f64, [name, text]: [Text; 2]) -> String {
    let anchor = if side > 0.0 { "start" } else { "end" };
    let (line, start) = (side * 26.0, side * 33.0);
    format!(
        "<g transform=\"translate({x:.0} {y:.0})\" text-anchor=\"{anchor}\"><path d=\"M0 0h{line:.0}\"/><text x=\"{start:.0}\" y=\"4\">{name}</text><text class=\"more\" x=\"{start:.0}\" y=\"21\">{text}</text></g>"
    )
}

/// Draws each side of a partition with whether it has a quorum, and the walls between the sides.
pub(super) fn sides(ring: &Ring, scene: &ViewModel) -> Html {
    let zone = |(zone, group): (&Area, &Vec<_>)| {
        let voters = || scene.voters.iter().filter(|voter| group.contains(*voter));
        let up = voters()
            .filter(|voter| scene.node(**voter).is_some_and(|node| Part::of(node).is_up()))
            .count();
        let has_quorum = up > scene.voters.len() / 2;
        let (name, share, quorum) = words::side(voters().count(), scene.voters.len(), has_quorum);
        let (Point { x, y }, class) =
            (zone.corner(), if has_quorum { "zone" } else { "zone lacking" });
        let shift = ring.label(*zone).corner().x - x;
        let [first, second] = [1, 2]
            .map(|line| if label_lines(*zone) > line { "x=\"14\" dy=\"17\">" } else { "> · " });
        format!(
            "<g class=\"{class}\" transform=\"translate({x:.0} {y:.0})\"><rect width=\"{:.0}\" height=\"{:.0}\" rx=\"12\"/><text x=\"14\" y=\"23\" transform=\"translate({shift:.0})\"><tspan class=\"name\">{name}</tspan><tspan {first}{share}</tspan><tspan {second}{quorum}</tspan></text></g>",
            zone.extent.width, zone.extent.height
        )
    };
    let walls = ring.walls().map(|(from, to)| {
        format!("<path class=\"wall\" d=\"M{:.0} {:.0}L{:.0} {:.0}\"/>", from.x, from.y, to.x, to.y)
    });
    let all: String = ring.zones.iter().zip(scene.groups.iter()).map(zone).chain(walls).collect();
    if all.is_empty() {
        Html::default()
    } else {
        drawn(format!("<svg class=\"zones\">{all}</svg>"))
    }
}

/// Draws lines of text below each other.
pub(super) fn lines(class: &'static str, at: Point, lines: &[impl AsRef<str>]) -> Html {
    let line = |(number, text): (u32, &str)| {
        html! { <text {class} x={format!("{:.1}", at.x)} y={format!("{:.1}", at.y + LINE * f64::from(number))}>{ text }</text> }
    };
    (0..).zip(lines.iter().map(AsRef::as_ref)).map(line).collect()
}
