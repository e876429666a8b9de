//! The story layout: the steps, one sentence, the cluster view and one panel.
//!
//! Once an injected bug has violated an invariant, steps about the logs also show the same run without the bug.

use sim_view::NarrationView;
use web_sys::{ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, browser, navigation, story as go, use_actions};
use crate::model::address::Address;
use crate::model::inspected::Panel;
use crate::model::page::{Page, PageEvent};
use crate::model::story::{Story, commands};
use crate::model::view_model::ViewModel;
use crate::panels::beside::beside;
use crate::panels::cards::invariants::first_violation;
use crate::panels::cluster_view::motion::SharedMotion;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::console::Console;
use crate::panels::menu::action_button;
use crate::panels::notices::notices;
use crate::panels::server::{self, Server, point};
use crate::panels::storage::{self, Storage};
use crate::panels::text::{around, slotted, with_code, within};
use crate::words::{self, EngineText};
use web_protocol::{Command, Other};

/// The element that gets the focus when a story opens.
const SENTENCE: &str = "sentence";

pub(super) fn story(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let (Some(scene), Some(narration)) = (&page.scene, page.narration()) else {
        return [notices(actions, page), super::starting(page)].into_iter().collect();
    };
    let is_there = page.story.has_arrived() && narration.number == page.story.step;
    let panel = narration.look.as_ref().map_or("", |look| &look.panel);
    let is_asking = is_there && !narration.answers.is_empty() && page.story.answer.is_none();
    let is_violated = !scene.violations.is_empty() && narration.answers.is_empty();
    let is_split = is_violated && !scene.bugs.is_empty() && panel == "logs";
    let two_runs = is_split
        .then(|| {
            beside(EngineText::of(page.engine), scene, motion, &|cluster| point(cluster, page))
        })
        .flatten();
    let violation = is_violated.then(|| first_violation(actions, page, scene)).flatten();
    html! {
        <>
            { notices(actions, page) }
            <Effects title={words::story_title(&narration.title)} {is_split} shown={(page.story.clone(), scene.server.clone())} />
            { steps(actions, &page.story, narration.of) }
            <section class="say" id={SENTENCE} tabindex="-1">
                <div aria-live="polite">{ sentence(actions, &page.story, narration, is_there) }</div>
                { buttons(actions, page, is_there && narration.number == narration.of) }
            </section>
            <section class="worlds" data-asking={is_asking.to_string()} data-arrived={is_there.to_string()}>
                { two_runs.unwrap_or_else(|| one_run(actions, page, scene, motion, panel)) }
                { violation }
            </section>
        </>
    }
}

fn one_run(
    actions: &Actions,
    page: &Page,
    scene: &ViewModel,
    motion: &SharedMotion,
    panel: &str,
) -> Html {
    if let Some(server) = page.looked_at().filter(|_| panel == Panel::Storage.id()) {
        return html! {
            <section class="server whole" aria-label={server.name.clone()} tabindex="0">
                { storage::tabs::draw(actions, EngineText::of(page.engine), scene, server.node) }
                if let Some(props) = storage::Props::of(page) { <Storage ..props /> }
            </section>
        };
    }
    html! {
        <>
            <ClusterDiagram scene={scene.clone()} motion={motion.clone()} selected={page.selected} card={page.picked_card().cloned()} purpose={Purpose::Story} />
            if panel == "console" {
                <section class="server"><Console transcript={page.console.clone()} clients={scene.clients.clone()} playing=true is_story=true /></section>
            } else {
                <Server ..server::Props::of(page) />
            }
        </>
    }
}

fn steps(actions: &Actions, story: &Story, steps: u32) -> Html {
    let step = |step: u32| {
        let jump = actions.clicking(move |actions| go::go(actions, step, false));
        let button = html! { <button tabindex="-1" aria-current={(step == story.step).then_some("step")} aria-label={words::step(step)} onclick={jump}>{ step }</button> };
        within("li", if step <= story.step { "been" } else { "" }, button)
    };
    around("ol", "way", (1..=steps).map(step).collect())
}

/// Draws the step's sentence with its answers or commands. On the way there, it draws what to watch.
fn sentence(actions: &Actions, story: &Story, narration: &NarrationView, is_there: bool) -> Html {
    if !is_there {
        let meanwhile = if narration.number + 1 == story.step {
            words::story(&narration.meanwhile)
        } else {
            ""
        };
        return within("h2", "watching", meanwhile);
    }
    let text = if narration.text.is_empty() {
        words::STORY_OVER.spoken()
    } else {
        words::story(&narration.text)
    };
    let answer = |(place, answer): (usize, &String)| {
        let choose = actions.clicking(move |actions| {
            actions.dispatch(PageEvent::Answer(place));
            if let Some(next) = browser::find(".go .strong") {
                _ = next.focus();
            }
        });
        html! { <button class="big" onclick={choose}>{ words::story(answer) }</button> }
    };
    let below: Vec<Html> = match (story.answer, narration.right) {
        (None, _) if narration.number == narration.of && narration.answers.is_empty() => {
            offers(actions, text)
        }
        (None, _) => narration.answers.iter().enumerate().map(answer).collect(),
        (Some(chosen), Some(right)) => {
            let verdict = words::judged(
                chosen == right,
                narration.answers.get(right).map_or("", String::as_str),
            );
            vec![within("b", if chosen == right { "agreed" } else { "undecided" }, verdict)]
        }
        (Some(_), None) => vec![within("b", "", words::SEE_NEXT)],
    };
    [within("h2", "", with_code(text)), around("div", "answers", below)].into_iter().collect()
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

fn buttons(actions: &Actions, page: &Page, is_over: bool) -> Html {
    let next = match is_over.then(|| go::sequel(page)) {
        None => words::NEXT,
        Some(Address::Story { .. }) => words::NEXT_STORY,
        Some(_) => words::STORIES,
    };
    let button =
        |action, class, word| action_button(actions, Possible::on(page), action, class, word);
    around(
        "div",
        "go",
        vec![
            button(Action::StoryBack, "big", words::STORY_BACK),
            button(Action::StoryNext, "big strong", next),
        ],
    )
}

#[derive(Properties, PartialEq)]
struct EffectsProps {
    title: String,
    is_split: bool,
    /// Changes when the panel may have something else to point at.
    shown: (Story, Option<crate::model::view_model::Depth>),
}

/// Names the document, asks for the run without the bug, and scrolls to what a step points at.
#[component]
fn Effects(props: &EffectsProps) -> Html {
    let actions = use_actions();
    browser::use_title(props.title.clone());
    let is_embedded = actions.page().is_embedded;
    use_effect_with(props.title.clone(), move |_| {
        if !is_embedded {
            browser::focus_element(SENTENCE);
        }
    });
    use_effect_with(props.is_split, move |&is_split| {
        let show = move |other| drop(actions.request(|id| Command::Beside { id, other }));
        if is_split {
            show(Some(Other::WithoutBugs));
        }
        move || {
            if is_split {
                show(None);
            }
        }
    });
    use_effect_with(props.shown.clone(), |(story, _)| {
        if let Some(pointed) = browser::find(".worlds .pointed").filter(|_| story.has_arrived()) {
            let nearest = ScrollIntoViewOptions::new();
            nearest.set_block(ScrollLogicalPosition::Nearest);
            pointed.scroll_into_view_with_scroll_into_view_options(&nearest);
        }
    });
    Html::default()
}
