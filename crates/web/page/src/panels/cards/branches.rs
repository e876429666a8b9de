//! The branches dialog: open, rename, compare and delete branches.

use sim_view::Dashed;
use sim_view::timeline::BranchId;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::{Actions, use_actions};
use crate::model::following::View;
use crate::model::over_time::Choice;
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words;
use web_protocol::{BranchAct, BranchView, Request, Timeline};

/// Draws all branches of the run.
pub(super) fn branches(timeline: &Timeline) -> Html {
    let rows = timeline.branches.iter().map(|one| {
        html! { <Branch key={one.id.0} branch={one.clone()} is_on={one.id == timeline.on} /> }
    });
    html! {
        <>
            <p>{ words::BRANCHES_TEXT.html() }</p>
            <ul class="branches">{ for rows }</ul>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct BranchProps {
    branch: BranchView,
    is_on: bool,
}

/// Draws a branch. Deletion cannot be undone, so it needs a second click.
#[component]
fn Branch(props: &BranchProps) -> Html {
    let (actions, is_asked) = (use_actions(), use_state(|| false));
    let BranchProps { branch, is_on } = props;
    let id = branch.id;
    let act = |act: BranchAct| {
        let actions = actions.clone();
        Callback::from(move |_: MouseEvent| {
            let act = act.clone();
            if act == BranchAct::Open {
                actions.dispatch(PageEvent::Close);
                actions.dispatch(PageEvent::Acted);
            }
            actions.try_to(Request::Branch(id, act));
        })
    };
    let ask = |sure: bool| {
        let is_asked = is_asked.clone();
        Callback::from(move |_: MouseEvent| is_asked.set(sure))
    };
    html! {
        <li data-on={is_on.to_string()}>
            <BranchName {id} name={words::branch_name(&branch.name)} />
            <span class="tag">{ words::branch(branch) }</span>
            <span class="choices">
                if *is_asked {
                    <b role="status">{ words::BRANCH_SURE.html() }</b>
                    <button onclick={act(BranchAct::Delete)}>
                        { words::BRANCH_DELETE.html() }
                    </button>
                    <button onclick={ask(false)}>{ words::BRANCH_KEEP.html() }</button>
                } else {
                    <button
                        disabled={*is_on}
                        onclick={actions.clicking(move |actions| compare(actions, id))}
                    >
                        { words::over_time::COMPARE.html() }
                    </button>
                    <button disabled={*is_on} onclick={act(BranchAct::Open)}>
                        { words::BRANCH_OPEN.html() }
                    </button>
                    <button disabled={*is_on} onclick={ask(true)}>
                        { words::BRANCH_DELETE.html() }
                    </button>
                }
            </span>
        </li>
    }
}

/// Draws a branch dashed in the view *Over time*.
fn compare(actions: &Actions, id: BranchId) {
    actions.dispatch(PageEvent::Close);
    actions.dispatch(PageEvent::View(View::OverTime));
    actions.dispatch(PageEvent::OverTime(Choice::Dashed(Dashed::Branch(id))));
    actions.dispatch(PageEvent::OverTime(Choice::Form(false)));
}

#[derive(Properties, PartialEq)]
struct NameProps {
    id: BranchId,
    name: String,
}

/// Draws a branch's editable name. It renders only when the name changes, so playback does not reset the user's typing.
#[component]
fn BranchName(props: &NameProps) -> Html {
    let (actions, id, name) = (use_actions(), props.id, props.name.clone());
    let rename = Callback::from(move |event: Event| {
        let Some(input) = event.target_dyn_into::<HtmlInputElement>() else { return };
        if input.value().trim().is_empty() {
            return input.set_value(&name);
        }
        let act = BranchAct::Rename(input.value());
        actions.try_to(Request::Branch(id, act));
    });
    html! {
        <input
            value={props.name.clone()}
            onchange={rename}
            maxlength="60"
            aria-label={words::BRANCH_NAME.spoken()}
        />
    }
}
