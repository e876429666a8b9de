//! Lists a ZooKeeper server's snapshots, from which startup restores the tree before replaying the log.

use sim_view::{SnapshotView, SnapshotsView};
use yew::prelude::*;

use crate::panels::text::{around, within};
use crate::words;
use web_protocol::quantity::size;

/// Draws the snapshots, the newest one first.
pub(super) fn draw(snapshots: &SnapshotsView) -> Html {
    let SnapshotsView { files, since, count: next } = snapshots;
    let due = words::snapshot_due(*since, *next);
    let head = around("h3", "", vec![words::SNAPSHOT_FILES.into(), within("span", "quiet", due)]);
    let list = within("ul", "", files.iter().rev().map(row).collect::<Html>());
    html! { <section class="snapshots" aria-label={words::SNAPSHOT_FILES.spoken()}>{ head }{ list }</section> }
}

fn row(snapshot: &SnapshotView) -> Html {
    let SnapshotView { zxid, bytes, is_under_way } = *snapshot;
    let parts = vec![
        within("span", "mono", format!("snapshot.{zxid:x}")),
        within("span", "quiet", words::up_to(zxid)),
        within("span", "", size(bytes)),
        within("span", "undecided", if is_under_way { words::BEING_WRITTEN.spoken() } else { "" }),
    ];
    around("li", "", parts)
}
