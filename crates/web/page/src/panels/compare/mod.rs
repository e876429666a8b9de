//! Compare servers: each server's log, log files, snapshot and state, on one axis.
//!
//! Each place is one SVG [lane](lanes) of a fixed height, so a frame changes no layout outside it.

mod lanes;

use std::rc::Rc;

use phrase::Text;
use sim_view::{Extents, Node, WriteView};
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine};
use crate::model::engine::Consensus;
use crate::model::extents::Axis;
use crate::model::following::View;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::{Part, ViewModel};
use crate::panels::size::use_size;
use crate::panels::text::ToHtml as _;
use crate::words::{EngineText, compare as words};

use lanes::Lanes;

/// The most servers that are drawn.
const SERVERS_MAX: usize = 9;
/// With more servers, or in a narrower picture, a log has one line of text.
const ROOMY_SERVERS: usize = 3;
/// The width of the axis that each followed write takes, in pixels.
const WRITE_WIDTH: f64 = 220.0;

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    extents: Rc<Vec<Extents>>,
    parts: Vec<Part>,
    /// What keeps each server from the majority.
    faults: Vec<Option<Text>>,
    leader: Option<Node>,
    selected: Option<Node>,
    /// The followed writes, unless a load would soon bury them.
    writes: Rc<Vec<WriteView>>,
}

impl Props {
    /// Returns `None` unless the comparison is the view, and a frame has it.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref().filter(|_| page.picture() == Some(View::Servers))?;
        (!scene.extents.is_empty()).then(|| Props {
            extents: scene.extents.clone(),
            parts: scene.nodes.iter().map(Part::of).collect(),
            faults: scene.nodes.iter().map(|view| fault(scene, view.node)).collect(),
            leader: scene.leader,
            selected: page.looked_at().map(|view| view.node),
            writes: if scene.clients.has_load { Rc::default() } else { scene.writes.clone() },
        })
    }

    /// Lists the servers that have run. If there are too many, those that differ from the leader come first.
    fn servers(&self) -> (Vec<(Node, Part, &Extents)>, usize) {
        let all = self.parts.iter().zip(self.extents.iter()).enumerate();
        let all = all.map(|(at, (part, own))| (Node::at(at), *part, own));
        let mut all: Vec<_> = all.filter(|(_, part, _)| *part != Part::New).collect();
        ordered::sort_by_key(&mut all, |(node, _, own)| {
            let is_named = [self.leader, self.selected].contains(&Some(*node));
            (!is_named, own.conflict.is_none(), own.lack.map_or(u64::MAX, |lack| lack.first), *node)
        });
        let hidden = all.split_off(all.len().min(SERVERS_MAX)).len();
        ordered::sort_by_key(&mut all, |(node, ..)| *node);
        (all, hidden)
    }

    /// Returns the server that is furthest below the start of the leader's log, its next entry, and that start.
    fn gap(&self, servers: &[(Node, Part, &Extents)]) -> Option<lanes::Gap> {
        let leader = self.leader?;
        let lacks = servers.iter().filter_map(|(node, _, own)| Some((own.lack?, *node)));
        let (lack, follower) = lacks
            .filter(|(lack, _)| lack.needs_snapshot == Some(true))
            .min_by_key(|it| it.0.first)?;
        let last = self.extents.get(leader.index())?.compacted;
        Some(lanes::Gap { follower, leader, first: lack.first, last })
    }
}

fn fault(scene: &ViewModel, node: Node) -> Option<Text> {
    // The leader itself may be the one that is cut off, so only the majority counts.
    let side = scene.groups.iter().find(|group| group.contains(&node));
    let voters = side.into_iter().flatten().filter(|one| scene.voters.contains(one)).count();
    if scene.groups.len() > 1 && voters <= scene.voters.len() / 2 {
        return Some(words::CUT_OFF);
    }
    scene.slowed.contains(&node).then_some(words::SLOWED)
}

#[component]
pub(crate) fn Comparison(props: &Props) -> Html {
    let (actions, engine, ruler) = (use_actions(), use_engine(), use_node_ref());
    let (width, _) = use_size(&ruler);
    let (servers, hidden) = props.servers();
    let room = (1..=3).take_while(|count| f64::from(*count) * WRITE_WIDTH <= width).count().max(1);
    let mut entries: Vec<u64> =
        props.writes.iter().rev().filter_map(|write| Some(write.entry?.0)).collect();
    entries.dedup();
    entries.truncate(room);
    let is_raft = engine.facts.consensus == Consensus::Raft;
    let all: Vec<&Extents> = servers.iter().map(|(.., own)| *own).collect();
    let lanes = Lanes {
        axis: Axis::of(&all, &entries, !is_raft, width),
        width,
        entries,
        writes: &props.writes,
        gap: props.gap(&servers),
        is_raft,
        is_roomy: servers.len() <= ROOMY_SERVERS,
    };
    let one = |&(node, part, own): &(Node, Part, &Extents)| {
        let is_selected = props.selected == Some(node);
        html! {
            <section
                key={node.0}
                class={classes!("compared", is_selected.then_some("selected"))}
                aria-label={node.to_string()}
            >
                { heading(&actions, engine, (node, part, own), props) }
                { lanes.draw(node, own) }
            </section>
        }
    };
    html! {
        <div class={classes!("comparison", lanes.is_roomy.then_some("roomy"))}>
            <div class="ruler">
                <span>{ words::axis(is_raft).html() }</span>
                <div ref={ruler}>{ lanes.ruler() }</div>
            </div>
            <>{ for servers.iter().map(one) }</>
            if hidden > 0 {
                <p>{ words::hidden(hidden) }</p>
            }
        </div>
    }
}

fn heading(
    actions: &Actions,
    engine: &EngineText,
    (node, part, own): (Node, Part, &Extents),
    props: &Props,
) -> Html {
    let is_selected = props.selected == Some(node);
    let difference = words::difference(own, engine.facts.consensus == Consensus::Raft);
    html! {
        <header>
            <button
                aria-pressed={is_selected.to_string()}
                onclick={actions.changing(move || PageEvent::Select(node))}
            >
                { node.to_string() }
            </button>
            <span class={part.class()}>{ engine.part(part).html() }</span>
            <span>{ props.faults[node.index()].map(|fault| fault.html()) }</span>
            <b class={if own.conflict.is_some() { "broken" } else { "undecided" }}>
                { difference }
            </b>
        </header>
    }
}
