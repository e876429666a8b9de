//! A one-line story view for the workbench and embedded frames: the sentence, and *Next* or the question's answers.

use sim_view::NarrationView;
use yew::prelude::*;

use crate::actions::Actions;
use crate::words;
use web_protocol::Command;

use super::notices::notice;
use super::text::{around, button, with_code, within};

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
            words::STORY_OVER.spoken()
        } else {
            words::story(sentence)
        }),
    ];
    let answer = |(place, word): (usize, &String)| {
        html! { <button onclick={actions.sending(Command::Predict { answer: Some(place) })}>{ words::story(word) }</button> }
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
            Command::GoToStep { number: number + 1, is_animated: false }
        } else {
            Command::PlayToStop
        };
        buttons.push(button("", words::NEXT, actions.sending(next)));
    }
    notice("story", around("span", "told", said), buttons.into_iter().collect())
}
