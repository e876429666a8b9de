//! The buttons on top of the cluster view: one that heals a partition, and the click that a lesson asks for.

use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::table::Action;
use crate::actions::{Actions, browser, story, use_actions};
use crate::panels::menu::action_button;
use crate::words;
use sim_view::Node;

use super::Controls;
use crate::model::cluster::geometry::{Point, px};
use crate::model::cluster::ring::Ring;

pub(super) fn heal(actions: &Actions, ring: &Ring, controls: &Controls) -> Html {
    let button = action_button(actions, controls.possible, Action::Heal, "", words::HEAL_PARTITION);
    html! {
        if let Some(at) = ring.on_wall() {
            <Placed class="heal" label={words::PARTITION.to_string()} at={ring.share(at)}>
                { button }
            </Placed>
        }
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
    html! {
        <Placed class="tip" label={node.to_string()} at={ring.share(ring.tip(node))}>
            <button class="strong" {onclick}>{ label }</button>
        </Placed>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) class: Classes,
    pub(super) label: String,
    /// The center, as fractions of the view's width and height.
    pub(super) at: Point,
    /// Whether it takes the keyboard focus when it appears.
    #[prop_or_default]
    pub(super) takes_focus: bool,
    pub(super) children: Html,
}

/// Draws an element on top of the cluster view.
#[component]
pub(super) fn Placed(props: &Props) -> Html {
    let (_, element) = (use_actions(), use_node_ref());
    let placed = element.clone();
    use_effect_with((element.clone(), props.takes_focus), |(element, takes_focus)| {
        element.cast::<web_sys::Element>().filter(|_| *takes_focus).iter().for_each(browser::focus);
    });
    use_effect_with(props.at, move |at| {
        if let Some(element) = placed.cast::<HtmlElement>() {
            browser::set_style(&element, "--x", &format!("{:.1}cqw", at.x * 100.0));
            browser::set_style(&element, "--y", &format!("{:.1}%", at.y * 100.0));
        }
    });
    html! {
        <div
            ref={element}
            class={props.class.clone()}
            tabindex={props.takes_focus.then_some("-1")}
            role="group"
            aria-label={props.label.clone()}
        >
            { props.children.clone() }
        </div>
    }
}
