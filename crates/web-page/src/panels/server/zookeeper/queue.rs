//! Shows the transactions that wait for the log.

use sim_view::QueueView;
use yew::prelude::*;

use crate::panels::text::{slotted, within};
use crate::words;

/// Maximum number of transactions drawn per queue stage.
const DRAWN_MAX: usize = 12;

pub(super) fn draw(queue: QueueView) -> Html {
    let place = |(name, count): (String, u64)| {
        let drawn = "▪".repeat(usize::try_from(count).unwrap_or(DRAWN_MAX).min(DRAWN_MAX));
        within(
            "li",
            "",
            html! { <>{ slotted(&name, within("b", "", count)) }{ " " }{ within("span", "undecided", drawn) }</> },
        )
    };
    within("ol", "queue", words::queue(queue).into_iter().map(place).collect::<Html>())
}
