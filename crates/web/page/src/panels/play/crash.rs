//! The control that cuts the power at the moment on screen: of the selected server, of another one, or of all.

use sim_view::Node;
use yew::prelude::*;

use crate::actions::table::Action;
use crate::actions::use_actions;
use crate::model::page::Page;
use crate::model::view_model::Part;
use crate::panels::menu::{dropping, item, menu};
use crate::panels::text::ToHtml as _;
use crate::words::{self, play};

/// The menu of a larger cluster lists no single servers.
const LISTED_MAX: usize = 7;

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    /// The selected server, if it is running.
    selected: Option<Node>,
    /// The other running servers.
    others: Vec<Node>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        let nodes = page.scene.iter().flat_map(|scene| scene.nodes.iter());
        let running = nodes.filter(|view| Part::of(view).is_up()).map(|view| view.node);
        let (selected, others): (Vec<Node>, _) =
            running.partition(|node| page.looked_at().is_some_and(|view| view.node == *node));
        Props { selected: selected.first().copied(), others }
    }
}

#[component]
pub(crate) fn Crash(Props { selected, others }: &Props) -> Html {
    let actions = use_actions();
    if selected.is_none() && others.is_empty() {
        return Html::default();
    }
    let crash_all = actions.clicking(|actions| actions.play_line("crash all".to_owned()));
    let listed = others.iter().filter(|_| others.len() <= LISTED_MAX);
    let one = |node: &Node| item("", play::crash(*node), Some(actions.playing_on("crash", *node)));
    let items =
        [item("", play::CRASH_ALL, Some(crash_all))].into_iter().chain(listed.map(one)).collect();
    let label = if selected.is_some() { Html::default() } else { words::CRASH.html() };
    html! {
        <span class="crash-control">
            if let Some(node) = selected {
                <button class="cut" title={words::CRASH_TITLE.spoken()} aria-keyshortcuts={Action::Crash.row().shortcut()} onclick={actions.running(Action::Crash)}>
                    { words::CRASH.html() }<small aria-hidden="true">{ node.to_string() }</small>
                </button>
            }
            if !others.is_empty() { { menu("crash-menu", "cut more", Some(play::CRASH_OTHERS), dropping(label), items) } }
        </span>
    }
}
