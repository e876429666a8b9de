//! One row of the list of steps. The open step also has its notes, and its buttons or a form.

use phrase::Phrase;
use sim_view::timeline::BranchId;
use sim_view::{Note, RunRow, StepChange, StepsForm, Tone};
use web_protocol::{Command, Move, StepsAct};
use yew::prelude::*;

use super::notes::{self, NoteForm};
use super::step_form::{Drafts, Form, editing};
use crate::actions::{use_actions, use_engine};
use crate::panels::text::{button, with_code};
use crate::words::steps;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) row: RunRow,
    pub(super) branch: BranchId,
    pub(super) is_later: bool,
    /// Whether it is the current step or one of its consequences.
    pub(super) is_current: bool,
    pub(super) open: Option<Open>,
}

/// What only the open step needs.
#[derive(Clone, PartialEq)]
pub(super) struct Open {
    pub(super) form: Option<StepsForm>,
    pub(super) drafts: Drafts,
    pub(super) can_change: bool,
    pub(super) can_note: bool,
    /// Whether a link's author has written the notes.
    pub(super) is_shared: bool,
}

#[component]
pub(super) fn Row(Props { row, branch, is_later, is_current, open }: &Props) -> Html {
    let (actions, later) = (use_actions(), is_later.then_some("ahead"));
    if let Some(nth) = row.left_out {
        let put_back = editing(&actions, *branch, StepsAct::Change(StepChange::PutBack(nth)));
        return html! {
            <li class="left-out">
                <s>{ words(row) }</s>
                { outcome(row) }
                { button("", steps::PUT_BACK, put_back) }
            </li>
        };
    }
    let Some(step) = row.step else {
        if row.is_setting() {
            return html! {
                <li class="setting differs">
                    <span>{ words(row) }</span>
                    { outcome(row) }
                </li>
            };
        }
        let reason = row.reason.as_ref().filter(|_| *is_current);
        return html! {
            <li class={classes!("then", tone(row), later)}>
                { row.text.spoken() }
                if let Some(reason) = reason {
                    <p class="reason">{ with_code(&reason.spoken()) }</p>
                }
            </li>
        };
    };
    let onclick = actions.sending(Command::Go(Move::Step(step)));
    let noted = (!row.notes.is_empty()).then_some("noted");
    html! {
        <li
            class={classes!(later, noted, open.is_some().then_some("open"), row.was.is_some().then_some("differs"))}
        >
            <button aria-current={open.is_some().then_some("step")} {onclick}>
                <span class="step-number">{ step + 1 }</span>
                <span class="step-text">{ words(row) }</span>
                if let Some(mark) = &row.mark {
                    <span class="step-mark">{ mark.spoken() }</span>
                }
                { outcome(row) }
            </button>
            if let Some(warning) = &row.warning {
                <p class="step-warning">{ warning.spoken() }</p>
            }
            if let Some(open) = open.clone() {
                <Details {step} branch={*branch} notes={row.notes.clone()} {open} />
            }
        </li>
    }
}

#[derive(Properties, PartialEq)]
struct DetailsProps {
    step: usize,
    branch: BranchId,
    notes: Vec<Note>,
    open: Open,
}

#[component]
fn Details(&DetailsProps { step, branch, ref notes, ref open }: &DetailsProps) -> Html {
    let actions = use_actions();
    let engine = use_engine();
    match open.form.clone() {
        Some(StepsForm::Note(_, nth)) => {
            return html! { <NoteForm {branch} note={notes.get(nth).cloned().unwrap_or_default()} /> };
        }
        Some(form) => return html! { <Form {form} {branch} drafts={open.drafts.clone()} /> },
        None => {}
    }
    let button = |class, word, act| button(class, word, editing(&actions, branch, act));
    let note =
        |(nth, note)| notes::draw(&actions, engine, (branch, step, nth), note, open.is_shared);
    html! {
        <>
            <>{ for notes.iter().enumerate().map(note) }</>
            <div class="step-buttons">
                if open.can_note {
                    { notes::add_button(&actions, branch, step) }
                }
                if open.can_change {
                    { button("edit", steps::EDIT, StepsAct::OpenStep(step)) }
                    { button("", steps::LEAVE_OUT, StepsAct::Change(StepChange::LeaveOut(step))) }
                    { button("plain", steps::INSERT, StepsAct::OpenInsert(step)) }
                    { button("plain", steps::SETTINGS, StepsAct::OpenSettings) }
                }
            </div>
        </>
    }
}

pub(crate) fn words(row: &RunRow) -> Html {
    let text = row.text.spoken();
    match row.subject.as_ref().and_then(|subject| Some((subject, text.rsplit_once(subject)?))) {
        Some((subject, (before, after))) => {
            html! {
                <>
                    { before }
                    <code>
                        <bdi>{ subject }</bdi>
                    </code>
                    { after }
                </>
            }
        }
        None => text.as_str().into(),
    }
}

pub(crate) fn outcome(row: &RunRow) -> Html {
    let both = row.change().map(|(was, now)| steps::changed(was, now));
    let text = both.or_else(|| row.outcome.as_ref().map(Phrase::spoken));
    html! { <span class={classes!("step-outcome", tone(row))}>{ text }</span> }
}

fn tone(row: &RunRow) -> Option<&'static str> {
    match row.tone {
        Tone::Plain => None,
        Tone::Agreed => Some("agreed"),
        Tone::Undecided => Some("undecided"),
        Tone::Broken => Some("broken"),
    }
}
