//! The Keys tab of a data directory, at the latest or an earlier revision.

use std::rc::Rc;

use sim_view::{HistoryView, KeyView, StoreView, Window};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::directory::{Directory, ROWS, ReadingEvent};
use crate::panels::keys::{Asks, Revisions, how_many, rows, steps};
use crate::panels::scroll::Scroll;
use crate::panels::server::explained;
use crate::panels::text::{ToHtml as _, counted, with_code};
use crate::words;
use web_protocol::reader::{Keys, Past, Question};

use super::records::{field, number_field};
use super::rewrite::to_repair;

pub(super) fn draw(actions: &Actions, directory: &Directory) -> Html {
    let keys = directory.keys.as_ref();
    let advice = |why: &str| {
        html! { <p class="advice">{ with_code(why) }{ " " }{ to_repair(actions) }</p> }
    };
    html! {
        <>
            if let Some(why) = &directory.keys_refused {
                { super::error(why) }
                if keys.is_none() {
                    { advice("") }
                }
            }
            if let Some(keys) = keys {
                if let Some(why) = &keys.without_log {
                    { advice(&words::without_log(why)) }
                }
                { head(actions, directory, keys) }
                { table(actions, directory, keys) }
            } else if directory.keys_refused.is_none() {
                <div class="empty">
                    <p role="status">{ words::READING_KEYS.html() }</p>
                </div>
            }
        </>
    }
}

fn head(actions: &Actions, directory: &Directory, keys: &Keys) -> Html {
    let store = &keys.store;
    let reader = actions.reader().clone();
    let ask = move |revision, prefix: &str| {
        let (prefix, past) = (prefix.to_owned(), Past::default());
        reader.ask(Question::Keys { revision, prefix, first: 0, rows: ROWS, past });
    };
    let (revision, prefix) = (keys.revision, keys.prefix.clone());
    let at = {
        let (ask, prefix) = (ask.clone(), prefix.clone());
        move |revision: u64| ask(i64::try_from(revision).unwrap_or(i64::MAX), &prefix)
    };
    let beginning = move |prefix: &str| {
        ask(revision, prefix);
        true
    };
    html! {
        <>
            <p class="keys-head">
                { counted(&words::at_revision(Some(keys.last_revision)), store.revision) }
                { how_many(store) }
                if store.compact_revision > 0 {
                    <span>{ words::compacted(store.compact_revision) }</span>
                }
                if let Some(history) = &store.history {
                    { choice(actions, directory.has_numbers, history, keys) }
                }
            </p>
            <div class="reading-bar">
                { field(words::BEGINNING_WITH, prefix, "text", beginning) }
                { number_field(words::AT_REVISION, keys.revision, at) }
            </div>
        </>
    }
}

/// Draws the switch between the revision chart and revision numbers.
fn choice(actions: &Actions, has_numbers: bool, history: &HistoryView, keys: &Keys) -> Html {
    let reader = actions.reader().clone();
    let choose = Callback::from(move |_| reader.dispatch(ReadingEvent::Numbers(!has_numbers)));
    html! {
        <span class="cutting">
            if !has_numbers {
                { steps(history, &asks(actions, keys)) }
            }
            <button
                aria-pressed={has_numbers.to_string()}
                title={words::AS_NUMBERS_TITLE.spoken()}
                onclick={choose}
            >
                { words::AS_NUMBERS.html() }
            </button>
        </span>
    }
}

/// Returns the chart's callbacks.
fn asks(actions: &Actions, keys: &Keys) -> Asks {
    let (reader, revision, prefix) = (actions.reader().clone(), keys.revision, keys.prefix.clone());
    let (shown, past) = (Window { first: keys.first, rows: ROWS }, keys.past);
    let ask = Callback::from(move |(Window { first, rows }, past)| {
        reader.ask(Question::Keys { revision, prefix: prefix.clone(), first, rows, past });
    });
    Asks {
        rows: ask.reform(move |window| (window, past)),
        toggle: Callback::noop(),
        cut: ask.reform(move |cut: Option<i64>| {
            (shown, if cut.is_some() { Past { cut, ..past } } else { Past::default() })
        }),
        until: ask.reform(move |until| (shown, Past { until, ..past })),
    }
}

fn table(actions: &Actions, directory: &Directory, keys: &Rc<Keys>) -> Html {
    if keys.store.keys.is_empty() {
        return html! {
            <div class="empty">
                <p>{ words::NO_KEYS_THERE.html() }</p>
            </div>
        };
    }
    let whole = |key: &KeyView| {
        let whole = directory.whole_keys.get(&key.key);
        let is_open = directory.open_keys.contains(&key.key);
        whole.filter(|_| is_open).unwrap_or(key).clone()
    };
    let shown: Vec<KeyView> = keys.store.keys.iter().map(whole).collect();
    let (asks, open) = (asks(actions, keys), directory.open_keys.clone());
    let toggle = toggle(actions, directory, keys);
    if keys.store.history.is_some() && !directory.has_numbers {
        let store = Rc::new(StoreView { keys: shown, ..keys.store.clone() });
        let said = words::explain_keys(store.compact_revision, store.revision);
        return html! {
            <>
                <Revisions {store} {open} asks={Asks { toggle, ..asks }} />
                <div class="reading-bar">{ explained(&said) }</div>
            </>
        };
    }
    html! {
        <Scroll
            class="keys-list"
            label={words::KEYS}
            total={keys.store.total}
            first={u64::from(keys.first)}
            rows={shown.len()}
            ask={asks.rows}
        >
            { rows(&shown, None, &open, true, &toggle) }
        </Scroll>
    }
}

/// Expands or collapses a key. Expanding requests its full values.
fn toggle(actions: &Actions, directory: &Directory, keys: &Rc<Keys>) -> Callback<String> {
    let (reader, keys, open) =
        (actions.reader().clone(), keys.clone(), directory.open_keys.clone());
    Callback::from(move |key: String| {
        let number = keys.store.keys.iter().zip(keys.first..).find(|(other, _)| other.key == key);
        if let Some((_, number)) = number.filter(|_| !open.contains(&key)) {
            let (revision, prefix) = (keys.revision, keys.prefix.clone());
            reader.ask(Question::Key { revision, prefix, number });
        }
        reader.dispatch(ReadingEvent::ToggleKey(key));
    })
}
