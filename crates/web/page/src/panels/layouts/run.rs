//! The reader of a run: one sentence, one picture, *Back* and *Next*, with the parts of a [story](super::story).
//!
//! It walks through the run's notes, or else through its stages, or through the marks of *Over time*. It shows no
//! outcome that the displayed moment has not reached.

use sim_view::{RunRow, Staging, StepsView, escape_bidi};
use web_protocol::{Command, Move};
use yew::prelude::*;

use super::story::{self, CRASH_TEST, Effects, SENTENCE};
use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, browser, navigation, story as go};
use crate::model::address::IN_WORKBENCH;
use crate::model::cluster::motion::SharedMotion;
use crate::model::following::View;
use crate::model::page::{Page, PageEvent};
use crate::model::situation::Situation;
use crate::model::story::StoryEvent;
use crate::model::view_model::ViewModel;
use crate::panels::cards::invariants::first_violation;
use crate::panels::menu::action_button;
use crate::panels::notices::notices;
use crate::panels::over_time::say::starred;
use crate::panels::play::steps::with_folds;
use crate::panels::play::{crash_test, stages, step_row};
use crate::panels::text::{ToHtml as _, around, within};
use crate::words::{self, notes, steps};

pub(super) fn reader(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    // The first frame has no steps, because the page selects its data only once it has a frame.
    let Some(scene) = page.scene.as_ref().filter(|it| it.server.is_some() && !it.is_outdated)
    else {
        return [notices(actions, page), super::starting(page)].into_iter().collect();
    };
    let is_there = page.story.has_arrived() && !scene.playback.span.is_passing;
    let told = page.narration();
    let is_asking = told.is_some_and(|it| !it.answers.is_empty()) && page.story.answer.is_none();
    let panel = match page.view() {
        None => CRASH_TEST,
        Some(View::Inside) => page.inspected.tab.id(),
        Some(view) => view.id(),
    };
    // The ring has the clients and the partitions, which only the whole cluster's picture needs beside it.
    let hidden = (page.view() != Some(View::Cluster)).then_some("cluster");
    let staging = Staging { hide: Vec::from_iter(hidden.map(str::to_owned)), ..Staging::default() };
    let title = scene.title().map_or_else(|| steps::SHARED_RUN.to_string(), str::to_owned);
    html! {
        <>
            { notices(actions, page) }
            <Effects {title} shown={(page.story.clone(), scene.server.clone())} />
            <div class="walk">
                { place(actions, page, scene) }
                { told.map_or_else(|| stage_dots(actions, scene), |told| story::notes(actions, &page.story, told)) }
            </div>
            <section class="say" id={SENTENCE} tabindex="-1">
                <div aria-live="polite">{ said(actions, page, scene) }</div>
                { told.map_or_else(|| buttons(actions, page), |told| story::buttons(actions, page, told, page.story.has_arrived())) }
            </section>
            <section
                class="worlds"
                data-panel={panel}
                data-hidden={hidden}
                data-asking={is_asking.to_string()}
                data-arrived={is_there.to_string()}
            >
                { story::one_run(actions, page, scene, motion, (panel, staging)) }
                { first_violation(actions, page, scene).filter(|_| !is_asking) }
                if let Some(list) = scene.steps.as_ref().filter(|_| page.story.lists_steps) {
                    { all_steps(actions, scene, list) }
                }
            </section>
        </>
    }
}

/// Draws the author's words, or else the app's own sentence about the picture.
fn said(actions: &Actions, page: &Page, scene: &ViewModel) -> Html {
    let told = page.narration();
    if told.is_some() && !page.story.has_arrived() {
        return within("h2", "watching", own_sentence(page, scene));
    }
    let shown = told.filter(|told| !told.is_between);
    let summary =
        Some(&scene.heading.summary).filter(|it| !it.is_empty() && page.story.shows_summary);
    let authored = shown.map(|note| &note.text).or(summary.filter(|_| !scene.playback.playing));
    let above = summary.filter(|summary| Some(*summary) != authored);
    let answers = shown.and_then(|note| story::answers(actions, page, scene, note));
    html! {
        <>
            if let Some(summary) = above {
                <p class="cause summary">
                    <bdi>{ escape_bidi(summary) }</bdi>
                </p>
            }
            if let Some(text) = authored {
                <h2 class="authored">
                    <small>{ notes::AUTHORS_NOTE.html() }</small>
                    <bdi>{ escape_bidi(text) }</bdi>
                </h2>
            } else {
                <h2>{ own_sentence(page, scene) }</h2>
            }
            { around("div", "answers", answers.unwrap_or_default()) }
        </>
    }
}

fn own_sentence(page: &Page, scene: &ViewModel) -> Html {
    let situation = Situation::of(scene).with_task(true);
    // A young run has only the advice to start a load, which a reader cannot follow.
    let chart = page.chart().filter(|chart| !chart.view.is_young);
    match (&scene.crash_test, chart, scene.action.told()) {
        (Some(test), ..) => crash_test::sentence(test),
        // The sentence about the curves tells how they end.
        _ if !page.story.has_arrived() && page.narration().is_some() => "…".into(),
        (_, Some(chart), _) => starred(&words::over_time::sentence(&chart)),
        (.., Some(stage)) => stages::sentence(stage),
        _ if situation == Situation::NotStarted => steps::BEFORE_FIRST.html(),
        _ => words::play::situation(situation).into(),
    }
}

/// Names the displayed step, and leads to all steps and to the workbench.
fn place(actions: &Actions, page: &Page, scene: &ViewModel) -> Html {
    let list = scene.steps.as_ref().filter(|list| list.count > 0);
    let row = list.and_then(|list| {
        list.rows.iter().find(|row| row.step.is_some() && row.step == list.current)
    });
    let is_open = page.story.lists_steps;
    let word = notes::WHAT_IF.html();
    let title = notes::WHAT_IF_TITLE.spoken();
    html! {
        <div class="at-step">
            <p>
                if let Some((list, row)) = list.zip(row) {
                    <small>{ steps::position(list.current, list.count) }</small>
                    { step_row::words(row) }
                }
            </p>
            if list.is_some() {
                <button
                    class="plain"
                    aria-expanded={is_open.to_string()}
                    onclick={actions.changing(move || PageEvent::Story(StoryEvent::ListSteps(!is_open)))}
                >
                    { notes::SHOW_STEPS.html() }
                </button>
            }
            if page.is_embedded {
                <a
                    class="what-if"
                    {title}
                    target="_blank"
                    href={browser::full_address(page.frame_link.clone()) + IN_WORKBENCH}
                >
                    { word }
                </a>
            } else {
                <button
                    class="what-if"
                    {title}
                    onclick={actions.clicking(navigation::open_workbench)}
                >
                    { word }
                </button>
            }
        </div>
    }
}

/// Draws a dot for each stage of the step. The name of a later stage could give away how the step ends.
fn stage_dots(actions: &Actions, scene: &ViewModel) -> Html {
    let shown = scene.action.stage.as_ref().map(|(at, _)| *at);
    let dot = |(at, name): (usize, &phrase::Phrase)| {
        let onclick =
            actions.clicking(move |actions| go::walk(actions, Some(Command::Go(Move::Stage(at)))));
        let is_reached = Some(at) <= shown;
        let label = if is_reached { name.spoken() } else { notes::stage(at + 1) };
        story::dot(
            (is_reached, Some(at) == shown),
            label,
            (Some(at) == shown).then(|| name.spoken()),
            onclick,
        )
    };
    let names = scene
        .action
        .names
        .iter()
        .filter(|_| scene.over_time.is_none() && scene.crash_test.is_none());
    html! {
        <ol class="way" aria-label={words::play::STAGES.spoken()}>
            { for names.enumerate().map(dot) }
        </ol>
    }
}

/// Draws Back and Next for a run without notes.
fn buttons(actions: &Actions, page: &Page) -> Html {
    let next = go::way_through(page, Move::Next).map_or(words::AGAIN, |_| words::NEXT);
    let action =
        |action, class, word| action_button(actions, Possible::on(page), action, class, word);
    around(
        "div",
        "go",
        vec![
            action(Action::StoryBack, "big", words::STORY_BACK),
            action(Action::StoryNext, "big strong", next),
        ],
    )
}

/// Lists the steps. One has its outcome once its last stage is reached.
fn all_steps(actions: &Actions, scene: &ViewModel, list: &StepsView) -> Html {
    let action = &scene.action;
    let has_ended =
        action.stage.as_ref().map_or(action.is_over, |(at, _)| at + 1 == action.names.len());
    let row = |row: &RunRow| match row.step {
        Some(step) => {
            let onclick = actions.clicking(move |actions| {
                actions.dispatch(PageEvent::Story(StoryEvent::ListSteps(false)));
                go::walk(actions, Some(Command::Go(Move::Step(step))));
            });
            let is_current = Some(step) == list.current;
            html! {
                <li
                    class={classes!((Some(step) > list.current).then_some("ahead"), (!row.notes.is_empty()).then_some("noted"))}
                >
                    <button aria-current={is_current.then_some("step")} {onclick}>
                        <span class="step-number">{ step + 1 }</span>
                        <span class="step-text">{ step_row::words(row) }</span>
                        if Some(step) < list.current || is_current && has_ended {
                            { step_row::outcome(row) }
                        }
                    </button>
                </li>
            }
        }
        None if row.event.is_some_and(|event| event <= scene.event) => {
            within("li", "then", row.text.spoken())
        }
        None => Html::default(),
    };
    html! {
        <section class="run-steps unfolded">
            <div class="step-rows">
                { with_folds(actions, list, list.rows.iter().map(row).collect()) }
            </div>
        </section>
    }
}
