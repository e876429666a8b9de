//! The scenario editor, where the user can read, edit, run and save the current run as text, or write a story.
//!
//! The text of a story or challenge stays the draft while it runs, and has the address `#draft`.

use std::rc::Rc;

use phrase::{Phrase, Say as _, Text};
use sim_view::Node;
use wasm_bindgen::JsCast;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use crate::actions::scenarios::{self, fetch_text};
use crate::actions::{Actions, navigation, use_actions};
use crate::model::card::Card;
use crate::model::completion;
use crate::model::layout::Layout;
use crate::model::page::PageEvent;
use crate::model::scenarios::DRAFT;
use crate::panels::text::ToHtml as _;
use crate::words;
use web_protocol::{Answer, Command, Refusal, Usage};

use super::caret;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The user's edits. `None` shows the current run.
    pub(crate) draft: Option<Rc<str>>,
    /// The syntax of the available commands.
    pub(crate) verbs: Rc<Vec<Usage>>,
    pub(crate) servers: Rc<Vec<Node>>,
}

#[component]
pub(crate) fn Editor(props: &Props) -> Html {
    let (actions, place) = (use_actions(), use_node_ref());
    let (refusal, now) = (use_state(|| None::<Phrase>), use_state(|| None::<Rc<str>>));
    let typed = use_state(String::new);
    use_effect_with(props.draft.is_some(), {
        let (actions, now) = (actions.clone(), now.clone());
        move |is_written| {
            if !is_written {
                fetch_text(actions, now);
            }
        }
    });
    let area = place.clone();
    use_effect_with((), move |()| area.cast().iter().for_each(caret::restore));
    let Some(draft) = props.draft.as_ref().or(now.as_ref()) else {
        return html! { <p role="status">{ words::TEXT_WAIT.html() }</p> };
    };
    let run = |to_here| {
        let (actions, place, refusal) = (actions.clone(), place.clone(), refusal.clone());
        Callback::from(move |_| run(&actions, &place, &refusal, to_here))
    };
    let write = {
        let (actions, typed) = (actions.clone(), typed.clone());
        Callback::from(move |event: InputEvent| {
            if let Some(area) = event.target().map(JsCast::unchecked_into::<HtmlTextAreaElement>) {
                wrote(&actions, &area, &typed);
            }
        })
    };
    let save = {
        let (actions, draft) = (actions.clone(), Rc::clone(draft));
        Callback::from(move |_| actions.download(words::SCENARIO_FILE, draft.as_bytes()))
    };
    let offers = completion::offers(&typed, &props.verbs, &props.servers, &[]);
    let offered = |offer: &String| {
        let (actions, place, typed, offer) =
            (actions.clone(), place.clone(), typed.clone(), offer.clone());
        let word = offer.clone();
        let take = Callback::from(move |_| {
            if let Some(area) = place.cast::<HtmlTextAreaElement>() {
                insert(&actions, &area, &typed, &offer);
            }
        });
        html! { <button class="plain" onclick={take}>{ word }</button> }
    };
    html! {
        <>
            <p>{ words::TEXT_SAYS.html() }{ " " }<a href={words::STORY_GUIDE.1} target="_blank">{ words::STORY_GUIDE.0.html() }</a></p>
            <Templates has_draft={props.draft.is_some()} />
            <textarea ref={place.clone()} class="mono" rows="18" spellcheck="false" aria-label={words::AS_TEXT.spoken()}
                aria-invalid={refusal.is_some().to_string()} oninput={write} value={draft.to_string()} />
            <div class="offers">{ for offers.iter().map(offered) }</div>
            if let Some(refusal) = &*refusal { <p class="fatal" role="alert">{ refusal.html() }</p> }
            <div class="choices">
                <button class="strong" onclick={run(false)}>{ words::TEXT_RUN.html() }</button>
                <button onclick={run(true)} title={words::TEXT_TO_HERE_TITLE.spoken()}>{ words::TEXT_TO_HERE.html() }</button>
                <button onclick={save}>{ words::TEXT_SAVE.html() }</button>
                <button onclick={actions.dispatching(|_| PageEvent::Draft(None))}>{ words::TEXT_AGAIN.html() }</button>
            </div>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct TemplatesProps {
    has_draft: bool,
}

/// Draws the buttons that replace the text with a template. Replacing a draft takes a second click.
#[component]
fn Templates(props: &TemplatesProps) -> Html {
    let (actions, asked) = (use_actions(), use_state_eq(|| None));
    let template = |(name, word): (&'static str, Text)| {
        let (is_sure, asked_again) = (!props.has_draft || *asked == Some(name), asked.setter());
        let onclick = actions.clicking(move |actions| {
            asked_again.set((!is_sure).then_some(name));
            if is_sure {
                scenarios::draft_from(actions, name);
            }
        });
        html! { <button {onclick}>{ if *asked == Some(name) { words::REPLACE_DRAFT } else { word }.html() }</button> }
    };
    html! { <div class="choices">{ for words::TEMPLATES.map(template) }</div> }
}

/// Stores the text as the draft, and updates the completions for the caret's line.
fn wrote(actions: &Actions, area: &HtmlTextAreaElement, typed: &UseStateHandle<String>) {
    typed.set(caret::command(&caret::before(area)).to_owned());
    actions.dispatch(PageEvent::Draft(Some(area.value().into())));
}

/// Replaces the word before the caret with a completion.
fn insert(
    actions: &Actions,
    area: &HtmlTextAreaElement,
    typed: &UseStateHandle<String>,
    offer: &str,
) {
    let (before, text) = (caret::before(area), area.value());
    let start = before.len() - caret::command(&before).len();
    let written = format!("{}{}", &before[..start], completion::complete(&before[start..], offer));
    area.set_value(&format!("{written}{}", &text[before.len()..]));
    caret::select(area, written.len()..written.len());
    wrote(actions, area, typed);
}

/// Runs the text from the start, or jumps straight to the caret's line. Selects the error if there is one.
fn run(
    actions: &Actions,
    place: &NodeRef,
    refusal: &UseStateHandle<Option<Phrase>>,
    to_here: bool,
) {
    let Some(area) = place.cast::<HtmlTextAreaElement>() else { return };
    let (actions, refusal, text) = (actions.clone(), refusal.clone(), area.value());
    actions.clone().spawn(async move {
        let (loaded, before) = (text.clone(), caret::before(&area));
        match actions.request(|id| Command::Load { id, text: loaded }).await {
            Ok(_) => {
                caret::remember(&before);
                let line = if to_here { before.split('\n').count() } else { 0 };
                let line = u32::try_from(line).unwrap_or(u32::MAX);
                let step = actions.request(|id| Command::StepAtLine { id, line }).await;
                actions.dispatch(PageEvent::Done(|card| matches!(card, Card::Editor)));
                if let Ok(Answer::Step(Some(step))) = step {
                    actions.dispatch(PageEvent::Draft(Some(text.as_str().into())));
                    return navigation::start_story(
                        &actions,
                        DRAFT.to_owned(),
                        Some(text),
                        to_here.then_some(step),
                    );
                }
                // The draft is now the current run.
                actions.dispatch(PageEvent::Draft(None));
                if let Some(text) = caret::time(&text, &before).filter(|_| to_here) {
                    actions.dispatch(PageEvent::Go(Layout::Workbench));
                    actions.try_to(|id| Command::Find { id, text });
                }
            }
            Err(why) => {
                if let Refusal::Syntax { line, column, .. } = &why {
                    caret::select(&area, caret::word_at(&text, *line, *column));
                }
                refusal.set(Some(why.say()));
            }
        }
    });
}
