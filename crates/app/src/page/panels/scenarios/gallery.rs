//! The gallery: the scenarios of the site in their groups, each with what it shows and how long it takes to watch.

use yew::prelude::*;

use crate::page::actions::{Actions, scenarios};
use crate::page::model::page::{Page, PageEvent};
use crate::page::model::scenarios::Scenario;
use crate::page::panels::text::ToHtml as _;
use crate::page::words;

/// The cards.
pub(super) fn gallery(actions: &Actions, scenarios: Option<&Vec<Scenario>>) -> Html {
    let Some(scenarios) = scenarios else {
        return html! { <p role="status">{ words::SCENARIOS_WAIT.html() }</p> };
    };
    let groups = scenarios.chunk_by(|one, other| one.group == other.group);
    html! {
        <div class="gallery">
            { for groups.map(|group| html! {
                <section key={group[0].group.clone()}>
                    <h3>{ words::story(&group[0].group) }</h3>
                    <ul class="tales">{ for group.iter().map(|scenario| card(actions, scenario)) }</ul>
                </section>
            }) }
        </div>
    }
}

fn card(actions: &Actions, scenario: &Scenario) -> Html {
    html! {
        <li key={scenario.name.clone()}>
            <button onclick={opening(actions, scenario.text.clone())}>
                <b>{ words::story(&scenario.title) }</b>
                if scenario.minutes > 0 { <span class="tag">{ words::minutes(scenario.minutes) }</span> }
                <span class="says">{ words::story(&scenario.says) }</span>
            </button>
            if scenario.has_bug {
                <button class="plain mended" onclick={opening(actions, words::fixed(scenario))} title={words::MENDED_TITLE.spoken()}>{ words::MENDED.html() }</button>
            }
        </li>
    }
}

fn opening(actions: &Actions, text: String) -> Callback<MouseEvent> {
    let actions = actions.clone();
    Callback::from(move |_| {
        let text = text.clone();
        actions.dispatch(PageEvent::Close);
        scenarios::run(&actions, text);
    })
}

/// What can follow a story: word and text of each, the next one last.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Sequel(Vec<(String, String)>);

impl Sequel {
    /// Of the story on the stage, once the scenarios are there.
    pub(crate) fn of(page: &Page) -> Sequel {
        let told = page.scene.as_ref().and_then(|scene| scene.narration.as_deref());
        let told = told.filter(|told| told.number == told.of);
        let (Some(told), Some(scenarios)) = (told, &page.scenarios) else {
            return Sequel::default();
        };
        let title = told.title.strip_suffix(words::FIXED).unwrap_or(&told.title);
        let Some(place) = scenarios.iter().position(|scenario| scenario.title == title) else {
            return Sequel::default();
        };
        let scenario = &scenarios[place];
        let other = match (scenario.has_bug, scenario.title == told.title) {
            (false, _) => None,
            (true, true) => Some((words::WITHOUT_BUG.to_string(), words::fixed(scenario))),
            (true, false) => Some((words::WITH_BUG.to_string(), scenario.text.clone())),
        };
        let next = scenarios[place + 1..].iter().find(|next| next.minutes > 0);
        let next = next.map(|next| (words::next_story(&next.title), next.text.clone()));
        Sequel(other.into_iter().chain(next).collect())
    }
}

/// The ways on from the end of a story; the gallery where none is known.
pub(crate) fn sequel(actions: &Actions, Sequel(ways): &Sequel) -> Html {
    let opener = actions.clone();
    let open = Callback::from(move |_: MouseEvent| scenarios::open_menu(&opener));
    html! {
        <span class="acts-inline">
            if ways.is_empty() {
                <button class="strong" onclick={open}>{ words::SCENARIOS.html() }</button>
            }
            { for ways.iter().map(|(word, text)| html! {
                <button class="strong" onclick={opening(actions, text.clone())}>{ word }</button>
            }) }
        </span>
    }
}
