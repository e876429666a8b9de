//! Shows the current or last compaction and the database size, below the keys.

use sim_view::{HistoryView, SpaceView};
use yew::prelude::*;

use crate::panels::glyph::drawn;
use crate::panels::text::with_code;
use crate::words;

/// Draws the compaction and the size.
pub(super) fn room(history: &HistoryView) -> Html {
    let room = &history.room;
    html! {
        <div class="room">
            <p>{ with_code(&words::compaction(history.compaction.as_ref())) }</p>
            { bar(room) }
            <p>{ words::room(room) }</p>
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
