//! Draws the links between servers that are connected, and an ensemble's votes as arrows.

use std::rc::Rc;

use sim_view::{Node, NodeView, ZabPhase};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::words;

use crate::model::cluster::geometry::{Point, px};
use crate::model::cluster::ring::Ring;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) ring: Rc<Ring>,
    /// The partition's sides. Fewer than two means no partition.
    pub(super) groups: Rc<Vec<Vec<Node>>>,
    /// Whether a link takes clicks.
    pub(super) can_cut: bool,
}

/// With more servers than this, no links are drawn.
const MESH_MAX: usize = 9;

#[component]
pub(super) fn Links(props: &Props) -> Html {
    use_language();
    let servers = props.ring.places.len();
    let pairs = (0..servers).flat_map(|one| (one + 1..servers).map(move |other| (one, other)));
    html! {
        <g aria-hidden="true">{ for pairs.filter_map(|(one, other)| link(props, one, other)) }</g>
    }
}

/// Draws an arrow from each LOOKING server to the server that it votes for.
pub(super) fn votes(ring: &Ring, nodes: &[NodeView]) -> Html {
    let arrow = |node: &NodeView| {
        let vote = node
            .vote
            .filter(|vote| *vote != node.node && node.phase == Some(ZabPhase::Election))?;
        let (from, to) = ring.lane(node.node.index(), vote.index())?;
        let before = |length: f64| to.towards(from, length / to.distance(from).max(1.0));
        let (tip, base) = (before(9.0), before(19.0));
        let (x, y) = ((tip.y - base.y) * 0.4, (base.x - tip.x) * 0.4);
        let corners = [
            from,
            base,
            Point { x: base.x + x, y: base.y + y },
            tip,
            Point { x: base.x - x, y: base.y - y },
            base,
        ];
        Some(format!("M{}", corners.map(|at| format!("{} {} ", px(at.x), px(at.y))).concat()))
    };
    html! { <path class="votes-for" d={nodes.iter().filter_map(arrow).collect::<String>()} /> }
}

/// Marks the links that lose all appends. Several labels would overlap, so only the first has one.
pub(super) fn lossy(ring: &Ring, links: &[(Node, Node)]) -> Html {
    let mark = |(at, (from, to)): (usize, &(Node, Node))| {
        let (from, to) = ring.lane(from.index(), to.index())?;
        let middle = from.towards(to, 0.5);
        Some(html! {
            <g class="lossy">
                <line x1={px(from.x)} y1={px(from.y)} x2={px(to.x)} y2={px(to.y)} />
                if at == 0 {
                    <text x={px(middle.x)} y={px(middle.y)}>{ words::appends_lost() }</text>
                }
            </g>
        })
    };
    html! { <g>{ for links.iter().enumerate().filter_map(mark) }</g> }
}

fn link(props: &Props, one: usize, other: usize) -> Option<Html> {
    let (from, to) = props.ring.lane(one, other)?;
    let is_drawn = props.ring.places.len() <= MESH_MAX
        && hear_each_other(&props.groups, Node::at(one), Node::at(other));
    let line = |class: &'static str, link: Option<String>| {
        html! {
            <line
                {class}
                data-link={link}
                x1={px(from.x)}
                y1={px(from.y)}
                x2={px(to.x)}
                y2={px(to.y)}
            />
        }
    };
    is_drawn.then(|| {
        html! {
            <g key={format!("{one}-{other}")}>
                { line("link", None) }
                if props.can_cut {
                    { line("link-target", Some(format!("{} {}", one + 1, other + 1))) }
                }
            </g>
        }
    })
}

fn hear_each_other(groups: &[Vec<Node>], one: Node, other: Node) -> bool {
    groups.len() < 2 || groups.iter().any(|group| group.contains(&one) && group.contains(&other))
}
