//! Draws a table of keys with their earlier values. For a data directory, it can have a chart of their [`revisions`].

mod revisions;

use std::rc::Rc;

use ordered::Set;
use sim_view::{HistoryView, KeyRevision, KeyView, StoreView, Window};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::panels::scroll::Scroll;
use crate::panels::size::{pointed_part, use_size};
use crate::panels::text::{ToHtml as _, counted, slotted, within};
use crate::words;
use web_protocol::quantity::count;

use revisions::Strip;

/// Callbacks of the revision chart.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Asks {
    /// Loads another window of keys.
    pub(crate) rows: Callback<Window>,
    /// Expands or collapses a key.
    pub(crate) toggle: Callback<String>,
    /// Previews a compaction at a revision, or ends the preview.
    pub(crate) cut: Callback<Option<i64>>,
    /// Shows revisions up to this revision.
    pub(crate) until: Callback<Option<i64>>,
}

/// Draws the buttons that page to earlier revisions and back to the newest.
pub(crate) fn steps(history: &HistoryView, asks: &Asks) -> Html {
    paging(revisions::earlier(history), &asks.until, &asks.cut)
}

/// Draws those buttons for any picture. `earlier` is the last revision of the page before.
pub(crate) fn paging(
    earlier: Option<i64>,
    until: &Callback<Option<i64>>,
    cut: &Callback<Option<i64>>,
) -> Html {
    html! {
        <>
            <button
                class="plain"
                disabled={earlier.is_none()}
                title={words::EARLIER.spoken()}
                aria-label={words::EARLIER.spoken()}
                onclick={until.reform(move |_: MouseEvent| earlier)}
            >
                { "◂" }
            </button>
            <button
                class="plain"
                title={words::LATEST.spoken()}
                aria-label={words::LATEST.spoken()}
                onclick={cut.reform(|_: MouseEvent| None)}
            >
                { "▸|" }
            </button>
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct RevisionsProps {
    /// Keys with their history.
    pub(crate) store: Rc<StoreView>,
    pub(crate) open: Set<String>,
    pub(crate) asks: Asks,
}

/// Draws the revision chart, and explains the effect on the key under the pointer.
#[component]
pub(crate) fn Revisions(props: &RevisionsProps) -> Html {
    use_language();
    let (lit, root) = (use_state_eq(|| None), use_node_ref());
    let (width, _) = use_size(&root);
    let store = &props.store;
    let Some(history) = &store.history else { return html! {} };
    let light = {
        let lit = lit.clone();
        Callback::from(move |row| lit.set(Some(row)))
    };
    let lit = lit.unwrap_or(0);
    html! {
        <>
            { table((props, history, revisions::column_width(history, width)), &root, light) }
            if let Some((key, row)) = store.keys.get(lit).zip(history.rows.get(lit)) {
                <p class="fate">
                    { slotted(&words::fate(row, history.at, store.compact_revision), within("code", "", &key.key)) }
                </p>
            }
        </>
    }
}

/// The chart: its properties, its history and the width of a column.
type Chart<'a> = (&'a RevisionsProps, &'a HistoryView, usize);

/// Draws the table, and reports the hovered or focused row. A click on a revision selects it.
fn table(chart @ (props, history, _): Chart<'_>, root: &NodeRef, light: Callback<usize>) -> Html {
    let RevisionsProps { store, open, asks } = props;
    let pointed = move |target: Option<web_sys::EventTarget>| {
        let row =
            target.and_then(|target| target.dyn_into::<Element>().ok()?.closest("tr").ok()?);
        let row = row.and_then(|row| row.get_attribute("data-row")?.parse().ok());
        if let Some(row) = row {
            light.emit(row);
        }
    };
    let (focused, cut, columns) = (pointed.clone(), asks.cut.clone(), history.columns.clone());
    let onclick = move |event: MouseEvent| {
        let column = pointed_part(&event, "td.revisions svg", columns.len() as u64);
        if let Some(revision) = column.and_then(|at| columns.get(usize::try_from(at).ok()?)) {
            cut.emit(Some(*revision));
        }
    };
    html! {
        <div
            class="history"
            ref={root}
            {onclick}
            onmouseover={move |event: MouseEvent| pointed(event.target())}
            onfocusin={move |event: FocusEvent| focused(event.target())}
        >
            <Scroll
                class="keys-list"
                label={words::KEYS}
                total={store.total}
                first={store.first}
                rows={store.keys.len()}
                ask={asks.rows.clone()}
            >
                { rows(&store.keys, Some(chart), open, true, &asks.toggle) }
            </Scroll>
        </div>
    }
}

/// Draws the number of live and deleted keys.
pub(crate) fn how_many(store: &StoreView) -> Html {
    counted(&words::keys_counted(store.deleted), count(store.total - store.deleted))
}

/// Draws the keys, with the history of expanded keys. A key without history can still expand if that shows more of it.
/// Revision numbers are omitted while the chart is shown.
pub(crate) fn rows(
    keys: &[KeyView],
    history: Option<Chart<'_>>,
    open: &Set<String>,
    show_more: bool,
    toggle: &Callback<String>,
) -> Html {
    html! {
        <table class="keys-table">
            <thead>
                <tr>
                    <th>{ "key" }</th>
                    <th>{ "value" }</th>
                    if let Some((props, history, step)) = history {
                        <th class="revisions">
                            { revisions::axis(&props.asks.cut, history, props.store.compact_revision, step) }
                        </th>
                    } else {
                        <th class="number">{ "create" }</th>
                        <th class="number">{ "mod" }</th>
                        <th class="number">{ "version" }</th>
                    }
                </tr>
            </thead>
            <tbody>
                { for keys.iter().enumerate().map(|(row, key)| html! {
                    <Key key={key.key.clone()} {row} view={key.clone()} open={open.contains(&key.key)} {show_more} toggle={toggle.clone()}
                        strip={history.and_then(|(_, all, step)| Some(Strip::of(all, all.rows.get(row)?, step)))} />
                }) }
            </tbody>
        </table>
    }
}

#[derive(Properties, PartialEq)]
struct KeyProps {
    /// The index among the loaded rows.
    row: usize,
    view: KeyView,
    strip: Option<Strip>,
    open: bool,
    show_more: bool,
    toggle: Callback<String>,
}

#[component]
fn Key(props: &KeyProps) -> Html {
    use_language();
    let view = &props.view;
    html! {
        <>
            <tr
                data-row={props.row.to_string()}
                class={classes!(view.value.is_none().then_some("tombstone"),
                    (props.open && props.show_more).then_some("whole"))}
            >
                <td class="key">
                    { toggle(props) }
                    if view.lease != 0 {
                        <span class="lease">{ words::lease(view.lease) }</span>
                    }
                </td>
                { value(view.value.as_ref(), props.show_more) }
                if let Some(strip) = &props.strip {
                    <td class="revisions">
                        <div>{ strip.draw() }</div>
                    </td>
                } else {
                    <td class="number">{ positive(view.create_revision) }</td>
                    <td class="number">{ view.mod_revision }</td>
                    <td class="number">{ positive(view.version) }</td>
                }
            </tr>
            if props.open {
                { for view.earlier.iter().map(|revision| earlier(revision, props)) }
            }
        </>
    }
}

/// Returns the handler that expands or collapses a key, if it has more to show.
fn toggle(KeyProps { view, open, show_more, toggle, .. }: &KeyProps) -> Html {
    if view.earlier.is_empty() && !show_more {
        return html! { <span class="pick alone">{ &view.key }</span> };
    }
    let (key, toggle) = (view.key.clone(), toggle.clone());
    let click = Callback::from(move |_| toggle.emit(key.clone()));
    html! {
        <button class="pick" aria-expanded={open.to_string()} onclick={click}>{ &view.key }</button>
    }
}

fn earlier(revision: &KeyRevision, props: &KeyProps) -> Html {
    let (is_whole, number) = (props.show_more, revision.revision);
    html! {
        <tr
            data-row={props.row.to_string()}
            class={classes!("past", revision.value.is_none().then_some("tombstone"), is_whole.then_some("whole"))}
        >
            <td class="key">{ words::BEFORE.html() }</td>
            { value(revision.value.as_ref(), is_whole) }
            if props.strip.is_some() {
                <td>{ words::revision(number) }</td>
            } else {
                <td />
                <td class="number">{ number }</td>
                <td />
            }
        </tr>
    }
}

/// Draws a value. Truncated text appears on hover, unless the key can expand.
fn value(value: Option<&String>, opens: bool) -> Html {
    let inside = match value {
        Some(value) => html! { value },
        None => html! { <>{ "✖ " }{ words::DELETED }</> },
    };
    let title = value.filter(|_| !opens).cloned();
    html! {
        <td class="value" {title}>
            <div>{ inside }</div>
        </td>
    }
}

fn positive(number: i64) -> String {
    if number > 0 { number.to_string() } else { "–".to_owned() }
}
