//! Text in the cluster view: Welcome's labels, and lines of text.

use phrase::Text;
use sim_view::NodeView;
use yew::prelude::*;

use crate::model::view_model::Part;
use crate::panels::glyph::drawn;
use crate::words;

use crate::model::cluster::geometry::Point;
use crate::model::cluster::ring::Ring;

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

/// Draws lines of text below each other.
pub(super) fn lines(class: &'static str, at: Point, lines: &[impl AsRef<str>]) -> Html {
    let line = |(number, text): (u32, &str)| {
        html! {
            <text
                {class}
                x={format!("{:.1}", at.x)}
                y={format!("{:.1}", at.y + LINE * f64::from(number))}
            >
                { text }
            </text>
        }
    };
    (0..).zip(lines.iter().map(AsRef::as_ref)).map(line).collect()
}
