//! The cluster view: the servers, their clients, and the messages between them.

mod acts;
mod clients;
mod cutting;
mod extent;
mod external_clients;
mod flights;
mod labels;
mod links;
mod message;
mod moving;
mod node;
mod notes;
mod partition;

use std::rc::Rc;

use ordered::Set;
use sim_view::{
    Annotations, Client, ClientView, MessageCard, MessageView, Node, NodeView, Staging, Tally,
};
use web_sys::Element;
use yew::prelude::*;

use crate::actions::table::Possible;
use crate::actions::{Actions, navigation, story, use_actions, use_engine};
use crate::model::page::PageEvent;
use crate::model::view_model::{Part, ViewModel};
use crate::words;

use crate::model::cluster::motion::SharedMotion;
use crate::model::cluster::ring::{Detail, Ring, Style};
use crate::model::cluster::seats::Wanted;
use extent::use_extent;
use flights::pick;
use links::Links;
use moving::Moving;
use node::ServerDisc;

/// What the view is for, which decides what can be done in it.
#[derive(Clone, PartialEq)]
pub(crate) enum Purpose {
    /// Servers have actions, and a click selects a message or a link.
    Work(Box<Controls>),
    /// A click selects a server or a message, or does what the step asks for.
    Story(Box<Staging>),
    /// A click selects a server.
    Challenge,
    /// A click on a server opens the workbench.
    Welcome { has_labels: bool },
    /// One of two runs: nothing can be selected.
    Picture,
}

#[derive(Clone, PartialEq)]
pub(crate) struct Controls {
    /// Servers that the next partition cuts off.
    pub(crate) marked: Set<Node>,
    pub(crate) possible: Possible,
    /// The selected message, while it is in flight.
    pub(crate) picked: Option<MessageView>,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) scene: ViewModel,
    pub(crate) purpose: Purpose,
    #[prop_or_default]
    pub(crate) selected: Option<Node>,
    /// The selected message in words.
    #[prop_or_default]
    pub(crate) card: Option<Rc<MessageCard>>,
    /// The messages in flight; a run that has none in the frames is drawn without them.
    pub(crate) motion: Option<SharedMotion>,
}

/// With more servers than this, everything is drawn smaller.
const MANY: usize = 9;
/// A story with at most this many servers draws them larger.
const FEW: usize = 5;

#[component]
pub(crate) fn ClusterDiagram(props: &Props) -> Html {
    let (actions, engine, place) = (use_actions(), use_engine(), use_node_ref());
    let Props { scene, purpose, selected, .. } = props;
    let is_shown = matches!(purpose, Purpose::Story(_) | Purpose::Challenge);
    let (extent, scale) = use_extent(&place, is_shown && scene.nodes.len() <= FEW);
    let staging = if let Purpose::Story(staging) = purpose { Some(&**staging) } else { None };
    let has = |part: &str| staging.is_none_or(|it| !it.hide.iter().any(|hidden| hidden == part));
    let controls = if let Purpose::Work(controls) = purpose { Some(&**controls) } else { None };
    let Annotations { clients, tallies, palette, .. } = &*scene.annotations;
    let has_labels = *purpose == Purpose::Welcome { has_labels: true };
    let notes = staging.map_or_default(|it| notes::of(scene, &it.focus));
    let has_client_bar = controls.is_some();
    // Beside the list of steps, the reply to an earlier step would look like the open step's.
    let is_seen = |one: &&ClientView| {
        one.client != Client::Console || has("client") && !(has_client_bar && one.is_past)
    };
    let wanted = Wanted {
        notes: notes.iter().map(|(node, _)| *node).collect(),
        sides: if scene.groups.len() > 1 && has("forecast") {
            scene.groups.to_vec()
        } else {
            Vec::new()
        },
        has_client_bar,
        clients: clients.iter().filter(is_seen).map(|one| (one.client, one.node)).collect(),
        // Welcome's labels take the place of the votes.
        tallies: tallies
            .iter()
            .filter(|_| !has_labels && has("vote") && notes.is_empty())
            .map(|one| (one.candidate, one.votes.len()))
            .collect(),
    };
    let is_brief =
        controls.is_none() && !engine.facts.is_ensemble() && *purpose != Purpose::Challenge;
    let style = if is_shown { Style::Large { is_brief } } else { Style::Plain };
    let shape = (scene.nodes.len(), scene.groups.clone(), extent, style, wanted);
    let ring = use_memo(shape, |(servers, groups, extent, style, wanted)| {
        Ring::new(*servers, groups, *extent, *style).seat_all(wanted)
    });
    // Side by side on a phone, servers have room for neither a long commit index nor an epoch after FOLLOWING.
    let is_cramped = controls.is_some() && ring.is_phone_row();
    let is_brief = (is_brief || is_cramped) && ring.detail == Detail::Full;
    let detail = if is_brief { Detail::Short } else { ring.detail };
    let still = use_state(SharedMotion::default);
    let class = classes!(
        "drawing",
        (scene.nodes.len() > MANY).then_some("many"),
        (*purpose == Purpose::Picture).then_some("picture")
    );
    let flight = controls.and_then(|controls| controls.picked.as_ref());
    // A message that has arrived is no longer in the picture. One that was never in flight is there for a moment.
    let card = props.card.as_ref().filter(|card| {
        (card.hop.sent_ns..=card.hop.ends_ns).contains(&scene.now_ns) || flight.is_some()
    });
    let click = staging.and_then(|it| it.click.as_ref());
    let part = |tally: &Tally| scene.node(tally.candidate).map_or(Part::Candidate, Part::of);
    let link = use_state_eq(|| None);
    let choose_link = Callback::from({
        let link = link.setter();
        move |chosen| link.set(chosen)
    });
    let close = choose_link.reform(|()| None);
    let onkeydown =
        close.filter_reform(|event: KeyboardEvent| (event.key() == "Escape").then_some(()));
    html! {
        <section
            class="stage"
            onkeydown={move |event| _ = onkeydown.emit(event)}
            aria-label={(*purpose != Purpose::Picture).then(|| words::STAGE.spoken())}
        >
            <div ref={place} {class} onclick={clicking(&actions, purpose, choose_link)}>
                <svg viewBox={extent.view_box()}>
                    { partition::draw(&ring, scene) }
                    <Links
                        ring={ring.clone()}
                        groups={scene.groups.clone()}
                        can_cut={controls.is_some()}
                    />
                    { cutting::marks(&ring, &scene.cuts) }
                    { links::lossy(&ring, &scene.annotations.lossy) }
                    { clients::cards(&ring, &scene.annotations) }
                    { clients::tallies(&ring, &scene.annotations, part) }
                    { notes::draw(&ring, &notes) }
                    if staging.is_some() {
                        { message::in_flight(&ring, &scene.annotations.flights, card.map(|card| &**card), palette) }
                    }
                    if let Some(card) = card {
                        { message::arrow(&ring, card, flight.is_some()) }
                    }
                    { links::votes(&ring, &scene.nodes) }
                    { external_clients::guests(&ring, scene, engine.facts.is_ensemble()) }
                    if let Some((node, _)) = click {
                        { acts::target(&ring, *node) }
                    }
                    if has_labels {
                        { labels::callouts(&ring, &scene.nodes) }
                    }
                </svg>
                <Moving
                    ring={ring.clone()}
                    {scale}
                    clients={scene.clients.clone()}
                    motion={props.motion.clone().unwrap_or_else(|| (*still).clone())}
                    nodes={scene.nodes.clone()}
                    tick_ns={scene.tick_ns}
                    idle_pause_ms={props.purpose.idle_pause_ms()}
                    frame={(scene.event, scene.now_ns, scene.playback)}
                >
                    <Servers
                        ring={ring.clone()}
                        {detail}
                        has_terms={has("term") && !(is_cramped && engine.facts.is_ensemble())}
                        nodes={scene.nodes.clone()}
                        annotations={scene.annotations.clone()}
                        selected={*selected}
                        marked={controls.map_or_default(|controls| controls.marked.clone())}
                    />
                </Moving>
            </div>
            if let Some(controls) = controls {
                { acts::heal(&actions, &ring, controls) }
            }
            if let Some(link) = *link {
                { cutting::choices(&actions, &ring, link, &scene.cuts, &close) }
            }
            if let Some((node, command)) = click {
                { acts::tip(&actions, &ring, *node, command) }
            }
            if let Some(card) = card {
                { message::card(&actions, engine, &ring, (card, flight), palette) }
            }
        </section>
    }
}

impl Purpose {
    /// Welcome is about its heartbeats. The workbench stays open for hours, and each repaint costs battery.
    fn idle_pause_ms(&self) -> u32 {
        if matches!(self, Purpose::Welcome { .. }) { 30 } else { 80 }
    }
}

fn clicking(
    actions: &Actions,
    purpose: &Purpose,
    choose_link: Callback<Option<(Node, Node)>>,
) -> Option<Callback<MouseEvent>> {
    let opener = actions.clone();
    match purpose {
        Purpose::Story(staging) if staging.click.is_some() => {
            Some(Callback::from(move |event: MouseEvent| {
                let server =
                    event.target_unchecked_into::<Element>().closest(".node").ok().flatten();
                if let Some(number) =
                    server.and_then(|it| it.id().strip_prefix("server-n")?.parse().ok())
                {
                    story::clicked(&opener, Node(number));
                }
            }))
        }
        Purpose::Work(_) | Purpose::Story(_) => Some(Callback::from(move |event: MouseEvent| {
            // A message is on its link, and comes first.
            let is_picked = pick(&opener, &event);
            choose_link.emit(cutting::clicked(&event).filter(|_| !is_picked));
        })),
        Purpose::Welcome { .. } => Some(Callback::from(move |event: MouseEvent| {
            if matches!(event.target_unchecked_into::<Element>().closest(".node"), Ok(Some(_))) {
                navigation::open_workbench(&opener);
            }
        })),
        Purpose::Picture | Purpose::Challenge => None,
    }
}

#[derive(Properties, PartialEq)]
struct ServersProps {
    detail: Detail,
    has_terms: bool,
    ring: Rc<Ring>,
    nodes: Rc<Vec<NodeView>>,
    annotations: Rc<Annotations>,
    selected: Option<Node>,
    marked: Set<Node>,
}

/// Draws the servers as a single-select list with one tab stop and arrow key navigation.
#[component]
fn Servers(props: &ServersProps) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let choose = actions.dispatching(PageEvent::Select);
    let mark = actions.dispatching(PageEvent::Mark);
    let discs = props.nodes.iter().zip(&props.ring.places).map(|(view, place)| {
        html! {
            <ServerDisc
                width={props.ring.stage.width}
                key={view.node.0}
                place={*place}
                radius={props.ring.radius}
                detail={props.detail}
                has_term={props.has_terms}
                is_above={props.ring.is_above[view.node.index()]}
                standing={node::DiscState::of(engine, view, &props.annotations)}
                servers={props.nodes.len()}
                selected={props.selected == Some(view.node)}
                marked={props.marked.contains(&view.node)}
                choose={choose.clone()}
                mark={mark.clone()}
            />
        }
    });
    html! { <g role="listbox" aria-label={words::SERVERS.spoken()}>{ for discs }</g> }
}
