//! The scenario editor, where the user can read, edit, run and save the current run as text, or write a story.
//!
//! It shows the draft if there is one, or else the open run. Typing or running makes the text the draft.

use std::rc::Rc;

use gloo_timers::callback::Timeout;
use phrase::{Phrase, Say as _, Text};
use sim_view::Node;
use wasm_bindgen::JsCast;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use crate::actions::scenarios::{self, fetch_text};
use crate::actions::{Actions, draft, navigation, use_actions};
use crate::model::card::Card;
use crate::model::completion;
use crate::model::draft::{Draft, Saved};
use crate::model::page::PageEvent;
use crate::model::scenario_text;
use crate::panels::text::ToHtml as _;
use crate::words;
use web_protocol::{Answer, Command, Refusal, Request, Source, Usage};

use super::caret;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The user's edits. `None` shows the current run.
    pub(crate) draft: Option<Draft>,
    pub(crate) has_run: bool,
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
                fetch_text(actions, Request::Text, now);
            }
        }
    });
    let area = place.clone();
    // The dialog takes the focus after this effect, and the text may have yet to come.
    use_effect_with(props.draft.is_some() || now.is_some(), move |_| {
        Timeout::new(0, move || area.cast().iter().for_each(caret::restore)).forget();
    });
    let Some(draft) = props.draft.as_ref().map(|it| &it.text).or(now.as_ref()) else {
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
    let saved = props.draft.as_ref().map(|it| it.saved);
    let about = if saved.is_some() { words::DRAFT_SAYS } else { words::TEXT_SAYS };
    html! {
        <>
            <p>
                { about.html() }
                { " " }
                <a href={words::STORY_GUIDE.1} target="_blank">{ words::STORY_GUIDE.0.html() }</a>
            </p>
            <Replacements {saved} has_run={props.has_run} />
            <textarea
                ref={place.clone()}
                class="mono"
                rows="18"
                spellcheck="false"
                aria-label={words::AS_TEXT.spoken()}
                aria-invalid={refusal.is_some().to_string()}
                oninput={write}
                value={draft.to_string()}
            />
            <div class="offers">{ for offers.iter().map(offered) }</div>
            if let Some(warning) = saved.and_then(warning) {
                <p class="fatal" role="alert">{ warning.html() }</p>
            }
            if let Some(refusal) = &*refusal {
                <p class="fatal" role="alert">{ refusal.html() }</p>
            }
            <div class="choices">
                <button class="strong" onclick={run(false)}>{ words::TEXT_RUN.html() }</button>
                <button onclick={run(true)} title={words::TEXT_TO_HERE_TITLE.spoken()}>
                    { words::TEXT_TO_HERE.html() }
                </button>
                <button onclick={save}>{ words::TEXT_SAVE.html() }</button>
            </div>
        </>
    }
}

fn warning(saved: Saved) -> Option<Text> {
    match saved {
        Saved::ThisText => None,
        Saved::OtherText => Some(words::OTHER_DRAFT_SAVED),
        Saved::NotRecording => Some(words::RECORDING_NOT_SAVED),
        Saved::Nothing => Some(words::DRAFT_NOT_SAVED),
    }
}

#[derive(Properties, PartialEq)]
struct ReplacementsProps {
    /// `None` without a draft.
    saved: Option<Saved>,
    has_run: bool,
}

/// Draws the buttons that replace the text with a template, or discard the draft. Replacing a draft takes a second
/// click.
#[component]
fn Replacements(props: &ReplacementsProps) -> Html {
    let (actions, asked) = (use_actions(), use_state_eq(|| None));
    let button = |template: Option<&'static str>, word: Text| {
        let (is_asked, ask) = (*asked == Some(template), asked.setter());
        let is_sure = props.saved.is_none() || is_asked;
        let onclick = actions.clicking(move |actions| {
            ask.set((!is_sure).then_some(template));
            match template {
                _ if !is_sure => {}
                Some(name) => scenarios::draft_from(actions, name),
                None => draft::discard(actions),
            }
        });
        html! {
            <button {onclick}>{ if is_asked { words::REPLACE_DRAFT } else { word }.html() }</button>
        }
    };
    let discard = if props.saved == Some(Saved::OtherText) {
        Some(words::OPEN_SAVED_DRAFT)
    } else {
        props.has_run.then_some(words::EDIT_OPEN_RUN)
    };
    html! {
        <div class="choices">
            { for words::TEMPLATES.map(|(name, word)| button(Some(name), word)) }
            { discard.filter(|_| props.saved.is_some()).map(|word| button(None, word)) }
        </div>
    }
}

/// Stores the text as the draft, and updates the completions for the caret's line.
fn wrote(actions: &Actions, area: &HtmlTextAreaElement, typed: &UseStateHandle<String>) {
    typed.set(scenario_text::command(&caret::before(area)).to_owned());
    draft::save(actions, &area.value());
}

/// Replaces the word before the caret with a completion.
fn insert(
    actions: &Actions,
    area: &HtmlTextAreaElement,
    typed: &UseStateHandle<String>,
    offer: &str,
) {
    let (before, text) = (caret::before(area), area.value());
    let start = before.len() - scenario_text::command(&before).len();
    let written = format!("{}{}", &before[..start], completion::complete(&before[start..], offer));
    area.set_value(&format!("{written}{}", &text[before.len()..]));
    caret::select(area, written.len()..written.len());
    wrote(actions, area, typed);
}

/// Plays the text from the start, or jumps straight to the caret's line. Selects the error if there is one.
fn run(
    actions: &Actions,
    place: &NodeRef,
    refusal: &UseStateHandle<Option<Phrase>>,
    to_here: bool,
) {
    let Some(area) = place.cast::<HtmlTextAreaElement>() else { return };
    let (actions, refusal, text) = (actions.clone(), refusal.clone(), area.value());
    draft::save(&actions, &text);
    actions.clone().spawn(async move {
        let (loaded, before) = (text.clone(), caret::before(&area));
        match actions.request(Request::Open(Source::Text(loaded))).await {
            Ok(_) => {
                caret::remember(&before);
                let line = if to_here { before.split('\n').count() } else { 0 };
                let line = u32::try_from(line).unwrap_or(u32::MAX);
                let note = actions.request(Request::NoteAtLine(line)).await;
                actions.dispatch(PageEvent::Done(|card| matches!(card, Card::Editor)));
                if let Ok(Answer::Note(Some(note))) = note {
                    return navigation::start_draft(&actions, text, to_here.then_some(note));
                }
                actions.dispatch(PageEvent::DraftInWorkbench);
                if !to_here {
                    actions.send(Command::Play { speed: None });
                } else if let Some(text) = scenario_text::time(&text, &before) {
                    actions.try_to(Request::Find(text));
                }
            }
            Err(why) => {
                if let Refusal::Syntax { line, column, .. } = &why {
                    caret::select(&area, scenario_text::word_at(&text, *line, *column));
                }
                refusal.set(Some(why.say()));
            }
        }
    });
}
