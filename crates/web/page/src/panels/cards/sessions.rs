//! The sessions dialog: create, open, rename, save and delete the sessions in this browser.

use std::rc::Rc;

use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::sessions::{do_with, keep};
use crate::actions::{Actions, use_actions};
use crate::model::card::Card;
use crate::model::page::PageEvent;
use crate::model::sessions::Sessions;
use crate::panels::text::ToHtml as _;
use crate::words;
use web_protocol::{SessionAct, SessionId, SessionLocation, StoredSession};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) sessions: Rc<Sessions>,
    /// Whether the current run is unsaved.
    pub(crate) in_memory: bool,
}

/// Draws the dialog's content.
#[component]
pub(crate) fn List(props: &Props) -> Html {
    let actions = use_actions();
    let keep = {
        let actions = actions.clone();
        Callback::from(move |_| keep(&actions))
    };
    let other = {
        let actions = actions.clone();
        Callback::from(move |_| {
            actions.dispatch(PageEvent::Open(Card::NewCluster));
        })
    };
    let Sessions { list, doomed } = &*props.sessions;
    html! {
        <>
            <p>{ words::SESSIONS_TEXT.html() }</p>
            if props.in_memory {
                <div class="unstored">
                    <p>{ words::NOT_STORED.html() }</p>
                    <button class="strong" onclick={keep}>{ words::KEEP_IT.html() }</button>
                </div>
            }
            <ul
                class="branches"
            >
                { for list.iter().map(|one| row(&actions, one, *doomed == Some(one.entry.id()))) }
            </ul>
            <div class="choices">
                <button onclick={other}>{ words::OTHER_CLUSTER.html() }</button>
            </div>
        </>
    }
}

/// Draws a session or its deletion prompt. Both have matching controls, so the focus moves from *Delete* to the cancel
/// button.
fn row(actions: &Actions, one: &StoredSession, is_doomed: bool) -> Html {
    let id = one.entry.id();
    let act = |act: SessionAct| {
        let actions = actions.clone();
        Callback::from(move |_| do_with(&actions, id, act.clone()))
    };
    let (word, first) = match one.place {
        _ if is_doomed => (words::SESSION_GOES, SessionAct::Delete),
        SessionLocation::OtherTab => (words::TAKE_OVER, SessionAct::TakeOver),
        SessionLocation::Here | SessionLocation::Closed => (words::SESSION_OPEN, SessionAct::Open),
    };
    let last = if is_doomed { words::SESSION_STAYS } else { words::SESSION_DELETE };
    let doomed = (!is_doomed).then_some(id);
    let said =
        if is_doomed { words::doomed(one) } else { words::session(one, js_sys::Date::now()) };
    html! {
        <li
            key={format!("{} {}", id.number, id.created_ms)}
            data-on={(one.place == SessionLocation::Here).to_string()}
            data-doomed={is_doomed.to_string()}
            aria-label={words::name(&one.entry)}
        >
            <Name {id} name={one.entry.name.clone()} />
            <span class="tag" aria-live="assertive">{ said }</span>
            <span class="choices">
                <button
                    disabled={one.place == SessionLocation::Here && !is_doomed}
                    onclick={act(first)}
                >
                    { word.html() }
                </button>
                <button onclick={act(SessionAct::Save)}>{ words::SESSION_SAVE.html() }</button>
                <button
                    disabled={one.place == SessionLocation::OtherTab}
                    onclick={actions.dispatching(move |_| PageEvent::Doom(doomed))}
                >
                    { last.html() }
                </button>
            </span>
        </li>
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    id: SessionId,
    name: AttrValue,
}

/// Draws a session's name. It is a separate component so that news from another tab do not reset what is being typed.
#[component]
fn Name(NameProps { id, name }: &NameProps) -> Html {
    use_language();
    let actions = use_actions();
    let id = *id;
    let rename = Callback::from(move |event: Event| {
        let input: HtmlInputElement = event.target_unchecked_into();
        do_with(&actions, id, SessionAct::Rename(input.value()));
    });
    html! {
        <input
            value={name}
            placeholder={words::unnamed(id.number)}
            onchange={rename}
            maxlength="60"
            aria-label={words::SESSION_NAME.spoken()}
        />
    }
}
