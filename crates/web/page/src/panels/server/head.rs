//! The head of the workbench's large panel: the four tabs, the actions on servers, and the open tab's own controls.

use sim_view::Node;
use yew::prelude::*;

use super::{Props, path};
use crate::actions::Actions;
use crate::model::following::View;
use crate::model::over_time::Choice;
use crate::model::page::PageEvent;
use crate::panels::play::servers::ServerActions;
use crate::panels::storage::PANEL_ID;
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, button, within};
use crate::words::{self, EngineText};

pub(super) fn draw(actions: &Actions, engine: &EngineText, props: &Props, node: Node) -> Html {
    let tab = |view: View| {
        let is_open = view == props.view;
        html! {
            <li role="presentation">
                <button
                    role="tab"
                    aria-selected={is_open.to_string()}
                    aria-controls={is_open.then_some(PANEL_ID)}
                    tabindex={if is_open { "0" } else { "-1" }}
                    data-view={view.id()}
                    onclick={actions.changing(move || PageEvent::View(view))}
                >
                    { words::view(view, node) }
                </button>
            </li>
        }
    };
    let controls = match props.view {
        View::Inside => Some(path::draw(actions, engine, props, node)),
        View::OverTime => Some(over_time(actions, node)),
        View::Cluster | View::Messages => None,
    };
    html! {
        <div class="server-head">
            if props.has_tabs {
                <ul class="views" role="tablist" onkeydown={|event| go_along(&event)}>
                    { for View::ALL.map(tab) }
                </ul>
            }
            if let Some(props) = props.controls.clone() {
                <ServerActions ..props />
            }
            { controls.map_or_default(|controls| within("div", "view-controls", controls)) }
        </div>
    }
}

fn over_time(actions: &Actions, node: Node) -> Html {
    let open_form = actions.changing(|| PageEvent::OverTime(Choice::Form(true)));
    html! {
        <>
            <h2 class="who">{ words::over_time::title(node) }</h2>
            <i class="spacer" />
            { button("of-sizes", words::over_time::STEADY_LOAD, open_form) }
            <button
                class="of-sizes"
                title={words::over_time::CSV_TITLE.spoken()}
                onclick={actions.clicking(Actions::save_metrics)}
            >
                { words::over_time::CSV.html() }
            </button>
        </>
    }
}
