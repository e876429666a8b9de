//! Shows what `Term` and `Entries` return for the index under the pointer, or else for the selected one.

use sim_view::Lookup;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::use_actions;
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words::raft_log as text;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) lookups: Vec<Lookup>,
    /// The selected index, or else the last.
    pub(super) index: u64,
    /// The arrays. An element with `data-index` can be pointed at.
    pub(super) children: Html,
}

#[component]
pub(super) fn Lookups(props: &Props) -> Html {
    use_language();
    let (actions, pointed) = (use_actions(), use_state_eq(|| None::<u64>));
    let find = |index: u64| props.lookups.iter().find(|lookup| lookup.index == index);
    let lookup = pointed.and_then(find).or_else(|| find(props.index));
    let point = Callback::from(move |event: PointerEvent| {
        let slot = event
            .target_dyn_into::<Element>()
            .and_then(|under| under.closest("[data-index]").ok()?);
        pointed.set(slot.and_then(|slot| slot.get_attribute("data-index")?.parse().ok()));
    });
    let choose = move |event: Event| {
        if let Ok(index) = event.target_unchecked_into::<HtmlInputElement>().value().parse() {
            actions.dispatch(PageEvent::PickEntry(index));
        }
    };
    let result = |(call, result, is_error): (String, String, bool)| {
        html! {
            <p>
                <code>{ call }</code>
                { " → " }
                <b class={is_error.then_some("broken")}>{ result }</b>
            </p>
        }
    };
    html! {
        <>
            <div class="arrays" onpointerover={point.clone()} onpointerleave={point}>
                { props.children.clone() }
            </div>
            <div class="lookup">
                <label>
                    { text::INDEX.html() }
                    <input
                        type="number"
                        min="0"
                        aria-label={text::INDEX.spoken()}
                        placeholder={lookup.map(|lookup| lookup.index.to_string())}
                        onchange={choose}
                    />
                </label>
                { for lookup.into_iter().flat_map(text::lookup).map(result) }
            </div>
        </>
    }
}
