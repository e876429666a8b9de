//! Draws a partition as lines between its sides.

use sim_view::Node;
use yew::prelude::*;

use crate::model::view_model::{Part, ViewModel};
use crate::panels::text::ToHtml as _;
use crate::words;

use crate::model::cluster::geometry::{Area, Line, px};
use crate::model::cluster::ring::Ring;

/// The height of a label's line.
const LINE: f64 = 15.0;

/// Draws the lines, and says of each side that has room for it whether it has a quorum.
pub(super) fn draw(ring: &Ring, scene: &ViewModel) -> Html {
    let wall = |Line { from, to }: &Line| {
        format!("M{} {}L{} {}", px(from.x), px(from.y), px(to.x), px(to.y))
    };
    let labels = ring
        .sides
        .iter()
        .filter_map(|(side, area)| Some(label(scene, scene.groups.get(*side)?, *area)));
    html! {
        if !ring.walls.is_empty() {
            <g>
                <path class="wall" d={ring.walls.iter().map(wall).collect::<String>()} />
                { for labels }
            </g>
        }
    }
}

fn label(scene: &ViewModel, group: &[Node], area: Area) -> Html {
    let has_two_lines = area.extent.height >= 2.0 * LINE;
    let voters = || scene.voters.iter().filter(|voter| group.contains(*voter));
    let is_up = |voter: &&Node| scene.node(**voter).is_some_and(|node| Part::of(node).is_up());
    let has_quorum = voters().filter(is_up).count() > scene.voters.len() / 2;
    let (share, quorum) = words::side(voters().count(), scene.voters.len(), has_quorum);
    html! {
        <text
            class={classes!("side", (!has_quorum).then_some("lacking"))}
            x={px(area.middle.x)}
            y={px(area.middle.y - if has_two_lines { LINE / 2.0 } else { 0.0 })}
        >
            { share }
            if has_two_lines {
                { " " }
                <tspan x={px(area.middle.x)} dy={px(LINE)}>{ quorum.html() }</tspan>
            } else {
                { " · " }
                <tspan>{ quorum.html() }</tspan>
            }
        </text>
    }
}
