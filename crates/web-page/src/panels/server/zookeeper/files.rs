//! Shows the newest log file with its preallocated space, the transactions queued for it, and the disk fault menu.

use sim_view::{Node, QueueView, WalView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::panels::server::directory::acts;
use crate::panels::server::explained;
use crate::panels::text::{slotted, within};
use crate::words;

/// Maximum number of transactions drawn per queue stage.
const DRAWN_MAX: usize = 12;

pub(crate) fn files(actions: &Actions, node: Node, wal: &WalView, waiting: QueueView) -> Html {
    html! {
        <section class="directory" aria-label={words::DIRECTORY.spoken()}>
            { queue(waiting) }
            if let Some(file) = wal.segments.last() {
                <label class="log-file"><progress max={file.bytes.to_string()} value={file.used_bytes.to_string()} />{ words::log_file(file) }</label>
            }
            <div class="picture-acts">{ acts(actions, node, wal) }{ explained(&words::FILES_EXPLAINED) }</div>
        </section>
    }
}

fn queue(queue: QueueView) -> Html {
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
