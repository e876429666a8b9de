//! The course map: the chapters with their lessons and challenges, a tick for each finished one, and one button to go on.

use std::rc::Rc;

use yew::prelude::*;

use crate::actions::browser;
use crate::actions::language::use_language;
use crate::model::address::{Address, TERMINAL};
use crate::model::course::{Finished, chapters, lessons, unfinished};
use crate::model::scenarios::Scenario;
use crate::panels::glyph::drawn;
use crate::panels::text::{ToHtml as _, link, slotted, within};
use crate::words;

/// A picture for each chapter. Its classes are `g` for agreed, `y` for undecided, `r` for broken and `n` for a line.
const PICTURES: [&str; 6] = [
    r#"<path class="n" d="M36 12 14 44h44z"/><circle class="g" cx="36" cy="12" r="10"/><circle cx="14" cy="44" r="10"/><circle cx="58" cy="44" r="10"/><path class="g" d="m36 8 4 4-4 4-4-4z"/>"#,
    r#"<rect class="g" x="2" y="14" width="20" height="28" rx="4"/><rect class="g" x="26" y="14" width="20" height="28" rx="4"/><path class="r" d="M64 14H54a4 4 0 0 0-4 4v20a4 4 0 0 0 4 4h8l-4-7 8-7-7-7z"/>"#,
    r#"<rect class="y" x="2" y="8" width="36" height="40" rx="6"/><path class="y" d="M11 20h18M11 28h18M11 36h18"/><rect class="g" x="43" y="18" width="12" height="20" rx="3"/><rect class="g" x="59" y="18" width="12" height="20" rx="3"/>"#,
    r#"<path class="g" d="M8 3h16v14H8zM8 21h16v14H8zM8 39h16v14H8z"/><path d="M28 3h16v14H28zM28 21h16v14H28zM48 3h16v14H48z"/><path class="y" d="M28 39h16v14H28z"/>"#,
    r#"<path class="n" d="M36 9 20 28 10 47M20 28l10 19M36 9l16 19v19"/><circle class="g" cx="36" cy="9" r="6"/><circle cx="20" cy="28" r="6"/><circle cx="52" cy="28" r="6"/><circle cx="10" cy="47" r="6"/><circle cx="30" cy="47" r="6"/><circle class="y" stroke-dasharray="2 3" cx="52" cy="47" r="6"/>"#,
    r#"<rect x="3" y="6" width="66" height="44" rx="6"/><path class="g" d="M11 30h13M42 30h19"/><path class="r" d="m24 30 5-14 8 26 5-12"/>"#,
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) scenarios: Option<Rc<Vec<Scenario>>>,
    pub(super) finished: Rc<Finished>,
}

#[component]
pub(super) fn Course(Props { scenarios, finished }: &Props) -> Html {
    use_language();
    browser::use_title(words::COURSE.to_string());
    let Some(all) = scenarios else { return within("p", "empty", words::SCENARIOS_WAIT) };
    let (next, stories) =
        (unfinished(all, finished), all.iter().filter(|one| one.is_story()).count());
    let library = link("", &Address::Gallery { shows_all: true }, words::library_of(stories));
    html! {
        <div class="course">
            <header>
                <div>
                    <h1>{ words::COURSE_TITLE.html() }</h1>
                    <p>{ slotted(&words::course_text(lessons(all).count()), library) }</p>
                </div>
                { next.map_or_else(|| within("p", "agreed", words::ALL_FINISHED), |next| resume(all, next, finished)) }
            </header>
            <ol class="chapters">
                { for chapters(all).enumerate().map(|(at, items)| chapter(at, items, next, finished)) }
            </ol>
        </div>
    }
}

fn resume(all: &[Scenario], next: &Scenario, finished: &Finished) -> Html {
    let number = lessons(all).find(|(_, one)| one.name == next.name).map(|(number, _)| number);
    let has_begun = chapters(all).flatten().any(|one| finished.contains(&one.name));
    let inside = html! {
        <>
            <span>
                <small>
                    { words::up_next(number.as_deref(), next.is_exercise(), next.minutes) }
                </small>
                { words::story(&next.title) }
            </span>
            <b>{ if has_begun { words::CONTINUE_COURSE } else { words::START_COURSE }.html() }</b>
        </>
    };
    link("resume", &Address::story(&next.name), inside)
}

fn chapter(at: usize, items: &[Scenario], next: Option<&Scenario>, finished: &Finished) -> Html {
    let is_next = |one: &Scenario| next.is_some_and(|next| next.name == one.name);
    let row = |one: &Scenario| {
        let inside = html! {
            <>
                if finished.contains(&one.name) {
                    <i class="done" role="img" aria-label={words::FINISHED.spoken()}>{ "✓" }</i>
                } else {
                    <i />
                }
                <span>{ words::story(&one.title) }</span>
                <small>{ words::minutes(one.minutes) }</small>
            </>
        };
        within(
            "li",
            "",
            link(if is_next(one) { "next" } else { "" }, &Address::story(&one.name), inside),
        )
    };
    let rows = |is_challenge: bool| {
        items.iter().filter(move |one| one.is_challenge() == is_challenge).map(row)
    };
    let is_on_call = items.iter().all(Scenario::is_exercise);
    let picture = PICTURES.get(at).map(|shapes| {
        drawn(format!("<svg viewBox=\"0 0 72 56\" aria-hidden=\"true\">{shapes}</svg>"))
    });
    html! {
        <li class={classes!("chapter", items.iter().any(is_next).then_some("here"))}>
            <header>
                <div>
                    <small>{ words::chapter(at + 1) }</small>
                    <h2>{ words::story(&items[0].group) }</h2>
                </div>
                { picture }
            </header>
            if !is_on_call {
                <ol>{ for rows(false) }</ol>
            }
            <h3>
                { if is_on_call { words::EXERCISES } else { words::CHALLENGES }.html() }
            </h3>
            <ol class="tasks">{ for rows(true) }</ol>
            if is_on_call {
                { link("free", &Address::story(TERMINAL), words::OPEN_TERMINAL) }
            }
        </li>
    }
}
