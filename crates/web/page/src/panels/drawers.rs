//! The workbench footer: the prompt and three drawers, of which at most one is open.

use std::rc::Rc;

use yew::prelude::*;

use crate::actions::{Actions, browser};
use crate::model::invariants::Tally;
use crate::model::layout::Drawer;
use crate::model::page::{Page, PageEvent};
use crate::words;

use super::cards::invariants;
use super::console::{Console, Prompt, last_answer};
use super::events::EventLog;
use super::text::within;

/// Draws the open drawer.
pub(crate) fn drawer(actions: &Actions, page: &Page) -> Html {
    let (Some(drawer), Some(scene)) = (page.drawer, &page.scene) else { return Html::default() };
    let inside = match drawer {
        Drawer::Console => {
            html! {
                <Console
                    transcript={page.console.clone()}
                    clients={scene.clients.clone()}
                    playing={scene.playback.playing}
                />
            }
        }
        Drawer::Events => {
            html! { <EventLog log={scene.log.clone()} timeline={page.timeline.clone()} /> }
        }
        Drawer::Invariants => invariants::drawer(actions, page, scene),
    };
    html! {
        <section id="drawer" class="drawer" aria-label={words::drawer(drawer).spoken()}>
            { inside }
            { super::grip::grip() }
        </section>
    }
}

/// Draws the prompt and the buttons of the drawers.
pub(crate) fn foot(actions: &Actions, page: &Page) -> Html {
    let broken = page.scene.as_ref().map(|scene| Tally::of(&scene.promises).broken);
    let is_playing = page.scene.as_ref().is_none_or(|scene| scene.playback.playing);
    let has_test = page.scene.as_ref().is_some_and(|scene| scene.crash_test.is_some());
    let tab = |drawer: Drawer| {
        let next = (page.drawer != Some(drawer)).then_some(drawer);
        let state = broken.filter(|_| drawer == Drawer::Invariants).map(|broken| match broken {
            0 => within("b", "agreed", "✓"),
            _ if has_test => within("b", "broken", words::crash_test::violated_before(broken)),
            _ => within("b", "broken", format!("✗ {broken}")),
        });
        let onclick = actions.clicking(move |actions| {
            actions.dispatch(PageEvent::Drawer(next));
            if next == Some(Drawer::Console) {
                browser::focus_element(browser::PROMPT);
            }
        });
        html! {
            <button data-drawer={drawer.id()} aria-expanded={next.is_none().to_string()} {onclick}>
                { words::drawer(drawer) }
                { state }
            </button>
        }
    };
    html! {
        <footer class="foot">
            <Prompt
                transcript={page.console.clone()}
                verbs={Rc::new([&page.verbs[..], &page.programs].concat())}
                servers={page.servers.clone()}
                keys={page.keys.clone()}
                is_starting={page.is_starting()}
                last_line={page.scene.as_ref().map(|scene| scene.action.line.clone()).filter(|line| !line.is_empty())}
            />
            if page.drawer != Some(Drawer::Console) && page.console.draft.is_empty() {
                { last_answer(&page.console, is_playing) }
            }
            <nav>
                { for Drawer::ALL.map(tab) }
            </nav>
        </footer>
    }
}
