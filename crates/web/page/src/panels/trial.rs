//! A lesson's task, as a notice in the workbench while the user tries it.

use yew::prelude::*;

use crate::actions::{Actions, navigation};
use crate::model::address::Address;
use crate::model::page::PageEvent;
use crate::model::story::Trial;
use crate::words;

use super::notice::{Notice, Tone};
use super::text::{ToHtml as _, button, with_code};

/// Draws a lesson's task. Its result stays hidden until the user asks for it.
pub(super) fn trial(actions: &Actions, Trial { task, sequel }: &Trial) -> Html {
    let said = html! {
        <span class="told">
            <b>{ words::TRY_IT.html() }</b>
            { with_code(&words::story(&task.task)) }
        </span>
    };
    let next = sequel.clone().map(|sequel| {
        let word = if matches!(sequel, Address::Story { .. }) {
            words::NEXT_LESSON
        } else {
            words::COURSE
        };
        button("", word, actions.clicking(move |actions| navigation::open(actions, sequel.clone())))
    });
    html! {
        <Notice
            tone={Tone::Story}
            text={said}
            on_dismiss={actions.changing(|| PageEvent::Try(None))}
        >
            <details class="result">
                <summary>{ words::TRY_RESULT.html() }</summary>
                { with_code(&words::story(&task.result)) }
            </details>
            { next }
        </Notice>
    }
}
