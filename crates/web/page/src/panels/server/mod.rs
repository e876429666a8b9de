//! The large panel: the whole cluster, the inside of the selected server, its sizes over time, or the messages.

pub(crate) mod acts;
mod head;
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
use crate::model::page::Page;
use crate::model::view_model::{Depth, Part};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::glyph::role_inline;
use super::logs::{self, Logs};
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
    pub(crate) logs: Option<logs::Props>,
    /// The picture of the storage, while it is shown.
    pub(crate) storage: Option<storage::Props>,
    /// The diagram of messages, while it is shown.
    pub(crate) messages: Option<messages::Props>,
    pub(crate) writes: Rc<Vec<sim_view::WriteView>>,
    /// A story chooses the tab.
    pub(crate) is_story: bool,
    pub(crate) view: View,
    /// Whether the user can choose the view.
    pub(crate) has_tabs: bool,
    /// The sizes over time, while they are shown.
    pub(crate) over_time: Option<over_time::Props>,
    /// The server of the stage, if the user has chosen another one.
    pub(crate) unseen: Option<sim_view::Node>,
    /// The actions on servers, where the user can act.
    pub(crate) controls: Option<servers::Props>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        Props {
            node: page.in_panel().cloned().map(Rc::new),
            depth: page.depth().cloned(),
            inspected: page.inspected.clone(),
            logs: logs::Props::of(page),
            writes: page.scene.as_ref().map_or_default(|scene| scene.writes.clone()),
            messages: messages::Props::of(page),
            storage: storage::Props::of(page),
            is_story: page.navigation.layout == Layout::Story,
            view: page.picture().unwrap_or(View::Inside),
            has_tabs: page.view().is_some(),
            over_time: over_time::Props::of(page),
            unseen: page.unseen_server(),
            controls: page.view().and_then(|_| servers::Props::of(page)),
        }
    }
}

#[component]
pub(crate) fn Server(props: &Props) -> Html {
    let (actions, engine, tab) = (use_actions(), use_engine(), props.inspected.tab);
    let Some(node) = &props.node else { return html! { <section class="server" /> } };
    let view = props.view;
    let head = match view {
        _ if !props.is_story => head::draw(&actions, engine, props, node.node),
        View::Inside => {
            around("div", "server-head", vec![who(node), within("h3", "", engine.panel(tab))])
        }
        View::Cluster | View::OverTime | View::Messages => Html::default(),
    };
    let is_inside = view == View::Inside;
    let name = is_inside.then(|| node.name.clone());
    let label =
        if is_inside { engine.panel(tab).to_string() } else { words::view(view, node.node) };
    let sources = view.source().or(is_inside.then(|| tab.source()));
    let exit = if let Condition::Failed { reason } = &node.condition { Some(reason) } else { None };
    let exit = exit.filter(|_| matches!(view, View::Inside | View::Cluster));
    html! {
        <section class="server" aria-label={name}>
            { head }
            <div
                id={storage::PANEL_ID}
                class="server-body"
                data-tab={if is_inside { tab.id() } else { view.id() }}
                role={if props.has_tabs && !props.is_story { "tabpanel" } else { "group" }}
                tabindex="0"
                aria-label={label}
            >
                if let Some(reason) = exit {
                    <p class="fatal">
                        <b>{ "✗ " }{ words::EXITED }</b>
                        { " " }
                        { linked(&actions, node.node, &reason.into()) }
                    </p>
                }
                { picture(&actions, engine, props, node) }
                { sources.map(|key| source(key, DetailLevel::List)) }
            </div>
        </section>
    }
}

fn picture(actions: &Actions, engine: &EngineText, props: &Props, node: &Rc<NodeView>) -> Html {
    match props.view {
        View::Cluster => props.logs.clone().map_or_default(|props| html! { <Logs ..props /> }),
        View::Inside => {
            props.depth.as_ref().map_or_default(|depth| inside(actions, engine, props, node, depth))
        }
        View::OverTime => {
            props.over_time.clone().map_or_default(|props| html! { <OverTime ..props /> })
        }
        View::Messages => html! {
            <div class="messages">
                <header>{ messages::legend() }</header>
                if let Some(props) = props.messages.clone() {
                    <Messages ..props />
                }
            </div>
        },
    }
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
