//! The gallery: nine featured stories with pictures of their runs, and a list of all stories with a search.

use std::rc::Rc;

use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::{Actions, browser, use_actions};
use crate::model::address::Address;
use crate::model::card::Card;
use crate::model::page::PageEvent;
use crate::model::scenarios::{Listing, Scenario, featured};
use crate::panels::glyph::drawn;
use crate::panels::text::{ToHtml as _, around, link, within};
use crate::words::{self, EngineText};

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) scenarios: Option<Rc<Vec<Scenario>>>,
    pub(super) shows_all: bool,
}

#[component]
pub(super) fn Gallery(props: &Props) -> Html {
    let (actions, query) = (use_actions(), use_state(String::new));
    browser::use_title(words::STORIES.to_string());
    let (typed, cleared) = (query.setter(), query.setter());
    use_effect_with(props.shows_all, move |_| cleared.set(String::new()));
    let oninput = Callback::from(move |event: InputEvent| {
        typed.set(event.target_unchecked_into::<HtmlInputElement>().value());
    });
    let (all, wanted) = (
        props.scenarios.as_deref().map_or(&[][..], Vec::as_slice),
        query.trim().to_ascii_lowercase(),
    );
    let is_list = props.shows_all || !wanted.is_empty();
    let side = |shows_all, label: String| {
        link(
            if shows_all == is_list { "current" } else { "" },
            &Address::Gallery { shows_all },
            label,
        )
    };
    html! {
        <div class="stories">
            { within("h1", "", words::STORIES) }
            { within("p", "", words::STORIES_TEXT) }
            <div class="filters">
                { side(false, words::FEATURED.to_string()) }
                { side(true, words::all_stories(all.iter().filter(|one| one.is_story()).count())) }
                <button class="plain" onclick={actions.clicking(write)}>
                    { words::WRITE_STORY.spoken() }
                </button>
                <input
                    type="search"
                    value={(*query).clone()}
                    placeholder={words::SEARCH_HINT.spoken()}
                    aria-label={words::SEARCH.spoken()}
                    {oninput}
                />
            </div>
            if all.is_empty() {
                <p class="quiet">{ words::SCENARIOS_WAIT.html() }</p>
            } else if is_list {
                { list(&actions, all, &wanted) }
            } else {
                { cards(all) }
            }
        </div>
    }
}

/// Draws a picture of `www/story-pictures.txt`.
pub(super) fn picture(paths: &str) -> Html {
    drawn(format!(
        "<svg class=\"pic\" viewBox=\"0 0 200 64\" preserveAspectRatio=\"none\" aria-hidden=\"true\">{paths}</svg>"
    ))
}

fn cards(all: &[Scenario]) -> Html {
    let card = |(name, paths)| {
        Some(entry("tale", all.iter().find(|one| one.name == name)?, picture(paths)))
    };
    let key = words::PICTURE_KEY.map(|(class, text)| within("span", class, text));
    [
        around("div", "tales", featured().filter_map(card).collect()),
        around("p", "legend-row", key.into()),
    ]
    .into_iter()
    .collect()
}

fn list(actions: &Actions, all: &[Scenario], wanted: &str) -> Html {
    let matches = |text: String| {
        wanted.split_whitespace().all(|word| text.to_ascii_lowercase().contains(word))
    };
    let found: Vec<&Scenario> = all
        .iter()
        .filter(|one| one.listing != Listing::Unlisted)
        .filter(|one| if wanted.is_empty() { !one.is_challenge() } else { matches(searched(one)) })
        .collect();
    let mut parts = Vec::new();
    for group in found.chunk_by(|one, next| one.group == next.group) {
        parts.push(within("h2", "", words::story(&group[0].group)));
        parts.extend(group.iter().map(|one| entry("row", one, Html::default())));
    }
    if matches(format!("{} {}", words::SANDBOX, words::SANDBOX_SAYS)) {
        let open = actions.changing(|| PageEvent::Open(Card::Sandbox));
        parts.push(within("h2", "", words::FOR_READERS));
        parts.push(html! {
            <button class="row" onclick={open}>
                { within("b", "", words::SANDBOX) }
                { within("span", "says", words::SANDBOX_SAYS) }
            </button>
        });
    }
    if parts.is_empty() {
        within("p", "quiet", words::NO_MATCH)
    } else {
        parts.into_iter().collect()
    }
}

/// Returns the text in which a search looks: both languages, and the commands and sentences of the scenario.
fn searched(one: &Scenario) -> String {
    let bug = if one.has_bug { words::INJECTED_BUG.spoken() } else { "" };
    let sentences: Vec<&str> = one.sentences().map(words::translated).collect();
    [
        &one.name,
        &one.keywords,
        &sentences.join(" "),
        &one.group,
        &one.text,
        words::translated(&one.group),
        words::translated(&one.title),
        words::translated(&one.says),
        bug,
    ]
    .join(" ")
}

fn entry(class: &'static str, one: &Scenario, picture: Html) -> Html {
    let facts = [
        Some(within("span", "", EngineText::name_of(one.engine()))),
        (one.minutes > 0).then(|| within("span", "", words::minutes(one.minutes))),
        one.has_bug.then(|| within("span", "bug", words::INJECTED_BUG)),
    ];
    let inside = [
        picture,
        within("b", "", words::story(&one.title)),
        within("span", "says", words::story(&one.says)),
        around("span", "facts", facts.into_iter().flatten().collect()),
    ];
    link(class, &Address::story(&one.name), inside.into_iter().collect::<Html>())
}

/// Opens the editor with the user's draft, or else with the template for a lesson.
fn write(actions: &Actions) {
    if actions.page().draft.is_none() {
        crate::actions::scenarios::draft_from(actions, words::TEMPLATES[0].0);
    }
    actions.dispatch(PageEvent::Open(Card::Editor));
}
