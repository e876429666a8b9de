//! Draws the labels below the timeline.

use yew::prelude::*;

use super::size::use_size;
use crate::actions::language::use_language;
use crate::model::marks::share;
use crate::model::time_scale::labels;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) first_ns: u64,
    pub(super) newest_ns: u64,
}

#[component]
pub(super) fn Scale(&Props { first_ns, newest_ns }: &Props) -> Html {
    use_language();
    let place = use_node_ref();
    let (width, _) = use_size(&place);
    let tick = |(at_ns, label): (u64, String)| {
        html! {
            <text class="tick" x={share(at_ns, first_ns, newest_ns)} y="50%" dy="17">
                { label }
            </text>
        }
    };
    html! {
        <div class="time-scale" ref={place} aria-hidden="true">
            <svg>{ for labels(first_ns, newest_ns, width).into_iter().map(tick) }</svg>
        </div>
    }
}
