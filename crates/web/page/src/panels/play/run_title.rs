//! Says whose run is open: the words of a link's author, and where the reader's changes go.

use web_protocol::{Opening, StorageStatus};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::page::Page;
use crate::panels::text::ToHtml as _;
use crate::words::{self, steps};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    title: String,
    summary: String,
    state: Option<phrase::Text>,
}

impl Props {
    /// Returns `None` if there is nothing to say, or no list below.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let steps = page.scene_with_title()?.steps.as_ref()?;
        let has_words = !steps.title.is_empty() || !steps.summary.is_empty();
        let state = match page.storage {
            Some(StorageStatus::Persistent { .. }) if has_words || page.copies.is_open => {
                Some(steps::COPY)
            }
            // A replay that differs has its own notice.
            _ if matches!(page.opening, Some(Opening::Link { differs: true, .. })) => None,
            _ if page.is_shared() && !page.unsaved.is_open => Some(steps::SHARED),
            _ => None,
        };
        (has_words || state.is_some()).then(|| Props {
            title: steps.title.clone(),
            summary: steps.summary.clone(),
            state,
        })
    }
}

#[component]
pub(crate) fn RunTitle(Props { title, summary, state }: &Props) -> Html {
    use_language();
    html! {
        <div class="run-title">
            if !title.is_empty() || !summary.is_empty() {
                <p class="sender">
                    <small>{ words::SENDER_SAYS.html() }</small>
                    <bdi>
                        <b>{ title }</b>
                        { " " }
                        { summary }
                    </bdi>
                </p>
            }
            <p
                role="status"
            >
                { state.map(|state| state.html()) }
            </p>
        </div>
    }
}
