//! Writes beside each server the detail that a story's step is about: its timer, its vote, or the parts of its zxid.

use sim_view::{Node, NodeView};
use yew::prelude::*;

use crate::model::view_model::{Part, ViewModel};
use crate::words;

use crate::model::cluster::geometry::px;
use crate::model::cluster::ring::Ring;

/// Returns two short lines for each server that has such a detail.
pub(super) fn of(scene: &ViewModel, focus: &[String]) -> Vec<(Node, [String; 2])> {
    let timeout_ns = |node: &NodeView| u64::from(node.election.timeout) * scene.tick_ns;
    let left_ns = |node: &NodeView| {
        let ticks = node.election.timeout.saturating_sub(node.election.elapsed + 1);
        (node.next_tick_ns + u64::from(ticks) * scene.tick_ns).saturating_sub(scene.now_ns)
    };
    let note = |node: &NodeView, part: &str| match part {
        "timer" if Part::of(node) != Part::Leader => {
            Some(words::timer_note(timeout_ns(node), left_ns(node)))
        }
        "vote" => Some(words::vote_note(node.vote, node.term)),
        "zxid" => Some(words::zxid_note(node.last_index)),
        _ => None,
    };
    let running = scene.nodes.iter().filter(|node| Part::of(node).is_up());
    running
        .filter_map(|node| Some((node.node, focus.iter().find_map(|part| note(node, part))?)))
        .collect()
}

pub(super) fn draw(ring: &Ring, notes: &[(Node, [String; 2])]) -> Html {
    let draw = |(node, [first, second]): &(Node, [String; 2])| {
        let (_, area) = ring.notes.iter().find(|(own, _)| own == node)?;
        let (corner, size) = (area.corner(), area.extent);
        Some(html! {
            <g
                key={node.0}
                class="server-note"
                transform={format!("translate({} {})", px(corner.x), px(corner.y))}
            >
                <rect width={px(size.width)} height={px(size.height)} rx="6" />
                <text x={px(size.width / 2.0)} y="11">{ first }</text>
                <text x={px(size.width / 2.0)} y="27">{ second }</text>
            </g>
        })
    };
    html! { <g>{ for notes.iter().filter_map(draw) }</g> }
}
