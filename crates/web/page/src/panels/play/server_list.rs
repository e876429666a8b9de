//! Takes the place of the small cluster picture while the large one is shown, and leads back into each server.

use sim_view::Node;
use yew::prelude::*;

use crate::actions::{use_actions, use_engine};
use crate::model::following::View;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::Part;
use crate::panels::glyph::role_inline;
use crate::panels::text::ToHtml as _;
use crate::words;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    servers: Vec<(Node, Part)>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        let nodes = page.scene.iter().flat_map(|scene| scene.nodes.iter());
        Props { servers: nodes.map(|view| (view.node, Part::of(view))).collect() }
    }
}

#[component]
pub(crate) fn ServerList(Props { servers }: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let row = |&(node, part): &(Node, Part)| {
        let onclick = actions.clicking(move |actions| {
            actions.dispatch(PageEvent::Select(node));
            actions.dispatch(PageEvent::View(View::Inside));
            crate::panels::focus::recover(".server-body");
        });
        html! {
            <li key={node.0}>
                <button {onclick}>
                    { role_inline(part) }
                    <b>{ words::inside_of(node) }</b>
                    <span>{ engine.part(part).html() }</span>
                </button>
            </li>
        }
    };
    html! { <ul class="server-list">{ for servers.iter().map(row) }</ul> }
}
