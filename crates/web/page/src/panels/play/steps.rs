//! The list of a run's steps, and the buttons that move through their stages.

use std::rc::Rc;

use sim_view::{StepsForm, StepsView};
use web_protocol::{Command, Move, StepsAct};
use web_sys::HtmlElement;
use yew::prelude::*;

use super::step_form::{Drafts, editing, use_drafts};
use super::step_row::{Open, Row};
use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, use_actions, use_engine};
use crate::model::engine::Consensus;
use crate::model::following::View;
use crate::model::page::{Page, PageEvent};
use crate::panels::focus::use_kept_focus;
use crate::panels::menu::action_button;
use crate::panels::over_time::say::starred;
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, steps};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    steps: Rc<StepsView>,
    is_shared: bool,
    is_folded: bool,
    possible: Possible,
}

impl Props {
    /// Returns `None` while another picture has the list's place.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref().filter(|scene| scene.crash_test.is_none())?;
        Some(Props {
            steps: scene.steps.clone()?,
            is_shared: page.is_shared(),
            is_folded: page.is_folded(),
            possible: Possible::on(page),
        })
    }
}

#[component]
pub(crate) fn StepList(&Props { ref steps, is_shared, is_folded, possible }: &Props) -> Html {
    let (actions, list) = (use_actions(), use_node_ref());
    let drafts = use_drafts();
    let is_raft = use_engine().facts.consensus == Consensus::Raft;
    let StepsView { count, current, rows, form, branch, .. } = &**steps;
    use_kept_focus(&list, Some(".step-fields :is(select, input), .edit, .add-note:last-child"));
    let place = (*current, *branch, form.is_some(), rows.len(), is_folded);
    use_effect_with((list.clone(), place), |(list, _)| _ = reveal_current(list));
    let to_start = actions.sending(Command::Go(Move::Step(0)));
    html! {
        <section class={classes!("run-steps", (!is_folded).then_some("unfolded"))}>
            <header>
                <h2>{ steps::STEPS.html() }</h2>
                if *count > 0 {
                    <small>{ steps::position(*current, *count) }</small>
                    if *count > 1 {
                        { button("plain", steps::FROM_START, to_start) }
                    }
                }
                <Unfold
                    {is_folded}
                />
                { action_button(&actions, possible, Action::Undo, "plain undo", words::play::UNDO) }
            </header>
            { comparison(&actions, steps, is_raft) }
            <div class="step-rows" ref={list} tabindex="-1">
                { with_folds(&actions, steps, draw_rows(steps, is_shared, &drafts)) }
                if *count == 0 {
                    <p class="step-hint">{ steps::HINT.html() }</p>
                }
            </div>
        </section>
    }
}

/// Draws the listed rows, between the buttons that list the earlier and the later steps.
pub(crate) fn with_folds(
    actions: &Actions,
    StepsView { count, listed, .. }: &StepsView,
    rows: Html,
) -> Html {
    let list_from = |first| actions.sending(Command::ListSteps(first));
    html! {
        <>
            if listed.start > 0 {
                <button
                    class="plain step-fold"
                    onclick={list_from(listed.start.saturating_sub(StepsView::LISTED_MAX))}
                >
                    { steps::earlier(listed.start) }
                </button>
            }
            <ol
                aria-label={steps::STEPS.spoken()}
            >
                { rows }
            </ol>
            if listed.end < *count {
                <button class="plain step-fold" onclick={list_from(listed.end)}>
                    { steps::later(count - listed.end) }
                </button>
            }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct UnfoldProps {
    is_folded: bool,
}

/// The time track unfolds above this button. The page scrolls along, so that a second tap does not hit *Write*.
#[component]
fn Unfold(&UnfoldProps { is_folded }: &UnfoldProps) -> Html {
    let (actions, button, tapped_at) = (use_actions(), use_node_ref(), use_mut_ref(|| None));
    let top =
        |button: &NodeRef| Some(button.cast::<HtmlElement>()?.get_bounding_client_rect().top());
    let onclick = {
        let (button, tapped_at) = (button.clone(), tapped_at.clone());
        actions.clicking(move |actions| {
            tapped_at.replace(top(&button));
            actions.dispatch(PageEvent::Unfold(is_folded));
        })
    };
    use_effect_with((button.clone(), is_folded), move |(button, _)| {
        if let Some((before, now)) =
            tapped_at.take().and_then(|before| Some((before, top(button)?)))
        {
            gloo_utils::window().scroll_by_with_x_and_y(0.0, now - before);
        }
    });
    html! {
        <button
            ref={button}
            class="plain unfold"
            aria-expanded={(!is_folded).to_string()}
            {onclick}
        >
            { if is_folded { steps::UNFOLD } else { steps::FOLD }.html() }
        </button>
    }
}

fn draw_rows(steps: &StepsView, is_shared: bool, drafts: &Drafts) -> Html {
    // The form keeps its row and its text while a change replays.
    let current = match &steps.form {
        Some(StepsForm::Step(form)) => Some(form.step),
        Some(StepsForm::Insert(step) | StepsForm::Note(step, _)) => Some(*step),
        Some(StepsForm::Settings(_)) | None => steps.current,
    };
    let open = Open {
        form: steps.form.clone(),
        drafts: drafts.clone(),
        can_change: steps.can_change,
        can_note: steps.can_note,
        is_shared,
    };
    let mut step = None;
    let rows = steps.rows.iter().enumerate().map(|(at, row)| {
        step = row.step.or(step);
        let key = row.step.map_or_else(|| format!("{step:?} {at}"), |step| step.to_string());
        let is_open = row.step.is_some() && row.step == current;
        let open = is_open.then(|| open.clone());
        let is_current = step == current;
        html! {
            <Row
                {key}
                row={row.clone()}
                branch={steps.branch}
                is_later={step > current}
                {is_current}
                {open}
            />
        }
    });
    rows.collect()
}

/// Sums up the edits, and leads to the original and back.
fn comparison(actions: &Actions, steps: &StepsView, is_raft: bool) -> Html {
    let (said, word) = match &steps.comparison {
        Some(comparison) => (steps::comparison(comparison), steps::TO_ORIGINAL),
        None if steps.counterpart.is_some() => (steps::ORIGINAL.to_string(), steps::TO_EDITS),
        None => return Html::default(),
    };
    let last =
        steps.comparison.as_ref().filter(|it| it.edits > 0).and_then(|it| it.last_request.as_ref());
    let effect = steps.comparison.as_ref().and_then(|comparison| comparison.effect);
    html! {
        <div class="edit-summary">
            <b role="status">{ said }</b>
            if steps.counterpart.is_some() {
                { button("", word, editing(actions, steps.branch, StepsAct::Switch)) }
            }
            if let Some(effect) = effect {
                <p class="effect">{ starred(&words::over_time::effect(effect, is_raft)) }</p>
            }
            if let Some(last) = last.and_then(steps::last_request) {
                <p>{ last }</p>
            }
        </div>
    }
}

/// Scrolls the list to the current step. `scrollIntoView` would also scroll the page.
fn reveal_current(list: &NodeRef) -> Option<()> {
    let list = list.cast::<HtmlElement>()?;
    let row = list.query_selector(".open").ok()??;
    let row: HtmlElement = wasm_bindgen::JsCast::unchecked_into(row);
    list.set_scroll_top(row.offset_top() - (list.client_height() - row.offset_height()).max(0) / 2);
    Some(())
}

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct MoveProps {
    has_previous: bool,
    has_next: bool,
    /// Whether *Next* is what the user most likely wants.
    pub(crate) is_main: bool,
}

impl MoveProps {
    /// Returns `None` while the run has no step, unless there are messages to go through.
    pub(crate) fn of(page: &Page) -> Option<MoveProps> {
        let scene = page.scene.as_ref()?;
        let has_messages =
            scene.nodes.len() > 1 && matches!(page.view(), Some(View::Cluster | View::Messages));
        scene.steps.as_ref().filter(|steps| steps.count > 0 || has_messages)?;
        let possible = Possible::on(page);
        let has_next = possible.has(Action::NextStage);
        Some(MoveProps {
            has_previous: possible.has(Action::PreviousStage),
            has_next,
            is_main: has_next && !scene.playback.playing && page.has_steps(),
        })
    }
}

/// At either end, the button stays focusable, so that the keyboard keeps its place.
#[component]
pub(crate) fn Moves(&MoveProps { has_previous, has_next, is_main }: &MoveProps) -> Html {
    let actions = use_actions();
    let button = |action: Action, class: Classes, is_possible: bool, word: phrase::Text| {
        html! {
            <button
                {class}
                aria-disabled={(!is_possible).to_string()}
                aria-keyshortcuts={action.row().shortcut()}
                title={action.row().help.spoken()}
                onclick={actions.running(action)}
            >
                <span>{ word.html() }</span>
            </button>
        }
    };
    html! {
        <div class="moves">
            { button(Action::PreviousStage, classes!("previous"), has_previous, steps::PREVIOUS) }
            { button(Action::NextStage, classes!("onward", is_main.then_some("strong")), has_next, words::NEXT) }
        </div>
    }
}
