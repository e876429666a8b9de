//! The list of a run's steps, and the buttons that move through their stages.

use std::rc::Rc;

use sim_view::{RunRow, StepsView, Tone};
use web_protocol::{Command, Move};
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::use_actions;
use crate::model::page::Page;
use crate::panels::text::ToHtml as _;
use crate::words::{self, steps};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    steps: Rc<StepsView>,
}

impl Props {
    /// Returns `None` for a story, which has its own steps.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        Some(Props { steps: page.scene.as_ref()?.steps.clone()? })
    }
}

#[component]
pub(crate) fn StepList(Props { steps }: &Props) -> Html {
    let (actions, list) = (use_actions(), use_node_ref());
    // A phone shows only the current step, until the user unfolds the list.
    let is_unfolded = use_state(|| false);
    let StepsView { count, current, listed, rows, .. } = &**steps;
    use_effect_with((list.clone(), *current, *is_unfolded), |(list, ..)| _ = reveal_current(list));
    let toggle = {
        let is_unfolded = is_unfolded.clone();
        move |_| is_unfolded.set(!*is_unfolded)
    };
    let list_from = |first| actions.sending(Command::ListSteps(first));
    let earlier = listed.start.saturating_sub(StepsView::LISTED_MAX);
    let mut step = None;
    let rows = rows.iter().enumerate().map(|(at, row)| {
        step = row.step.or(step);
        let key = row.step.map_or_else(|| format!("{step:?} {at}"), |step| step.to_string());
        let (is_current, is_later) = (row.step.is_some() && row.step == *current, step > *current);
        html! { <Row {key} row={row.clone()} {is_current} {is_later} /> }
    });
    html! {
        <section class={classes!("run-steps", is_unfolded.then_some("unfolded"))}>
            <header>
                <h2>{ steps::STEPS.html() }</h2>
                if *count > 0 {
                    <small>{ steps::position(*current, *count) }</small>
                    <button class="plain unfold" aria-expanded={is_unfolded.to_string()} onclick={toggle}>
                        { if *is_unfolded { steps::FOLD } else { steps::UNFOLD }.html() }
                    </button>
                }
            </header>
            <div class="step-rows" ref={list}>
                if listed.start > 0 {
                    <button class="plain step-fold" onclick={list_from(earlier)}>
                        { steps::earlier(listed.start) }
                    </button>
                }
                <ol aria-label={steps::STEPS.spoken()}>{ for rows }</ol>
                if listed.end < *count {
                    <button class="plain step-fold" onclick={list_from(listed.end)}>
                        { steps::later(count - listed.end) }
                    </button>
                }
                if *count == 0 { <p class="step-hint">{ steps::HINT.html() }</p> }
            </div>
        </section>
    }
}

/// Scrolls the list to the current step. `scrollIntoView` would also scroll the page.
fn reveal_current(list: &NodeRef) -> Option<()> {
    let list = list.cast::<HtmlElement>()?;
    let row = list.query_selector("[aria-current]").ok()??;
    let row: HtmlElement = wasm_bindgen::JsCast::unchecked_into(row);
    list.set_scroll_top(row.offset_top() - (list.client_height() - row.offset_height()) / 2);
    Some(())
}

#[derive(Properties, PartialEq)]
struct RowProps {
    row: RunRow,
    is_current: bool,
    is_later: bool,
}

#[component]
fn Row(RowProps { row, is_current, is_later }: &RowProps) -> Html {
    let actions = use_actions();
    let tone = match row.tone {
        Tone::Plain => None,
        Tone::Agreed => Some("agreed"),
        Tone::Undecided => Some("undecided"),
        Tone::Broken => Some("broken"),
    };
    let (text, later) = (row.text.spoken(), is_later.then_some("ahead"));
    let Some(step) = row.step else {
        return html! { <li class={classes!("then", tone, later)}>{ text }</li> };
    };
    let split =
        row.subject.as_ref().and_then(|subject| Some((subject, text.rsplit_once(subject)?)));
    let outcome = row.outcome.as_ref().map(phrase::Phrase::spoken);
    let onclick = actions.sending(Command::Go(Move::Step(step)));
    html! {
        <li class={classes!(later)}>
            <button aria-current={is_current.then_some("step")} {onclick}>
                <span class="step-number">{ step + 1 }</span>
                <span class="step-text">
                    if let Some((subject, (before, after))) = split {
                        { before }<code><bdi>{ subject }</bdi></code>{ after }
                    } else {
                        { &text }
                    }
                </span>
                <span class={classes!("step-outcome", tone)}>{ outcome }</span>
            </button>
        </li>
    }
}

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct MoveProps {
    has_previous: bool,
    has_next: bool,
    /// Whether *Next* is what the user most likely wants.
    is_main: bool,
}

impl MoveProps {
    /// Returns `None` while the run has no step.
    pub(crate) fn of(page: &Page) -> Option<MoveProps> {
        let scene = page.scene.as_ref()?;
        scene.steps.as_ref().filter(|steps| steps.count > 0)?;
        let possible = Possible::on(page);
        let has_next = possible.has(Action::NextStage);
        Some(MoveProps {
            has_previous: possible.has(Action::PreviousStage),
            has_next,
            is_main: has_next && !scene.playback.playing,
        })
    }
}

/// At either end, the button stays focusable, so that the keyboard keeps its place.
#[component]
pub(crate) fn Moves(&MoveProps { has_previous, has_next, is_main }: &MoveProps) -> Html {
    let actions = use_actions();
    let button = |action: Action, class: Classes, is_possible: bool, word: phrase::Text| {
        html! {
            <button {class} aria-disabled={(!is_possible).to_string()} aria-keyshortcuts={action.row().shortcut()}
                title={action.row().help.spoken()} onclick={actions.running(action)}>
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
