//! Draws clients in the cluster view: the console and a tag for each running load.

use std::rc::Rc;

use sim_view::{ClientsView, Node};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::words;

use super::ring::Ring;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) ring: Rc<Ring>,
    pub(super) clients: Rc<ClientsView>,
    /// Whether the console has sent a request.
    pub(super) has_client: bool,
    /// The server that received the console's last request.
    pub(super) contact: Option<Node>,
}

#[component]
pub(super) fn Clients(props: &Props) -> Html {
    use_language();
    let at = props.ring.client(0);
    // Omit a line that would cross a partition wall, since partitions do not block clients.
    let server = props
        .contact
        .filter(|_| props.ring.zones.is_empty())
        .and_then(|node| props.ring.rim(node.index(), at));
    html! {
        <g aria-hidden="true">
            <path class="link" d={server.map(|to| format!("M{:.1} {:.1}L{:.1} {:.1}", at.x, at.y, to.x, to.y))} />
            { props.has_client.then(|| tag(&props.ring, 0, words::CLIENT_TAG.to_string(), None)) }
            { for props.clients.loads.iter().map(|load| {
                tag(&props.ring, load.client, words::load(load.client), Some(&load.command))
            }) }
        </g>
    }
}

fn tag(ring: &Ring, client: u32, word: String, title: Option<&String>) -> Html {
    let at = ring.client(client);
    html! {
        <g class="client" key={client} transform={format!("translate({:.1} {:.1})", at.x, at.y)}>
            if let Some(title) = title { <title>{ title }</title> }
            <rect x="-30" y="-11" width="60" height="22" rx="4" /><text>{ word }</text>
        </g>
    }
}
