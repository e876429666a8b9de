//! A one-line story view for the workbench and embedded frames: the sentence, and *Next* or the question's answers.
//! A lesson's task takes its place while the user tries it.

use sim_view::NarrationView;
use yew::prelude::*;

use crate::actions::{Actions, navigation};
use crate::model::address::Address;
use crate::model::page::PageEvent;
use crate::model::story::Trial;
use crate::words;
use web_protocol::Command;

use super::notice::{Notice, Tone};
use super::text::{ToHtml as _, button, with_code, within};

/// On the way to a step, the sentence says what to watch.
pub(super) fn narration(actions: &Actions, story: &NarrationView, is_playing: bool) -> Html {
    let NarrationView { title, text, number, of, meanwhile, answers, guess, .. } = story;
    let sentence = if is_playing && !meanwhile.is_empty() { meanwhile } else { text };
    let verdict = guess
        .as_ref()
        .filter(|_| !is_playing)
        .map(|guess| words::judged(guess.said == guess.right, &guess.right));
    let said = vec![
        within("b", "", words::story_title(title)),
        within("span", "tag", words::told(*number, *of)),
        within("b", "", verdict.unwrap_or_default()),
        with_code(if sentence.is_empty() {
            words::without_sentence(*number).spoken()
        } else {
            words::story(sentence)
        }),
    ];
    let answer = |(place, word): (usize, &String)| {
        html! {
            <button onclick={actions.sending(Command::Predict { answer: Some(place) })}>
                { words::story(word) }
            </button>
        }
    };
    let mut buttons: Vec<Html> = answers.iter().enumerate().map(answer).collect();
    if !answers.is_empty() {
        buttons.push(button(
            "plain",
            words::SKIP,
            actions.sending(Command::Predict { answer: None }),
        ));
    } else if number < of {
        let next = if is_playing {
            Command::GoToStop { number: number + 1, is_animated: false }
        } else {
            Command::PlayToStop
        };
        buttons.push(button("", words::NEXT, actions.sending(next)));
    }
    let text = html! { <span class="told">{ for said }</span> };
    html! { <Notice tone={Tone::Story} {text}>{ for buttons }</Notice> }
}

/// Draws a lesson's task. Its result stays hidden until the user asks for it.
pub(super) fn trial(actions: &Actions, Trial { task, sequel }: &Trial) -> Html {
    let said = html! {
        <span class="told">
            <b>{ words::TRY_IT.html() }</b>
            { with_code(words::story(&task.task)) }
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
                { with_code(words::story(&task.result)) }
            </details>
            { next }
        </Notice>
    }
}
