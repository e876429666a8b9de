//! The opened key index: each key's generations, and the line of a compaction.

use std::rc::Rc;

use ordered::Set;
use sim_view::{StoreView, WriteView};
use yew::prelude::*;

use crate::actions::use_actions;
use crate::model::page::PageEvent;
use crate::panels::keys::{Asks, Revisions, how_many, steps};
use crate::panels::server::explained;
use crate::panels::text::{ToHtml as _, counted, with_code};
use crate::words;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) store: Rc<StoreView>,
    pub(super) writes: Rc<Vec<WriteView>>,
    pub(super) open: Set<String>,
    pub(super) pointed: Option<String>,
    pub(super) at: Option<u64>,
}

#[component]
pub(super) fn Index(props: &Props) -> Html {
    let actions = use_actions();
    let store = &props.store;
    // The worker sends the history only after this box has asked for it.
    let Some(history) = &store.history else { return html! {} };
    let asks = Asks {
        rows: actions.dispatching(PageEvent::Scroll),
        toggle: actions.dispatching(PageEvent::ToggleKey),
        cut: actions.dispatching(PageEvent::Cut),
        until: actions.dispatching(PageEvent::Until),
    };
    html! {
        <>
            <p class="keys-head">
                { counted(&words::at_revision(None), store.revision) }
                { how_many(store) }
                if store.compact_revision > 0 { <span>{ words::compacted(store.compact_revision) }</span> }
                <span class="cutting">{ steps(history, &asks) }</span>
            </p>
            if store.keys.is_empty() {
                <div class="empty"><p>{ words::NO_KEYS.html() }</p></div>
            } else {
                <Revisions writes={props.writes.clone()} store={store.clone()} open={props.open.clone()} pointed={props.pointed.clone()} at={props.at} {asks} />
            }
            <p class="room">{ with_code(&words::compaction(history.compaction.as_ref())) }</p>
            <div class="picture-acts">{ explained(&words::explain_keys(store, history)) }</div>
        </>
    }
}
