//! Draws a table of keys with their earlier values, and the [`lifelines`] of keys. The opened key index and the
//! Keys tab of a data directory have both.

pub(crate) mod lifelines;

use ordered::Set;
use sim_view::{KeyRevision, KeyView, StoreView};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::panels::text::{ToHtml as _, counted};
use crate::words;
use web_protocol::quantity::count;

/// Draws the number of live and deleted keys.
pub(crate) fn how_many(store: &StoreView) -> Html {
    counted(&words::keys_counted(store.deleted), count(store.total - store.deleted))
}

/// Draws the keys. An expanded key shows its whole value and its earlier values.
pub(crate) fn rows(keys: &[KeyView], open: &Set<String>, toggle: &Callback<String>) -> Html {
    let row = |view: &KeyView| {
        html! {
            <Key
                key={view.key.clone()}
                view={view.clone()}
                is_open={open.contains(&view.key)}
                toggle={toggle.clone()}
            />
        }
    };
    html! {
        <table class="keys-table">
            <thead>
                <tr>
                    <th>{ "key" }</th>
                    <th>{ "value" }</th>
                    <th class="number">{ "create" }</th>
                    <th class="number">{ "mod" }</th>
                    <th class="number">{ "version" }</th>
                </tr>
            </thead>
            <tbody>{ for keys.iter().map(row) }</tbody>
        </table>
    }
}

#[derive(Properties, PartialEq)]
struct KeyProps {
    view: KeyView,
    is_open: bool,
    toggle: Callback<String>,
}

#[component]
fn Key(KeyProps { view, is_open, toggle }: &KeyProps) -> Html {
    use_language();
    let key = view.key.clone();
    let onclick = toggle.reform(move |_| key.clone());
    let class = classes!(view.value.is_none().then_some("tombstone"), is_open.then_some("whole"));
    html! {
        <>
            <tr {class}>
                <td class="key">
                    <button class="pick" aria-expanded={is_open.to_string()} {onclick}>
                        { &view.key }
                    </button>
                    if view.lease != 0 {
                        <span class="lease">{ words::lease(view.lease) }</span>
                    }
                </td>
                { value(view.value.as_ref()) }
                <td class="number">{ positive(view.create_revision) }</td>
                <td class="number">{ view.mod_revision }</td>
                <td class="number">{ positive(view.version) }</td>
            </tr>
            if *is_open {
                { for view.earlier.iter().map(earlier) }
            }
        </>
    }
}

fn earlier(past: &KeyRevision) -> Html {
    html! {
        <tr class={classes!("past", "whole", past.value.is_none().then_some("tombstone"))}>
            <td class="key">{ words::BEFORE.html() }</td>
            { value(past.value.as_ref()) }
            <td />
            <td class="number">{ past.revision }</td>
            <td />
        </tr>
    }
}

fn value(value: Option<&String>) -> Html {
    html! {
        <td class="value">
            <div>
                if let Some(value) = value {
                    { value }
                } else {
                    { "✗ " }
                    { words::DELETED }
                }
            </div>
        </td>
    }
}

fn positive(number: i64) -> String {
    if number > 0 { number.to_string() } else { "–".to_owned() }
}
