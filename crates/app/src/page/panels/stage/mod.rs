//! The stage: servers on a ring, what travels between them, and the acts at hand.

mod acts;
mod beside;
mod clients;
mod extent;
mod guests;
mod hint;
mod links;
mod message;
pub(crate) mod motion;
mod moving;
mod narration;
mod node;
mod ring;
mod walk;
mod welcome;

use std::rc::Rc;

use ordered::Set;
use sim::scenario::Node;
use sim::view::{MessageView, NodeView};
use yew::prelude::*;

use crate::page::actions::table::Possible;
use crate::page::actions::{Actions, use_actions, use_engine};
use crate::page::model::hint::Hint;
use crate::page::model::page::PageEvent;
use crate::page::model::scene::Scene;
use crate::page::model::walk::{Walk, Way};
use crate::page::words::{self, EngineText};

use super::scenarios::Sequel;

pub(crate) use acts::Acts;
pub(crate) use hint::HintLine;
pub(crate) use welcome::project;

use clients::Clients;
use extent::use_extent;
use links::Links;
use motion::SharedMotion;
use moving::{Moving, picking};
use narration::narration;
use node::ServerDisc;
use ring::Ring;

/// What the stage shows.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The newest picture.
    pub(crate) scene: Scene,
    /// The server that the panels show.
    pub(crate) selected: Option<Node>,
    /// Servers that the next partition cuts off.
    pub(crate) marked: Set<Node>,
    /// What a partition would do.
    pub(crate) partition: Option<AttrValue>,
    /// What can be done.
    pub(crate) possible: Possible,
    /// What to try.
    pub(crate) hint: Option<Hint>,
    /// What can follow the story.
    pub(crate) sequel: Sequel,
    /// What flies, between pictures.
    pub(crate) motion: SharedMotion,
    /// The message that was picked up.
    pub(crate) picked: Option<MessageView>,
    /// Whether a notice stands where the hint would.
    pub(crate) noticed: bool,
    /// Whether the stage introduces itself.
    pub(crate) is_first_look: bool,
    /// The way of the last request …
    pub(crate) way: Rc<Way>,
    /// … and the visitor's walk along it.
    pub(crate) walk: Walk,
}

/// More servers than this, and everything is drawn smaller.
const MANY: usize = 9;

/// The stage.
#[component]
pub(crate) fn Stage(props: &Props) -> Html {
    let (actions, engine, place) = (use_actions(), use_engine(), use_node_ref());
    let extent = use_extent(&place);
    let servers = props.scene.nodes.len();
    let ring = use_memo((servers, extent), |(servers, extent)| Ring::new(*servers, *extent));
    let is_ensemble = engine.facts.is_ensemble();
    let selected = props.selected.and_then(|node| props.scene.node(node)).cloned();

    html! {
        <section class="stage" aria-label={words::STAGE.spoken()}>
            { said(&actions, engine, props) }
            if let [here, there] = &props.scene.sides[..] { { beside::beside(&actions, engine, here, there) } }
            <svg ref={place} onclick={picking(&actions)} viewBox={format!("0 0 {} {}", extent.width, extent.height)} class={classes!((servers > MANY).then_some("many"))} aria-hidden={(servers == 0).then_some("true")}>
                <Links ring={ring.clone()} groups={props.scene.groups.clone()} />
                <Clients ring={ring.clone()} clients={props.scene.clients.clone()} />
                { links::votes(&ring, &props.scene.nodes) }
                { guests::guests(&ring, &props.scene, is_ensemble) }
                // The packets of an ensemble carry their names, and its clients stand where the labels would.
                if props.is_first_look && !is_ensemble { { welcome::labels(&ring, &props.scene.nodes) } }
                <Moving ring={ring.clone()} motion={props.motion.clone()}
                    nodes={props.scene.nodes.clone()} tick_ns={props.scene.tick_ns}>
                    <Servers {ring} nodes={props.scene.nodes.clone()} selected={props.selected}
                        marked={props.marked.clone()} />
                </Moving>
            </svg>
            <Acts {selected} marked={props.marked.clone()} partition={props.partition.clone()} possible={props.possible} />
        </section>
    }
}

/// Draws what is said above the servers.
fn said(actions: &Actions, engine: &EngineText, props: &Props) -> Html {
    let trail = props.scene.trail.as_ref().filter(|_| !props.noticed);
    let walked =
        trail.and_then(|trail| walk::caption(actions, engine, trail.kind, &props.way, &props.walk));
    match (&props.picked, walked, &props.scene.narration) {
        (Some(message), ..) => message::picked(actions, engine, message),
        (_, Some(walked), _) => walked,
        (_, _, Some(told)) => narration(actions, told, &props.sequel, &props.scene),
        _ => html! {
            <div class="say">
                if props.is_first_look && !props.noticed { { welcome::welcome(engine) } }
                <HintLine hint={props.hint.clone().filter(|_| !props.noticed)} />
            </div>
        },
    }
}

#[derive(Properties, PartialEq)]
struct ServersProps {
    ring: Rc<Ring>,
    nodes: Rc<Vec<NodeView>>,
    selected: Option<Node>,
    marked: Set<Node>,
}

/// A list of which one is selected: one stop of the tab key, arrows inside.
#[component]
fn Servers(props: &ServersProps) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let choose = actions.dispatching(PageEvent::Select);
    let mark = actions.dispatching(PageEvent::Mark);
    html! {
        <g role="listbox" aria-label={words::SERVERS.spoken()}>
            { for props.nodes.iter().zip(&props.ring.places).map(|(view, place)| html! {
                <ServerDisc key={view.node.0} place={*place} radius={props.ring.radius}
                    detail={props.ring.detail} standing={node::Standing::of(engine, view)}
                    selected={props.selected == Some(view.node)}
                    marked={props.marked.contains(&view.node)}
                    choose={choose.clone()} mark={mark.clone()} />
            }) }
        </g>
    }
}
