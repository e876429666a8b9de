//! The layouts, which arrange the panels on the screen. Each has a style sheet in `www/css`.

mod challenge;
mod course;
mod exercise;
mod gallery;
mod run;
mod story;
mod welcome;
mod workbench;

use gloo_timers::callback::Timeout;
use phrase::Phrase;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, browser, site};
use crate::model::layout::Layout;
use crate::model::page::{Page, Worker};
use crate::words;

use super::play::steps::MoveProps;
use super::text::ToHtml as _;
use super::topbar::{self, TopBar};
use crate::model::cluster::motion::SharedMotion;

/// Draws the page's layout, and returns its name in the style sheets.
pub(crate) fn draw(actions: &Actions, page: &Page, motion: &SharedMotion) -> (&'static str, Html) {
    if let Some(why) = page.why_missing().filter(|_| !page.reading.covers()) {
        return ("missing", missing(page, why));
    }
    let mut task = None;
    let (name, inside) = match page.navigation.layout {
        // The directory draws itself below the top bar.
        _ if page.reading.covers() => ("directory", Html::default()),
        _ if page.navigation.bare.is_none() => ("starting", starting(page)),
        _ if page.reads_run() => ("story", run::reader(actions, page, motion)),
        Layout::Workbench if page.is_embedded => ("starting", starting(page)),
        Layout::Welcome => ("welcome", welcome::welcome(actions, page, motion)),
        Layout::Workbench => ("workbench", workbench::workbench(actions, page, motion)),
        Layout::Story => match (&page.scene, page.challenge(), page.exercise()) {
            (Some(scene), Some(attempt), _) => {
                task = Some("challenge");
                ("story", challenge::challenge(actions, page, (scene, attempt), motion))
            }
            (Some(scene), _, Some(attempt)) => {
                task = Some("exercise");
                ("story", exercise::exercise(actions, page, scene, attempt))
            }
            _ => ("story", story::story(actions, page, motion)),
        },
        Layout::Course => {
            let map = html! {
                <course::Course
                    scenarios={page.scenarios.clone()}
                    finished={page.finished.clone()}
                />
            };
            ("gallery", html! { <>{ super::notices::notices(actions, page) }{ map }</> })
        }
        Layout::Gallery { shows_all } => {
            let notices = super::notices::notices(actions, page);
            (
                "gallery",
                html! {
                    <>
                        { notices }
                        <gallery::Gallery scenarios={page.scenarios.clone()} {shows_all} />
                    </>
                },
            )
        }
    };
    let folded = (name == "workbench" && page.is_folded()).then_some("steps-folded");
    // The key keeps Yew from turning the elements of one layout into those of another.
    let top = if page.is_embedded {
        topbar::of_frame(page)
    } else {
        let has_room = page.scene.as_ref().is_none_or(|scene| scene.bugs.is_empty());
        html! {
            <div key="top" class={classes!(has_room.then_some("one-line"), folded)}>
                <TopBar ..topbar::Props::of(page) />
                if name == "workbench" {
                    { super::timebar::time_bar(actions, page) }
                }
            </div>
        }
    };
    let has_test = page.scene.as_ref().is_some_and(|scene| scene.crash_test.is_some());
    let moves = MoveProps::of(page);
    let class = classes!(
        folded,
        has_test.then_some("testing"),
        moves.as_ref().filter(|_| !has_test).map(|_| "has-moves"),
        (!has_test && page.has_steps()).then_some("has-steps"),
        moves.is_some_and(|moves| moves.is_main).then_some("stepping"),
        page.scene
            .as_ref()
            .and_then(|scene| scene.steps.as_ref()?.form.as_ref())
            .map(|_| "editing"),
        page.reads_run().then_some("of-run")
    );
    (
        name,
        html! {
            <>
                { top }
                <main key={name} {class} data-task={task}>{ inside }</main>
            </>
        },
    )
}

/// Takes the place of a layout whose files could not be downloaded.
fn missing(page: &Page, why: &Phrase) -> Html {
    html! {
        <>
            if !page.is_embedded {
                <TopBar key="top" ..topbar::Props::of(page) />
            }
            <main
                key="missing"
            >
                <p role="alert">{ why.html() }</p>
                <button class="strong" onclick={|_| site::reload_if_available()}>
                    { words::TRY_AGAIN.html() }
                </button>
            </main>
        </>
    }
}

/// Takes the place of the cluster view until there is a frame. A notice says why none will come.
fn starting(page: &Page) -> Html {
    let is_coming = page.worker == Worker::Starting
        || page.navigation.is_loading
        || page.storage.as_ref().and_then(words::storage_notice).is_none();
    html! {
        <section class="stage">
            if is_coming {
                <Starting />
            } else {
                <p class="empty" />
            }
        </section>
    }
}

/// A first visit has its cluster within ten seconds, even on a slow machine.
const SLOW_START_MS: u32 = 15_000;

/// Says that the cluster is starting. A browser may never start the worker or open IndexedDB, and report no error.
#[component]
fn Starting() -> Html {
    use_language();
    let is_slow = use_state(|| false);
    let setter = is_slow.setter();
    use_effect_with((), move |()| {
        let timer = Timeout::new(SLOW_START_MS, move || setter.set(true));
        move || drop(timer)
    });
    html! {
        <p class="empty starting">
            { words::STARTING.html() }
            if *is_slow {
                <span role="alert">{ words::STARTING_SLOWLY.html() }</span>
                <button class="strong" onclick={|_| browser::reload()}>
                    { words::RELOAD.html() }
                </button>
            }
        </p>
    }
}
