//! The actions on the selected server, next to that server, the button that heals a partition, and the click that a lesson
//! asks for.

use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::table::Action;
use crate::actions::{Actions, browser, story, use_actions};
use crate::panels::menu::{action_button, action_item, item, menu};
use crate::panels::text::within;
use crate::words;
use sim_view::Node;

use super::Controls;
use super::geometry::{Point, px};
use super::ring::Ring;

pub(super) fn acts(actions: &Actions, ring: &Ring, selected: Node, controls: &Controls) -> Html {
    let Controls { marked, possible, .. } = controls;
    let button =
        |action: Action, class, word| action_button(actions, *possible, action, class, word);
    let power = if possible.has(Action::Crash) { Action::Crash } else { Action::Restart };
    let more = vec![
        action_item(actions, *possible, Action::Mark),
        action_item(actions, *possible, Action::Heal),
        item(
            "",
            words::OPEN_SERVER_DISK,
            Some(actions.clicking(move |actions| actions.open_disk(selected, None))),
        ),
    ];
    let beside = ring.toolbar(selected.index());
    html! {
        <>
            <Placed class="acts" label={selected.to_string()} at={ring.share(beside.unwrap_or_else(|| ring.dock()))}>
                { beside.is_none().then(|| within("b", "", selected.to_string())) }
                { button(power, "plain", power.row().word) }
                if ring.places.len() > 1 { { button(Action::Partition, "plain", if marked.is_empty() { words::ISOLATE } else { words::CUT_OFF }) } }
                { menu("server-menu", "plain", Some(words::MORE_SERVER), "•••".into(), more) }
            </Placed>
            if let Some(at) = ring.on_wall() {
                <Placed class="heal" label={words::PARTITION.to_string()} at={ring.share(at)}>{ button(Action::Heal, "", words::HEAL_PARTITION) }</Placed>
            }
        </>
    }
}

/// Draws a pulsing ring around the server that a step asks the user to click.
pub(super) fn target(ring: &Ring, node: Node) -> Html {
    let Point { x, y } = ring.places.get(node.index()).copied().unwrap_or_default();
    html! { <circle class="target" cx={px(x)} cy={px(y)} r={px(ring.radius + 11.0)} /> }
}

/// Says what a click on that server does, and does it too.
pub(super) fn tip(actions: &Actions, ring: &Ring, node: Node, command: &str) -> Html {
    let (label, onclick) =
        (words::click_to(command), actions.clicking(move |actions| story::clicked(actions, node)));
    html! { <Placed class="tip" label={node.to_string()} at={ring.share(ring.tip(node))}><button class="strong" {onclick}>{ label }</button></Placed> }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) class: Classes,
    pub(super) label: String,
    /// The center, as fractions of the view's width and height.
    pub(super) at: Point,
    pub(super) children: Html,
}

/// Draws an element on top of the cluster view.
#[component]
pub(super) fn Placed(props: &Props) -> Html {
    let (_, element) = (use_actions(), use_node_ref());
    let placed = element.clone();
    use_effect_with(props.at, move |at| {
        if let Some(element) = placed.cast::<HtmlElement>() {
            browser::set_style(&element, "--x", &format!("{:.1}cqw", at.x * 100.0));
            browser::set_style(&element, "--y", &format!("{:.1}%", at.y * 100.0));
        }
    });
    html! { <div ref={element} class={props.class.clone()} role="group" aria-label={props.label.clone()}>{ props.children.clone() }</div> }
}
