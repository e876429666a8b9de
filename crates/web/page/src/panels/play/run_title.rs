//! Says whose run is open: its title, where a reader's changes go, and the way to the reader.

use std::rc::Rc;

use sim_view::Heading;
use web_protocol::{Opening, StorageStatus};
use yew::prelude::*;

use crate::actions::{story, use_actions};
use crate::model::layout::Origin;
use crate::model::page::Page;
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, notes, steps};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    heading: Rc<Heading>,
    is_shared: bool,
    state: Option<phrase::Text>,
    can_read: bool,
}

impl Props {
    /// Returns `None` if there is nothing to say, or no list below.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page
            .scene
            .as_ref()
            .filter(|scene| scene.steps.is_some() && page.story.trial.is_none())?;
        let is_shared = page.is_shared();
        let has_title = !scene.heading.title.is_empty();
        let state = match page.storage {
            Some(StorageStatus::Persistent { .. }) if page.copies.is_open => Some(steps::COPY),
            // A replay that differs has its own notice.
            _ if matches!(page.opening, Some(Opening::Link { differs: true, .. })) => None,
            _ if is_shared && !page.unsaved.is_open => Some(steps::SHARED),
            _ => None,
        };
        // The browser's Back button returns to a story of the site.
        let has_story = scene.narration.is_some() && page.navigation.origin != Origin::User;
        let can_read = is_shared || has_story || scene.notes.is_some();
        (has_title || state.is_some() || can_read).then(|| Props {
            heading: scene.heading.clone(),
            is_shared,
            state,
            can_read,
        })
    }
}

#[component]
pub(crate) fn RunTitle(Props { heading, is_shared, state, can_read }: &Props) -> Html {
    let actions = use_actions();
    html! {
        <div class="run-title">
            <div>
                if !heading.title.is_empty() {
                    <p class="sender">
                        if *is_shared {
                            <small>{ words::SENDER_SAYS.html() }</small>
                        }
                        <bdi>
                            <b>{ words::story_title(&heading.title) }</b>
                        </bdi>
                    </p>
                }
                <p
                    role="status"
                >
                    { state.map(|state| state.html()) }
                </p>
            </div>
            if *can_read {
                { button("", notes::READ, actions.clicking(story::read)) }
            }
        </div>
    }
}
