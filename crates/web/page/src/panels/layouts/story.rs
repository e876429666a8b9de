//! The reader of a story: the notes, one sentence, the cluster view and one panel. The [reader of a run](super::run)
//! has the same parts.
//!
//! Once an injected bug has violated an invariant, notes about the logs also show the same run without the bug.

use sim_view::{NarrationView, Staging};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, browser, navigation, story as go, use_actions};
use crate::model::address::Address;
use crate::model::cluster::motion::SharedMotion;
use crate::model::following::View;
use crate::model::inspected::Panel;
use crate::model::page::{Page, PageEvent};
use crate::model::story::StoryEvent;
use crate::model::story::{Story, commands};
use crate::model::view_model::ViewModel;
use crate::panels::beside::beside;
use crate::panels::cards::invariants::first_violation;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::console::Console;
use crate::panels::menu::action_button;
use crate::panels::notices::notices;
use crate::panels::over_time::{self, OverTime};
use crate::panels::play::crash_test::{self, Grid};
use crate::panels::sentence::{self, sentence};
use crate::panels::server::{self, Server};
use crate::panels::source::Upstream;
use crate::panels::storage::both::Both;
use crate::panels::storage::{self, Storage};
use crate::panels::text::{around, button, slotted, with_code, within};
use crate::words::{self, EngineText};
use web_protocol::Command;

/// The element that gets the focus when a story opens.
pub(super) const SENTENCE: &str = "sentence";
/// The panel that shows the crash test of the story's last action.
pub(super) const CRASH_TEST: &str = "crash-test";

pub(super) fn story(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let (Some(scene), Some(narration)) = (&page.scene, page.narration()) else {
        return [notices(actions, page), super::starting(page)].into_iter().collect();
    };
    let is_there = page.story.has_arrived() && narration.number == page.story.note;
    let panel = match page.picture() {
        Some(View::Inside) | None => narration.look.as_ref().map_or("", |look| &look.panel),
        Some(view) => view.id(),
    };
    let is_asking = is_there && !narration.answers.is_empty() && page.story.answer.is_none();
    let is_violated = !scene.violations.is_empty() && narration.answers.is_empty();
    let is_split = is_violated
        && !scene.bugs.is_empty()
        && panel == View::Cluster.id()
        && narration.staging.hide.is_empty();
    let two_runs = is_split.then(|| beside(page, scene, motion)).flatten();
    // A lesson says in its own words what went wrong.
    let has_banner = is_violated && narration.staging.hide.is_empty();
    let violation = has_banner.then(|| first_violation(actions, page, scene)).flatten();
    // On the way to a note, the picture keeps the clauses of the note before it, but asks for no click.
    let staging = Staging {
        click: narration.staging.click.clone().filter(|_| is_there),
        ..narration.staging.clone()
    };
    let hidden = staging.hide.join(" ");
    let focus = (is_there && !staging.focus.is_empty()).then(|| staging.focus.join(" "));
    html! {
        <>
            { notices(actions, page) }
            <Effects
                title={words::story_title(&narration.title)}
                {is_split}
                has_test={is_there && panel == CRASH_TEST}
                shown={(page.story.clone(), scene.server.clone())}
            />
            { notes(actions, &page.story, narration) }
            <section class="say" id={SENTENCE} tabindex="-1" data-hidden={hidden.clone()}>
                <div aria-live="polite" onpointerover={|event| sentence::point(&event)}>
                    if let Some(why) = &narration.unreached {
                        <h2 class="broken" role="alert">{ with_code(&why.spoken()) }</h2>
                    } else if is_there {
                        { note(actions, page, scene, narration) }
                    } else {
                        { on_the_way(page, scene, narration) }
                    }
                </div>
                { buttons(actions, page, narration, is_there) }
            </section>
            <section
                class="worlds"
                data-panel={panel.to_owned()}
                data-hidden={hidden}
                data-focus={focus}
                data-asking={is_asking.to_string()}
                data-arrived={is_there.to_string()}
            >
                { two_runs.unwrap_or_else(|| one_run(actions, page, scene, motion, (panel, staging))) }
                { violation }
            </section>
        </>
    }
}

pub(super) fn one_run(
    actions: &Actions,
    page: &Page,
    scene: &ViewModel,
    motion: &SharedMotion,
    (panel, staging): (&str, Staging),
) -> Html {
    if let Some((other, own)) = staging.beside.clone().zip(storage::Props::of(page)) {
        return html! { <Both {own} {other} note={page.story.reached.unwrap_or(1).max(1)} /> };
    }
    if page.shows_over_time() {
        return html! {
            <section class="server whole">
                <div class="server-body">
                    if let Some(props) = over_time::Props::of(page) {
                        <OverTime ..props />
                    }
                </div>
            </section>
        };
    }
    let is_shown = |part| !staging.hide.iter().any(|it| it == part);
    let has_panel = is_shown("log");
    let has_cluster = is_shown("cluster") || !has_panel;
    if let Some(server) =
        page.looked_at().filter(|_| [Panel::Storage.id(), CRASH_TEST].contains(&panel))
    {
        let test = crash_test::Props::of(page);
        let class = classes!("server", test.is_none().then_some("whole"));
        return html! {
            <>
                if let Some(props) = test {
                    <Grid ..props />
                }
                <section
                    {class}
                    aria-label={server.name.clone()}
                    tabindex="0"
                >
                    { storage::tabs::draw(actions, EngineText::of(page.engine), scene, server.node) }
                    if let Some(props) = storage::Props::of(page) {
                        <Storage ..props />
                    }
                </section>
            </>
        };
    }
    html! {
        <>
            if has_cluster {
                <ClusterDiagram
                    scene={scene.clone()}
                    motion={motion.clone()}
                    selected={page.selected}
                    card={page.picked_card().cloned()}
                    purpose={Purpose::Story(Box::new(staging))}
                />
            }
            if panel == "console" {
                <section class="server">
                    <Console
                        transcript={page.console.clone()}
                        clients={scene.clients.clone()}
                        playing=true
                        is_story=true
                    />
                </section>
            } else if has_panel {
                <Server ..server::Props::of(page) />
            }
        </>
    }
}

/// Draws a dot for each note, above the word that the note has introduced.
pub(super) fn notes(actions: &Actions, story: &Story, narration: &NarrationView) -> Html {
    let numbered_dot = |number: u32| {
        let onclick = actions.clicking(move |actions| go::go(actions, number, false));
        let word = narration.words.get(number as usize - 1).and_then(Option::as_ref);
        let word = word.map(|(word, sentence)| words::introduced(word, sentence));
        let is_current = number == story.note && !(story.is_between && story.has_arrived());
        dot((number <= story.note, is_current), words::note(number), word, onclick)
    };
    html! {
        <ol class="way" aria-label={words::NOTES.spoken()}>
            { for (1..=narration.of).map(numbered_dot) }
        </ol>
    }
}

pub(super) fn dot(
    (is_reached, is_current): (bool, bool),
    label: String,
    word: Option<String>,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <li class={is_reached.then_some("been")}>
            <button
                tabindex="-1"
                aria-current={is_current.then_some("step")}
                aria-label={label}
                {onclick}
            >
                <i />
            </button>
            <span>{ word }</span>
        </li>
    }
}

/// Draws what to watch during an animation: the `meanwhile` text, or else the next note's own.
fn on_the_way(page: &Page, scene: &ViewModel, narration: &NarrationView) -> Html {
    let text = match narration {
        _ if narration.number + 1 < page.story.note => words::running_to(page.story.note),
        _ if narration.number + 1 > page.story.note => String::new(),
        NarrationView { meanwhile, upcoming, .. } if meanwhile.is_empty() => {
            words::story(upcoming).replace('*', "")
        }
        NarrationView { meanwhile, .. } => words::story(meanwhile),
    };
    within("h2", "watching", sentence(page, scene, &text, false))
}

/// Draws the note's sentence with its answers, commands or links.
fn note(actions: &Actions, page: &Page, scene: &ViewModel, narration: &NarrationView) -> Html {
    let Staging { word, click, sources, .. } = &narration.staging;
    let text = match page.story.missed.zip(click.as_ref()) {
        Some((clicked, (wanted, command))) => words::missed(clicked, *wanted, command),
        None if narration.text.is_empty() => words::without_sentence(narration.number).to_string(),
        None => words::story(&narration.text),
    };
    let below: Vec<Html> = match answers(actions, page, scene, narration) {
        Some(answers) => answers,
        None if !sources.is_empty() => vec![html! { <Upstream names={sources.clone()} /> }],
        None if narration.number == narration.of
            && !page.is_embedded
            && narration.task.is_none() =>
        {
            offers(actions, &text)
        }
        None => Vec::new(),
    };
    html! {
        <>
            if below.is_empty() && !narration.cause.is_empty() {
                <p class="cause">{ words::story(&narration.cause) }</p>
            }
            <h2>
                { sentence(page, scene, &text, word.is_some()) }
            </h2>
            { around("div", "answers", below) }
        </>
    }
}

/// Draws the answers to the note's question, or the verdict on the chosen one.
pub(super) fn answers(
    actions: &Actions,
    page: &Page,
    scene: &ViewModel,
    narration: &NarrationView,
) -> Option<Vec<Html>> {
    let answer = |(place, answer): (usize, &String)| {
        let choose = actions.clicking(move |actions| {
            actions.dispatch(PageEvent::Story(StoryEvent::Answer(place)));
            if let Some(next) = browser::find(".go > :last-child") {
                _ = next.focus();
            }
        });
        html! { <button class="big" onclick={choose}>{ words::story(answer) }</button> }
    };
    (!narration.answers.is_empty()).then(|| match page.story.answer {
        Some(chosen) => vec![judged(page, scene, narration, chosen)],
        None => narration.answers.iter().enumerate().map(answer).collect(),
    })
}

/// Says whether the user's answer is right, and why.
fn judged(page: &Page, scene: &ViewModel, narration: &NarrationView, chosen: usize) -> Html {
    let reason = narration
        .reasons
        .get(chosen)
        .map(|reason| words::story(reason))
        .filter(|it| !it.is_empty());
    let is_right = narration.right == Some(chosen);
    let verdict = match (narration.right, &reason) {
        (None, None) => return within("b", "", words::SEE_NEXT),
        (None, Some(_)) => String::new(),
        (Some(right), _) => {
            words::judged(is_right, narration.answers.get(right).map_or("", String::as_str))
        }
    };
    let verdict = within("b", if is_right { "agreed" } else { "undecided" }, verdict);
    html! { <p>{ verdict }{ " " }{ reason.map(|reason| sentence(page, scene, &reason, false)) }</p> }
}

/// Draws a button that runs the commands of the last sentence in the workbench.
fn offers(actions: &Actions, sentence: &str) -> Vec<Html> {
    let offer = |line: &str| {
        let (label, line) =
            (slotted(&words::run_in_workbench(), within("code", "", line)), line.to_owned());
        let run = actions.clicking(move |actions| {
            navigation::open_workbench(actions);
            actions.console(None, &line);
            actions.send(Command::Play { speed: None });
        });
        html! { <button class="big" onclick={run}>{ label }</button> }
    };
    // Later commands depend on the first.
    commands(sentence).take(1).map(offer).collect()
}

/// Draws Back and Next. Next is never disabled: it does the user's click, or skips the question.
pub(super) fn buttons(
    actions: &Actions,
    page: &Page,
    narration: &NarrationView,
    is_there: bool,
) -> Html {
    let is_open = !narration.answers.is_empty() && page.story.answer.is_none();
    let (class, next) = match (go::sequel(page), go::list(page)) {
        _ if is_there && narration.staging.click.is_some() => ("big", words::DO_IT),
        _ if is_there && is_open => ("big", words::SKIP),
        _ if !is_there || narration.number < narration.of => ("big strong", words::NEXT),
        _ if go::after_notes(page).is_some() => ("big strong", words::NEXT),
        _ if page.is_embedded || page.reads_run() => ("big strong", words::AGAIN),
        _ if page.fixed_note().is_some() => ("big strong", words::GO_ON_FIXED),
        (Address::Story { .. }, Address::Course) => ("big strong", words::NEXT_LESSON),
        (Address::Story { .. }, _) => ("big strong", words::NEXT_STORY),
        (Address::Course, _) => ("big strong", words::COURSE),
        _ => ("big strong", words::STORIES),
    };
    let action =
        |action, class, word| action_button(actions, Possible::on(page), action, class, word);
    html! {
        <div class="go">
            { action(Action::StoryBack, "big", words::STORY_BACK) }
            if is_there && narration.task.is_some() && !page.is_embedded {
                { button("big try", words::TRY_IT, actions.clicking(go::try_it)) }
            }
            { action(Action::StoryNext, class, next) }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct EffectsProps {
    pub(super) title: String,
    #[prop_or_default]
    pub(super) is_split: bool,
    #[prop_or_default]
    pub(super) has_test: bool,
    /// Changes when the panel may have something else to point at.
    pub(super) shown: (Story, Option<crate::model::view_model::Depth>),
}

/// Names the document, asks for the run without the bug or for a crash test, and scrolls to what a note points at.
#[component]
pub(super) fn Effects(props: &EffectsProps) -> Html {
    let actions = use_actions();
    browser::use_title(props.title.clone());
    let is_embedded = actions.page().is_embedded;
    use_effect_with(props.title.clone(), move |_| {
        if !is_embedded {
            browser::focus_element(SENTENCE);
        }
    });
    use_effect_with(props.has_test, {
        let actions = actions.clone();
        move |&has_test| {
            if has_test {
                crate::actions::crash_test::open_in_story(&actions);
            }
        }
    });
    use_effect_with(props.is_split, move |&is_split| {
        if is_split {
            actions.send(Command::Beside(true));
        }
        move || {
            if is_split {
                actions.send(Command::Beside(false));
            }
        }
    });
    use_effect_with(props.shown.clone(), move |(story, _)| {
        let mut in_view = None;
        if story.has_arrived() {
            sentence::flash(story.note);
            in_view = crate::actions::in_view::InView::keep();
        }
        move || drop(in_view)
    });
    Html::default()
}
