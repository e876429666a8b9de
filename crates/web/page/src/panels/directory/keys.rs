//! The Keys tab of a data directory, at the latest or an earlier revision.

use std::rc::Rc;

use sim_view::{KeyIndexView, KeyView, PagePick, Window};
use yew::prelude::*;

use crate::actions::Actions;
use crate::actions::language::use_language;
use crate::model::directory::{Directory, ROWS, ReadingEvent};
use crate::model::inspected::Detail;
use crate::model::lifelines::Axis;
use crate::panels::keys::lifelines::{self, Controls};
use crate::panels::keys::{how_many, rows};
use crate::panels::scroll::Scroll;
use crate::panels::server::explained;
use crate::panels::size::use_size;
use crate::panels::text::{ToHtml as _, counted, with_code};
use crate::words;
use web_protocol::directory::{Keys, Past, Question};

use super::records::{field, number_field};
use super::rewrite::to_repair;

/// The width beside the columns of revisions, and the least width of a column, in pixels.
const MARGIN: f64 = 116.0;
const COLUMN: f64 = 54.0;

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
                { head(actions, keys) }
                { table(actions, directory, keys) }
            } else if directory.keys_refused.is_none() {
                <div class="empty">
                    <p role="status">{ words::READING_KEYS.html() }</p>
                </div>
            }
        </>
    }
}

fn head(actions: &Actions, keys: &Keys) -> Html {
    let store = &keys.store;
    let viewer = actions.directory_viewer().clone();
    let ask = move |revision, prefix: &str| {
        let (prefix, past) = (prefix.to_owned(), Past::default());
        viewer.ask(Question::Keys { revision, prefix, first: 0, rows: ROWS, past });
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
            </p>
            <div class="reading-bar">
                { field(words::BEGINNING_WITH, prefix, "text", beginning) }
                { number_field(words::AT_REVISION, keys.revision, at) }
            </div>
        </>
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
    let whole = |key: &KeyView| match directory.whole_keys.get(&key.key) {
        Some(whole) if directory.open_keys.contains(&key.key) => whole.clone(),
        _ => key.clone(),
    };
    let shown: Vec<KeyView> = keys.store.keys.iter().map(whole).collect();
    let viewer = actions.directory_viewer().clone();
    let Keys { revision, first, past, .. } = **keys;
    let prefix = keys.prefix.clone();
    let ask = Callback::from(move |(Window { first, rows }, past)| {
        viewer.ask(Question::Keys { revision, prefix: prefix.clone(), first, rows, past });
    });
    html! {
        <>
            <Scroll
                class="keys-list"
                label={words::KEYS}
                total={keys.store.total}
                first={u64::from(first)}
                rows={shown.len()}
                ask={ask.reform(move |window| (window, past))}
            >
                { rows(&shown, &directory.open_keys, &toggle(actions, directory, keys)) }
            </Scroll>
            if let Some(index) = &keys.store.history {
                <History
                    index={only(index, directory.last_key.as_ref())}
                    {past}
                    ask={ask.reform(move |past| (Window { first, rows: ROWS }, past))}
                />
            }
        </>
    }
}

/// Narrows the loaded keys to one: the given key, or else the first.
fn only(loaded: &KeyIndexView, key: Option<&String>) -> KeyIndexView {
    let row = loaded.rows.iter().find(|row| Some(&row.key) == key).or(loaded.rows.first());
    let rows = row.into_iter().cloned().collect();
    let &KeyIndexView { revision, compacted, at, .. } = loaded;
    KeyIndexView { rows, revision, compacted, at, ..KeyIndexView::default() }
}

#[derive(Properties, PartialEq)]
struct HistoryProps {
    index: KeyIndexView,
    past: Past,
    ask: Callback<Past>,
}

/// Draws the revisions of one key. A click on a revision previews a compaction there.
#[component]
fn History(&HistoryProps { ref index, past, ref ask }: &HistoryProps) -> Html {
    use_language();
    let root = use_node_ref();
    let (width, _) = use_size(&root);
    let room = (1..=12).take_while(|count| f64::from(*count) * COLUMN <= width - MARGIN).count();
    let axis = Axis::of(&index.rows, &[], room);
    let cut = ask.reform(move |cut: Option<i64>| Past { cut, until: cut.and(past.until) });
    let controls = Controls {
        selected: None,
        select: cut.reform(|detail: Detail| match detail.page {
            Some(PagePick::Revision(revision, _)) => Some(revision.cast_signed()),
            _ => None,
        }),
        cut,
        until: ask.reform(move |until| Past { until, ..past }),
    };
    html! {
        <div
            class={classes!("opened-box", "key-history", (room < 8).then_some("tight"))}
            ref={root}
        >
            <div class="key-index">
                <div class="heading">
                    <code>{ index.rows.first().map(|row| &row.key) }</code>
                    <span class="purpose">{ words::HISTORY_HINT.html() }</span>
                    <span class="cutting">
                        { lifelines::paging(&axis, past == Past::default(), &controls) }
                    </span>
                </div>
                { lifelines::draw(index, &axis, &controls, &sim_view::Palette::default()) }
                <>{ lifelines::preview(index) }</>
                { explained(&words::explain_keys(index.compacted, index.revision)) }
            </div>
        </div>
    }
}

/// Expands or collapses a key. Expanding requests its full values.
fn toggle(actions: &Actions, directory: &Directory, keys: &Rc<Keys>) -> Callback<String> {
    let (viewer, keys, open) =
        (actions.directory_viewer().clone(), keys.clone(), directory.open_keys.clone());
    Callback::from(move |key: String| {
        let number = keys.store.keys.iter().zip(keys.first..).find(|(other, _)| other.key == key);
        if let Some((_, number)) = number.filter(|_| !open.contains(&key)) {
            let (revision, prefix) = (keys.revision, keys.prefix.clone());
            viewer.ask(Question::Key { revision, prefix, number });
        }
        viewer.dispatch(ReadingEvent::ToggleKey(key));
    })
}
