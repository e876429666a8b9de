//! What the scenario's story says of this moment, and the way on: to its next stop, by an answer to its question, and from
//! its end to the next story.

use sim::view::NarrationView;
use yew::prelude::*;

use crate::page::actions::Actions;
use crate::page::model::scene::Scene;
use crate::page::panels::scenarios::{self, Sequel};
use crate::page::panels::search;
use crate::page::panels::text::ToHtml as _;
use crate::page::words;
use crate::protocol::Command;

/// The sentence, in the place of the hint. On the way to a stop it says what to watch.
pub(super) fn narration(
    actions: &Actions,
    told: &NarrationView,
    sequel: &Sequel,
    scene: &Scene,
) -> Html {
    let is_playing = scene.playback.playing;
    let NarrationView { title, text, number, of, meanwhile, answers, guess, .. } = told;
    let is_over = number == of;
    let said = if is_playing && !meanwhile.is_empty() { meanwhile } else { text };
    html! {
        <p class="hint told" aria-live="polite">
            <span>
                <b>{ words::story_title(title) }</b><span class="tag">{ words::told(*number, *of) }</span>
                if let Some(guess) = guess { <b>{ words::guessed(guess) }</b>{ " " } }
                { words::story(said) }
                if is_over { { " " }{ words::STORY_OVER } }
                if scene.has_bugs && scene.sides.is_empty() { { " " }{ search::beside_fix(actions, "link") } }
            </span>
            if !answers.is_empty() {
                { question(actions, answers) }
            } else if is_over {
                { scenarios::sequel(actions, sequel) }
            } else {
                { button(actions, words::NEXT.spoken(), Command::PlayToStop, is_playing) }
            }
        </p>
    }
}

fn question(actions: &Actions, answers: &[String]) -> Html {
    let answer = |(place, word): (usize, &String)| {
        button(actions, words::story(word), Command::Predict { answer: Some(place) }, false)
    };
    let skip = actions.clone();
    let skip = Callback::from(move |_| skip.send(Command::Predict { answer: None }));
    html! {
        <span class="acts-inline" role="group" aria-label={words::PREDICT.spoken()}>
            { for answers.iter().enumerate().map(answer) }
            <button onclick={skip}>{ words::SKIP.html() }</button>
        </span>
    }
}

fn button(actions: &Actions, word: &str, command: Command, is_off: bool) -> Html {
    let actions = actions.clone();
    let act = Callback::from(move |_| actions.send(command.clone()));
    html! { <button class="strong" disabled={is_off} onclick={act}>{ word }</button> }
}
