//! Modal dialogs: the one that the user opened, or the report of a worker panic.

mod branches;
mod help;
pub(crate) mod invariants;
mod picture;
mod sandbox;
mod sessions;
mod share;

use phrase::Text;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::{Actions, browser, use_actions};
use crate::model::card::Card;
use crate::model::page::{Page, PageEvent, Worker};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::scenarios::{Editor, Fresh};
use sessions::List;

/// Draws the current dialog, if any.
pub(crate) fn over(actions: &Actions, page: &Page) -> Html {
    html! {
        <>
            if let Some(card) = &page.card {
                { opened(actions, page, card) }
            }
            if let Worker::Stopped { message, link } = &page.worker {
                { stopped(message, link.as_deref(), page.is_embedded) }
            }
            if page.worker == Worker::OutOfMemory {
                { out_of_memory(page.is_embedded) }
            }
        </>
    }
}

/// Draws the dialog that the user opened.
fn opened(actions: &Actions, page: &Page, card: &Card) -> Html {
    let engine = EngineText::of(page.engine);
    let (title, class, inside) = match card {
        Card::Help => (words::HELP, "help-card", help::help(engine)),
        Card::Sandbox => (words::SANDBOX, "sandbox-card", html! { <sandbox::Storage /> }),
        Card::Promises => {
            let list = page.scene.as_ref().map(|scene| invariants::list(actions, engine, scene));
            (words::PROMISES_TITLE, "promises-card", list.unwrap_or_default())
        }
        Card::Branches => {
            let inside = branches::branches(&page.timeline);
            (words::BRANCHES, "branches-card", inside)
        }
        Card::Discard => (
            words::unsaved::LEFT_RUNS,
            "discard-card",
            super::unsaved::question(actions, &page.unsaved.left),
        ),
        Card::NewCluster => (words::NEW_CLUSTER, "fresh-card", html! { <Fresh /> }),
        Card::Editor => {
            let editor = html! {
                <Editor
                    draft={page.draft.clone()}
                    has_run={page.scene.is_some()}
                    verbs={page.verbs.clone()}
                    servers={page.servers.clone()}
                />
            };
            (words::AS_TEXT, "editor-card", editor)
        }
        Card::Sessions(sessions) => {
            let inside =
                html! { <List sessions={sessions.clone()} in_memory={page.in_memory()} /> };
            (words::SESSIONS, "sessions-card", inside)
        }
        Card::Share(share) => (words::SHARE_TITLE, "share-card", share::share(actions, share)),
    };
    html! { <Frame key={class} {title} {class} can_close=true>{ inside }</Frame> }
}

#[derive(Properties, PartialEq)]
struct FrameProps {
    title: Text,
    #[prop_or_default]
    class: &'static str,
    /// Whether there is a button that closes the card.
    #[prop_or_default]
    can_close: bool,
    children: Html,
}

/// Draws a dialog's frame. It takes the focus on opening and restores it on closing. The page behind it is inert (see
/// `app`), and Escape closes it.
#[component]
fn Frame(props: &FrameProps) -> Html {
    let actions = use_actions();
    let card = use_node_ref();
    {
        let card = card.clone();
        use_effect_with((), move |()| {
            let before = card.cast::<HtmlElement>().and_then(|card| take_focus(&card));
            move || {
                if let Some(before) = before {
                    // This does nothing if the element has been removed meanwhile.
                    let _ = before.focus();
                }
            }
        });
    }
    html! {
        <div class="veil">
            <div
                class={classes!("card", props.class)}
                ref={card}
                role="dialog"
                aria-modal="true"
                aria-label={props.title.spoken()}
                tabindex="-1"
            >
                <h2>{ props.title.html() }</h2>
                { props.children.clone() }
                if props.can_close {
                    <div class="card-foot">
                        <button onclick={actions.dispatching(|_| PageEvent::Close)}>
                            { words::CLOSE.html() }
                        </button>
                    </div>
                }
            </div>
        </div>
    }
}

/// Focuses a dialog and returns the previously focused element.
fn take_focus(card: &HtmlElement) -> Option<HtmlElement> {
    let before = card.owner_document().and_then(|document| document.active_element());
    // Focusing an attached element cannot fail.
    let _ = card.focus();
    before.and_then(|before| before.dyn_into().ok())
}

/// Draws the panic message and a link that reproduces the panic.
fn stopped(message: &str, link: Option<&str>, is_embedded: bool) -> Html {
    html! {
        <Frame title={words::STOPPED_TITLE}>
            <p role="alert">{ words::STOPPED_TEXT.html() }</p>
            <pre>{ message }</pre>
            if let Some(link) = link {
                <p>{ words::STOPPED_LINK.html() }</p>
                <a href={link.to_owned()}>{ browser::address_of(link) }</a>
            }
            { ways_on(is_embedded) }
        </Frame>
    }
}

fn out_of_memory(is_embedded: bool) -> Html {
    html! {
        <Frame title={words::NO_MEMORY_TITLE}>
            <p role="alert">{ words::NO_MEMORY_TEXT.html() }</p>
            <p>{ words::STOPPED_TEXT.html() }</p>
            { ways_on(is_embedded) }
        </Frame>
    }
}

/// A reload opens the saved cluster, which may stop the worker again. The list of clusters opens without it.
fn ways_on(is_embedded: bool) -> Html {
    html! {
        <div class="card-foot">
            if !is_embedded {
                <button onclick={|_| crate::actions::sessions::show_after_stop()}>
                    { words::OTHER_SESSIONS.html() }
                </button>
            }
            <button
                class="strong"
                onclick={|_| browser::reload()}
            >
                { words::RELOAD.html() }
            </button>
        </div>
    }
}
