//! Acts at hand: always the same buttons in the same places, for the selected server.

use ordered::Set;
use sim::scenario::Node;
use sim::view::NodeView;
use yew::prelude::*;

use crate::page::actions::table::{Action, Possible};
use crate::page::actions::{Actions, use_actions, use_engine};
use crate::page::panels::glyph::message_path;
use crate::page::words::{self, EngineText};

/// What the acts are about.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The selected server.
    pub(crate) selected: Option<NodeView>,
    /// Servers that a partition would cut off.
    pub(crate) marked: Set<Node>,
    /// The partition as a line.
    pub(crate) partition: Option<AttrValue>,
    /// What can be done.
    pub(crate) possible: Possible,
}

const ACTS: [Action; 5] =
    [Action::Crash, Action::Restart, Action::Partition, Action::Heal, Action::Mark];

/// The row of acts.
#[component]
pub(crate) fn Acts(props: &Props) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let Some(selected) = &props.selected else { return html! { <div class="acts" /> } };
    html! {
        <div class="acts" role="toolbar" aria-label={selected.name.clone()}>
            <span class="who">{ &selected.name }</span>
            { for ACTS.into_iter().map(|action| act(&actions, props, selected.node, action)) }
            { legend(engine) }
        </div>
    }
}

/// Draws the button of an act. One that would do nothing says so.
fn act(actions: &Actions, props: &Props, selected: Node, action: Action) -> Html {
    let row = action.row();
    let is_cut = action == Action::Partition;
    let word = if is_cut && !props.marked.is_empty() { words::CUT_OFF } else { row.word };
    let partition = props.partition.as_deref().filter(|_| is_cut).map(words::partition_title);
    let title = partition.or_else(|| row.title.map(|title| title.to_string()));
    let marks = action == Action::Mark;
    let pressed = marks.then(|| props.marked.contains(&selected).to_string());
    html! {
        <button class={classes!(marks.then_some("plain"))} disabled={!props.possible.has(action)} {title} aria-pressed={pressed}
            onclick={actions.running(action)} aria-keyshortcuts={row.shortcut()}>
            { word }<kbd aria-hidden="true">{ row.caps }</kbd>
        </button>
    }
}

/// What the letters on moving messages mean.
fn legend(engine: &EngineText) -> Html {
    html! {
        <div class="legend" aria-hidden="true">
            { for engine.legend.iter().map(|(class, word)| html! {
                <span><svg class={classes!("msg-key", "msg", *class)} viewBox="-12 -12 24 24"><path class="shape" d={message_path(class)} /></svg>{ word }</span>
            }) }
        </div>
    }
}
