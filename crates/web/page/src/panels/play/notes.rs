//! The notes of the open step, and the form that writes one.
//!
//! A note has the moment and the picture at which the user has added it. What the user types takes effect at once, so
//! that a reload loses nothing.

use sim_view::timeline::BranchId;
use sim_view::{Note, NoteText};
use web_protocol::{Command, Move, StepsAct};
use yew::prelude::*;

use super::step_form::{editing, send};
use crate::actions::{Actions, browser, use_actions, use_engine};
use crate::model::page::PageEvent;
use crate::panels::field::Field;
use crate::panels::text::{ToHtml as _, button, single};
use crate::panels::typing::use_first_field;
use crate::words::{EngineText, notes as words, steps};

/// Draws a note, which leads to its moment and its picture.
pub(super) fn draw(
    actions: &Actions,
    engine: &EngineText,
    (branch, step, nth): (BranchId, usize, usize),
    written: &Note,
    is_shared: bool,
) -> Html {
    let showing = |then: Callback<MouseEvent>| {
        let actions = actions.clone();
        let look = written.look.clone();
        Callback::from(move |event| {
            if let Some(look) = look.clone() {
                actions.dispatch(PageEvent::Look(look));
            }
            then.emit(event);
        })
    };
    let onclick = showing(editing(actions, branch, StepsAct::OpenNote(step, nth)));
    html! {
        <div class="step-note">
            <button
                class="plain"
                onclick={showing(actions.sending(Command::Go(Move::Note(step, nth))))}
            >
                <small>{ words::label(engine, written, is_shared) }</small>
                if written.words.text.is_empty() {
                    <i>{ words::NEEDS_TEXT.html() }</i>
                } else {
                    <bdi>{ sim_view::escape_bidi(&written.words.text) }</bdi>
                }
            </button>
            <button
                class="plain"
                title={words::EDIT.spoken()}
                aria-label={words::EDIT.spoken()}
                {onclick}
            >
                { "●" }
            </button>
        </div>
    }
}

pub(super) fn add_button(actions: &Actions, branch: BranchId, step: usize) -> Html {
    let add = actions.clicking(move |actions| {
        browser::ask_to_keep();
        send(actions, branch, StepsAct::AddNote(step, actions.page().look()));
    });
    button("add-note", words::ADD, single(add))
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) branch: BranchId,
    pub(super) note: Note,
}

#[component]
pub(super) fn NoteForm(&Props { branch, ref note }: &Props) -> Html {
    let actions = use_actions();
    let engine = use_engine();
    // Frames lag behind the user's typing, so the form has its own text.
    let typed = use_mut_ref(|| note.words.clone());
    let redraw = use_force_update();
    let form = use_node_ref();
    use_first_field(&form, true);
    let change = {
        let actions = actions.clone();
        let typed = typed.clone();
        Callback::from(move |edit: Edit| {
            edit.apply(&mut typed.borrow_mut());
            send(&actions, branch, StepsAct::Note(typed.borrow().clone()));
            redraw.force_update();
        })
    };
    let NoteText { text, answers, right } = typed.borrow().clone();
    // The answers that the form opens with leave the focus on the text.
    let first_count = *use_memo((), |()| answers.len());
    use_effect_with(answers.len(), move |count| {
        // *Make it a question* adds two answers.
        let first_new = if *count == 2 && first_count == 0 { 1 } else { *count };
        if *count > first_count {
            browser::focus_first(&format!(".step-form .answer:nth-of-type({first_new}) input"));
        }
    });
    let answer = |(at, text): (usize, &String)| {
        html! {
            <div class="answer">
                <Field
                    label={words::ANSWER}
                    placeholder={words::ANSWER.spoken()}
                    text={text.clone()}
                    prose_max={NoteText::CHARS_MAX}
                    on_input={change.reform(move |text| Edit::Answer(at, text))}
                />
                <label>
                    <input
                        type="checkbox"
                        checked={right == Some(at)}
                        onchange={change.reform(move |_| Edit::Right(at))}
                    />
                    { words::RIGHT.html() }
                </label>
            </div>
        }
    };
    let close = actions.clicking(move |actions| send(actions, branch, StepsAct::Close));
    let delete = {
        let change = change.clone();
        let close = close.clone();
        Callback::from(move |event| {
            change.emit(Edit::Delete);
            close.emit(event);
        })
    };
    let onsubmit = {
        let actions = actions.clone();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            send(&actions, branch, StepsAct::Close);
        })
    };
    let move_here = actions
        .clicking(move |actions| send(actions, branch, StepsAct::MoveNote(actions.page().look())));
    let more = if answers.is_empty() { words::ASK } else { words::ADD_ANSWER };
    html! {
        <form class="step-form" ref={form} {onsubmit}>
            <div class="step-fields">
                <p>{ words::label(engine, note, false) }</p>
                <Field
                    label={words::TEXT}
                    placeholder={words::PLACEHOLDER.spoken()}
                    {text}
                    prose_max={NoteText::CHARS_MAX}
                    on_input={change.reform(Edit::Text)}
                />
                <>{ for answers.iter().enumerate().map(answer) }</>
                if !answers.is_empty() && note.words.choices().0.is_empty() {
                    <p>{ words::NEEDS_ANSWERS.html() }</p>
                }
            </div>
            <div class="step-buttons">
                <button>{ steps::DONE.html() }</button>
                if answers.len() < NoteText::ANSWERS_MAX {
                    <button type="button" onclick={change.reform(|_| Edit::AddAnswer)}>
                        { more.html() }
                    </button>
                }
                <button
                    type="button"
                    class="plain"
                    title={words::MOVE_TITLE.spoken()}
                    onclick={move_here}
                >
                    { words::MOVE.html() }
                </button>
                <button type="button" class="plain" onclick={delete}>
                    { words::DELETE.html() }
                </button>
            </div>
        </form>
    }
}

/// What the user does in the form.
enum Edit {
    Text(String),
    Answer(usize, String),
    /// Marks an answer as the right one, or takes that mark away.
    Right(usize),
    AddAnswer,
    Delete,
}

impl Edit {
    fn apply(self, words: &mut NoteText) {
        match self {
            Edit::Text(text) => words.text = text,
            Edit::Answer(at, text) => words.answers[at] = text,
            Edit::Right(at) => words.right = (words.right != Some(at)).then_some(at),
            Edit::Delete => *words = NoteText::default(),
            Edit::AddAnswer => {
                words.answers.resize((words.answers.len() + 1).max(2), String::new());
            }
        }
    }
}
