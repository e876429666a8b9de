//! The server panel: the selected server's storage, and its internals.

pub(crate) mod acts;
pub(crate) mod hex;
mod path;
mod turns;
mod zookeeper;

pub(crate) use zookeeper::sessions;

use std::rc::Rc;

use phrase::Text;
use sim_view::{Condition, NodeView};
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine};
use crate::model::engine::Consensus;
use crate::model::engine::inside::Inside;
use crate::model::following::View;
use crate::model::inspected::{Inspected, Panel};
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::{Depth, Part};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::compare::{self, Comparison};
use super::glyph::role_inline;
use super::logs::{Cluster, Logs};
use super::messages::{self, Messages};
use super::over_time::{self, OverTime};
use super::play::servers;
use super::position::linked;
use super::source::{DetailLevel, source};
use super::storage::opened::OpenedBox;
use super::storage::{self, Storage};
use super::text::{around, within};

pub(crate) use acts::explained;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The server's summary, as in the cluster view.
    pub(crate) node: Option<Rc<NodeView>>,
    /// The server's details, once a frame contains them.
    pub(crate) depth: Option<Depth>,
    /// The user's selection.
    pub(crate) inspected: Inspected,
    /// The logs of all servers, while they are shown.
    pub(crate) logs: Option<Cluster>,
    /// The picture of the storage, while it is shown.
    pub(crate) storage: Option<storage::Props>,
    /// The diagram of messages, while it is shown.
    pub(crate) messages: Option<messages::Props>,
    pub(crate) writes: Rc<Vec<sim_view::WriteView>>,
    /// A story chooses the tab.
    pub(crate) is_story: bool,
    /// The view, if the user can choose one.
    pub(crate) view: Option<View>,
    /// The large cluster picture, which takes the server's place.
    pub(crate) cluster: Option<Html>,
    /// The comparison of all servers, which takes its place too.
    pub(crate) comparison: Option<compare::Props>,
    /// So do the sizes over time.
    pub(crate) over_time: Option<over_time::Props>,
    /// Whether there are several servers.
    pub(crate) has_peers: bool,
    /// The server of the stage, if the user has chosen another one.
    pub(crate) unseen: Option<sim_view::Node>,
    /// The actions on servers, where the user can act.
    pub(crate) controls: Option<servers::Props>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        let mut logs = page.scene.as_ref().filter(|scene| !scene.logs.is_empty()).map(Cluster::of);
        if let Some(cluster) = &mut logs {
            point(cluster, page);
        }
        Props {
            node: page.in_panel().cloned().map(Rc::new),
            depth: page.depth().cloned(),
            inspected: page.inspected.clone(),
            logs,
            writes: page.scene.as_ref().map_or_default(|scene| scene.writes.clone()),
            messages: messages::Props::of(page),
            storage: storage::Props::of(page),
            is_story: page.navigation.layout == Layout::Story,
            view: page.view(),
            cluster: None,
            comparison: compare::Props::of(page),
            over_time: over_time::Props::of(page),
            has_peers: page.servers.len() > 1,
            unseen: page.unseen_server(),
            controls: page.view().and_then(|_| servers::Props::of(page)),
        }
    }
}

/// Highlights the entry that the story's step is about.
pub(crate) fn point(cluster: &mut Cluster, page: &Page) {
    let look = page.narration().and_then(|story| story.look.as_ref());
    if let Some(look) =
        look.filter(|look| look.index == page.inspected.entry && page.story.has_arrived())
    {
        cluster.focus = look.index;
        cluster.pointed = [&look.holders[..], &[look.node]].concat();
    }
}

#[component]
pub(crate) fn Server(props: &Props) -> Html {
    let (actions, engine, tab) = (use_actions(), use_engine(), props.inspected.tab);
    let Some(node) = &props.node else { return html! { <section class="server" /> } };
    let head = match props.is_story {
        true if props.comparison.is_some() => {
            around("div", "server-head", vec![within("h2", "who", words::compare::TITLE)])
        }
        true if matches!(tab, Panel::Logs | Panel::Messages) => Html::default(),
        true => around("div", "server-head", vec![who(node), within("h3", "", engine.panel(tab))]),
        false => path::draw(&actions, engine, props, node.node),
    };
    if let Some(cluster) = props.cluster.clone() {
        return html! { <section class="server whole-cluster">{ head }{ cluster }</section> };
    }
    if props.view == Some(View::OverTime) {
        return html! {
            <section class="server" aria-label={words::over_time::TITLE.spoken()}>
                { head }
                <div id={storage::PANEL_ID} class="server-body" data-tab="over-time" tabindex="-1">
                    if let Some(props) = props.over_time.clone() {
                        <OverTime ..props />
                    }
                </div>
            </section>
        };
    }
    if let Some(comparison) = props.comparison.clone() {
        let label = words::compare::TITLE.spoken();
        return html! {
            <section class="server" aria-label={label}>
                { head }
                <div
                    id={storage::PANEL_ID}
                    class="server-body"
                    data-tab="servers"
                    role="group"
                    tabindex="0"
                    aria-label={label}
                >
                    <Comparison ..comparison />
                </div>
            </section>
        };
    }
    html! {
        <section class="server" aria-label={node.name.clone()}>
            { head }
            <div
                id={storage::PANEL_ID}
                class="server-body"
                data-tab={tab.id()}
                role="group"
                tabindex="0"
                aria-label={engine.panel(tab).spoken()}
            >
                if let Condition::Failed { reason } = &node.condition {
                    <p class="fatal">
                        <b>{ "✖ " }{ words::EXITED }</b>
                        { " " }
                        { linked(&actions, node.node, &reason.into()) }
                    </p>
                }
                if let Some(depth) = &props.depth {
                    { inside(&actions, engine, props, node, depth) }
                }
                { source(tab.source(), DetailLevel::List) }
            </div>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct PairProps {
    shown: Panel,
    is_story: bool,
}

/// Draws the title of Logs or Messages. In a story, the two pictures lead to each other.
#[component]
fn Pair(&PairProps { shown, is_story }: &PairProps) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let title = |panel: Panel| match engine.panel(panel) {
        name if panel == shown => html! { <h3>{ name.html() }</h3> },
        _ if !is_story || !engine.facts.inside.contains(&panel) => Html::default(),
        name => {
            html! {
                <button class="plain" onclick={actions.changing(move || PageEvent::Show(panel))}>
                    { name.html() }
                </button>
            }
        }
    };
    html! { <div class="pair">{ title(Panel::Logs) }{ title(Panel::Messages) }</div> }
}

fn who(node: &NodeView) -> Html {
    html! {
        <h2 class="who" data-name={node.name.clone()}>
            { role_inline(Part::of(node)) }
            { &node.name }
        </h2>
    }
}

fn inside(
    actions: &Actions,
    engine: &EngineText,
    props: &Props,
    node: &Rc<NodeView>,
    depth: &Depth,
) -> Html {
    let tab = props.inspected.tab;
    match &depth.inside {
        _ if tab == Panel::Storage => {
            html! {
                if let Some(props) = props.storage.clone() {
                    <Storage ..props />
                }
            }
        }
        _ if tab == Panel::Messages => html! {
            <div class="messages">
                <header>
                    <Pair shown={tab} is_story={props.is_story} />
                    { messages::legend() }
                </header>
                if let Some(props) = props.messages.clone() {
                    <Messages ..props />
                }
            </div>
        },
        _ if tab == Panel::Logs => html! {
            if let Some(cluster) = props.logs.clone() {
                <Logs
                    {cluster}
                    title={html! { <Pair shown={tab} is_story=true /> }}
                    selected={node.node}
                />
            }
        },
        _ if tab.is_box() => html! {
            if let Some(storage) = props.storage.clone() {
                <OpenedBox
                    {storage}
                    inspected={props.inspected.clone()}
                    node={node.clone()}
                    depth={depth.clone()}
                />
            }
        },
        _ if Part::of(node) == Part::New && tab != Panel::Ensemble => empty(&[words::NOT_STARTED]),
        Inside::Etcd(inside) => without_memory(engine, node)
            .unwrap_or_else(|| turns::draw(actions, node, &inside.turns)),
        Inside::Zookeeper(inside) => zookeeper::draw(engine, props, node, inside),
    }
}

/// Says why a server has nothing in memory, if that is so.
pub(crate) fn without_memory(engine: &EngineText, node: &NodeView) -> Option<Html> {
    match (Part::of(node), engine.facts.consensus) {
        (Part::New, _) => Some(empty(&[words::NOT_STARTED])),
        (Part::Booting, Consensus::Raft) => Some(empty(&[words::RESTORING])),
        (part, _) => (!part.is_up()).then(|| empty(&[words::SWITCHED_OFF, engine.log_is_left])),
    }
}

fn empty(why: &[Text]) -> Html {
    html! {
        <div class="empty">{ for why.iter().map(|line| html! { <p>{ line.html() }</p> }) }</div>
    }
}
