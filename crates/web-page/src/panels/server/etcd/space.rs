//! Shows the current or last compaction and the database size, below the keys.

use sim_view::{HistoryView, Node, SpaceView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::panels::glyph::drawn;
use crate::panels::server::acts::doing;
use crate::panels::text::with_code;
use crate::words;

/// Draws the compaction, the size, and the space that `defrag` would free.
pub(super) fn room(actions: &Actions, node: Node, history: &HistoryView) -> Html {
    let room = &history.room;
    let line = (room.free_pages > 0).then(|| format!("on {node} defrag"));
    html! {
        <div class="room">
            <p>{ with_code(&words::compaction(history.compaction.as_ref())) }</p>
            { bar(room) }
            <p>
                <span>{ words::room(room) }</span>
                { doing(actions, &words::defrag(room), words::DEFRAG_TITLE, line) }
            </p>
        </div>
    }
}

/// Draws the used and free space, and the quota if it is close.
fn bar(room: &SpaceView) -> Html {
    let is_near = room.size_bytes > room.quota_bytes / 10;
    let whole =
        if is_near { room.quota_bytes.max(room.size_bytes) } else { room.size_bytes }.max(1);
    let share = |bytes: u64| format!("{}%", bytes.saturating_mul(100) / whole);
    let part = |class: &str, x: u64, width: &str| {
        format!("<rect class=\"{class}\" x=\"{}\" width=\"{width}\" height=\"10\"/>", share(x))
    };
    let quota = if is_near { part("quota", room.quota_bytes, "2") } else { String::new() };
    drawn(format!(
        "<svg class=\"bar\" width=\"100%\" height=\"10\" aria-hidden=\"true\">{}{}{quota}</svg>",
        part("free", 0, &share(room.size_bytes)),
        part("used", 0, &share(room.in_use_bytes)),
    ))
}
