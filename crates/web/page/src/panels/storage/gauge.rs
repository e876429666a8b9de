//! The gauge of a box in memory: a bar to scale, with the outline of what was just removed. Its caption has the same numbers.

use sim_view::Gauge;
use yew::prelude::*;

/// Draws a gauge. A box that has never been larger has only the caption, because its bar would always be full.
pub(super) fn draw(gauge: Gauge, caption: &str) -> Html {
    let share = |size: u64| {
        let thousandths = (size * 1_000).div_ceil(gauge.largest.max(1));
        format!("{}.{}%", thousandths / 10, thousandths % 10)
    };
    let bar =
        |class: &'static str, size| html! { <rect {class} width={share(size)} height="100%" /> };
    html! {
        <div class={classes!("gauge", gauge.before.map(|_| "fallen"))}>
            if gauge.size < gauge.largest {
                <svg aria-hidden="true">{ gauge.before.map(|size| bar("removed", size)) }{ bar("used", gauge.size) }</svg>
            }
            <p>{ caption }</p>
        </div>
    }
}
